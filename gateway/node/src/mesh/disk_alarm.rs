//! Warns when the disk of this gateway fills up: in the log of the process, and with an event for flows and the cloud. `spalla mesh status` shows
//! the same levels.

use spalla_broker::blocking;
use spalla_broker::clock::wall_now;
use spalla_consensus::GroupRef;
use spalla_engine::Command;
use spalla_history::disk::{DiskSpace, disk_space, format_size};
use spalla_shared::event::Event;
use spalla_shared::id::{NodeId, SiteId};
use spalla_shared::value::Value;
use std::path::PathBuf;
use std::time::Duration;

const CHECK_INTERVAL: Duration = Duration::from_secs(30);
/// Percent of the disk that must be free. Below the last one, history is deleted before its time.
const LEVELS: [u64; 3] = [20, 10, 5];
/// Percent above a level at which its alarm ends, so that a disk at the limit does not raise it again and again.
const HYSTERESIS: u64 = 2;
/// Type of the event: `{node, site, level, free_percent, free_mb}`.
const EVENT_TYPE: &str = "spalla.gateway.disk-low";

/// The lowest level that the free space is below. `None` if there is enough, or if the size of the disk is unknown.
pub fn level(disk: DiskSpace) -> Option<u64> {
    LEVELS.into_iter().rev().find(|level| disk.size > 0 && percent(disk) < *level)
}

fn percent(disk: DiskSpace) -> u64 {
    u64::try_from(u128::from(disk.free) * 100 / u128::from(disk.size.max(1))).unwrap_or(100)
}

/// `18 % of the disk free (2.8 GB)`.
pub fn describe(disk: DiskSpace) -> String {
    format!("{} % of the disk free ({})", percent(disk), format_size(disk.free))
}

/// Runs until dropped. `group`: the mesh group.
pub async fn watch_disk(group: GroupRef, node: NodeId, site: SiteId, data: PathBuf) {
    let mut alarm = None;
    loop {
        let folder = data.clone();
        let disk = blocking::spawn(move || disk_space(&folder)).await.ok().flatten();
        if let Some(disk) = disk {
            let next = next_alarm(alarm, disk);
            if let Some(level) = next.filter(|next| alarm.is_none_or(|alarm| *next < alarm)) {
                let state = describe(disk);
                tracing::error!(path = %data.display(), state, "the disk fills up; free some space, or keep less history (section [history] of the configuration)");
                // Without a quorum, the next check tries again.
                if let Err(error) = group.propose(event(node, &site, level, disk, &group)).await {
                    tracing::debug!(%error, "cannot report yet that the disk fills up");
                    tokio::time::sleep(CHECK_INTERVAL).await;
                    continue;
                }
            }
            alarm = next;
        }
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
}

/// The alarm after a check.
fn next_alarm(alarm: Option<u64>, disk: DiskSpace) -> Option<u64> {
    let next = level(disk);
    match (alarm, next) {
        (Some(alarm), next) if next.is_none_or(|next| next > alarm) && percent(disk) < alarm + HYSTERESIS => Some(alarm),
        _ => next,
    }
}

fn event(node: NodeId, site: &SiteId, level: u64, disk: DiskSpace, group: &GroupRef) -> Command {
    let int = |number: u64| Value::Int(i64::try_from(number).unwrap_or(i64::MAX));
    let data = [
        ("node", int(node.0)),
        ("site", Value::from(site.as_str())),
        ("level", int(level)),
        ("free_percent", int(percent(disk))),
        ("free_mb", int(disk.free / 1_000_000)),
    ];
    let event = Event {
        id: format!("disk-{node}-{level}-{}", wall_now().millis()).into(),
        source: format!("/gateways/{node}").into(),
        kind: EVENT_TYPE.into(),
        subject: Some(site.as_str().into()),
        time: group.now(),
        data: Value::object(data),
        extensions: Default::default(),
    };
    Command::Event { event, historical: false }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_level_raises_one_alarm_until_the_disk_has_recovered() {
        let mut alarm = None;
        let levels = [30, 20, 19, 20, 21, 22, 12, 9, 11, 4, 6, 7, 19, 40].map(|free| {
            alarm = next_alarm(alarm, DiskSpace { free, size: 100 });
            alarm.unwrap_or(100)
        });
        assert_eq!(levels, [100, 100, 20, 20, 20, 100, 20, 10, 10, 5, 5, 10, 20, 100]);
        assert_eq!(level(DiskSpace::default()), None, "unknown");
        assert_eq!(describe(DiskSpace { free: 2_800_000_000, size: 15_000_000_000 }), "18 % of the disk free (2.8 GB)");
    }
}
