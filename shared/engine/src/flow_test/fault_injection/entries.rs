//! Generates what a flow with a register needs: the values of a new entry, and the reports of devices that entries wait for.

use super::{answers, generate};
use crate::State;
use crate::registers::waiting;
use spalla_shared::event::DEVICE_EVENTS;
use spalla_shared::flow::plan::{ARRIVAL, MEASURE, Plan};
use spalla_shared::id::DeviceId;
use spalla_shared::value::Value;

/// How far the first measurement of an entry is above the limit of its step.
const FIRST_MEASUREMENT: f64 = 12_000.0;

/// What the form of the register asks for. Any other flow gets input for its schema.
pub fn input(state: &State, plan: &Plan) -> Value {
    let register = plan.process.as_ref().and_then(|process| state.registers.get(&process.register));
    match (register, plan.input.schema.as_deref()) {
        (Some(register), None) => answers::values(&register.form_fields()),
        (_, schema) => generate::input(schema),
    }
}

/// `{type, source, data}` for each task that waits for an arrival or a measurement. Each measurement of an entry is lower than the one
/// before, so that a net weight is positive.
pub fn reports(state: &State) -> Vec<Value> {
    let mut reports = Vec::new();
    for (id, entry) in state.open_entries() {
        for wait in waiting::tasks(state, id).iter().filter(|wait| matches!(wait.awaited_function(), Some(ARRIVAL | MEASURE))) {
            let argument = |name: &str| waiting::argument(state, wait.plan, wait.task, entry.site.as_ref(), name);
            let mut data = Vec::new();
            if let Some(field) = argument("match").as_str() {
                data.push((field.to_owned(), entry.value(field).clone()));
            }
            if let Some(name) = argument("value").as_str() {
                let measured = wait.plan.tasks.iter().take_while(|task| task.id != wait.task.id);
                let earlier = measured.filter(|task| matches!(task.function_call(), Some((MEASURE, _)))).count();
                let value = argument("above").as_f64().unwrap_or_default() + (FIRST_MEASUREMENT / (earlier + 1) as f64).round();
                data.push((name.to_owned(), Value::number(value).unwrap_or_default()));
            }
            let device = DeviceId::new(argument("device").as_str().unwrap_or_default());
            reports.push(Value::object([
                ("type", Value::from(format!("{DEVICE_EVENTS}{}", argument("when").as_str().unwrap_or_default()))),
                ("source", Value::from(format!("/sites/{}/devices/{}", device.site(), device.name()))),
                ("data", Value::object(data.iter().map(|(name, value)| (name.as_str(), value.clone())))),
            ]));
        }
    }
    reports
}
