//! The forms of resources, their secrets and scheduled backups, at one gateway.

use super::{Browser, Shown, between};
use crate::PROGRAM;
use crate::failover::erp::Erp;
use serde_json::{Value, json};
use spalla_api::mesh::backup::ListBackups;
use spalla_api::resources::declarations::ShowResource;
use spalla_api::systems::connections::CheckConnection;
use spalla_api::systems::secrets::{NewSecret, SetSecret, ShowSecret};
use spalla_tests::{Api, Mesh, until};

const RESOURCES: &str = "
{ kind: person, id: olga, roles: [ operator ] }
---
{ kind: person, id: otto, roles: [ operator ] }
---
{ kind: device, id: hq/gate, profile: shelly-strike, title: Gate }
---
{ kind: policy, name: careful, mode: monitor, applies_to: { actions: [ grant ] }, require: { approval: { choices: [ fine ] } } }
";
const FOUR_EYES: &str = "{ kind: policy, name: four-eyes, mode: enforce, applies_to: { actions: [ change ] }, \
                         require: { approval: { by: [ 'role:operator' ] } } }";
const TOKEN: &str = "token-41c9-never-to-be-seen";

#[tokio::test]
async fn resources_and_their_secrets_are_entered_in_forms() {
    let (mesh, erp) = (Mesh::start(PROGRAM, &["hq"]).await, Erp::start().await);
    let api = &mesh.nodes[0].api;
    api.declare(RESOURCES).await;
    let olga = Browser::log_in(api, "olga").await;
    a_room_gets_its_name_from_its_title(&olga).await;
    a_form_keeps_other_keys_and_other_changes(&olga).await;
    a_login_is_sent_only_to_the_address_for_which_it_was_entered(&olga, &erp).await;
    a_chat_gets_its_roles_from_the_form_and_keeps_their_channels(&olga, &erp).await;
    a_webhook_accepts_the_secret_of_its_form(&olga).await;
    the_first_scheduled_backup_is_made_at_once(&olga).await;
    single_sign_on_is_offered_after_it_was_saved(&olga).await;
    api.declare(FOUR_EYES).await;
    what_lets_somebody_do_more_waits_for_a_second_person(&olga, &erp).await;
}

/// Sends the form of a page with the version that the page has now.
async fn save(olga: &Browser, address: &str, fields: &[(&str, &str)]) -> Shown {
    let version = version_in(&olga.page(address).await);
    let action = if address.starts_with("/connections/new") { "/connections" } else { address };
    let shown = olga.submit(address, action, &[fields, &[("version", &version)]].concat()).await;
    assert!(shown.status == 200 && !shown.text.contains(TOKEN), "{shown:?}");
    shown
}

fn version_in(page: &str) -> String {
    between(page, "name=\"version\" value=\"", "\"").replace("&quot;", "\"")
}

async fn declared(olga: &Browser, kind: &str, name: &str) -> Value {
    olga.api.call(ShowResource { kind: kind.into(), name: name.into() }).await.expect("a resource").document.data
}

async fn a_room_gets_its_name_from_its_title(olga: &Browser) {
    let refused = save(olga, "/settings/rooms/new", &[("title", "Blue room")]).await;
    assert!(refused.text.contains("id=\"doors-hint\">This is needed.") && refused.text.contains("value=\"Blue room\""), "{refused:?}");
    let fields = [("title", "Blue room"), ("doors", "hq/gate")];
    assert_eq!(save(olga, "/settings/rooms/new", &fields).await.location, "/settings/rooms?done=settings-applied");
    let expected = json!({ "kind": "area", "name": "room/blue-room", "title": "Blue room", "doors": ["hq/gate"] });
    assert_eq!(declared(olga, "area", "room/blue-room").await, expected);
    assert!(save(olga, "/settings/rooms/new", &fields).await.text.contains("This name is taken."));
    assert!(save(olga, "/settings/roles/new", &[("title", "Guard")]).await.text.contains("This name is taken."));
    let saved = olga.page("/settings/rooms/edit?name=room%2Fblue-room").await;
    assert!(between(&saved, "id=\"facts\"", "<details id=\"edit\">").contains(">Gate<"), "it is read first: {saved}");
    assert!(olga.page("/settings/rooms/export").await.contains("title: Blue room"));
}

async fn a_form_keeps_other_keys_and_other_changes(olga: &Browser) {
    let address = "/settings/policies/edit?name=careful";
    let opened = version_in(&olga.page(address).await);
    let fields = |people| [("title", "Careful"), ("mode", "monitor"), ("actions", "grant"), ("people", people)];
    save(olga, address, &fields("2")).await;
    let late = olga.submit(address, address, &[&fields("3")[..], &[("version", &opened)]].concat()).await;
    assert!(late.text.contains("somebody else has changed this"), "{late:?}");
    assert!(!late.text.contains("id=\"edit\"") && !late.text.contains("id=\"facts\""), "what was typed is open, and no fact");
    assert_eq!(declared(olga, "policy", "careful").await["require"], json!({ "approval": { "people": 2, "choices": ["fine"] } }));
}

