//! The pages of a control plane, and those of a mesh through it.

use super::{Browser, between};
use crate::PROGRAM;
use crate::cloud::governance::add_operator;
use spalla_cloud::endpoints::buildings::{BuildingQuery, ListBuildings};
use spalla_cloud::endpoints::events::{EventQuery, ListEvents};
use spalla_cloud::endpoints::lockdowns::{EndLockdown, EndRequest, LockdownRequest, StartLockdown};
use spalla_tests::control_plane::ControlPlane;
use spalla_tests::{Mesh, until};

#[tokio::test]
async fn an_operator_connects_and_operates_a_mesh_from_the_pages() {
    let mut mesh = Mesh::start(PROGRAM, &["hq"]).await;
    mesh.nodes[0].api.wait_for_default_flows().await;
    let control_plane = ControlPlane::start(PROGRAM, &mesh.folder.path().join("cloud")).await;
    let mut olga = Browser::of(control_plane.api.clone());
    let page = olga.submit("/meshes", "/meshes/code", &[]).await.text;
    let code = super::unescape(between(&page, "spalla cloud claim ", "\""));
    let token = ["token", "create", "cloud", "--allow", "view", "--allow", "connections", "--allow", "approve", "--allow", "people"];
    for command in [&["cloud", "claim", &code][..], &token] {
        let output = mesh.nodes[0].cli_async(command).await;
        assert!(output.status.success(), "{output:?}");
    }
    mesh.nodes[0].stop().await;
    mesh.nodes[0].start();
    let building = until("the building is connected", async || {
        Some(olga.api.try_call(ListBuildings { query: BuildingQuery::default() }).await?.data.first()?.id)
    })
    .await;

    events_are_read_in_pages(&olga).await;
    a_lockdown_in_force_is_shown_and_ended_after_many_newer_ones(&olga).await;
    let address = format!("/events?building={building}");
    let labelled = olga.submit(&address, "/events/labels", &[("building", &building.to_string()), ("labels", "north small")]).await;
    assert!(labelled.text.contains("value=\"north small\""), "{labelled:?}");
    assert!(olga.page("/fleet?search=north").await.contains("<strong>hq</strong>"));
    assert!(olga.page("/reports?by=day").await.contains("by=day") && olga.page("/reports?from=never").await.contains("role=\"alert\""));
    assert!(olga.page("/search?text=x").await.contains("role=\"alert\""), "the text is too short");
    let help = olga.page("/help").await.replace("&#x2f;", "/");
    assert!(between(&help, "id=\"own-guides\"", "</section>").contains("/help/cloud") && help.contains("href=\"/meshes\""), "{help}");
    assert!(olga.page("/help/reference/cloud").await.contains("href=\"/api/v1/openapi.json\""));
    operators_and_rollouts_are_managed(&olga).await;

    olga.other_cookies = "; spalla_mesh=example/campus".into();
    until("the mesh answers", async || (olga.get("/doors?site=hq").await.status == 200).then_some(())).await;
    for (address, text) in
        [("/buildings", "<h2>hq</h2>"), ("/alarms", "No alarms"), ("/connections/new", "Roundup"), ("/flows", "Alarm of")]
    {
        let page = olga.page(address).await;
        assert!(page.contains(text) && page.contains("href=\"/fleet\""), "{address}: {page}");
    }
    an_alarm_is_the_same_here_and_in_its_building(&olga, &mesh).await;
    every_figure_is_that_of_the_gateway(&olga, &mesh).await;
    a_rollout_copies_what_a_mesh_has(&olga, &mesh).await;
    every_role_opens_every_page(&olga, building).await;
    let revoked = olga.submit("/meshes", "/meshes/revoke", &[("organisation", "example"), ("mesh", "campus")]).await;
    assert!(revoked.location == "/meshes?done=mesh-revoked" && !revoked.text.contains("example/campus"), "{revoked:?}");
}

