//! A gateway remembers that it was removed. If it was the only voter of a group, it would otherwise decide again at each start, by its old
//! data, until it has reached another gateway.

use std::path::Path;

/// In the data folder. It contains the reason.
const FILE: &str = "removed";

pub fn write(data: &Path, reason: &str) {
    let written = std::fs::write(data.join(FILE), reason).and_then(|()| std::fs::File::open(data.join(FILE))?.sync_all());
    if let Err(error) = written {
        tracing::warn!(%error, "cannot record that this gateway was removed; do not start it again");
    }
}

pub fn refuse_start(data: &Path) -> anyhow::Result<()> {
    let Ok(reason) = std::fs::read_to_string(data.join(FILE)) else { return Ok(()) };
    anyhow::bail!("{reason}. Empty the data folder {}, and let the machine join as a new gateway (`spalla mesh join`)", data.display())
}

/// A recovery makes the gateway a mesh of its own.
pub fn clear(data: &Path) {
    drop(std::fs::remove_file(data.join(FILE)));
}
