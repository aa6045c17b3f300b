//! The pages of operators, and what all pages share, at one gateway.

use super::{Browser, between, more, start_many};
use crate::PROGRAM;
use reqwest::Method;
use reqwest::header::{ACCEPT_ENCODING, CONTENT_ENCODING, CONTENT_TYPE, ETAG, IF_NONE_MATCH};
use serde_json::{Value, json};
use spalla_api::flows::settings::{FlowSettingsQuery, ShowFlowSettings};
use spalla_api::resources::library::{LibraryQuery, ListLibrary, ShowLibraryItem};
use spalla_api::systems::connections::ShowConnection;
use spalla_tests::{Api, Mesh, until};
use std::collections::{BTreeMap, BTreeSet};

const RESOURCES: &str = "
{ kind: person, id: olga, name: Olga, roles: [ operator ] }
---
{ kind: person, id: otto, roles: [ operator ] }
---
{ kind: person, id: gus, roles: [ guard ] }
---
{ kind: site, name: hq, title: Headquarters, time_zone: Europe/Berlin }
---
{ kind: device, id: hq/reader, profile: qr-reader }
";

/// Ends in an incident, because its input is no number.
const STUCK_FLOW: &str = "
document: { dsl: '1.0.3', namespace: it, name: stuck, version: '1.0.0', metadata: { spalla/business-key: '${ .key }' } }
do: [ { count: { set: { next: '${ .key + 1 }' } } } ]
";

#[tokio::test]
async fn an_operator_runs_a_building_from_its_pages() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let api = &mesh.nodes[0].api;
    api.wait_for_default_flows().await;
    api.declare(RESOURCES).await;
    let (olga, otto) = (Browser::log_in(api, "olga").await, Browser::log_in(api, "otto").await);
    assert_eq!(olga.get("/").await.location, "/setup", "the organisation has no name yet");
    assert_eq!(Browser::log_in(api, "gus").await.get("/").await.location, "/doors");
    only_files_and_chapters_of_the_manual_are_compressed(&olga).await;
    a_refused_form_has_an_address_until_it_succeeds(&olga, &otto).await;
    a_page_shows_why_its_form_was_refused(&olga).await;
    incidents_beyond_the_first_page_are_found_and_cancelled(&olga).await;
    a_draft_is_compared_with_the_deployed_flow(&olga).await;
    a_ready_flow_is_set_up(&olga).await;
    every_text_of_a_ready_flow_is_translated(api).await;
    a_device_and_a_connection_are_added(&olga).await;
    building_organisation_and_mail_server_are_changed(&olga).await;
    a_change_waits_for_a_second_operator(&olga, &otto).await;
    a_person_logs_out_and_in(api).await;
}

async fn only_files_and_chapters_of_the_manual_are_compressed(olga: &Browser) {
    let load = async |path: &str, name, value: &str| olga.request(Method::GET, path).header(name, value).send().await.expect("a response");
    for (path, accepted, status, is_compressed) in [
        ("/ui/style.css", "gzip, br", 200, true),
        ("/ui/style.css", "identity", 200, false),
        ("/help/devices", "gzip", 200, true),
        ("/help/unknown", "gzip", 404, false),
        ("/help?search=door", "gzip", 200, false),
        ("/style", "gzip", 200, false),
    ] {
        let response = load(path, ACCEPT_ENCODING, accepted).await;
        assert_eq!(response.status(), status, "{path}");
        assert_eq!(response.headers().contains_key(CONTENT_ENCODING), is_compressed, "{path} with {accepted}");
        assert!(response.headers().contains_key(CONTENT_TYPE), "{path} is empty");
    }
    let first = load("/ui/style.css", ACCEPT_ENCODING, "gzip").await;
    let second = load("/ui/style.css", IF_NONE_MATCH, first.headers()[ETAG].to_str().expect("a text")).await;
    assert_eq!(second.status(), 304, "a file that the browser has is not sent again");
}

async fn a_refused_form_has_an_address_until_it_succeeds(olga: &Browser, otto: &Browser) {
    let typed = [("text", "kind: wrong"), ("apply", "yes")];
    let address = olga.post("/settings?edit=&done=deleted", "/settings", &typed).await.location;
    assert!(address.starts_with("/settings?edit=&shown="), "{address}");
    for _ in 0..2 {
        let text = olga.page(&address).await;
        assert!(text.contains("/help/reference/errors#invalid") && text.contains("kind: wrong</textarea>"), "{text}");
    }
    assert_eq!(otto.get(&address).await.location, "/settings?edit=&done=answer-expired", "typed texts are for one session only");
    let second = olga.post(&address, "/settings", &typed).await.location;
    let role = "{ kind: role, name: porter, allows: [ view ] }";
    assert_eq!(olga.post(&second, "/settings", &[("text", role), ("apply", "yes")]).await.location, "/settings?done=settings-applied");
    for address in [address, second] {
        assert_eq!(olga.get(&address).await.location, "/settings?edit=");
    }
    assert!(olga.submit("/settings", "/settings", &[("text", role)]).await.text.contains("role porter"), "it is only checked");
    assert!(olga.page("/settings?edit=role%2Fporter").await.contains("name: porter"));
}

