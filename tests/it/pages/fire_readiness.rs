//! The pages promise a release in a fire only if the flows of the building would give it.

use super::emergencies::wait_for;
use super::{Browser, wait_for_default_flows};
use crate::PROGRAM;
use crate::isolated_site::wait_mirrored;
use spalla_tests::{Mesh, baseline};

const RESOURCES: &str = "
{ kind: person, id: olga, name: Olga, roles: [ operator ] }
---
{ kind: device, id: hq/back, profile: room-lock, title: Back door, egress: mechanical }
---
{ kind: device, id: hq/fire-panel, profile: fire-panel }
";

const ONLY_A_NOTE: &str = "
document: { dsl: '1.0.3', namespace: it, name: note, version: '1.0.0', metadata: { spalla/scope: site, spalla/priority: life-safety } }
schedule: { on: { one: { with: { type: spalla.device.fire-confirmed } } } }
do: [ { note: { call: 'audit.note:1.0.0@default', with: { subject: fire, text: a fire } } } ]
";

const PAGES: [&str; 5] = ["/doors?site=hq", "/doors/hq/back", "/devices/hq/back", "/doors/modes?site=hq&only=all", "/setup/fire"];
const PROMISE: &str = "The fire release is switched on";
const GAP: &str = "Doors can stay shut in a fire";

#[tokio::test]
async fn pages_warn_of_each_way_in_which_a_fire_leaves_doors_shut() {
    let mut mesh = Mesh::init(PROGRAM, &["hq", "plant"]);
    mesh.start_all();
    mesh.wait_ready().await;
    let api = &mesh.nodes[0].api;
    wait_for_default_flows(api).await;
    api.declare(RESOURCES).await;
    wait_mirrored(&mesh, "hq", &[0]).await;
    let olga = Browser::log_in(api, "olga").await;

    api.declare(ONLY_A_NOTE).await;
    wait_for(&olga, "/doors/hq/back", "no flow releases it").await;

    let settings = |flow: &str, rest: &str| format!("{{ kind: settings, flow: spalla/{flow}, {rest} }}");
    let current = include_str!("../../../config/site-flows/fire-release.yaml");
    let version = current.lines().find(|line| line.starts_with("  version:")).expect("a version");
    let earlier = std::fs::read_to_string(baseline::folder(2).join("config/site-flows/fire-release.yaml")).expect("the flow of 0.1.0");
    // What opens the gap, its warning, and what closes it. The earlier flow must outrank the version of a new mesh.
    for (cause, warning, remedy) in [
        (settings("evacuation", "site: hq, enabled: true"), "while this building cannot reach", settings("fire-release", "enabled: true")),
        (
            settings("fire-release", "site: hq, values: { panels: [ hq/back ] }"),
            "ignores a fire alarm panel",
            settings("fire-release", "site: hq, values: { panels: [ hq/fire-panel ] }"),
        ),
        (
            "{ kind: device, id: hq/new-panel, profile: fire-panel }".into(),
            "ignores a fire alarm panel",
            settings("fire-release", "site: hq, enabled: true"),
        ),
        (earlier.replace("version: '1.0.0'", "version: '90.0.0'"), "is outdated and", current.replace(version, "  version: '91.0.0'")),
    ] {
        api.declare(&cause).await;
        for address in PAGES {
            assert!(!wait_for(&olga, address, warning).await.contains(PROMISE), "{address}");
        }
        assert!(olga.page("/setup").await.contains(GAP), "{warning}");

        api.declare(&remedy).await;
        wait_for(&olga, "/setup/fire", PROMISE).await;
        for address in PAGES.into_iter().chain(["/setup"]) {
            let page = olga.page(address).await;
            assert!(!page.contains(warning) && !page.contains(GAP), "{address}: {warning}");
        }
    }

    assert!(olga.page("/setup/fire").await.contains("/doors/modes?site=hq&amp;only=all"));
    wait_for(&olga, "/doors/modes?site=hq&only=all", "Back door").await;
}
