//! Makes a backup each day at the time that the organisation has set, and keeps the newest ones. The files are the only record: a gateway
//! that was off at that time makes the backup after its start.

use super::{BackupError, BackupFile, check_audit, create};
use crate::config::Config;
use crate::mesh::members::Members;
use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::tz::TimeZone;
use spalla_api::Time;
use spalla_api::mesh::backup::StoredBackups;
use spalla_broker::blocking;
use spalla_history::History;
use spalla_shared::id::GroupId;
use spalla_shared::resource::BackupSchedule;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Semaphore;
use tokio::time::Instant;

/// Names of the files, with the time in UTC. Other files in the folder are left alone.
const NAME: &str = "scheduled-%Y%m%d-%H%M%S.backup";
/// A backup that is being copied.
const PARTIAL: &str = "scheduled.partial";
/// In the data folder, unless the configuration names another folder.
const FOLDER_DEFAULT: &str = "backups";
/// Between two looks at the settings.
const TICK: Duration = Duration::from_secs(1);
/// Between two looks at the folder.
const CHECK_INTERVAL: Duration = Duration::from_secs(60);
/// After a failed attempt, unless the settings change.
const RETRY_INTERVAL: Duration = Duration::from_secs(15 * 60);

pub struct ScheduledBackups {
    pub config: Arc<Config>,
    pub members: Members,
    pub history: History,
    /// Limits backups to one at a time.
    pub turn: Arc<Semaphore>,
}

struct Stored {
    at: Timestamp,
    path: PathBuf,
    size: u64,
}

impl ScheduledBackups {
    /// Runs until dropped.
    pub async fn run(self) {
        let (mut known, mut checked) = (None, None::<Instant>);
        let mut failure: Option<(Instant, String)> = None;
        loop {
            let schedule = self.schedule();
            if schedule != known {
                (known, checked, failure) = (schedule, None, None);
            }
            let is_loading = self.members.mesh.upgrade().is_some_and(|mesh| super::create::is_loading(&self.config, &mesh));
            if !is_loading && checked.is_none_or(|at| at.elapsed() >= CHECK_INTERVAL) {
                let due_since = known.as_ref().and_then(|(schedule, zone)| last_time(schedule, zone, Timestamp::now()));
                let is_due = self.report(due_since, failure.as_ref().map(|(_, problem)| problem.clone())).await;
                let may_try = failure.as_ref().is_none_or(|(at, _)| at.elapsed() >= RETRY_INTERVAL);
                if let Some((schedule, _)) = known.as_ref().filter(|_| (is_due || failure.is_some()) && may_try) {
                    let result = self.make(schedule.keep as usize).await;
                    let result = result.inspect_err(|error| tracing::error!(%error, "the scheduled backup has failed"));
                    failure = result.err().map(|error| (Instant::now(), error.to_string()));
                    self.report(due_since, failure.as_ref().map(|(_, problem)| problem.clone())).await;
                }
                checked = Some(Instant::now());
            }
            tokio::time::sleep(TICK).await;
        }
    }

    /// With the name of the time zone of this building. `None`: this gateway is not to make backups.
    fn schedule(&self) -> Option<(BackupSchedule, String)> {
        let (state, site) = (self.members.group.state().read(), self.config.site.as_str());
        let schedule = state.declared_organisation()?.backups.as_ref().filter(|schedule| schedule.applies_at(site))?;
        Some((schedule.clone(), state.time_zone_of(site).unwrap_or_default().to_owned()))
    }

    fn folder(&self) -> PathBuf {
        self.config.backup.folder.clone().unwrap_or_else(|| self.config.data.join(FOLDER_DEFAULT))
    }

    /// Puts the content of the folder into the status of this gateway. Returns whether it lacks a backup since `due_since`.
    async fn report(&self, due_since: Option<Timestamp>, problem: Option<String>) -> bool {
        let folder = self.folder();
        let files = blocking::spawn(move || stored(&folder)).await.unwrap_or_default();
        // A file from a clock that was ahead must not stand in for the next backups.
        let (folder, now) = (self.folder(), Timestamp::now());
        let newest = files.iter().find(|file| file.at <= now);
        let is_due = due_since.is_some_and(|since| newest.is_none_or(|file| file.at < since));
        *self.members.backups.lock() = (due_since.is_some() || !files.is_empty()).then(|| StoredBackups {
            folder: folder.display().to_string(),
            is_in_data_folder: folder.starts_with(&self.config.data),
            is_encrypted: !self.config.backup.encrypt_to.is_empty(),
            count: files.len(),
            newest_at: newest.map(|file| Time(spalla_shared::time::Timestamp(file.at.as_millisecond()))),
            newest_size: newest.map(|file| file.size),
            is_due,
            problem,
        });
        is_due
    }

