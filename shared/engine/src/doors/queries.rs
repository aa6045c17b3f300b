//! What gateways ask about devices, areas, access rules, blocks and presence.

use super::door_control::alarms;
use super::presence;
use crate::state::block::{Block, Blocks, Revoked};
use crate::state::credential::Grant;
use crate::state::door_control::Unlocking;
use crate::state::door_mode::Switch;
use crate::state::presence::{LastSeen, Passage};
use crate::state::{DeviceState, State};
use spalla_shared::device::Profile;
use spalla_shared::id::{AreaName, DeviceId, GrantId, PersonId, SiteId};
use spalla_shared::resource::{AccessGroup, AccessRule, Area, Device, Direction, HolidayCalendar, Schedule};
use spalla_shared::time::Timestamp;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Devices and their profiles.
impl State {
    /// The declaration of a device.
    pub fn device(&self, id: &DeviceId) -> Option<&Device> {
        self.device_state(id).map(|known| &known.device)
    }

    /// The declaration of a device, with its connection to a gateway.
    pub fn device_state(&self, id: &DeviceId) -> Option<&DeviceState> {
        self.devices.get(id)
    }

    pub fn has_device(&self, id: &DeviceId) -> bool {
        self.devices.contains_key(id)
    }

    /// The declarations of all devices, in the order of their ids.
    pub fn all_devices(&self) -> impl Iterator<Item = &Device> {
        self.device_states().map(|known| &known.device)
    }

    /// All devices with their connections, in the order of their ids.
    pub fn device_states(&self) -> impl Iterator<Item = &DeviceState> {
        self.devices.values()
    }

    pub fn devices_at(&self, site: &SiteId) -> impl Iterator<Item = &DeviceState> + use<'_> {
        // `0` is the character after `/`.
        self.devices.range(DeviceId::of(site, "")..DeviceId::new(format!("{site}0"))).map(|(_, known)| known)
    }

    /// The devices whose id starts with `prefix`.
    pub fn devices_with_prefix<'a>(&'a self, prefix: &'a str) -> impl Iterator<Item = &'a DeviceState> {
        let from_prefix = self.devices.range(DeviceId::new(prefix)..);
        from_prefix.take_while(move |(id, _)| id.as_str().starts_with(prefix)).map(|(_, known)| known)
    }

    /// The devices that connect through `bridge`.
    pub fn devices_behind<'a>(&'a self, bridge: &'a DeviceId) -> impl Iterator<Item = &'a DeviceState> {
        self.device_states().filter(move |known| known.device.bridge.as_ref() == Some(bridge))
    }

    pub fn count_devices(&self) -> usize {
        self.devices.len()
    }

    /// The title of a device, unless it is empty.
    pub fn device_title(&self, id: &DeviceId) -> Option<&str> {
        self.device(id).map(|device| &*device.title).filter(|title| !title.is_empty())
    }

    pub fn profile(&self, name: &str) -> Option<&Arc<Profile>> {
        self.profiles.get(name)
    }

    pub fn has_profile(&self, name: &str) -> bool {
        self.profiles.contains_key(name)
    }

    pub fn all_profiles(&self) -> impl ExactSizeIterator<Item = &Arc<Profile>> {
        self.profiles.values()
    }

    pub fn profile_of(&self, device: &DeviceId) -> Option<&Arc<Profile>> {
        self.profile(&self.device(device)?.profile)
    }

    pub fn is_door(&self, device: &Device) -> bool {
        self.profile(&device.profile).is_some_and(|profile| profile.is_door())
    }

    /// Whether the profile of `device` declares the event.
    pub fn can_report(&self, device: &Device, event: &str) -> bool {
        self.profile(&device.profile).is_some_and(|profile| profile.declares_event(event))
    }

    /// The device itself if it is a door, or else the door whose contact it is.
    pub fn door_with_contact(&self, id: &DeviceId) -> Option<&Device> {
        let device = self.device(id)?;
        if self.is_door(device) {
            return Some(device);
        }
        self.devices_at(&id.site()).map(|known| &known.device).find(|door| door.contact.as_ref() == Some(id))
    }

    /// The door that a reader opens.
    pub fn door_opened_by(&self, reader: &DeviceId) -> Option<&DeviceId> {
        self.device(reader)?.opens.as_ref()
    }

    pub fn has_reader(&self, door: &DeviceId) -> bool {
        self.all_devices().any(|reader| reader.opens.as_ref() == Some(door))
    }

    /// The camera that watches a device, or the door whose contact it is.
    pub fn camera_of(&self, id: &DeviceId) -> Option<DeviceId> {
        self.device(id)?.watched_by.clone().or_else(|| self.door_with_contact(id)?.watched_by.clone())
    }

    /// Whether the door, or a device that opens it, reports that somebody is about to leave.
    pub fn reports_exits(&self, door: &DeviceId) -> bool {
        let nearby = self.all_devices().filter(|other| other.id == *door || other.opens.as_ref() == Some(door));
        nearby.filter_map(|other| alarms::door_with_exit_report(other, self.profile(&other.profile)?)).any(|other| other == door)
    }

    /// Until when a schedule or a person keeps the door unlocked. Only a site group knows that.
    pub fn unlocking_of(&self, door: &DeviceId) -> Option<&Unlocking> {
        self.door_control.unlocking.get(door)
    }

    /// The newest command that has held the door open, or has returned it to normal operation.
    pub fn last_switch_of(&self, door: &DeviceId) -> Option<Switch> {
        self.door_modes.last_switches.get(door).copied()
    }

    /// Whether a door is not in normal operation, or has not returned to it yet.
    pub fn has_doors_in_a_mode(&self) -> bool {
        !self.door_modes.doors.is_empty()
    }

    /// The discovery prefixes of Home Assistant in use, each with the number of devices that were admitted through it.
    pub fn discovery_prefixes(&self) -> BTreeMap<Arc<str>, usize> {
        let prefix_of = |device: &Device| self.profile(&device.profile)?.convention.as_ref()?.home_assistant.clone();
        let mut all = BTreeMap::new();
        for device in self.all_devices() {
            if let Some(prefix) = prefix_of(device) {
                all.entry(prefix).or_insert(0);
            }
            if let Some(prefix) = device.bridge.as_ref().and_then(|bridge| prefix_of(self.device(bridge)?)) {
                *all.entry(prefix).or_insert(0) += 1;
            }
        }
        all
    }
}

