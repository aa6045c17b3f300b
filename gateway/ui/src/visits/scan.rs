//! Scans the code of a visitor's pass or invitation, with the camera or with a scanner that types.

use crate::client::Client;
use crate::error::ApiRefusal;
use crate::{PageError, Ui, visits};
use axum::Router;
use axum::extract::Form;
use axum::response::Response;
use axum::routing::get;
use serde::Deserialize;
use serde_json::json;
use spalla_api::access::credentials::{CheckCredential, PresentedToken};
use spalla_api::access::visits::list::{ListVisits, ShowVisit, VisitQuery};
use spalla_api::access::visits::rows::VisitRow;

pub fn routes() -> Router<Ui> {
    Router::new().route("/scan", get(show).post(check))
}

async fn show(client: Client) -> Result<Response, PageError> {
    client.page("pages/scan.html", json!({ "pass": null, "visit": null })).await
}

#[derive(Deserialize)]
struct Scanned {
    code: String,
}

async fn check(client: Client, Form(scanned): Form<Scanned>) -> Result<Response, PageError> {
    let code = pass_of(&scanned.code);
    let (pass, visit) = match client.call(CheckCredential { body: PresentedToken { token: code.clone() } }).await {
        // A pass of an employee has no visit, and a visit at another site may be hidden.
        Ok(found) => match &found.data.visit {
            Some(id) => (json!(found.data), visit(&client, id.to_string()).await.ok()),
            None => (json!(found.data), None),
        },
        Err(refusal) if refusal.status == 400 => {
            let visit = invited(&client, code).await?;
            (json!({ "state": if visit.is_some() { "invitation" } else { "unknown" } }), visit)
        }
        Err(refusal) => return Err(refusal.into()),
    };
    client.page("pages/scan.html", json!({ "pass": pass, "visit": visit })).await
}

async fn visit(client: &Client, id: String) -> Result<VisitRow, ApiRefusal> {
    let found = client.call(ShowVisit { id }).await?;
    Ok(VisitRow { may_change: Some(found.may_change), may_receive: Some(found.may_receive), ..found.data })
}

/// The next visit of the invitation with this code.
async fn invited(client: &Client, code: String) -> Result<Option<VisitRow>, ApiRefusal> {
    let query = VisitQuery { state: Some(visits::OPEN_STATES.into()), code: Some(code), limit: Some(1), ..VisitQuery::default() };
    Ok(client.call(ListVisits { query }).await?.data.into_iter().next())
}

/// The code of a pass. Phones may show it as a link, `https://…/pass/CODE`. Codes have no small letters, but scanners send them while Caps Lock
/// is on; some also send the kind of the code before it, such as `]Q1`.
pub fn pass_of(text: &str) -> String {
    let text = text.trim_matches(|letter: char| letter.is_whitespace() || letter.is_control()).to_ascii_uppercase();
    let text = text.strip_prefix(']').and_then(|rest| rest.get(2..)).unwrap_or(&text);
    match text.split_once("/PASS/").filter(|(address, _)| address.starts_with("HTTP")) {
        Some((_, code)) => percent_encoding::percent_decode_str(code).decode_utf8_lossy().into_owned(),
        None => text.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_link_to_a_pass_is_the_pass() {
        assert_eq!(pass_of(" 6BF%$ */:+-. \n"), "6BF%$ */:+-.");
        assert_eq!(pass_of("https://hq.example.com/pass/6BF%25%24%20X"), "6BF%$ X");
    }

    #[test]
    fn what_scanners_add_or_change_is_ignored() {
        for sent in ["6BF%$ X\r\n", "6BF%$ X\t", "\u{2}6BF%$ X\u{3}", "6bf%$ x", "]Q16BF%$ X", "HTTPS://HQ.EXAMPLE.COM/PASS/6bf%25%24%20x"]
        {
            assert_eq!(pass_of(sent), "6BF%$ X", "{sent:?}");
        }
    }
}