    async fn make(&self, keep: usize) -> Result<(), BackupError> {
        let turn = Arc::new(self.turn.clone().acquire_owned().await.map_err(|error| BackupError::Failed(error.to_string()))?);
        let mesh = self.members.mesh.upgrade().ok_or_else(|| BackupError::Failed("this gateway is shutting down".into()))?;
        let at = Timestamp::now();
        let (temporary, made) = create(&self.config, &mesh, &self.history, &turn).await?;
        drop(mesh);
        // `create` has verified an encrypted backup, which only its recipients can read.
        let (folder, is_readable) = (self.folder(), self.config.backup.encrypt_to.is_empty());
        let stored = blocking::spawn(move || {
            let _temporary = temporary;
            if is_readable {
                check_audit(&BackupFile::open(&made, None)?, &GroupId::mesh())?;
            }
            store(&made, &folder, at, keep).map_err(|error| BackupError::File { path: folder.clone(), error })
        });
        stored.await.map_err(|error| BackupError::Failed(error.to_string()))?
    }
}

/// The last scheduled time that is not after `now`.
fn last_time(schedule: &BackupSchedule, zone: &str, now: Timestamp) -> Option<Timestamp> {
    let ((hour, minute), zone) = (schedule.time()?, TimeZone::get(zone).unwrap_or(TimeZone::UTC));
    let today = now.to_zoned_datetime(zone.clone()).date();
    let times = [today, today.yesterday().ok()?].into_iter().filter_map(|day| zone.to_timestamp(day.at(hour, minute, 0, 0)).ok());
    times.filter(|time| *time <= now).max()
}

/// Newest first. Empty if the folder cannot be read.
fn stored(folder: &Path) -> Vec<Stored> {
    let read = |entry: std::fs::DirEntry| {
        let at = DateTime::strptime(NAME, entry.file_name().to_str()?).ok()?;
        Some(Stored { at: TimeZone::UTC.to_timestamp(at).ok()?, path: entry.path(), size: entry.metadata().ok()?.len() })
    };
    let mut files: Vec<Stored> = std::fs::read_dir(folder).into_iter().flatten().flatten().filter_map(read).collect();
    files.sort_by_key(|file| std::cmp::Reverse(file.at));
    files
}

/// Moves a backup into the folder. Older ones are deleted only after it is on the disk.
fn store(made: &Path, folder: &Path, at: Timestamp, keep: usize) -> io::Result<()> {
    std::fs::create_dir_all(folder)?;
    let (partial, path) = (folder.join(PARTIAL), folder.join(at.strftime(NAME).to_string()));
    // The folder can be on another disk.
    let moved = std::fs::rename(made, &partial).or_else(|_| std::fs::copy(made, &partial).map(drop));
    let synced = moved.and_then(|()| std::fs::OpenOptions::new().write(true).open(&partial)?.sync_all());
    synced.inspect_err(|_| drop(std::fs::remove_file(&partial)))?;
    std::fs::rename(&partial, &path)?;
    let others = stored(folder).into_iter().filter(|file| file.path != path);
    others.skip(keep.saturating_sub(1)).try_for_each(|file| std::fs::remove_file(file.path))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn time(text: &str) -> Timestamp {
        text.parse().unwrap()
    }

    #[test]
    fn a_backup_is_due_at_the_local_time_also_when_the_clocks_skip_it() {
        let schedule = BackupSchedule { enabled: true, at: "02:30".into(), keep: 7, sites: Vec::new() };
        for (now, expected) in [
            ("2026-01-10T01:29:00Z", "2026-01-09T01:30:00Z"),
            ("2026-01-10T01:30:00Z", "2026-01-10T01:30:00Z"),
            ("2026-03-29T12:00:00Z", "2026-03-29T01:30:00Z"),
            ("2026-07-01T12:00:00Z", "2026-07-01T00:30:00Z"),
        ] {
            assert_eq!(last_time(&schedule, "Europe/Berlin", time(now)), Some(time(expected)), "{now}");
        }
    }

    #[test]
    fn the_newest_backups_and_all_other_files_are_kept() {
        let folder = tempfile::tempdir().unwrap();
        let (made, other) = (folder.path().join("made"), folder.path().join("by-hand.backup"));
        std::fs::write(&other, "other").unwrap();
        let times = ["2026-01-01T02:00:00Z", "2026-01-02T02:00:00Z", "2026-01-03T02:00:00Z"].map(time);
        for at in times {
            std::fs::write(&made, "backup").unwrap();
            store(&made, folder.path(), at, 2).unwrap();
        }
        assert!(store(&made, folder.path(), time("2026-01-04T02:00:00Z"), 1).is_err(), "nothing was made");
        assert_eq!(stored(folder.path()).iter().map(|file| file.at).collect::<Vec<_>>(), [times[2], times[1]]);
        assert!(other.exists());
    }
}
