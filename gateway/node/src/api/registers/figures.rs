//! The figures of a register for a period.

use super::list;
use super::rights::Seen;
use super::rows::Rows;
use super::selection::{self, day_text, parse_day};
use crate::api::{App, Routes};
use crate::auth::Principal;
use spalla_api::registers::figures::{EntryFigureQuery, EntryFigures, Figure, ShowEntryFigures};
use spalla_api::registers::list::StageRow;
use spalla_api::{ApiError, Read};
use spalla_engine::registers::figures::{Sample, Tally};
use spalla_engine::state::register::RegisterEntry;
use spalla_shared::field::Field;
use spalla_shared::id::{InstanceId, SiteId};
use spalla_shared::resource::Register;
use spalla_shared::time::signed::DAY_MS;
use spalla_shared::time_zone::{TimeZoneRules, WallTime};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

const DAYS_DEFAULT: i64 = 30;
const DAYS_MAX: i64 = 366;
const GROUPS_MAX: usize = 50;

pub fn routes() -> Routes {
    Routes::default().serve(show)
}

async fn show(app: App, principal: Principal, ShowEntryFigures { name, query }: ShowEntryFigures) -> Result<Read<EntryFigures>, ApiError> {
    let seen = Seen::find(&app, &principal, &name)?;
    let mut count = Count::new(&app, &seen.register, &seen.sites, &query)?;
    let filter = selection::filter(&app, &seen, query.site.as_deref(), (Some(count.first), Some(count.last)), None)?;
    let without_sites = selection::sites_missing(&app, &filter);
    let open = selection::open(&app, &filter);
    open.iter().for_each(|found| count.add(&found.entry));
    // One that was closed after the state was read is in both.
    let counted: BTreeSet<InstanceId> = open.into_iter().map(|found| found.id).collect();
    let add_closed = move |count: &mut Count, id: &InstanceId, entry: &RegisterEntry| {
        if !counted.contains(id) {
            count.add(entry);
        }
    };
    let count = app.history.fold_closed_entries(filter, count, add_closed).await.map_err(ApiError::internal)?;
    Ok(Read { data: count.finish(list::stages(&seen), without_sites), freshness: app.group.state_freshness() })
}

/// The figures that a query asks for, while entries are added.
pub struct Count {
    register: Arc<Register>,
    first: WallTime,
    last: WallTime,
    time_zone: String,
    by: Option<Field>,
    rows: Rows,
    /// The title and the time zone of each building that counts.
    buildings: BTreeMap<SiteId, (String, Arc<TimeZoneRules>)>,
    /// The labels of the days, from the first one on.
    day_texts: Vec<String>,
    tally: Tally,
}

impl Count {
    pub fn new(app: &App, register: &Arc<Register>, sites: &BTreeSet<SiteId>, query: &EntryFigureQuery) -> Result<Self, ApiError> {
        let mesh = app.group.state().read();
        let zone = mesh.time_zone_of_entries(Some(&query.site.as_ref().map_or_else(|| app.config.site.clone(), SiteId::new)));
        let rows = Rows::new(app, register);
        let (first, last) = period(query, zone.rules.to_wall(rows.now))?;
        let building = |site: &SiteId| (mesh.site_title(site.as_str()).to_string(), mesh.time_zone_of_entries(Some(site)).rules);
        Ok(Self {
            register: register.clone(),
            first,
            last,
            time_zone: zone.name.to_string(),
            by: grouped_by(register, query.by.as_deref())?,
            rows,
            buildings: sites.iter().map(|site| (site.clone(), building(site))).collect(),
            day_texts: (first.0..=last.0).step_by(DAY_MS as usize).map(|day| day_text(WallTime(day))).collect(),
            tally: Tally::default(),
        })
    }

    /// The first and the last one.
    pub fn days(&self) -> [String; 2] {
        [self.first, self.last].map(day_text)
    }

    /// An entry that began on another day, or in another building, does not count.
    pub fn add(&mut self, entry: &RegisterEntry) {
        let site = entry.site.as_ref();
        let Some((began_at, (title, zone))) = entry.began_at.zip(site.and_then(|site| self.buildings.get(site))) else { return };
        let position = usize::try_from((zone.to_wall(began_at).0 - self.first.0).div_euclid(DAY_MS));
        let Some(day) = position.ok().and_then(|position| self.day_texts.get(position)) else { return };
        let group = self.by.as_ref().map_or_else(|| title.clone(), |field| self.rows.text(field, entry.value(&field.name), site));
        self.tally.add(entry, day.clone(), group, self.rows.now);
    }

    pub fn finish(self, stages: Vec<StageRow>, without_sites: Vec<SiteId>) -> EntryFigures {
        let [from, until] = self.days();
        let Self { register, mut tally, .. } = self;
        let target_ms = register.target_ms();
        let stages = stage_figures(stages, &mut tally);
        let before_start = stages.iter().position(|stage| Some(stage.label.as_str()) == register.stage_before_start());
        let timed = stages.iter().skip(before_start.map_or(0, |position| position + 1)).filter(|stage| stage.median_ms.is_some());
        let slowest = timed.max_by_key(|stage| stage.median_ms).map(|stage| stage.label.clone());
        let days = self.day_texts.iter().map(|day| figure(day, tally.days.remove(day).unwrap_or_default(), target_ms)).collect();
        let mut groups: Vec<Figure> = tally.groups.into_iter().map(|(label, sample)| figure(&label, sample, target_ms)).collect();
        groups.sort_by_key(|group| std::cmp::Reverse(group.count));
        groups.truncate(GROUPS_MAX);
        EntryFigures {
            from,
            until,
            time_zone: self.time_zone,
            whole: figure(register.label(), tally.whole, target_ms),
            open: tally.open,
            abandoned: tally.abandoned,
            stages,
            slowest,
            days,
            groups,
            without_sites,
        }
    }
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
fn grouped_by(register: &Register, by: Option<&str>) -> Result<Option<Field>, ApiError> {
    let Some(name) = by.filter(|by| *by != "site") else { return Ok(None) };
    let unknown = || ApiError::invalid(format!("invalid `by` `{name}`; use `site` or the name of a field"));
    register.field(name).cloned().map(Some).ok_or_else(unknown)
}

/// Those of the current flow in its order, then those of earlier versions.
fn stage_figures(stages: Vec<StageRow>, tally: &mut Tally) -> Vec<Figure> {
    let mut figures = Vec::new();
    for stage in stages {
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
