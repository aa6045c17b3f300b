//! The emergencies on the pages: one list for the bar, the instructions and the guard's table, whatever release the gateway has.

pub mod change_over;
pub mod emergency_list;
pub mod lockdown;
pub mod muster;
pub mod muster_links;
pub mod muster_reports;

use crate::client::Client;
use crate::{PageError, Ui, segment};
use axum::Router;
use axum::response::Response;
use axum::routing::get;
use serde_json::{Value, json};
use spalla_api::access::emergencies::ListEmergencies;
use spalla_api::access::guidance::Reader;
use spalla_api::access::muster::ListRollCalls;
use spalla_api::people::sessions::Caller;

pub fn routes() -> Router<Ui> {
    Router::new().route("/emergency", get(show))
}

async fn show(client: Client) -> Result<Response, PageError> {
    client.page("pages/emergency.html", json!({})).await
}

/// The page on which the person is needed now.
pub fn post_of(me: &Caller) -> Option<String> {
    let first = me.emergencies.first()?;
    match first.reader {
        Reader::Responder => Some(format!("/doors?site={}", segment(first.site.as_str()))),
        Reader::Warden => Some(format!("/muster/{}", segment(first.site.as_str()))),
        Reader::Occupant | Reader::Away | Reader::Bystander => None,
    }
}

/// The rows of `parts/situation.html`. What cannot be read is shown as unknown, because it must not hide the doors.
pub async fn situation(client: &Client) -> Result<Vec<Value>, PageError> {
    let me = client.me().await?;
    let mut rows = client.emergencies().await?;
    rows.retain(|row| me.sites.iter().any(|site| row["site"] == site.name && !site.is_off_limits));
    if rows.is_empty() {
        return Ok(rows);
    }
    let roll_calls = client.call_optional(ListRollCalls {}).await.map(|list| list.data).unwrap_or_default();
    let in_force = client.call_optional(ListEmergencies {}).await.map(|list| list.data).unwrap_or_default();
    for row in &mut rows {
        let site = row["site"].as_str().unwrap_or_default().to_owned();
        let own = || in_force.iter().filter(|emergency| emergency.site.as_str() == site);
        row["roll_call"] = json!(roll_calls.iter().find(|roll_call| roll_call.site.as_str() == site));
        row["all_clear"] = json!(own().find_map(|emergency| emergency.all_clear.as_ref()));
        row["input_in_alarm"] = json!(own().find_map(|emergency| emergency.inputs_in_alarm.first()));
        row["has_plan"] = json!(own().any(|emergency| emergency.plan.is_some()));
    }
    Ok(rows)
}
