//! Sends a login link to everybody who has a role and no login yet.

use crate::access::editor::Typed;
use crate::client::Client;
use crate::setup::steps::{self, Guide, Step};
use crate::{PageError, Ui};
use axum::Router;
use axum::extract::{Form, Query};
use axum::response::Response;
use axum::routing::get;
use serde_json::{Value, json};
use spalla_api::people::list::{ListPeople, PersonQuery};
use spalla_api::people::login_links::{LoginMail, SendLoginMail};
use std::time::{Duration, Instant};

/// People in one form.
const BATCH_LEN: usize = 500;
/// No further mail is begun after this time, so that the page answers before a proxy gives up.
const SEND_TIME_MAX: Duration = Duration::from_secs(20);
/// After so many failures in a row, the mail server is at fault, and not the addresses.
const FAILURES_MAX: usize = 3;

pub fn routes() -> Router<Ui> {
    Router::new().route("/people/invite", get(show).post(send))
}

async fn show(client: Client, Query(guide): Query<Guide>) -> Result<Response, PageError> {
    page(&client, &guide, 0, Vec::new()).await
}

/// `failed`: `{id, answer}`. They have a link that they did not get, so the list no longer has them.
async fn page(client: &Client, guide: &Guide, sent: usize, failed: Vec<Value>) -> Result<Response, PageError> {
    let query = PersonQuery { awaits_login: Some(true), limit: Some(BATCH_LEN), ..PersonQuery::default() };
    let mut people = client.call(ListPeople { query }).await?;
    people.data.retain(|person| failed.iter().all(|failed| failed["id"] != person.id));
    let values = json!({ "people": people, "sent": sent, "failed": failed, "guide": guide.values(client, Step::People).await });
    client.page("pages/people_invite.html", values).await
}

/// Fields: `person` for each, and `more` if the list has others.
async fn send(client: Client, Query(guide): Query<Guide>, Form(typed): Form<Typed>) -> Result<Response, PageError> {
    let (chosen, start) = (typed.all("person"), Instant::now());
    let (mut sent, mut failed, mut failures) = (0, Vec::new(), 0);
    for person in chosen.iter().take(BATCH_LEN) {
        if failures >= FAILURES_MAX || start.elapsed() > SEND_TIME_MAX {
            break;
        }
        let request = SendLoginMail { person: person.clone(), body: LoginMail { language: Some(client.language.clone()) } };
        let answer = match client.call(request).await {
            Ok(delivery) if delivery.data.accepted => {
                (sent, failures) = (sent + 1, 0);
                continue;
            }
            Ok(delivery) => delivery.data.answer,
            Err(refusal) if refusal.status == 401 => return Err(refusal.into()),
            Err(refusal) => refusal.message,
        };
        failures += 1;
        failed.push(json!({ "id": person, "answer": answer }));
    }
    match sent > 0 && sent == chosen.len() && typed.text("more").is_empty() {
        true if guide.is_on() => steps::onward(&client, Step::People, "people-invited").await,
        true => Ok(steps::with_notice("/people", "people-invited")),
        false => page(&client, &guide, sent, failed).await,
    }
}
