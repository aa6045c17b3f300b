//! The names of what records refer to by id: people, devices, roles, visits and their passes.

use crate::api::access::visits::namesakes::tell_visitors_apart;
use crate::api::access::visits::rights::Rights;
use crate::api::{App, Routes, pagination};
use crate::auth::Principal;
use serde_json::Value;
use spalla_api::names::Search;
use spalla_api::records::audit::AuditRecord;
use spalla_api::records::names::{AuditName, ListAuditNames, id_in};
use spalla_api::{ApiError, Page};
use spalla_broker::blocking;
use spalla_engine::core::permission::{self, Place};
use spalla_engine::state::visit::Visit;
use spalla_shared::id::{InstanceId, PersonId};
use spalla_shared::verb::Verb;
use std::collections::{BTreeMap, BTreeSet};

pub fn routes() -> Routes {
    Routes::default().serve(list)
}

async fn list(app: App, principal: Principal, ListAuditNames { query }: ListAuditNames) -> Result<Page<AuditName>, ApiError> {
    let search = Search::new(&query.search.unwrap_or_default());
    let of_search = app.clone();
    let found = blocking::spawn(move || select(&of_search, &principal, None, |_, name| search.finds(name)));
    let found = found.await.map_err(ApiError::internal)?;
    let total = found.len();
    let (names, next) = pagination::cut(found, query.after.as_deref(), pagination::limit(query.limit))?;
    Ok(pagination::page(&app, names, total, next))
}

/// Sets `names` in each record.
pub(super) fn add_to(app: &App, principal: &Principal, records: &mut [AuditRecord]) {
    let names = by_id(app, principal, &records.iter().flat_map(ids).collect());
    for record in records {
        let named = ids(record).into_iter().filter_map(|id| names.get(&id).cloned().map(|name| (id, name)));
        record.names = Some(named.collect());
    }
}

/// The names that the caller may see.
pub fn by_id(app: &App, principal: &Principal, wanted: &BTreeSet<String>) -> BTreeMap<String, String> {
    if wanted.is_empty() {
        return BTreeMap::new();
    }
    let found = select(app, principal, Some(wanted), |id, _| wanted.contains(id));
    found.into_iter().map(|(_, AuditName { id, name })| (id, name)).collect()
}

/// Every text of a record that may be an id.
fn ids(record: &AuditRecord) -> Vec<String> {
    let fields = record.fields().as_object().into_iter().flat_map(|fields| fields.values());
    let values = fields.flat_map(|value| value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice));
    values.filter_map(Value::as_str).chain([record.actor.as_str(), record.subject.as_str()]).map(id_in).collect()
}

/// What the caller may see and `is_wanted` accepts by its id and name, each with its position in the list. `ids`: it accepts no
/// others, which saves reading all people. Without them, only the name may count.
fn select(
    app: &App,
    principal: &Principal,
    ids: Option<&BTreeSet<String>>,
    is_wanted: impl Fn(&str, &str) -> bool,
) -> Vec<(String, AuditName)> {
    let named = |id: &str, name: &str| (!name.is_empty() && is_wanted(id, name)).then(|| AuditName { id: id.into(), name: name.into() });
    let mut declared = Vec::new();
    {
        let mesh = app.group.state().read();
        if [Verb::View, Verb::Start].into_iter().any(|verb| principal.decide(&mesh, verb, &Place::Anywhere).is_ok()) {
            let people: Vec<_> = match ids {
                Some(ids) => ids.iter().filter_map(|id| mesh.person(id.as_str())).collect(),
                None => mesh.all_people().collect(),
            };
            // A search compares the name alone.
            let shown = |one: AuditName| AuditName { name: if ids.is_some() { mesh.person_name(&one.id) } else { one.name }, id: one.id };
            declared.extend(people.into_iter().filter_map(|person| named(&person.id, &person.name)).map(shown));
        }
        let sites = principal.sites(&mesh, Verb::View);
        let devices = mesh
            .all_devices()
            .filter(|device| ids.is_none_or(|ids| ids.contains(device.id.as_str())) && sites.contains(Some(&device.id.site())));
        declared.extend(devices.filter_map(|device| named(device.id.as_str(), &device.title)));
        declared.extend(permission::roles(&mesh).iter().filter_map(|role| named(&format!("role:{}", role.name), &role.title)));
    }
    let rights = Rights::of(app, principal);
    let names_of = |id: &InstanceId, visit: &Visit| {
        // Several visits can have one visitor, whom a list would then repeat.
        let visitor = ids.and(visit.journey.as_ref()).map(|journey| &journey.visitor_id);
        let own = visit.passes().chain(visitor.map(PersonId::as_text)).map(|id| &**id).chain([id.as_str()]);
        let names: Vec<AuditName> = own.filter_map(|id| named(id, &visit.visitor.name)).collect();
        (rights.sees(visit) && !names.is_empty()).then(|| (i64::MAX.abs_diff(visit.created_at.millis()), visit.visitor_id(id), names))
    };
    let mut visits = match ids {
        Some(ids) => app.visits().select_with(&Vec::from_iter(ids.iter().map(String::as_str)), names_of),
        None => {
            let (recent, ended) = app.visits().select_recent(names_of);
            let stubs = ended.batches().flat_map(|batch| batch.with_name(|name| is_wanted("", name)));
            stubs.filter_map(|stub| names_of(&stub.id, &stub.visit)).chain(recent).collect()
        }
    };
    if ids.is_some() {
        let mut rows = Vec::new();
        for (_, visitor, names) in &mut visits {
            let visitor = &*visitor;
            rows.extend(names.iter_mut().map(|one| (&mut one.name, visitor)));
        }
        tell_visitors_apart(app, &rights, rows);
    }
    // Keys are compared as texts.
    let visits = visits.into_iter().flat_map(|(age, _, names)| names.into_iter().map(move |one| (format!("1,{age:020},{}", one.id), one)));
    declared.into_iter().map(|one| (format!("0,{}", one.id), one)).chain(visits).collect()
}
