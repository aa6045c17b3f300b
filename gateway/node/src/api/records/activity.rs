//! Counts visitors, passages, refusals and alarms in the audit trails. The mesh repeats records of the buildings, so each counts once.

use crate::api::sight::end_of_audit_trail;
use crate::api::{App, Routes};
use crate::auth::Principal;
use jiff::ToSpan;
use jiff::civil::Date;
use jiff::tz::TimeZone;
use spalla_api::records::activity::{ActivityCount, ActivityLine, ActivityReport, ShowActivityReport};
use spalla_api::records::figures::{COUNTED, Figure, Recorded};
use spalla_api::records::names::id_in;
use spalla_api::{ApiError, Data, Time};
use spalla_engine::core::local_time;
use spalla_engine::core::permission::Place;
use spalla_history::{AuditRow, PeriodMark};
use spalla_shared::audit::{AuditAction, AuditCategory};
use spalla_shared::id::{DeviceId, GroupId, SiteId};
use spalla_shared::time::Timestamp;
use spalla_shared::verb::Verb;
use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::hash::{BuildHasher, RandomState};
use std::sync::LazyLock;
use tokio::sync::Semaphore;

/// A quarter. The first request for a report reads all records of its period.
const DAYS_MAX: i32 = 92;
/// Reports that are kept, and the records that they have counted together. Each record takes 10 to 20 bytes.
const KEPT_MAX: usize = 16;
const KEPT_RECORDS_MAX: usize = 1_500_000;
const RANKED_MAX: usize = 10;
/// A building that was cut off reports later than it happened. Records that arrive this long after the period still count.
const LATE_MS: u64 = 24 * 3_600_000;
/// The records to read: the actions that count, and the events of the types that count.
static READ: LazyLock<Vec<&str>> = LazyLock::new(|| {
    COUNTED.iter().map(|(kind, _)| *kind).chain([AuditAction::EventReceived.as_str(), AuditAction::EventLate.as_str()]).collect()
});

/// A long report holds one of the four connections to the history, and a hash of each record. Further reports wait.
static RUNNING: Semaphore = Semaphore::const_new(1);

pub fn routes() -> Routes {
    Routes::default().serve(show)
}

/// The first and the last day, the time zone, the buildings, and those of them without a replica here.
type Selection = (Date, Date, String, BTreeSet<String>, BTreeSet<SiteId>);

/// The reports that were asked for last, oldest first, so that a further request reads only the records that were added.
#[derive(Default)]
pub struct ReportCache(parking_lot::Mutex<Vec<(Selection, PeriodMark, Tally)>>);

impl ReportCache {
    fn take(&self, selection: &Selection) -> Option<(PeriodMark, Tally)> {
        let mut kept = self.0.lock();
        let position = kept.iter().position(|(own, ..)| own == selection)?;
        let (_, mark, tally) = kept.remove(position);
        Some((mark, tally))
    }

    fn keep(&self, selection: Selection, mark: PeriodMark, tally: Tally) {
        if tally.seen.len() > KEPT_RECORDS_MAX {
            return;
        }
        let mut kept = self.0.lock();
        kept.retain(|(own, ..)| *own != selection);
        kept.push((selection, mark, tally));
        while kept.len() > KEPT_MAX || kept.iter().map(|(.., tally)| tally.seen.len()).sum::<usize>() > KEPT_RECORDS_MAX {
            kept.remove(0);
        }
    }
}

