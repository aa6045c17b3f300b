//! The form for the key or the login of a device with a driver. What was typed never comes back in a page.

use crate::client::Client;
use crate::setup::steps::{self, Guide};
use crate::{PageError, Ui, segment};
use axum::Router;
use axum::extract::{Form, Path, Query};
use axum::response::Response;
use axum::routing::post;
use serde::Deserialize;
use spalla_api::devices::drivers::{NewDeviceSecret, SetDeviceSecret};

pub fn routes() -> Router<Ui> {
    Router::new().route("/devices/{site}/{name}/secret", post(store))
}

#[derive(Deserialize)]
struct SecretForm {
    key: Option<String>,
    #[serde(default)]
    install: bool,
    username: Option<String>,
    password: Option<String>,
    /// The name of the door whose assistant has the form.
    door: Option<String>,
}

async fn store(
    client: Client,
    Path((site, name)): Path<(String, String)>,
    Query(guide): Query<Guide>,
    Form(SecretForm { key, install, username, password, door }): Form<SecretForm>,
) -> Result<Response, PageError> {
    let back = match door {
        Some(door) => format!("/doors/{}/{}/connect{}", segment(&site), segment(&door), guide.query()),
        None => format!("/devices/{}/{}", segment(&site), segment(&name)),
    };
    client.call(SetDeviceSecret { site, name, body: NewDeviceSecret { key, install, username, password } }).await?;
    Ok(steps::with_notice(&back, if install { "device-key-ordered" } else { "device-secret-stored" }))
}
