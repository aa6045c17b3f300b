//! The copy of emergencies, in both directions: a building takes over the alarms that the mesh group keeps for it, and reports what is in
//! force. After a loss of its data, it starts again what it has reported and not ended.

use super::plan::{Groups, Plan, Proposal, Replica};
use super::table::Side;
use crate::command::EmergencyCommand;
use crate::state::emergency::{Emergency, Purpose, RunningPlan};
use crate::{Command, State};
use spalla_shared::id::{Actor, SiteId};
use spalla_shared::resource::EmergencyPlan;
use spalla_shared::time::Timestamp;

pub(super) fn plan(groups: &Groups<impl Replica>) -> Plan {
    let has_plans = |state: &State| state.rules().has_emergency_plans();
    if !groups.mesh.read(has_plans) || !groups.site.read(has_plans) {
        return Plan::default();
    }
    let site_id = &groups.site_id;
    let (waiting, reported) = groups.mesh.read(|mesh| {
        let waiting: Vec<RunningPlan> = mesh.emergencies.running.iter().filter(|running| running.site == *site_id).cloned().collect();
        (waiting, mesh.emergencies.reported.get(site_id).cloned().unwrap_or_default())
    });
    let lead_ms = groups.site.now().millis() - groups.mesh.now().millis();
    let proposals = groups.site.read(|site| {
        let mut proposals: Vec<Proposal> = reported.iter().filter_map(|emergency| restart_if_lost(site, emergency)).collect();
        let in_force: Vec<Emergency> = site.emergencies().into_iter().map(without_people).collect();
        if proposals.is_empty() && in_force != reported {
            proposals.push(propose(Side::Mesh, EmergencyCommand::Report { site: site_id.clone(), in_force }));
        }
        for running in &waiting {
            // The mesh group can get an alarm seconds after the building, which may have given the all-clear meanwhile.
            let received_at = running.stand_in.as_ref().and_then(|stand_in| site.event_taken_at(&stand_in.alarm_key));
            let alarm_at = received_at.unwrap_or(Timestamp(running.alarm_at.millis() + lead_ms));
            proposals.extend(take_over(site, site_id, running, alarm_at));
        }
        proposals
    });
    Plan { proposals, ..Plan::default() }
}

/// `alarm_at`: in the log of the site. Nothing while the site lacks the plan.
fn take_over(site: &State, site_id: &SiteId, waiting: &RunningPlan, alarm_at: Timestamp) -> Vec<Proposal> {
    let name = waiting.plan.short_name();
    if site.plan_at(site_id, name).is_none() {
        return Vec::new();
    }
    let is_in_force = runs(site, site_id, name) || !site.has_plan_ended_since(name, alarm_at);
    vec![
        propose(Side::Site, EmergencyCommand::TakeOver { plan: name.into(), alarm_at, by: waiting.by.clone() }),
        propose(Side::Mesh, EmergencyCommand::HandOver { id: waiting.id.clone(), is_in_force }),
    ]
}

/// A lockdown has a copy of its own.
fn restart_if_lost(site: &State, reported: &Emergency) -> Option<Proposal> {
    let name = reported.plan.as_ref().filter(|name| !reported.is_drill && ***name != *EmergencyPlan::LOCKDOWN)?;
    site.plan_at(&reported.site, name)?;
    if runs(site, &reported.site, name) || site.has_plan_ended_since(name, reported.since) {
        return None;
    }
    Some(propose(Side::Site, EmergencyCommand::TakeOver { plan: name.clone(), alarm_at: reported.since, by: Actor::system() }))
}

fn runs(site: &State, site_id: &SiteId, name: &str) -> bool {
    site.running_plan(site_id, name).is_some_and(|running| running.purpose != Purpose::Drill)
}

fn without_people(emergency: Emergency) -> Emergency {
    Emergency { by: None, reason: None, ..emergency }
}

fn propose(to: Side, command: EmergencyCommand) -> Proposal {
    Proposal::new(to, Command::Emergency(command))
}
