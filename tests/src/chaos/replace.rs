//! Replaces a gateway as an operator would: removes it, dead or running, and joins a new one with a new node id at the same site and
//! ports.
//!
//! A dead gateway takes with it whatever was not replicated yet. Before the replacement, the mesh must therefore be healthy: all gateways
//! vote and have the complete history, and the replicas of the site group have caught up. Afterwards the test does not wait: the next
//! faults may hit the new gateway while it catches up and starts the new incarnation of the site group.

use super::faulty_link::FaultyLink;
use super::observations::Death;
use super::{World, wait_for_recovery};
use crate::api::Api;
use crate::mesh::has_complete_history;
use crate::until_within;
use spalla_api::flows::GroupQuery;
use spalla_api::mesh::members::{GroupMembers, ShowMesh, ShowMeshStatus};
use spalla_shared::id::NodeId;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The previous replacement may still fetch the history of a large company.
const BACKFILL_TIMEOUT: Duration = Duration::from_secs(30 * 60);

impl World {
    pub(super) async fn replace(&mut self, index: usize, dead: bool) {
        self.wait_healthy(index).await;
        let replicated_upto = self.wait_replicated(index).await;
        let other = (index + 1) % self.mesh.nodes.len();
        let id = self.mesh.nodes[index].id;
        if dead {
            self.mesh.nodes[index].kill();
        }
        self.remove(other, id).await;
        if !dead {
            // A running gateway learns that it was removed and stops by itself.
            self.mesh.nodes[index].wait_exit().await;
        }
        self.join_replacement(other, index).await;
        self.replaced += 1;
        if dead {
            self.deaths.push(Death { site: self.mesh.nodes[index].site.clone(), replicated_upto, replaced_at: Instant::now() });
        }
        self.restart(index);
    }

    pub async fn wait_backfilled(&self) {
        until_within(BACKFILL_TIMEOUT, "all gateways have the whole history", async || {
            has_complete_history(&self.mesh.nodes[0].api.try_call(ShowMeshStatus {}).await?.data).then_some(())
        })
        .await;
    }

    /// Waits until all gateways vote in the mesh group and have its complete history, and all have a replica of the site group.
    async fn wait_healthy(&self, index: usize) {
        self.mesh.wait_ready().await;
        let node = &self.mesh.nodes[index];
        let mut ids: Vec<u64> = self.mesh.nodes.iter().map(|node| node.id).collect();
        ids.sort_unstable();
        self.wait_backfilled().await;
        wait_for_recovery("the mesh is healthy", async || {
            let mesh = members(&node.api, "mesh").await?;
            let site = members(&node.api, &format!("site:{}", node.site)).await?;
            let complete = site.leader == Some(NodeId(node.id)) && member_ids(&site, false) == ids;
            let status = node.api.try_call(ShowMeshStatus {}).await?;
            let is_changing = status.data.groups.iter().any(|group| group.changing);
            (complete && !is_changing && member_ids(&mesh, true) == ids && has_complete_history(&status.data)).then_some(())
        })
        .await;
    }

    /// Waits until all replicas of the site group have what it has committed until now, and returns that time. They never have everything:
    /// doors keep writing to the group.
    async fn wait_replicated(&self, index: usize) -> Instant {
        let (group, now) = (format!("site:{}", self.mesh.nodes[index].site), Instant::now());
        let applied = async |api: &Api| {
            let site = members(api, &group).await?;
            site.groups.iter().find(|summary| summary.group == site.group).map(|summary| summary.applied)
        };
        let needed = wait_for_recovery("the site group responds", async || applied(&self.mesh.nodes[index].api).await).await;
        for node in &self.mesh.nodes {
            wait_for_recovery("a replica of the site group has caught up", async || (applied(&node.api).await? >= needed).then_some(()))
                .await;
        }
        now
    }

    async fn remove(&self, other: usize, id: u64) {
        let argument = id.to_string();
        wait_for_recovery("the gateway is removed", async || {
            // The command may fail and is then repeated; the member list shows the result.
            self.mesh.nodes[other].cli_async(&["mesh", "remove", &argument, "--json"]).await;
            let mesh = members(&self.mesh.nodes[other].api, "mesh").await?;
            (!member_ids(&mesh, false).contains(&id)).then_some(())
        })
        .await;
    }

    /// The other gateways all connect to the new one through the same new link; the new one uses the outgoing links of its predecessor.
    async fn join_replacement(&mut self, inviter: usize, index: usize) {
        let (mut addresses, mut cloud) = (None, None);
        self.mesh.configure(index, |config| (addresses, cloud) = (Some((config.peers.listen, config.api.listen)), config.cloud.clone()));
        let (mesh_address, api_address) = addresses.expect("a configuration");
        let link = Arc::new(FaultyLink::open(mesh_address).await.expect("a link"));
        let site = self.mesh.nodes[index].site.clone();
        let ports = [self.mesh.nodes[index].devices_port, link.address.port(), api_address.port()];
        let mut node = self.mesh.invite_and_join(inviter, &site, &["--site", &site], ports).await;
        std::mem::swap(&mut node, &mut self.mesh.nodes[index]);
        self.violations.extend(node.panics());
        let secrets = self.mesh.nodes[index].config.with_file_name("secrets");
        std::fs::create_dir_all(&secrets).expect("a folder");
        for file in std::fs::read_dir(node.config.with_file_name("secrets")).into_iter().flatten().flatten() {
            std::fs::copy(file.path(), secrets.join(file.file_name())).expect("a copy of the secret");
        }
        // The load keeps its API clients, so the new gateway takes over the token.
        self.mesh.nodes[index].api = node.api.clone();
        let ids: Vec<(usize, u64)> = self.mesh.nodes.iter().map(|node| node.id).enumerate().collect();
        let links = &self.links;
        self.mesh.configure(index, |config| {
            config.peers.listen = mesh_address;
            config.cloud = cloud;
            std::fs::write(&config.api.token_file, &node.api.token).expect("the token file of the new gateway");
            for gateway in &mut config.peers.gateways {
                let to = ids.iter().find(|(_, id)| *id == gateway.node.0).map(|(to, _)| (index, *to));
                if let Some(link) = to.and_then(|ends| links.get(&ends)) {
                    gateway.address = link.address.to_string();
                }
            }
        });
        for from in (0..ids.len()).filter(|from| *from != index) {
            self.links.insert((from, index), link.clone());
        }
        // Otherwise the data of replaced gateways fills the disk in runs of several hours.
        std::fs::remove_dir_all(&node.data).expect("the data folder of the replaced gateway");
    }
}

async fn members(api: &Api, group: &str) -> Option<GroupMembers> {
    Some(api.try_call(ShowMesh { query: GroupQuery { group: Some(group.into()), site: None } }).await?.data)
}

/// Sorted node ids of the members of a group, or only of its voters.
fn member_ids(group: &GroupMembers, only_voters: bool) -> Vec<u64> {
    let mut ids: Vec<u64> = group.members.iter().filter(|member| !only_voters || member.voter).map(|member| member.node.0).collect();
    ids.sort_unstable();
    ids
}
