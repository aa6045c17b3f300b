//! Download of a backup of the mesh, and the results of scheduled backups.

use crate::Access::Needs;
use crate::content::Raw;
use crate::{Read, Scope, Time, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::id::{NodeId, SiteId};
use spalla_shared::verb::Verb;
use utoipa::ToSchema;

endpoints! {
    /// A consistent snapshot of all groups on this gateway with their history, in one file. The gateway keeps working meanwhile.
    DownloadBackup {
        route: GET "/api/v1/backup",
        response: Raw,
        media_types: ["application/octet-stream"],
        errors: { 429: "Another backup is in progress", 507: "Not enough free disk space" },
        access: Needs(Verb::Mesh, Scope::Mesh),
    }

    /// The scheduled backups of each gateway. The key `backups` of the resource `organisation` schedules them.
    ListBackups {
        route: GET "/api/v1/backups",
        response: Read<Vec<GatewayBackups>>,
        access: Needs(Verb::Mesh, Scope::Mesh),
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct GatewayBackups {
    pub node: NodeId,
    pub site: SiteId,
    /// The schedule is on, and includes the building of this gateway.
    pub is_scheduled: bool,
    /// Null if it has never made one, or does not respond.
    pub backups: Option<StoredBackups>,
}

/// What is in the backup folder of a gateway.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema, PartialEq, Eq)]
pub struct StoredBackups {
    pub folder: String,
    /// It is in the data folder, so it is lost together with the data.
    pub is_in_data_folder: bool,
    pub is_encrypted: bool,
    pub count: usize,
    pub newest_at: Option<Time>,
    /// Bytes of the newest one.
    pub newest_size: Option<u64>,
    /// The backup for the last scheduled time is not there yet.
    pub is_due: bool,
    /// Why the last attempt failed.
    pub problem: Option<String>,
}
