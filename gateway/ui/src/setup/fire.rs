//! What a fire does in each building: an input reports it, and the emergency plan `fire` releases the doors and warns the people.

use super::steps::{self, Step};
use crate::client::Client;
use crate::{ApiRefusal, PageError, Ui, settings};
use axum::Router;
use axum::extract::Form;
use axum::response::Response;
use axum::routing::get;
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_api::content::Yaml;
use spalla_api::devices::installation::{DeviceType, ListDeviceTypes};
use spalla_api::resources::declarations::ShowResource;
use spalla_api::resources::setup::BuildingProgress;
use spalla_api::{ErrorCode, PageQuery};
use spalla_shared::resource::{self, Resource};

const READY_PLAN: &str = include_str!("../../../../config/plans/fire.yaml");
const KIND: &str = "emergency-plan";

pub fn routes() -> Router<Ui> {
    Router::new().route("/setup/fire", get(show).post(save))
}

#[derive(Default, Deserialize, serde::Serialize)]
#[serde(default)]
struct PlanForm {
    site: String,
    muster_point: String,
}

async fn show(client: Client) -> Result<Response, PageError> {
    page(&client, &PlanForm::default(), Value::Null).await
}

async fn page(client: &Client, form: &PlanForm, problem: Value) -> Result<Response, PageError> {
    let types = client.call(ListDeviceTypes { query: PageQuery::default() }).await?.data;
    let inputs: Vec<DeviceType> = types.into_iter().filter(DeviceType::reports_fire).collect();
    let values = json!({ "inputs": inputs, "form": form, "problem": problem });
    steps::page(client, &steps::progress(client).await?, Step::Fire, "pages/setup_fire.html", values).await
}

async fn save(client: Client, Form(form): Form<PlanForm>) -> Result<Response, PageError> {
    let buildings = steps::progress(&client).await?.buildings;
    let building = buildings.iter().find(|building| building.name == form.site).ok_or_else(|| ApiRefusal::new(ErrorCode::NotFound, ""))?;
    let (mut plan, version) = read_plan(&client, building).await?;
    let muster_point = form.muster_point.trim();
    if !muster_point.is_empty() {
        plan["roll_call"]["muster_point"] = json!(muster_point);
    } else if let Some(roll_call) = plan.get_mut("roll_call").and_then(Value::as_object_mut) {
        roll_call.remove("muster_point");
    }
    match client.apply_version(Yaml::of(&plan).0, version.as_deref()).await {
        Ok(result) => {
            Ok(steps::with_notice("/setup/fire", if settings::is_pending(&result) { "settings-pending" } else { "settings-applied" }))
        }
        Err(refusal) => page(&client, &form, steps::problem(refusal)?).await,
    }
}

/// The building's own plan with its version, or else a new one: a copy of the plan for every building, or of the ready plan.
async fn read_plan(client: &Client, building: &BuildingProgress) -> Result<(Value, Option<String>), PageError> {
    let name = format!("{}/fire", building.name);
    let (mut plan, version) = match &building.fire_plan {
        Some(declared) => {
            let found = client.call(ShowResource { kind: KIND.into(), name: declared.clone() }).await?;
            (found.document.data, if *declared == name { found.version } else { None })
        }
        None => match resource::read(READY_PLAN).unwrap_or_default().pop() {
            Some(Resource::EmergencyPlan(ready)) => (json!(ready), None),
            _ => return Err(PageError::Internal("the ready plan for a fire is invalid".into())),
        },
    };
    // Its title is read by people in an emergency.
    if building.fire_plan.is_none() {
        plan["title"] = json!(crate::words::translations::text(&client.language, "plan-fire-title", &[]));
    }
    (plan["kind"], plan["name"]) = (json!(KIND), json!(name));
    Ok((plan, version))
}
