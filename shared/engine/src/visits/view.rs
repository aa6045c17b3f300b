//! A visit as flows see it.

use super::conditions;
use super::hours::Hours;
use crate::state::State;
use crate::state::visit::Visit;
use spalla_shared::id::InstanceId;
use spalla_shared::resource::KindOfVisit;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

/// The output of the functions `visit.*`. Without the code for the check-in, which traces must not show.
pub fn to_value(state: &State, id: &InstanceId, visit: &Visit) -> Value {
    let Some(journey) = visit.journey.as_deref() else { return Value::Null };
    let text = |text: &Option<Arc<str>>| text.clone().map_or(Value::Null, Value::String);
    let time = |at: Option<Timestamp>| at.map_or(Value::Null, |at| Value::from(at.to_rfc3339()));
    let visitor = [
        ("id", Value::String(journey.visitor_id.to_text())),
        ("name", Value::String(visit.visitor.name.clone())),
        ("company", text(&visit.visitor.company)),
        ("email", text(&visit.visitor.email)),
        ("phone", text(&visit.visitor.phone)),
    ];
    let vehicle = journey.car.map(|car| Value::object([("plate", text(&visit.visitor.plate)), ("ev", Value::Bool(car.needs_charging))]));
    let id_check = journey.id_check.as_ref();
    let id_check = id_check.map(|check| Value::object([("valid", Value::Bool(check.is_valid)), ("by", Value::from(check.by.as_str()))]));
    let is_on_time = visit.arrived_at.is_some_and(|at| Hours::of(state, visit).is_on_day_of(at)) && !journey.was_late();
    let blocked = conditions::block(state, visit).map(|_| ("blocked", Value::Bool(true)));
    let team = visit.team().map(|team| ("team", Value::from(team)));
    let kind = state.kind_of_visit(visit).map(|kind| ("visitKind", kind_value(kind, &journey.values)));
    let fields = [
        ("visit", Value::from(id.as_str())),
        ("reference", Value::String(journey.reference.clone().unwrap_or_else(|| id.as_str().into()))),
        ("site", visit.site.as_ref().map_or(Value::Null, |site| Value::from(site.as_str()))),
        ("kind", Value::from(journey.kind.as_str())),
        ("state", Value::from(visit.state.as_str())),
        ("ended", Value::Bool(visit.state.has_ended())),
        ("reason", text(&visit.reason)),
        ("visitor", Value::object(visitor)),
        ("host", visit.host.clone().map_or(Value::Null, Value::from)),
        ("room", text(&visit.room)),
        ("from", time(visit.from)),
        ("until", time(visit.until)),
        ("vehicle", vehicle.unwrap_or_default()),
        ("space", text(&journey.space)),
        ("revision", Value::from(journey.revision)),
        ("arrivedAt", time(visit.arrived_at)),
        ("leftAt", time(visit.left_at)),
        ("proof", journey.proof.map_or(Value::Null, |proof| Value::from(proof.as_str()))),
        ("onTime", Value::Bool(is_on_time)),
        ("idCheck", id_check.unwrap_or_default()),
        ("admitted", Value::Bool(journey.is_admitted)),
        ("credentialId", text(&visit.credential)),
    ];
    Value::object(fields.into_iter().chain(blocked).chain(team).chain(kind))
}

/// Without personal values, which traces must not show.
fn kind_value(kind: &KindOfVisit, values: &Value) -> Value {
    let text = |text: &Option<Arc<str>>| text.clone().map_or(Value::Null, Value::String);
    let shown = kind.fields.iter().filter(|field| !field.personal);
    Value::object([
        ("name", Value::String(kind.name.clone())),
        ("opens", Value::array(kind.opens.iter().cloned().map(Value::String).collect())),
        ("approval", text(&kind.approval)),
        ("agreement", text(&kind.agreement_text)),
        ("values", Value::object(shown.filter_map(|field| Some((&*field.name, values.get(&field.name)?.clone()))))),
    ])
}
