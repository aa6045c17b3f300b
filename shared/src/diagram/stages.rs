//! The stages of a flow with a register. A stage is a milestone that an entry stores: it is there from the start of that task until the next
//! milestone starts.

use super::wording::sentence_case;
use crate::flow::plan::{Plan, Task};
use crate::time::parse_duration_ms;
use crate::value::Value;
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq)]
pub struct Stage {
    pub title: Arc<str>,
    /// A duration, or the name of a field that has the day or the time by which the entry should have left.
    pub target: Option<Arc<str>>,
    pub is_optional: bool,
}

impl Stage {
    pub fn of(task: &Task) -> Option<Self> {
        let declared = task.definition.get("metadata")?.get("spalla/milestone")?;
        let text = |key: &str| declared.get(key).and_then(Value::as_str);
        let title = declared.as_str().or_else(|| text("title")).map_or_else(|| sentence_case(&task.name).into(), Arc::from);
        Some(Self { title, target: text("target").map(Arc::from), is_optional: declared.get("optional").is_some_and(Value::is_truthy) })
    }

    /// In the order of the document, each title once.
    pub fn all(plan: &Plan) -> Vec<Self> {
        let mut stages: Vec<Self> = Vec::new();
        for stage in plan.tasks.iter().filter_map(Self::of) {
            if stages.iter().all(|known| known.title != stage.title) {
                stages.push(stage);
            }
        }
        stages
    }

    pub fn target_ms(&self) -> Option<u64> {
        parse_duration_ms(self.target.as_deref()?)
    }
}
