//! What all printers share: the outcome of a job, and its picture.

use crate::badge::{Badge, Bitmap, Label};
use std::time::Duration;

pub(super) const CONNECT_TIMEOUT: Duration = Duration::from_secs(4);
/// For one request, or for writing a label.
pub(super) const SEND_TIMEOUT: Duration = Duration::from_secs(10);
pub(super) const BUSY_WAIT_MAX: Duration = Duration::from_secs(20);
/// A job that has not ended by then is withdrawn: it would print a working pass when the visitor is gone.
pub(super) const RESULT_WAIT_MAX: Duration = Duration::from_secs(30);
pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(500);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Printed {
    /// The printer reports the job as completed.
    Confirmed,
    /// The printer has the job, and reports no result.
    Sent,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PrintError {
    #[error("cannot connect to the printer: {0}")]
    Unreachable(String),
    #[error("the printer has no labels or no ribbon")]
    Empty,
    #[error("the printer is open, jammed or paused")]
    Stopped,
    #[error("the printer stayed busy with other jobs")]
    Busy,
    #[error("the printer has refused or cancelled the job: {0}")]
    Refused(String),
    #[error("the printer accepts neither PDF nor PWG raster; print through a CUPS server")]
    Format,
    #[error("the QR code does not fit; use larger labels, or short codes")]
    TooSmall,
    #[error("the connection was lost, and the badge may have been printed")]
    Interrupted,
    #[error("the printer has not finished the badge, and cannot be made to delete it; delete the job there")]
    NotWithdrawn,
}

impl PrintError {
    pub fn as_str(&self) -> &'static str {
        match self {
            Self::Unreachable(_) => "unreachable",
            Self::Empty => "empty",
            Self::Stopped => "stopped",
            Self::Busy => "busy",
            Self::Refused(_) => "refused",
            Self::Format => "format",
            Self::TooSmall => "too-small",
            Self::Interrupted => "interrupted",
            Self::NotWithdrawn => "not-withdrawn",
        }
    }
}

/// Draws and encodes on another thread, so that no door waits for it.
pub(super) async fn render(
    badge: Badge,
    label: Label,
    encode: impl FnOnce(&Bitmap) -> Vec<u8> + Send + 'static,
) -> Result<Vec<u8>, PrintError> {
    let drawn = tokio::task::spawn_blocking(move || badge.draw(label).as_ref().map(encode)).await;
    drawn.map_err(|_| PrintError::Refused("its logo or photo cannot be drawn".into()))?.ok_or(PrintError::TooSmall)
}
