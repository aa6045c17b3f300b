//! Kinds of visit in requests and responses. `spalla_engine::visits::conditions` enforces them.

use super::input::refusal;
use crate::api::{App, field_values};
use crate::visits::Reception;
use serde_json::json;
use spalla_api::access::visits::buildings::OfferedKind;
use spalla_api::access::visits::rows::{VisitConditions, VisitKindRow, VisitValue};
use spalla_api::{ApiError, Time};
use spalla_engine::State;
use spalla_engine::command::VisitCommand;
use spalla_engine::core::{local_time, schedules};
use spalla_engine::state::journey::VisitAction;
use spalla_engine::state::visit::Visit;
use spalla_engine::visits::conditions::Obstacle;
use spalla_engine::visits::hours;
use spalla_shared::field::{Field, Locale};
use spalla_shared::id::SiteId;
use spalla_shared::resource::KindOfVisit;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

pub(super) fn offered(mesh: &State, kind: &KindOfVisit) -> OfferedKind {
    let team = kind.host().map(|team| mesh.person_name(&team));
    OfferedKind { name: kind.name.to_string(), title: kind.label().into(), team, fields: kind.fields.clone() }
}

/// The kind that a new visit names.
pub(super) fn chosen<'a>(mesh: &'a State, reception: &Reception, name: Option<&str>) -> Result<Option<&'a KindOfVisit>, ApiError> {
    let Some(name) = name else { return Ok(None) };
    let kinds = reception.kinds(mesh);
    let found = kinds.iter().find(|kind| *kind.name == *name).copied();
    found.map(Some).ok_or_else(|| {
        let known: Vec<&str> = kinds.iter().map(|kind| &*kind.name).take(20).collect();
        let hint = match known.is_empty() {
            true => "declare it for this building, and use a flow with the tag `kinds`, such as the current spalla/visitor".to_owned(),
            false => format!("there are: {}", known.join(", ")),
        };
        refusal("visit_kind", "unknown-kind", format!("this building offers no kind of visit `{name}`; {hint}"))
    })
}

/// The stored values for what was typed. Null if all are empty.
pub(super) fn values(
    app: &App,
    site: Option<&SiteId>,
    kind: Option<&KindOfVisit>,
    typed: Option<&serde_json::Value>,
    language: Option<&str>,
) -> Result<Value, ApiError> {
    let fields: &[Field] = kind.map_or(&[], |kind| &kind.fields);
    if fields.is_empty() && typed.is_none() {
        return Ok(Value::Null);
    }
    let parsed = field_values::parse(app, site, fields, &typed.map_or(Value::Null, Value::from), language)?;
    let mut filled = Vec::new();
    for field in fields {
        let Some(value) = parsed.get(&field.name).filter(|value| !value.is_null()) else { continue };
        // A visit stays in memory for months.
        super::input::line(&format!("field.{}", field.name), value.as_str())?;
        filled.push((&*field.name, value.clone()));
    }
    Ok(if filled.is_empty() { Value::Null } else { Value::object(filled) })
}

/// The kind and the start of the visit that a command is about.
pub(super) fn subject_of(app: &App, command: &VisitCommand) -> Option<(Arc<str>, Timestamp)> {
    match command {
        VisitCommand::Invite { booking, .. } | VisitCommand::WalkIn { booking, .. } => {
            Some((booking.visit_kind.clone()?, booking.terms.from))
        }
        VisitCommand::Act { visits, action, .. } => {
            let visit = app.visits().find(visits.first()?)?;
            let from = if let VisitAction::Change(terms) = action { terms.from } else { visit.start() };
            Some((visit.journey.as_ref()?.visit_kind.clone()?, from))
        }
        VisitCommand::Recover { .. } | VisitCommand::Adopt { .. } => None,
    }
}

/// Gives a refusal for a condition of the kind its reason and that condition, so that a page can word it.
pub(super) fn explain(app: &App, mut error: ApiError, site: Option<&SiteId>, subject: Option<(Arc<str>, Timestamp)>) -> ApiError {
    let Some(obstacle) = Obstacle::of_message(&error.message) else { return error };
    let conditions = subject.map(|(name, from)| conditions(app, &name, site, from)).unwrap_or_default();
    match (obstacle, conditions.heads, conditions.opens_at) {
        (Obstacle::Full, Some(heads), _) => error.message = format!("{} (the limit is {heads})", error.message),
        (Obstacle::Closed, _, Some(opens_at)) => error.message = format!("{} (the next begin at {opens_at})", error.message),
        _ => {}
    }
    error.with_details(json!({ "field": "", "reason": obstacle.code(), "conditions": conditions }))
}

fn conditions(app: &App, name: &str, site: Option<&SiteId>, from: Timestamp) -> VisitConditions {
    let mesh = app.group.state().read();
    let Some((kind, site)) = mesh.visit_kind(name).zip(site) else { return VisitConditions::default() };
    let at = from.max(app.group.time_of_day().now);
    let schedule = kind.schedule.as_deref().unwrap_or_default();
    let next_change = |at| schedules::next_change(&mesh, schedule, site, at);
    let opens_at = if schedules::is_on(&mesh, schedule, site, at) { Some(at) } else { next_change(at) };
    let time_zone = local_time::of_site(&mesh, site).name.to_string();
    VisitConditions { heads: kind.heads, opens_at: opens_at.map(Time), closes_at: opens_at.and_then(next_change).map(Time), time_zone }
}

pub(super) fn row(app: &App, mesh: &State, visit: &Visit, shows_personal: bool) -> Option<VisitKindRow> {
    let journey = visit.journey.as_deref()?;
    let name = journey.visit_kind.as_deref()?;
    let (kind, now) = (mesh.visit_kind(name), app.group.time_of_day().now);
    let zone = hours::time_zone(mesh, visit).rules;
    let mut fields = kind.map(|kind| kind.fields.clone()).unwrap_or_default();
    // The values of a field that was removed since stay with the visit.
    let names = journey.values.as_object().into_iter().flat_map(|values| values.keys());
    let removed = names.filter(|name| kind.is_none_or(|kind| kind.field(name).is_none()));
    fields.extend(removed.map(|name| Field { name: (&**name).into(), personal: true, ..Field::default() }));
    let value = |field: &Field| {
        let value = journey.values.get(&field.name).filter(|_| shows_personal || !field.personal)?;
        let text = field.text(value, &Locale::in_zone(&zone));
        Some(VisitValue { name: field.name.to_string(), title: field.label().into(), value: value.into(), text })
    };
    let (obstacle, missing_paper) = app.visits().obstacle(visit, now).unzip();
    let schedule = kind.and_then(|kind| kind.schedule.as_deref()).zip(visit.site.as_ref());
    Some(VisitKindRow {
        name: name.into(),
        title: kind.map_or(name, KindOfVisit::label).into(),
        values: fields.iter().filter_map(value).collect(),
        obstacle: obstacle.map(|obstacle| obstacle.code().into()),
        missing_paper: missing_paper.flatten(),
        is_closed: schedule.is_some_and(|(schedule, site)| !schedules::is_on(mesh, schedule, site, now)),
        conditions: conditions(app, name, visit.site.as_ref(), visit.start()),
    })
}
