//! The step and the expectation `entry`.

use crate::command::{Command, EntryAction, RegisterCommand};
use crate::flow_test::World;
use crate::record::RecordBody;
use spalla_shared::id::{Actor, InstanceId, SiteId};
use spalla_shared::value::Value;
use std::sync::Arc;

/// `instance`: the one that the step selects.
pub fn command(world: &World, step: &Value, instance: Option<InstanceId>, number: u64) -> Result<Command, String> {
    let text = |key: &str| step.get(key).and_then(Value::as_str).map(Arc::<str>::from);
    let values = step.get("values").cloned().unwrap_or_else(Value::empty_object);
    let by = Actor::from("user:owner");
    let action = match text("action").as_deref() {
        Some("add") => {
            let register = text("register").ok_or("`add` needs `register`")?;
            let site = world.state.group.default_site().unwrap_or_else(|| SiteId::new("hq"));
            let add =
                RegisterCommand::Add { register, site, rows: vec![values], may_change: true, key: format!("scenario-{number}").into(), by };
            return Ok(Command::Register(Box::new(add)));
        }
        Some("correct") => EntryAction::Correct { values },
        Some("retry") => EntryAction::Retry,
        Some("go-on") => EntryAction::GoOn,
        Some("back") => EntryAction::Back { stage: text("stage").ok_or("`back` needs `stage`")? },
        _ => EntryAction::Close,
    };
    let id = instance.ok_or("no instance has been started")?;
    Ok(Command::Register(Box::new(RegisterCommand::Change { id, action, reason: "by the scenario".into(), revision: None, by })))
}

/// The entry of an instance, open or closed.
pub fn to_value(world: &World, id: Option<&InstanceId>) -> Value {
    let closed = || {
        world.records.iter().find_map(|record| match &record.body {
            RecordBody::EntryClosed { id: own, entry } if Some(own) == id => Some(entry),
            _ => None,
        })
    };
    let Some(entry) = id.and_then(|id| world.state.open_entry(id)).or_else(closed) else { return Value::Null };
    Value::object([
        ("values", entry.values.clone()),
        ("stage", entry.current_stay().map_or(Value::Null, |stay| Value::String(stay.stage.clone()))),
        ("stages", Value::array(entry.stays.iter().map(|stay| Value::String(stay.stage.clone())).collect())),
        ("late", Value::Bool(entry.has_missed_a_target(world.state.time_of_day_at(world.at)))),
    ])
}
