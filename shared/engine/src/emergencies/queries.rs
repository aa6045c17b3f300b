//! What gateways ask about lockdowns, fire releases and the roll call.
//!
//! ```text
//! site group: marks, passages, visits -- site_roll_call --.
//! mesh group: passages, visits, people -------------------+-- roll_call_list --> one entry for each person
//! ```
//! `offset` is from the log of the site to that of the mesh group.

use super::people_inside::Known;
use super::roll_call::{self, Entry};
use super::warning::{Warning, left_since_alarm};
use crate::core::log_offset::LogOffset;
use crate::doors::modes::mesh_copy;
use crate::state::State;
use crate::state::door_mode::{DoorMode, Lockdowns};
use crate::state::muster::{EvacuationMessage, MarkState, RollCall, SentLinks};
use spalla_shared::id::{AreaName, PersonId, SiteId};
use spalla_shared::time::Timestamp;
use std::collections::{BTreeMap, BTreeSet};

/// What the group of a site contributes to its roll call.
pub struct SiteRollCall {
    site: SiteId,
    roll_call: RollCall,
    known: Known,
    released_since: Option<Timestamp>,
    /// The start of the oldest emergency with a roll call.
    asked_since: Option<Timestamp>,
    /// `None`: the whole building.
    part: Option<Part>,
}

/// The areas to which the plans in force limit the roll call.
struct Part {
    areas: Vec<AreaName>,
    /// Who was in them at the alarm.
    present: BTreeSet<PersonId>,
}

impl Part {
    /// Only somebody whom a door has seen elsewhere is left out.
    fn includes(&self, mesh: &State, entry: &Entry) -> bool {
        let is_elsewhere = entry.device.as_ref().is_some_and(|device| !mesh.is_door_of_areas(device, &self.areas));
        !is_elsewhere || entry.mark.is_some() || self.present.contains(&entry.person)
    }
}

/// The roll call of a site, from both groups.
pub struct RollCallList {
    /// In the order of the ids.
    pub entries: Vec<Entry>,
    /// The number of people in the building who are left out, because the roll call is that of some areas.
    pub elsewhere: usize,
    pub started_at: Option<Timestamp>,
    /// `None` if that was before the fire release that is in force.
    pub last_finished_at: Option<Timestamp>,
    pub is_drill: bool,
    pub links: Option<SentLinks>,
    /// The evacuation message about this emergency.
    pub message: Option<EvacuationMessage>,
    /// There is an emergency, and no message about it has reached anybody.
    pub is_message_missing: bool,
    /// Whom the message has not reached, by id.
    pub missed: BTreeMap<PersonId, Missed>,
}

pub struct Missed {
    pub name: String,
    /// A code, such as `no-address`.
    pub reason: &'static str,
}

/// Questions to the group of a site.
impl State {
    pub fn site_roll_call(&self, site: &SiteId) -> SiteRollCall {
        let releases = self.door_modes.orders.iter().filter(|order| order.mode == DoorMode::Released);
        let plans = self.emergencies.running.iter().filter(|running| running.plan.roll_call.is_some() && !running.follows_lockdown());
        let released_since = releases.map(|order| order.since).chain(plans.map(|running| running.since)).min();
        let part = self.part_with_roll_call();
        let asking = self.emergencies().into_iter().filter(|emergency| emergency.has_roll_call);
        let asked_since = asking.map(|emergency| emergency.since).min();
        let known = Known::of(self, site);
        SiteRollCall { site: site.clone(), roll_call: self.roll_call.clone(), known, released_since, asked_since, part }
    }

    /// `None` unless every roll call that is asked for is limited to areas.
    fn part_with_roll_call(&self) -> Option<Part> {
        let mut areas = Vec::new();
        for emergency in self.emergencies().into_iter().filter(|emergency| emergency.has_roll_call) {
            if emergency.roll_call_areas.is_empty() {
                return None;
            }
            areas.extend(emergency.roll_call_areas);
        }
        let present = self.emergencies.running.iter().flat_map(|running| running.present.iter().cloned()).collect();
        (!areas.is_empty()).then_some(Part { areas, present })
    }

    /// Only what is about one person, for [`Self::roll_call_entry`]. Thousands ask for their entry at once.
    pub fn site_roll_call_of(&self, site: &SiteId, person: &PersonId) -> SiteRollCall {
        let marks = self.roll_call.marks.get(person).map(|mark| (person.clone(), mark.clone())).into_iter().collect();
        let roll_call = RollCall { marks, ..RollCall::default() };
        let known = Known::of_person(self, site, person);
        SiteRollCall { site: site.clone(), roll_call, known, released_since: None, asked_since: None, part: None }
    }

    /// The number of people who are marked as missing or as needing help.
    pub fn count_sought_people(&self) -> usize {
        self.roll_call.sought()
    }

    pub fn count_people_needing_help(&self) -> usize {
        self.roll_call.count(MarkState::NeedsHelp)
    }

