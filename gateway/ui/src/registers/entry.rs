//! The page of one entry, and its pass.

use super::views::register;
use crate::client::Client;
use crate::{ApiRefusal, PageError, Ui, qr, segment};
use axum::Router;
use axum::extract::Path;
use axum::response::Response;
use axum::routing::get;
use serde_json::{Value, json};
use spalla_api::Read;
use spalla_api::flows::instances::ShowInstance;
use spalla_api::registers::entries::{EntryDetails, ShowEntry};
use spalla_api::registers::list::RegisterRow;
use spalla_shared::id::{InstanceId, SiteId};
use spalla_shared::verb::Verb;

pub fn routes() -> Router<Ui> {
    Router::new().route("/entries/{id}", get(show)).route("/entries/{id}/pass", get(pass))
}

pub struct Opened {
    pub details: EntryDetails,
    pub register: RegisterRow,
    /// This gateway has no contact with the group of the entry.
    is_stale: bool,
}

impl Opened {
    pub async fn read(client: &Client, id: &str) -> Result<Self, ApiRefusal> {
        let Read { data: details, freshness } = client.call(ShowEntry { id: id.into() }).await?;
        let is_stale = freshness.stale && details.entry.closed_at.is_none();
        Ok(Self { register: register(client, &details.entry.register).await?, details, is_stale })
    }

    pub fn address(&self) -> String {
        format!("/entries/{}", segment(&self.details.entry.id))
    }

    /// What every page about the entry has. Its times are those of its building.
    pub fn values(&self) -> Value {
        json!({ "entry": self.details, "register": self.register, "zone": self.details.entry.time_zone, "is_stale": self.is_stale })
    }
}

async fn show(client: Client, Path(id): Path<String>) -> Result<Response, PageError> {
    let opened = Opened::read(&client, &id).await?;
    let mut values = opened.values();
    // An entry outlives its run, and more people see it.
    let may_see_run = opened.register.flow.is_some() && client.me().await?.permissions.contains(&Verb::View);
    values["has_run"] = json!(may_see_run && client.call_optional(ShowInstance { id: InstanceId::new(&id) }).await.is_ok());
    client.page("pages/entry.html", values).await
}

/// The code leads to the gateway of the building, which has the entry also while it is cut off.
async fn pass(client: Client, Path(id): Path<String>) -> Result<Response, PageError> {
    let opened = Opened::read(&client, &id).await?;
    let name = opened.details.entry.site.as_ref().map(SiteId::as_str);
    let site = client.me().await?.sites.into_iter().find(|site| Some(site.name.as_str()) == name);
    let origin = site.and_then(|site| site.gateway).or_else(|| client.origin());
    let link = origin.map(|origin| format!("{}{}", origin.trim_end_matches('/'), opened.address()));
    let mut values = opened.values();
    values["is_lasting"] = json!(true);
    values["code"] = json!(link.as_deref().and_then(qr::picture));
    client.page("pages/entry_pass.html", values).await
}
