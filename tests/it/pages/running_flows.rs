//! The list of running flows: where each instance stands, and the search for its key.

use super::{Browser, between};
use crate::PROGRAM;
use serde_json::json;
use spalla_tests::{Mesh, until};

const RESOURCES: &str = "
{ kind: person, id: olga, roles: [ operator ] }
---
document: { dsl: '1.0.3', namespace: mill, name: loan, version: '1.0.0', metadata: { spalla/business-key: '${ .plate }' } }
do:
  - outside:
      fork:
        compete: true
        branches:
          - returned:
              metadata: { spalla/milestone: Return }
              do: [ takenBack: { call: human.task, with: { to: 'role:operator', title: Take it back } } ]
          - oneWeek: { wait: { days: 7 } }
  - repaired: { call: human.task, with: { to: 'role:operator', title: Repair it }, metadata: { spalla/milestone: Repair } }
";

#[tokio::test]
async fn a_row_names_its_pending_milestone_and_is_found_by_a_part_of_its_key() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let api = &mesh.nodes[0].api;
    api.declare(RESOURCES).await;
    let olga = Browser::log_in(api, "olga").await;
    let id = api.start_flow("mill/loan", &json!({ "plate": "MÜ-L 305" })).await;
    api.start_flow("mill/loan", &json!({ "plate": "B-X 1" })).await;

    let is_waiting = async || Some(olga.page("/flows/instances").await).filter(|page| page.matches("Pending").count() == 2);
    assert_eq!(between(&until("both wait", is_waiting).await, "MÜ-L 305", "</span>"), " · Pending: Return");

    let is_found_in = async |status: &str| {
        for (typed, is_match) in [("MÜ-L 305", true), ("mü l305", true), ("MUL", true), (" 305 ", true), ("306", false), ("%", false)] {
            let page = olga.page(&format!("/flows/instances?status={status}&key={}", spalla_api::segment(typed))).await;
            assert_eq!((page.contains(id.as_str()), page.contains("B-X 1")), (is_match, false), "{status}: {typed}");
        }
        let total = async |query: &str| api.get(&format!("/instances?status={status}&{query}")).await.data().as_array().map(Vec::len);
        assert_eq!([total("search=305").await, total("key=305").await, total("key=M%C3%9C-L%20305").await], [Some(1), Some(0), Some(1)]);
    };
    is_found_in("running").await;
    assert_eq!(api.post(&format!("/instances/{id}/cancel"), &json!({})).await.status, 200);
    until("it has ended", async || olga.page("/flows/instances?status=cancelled").await.contains(id.as_str()).then_some(())).await;
    is_found_in("cancelled").await;
}
