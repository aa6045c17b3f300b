//! Certificates, backups, history and lines of one gateway.

use crate::api::App;
use crate::api::problems::source::{Find, Source};
use crate::mesh::members::first_to_expire;
use spalla_api::mesh::backup::StoredBackups;
use spalla_broker::clock::wall_now;
use spalla_shared::health::{Problem, ProblemKind};
use spalla_shared::time::{HOUR_MS, Timestamp};
use spalla_shared::verb::Verb;
use std::sync::atomic::Ordering;

/// Shorter than the 30 days before which automatic renewals usually happen.
const CERTIFICATE_NOTICE_MS: u64 = 28 * 24 * HOUR_MS;
/// The longest day, and an hour to make the next backup.
const BACKUP_AGE_MAX_MS: u64 = 26 * HOUR_MS;

const CERTIFICATE: ProblemKind = ProblemKind::serious("certificate-expiring", Verb::Mesh, "/help/rotate-keys", 600);
/// The second attempt is made after a quarter of an hour.
const BACKUP_FAILED: ProblemKind = ProblemKind::serious("backup-failed", Verb::Mesh, "/settings/backups", 1_200);
const BACKUP_OVERDUE: ProblemKind = ProblemKind::serious("backup-overdue", Verb::Mesh, "/settings/backups", 3_600);
const CLOUD: ProblemKind =
    ProblemKind::warning("cloud-unreachable", Verb::Mesh, "/help/troubleshooting/warnings#the-cloud-cannot-be-reached");
const HEARTBEAT: ProblemKind = ProblemKind::warning("heartbeat-failing", Verb::Mesh, "/help/problems");
const EXPORT: ProblemKind = ProblemKind::notice("export-needed", Verb::Export, "/help/archive-history");
const HISTORY_ROOM: ProblemKind = ProblemKind::warning("history-does-not-fit", Verb::Mesh, "/help/archive-history");
const READINGS: ProblemKind = ProblemKind::serious("readings-not-kept", Verb::Mesh, "/help/reference/monitors#kept-readings", 300);
const PLAIN_MQTT: ProblemKind = ProblemKind::notice("plain-mqtt", Verb::Mesh, "/help/reference/security");

pub const SOURCE: Source = Source {
    kinds: &[CERTIFICATE, BACKUP_FAILED, BACKUP_OVERDUE, CLOUD, HEARTBEAT, EXPORT, HISTORY_ROOM, READINGS, PLAIN_MQTT],
    find: Find::AtEachGateway(find),
};

fn find(app: &App) -> Vec<Problem> {
    let now = wall_now();
    let history = app.observations.history.lock().clone();
    let checks = [
        (CERTIFICATE, first_to_expire(&app.config).is_some_and(|(at, _)| at < now.plus(CERTIFICATE_NOTICE_MS))),
        (CLOUD, app.gauges.is_cloud_connected() == Some(false)),
        (HEARTBEAT, app.observations.is_heartbeat_failing.load(Ordering::Relaxed)),
        (EXPORT, history.iter().any(|kind| kind.needs_export)),
        (READINGS, app.monitors.is_keeping_failing.load(Ordering::Relaxed)),
        (PLAIN_MQTT, app.config.devices.is_plain_mqtt_open()),
    ];
    let backup = app.members.backups.lock().as_ref().and_then(|stored| judge_backups(stored, now));
    let kinds = checks.into_iter().filter(|(_, is_wrong)| *is_wrong).map(|(kind, _)| kind).chain(backup);
    let here = |kind: ProblemKind| kind.at(&app.config.site).on_gateway(app.config.node);
    let cut_short = history.iter().filter_map(|stored| {
        let fitting = stored.days_that_fit.filter(|fitting| *fitting < stored.days)?;
        Some(here(HISTORY_ROOM).about(stored.kind.as_str()).with("fitting", fitting).with("days", stored.days))
    });
    kinds.map(here).chain(cut_short).collect()
}

fn judge_backups(stored: &StoredBackups, now: Timestamp) -> Option<ProblemKind> {
    if stored.problem.is_some() {
        return Some(BACKUP_FAILED);
    }
    let is_old = stored.newest_at.is_none_or(|newest| now.since(newest.0) > BACKUP_AGE_MAX_MS);
    (stored.is_due && is_old).then_some(BACKUP_OVERDUE)
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_api::Time;

    #[test]
    fn a_backup_is_overdue_only_if_one_is_due_and_the_newest_is_older_than_a_day() {
        let now = Timestamp(0).plus(100 * HOUR_MS);
        for (is_due, age_hours, has_failed, expected) in [
            (true, None, false, Some("backup-overdue")),
            (true, Some(27), false, Some("backup-overdue")),
            (true, Some(25), false, None),
            (false, Some(99), false, None),
            (true, Some(1), true, Some("backup-failed")),
        ] {
            let stored = StoredBackups {
                folder: String::new(),
                is_in_data_folder: true,
                is_encrypted: false,
                count: 1,
                newest_at: age_hours.map(|hours: u64| Time(Timestamp(0).plus((100 - hours) * HOUR_MS))),
                newest_size: None,
                is_due,
                problem: has_failed.then(|| "no space".into()),
            };
            assert_eq!(judge_backups(&stored, now).map(|kind| kind.code), expected, "{is_due} {age_hours:?}");
        }
    }
}
