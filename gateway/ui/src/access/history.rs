//! The auditor's page of a door: who entered during a period, who could have, and who has changed that.

use crate::client::Client;
use crate::forms::given;
use crate::{PageError, Ui};
use axum::Router;
use axum::extract::{Path, Query};
use axum::response::Response;
use axum::routing::get;
use serde::{Deserialize, Serialize};
use serde_json::json;
use spalla_api::ErrorCode;
use spalla_api::access::answers::{ListPassages, PassageQuery};
use spalla_api::access::history::{DoorHistoryQuery, ShowDoorHistory};

pub fn routes() -> Router<Ui> {
    Router::new().route("/access/doors/{site}/{name}/history", get(show))
}

/// The times are local ones of the door.
#[derive(Default, Deserialize, Serialize)]
#[serde(default)]
struct Question {
    from: String,
    until: String,
    search: String,
    /// In the list of people.
    after: Option<String>,
    passages_after: Option<String>,
}

async fn show(client: Client, Path((site, name)): Path<(String, String)>, Query(asked): Query<Question>) -> Result<Response, PageError> {
    let door = format!("{site}/{name}");
    let request = |query| ShowDoorHistory { site: site.clone(), name: name.clone(), query };
    let query = DoorHistoryQuery {
        from: given(&asked.from),
        until: given(&asked.until),
        search: given(&asked.search),
        after: asked.after.clone(),
        ..DoorHistoryQuery::default()
    };
    let history = match client.call(request(query)).await {
        Err(refusal) if refusal.code == ErrorCode::Invalid => {
            return client.page("pages/access_history.html", json!({ "site": site, "door": door, "asked": asked, "history": null })).await;
        }
        answer => answer?.data,
    };
    let query = PassageQuery {
        door: Some(door.clone()),
        from: Some(history.period.from.to_string()),
        until: Some(history.period.until.to_string()),
        search: given(&asked.search),
        after: asked.passages_after.clone(),
        count: Some(false),
        ..PassageQuery::default()
    };
    let passages = client.call(ListPassages { query }).await?;
    let values = json!({ "site": site, "door": door, "asked": asked, "history": history, "passages": passages });
    client.page("pages/access_history.html", values).await
}
