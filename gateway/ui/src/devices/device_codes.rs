//! The form that gives a code of a device its meaning, or takes it back.

use crate::access::editor::Editor;
use crate::client::Client;
use crate::setup::steps;
use crate::{PageError, Ui, segment, settings};
use axum::Router;
use axum::extract::{Form, Path};
use axum::response::Response;
use axum::routing::post;
use serde::Deserialize;
use serde_json::{Map, Value, json};
use spalla_api::content::Yaml;

pub fn routes() -> Router<Ui> {
    Router::new().route("/devices/{site}/{name}/codes", post(save))
}

#[derive(Deserialize)]
struct CodeForm {
    code: String,
    /// Empty: the code means again what the profile or the connector lists.
    #[serde(default)]
    treat_as: String,
}

async fn save(client: Client, Path((site, name)): Path<(String, String)>, Form(form): Form<CodeForm>) -> Result<Response, PageError> {
    let (editor, mut device): (_, Map<String, Value>) = Editor::open(&client, "device", &format!("{site}/{name}")).await?;
    let mut treatments = device.remove("treat_as").and_then(|all| all.as_object().cloned()).unwrap_or_default();
    if form.treat_as.is_empty() {
        treatments.remove(&form.code);
    } else {
        treatments.insert(form.code.trim().into(), json!(form.treat_as));
    }
    if !treatments.is_empty() {
        device.insert("treat_as".into(), Value::Object(treatments));
    }
    device.insert("kind".into(), json!("device"));
    device.retain(|_, value| !value.is_null());
    let result = client.apply_version(Yaml::of(&Value::Object(device)).0, Some(&editor.version)).await?;
    let done = if settings::is_pending(&result) { "settings-pending" } else { "settings-applied" };
    Ok(steps::with_notice(&format!("/devices/{}/{}", segment(&site), segment(&name)), done))
}