async fn a_page_shows_why_its_form_was_refused(olga: &Browser) {
    let refused = olga.submit("/settings", "/delete", &[("kind", "profile"), ("name", "qr-reader")]).await;
    let reason = between(&refused.text, "<p class=\"banner bad\"", "</p>");
    assert!(
        refused.status == 200 && reason.contains("/help/reference/errors#conflict") && refused.text.contains("Headquarters"),
        "{refused:?}"
    );
    assert_eq!(olga.post("/settings", "/delete", &[("kind", "role"), ("name", "porter")]).await.location, "/settings?done=deleted");
}

async fn incidents_beyond_the_first_page_are_found_and_cancelled(olga: &Browser) {
    for text in [STUCK_FLOW, &STUCK_FLOW.replace("stuck", "other")] {
        let deployed = olga.post("/flows/edit", "/flows/edit", &[("text", text), ("deploy", "yes")]).await;
        assert_eq!(deployed.location, "/flows?done=flow-deployed");
    }
    olga.api.start_flow("it/other", &json!({ "key": "of-another-flow" })).await;
    let oldest = olga.api.start_flow("it/stuck", &json!({ "key": "the-oldest" })).await;
    start_many(&olga.api, "it/stuck", 100).await;
    for address in ["/flows", "/buildings"] {
        let first = olga.page(address).await;
        assert!(!first.contains("the-oldest") && olga.page(&more(&first)).await.contains("the-oldest"), "{address}");
    }
    let second = olga.page(&more(&olga.page("/flows/instances?flow=stuck").await)).await;
    assert!(second.contains("the-oldest") && !second.contains("of-another-flow"), "the next page keeps the filter");
    let address = format!("/flows/instances/{oldest}");
    assert!(olga.page(&address).await.contains("/retry"));
    let cancelled = olga.post(&address, &format!("{address}/cancel"), &[("reason", "Not needed")]).await;
    assert_eq!(cancelled.location, format!("{address}?done=instance-cancel"));
    until("it has ended", async || olga.get("/flows/instances?status=cancelled").await.text.contains("the-oldest").then_some(())).await;
}

async fn a_draft_is_compared_with_the_deployed_flow(olga: &Browser) {
    assert!(olga.page("/flows/edit?flow=it%2Fstuck%3A1.0.0").await.contains("/flows/start?flow=it%2Fstuck"));
    let answer = async |action: &str, fields: &[(&str, &str)]| -> Value {
        serde_json::from_str(&olga.post("/flows/edit", action, fields).await.text).expect("JSON")
    };
    let draft = STUCK_FLOW.replace("'1.0.0'", "'1.1.0'");
    let preview = answer("/flows/preview", &[("text", &draft)]).await;
    assert!(preview["ok"] == true && preview["svg"].is_string() && preview["compared"] == "it/stuck:1.0.0", "{preview}");
    assert!(preview["lines"].as_array().expect("lines").iter().any(|line| line["sign"] == "+"), "{preview}");
    let invalid = answer("/flows/preview", &[("text", "do: 1")]).await;
    assert!(invalid["ok"] == false && invalid["diagnostics"][0]["message"].is_string(), "{invalid}");
    assert!(answer("/flows/test", &[("text", &draft), ("scenarios", "1")]).await["error"].is_string());
}

async fn a_ready_flow_is_set_up(olga: &Browser) {
    assert!(olga.page("/flows/library").await.contains("Alarm of a device"));
    assert!(olga.page("/flows/library/spalla%2Falarm").await.contains("Alarm of a device"));
    let address = "/flows/settings/spalla/alarm?site=hq";
    assert!(olga.page(address).await.contains("<option value=\"guard\" selected>"));
    let form = |role| [("enabled", "on"), ("shown.guards", "guard"), ("value.guards", role)];
    assert!(olga.submit(address, address, &form("")).await.text.contains("aria-invalid=\"true\""), "the problem is at its field");
    assert_eq!(olga.post(address, address, &form("reception")).await.location, format!("{address}&done=library-saved"));
    let query = FlowSettingsQuery { site: Some("hq".into()) };
    let view = olga.api.call(ShowFlowSettings { namespace: "spalla".into(), name: "alarm".into(), query }).await.expect("settings").data;
    assert!(view.settings.iter().any(|setting| setting.name == "guards" && setting.value == "reception"), "{view:?}");
}

