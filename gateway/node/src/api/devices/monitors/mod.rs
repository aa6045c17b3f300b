//! Monitors with their state and current readings, and the curves of the readings that they keep.

mod export;

use crate::api::group_selection::ask_elsewhere;
use crate::api::{App, Routes, pagination};
use crate::auth::Principal;
use futures::future::join_all;
use spalla_api::devices::monitors::{
    CurveSlice, ExcursionRow, KeptCurve, ListMonitors, ListSeries, MonitorCurves, MonitorReading, MonitorRow, PeriodQuery, SeriesName,
    ShowMonitor, ShowMonitorCurves,
};
use spalla_api::{ApiError, ErrorCode, Page, Read, Time};
use spalla_broker::blocking;
use spalla_engine::State;
use spalla_engine::monitors::queries::{LiveReadings, MonitorStatus};
use spalla_engine::state::monitor::Cause;
use spalla_history::readings::{Course, MINUTES_PER_DAY, Slice};
use spalla_history::{AuditFilter, AuditRow, PAGE_LEN_MAX};
use spalla_shared::audit::AuditAction;
use spalla_shared::device::unit_symbol;
use spalla_shared::id::{GroupId, SiteId};
use spalla_shared::resource::Monitor;
use spalla_shared::resource::monitor::Series;
use spalla_shared::time::Timestamp;
use spalla_shared::time::signed::MINUTE_MS;
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// A leap year, with the hour of a change of the clocks.
const PERIOD_MINUTES_MAX: i64 = 366 * MINUTES_PER_DAY + 60;
/// A minute is written, and copied from the other gateways, within this time after its end. Until then it is no gap.
const WRITE_DELAY_MS: i64 = 10_000;
const SLICES_MAX: u32 = 360;
/// Of one kind for one request: an excursion each ten minutes for a year.
const AUDIT_PAGES_MAX: usize = 60;

pub fn routes() -> Routes {
    Routes::default().serve(list).serve(series).serve(show).serve(curves).serve(export::export)
}

async fn list(app: App, principal: Principal, ListMonitors { query }: ListMonitors) -> Result<Page<MonitorRow>, ApiError> {
    let visible = {
        let mesh = app.group.state().read();
        let sites = principal.sites(&mesh, Verb::View);
        let visible = mesh.all_monitors().filter(|monitor| sites.contains(Some(&monitor.site())));
        visible.map(|monitor| (monitor.name.to_string(), monitor.clone())).collect()
    };
    let page: Page<Monitor> = pagination::whole_by_default(&app, visible, query.limit, query.after.as_deref())?;
    let sites: BTreeSet<SiteId> = page.data.iter().map(Monitor::site).collect();
    let live: LiveReadings = join_all(sites.iter().map(|site| app.monitors.live(site))).await.into_iter().flatten().collect();
    let rows = page.data.iter().map(|monitor| describe(&app, monitor, &live)).collect();
    Ok(pagination::page(&app, rows, page.total, page.next))
}

async fn series(app: App, principal: Principal, ListSeries { query }: ListSeries) -> Result<Page<SeriesName>, ApiError> {
    let mut rows = BTreeMap::new();
    {
        let mesh = app.group.state().read();
        let sites = principal.sites(&mesh, Verb::View);
        for device in mesh.all_devices().filter(|device| sites.contains(Some(&device.id.site()))) {
            let capabilities = mesh.profile(&device.profile).into_iter().flat_map(|profile| &profile.capabilities);
            for property in capabilities.flat_map(|capability| capability.state.keys()) {
                let series = Series { device: device.id.clone(), property: property.clone() };
                rows.insert(series.to_string(), name_of(&mesh, &series));
            }
        }
    }
    pagination::whole_by_default(&app, rows.into_iter().collect(), query.limit, query.after.as_deref())
}

async fn show(app: App, ShowMonitor { site, name }: ShowMonitor) -> Result<Read<MonitorRow>, ApiError> {
    let monitor = require_monitor(&app, &site, &name)?;
    let live = app.monitors.live(&monitor.site()).await;
    Ok(app.read(describe(&app, &monitor, &live)))
}

