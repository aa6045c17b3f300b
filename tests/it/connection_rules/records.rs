//! The records of feeds: their keys, closed ones, and those that cannot be read.

use super::{OK, Server};
use crate::PROGRAM;
use parking_lot::Mutex;
use serde_json::{Value, json};
use spalla_api::systems::connections::{FeedRunQuery, FeedStatus, RunFeed, ShowConnection};
use spalla_tests::{Api, Mesh, until};
use std::sync::Arc;

const SYSTEM: &str = r#"
kind: connector
name: system
version: 1
base: 'URL'
check: { path: /me }
errors: [ { when: .anonymous, means: login-refused } ]
feeds:
  people:
    { every: PT1H, request: {}, records: '.[]', key: '.[0]', map: '{ id: .[1], name: (.[2] + ""), contact: { "user-name": .[1] } }',
      deleted: '.[2] == null', cursor: '1', full_sync_every: P1D, max_deletions_percent: 100, into: person }
  tickets:
    { every: PT1H, request: {}, records: '.[]', map: '{ id: .[0], open: .[1] }', closed: '.[1] | not', cursor: '.[2]', missing: forget,
      emit: ticket.changed }
---
{ kind: connection, name: other, connector: system, feeds: [ FEED ], filters: { people: '.name != "Robot"' } }
---
document: { dsl: '1.0.3', namespace: it, name: changed, version: '1.0.0' }
schedule: { on: { one: { with: { type: ticket.changed } } } }
do: [ { a: { set: { text: '${ .[0].data | "\(.id) \(.change)" }' } } } ]
"#;

struct Feed {
    mesh: Mesh,
    name: &'static str,
    page: Arc<Mutex<Value>>,
}

impl Feed {
    async fn start(name: &'static str, first: Value) -> Self {
        let feed = Self { mesh: Mesh::start(PROGRAM, &["hq"]).await, name, page: Arc::new(Mutex::new(first)) };
        let page = feed.page.clone();
        let server = Server::start(move |_| (OK, page.lock().clone()));
        feed.api().declare(&SYSTEM.replace("URL", &server.url()).replace("FEED", name)).await;
        feed
    }

    fn api(&self) -> &Api {
        &self.mesh.nodes[0].api
    }

    async fn settled(&self) -> FeedStatus {
        let status = async || self.api().try_call(ShowConnection { name: "other".into() }).await?.data.connection.feeds.pop();
        until("the feed is read", async || status().await.filter(|feed| feed.completed_at.is_some() && !feed.is_running)).await
    }

    async fn read(&self, page: Value, full: bool) -> FeedStatus {
        *self.page.lock() = page;
        self.api().call(RunFeed { name: "other".into(), feed: self.name.into(), query: FeedRunQuery { full } }).await.expect("a run");
        self.settled().await
    }

    /// The names of those who are active.
    async fn people(&self) -> String {
        let mut names = Vec::new();
        for id in ["anna", "anna.new", "ben", "carl", "robot", "vera"] {
            let person =
                self.api().try_get(&format!("/resources/person/{id}")).await.map(|found| found.body["data"].clone()).unwrap_or_default();
            names.extend(person["name"].as_str().filter(|_| person["active"] != false).map(|name| format!("{id}={name}")));
        }
        names.join(" ")
    }
}

#[tokio::test]
async fn a_person_is_active_while_one_of_their_records_is() {
    let first = json!([
        [0, "anna", null],
        [1, "Anna", "A"],
        [2, "ben", "B"],
        [3, "ben", "B-2"],
        [4, "vera", "V"],
        [5, "carl", "C"],
        [6, "carl", null],
        [7, null, "N"],
        [8, "robot", "Robot"]
    ]);
    let feed = Feed::start("people", first).await;
    assert_eq!(feed.settled().await.skipped_count, 1);
    assert_eq!(feed.people().await, "anna=A ben=B carl=C vera=V");

    // Vera leaves without her address; Anna gets a new one, and somebody else her old one.
    feed.read(json!([[4, null, null], [1, "anna.new", "A2"], [9, "anna", "Other"]]), false).await;
    assert_eq!(feed.people().await, "anna=A2 ben=B carl=C");

    let damaged = json!([[1, "anna.new", "A2"], [3, "ben", "B-2"], [2, "ben", null], [5, "carl", 4711]]);
    let status = feed.read(damaged, true).await;
    assert_eq!(feed.people().await, "anna=A2 ben=B-2 carl=C");
    assert!(matches!(&*status.skipped, [one] if one.record.as_deref() == Some("5") && !one.problem.contains("4711")), "{status:?}");

    // Ben's other record vanishes without a trace, and so cannot keep him active.
    feed.read(json!([[10, "ben", "B"]]), false).await;
    let status = feed.read(json!([[1, "anna.new", "A2"], [10, "ben", null], [5, "carl", "C"]]), false).await;
    assert_eq!((&*feed.people().await, status.skipped_count), ("anna=A2 carl=C", 0));

    for (page, expected) in [(json!({ "anonymous": true }), "refuses the login"), (json!([[1, null, "A"]]), "no record can be read")] {
        let status = feed.read(page, true).await;
        assert!(status.problem.as_ref().is_some_and(|found| found.problem.contains(expected)), "{status:?}");
    }
    assert_eq!(feed.people().await, "anna=A2 carl=C");
    let checked = feed.api().post("/connections/other/check", &json!({})).await;
    assert!(checked.data()[0]["problem"].to_string().contains("no record can be read"), "{}", checked.body);

    // Another tenant has other keys: that of Anna is now Vera's.
    feed.api().declare("{ kind: connection, name: other, connector: system, feeds: [ people ], headers: { tenant: new } }").await;
    feed.settled().await;
    feed.read(json!([[1, "vera", "V"], [2, "anna.new", "A3"], [3, "carl", "C"]]), true).await;
    assert_eq!(feed.people().await, "anna=A3 carl=C vera=V");
}

#[tokio::test]
async fn a_closed_ticket_is_reported_once_and_then_forgotten() {
    let feed = Feed::start("tickets", json!([["a", true, 1], ["b", true, 2], ["old", false, 3]])).await;
    assert_eq!(feed.settled().await.records, 2);
    for _ in 0..2 {
        assert_eq!(feed.read(json!([["old", false, 3], ["a", false, 4], ["quick", false, 5]]), false).await.records, 1);
    }
    for records in [1, 0] {
        assert_eq!(feed.read(json!([]), true).await.records, records);
    }
    let found = until("the changes are reported", async || {
        feed.api().try_get("/instances?status=finished&flow=it/changed").await.filter(|found| found.body["total"].as_u64() >= Some(2))
    })
    .await;
    let mut texts: Vec<&str> =
        found.body["data"].as_array().into_iter().flatten().filter_map(|one| one["output"]["text"].as_str()).collect();
    texts.sort_unstable();
    assert_eq!(texts, ["a updated", "quick updated"]);
}
