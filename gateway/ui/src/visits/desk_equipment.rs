//! Scans of identity documents, and the tests of printers and of text messages.

use crate::client::Client;
use crate::error::ApiRefusal;
use crate::{PageError, Ui, segment};
use axum::Router;
use axum::extract::{Form, Path, Query};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_api::access::visits::documents::{AcceptVisitorId, IdAcceptance, IdReading, IdScan, ReadIdDocument, ScanVisitorId};
use spalla_api::access::visits::list::ShowVisit;
use spalla_api::access::visits::printing::TestPrinter;
use spalla_api::systems::channels::{SendTestMessage, TestMessage};

pub fn routes() -> Router<Ui> {
    Router::new()
        .route("/id-check", get(show).post(scan))
        .route("/visits/{id}/accept-id", post(accept))
        .route("/settings/printers/test", post(test_printer))
        .route("/connections/{name}/test-message", post(test_message))
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Scanned {
    /// Empty: the visit is found by the name in the document.
    visit: String,
    /// The building that the desk shows. Empty: that of this gateway.
    site: String,
    scan: String,
}

async fn show(client: Client, Query(form): Query<Scanned>) -> Result<Response, PageError> {
    page(&client, &form, None, None, &Value::Null).await
}

async fn scan(client: Client, Form(form): Form<Scanned>) -> Result<Response, PageError> {
    match check(&client, &form).await {
        Ok((Some(id), reading)) if reading.document.level == "read" => Ok(to_visit(&id)),
        Ok((id, reading)) => page(&client, &form, id, Some(reading), &Value::Null).await,
        Err(refusal) if refusal.details["field"] == "scan" => page(&client, &form, None, None, &refusal.details["reason"]).await,
        Err(refusal) => Err(refusal.into()),
    }
}

/// Also returns the visit for which the check was recorded. Of several visits, or of one at another building, a person chooses.
async fn check(client: &Client, form: &Scanned) -> Result<(Option<String>, IdReading), ApiRefusal> {
    let (mut id, body) = (form.visit.clone(), IdScan { scan: form.scan.clone() });
    if id.is_empty() {
        let reading = client.call(ReadIdDocument { body: body.clone() }).await?.data;
        let [only] = &reading.visits[..] else { return Ok((None, reading)) };
        let here = if form.site.is_empty() { json!(client.me().await?.site) } else { json!(form.site) };
        if json!(client.call(ShowVisit { id: only.clone() }).await?.data.site) != here {
            return Ok((None, reading));
        }
        id.clone_from(only);
    }
    Ok((Some(id.clone()), client.call(ScanVisitorId { id, body }).await?.data))
}

async fn page(
    client: &Client,
    form: &Scanned,
    checked: Option<String>,
    reading: Option<IdReading>,
    unread: &Value,
) -> Result<Response, PageError> {
    let chosen = checked.or_else(|| crate::forms::given(&form.visit));
    let mut visits = Vec::new();
    for id in chosen.clone().map_or_else(|| reading.iter().flat_map(|reading| reading.visits.clone()).collect(), |id| vec![id]) {
        visits.push(client.call(ShowVisit { id }).await?.data);
    }
    let values = json!({
        "visit": chosen.and_then(|_| visits.pop()), "candidates": visits, "reading": reading, "unread": unread,
        "chosen_visit": form.visit, "chosen_site": form.site,
    });
    client.page("pages/id_check.html", values).await
}

#[derive(Deserialize)]
struct Acceptance {
    name: String,
    number_end: String,
}

async fn accept(
    client: Client,
    Path(id): Path<String>,
    Form(Acceptance { name, number_end }): Form<Acceptance>,
) -> Result<Response, PageError> {
    client.call(AcceptVisitorId { id: id.clone(), body: IdAcceptance { name, number_end } }).await?;
    Ok(to_visit(&id))
}

fn to_visit(id: &str) -> Response {
    Redirect::to(&format!("/visits/{}?done=visit-id-read", segment(id))).into_response()
}

#[derive(Deserialize)]
struct Test {
    /// A printer, or a recipient.
    to: String,
}

async fn test_printer(client: Client, Form(Test { to }): Form<Test>) -> Result<Response, PageError> {
    let result = client.call(TestPrinter { name: to }).await?.data;
    test_result(&client, "/settings/printers", &format!("print-{}", result.outcome), result.problem).await
}

async fn test_message(client: Client, Path(name): Path<String>, Form(Test { to }): Form<Test>) -> Result<Response, PageError> {
    let result = client.call(SendTestMessage { name: name.clone(), body: TestMessage { to } }).await?.data;
    let text = result.reason.map_or_else(|| "text-accepted".to_owned(), |reason| format!("why-{reason}"));
    test_result(&client, &format!("/connections/{}", segment(&name)), &text, result.problem).await
}

/// `text`: the key of the words for the outcome.
async fn test_result(client: &Client, back: &str, text: &str, detail: Option<String>) -> Result<Response, PageError> {
    client.page("pages/equipment_test.html", json!({ "back": back, "text": text, "detail": detail, "live_source": back })).await
}