/// Areas, and who is where.
impl State {
    pub fn area(&self, name: &str) -> Option<&Area> {
        self.areas.get(name)
    }

    pub fn all_areas(&self) -> impl Iterator<Item = &Area> {
        self.areas.values()
    }

    /// A door or an area as people call it.
    pub fn place_title(&self, place: &str) -> String {
        match self.device(&DeviceId::new(place)) {
            Some(device) if device.title.is_empty() => device.id.name().into(),
            Some(device) => device.title.to_string(),
            None => {
                let area = self.area(place).or_else(|| self.area(&format!("{}{place}", Area::ROOM_PREFIX)));
                area.map_or_else(|| place.strip_prefix(Area::ROOM_PREFIX).unwrap_or(place).into(), Area::shown_title)
            }
        }
    }

    /// Who is or may be inside an area with an anti-passback rule, with their last passage.
    pub fn people_in_area(&self, area: &AreaName) -> impl Iterator<Item = (&PersonId, &Passage)> {
        self.anti_passback.inside(area)
    }

    /// Whether the hard rule of an area only warns at some door, until an operator confirms it. Only the mesh group knows that.
    pub fn awaits_confirmation(&self, area: &Area) -> bool {
        let infers_passages = |reader: &Device| {
            reader.opens.as_ref().is_some_and(|door| area.doors.contains(door) && !presence::reports_passages(self, door, &reader.id))
        };
        let is_unconfirmed = presence::has_hard_rule(area) && !self.anti_passback.confirmed.contains(&area.name);
        self.rules().has_one_passage() && is_unconfirmed && self.all_devices().any(infers_passages)
    }

    pub fn last_passage_of(&self, holder: &str) -> Option<&LastSeen> {
        self.presence.get(holder)
    }

    /// Whether passages at the site may be missing here, because it cannot be reached.
    pub fn lacks_passages_of(&self, site: &SiteId) -> bool {
        self.anti_passback.unreachable_sites.contains(site)
    }

    /// Whether the site records exits, lets no one in unrecorded by a schedule, and its passages are up to date.
    pub fn records_presence(&self, site: &SiteId) -> bool {
        let devices = || self.devices_at(site).map(|known| &known.device);
        let is_ever_unlocked = devices().any(|device| device.unlock.is_some());
        let mut outer = devices().filter(|device| !presence::is_inner(self, device));
        let records_exits = outer.any(|device| device.direction == Some(Direction::Out) || self.can_report(device, "passed"));
        records_exits && !is_ever_unlocked && !self.lacks_passages_of(site)
    }

