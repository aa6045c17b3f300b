//! Makes the choice of a building last from page to page: it becomes part of the address when a page is opened without one.

use crate::building_switch::{buildings, sees_buildings, with_site};
use crate::client::Client;
use crate::emergencies::emergency_list::list;
use axum::extract::Request;
use axum::http::{Method, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Redirect, Response};
use serde_json::Value;

/// The pages that open with the last choice. A register can lack that building, and a form must not change what it saves to.
const FOLLOW_THE_CHOICE: [&str; 8] =
    ["/visits", "/visits/figures", "/doors", "/alarms", "/flows/library", "/audit", "/reports", "/devices"];

/// Leads to the building that was chosen last. An address with parameters is left as it is: it asks for something, such as the records of a
/// person, or shows the result of a form.
pub async fn follow(client: Client, request: Request, next: Next) -> Response {
    // Only a browser that opens a page asks for this type. A script that refreshes one does not.
    let accepted = request.headers().get(header::ACCEPT).and_then(|value| value.to_str().ok()).unwrap_or_default();
    let is_opened = request.method() == Method::GET && accepted.contains("application/xhtml+xml");
    let uri = request.uri().clone();
    let is_plain = FOLLOW_THE_CHOICE.contains(&uri.path()) && uri.query().is_none_or(str::is_empty);
    if is_opened
        && is_plain
        && let Some(chosen) = &client.chosen_site
        && let Ok(me) = client.caller::<Value>().await
        && applies(&me, chosen)
    {
        return Redirect::to(&with_site(uri.path(), &[], chosen)).into_response();
    }
    next.run(request).await
}

/// An earlier choice never leads away from an emergency.
fn applies(me: &Value, chosen: &str) -> bool {
    let offered = buildings(me);
    let emergencies = list(me, "shown_emergencies");
    let leads_away = !emergencies.is_empty() && emergencies.iter().all(|emergency| emergency["site"] != chosen);
    sees_buildings(me) && offered.len() > 1 && offered.contains(&chosen) && !leads_away
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_choice_applies_only_to_a_building_of_the_reader_and_not_beside_an_emergency() {
        let sites = json!([{ "name": "hq" }, { "name": "plant" }, { "name": "lab", "is_off_limits": true }]);
        let mut guard = json!({ "permissions": ["view"], "sites": sites });
        assert_eq!(["plant", "lab", "deleted", ""].map(|chosen| applies(&guard, chosen)), [true, false, false, false]);
        guard["shown_emergencies"] = json!([{ "site": "hq" }]);
        assert_eq!(["plant", "hq"].map(|chosen| applies(&guard, chosen)), [false, true]);
    }
}
