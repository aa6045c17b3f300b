//! A role ends at its building. People with each default role at `hq` call every endpoint, stream and the pages about things of the plant.

mod company;
mod routes;

use crate::pages::Browser;
use company::{Company, SECRET, first};
use futures::future::join_all;
use reqwest::header::CONTENT_TYPE;
use routes::{DECLARED, EVERYBODY, FILTERED, HIDDEN, LOG_OUT, PAGES, REFUSED, SHARED, STREAMS};
use serde_json::{Value, json};
use spalla_api::{Access, Declaration, Scope, gateway_endpoints};
use spalla_tests::mesh::config_folder;
use spalla_tests::{Api, STEP_TIMEOUT, until};
use std::collections::BTreeSet;

fn endpoint(name: &str) -> &'static Declaration {
    gateway_endpoints().find(|endpoint| endpoint.name == name).unwrap_or_else(|| panic!("there is no endpoint {name}"))
}

#[test]
fn every_endpoint_has_an_entry() {
    let mut listed: BTreeSet<&str> = DECLARED.split_whitespace().chain(SHARED.split_whitespace()).chain([LOG_OUT]).collect();
    for (name, request) in [HIDDEN, FILTERED, STREAMS, REFUSED].concat() {
        let path = format!("/api/v1{}", request.split([' ', '?']).next().unwrap_or_default());
        let found = Declaration::find(gateway_endpoints(), &endpoint(name).method, &path);
        assert_eq!(found.map(|endpoint| endpoint.name), Some(name), "{request}");
        listed.insert(name);
    }
    let all: BTreeSet<&str> = gateway_endpoints().map(|endpoint| endpoint.name).collect();
    let differing: Vec<_> = all.symmetric_difference(&listed).collect();
    assert!(differing.is_empty(), "add these endpoints to tests/it/other_building/routes.rs, or remove them: {differing:?}");
    for name in DECLARED.split_whitespace() {
        let is_declared =
            matches!(endpoint(name).access, Access::Needs(_, Scope::Site | Scope::Mesh) | Access::NeedsEither(_, _, Scope::Mesh));
        assert!(is_declared, "{name} needs a request in another list");
    }
}

#[tokio::test]
async fn a_role_ends_at_its_building() {
    let mut company = Company::start().await;
    guards_get_the_alarms_of_their_building_only(&company).await;
    the_own_building_is_open(&company).await;
    streams_end_with_the_role(&company).await;
    company.propose_a_change().await;
    let mut found = the_plant_has_data_to_hide(&company).await;
    found.extend(join_all(company.limited.iter().map(|(role, api)| try_everything(&company, role, api))).await.concat());
    found.extend(what_everybody_may_do_is_no_authority(&company).await);
    company.end_four_eyes_control().await;
    found.extend(streams_have_no_data_and_end_with_the_session(&company).await);
    for (name, request) in REFUSED {
        let (status, text) = call(&company.olga, name, &company.fill(request)).await;
        if [401, 403, 404, 405, 415, 422].contains(&status) {
            found.push(format!("{name} {request} is refused without the limit, too: {status} {text}"));
        }
    }
    assert!(found.is_empty(), "{}", found.join("\n"));
    a_guard_releases_the_own_building_in_a_fire(&company).await;
}

async fn a_guard_releases_the_own_building_in_a_fire(company: &Company) {
    let guard = company.session("guard");
    let start = async |site: &str, flow: &str, input: Value| {
        guard.post_with_retry(&format!("/instances{site}"), &json!({ "flow": flow, "input": input })).await
    };
    for file in ["flows/evacuate-building.yaml", "site-flows/fire-release.yaml"] {
        company.olga.declare(&std::fs::read_to_string(config_folder().join(file)).expect("a flow")).await;
    }
    for (site, expected) in [("plant", 403), ("hq", 200)] {
        let release = start(&format!("?site={site}"), "spalla/fire-release", json!({})).await;
        assert_eq!(release.status, expected, "{}", release.text);
        let safe = start("", "spalla/evacuate-building", json!({ "building": site, "incident": "drill" })).await;
        assert_eq!(safe.status, expected, "{}", safe.text);
    }
    let is_released = async || guard.try_get("/door-modes/hq").await.filter(|modes| modes.data()["modes"]["releases"][0].is_object());
    until("the doors of hq are released", is_released).await;
    let items = async || guard.try_get("/work-items?mine=true").await.filter(|items| items.text.contains("All clear in Headquarters"));
    until("the guard is asked for the all-clear", items).await;
}