async fn curves(app: App, ShowMonitorCurves { site, name, query }: ShowMonitorCurves) -> Result<Read<MonitorCurves>, ApiError> {
    let monitor = require_monitor(&app, &site, &name)?;
    let period = period_of(&app, &query)?;
    let (names, courses) = read_courses(&app, &monitor, &period).await?;
    let minutes_per_slice = ((period.end - period.start) as u32).div_ceil(SLICES_MAX).max(1);
    let sliced = blocking::spawn(move || courses.iter().map(|course| course.slices(minutes_per_slice)).collect::<Vec<_>>());
    let sliced = sliced.await.map_err(ApiError::internal)?;
    let curves =
        names.into_iter().zip(sliced).map(|(series, slices)| KeptCurve { series, slices: slices.iter().map(describe_slice).collect() });
    let excursions = read_excursions(&app, &monitor, &period).await?;
    let from = time_of(period.start);
    let until = time_of(period.end);
    Ok(app.read(MonitorCurves { from, until, minutes_per_slice, curves: curves.collect(), excursions }))
}

fn require_monitor(app: &App, site: &str, name: &str) -> Result<Monitor, ApiError> {
    let found = app.group.state().read().monitor(&format!("{site}/{name}")).cloned();
    found.ok_or_else(|| ApiError::not_found(format!("monitor `{site}/{name}` is not declared; `spalla monitor list` shows those that are")))
}

fn name_of(mesh: &State, series: &Series) -> SeriesName {
    SeriesName {
        device: series.device.clone(),
        device_title: mesh.title_of_series_device(&series.device).to_owned(),
        property: series.property.to_string(),
        unit: mesh.unit_of(series).map(|unit| unit_symbol(unit).to_owned()),
    }
}

fn describe(app: &App, monitor: &Monitor, live: &LiveReadings) -> MonitorRow {
    let group = app.local_groups().into_iter().find(|group| *group.id() == GroupId::of_site(&monitor.site()));
    let mut state = if monitor.paused { "paused" } else { "out-of-reach" };
    let mut since = None;
    let mut instances = Vec::new();
    if let Some(group) = group.filter(|group| group.is_loaded() && !app.site_freshness(group).stale) {
        let site = group.state().read();
        // Until the building has this version of the monitor, its verdict is about another one.
        let (status, began) =
            if site.monitor(&monitor.name) == Some(monitor) { site.monitor_status(monitor) } else { (MonitorStatus::Unknown, None) };
        let status = if status == MonitorStatus::Fine { confirm_fine(monitor, live) } else { status };
        let open = site.monitor_state(&monitor.name).into_iter().flat_map(|known| known.excursions.values());
        instances = open.flat_map(|excursion| &excursion.instances).filter(|id| site.has_instance(id)).map(ToString::to_string).collect();
        since = began.map(Time);
        state = match status {
            MonitorStatus::Fine => "fine",
            MonitorStatus::Pending => "pending",
            MonitorStatus::Unknown => "unknown",
            MonitorStatus::Raised(Cause::Condition) => "raised",
            MonitorStatus::Raised(Cause::Silence) => "silent",
            MonitorStatus::Paused => "paused",
        };
    }
    let mesh = app.group.state().read();
    let json = |value: Option<&Value>| serde_json::to_value(value).unwrap_or_default();
    let reading = |(number, series): (usize, Series)| {
        let row = monitor.when.get(number);
        let value = live.get(&series);
        MonitorReading {
            series: name_of(&mesh, &series),
            is: row.map(|row| row.is.as_str().to_owned()),
            limit: json(row.map(|row| &row.value)),
            value: json(value),
            holds: row.zip(value).and_then(|(row, value)| row.holds(value)),
        }
    };
    MonitorRow {
        name: monitor.name.to_string(),
        site: monitor.site(),
        title: monitor.shown_title().to_owned(),
        state: state.into(),
        since,
        readings: monitor.all_series().enumerate().map(reading).collect(),
        for_seconds: monitor.lasts_ms() / 1_000,
        team: monitor.team.as_ref().map(ToString::to_string),
        kept_days: monitor.keep.as_ref().map(|keep| keep.days),
        instances,
    }
}

/// The group learns of a change a second or more later, and after a power cut it still has its last verdict. Only readings prove "fine".
fn confirm_fine(monitor: &Monitor, live: &LiveReadings) -> MonitorStatus {
    let verdicts: Option<Vec<bool>> = monitor.when.iter().map(|row| row.holds(live.get(&row.series())?)).collect();
    match verdicts {
        None => MonitorStatus::Unknown,
        Some(verdicts) if verdicts.contains(&false) => MonitorStatus::Fine,
        Some(_) => MonitorStatus::Pending,
    }
}

