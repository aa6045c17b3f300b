//! Flows, their instances and work items.

mod buttons;
pub mod diagrams;
mod duty;
pub mod instance_start;
pub mod instance_trace;
pub mod instances;
pub mod pools;
mod remote_answers;
mod requests;
pub mod scenarios;
pub mod settings;
mod sources;
mod stand_ins;
pub(super) mod start_input;
mod start_rights;
pub mod versions;
pub mod work_item_links;
pub mod work_items;

use super::Routes;

pub fn routes() -> Routes {
    diagrams::routes()
        .merge(duty::routes())
        .merge(instance_start::routes())
        .merge(instance_trace::routes())
        .merge(instances::routes())
        .merge(pools::routes())
        .merge(requests::routes())
        .merge(scenarios::routes())
        .merge(settings::routes())
        .merge(sources::routes())
        .merge(versions::routes())
        .merge(work_item_links::routes())
        .merge(work_items::routes())
}