async fn an_alarm_is_the_same_here_and_in_its_building(olga: &Browser, mesh: &Mesh) {
    use spalla_cloud::endpoints::events::{AcknowledgeAlarm, ListOpenAlarms, OpenAlarmQuery};
    let node = &mesh.nodes[0];
    let login = crate::isolated_site::declare_device(
        node,
        serde_json::json!({ "id": "hq/gate", "profile": "turnstile", "title": "North entrance" }),
    )
    .await;
    let gate = spalla_tests::Device::connect(&login, spalla_broker::client::Version::V5).await;
    gate.subscribe_to_commands().await.expect("the subscription is granted");
    for id in ["f1", "f2", "f3"] {
        gate.publish_event("forced", &serde_json::json!({ "id": id })).await.expect("acknowledged");
    }
    let has_open = async |count: usize| (node.api.try_get("/sites/hq/alarms").await?.body["total"] == count).then_some(());
    until("the building has the alarm", async || has_open(1).await).await;
    let open = async || Some(olga.api.try_call(ListOpenAlarms { query: OpenAlarmQuery::default() }).await?.data);
    let alarm = until("the control plane has it as the building has", async || {
        let own = node.api.try_get("/sites/hq/alarms").await?.data()[0].clone();
        let mut rows = open().await?;
        rows.retain(|row| row.event.subject == "hq/gate");
        assert!(rows.len() <= 1, "{rows:?}");
        rows.pop().filter(|row| own["id"] == row.alarm.id && own["repeats"] == 2 && row.alarm.repeats == 2)
    })
    .await;
    for address in ["/fleet", "/events", "/reports", "/rollouts", "/meshes", "/operators", "/lockdowns", "/account", "/help"] {
        let page = olga.page(address).await;
        let bar = between(&page, "class=\"alarm-bar\"", "</div>");
        assert!(["Opened by force", "North entrance", "3 times"].iter().all(|text| bar.contains(text)), "{address}: {bar}");
    }
    let recorded = async || olga.page("/events?search=spalla.audit.event.received").await.contains("<span>North entrance").then_some(());
    until("its record has the title too", recorded).await;
    olga.api.call(AcknowledgeAlarm { id: alarm.event.id }).await.expect("acknowledged");
    until("it has ended in the building", async || has_open(0).await).await;
    until("it has ended here", async || open().await?.iter().all(|row| row.event.id != alarm.event.id).then_some(())).await;
}

/// After three alarms: a visitor, and a door controller that admits two people and refuses one.
async fn every_figure_is_that_of_the_gateway(olga: &Browser, mesh: &Mesh) {
    use serde_json::json;
    let node = &mesh.nodes[0];
    let events = "{ admitted: { title: Admitted }, refused: { title: Refused } }";
    let capabilities = format!("[ {{ id: reader, type: reader, events: {events} }} ]");
    node.api.apply(&format!("{{ kind: profile, name: controller, version: 1, title: Controller, capabilities: {capabilities} }}")).await;
    let login = crate::isolated_site::declare_device(node, json!({ "id": "hq/reader", "profile": "controller", "opens": "hq/gate" })).await;
    let reader = spalla_tests::Device::connect(&login, spalla_broker::client::Version::V5).await;
    for (event, card) in [("admitted", "7701"), ("admitted", "7702"), ("refused", "7709")] {
        reader.publish_event(event, &json!({ "id": card, "card": card, "direction": "in" })).await.expect("acknowledged");
    }
    node.api.declare("{ kind: person, id: anna@example.com, name: Anna, roles: [ host ] }").await;
    let invite = ["visit", "invite", "Ida Brandt", "--site", "hq", "--host", "anna@example.com"];
    let invited = node.cli_async(&invite).await;
    assert!(invited.status.success(), "{invited:?}");
    let visit = until("the visit is listed", async || Some(node.api.try_get("/visits").await?.data()[0]["id"].as_str()?.to_owned())).await;
    until("she is checked in", async || node.cli_async(&["visit", "check-in", &visit]).await.status.success().then_some(())).await;

    let day = |offset: i64| {
        spalla_shared::time::Timestamp(spalla_broker::clock::wall_now().0 + offset * 86_400_000).to_rfc3339()[..10].to_owned()
    };
    let period = format!("from={}&until={}", day(-1), day(1));
    until("both have the same figures", async || {
        let own = node.api.try_get(&format!("/audit/report?{period}")).await?.data()["totals"].clone();
        let lines = olga.api.try_get(&format!("/report?{period}")).await?.data().clone();
        let here = lines.as_array()?.iter().find(|line| line["name"] == "hq")?.clone();
        let counts = [("visitors", "visits", 1), ("passages", "entries", 2), ("refusals", "refusals", 1), ("alarms", "alarms", 3)];
        let has_same_counts = counts.iter().all(|(there, name, count)| own[*there] == *count && here[*name] == *count);
        let building = olga.api.try_get("/buildings").await?.data()[0].clone();
        let overview = node.api.try_get("/overview").await?.data()["buildings"]["hq"].clone();
        let alarms = node.api.try_get("/sites/hq/alarms").await?.body["total"].clone();
        let inside = node.api.try_get("/muster/hq").await?.data()["people"].as_array()?.len();
        let has_same_state = building["devices_offline"] == overview["devices_offline"]
            && building["alarms"] == alarms
            && building["people_inside"] == inside;
        (has_same_counts && has_same_state).then_some(())
    })
    .await;
}

