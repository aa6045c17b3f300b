//! Open alarms: the work items of the flows with the tag `form: alarm`, each with its device, who handles it, and its picture.

use super::cameras;
use crate::api::access::{muster, titles};
use crate::api::flows::versions;
use crate::api::pagination;
use crate::api::sight::Sight;
use crate::api::{App, Routes, propose_and_apply};
use crate::auth::Principal;
use crate::open_alarms::{self, device_of, kind_of, position};
use spalla_api::access::rules::Titled;
use spalla_api::content::Raw;
use spalla_api::devices::alarms::{
    AlarmDetails, AlarmHandled, AlarmStep, HandleAlarm, ListOpenAlarms, OpenAlarm, ShowAlarm, ShowAlarmPicture, severity,
};
use spalla_api::{ApiError, Data, ErrorCode, Page};
use spalla_broker::clock::wall_now;
use spalla_consensus::GroupRef;
use spalla_engine::command::{AlarmAction, WorkItemAction};
use spalla_engine::core::permission::Place;
use spalla_engine::state::work_item::{WorkItem, WorkItemKind};
use spalla_engine::{Command, State};
use spalla_shared::id::{Actor, CredentialId, DeviceId, SiteId, WorkItemId};
use spalla_shared::verb::Verb;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::task::JoinSet;

const COLLEAGUES_MAX: usize = 100;
/// A picture that is read later, for example after a restart, does not show the moment of the alarm.
const PICTURE_DELAY_MAX_MS: u64 = 5_000;
/// Between two searches for new alarms.
const PICTURE_INTERVAL: Duration = Duration::from_millis(250);

pub fn routes() -> Routes {
    Routes::default().serve(list).serve(show).serve(handle).serve(picture)
}

async fn list(app: App, principal: Principal, ListOpenAlarms { site, query }: ListOpenAlarms) -> Result<Page<OpenAlarm>, ApiError> {
    let wanted = query.device.map(DeviceId::from);
    let contact = wanted.as_ref().and_then(|id| app.group.state().read().device_state(id)?.device.contact.clone());
    let (sight, mut found) = (Sight::of(&app, &principal), Vec::new());
    for_each_seen(&app, &sight, |_, own, item| {
        let device = device_of(item);
        if own.as_str() == site && (wanted.is_none() || device.is_some() && (device == wanted || device == contact)) {
            found.push((position(item), item.clone()));
        }
    });
    let total = found.len();
    let (items, next) = pagination::cut(found, query.after.as_deref(), pagination::limit(query.limit))?;
    let site = SiteId::new(site);
    let rows = items.iter().map(|item| row(&app, &sight, &site, item)).collect();
    let without_sites = app.sites_elsewhere(|other| *other == site).into_iter().map(|other| other.name).collect();
    Ok(Page { without_sites, ..pagination::page(&app, rows, total, next) })
}

async fn show(app: App, principal: Principal, ShowAlarm { site, id }: ShowAlarm) -> Result<Data<AlarmDetails>, ApiError> {
    let (site, sight) = (SiteId::new(site), Sight::of(&app, &principal));
    let (_, item) = find(&app, &sight, &site, &id)?;
    let alarm = row(&app, &sight, &site, &item);
    let mut colleagues = Vec::new();
    if alarm.may_answer {
        let mesh = app.group.state().read();
        let recipients = mesh.recipients_of(&item.to, Some(&site));
        let others = recipients.filter(|person| Actor::user(&person.id) != principal.actor && !item.excludes(&person.id));
        colleagues.extend(others.map(|person| titles::person(&mesh, &person.id)));
    }
    colleagues.sort_by_cached_key(|person| person.title.to_lowercase());
    colleagues.truncate(COLLEAGUES_MAX);
    Ok(Data { data: AlarmDetails { alarm, colleagues } })
}

async fn handle(app: App, principal: Principal, HandleAlarm { site, id, body }: HandleAlarm) -> Result<Data<AlarmHandled>, ApiError> {
    let (site, sight) = (SiteId::new(site), Sight::of(&app, &principal));
    let (group, item) = find(&app, &sight, &site, &id)?;
    if !sight.may_answer(&app.group.state().read(), &item, Some(&site)) {
        return Err(ApiError::new(ErrorCode::Forbidden, "only people who may acknowledge this alarm can take, forward or snooze it"));
    }
    let action = WorkItemAction::Alarm(match body {
        AlarmStep::Take => AlarmAction::Take,
        AlarmStep::TakeOver => AlarmAction::TakeOver,
        AlarmStep::Forward { person } => AlarmAction::Forward { person: person.into() },
        AlarmStep::Snooze { minutes } => AlarmAction::Snooze { minutes },
    });
    // A guard can take the same alarm several times.
    let key = format!("{id}/{:032x}", rand::random::<u128>()).into();
    let (receipt, _) = propose_and_apply(&group, Command::WorkItem { id, action, by: principal.actor, key }).await?;
    Ok(Data { data: AlarmHandled { index: receipt.index } })
}

