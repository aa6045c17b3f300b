//! Geometric shapes of a diagram with their positions in pixels: boxes, lines, texts, icons.

use super::model::Kind;
use super::progress::Mark;
use std::sync::Arc;

/// Horizontal alignment of text relative to its position.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Anchor {
    Start,
    Middle,
}

/// Appearance of a box; corresponds to a class of the style sheet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Style {
    Step(Kind),
    Frame,
    Question,
    Pill,
    Jump,
    /// Label of an error path.
    ErrorLabel,
    Condition,
}

#[derive(Clone, Debug)]
pub enum Shape {
    Box {
        x: f64,
        y: f64,
        w: f64,
        h: f64,
        style: Style,
        reference: Arc<str>,
        mark: Option<Mark>,
        label: String,
    },
    Icon {
        x: f64,
        y: f64,
        kind: Kind,
    },
    /// `class`: title, line, small, label, tab.
    Text {
        x: f64,
        y: f64,
        anchor: Anchor,
        class: &'static str,
        text: String,
    },
    Line {
        points: Vec<(f64, f64)>,
        arrow: bool,
        /// Whether the line belongs to an error path.
        error: bool,
    },
    /// A thick bar at the start or the end of parallel branches.
    Bar {
        x: f64,
        y: f64,
        w: f64,
    },
    /// A progress badge at the corner of a box.
    Badge {
        x: f64,
        y: f64,
        mark: Mark,
    },
}

/// A laid-out part of the diagram. The flow enters at the top and leaves at the bottom, at x = `axis`.
#[derive(Clone, Debug, Default)]
pub struct Fragment {
    pub w: f64,
    pub h: f64,
    pub axis: f64,
    /// Whether the flow ends or jumps away inside, so that nothing leaves at the bottom.
    pub terminal: bool,
    pub shapes: Vec<Shape>,
}

impl Fragment {
    /// Adds the shapes of another fragment, with its upper left corner at (x, y).
    pub fn insert(&mut self, other: Fragment, x: f64, y: f64) {
        self.shapes.extend(other.shapes.into_iter().map(|shape| shape.translated(x, y)));
    }
    pub fn line(&mut self, points: &[(f64, f64)], arrow: bool) {
        self.shapes.push(Shape::Line { points: points.to_vec(), arrow, error: false });
    }
    pub fn error_line(&mut self, points: &[(f64, f64)], arrow: bool) {
        self.shapes.push(Shape::Line { points: points.to_vec(), arrow, error: true });
    }
    pub fn text(&mut self, x: f64, y: f64, anchor: Anchor, class: &'static str, text: impl Into<String>) {
        self.shapes.push(Shape::Text { x, y, anchor, class, text: text.into() });
    }
}

impl Shape {
    fn translated(mut self, dx: f64, dy: f64) -> Self {
        match &mut self {
            Self::Box { x, y, .. }
            | Self::Icon { x, y, .. }
            | Self::Text { x, y, .. }
            | Self::Bar { x, y, .. }
            | Self::Badge { x, y, .. } => {
                *x += dx;
                *y += dy;
            }
            Self::Line { points, .. } => {
                for (x, y) in points {
                    *x += dx;
                    *y += dy;
                }
            }
        }
        self
    }
}