async fn every_role_opens_every_page(olga: &Browser, building: i64) {
    olga.submit("/lockdowns", "/lockdowns", &[("organisation", "example"), ("reason", "For all roles"), ("minutes", "60")]).await;
    let rollout = olga.api.get("/rollouts").await.data()[0]["id"].clone();
    let addresses = format!(
        "/events /events?building={building} /reports /rollouts /rollouts?tab=copy /rollouts/{rollout} /meshes /operators /account \
         /search?text=north /doors /doors/hq/gate /devices/hq/gate /buildings /alarms /muster/hq /my-work /visits"
    );
    for organisation in ["example", ""] {
        for role in ["viewer", "responder", "administrator"] {
            let mut operator = Browser::of(add_operator(&olga.api, &format!("{role}{organisation}"), organisation, role).await);
            operator.other_cookies.clone_from(&olga.other_cookies);
            for (address, action) in [("/fleet", "/lockdowns?building="), ("/lockdowns", "/end\"")] {
                assert_eq!(operator.page(address).await.contains(action), role != "viewer", "{address} for {role} of `{organisation}`");
            }
            for address in addresses.split(' ') {
                let status = operator.get(address).await.status;
                assert!(status == 200 || status == 403 && role != "administrator", "{address} for {role} of `{organisation}`: {status}");
            }
        }
    }
    for stream in ["changes", "devices/watch"] {
        assert_eq!(olga.get(&format!("/meshes/example/campus/api/v1/{stream}")).await.status, 409, "{stream}");
    }
}

async fn events_are_read_in_pages(olga: &Browser) {
    let events = |after| ListEvents { query: EventQuery { limit: Some(1), after, ..EventQuery::default() } };
    let first = until("there are two events", async || olga.api.try_call(events(None)).await.filter(|page| page.next.is_some())).await;
    assert!(olga.api.call(events(first.next)).await.expect("a page").data[0].id < first.data[0].id);
    let next = between(&olga.page("/events?limit=1").await, "&amp;after=", "\"").to_owned();
    assert!(olga.page(&format!("/events?after={next}")).await.contains("class=\"record\""));
}

async fn a_lockdown_in_force_is_shown_and_ended_after_many_newer_ones(olga: &Browser) {
    let form = |reason| [("organisation", "example"), ("reason", reason), ("minutes", "60")];
    assert!(olga.submit("/lockdowns", "/lockdowns", &form(" ")).await.text.contains("role=\"alert\""));
    let building = between(between(&olga.page("/lockdowns").await, "</option>", "</select>"), "value=\"", "\"").to_owned();
    let of = |building| [("organisation", "example"), ("reason", "The first one"), ("minutes", "60"), ("building", building)];
    assert!(olga.submit("/lockdowns", "/lockdowns", &of("none")).await.text.contains("role=\"alert\""), "it must not mean all buildings");
    let page = olga.submit("/lockdowns", "/lockdowns", &of(&building)).await.text;
    let id = between(&page, "<article id=\"lockdown-", "\"");
    let mut newer = Vec::new();
    for _ in 0..50 {
        let body =
            LockdownRequest { organisation: "example".into(), label: String::new(), building: None, reason: "Newer".into(), minutes: 60 };
        newer.push(olga.api.call(StartLockdown { body }).await.expect("a lockdown").data.id);
    }
    assert!(olga.page("/fleet").await.contains("The first one"));
    for id in newer {
        olga.api.call(EndLockdown { id, body: EndRequest { minutes: 0 } }).await.expect("it ends");
    }
    assert!(olga.page("/lockdowns").await.contains("The first one"));
    let ended = olga.submit("/lockdowns", &format!("/lockdowns/{id}/end"), &[("minutes", "0")]).await;
    assert!(ended.location == "/lockdowns" && !ended.text.contains("The first one"), "{}", ended.location);
}

