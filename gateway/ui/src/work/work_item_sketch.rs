//! A work item as the builder shows it beside its step. It is drawn by the macros of real work items, and nothing is stored.

use crate::client::Client;
use crate::error::ApiRefusal;
use crate::forms::{self, Typed};
use crate::{PageError, Ui};
use axum::Router;
use axum::extract::Form;
use axum::response::Response;
use axum::routing::post;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use spalla_api::ErrorCode;
use spalla_shared::field::Field;

pub fn routes() -> Router<Ui> {
    Router::new().route("/flows/work-item", post(draw))
}

#[derive(Deserialize)]
struct SketchForm {
    /// A [`Sketch`] as JSON.
    sketch: String,
}

#[derive(Default, Deserialize, Serialize)]
#[serde(default)]
struct Sketch {
    /// `task` or `approval`.
    kind: String,
    title: String,
    choices: Vec<String>,
    checks: Vec<String>,
    show: Vec<Field>,
    ask: Vec<Field>,
    /// The JSON Schema of a task that asks for no fields.
    form: Value,
}

async fn draw(client: Client, Form(form): Form<SketchForm>) -> Result<Response, PageError> {
    let sketch = serde_json::from_str::<Sketch>(&form.sketch);
    let sketch = sketch.map_err(|error| ApiRefusal::new(ErrorCode::Invalid, format!("invalid `sketch`: {error}")))?;
    let typed = Typed::new();
    let fields = if sketch.ask.is_empty() { forms::fields(&sketch.form, &typed, "") } else { forms::controls(&sketch.ask, &typed) };
    let values = json!({ "sketch": sketch, "fields": fields });
    client.page("parts/work_item_sketch.html", values).await
}
