//! A warden's message to everybody on the roll call, and the page behind its link, which needs no login.

use crate::client::Client;
use crate::error::ApiRefusal;
use crate::{PageError, Ui, segment};
use axum::Router;
use axum::extract::{Form, Path};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use serde_json::{Value, json};
use spalla_api::access::muster::{RollCallQuery, ShowRollCall};
use spalla_api::access::muster_links::{AnswerSafeLink, SafeAnswer, SafeMessage, SendSafeLinks, ShowSafeLink};

pub fn routes() -> Router<Ui> {
    Router::new().route("/muster/{site}/message", get(form).post(send)).route("/safe/{token}", get(show).post(answer))
}

async fn form(client: Client, Path(site): Path<String>) -> Result<Response, PageError> {
    page(&client, site, json!({ "typed": null, "sent": null })).await
}

async fn page(client: &Client, site: String, mut values: Value) -> Result<Response, PageError> {
    let query = RollCallQuery { limit: Some(1), ..RollCallQuery::default() };
    values["list"] = json!(client.call(ShowRollCall { site: site.clone(), query }).await?.data);
    values["site"] = json!(site);
    client.page("pages/muster_message.html", values).await
}

/// The answer of the form names those who were not reached, so that the warden can look for them first.
async fn send(client: Client, Path(site): Path<String>, Form(body): Form<SafeMessage>) -> Result<Response, PageError> {
    let values = match client.call(SendSafeLinks { site: site.clone(), body: body.clone() }).await {
        Ok(sent) => json!({ "typed": body, "sent": sent.data }),
        Err(refusal) if matches!(refusal.status, 400 | 409) => json!({ "typed": body, "sent": null, "problem": refusal.problem() }),
        Err(refusal) => return Err(refusal.into()),
    };
    page(&client, site, values).await
}

/// Changes nothing: mail scanners open every link.
async fn show(client: Client, Path(token): Path<String>) -> Result<Response, PageError> {
    match client.call_if_found(ShowSafeLink { token }).await {
        Ok(link) => client.public_page("pages/safe.html", json!({ "link": link.map(|link| link.data) })).await,
        Err(refusal) => not_reached(&client, refusal, false).await,
    }
}

async fn answer(client: Client, Path(token): Path<String>, Form(body): Form<SafeAnswer>) -> Result<Response, PageError> {
    // The page that has the buttons shows the answer. That of the link says if it has ended.
    match client.call_if_found(AnswerSafeLink { token: token.clone(), body }).await {
        Ok(Some(_)) if !client.address.starts_with("/safe/") => Ok(Redirect::to(&client.address).into_response()),
        Ok(_) => Ok(Redirect::to(&format!("/safe/{}", segment(&token))).into_response()),
        Err(refusal) => not_reached(&client, refusal, true).await,
    }
}

async fn not_reached(client: &Client, refusal: ApiRefusal, has_answered: bool) -> Result<Response, PageError> {
    let Some(sites) = refusal.sites_elsewhere() else { return Err(refusal.into()) };
    client.public_page("pages/safe.html", json!({ "sites_elsewhere": sites, "has_answered": has_answered })).await
}
