//! What gateways ask about emergency plans and the emergencies that are in force.

use super::{doors, inputs};
use crate::doors::modes::DoorMode;
use crate::doors::modes::summary::{self, DoorSummary};
use crate::emergencies::evacuation::evacuations;
use crate::state::State;
use crate::state::door_mode::ModeOrder;
use crate::state::emergency::{Emergency, Purpose, RunningPlan};
use spalla_shared::event::{DEVICE_EVENTS, Event};
use spalla_shared::id::{AreaName, DeviceId, PersonId, SiteId};
use spalla_shared::resource::EmergencyPlan;
use spalla_shared::resource::emergency_plan::DoorAction;
use spalla_shared::time::Timestamp;
use std::collections::BTreeSet;
use std::sync::Arc;

/// The declared plans. The group of a site has only its own.
impl State {
    pub fn plan_at(&self, site: &SiteId, name: &str) -> Option<&Arc<EmergencyPlan>> {
        let for_all = || self.emergency_plans.get(name).filter(|plan| plan.site().is_none());
        self.emergency_plans.get(format!("{site}/{name}").as_str()).or_else(for_all)
    }

    /// In the order of their short names.
    pub fn plans_at(&self, site: &SiteId) -> Vec<&Arc<EmergencyPlan>> {
        let is_of_site = |plan: &&Arc<EmergencyPlan>| plan.site().is_none_or(|own| own == *site);
        let names: BTreeSet<&str> = self.emergency_plans.values().filter(is_of_site).map(|plan| plan.short_name()).collect();
        names.into_iter().filter_map(|name| self.plan_at(site, name)).collect()
    }

    /// Each door of the building, and what the plan does with it.
    pub fn preview_plan(&self, plan: &EmergencyPlan, site: &SiteId) -> Vec<(DoorSummary, DoorAction)> {
        let with_action = |door: DoorSummary| {
            let action = doors::action_at(self, plan, &door.id);
            (door, action)
        };
        summary::doors(self, site).map(with_action).collect()
    }

    /// The plans that the event of a device starts, each with the building in which it acts.
    pub fn plans_started_by(&self, event: &Event) -> Vec<(SiteId, Arc<EmergencyPlan>)> {
        let Some(name) = event.kind.strip_prefix(DEVICE_EVENTS) else { return Vec::new() };
        let naming = self.emergency_plans.values().filter(|plan| plan.started_by.iter().any(|trigger| trigger.matches(event)));
        let mut started: Vec<(SiteId, Arc<EmergencyPlan>)> = naming.filter_map(|plan| Some((plan.site()?, plan.clone()))).collect();
        if name == EmergencyPlan::FIRE_EVENT
            && let Some(site) = event.source_device().map(|device| device.site())
            && !started.iter().any(|(other, plan)| *other == site && plan.fire)
        {
            let general = self.plans_at(&site).into_iter().filter(|plan| plan.takes_every_fire(&site));
            started.extend(general.map(|plan| (site.clone(), plan.clone())));
        }
        started.retain(|(site, _)| self.group.site().is_none_or(|own| own == *site));
        started
    }

    pub(crate) fn plans_need_event(&self, event: &Event) -> bool {
        !self.plans_started_by(event).is_empty()
    }
}

/// The emergencies in force.
impl State {
    /// In the group of a site: its own. In the mesh group: what the buildings have reported, and what it runs itself. Fires come first, and
    /// drills last.
    pub fn emergencies(&self) -> Vec<Emergency> {
        let mut all = if self.group.site().is_some() { self.own_emergencies() } else { self.emergencies_of_buildings() };
        all.sort_by_key(|emergency| (emergency.is_drill, !emergency.is_fire, emergency.since));
        all
    }

    /// Whether a flow of this group, the mesh group, runs the emergency.
    pub fn is_evacuation_by_flow(&self, emergency: &Emergency) -> bool {
        emergency.is_fire && emergency.plan.is_none() && evacuations(self).contains_key(&emergency.site)
    }

    /// Whether this group, the mesh group, runs an emergency in the building, of which the group of that building may know nothing.
    pub fn runs_emergency_for(&self, site: &SiteId) -> bool {
        self.emergencies.running.iter().any(|running| running.site == *site) || evacuations(self).contains_key(site)
    }

    /// The plan that this group runs under its short name. Of the lockdowns of several areas, the oldest.
    pub fn running_plan(&self, site: &SiteId, name: &str) -> Option<&RunningPlan> {
        self.emergencies.find(site, name)
    }