async fn a_login_is_sent_only_to_the_address_for_which_it_was_entered(olga: &Browser, erp: &Erp) {
    let [first, second] = ["first", "second"].map(|path| format!("http://127.0.0.1:{}/{path}", erp.port()));
    let fields = [("connector", "scim"), ("name", "hrms"), ("parameter-url", &first), ("secret-token", TOKEN)];
    assert!(save(olga, "/connections/new?connector=scim", &fields).await.text.contains("Secret stored"));
    let logins = async || {
        olga.api.call(CheckConnection { name: "hrms".into() }).await.expect("results");
        erp.requests().iter().filter(|request| request.contains(TOKEN)).count()
    };
    assert_eq!(logins().await, 1);
    assert!(save(olga, "/connections/hrms/edit", &[("title", "HR"), ("parameter-url", &first)]).await.text.contains("Secret stored"));
    assert!(save(olga, "/connections/hrms/edit", &[("parameter-url", &second)]).await.text.contains("Secret missing"));
    assert_eq!(logins().await, 1);
}

async fn a_chat_gets_its_roles_from_the_form_and_keeps_their_channels(olga: &Browser, erp: &Erp) {
    let url = format!("http://127.0.0.1:{}", erp.port());
    let chat = json!({ "kind": "connection", "name": "chat", "connector": "slack", "parameters": { "url": url, "channel": "C1" },
        "secrets": { "token": "chat" }, "channels": { "guard": { "channel": "C2" }, "host": {} } });
    olga.api.declare(&chat.to_string()).await;
    let same = [("parameter-url", &*url), ("parameter-channel", "C1"), ("secret", "chat")];
    save(olga, "/connections/chat/edit", &[&same[..], &[("chat_roles", "guard"), ("chat_roles", "reception")]].concat()).await;
    assert_eq!(declared(olga, "connection", "chat").await["channels"], json!({ "guard": { "channel": "C2" }, "reception": {} }));
}

async fn a_webhook_accepts_the_secret_of_its_form(olga: &Browser) {
    let fields = [("title", "Visits"), ("scheme", "bearer"), ("type.0", "acme.visit"), ("secret-token", TOKEN)];
    assert!(save(olga, "/settings/webhooks/new", &fields).await.text.contains("Ready"));
    let http = reqwest::Client::builder().no_proxy().build().expect("an HTTP client");
    for (token, status) in [("wrong", 401), (TOKEN, 200)] {
        let response = http.post(format!("{}/hooks/visits", olga.api.base)).bearer_auth(token).body("{}").send().await;
        assert_eq!(response.expect("a response").status(), status);
    }
}

async fn the_first_scheduled_backup_is_made_at_once(olga: &Browser) {
    let unsaved = olga.page("/settings/backups").await;
    assert!(!between(&unsaved, r#"name="enabled""#, ">").contains("checked"), "{unsaved}");
    assert!(olga.page("/setup").await.contains("No backup is made"));
    save(olga, "/settings/backups", &[("enabled", "yes"), ("at", "02:00"), ("keep", "2")]).await;
    assert!(olga.page("/setup").await.contains("Daily backups are switched on"));
    let stored = until("the backup has ended", async || {
        let stored = olga.api.call(ListBackups {}).await.ok()?.data.pop()?.backups;
        stored.filter(|stored| !stored.is_due || stored.problem.is_some())
    })
    .await;
    assert_eq!((stored.count, stored.problem), (1, None));
    assert!(olga.page("/settings").await.contains("Up to date"));
}

async fn single_sign_on_is_offered_after_it_was_saved(olga: &Browser) {
    let fields = |issuer| [("enabled", "yes"), ("issuer", issuer), ("client_id", "a"), ("title", "Acme account"), ("secret-token", TOKEN)];
    assert!(save(olga, "/settings/single-sign-on", &fields("login.example.com")).await.text.contains("aria-invalid=\"true\""));
    assert!(save(olga, "/settings/single-sign-on", &fields("https://login.example.com")).await.text.contains("Secret stored"));
    assert!(Browser::of(Api::new(olga.api.base.clone(), "")).page("/login").await.contains("Acme account"));
    assert_eq!(declared(olga, "organisation", "settings").await["backups"]["keep"], 2);
}

async fn what_lets_somebody_do_more_waits_for_a_second_person(olga: &Browser, erp: &Erp) {
    let role = save(olga, "/settings/roles/new", &[("title", "Porter"), ("allows", "open")]).await;
    assert_eq!(role.location, "/settings/roles?done=settings-pending");
    let provider = [("enabled", "yes"), ("issuer", "https://other.example.com"), ("client_id", "a"), ("secret-token", TOKEN)];
    assert!(save(olga, "/settings/single-sign-on", &provider).await.location.ends_with("done=secret-after-approval"));
    assert_eq!(declared(olga, "organisation", "settings").await["single_sign_on"]["issuer"], "https://login.example.com");

    let url = format!("http://127.0.0.1:{}", erp.port());
    let fields = [("connector", "scim"), ("name", "staff"), ("parameter-url", &url), ("secret-token", TOKEN), ("feed-people", "yes")];
    assert_eq!(save(olga, "/connections/new?connector=scim", &fields).await.location, "/connections?done=settings-pending");
    assert!(olga.api.call(ShowSecret { name: "connection/staff".into() }).await.expect("a status").data.is_stored);
    assert!(declared(olga, "connection", "staff").await["feeds"].is_null());
    let mail = olga.api.call(SetSecret { name: "mail".into(), body: NewSecret { content: json!({ "token": TOKEN }) } }).await;
    assert_eq!(mail.expect_err("other secrets of the mesh have endpoints of their own").status, 404);
}
