//! The figures of today: one pass over visits and devices, and the passages of the history.

use crate::api::access::visits::input;
use crate::api::devices::reachability::Reachability;
use crate::api::{App, Routes};
use crate::auth::Principal;
use spalla_api::mesh::overview::{BuildingFigures, HourFigures, Overview, ShowOverview};
use spalla_api::{ApiError, Read};
use spalla_engine::core::local_time;
use spalla_engine::state::visit::{Visit, VisitState};
use spalla_history::{HistoryError, PassageCount, QUARTER_MS};
use spalla_shared::id::{GroupId, SiteId};
use spalla_shared::time::Timestamp;
use spalla_shared::time::signed::HOUR_MS;
use spalla_shared::time_zone::TimeZoneRules;
use spalla_shared::verb::Verb;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The longest day, at the end of daylight saving time.
const DAY_QUARTERS_MAX: i64 = 25 * 4;
const LONG_WAIT_MS: u64 = 10 * 60 * 1000;
/// Records of a quarter of an hour can still be on their way into the history for this long after its end.
const SETTLE_MS: i64 = 60 * 1000;
pub const RESTORE_NOTICE_MS: u64 = 3 * 24 * HOUR_MS.unsigned_abs();
pub const HOLIDAY_NOTICE_MS: u64 = 31 * 24 * HOUR_MS.unsigned_abs();

pub fn routes() -> Routes {
    Routes::default().serve(show)
}

/// The passages of the quarters that are over, so that a request reads only the newest records.
#[derive(Default)]
pub struct PassageCache(tokio::sync::Mutex<Counted>);

#[derive(Default)]
struct Counted {
    /// The first quarter that is not counted.
    until: i64,
    counts: Vec<PassageCount>,
}

impl PassageCache {
    /// At least those of the last 25 hours.
    async fn recent(&self, app: &App, now: Timestamp) -> Result<Vec<PassageCount>, HistoryError> {
        let first = now.millis() / QUARTER_MS - DAY_QUARTERS_MAX;
        let mut counted = self.0.lock().await;
        if now.millis() / QUARTER_MS < counted.until {
            // The time of day has gone back.
            *counted = Counted::default();
        }
        counted.counts.retain(|count| count.recorded >= first);
        // Otherwise records with an earlier time can still arrive.
        let has_applied_all = now.since(app.group.state().read().time_of_day()) < SETTLE_MS.unsigned_abs() && !app.group.freshness().stale;
        let is_complete = has_applied_all && app.history.gaps(GroupId::mesh()).await?.is_empty();
        let newest = app.history.passage_counts(counted.until.max(first)).await?;
        let all = counted.counts.iter().chain(&newest).cloned().collect();
        if is_complete {
            let until = counted.until.max((now.millis() - SETTLE_MS) / QUARTER_MS);
            counted.counts.extend(newest.into_iter().filter(|count| count.recorded < until));
            counted.until = until;
        }
        Ok(all)
    }
}

/// Today at one building.
struct Day {
    rules: Arc<TimeZoneRules>,
    start: Timestamp,
    end: Timestamp,
    figures: BuildingFigures,
}

impl Day {
    /// By the clock of the building. `None`: not today.
    fn hour(&self, at: Timestamp) -> Option<usize> {
        let hour = self.rules.to_wall(at).0.div_euclid(HOUR_MS).rem_euclid(24);
        usize::try_from(hour).ok().filter(|_| (self.start..self.end).contains(&at))
    }

    fn count(&mut self, hours: &mut [HourFigures], at: Timestamp, add: impl Fn(&mut HourFigures)) {
        if let Some(hour) = self.hour(at).and_then(|hour| hours.get_mut(hour)) {
            add(hour);
            add(&mut self.figures.today);
        }
    }
}

