//! Copies files between gateways. The gateway that lacks a file reads it in parts, and verifies its hash.

use super::folder::{FILE_SIZE_MAX, Folder};
use async_trait::async_trait;
use bytes::Bytes;
use futures::StreamExt;
use futures::stream::FuturesUnordered;
use rand::seq::SliceRandom;
use spalla_broker::blocking;
use spalla_broker::rpc::{self, RpcError, Service};
use spalla_consensus::Mesh;
use spalla_shared::id::{NodeId, SiteId};
use spalla_shared::resource::FileId;
use std::collections::BTreeSet;
use std::sync::Weak;
use std::time::Duration;

pub const PREFIX: &str = "files";
/// Request: the id and an offset. Response: the bytes from there on, as they are.
const READ: &str = "files.read";
/// Request: the id of a file that the caller has. The callee responds when it has it too.
const COPY: &str = "files.copy";
/// Request: the id. Response: the buildings for which the groups of the callee keep it.
const SITES: &str = "files.sites";
/// Small enough not to delay the other calls on the same connection for long.
const PART_LEN: usize = 256 * 1024;
const PART_TIMEOUT: Duration = Duration::from_secs(5);
/// Other gateways that get a new file at once. All others copy it when the state names it.
const COPIES: usize = 2;
/// An upload waits this long for its copies.
const COPY_TIMEOUT: Duration = Duration::from_secs(5);

/// Reads the file from the first other gateway that has it, and stores it.
pub async fn fetch(mesh: &Mesh, folder: &Folder, id: FileId) -> Option<Vec<u8>> {
    for node in others(mesh) {
        if let Some(content) = fetch_from(mesh, node, folder, id).await {
            return Some(content);
        }
    }
    None
}

/// Has other gateways copy a new file, so that it survives this one. A gateway that is cut off goes on without.
pub async fn spread(mesh: &Mesh, id: FileId) {
    let copy = |node| async move { mesh.call(node, COPY, rpc::encode(&id), COPY_TIMEOUT).await.is_ok() };
    let copied = futures::stream::iter(others(mesh)).map(copy).buffer_unordered(COPIES + 1).filter(|is_done| std::future::ready(*is_done));
    if tokio::time::timeout(COPY_TIMEOUT, copied.take(COPIES).count()).await.is_err() {
        tracing::debug!(file = %id, "other gateways have not copied a new file yet");
    }
}

/// Whether a group here or at another gateway keeps the file for a building that `is_wanted` accepts.
pub async fn is_kept_for(mesh: &Mesh, id: FileId, is_wanted: impl Fn(Option<&SiteId>) -> bool) -> bool {
    let has_wanted = |sites: &[Option<SiteId>]| sites.iter().any(|site| is_wanted(site.as_ref()));
    if has_wanted(&sites_of(mesh, &id)) {
        return true;
    }
    let ask = |node| mesh.call(node, SITES, rpc::encode(&id), PART_TIMEOUT);
    let mut responses: FuturesUnordered<_> = others(mesh).into_iter().map(ask).collect();
    while let Some(response) = responses.next().await {
        if response.and_then(|body| rpc::decode_response::<Vec<Option<SiteId>>>(&body)).is_ok_and(|sites| has_wanted(&sites)) {
            return true;
        }
    }
    false
}

fn sites_of(mesh: &Mesh, id: &FileId) -> Vec<Option<SiteId>> {
    let sites: BTreeSet<_> = mesh.groups().iter().flat_map(|group| group.state().read().kept_attachments().sites_of(id)).collect();
    sites.into_iter().collect()
}

/// In random order, which spreads the load.
fn others(mesh: &Mesh) -> Vec<NodeId> {
    let mut nodes: Vec<NodeId> = mesh.peers().into_iter().map(|gateway| gateway.node).collect();
    nodes.shuffle(&mut rand::rng());
    nodes
}

async fn fetch_from(mesh: &Mesh, node: NodeId, folder: &Folder, id: FileId) -> Option<Vec<u8>> {
    let mut content = Vec::new();
    while content.len() <= FILE_SIZE_MAX {
        let part = mesh.call(node, READ, rpc::encode(&(id, content.len() as u64)), PART_TIMEOUT).await.ok()?;
        content.extend_from_slice(&part);
        if part.len() < PART_LEN {
            break;
        }
    }
    let folder = folder.clone();
    let store = move || {
        if FileId::of(&content) != id {
            tracing::warn!(file = %id, %node, "another gateway has a damaged file");
            return None;
        }
        folder.write(&content).inspect_err(|error| tracing::warn!(file = %id, %error, "cannot store a file")).ok().map(|_| content)
    };
    blocking::spawn(store).await.ok()?
}

/// Handles the requests of other gateways.
pub struct FileService {
    pub folder: Folder,
    pub mesh: Weak<Mesh>,
}

#[async_trait]
impl Service for FileService {
    async fn call(&self, peer: NodeId, method: &str, body: Bytes) -> Result<Bytes, RpcError> {
        match method {
            READ => {
                let ((id, offset), folder): ((FileId, u64), _) = (rpc::decode_request(&body)?, self.folder.clone());
                let part = blocking::spawn(move || folder.read_part(&id, offset, PART_LEN)).await;
                let part = part.map_err(|error| RpcError::Failed(error.to_string()))?;
                part.map(Bytes::from).map_err(|error| RpcError::Rejected(error.to_string()))
            }
            COPY => {
                let id = rpc::decode_request(&body)?;
                let mesh = self.mesh.upgrade().ok_or(RpcError::Unreachable)?;
                let copied = fetch_from(&mesh, peer, &self.folder, id).await;
                copied.map(|_| Bytes::new()).ok_or_else(|| RpcError::Failed(format!("cannot copy the file {id}")))
            }
            SITES => {
                let id = rpc::decode_request(&body)?;
                let mesh = self.mesh.upgrade().ok_or(RpcError::Unreachable)?;
                Ok(rpc::encode(&sites_of(&mesh, &id)))
            }
            other => Err(RpcError::Rejected(format!("no method `{other}`"))),
        }
    }
}
