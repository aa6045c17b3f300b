//! The list, the board, and one entry.

use super::list;
use super::rights::{Right, Seen};
use super::rows::Rows;
use super::selection::{self, Found, Selection};
use crate::api::access::visits::rows::recipient_name;
use crate::api::pagination::{self, TimeKey};
use crate::api::{App, Routes};
use crate::auth::Principal;
use spalla_api::find::MatchingEntry;
use spalla_api::registers::entries::{Board, BoardColumn, EntryDetails, EntryRow, ListEntries, ShowBoard, ShowEntry};
use spalla_api::{ApiError, Page, Read};
use spalla_consensus::GroupRef;
use spalla_engine::registers::repair;
use spalla_shared::id::{InstanceId, SiteId};
use spalla_shared::resource::FileId;
use std::collections::{BTreeMap, BTreeSet};

/// Cards in a column.
const CARDS_MAX: usize = 50;

pub fn routes() -> Routes {
    Routes::default().serve(list).serve(board).serve(show)
}

async fn list(app: App, principal: Principal, ListEntries { name, query }: ListEntries) -> Result<Page<EntryRow>, ApiError> {
    let seen = Seen::find(&app, &principal, &name)?;
    let selection = Selection::new(&app, &seen, &query)?;
    let invalid = |()| ApiError::invalid("invalid `after`; use `next` of the previous page");
    let before = query.after.as_deref().map(str::parse::<TimeKey>).transpose().map_err(invalid)?;
    let limit = pagination::limit(query.limit);
    let (mut found, total) = selection.page(&app, before.map(|key| (key.at, InstanceId::new(key.id))), limit + 1).await?;
    let has_more = found.len() > limit;
    found.truncate(limit);
    let next = match found.last() {
        Some(last) if has_more => Some(TimeKey { at: last.entry.listed_at(), id: last.id.to_string() }.to_string()),
        _ => None,
    };
    let rows = Rows::new(&app, &seen.register);
    let totals = [
        ("open", selection.open.len()),
        ("late", selection.open.iter().filter(|found| found.entry.is_late(rows.now)).count()),
        ("stopped", selection.open.iter().filter(|found| found.stopped.is_some()).count()),
    ];
    Ok(Page {
        totals: Some(totals.into_iter().map(|(state, count)| (state.to_owned(), count)).collect()),
        without_sites: selection::sites_missing(&app, &selection.filter),
        ..pagination::page(&app, found.iter().map(|found| rows.row(found)).collect(), total, next)
    })
}

/// The newest open entries with this text, in all registers that the caller sees.
pub fn find_entries(app: &App, principal: &Principal, text: &str, limit: usize) -> Result<Page<MatchingEntry>, ApiError> {
    let mesh = app.group.state().read();
    let registers: Vec<Seen> = mesh.declared_registers().values().filter_map(|register| Seen::of(&mesh, principal, register)).collect();
    let mut matches: Vec<(&Seen, Found)> = Vec::new();
    for seen in &registers {
        matches.extend(selection::open_with_text(app, seen, text)?.into_iter().map(|found| (seen, found)));
    }
    let total = matches.len();
    let newest = pagination::first_sorted(matches, limit, |(_, one), (_, other)| other.position().cmp(&one.position()));
    let mut rows = Vec::new();
    for (seen, found) in newest {
        let entry = Rows::new(app, &seen.register).row(&found);
        rows.push(MatchingEntry { register_title: seen.register.label().to_owned(), entry });
    }
    let without_sites = app.sites_missing(|site| registers.iter().any(|seen| seen.sites.contains(site)));
    Ok(Page { without_sites, ..pagination::page(app, rows, total, None) })
}

async fn board(app: App, principal: Principal, ShowBoard { name, query }: ShowBoard) -> Result<Read<Board>, ApiError> {
    let seen = Seen::find(&app, &principal, &name)?;
    let filter = selection::filter(&app, &seen, query.site.as_deref(), (None, None), query.search.as_deref())?;
    let mut by_stage: BTreeMap<String, Vec<Found>> = BTreeMap::new();
    for found in selection::open(&app, &filter) {
        by_stage.entry(found.entry.current_stay().map(|stay| stay.stage.to_string()).unwrap_or_default()).or_default().push(found);
    }
    let rows = Rows::new(&app, &seen.register);
    let column = |stage: String, target_ms: Option<u64>, mut found: Vec<Found>| {
        let since = |found: &Found| found.entry.current_stay().map_or(found.entry.opened_at, |stay| stay.entered_at);
        found.sort_by_key(|found| (found.stopped.is_none(), !found.entry.is_late(rows.now), since(found)));
        BoardColumn { stage, target_ms, total: found.len(), entries: found.iter().take(CARDS_MAX).map(|found| rows.row(found)).collect() }
    };
    let mut columns = Vec::from_iter(by_stage.remove("").map(|found| column(String::new(), None, found)));
    for stage in list::stages(&seen) {
        let found = by_stage.remove(&stage.title).unwrap_or_default();
        if !stage.is_optional || !found.is_empty() {
            columns.push(column(stage.title, stage.target_ms, found));
        }
    }
    // Stages that only an earlier version of the flow has.
    columns.extend(by_stage.into_iter().map(|(stage, found)| column(stage, None, found)));
    let is_shown = |site: &SiteId| filter.sites.iter().any(|(own, ..)| own == site);
    let groups = app.local_groups();
    let stale = groups.iter().filter(|group| app.site_freshness(group).stale).filter_map(|group| group.id().site());
    let data = Board { columns, without_sites: selection::sites_missing(&app, &filter), stale_sites: stale.filter(is_shown).collect() };
    Ok(Read { data, freshness: app.group.state_freshness() })
}