/// `request`: the path below `/api/v1`, and after a space the body.
async fn send(api: &Api, name: &str, request: &str) -> reqwest::Response {
    let (Declaration { method, path, .. }, (target, body)) = (endpoint(name), request.split_once(' ').unwrap_or((request, "")));
    let prefix = if path.starts_with("/api/v1") { "/api/v1" } else { "" };
    let mut request = api.request(method.as_str(), &format!("{prefix}{target}")).timeout(STEP_TIMEOUT);
    if !body.is_empty() {
        request = request.header(CONTENT_TYPE, "application/json").body(body.to_owned());
    }
    request.send().await.unwrap_or_else(|error| panic!("{name}: {error}"))
}

/// The status and the text. A stream is not read.
async fn call(api: &Api, name: &str, request: &str) -> (u16, String) {
    let response = send(api, name, request).await;
    let is_stream = response.headers().get(CONTENT_TYPE).is_some_and(|kind| kind == "text/event-stream");
    (response.status().as_u16(), if is_stream { String::new() } else { response.text().await.expect("a text") })
}

/// A request for an endpoint that has none of its own in the lists.
fn any_request(name: &str) -> String {
    let Declaration { method, path, .. } = endpoint(name);
    let fill = |segment: &'static str| match segment {
        "{site}" => "plant",
        _ if segment.starts_with('{') => "1",
        _ => segment,
    };
    let target = path.strip_prefix("/api/v1").unwrap_or(path).split('/').map(fill).collect::<Vec<_>>().join("/");
    if method.is_safe() { target } else { format!("{target} {{}}") }
}

/// Otherwise, the search for its data would prove nothing. Returns what is wrong.
async fn the_plant_has_data_to_hide(company: &Company) -> Vec<String> {
    let mut found = Vec::new();
    for (name, request) in HIDDEN {
        let (status, text) = call(&company.olga, name, &company.fill(request)).await;
        found.extend((status != 200).then(|| format!("{name} {request} is refused without the limit, too: {status} {text}")));
    }
    for (name, request) in FILTERED {
        let request = company.fill(request);
        let (_, text) = call(&company.olga, name, &request).await;
        found.extend(company.leaks(&request, &text).is_empty().then(|| format!("{name} {request} has no data of the plant: {text}")));
    }
    found
}

