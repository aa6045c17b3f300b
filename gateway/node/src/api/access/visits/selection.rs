//! Which visits a query selects, and how many there are in each state.
//!
//! Of the visits that have left the state, only those are unpacked that the answer needs: by a key, by their days, or for the page. Only
//! a search for a part of a text reads all stubs.

use super::input;
use super::rights::{self, Rights};
use crate::api::App;
use crate::api::pagination::{self, TimeKey};
use crate::visits::parse_code;
use spalla_api::ApiError;
use spalla_api::access::visits::list::VisitQuery;
use spalla_api::search_text::compact;
use spalla_broker::blocking;
use spalla_engine::State;
use spalla_engine::core::local_time;
use spalla_engine::state::ended_visits::{Batch, EndedVisits, Stub, Summary};
use spalla_engine::state::journey::VisitKind;
use spalla_engine::state::visit::{Visit, VisitState};
use spalla_shared::id::{InstanceId, PersonId, SiteId};
use spalla_shared::names::Search;
use spalla_shared::time::Timestamp;
use std::collections::{BTreeMap, BTreeSet};

const OVERSTAYED: &str = "overstayed";
const BACK: &str = "back";

pub(super) struct Selection {
    /// In the order of their booked start.
    pub ids: Vec<InstanceId>,
    pub next: Option<String>,
    pub total: usize,
    pub totals: BTreeMap<String, usize>,
}

/// The page after `query.after`. Without a `limit`: all visits.
pub(super) async fn select(app: &App, rights: &Rights, query: VisitQuery, limit: Option<usize>) -> Result<Selection, ApiError> {
    let app = app.clone();
    let rights = rights.clone();
    let selection = blocking::spawn(move || select_now(&app, &rights, &query, limit));
    selection.await.map_err(ApiError::internal)?
}

fn select_now(app: &App, rights: &Rights, query: &VisitQuery, limit: Option<usize>) -> Result<Selection, ApiError> {
    let now = app.group.time_of_day().now;
    let mut tally = Tally::new(query.state.as_deref().map(parse_states).transpose()?);
    let mesh = app.group.state().read();
    let filter = Filter::new(&mesh, query, now)?;
    let newest = query.returning.as_deref().map(|name| newest_of_visitors(app, rights, name));
    let group = query.group.as_ref().map(|id| rights::visible(app, rights, &InstanceId::new(id))).transpose()?;
    let entry = |id: &InstanceId, visit: &Visit| {
        let is_selected = rights.sees(visit)
            && (!query.mine || rights.is_host(visit))
            && filter.matches(visit, rights.changes(visit))
            && group.as_ref().is_none_or(|member| is_same_group(member, visit))
            && newest.as_ref().is_none_or(|newest| newest.contains(id));
        is_selected.then(|| (TimeKey { at: visit.start(), id: id.to_string() }, visit.state, irregularity(visit, now)))
    };
    let (recent, ended) = app.visits().select_recent(entry);
    tally.add(recent);
    let mut counted = Vec::new();
    if let Some(stubs) = stubs_by_key(&ended, rights, &filter, newest.as_ref(), group.as_ref()) {
        tally.add(stubs.iter().filter_map(|stub| entry(&stub.id, &stub.visit)));
    } else {
        for batch in ended.batches().filter(|batch| !filter.misses_all(&batch.summary)) {
            let stubs = match &filter.search {
                Some(search) => batch.with_text(|text| filter.may_be_found(text, search)),
                None if filter.has_days_of_all(&batch.summary) => {
                    if tally.count(&batch.summary, |site| rights.is_staff_at(site) && filter.has_site(site)) {
                        counted.push(batch);
                    }
                    continue;
                }
                None => batch.stubs(),
            };
            tally.add(stubs.iter().filter(|stub| rights.is_staff(&stub.visit)).filter_map(|stub| entry(&stub.id, &stub.visit)));
        }
        // In the other buildings, a host sees only their own visits.
        let is_staff_at_all = |batch: &Batch| batch.summary.counts.iter().all(|((site, _), _)| rights.is_staff_at(site.as_ref()));
        if let Some(host) = rights.person()
            && !ended.batches().all(is_staff_at_all)
        {
            let own = ended.find(&[host.as_str()]);
            tally.add(own.iter().filter(|stub| !rights.is_staff(&stub.visit)).filter_map(|stub| entry(&stub.id, &stub.visit)));
        }
    }
    let after = limit.and(query.after.as_deref());
    let limit = limit.unwrap_or(usize::MAX);
    let first: Option<TimeKey> = after.and_then(|after| after.parse().ok());
    let is_on_page = |key: &TimeKey| first.as_ref().is_none_or(|first| key > first);
    let mut keys = std::mem::take(&mut tally.keys);
    keys.retain(is_on_page);
    counted.retain(|batch| first.as_ref().is_none_or(|first| first.at <= *batch.summary.starts.end()));
    counted.sort_by_key(|batch| *batch.summary.starts.start());
    for batch in counted {
        if keys.len() > limit && keys.iter().filter(|key| key.at < *batch.summary.starts.start()).count() > limit {
            break;
        }
        let stubs = batch.stubs();
        let seen = stubs.iter().filter(|stub| rights.is_staff(&stub.visit) && tally.is_wanted(stub.visit.state.as_str()));
        keys.extend(seen.filter_map(|stub| entry(&stub.id, &stub.visit)).map(|(key, ..)| key).filter(is_on_page));
    }
    let with_id = |key: TimeKey| {
        let id = InstanceId::new(&key.id);
        (key, id)
    };
    let (ids, next) = pagination::cut(keys.into_iter().map(with_id).collect(), after, limit)?;
    let totals = tally.totals.into_iter().map(|(state, count)| (state.to_owned(), count)).collect();
    Ok(Selection { ids, next, total: tally.total, totals })
}

