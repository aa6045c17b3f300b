//! Policies and four-eyes control, with real gateways.

use crate::PROGRAM;
use crate::pages::Browser;
use serde_json::{Value, json};
use spalla_tests::api::Api;
use spalla_tests::{Mesh, until};

const RULES: &str = "
{ kind: policy, name: messages, title: Someone must approve messages, mode: MODE, applies_to: { actions: [ message ] }, require: { approval: {} } }
---
document: { dsl: '1.0.3', namespace: it, name: send, version: '1.0.0' }
do: [ { send: { call: notify.send, with: { to: 'role:operator', template: hello } } } ]
---
document: { dsl: '1.0.3', namespace: it, name: send-here, version: '1.0.0', metadata: { spalla/scope: site } }
do: [ { send: { call: notify.send, with: { to: 'role:operator', template: hello } } } ]
";

async fn start(api: &Api, flow: &str, key: &str) -> Value {
    let started = api.post_with_retry("/instances", &json!({ "flow": flow, "input": {}, "key": key })).await;
    assert_eq!(started.status, 200, "{}", started.text);
    let path = format!("/instances/{}", started.data()["instance"].as_str().expect("an instance"));
    until("the flow has ended or has an incident", async || {
        let instance = api.try_get(&path).await?.data().clone();
        (instance["status"] != "running" || !instance["incident"].is_null()).then_some(instance)
    })
    .await
}

#[tokio::test]
async fn a_policy_is_tested_then_enforced_in_the_mesh_and_at_the_site() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let api = &mesh.nodes[0].api;
    let applied = api.apply(&RULES.replace("MODE", "monitor")).await;
    assert!(applied.status == 200 && applied.text.contains("never asks anyone for an approval"), "{}", applied.text);
    let free = start(api, "it/send", "1").await;
    assert_eq!(free["status"], "completed", "{free}");

    let policy = RULES.split("---").next().expect("a policy").replace("MODE", "enforce");
    let tested = until("the history has the message", async || {
        let tested = api.send(api.request("POST", "/api/v1/policies/test?days=1").body(policy.clone())).await?;
        (tested.data()["results"]["messages"]["denied"] == 1).then_some(tested)
    })
    .await;
    assert!(tested.text.contains("needs an approval"), "{}", tested.text);

    assert_eq!(api.apply(&policy).await.status, 200);
    let denied = start(api, "it/send", "2").await;
    assert!(denied["incident"].to_string().contains("policy `messages`"), "{denied}");
    let denied = start(api, "it/send-here", "3").await;
    assert!(denied["incident"].to_string().contains("policy `messages`"), "{denied}");
    until("the decisions are counted", async || {
        let policies = api.try_get("/policies").await?;
        (policies.data()[0]["would_deny"] == 1 && policies.data()[0]["denied"] == 2).then_some(())
    })
    .await;
}

