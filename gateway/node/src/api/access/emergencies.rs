//! Lists emergency plans and the emergencies in force, and starts and ends them.

use crate::api::flows::{instance_start, work_items};
use crate::api::{App, Routes, propose_to};
use crate::auth::Principal;
use serde_json::json;
use spalla_api::access::emergencies::{
    EmergencyChanged, EmergencyEnd, EmergencyPlanRow, EmergencyRow, EndEmergency, ListEmergencies, ListEmergencyPlans, NewEmergency,
    PlannedDoor, PreviewEmergencyPlan, StartEmergency,
};
use spalla_api::access::rules::Titled;
use spalla_api::flows::GroupQuery;
use spalla_api::flows::instance_start::{LockdownResult, LockdownState, NewInstance, StartInstance};
use spalla_api::flows::work_items::{CompleteWorkItem, WorkItemCompletion};
use spalla_api::{ApiError, Data, Read, Time};
use spalla_consensus::GroupRef;
use spalla_engine::command::EmergencyCommand;
use spalla_engine::core::permission::{self, Place};
use spalla_engine::emergencies::all_clear;
use spalla_engine::state::emergency::{Emergency, Purpose, RunningPlan};
use spalla_engine::{Command, State};
use spalla_shared::id::{AreaName, DeviceId, GroupId, SiteId};
use spalla_shared::resource::emergency_plan::DoorAction;
use spalla_shared::resource::{self, EmergencyPlan, Resource};
use spalla_shared::verb::Verb;
use std::collections::BTreeSet;
use std::time::Duration;

/// How long an answer waits for this gateway to apply the entry.
const APPLY_TIME_MAX: Duration = Duration::from_secs(2);

pub fn routes() -> Routes {
    Routes::default().serve(list).serve(list_plans).serve(preview).serve(start).serve(end)
}

/// The emergencies of all buildings, with times of day. A current replica of a building knows better than the mesh group. Otherwise, an
/// emergency counts that either has.
pub(crate) fn in_force(app: &App) -> Vec<Emergency> {
    let with_times_of_day = |group: &GroupRef| -> Vec<Emergency> {
        let state = group.state().read();
        state.emergencies().into_iter().map(|emergency| Emergency { since: state.time_of_day_at(emergency.since), ..emergency }).collect()
    };
    let mut all = Vec::new();
    let mut current = BTreeSet::new();
    for group in app.local_groups() {
        let Some(site) = group.id().site() else { continue };
        all.extend(with_times_of_day(&group));
        if !app.site_freshness(&group).stale {
            current.insert(site);
        }
    }
    for emergency in with_times_of_day(&app.group) {
        let is_same = |known: &Emergency| {
            known.site == emergency.site
                && known.plan == emergency.plan
                && known.area == emergency.area
                && known.is_fire == emergency.is_fire
        };
        let is_run_by_mesh = emergency.is_stand_in || app.group.state().read().is_evacuation_by_flow(&emergency);
        if emergency.is_stand_in && !current.contains(&emergency.site) {
            all.retain(|known| !is_same(known));
        }
        if !all.iter().any(is_same) && (is_run_by_mesh || !current.contains(&emergency.site)) {
            all.push(emergency);
        }
    }
    all.sort_by_key(|emergency| (emergency.is_drill, !emergency.is_fire, emergency.since));
    all
}

/// `sees_building`: the reader may know who has started it, and why.
pub(crate) fn row(mesh: &State, emergency: Emergency, sees_building: bool) -> EmergencyRow {
    let text = |text: Option<std::sync::Arc<str>>| text.as_deref().map(str::to_owned);
    let (by, reason) = if sees_building { (emergency.by, emergency.reason) } else { (None, None) };
    EmergencyRow {
        site: emergency.site,
        plan: text(emergency.plan),
        title: text(emergency.title),
        area: emergency.area.map(|area| titled_area(mesh, &area)),
        is_fire: emergency.is_fire,
        is_drill: emergency.is_drill,
        locks: emergency.locks,
        releases: emergency.releases,
        since: Time(emergency.since),
        by,
        reason: text(reason),
        instruction: text(emergency.instruction),
        has_roll_call: emergency.has_roll_call,
        roll_call_areas: emergency.roll_call_areas.iter().map(|area| titled_area(mesh, area)).collect(),
        muster_point: text(emergency.muster_point),
        all_clear: emergency.all_clear,
        inputs_in_alarm: emergency.inputs_in_alarm.iter().map(|input| titled_device(mesh, input)).collect(),
        is_stand_in: emergency.is_stand_in,
    }
}

fn titled_area(mesh: &State, name: &AreaName) -> Titled {
    Titled { id: name.to_string(), title: mesh.area(name).map_or_else(|| name.to_string(), |area| area.shown_title()) }
}

fn titled_device(mesh: &State, id: &DeviceId) -> Titled {
    Titled { id: id.to_string(), title: mesh.device_title(id).unwrap_or(id.as_str()).to_owned() }
}

