//! Accounts, sessions, API tokens and permissions over several gateways.

use crate::pages::{Browser, between};
use crate::{PROGRAM, SITES};
use serde_json::{Value, json};
use spalla_shared::verb::Verb;
use spalla_tests::api::Api;
use spalla_tests::{Mesh, until};

const PEOPLE: &str = "
{ kind: person, id: gus, roles: [ guard-hq ] }
---
{ kind: person, id: rita, roles: [ reception ] }
---
{ kind: person, id: paul, roles: [ personnel ] }
---
{ kind: person, id: olga, roles: [ operator ] }
---
{ kind: role, name: guard-hq, allows: [ view, open ], sites: [ hq ] }
---
{ kind: role, name: personnel, allows: [ view, people ] }
---
document: { dsl: '1.0.3', namespace: it, name: open-once, version: '1.0.0', metadata: { spalla/permission: open } }
do: [ { now: { set: { door: '${ .door }' } } } ]
";

#[tokio::test]
async fn a_session_works_at_every_gateway_until_it_is_ended() {
    let mut mesh = Mesh::start(PROGRAM, &SITES).await;
    assert_eq!(mesh.nodes[0].api.apply(PEOPLE).await.status, 200);
    let rita = mesh.nodes[0].api.log_in("rita").await;
    for node in &mesh.nodes {
        let rita = rita.at(&node.api);
        until("the gateway accepts the session", async || (rita.try_get("/whoami").await?.data()["person"] == "rita").then_some(())).await;
    }
    // The gateway that started the session fails, and then another one: the last gateway has no quorum, but still knows who asks.
    let last = rita.at(&mesh.nodes[2].api);
    mesh.nodes[0].kill();
    assert_eq!(last.get("/flows").await.status, 200);
    mesh.nodes[1].kill();
    assert_eq!(last.get("/flows").await.status, 200);
    mesh.nodes[0].start();
    mesh.nodes[1].start();
    mesh.wait_ready().await;
    assert_eq!(mesh.nodes[1].api.post_with_retry("/people/rita/end-sessions", &json!({})).await.status, 200);
    until("the session has ended everywhere", async || (last.try_get("/whoami").await?.status == 401).then_some(())).await;
}

#[tokio::test]
async fn people_do_only_what_their_roles_allow_and_denials_are_audited() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let local = &mesh.nodes[0].api;
    assert_eq!(local.apply(PEOPLE).await.status, 200);
    let (gus, rita) = (local.log_in("gus").await, local.log_in("rita").await);
    let open = |door: &str| json!({ "flow": "it/open-once", "input": { "door": door }, "key": door });
    assert_eq!(gus.post_with_retry("/instances", &open("hq/main")).await.status, 200);
    let elsewhere = gus.post("/instances", &open("plant/main")).await;
    assert!(elsewhere.status == 403 && elsewhere.message().contains("`open` at site `plant`"), "{}", elsewhere.text);
    let both = json!({ "flow": "it/open-once", "input": { "site": "hq", "door": "plant/main" }, "key": "both" });
    assert_eq!(gus.post("/instances", &both).await.status, 403, "the permission is needed at every site that the input names");
    assert_eq!((gus.get("/devices/hq/none").await.status, gus.get("/devices/plant/none").await.status), (404, 403));
    assert_eq!(rita.post("/instances", &open("hq/side")).await.status, 403);
    assert_eq!(gus.apply("{ kind: person, id: gus, roles: [ operator ] }").await.status, 403, "a guard must not become an operator");
    assert_eq!(gus.get("/backup").await.status, 403);
    let explained = gus.get("/permissions?verb=open&site=hq").await;
    assert!(explained.data()["allowed"] == true && explained.text.contains("guard-hq"), "{}", explained.text);
    until("the denials are in the audit trail", async || {
        local.get("/audit?action=permission.denied&limit=100").await.text.contains("user:gus").then_some(())
    })
    .await;
}

/// Whoever manages people would otherwise have every permission.
#[tokio::test]
async fn people_can_only_grant_permissions_that_they_have() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let local = &mesh.nodes[0].api;
    assert_eq!(local.apply(PEOPLE).await.status, 200);
    let paul = local.log_in("paul").await;
    assert_eq!(paul.apply("{ kind: person, id: nora, roles: [ display, host ] }").await.status, 200);
    assert_eq!(paul.apply("{ kind: person, id: olga, name: Olga, roles: [ operator ] }").await.status, 200, "she has the role already");
    for escalation in ["{ kind: person, id: paul, roles: [ operator ] }", "{ kind: role, name: personnel, allows: [ people, mesh ] }"] {
        assert_eq!(paul.apply(escalation).await.status, 403, "{escalation}");
    }
    assert_eq!(paul.post("/people/olga/login-code", &json!({})).await.status, 403);
    assert_eq!(paul.post("/tokens", &json!({ "name": "more", "allows": ["mesh"] })).await.status, 403);
    assert_eq!(paul.post_with_retry("/tokens", &json!({ "name": "board", "allows": ["view"] })).await.status, 200);
    // A person who leaves.
    let nora = local.log_in("nora").await;
    assert_eq!(paul.post_with_retry("/people/nora/remove-login", &json!({})).await.status, 200);
    assert_eq!(nora.get("/whoami").await.status, 401);
}

