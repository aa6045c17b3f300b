//! The badges on the page of a person, and the enrolment of a card at a reader.

use crate::access::editor::Typed;
use crate::client::{Client, ROWS_PER_REQUEST};
use crate::error::ApiRefusal;
use crate::forms::given;
use crate::words::translations;
use crate::{PageError, Ui, segment};
use axum::Router;
use axum::extract::{Form, Path, Query};
use axum::http::{HeaderValue, header};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_api::access::badges::{
    BadgeChange, BadgeRefusal, GiveBadge, ListBadges, ListCardReaders, NewBadge, NewBadgeState, NewPin, PresentedCardQuery, SetBadgeState,
    SetPin, ShowPresentedCard,
};
use spalla_api::{Data, PageQuery, Time};
use spalla_shared::id::DeviceId;
use spalla_shared::resource::BadgeState;

/// How long the page of an enrolment loads itself again, and after how many seconds.
const CARD_WAIT_MS: u64 = 120_000;
const REFRESH_SECONDS: HeaderValue = HeaderValue::from_static("2");

pub fn routes() -> Router<Ui> {
    Router::new()
        .route("/people/{person}/badges", post(give))
        .route("/people/{person}/badges/{id}", post(set_state))
        .route("/people/{person}/suspend", post(suspend_all))
        .route("/people/{person}/resume", post(resume))
        .route("/people/{person}/pin", post(set_pin))
        .route("/people/{person}/enrol", get(enrol))
}

