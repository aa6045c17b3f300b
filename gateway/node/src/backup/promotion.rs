//! A promotion is a recovery that a running gateway has accepted. A recovery needs the data folder for itself, so the request waits in a
//! file for the restart of the gateway.

use super::BackupError;
use super::restore::{RecoveryRequest, recover};
use crate::config::Config;
use std::path::Path;

/// In the data folder.
const FILE: &str = "promotion";

pub fn note_promotion(data: &Path, request: &RecoveryRequest) -> Result<(), BackupError> {
    request.check()?;
    let path = data.join(FILE);
    let bytes = serde_json::to_vec(request).map_err(|error| BackupError::Failed(error.to_string()))?;
    std::fs::write(&path, bytes).map_err(|error| BackupError::File { path, error })
}

pub fn is_promotion_due(data: &Path) -> bool {
    data.join(FILE).exists()
}

/// The request is deleted first, so that one that fails does not keep the gateway from starting.
pub async fn finish_promotion(config: &Config) -> Result<(), BackupError> {
    let path = config.data.join(FILE);
    let taken = std::fs::read(&path).and_then(|bytes| std::fs::remove_file(&path).map(|()| bytes));
    let bytes = taken.map_err(|error| BackupError::File { path, error })?;
    let request = serde_json::from_slice(&bytes).map_err(|error| {
        BackupError::Failed(format!("cannot read the request for the promotion: {error}; repeat `spalla mesh promote`"))
    })?;
    let recovered = recover(config, request).await?;
    tracing::warn!(index = recovered.at.index, "this gateway was promoted, and is now the only member of the mesh");
    Ok(())
}
