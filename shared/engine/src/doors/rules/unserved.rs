//! Names the rules that no device of their doors can serve. These are warnings, because the device can be declared later.

use crate::state::State;
use spalla_shared::device::{ADMITTED, PASSED, Profile};
use spalla_shared::id::{AreaName, DeviceId};
use spalla_shared::resource::{AccessRule, Area, Device, Direction, PassbackRule, Resource, Variant};
use std::collections::{BTreeMap, BTreeSet};

/// Doors that one finding lists.
const NAMED_DOORS_MAX: usize = 5;

/// One line for each rule in `resources`, and for each area whose doors or readers they declare.
pub fn find_rules(state: &State, resources: &[Resource]) -> Vec<String> {
    let is_about_doors = |resource: &Resource| matches!(resource, Resource::Device(_) | Resource::Area(_) | Resource::AccessRule(_));
    if !resources.iter().any(is_about_doors) {
        return Vec::new();
    }
    let equipment = Equipment::after(state, resources);
    let devices = || resources.iter().filter_map(Device::of);
    let changed_doors: BTreeSet<&DeviceId> = devices().map(|device| device.opens.as_ref().unwrap_or(&device.id)).collect();
    let declared_areas: BTreeSet<&AreaName> = resources.iter().filter_map(Area::of).map(|area| &area.name).collect();
    let mut findings = Vec::new();
    for area in equipment.areas.values() {
        if declared_areas.contains(&area.name) || area.doors.iter().any(|door| changed_doors.contains(door)) {
            findings.extend(equipment.check_passback(area));
        }
    }
    findings.extend(resources.iter().filter_map(AccessRule::of).filter_map(|rule| equipment.check_access_rule(rule)));
    findings.extend(devices().filter_map(|device| equipment.check_door(device)));
    findings
}

/// What is declared once the resources are applied.
struct Equipment<'a> {
    devices: BTreeMap<&'a DeviceId, &'a Device>,
    profiles: BTreeMap<&'a str, &'a Profile>,
    areas: BTreeMap<&'a AreaName, &'a Area>,
    /// By door.
    readers: BTreeMap<&'a DeviceId, Vec<&'a Device>>,
}

impl<'a> Equipment<'a> {
    fn after(state: &'a State, resources: &'a [Resource]) -> Self {
        let devices = state.all_devices().chain(resources.iter().filter_map(Device::of));
        let devices: BTreeMap<&DeviceId, &Device> = devices.map(|device| (&device.id, device)).collect();
        let profiles = state.all_profiles().map(|profile| &**profile).chain(resources.iter().filter_map(Profile::of));
        let areas = state.all_areas().chain(resources.iter().filter_map(Area::of));
        let mut readers: BTreeMap<&DeviceId, Vec<&Device>> = BTreeMap::new();
        for reader in devices.values().copied() {
            if let Some(door) = &reader.opens {
                readers.entry(door).or_default().push(reader);
            }
        }
        Self {
            devices,
            profiles: profiles.map(|profile| (&*profile.name, profile)).collect(),
            areas: areas.map(|area| (&area.name, area)).collect(),
            readers,
        }
    }

    fn check_passback(&self, area: &Area) -> Vec<String> {
        let Some(rule) = area.anti_passback else { return Vec::new() };
        let name = &area.name;
        let mut findings = Vec::new();
        let without_readers = || area.doors.iter().filter(|door| !self.has_reader(door));
        if let Some(doors) = list_doors(without_readers().filter(|door| !self.reports_people(door))) {
            findings.push(format!("area {name}: anti-passback cannot tell who passes {doors}; add a reader with `opens`"));
        }
        if rule.rule == PassbackRule::Hard
            && let Some(doors) = list_doors(without_readers().filter(|door| self.reports_people(door)))
        {
            findings.push(format!(
                "area {name}: hard anti-passback cannot deny anybody at {doors}, where no reader asks the gateway; add a reader with \
                 `opens`, or set the rule up in the controller"
            ));
        }
        let is_way_out = |device: &Device| device.direction == Some(Direction::Out);
        let records_exits = |door: &DeviceId| self.reports_people(door) || (self.has_reader(door) && self.devices_of(door).any(is_way_out));
        if area.doors.iter().any(|door| self.has_reader(door)) && !area.doors.iter().any(records_exits) {
            findings.push(format!(
                "area {name}: anti-passback sees no one leave unless a reader reports the direction, so each second entry violates it; \
                 add a reader with `direction: out`"
            ));
        }
        findings
    }

    /// Another access control system gets the rules for its doors.
    fn check_access_rule(&self, rule: &AccessRule) -> Option<String> {
        let of_areas = rule.areas.iter().filter_map(|name| self.areas.get(name)).flat_map(|area| &area.doors);
        let doors: BTreeSet<&DeviceId> = rule.doors.iter().chain(of_areas).collect();
        let is_unserved =
            |door: &&DeviceId| !self.has_reader(door) && self.devices.get(*door).is_some_and(|door| door.connection.is_none());
        let doors = list_doors(doors.into_iter().filter(is_unserved))?;
        Some(format!("access-rule {}: it has no effect at {doors}, where no reader asks the gateway; add a reader with `opens`", rule.name))
    }

    fn check_door(&self, door: &Device) -> Option<String> {
        if !door.demands.is_empty() && !self.has_reader(&door.id) {
            return Some(format!("device {}: `demands` has no effect, because no reader asks the gateway; add one with `opens`", door.id));
        }
        let waits_for_person = door.unlock.as_ref().is_some_and(|unlock| unlock.first_person_in.is_some());
        if !waits_for_person || self.has_reader(&door.id) {
            return None;
        }
        Some(format!("device {}: with `first_person_in` it never unlocks, because no reader admits anybody; add one with `opens`", door.id))
    }

    fn has_reader(&self, door: &DeviceId) -> bool {
        self.readers.contains_key(door)
    }

    /// The door and its readers.
    fn devices_of(&self, door: &DeviceId) -> impl Iterator<Item = &Device> {
        self.devices.get(door).into_iter().chain(self.readers.get(door).into_iter().flatten()).copied()
    }

    /// Whether a device of the door reports by itself who goes through, and in which direction.
    fn reports_people(&self, door: &DeviceId) -> bool {
        let mut profiles = self.devices_of(door).filter_map(|device| self.profiles.get(&*device.profile));
        profiles.any(|profile| profile.declares_event(PASSED) || profile.declares_event(ADMITTED))
    }
}

/// `None` if there are none.
fn list_doors<'a>(mut doors: impl Iterator<Item = &'a DeviceId>) -> Option<String> {
    let named: Vec<String> = doors.by_ref().take(NAMED_DOORS_MAX).map(|door| format!("`{door}`")).collect();
    match doors.count() {
        0 if named.is_empty() => None,
        0 => Some(named.join(", ")),
        more => Some(format!("{} and {more} more", named.join(", "))),
    }
}
