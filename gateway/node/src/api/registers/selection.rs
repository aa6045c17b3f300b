//! Finds the entries that a request means.

use super::rights::Seen;
use crate::api::App;
use spalla_api::ApiError;
use spalla_api::names::Search;
use spalla_api::registers::entries::EntryQuery;
use spalla_engine::registers::queries::search_forms;
use spalla_engine::state::register::RegisterEntry;
use spalla_history::EntryFilter;
use spalla_shared::field::{Field, FieldType};
use spalla_shared::id::{InstanceId, SiteId};
use spalla_shared::time::Timestamp;
use spalla_shared::time::signed::DAY_MS;
use spalla_shared::time_zone::WallTime;
use spalla_shared::value::Value;
use std::sync::Arc;

const STATES: [&str; 5] = ["open", "closed", "all", "stopped", "late"];
const SEARCH_LEN_MAX: usize = 200;

#[derive(Clone)]
pub struct Found {
    pub id: InstanceId,
    pub entry: Arc<RegisterEntry>,
    /// Why its flow has stopped.
    pub stopped: Option<Arc<str>>,
}

impl Found {
    pub fn closed((id, entry): (InstanceId, Arc<RegisterEntry>)) -> Self {
        Self { id, entry, stopped: None }
    }

    pub fn open(state: &spalla_engine::State, id: &InstanceId, entry: &Arc<RegisterEntry>) -> Self {
        let stopped = state.problem_of_entry(id).map(|problem| problem.detail.clone().unwrap_or_else(|| problem.title.clone()));
        Self { id: id.clone(), entry: entry.clone(), stopped }
    }

    pub fn position(&self) -> (Timestamp, &InstanceId) {
        (self.entry.listed_at(), &self.id)
    }
}

pub fn now(app: &App) -> Timestamp {
    app.group.time_of_day().now
}

/// The first moment of a day, in no time zone.
pub fn parse_day(name: &str, text: &str) -> Result<WallTime, ApiError> {
    let invalid = || ApiError::invalid(format!("invalid `{name}` `{text}`; use a day such as 2027-01-31"));
    WallTime::parse(&format!("{text}T00:00:00")).ok_or_else(invalid)
}

pub fn day_text(at: WallTime) -> String {
    at.to_iso8601().chars().take(10).collect()
}

/// `days`: the first and the last one.
pub fn filter(
    app: &App,
    seen: &Seen,
    site: Option<&str>,
    days: (Option<WallTime>, Option<WallTime>),
    search: Option<&str>,
) -> Result<EntryFilter, ApiError> {
    if let Some(site) = site.filter(|site| !seen.sites.contains(&SiteId::new(site))) {
        return Err(ApiError::not_found(format!("there is no building `{site}`, or you may not see its entries")));
    }
    let search = search.map(str::trim).unwrap_or_default();
    if search.len() > SEARCH_LEN_MAX {
        return Err(ApiError::invalid(format!("`search` is longer than {SEARCH_LEN_MAX} bytes")));
    }
    let mesh = app.group.state().read();
    let period = |site: &SiteId| {
        let zone = mesh.time_zone_of_entries(Some(site)).rules;
        let from = days.0.map_or(Timestamp(0), |day| zone.first_instant(day));
        (site.clone(), from, days.1.map_or(Timestamp::MAX, |day| zone.first_instant(WallTime(day.0 + DAY_MS))))
    };
    let sites = seen.sites.iter().filter(|own| site.is_none_or(|site| own.as_str() == site)).map(period).collect();
    let mut forms = search_forms(&seen.register, search);
    let typed = Search::new(search);
    // An entry has the id of a person, and people search for the name.
    if !search.is_empty() {
        for field in person_fields(seen) {
            let named = mesh.all_people().filter(|person| typed.finds(&person.name));
            forms.extend(named.take(spalla_api::TEXTS_MAX).map(|person| field.search_form(&Value::from(person.id.as_str()))));
        }
    }
    forms.sort();
    forms.dedup();
    let name = typed.may_be_name().then(|| search.to_owned());
    Ok(EntryFilter { register: seen.register.name.to_string(), sites, search_forms: forms, name, only_late: false })
}

fn person_fields(seen: &Seen) -> impl Iterator<Item = &Field> {
    seen.register.fields.iter().filter(|field| field.kind == FieldType::Person)
}