/// Returns what is wrong.
async fn try_everything(company: &Company, role: &str, api: &Api) -> Vec<String> {
    let own = |list: &[(&'static str, &str)]| list.iter().map(|(name, request)| (*name, company.fill(request))).collect::<Vec<_>>();
    let any = |names: &'static str| names.split_whitespace().map(|name| (name, any_request(name))).collect::<Vec<_>>();
    let lists = [
        (own(HIDDEN), [403, 404].as_slice()),
        (own(REFUSED), &[403, 404]),
        (any(DECLARED), &[403]),
        // A register is unknown to those who may not see it.
        (own(FILTERED), &[200, 403, 404]),
        (any(SHARED), &[]),
    ];
    let mut found = Vec::new();
    for (requests, expected) in lists {
        for (name, request) in requests {
            let (status, text) = call(api, name, &request).await;
            let leaks = company.leaks(&request, &text);
            if !leaks.is_empty() || !expected.is_empty() && !expected.contains(&status) {
                found.push(format!("{role}: {name} {request}: {status}, shows {leaks:?}"));
            }
        }
    }
    let scim = api.send(api.request("GET", "/scim/v2/Users")).await.expect("a response");
    found.extend((scim.status != 403).then(|| format!("{role}: SCIM: {}", scim.status)));
    let browser = Browser::of(api.clone());
    for address in PAGES.split_whitespace().map(|address| company.fill(address)) {
        let shown = browser.get(&address).await;
        let leaks = company.leaks(&address, &shown.text);
        if !leaks.is_empty() || shown.status >= 500 {
            found.push(format!("{role}: page {address}: {}, shows {leaks:?}", shown.status));
        }
    }
    found
}

/// Eve has the permissions of every employee in all buildings, and none of the things of the plant is hers. Returns what is wrong.
async fn what_everybody_may_do_is_no_authority(company: &Company) -> Option<String> {
    let eve = company.log_in("eve").await;
    let own = [HIDDEN, FILTERED, STREAMS, REFUSED].concat().into_iter().map(|(name, request)| (name, company.fill(request)));
    let any = DECLARED.split_whitespace().chain(SHARED.split_whitespace()).map(|name| (name, any_request(name)));
    let mut admitted = BTreeSet::new();
    for (name, request) in own.chain(any).filter(|(name, _)| endpoint(name).access != Access::Public) {
        if ![403, 404].contains(&call(&eve, name, &request).await.0) {
            admitted.insert(name);
        }
    }
    let expected: BTreeSet<&str> = EVERYBODY.split_whitespace().collect();
    let differing: Vec<_> = admitted.symmetric_difference(&expected).collect();
    (!differing.is_empty()).then(|| format!("what `approve` and `invite` allow differs from EVERYBODY in routes.rs: {differing:?}"))
}

fn ids(rows: &Value) -> Vec<&str> {
    rows.as_array().expect("a list").iter().filter_map(|row| row["id"].as_str()).collect()
}

async fn guards_get_the_alarms_of_their_building_only(company: &Company) {
    let complete = async |api: &Api, item: &str, choice: &str| {
        api.post_with_retry(&company.fill(&format!("/work-items/{item}/complete")), &json!({ "choice": choice })).await
    };
    // The flow has no input `site`, so its work item belongs to no building.
    let asking = company.olga.start_flow("it/ask", &json!({ "site": "hq" })).await;
    first(&company.olga, &format!("/work-items?instance={asking}")).await;
    for guard in ["guard", "gus"] {
        let api = company.session(guard);
        company.hq_gate.publish_event("forced", &json!({ "id": guard })).await.expect("acknowledged");
        let alarm = first(api, "/work-items?mine=true").await;
        assert_eq!(ids(api.get("/work-items").await.data()), [&alarm], "{guard}");
        assert_eq!(api.get("/whoami").await.data()["open_work_items"], 1, "{guard}");
        assert_eq!(complete(api, "ALARM", "acknowledge").await.status, 403, "{guard}");
        assert_eq!(complete(company.session("reception"), &alarm, "acknowledge").await.status, 403);
        let page = Browser::of(api.clone());
        assert!(page.page("/doors").await.contains(&format!("action=\"/alarms/{alarm}\"")), "{guard} has no button");
        assert_eq!(page.submit("/doors", &format!("/alarms/{alarm}"), &[("site", "hq")]).await.status, 200);
        until("the alarm has ended", async || (api.try_get("/instances?form=alarm").await?.body["total"] == 0).then_some(())).await;
    }
    let dora = company.log_in("dora").await;
    assert!(ids(dora.get("/work-items").await.data()).is_empty());
    assert_eq!(complete(&dora, "DESK", "admit").await.status, 403, "the role `desk` is declared for hq");
}

async fn the_own_building_is_open(company: &Company) {
    let note = company.olga.start_flow("it/note", &json!({ "site": "hq", "about": "coffee" })).await;
    let (list, [guard, display]) = ("/instances?status=finished&flow=it/note", ["guard", "display"].map(|role| company.session(role)));
    assert_eq!(first(guard, list).await, note);
    for path in [list.to_owned(), format!("/instances/{note}")] {
        let (to_guard, to_display) = (guard.get(&path).await, display.get(&path).await);
        assert!(to_guard.text.contains("coffee"), "{}", to_guard.text);
        assert!(to_display.text.contains(&note) && !to_display.text.contains("coffee"), "{}", to_display.text);
    }
    assert_eq!(guard.get(list).await.body["total"], 1);
    let form = Browser::of(guard.clone()).page("/flows/start?flow=it/note").await;
    assert!(form.contains("value=\"hq\"") && !form.contains("value=\"plant\""), "{form}");
    let unnamed = guard.start_flow("it/note", &json!({ "about": "tea" })).await;
    let started = until("it is shown", async || guard.try_get(&format!("/instances/{unnamed}")).await).await;
    assert_eq!(started.data()["input"]["site"], "hq", "{}", started.text);
    let of_operator = guard.get("/blocks").await.data()[0].clone();
    assert_eq!((&of_operator["reason"], &of_operator["may_lift"]), (&json!(""), &json!(false)));
    let block = guard.post_with_retry("/blocks", &json!({ "person": "dora", "reason": "at the gateway of the plant" })).await;
    assert_eq!(block.data()["site"]["id"], "hq", "{}", block.text);
    assert_eq!(call(guard, "LiftBlock", &format!("/blocks/{}", block.data()["id"].as_str().expect("an id"))).await.0, 200);
    let trail = company.session("auditor").get("/audit/export?group=site:hq").await;
    assert_eq!((trail.status, company.leaks("", &trail.text)), (200, Vec::new()));
    for (role, api) in company.limited.iter().filter(|(role, _)| role != "kiosk") {
        let browser = Browser::of(api.clone());
        let home = browser.get("/").await.location;
        let mut shown = browser.get(&home).await;
        if home == "/muster" {
            assert_eq!(shown.location, "/muster/hq", "{role}");
            shown = browser.get("/muster/hq").await;
        }
        assert_eq!(shown.status, 200, "{role} at {home}: {}", shown.text);
    }
    // A role for a building is given on the page of the person.
    let olga = Browser::of(company.olga.clone());
    let fields = [("id", "tom"), ("name", "Tom"), ("is_new", "yes"), ("role", "host"), ("role", "guard")];
    let limit = [("limit", "guard@hq"), ("limit", "operator@hq")];
    olga.submit("/people/new", "/people", &[&fields[..], &limit].concat()).await;
    assert_eq!(company.olga.get("/resources/person/tom").await.data()["roles"], json!(["host", "guard@hq"]));
    let mistyped = olga.submit("/people/new", "/people", &[("id", "tim"), ("name", "Tim"), ("is_new", "yes"), ("roles", "guard@hg")]).await;
    assert!(mistyped.text.contains("Did you mean guard@hq"), "{}", mistyped.text);
}

async fn streams_end_with_the_role(company: &Company) {
    let pia = company.log_in("pia").await;
    let mut streams = Vec::new();
    for (name, request) in [("FollowTrace", "/instances/INSTANCE/trace/stream"), ("WatchDevices", "/devices/watch?device=plant/gate")] {
        let stream = send(&pia, name, &company.fill(request)).await;
        assert_eq!(stream.status(), 200, "{name}");
        streams.push(stream);
    }
    company.olga.declare("{ kind: person, id: pia, name: Pia, roles: [ operator@hq ] }").await;
    for stream in streams {
        stream.text().await.expect("the stream ends");
    }
    assert_eq!(pia.get("/whoami").await.status, 200, "her session goes on");
}

async fn streams_have_no_data_and_end_with_the_session(company: &Company) -> Vec<String> {
    let mut found = Vec::new();
    for (name, request) in STREAMS {
        let mut open = Vec::new();
        for (role, _) in &company.limited {
            let session = company.log_in(role).await;
            open.push((role, send(&session, name, request).await, session));
        }
        let (mut unlimited, mut text) = (send(&company.olga, name, request).await, String::new());
        let (topic, state) = ("spalla/v1/plant/gate/state/position", json!({ "value": format!("{SECRET} {name}") }).to_string());
        company.plant_gate.publish(topic, state.as_bytes(), false).await.expect("acknowledged");
        while !text.contains(SECRET) {
            text += &String::from_utf8_lossy(&unlimited.chunk().await.expect("an event of the plant").expect("the stream goes on"));
        }
        let read = open.into_iter().map(async |(role, stream, session)| {
            assert!([200, 403].contains(&stream.status().as_u16()), "{role}: {name}");
            assert_eq!(call(&session, LOG_OUT, "/logout").await.0, 200);
            let text = stream.text().await.expect("the stream ends");
            (!company.leaks(request, &text).is_empty()).then(|| format!("{role}: {name}: {text}"))
        });
        found.extend(join_all(read).await.into_iter().flatten());
    }
    found
}
