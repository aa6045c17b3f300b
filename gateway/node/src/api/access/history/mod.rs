//! Who could enter at a door in the past, and who has changed that. The engine's `evaluator::past` works it out from the records.

mod changes;
mod export;
mod passes;

use super::entitlements::{instant, name_visitors};
use super::passages;
use super::titles::{self, position};
use crate::api::{App, Routes, pagination, table_file};
use crate::auth::Principal;
use crate::declare::deploy::in_background;
use spalla_api::access::answers::{PassageQuery, PassageRow};
use spalla_api::access::history::{
    DoorHistory, DoorHistoryQuery, ExportDoorHistory, PERIOD_DAYS_MAX, PastEntitlement, ShowDoorHistory, TimeRange,
};
use spalla_api::content::Raw;
use spalla_api::{ApiError, PAGE_LEN_MAX, Read};
use spalla_engine::State;
use spalla_engine::core::local_time;
use spalla_engine::core::permission::Place;
use spalla_engine::doors::restrictions;
use spalla_engine::evaluator::past::{self, Answer, Past};
use spalla_engine::evaluator::periods::{Operation, Periods};
use spalla_history::{AuditFilter, AuditRow};
use spalla_shared::audit::AuditAction;
use spalla_shared::id::{DeviceId, GroupId};
use spalla_shared::time::Timestamp;
use spalla_shared::time::signed::DAY_MS;
use spalla_shared::verb::Verb;
use std::collections::VecDeque;
use std::ops::Range;
use std::time::Duration;
use tokio::sync::Semaphore;

const PERIOD_MS_MAX: i64 = PERIOD_DAYS_MAX.cast_signed() * DAY_MS;
/// Changes that are listed from after the period, and from the time until its end.
const CHANGES_MAX: usize = 1_000;
/// Admissions and refusals in an export, which is built in memory.
const PASSAGES_MAX: usize = 100_000;
const RECORDS_PER_QUERY: u32 = 1_000;
/// The history gets the records of an entry a moment after the state has changed.
const CATCH_UP_ATTEMPTS: u32 = 40;
const CATCH_UP_PAUSE: Duration = Duration::from_millis(50);
/// The first semantics version whose records have differences.
const FIRST_SEMANTICS: u32 = 4;

/// Each has a copy of the state, and takes a processor.
static QUESTIONS: Semaphore = Semaphore::const_new(2);

pub fn routes() -> Routes {
    Routes::default().serve(show).serve(download)
}

/// The records that concern the door, newest first.
#[derive(Default)]
struct Found {
    after_period: VecDeque<AuditRow>,
    others: Vec<AuditRow>,
    left_out: usize,
}

async fn show(
    app: App,
    principal: Principal,
    ShowDoorHistory { site, name, query }: ShowDoorHistory,
) -> Result<Read<DoorHistory>, ApiError> {
    let mut history = work_out(&app, &principal, DeviceId::new(format!("{site}/{name}")), &query).await?;
    let rows: Vec<_> = std::mem::take(&mut history.people).into_iter().map(|row| (place_in_list(&row), row)).collect();
    (history.people, history.next) = pagination::cut(rows, query.after.as_deref(), pagination::limit(query.limit))?;
    Ok(app.read(history))
}

async fn download(app: App, principal: Principal, ExportDoorHistory { site, name, query }: ExportDoorHistory) -> Result<Raw, ApiError> {
    let (format, door) = (table_file::format(query.format.as_deref())?, DeviceId::new(format!("{site}/{name}")));
    principal.require_in(&app, &app.group.state().read(), Verb::Export, &Place::Everywhere)?;
    let mut history = work_out(&app, &principal, door.clone(), &query).await?;
    history.people.sort_by_cached_key(place_in_list);
    let (passed, has_more) = passages_during(&app, &principal, &door, history.period, query.search.clone()).await?;
    let zone = local_time::of_site(&app.group.state().read(), &door.site());
    table_file::record(&app, principal.actor.clone(), format!("the history of {door}")).await?;
    export::table().file("door-history", format, export::lines(&history, &passed, has_more, &zone), |line| line).await
}