async fn show(app: App, principal: Principal, ShowActivityReport { query }: ShowActivityReport) -> Result<Data<ActivityReport>, ApiError> {
    let site = query.site.map(SiteId::new);
    if let Some(site) = &site {
        principal.require(&app, Verb::Audit, &Place::Site(site.clone()))?;
    }
    let (time_zone, sites) = {
        let mesh = app.group.state().read();
        if let Some(site) = site.as_ref().filter(|site| !mesh.has_site(site)) {
            return Err(ApiError::not_found(format!("there is no building `{site}`; see `spalla site list`")));
        }
        let readable = principal.sites(&mesh, Verb::Audit);
        let is_wanted = |name: &SiteId| readable.contains(Some(name)) && site.as_ref().is_none_or(|site| site == name);
        let sites = mesh.site_names().into_iter().filter(|name| is_wanted(name) && !mesh.is_witness(name.as_str()));
        let zone = local_time::of_site(&mesh, site.as_ref().unwrap_or(&app.config.site)).name.to_string();
        (zone, sites.map(|site| site.to_string()).collect::<BTreeSet<_>>())
    };
    let zone = TimeZone::get(&time_zone).unwrap_or(TimeZone::UTC);
    let today =
        jiff::Timestamp::from_millisecond(app.group.time_of_day().now.millis()).unwrap_or_default().to_zoned_datetime(zone.clone()).date();
    let (from, until) = period(query.from.as_deref(), query.until.as_deref(), today)?;
    let start = |day: Date| Timestamp(day.to_zoned_datetime(zone.clone()).map_or(0, |start| start.timestamp().as_millisecond()));
    let (end, early_end) = (start(until.saturating_add(1.day())).plus(LATE_MS), end_of_audit_trail(&app, &principal));
    let records = (start(from), early_end.map_or(end, |early| early.clamp(start(from), end)));
    let deleted_until = find_newest_deleted(&app, &sites).await?.filter(|at| *at >= start(from));
    let _permit = RUNNING.acquire().await.ok();
    let without_trail: BTreeSet<SiteId> =
        app.sites_elsewhere(|site| sites.contains(site.as_str())).into_iter().map(|site| site.name).collect();
    let selection: Selection = (from, until, time_zone.clone(), sites.clone(), without_trail.clone());
    let earlier = if early_end.is_none() { app.report_cache.take(&selection) } else { None };
    let empty = Tally { without_trail, ..Tally::new(from, until, zone.clone(), sites) };
    let counted = app.history.fold_period(records, READ.as_slice(), earlier, empty, Tally::add).await;
    let (mark, tally) = counted.map_err(ApiError::internal)?;
    let mesh = app.group.state().read();
    let viewed = principal.sites(&mesh, Verb::View);
    let has_several = tally.buildings.len() > 1;
    let title = |door: &str| {
        let known = mesh.device_state(&DeviceId::new(door)).filter(|_| viewed.contains(Some(&DeviceId::new(door).site())));
        let title = known.map(|known| &*known.device.title).filter(|title| !title.is_empty()).unwrap_or(door);
        let site = DeviceId::new(door).site();

        if has_several { format!("{title} ({})", mesh.site_title(site.as_str())) } else { title.to_owned() }
    };
    let data = ActivityReport {
        from: from.to_string(),
        until: until.to_string(),
        time_zone,
        deleted_until: deleted_until.map(Time),
        totals: tally.totals.clone(),
        days: tally.days.values().cloned().collect(),
        hours: tally.hours.clone(),
        buildings: tally.buildings.values().cloned().collect(),
        doors: ranked(&tally.doors).into_iter().map(|count| ActivityCount { label: title(&count.label), ..count }).collect(),
        reasons: ranked(&tally.reasons),
        alarms: ranked(&tally.alarms),
    };
    if early_end.is_none() {
        app.report_cache.keep(selection, mark, tally);
    }
    Ok(Data { data })
}

/// The time of the newest record that the trails of the mesh and of `sites` have lost to their retention.
async fn find_newest_deleted(app: &App, sites: &BTreeSet<String>) -> Result<Option<Timestamp>, ApiError> {
    let mut newest = None;
    for group in sites.iter().map(|site| GroupId::of_site(&SiteId::new(site))).chain([GroupId::mesh()]) {
        let deleted = app.history.deleted(group).await.map_err(ApiError::internal)?.audit;
        newest = newest.max((deleted.to > 0).then_some(deleted.at));
    }
    Ok(newest)
}

fn period(from: Option<&str>, until: Option<&str>, today: Date) -> Result<(Date, Date), ApiError> {
    let day = |text: Option<&str>, default: Date| {
        text.map_or(Ok(default), str::parse).map_err(|_| ApiError::invalid("write a day as year, month and day, such as 2026-11-23"))
    };
    let until = day(until, today)?;
    let from = day(from, until.saturating_sub(6.days()))?;
    if !(0..DAYS_MAX).contains(&(until - from).get_days()) {
        return Err(ApiError::invalid(format!("a report covers 1 to {DAYS_MAX} days, and its first day comes before its last one")));
    }
    Ok((from, until))
}

fn ranked(counts: &BTreeMap<String, u64>) -> Vec<ActivityCount> {
    let mut all: Vec<ActivityCount> = counts.iter().map(|(label, value)| ActivityCount { label: label.clone(), value: *value }).collect();
    all.sort_by_key(|count| std::cmp::Reverse(count.value));
    all.truncate(RANKED_MAX);
    all
}

struct Tally {
    zone: TimeZone,
    /// Buildings whose own trail is not here, or ends where a former replica did.
    without_trail: BTreeSet<SiteId>,
    /// Hashes of what was counted.
    seen: HashSet<u64>,
    hasher: RandomState,
    totals: ActivityLine,
    days: BTreeMap<Date, ActivityLine>,
    hours: Vec<ActivityLine>,
    buildings: BTreeMap<String, ActivityLine>,
    doors: BTreeMap<String, u64>,
    reasons: BTreeMap<String, u64>,
    alarms: BTreeMap<String, u64>,
}

