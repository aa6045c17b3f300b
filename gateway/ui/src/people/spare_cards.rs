//! The page on which a desk lends spare cards, and whoever manages people sets them aside.

use crate::access::editor::find_person;
use crate::client::{Client, ROWS_PER_REQUEST};
use crate::error::ApiRefusal;
use crate::form_responses::At;
use crate::people::badges::in_words;
use crate::people::person_suggestions::Suggestions;
use crate::words::translations;
use crate::{PageError, Ui};
use axum::Router;
use axum::extract::{Form, Path};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use serde::{Deserialize, Serialize};
use serde_json::json;
use spalla_api::PageQuery;
use spalla_api::access::badges::BadgeChange;
use spalla_api::access::spare_cards::{AddSpareCard, LendSpareCard, ListSpareCards, NewLoan, NewSpareCard, TakeBackSpareCard};
use spalla_api::people::list::PersonQuery;
use spalla_api::resources::deletions::{DeleteResource, DeleteResourceQuery};

const ADDRESS: &str = "/spare-cards";

pub fn routes() -> Router<Ui> {
    Router::new()
        .route(ADDRESS, get(show).post(lend))
        .route("/spare-cards/add", post(add))
        .route("/spare-cards/{id}/take-back", post(take_back))
        .route("/spare-cards/{id}/remove", post(remove))
}

/// The fields of both forms.
#[derive(Default, Deserialize, Serialize)]
#[serde(default)]
struct Typed {
    person: String,
    card: String,
    hours: String,
    number: String,
}

async fn show(client: Client) -> Result<Response, PageError> {
    page(&client, &Typed::default(), None).await
}

async fn page(client: &Client, form: &Typed, problem: Option<String>) -> Result<Response, PageError> {
    let cards = client.all(|after| ListSpareCards { query: PageQuery { limit: Some(ROWS_PER_REQUEST), after } }).await?.data;
    let people = Suggestions::read(client, PersonQuery { active: Some(true), ..PersonQuery::default() }).await?;
    let people = people.with_namesakes(client, &form.person).await?;
    let mut page =
        client.page("pages/spare_cards.html", json!({ "cards": cards, "people": people, "form": form, "problem": problem })).await?;
    page.extensions_mut().insert(At(ADDRESS.into()));
    Ok(page)
}

async fn lend(client: Client, Form(form): Form<Typed>) -> Result<Response, PageError> {
    let person = match find_person(&client, &form.person, true).await? {
        Ok(person) => person.id,
        Err(key) => return page(&client, &form, Some(translations::text(&client.language, key, &[]))).await,
    };
    let request = LendSpareCard { id: form.card.clone(), body: NewLoan { person, hours: form.hours.parse().unwrap_or_default() } };
    let answer = in_words(&client, client.call(request).await);
    finish(&client, &form, answer, "spare-lent").await
}

async fn add(client: Client, Form(form): Form<Typed>) -> Result<Response, PageError> {
    let answer = in_words(&client, client.call(AddSpareCard { body: NewSpareCard { card: form.number.clone() } }).await);
    finish(&client, &form, answer, "spare-added").await
}

async fn take_back(client: Client, Path(id): Path<String>) -> Result<Response, PageError> {
    let answer = in_words(&client, client.call(TakeBackSpareCard { id }).await);
    finish(&client, &Typed::default(), answer, "spare-back").await
}

async fn remove(client: Client, Path(id): Path<String>) -> Result<Response, PageError> {
    client.call(DeleteResource { kind: "badge".into(), name: id, query: DeleteResourceQuery::default() }).await?;
    Ok(Redirect::to(ADDRESS).into_response())
}

async fn finish(client: &Client, form: &Typed, answer: Result<BadgeChange, ApiRefusal>, done: &str) -> Result<Response, PageError> {
    match answer {
        Ok(change) => {
            let done = if change.pending.is_empty() { done } else { "settings-pending" };
            Ok(Redirect::to(&format!("{ADDRESS}?done={done}")).into_response())
        }
        Err(refusal) if refusal.status == 401 => Err(refusal.into()),
        Err(refusal) => page(client, form, Some(refusal.message)).await,
    }
}
