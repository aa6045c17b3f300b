//! Compiles `spalla/register`, and the tasks that need an entry.

use super::Compiler;
use super::events::Consumer;
use crate::event::{CHANGED, DEVICE_EVENTS};
use crate::flow::plan::{ARRIVAL, EventSelection, MEASURE, Observer, Process, Scope, Task, Template, WAIT};
use crate::json_pointer::join;
use crate::value::Value;
use serde_json::json;
use std::sync::Arc;

pub(super) const KEY: &str = "spalla/register";
/// A device that is polled reports "stable" and its value one after the other, in any order.
const SETTLING_TIME: &str = "PT2S";

impl Compiler {
    /// Makes `$entry` known to the tasks.
    pub(super) fn read_register(&mut self, document: &Value) -> Option<Arc<str>> {
        let name = document.get("metadata")?.get(KEY)?;
        self.scope.push("entry".into());
        self.text(name, &join("/document/metadata", KEY), "`spalla/register`")
    }

    pub(super) fn process(&mut self, register: Option<Arc<str>>, tasks: &[Task], scope: Scope) -> Option<Process> {
        let mut observers = Vec::new();
        for task in tasks {
            let Some((function @ (ARRIVAL | MEASURE | WAIT), with)) = task.function_call() else { continue };
            if register.is_none() {
                let message = format!("`{function}` needs an entry, and this flow has no register");
                self.error("bad-value", &join(&task.reference, "call"), message, "name one with `spalla/register` in `document.metadata`");
            } else if task.function.is_some() || !is_the_same_for_all_entries(with) {
                let message = format!("the arguments of `{function}` must be the same for all entries");
                let hint = "call it directly, name fields as plain texts, and use no other variable than `$settings`";
                self.error("bad-value", &join(&task.reference, "with"), message, hint);
            } else if function != WAIT {
                observers.extend(self.observer(task));
            }
        }
        let register = register?;
        if scope != Scope::Site {
            let message = "entries belong to a building, so the flow must run there";
            self.error("bad-value", &join("/document/metadata", KEY), message, "add `spalla/scope: site`");
        }
        Some(Process { register, observers })
    }

    fn observer(&mut self, task: &Task) -> Option<Observer> {
        let with = task.definition.get("with")?;
        let device = with.get("device")?.as_str()?;
        let when = with.get("when")?.as_str()?;
        let pointer = join(&task.reference, "with");
        let mut signals = vec![json!({ "with": { "type": format!("{DEVICE_EVENTS}{when}"), "subject": device } })];
        let mut reading = None;
        if let Some(value) = with.get("value").and_then(Value::as_str) {
            let kind = format!("{CHANGED}{when}");
            signals.push(json!({ "with": { "type": kind, "subject": device, "data": "${ .value == true }", "lasted": SETTLING_TIME } }));
            reading = self.any_of(&[json!({ "with": { "type": format!("{CHANGED}{value}"), "subject": device } })], &pointer);
        }
        Some(Observer { task: task.id, signals: self.any_of(&signals, &pointer)?, reading })
    }

    fn any_of(&mut self, filters: &[serde_json::Value], pointer: &str) -> Option<EventSelection> {
        self.consume(&Value::from(&json!({ "any": filters })), pointer, Consumer::Schedule)
    }
}

fn is_the_same_for_all_entries(with: &Template) -> bool {
    match with {
        Template::Literal(_) => true,
        Template::Object(fields) => fields.iter().all(|(name, field)| match field {
            Template::Expression(expression) => {
                let may_differ_by_building = matches!(&**name, "device" | "otherwise" | "early" | "late" | "above" | "plus");
                may_differ_by_building && expression.variables().iter().all(|name| name == "settings" || name == "site")
            }
            other => matches!(other, Template::Literal(_)),
        }),
        Template::Expression(_) | Template::Array(_) => false,
    }
}
