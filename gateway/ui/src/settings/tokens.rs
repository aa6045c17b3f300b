//! Settings: the API tokens of programs.

use crate::client::Client;
use crate::{ApiRefusal, PageError, Ui};
use axum::Router;
use axum::extract::{Form, Path};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_api::PageQuery;
use spalla_api::people::tokens::{CreateToken, ListTokens, NewToken, RemoveToken, RenewToken, TokenRenewal};
use spalla_shared::verb::Verb;

pub fn routes() -> Router<Ui> {
    Router::new()
        .route("/settings/tokens", get(show).post(create))
        .route("/settings/tokens/{name}/renew", post(renew))
        .route("/settings/tokens/{name}/remove", post(remove))
}

async fn show(client: Client) -> Result<Response, PageError> {
    page(&client, json!({})).await
}

/// `values`: what a form has led to. A secret is shown there, and nowhere else.
async fn page(client: &Client, mut values: Value) -> Result<Response, PageError> {
    values["tokens"] = json!(client.call(ListTokens { query: PageQuery::default() }).await?.data);
    client.page("pages/tokens.html", values).await
}

async fn refused(client: &Client, refusal: ApiRefusal, form: Value) -> Result<Response, PageError> {
    if refusal.status >= 500 {
        return Err(refusal.into());
    }
    page(client, json!({ "problem": refusal.problem(), "form": form })).await
}

async fn create(client: Client, Form(typed): Form<Vec<(String, String)>>) -> Result<Response, PageError> {
    let all = |name: &'static str| typed.iter().filter(move |(key, _)| key == name).map(|(_, value)| value.trim());
    let body = NewToken {
        name: all("name").collect(),
        allows: all("allows").filter_map(Verb::parse).collect(),
        sites: all("sites").map(str::to_owned).collect(),
        valid_days: Some(all("days").find_map(|days| days.parse().ok()).unwrap_or(0)),
        valid_hours: None,
        service: all("service").next().is_some(),
    };
    match client.call(CreateToken { body: body.clone() }).await {
        Ok(created) => page(&client, json!({ "result": created.data })).await,
        Err(refusal) => refused(&client, refusal, json!(body)).await,
    }
}

#[derive(Deserialize)]
struct RenewalForm {
    days: String,
    new_secret: Option<String>,
    service: Option<String>,
}

async fn renew(client: Client, Path(name): Path<String>, Form(form): Form<RenewalForm>) -> Result<Response, PageError> {
    let (new_secret, service) = (form.new_secret.is_some(), form.service.is_some());
    let body = TokenRenewal { valid_days: Some(form.days.trim().parse().unwrap_or(0)), valid_hours: None, new_secret, service };
    match client.call(RenewToken { name, body }).await {
        Ok(renewed) => page(&client, json!({ "result": renewed.data })).await,
        Err(refusal) => refused(&client, refusal, Value::Null).await,
    }
}

async fn remove(client: Client, Path(name): Path<String>) -> Result<Response, PageError> {
    client.call(RemoveToken { name }).await?;
    Ok(Redirect::to("/settings/tokens?done=token-removed").into_response())
}
