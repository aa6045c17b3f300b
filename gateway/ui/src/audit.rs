//! The audit trail in sentences: search, verification and export. The mesh and each building have records of their own; without a choice, the
//! page shows all of them in the order of time.

use super::client::Client;
use super::translations::Words;
use super::{PageError, Ui, segment, times};
use axum::Router;
use axum::extract::Query;
use axum::response::Response;
use axum::routing::get;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use spalla_api::{TERMS_MAX, TEXTS_MAX};
use std::collections::{BTreeMap, BTreeSet};

/// Records on one page. Each one adds about 700 bytes, and a page should stay below 100 KB.
const PAGE_LEN: usize = 50;
/// People, visits and devices whose names replace their ids.
const NAMES_MAX: usize = 1_000;

pub fn routes() -> Router<Ui> {
    Router::new().route("/audit", get(list))
}

#[derive(Default, Deserialize, Serialize)]
#[serde(default)]
struct Search {
    /// Name or id.
    person: String,
    /// Name or id.
    device: String,
    /// Words of the sentences, in the language of the page, or any text in the records.
    search: String,
    from: String,
    until: String,
    /// `mesh`, the name of a site, or empty: all.
    site: String,
    /// The oldest record that was shown of each trail, `mesh:120,site:hq:7`.
    #[serde(skip_serializing)]
    after: String,
    #[serde(skip_serializing)]
    verify: Option<String>,
}

async fn list(client: Client, Query(search): Query<Search>) -> Result<Response, PageError> {
    let me = client.get("/whoami").await?["data"].take();
    let sites = me["sites"].as_array().into_iter().flatten().filter_map(|site| site["name"].as_str());
    let groups: Vec<String> = match &*search.site {
        "" => std::iter::once("mesh".to_owned()).chain(sites.map(|site| format!("site:{site}"))).collect(),
        "mesh" => vec!["mesh".into()],
        site => vec![format!("site:{site}")],
    };
    let names = Names::read(&client).await?;
    let filter = filter(&client, &search, &names).await?;
    let mut trails = Vec::new();
    let mut missing = Vec::new();
    for group in &groups {
        let before = cursor(&search.after, group);
        let after = before.map(|seq| format!("&after={seq}")).unwrap_or_default();
        match client.get(&format!("/audit?order=newest&limit={PAGE_LEN}&group={}{filter}{after}", segment(group))).await {
            Ok(found) => trails.push(Trail::new(group, before, &found)),
            // Records of a building are stored at some gateways only.
            Err(refusal) if refusal.status == 404 && groups.len() > 1 => missing.push(group.trim_start_matches("site:")),
            Err(refusal) => return Err(refusal.into()),
        }
    }
    let (mut records, next) = merge(trails, PAGE_LEN);
    // Buildings record what they copy from the mesh, whose own record names the person.
    records.retain(|record| groups.len() == 1 || record["actor"] != "group:mesh");
    // The mesh repeats the steps of visits, and what buildings have decided at their doors.
    let mut shown = BTreeSet::new();
    records.retain(|record| {
        let at = record["data"]["presentedAt"].as_str().or(record["data"]["holder"].as_str().and(record["data"]["at"].as_str()));
        let key = |at| json!([at, record["action"], record["subject"], record["data"]["holder"], record["data"]["about"]]).to_string();
        groups.len() == 1 || at.is_none_or(|at| shown.insert(key(at)))
    });
    let mut verified = Vec::new();
    for group in groups.iter().filter(|group| search.verify.is_some() && !missing.contains(&group.trim_start_matches("site:"))) {
        let mut result = client.get(&format!("/audit/verify?group={}", segment(group))).await?["data"].take();
        result["group"] = json!(group);
        verified.push(result);
    }
    let values = json!({
        "records": records, "next": next, "names": names.texts, "filter": search, "query": filter, "verified": verified, "chosen": search.site,
        "groups": groups, "missing": missing, "people": names.people,
    });
    client.render("pages/audit.html", me, values)
}

/// The id in `Name (id)`, or the whole text.
fn wanted_person(text: &str) -> &str {
    text.trim().rsplit_once('(').map_or(text.trim(), |(_, id)| id.trim_end_matches(')'))
}

/// The id of the person with this id, name, or `Name (id)` as the list of suggestions writes it.
fn find_person(text: &str, people: &Value) -> Option<String> {
    let wanted = wanted_person(text).to_lowercase();
    let matches =
        |person: &&Value| ["id", "name"].iter().any(|key| person[*key].as_str().is_some_and(|text| text.to_lowercase() == wanted));
    let people = people.as_array()?;
    let is_part = |person: &&Value| {
        !wanted.is_empty() && person["name"].as_str().is_some_and(|name| name.to_lowercase().split_whitespace().any(|part| part == wanted))
    };
    // Two people with the same name: the id decides. A first or last name is sufficient if it is the only one.
    let mut found: Vec<&Value> = people.iter().filter(matches).collect();
    if found.is_empty() {
        found = people.iter().filter(is_part).collect();
    }
    let [only] = found[..] else { return None };
    only["id"].as_str().map(str::to_owned)
}