    /// When the links of the roll call were last sent. `None`: it is over, or none were sent.
    pub fn roll_call_links_sent_at(&self) -> Option<Timestamp> {
        Some(self.roll_call.links?.at)
    }

    pub fn is_drill(&self) -> bool {
        self.roll_call.drill_since.is_some()
    }

    /// Whether a fire alarm at `now` belongs to a drill.
    pub fn expects_drill_alarm(&self, now: Timestamp) -> bool {
        self.roll_call.expects_alarm(now)
    }

    pub fn roll_call_finished_at(&self) -> Option<Timestamp> {
        self.roll_call.last_finished_at
    }

    /// Finishing a roll call ends its links only once their emergency is over: until then, somebody may still need help.
    pub fn is_roll_call_link_current(&self, sent_at: Timestamp) -> bool {
        self.roll_call.last_finished_at < Some(sent_at) || self.emergencies().iter().any(|emergency| emergency.since <= sent_at)
    }

    pub fn has_fire_release(&self, site: &SiteId) -> bool {
        self.door_modes.orders.iter().any(|order| order.site == *site && order.is_fire_release())
    }

    /// Whether the whole building is locked down, and not only an area.
    pub fn has_building_lockdown(&self, site: &SiteId) -> bool {
        self.areas_locked_down(site).any(|area| area.is_none())
    }

    /// `None` is the whole building.
    pub fn areas_locked_down<'a>(&'a self, site: &'a SiteId) -> impl Iterator<Item = Option<&'a str>> {
        let orders = self.door_modes.orders.iter().filter(move |order| order.site == *site && order.mode == DoorMode::LockedDown);
        orders.map(|order| order.area.as_deref())
    }
}

/// Questions to the mesh group.
impl State {
    /// `now`: in the log of the site.
    pub fn roll_call_list(&self, of_site: SiteRollCall, now: Timestamp, offset: LogOffset) -> RollCallList {
        let SiteRollCall { site, roll_call, known, released_since, asked_since, part } = of_site;
        let mut known = Known::of(self, &site).merge(known, offset);
        if let Some(since) = asked_since {
            known.add_unrecorded_staff(self, &site, since);
        }
        let warning = Warning::of(self, &roll_call, &site, released_since, now, offset);
        let missed = warning.missed(self, &known, &site).into_iter().map(|(person, reason)| {
            let name = roll_call::name_of(self, &person, known.visits.get(&person).map(AsRef::as_ref), None);
            (person, Missed { name, reason })
        });
        let left = left_since_alarm(self, &known, &site, released_since, offset);
        let all = roll_call::list_entries(self, &site, &roll_call, &known, &left).into_iter();
        let (entries, elsewhere): (Vec<Entry>, Vec<Entry>) =
            all.partition(|entry| part.as_ref().is_none_or(|part| part.includes(self, entry)));
        let mut missed: BTreeMap<PersonId, Missed> = missed.collect();
        for entry in &elsewhere {
            missed.remove(&entry.person);
        }
        RollCallList {
            entries,
            elsewhere: elsewhere.iter().filter(|entry| !entry.has_left).count(),
            started_at: roll_call.started_at,
            last_finished_at: roll_call.last_finished_at.filter(|at| Some(*at) >= released_since),
            is_drill: roll_call.drill_since.is_some(),
            links: roll_call.links,
            message: warning.message.cloned(),
            is_message_missing: warning.is_missing,
            missed,
        }
    }

    /// The entry of one person, also if they have left. `None`: nothing is known about them, as after their erasure.
    pub fn roll_call_entry(&self, of_site: SiteRollCall, person: &PersonId, offset: LogOffset) -> Option<Entry> {
        let SiteRollCall { site, roll_call, known, .. } = of_site;
        let known = Known::of_person(self, &site, person).merge(known, offset);
        if roll_call.marks.is_empty() && known.seen.is_empty() && known.visits.is_empty() && !self.has_person(person) {
            return None;
        }
        roll_call::list_entries(self, &site, &roll_call, &known, &BTreeSet::from([person.clone()])).into_iter().next()
    }

    /// Everybody who may be at the site as far as this group knows, without marks.
    pub fn people_at(&self, site: &SiteId) -> Vec<Entry> {
        roll_call::list_entries(self, site, &RollCall::default(), &Known::of(self, site), &BTreeSet::new())
    }

    /// Whether the newest evacuation message of the site was that of a drill.
    pub fn was_last_message_a_drill(&self, site: &SiteId) -> bool {
        self.roll_call.messages.get(site).is_some_and(|message| message.is_drill)
    }

    pub fn lockdowns_reported_by(&self, site: &SiteId) -> Option<&Lockdowns> {
        self.site_lockdowns.get(site)
    }

    /// The sites that have reported a lockdown of the whole building.
    pub fn sites_reporting_lockdown(&self) -> impl Iterator<Item = &SiteId> {
        self.site_lockdowns.keys().filter(|site| mesh_copy::is_building_locked_down(self, site))
    }
}
