//! What one gateway shows of another building, whose alarms and lockdowns it does not have.

use super::{Browser, between};
use crate::PROGRAM;
use serde_json::json;
use spalla_api::people::sessions::WhoAmI;
use spalla_tests::{Mesh, until};

/// The group of each has replicas at two others, so one gateway has none.
const SITES: [&str; 4] = ["annex", "depot", "hq", "plant"];

const RESOURCES: &str = "
{ kind: person, id: gus, roles: [ guard ] }
---
{ kind: person, id: hugo, roles: [ host ] }
---
document: { dsl: '1.0.3', namespace: it, name: alarm, version: '1.0.0', tags: { form: alarm }, metadata: { spalla/scope: site } }
do: [ { ask: { call: human.approval, with: { to: 'role:guard', question: Alarm, choices: [ acknowledge ] } } } ]
";

#[tokio::test]
async fn a_building_with_an_alarm_a_lockdown_or_without_its_gateway_is_not_good() {
    let mut mesh = Mesh::init(PROGRAM, &SITES);
    crate::problems::simulate_machine(&mut mesh);
    mesh.start_all();
    mesh.wait_ready().await;
    let (here, there) = gateway_and_unknown_site(&mesh).await;
    let (own, other) = (SITES[here], SITES[there]);
    let (api, other_api) = (mesh.nodes[here].api.clone(), mesh.nodes[there].api.clone());
    api.declare(&format!("{RESOURCES}---\n{{ kind: site, name: {own}, title: R&D, time_zone: Europe/Berlin }}")).await;
    other_api.wait_for_default_flows().await;
    let gus = Browser::log_in(&api, "gus").await;
    let host = Browser::log_in(&api, "hugo").await;
    let wait_for = async |building: &str, state: &str| {
        until(&format!("{building} shows `{state}`"), async || {
            let page = gus.page("/buildings").await;
            between(&page, &format!("<h2>{building}</h2>"), "</div>").contains(state).then_some(page)
        })
        .await
    };
    wait_for(other, "All good").await;

    // Numbers name nothing that the test of roles in other buildings could find.
    api.declare(&format!("{{ kind: person, id: ida, roles: [ guard@{own} ] }}")).await;
    let ida = api.log_in("ida").await;
    let overview = ida.get("/overview").await;
    let counted: Vec<&String> = overview.data()["buildings"].as_object().expect("buildings").keys().collect();
    assert_eq!(counted, [own], "a role ends at its building");

    let (elsewhere, at_home) = (gus.page(&format!("/doors?site={other}")).await, gus.page("/doors").await);
    assert!(elsewhere.contains("Use a gateway of the building") && !at_home.contains("Use a gateway of the building"), "{elsewhere}");
    assert!(!elsewhere.contains("/doors/lockdown") && at_home.contains("/doors/lockdown"), "a button that cannot work is not shown");
    assert!(gus.page(&format!("/alarms?site={other}")).await.contains("Use a gateway of the building"));
    assert!(gus.page("/doors?site=nowhere").await.contains("No doors here"));

    api.start_flow("it/alarm", &json!({})).await;
    let page = wait_for("R&amp;D", "One alarm").await;
    assert_eq!(between(&page, "<h2>", "</h2>"), "R&amp;D", "problems first");
    assert_eq!(page.matches("One alarm").count(), 2, "on top of every page, and at its building");
    wait_for(other, "All good").await;

    other_api.start_flow("it/alarm", &json!({})).await;
    let page = wait_for(other, "One alarm").await;
    assert_eq!(page.matches("One alarm").count(), 3, "only the gateway of the other building reports its alarm");

    let at_other = Browser::of(gus.api.at(&other_api));
    let form = [("site", other), ("reason", "A drill"), ("form", "lockdown"), ("key", "once")];
    let started = format!("/doors?site={other}&done=lockdown");
    until("the lockdown starts", async || (at_other.post("/doors", "/doors/lockdown", &form).await.location == started).then_some(()))
        .await;
    let page = wait_for(other, "Lockdown not confirmed").await;
    assert!(page.contains("The building has no doors.") && !page.contains("Locked down"), "{page}");

    mesh.nodes[there].kill();
    let page = wait_for(other, "No connection").await;
    assert!(!between(&page, &format!("<h2>{other}</h2>"), "</article>").contains("Devices working"), "nobody knows that");
    let needs = async || between(&gus.page("/buildings").await, "id=\"needs\"", "</section>").to_owned();
    until("the next step is named", async || needs().await.contains("check the power and the network").then_some(())).await;
    let seen_by_ida = ida.get("/problems").await;
    assert!(seen_by_ida.data().as_array().expect("a list").iter().all(|problem| problem["site"] == own), "{}", seen_by_ida.text);
    let line = async || between(&gus.page("/my-work").await, "id=\"status-line\"", "</div>").to_owned();
    until("every page says what still works", async || line().await.contains("All other buildings answer.").then_some(())).await;
    for unaffected in [host, Browser::of(ida)] {
        let page = unaffected.page("/my-work").await;
        assert!(!between(&page, "id=\"status-line\"", "</div>").contains("<p"), "{page}");
    }
}

/// A gateway, and a site of whose group it has no replica. Never the first gateway, whose building is listed first in any case.
async fn gateway_and_unknown_site(mesh: &Mesh) -> (usize, usize) {
    until("all replicas are in place", async || {
        let mut missing = Vec::new();
        for (gateway, node) in mesh.nodes.iter().enumerate() {
            let known = node.api.try_call(WhoAmI {}).await?.data.sites;
            let is_local = |site: &usize| known.iter().any(|known| known.name == SITES[*site] && known.is_local);
            missing.extend((0..SITES.len()).filter(|site| !is_local(site)).map(|site| (gateway, site)));
        }
        missing.last().copied().filter(|_| missing.len() == SITES.len())
    })
    .await
}
