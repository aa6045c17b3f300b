//! Converts the data of the first release. All work happens on a copy inside the data folder, which may be a mount point. The name of the
//! copy is the stage, so a start after a crash knows how to continue:
//!
//! ```text
//! converting/ (incomplete) -> converted/ (the original moves to first-release/) -> installing/ (the copy moves into its place)
//! ```

mod broker;
mod exchange;
mod names;
mod replay;
mod state;
mod tree;

pub use exchange::{Network, PREFIX, SnapshotService};

use anyhow::{Context, Error, Result, anyhow, ensure};
use exchange::Exchange;
use rusqlite::{Connection, OpenFlags};
use spalla_consensus::parts::{DataFolder, EncodedSnapshot, Failure, Log, LogStorage, stored_groups};
use spalla_shared::envelope;
use spalla_shared::id::{GroupId, NodeId};
use std::collections::BTreeSet;
use std::fs::{self, File};
use std::path::Path;

const ORIGINAL: &str = "first-release";
const FILES: [&str; 9] =
    ["meta", "raft", "snapshots", "history.db", "history.db-wal", "history.db-shm", "broker.db", "broker.db-wal", "broker.db-shm"];
/// As for the thread that applies the log.
const STACK_LEN: usize = 32 * 1024 * 1024;

/// Converts the data folder of `node` if the first release wrote it, and otherwise does nothing. Blocks. `network` is called only if
/// the conversion must wait for the other gateways.
pub fn convert_folder(data: &Path, node: NodeId, network: impl Fn() -> Result<Network> + Sync) -> Result<()> {
    let [converting, converted, installing, original] = ["converting", "converted", "installing", ORIGINAL].map(|name| data.join(name));
    let is_interrupted = || converted.exists() || installing.exists();
    if !is_interrupted() && !is_old(data) {
        return Ok(());
    }
    let lock = File::options().append(true).create(true).open(data.join("lock")).with_context(|| data.display().to_string())?;
    lock.try_lock().map_err(|_| anyhow!("data folder {} is in use by another process", data.display()))?;
    if !is_interrupted() {
        ensure!(!original.join("meta").exists(), "{} is left from an earlier conversion; move it away", original.display());
        tracing::info!(folder = %data.display(), "converting the data of the first release");
        if let Err(error) = on_deep_stack(|| convert_copy(data, &converting, node, &network)) {
            drop(fs::remove_dir_all(&converting));
            return Err(anyhow!(
                "cannot convert {}, which the first release wrote: {error:#}. The folder is unchanged. If the cause cannot be removed, run \
                 `spalla backup` with the previous version and `spalla restore` with this one",
                data.display()
            ));
        }
    }
    let install = || -> Result<()> {
        if !is_interrupted() {
            rename(&converting, &converted)?;
        }
        if converted.exists() {
            fs::create_dir_all(&original)?;
            move_files(data, &original)?;
            rename(&converted, &installing)?;
        }
        move_files(&installing, data)?;
        Ok(fs::remove_dir_all(&installing)?)
    };
    install().with_context(|| format!("cannot move the converted data into {}; the next start continues", data.display()))?;
    tracing::warn!(original = %original.display(), "the data is converted; delete the original once the mesh works: erasures do not reach it");
    Ok(())
}

/// For a recovery, which would skip the log entries that it cannot read.
pub fn refuse_unconverted(data: &Path) -> Result<()> {
    ensure!(
        !is_old(data) && !data.join("converted").exists() && !data.join("installing").exists(),
        "{} has data of the first release; start the gateway once to convert it, or recover it with the previous version",
        data.display()
    );
    Ok(())
}

/// The semantics version of a backup as they are numbered today. `program`: the version of Spalla that made it.
pub fn backup_semantics(program: &str, semantics: u32) -> u32 {
    if (program, semantics) == ("0.1.0", 4) { spalla_shared::semantics::BASELINE } else { semantics }
}

