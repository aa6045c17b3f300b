//! The diagram of a flow as nested blocks with plain texts, before layout.

use std::sync::Arc;

/// Kind of a step; determines icon and colour.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Person,
    Device,
    /// Credentials and access rights.
    Access,
    /// Parking spots, docks, rooms, ...
    Resource,
    Message,
    /// Another system, called over HTTP, or a spreadsheet.
    System,
    Wait,
    EventIn,
    EventOut,
    SubFlow,
    /// An internal step without visible effect.
    Note,
    Stop,
}

/// A single step, drawn as a box.
#[derive(Clone, Debug)]
pub struct Step {
    pub kind: Kind,
    pub title: String,
    /// Details, e.g. the recipient and the question. Long ones are wrapped.
    pub lines: Vec<String>,
    /// "at most 10 minutes".
    pub limit: Option<String>,
    /// "only if …".
    pub only_if: Option<String>,
    /// JSON pointer to the task; identifies it in the trace of an instance.
    pub reference: Arc<str>,
}

#[derive(Clone, Debug)]
pub enum Block {
    Step(Step),
    Sequence(Vec<Block>),
    /// Branches that run concurrently.
    Parallel {
        label: &'static str,
        branches: Vec<Block>,
    },
    /// Exclusive branches, each with its label.
    Decision {
        question: String,
        branches: Vec<(String, Block)>,
        reference: Arc<str>,
    },
    /// A `try` with its error handler. The handler is empty if errors are only retried.
    Try {
        body: Box<Block>,
        label: String,
        handler: Box<Block>,
    },
    /// A titled frame around a loop or a named section.
    Frame {
        title: String,
        only_if: Option<String>,
        body: Box<Block>,
        reference: Arc<str>,
    },
    /// A jump to another place, e.g. "back to …".
    Jump(String),
}

impl Block {
    pub fn empty() -> Self {
        Self::Sequence(Vec::new())
    }
    pub fn is_empty(&self) -> bool {
        matches!(self, Self::Sequence(blocks) if blocks.iter().all(Self::is_empty))
    }
}

/// The diagram of a flow.
#[derive(Clone, Debug)]
pub struct Model {
    pub title: String,
    /// `namespace/name:version`.
    pub flow: String,
    /// How the flow starts, e.g. "Starts when: fire confirmed".
    pub start: String,
    pub body: Block,
    /// Timeout of the whole flow, e.g. "must finish within 12 hours".
    pub limit: Option<String>,
}
