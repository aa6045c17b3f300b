//! The audit trail in sentences: search, verification and export. The mesh and each building have records of their own, which the page
//! shows as one list.

use crate::client::Client;
use crate::error::ApiRefusal;
use crate::forms::given;
use crate::people::person_suggestions::Suggestions;
use crate::records::audit_names;
use crate::records::audit_proof::Proof;
use crate::records::audit_rows::{self, Row};
use crate::words::times;
use crate::words::translations::Words;
use crate::{PageError, Ui, segment};
use axum::Router;
use axum::extract::Query;
use axum::http::header;
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use serde::{Deserialize, Serialize};
use serde_json::json;
use spalla_api::people::list::{PersonQuery, suggested_id};
use spalla_api::people::sessions::{ExplainPermission, PermissionQuery};
use spalla_api::records::audit::{AuditQuery, AuditRecord, SearchAudit};
use spalla_api::{TERMS_MAX, TEXTS_MAX};
use spalla_shared::verb::Verb;
use std::collections::BTreeMap;

/// Records on one page. Each one adds about 700 bytes, and a page should stay below 100 KB.
const PAGE_LEN: u32 = 50;
/// The same without technical details.
const BRIEF_PAGE_LEN: u32 = 100;
/// Records in the readable file, give or take one request: about 50 printed pages. The exports of the API have no limit.
const EXPORT_LEN_MAX: usize = 2_000;
/// So many fit into the 512 KiB that a control plane forwards.
const EXPORT_PAGE_LEN: u32 = 250;
const MESH: &str = "mesh";

pub fn routes() -> Router<Ui> {
    Router::new().route("/audit", get(list)).route("/audit/proof", get(progress)).route("/audit/file", get(export))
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
    /// The id of a visit, an alarm or another run of a flow.
    case: String,
    /// Not empty: also the steps in between, in the order of the trail and with their technical details.
    all: String,
    /// The oldest record that was shown of each trail, `mesh:120,site:hq:7`.
    #[serde(skip_serializing)]
    after: String,
    /// Verifies the trails. `export`: the file follows.
    #[serde(skip_serializing)]
    verify: Option<String>,
    /// See [`Proof::since`].
    #[serde(skip_serializing)]
    since: Option<i64>,
}

/// What a search reads.
struct Selection {
    groups: Vec<String>,
    query: AuditQuery,
    too_common: Vec<String>,
    sees_people: bool,
}

/// One page of all trails together.
struct Found {
    rows: Vec<Row>,
    next: Option<String>,
    /// Buildings whose records this gateway does not store.
    missing: Vec<String>,
}

async fn list(client: Client, Query(search): Query<Search>) -> Result<Response, PageError> {
    let proof = match search.verify {
        Some(_) => Some(Proof::read(&client, &search.groups(&client).await?, search.since).await?),
        None => None,
    };
    // A page reads its own address again to stay current, which must not begin further checks.
    if let Some(since) = proof.as_ref().and_then(|proof| proof.since).filter(|_| search.since.is_none()) {
        return Ok(Redirect::to(&format!("{}&since={since}", client.address)).into_response());
    }
    let selection = Selection::of(&client, &search).await?;
    let len = if search.all.is_empty() { BRIEF_PAGE_LEN } else { PAGE_LEN };
    let found = selection.read(&client, &search.after, len, false).await?;
    let suggestions =
        if selection.sees_people { Suggestions::read(&client, PersonQuery::default()).await? } else { Suggestions::default() };
    let mut values = values(&client, &search, found, proof).await?;
    values["query"] = json!(export_parameters(&selection.query));
    (values["groups"], values["suggestions"], values["too_common"]) =
        (json!(selection.groups), json!(suggestions), json!(selection.too_common));
    client.page("pages/audit.html", values).await
}

/// The part of the page that `elements/audit-proof.js` reads again until the checks have ended.
async fn progress(client: Client, Query(search): Query<Search>) -> Result<Response, PageError> {
    let groups = search.groups(&client).await?;
    let (proof, zone) = (Proof::read(&client, &groups, search.since).await?, client.zone(search.building()).await?);
    client
        .page("parts/proof.html", json!({ "proof": proof, "groups": groups, "filter": search, "verify": search.verify, "zone": zone }))
        .await
}

/// The records of a search in one file that needs nothing else to be read or printed, with the result of verifying their trails.
async fn export(client: Client, Query(search): Query<Search>) -> Result<Response, PageError> {
    let selection = Selection::of(&client, &search).await?;
    let proof = Proof::complete(&client, &selection.groups, search.since).await?;
    let mut found = selection.read(&client, &proof.cursors(), EXPORT_PAGE_LEN, true).await?;
    while let Some(after) = found.next.clone().filter(|_| found.rows.len() < EXPORT_LEN_MAX) {
        let more = selection.read(&client, &after, EXPORT_PAGE_LEN, false).await?;
        found.rows.extend(more.rows);
        found.next = more.next;
    }
    if selection.groups.len() > 1 {
        audit_rows::remove_copies(&mut found.rows);
    }
    let mut values = values(&client, &search, found, Some(proof)).await?;
    let now = jiff::Timestamp::now();
    (values["now"], values["too_common"]) = (json!(now.to_string()), json!(selection.too_common));
    values["is_lasting"] = json!(true);
    let disposition = format!("attachment; filename=\"records-{}.html\"", now.strftime("%Y-%m-%d"));
    Ok(([(header::CONTENT_DISPOSITION, disposition)], client.page("pages/audit_file.html", values).await?).into_response())
}