async fn list(app: App, principal: Principal, _: ListEmergencies) -> Result<Read<Vec<EmergencyRow>>, ApiError> {
    let all = in_force(&app);
    let mesh = app.group.state().read();
    let seen = principal.sites(&mesh, Verb::View);
    let to_row = |emergency: Emergency| {
        let sees_building = seen.contains(Some(&emergency.site));
        row(&mesh, emergency, sees_building)
    };
    Ok(app.read(all.into_iter().map(to_row).collect()))
}

async fn list_plans(
    app: App,
    principal: Principal,
    ListEmergencyPlans { site }: ListEmergencyPlans,
) -> Result<Read<Vec<EmergencyPlanRow>>, ApiError> {
    Ok(app.read(plans_of(&app.group.state().read(), &principal, &SiteId::new(site))))
}

/// The plans of the building that the caller may see: `lockdown` first.
pub(crate) fn plans_of(mesh: &State, principal: &Principal, site: &SiteId) -> Vec<EmergencyPlanRow> {
    let sees_building = principal.sites(mesh, Verb::View).contains(Some(site));
    let mut rows = Vec::new();
    for plan in mesh.plans_at(site) {
        let may_start = may_start(mesh, principal, plan, site);
        if !may_start && !sees_building {
            continue;
        }
        let doors = mesh.preview_plan(plan, site);
        let count = |wanted: DoorAction| doors.iter().filter(|(_, action)| *action == wanted).count();
        let acting = plan.doors.iter().filter(|row| row.mode != DoorAction::Leave);
        let areas: Option<Vec<Titled>> = acting.map(|row| row.area.as_ref().map(|area| titled_area(mesh, area))).collect();
        rows.push(EmergencyPlanRow {
            name: plan.short_name().into(),
            resource: plan.name.to_string(),
            title: plan.shown_title(),
            is_fire: plan.fire,
            locked_doors: count(DoorAction::Lock),
            released_doors: count(DoorAction::Release),
            areas: areas.unwrap_or_default(),
            may_start,
        });
    }
    rows.sort_by_key(|row| row.name != EmergencyPlan::LOCKDOWN);
    rows
}

pub(crate) fn may_start(mesh: &State, principal: &Principal, plan: &EmergencyPlan, site: &SiteId) -> bool {
    let place = Place::Site(site.clone());
    is_starter(mesh, principal, plan, site) || verbs_to_start(plan).all(|verb| principal.decide(mesh, verb, &place).is_ok())
}

fn is_starter(mesh: &State, principal: &Principal, plan: &EmergencyPlan, site: &SiteId) -> bool {
    let Some(person) = principal.person().and_then(|person| mesh.person(person)) else { return false };
    plan.starters.iter().any(|role| permission::is_recipient(mesh, person, &format!("role:{role}"), Some(site)))
}

fn verbs_to_start(plan: &EmergencyPlan) -> impl Iterator<Item = Verb> + use<> {
    std::iter::once(Verb::Lockdown).chain(plan.does(DoorAction::Release).then_some(Verb::Open))
}

async fn preview(app: App, PreviewEmergencyPlan { site, body }: PreviewEmergencyPlan) -> Result<Data<Vec<PlannedDoor>>, ApiError> {
    let plan = read_plan(body)?;
    let mut doors = Vec::new();
    for (door, action) in app.group.state().read().preview_plan(&plan, &SiteId::new(site)) {
        let cover = match action {
            DoorAction::Lock => Some(door.lockdown_cover.as_str().into()),
            DoorAction::Release => Some(door.fire_cover.as_str().into()),
            DoorAction::Leave => None,
        };
        doors.push(PlannedDoor {
            id: door.id,
            title: door.title.to_string(),
            mode: action.as_str().into(),
            cover,
            is_offline: door.is_offline,
        });
    }
    Ok(Data { data: doors })
}

fn read_plan(mut document: serde_json::Value) -> Result<EmergencyPlan, ApiError> {
    if let Some(fields) = document.as_object_mut() {
        fields.entry("kind").or_insert_with(|| "emergency-plan".into());
    }
    match resource::read(&document.to_string()).map(|resources| resources.into_iter().next()) {
        Ok(Some(Resource::EmergencyPlan(plan))) => Ok(plan),
        Ok(_) => Err(ApiError::invalid("the body is no emergency plan; send a document of the kind `emergency-plan`")),
        Err(mistakes) => Err(ApiError::invalid(mistakes.iter().map(|mistake| mistake.message.to_string()).collect::<Vec<_>>().join("; "))),
    }
}

