//! The versions of the flow language, the Open Workflow Specification, and the rules in which they differ.
//!
//! A flow runs by the rules of the version in its `document.dsl`, so a newer version of the language never changes a deployed flow.

/// Beginning of the types of the lifecycle events that gateways send.
pub const LIFECYCLE_PREFIX: &str = "io.serverlessworkflow.";
/// The same in the specification since 1.0.4.
const RENAMED_LIFECYCLE_PREFIX: &str = "org.open-workflow-specification.";

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Dsl {
    /// 1.0.0 to 1.0.3, when the language was called Serverless Workflow.
    #[default]
    V1_0_0,
    V1_0_4,
    V1_1_0,
}

impl Dsl {
    pub fn parse(version: &str) -> Option<Self> {
        match version {
            "1.0.0" | "1.0.1" | "1.0.2" | "1.0.3" => Some(Self::V1_0_0),
            "1.0.4" => Some(Self::V1_0_4),
            "1.1.0" => Some(Self::V1_1_0),
            _ => None,
        }
    }

    /// Whether the `if` of a task reads its raw input, before `input.schema` and `input.from` apply.
    pub fn tests_raw_input(self) -> bool {
        self >= Self::V1_0_4
    }

    /// Whether an expression with several outputs returns the list of them, and not the first.
    pub fn collects_outputs(self) -> bool {
        self >= Self::V1_1_0
    }

    /// The type with which gateways send the lifecycle event that a filter calls `kind`; `None` if `kind` needs no translation.
    pub fn sent_lifecycle_type(self, kind: &str) -> Option<String> {
        let name = kind.strip_prefix(RENAMED_LIFECYCLE_PREFIX)?;
        let is_known = self >= Self::V1_0_4 && is_renamed_lifecycle_type(kind);
        is_known.then(|| format!("{LIFECYCLE_PREFIX}{name}"))
    }
}

/// Other types with the same beginning are ordinary events.
pub(super) fn is_renamed_lifecycle_type(kind: &str) -> bool {
    kind.strip_prefix(RENAMED_LIFECYCLE_PREFIX).is_some_and(|name| name.starts_with("workflow.") || name.starts_with("task."))
}

/// Whether an expression has the newer name of a lifecycle event or of a standard error in a string.
pub(super) fn has_renamed_type(source: &str) -> bool {
    source.split('"').any(|text| {
        let is_error = text.starts_with("https://open-workflow-specification.org/") && text.contains("/errors/");
        let is_whole_prefix = text.trim_end_matches('.') == RENAMED_LIFECYCLE_PREFIX.trim_end_matches('.');
        is_error || is_whole_prefix || is_renamed_lifecycle_type(text)
    })
}