/// What the page and the file share.
async fn values(client: &Client, search: &Search, mut found: Found, proof: Option<Proof>) -> Result<serde_json::Value, PageError> {
    let mut names = audit_names::in_records(found.rows.iter().map(|row| &row.record).collect());
    for site in client.me().await?.sites {
        names.extend(site.title.filter(|title| !title.is_empty()).map(|title| (site.name.to_string(), title)));
    }
    let zone = client.zone(search.building()).await?;
    let calendar = times::Calendar::new(&client.locale(), &zone);
    let count = found.rows.len();
    if !search.case.is_empty() {
        found.rows.reverse();
    }
    Ok(json!({
        "sections": audit_rows::sections(found.rows, &calendar, search.all.is_empty()), "count": count, "next": found.next, "names": names,
        "filter": search, "proof": proof, "verify": search.verify, "chosen": search.site, "missing": found.missing, "zone": zone,
    }))
}

impl Search {
    async fn groups(&self, client: &Client) -> Result<Vec<String>, ApiRefusal> {
        let me = client.me().await?;
        let groups = match (&*self.site, self.all.is_empty()) {
            ("", _) => {
                readable(client, std::iter::once(MESH.into()).chain(me.sites.iter().map(|site| format!("site:{}", site.name))).collect())
                    .await?
            }
            (MESH, _) => vec![MESH.into()],
            // The mesh also decides at the doors of a building, and runs flows for it.
            (site, true) => readable(client, vec![MESH.into(), format!("site:{site}")]).await?,
            (site, false) => vec![format!("site:{site}")],
        };
        Ok(groups)
    }

    fn building(&self) -> Option<&str> {
        Some(&*self.site).filter(|site| !site.is_empty() && *site != MESH)
    }
}

impl Selection {
    async fn of(client: &Client, search: &Search) -> Result<Self, ApiRefusal> {
        let me = client.me().await?;
        let groups = search.groups(client).await?;
        // A role may allow to read the records and nothing else.
        let sees_people = me.permissions.contains(&Verb::View) || me.permissions.contains(&Verb::Start);
        let Filter { mut query, too_common } = Filter::of(client, search, sees_people).await?;
        (query.brief, query.building, query.case) = (search.all.is_empty(), search.building().map(Into::into), given(&search.case));
        Ok(Self { groups, query, too_common, sees_people })
    }

    /// `is_export`: the gateway records that the person has exported them.
    async fn read(&self, client: &Client, cursors: &str, len: u32, is_export: bool) -> Result<Found, ApiRefusal> {
        let (mut trails, mut missing) = (Vec::new(), Vec::new());
        for group in &self.groups {
            let (after, order, limit) = (cursor(cursors, group), Some("newest".into()), Some(len));
            let query =
                AuditQuery { group: Some(group.clone()), order, limit, after, names: true, exported: is_export, ..self.query.clone() };
            match client.call(SearchAudit { query }).await {
                Ok(found) => trails.push(Trail::new(group, after, found.data, found.next.is_some())),
                // Records of a building are stored at some gateways only.
                Err(refusal) if refusal.status == 404 && self.groups.len() > 1 => missing.push(group.trim_start_matches("site:").into()),
                Err(refusal) => return Err(refusal),
            }
        }
        let (mut rows, next) = merge(&mut trails, len as usize);
        if self.groups.len() > 1 {
            let older = trails.into_iter().flat_map(Trail::into_rows).collect();
            audit_rows::remove_copies_from_page(&mut rows, older);
        }
        Ok(Found { rows, next, missing })
    }
}

/// The trails among `groups` that the person may read. If there is none, all: their refusal then says what is missing.
async fn readable(client: &Client, groups: Vec<String>) -> Result<Vec<String>, ApiRefusal> {
    let mut allowed = Vec::new();
    for group in &groups {
        let query = PermissionQuery { verb: Verb::Audit.to_string(), site: group.strip_prefix("site:").map(str::to_owned), person: None };
        if client.call(ExplainPermission { query }).await?.data.allowed {
            // Whoever reads the trail of the mesh reads all.
            if group == MESH {
                break;
            }
            allowed.push(group.clone());
        }
    }
    Ok(if allowed.is_empty() { groups } else { allowed })
}

/// The conditions of a search, as the API takes them.
struct Filter {
    query: AuditQuery,
    /// Typed texts with more meanings than a search can have: records may be missing.
    too_common: Vec<String>,
}