async fn every_text_of_a_ready_flow_is_translated(api: &Api) {
    let page = |after| ListLibrary { query: LibraryQuery { kind: Some("flow".into()), newer: false, limit: Some(10), after } };
    let flows = api.client().all(page).await.expect("the library");
    assert!(flows.total > 10 && flows.data.len() == flows.total, "{} of {}", flows.data.len(), flows.total);
    let mut texts = BTreeSet::new();
    for item in flows.data {
        let text = api.call(ShowLibraryItem { name: item.name }).await.expect("a flow").data.text;
        texts.extend([item.title, item.summary]);
        for setting in &spalla_shared::flow::check(&text).expect("a valid flow").plan.settings.settings {
            let labels = setting.choices.iter().map(|(_, label)| label);
            texts.extend([&setting.title, &setting.description].into_iter().chain(labels).map(ToString::to_string));
        }
    }
    let words = format!("{}/../gateway/ui/assets/words", env!("CARGO_MANIFEST_DIR"));
    let files = std::fs::read_dir(&words).expect("a folder").map(|file| file.expect("a file").file_name().to_string_lossy().into_owned());
    let languages: Vec<String> = files.filter(|name| !name.contains('.') && name != "en").collect();
    assert!(!languages.is_empty());
    for code in languages {
        let file = std::fs::read_to_string(format!("{words}/library.{code}.json")).expect("translations");
        let translated: BTreeMap<String, String> = serde_json::from_str(&file).expect("JSON");
        let missing: Vec<_> = texts.iter().filter(|text| !text.is_empty() && !translated.contains_key(*text)).collect();
        assert!(missing.is_empty(), "words/library.{code}.json lacks {missing:#?}");
    }
}

async fn a_device_and_a_connection_are_added(olga: &Browser) {
    assert!(olga.page("/devices/new").await.contains("<option value=\"room-lock\">Room lock</option>"));
    let device = [("site", "hq"), ("name", "door"), ("profile", "room-lock"), ("title", "Side door")];
    let added = olga.submit("/devices/new", "/devices/new", &device).await;
    assert!(added.location.starts_with("/devices/hq/door?shown=") && added.text.contains("Side door"), "{added:?}");
    assert!(olga.submit("/devices/new", "/devices/new", &device).await.text.contains("exists already"));
    for (title, name) in [("Door", "door-2"), ("Вход", "vkhod"), ("Вход", "vkhod-2")] {
        let titled = olga.submit("/devices/new", "/devices/new", &[("site", "hq"), ("profile", "room-lock"), ("title", title)]).await;
        assert!(titled.location.starts_with(&format!("/devices/hq/{name}?shown=")), "{titled:?}");
    }
    // The door with this title has another name than the one that the title leads to.
    let namesake = [("site", "hq"), ("title", "SIDE DOOR"), ("profile", "room-lock")];
    assert!(olga.submit("/doors/new", "/doors/new", &namesake).await.text.contains("A door in this building has this name."));
    let rotated = olga.submit("/devices/hq/door", "/devices/hq/door/rotate", &[]).await;
    assert_ne!(between(&added.text, "<dl class=\"facts\">", "</dl>"), between(&rotated.text, "<dl class=\"facts\">", "</dl>"));

    assert!(olga.page("/connections/new").await.contains("Roundup Issue Tracker"));
    let address = "/connections/new?connector=roundup";
    let form = olga.page(address).await;
    assert!(["parameter-url", "secret", "feed-tickets"].iter().all(|field| form.contains(&format!("name=\"{field}\""))), "{form}");
    // No feed, so nothing is sent to the address.
    let fields = [("connector", "roundup"), ("name", "desk"), ("parameter-url", "https://desk.example.com"), ("secret", "desk-login")];
    let added = olga.submit(address, "/connections", &fields).await;
    assert!(added.location == "/connections/desk?done=connection-added" && added.text.contains("desk.create"), "{added:?}");
    assert_eq!(olga.api.call(ShowConnection { name: "desk".into() }).await.expect("a connection").data.secrets, ["desk-login"]);
    assert!(olga.page("/connections").await.contains("Roundup Issue Tracker"));
}