#[tokio::test]
async fn tokens_are_limited_and_end_when_they_are_removed() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let local = &mesh.nodes[0].api;
    let created = local.post_with_retry("/tokens", &json!({ "name": "board", "allows": ["view"] })).await;
    assert_eq!(created.status, 200, "{}", created.text);
    let board = Api::new(local.base.clone(), created.data()["token"].as_str().expect("a token"));
    assert_eq!(board.get("/devices").await.status, 200);
    assert_eq!(board.get("/audit").await.status, 403);
    assert!(!local.get("/tokens").await.text.contains(&board.token));
    assert_eq!(local.send(local.request("DELETE", "/api/v1/tokens/board")).await.expect("a response").status, 200);
    assert_eq!(board.get("/devices").await.status, 401);
    personal_tokens_and_codes_follow_their_creator_and_service_tokens_do_not(&mesh).await;
}

async fn personal_tokens_and_codes_follow_their_creator_and_service_tokens_do_not(mesh: &Mesh) {
    let local = &mesh.nodes[0].api;
    let declare = async |fields: &str| drop(local.declare(&format!("{{ kind: person, id: pat, name: Pat Lee, {fields} }}")).await);
    declare("roles: [ operator ]").await;
    local.declare("{ kind: person, id: olga, roles: [ operator ] }").await;
    let pat = Browser::log_in(local, "pat").await;
    let with = |secret: &str| Api::new(local.base.clone(), secret);
    let create = async |name: &str, kind: &str| {
        let fields = [("name", name), ("allows", "view"), ("allows", "people"), ("days", "365"), (kind, "yes")];
        let page = pat.submit("/settings/tokens", "/settings/tokens", &fields).await.text;
        with(between(&page, "id=\"secret\" readonly value=\"", "\""))
    };
    let (own, entra) = (create("own", "personal").await, create("entra", "service").await);
    let code = pat.api.post("/people/olga/login-code", &json!({})).await.data()["code"].clone();
    let statuses = async |token: &Api| (token.get("/devices").await.status, token.get("/tokens").await.status);
    let warning = async || local.get("/status").await.data()["token_warnings"][0].clone();
    assert_eq!((statuses(&own).await, warning().await), ((200, 200), json!(null)));

    declare("roles: [ display ]").await;
    assert_eq!((statuses(&own).await, statuses(&entra).await), ((200, 403), (200, 200)));
    assert_eq!(warning().await["warning"], "owner-lacks-rights");
    assert_eq!(local.post("/login", &json!({ "code": code })).await.status, 403, "Pat could not create it now");

    declare("roles: [ operator ], active: false").await;
    assert_eq!((statuses(&own).await, statuses(&entra).await), ((401, 401), (200, 200)));
    let status = mesh.nodes[0].cli_async(&["status"]).await;
    assert!(String::from_utf8_lossy(&status.stdout).contains("knows the secret of the API token entra"), "{status:?}");
    let olga = Browser::log_in(local, "olga").await;
    assert!(
        olga.page("/settings").await.contains("&#x2f;settings&#x2f;tokens") && olga.page("/settings/tokens").await.contains("who has left")
    );
    let renewed = olga.submit("/settings/tokens", "/settings/tokens/entra/renew", &[("days", "730"), ("new_secret", "yes")]).await.text;
    let replaced = with(between(&renewed, "id=\"secret\" readonly value=\"", "\""));
    assert_eq!((statuses(&entra).await, statuses(&replaced).await, warning().await), ((401, 401), (200, 200), json!(null)));
    assert_eq!(replaced.post("/tokens/entra/renew", &json!({ "valid_days": 0 })).await.status, 400);
    assert!(mesh.nodes[0].cli_async(&["token", "renew", "entra", "--valid", "20"]).await.status.success());
    assert_eq!(warning().await["warning"], "expires-soon");
}