/// People who are invited together, from a list or by a flow, have these in common.
pub(super) fn is_same_group(one: &Visit, other: &Visit) -> bool {
    let [kind, other_kind] = [one, other].map(|visit| visit.journey.as_ref().and_then(|journey| journey.visit_kind.as_ref()));
    (&one.site, &one.host, one.from, kind) == (&other.site, &other.host, other.from, other_kind)
}

/// The stubs that can be selected, if the query names something that all of them have.
fn stubs_by_key(
    ended: &EndedVisits,
    rights: &Rights,
    filter: &Filter,
    newest: Option<&BTreeSet<InstanceId>>,
    group: Option<&Visit>,
) -> Option<Vec<Stub>> {
    let host = filter.query.mine.then(|| rights.person().map_or("", PersonId::as_str));
    let of_group = group.map(|member| member.host.as_deref().unwrap_or_default());
    if ended.batches().all(|batch| filter.misses_all(&batch.summary)) {
        return Some(Vec::new());
    }
    match filter.wanted_code.as_deref().or(filter.query.visitor.as_deref()).or(host).or(of_group) {
        Some(key) => Some(ended.find(&[key])),
        None => newest.map(|ids| ended.find(&Vec::from_iter(ids.iter().map(InstanceId::as_str)))),
    }
}

/// Counts the visits of all states, and keeps those of the wanted ones.
struct Tally<'a> {
    wanted: Option<BTreeSet<&'a str>>,
    totals: BTreeMap<&'static str, usize>,
    total: usize,
    keys: Vec<TimeKey>,
}

impl<'a> Tally<'a> {
    fn new(wanted: Option<BTreeSet<&'a str>>) -> Self {
        let totals = VisitState::ALL.map(VisitState::as_str).into_iter().chain([OVERSTAYED]).map(|state| (state, 0)).collect();
        Self { wanted, totals, total: 0, keys: Vec::new() }
    }

    fn is_wanted(&self, state: &str) -> bool {
        self.wanted.as_ref().is_none_or(|wanted| wanted.contains(state))
    }