/// Converts the snapshot of a group in a backup if the first release wrote it, and otherwise returns it as it is. Blocks.
pub fn convert_snapshot(bytes: Vec<u8>) -> Result<Vec<u8>> {
    // Spares all other backups the memory for a second form of their state.
    if !bytes.windows(10).any(|window| window == b"gatherings") {
        return Ok(bytes);
    }
    on_deep_stack(|| {
        let mut snapshot = EncodedSnapshot::check(bytes.into()).map_err(Error::msg)?;
        let old = envelope::decode(&snapshot.state())?;
        if names::is_old_state(&old) {
            snapshot = EncodedSnapshot::new(&snapshot.meta(), &state::translate_flows(state::read(old)?)?.to_bytes());
        }
        Ok(snapshot.bytes().to_vec())
    })
    .context("cannot convert this backup of the first release")
}

fn is_old(data: &Path) -> bool {
    // Without a store of the broker, as after a restore: no other build had this semantics version with this format of the history.
    let by_history = || -> rusqlite::Result<bool> {
        let history = Connection::open_with_flags(data.join("history.db"), OpenFlags::SQLITE_OPEN_READ_ONLY)?;
        Ok(history.query_row("PRAGMA user_version", [], |row| row.get::<_, i64>(0))? == 2
            && history.prepare("SELECT 1 FROM audit WHERE subject = '4' AND action = 'semantics.enabled'")?.exists([])?)
    };
    broker::is_old(data).unwrap_or_else(|| !data.join(ORIGINAL).join("meta").exists() && by_history().unwrap_or(false))
}

fn convert_copy(data: &Path, work: &Path, node: NodeId, network: impl Fn() -> Result<Network>) -> Result<()> {
    if work.exists() {
        fs::remove_dir_all(work)?;
    }
    fs::create_dir(work)?;
    for name in FILES.into_iter().filter(|name| data.join(name).exists()) {
        copy(&data.join(name), &work.join(name)).with_context(|| format!("cannot copy {name}"))?;
    }
    let _folder = DataFolder::open(work, node)?;
    let history = Connection::open(work.join("history.db"))?;
    let log = Log::open(work, Failure::new())?;
    // The folder of a group without snapshots is empty, and some tools do not copy it.
    let mut groups = BTreeSet::from_iter(stored_groups(work));
    for name in history.prepare("SELECT grp FROM meta")?.query_map([], |row| row.get::<_, String>(0))? {
        let group = GroupId::new(name?);
        if log.group(&group).span()?.is_some() {
            groups.insert(group);
        }
    }
    // All groups are replayed before the exchange offers their snapshots.
    let replay = |group| replay::replay_group(work, &log, &history, group).with_context(|| format!("group `{group}`"));
    let replayed: Vec<_> = groups.iter().map(replay).collect::<Result<_>>()?;
    let mut exchange = None;
    for replayed in replayed {
        let group = replayed.group.clone();
        let finished = replayed.finish(&log, node, |own, last_known| {
            let exchange = match &mut exchange {
                Some(exchange) => exchange,
                none => none.insert(Exchange::start(work, node, network()?)?),
            };
            exchange.fetch_furthest(&group, own, last_known)
        });
        finished.with_context(|| format!("group `{group}`"))?;
    }
    if broker::is_old(work) == Some(true) {
        broker::convert(work).context("broker.db")?;
    }
    Ok(File::open(work)?.sync_all()?)
}

fn copy(from: &Path, to: &Path) -> Result<()> {
    if from.is_dir() {
        fs::create_dir(to)?;
        for entry in fs::read_dir(from)? {
            let name = entry?.file_name();
            copy(&from.join(&name), &to.join(&name))?;
        }
    } else {
        fs::copy(from, to)?;
    }
    Ok(File::open(to)?.sync_all()?)
}

fn move_files(from: &Path, to: &Path) -> Result<()> {
    FILES.into_iter().filter(|name| from.join(name).exists()).try_for_each(|name| rename(&from.join(name), &to.join(name)))
}

fn rename(from: &Path, to: &Path) -> Result<()> {
    fs::rename(from, to)?;
    Ok([to, from].into_iter().filter_map(Path::parent).try_for_each(|folder| File::open(folder)?.sync_all())?)
}

fn on_deep_stack<T: Send>(work: impl FnOnce() -> Result<T> + Send) -> Result<T> {
    std::thread::scope(|scope| {
        let thread = std::thread::Builder::new().name("conversion".into()).stack_size(STACK_LEN).spawn_scoped(scope, work)?;
        thread.join().map_err(|_| anyhow!("the conversion panicked"))?
    })
}

#[cfg(test)]
mod killed_tests;
#[cfg(test)]
mod tests;
