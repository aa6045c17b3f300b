//! A load of writes on a mesh whose gateways are killed or upgraded, and the check that none of those that were acknowledged is lost.

use crate::wait::until;
use crate::{Api, Mesh};
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::cell::RefCell;
use std::time::Duration;

const RESOURCES: &str = "
{ kind: register, name: parcels, key: number, fields: [ { name: number } ] }
---
document: { dsl: '1.0.3', namespace: load, name: wait, version: '1.0.0' }
do: [ { stay: { listen: { to: { one: { with: { type: load.leave } } } } } } ]
---
document: { dsl: '1.0.3', namespace: load, name: leave, version: '1.0.0' }
do: [ { leave: { emit: { event: { with: { type: load.leave, source: /load, data: {} } } } } } ]
";
const WRITERS_PER_GATEWAY: usize = 2;
/// After a write that has failed.
const PAUSE: Duration = Duration::from_millis(100);

#[derive(Default, Serialize, Deserialize)]
pub struct Acknowledged {
    /// Instances of `load/wait` in the mesh group.
    pub instances: Vec<String>,
    /// Entries of the register `parcels` in the groups of the sites.
    pub entries: Vec<String>,
}

pub async fn declare(api: &Api) {
    api.wait_for_default_flows().await;
    api.declare(RESOURCES).await;
}

/// Writes at each of these gateways while `work` runs.
pub async fn write_during<T>(apis: &[Api], acknowledged: &RefCell<Acknowledged>, work: impl Future<Output = T>) -> T {
    let writers = apis.iter().flat_map(|api| [api; WRITERS_PER_GATEWAY]).map(|api| keep_writing(api, acknowledged));
    tokio::select! {
        _ = futures::future::join_all(writers) => unreachable!("the writers never end"),
        result = work => result,
    }
}

/// Starts an instance and adds an entry, in turns. A write that fails is not repeated.
async fn keep_writing(api: &Api, acknowledged: &RefCell<Acknowledged>) {
    let write = async |path: &str, body, id: &str| {
        let id = api.try_post(path, &body).await.and_then(|response| response.data()[id].as_str().map(str::to_owned));
        if id.is_none() {
            tokio::time::sleep(PAUSE).await;
        }
        id
    };
    loop {
        let key = format!("{:x}", fastrand::u64(..));
        let instance = write("/instances", json!({ "flow": "load/wait", "key": key }), "instance").await;
        acknowledged.borrow_mut().instances.extend(instance);
        let entry = write("/registers/parcels/entries", json!({ "values": { "number": key } }), "id").await;
        acknowledged.borrow_mut().entries.extend(entry);
    }
}

impl Acknowledged {
    pub fn count(&self) -> usize {
        self.instances.len() + self.entries.len()
    }

    /// Waits until all gateways have the same state and audit trail in each group. Then lets the instances complete, and finds each
    /// write at `api`.
    pub async fn assert_kept(&self, mesh: &Mesh, api: &Api) {
        assert!(!self.instances.is_empty() && !self.entries.is_empty(), "no write was acknowledged");
        let sites = mesh.nodes.iter().map(|node| format!("site:{}", node.site));
        for group in sites.chain(["mesh".into()]) {
            mesh.wait_converged_within(&group, crate::STEP_TIMEOUT).await;
        }
        api.start_flow("load/leave", &json!({})).await;
        for id in &self.instances {
            until(&format!("the instance {id} is completed"), async || {
                (api.try_get(&format!("/instances/{id}")).await?.data()["status"] == "completed").then_some(())
            })
            .await;
        }
        for id in &self.entries {
            let entry = api.get(&format!("/entries/{id}")).await;
            assert_eq!(entry.data()["register"], "parcels", "the entry {id}: {}", entry.text);
        }
    }
}