    fn add(&mut self, visits: impl IntoIterator<Item = (TimeKey, VisitState, Option<&'static str>)>) {
        for (key, state, irregularity) in visits {
            *self.totals.entry(state.as_str()).or_default() += 1;
            if let Some(name) = irregularity {
                *self.totals.entry(name).or_default() += 1;
            }
            if self.is_wanted(state.as_str()) || irregularity.is_some_and(|name| self.is_wanted(name)) {
                self.total += 1;
                self.keys.push(key);
            }
        }
    }

    /// Adds the visits of a batch at the selected buildings, without their keys. Returns whether one of them is wanted.
    fn count(&mut self, summary: &Summary, selects: impl Fn(Option<&SiteId>) -> bool) -> bool {
        let before = self.total;
        for ((_, state), count) in summary.counts.iter().filter(|((site, _), _)| selects(site.as_ref())) {
            *self.totals.entry(state.as_str()).or_default() += count;
            if self.is_wanted(state.as_str()) {
                self.total += count;
            }
        }
        self.total > before
    }
}

fn irregularity(visit: &Visit, now: Timestamp) -> Option<&'static str> {
    if visit.is_back() { Some(BACK) } else { visit.is_overstayed(now).then_some(OVERSTAYED) }
}

/// Of each visitor with this in their name, the visit that was entered last.
fn newest_of_visitors(app: &App, rights: &Rights, name: &str) -> BTreeSet<InstanceId> {
    let search = Search::new(name);
    let is_meant = |own: &str| !name.trim().is_empty() && search.finds(own);
    let entry = |id: &InstanceId, visit: &Visit| {
        let journey = visit.journey.as_ref().filter(|journey| journey.kind != VisitKind::Delivery && rights.sees(visit))?;
        is_meant(&visit.visitor.name).then(|| (visit.created_at, journey.visitor_id.clone(), id.clone()))
    };
    let (mut found, ended) = app.visits().select_recent(entry);
    let stubs = ended.batches().flat_map(|batch| batch.with_name(is_meant));
    found.extend(stubs.filter_map(|stub| entry(&stub.id, &stub.visit)));
    found.sort_unstable();
    found.into_iter().map(|(_, visitor, id)| (visitor, id)).collect::<BTreeMap<_, _>>().into_values().collect()
}

/// The conditions of a query, with all that they need from the mesh group.
struct Filter<'a> {
    mesh: &'a State,
    query: &'a VisitQuery,
    search: Option<Search>,
    /// `search` as a number plate, which people write with and without spaces.
    plate: String,
    /// `search` as the code of an invitation.
    code: Option<String>,
    /// `query.code`, as it is stored. Empty if it is no code.
    wanted_code: Option<String>,
    /// Start and end of the days at each building; `None` is for visits at no known one.
    days: BTreeMap<Option<SiteId>, (Timestamp, Timestamp)>,
}

impl<'a> Filter<'a> {
    fn new(mesh: &'a State, query: &'a VisitQuery, now: Timestamp) -> Result<Self, ApiError> {
        let typed = query.search.as_deref().map(str::trim).filter(|typed| !typed.is_empty());
        let search = typed.map(Search::new);
        let mut days = BTreeMap::new();
        if let Some(day) = &query.day {
            let of_sites = mesh.declared_sites().map(|site| (Some(SiteId::new(&site.name)), site.rules.clone()));
            for (site, rules) in of_sites.chain([(None, local_time::of_flow(mesh, None).rules)]) {
                let (start, _) = input::day("day", day, &rules, now)?;
                let (_, end) = input::day("last_day", query.last_day.as_ref().unwrap_or(day), &rules, now)?;
                if end <= start {
                    return Err(input::refusal("last_day", "last-day-before-first", "`last_day` is before `day`"));
                }
                days.insert(site, (start, end));
            }
        }
        let wanted_code = query.code.as_deref().map(|text| parse_code(text).unwrap_or_default());
        Ok(Self { mesh, query, code: typed.and_then(parse_code), plate: compact(typed.unwrap_or_default()), wanted_code, search, days })
    }

