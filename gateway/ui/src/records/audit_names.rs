//! Records have ids, and people read and search for names. The API translates between them. An older gateway cannot, so its lists stand in.

use crate::client::Client;
use crate::error::ApiRefusal;
use spalla_api::access::visits::list::{ListVisits, VisitQuery};
use spalla_api::devices::list::{DeviceQuery, ListDevices};
use spalla_api::names::{Search, includes};
use spalla_api::people::list::{ListPeople, PersonQuery};
use spalla_api::people::sessions::ListRoles;
use spalla_api::records::audit::AuditRecord;
use spalla_api::records::names::{AuditName, AuditNameQuery, ListAuditNames};
use spalla_api::{ErrorCode, PAGE_LEN_MAX, Page, PageQuery, TEXTS_MAX};
use std::collections::BTreeMap;

/// By id: what to show in its place.
pub async fn in_records(client: &Client, records: Vec<&AuditRecord>) -> Result<BTreeMap<String, String>, ApiRefusal> {
    if records.iter().any(|record| record.names.is_none()) {
        return Ok(at_older_gateway(client, None).await?.into_iter().map(|AuditName { id, name }| (id, name)).collect());
    }
    Ok(records.into_iter().flat_map(|record| record.names.clone().unwrap_or_default()).collect())
}

/// The id of the person whom a text means. `None`: it means no one, or several, for example a visitor too.
pub async fn only_person(client: &Client, text: &str) -> Result<Option<String>, ApiRefusal> {
    let query = VisitQuery { search: Some(text.trim().into()), limit: Some(PAGE_LEN_MAX), ..VisitQuery::default() };
    let visits = rows(client.call(ListVisits { query }).await)?;
    if visits.iter().any(|visit| is_whole_name(&visit.visitor.name, text)) {
        return Ok(None);
    }
    let query = PersonQuery { called: Some(text.into()), limit: Some(1), ..PersonQuery::default() };
    match client.call(ListPeople { query }).await {
        Ok(found) => Ok(found.data.into_iter().next().filter(|_| found.total == 1).map(|person| person.id)),
        // An older gateway.
        Err(refusal) if refusal.code == ErrorCode::Invalid => Ok(None),
        Err(refusal) => Err(refusal),
    }
}

/// The text itself, and the ids of everything whose name contains it. If there are more than [`TEXTS_MAX`], they are not complete.
pub async fn meanings(client: &Client, text: &str) -> Result<Vec<String>, ApiRefusal> {
    let query = AuditNameQuery { search: Some(text.into()), limit: Some(TEXTS_MAX), after: None };
    let named = match client.call(ListAuditNames { query }).await {
        Err(refusal) if refusal.status == 404 => at_older_gateway(client, Some(text)).await?,
        found => found?.data,
    };
    Ok(spellings(text, named))
}

/// Whether `text` is the whole name of a person, a visitor, a device or a role.
pub async fn is_name(client: &Client, text: &str) -> Result<bool, ApiRefusal> {
    let query = AuditNameQuery { search: Some(text.into()), limit: Some(TEXTS_MAX), after: None };
    let named = client.call_if_served(ListAuditNames { query }).await?.map(|page| page.data).unwrap_or_default();
    Ok(named.iter().any(|one| is_whole_name(&one.name, text)))
}

fn is_whole_name(name: &str, text: &str) -> bool {
    includes(name, text) && includes(text, name)
}

/// The text and the ids, as records can have them.
fn spellings(text: &str, named: Vec<AuditName>) -> Vec<String> {
    let wanted = text.to_lowercase();
    // Events have the source `/sites/hq/devices/door-1`.
    let path = |id: &str| id.split_once('/').map(|(site, name)| format!("/sites/{site}/devices/{name}"));
    let ids = named.into_iter().flat_map(|AuditName { id, .. }| [Some(id.clone()), path(&id)]).flatten();
    // An older gateway tells capital letters outside of ASCII from small ones.
    let as_typed = (text.to_ascii_lowercase() != wanted).then(|| text.to_owned());
    std::iter::once(wanted).chain(as_typed).chain(ids).collect()
}

/// The names that contain `text`, from the first page of each list.
async fn at_older_gateway(client: &Client, text: Option<&str>) -> Result<Vec<AuditName>, ApiRefusal> {
    let (search, limit) = (|| text.map(str::to_owned), Some(PAGE_LEN_MAX));
    let people = rows(client.call(ListPeople { query: PersonQuery { search: search(), limit, ..PersonQuery::default() } }).await)?;
    let devices = rows(client.call(ListDevices { query: DeviceQuery { search: search(), limit, ..DeviceQuery::default() } }).await)?;
    let visits = rows(client.call(ListVisits { query: VisitQuery { search: search(), limit, ..VisitQuery::default() } }).await)?;
    let roles = rows(client.call(ListRoles { query: PageQuery::default() }).await)?;
    let mut all: Vec<(String, String)> = people.into_iter().map(|person| (person.id, person.name)).collect();
    all.extend(devices.into_iter().map(|device| (device.id.to_string(), device.title)));
    all.extend(roles.into_iter().map(|role| (format!("role:{}", role.name), role.title)));
    for visit in visits {
        all.extend(visit.credential.into_iter().chain([visit.id]).map(|id| (id, visit.visitor.name.clone())));
    }
    let search = Search::new(text.unwrap_or_default());
    all.retain(|(_, name)| !name.is_empty() && search.finds(name));
    Ok(all.into_iter().map(|(id, name)| AuditName { id, name }).collect())
}

/// A role may allow to read the records and nothing else.
fn rows<T>(page: Result<Page<T>, ApiRefusal>) -> Result<Vec<T>, ApiRefusal> {
    match page {
        Err(refusal) if refusal.code == ErrorCode::Forbidden => Ok(Vec::new()),
        page => Ok(page?.data),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_stands_for_its_ids() {
        let named = |id: &str, name: &str| vec![AuditName { id: id.into(), name: name.into() }];
        assert_eq!(spellings("Lind", named("credential-7", "Vera Lind")), ["lind", "credential-7"]);
        assert_eq!(spellings("main", named("hq/door-1", "Main entrance")), ["main", "hq/door-1", "/sites/hq/devices/door-1"]);
        assert_eq!(spellings("Österreich", Vec::new()), ["österreich", "Österreich"]);
    }
}