async fn start(app: App, principal: Principal, StartEmergency { site, body }: StartEmergency) -> Result<Data<EmergencyChanged>, ApiError> {
    let NewEmergency { plan: name, reason, is_drill, key } = body;
    let site = SiteId::new(site);
    let place = Place::Site(site.clone());
    let plan = app.group.state().read().plan_at(&site, &name).cloned();
    let Some(plan) = plan else {
        principal.require(&app, Verb::Lockdown, &place)?;
        return Err(ApiError::not_found(format!("`{site}` has no emergency plan `{name}`; see `spalla emergency plans {site}`")));
    };
    if !is_starter(&app.group.state().read(), &principal, &plan, &site) {
        verbs_to_start(&plan).try_for_each(|verb| principal.require(&app, verb, &place))?;
    }
    let has_button = principal.decide(&app.group.state().read(), Verb::Lockdown, &place).is_ok();
    if plan.is_lockdown() && !is_drill && has_button {
        return press(app, principal, "lockdown", json!({ "site": site, "reason": reason }), key).await;
    }
    let group = app.local_group(&GroupId::of_site(&site))?;
    // Returns at once, except in the moment after a deploy.
    let mut applied = group.applied();
    drop(tokio::time::timeout(APPLY_TIME_MAX, applied.wait_for(|_| group.state().read().plan_at(&site, &name) == Some(&plan))).await);
    let key = key.unwrap_or_else(|| format!("{:032x}", rand::random::<u128>())).into();
    let command = EmergencyCommand::Start { plan: name.into(), reason: reason.into(), is_drill, by: principal.actor, key };
    let (receipt, _) = propose_to(&group, Command::Emergency(command)).await?;
    await_entry(&group, receipt.index).await;
    Ok(changed(LockdownState::Reached, ""))
}

async fn end(app: App, principal: Principal, EndEmergency { site, plan, body }: EndEmergency) -> Result<Data<EmergencyChanged>, ApiError> {
    let EmergencyEnd { reason, area } = body;
    let site = SiteId::new(site);
    let place = Place::Site(site.clone());
    let Some((group, running)) = find_running(&app, &site, &plan) else {
        principal.require(&app, Verb::Lockdown, &place)?;
        app.local_group(&GroupId::of_site(&site))?;
        return Err(ApiError::not_found(format!("the plan `{plan}` is not in force in `{site}`; see `spalla emergency list`")));
    };
    if running.follows_lockdown() {
        let mut input = json!({ "site": site, "reason": reason });
        if let Some(area) = area.or(running.area.map(|area| area.to_string())) {
            input["area"] = area.into();
        }
        return press(app, principal, "end-lockdown", input, None).await;
    }
    if let Some(item) = &running.all_clear
        && running.purpose != Purpose::Drill
    {
        let body = WorkItemCompletion { choice: Some(all_clear::CHOICE.into()), comment: Some(reason), ..WorkItemCompletion::default() };
        let answered = work_items::complete(app, principal, CompleteWorkItem { id: item.clone(), body }).await?;
        return Ok(if !await_entry(&group, answered.data.index).await {
            changed(LockdownState::Unknown, "this gateway does not have the result yet; see `spalla emergency list`")
        } else if group.state().read().running_plan(&site, &plan).is_some() {
            changed(LockdownState::Waiting, "your vote counts, and the all-clear needs that of another person")
        } else {
            changed(LockdownState::Reached, "")
        });
    }
    let ends_own_drill = running.purpose == Purpose::Drill && running.by == principal.actor;
    if !ends_own_drill {
        principal.require(&app, Verb::Lockdown, &place)?;
    }
    let command = EmergencyCommand::End { plan: plan.into(), reason: reason.into(), by: principal.actor };
    let (receipt, _) = propose_to(&group, Command::Emergency(command)).await?;
    await_entry(&group, receipt.index).await;
    Ok(changed(LockdownState::Reached, ""))
}

/// The mesh group counts only while it asks for the all-clear in place of the building.
fn find_running(app: &App, site: &SiteId, plan: &str) -> Option<(GroupRef, RunningPlan)> {
    let in_group = |group: GroupRef| {
        let running = group.state().read().running_plan(site, plan).cloned();
        Some((group, running?))
    };
    let stand_in = in_group(app.group.clone()).filter(|(_, running)| running.all_clear.is_some());
    stand_in.or_else(|| in_group(app.local_group(&GroupId::of_site(site)).ok()?))
}

/// A lockdown goes through its button, so that policies apply and attached flows start.
async fn press(
    app: App,
    principal: Principal,
    form: &str,
    input: serde_json::Value,
    key: Option<String>,
) -> Result<Data<EmergencyChanged>, ApiError> {
    let query = GroupQuery { group: None, site: input["site"].as_str().map(Into::into) };
    let body = NewInstance { flow: None, form: Some(form.into()), input, key };
    let started = instance_start::start(app, principal, StartInstance { query, body }).await?.data;
    let unknown = || changed(LockdownState::Unknown, "see `spalla emergency list`").data.result;
    Ok(Data { data: EmergencyChanged { result: started.lockdown.unwrap_or_else(unknown), not_started: started.not_started } })
}

/// Whether this gateway has applied the entry in time.
async fn await_entry(group: &GroupRef, index: u64) -> bool {
    let mut applied = group.applied();
    let result = tokio::time::timeout(APPLY_TIME_MAX, applied.wait_for(|applied| *applied >= index)).await;
    matches!(result, Ok(Ok(_)))
}

fn changed(state: LockdownState, detail: &str) -> Data<EmergencyChanged> {
    let result = LockdownResult { state, waits_for: None, detail: detail.into() };
    Data { data: EmergencyChanged { result, not_started: Vec::new() } }
}
