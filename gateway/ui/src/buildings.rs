//! All buildings, those with problems first.

use super::client::Client;
use super::{PageError, Ui};
use axum::Router;
use axum::response::Response;
use axum::routing::get;
use serde_json::{Value, json};

pub fn routes() -> Router<Ui> {
    Router::new().route("/buildings", get(list))
}

async fn list(client: Client) -> Result<Response, PageError> {
    let me = client.get("/whoami").await?["data"].take();
    let status = client.get("/status").await?;
    // This gateway has the state of a few sites only. Each gateway reports about its own.
    let mesh = client.get("/mesh/status").await?["data"].take();
    let incidents = client.get("/instances?status=incident&limit=100").await?["data"].take();
    let mut buildings = Vec::new();
    for site in me["sites"].as_array().into_iter().flatten().filter_map(|site| site["name"].as_str()) {
        buildings.push(building(&client, &me, &status["data"], &mesh, site).await?);
    }
    buildings.sort_by_key(|building| std::cmp::Reverse(building["trouble"].as_u64()));
    let halted: Vec<&Value> =
        mesh["groups"].as_array().into_iter().flatten().map(|group| &group["halt"]).filter(|halt| !halt.is_null()).collect();
    let data = json!({ "buildings": buildings, "incidents": incidents, "status": status, "halted": halted });
    client.render("pages/buildings.html", me, data)
}

async fn building(client: &Client, me: &Value, status: &Value, mesh: &Value, site: &str) -> Result<Value, PageError> {
    let declared = me["sites"].as_array().into_iter().flatten().find(|known| known["name"] == site);
    let devices = client.get(&format!("/devices?site={site}&limit=1")).await?;
    let visits = client.get(&format!("/visits?site={site}&limit=1")).await?;
    let gateways: Vec<Value> = status["nodes"]
        .as_array()
        .into_iter()
        .flatten()
        .filter(|node| node["site"] == site)
        .map(|node| {
            let member = mesh["members"].as_array().into_iter().flatten().find(|member| member["node"] == node["node"]);
            let report = member.map(|member| &member["node_status"]);
            let reachable = report.is_some_and(|report| !report.is_null());
            let overview = report.map(|report| &report["site_overview"]);
            json!({ "node": node["node"], "version": node["version"], "leads": status["leader"] == node["node"], "reachable": reachable, "overview": overview })
        })
        .collect();
    let is_reachable = gateways.iter().any(|gateway| gateway["reachable"] == true);
    let offline = devices["totals"]["offline"].as_u64().unwrap_or_default();
    let overstayed = visits["totals"]["overstayed"].as_u64().unwrap_or_default();
    let overviews = || gateways.iter().map(|gateway| &gateway["overview"]);
    let is_locked_here = me["lockdowns"].as_array().into_iter().flatten().any(|lockdown| lockdown["site"] == site);
    let is_locked = is_locked_here || overviews().any(|overview| overview["is_locked"] == true);
    let alarms_here = me["open_alarms"].as_array().into_iter().flatten().filter(|alarms| alarms["site"] == site);
    let alarms_here: u64 = alarms_here.filter_map(|alarms| alarms["count"].as_u64()).sum();
    let alarms = overviews().filter_map(|overview| overview["open_alarms"].as_u64()).fold(alarms_here, u64::max);
    let is_known = declared.is_some_and(|site| site["is_local"] == true) || overviews().any(|overview| !overview.is_null());
    let is_gateway_missing = gateways.iter().any(|gateway| gateway["reachable"] != true);
    let trouble = [
        (u64::from(!is_reachable), 1_000_000_000),
        (u64::from(is_locked), 100_000_000),
        (alarms, 100_000),
        (u64::from(is_gateway_missing), 10_000),
        (offline, 10),
    ];
    let trouble = trouble.iter().map(|(count, weight)| count * weight).sum::<u64>() + overstayed + u64::from(!is_known);
    Ok(json!({
        "name": site, "title": declared.map(|site| &site["title"]), "time_zone": declared.map(|site| &site["time_zone"]),
        "gateways": gateways, "reachable": is_reachable, "locked": is_locked,
        "devices": devices["totals"], "visits": visits["totals"], "alarms": alarms, "trouble": trouble,
    }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_support::{answer, send, with_api};

    #[tokio::test]
    async fn a_building_with_an_open_alarm_or_without_its_gateway_is_not_good() {
        let totals = json!({ "online": 1, "offline": 0, "inside": 0, "overstayed": 0, "expected": 0, "waiting": 0 });
        let list = || {
            let totals = totals.clone();
            get(async move || axum::Json(json!({ "data": [], "totals": totals })))
        };
        let nodes = json!([{ "node": 1, "site": "hq", "version": "1" }, { "node": 2, "site": "depot", "version": "1" }]);
        let show = async |depot: Value| {
            let members = json!([{ "node": 1, "node_status": {} }, { "node": 2, "node_status": depot }]);
            let api = Router::new()
                .route("/api/v1/status", answer(json!({ "nodes": nodes, "leader": 1 })))
                .route("/api/v1/mesh/status", answer(json!({ "members": members, "groups": [] })))
                .route("/api/v1/instances", answer(json!([])))
                .route("/api/v1/devices", list())
                .route("/api/v1/visits", list());
            send(&with_api(api, &["mesh", "view"]), "olga", None, "/buildings").await.2
        };
        assert!(!show(Value::Null).await.contains("All good"), "the gateway of the depot does not respond");
        let alarmed = show(json!({ "site_overview": { "open_alarms": 1, "is_locked": false } })).await;
        assert!(
            alarmed.matches("One alarm").count() == 3 && !alarmed.contains("All good"),
            "only the gateway of the depot knows its alarms: {alarmed}"
        );
        let locked = show(json!({ "site_overview": { "open_alarms": 0, "is_locked": true } })).await;
        assert!(!locked.contains("All good"), "{locked}");
        let page = show(json!({ "site_overview": { "open_alarms": 0, "is_locked": false } })).await;
        let (alarmed, good) = page.split_once("depot</h2>").unwrap();
        assert!(alarmed.contains("R&amp;D</h2>") && !alarmed.contains("All good") && alarmed.matches("One alarm").count() == 2, "{page}");
        assert!(good.contains("All good"));
    }
}
