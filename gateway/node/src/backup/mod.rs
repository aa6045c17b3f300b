//! Backup and restore of a mesh in one file, and recovery from the data folder of the last gateway. A backup is verified after it is
//! downloaded from a gateway's API, and again before it is restored. It contains no secrets from the configuration, but it contains
//! password hashes, and the encrypted secrets of the mesh. A gateway with public keys in its configuration verifies and encrypts the backup itself.
//!
//! ```text
//! api: snapshots of all groups + history at the same moment -> create -> file
//! file -> open (verifies) -> restore -> data folder of the first gateway of a new mesh
//! data folder of the last gateway -> recover -> the same folder, as a mesh with one gateway
//! ```

mod create;
mod encryption;
mod erasures;
mod file;
mod identity;
mod restore;
mod returning_access;
mod schedule;
mod secrets;
mod set;
mod unfinished;

pub use create::{create, remove_leftovers};
pub use encryption::{PublicKey, is_encrypted, parse_public_keys};
pub use erasures::KnownErasures;
pub use file::{BackupFile, GroupEntry, Manifest};
pub use identity::KeptIdentity;
pub use restore::{RecoveredMesh, RecoveryRequest, RestoredMesh, check_audit, inspect, recover, restore};
pub use schedule::ScheduledBackups;
pub use secrets::AuthorityFolder;
pub use set::BackupSet;
pub use unfinished::refuse_unfinished_restore;

use spalla_history::disk::format_size;

/// Why a backup, restore or recovery failed.
#[derive(Debug, thiserror::Error)]
pub enum BackupError {
    #[error("{}: {error}", path.display())]
    File { path: std::path::PathBuf, error: std::io::Error },
    #[error("{}: damaged or incomplete backup: {reason}", path.display())]
    Damaged { path: std::path::PathBuf, reason: String },
    #[error("not enough disk space for a backup: creating it needs {} in {}, and {} are free; free some space, or use another gateway",
        format_size(*needed), folder.display(), format_size(*free))]
    NoSpace { folder: std::path::PathBuf, needed: u64, free: u64 },
    #[error(transparent)]
    Start(#[from] spalla_consensus::StartError),
    #[error(transparent)]
    History(#[from] spalla_history::HistoryError),
    #[error(transparent)]
    Member(#[from] spalla_consensus::GroupError),
    #[error("{0}")]
    Failed(String),
    /// The request is invalid or not allowed in this situation.
    #[error("{0}")]
    Refused(String),
}
