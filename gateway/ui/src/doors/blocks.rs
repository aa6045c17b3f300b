//! Security: blocks of people, cards and visitors, and which buildings have confirmed a revocation.

use crate::client::Client;
use crate::forms::given;
use crate::people::person_suggestions::Suggestions;
use crate::visits::visit_form::VisitRefusal;
use crate::{PageError, Ui, segment};
use axum::Router;
use axum::extract::{Form, Path, Query};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use spalla_api::access::blocks::{AddBlock, BlockQuery, LiftBlock, ListBlocks, ListRevocations, NewBlock};

pub fn routes() -> Router<Ui> {
    Router::new().route("/blocks", get(show).post(add)).route("/blocks/{id}/lift", post(lift))
}

/// For the page of a person. Null for somebody who may not see them.
pub(crate) async fn of_person(client: &Client, person: &str) -> Result<Value, PageError> {
    match client.call(ListRevocations { person: person.into() }).await {
        Ok(revocations) => Ok(json!(revocations)),
        Err(refusal) if refusal.status == 403 => Ok(Value::Null),
        Err(refusal) => Err(refusal.into()),
    }
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct ListQuery {
    search: String,
    after: Option<String>,
}

#[derive(Default, Deserialize, Serialize)]
#[serde(default)]
struct BlockForm {
    person: String,
    card: String,
    visit: String,
    block_reason: String,
    /// The person whose page has the form.
    back: String,
}

async fn show(client: Client, Query(query): Query<ListQuery>) -> Result<Response, PageError> {
    page(&client, &query, &BlockForm::default(), None).await
}

async fn page(client: &Client, query: &ListQuery, form: &BlockForm, refused: Option<VisitRefusal>) -> Result<Response, PageError> {
    let wanted = BlockQuery { search: given(&query.search), limit: None, after: query.after.clone() };
    let mut values = VisitRefusal::values(refused);
    values["blocks"] = json!(client.call(ListBlocks { query: wanted }).await?);
    // Without the permission to list people, the refusal stands alone.
    values["suggestions"] = json!(Suggestions::default().with_namesakes(client, &form.person).await.unwrap_or_default());
    (values["form"], values["search"]) = (json!(form), json!(query.search));
    client.page("pages/blocks.html", values).await
}

async fn add(client: Client, Form(form): Form<BlockForm>) -> Result<Response, PageError> {
    let (person, card, visit) = (given(&form.person), given(&form.card), given(&form.visit));
    match client.call(AddBlock { body: NewBlock { person, card, visit, reason: form.block_reason.clone(), ..NewBlock::default() } }).await {
        Ok(_) => Ok(done(&form, "block-added")),
        Err(refusal) => page(&client, &ListQuery::default(), &form, Some(VisitRefusal::of(refusal)?)).await,
    }
}

async fn lift(client: Client, Path(id): Path<String>, Form(form): Form<BlockForm>) -> Result<Response, PageError> {
    client.call(LiftBlock { id }).await?;
    Ok(done(&form, "block-lifted"))
}

fn done(form: &BlockForm, message: &str) -> Response {
    let page = given(&form.back).map_or_else(|| "/blocks".to_owned(), |person| format!("/people/{}", segment(&person)));
    Redirect::to(&format!("{page}?done={message}")).into_response()
}