/// Findings of an attack: every gateway had the same token and key, and an invitation returned both.
#[tokio::test]
async fn the_secrets_of_one_gateway_are_useless_at_the_others() {
    let mesh = Mesh::start(PROGRAM, &SITES).await;
    let stolen = mesh.nodes[2].api.at(&mesh.nodes[0].api);
    assert_eq!(stolen.get("/backup").await.status, 401);
    let secret = |index: usize, name: &str| std::fs::read_to_string(mesh.nodes[index].config.with_file_name(name)).expect("a secret");
    for name in ["api.token", "credentials.key"] {
        assert_ne!(secret(0, name), secret(1, name), "{name}");
    }
}

#[tokio::test]
async fn the_setup_code_creates_the_first_operator_only() {
    let mut mesh = Mesh::start(PROGRAM, &["hq"]).await;
    // The address of a pair can lead to either gateway.
    let spare = mesh.add_gateway(0, "hq", &[]).await;
    mesh.nodes[spare].start();
    mesh.nodes[spare].wait_ready().await;
    let api = Api::new(mesh.nodes[spare].api.base.clone(), "");
    let log_in = async |code: &str, person: &str| {
        api.post_with_retry("/login", &json!({ "code": code, "person": person, "password": "correct horse battery" })).await
    };
    assert_eq!(log_in("wrong", "mallory").await.status, 403);
    let first = log_in(&mesh.setup_code, "olga@example.com").await;
    assert_eq!(first.status, 200, "{}", first.text);
    let olga = Api::new(api.base.clone(), first.data()["token"].as_str().expect("a token"));
    assert!(olga.get("/whoami").await.data()["permissions"].as_array().is_some_and(|permissions| permissions.len() == Verb::ALL.len()));
    assert_eq!(log_in(&mesh.setup_code, "mallory").await.status, 403);
    let with_password =
        async |password: &str| api.post("/login", &json!({ "person": "olga@example.com", "password": password })).await.status;
    assert_eq!(with_password("correct horse battery").await, 200);
    let guesses: Vec<u16> = futures::future::join_all(["a", "b", "c", "d", "e", "f", "g", "h", "i", "j"].map(with_password)).await;
    assert_eq!(guesses, [401; 10]);
    assert_eq!(with_password("correct horse battery").await, 429, "after wrong passwords, every attempt must wait");
}

/// The machine asks one gateway, the person answers at another one, and the machine takes its session from a third.
#[tokio::test]
async fn a_machine_without_a_browser_is_logged_in_by_a_person_at_any_gateway() {
    let mesh = Mesh::start(PROGRAM, &SITES).await;
    let local = &mesh.nodes[0].api;
    let people = "kind: person\nid: anna@example.com\nroles: [ guard ]\n";
    assert_eq!(local.apply(people).await.status, 200);
    let anna = local.log_in("anna@example.com").await.at(&mesh.nodes[1].api);
    let machine = |index: usize| Api::new(mesh.nodes[index].api.base.clone(), "");
    let request = async || machine(0).post_with_retry("/login/machine", &json!({ "name": "anna@build-7" })).await;
    let take = async |login: &Value, index: usize| {
        machine(index).post_with_retry("/login/machine/session", &json!({ "code": login["code"], "secret": login["secret"] })).await
    };

    let started = request().await;
    assert_eq!(started.status, 200, "{}", started.text);
    let login = started.data().clone();
    assert_eq!(take(&login, 2).await.data(), &Value::Null, "no one has answered");
    let path = format!("/machine-logins/{}", login["code"].as_str().expect("a code").to_lowercase());
    assert_eq!(anna.get(&path).await.data()["name"], "anna@build-7");
    assert_eq!(local.get(&path).await.status, 403, "the token of a gateway is no person");
    let other = json!({ "code": login["code"], "secret": "guessed" });
    assert_eq!(machine(0).post("/login/machine/session", &other).await.status, 403);
    assert_eq!(anna.post_with_retry(&path, &json!({ "allow": true })).await.status, 200);
    let session = until("the session", async || Some(take(&login, 2).await).filter(|answer| !answer.data().is_null())).await;
    assert_eq!(session.status, 200, "{}", session.text);
    let machine_session = Api::new(local.base.clone(), session.data()["token"].as_str().expect("a token"));
    assert_eq!(machine_session.get("/whoami").await.data()["person"], "anna@example.com");
    assert_eq!(take(&login, 2).await.status, 403, "used");

    let refused = request().await.data().clone();
    let path = format!("/machine-logins/{}", refused["code"].as_str().expect("a code"));
    assert_eq!(anna.post_with_retry(&path, &json!({ "allow": false })).await.status, 200);
    let answer = until("the refusal", async || Some(take(&refused, 0).await).filter(|answer| answer.status != 200)).await;
    assert!(answer.status == 403 && answer.message().contains("refused"), "{}", answer.text);

    // Anyone can ask for codes, and guess them.
    let requests = futures::future::join_all((0..10).map(|_| request())).await;
    assert!(requests.iter().any(|answer| answer.status == 429));
}