impl Tally {
    fn new(from: Date, until: Date, zone: TimeZone, sites: BTreeSet<String>) -> Self {
        let line = |label: String| ActivityLine { label, ..ActivityLine::default() };
        Self {
            zone,
            without_trail: BTreeSet::new(),
            seen: HashSet::new(),
            hasher: RandomState::new(),
            totals: ActivityLine::default(),
            days: from.series(1.day()).take_while(|day| *day <= until).map(|day| (day, line(day.to_string()))).collect(),
            hours: (0..24).map(|hour| line(format!("{hour:02}:00"))).collect(),
            buildings: sites.into_iter().map(|site| (site.clone(), line(site))).collect(),
            doors: BTreeMap::new(),
            reasons: BTreeMap::new(),
            alarms: BTreeMap::new(),
        }
    }

    fn add(&mut self, row: AuditRow) {
        let trail = row.group.site();
        let record =
            Recorded { trail: trail.as_ref().map(SiteId::as_str), action: &row.action, subject: &row.subject, fields: row.fields() };
        let Some(figure) = record.figure() else { return };
        let text = |name: &str| record.text(name);
        let subject = id_in(&row.subject);
        let lacks_trail = subject.split_once('/').is_some_and(|(site, _)| self.without_trail.iter().any(|own| own.as_str() == site));
        let is_repeated = match lacks_trail {
            true => record.is_in_own_trail() && AuditCategory::Door.contains(&row.action),
            false => record.repeats_door_alarm(),
        };
        if is_repeated {
            return;
        }
        let action = record.kind();
        let happened = record.stated_time();
        let identity =
            (action, &subject, happened, text("id"), text("credentialId").or(text("holder")).or(text("person")), text("numberId"));
        let is_known_once = happened.is_some() || text("id").is_some();
        let site = record.site().unwrap_or_default();
        let at = record.happened_at(row.at);
        let local = self.zone.to_datetime(jiff::Timestamp::from_millisecond(at.millis()).unwrap_or_default());
        let hour = self.hours.get_mut(usize::from(local.hour().unsigned_abs()));
        let (Some(day), Some(hour), Some(building)) = (self.days.get_mut(&local.date()), hour, self.buildings.get_mut(&site)) else {
            return;
        };
        if is_known_once && !self.seen.insert(self.hasher.hash_one(identity)) {
            return;
        }
        let count = |counts: &mut BTreeMap<String, u64>, label: &str| *counts.entry(label.to_owned()).or_default() += 1;
        let add: fn(&mut ActivityLine) = match figure {
            Figure::Visitors => |line| line.visitors += 1,
            Figure::Passages => {
                count(&mut self.doors, &subject);
                |line| line.passages += 1
            }
            Figure::Refusals => {
                count(&mut self.reasons, text("reason").unwrap_or("controller"));
                |line| line.refusals += 1
            }
            Figure::Alarms => {
                count(&mut self.alarms, action.rsplit('.').next().unwrap_or(action));
                |line| line.alarms += 1
            }
        };
        [&mut self.totals, day, hour, building].into_iter().for_each(add);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_shared::id::{Actor, GroupId};
    use spalla_shared::value::Value;

    #[test]
    fn what_two_trails_have_recorded_counts_once_and_on_its_own_day() {
        let (from, until) = period(Some("2026-07-01"), Some("2026-07-02"), Date::MIN).unwrap();
        let mut tally = Tally::new(from, until, TimeZone::get("Europe/Berlin").unwrap(), ["hq".to_owned()].into());
        let passage = r#"{"presentedAt": "2026-07-01T22:30:00.000Z", "credentialId": "7"}"#;
        for (group, action, subject, data) in [
            ("site:hq", "access.granted", "hq/door", passage),
            ("mesh", "access.granted", "hq/door", passage),
            ("mesh", "access.granted", "plant/gate", passage),
            ("site:hq", "event.received", "/sites/hq/devices/door", r#"{"id": "1", "type": "spalla.device.forced"}"#),
            ("mesh", "event.late", "/sites/hq/devices/door", r#"{"id": "1", "type": "spalla.device.forced"}"#),
        ] {
            let (at, data) = (Timestamp::parse_rfc3339("2026-07-02T08:00:00Z").unwrap(), Value::from_json(data).unwrap());
            let (group, action, subject, hash) = (GroupId::new(group), action.into(), subject.into(), String::new());
            tally.add(AuditRow {
                group,
                seq: 1,
                index: 1,
                at,
                actor: Actor::system(),
                action,
                subject,
                data,
                previous: hash.clone(),
                hash,
            });
        }
        assert_eq!(tally.totals, ActivityLine { passages: 1, alarms: 1, ..ActivityLine::default() });
        assert_eq!((tally.days[&until].passages, tally.hours[0].passages), (1, 1));
    }

    #[test]
    fn a_period_has_a_limit_and_an_order() {
        let today: Date = "2026-07-07".parse().unwrap();
        assert_eq!(period(None, None, today).unwrap().0.to_string(), "2026-07-01");
        for from in ["2026-07-08", "2026-01-01", "yesterday"] {
            assert!(period(Some(from), None, today).is_err(), "{from}");
        }
    }
}
