//! Makes the choice of a building last from page to page: it becomes part of the address when a page is opened without one.

use crate::building_switch::{buildings, sees_buildings, with_site};
use crate::client::Client;
use axum::extract::Request;
use axum::http::{Method, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Redirect, Response};
use serde_json::Value;

/// The pages that open with the last choice. A register can lack that building, and a form must not change what it saves to.
const FOLLOW_THE_CHOICE: [&str; 8] =
    ["/visits", "/visits/figures", "/doors", "/alarms", "/flows/library", "/audit", "/reports", "/devices"];

/// Leads to the building that was chosen last. An address that asks for something, such as the records of a person, is left as it is.
pub async fn follow(client: Client, request: Request, next: Next) -> Response {
    // Only a browser that opens a page asks for this type. A script that refreshes one does not.
    let accepted = request.headers().get(header::ACCEPT).and_then(|value| value.to_str().ok()).unwrap_or_default();
    let is_opened = request.method() == Method::GET && accepted.contains("application/xhtml+xml");
    let uri = request.uri().clone();
    let parameters: Vec<&str> = uri.query().unwrap_or_default().split('&').filter(|pair| !pair.is_empty()).collect();
    let is_plain = FOLLOW_THE_CHOICE.contains(&uri.path()) && parameters.iter().all(|pair| pair.starts_with("done="));
    if is_opened
        && is_plain
        && let Some(chosen) = &client.chosen_site
        && let Ok(me) = client.caller::<Value>().await
        && sees_buildings(&me)
        && buildings(&me).len() > 1
        && buildings(&me).contains(&chosen.as_str())
    {
        return Redirect::to(&with_site(uri.path(), &parameters, chosen)).into_response();
    }
    next.run(request).await
}