    /// Whether people have ended the plan in the group of this site since the alarm.
    pub(crate) fn has_plan_ended_since(&self, name: &str, alarm_at: Timestamp) -> bool {
        self.emergencies.ended_at.get(name).is_some_and(|ended_at| alarm_at <= *ended_at)
    }

    /// Whether the device, which somebody has passed last, belongs to a door of these areas.
    pub fn is_door_of_areas(&self, device: &DeviceId, areas: &[AreaName]) -> bool {
        let door = self.door_opened_by(device).unwrap_or(device);
        areas.iter().filter_map(|name| self.areas.get(name)).any(|area| area.doors.contains(door))
    }

    /// Who is in the building, and has last passed a door of these areas.
    pub(super) fn people_in_areas(&self, site: &SiteId, areas: &[AreaName]) -> BTreeSet<PersonId> {
        let inside = self.presence.iter().filter(|(_, seen)| seen.inside && seen.site == *site);
        inside.filter(|(_, seen)| self.is_door_of_areas(&seen.device, areas)).map(|(person, _)| person.clone()).collect()
    }

    fn own_emergencies(&self) -> Vec<Emergency> {
        let mut all: Vec<Emergency> = self.emergencies.running.iter().map(|running| of_plan(self, running)).collect();
        for order in self.door_modes.orders.iter().filter(|order| order.plan.is_none()) {
            let new = Emergency { is_drill: self.is_drill(), ..of_order(order) };
            let is_of_orders = |known: &Emergency| known.plan.as_deref().is_none_or(|name| name == EmergencyPlan::LOCKDOWN);
            if !all.iter().any(|known| is_of_orders(known) && known.is_fire == new.is_fire && known.area == new.area) {
                all.push(new);
            }
        }
        all
    }

    fn emergencies_of_buildings(&self) -> Vec<Emergency> {
        let mut all: Vec<Emergency> = self.emergencies.reported.values().flatten().cloned().collect();
        for (site, lockdowns) in self.site_lockdowns.iter().filter(|(site, _)| !self.emergencies.reported.contains_key(*site)) {
            for lockdown in &lockdowns.in_force {
                let area = lockdown.area.clone();
                all.push(Emergency { area, locks: true, ..Emergency::new(site.clone(), lockdown.since) });
            }
        }
        // A building that was closed could never report the end.
        let open: BTreeSet<&SiteId> = self.nodes.values().map(|node| &node.site).chain(self.sites_awaiting_gateway()).collect();
        all.retain(|emergency| open.contains(&emergency.site));
        for running in self.emergencies.running.iter().filter(|running| running.plan.fire) {
            let is_reported = |known: &Emergency| known.site == running.site && known.plan.as_deref() == Some(running.plan.short_name());
            let is_announced = running.stand_in.as_ref().is_some_and(|stand_in| stand_in.is_announced);
            if is_announced {
                all.retain(|known| !is_reported(known));
                all.push(of_plan(self, running));
            }
        }
        for (site, since) in evacuations(self) {
            if !all.iter().any(|known| known.site == site && known.is_fire && known.plan.is_none()) {
                all.push(Emergency { is_fire: true, releases: true, has_roll_call: true, ..Emergency::new(site, since) });
            }
        }
        all
    }
}

fn of_plan(state: &State, running: &RunningPlan) -> Emergency {
    let plan = &running.plan;
    Emergency {
        site: running.site.clone(),
        plan: Some(plan.short_name().into()),
        title: Some(plan.shown_title().into()),
        area: running.area.clone(),
        is_fire: plan.fire,
        is_drill: running.purpose != Purpose::Real,
        locks: plan.does(DoorAction::Lock),
        releases: plan.does(DoorAction::Release),
        since: running.since,
        by: Some(running.by.clone()),
        reason: running.reason.clone(),
        instruction: plan.instruction.clone(),
        has_roll_call: running.has_roll_call(),
        roll_call_areas: running.roll_call_areas(),
        muster_point: plan.roll_call.as_ref().and_then(|roll_call| roll_call.muster_point.clone()),
        all_clear: running.all_clear.clone(),
        inputs_in_alarm: inputs::in_alarm(state, running),
        is_after_fire: running.is_after_fire(),
        is_stand_in: running.stand_in.is_some(),
    }
}

fn of_order(order: &ModeOrder) -> Emergency {
    let is_fire = order.mode == DoorMode::Released;
    Emergency {
        area: order.area.clone(),
        is_fire,
        locks: !is_fire,
        releases: is_fire,
        by: Some(order.by.clone()),
        reason: order.reason.clone(),
        has_roll_call: is_fire,
        ..Emergency::new(order.site.clone(), order.since)
    }
}