/// The values of `parts/badges.html`.
pub async fn of_person(client: &Client, person: &str) -> Result<Value, ApiRefusal> {
    let badges = client.call(ListBadges { person: person.into() }).await?;
    let readers = client.all(|after| ListCardReaders { query: PageQuery { limit: Some(ROWS_PER_REQUEST), after } }).await?;
    Ok(json!({ "list": badges.data, "readers": readers.data }))
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct BadgeForm {
    /// `plate`, or else a card.
    kind: String,
    number: String,
    until: String,
}

async fn give(client: Client, Path(person): Path<String>, Form(form): Form<BadgeForm>) -> Result<Response, PageError> {
    let (card, plate) = if form.kind == "plate" { (None, Some(form.number)) } else { (Some(form.number), None) };
    let request = GiveBadge { person: person.clone(), body: NewBadge { card, plate, valid_until: given(&form.until) } };
    let change = in_words(&client, client.call(request).await)?;
    Ok(back(&person, &change, "given"))
}

async fn set_state(
    client: Client,
    Path((person, id)): Path<(String, String)>,
    Form(body): Form<NewBadgeState>,
) -> Result<Response, PageError> {
    let done = body.state.as_str();
    let change = in_words(&client, client.call(SetBadgeState { person: person.clone(), id, body }).await)?;
    Ok(back(&person, &change, done))
}

/// For somebody who is on leave. It includes badges that were given after the page was opened.
async fn suspend_all(client: Client, Path(person): Path<String>) -> Result<Response, PageError> {
    let badges = client.call(ListBadges { person: person.clone() }).await?.data;
    let mut is_pending = false;
    for badge in badges.into_iter().filter(|badge| badge.state == BadgeState::Active) {
        let request = SetBadgeState { person: person.clone(), id: badge.id, body: NewBadgeState { state: BadgeState::Suspended } };
        is_pending |= !in_words(&client, client.call(request).await)?.pending.is_empty();
    }
    let done = if is_pending { "settings-pending" } else { "badge-all-suspended" };
    Ok(Redirect::to(&format!("/people/{}?done={done}", segment(&person))).into_response())
}

/// Activates the badges in the fields `badge` if they are still suspended. One that has ended since would otherwise lose its last day.
async fn resume(client: Client, Path(person): Path<String>, Form(typed): Form<Typed>) -> Result<Response, PageError> {
    let shown = typed.all("badge");
    let badges = client.call(ListBadges { person: person.clone() }).await?.data;
    let chosen: Vec<_> = badges.into_iter().filter(|badge| badge.state == BadgeState::Suspended && shown.contains(&badge.id)).collect();
    if chosen.is_empty() {
        return Ok(Redirect::to(&format!("/people/{}?tab=cards", segment(&person))).into_response());
    }
    let mut is_pending = false;
    for badge in chosen {
        let request = SetBadgeState { person: person.clone(), id: badge.id, body: NewBadgeState { state: BadgeState::Active } };
        is_pending |= !in_words(&client, client.call(request).await)?.pending.is_empty();
    }
    let done = if is_pending { "settings-pending" } else { "badge-resumed" };
    Ok(Redirect::to(&format!("/people/{}?done={done}", segment(&person))).into_response())
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct PinForm {
    pin: String,
    alone: String,
    duress_code: String,
}

async fn set_pin(client: Client, Path(person): Path<String>, Form(form): Form<PinForm>) -> Result<Response, PageError> {
    let body = NewPin { pin: given(&form.pin), alone: !form.alone.is_empty(), duress_code: given(&form.duress_code) };
    let request = SetPin { person: person.clone(), body };
    let change = in_words(&client, client.call(request).await)?;
    if change.pin.is_none() {
        return Ok(back(&person, &change, "pin"));
    }
    client.page("pages/badge_pin.html", json!({ "person": named(&client, &person).await?, "change": change })).await
}

#[derive(Deserialize)]
struct EnrolQuery {
    reader: DeviceId,
    since: Option<Time>,
}

async fn enrol(
    client: Client,
    Path(person): Path<String>,
    Query(EnrolQuery { reader, since }): Query<EnrolQuery>,
) -> Result<Response, PageError> {
    let request = ShowPresentedCard { site: reader.site().to_string(), name: reader.name().into(), query: PresentedCardQuery { since } };
    let status = client.call(request).await?.data;
    let start = format!("/people/{}/enrol?reader={}", segment(&person), segment(reader.as_str()));
    // A card from before belongs to whoever has passed last.
    let Some(since) = since else {
        return Ok(Redirect::to(&format!("{start}&since={}", segment(&status.now.to_string()))).into_response());
    };
    let is_waiting = status.card.is_none() && status.now.0.since(since.0) < CARD_WAIT_MS;
    let values = json!({
        "person": named(&client, &person).await?, "reader": status.reader, "site": status.reader.site, "card": status.card,
        "is_waiting": is_waiting, "start": start,
    });
    let mut page = client.page("pages/badge_enrol.html", values).await?;
    if is_waiting {
        page.headers_mut().insert(header::REFRESH, REFRESH_SECONDS);
    }
    Ok(page)
}

async fn named(client: &Client, person: &str) -> Result<Value, PageError> {
    let document = crate::settings::document(client, "person", person).await?;
    Ok(json!({ "id": person, "name": document["name"].as_str().filter(|name| !name.is_empty()).unwrap_or(person) }))
}

/// Puts the reason of a refusal into the language of the page.
pub(crate) fn in_words(client: &Client, answer: Result<Data<BadgeChange>, ApiRefusal>) -> Result<BadgeChange, ApiRefusal> {
    answer.map(|change| change.data).map_err(|refusal| {
        let Ok(BadgeRefusal { fault, holder_name }) = BadgeRefusal::deserialize(&refusal.details) else { return refusal };
        let message = translations::text(&client.language, &format!("badge-fault-{fault}"), &[("name", holder_name.unwrap_or_default())]);
        ApiRefusal { message, ..refusal }
    })
}

fn back(person: &str, change: &BadgeChange, done: &str) -> Response {
    let done = if change.pending.is_empty() { format!("badge-{done}") } else { "settings-pending".into() };
    Redirect::to(&format!("/people/{}?done={done}", segment(person))).into_response()
}