    /// Whether the days rule out each of these visits.
    fn misses_all(&self, Summary { times, .. }: &Summary) -> bool {
        !self.days.is_empty() && self.days.values().all(|(start, end)| end <= times.start() || times.end() < start)
    }

    /// Whether the days rule out none of these visits.
    fn has_days_of_all(&self, Summary { times, .. }: &Summary) -> bool {
        self.days.values().all(|(start, end)| start < times.start() && times.end() < end)
    }

    fn has_site(&self, site: Option<&SiteId>) -> bool {
        self.query.site.as_deref().is_none_or(|wanted| site.is_some_and(|own| own.as_str() == wanted))
    }

    /// Whether a visit with this text can be what `search` is looking for.
    fn may_be_found(&self, text: &str, search: &Search) -> bool {
        search.finds(text) || self.finds_host(text, search) || self.code.as_deref() == Some(text) || compact(text).contains(&self.plate)
    }

    /// A visit has the id of its host, and people search for the name.
    fn finds_host(&self, id: &str, search: &Search) -> bool {
        self.mesh.person(id).is_some_and(|host| search.finds(&host.name))
    }

    /// `reads_values`: otherwise, a search would reveal a personal value.
    fn matches(&self, visit: &Visit, reads_values: bool) -> bool {
        let Self { query, .. } = self;
        let visitor_id = visit.journey.as_ref().map(|journey| &*journey.visitor_id);
        let is_on_days = self.days.get(&visit.site).or_else(|| self.days.get(&None)).is_none_or(|(start, end)| {
            let from = visit.start();
            let is_booked = from < *end && visit.until.unwrap_or(from) > *start;
            let has_come = visit.arrived_at.is_some_and(|at| (*start..*end).contains(&at));
            is_booked || has_come || (visit.state.is_present() || visit.is_back()) && query.day.as_deref() == Some(input::TODAY)
        });
        self.has_site(visit.site.as_ref())
            && query.visitor.as_deref().is_none_or(|visitor| visitor_id == Some(visitor))
            && self.wanted_code.as_deref().is_none_or(|code| visit.journey.as_ref().is_some_and(|own| own.code.as_deref() == Some(code)))
            && is_on_days
            && self.search.as_ref().is_none_or(|search| self.is_found(visit, search) || reads_values && has_value(visit, search))
    }

    fn is_found(&self, visit: &Visit, search: &Search) -> bool {
        let texts =
            [Some(&visit.visitor.name), visit.visitor.company.as_ref(), visit.host.as_ref().map(PersonId::as_text), visit.room.as_ref()];
        texts.into_iter().flatten().any(|text| search.finds(text))
            || visit.host.as_ref().is_some_and(|host| self.finds_host(host.as_str(), search))
            || visit.visitor.plate.as_ref().is_some_and(|plate| compact(plate).contains(&self.plate))
            || self.code.is_some() && visit.journey.as_ref().is_some_and(|journey| journey.code.as_deref() == self.code.as_deref())
    }
}

fn has_value(visit: &Visit, search: &Search) -> bool {
    let values = visit.journey.as_ref().and_then(|journey| journey.values.as_object());
    values.is_some_and(|values| values.values().any(|value| search.finds(&value.to_text())))
}

fn parse_states(text: &str) -> Result<BTreeSet<&str>, ApiError> {
    let states: BTreeSet<&str> = text.split(',').map(str::trim).filter(|state| !state.is_empty()).collect();
    match states.iter().find(|state| **state != OVERSTAYED && **state != BACK && VisitState::parse(state).is_none()) {
        Some(unknown) => {
            let known = VisitState::ALL.map(VisitState::as_str).join(", ");
            Err(ApiError::invalid(format!("invalid `state` `{unknown}`; use {known}, {BACK} or {OVERSTAYED}, separated by commas")))
        }
        None => Ok(states),
    }
}
