//! An installer learns in advance what a lockdown and a fire do at a door.

use super::*;

/// Name, cover and result of each check but that of the connection.
async fn checks(node: &Node, door: &str) -> Vec<String> {
    let response = node.api.get(&format!("/devices/{door}/check")).await;
    let all = ["checks", "covers"]
        .into_iter()
        .flat_map(|key| response.data()[key].as_array().expect(key))
        .filter(|check| check["name"] != "connection");
    let text = |value: &Value| value.as_str().unwrap_or("-").to_owned();
    let warning = |check: &Value| if check["is_warning"] == true { " warning" } else { "" };
    all.map(|check| format!("{} {} {}{}", text(&check["name"]), text(&check["cover"]), check["ok"], warning(check))).collect()
}

#[tokio::test]
async fn commissioning_shows_the_cover_of_a_door_and_what_it_lacks() {
    let mesh = start_mesh(&["uhppoted-door", "turnstile", "card-reader"]).await;
    let node = &mesh.nodes[0];
    let controller = |keys: &str| {
        let bridge = "{ kind: device, id: hq/controllers, profile: uhppoted-gateway }";
        format!("{bridge}\n---\n{{ kind: device, id: hq/side, profile: uhppoted-door, bridge: hq/controllers, {keys} }}")
    };
    let applied = node.api.apply(&controller("parameters: { controller: '1' }")).await;
    assert!(applied.data()["findings"].to_string().contains("`hq/side`: a lockdown does not keep people out"), "{}", applied.text);
    assert_eq!(
        checks(node, "hq/side").await,
        ["egress - false", "opening - true warning", "lockdown none true warning", "fire device true"]
    );

    let complete = "parameters: { controller: '1', card: '7' }, egress: mechanical, modes: { released: wiring }";
    let applied = node.api.apply(&controller(complete)).await;
    assert!(applied.status == 200 && !applied.text.contains("a lockdown does not"), "{}", applied.text);
    assert_eq!(checks(node, "hq/side").await, ["egress - true", "lockdown device true", "fire wiring true"]);
    let printed = String::from_utf8_lossy(&node.cli(&["device", "check", "hq/side", "--covers"]).stdout).into_owned();
    assert!(printed.contains("ok      fire        wiring: the fire alarm system releases the door"), "{printed}");

    let yard = json!({ "id": "hq/yard", "profile": "turnstile", "egress": "mechanical" });
    let login = declare_device(node, yard).await;
    let own = std::fs::read_to_string(config_folder().join("profiles/turnstile.yaml")).expect("a profile");
    let uncovered = own.replace("locked_down: { covered_by: device", "locked_down: { covered_by: none").replace("version: 2", "version: 3");
    assert_eq!(node.api.apply(&uncovered).await.status, 200);
    let _yard = connect_subscribed(&login, &[&login.command_topic()]).await;
    let printed = until("an uncovered door passes the check", async || {
        let checked = node.cli(&["device", "check", "hq/yard"]);
        checked.status.success().then(|| String::from_utf8_lossy(&checked.stdout).into_owned())
    })
    .await;
    assert!(printed.contains("warning lockdown    none: "), "{printed}");

    let reader = declare_device(node, json!({ "id": "hq/yard-reader", "profile": "card-reader", "opens": "hq/yard" })).await;
    let is_marked = async || node.api.get("/devices?ids=hq/yard&states=true").await.data()[0]["has_offline_reader"] == true;
    assert!(is_marked().await);
    let printed = String::from_utf8_lossy(&node.cli(&["device", "check", "hq/yard"]).stdout).into_owned();
    assert!(printed.contains("warning reader      hq/yard-reader is not connected"), "{printed}");
    let _reader = Device::connect(&reader, Version::V5).await;
    until("the door has its reader", async || (!is_marked().await).then_some(())).await;
    assert!(!checks(node, "hq/yard").await.iter().any(|check| check.starts_with("reader")));

    let refused = node.api.apply("{ kind: device, id: hq/reader, profile: card-reader, modes: { released: wiring } }").await;
    assert!(refused.status != 200 && refused.text.contains("`modes` is only for doors"), "{}", refused.text);
    assert_eq!(node.api.get("/devices/hq/reader").await.status, 404);
}
