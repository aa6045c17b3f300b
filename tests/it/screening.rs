//! Security is asked about a listed or blocked visitor, whichever comes first: the visit, or the news.

use crate::SITES;
use crate::isolated_site::linked_mesh;
use serde_json::{Value, json};
use spalla_tests::entrance::{card_holder, declare_entrances};
use spalla_tests::{Api, until};

async fn check_in(api: &Api, visitor: &Value) -> String {
    let entered =
        api.post_with_retry("/visits", &json!({ "visitor": visitor, "host": "anna", "check_in": true, "id_checked": true })).await;
    entered.data()["id"].as_str().unwrap_or_else(|| panic!("{}", entered.text)).to_owned()
}

async fn wait_for(api: &Api, visit: &str, pointer: &str) -> Value {
    until(&format!("visit {visit} has {pointer}"), async || {
        let body = api.try_get(&format!("/visits/{visit}")).await?.body;
        body.pointer(pointer).is_some_and(|value| !value.is_null()).then_some(body)
    })
    .await
}

#[tokio::test]
async fn visitors_of_a_cut_off_building_are_screened_when_it_returns() {
    let mesh = linked_mesh(&SITES).await;
    let (hq, plant) = (&mesh.nodes[0].api, &mesh.nodes[1].api);
    hq.wait_for_default_flows().await;
    declare_entrances(&mesh, &[0, 1]).await;
    hq.declare(&card_holder("anna", 1001)).await;
    for site in ["hq", "plant"] {
        let values = json!({ "entrances": [format!("{site}/entrance")], "approval": "never" });
        hq.declare(&json!({ "kind": "settings", "flow": "spalla/visitor", "site": site, "values": values }).to_string()).await;
    }
    let thief = check_in(hq, &json!({ "name": "Tom Tamm", "email": "tom@example.org" })).await;
    wait_for(hq, &thief, "/data/credential").await;

    mesh.isolate(&[1]);
    let mut visits = Vec::new();
    for visitor in [
        json!({ "name": "Ida Ilves", "email": "ida@example.org" }),
        json!({ "name": "Lena Roht" }),
        json!({ "name": "Max Moor", "email": "lena@example.org" }),
        json!({ "name": "Tom Tamm", "email": "other@example.org" }),
        json!({ "name": "Tom Tam", "email": "Tom@example.org" }),
    ] {
        let visit = check_in(plant, &visitor).await;
        wait_for(plant, &visit, "/data/credential").await;
        visits.push(visit);
    }
    let entry = json!({ "names": ["Lena Roth"], "email": "lena@example.org", "reason": "Theft" });
    assert_eq!(hq.post_with_retry("/watch-list", &entry).await.status, 200);
    assert_eq!(hq.post_with_retry("/blocks", &json!({ "visit": thief, "reason": "Theft" })).await.status, 200);
    mesh.heal();

    for visit in &visits[1..] {
        wait_for(plant, visit, "/questions/0").await;
    }
    assert!(wait_for(plant, &visits[0], "/data/credential").await["questions"][0].is_null());
    let again = check_in(hq, &json!({ "name": "Thom Tamm", "email": "tom@example.org" })).await;
    assert!(wait_for(hq, &again, "/questions/0").await["data"]["credential"].is_null());
}
