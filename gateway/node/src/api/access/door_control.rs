//! The unlock schedule, the hold and the alarms of a door.

use crate::api::{App, Routes, propose_and_apply};
use crate::auth::Principal;
use spalla_api::access::door_control::{ChangedHold, DoorControl, DoorUnlocking, EndDoorHold, HoldDoor, ShowDoorControl, UnlockObstacle};
use spalla_api::access::rules::Titled;
use spalla_api::{ApiError, Data, Read, Time};
use spalla_engine::command::HoldCommand;
use spalla_engine::core::schedules;
use spalla_engine::doors::control::long_opening_command;
use spalla_engine::doors::door_control::unlocking::{self, HOLD_MINUTES_MAX, Obstacle};
use spalla_engine::doors::interlock::CONTACT_PROPERTY;
use spalla_engine::doors::modes::{self, DoorMode};
use spalla_engine::{Command, State};
use spalla_shared::device::DoorModeName;
use spalla_shared::id::{DeviceId, GroupId};
use spalla_shared::time::Timestamp;

/// Characters of the reason for a hold.
const REASON_LEN_MAX: usize = 500;

pub fn routes() -> Routes {
    Routes::default().serve(show).serve(hold).serve(end_hold)
}

async fn show(app: App, ShowDoorControl { site, name }: ShowDoorControl) -> Result<Read<DoorControl>, ApiError> {
    let door = DeviceId::new(format!("{site}/{name}"));
    let declared = declared(&app.group.state().read(), &door);
    let mut control = declared.ok_or_else(|| ApiError::not_found(format!("there is no door `{door}`; `spalla device list` shows all")))?;
    if let Ok(group) = app.local_group(&GroupId::of_site(&door.site())) {
        let now = group.now();
        control.now = Some(current(&group.state().read(), &door, now));
    }
    Ok(app.read(control))
}

fn declared(mesh: &State, door: &DeviceId) -> Option<DoorControl> {
    let device = mesh.device(door)?;
    let profile = mesh.profile(&device.profile).filter(|profile| profile.can_open())?;
    let titled =
        |id: &str, title: Option<&str>| Titled { id: id.into(), title: title.filter(|title| !title.is_empty()).unwrap_or(id).into() };
    let (unlock, wanted) = (device.unlock.as_ref(), device.alarms.unwrap_or_default());
    let readers = || mesh.all_devices().filter(|reader| reader.opens.as_ref() == Some(door));

    Some(DoorControl {
        door: titled(door.as_str(), Some(&device.title)),
        schedule: unlock.map(|unlock| titled(&unlock.schedule, mesh.schedule(&unlock.schedule).map(|schedule| &*schedule.title))),
        first_person_in: unlock
            .and_then(|unlock| unlock.first_person_in.as_ref())
            .map(|name| titled(name, mesh.access_group(name).map(|group| &*group.title))),
        obstacle: unlocking::obstacle(mesh, door).map(|obstacle| match obstacle {
            Obstacle::Hardware => UnlockObstacle::Hardware,
            Obstacle::Interlock => UnlockObstacle::Interlock,
            Obstacle::Policy => UnlockObstacle::Policy,
            Obstacle::TwoPeople => UnlockObstacle::TwoPeople,
        }),
        needs_continuous_current: device.in_mode(profile, DoorModeName::Unlocked).needs_continuous_current,
        has_contact: device.contact.is_some() || profile.has_property(CONTACT_PROPERTY),
        reports_exits: mesh.reports_exits(door),
        is_inner: device.inner,
        alarm_when_forced: wanted.forced,
        held_after_seconds: wanted.held_after_seconds,
        demands: device.demands.clone(),
        demand_schedules: device
            .demands
            .schedules()
            .map(|name| titled(name, mesh.schedule(name).map(|schedule| &*schedule.title)))
            .collect(),
        has_reader: device.connection.is_none() && readers().next().is_some(),
        readers_with_pin: readers()
            .filter(|reader| reader.requires_pin)
            .map(|reader| titled(reader.id.as_str(), Some(&reader.title)))
            .collect(),
        can_open_longer: long_opening_command(profile).is_some(),
        longer_opening_for: device.longer_opening_for.as_ref().map(|name| titled(name, mesh.access_group(name).map(|group| &*group.title))),
        now: None,
    })
}

fn current(site: &State, door: &DeviceId, now: Timestamp) -> DoorUnlocking {
    let known = site.unlocking_of(door);
    let lasting = |until: Option<Timestamp>| until.filter(|until| now < *until).map(|until| Time(site.time_of_day_at(until)));
    let scheduled_until = known.and_then(|known| lasting(known.scheduled_until));
    let unlock = site.device(door).and_then(|device| device.unlock.as_ref()).filter(|unlock| unlock.first_person_in.is_some());
    let is_on = unlock.is_some_and(|unlock| schedules::is_on(site, &unlock.schedule, &door.site(), site.time_of_day_at(now)));
    DoorUnlocking {
        awaits_first_person: known.is_some() && is_on && scheduled_until.is_none(),
        scheduled_until,
        held_until: known.and_then(|known| lasting(known.held_until)),
        is_locked_down: modes::wanted(site, door, now) == DoorMode::LockedDown,
    }
}

async fn hold(app: App, principal: Principal, HoldDoor { site, name, body }: HoldDoor) -> Result<Data<ChangedHold>, ApiError> {
    if !(1..=HOLD_MINUTES_MAX).contains(&body.minutes) {
        return Err(ApiError::invalid(format!("`minutes` must be 1 to {HOLD_MINUTES_MAX}; for longer, give the door an unlock schedule")));
    }
    let reason = body.reason.trim();
    if reason.is_empty() || reason.chars().count() > REASON_LEN_MAX || reason.contains(char::is_control) {
        return Err(ApiError::invalid(format!(
            "`reason` must be one line of 1 to {REASON_LEN_MAX} characters; say why the door is held open"
        )));
    }
    let door = DeviceId::new(format!("{site}/{name}"));
    let until = app.local_group(&GroupId::of_site(&door.site()))?.now().plus(u64::from(body.minutes) * 60_000);
    let index = commit(&app, &door, HoldCommand::Start { door: door.clone(), until, reason: reason.into(), by: principal.actor }).await?;
    Ok(Data { data: ChangedHold { until: Some(Time(until)), index } })
}

async fn end_hold(app: App, principal: Principal, EndDoorHold { site, name }: EndDoorHold) -> Result<Data<ChangedHold>, ApiError> {
    let door = DeviceId::new(format!("{site}/{name}"));
    let index = commit(&app, &door, HoldCommand::End { door: door.clone(), by: principal.actor }).await?;
    Ok(Data { data: ChangedHold { until: None, index } })
}

async fn commit(app: &App, door: &DeviceId, command: HoldCommand) -> Result<u64, ApiError> {
    let group = app.local_group(&GroupId::of_site(&door.site()))?;
    let (receipt, _) = propose_and_apply(&group, Command::Hold(command)).await?;
    Ok(receipt.index)
}