impl Filter {
    async fn of(client: &Client, search: &Search, sees_people: bool) -> Result<Self, ApiRefusal> {
        let zone = client.zone(search.building()).await?;
        let [from, until] = [&search.from, &search.until].map(|text| times::from_form(text, &zone));
        let mut query = AuditQuery { from, until, ..AuditQuery::default() };
        // Each text, with the actions that it can mean.
        let mut texts: Vec<(&str, Vec<String>)> = Vec::new();
        if !search.person.trim().is_empty() {
            query.person = if sees_people { audit_names::only_person(client, &search.person).await? } else { None };
            texts.extend(query.person.is_none().then(|| (suggested_id(&search.person), Vec::new())));
        }
        match search.device.trim() {
            "" => {}
            id if id.contains('/') => query.device = Some(id.to_owned()),
            text => texts.push((text, Vec::new())),
        }
        // In a large company, each word of a full name has too many meanings, and the whole has few.
        let phrase = search.search.trim();
        if phrase.contains(' ') && audit_names::is_name(client, phrase).await? {
            texts.push((phrase, Vec::new()));
        } else {
            texts.extend(phrase.split_whitespace().take(TERMS_MAX).map(|word| (word, Words::actions(&client.language, word))));
        }
        texts.truncate(TERMS_MAX);
        let (mut terms, mut too_common) = (Vec::new(), Vec::new());
        for (text, actions) in texts {
            let mut meanings = audit_names::meanings(client, text).await?;
            meanings.extend(actions);
            too_common.extend((meanings.len() > TEXTS_MAX).then(|| text.to_owned()));
            meanings.truncate(TEXTS_MAX);
            terms.push(meanings);
        }
        query.terms = (!terms.is_empty()).then(|| json!(terms).to_string());
        Ok(Self { query, too_common })
    }
}

/// For the links that export the same records.
fn export_parameters(AuditQuery { person, device, terms, from, until, building, case, .. }: &AuditQuery) -> String {
    let all = [
        ("person", person),
        ("device", device),
        ("terms", terms),
        ("from", from),
        ("until", until),
        ("building", building),
        ("case", case),
    ];
    all.into_iter().filter_map(|(name, value)| Some(format!("&{name}={}", segment(value.as_ref()?)))).collect()
}

/// The records of one group.
struct Trail {
    group: String,
    /// Oldest first.
    records: Vec<AuditRecord>,
    has_more: bool,
    /// The oldest record that was taken.
    cursor: Option<u64>,
}

impl Trail {
    /// `records`: newest first.
    fn new(group: &str, cursor: Option<u64>, mut records: Vec<AuditRecord>, has_more: bool) -> Self {
        records.reverse();
        Self { group: group.into(), records, has_more, cursor }
    }

    /// Those that were not taken.
    fn into_rows(self) -> impl Iterator<Item = Row> {
        self.records.into_iter().map(move |record| Row { record, trail: self.group.clone() })
    }
}

/// The newest records of all trails, and where the next page begins.
fn merge(trails: &mut [Trail], len: usize) -> (Vec<Row>, Option<String>) {
    let mut merged = Vec::new();
    while merged.len() < len {
        let newest = trails.iter_mut().max_by_key(|trail| trail.records.last().map(|record| record.at));
        let Some((trail, record)) = newest.and_then(|trail| trail.records.pop().map(|record| (trail, record))) else { break };
        trail.cursor = Some(record.seq);
        merged.push(Row { record, trail: trail.group.clone() });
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

    #[test]
    fn records_of_all_buildings_are_one_list() {
        let trail = |group: &str, records: &[(i64, u64)], has_more| {
            let record = |(at, seq): &(i64, u64)| {
                let record = json!({
                    "group": group, "seq": seq, "index": seq, "at": at, "actor": "system", "action": "", "subject": "", "data": null,
                    "previous": "", "hash": "",
                });
                AuditRecord::deserialize(record).unwrap()
            };
            Trail::new(group, None, records.iter().map(record).collect(), has_more)
        };
        let trails = || vec![trail("mesh", &[(90, 9), (50, 8)], true), trail("site:hq", &[(70, 4), (60, 3), (10, 2)], false)];
        let times = |rows: &[Row]| rows.iter().map(|row| row.record.at.millis()).collect::<Vec<_>>();
        let (rows, next) = merge(&mut trails(), 3);
        assert_eq!((times(&rows), next.as_deref()), (vec![90, 70, 60], Some("mesh:9,site:hq:3")));
        assert_eq!((&*rows[1].trail, cursor("mesh:9,site:hq:3", "site:hq")), ("site:hq", Some(3)));
        // The mesh may have records between 50 and 10.
        let (rows, next) = merge(&mut trails(), 10);
        assert_eq!((times(&rows), next.as_deref()), (vec![90, 70, 60, 50], Some("mesh:8,site:hq:3")));
    }
}