async fn operators_and_rollouts_are_managed(olga: &Browser) {
    let created = olga.submit("/operators", "/operators", &[("name", "paul"), ("organisation", "example"), ("role", "viewer")]).await;
    assert!(created.location.contains("shown=") && created.text.contains("<h2>paul</h2>"), "{created:?}");
    let removed = olga.submit("/operators", "/operators/remove", &[("name", "paul"), ("organisation", "example")]).await;
    assert!(!removed.text.contains("paul"), "{removed:?}");
    let route = [("organisation", "example"), ("after_minutes", "5"), ("url", "no address")];
    assert!(olga.submit("/operators", "/operators/escalation", &route).await.text.contains("value=\"no address\""), "it is kept");
    for (label, is_unused) in [("", false), ("North", false), ("nroth", true)] {
        let route = [("organisation", "example"), ("after_minutes", "600"), ("url", "http://127.0.0.1:9/"), ("label", label)];
        assert_eq!(olga.submit("/operators", "/operators/escalation", &route).await.text.contains("Gets no alarms"), is_unused, "{label}");
    }
    let documents = "{ kind: role, name: porter, allows: [ view ] }";
    let rollout = [("organisation", "example"), ("reason", "A new role"), ("soak_minutes", "0"), ("documents", documents)];
    let started = olga.submit("/rollouts", "/rollouts", &rollout).await;
    assert!(started.location.starts_with("/rollouts/") && started.text.contains("A new role"), "{started:?}");
    assert!(olga.page("/rollouts").await.contains("cancels this unfinished one"));
    assert_eq!(olga.post(&started.location, &started.location, &[("action", "cancel")]).await.location, started.location);
}

async fn a_rollout_copies_what_a_mesh_has(olga: &Browser, mesh: &Mesh) {
    let schedule = "{ kind: schedule, name: early, title: Early shift, hours: [ { days: [ mon ], from: '05:15', until: '13:00' } ] }";
    mesh.nodes[0].api.declare(schedule).await;
    let others = "{ kind: person, id: nora, name: Nora North }\n---\n{ kind: area, name: yard, title: Back yard, doors: [ hq/gate ] }";
    mesh.nodes[0].api.declare(others).await;
    let found = olga.page("/rollouts?tab=copy&search=nora").await;
    assert!(found.contains("Nora North") && found.contains("Back yard") && !found.contains("North entrance"), "{found}");
    let page = super::unescape(&olga.page("/rollouts?tab=copy").await);
    assert!(page.contains("Early shift") && page.contains("North entrance"), "{page}");
    let flow = format!("flow {}", between(&page, "value=\"flow ", "\""));
    let mut form =
        vec![("tab", "copy"), ("source", "example/campus"), ("organisation", "example"), ("reason", "Shifts"), ("soak_minutes", "0")];
    assert!(olga.submit("/rollouts", "/rollouts", &form).await.text.contains("Tick what"));
    form.extend([("copied", "schedule early"), ("copied", flow.as_str())]);
    form.extend(["person nora", "device hq/gate", "area yard"].map(|chosen| ("copied", chosen)));
    let started = olga.submit("/rollouts", "/rollouts", &form).await;
    assert!(started.location.starts_with("/rollouts/") && started.text.contains("05:15") && started.text.contains("dsl:"), "{started:?}");
    assert!(["Nora North", "North entrance", "Back yard"].iter().all(|title| started.text.contains(title)), "{started:?}");
    assert!(!started.text.contains("password_hash"), "{started:?}");
    form.push(("copied", "schedule deleted"));
    assert!(olga.submit("/rollouts", "/rollouts", &form).await.text.contains("is not declared"));
}