async fn building_organisation_and_mail_server_are_changed(olga: &Browser) {
    let save = async |address: &str, fields: &[(&str, &str)]| olga.submit(address, address, fields).await;
    let building = |zone| [("title", "Main office"), ("time_zone", zone), ("address", "Quay 1")];
    let refused = save("/settings/buildings/hq", &building("Nowhere")).await;
    assert!(refused.location.contains("shown=") && refused.text.contains("Quay 1</textarea>"), "{refused:?}");
    assert!(save("/settings/buildings/hq", &building("Europe/London")).await.text.contains("<h1>Main office</h1>"));
    let floor = [("title", "Lobby"), ("picture", "<svg xmlns=\"http://www.w3.org/2000/svg\"/>"), ("places", r#"{"hq/door": [10, 20]}"#)];
    assert!(save("/floors/hq", &floor).await.text.contains(">Lobby</strong> <span class=\"small\">One door"));
    assert_eq!(olga.get("/floors/nowhere").await.status, 404);
    for (path, accepted, expected) in
        [("/nowhere", "text/html", "text/html"), ("/nowhere", "*/*", "json"), ("/api/v1/nowhere", "text/html", "json")]
    {
        let response = olga.request(reqwest::Method::GET, path).header("accept", accepted).send().await.unwrap();
        assert!(response.status() == 404 && response.headers()["content-type"].to_str().unwrap().contains(expected), "{path} {accepted}");
    }

    let organisation = |days| [("title", "Acme Ltd"), ("visits_kept_days", days)];
    assert!(save("/settings/organisation", &organisation("many")).await.text.contains("/help/reference/errors#invalid"));
    assert!(save("/settings/organisation", &organisation("30")).await.text.contains("Acme Ltd<small>"));
    for (typed, stored) in [("400", "400"), ("a year", "400"), ("7", "400"), ("", "")] {
        save("/settings/organisation", &[&organisation("30")[..], &[("leavers_kept_days", typed)]].concat()).await;
        let page = olga.get("/settings/organisation").await;
        assert!(page.text.contains(&format!(r#"min="30" max="3650" value="{stored}""#)), "{typed}: {page:?}");
    }

    let server = |port| {
        let login = [("user", "spalla"), ("password", "a secret of the server")];
        [[("host", "mail.example.com"), ("port", port)], [("encryption", "tls"), ("sender", "doors@example.com")], login].concat()
    };
    for (port, outcome) in [("none", "shown="), ("", "done=mail-saved")] {
        let page = save("/settings/mail", &server(port)).await;
        assert!(
            page.location.contains(outcome) && page.text.contains("mail.example.com") && !page.text.contains("a secret of"),
            "{page:?}"
        );
    }
    assert!(!olga.submit("/settings/mail", "/settings/mail/remove", &[]).await.text.contains("doors@example.com"));
}

async fn a_change_waits_for_a_second_operator(olga: &Browser, otto: &Browser) {
    let policy = "{ kind: policy, name: four-eyes, mode: enforce, applies_to: { actions: [ change ] }, \
                  require: { approval: { by: [ 'role:operator' ] } } }";
    olga.api.declare(policy).await;
    let proposed = olga.post("/settings", "/settings", &[("text", "{ kind: person, id: paul, roles: [ guard ] }"), ("apply", "yes")]).await;
    assert_eq!(proposed.location, "/settings?done=settings-pending");
    for address in ["/settings", "/flows"] {
        assert!(otto.page(address).await.contains("+ id: paul"), "{address} shows the changed lines");
    }
}

async fn a_person_logs_out_and_in(api: &Api) {
    let anonymous = Browser::of(Api::new(api.base.clone(), ""));
    assert_eq!(anonymous.get("/account").await.location, "/login?next=%2Faccount");
    let code = api.expect(|| spalla_api::people::login_links::CreateLoginCode { person: "gus".into() }).await.data.code;
    let first = anonymous.post("/login", "/login", &[("code", &code), ("password", "a long password"), ("next", "/account")]).await;
    assert_eq!(first.location, "/account");
    let form = |password| [("person", "gus"), ("password", password)];
    assert_eq!(anonymous.submit("/login", "/login", &form("a wrong password")).await.status, 401);
    assert_eq!(anonymous.post("/login", "/login", &form("a long password")).await.location, "/");
    let gus = Browser::log_in(api, "gus").await;
    assert!(gus.page("/account").await.contains("Guard"));
    assert!(gus.submit("/machine", "/machine", &[("code", "WRONG")]).await.text.contains("role=\"alert\""));
    assert_eq!(gus.post("/account", "/logout", &[]).await.location, "/login");
    assert_eq!(gus.get("/account").await.location, "/login?next=%2Faccount");
}
