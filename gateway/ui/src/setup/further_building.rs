//! Declares a further building, and shows the command with which its gateway joins.

use super::steps;
use crate::access::editor::{numbered_names, readable_name_of};
use crate::client::Client;
use crate::forms::given;
use crate::settings::site_editor::time_zones;
use crate::{PageError, Ui, segment};
use axum::Router;
use axum::extract::{Form, Query};
use axum::response::Response;
use axum::routing::get;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use spalla_api::devices::sites::{BuildingChange, ChangeBuilding};
use spalla_api::mesh::members::{InviteGateway, NewInvitation, ShowMeshStatus};
use spalla_shared::resource::Site;
use spalla_shared::topic::is_name;
use std::collections::BTreeMap;
use std::net::IpAddr;

/// Time to prepare the machine, seconds.
const INVITATION_VALID_S: u64 = 24 * 3600;

pub fn routes() -> Router<Ui> {
    Router::new().route("/setup/buildings/new", get(show).post(add))
}

#[derive(Default, Deserialize, Serialize)]
#[serde(default)]
struct BuildingForm {
    title: String,
    name: String,
    time_zone: String,
    address: String,
    host: String,
}

#[derive(Deserialize)]
struct Existing {
    /// A building that is declared, and needs a new command.
    site: Option<String>,
}

async fn show(client: Client, Query(Existing { site }): Query<Existing>) -> Result<Response, PageError> {
    let found = steps::progress(&client).await?.buildings.into_iter().find(|building| Some(&building.name) == site.as_ref());
    let has_joined = found.as_ref().is_some_and(|building| building.has_gateway);
    let form = found.map(|known| BuildingForm {
        title: known.title,
        name: known.name,
        time_zone: known.time_zone.unwrap_or_default(),
        address: known.address,
        host: String::new(),
    });
    page(&client, &form.unwrap_or_default(), json!({ "has_joined": has_joined })).await
}

async fn page(client: &Client, form: &BuildingForm, outcome: Value) -> Result<Response, PageError> {
    let mut values = json!({
        "form": form, "zones": time_zones(given(&form.time_zone).as_deref()), "address_len_max": Site::ADDRESS_LEN_MAX,
        "why": {}, "joining": null, "has_joined": false,
    });
    for (name, value) in outcome.as_object().into_iter().flatten() {
        values[name] = value.clone();
    }
    client.page("pages/building_new.html", values).await
}

async fn add(client: Client, Query(existing): Query<Existing>, Form(form): Form<BuildingForm>) -> Result<Response, PageError> {
    let progress = steps::progress(&client).await?;
    let host = form.host.trim();
    let others: Vec<_> =
        progress.buildings.iter().filter(|known| known.has_gateway || existing.site.as_ref() != Some(&known.name)).collect();
    let is_free = |name: &String| others.iter().all(|known| known.name != *name);
    let title = form.title.trim().to_lowercase();
    let names = match given(&form.name).or_else(|| existing.site.clone()) {
        Some(name) => vec![name],
        // Pages show only titles, so a guard could lock down the wrong one of two namesakes.
        None if others.iter().any(|known| known.title.to_lowercase() == title) => Vec::new(),
        None => numbered_names(&readable_name_of(&form.title)),
    };
    let name = names.into_iter().find(is_free).unwrap_or_default();
    let mut why = BTreeMap::new();
    if title.is_empty() {
        why.insert("title", "setup-why-name");
    } else if name.is_empty() {
        why.insert("title", "building-why-taken");
    } else if !is_name(&name) || !is_plain(&name) {
        why.insert("title", "building-why-name");
    }
    if !is_plain(host) && host.parse::<IpAddr>().is_err() {
        why.insert("host", "building-why-host");
    }
    if !why.is_empty() {
        return page(&client, &form, json!({ "why": why })).await;
    }
    // An invitation that no one has seen is harmless if the building is then refused.
    let invitation = NewInvitation { site: Some(name.clone()), voting: None, valid_s: Some(INVITATION_VALID_S) };
    let body =
        BuildingChange { title: Some(form.title.clone()), time_zone: Some(form.time_zone.clone()), address: Some(form.address.clone()) };
    let added = async {
        let invitation = client.call(InviteGateway { body: invitation }).await?.data;
        client.call(ChangeBuilding { site: name.clone(), body }).await.map(|_| invitation)
    };
    let invitation = match added.await {
        Ok(invitation) => invitation,
        Err(refusal) => return page(&client, &form, json!({ "problem": steps::problem(refusal)? })).await,
    };
    let members = client.call_optional(ShowMeshStatus {}).await.map(|status| status.data.members).unwrap_or_default();
    let is_unreachable =
        !is_local(host) && members.iter().any(|member| member.address.rsplit_once(':').is_some_and(|(host, _)| is_local(host)));
    let joining = json!({
        "command": format!("spalla mesh join {name} --token {} --site {name}={host} --ca mesh/mesh-ca --api {}", invitation.token, progress.url),
        "name": name, "host": host, "until": invitation.until, "is_unreachable": is_unreachable, "is_second": members.len() == 1,
    });
    page(&client, &form, json!({ "joining": joining, "live_source": format!("/setup/buildings/new?site={}", segment(&name)) })).await
}

/// It needs no quotes in a shell, and is no option.
fn is_plain(text: &str) -> bool {
    text.starts_with(|letter: char| letter.is_ascii_alphanumeric())
        && text.chars().all(|letter| letter.is_ascii_alphanumeric() || matches!(letter, '-' | '.' | '_'))
}

fn is_local(host: &str) -> bool {
    host == "localhost" || host.trim_matches(['[', ']']).parse::<IpAddr>().is_ok_and(|address| address.is_loopback())
}