/// The open entries that a search finds. Reads only the people whom these entries name, and not all, as [`filter`] must for closed ones.
pub fn open_with_text(app: &App, seen: &Seen, text: &str) -> Result<Vec<Found>, ApiError> {
    let search_forms = search_forms(&seen.register, text);
    // Without a field that is searched, the filter would accept each entry.
    if search_forms.is_empty() {
        return Ok(Vec::new());
    }
    let all = filter(app, seen, None, (None, None), None)?;
    let mut entries = open(app, &all);
    let search = Search::new(text);
    let with_text = EntryFilter { search_forms, name: search.may_be_name().then(|| text.to_owned()), ..all };
    let mesh = app.group.state().read();
    let names_a_person = |entry: &RegisterEntry| {
        let mut people = person_fields(seen).filter_map(|field| mesh.person(entry.value(&field.name).as_str()?));
        people.any(|person| search.finds(&person.name))
    };
    let now = now(app);
    entries.retain(|found| with_text.matches(&found.entry, now) || names_a_person(&found.entry));
    Ok(entries)
}

/// In all groups of which this gateway has a replica.
pub fn open(app: &App, filter: &EntryFilter) -> Vec<Found> {
    let now = now(app);
    let mut found = Vec::new();
    for group in app.local_groups() {
        let state = group.state().read();
        found
            .extend(state.open_entries().filter(|(_, entry)| filter.matches(entry, now)).map(|(id, entry)| Found::open(&state, id, entry)));
    }
    found
}

pub fn sites_missing(app: &App, filter: &EntryFilter) -> Vec<SiteId> {
    app.sites_missing(|site| filter.sites.iter().any(|(own, ..)| own == site))
}

/// What the query of a list selects.
pub struct Selection {
    pub filter: EntryFilter,
    /// All open entries that match the filter, whatever state is asked for.
    pub open: Vec<Found>,
    state: String,
    stage: Option<String>,
    now: Timestamp,
}

impl Selection {
    pub fn new(app: &App, seen: &Seen, query: &EntryQuery) -> Result<Self, ApiError> {
        let state = query.state.as_deref().unwrap_or("open");
        if !STATES.contains(&state) {
            return Err(ApiError::invalid(format!("invalid `state` `{state}`; use one of {}", STATES.join(", "))));
        }
        let day = |name: &str, text: &Option<String>| text.as_deref().map(|text| parse_day(name, text)).transpose();
        let days = (day("from", &query.from)?, day("until", &query.until)?);
        let filter = filter(app, seen, query.site.as_deref(), days, query.search.as_deref())?;
        let open = open(app, &filter);
        Ok(Self {
            filter: EntryFilter { only_late: state == "late", ..filter },
            open,
            state: state.into(),
            stage: query.stage.clone(),
            now: now(app),
        })
    }

    /// The newest `limit` entries before a position, and the number of all.
    pub async fn page(&self, app: &App, before: Option<(Timestamp, InstanceId)>, limit: usize) -> Result<(Vec<Found>, usize), ApiError> {
        let selected = self.open.iter().filter(|found| self.selects(found));
        let mut total = selected.clone().count();
        let mut page: Vec<Found> =
            selected.filter(|found| before.as_ref().is_none_or(|(at, id)| found.position() < (*at, id))).cloned().collect();
        if self.stage.is_none() && matches!(self.state.as_str(), "closed" | "all" | "late") {
            let (closed, count) = app.history.closed_entries(self.filter.clone(), before, limit).await.map_err(ApiError::internal)?;
            // One that was closed after the state was read is in both.
            let open_count = page.len();
            page.retain(|found| closed.iter().all(|(id, _)| *id != found.id));
            total += count - (open_count - page.len());
            page.extend(closed.into_iter().map(Found::closed));
        }
        page.sort_by(|a, b| b.position().cmp(&a.position()));
        page.truncate(limit);
        Ok((page, total))
    }

    fn selects(&self, found: &Found) -> bool {
        let is_in_stage = self.stage.as_deref().is_none_or(|stage| found.entry.current_stay().map_or("", |stay| &stay.stage) == stage);
        is_in_stage
            && match self.state.as_str() {
                "closed" => false,
                "stopped" => found.stopped.is_some(),
                "late" => found.entry.has_missed_a_target(self.now),
                _ => true,
            }
    }
}
