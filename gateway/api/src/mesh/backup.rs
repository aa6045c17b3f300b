//! Download of a backup of the mesh.

use crate::Access::Needs;
use crate::content::Raw;
use crate::{Scope, endpoints};
use spalla_shared::verb::Verb;

endpoints! {
    /// A consistent snapshot of all groups on this gateway with their history, in one file. The gateway keeps working meanwhile.
    DownloadBackup {
        route: GET "/api/v1/backup",
        response: Raw,
        media_types: ["application/octet-stream"],
        errors: { 429: "Another backup is in progress", 507: "Not enough free disk space" },
        access: Needs(Verb::Mesh, Scope::Mesh),
    }
}