/// Newest first, and whether there are older ones.
async fn passages_during(
    app: &App,
    principal: &Principal,
    door: &DeviceId,
    period: TimeRange,
    search: Option<String>,
) -> Result<(Vec<PassageRow>, bool), ApiError> {
    let mut query = PassageQuery {
        door: Some(door.to_string()),
        search,
        from: Some(period.from.to_string()),
        until: Some(period.until.to_string()),
        count: Some(false),
        limit: Some(PAGE_LEN_MAX),
        ..PassageQuery::default()
    };
    let mut rows = Vec::new();
    loop {
        let page = passages::find(app, principal, &query).await?;
        rows.extend(page.data);
        query.after = page.next;
        if query.after.is_none() || rows.len() >= PASSAGES_MAX {
            return Ok((rows, query.after.is_some()));
        }
    }
}

fn place_in_list(row: &PastEntitlement) -> String {
    format!("{} {}", u8::from(row.could_enter.is_empty()), position(&row.person, None).unwrap_or_default())
}

/// With all people, in no order.
async fn work_out(app: &App, principal: &Principal, door: DeviceId, query: &DoorHistoryQuery) -> Result<DoorHistory, ApiError> {
    let _permit = QUESTIONS.acquire().await.ok();
    let mesh = State::clone(&app.group.state().read());
    let now = app.group.time_of_day().now;
    let asked = asked_period(&mesh, &door, query, now)?;
    let newest = mesh.audit_chain().seq;
    let first = if mesh.rules().records_differences() { first_known_record(app, newest).await? } else { None };
    let (first_seq, known_since) = first.map_or((newest, now), |record| (record.seq, record.at));
    let period = asked.start.max(known_since)..asked.end;
    let (answer, found) = undo_records(app, mesh.clone(), &door, &period, first_seq..newest + 1).await?;
    let records: Vec<AuditRow> = found.after_period.into_iter().chain(found.others).collect();
    if records.is_empty() && !mesh.has_device(&door) {
        return Err(ApiError::not_found(format!("there is no door `{door}`; list devices with `spalla device list`")));
    }
    let passes = passes::at_door(app, &door, &period, &answer).await.map_err(ApiError::internal)?;
    let Answer { people: mut entitled, kept_out, unlocked, pin, two_people, .. } = answer;
    for (holder, times) in &passes {
        let bound_by = if kept_out.is_empty() { Vec::new() } else { restrictions::binding(&mesh, holder) };
        let restricted = bound_by.iter().filter_map(|person| kept_out.get(&person.id));
        let times = restricted.fold(times.clone(), |times, restricted| times.combine(Operation::Without, restricted));
        let could_enter = &mut entitled.entry(holder.clone()).or_default().could_enter;
        *could_enter = could_enter.combine(Operation::Either, &times);
    }
    let mut people = Vec::new();
    for (id, found) in &entitled {
        people.push(PastEntitlement {
            person: titles::person(&mesh, id),
            could_enter: ranges(&found.could_enter),
            rules: found.rules.iter().map(|name| titles::rule(&mesh, name)).collect(),
            by_pass: passes.contains_key(id),
            has_left: mesh.person(id).map_or(!found.rules.is_empty(), |person| !person.is_active()),
        });
    }
    name_visitors(app, principal, people.iter_mut().filter(|row| row.by_pass).map(|row| &mut row.person).collect());
    people.retain(|row| position(&row.person, query.search.as_deref()).is_some());
    Ok(DoorHistory {
        period: TimeRange { from: asked.start.into(), until: asked.end.into() },
        known_since: known_since.into(),
        has_passes_of_site: app.config.site == door.site(),
        unlocked: ranges(&unlocked),
        pin_demanded: ranges(&pin),
        two_people_demanded: ranges(&two_people),
        total: people.len(),
        people,
        next: None,
        changes: changes::describe(app, &mesh, &records).await.map_err(ApiError::internal)?,
        changes_left_out: found.left_out,
        door: titles::door(&mesh, &door),
    })
}