async fn picture(app: App, principal: Principal, ShowAlarmPicture { site, id }: ShowAlarmPicture) -> Result<Raw, ApiError> {
    let (_, item) = find(&app, &Sight::of(&app, &principal), &SiteId::new(site), &id)?;
    // The camera can belong to another building.
    let camera = camera_of(&app.group.state().read(), &item);
    if let Some(camera) = camera {
        principal.require(&app, Verb::Open, &Place::Site(camera.site()))?;
    }
    let picture = take_picture(&app, &item).await;
    cameras::response(picture.ok_or_else(|| ApiError::not_found("this gateway has no picture of the moment of this alarm"))?)
}

/// Reads the picture of each new alarm, whether or not somebody looks at a page. Runs until dropped.
pub async fn take_pictures(app: App) {
    let (mut seen, mut applied, mut reads) = (BTreeSet::new(), Vec::new(), JoinSet::new());
    loop {
        tokio::time::sleep(PICTURE_INTERVAL).await;
        while reads.try_join_next().is_some() {}
        let current: Vec<u64> = app.local_groups().iter().map(|group| group.applied_index()).collect();
        if std::mem::replace(&mut applied, current) == applied {
            continue;
        }
        let (mut open, mut new) = (BTreeSet::new(), Vec::new());
        for_each(&app, |_, _, item| {
            open.insert(item.id.clone());
            new.extend((!seen.contains(&item.id) && is_recent(item)).then(|| item.clone()));
        });
        app.alarm_pictures.keep_only(&open);
        seen = open;
        for item in new {
            let app = app.clone();
            reads.spawn(async move { take_picture(&app, &item).await.is_some() });
        }
    }
}

/// The picture of the beginning of the alarm. The camera is asked once.
async fn take_picture(app: &App, item: &WorkItem) -> Option<spalla_systems::http::Still> {
    let camera = camera_of(&app.group.state().read(), item);
    let picture = if is_recent(item) && camera.is_some() { app.alarm_pictures.reserve(&item.id) } else { app.alarm_pictures.get(&item.id) };
    let read = async { cameras::read(app, &camera.filter(|_| is_recent(item))?).await.ok() };
    picture?.get_or_init(|| read).await.clone()
}

fn is_recent(item: &WorkItem) -> bool {
    wall_now().since(item.created_at) <= PICTURE_DELAY_MAX_MS
}

/// Of the alarms that the caller sees, the newest that no one has taken or snoozed; else the newest. Own ones come before those of others,
/// then those about a danger to life.
pub(in crate::api) fn most_urgent(app: &App, sight: &Sight) -> Option<OpenAlarm> {
    let now = app.group.time_of_day().now;
    let mut urgent = None;
    for_each_seen(app, sight, |state, site, item| {
        let is_waiting = item.claimed_by.is_none() && open_alarms::snoozed_until(item, now).is_none();
        let danger = severity(kind_of(item));
        let may_answer = sight.may_answer(state, item, Some(site));
        // It interrupts only those who can act on it.
        let is_silent = !may_answer && open_alarms::is_duress(&item.data);
        let rank = (is_waiting, may_answer, danger, item.handling.repeated_at.unwrap_or(item.created_at));
        if !is_silent && sight.views(Some(site)) && urgent.as_ref().is_none_or(|(highest, _, _)| rank > *highest) {
            urgent = Some((rank, site.clone(), item.clone()));
        }
    });
    urgent.map(|(_, site, item)| row(app, sight, &site, &item))
}

/// The number of open alarms of each device that has any.
pub(super) fn counts(app: &App, sight: &Sight) -> BTreeMap<DeviceId, usize> {
    let mut counts = BTreeMap::new();
    for_each_seen(app, sight, |_, site, item| {
        if let Some(device) = device_of(item).filter(|device| device.site() == *site) {
            *counts.entry(device).or_default() += 1;
        }
    });
    counts
}

/// The number of alarms of each site that [`Sight::conceals`], as far as this gateway has their groups.
pub(in crate::api) fn concealed_counts(app: &App, sight: &Sight) -> BTreeMap<SiteId, usize> {
    let mut counts = BTreeMap::new();
    for_each(app, |state, site, item| {
        if sight.conceals(state, item) {
            *counts.entry(site.clone()).or_default() += 1;
        }
    });
    counts
}

