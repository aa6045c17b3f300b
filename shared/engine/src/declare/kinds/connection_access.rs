//! Refuses what another access control system cannot enforce at its doors. Any kind of resource can cause that, so each deploy is checked.

use super::AfterDeploy;
use crate::doors::rules::policies;
use spalla_shared::connector::{Connection, ConnectionAccess, Connector};
use spalla_shared::id::DeviceId;
use spalla_shared::resource::policy::{PolicyAction, PolicyMode};
use spalla_shared::resource::{Area, Device, PassbackRule, Policy};
use spalla_shared::unicode::Letter;
use std::collections::BTreeMap;
use std::sync::Arc;

type Doors<'a> = BTreeMap<&'a DeviceId, &'a Device>;

/// The error has the name of a connection, and the reason.
pub(super) fn check(after: &AfterDeploy) -> Result<(), (Arc<str>, String)> {
    let mut systems: BTreeMap<&str, Doors> = BTreeMap::new();
    for device in after.all::<Device>() {
        if let Some(connection) = &device.connection {
            systems.entry(connection).or_default().insert(&device.id, device);
        }
    }
    after.all::<Connection>().try_for_each(|connection| {
        let (name, doors) = (&connection.name, systems.remove(&*connection.name).unwrap_or_default());
        check_doors(after, &doors)
            .and_then(|()| connection.access.as_ref().map_or(Ok(()), |access| check_access(after, connection, access, &doors)))
            .map_err(|reason| (name.clone(), format!("connection {name}: {reason}")))
    })
}

fn check_doors(after: &AfterDeploy, doors: &Doors) -> Result<(), String> {
    if let Some(door) = doors.values().find(|door| door.requires_pin) {
        return Err(format!("its system decides about `{}`, and gets no PINs of people; remove `requires_pin`", door.id));
    }
    if let Some(door) = doors.values().find(|door| !door.demands.is_empty()) {
        return Err(format!("its system decides about `{}`, so Spalla cannot enforce `demands`; set them up in that system", door.id));
    }
    for area in after.all::<Area>() {
        let rule = match area.anti_passback {
            _ if area.interlock => "interlock",
            Some(passback) if passback.rule == PassbackRule::Hard => "hard anti-passback",
            _ => continue,
        };
        if let Some(door) = area.doors.iter().find(|door| doors.contains_key(door)) {
            return Err(format!(
                "its system decides about `{door}`, so Spalla cannot enforce the {rule} of area `{}`; set it up in that system instead",
                area.name
            ));
        }
    }
    Ok(())
}

fn check_access(after: &AfterDeploy, connection: &Connection, access: &ConnectionAccess, doors: &Doors) -> Result<(), String> {
    let Some(limits) = after.get::<Connector>(&connection.connector).and_then(Connector::access_capabilities) else {
        return Err(format!("connector `{}` cannot write people and cards; remove `access`", connection.connector));
    };
    if access.ids.from == 0 || access.ids.to < access.ids.from || limits.id_max < access.ids.to {
        return Err(format!("`access.ids` must be a range between 1 and {}, with `from` not above `to`", limits.id_max));
    }
    if let Some((first, last)) = doors.keys().next().zip(doors.keys().next_back()).filter(|(first, last)| first.site() != last.site()) {
        return Err(format!("`{first}` and `{last}` are in different buildings; declare a connection for each building"));
    }
    let overlaps = |other: &&Connection| {
        let is_same =
            other.name != connection.name && (&other.connector, &other.parameters) == (&connection.connector, &connection.parameters);
        is_same && other.access.as_ref().is_some_and(|other| other.ids.from <= access.ids.to && access.ids.from <= other.ids.to)
    };
    if let Some(other) = after.all::<Connection>().find(overlaps) {
        return Err(format!("`{}` writes some of the same ids to the same system; choose other `access.ids`", other.name));
    }
    let has_door = |place: &str| {
        doors.contains_key(&DeviceId::new(place))
            || after.get::<Area>(place).is_some_and(|area| area.doors.iter().any(|door| doors.contains_key(door)))
    };
    if let Some(place) = access.levels.keys().find(|place| !has_door(place)) {
        return Err(format!(
            "`access.levels` names `{place}`, which is neither a door of this connection nor an area with one; correct or remove it"
        ));
    }
    for (place, level) in access.levels.iter().filter(|_| limits.door_levels) {
        let area = after.get::<Area>(place);
        for door in doors.values().filter(|door| door.id.as_str() == &**place || area.is_some_and(|area| area.doors.contains(&door.id))) {
            if let Some((_, own)) = door.system_door().filter(|(_, own)| *own != level) {
                return Err(format!(
                    "in this system, a level is the number of one door; give `{}` the level {own}, not {level}. To renumber a door, empty its level first",
                    door.id
                ));
            }
        }
    }
    for policy in after.all::<Policy>().filter(|policy| reads_clock_at_doors(policy)) {
        let is_selected = |door: &&&DeviceId| {
            policies::selects(&policy.applies_to, door, after.all::<Area>().filter(|area| area.doors.contains(door)).map(|area| &area.name))
        };
        if let Some(door) = doors.keys().find(is_selected) {
            return Err(format!(
                "policy `{}` reads `.local` at each passage, which the system of `{door}` cannot do; use `quiet_hours` or a schedule",
                policy.name
            ));
        }
    }
    Ok(())
}

/// When the result of such an expression changes cannot be known in advance.
fn reads_clock_at_doors(policy: &Policy) -> bool {
    let scope = &policy.applies_to;
    let mut words = scope.when.iter().chain(&policy.require.condition).flat_map(|text| text.split(|sign: char| !sign.is_letter_or_digit()));
    policy.mode == PolicyMode::Enforce
        && scope.actions.contains(&PolicyAction::Grant)
        && scope.flows.is_empty()
        && words.any(|word| word == "local")
}