fn asked_period(mesh: &State, door: &DeviceId, query: &DoorHistoryQuery, now: Timestamp) -> Result<Range<Timestamp>, ApiError> {
    let read = |name: &str, text: &Option<String>| text.as_deref().map(|text| instant(mesh, name, text, Some(&door.site()))).transpose();
    let until = read("until", &query.until)?.unwrap_or(now).min(now);
    let from = read("from", &query.from)?.unwrap_or(Timestamp(until.0 - DAY_MS));
    if from >= until || until.0 - from.0 > PERIOD_MS_MAX {
        return Err(ApiError::invalid(format!("`from` must be in the past and before `until`, by at most {PERIOD_DAYS_MAX} days")));
    }
    Ok(from..until)
}

/// The oldest record after which this gateway has every change, with its difference, up to the record `newest`.
async fn first_known_record(app: &App, newest: u64) -> Result<Option<AuditRow>, ApiError> {
    let mut attempts = 0;
    while first_row(app, AuditFilter::default()).await?.map_or(0, |row| row.seq) < newest {
        attempts += 1;
        if attempts == CATCH_UP_ATTEMPTS {
            return Err(ApiError::internal("the history of this gateway lacks the newest records; try again, or ask another gateway"));
        }
        tokio::time::sleep(CATCH_UP_PAUSE).await;
    }
    let upgrades = AuditFilter { action: Some(AuditAction::SemanticsEnabled.as_str().into()), ..AuditFilter::default() };
    let upgrades = app.history.audit(upgrades).await.map_err(ApiError::internal)?.rows;
    let upgrade =
        upgrades.iter().filter(|row| row.subject.parse().is_ok_and(|version: u32| version >= FIRST_SEMANTICS)).map(|row| row.seq).min();
    let gaps = app.history.gaps(GroupId::mesh()).await.map_err(ApiError::internal)?;
    let last_unknown = gaps.iter().filter_map(|gap| gap.audit).map(|(_, last)| last).chain(upgrade.map(|seq| seq - 1)).max();
    first_row(app, AuditFilter { after_seq: Some(last_unknown.unwrap_or(0)), ..AuditFilter::default() }).await
}

async fn undo_records(
    app: &App,
    mesh: State,
    door: &DeviceId,
    period: &Range<Timestamp>,
    seqs: Range<u64>,
) -> Result<(Answer, Found), ApiError> {
    let (id, own_period, end) = (door.clone(), period.clone(), period.end);
    let mut past = in_background(move || Past::new(mesh, id, own_period)).await;
    let mut found = Found::default();
    let mut before_seq = Some(seqs.end);
    while before_seq.is_some() {
        let filter = AuditFilter {
            action: Some(past::ACTIONS[0].as_str().into()),
            action_aliases: past::ACTIONS.iter().map(|action| action.as_str().into()).collect(),
            from: Some(Timestamp(period.start.0 - PERIOD_MS_MAX)),
            before_seq,
            limit: RECORDS_PER_QUERY,
            ..AuditFilter::default()
        };
        let mut page = app.history.audit(filter).await.map_err(ApiError::internal)?;
        page.rows.retain(|row| seqs.contains(&row.seq));
        before_seq = page.next.filter(|next| seqs.contains(next));
        (past, found) = in_background(move || {
            for row in page.rows {
                if row.known_action().is_some_and(|action| past.undo(row.at, action, &row.subject, row.fields())) {
                    found.add(row, end);
                }
            }
            (past, found)
        })
        .await;
    }
    Ok((in_background(move || past.finish()).await, found))
}

impl Found {
    fn add(&mut self, record: AuditRow, end: Timestamp) {
        if record.at >= end {
            self.after_period.push_back(record);
            if self.after_period.len() > CHANGES_MAX {
                self.after_period.pop_front();
                self.left_out += 1;
            }
        } else if self.others.len() < CHANGES_MAX {
            self.others.push(record);
        } else {
            self.left_out += 1;
        }
    }
}

async fn first_row(app: &App, filter: AuditFilter) -> Result<Option<AuditRow>, ApiError> {
    Ok(app.history.audit(AuditFilter { limit: 1, ..filter }).await.map_err(ApiError::internal)?.rows.pop())
}

fn ranges(periods: &Periods) -> Vec<TimeRange> {
    periods.iter().map(|period| TimeRange { from: period.start.into(), until: period.end.into() }).collect()
}
