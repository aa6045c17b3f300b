//! Kinds of visit in requests and responses. `spalla_engine::visits::conditions` enforces them.

use super::input::refusal;
use crate::api::{App, field_values};
use crate::visits::Reception;
use spalla_api::ApiError;
use spalla_api::access::visits::booking::RefusedField;
use spalla_api::access::visits::buildings::OfferedKind;
use spalla_api::access::visits::rows::{VisitKindRow, VisitValue};
use spalla_engine::State;
use spalla_engine::core::schedules;
use spalla_engine::state::visit::Visit;
use spalla_engine::visits::conditions::Obstacle;
use spalla_engine::visits::hours;
use spalla_shared::field::{Field, Locale};
use spalla_shared::id::SiteId;
use spalla_shared::resource::KindOfVisit;
use spalla_shared::value::Value;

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

/// Gives a refusal for a condition of the kind its reason, so that a page can word it.
pub(super) fn with_reason(error: ApiError) -> ApiError {
    match Obstacle::of_message(&error.message) {
        Some(obstacle) => error.with_details(RefusedField::new("", obstacle.code())),
        None => error,
    }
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
    })
}
