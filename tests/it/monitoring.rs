//! What operators watch a mesh with, and what upgrades ask before they restart a gateway.

use crate::PROGRAM;
use serde_json::json;
use spalla_tests::mesh::json_output;
use spalla_tests::{Mesh, until};
use std::collections::BTreeSet;
use std::path::Path;

/// The metrics that a file names, without the parts of histograms.
fn named_metrics(file: &Path) -> BTreeSet<String> {
    let text = std::fs::read_to_string(file).expect("a file");
    let words = text.split(|letter: char| !letter.is_ascii_lowercase() && letter != '_' && !letter.is_ascii_digit());
    words.filter(|word| word.starts_with("spalla_")).map(|word| word.trim_end_matches("_bucket").to_owned()).collect()
}

#[tokio::test]
async fn a_gateway_does_not_restart_while_the_mesh_needs_it() {
    let mut mesh = Mesh::start(PROGRAM, &["hq", "plant", "depot"]).await;
    let metrics = mesh.nodes[0].api.send(mesh.nodes[0].api.anonymous("GET", "/metrics")).await.expect("a response").text;
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../config/monitoring");
    for file in ["alerts.yaml", "grafana.json"] {
        let named = named_metrics(&folder.join(file));
        // Only a gateway with a control plane has this one.
        let unknown: Vec<_> = named.iter().filter(|name| !metrics.contains(*name) && *name != "spalla_cloud_connected").collect();
        assert!(!named.is_empty() && unknown.is_empty(), "{file}: {unknown:?}");
    }

    mesh.nodes[2].kill();
    let node = &mesh.nodes[0];
    until("the leader misses the gateway", async || {
        let refused = node.api.post("/mesh/restart-turn", &json!({})).await;
        (refused.status == 409 && refused.message().contains("unreachable or behind: 3")).then_some(())
    })
    .await;
    let refused = node.cli(&["mesh", "restart-turn", "--wait", "0"]);
    assert!(!refused.status.success());

    let file = mesh.folder.path().join("support.zip").display().to_string();
    let written = json_output(&node.cli(&["support-bundle", "--out", &file, "--json"]));
    assert!(written["content"].as_array().is_some_and(|names| names.contains(&json!("mesh.json"))), "{written}");
    assert!(std::fs::read(&file).expect("a file").starts_with(b"PK"));
    // The gateway that is down still gives a bundle, which names what it lacks.
    let written = json_output(&mesh.nodes[2].cli(&["support-bundle", "--out", &file, "--json"]));
    assert!(written["missing"].as_array().is_some_and(|parts| parts.iter().any(|part| part["file"] == "mesh.json")), "{written}");
}
