//! The change from the ready flows for emergencies to emergency plans. The library works out what it declares.

use crate::api::{App, Routes};
use crate::auth::Principal;
use crate::declare::change_control::{self, Reason};
use spalla_api::access::change_over::{ChangeOverView, ChangedBuilding, DeclineChangeOver, MakeChangeOver, ReplacedFlow, ShowChangeOver};
use spalla_api::resources::library::ChangeResult;
use spalla_api::{ApiError, Data, ErrorCode};
use spalla_broker::blocking;
use spalla_engine::core::permission::Place;
use spalla_engine::{Command, State};
use spalla_library::{BuildingChange, ChangeOver};
use spalla_shared::id::DeviceId;
use spalla_shared::verb::Verb;
use std::collections::BTreeSet;

pub fn routes() -> Routes {
    Routes::default().serve(show).serve(make).serve(decline)
}

async fn show(app: App, _: ShowChangeOver) -> Result<Data<ChangeOverView>, ApiError> {
    view(&app).await
}

async fn make(app: App, principal: Principal, MakeChangeOver { body }: MakeChangeOver) -> Result<Data<ChangeResult>, ApiError> {
    principal.require(&app, Verb::Flows, &Place::Everywhere)?;
    if !app.group.current_leadership().is_self {
        crate::declare::deploy::catch_up(&app.group).await;
    }
    let change = work_out(&app).await?;
    let change = change.ok_or_else(|| refusal("no building uses the ready flows for a fire or a lockdown"))?;
    if let Some(building) = change.buildings.iter().find(|building| building.releases_fewer) {
        let advice = "make its plan `fire` release the whole building for each panel, or switch the flows off in their settings";
        return Err(refusal(&format!("the plans of `{}` would release fewer doors than the flows; {advice}", building.site)));
    }
    for resource in &change.resources {
        principal.require_declaration(&app, &app.group.state().read(), resource)?;
    }
    let is_calm_here = !has_emergency(&app);
    let check = |mesh: &State| {
        if !is_calm_here || !mesh.emergencies().is_empty() {
            return Err(refusal("an emergency is in force; make the change after its end"));
        }
        if ChangeOver::of(mesh).resources != change.resources {
            return Err(refusal("another request has just changed the flows or the panels; look at the differences again"));
        }
        Ok(())
    };
    let reason = Reason { text: body.reason.into(), is_emergency: false };
    let deployed = change_control::declare(&app.group, change.resources.clone(), &principal.actor, &reason, check).await?;
    Ok(Data { data: deployed.into() })
}

async fn decline(app: App, principal: Principal, _: DeclineChangeOver) -> Result<Data<ChangeOverView>, ApiError> {
    let (name, version) = ChangeOver::OFFER;
    app.group.propose(Command::DeclineVersion { name: name.into(), version: version.into(), by: principal.actor.clone() }).await?.reply?;
    view(&app).await
}

fn refusal(why: &str) -> ApiError {
    ApiError::new(ErrorCode::Conflict, format!("nothing was changed: {why}"))
}

/// The building of this gateway knows of its own before the mesh group does.
fn has_emergency(app: &App) -> bool {
    let own = app.loaded_group(&spalla_shared::id::GroupId::of_site(&app.config.site)).ok();
    own.iter().chain([&app.group]).any(|group| !group.state().read().emergencies().is_empty())
}

/// `None`: it is not due. The first use of the library parses its files.
async fn work_out(app: &App) -> Result<Option<ChangeOver>, ApiError> {
    let mesh = app.group.state().read().snapshot();
    let change = blocking::spawn(move || ChangeOver::is_due(&mesh).then(|| ChangeOver::of(&mesh))).await;
    change.map_err(ApiError::internal)
}

async fn view(app: &App) -> Result<Data<ChangeOverView>, ApiError> {
    let Some(change) = work_out(app).await? else { return Ok(Data { data: ChangeOverView::default() }) };
    let has_emergency = has_emergency(app);
    let mesh = app.group.state().read();
    let describe_flow = |name: &&str| ReplacedFlow {
        name: (*name).to_owned(),
        title: spalla_library::find(name).map_or(*name, |item| item.title()).to_owned(),
        is_other_version: change.other_versions.contains(name),
    };
    let data = ChangeOverView {
        is_due: true,
        is_declined: ChangeOver::is_declined(&mesh),
        has_emergency,
        buildings: change.buildings.iter().map(|building| describe_building(&mesh, building)).collect(),
        flows: change.flows.iter().map(describe_flow).collect(),
    };
    Ok(Data { data })
}

fn describe_building(
    mesh: &State,
    BuildingChange { site, plan, is_new, releases_fewer, loses_subject }: &BuildingChange,
) -> ChangedBuilding {
    let devices: BTreeSet<&DeviceId> = plan.started_by.iter().map(|trigger| &trigger.device).collect();
    let (own, foreign): (Vec<&DeviceId>, Vec<&DeviceId>) = devices.into_iter().partition(|device| device.site() == *site);
    let title =
        |id: &DeviceId| mesh.device(id).map(|device| &*device.title).filter(|title| !title.is_empty()).unwrap_or(id.name()).to_owned();
    let other_sites: BTreeSet<String> = foreign.iter().map(|device| device.site().to_string()).collect();
    ChangedBuilding {
        site: site.to_string(),
        panels: own.into_iter().map(title).collect(),
        other_sites: other_sites.into_iter().collect(),
        ended_by: plan.ended_by.as_ref().map(|all_clear| all_clear.role.to_string()),
        approvals: plan.ended_by.as_ref().and_then(|all_clear| all_clear.approvals).unwrap_or(1),
        instruction: plan.instruction.as_deref().map(str::to_owned),
        is_new: *is_new,
        releases_fewer: *releases_fewer,
        loses_subject: *loses_subject,
    }
}
