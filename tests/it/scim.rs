//! An identity provider declares people over SCIM, and takes their access away.

use crate::{PROGRAM, stub_system};
use serde_json::{Value, json};
use spalla_tests::api::Api;
use spalla_tests::mesh::json_output;
use spalla_tests::{Mesh, until};

const PATCH: &str = "urn:ietf:params:scim:api:messages:2.0:PatchOp";
const ENTERPRISE: &str = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User";

/// Status and body.
async fn send(api: &Api, method: &str, path: &str, body: Option<Value>) -> (u16, Value) {
    let mut request = api.request(method, &format!("/scim/v2{path}"));
    if let Some(body) = body {
        request = request.header("content-type", "application/scim+json").body(body.to_string());
    }
    let response = api.send(request).await.expect("a response");
    (response.status, response.body)
}

async fn departments_follow_the_provider(provider: &Api, operator: &Api) {
    let (path, address) = (format!("{ENTERPRISE}:department"), "/Users/dana");
    let patch = |operation: Value| ("PATCH", address, json!({ "schemas": [PATCH], "Operations": [operation] }));
    for ((method, address, body), status, expected) in [
        (("POST", "/Users", json!({ "userName": "dana", ENTERPRISE: { "employeeNumber": "7", "department": "Sales" } })), 201, "Sales"),
        (patch(json!({ "op": "Replace", "path": path, "value": "IT" })), 200, "IT"),
        (patch(json!({ "op": "replace", "path": "displayName", "value": "Dana" })), 200, "IT"),
        (patch(json!({ "op": "replace", "value": { ENTERPRISE: { "costCenter": "4" } } })), 200, "IT"),
        (patch(json!({ "op": "replace", "value": { &path: "Legal" } })), 200, "Legal"),
        (patch(json!({ "op": "replace", "path": path, "value": ["IT"] })), 400, "Legal"),
        (("PUT", address, json!({ "userName": "dana" })), 200, "Legal"),
        (patch(json!({ "op": "Remove", "path": path })), 200, ""),
        (("PUT", address, json!({ "userName": "dana", "active": false, ENTERPRISE: { "Department": "Gone" } })), 200, "Gone"),
    ] {
        let (answered, user) = send(provider, method, address, Some(body.clone())).await;
        let declared = operator.get("/resources/person/dana").await;
        assert_eq!((answered, declared.data()["department"].as_str()), (status, Some(expected)), "{body}: {user}");
        assert!(status == 400 || user[ENTERPRISE]["department"].as_str().unwrap_or_default() == expected, "{body}: {user}");
    }
    let selected = send(provider, "GET", &format!("{address}?attributes={path},active"), None).await.1;
    assert_eq!(
        (&selected[ENTERPRISE]["department"], &selected["active"], &selected["userName"]),
        (&json!("Gone"), &json!(false), &Value::Null)
    );
}

async fn parallel_requests_all_take_effect(provider: &Api, operator: &Api) {
    let ids: Vec<String> = (0..8).map(|number| format!("p{number}")).collect();
    let people: Vec<String> = ids.iter().map(|id| format!("{{ kind: person, id: {id}, roles: [ host ], active: true }}")).collect();
    operator.declare(&people.join("\n---\n")).await;
    let patch = |operation: Value| Some(json!({ "schemas": [PATCH], "Operations": [operation] }));
    for id in &ids {
        let address = format!("/Users/{id}");
        let (left, removed, renamed) = tokio::join!(
            send(provider, "PATCH", &address, patch(json!({ "op": "replace", "path": "active", "value": false }))),
            send(provider, "PATCH", "/Groups/host", patch(json!({ "op": "remove", "path": format!("members[value eq \"{id}\"]") }))),
            send(provider, "PATCH", &address, patch(json!({ "op": "replace", "path": "displayName", "value": "New" }))),
        );
        assert_eq!([left.0, removed.0, renamed.0], [200; 3]);
        let user = send(provider, "GET", &address, None).await.1;
        assert_eq!((&user["active"], &user["groups"], &user["displayName"]), (&json!(false), &json!([]), &json!("New")));
    }
    let page = send(provider, "GET", "/Users?filter=displayName%20eq%20%22New%22&startIndex=7&count=5", None).await.1;
    assert_eq!((&page["totalResults"], &page["itemsPerPage"], &page["Resources"][0]["id"]), (&json!(8), &json!(2), &json!("p6")));

    let applied = operator.declare(&people[0]).await;
    assert!(format!("{applied:?}").contains("p0 stays deactivated"), "{applied:?}");
    assert_eq!(operator.post("/people/p1/change", &json!({ "active": false })).await.status, 200);
    for (address, expected) in [("/Users/p0", true), ("/Users/p1", false)] {
        let user = send(provider, "PATCH", address, patch(json!({ "op": "replace", "path": "active", "value": true }))).await.1;
        assert_eq!(user["active"], expected, "the provider ends only its own deactivation");
    }
    for (body, status) in [(json!({ "active": true }), 400), (json!({ "add_roles": ["a b"] }), 400), (json!({}), 400)] {
        assert_eq!(operator.post("/people/p1/change", &body).await.status, status, "{body}");
    }
}

