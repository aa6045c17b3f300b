//! Scans the code of a visitor's pass or invitation, with the camera or with a scanner that types.

use super::client::Client;
use super::{PageError, Ui, segment};
use axum::Router;
use axum::extract::Form;
use axum::response::Response;
use axum::routing::get;
use serde::Deserialize;
use serde_json::{Value, json};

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
    match client.post("/credentials/check", &json!({ "token": pass_of(&scanned.code) })).await {
        Ok(mut found) => {
            let pass = found["data"].take();
            // A pass of an employee has no visit, and a visit at another site may be hidden.
            let visit = match pass["visit"].as_str() {
                Some(id) => client.get(&format!("/visits/{}", segment(id))).await.map_or(Value::Null, |mut visit| visit["data"].take()),
                None => Value::Null,
            };
            client.page("pages/scan.html", json!({ "pass": pass, "visit": visit })).await
        }
        Err(refusal) if refusal.status == 400 => {
            let visit = invited(&client, &pass_of(&scanned.code)).await?;
            let state = if visit.is_null() { "unknown" } else { "invitation" };
            client.page("pages/scan.html", json!({ "pass": { "state": state }, "visit": visit })).await
        }
        Err(refusal) => Err(refusal.into()),
    }
}

/// The next visit of the invitation with this code. Null: there is none.
async fn invited(client: &Client, code: &str) -> Result<Value, PageError> {
    let letters = |text: &str| text.chars().filter(char::is_ascii_alphanumeric).collect::<String>();
    let found = client.get(&format!("/visits?state=expected,waiting,inside,away&search={}", segment(&letters(code)))).await?;
    let has_code = |visit: &&Value| visit["journey"]["code"].as_str().is_some_and(|own| letters(own) == letters(code));
    Ok(found["data"].as_array().into_iter().flatten().find(has_code).cloned().unwrap_or_default())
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