fn describe_slice(slice: &Slice) -> CurveSlice {
    CurveSlice {
        at: time_of(slice.first_minute),
        min: slice.range.map(|(low, _)| low as f64 / 1_000.0),
        max: slice.range.map(|(_, high)| high as f64 / 1_000.0),
        mean: slice.range.map(|_| (slice.sum as f64 / f64::from(slice.readings)).round() / 1_000.0),
        missing: slice.missing,
    }
}

fn time_of(minute: i64) -> Time {
    Time(Timestamp(minute * MINUTE_MS))
}

/// Minutes since 1970. Empty if the period has not begun.
fn period_of(app: &App, query: &PeriodQuery) -> Result<Range<i64>, ApiError> {
    let minute = |at: Time| at.0.millis().div_euclid(MINUTE_MS);
    let written = (app.group.time_of_day().now.millis() - WRITE_DELAY_MS).div_euclid(MINUTE_MS);
    let until = query.until.map_or(written, minute);
    let from = query.from.map_or(until - MINUTES_PER_DAY, minute);
    if query.until.is_some() && from >= until {
        return Err(ApiError::invalid("`from` must be before `until`"));
    }
    if until - from > PERIOD_MINUTES_MAX {
        return Err(ApiError::invalid("the period is longer than 366 days; ask for one year at a time"));
    }
    Ok(from.min(written)..until.min(written))
}

async fn read_courses(app: &App, monitor: &Monitor, period: &Range<i64>) -> Result<(Vec<SeriesName>, Vec<Course>), ApiError> {
    let site = monitor.site();
    if !app.monitors.keepers(&site).contains(&app.config.node) {
        let mesh = app.group.state().read();
        let gateway = mesh.api_of_site(&site).map(str::to_owned);
        let elsewhere = spalla_api::people::sessions::SiteElsewhere { title: mesh.site_title(site.as_str()).into(), name: site, gateway };
        return Err(ask_elsewhere(ErrorCode::NotFound, "this gateway does not keep the readings of that building", &[elsewhere]));
    }
    let all = monitor.kept_series();
    let period = period.clone();
    let names = all.iter().map(|series| name_of(&app.group.state().read(), series)).collect();
    let courses = app
        .monitors
        .with_readings(move |readings| all.iter().map(|series| readings.course(&site, &series.to_string(), period.clone())).collect());
    Ok((names, courses.await.map_err(ApiError::internal)?))
}

/// The records of the building's trail since the beginning of `period`, newest first.
async fn read_records(
    app: &App,
    site: &SiteId,
    action: AuditAction,
    subject: Option<&str>,
    period: &Range<i64>,
) -> Result<Vec<AuditRow>, ApiError> {
    let mut filter = AuditFilter {
        group: Some(GroupId::of_site(site)),
        action: Some(action.as_str().into()),
        subject: subject.map(str::to_owned),
        from: Some(time_of(period.start).0),
        limit: PAGE_LEN_MAX,
        ..AuditFilter::default()
    };
    let mut records = Vec::new();
    for _ in 0..AUDIT_PAGES_MAX {
        let page = app.history.audit(filter.clone()).await.map_err(ApiError::internal)?;
        records.extend(page.rows);
        filter.before_seq = page.next;
        if page.next.is_none() {
            break;
        }
    }
    Ok(records)
}

/// Those that touch `period`, oldest first.
async fn read_excursions(app: &App, monitor: &Monitor, period: &Range<i64>) -> Result<Vec<ExcursionRow>, ApiError> {
    let ended = |record: &AuditRow| {
        let text = |name: &str| record.fields().get(name).and_then(Value::as_str);
        Some(ExcursionRow {
            cause: text("cause")?.into(),
            from: Time(Timestamp::parse_rfc3339(text("since")?)?),
            until: Some(Time(record.at)),
        })
    };
    let records = read_records(app, &monitor.site(), AuditAction::MonitorCleared, Some(&monitor.name), period).await?;
    let mut all: Vec<ExcursionRow> = records.iter().filter_map(ended).collect();
    if let Ok(group) = app.local_group(&GroupId::of_site(&monitor.site())) {
        let site = group.state().read();
        for (cause, open) in site.monitor_state(&monitor.name).into_iter().flat_map(|known| &known.excursions) {
            all.push(ExcursionRow { cause: cause.as_str().into(), from: Time(site.time_of_day_at(open.since)), until: None });
        }
    }
    // The period ends with the last written minute, and an excursion may have begun since.
    let reaches_now = period.end + 1 >= app.monitors.minute();
    all.retain(|excursion| reaches_now || excursion.from < time_of(period.end));
    all.sort_by_key(|excursion| excursion.from);
    Ok(all)
}
