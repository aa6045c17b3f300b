//! Flow diagrams in plain words for people without technical background, as SVG or Mermaid. Only reads flows and instances.
//!
//! ```text
//! plan -> build -> model -> layout -> shapes -> svg
//!                       \-> mermaid
//! ```

mod build;
mod describe;
mod layout;
mod mermaid;
pub mod milestones;
mod model;
mod progress;
mod shapes;
pub mod stages;
mod svg;
mod text_layout;
mod timeline;
mod wording;

pub use progress::{Mark, Progress};
pub use timeline::{Moment, timeline};
pub use wording::sentence_case;

use crate::flow::plan::Plan;

/// Renders the flow as SVG, optionally with the progress of an instance.
pub fn svg(plan: &Plan, progress: Option<&Progress>) -> String {
    let model = build::model(plan);
    let kinds: Vec<_> = build::kinds(&model.body).into_iter().collect();
    let fragment = layout::Layout { progress }.flow(&model);
    svg::svg(&model, fragment, &kinds, progress)
}

/// Renders the flow as a Mermaid flowchart.
pub fn mermaid(plan: &Plan) -> String {
    mermaid::mermaid(&build::model(plan))
}

#[cfg(test)]
mod tests;
