//! Visits that have left the state are shown as before: at their gateway, at one that joins later, after an erasure and after a restore.

use crate::PROGRAM;
use serde_json::{Value, json};
use spalla_tests::file_search::files_with;
use spalla_tests::kept_visits::{self, visit_id, visitor_name};
use spalla_tests::mesh::json_output;
use spalla_tests::{Api, Mesh, until, until_within};
use std::time::Duration;

/// The first sweep is a minute after the start.
const MOVED_WITHIN: Duration = Duration::from_secs(180);

/// Without what depends on the gateway or on the moment.
async fn read(api: &Api, path: &str) -> Value {
    let response = api.get(path).await;
    assert_eq!(response.status, 200, "{path}: {}", response.text);
    let mut body = response.body;
    body.as_object_mut().map(|fields| fields.remove("freshness"));
    if body.is_null() { response.text.into() } else { body }
}

/// With all pages of each list.
async fn read_all(api: &Api, paths: &[String]) -> Vec<(String, Value)> {
    let mut bodies = Vec::new();
    for path in paths {
        let mut next = Some(path.clone());
        while let Some(page) = next {
            let body = read(api, &page).await;
            next = body["next"].as_str().map(|after| format!("{path}&after={after}"));
            bodies.push((page, body));
        }
    }
    bodies
}

fn assert_equal(found: &[(String, Value)], expected: &[(String, Value)]) {
    found.iter().zip(expected).for_each(|(found, expected)| assert!(found == expected, "{}\n{}\n{}", found.0, found.1, expected.1));
    assert_eq!(found.len(), expected.len());
}

#[tokio::test]
async fn visits_that_have_left_the_state_are_shown_as_before_fetched_and_erased() {
    let mut mesh = kept_visits::start(PROGRAM).await;
    kept_visits::add(&mut mesh, 40, 35).await;
    let api = mesh.nodes[0].api.clone();
    api.declare("{ kind: role, name: inviter, allows: [ invite ] }\n---\n{ kind: person, id: person-0@example.com, name: Hedda Hostmann, roles: [ inviter ] }")
        .await;
    let host = api.log_in("person-0@example.com").await;
    // The only account of a mesh cannot be erased.
    api.declare("{ kind: person, id: olga, name: Olga Operator, roles: [ operator ] }").await;
    api.log_in("olga").await;
    let old = format!("/visits/{}", visit_id(0));
    let code = read(&api, &old).await["data"]["journey"]["code"].take();
    let code = code.as_str().expect("a code");
    let name = visitor_name(0).split_once(' ').expect("a last name").1.to_owned();
    let day = |days: i64| (jiff::Timestamp::now() - jiff::SignedDuration::from_hours(24 * days)).strftime("%Y-%m-%d").to_string();
    let queries = [
        "limit=400".to_owned(),
        "state=missed&limit=60".to_owned(),
        "site=plant".to_owned(),
        format!("day={}&limit=20", day(20)),
        format!("day={}&last_day={}&state=missed", day(30), day(3)),
        format!("visitor=visitor-{}", visit_id(0)),
        format!("code={code}"),
        format!("search={code}"),
        format!("search={name}"),
        "search=hostmann".to_owned(),
        format!("returning={name}"),
    ];
    let mut paths = Vec::from_iter(queries.iter().map(|query| format!("/visits?{query}")));
    paths.extend([old.clone(), "/visits/export?state=missed".to_owned(), format!("/audit/names?search={name}")]);
    let own_paths = ["/visits?limit=5".to_owned(), "/visits?mine=true".to_owned()];
    let before = [read_all(&api, &paths).await, read_all(&host, &own_paths).await];
    assert_eq!(before[0][0].1["total"], 40 * 35 + 1);
    assert_eq!(before[1][0].1["total"], 40 * 35 / 100 + 1);
    assert_eq!(kept_visits::stored(&mesh.nodes[0]).0, 0, "the answers so far are from whole visits");

    until_within(MOVED_WITHIN, "two batches have left", async || (kept_visits::stored(&mesh.nodes[0]).0 >= 2).then_some(())).await;
    assert_equal(&read_all(&api, &paths).await, &before[0]);
    assert_equal(&read_all(&host, &own_paths).await, &before[1]);

    // The purge of the log after an erasure leaves a new gateway only the snapshot.
    let data = mesh.nodes[0].data.clone();
    let erased = [name.to_lowercase(), "person-0@".to_owned()];
    let erased = Vec::from_iter(erased.iter().map(String::as_str));
    assert!(erased.iter().all(|text| format!("{:?}", files_with(&data, &[text])).contains("history.db")));
    for person in [format!("visitor-{}", visit_id(0)), "person-0@example.com".to_owned()] {
        let response = api.post_with_retry(&format!("/people/{person}/erase"), &json!({ "also": "" })).await;
        assert_eq!(response.status, 200, "{}", response.text);
    }
    assert_eq!(api.get(&old).await.status, 404);
    until_within(MOVED_WITHIN, "no file names them", async || files_with(&data, &erased).is_empty().then_some(())).await;

    let other = format!("/visits/{}", visit_id(100));
    let steps = read(&api, &other).await["steps"].take();
    assert!(steps.as_array().is_some_and(|steps| steps.len() > 3), "{steps}");
    restore_and_lose_the_history(&mesh, &other, &steps).await;
    let joined = mesh.add_gateway(0, "plant", &[]).await;
    mesh.nodes[joined].start();
    mesh.nodes[joined].wait_ready().await;
    let shown = async || Some(mesh.nodes[joined].api.try_get(&other).await?.body).filter(|body| body["steps"] == steps);
    assert!(until("the new gateway has fetched the steps", shown).await["data"]["lacks_details"].is_null());
}

async fn restore_and_lose_the_history(mesh: &Mesh, visit: &str, steps: &Value) {
    let backup = mesh.folder.path().join("visits.backup").display().to_string();
    json_output(&mesh.nodes[0].cli_async(&["backup", "--out", &backup, "--json"]).await);
    let mut restored = Mesh::init(PROGRAM, &["hq"]);
    let node = &mut restored.nodes[0];
    json_output(&node.cli_async(&["restore", &backup, "--reason", "fire", "--json"]).await);
    node.start();
    node.wait_ready().await;
    assert_eq!(read(&node.api, visit).await["steps"], *steps);
    let register = read(&node.api, "/visits/export?state=missed").await;

    node.stop().await;
    for suffix in ["", "-wal", "-shm"] {
        std::fs::remove_file(node.data.join(format!("{}{suffix}", spalla_history::FILE_NAME))).ok();
    }
    node.start();
    node.wait_ready().await;
    assert_eq!(read(&node.api, "/visits/export?state=missed").await, register);
    let lacks_details = async || (node.api.try_get(visit).await?.data()["lacks_details"] == true).then_some(());
    until("the visit is shown without its steps", lacks_details).await;
}