async fn what_ends_access_applies_although_the_request_is_refused(provider: &Api, operator: &Api) {
    let people = ["q1", "q2", "q3"].map(|id| format!("{{ kind: person, id: {id} }}"));
    operator.declare(&people.join("\n---\n")).await;
    let group = json!({ "displayName": "stores", "members": [{ "value": "q1" }, { "value": "q2" }, { "value": "q3" }] });
    assert_eq!(send(provider, "POST", "/Groups", Some(group)).await.0, 201);
    let after_a_wrong_one = |operation: Value| json!({ "schemas": [PATCH], "Operations": [{ "op": "move" }, operation] });
    for (method, address, body) in [
        ("PUT", "/Groups/stores", json!({ "displayName": "" })),
        ("PATCH", "/Users/q1", after_a_wrong_one(json!({ "op": "replace", "value": { "active": false, "displayName": "New" } }))),
        ("PATCH", "/Groups/stores", after_a_wrong_one(json!({ "op": "remove", "path": "members[value eq \"q1\"]" }))),
        ("PUT", "/Groups/stores", json!({ "displayName": "", "members": [{ "value": "q1" }, { "value": "q3" }] })),
    ] {
        assert_eq!(send(provider, method, address, Some(body)).await.0, 400, "{method} {address}");
    }
    let (user, group) = (send(provider, "GET", "/Users/q1", None).await.1, send(provider, "GET", "/Groups/stores", None).await.1);
    assert_eq!((&user["active"], &user["displayName"]), (&json!(false), &Value::Null));
    assert_eq!(group["members"], json!([{ "value": "q3", "$ref": "/scim/v2/Users/q3" }]));
}

async fn a_group_for_a_building_declares_no_role(provider: &Api, operator: &Api) {
    for (name, status) in [("guard@hq", 201), ("stores@hq", 201), ("guard@annex", 400)] {
        assert_eq!(send(provider, "POST", "/Groups", Some(json!({ "displayName": name }))).await.0, status, "{name}");
        assert_eq!(operator.get(&format!("/resources/role/{name}")).await.status, 404, "{name}");
    }
    let members = json!({ "schemas": [PATCH], "Operations": [{ "op": "add", "path": "members", "value": [{ "value": "q2" }] }] });
    assert_eq!(send(provider, "PATCH", "/Groups/stores@hq", Some(members)).await.0, 200);
    assert_eq!(operator.get("/resources/person/q2").await.data()["roles"], json!(["stores@hq"]));
}

fn replacement(value: &Value) -> Option<Value> {
    Some(json!({ "schemas": [PATCH], "Operations": [{ "op": "replace", "value": value }] }))
}

/// The ids that a filter finds.
async fn found(provider: &Api, path: &str, filter: &str) -> Value {
    let page = send(provider, "GET", &format!("{path}?filter={filter}"), None).await.1;
    page["Resources"].as_array().expect("a list").iter().map(|one| one["id"].clone()).collect()
}

