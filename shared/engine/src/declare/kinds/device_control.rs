//! Checks the keys `unlock`, `alarms`, `demands` and `longer_opening_for` of a door.

use super::{AfterDeploy, Index, Kind, check_declared};
use crate::doors::control::long_opening_command;
use crate::doors::door_control::{alarms, unlocking};
use crate::doors::interlock::CONTACT_PROPERTY;
use crate::state::State;
use spalla_shared::device::Profile;
use spalla_shared::id::DeviceId;
use spalla_shared::resource::{AccessGroup, Area, Device, DoorAlarms, Policy, ResourceKey, ResourceKind, Schedule};
use std::collections::BTreeSet;

pub(super) fn check(after: &AfterDeploy, device: &Device, profile: &Profile) -> Result<(), String> {
    check_admission(after, device, profile)?;
    if device.unlock.is_none() && device.alarms.is_none() {
        return Ok(());
    }
    if !profile.can_open() {
        return Err("`unlock` and `alarms` are only for doors; set them at the door, not at its reader or contact".into());
    }
    if let Some(unlock) = &device.unlock {
        check_declared::<Schedule>(after, "unlock.schedule", &unlock.schedule)?;
        unlock.first_person_in.iter().try_for_each(|group| check_declared::<AccessGroup>(after, "unlock.first_person_in", group))?;
        // An obstacle that came later keeps the door locked, and must not prevent a new password for it.
        if changes_unlocking(after.state, device)
            && let Some(obstacle) = unlocking::obstacle_among(device, profile, after.all::<Area>(), after.all::<Policy>())
        {
            return Err(format!("the door cannot have an unlock schedule, because {}; remove `unlock`", obstacle.explain()));
        }
    }
    let known = Device::find(after.state, device.id.as_str()).and_then(|known| known.alarms);
    let Some(wanted) = device.alarms.filter(|wanted| *wanted != DoorAlarms::default()) else { return Ok(()) };
    if device.contact.is_none() && !profile.has_property(CONTACT_PROPERTY) {
        return Err("`alarms` needs a contact, but nothing reports whether the door is open; set `contact` of the door".into());
    }
    if wanted.forced && !known.is_some_and(|known| known.forced) && !after.index::<DoorsWithExitReport>().0.contains(&device.id) {
        return Err(
            "`alarms.forced` would raise an alarm whenever somebody leaves, because nothing reports exits; connect an exit button, \
                    or add a reader with `direction: out`"
                .into(),
        );
    }
    Ok(())
}

fn check_admission(after: &AfterDeploy, device: &Device, profile: &Profile) -> Result<(), String> {
    if !device.demands.is_empty() && !profile.can_open() {
        return Err("`demands` is only for doors; set it at the door, not at its reader".into());
    }
    device.demands.schedules().try_for_each(|schedule| check_declared::<Schedule>(after, "demands", schedule))?;
    let Some(group) = &device.longer_opening_for else { return Ok(()) };
    if long_opening_command(profile).is_none() {
        return Err(format!(
            "profile `{}` has no command `unlock-long`, so the device alone decides how long it opens; remove `longer_opening_for`",
            profile.name
        ));
    }
    check_declared::<AccessGroup>(after, "longer_opening_for", group)
}

/// Whether the declaration unlocks the door at other times than before.
pub(super) fn changes_unlocking(state: &State, device: &Device) -> bool {
    device.unlock.is_some() && Device::find(state, device.id.as_str()).is_none_or(|known| known.unlock != device.unlock)
}

pub(super) fn references_to(device: &Device, target: &ResourceKey) -> Vec<String> {
    let (unlock, name) = (device.unlock.as_ref(), &target.name);
    let keys = match target.kind {
        ResourceKind::Schedule => [
            ("unlock", unlock.is_some_and(|unlock| unlock.schedule == *name)),
            ("demands", device.demands.schedules().any(|own| own == name)),
        ],
        ResourceKind::AccessGroup => [
            ("unlock", unlock.is_some_and(|unlock| unlock.first_person_in.as_ref() == Some(name))),
            ("longer_opening_for", device.longer_opening_for.as_ref() == Some(name)),
        ],
        _ => return Vec::new(),
    };
    let naming = keys.into_iter().filter(|(_, is_named)| *is_named);
    naming.map(|(key, _)| format!("device {} names it under `{key}`; change that door first", device.id)).collect()
}

struct DoorsWithExitReport(BTreeSet<DeviceId>);

impl Index for DoorsWithExitReport {
    fn build(after: &AfterDeploy) -> Self {
        let doors =
            after.all::<Device>().filter_map(|device| alarms::door_with_exit_report(device, after.get::<Profile>(&device.profile)?));
        Self(doors.cloned().collect())
    }
}