/// An entry that the caller can see.
pub(super) struct Located {
    pub seen: Seen,
    pub found: Found,
    pub site: SiteId,
    /// Of an open entry.
    pub group: Option<GroupRef>,
}

pub(super) async fn locate(app: &App, principal: &Principal, id: &str) -> Result<Located, ApiError> {
    let located = find(app, id).await?.and_then(|(found, group)| as_seen(app, principal, found, group));
    located.ok_or_else(|| ApiError::not_found(format!("this gateway has no entry {id}, or you may not see it")))
}

/// Whether the caller sees an entry that has the file. `None`: it belongs to no entry.
pub async fn sees_file(app: &App, principal: &Principal, file: &FileId) -> Result<Option<bool>, ApiError> {
    let cases: Vec<_> =
        app.local_groups().iter().flat_map(|group| group.state().read().kept_attachments().cases_of(file).to_vec()).collect();
    let mut is_seen = None;
    for case in cases {
        let Some((found, group)) = find(app, &case).await? else { continue };
        if *is_seen.insert(as_seen(app, principal, found, group).is_some()) {
            break;
        }
    }
    Ok(is_seen)
}

async fn find(app: &App, id: &str) -> Result<Option<(Found, Option<GroupRef>)>, ApiError> {
    let id = InstanceId::new(id);
    for group in app.local_groups() {
        let state = group.state().read();
        if let Some(entry) = state.open_entry(&id) {
            return Ok(Some((Found::open(&state, &id, entry), Some(group))));
        }
    }
    let closed = app.history.closed_entry(id.clone()).await.map_err(ApiError::internal)?;
    Ok(closed.map(|entry| (Found::closed((id, entry)), None)))
}

fn as_seen(app: &App, principal: &Principal, found: Found, group: Option<GroupRef>) -> Option<Located> {
    let seen = Seen::find(app, principal, &found.entry.register).ok()?;
    let site = found.entry.site.clone().filter(|site| seen.sites.contains(site))?;
    Some(Located { seen, found, site, group })
}

impl Located {
    /// What changing it needs.
    pub fn right(&self) -> Right {
        if self.found.entry.run.is_some() { Right::Repair } else { Right::Edit }
    }
}

async fn show(app: App, principal: Principal, ShowEntry { id }: ShowEntry) -> Result<Read<EntryDetails>, ApiError> {
    let located = locate(&app, &principal, &id).await?;
    let Located { seen, found, site, group } = &located;
    let rows = Rows::new(&app, &seen.register);
    let entry = &found.entry;
    let mut details = EntryDetails {
        entry: rows.row(found),
        opened_by: rows.name(&entry.opened_by),
        stages: entry.stays.iter().map(|stay| rows.stay(stay)).collect(),
        waits_for: group.as_ref().map(|group| asked_people(&app, group, &found.id)).unwrap_or_default(),
        changes: entry.changes.iter().map(|change| rows.change(entry, change)).collect(),
        actions: Vec::new(),
        earlier_stages: Vec::new(),
        cannot_go_on: None,
    };
    if let Some(group) = group
        && seen.has(&app, &principal, located.right(), site)
    {
        let state = group.state().read();
        let has_flow = entry.run.is_some();
        details.earlier_stages = repair::earlier_stages(&state, &found.id).iter().map(|(title, _)| title.to_string()).collect();
        if has_flow {
            details.cannot_go_on = repair::obstacle(&state, &found.id).map(|obstacle| obstacle.code().to_owned());
        }
        let actions = [
            ("correct", true),
            ("retry", found.stopped.is_some()),
            ("go-on", has_flow && details.cannot_go_on.is_none()),
            ("back", !details.earlier_stages.is_empty()),
            ("close", true),
        ];
        details.actions = actions.into_iter().filter(|(_, is_possible)| *is_possible).map(|(action, _)| action.to_owned()).collect();
    }
    let freshness = group.as_ref().map_or_else(|| app.group.state_freshness(), |group| app.site_freshness(group));
    Ok(Read { data: details, freshness })
}

fn asked_people(app: &App, group: &GroupRef, id: &InstanceId) -> Vec<String> {
    let state = group.state().read();
    let mesh = app.group.state().read();
    let names: BTreeSet<String> =
        state.open_work_items_of(id).flat_map(|item| item.recipients()).map(|to| recipient_name(&mesh, to)).collect();
    names.into_iter().collect()
}
