//! Whether a flow fits its register. Only the gateway that proposes a deploy checks this.

use super::{stages, values};
use spalla_shared::diagram::stages::Stage;
use spalla_shared::field::FieldType;
use spalla_shared::flow::plan::{ARRIVAL, MEASURE, Plan, Task, Template, WAIT};
use spalla_shared::resource::Register;
use spalla_shared::value::Value;

const TIMES: &[FieldType] = &[FieldType::Day, FieldType::Time, FieldType::Period];

/// The first mistake, with its task.
pub fn check_flow(register: &Register, plan: &Plan) -> Result<(), String> {
    for task in &plan.tasks {
        check_task(register, task).map_err(|reason| format!("task `{}`: {reason}", task.name))?;
    }
    let titles: Vec<String> = Stage::all(plan).iter().map(|stage| stage.title.to_string()).collect();
    match register.stage_before_start() {
        Some(stage) if !titles.iter().any(|title| title == stage) => {
            Err(format!("the target of `{}` begins after the stage `{stage}`; use one of {}", register.name, titles.join(", ")))
        }
        _ => Ok(()),
    }
}

fn check_task(register: &Register, task: &Task) -> Result<(), String> {
    // An unknown field is empty, so a condition on it would leave its step out for ever.
    values::fields_read_by(&task.definition).iter().try_for_each(|name| check_field(register, name, &[]))?;
    if let Some(stage) = Stage::of(task).filter(|stage| stage.target_ms().is_none())
        && let Some(target) = &stage.target
    {
        check_field(register, values::field_of_instant(target), TIMES)
            .map_err(|reason| format!("the `target` is no duration such as PT20M, and {reason}"))?;
    }
    let Some((function, with)) = task.function_call() else { return Ok(()) };
    let named = |argument: &str| with.literal_field(argument).and_then(Value::as_str);
    let (mut any_type, mut times): (Vec<&str>, Vec<&str>) = (Vec::new(), Vec::new());
    match function {
        ARRIVAL | MEASURE => {
            any_type.extend(named("match").into_iter().chain(named("save")));
            times.extend(named("during"));
        }
        WAIT => times.extend(named("until").map(values::field_of_instant)),
        "human.task" | "human.approval" => any_type.extend(stages::named_fields(with, "ask").chain(stages::named_fields(with, "show"))),
        "entry.save-values" if named("register").is_none() => any_type.extend(saved_fields(with)),
        _ => {}
    }
    any_type.into_iter().try_for_each(|name| check_field(register, name, &[]))?;
    times.into_iter().try_for_each(|name| check_field(register, name, TIMES))
}

fn saved_fields(with: &Template) -> Vec<&str> {
    if let Some(values) = with.literal_field("values").and_then(Value::as_object) {
        return values.keys().map(|name| &**name).collect();
    }
    match with {
        Template::Object(arguments) => match arguments.as_slice() {
            [(_, Template::Object(values))] => values.iter().map(|(name, _)| &**name).collect(),
            _ => Vec::new(),
        },
        _ => Vec::new(),
    }
}

/// `types` is empty for any type.
fn check_field(register: &Register, name: &str, types: &[FieldType]) -> Result<(), String> {
    let field = register.field(name).ok_or_else(|| values::unknown_field(register, name))?;
    if !types.is_empty() && !types.contains(&field.kind) {
        return Err(format!("the field `{name}` has the type {}; use a day, a time or a period", field.kind.as_str()));
    }
    Ok(())
}