#[tokio::test]
async fn a_change_of_the_rules_waits_for_a_second_operator() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let local = &mesh.nodes[0].api;
    let people = "{ kind: person, id: olga, roles: [ operator ] }\n---\n{ kind: person, id: otto, roles: [ operator ] }";
    assert_eq!(local.apply(people).await.status, 200);
    let release = |version: &str| {
        format!(
            "document: {{ dsl: '1.0.3', namespace: it, name: release, version: '{version}', metadata: {{ spalla/priority: life-safety }} }}\n\
             do: [ {{ send: {{ call: notify.send, with: {{ to: 'role:operator', template: hello }} }} }} ]"
        )
    };
    assert_eq!(local.apply(&release("1.0.0")).await.status, 200);
    let (olga, otto) = (local.log_in("olga").await, local.log_in("otto").await);
    let control = "{ kind: policy, name: four-eyes, mode: enforce, applies_to: { actions: [ change ] }, \
                   require: { approval: { by: [ 'role:operator' ] } } }";
    assert_eq!(olga.apply(control).await.status, 200);

    let promotion = "{ kind: person, id: paul, roles: [ guard ] }";
    assert_eq!(local.apply(promotion).await.status, 403, "it must be clear who proposes a change");
    let proposed = olga.apply(promotion).await;
    let item = proposed.data()["pending"][0].as_str().expect("a work item").to_owned();
    assert_eq!(olga.get("/resources/person/paul").await.status, 404);
    assert_eq!(otto.get("/pending-changes").await.data()[0]["resources"][0]["after"]["roles"][0], "guard");

    let approve = json!({ "choice": "approve" });
    let path = format!("/work-items/{item}/complete");
    assert_eq!(olga.post(&path, &approve).await.status, 403, "the proposer has no vote");
    assert_eq!(otto.post(&path, &approve).await.status, 200);
    assert_eq!(olga.get("/resources/person/paul").await.status, 200);
    assert_eq!(otto.get("/pending-changes").await.data(), &json!([]));

    assert_eq!(olga.apply(&release("1.1.0")).await.status, 200);
    let changes = otto.get("/pending-changes").await;
    assert_eq!(
        changes.data()[0]["resources"][0]["before"]["document"]["version"],
        "1.0.0",
        "compared with the current version: {}",
        changes.text
    );
    the_approver_reads_what_a_change_gives(&mesh, &olga).await;
}

async fn the_approver_reads_what_a_change_gives(mesh: &Mesh, olga: &Api) {
    let (node, local) = (&mesh.nodes[0], &mesh.nodes[0].api);
    let set_up = "{ kind: device, id: hq/front, profile: room-lock }\n---\n{ kind: device, id: hq/vault, profile: room-lock, title: Server room }\n---\n\
                  { kind: area, name: entrance, doors: [ hq/front ] }\n---\n{ kind: person, id: selma, roles: [ security ] }\n---\n\
                  { kind: policy, name: vault, mode: enforce, applies_to: { actions: [ grant ], doors: [ hq/vault ] }, \
                    require: { approval: { by: [ 'role:security' ] } } }";
    let overridden = olga.send(olga.request("POST", "/api/v1/apply?override=test").body(set_up)).await.expect("a response");
    assert_eq!(overridden.status, 200, "{}", overridden.text);
    let mixed = "{ kind: area, name: entrance, doors: [ hq/front, hq/vault ] }\n---\n{ kind: person, id: paul, active: false }";
    let pending = olga.apply(mixed).await.data()["pending"].clone();
    assert_eq!(pending.as_array().map(Vec::len), Some(2), "an operator and security");
    assert_eq!(olga.get("/resources/person/paul").await.data()["active"], false, "ending access has not waited");
    assert_eq!(olga.apply(mixed).await.data()["pending"], pending, "it is the same change");

    // Security may only approve, and sees only this change.
    let changes = local.log_in("selma").await.get("/pending-changes").await;
    let [change] = &changes.data().as_array().expect("a list")[..] else { panic!("{}", changes.text) };
    let sentence = "The area entrance gets more doors, and so do passes for it. Doors: Server room.";
    assert_eq!(change["effect"]["gains"][0]["text"], sentence);
    let shown = node.cli_async(&["change", "show", change["id"].as_str().expect("an id")]).await;
    assert!(String::from_utf8_lossy(&shown.stdout).contains(sentence), "{shown:?}");
    let selma = Browser::log_in(local, "selma").await;
    let item = selma.api.get("/work-items?mine=true").await.data()[0]["id"].as_str().expect("a work item").to_owned();
    let page = selma.page(&format!("/my-work/{item}")).await;
    assert!(page.contains(sentence) && page.contains("Approve the change of entrance?"), "{page}");

    let words = format!("{}/../gateway/ui/assets/words/en/flows.ftl", env!("CARGO_MANIFEST_DIR"));
    let words = std::fs::read_to_string(words).expect("the catalogue");
    for kind in spalla_engine::state::gain::GainKind::ALL {
        assert!(words.contains(&format!("\ngain-{} = ", kind.name())), "the pages have no words for {kind:?}");
    }
}