async fn show(app: App, principal: Principal, _: ShowOverview) -> Result<Read<Overview>, ApiError> {
    let now = app.group.time_of_day().now;
    let mut days = days_with_devices(&app, &principal, &Reachability::of(&app).await, now)?;
    let mut hours = vec![HourFigures::default(); days.values().filter_map(|day| day.hour(now)).max().unwrap_or(0) + 1];
    let (visits, _) = app.visits().select_recent(|_, visit| {
        let day = days.get(visit.site.as_ref()?)?;
        let is_of_today = !visit.state.has_ended() || visit.arrived_at.is_some_and(|at| at >= day.start);
        is_of_today.then(|| Seen::of(visit, day, now))
    });
    for visit in visits {
        let Some(day) = visit.site.as_ref().and_then(|site| days.get_mut(site)) else { continue };
        visit.add_to(&mut day.figures, now);
        if let Some(at) = visit.arrived_at {
            day.count(&mut hours, at, |figures| figures.arrived += 1);
        }
    }
    // The other figures matter also while the history is broken.
    let passages = app.passage_cache.recent(&app, now).await.inspect_err(|error| tracing::warn!(%error, "cannot count today's passages"));
    for passage in passages.iter().flatten() {
        let Some(day) = days.get_mut(&passage.site) else { continue };
        day.count(&mut hours, passage.happened_at(), |figures| match passage.is_granted {
            true => figures.admitted += passage.count,
            false => figures.refused += passage.count,
        });
    }
    let buildings = days.into_iter().map(|(site, day)| (site, day.figures)).collect();
    let was_restored = app.group.state().read().restored_at().is_some_and(|at| now.since(at) < RESTORE_NOTICE_MS);
    Ok(app.read(Overview { buildings, hours, has_passages: passages.is_ok(), was_restored }))
}

fn days_with_devices(
    app: &App,
    principal: &Principal,
    reachability: &Reachability,
    now: Timestamp,
) -> Result<BTreeMap<SiteId, Day>, ApiError> {
    let mesh = app.group.state().read();
    let viewed = principal.sites(&mesh, Verb::View);
    let mut days = BTreeMap::new();
    for site in mesh.listed_sites().into_iter().filter(|site| viewed.contains(Some(site)) && !mesh.is_witness(site.as_str())) {
        let rules = local_time::of_site(&mesh, &site).rules;
        let (start, end) = input::day("day", input::TODAY, &rules, now)?;
        days.insert(site, Day { rules, start, end, figures: BuildingFigures::default() });
    }
    for (site, Day { figures, .. }) in &mut days {
        let calendar = mesh.holidays_at(site);
        figures.lacks_holidays = calendar.is_some_and(|calendar| calendar.has_run_out(&now.plus(HOLIDAY_NOTICE_MS).to_rfc3339()));
        for device in mesh.devices_at(site) {
            figures.devices_online += usize::from(reachability.is_online(device));
            figures.devices_offline += usize::from(!reachability.is_online(device));
        }
    }
    Ok(days)
}

/// What the figures need of a visit.
struct Seen {
    site: Option<SiteId>,
    state: VisitState,
    arrived_at: Option<Timestamp>,
    is_due_today: bool,
    is_overstayed: bool,
}

impl Seen {
    fn of(visit: &Visit, day: &Day, now: Timestamp) -> Self {
        let from = visit.from.unwrap_or(visit.created_at);
        Self {
            site: visit.site.clone(),
            state: visit.state,
            arrived_at: visit.arrived_at,
            is_due_today: from < day.end && visit.until.unwrap_or(from) > day.start,
            is_overstayed: visit.is_overstayed(now),
        }
    }

    fn add_to(&self, figures: &mut BuildingFigures, now: Timestamp) {
        let is_waiting = self.state == VisitState::Waiting;
        figures.expected += usize::from(self.state == VisitState::Expected && self.is_due_today);
        figures.waiting += usize::from(is_waiting);
        figures.waiting_long += usize::from(is_waiting && self.arrived_at.is_some_and(|at| now.since(at) > LONG_WAIT_MS));
        figures.inside += usize::from(self.state == VisitState::Inside);
        figures.overstayed += usize::from(self.is_overstayed);
    }
}
