//! Records have ids, and people read and search for names. The API translates between them.

use crate::client::Client;
use crate::error::ApiRefusal;
use spalla_api::access::visits::list::{ListVisits, VisitQuery};
use spalla_api::names::includes;
use spalla_api::people::list::{ListPeople, PersonQuery};
use spalla_api::records::audit::AuditRecord;
use spalla_api::records::names::{AuditName, AuditNameQuery, ListAuditNames};
use spalla_api::{ErrorCode, PAGE_LEN_MAX, Page, TEXTS_MAX};
use std::collections::BTreeMap;

/// By id: what to show in its place.
pub fn in_records(records: Vec<&AuditRecord>) -> BTreeMap<String, String> {
    records.into_iter().flat_map(|record| record.names.clone().unwrap_or_default()).collect()
}

/// The id of the person whom a text means. `None`: it means no one, or several, for example a visitor too.
pub async fn only_person(client: &Client, text: &str) -> Result<Option<String>, ApiRefusal> {
    let query = VisitQuery { search: Some(text.trim().into()), limit: Some(PAGE_LEN_MAX), ..VisitQuery::default() };
    let visits = rows(client.call(ListVisits { query }).await)?;
    if visits.iter().any(|visit| is_whole_name(&visit.visitor.name, text)) {
        return Ok(None);
    }
    let query = PersonQuery { called: Some(text.into()), limit: Some(1), ..PersonQuery::default() };
    let found = client.call(ListPeople { query }).await?;
    Ok(if found.total == 1 { found.data.into_iter().next().map(|person| person.id) } else { None })
}

/// The text itself, and the ids of everything whose name contains it. If there are more than [`TEXTS_MAX`], they are not complete.
pub async fn meanings(client: &Client, text: &str) -> Result<Vec<String>, ApiRefusal> {
    let query = AuditNameQuery { search: Some(text.into()), limit: Some(TEXTS_MAX), after: None };
    let named = client.call(ListAuditNames { query }).await?.data;
    Ok(spellings(text, named))
}

/// Whether `text` is the whole name of a person, a visitor, a device or a role.
pub async fn is_name(client: &Client, text: &str) -> Result<bool, ApiRefusal> {
    let query = AuditNameQuery { search: Some(text.into()), limit: Some(TEXTS_MAX), after: None };
    let named = client.call(ListAuditNames { query }).await?.data;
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
    std::iter::once(wanted).chain(ids).collect()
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
        assert_eq!(spellings("Österreich", Vec::new()), ["österreich"]);
    }
}