/// The alarms in the groups of this gateway, each with the state of its group and its site.
fn for_each(app: &App, mut visit: impl FnMut(&State, &SiteId, &WorkItem)) {
    let flows = versions::with_form(app, "alarm");
    for group in app.local_groups() {
        let state = group.state().read();
        for (site, item) in open_alarms::in_state(&state, &flows) {
            visit(&state, &site, item);
        }
    }
}

/// As [`for_each`], without the duress alarms that the caller must not notice.
fn for_each_seen(app: &App, sight: &Sight, mut visit: impl FnMut(&State, &SiteId, &WorkItem)) {
    for_each(app, |state, site, item| {
        if !sight.conceals(state, item) {
            visit(state, site, item);
        }
    });
}

fn find(app: &App, sight: &Sight, site: &SiteId, id: &WorkItemId) -> Result<(GroupRef, WorkItem), ApiError> {
    let mut found = None;
    for_each_seen(app, sight, |state, own, item| {
        if item.id == *id && own == site {
            found = Some((state.group_id().clone(), item.clone()));
        }
    });
    let (group, item) = found.ok_or_else(|| ApiError::not_found("this alarm is not open; somebody may have acknowledged it"))?;
    Ok((app.local_group(&group)?, item))
}

fn camera_of(mesh: &State, item: &WorkItem) -> Option<DeviceId> {
    mesh.camera_of(&device_of(item)?)
}

fn person_of(app: &App, site: &SiteId, item: &WorkItem) -> Option<Titled> {
    // It may be a visitor, or somebody whom a warden has added.
    if let Some(Ok(Some(row))) = item.caller_for_help().map(|person| muster::own_row(app, site, &person.into())) {
        return Some(Titled { id: row.id, title: row.name });
    }
    if let Some(holder) = item.data.get("holder").and_then(|holder| holder.as_str()) {
        return Some(titles::person(&app.group.state().read(), holder));
    }
    let pass = CredentialId::new(item.data.get("credentialId")?.as_str()?);
    let title = app.local_groups().into_iter().find_map(|group| {
        let state = group.state().read();
        state.kept_visit_of_pass(&pass).map(|visit| visit.visitor.name.to_string())
    })?;
    Some(Titled { id: pass.to_string(), title })
}

fn row(app: &App, sight: &Sight, site: &SiteId, item: &WorkItem) -> OpenAlarm {
    let person = person_of(app, site, item);
    let mesh = app.group.state().read();
    let may_answer = sight.may_answer(&mesh, item, Some(site));
    let (WorkItemKind::Approval { question: text, .. } | WorkItemKind::Task { title: text, .. }) = &item.kind;
    let (device, watched_by) = (device_of(item), camera_of(&mesh, item));
    let named = |actor: &Actor| Titled { id: actor.to_string(), title: open_alarms::name_of(&mesh, actor) };
    let picture = app.alarm_pictures.get(&item.id);
    let alarm = item.data.get("alarm").and_then(|alarm| alarm.as_str());
    let profile = device.as_ref().and_then(|id| mesh.profile(&mesh.device(id)?.profile));
    OpenAlarm {
        id: item.id.clone(),
        to: item.to.to_string(),
        may_answer,
        person: person.filter(|_| may_answer || sight.sees_data(Some(site), &Actor::system())),
        at: item.created_at.into(),
        happened_at: open_alarms::happened_at(item).map(Into::into),
        text: text.to_string(),
        alarm: alarm.map(str::to_owned),
        alarm_title: profile.zip(alarm).and_then(|(profile, alarm)| profile.event_title(alarm)).map(ToString::to_string),
        title: device.as_ref().and_then(|id| mesh.device_state(id)).map(|entry| entry.device.title.to_string()),
        door: device.as_ref().and_then(|id| mesh.door_with_contact(id)).map(|door| titles::door(&mesh, &door.id)),
        has_picture: picture.map_or_else(|| watched_by.is_some() && is_recent(item), |picture| !matches!(picture.get(), Some(None))),
        is_pass: item.data.get("credentialId").is_some_and(|pass| !pass.is_null()),
        watched_by,
        device,
        site: site.clone(),
        zone: item.data.get("zone").and_then(|zone| zone.as_i64()),
        repeats: item.handling.repeats,
        repeated_at: item.handling.repeated_at.map(Into::into),
        taken_by: item.claimed_by.as_ref().map(named),
        forwarded_to: item.handling.forwarded_to.as_ref().map(named),
        snoozed_until: open_alarms::snoozed_until(item, app.group.time_of_day().now).map(Into::into),
    }
}
