//! Declares resources at a mesh, and waits until its gateways have them.

use super::{Company, SITES};
use crate::api::{Api, is_retryable};
use crate::mesh::{Mesh, profile};
use crate::node::Node;
use crate::wait::until_within;
use serde_json::Value;
use spalla_api::content::Yaml;
use spalla_api::mesh::status::ShowGatewayStatus;
use spalla_api::resources::apply::{ApplyQuery, ApplyResources};
use std::time::Duration;

/// This is enough for each step of a large company on a busy machine.
pub const SETUP_TIMEOUT: Duration = Duration::from_secs(600);

/// Declares the whole company, with `batch` resources in a request. Returns when each gateway has it in all its groups.
pub async fn declare_company(mesh: &Mesh, company: &Company, batch: usize) {
    let first = &mesh.nodes[0];
    wait_for_ready_flows(&first.api).await;
    for name in ["turnstile", "card-reader"] {
        first.api.declare(&profile(name)).await;
    }
    declare_all(&first.api, company.resources(spalla_broker::clock::wall_now()), batch).await;
    wait_mirrored(&mesh.nodes, SITES.len()).await;
}

/// Declares the resources in their order, with `batch` of them in a request.
pub async fn declare_all(api: &Api, resources: impl IntoIterator<Item = Value>, batch: usize) {
    let client = api.client().with_timeout(SETUP_TIMEOUT);
    let texts: Vec<String> = resources.into_iter().map(|resource| resource.to_string()).collect();
    for texts in texts.chunks(batch) {
        let request = || ApplyResources { query: ApplyQuery::default(), body: Yaml(texts.join("\n---\n")) };
        until_within(SETUP_TIMEOUT, "the resources are declared", async || match client.call(request()).await {
            Ok(_) => Some(()),
            Err(error) if is_retryable(error.status.as_u16()) => None,
            Err(error) => panic!("cannot declare the resources: {error:?}"),
        })
        .await;
    }
}

/// Waits until each of `nodes` has the groups of at least `sites` buildings, and in all its groups what was declared at the first one.
pub async fn wait_mirrored(nodes: &[Node], sites: usize) {
    let groups_of = async |node: &Node| Some(node.api.try_call(ShowGatewayStatus {}).await?.data.groups);
    let groups = until_within(SETUP_TIMEOUT, "the gateway responds", async || groups_of(&nodes[0]).await).await;
    let declared = groups.iter().find(|group| group.group.site().is_none()).expect("the mesh group").declared_index;
    for node in nodes {
        until_within(SETUP_TIMEOUT, "all groups have the resources", async || {
            let groups = groups_of(node).await?;
            let mut indexes = groups.iter().map(|group| match group.group.site() {
                Some(_) => group.mirrored_index,
                None => Some(group.declared_index),
            });
            (groups.len() > sites && indexes.all(|index| index >= Some(declared))).then_some(())
        })
        .await;
    }
}

pub async fn wait_for_ready_flows(api: &Api) {
    let has_flows = async || api.has_default_flows().await.then_some(());
    until_within(SETUP_TIMEOUT, "the gateway has the ready flows", has_flows).await;
}
