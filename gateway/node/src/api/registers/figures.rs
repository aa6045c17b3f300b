//! The figures of a register for a period.

use super::list;
use super::rights::Seen;
use super::rows::Rows;
use super::selection::{self, DAY_MS, day_text, parse_day};
use crate::api::{App, Routes};
use crate::auth::Principal;
use spalla_api::registers::figures::{EntryFigureQuery, EntryFigures, Figure, ShowEntryFigures};
use spalla_api::{ApiError, Read};
use spalla_engine::registers::figures::{Sample, Tally};
use spalla_engine::state::register::RegisterEntry;
use spalla_shared::field::Field;
use spalla_shared::id::{InstanceId, SiteId};
use spalla_shared::time_zone::WallTime;
use std::collections::{BTreeMap, BTreeSet};

const DAYS_DEFAULT: i64 = 30;
const DAYS_MAX: i64 = 366;
const GROUPS_MAX: usize = 50;

pub fn routes() -> Routes {
    Routes::default().serve(show)
}

async fn show(app: App, principal: Principal, ShowEntryFigures { name, query }: ShowEntryFigures) -> Result<Read<EntryFigures>, ApiError> {
    let seen = Seen::find(&app, &principal, &name)?;
    let mesh = app.group.state().read();
    let zone = mesh.time_zone_of_entries(Some(&query.site.as_ref().map_or_else(|| app.config.site.clone(), SiteId::new)));
    let now = selection::now(&app);
    let (first, last) = period(&query, zone.rules.to_wall(now))?;
    let filter = selection::filter(&app, &seen, query.site.as_deref(), (Some(first), Some(last)), None)?;
    let without_sites = selection::sites_missing(&app, &filter);
    let open = selection::open(&app, &filter);

    let by = grouped_by(&seen, query.by.as_deref())?;
    let rows = Rows::new(&app, &seen.register);
    let buildings: BTreeMap<SiteId, _> = seen
        .sites
        .iter()
        .map(|site| (site.clone(), (mesh.site_title(site.as_str()).to_string(), mesh.time_zone_of_entries(Some(site)).rules)))
        .collect();
    let add = move |tally: &mut Tally, entry: &RegisterEntry| {
        let Some((began_at, (title, zone))) = entry.began_at.zip(entry.site.as_ref().and_then(|site| buildings.get(site))) else { return };
        let group = by.as_ref().map_or_else(|| title.clone(), |field| rows.text(field, entry.value(&field.name), entry.site.as_ref()));
        tally.add(entry, day_text(zone.to_wall(began_at)), group, now);
    };
    let mut tally = Tally::default();
    open.iter().for_each(|found| add(&mut tally, &found.entry));
    // One that was closed after the state was read is in both.
    let counted: BTreeSet<InstanceId> = open.into_iter().map(|found| found.id).collect();
    let add_closed = move |tally: &mut Tally, id: &InstanceId, entry: &RegisterEntry| {
        if !counted.contains(id) {
            add(tally, entry);
        }
    };
    let mut tally = app.history.fold_closed_entries(filter, tally, add_closed).await.map_err(selection::internal)?;

    let target_ms = seen.register.target_ms();
    let stages = stage_figures(&seen, &mut tally);
    let before_start = stages.iter().position(|stage| Some(stage.label.as_str()) == seen.register.stage_before_start());
    let timed = stages.iter().skip(before_start.map_or(0, |position| position + 1)).filter(|stage| stage.median_ms.is_some());
    let slowest = timed.max_by_key(|stage| stage.median_ms).map(|stage| stage.label.clone());
    let days = (first.0..=last.0).step_by(DAY_MS as usize).map(|day| day_text(WallTime(day)));
    let days = days.map(|day| figure(&day, tally.days.remove(&day).unwrap_or_default(), target_ms)).collect();
    let mut groups: Vec<Figure> = tally.groups.into_iter().map(|(label, sample)| figure(&label, sample, target_ms)).collect();
    groups.sort_by_key(|group| std::cmp::Reverse(group.count));
    groups.truncate(GROUPS_MAX);
    let data = EntryFigures {
        from: day_text(first),
        until: day_text(last),
        time_zone: zone.name.to_string(),
        whole: figure(seen.register.label(), tally.whole, target_ms),
        open: tally.open,
        abandoned: tally.abandoned,
        stages,
        slowest,
        days,
        groups,
        without_sites,
    };
    Ok(Read { data, freshness: app.group.state_freshness() })
}

/// The first and the last day.
fn period(query: &EntryFigureQuery, now: WallTime) -> Result<(WallTime, WallTime), ApiError> {
    let today = WallTime(now.0 - now.0.rem_euclid(DAY_MS));
    let last = query.until.as_deref().map_or(Ok(today), |day| parse_day("until", day))?;
    let first = query.from.as_deref().map_or(Ok(WallTime(last.0 - (DAYS_DEFAULT - 1) * DAY_MS)), |day| parse_day("from", day))?;
    if !(0..DAYS_MAX * DAY_MS).contains(&(last.0 - first.0)) {
        return Err(ApiError::invalid(format!("`from` must not be after `until`, and the period may have at most {DAYS_MAX} days")));
    }
    Ok((first, last))
}

/// `None`: by building.
fn grouped_by(seen: &Seen, by: Option<&str>) -> Result<Option<Field>, ApiError> {
    let Some(name) = by.filter(|by| *by != "site") else { return Ok(None) };
    let unknown = || ApiError::invalid(format!("invalid `by` `{name}`; use `site` or the name of a field"));
    seen.register.field(name).cloned().map(Some).ok_or_else(unknown)
}

/// Those of the current flow in its order, then those of earlier versions.
fn stage_figures(seen: &Seen, tally: &mut Tally) -> Vec<Figure> {
    let mut figures = Vec::new();
    for stage in list::stages(seen) {
        let sample = tally.stages.remove(stage.title.as_str());
        if sample.is_some() || !stage.is_optional {
            figures.push(figure(&stage.title, sample.unwrap_or_default(), stage.target_ms));
        }
    }
    figures.extend(std::mem::take(&mut tally.stages).into_iter().map(|(title, sample)| figure(&title, sample, None)));
    figures
}

fn figure(label: &str, mut sample: Sample, target_ms: Option<u64>) -> Figure {
    let (median_ms, p90_ms) = (sample.percentile_ms(50), sample.percentile_ms(90));
    Figure { label: label.to_owned(), count: sample.count, late: sample.late, median_ms, p90_ms, target_ms }
}