async fn a_user_stays_one_person_through_renames(provider: &Api, operator: &Api) {
    operator.declare("{ kind: person, id: Tom@example.com, name: Tom Berg, cards: [ '4711' ] }").await;
    assert!(operator.apply("{ kind: person, id: tom@example.com }").await.text.contains("differ only in case"));
    let user = |name: &str| Some(json!({ "UserName": name, "displayName": "Berg, Tom", "emails": [{ "value": "tom@example.com" }] }));
    let (status, created) = send(provider, "POST", "/Users", user("u7@corp.example")).await;
    assert_eq!((status, &created["id"]), (201, &json!("Tom@example.com")), "{created}");
    assert_eq!(found(provider, "/Users", r#"emails[type eq "work"].value eq "TOM@example.com""#).await, json!(["Tom@example.com"]));
    let address = "/Users/tom@example.com";
    assert_eq!(send(provider, "PUT", address, user("Vera@example.com")).await.0, 409);
    assert_eq!(send(provider, "PUT", address, user("tom@example.com")).await.0, 200);
    let (status, left) =
        send(provider, "PATCH", address, replacement(&json!({ "userName": "0123tom@example.com", "Active": "False" }))).await;
    assert_eq!((status, &left["id"], &left["active"]), (200, &json!("Tom@example.com"), &json!(false)), "{left}");
    assert_eq!(found(provider, "/Users", r#"userName eq "tom@example.com""#).await, json!([]));
    let reused = replacement(&json!({ "displayName": "Tina Berg", "active": true }));
    assert_eq!(send(provider, "PATCH", address, reused).await.0, 409, "the card of the leaver would open again");

    let successor = send(provider, "POST", "/Users", user("tom@example.com")).await.1;
    assert_eq!((&successor["id"], &successor["active"]), (&json!("tom~2@example.com"), &json!(true)), "{successor}");
    assert_eq!(send(provider, "GET", address, None).await.1["active"], false);
}

async fn a_group_keeps_its_role_and_takes_only_what_it_gave(provider: &Api, operator: &Api) {
    let create = async |name: &str| send(provider, "POST", "/Groups", Some(json!({ "displayName": name, "members": [] }))).await;
    assert_eq!(create("Night shift").await.1["id"], "Night-shift");
    assert_eq!(create("night SHIFT").await.0, 409);
    operator.declare("{ kind: person, id: by-hand, roles: [ Night-shift ] }\n---\n{ kind: person, id: member }").await;
    let address = "/Groups/Night-shift";
    let has_role = async |id: &str| operator.get(&format!("/resources/person/{id}")).await.data()["roles"] == json!(["Night-shift"]);
    let external_id = json!({ "Operations": [{ "op": "Add", "path": "externalId", "value": "e1" }] });
    for (method, body, stays) in [
        ("PUT", Some(json!({ "displayName": "Late shift" })), true),
        ("PUT", Some(json!({ "displayName": "Late shift", "members": [] })), false),
        ("PATCH", Some(external_id), true),
        ("PATCH", replacement(&json!({ "id": "Night-shift", "displayName": "Nights" })), true),
        ("PATCH", replacement(&json!({ "members": [] })), false),
        ("PATCH", Some(json!({ "Operations": [{ "op": "remove", "path": "members" }] })), false),
        ("DELETE", None, false),
    ] {
        let both = replacement(&json!({ "members": [{ "value": "Member" }, { "value": "by-hand" }] }));
        assert_eq!(send(provider, "PATCH", address, both).await.0, 200);
        if method == "DELETE" {
            let filter = r#"displayName eq "Nights" and externalId eq "e1" and members[value eq "member"]"#;
            assert_eq!(found(provider, "/Groups", filter).await, json!(["Night-shift"]));
            assert_eq!(operator.get("/resources/role/Night-shift").await.data()["title"], "Nights");
            assert_eq!(create("Night shift").await.1["id"], "Night-shift~2");
        }
        let (status, group) = send(provider, method, address, body.clone()).await;
        assert!(status < 300, "{group}");
        assert_eq!((has_role("by-hand").await, has_role("member").await), (true, stays), "{method} {body:?}");
    }
}

async fn an_hrms_that_knows_only_addresses_reports_on_the_same_people(provider: &Api, operator: &Api) {
    for (name, key) in [("keyed", "key: .number,"), ("plain", "")] {
        for who in ["stays", "leaves"] {
            let user = json!({ "userName": format!("{name}-{who}"), "emails": [{ "value": format!("{who}@{name}.example") }] });
            assert_eq!(send(provider, "POST", "/Users", Some(user)).await.0, 201);
        }
        operator.declare(&format!("{{ kind: person, id: nora-{name}, name: Nora {name} }}")).await;
        let records = json!([
            { "number": 1, "id": format!("Stays@{name}.example"), "name": "From HR" },
            { "number": 2, "id": format!("Leaves@{name}.example"), "left": true },
            { "number": 3, "name": format!("{name}, Nora"), "left": true },
        ]);
        let address = stub_system::start(move |_| Some(records.clone())).await;
        let runs = "every: PT5M, full_sync_every: P1D, max_deletions_percent: 20";
        let feed = format!("{{ {runs}, request: {{ path: /all }}, records: '.[]', {key} map: ., deleted: .left, into: person }}");
        let connector = format!("kind: connector\nname: {name}\nversion: 1\nbase: http://{address}\nfeeds: {{ people: {feed} }}");
        operator.declare(&format!("{connector}\n---\n{{ kind: connection, name: {name}, connector: {name}, feeds: [ people ] }}")).await;
        let user = async |id: String| send(provider, "GET", &format!("/Users/{id}"), None).await;
        until("the leaver has left", async || (user(format!("{name}-leaves")).await.1["active"] == false).then_some(())).await;
        assert_eq!(user(format!("{name}-stays")).await.1["displayName"], "From HR");
        let tasks = operator.get("/work-items").await.text;
        assert!(tasks.contains(&format!("a leaver named like Nora {name}")), "{tasks}");
        assert_eq!(user(format!("stays@{name}.example")).await.0, 404);
    }
}

/// The requests of Entra ID, in its order: look for the person, create, update, deactivate, delete.
#[tokio::test]
async fn an_identity_provider_creates_deactivates_and_deletes_a_person() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let node = &mesh.nodes[0];
    let token = json_output(&node.cli(&["token", "create", "entra", "--allow", "people", "--json"]));
    let api = Api::new("", token["token"].as_str().expect("a token")).at(&node.api);
    let search = "/Users?filter=userName%20eq%20%22vera%40example.com%22";
    let (status, found) = send(&api, "GET", search, None).await;
    assert_eq!((status, &found["totalResults"]), (200, &json!(0)), "{found}");
    let user = json!({
        "schemas": ["urn:ietf:params:scim:schemas:core:2.0:User"], "externalId": "0a21f0f2", "userName": "vera@example.com", "active": true,
        "emails": [{ "primary": true, "type": "work", "value": "vera@example.com" }], "displayName": "Vera Vogel",
    });
    let (status, created) = send(&api, "POST", "/Users", Some(user.clone())).await;
    assert_eq!((status, &created["id"]), (201, &json!("vera@example.com")), "{created}");
    assert_eq!(send(&api, "POST", "/Users", Some(user)).await.0, 409);
    assert_eq!(send(&api, "GET", search, None).await.1["Resources"][0]["externalId"], "0a21f0f2");

    departments_follow_the_provider(&api, &node.api).await;
    parallel_requests_all_take_effect(&api, &node.api).await;
    what_ends_access_applies_although_the_request_is_refused(&api, &node.api).await;
    a_user_stays_one_person_through_renames(&api, &node.api).await;
    a_group_keeps_its_role_and_takes_only_what_it_gave(&api, &node.api).await;
    an_hrms_that_knows_only_addresses_reports_on_the_same_people(&api, &node.api).await;
    a_group_for_a_building_declares_no_role(&api, &node.api).await;
    node.api.declare("{ kind: person, id: q3, active: false }").await;
    assert!(node.api.apply("{ kind: person, id: q3, active: true }").await.text.contains("q3 had left, and is declared as active again"));
    node.api.declare("{ kind: person, id: q3, valid_until: '2001-01-01' }").await;
    let extended = node.api.apply("{ kind: person, id: q3, active: true, valid_until: '2090-01-01' }").await.text;
    assert!(extended.contains("q3 had left, and is declared as active again"), "{extended}");
    assert_eq!(json_output(&node.cli(&["person", "reactivate", "p1", "--json"]))["active"], true);
    json_output(&node.cli(&["person", "change", "p1", "--contact", "phone=1", "--json"]));
    let fields = json_output(&node.cli(&["person", "show", "p1", "--json"]))["data"]["fields"].clone();
    assert_eq!((&fields[0]["source"]["kind"], &fields[1]["source"]["kind"]), (&json!("scim"), &json!("manual")), "{fields}");

    // The token may not give more than it has.
    let members =
        json!({ "schemas": [PATCH], "Operations": [{ "op": "Add", "path": "members", "value": [{ "value": "vera@example.com" }] }] });
    let (status, refused) = send(&api, "PATCH", "/Groups/guard", Some(members.clone())).await;
    assert_eq!((status, &refused["status"]), (403, &json!("403")), "{refused}");
    let team = json!({ "schemas": ["urn:ietf:params:scim:schemas:core:2.0:Group"], "displayName": "canteen" });
    assert_eq!(send(&api, "POST", "/Groups", Some(team)).await.0, 201);
    let (status, team) = send(&api, "PATCH", "/Groups/canteen", Some(members)).await;
    assert_eq!((status, &team["members"][0]["value"]), (200, &json!("vera@example.com")), "{team}");
    assert_eq!(node.api.get("/resources/person/vera@example.com").await.data()["roles"], json!(["canteen"]));

    let leaves = json!({ "schemas": [PATCH], "Operations": [{ "op": "Replace", "path": "active", "value": "False" }] });
    let (status, left) = send(&api, "PATCH", "/Users/vera@example.com", Some(leaves)).await;
    assert_eq!((status, &left["active"]), (200, &json!(false)), "{left}");
    assert_eq!(send(&api, "DELETE", "/Users/vera@example.com", None).await.0, 204);
    assert_eq!(send(&api, "GET", "/Users/vera@example.com", None).await.0, 404);
    assert_eq!(send(&api, "DELETE", "/Groups/canteen", None).await.0, 204);
}