    /// The beginning of the longest outage among the devices of a site that report passages.
    pub fn doors_offline_since(&self, site: &SiteId) -> Option<Timestamp> {
        let has_event = |device: &Device, name: &str| {
            let profile = self.profile(&device.profile);
            profile.is_some_and(|profile| profile.capabilities.iter().any(|capability| capability.events.contains_key(name)))
        };
        let reports_passages = |device: &Device| device.opens.is_some() || has_event(device, "admitted") || has_event(device, "passed");
        let offline = self.devices_at(site).filter(|known| known.attached.is_none() && reports_passages(&known.device));
        offline.filter_map(|known| Some(known.outage.as_ref()?.since)).min()
    }
}

/// Access rules and grants.
impl State {
    pub fn access_rule(&self, name: &str) -> Option<&AccessRule> {
        self.access_rules.rules.get(name).map(AsRef::as_ref)
    }

    pub fn all_access_rules(&self) -> impl Iterator<Item = &AccessRule> {
        self.access_rules.rules.values().map(AsRef::as_ref)
    }

    pub fn access_group(&self, name: &str) -> Option<&AccessGroup> {
        self.access_rules.groups.get(name)
    }

    pub fn access_group_names(&self) -> impl Iterator<Item = &Arc<str>> {
        self.access_rules.groups.keys()
    }

    pub fn schedule(&self, name: &str) -> Option<&Schedule> {
        self.access_rules.schedules.get(name).map(AsRef::as_ref)
    }

    pub fn schedules_by_name(&self) -> impl Iterator<Item = (&Arc<str>, &Arc<Schedule>)> {
        self.access_rules.schedules.iter()
    }

    pub fn calendars_by_name(&self) -> impl Iterator<Item = (&Arc<str>, &Arc<HolidayCalendar>)> {
        self.access_rules.calendars.iter()
    }

    pub fn holidays_at(&self, site: &SiteId) -> Option<&HolidayCalendar> {
        self.access_rules.calendars.get(self.sites.get(site.as_str())?.calendar()?).map(AsRef::as_ref)
    }

    pub fn grant(&self, id: &GrantId) -> Option<&Grant> {
        self.grants.get(id)
    }

    pub fn all_grants(&self) -> impl Iterator<Item = &Grant> {
        self.grants.values()
    }

    /// The doors that the area of a grant has now, or else those that the grant lists.
    pub fn doors_of_grant<'a>(&'a self, grant: &'a Grant) -> &'a [DeviceId] {
        grant.area.as_ref().and_then(|area| self.area(area)).map_or(&grant.doors, |area| &area.doors)
    }
}

/// Blocks, and which sites have confirmed them.
impl State {
    pub fn block(&self, id: &str) -> Option<&Block> {
        self.blocks.get(id)
    }

    pub fn all_blocks(&self) -> impl ExactSizeIterator<Item = &Block> {
        self.blocks.iter()
    }

    /// Whether this group has the block, or knows that it was lifted.
    pub fn knows_block(&self, id: &str) -> bool {
        self.blocks.knows(id)
    }

    /// The blocks and lifts of this group, to compare them with those of another one without holding two locks.
    pub fn copy_blocks(&self) -> Blocks {
        self.blocks.clone()
    }

    /// The blocks of this group and of `other` that neither has lifted, by id.
    pub fn blocks_merged_with(&self, other: &Blocks) -> BTreeMap<Arc<str>, Block> {
        let is_active = |block: &&Block| !self.blocks.lifted.contains_key(&block.id) && !other.lifted.contains_key(&block.id);
        self.blocks.iter().chain(other.iter()).filter(is_active).map(|block| (block.id.clone(), block.clone())).collect()
    }

    /// The index of the newest entry that set or lifted a block.
    pub fn blocks_changed_index(&self) -> u64 {
        self.blocks.changed_index
    }

    pub fn has_site_confirmed(&self, revoked: &Revoked, site: &SiteId) -> bool {
        self.revocations.is_confirmed(revoked, site)
    }

    /// The index up to which a site must have copied the declarations to know of a revocation.
    pub fn index_of_revocation(&self, revoked: &Revoked) -> u64 {
        self.revocations.index_of(revoked).min(self.declared_index)
    }
}