/// The conditions of the search as parameters of the API.
async fn filter(client: &Client, search: &Search, names: &Names) -> Result<String, PageError> {
    let zone = client.zone(None).await?;
    let mut parameters: Vec<(&str, String)> = Vec::new();
    let mut terms: Vec<Vec<String>> = Vec::new();
    match (search.person.trim(), find_person(&search.person, &names.people)) {
        ("", _) => {}
        (_, Some(id)) => parameters.push(("person", id)),
        (text, None) => terms.push(names.meanings(wanted_person(text))),
    }
    match search.device.trim() {
        "" => {}
        id if id.contains('/') => parameters.push(("device", id.to_owned())),
        text => terms.push(names.meanings(text)),
    }
    for word in search.search.split_whitespace() {
        let mut texts = names.meanings(word);
        texts.extend(Words::actions(&client.language, word));
        terms.push(texts);
    }
    terms.truncate(TERMS_MAX);
    terms.iter_mut().for_each(|texts| texts.truncate(TEXTS_MAX));
    if !terms.is_empty() {
        parameters.push(("terms", json!(terms).to_string()));
    }
    for (name, text) in [("from", &search.from), ("until", &search.until)] {
        parameters.extend(times::from_form(text, &zone).map(|at| (name, at)));
    }
    Ok(parameters.iter().map(|(name, value)| format!("&{name}={}", segment(value))).collect())
}

/// What the ids in records stand for.
struct Names {
    people: Value,
    /// By id, without the kind of an actor.
    texts: Map<String, Value>,
}

impl Names {
    async fn read(client: &Client) -> Result<Self, PageError> {
        let list = async |path: &str| match client.get(&format!("{path}?limit={NAMES_MAX}")).await {
            Ok(mut found) => Ok(found["data"].take()),
            // A role may allow to read the records and nothing else.
            Err(refusal) if refusal.status == 403 => Ok(json!([])),
            Err(refusal) => Err(refusal),
        };
        let (people, devices, visits) = (list("/people").await?, list("/devices").await?, list("/visits").await?);
        let roles = list("/roles").await?;
        let mut texts = Map::new();
        let mut add = |id: &Value, name: &Value| {
            if let (Some(id), Some(name)) = (id.as_str(), name.as_str().filter(|name| !name.is_empty())) {
                texts.insert(id.to_owned(), json!(name));
            }
        };
        let role_id = |role: &Value| json!(format!("role:{}", role["name"].as_str().unwrap_or_default()));
        roles.as_array().into_iter().flatten().for_each(|role| add(&role_id(role), &role["title"]));
        people.as_array().into_iter().flatten().for_each(|person| add(&person["id"], &person["name"]));
        devices.as_array().into_iter().flatten().for_each(|device| add(&device["id"], &device["title"]));
        for visit in visits.as_array().into_iter().flatten() {
            add(&visit["credential"], &visit["visitor"]["name"]);
            add(&visit["id"], &visit["visitor"]["name"]);
        }
        Ok(Self { people, texts })
    }

    /// The text itself, and the ids of everything whose name contains it.
    fn meanings(&self, text: &str) -> Vec<String> {
        let wanted = text.to_lowercase();
        let named = self.texts.iter().filter(|(_, name)| name.as_str().is_some_and(|name| name.to_lowercase().contains(&wanted)));
        // Events have the source `/sites/hq/devices/door-1`.
        let path = |id: &str| id.split_once('/').map(|(site, name)| format!("/sites/{site}/devices/{name}"));
        let ids = named.flat_map(|(id, _)| [Some(id.clone()), path(id)]).flatten();
        // Records keep capital letters outside of ASCII.
        std::iter::once(wanted.clone()).chain((text.to_ascii_lowercase() != wanted).then(|| text.to_owned())).chain(ids).collect()
    }
}

/// The records of one group, newest first.
struct Trail {
    group: String,
    records: Vec<Value>,
    has_more: bool,
    /// The oldest record that was taken.
    cursor: Option<u64>,
}

impl Trail {
    fn new(group: &str, cursor: Option<u64>, found: &Value) -> Self {
        let mut records: Vec<Value> = found["data"].as_array().cloned().unwrap_or_default();
        records.reverse();
        Self { group: group.into(), records, has_more: found["next"].is_string(), cursor }
    }
}

/// The newest records of all trails, and where the next page begins.
fn merge(mut trails: Vec<Trail>, len: usize) -> (Vec<Value>, Option<String>) {
    let mut merged = Vec::new();
    let at = |record: &Value| record["at"].as_i64().unwrap_or_default();
    while merged.len() < len {
        let newest = trails.iter_mut().filter(|trail| !trail.records.is_empty()).max_by_key(|trail| trail.records.last().map(at));
        let Some((trail, mut record)) = newest.and_then(|trail| trail.records.pop().map(|record| (trail, record))) else { break };
        trail.cursor = record["seq"].as_u64();
        record["trail"] = json!(trail.group);
        merged.push(record);
        // Older records of this trail are not here yet, and may be newer than those of others.
        if trail.records.is_empty() && trail.has_more {
            break;
        }
    }
    let has_more = trails.iter().any(|trail| trail.has_more || !trail.records.is_empty());
    let cursors: Vec<String> = trails.iter().filter_map(|trail| Some(format!("{}:{}", trail.group, trail.cursor?))).collect();
    (merged, has_more.then(|| cursors.join(",")))
}

fn cursor(after: &str, group: &str) -> Option<u64> {
    let cursors: BTreeMap<&str, &str> = after.split(',').filter_map(|cursor| cursor.rsplit_once(':')).collect();
    cursors.get(group)?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_support::{answer, send, with_api};

    #[tokio::test]
    async fn a_door_opening_is_found_by_the_name_of_the_visitor() {
        let record = |group: &str, action: &str, actor: &str| {
            json!({
                "group": group, "seq": 7, "index": 9, "at": 0, "actor": actor, "action": action, "subject": "hq/door-1",
                "data": { "credentialId": "pass-1", "holder": "visitor-1" },
            })
        };
        let found = async move |Query(query): Query<BTreeMap<String, String>>| {
            let is_searched = query.get("terms").is_some_and(|terms| terms.contains("\"pass-1\"") && terms.contains("access.granted"));
            let records = match &*query["group"] {
                "site:hq" if is_searched => {
                    vec![record("site:hq", "access.granted", "device:hq/reader"), record("site:hq", "copied", "group:mesh")]
                }
                _ => Vec::new(),
            };
            axum::Json(json!({ "data": records, "next": null }))
        };
        let api = Router::new()
            .route("/api/v1/audit", get(found))
            .route("/api/v1/people", answer(json!([])))
            .route("/api/v1/roles", answer(json!([])))
            .route("/api/v1/devices", answer(json!([{ "id": "hq/door-1", "title": "Main entrance" }])))
            .route("/api/v1/visits", answer(json!([{ "credential": "pass-1", "visitor": { "name": "Vera Lind" } }])));
        let (_, _, page) = send(&with_api(api, &["audit", "view"]), "olga", None, "/audit?search=vera+opened").await;
        assert!(page.contains("<span>Main entrance opened for Vera Lind</span>") && !page.contains("copied"), "{page}");
    }

    #[test]
    fn records_of_all_buildings_are_one_list() {
        let found = |records: &[(i64, u64)], next: Value| json!({ "data": records.iter().map(|(at, seq)| json!({ "at": at, "seq": seq })).collect::<Vec<_>>(), "next": next });
        let trails = || {
            vec![
                Trail::new("mesh", None, &found(&[(90, 9), (50, 8)], json!("8"))),
                Trail::new("site:hq", None, &found(&[(70, 4), (60, 3), (10, 2)], Value::Null)),
            ]
        };
        let times = |records: &[Value]| records.iter().map(|record| record["at"].as_i64().unwrap()).collect::<Vec<_>>();
        let (records, next) = merge(trails(), 3);
        assert_eq!((times(&records), next.as_deref()), (vec![90, 70, 60], Some("mesh:9,site:hq:3")));
        assert_eq!((records[1]["trail"].as_str(), cursor("mesh:9,site:hq:3", "site:hq")), (Some("site:hq"), Some(3)));
        // The mesh may have records between 50 and 10.
        let (records, next) = merge(trails(), 10);
        assert_eq!((times(&records), next.as_deref()), (vec![90, 70, 60, 50], Some("mesh:8,site:hq:3")));
    }

    #[test]
    fn a_name_stands_for_its_ids() {
        let texts = json!({ "anna@example.com": "Anna Host", "hq/door-1": "Main entrance", "credential-7": "Vera Lind" });
        let names = Names { people: json!([]), texts: texts.as_object().unwrap().clone() };
        assert_eq!(names.meanings("Lind"), ["lind", "credential-7"]);
        assert_eq!(names.meanings("main"), ["main", "hq/door-1", "/sites/hq/devices/door-1"]);
        assert_eq!(names.meanings("Österreich"), ["österreich", "Österreich"]);
    }
}
