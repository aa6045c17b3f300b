//! Reports to the group of the site what this gateway observes at doors that are not in normal operation: readings that show or contradict
//! their mode, and holds of the mesh group. Also reports the contacts of doors whose alarms have just been switched on.

use super::telemetry::{Quality, Telemetry};
use spalla_broker::clock::wall_now;
use spalla_consensus::GroupRef;
use spalla_engine::Command;
use spalla_engine::command::SiteCommand;
use spalla_engine::doors::door_control::alarms;
use spalla_engine::doors::modes::observation::{self, MeshHolds, Readings};
use spalla_shared::id::DeviceId;
use spalla_shared::value::Value;
use std::sync::Arc;
use std::time::Duration;

/// Pause between two comparisons, each of which reads all such doors.
const PAUSE: Duration = Duration::from_millis(100);
/// Readings become stale without a notification.
const IDLE_MAX: Duration = Duration::from_secs(1);

/// `site`: the group of this gateway's site. Runs until dropped, or until a group stops.
pub async fn report_doors(site: GroupRef, mesh: GroupRef, telemetry: Arc<Telemetry>) {
    let (mut site_applied, mut mesh_applied, mut readings_changed) = (site.applied(), mesh.applied(), telemetry.state_changed());
    loop {
        site_applied.borrow_and_update();
        mesh_applied.borrow_and_update();
        readings_changed.borrow_and_update();
        let is_idle = !site.state().read().has_doors_in_a_mode();
        if !is_idle {
            let is_cut_off = mesh.freshness().stale;
            let holds = MeshHolds::of(&mesh.state().read(), is_cut_off);
            let reports = observation::reports(&site.state().read(), site.node(), &holds, &*telemetry);
            if !reports.is_empty()
                && let Err(error) = site.propose(Command::DoorReports { node: site.node(), reports }).await
            {
                tracing::debug!(%error, "cannot report the readings of doors yet");
            }
        }
        let is_open = alarms::known_contacts(&site.state().read(), site.node(), &*telemetry);
        if !is_open.is_empty()
            && let Err(error) = site.propose(Command::Site(SiteCommand::KnownContacts { is_open })).await
        {
            tracing::debug!(%error, "cannot report the contacts of doors yet");
        }
        tokio::time::sleep(PAUSE).await;
        let changed = tokio::select! {
            changed = site_applied.changed() => changed,
            changed = mesh_applied.changed(), if !is_idle => changed,
            changed = readings_changed.changed(), if !is_idle => changed,
            () = tokio::time::sleep(IDLE_MAX), if !is_idle => Ok(()),
        };
        if changed.is_err() {
            return;
        }
    }
}

impl Readings for Telemetry {
    fn last_value(&self, device: &DeviceId, property: &str) -> Option<(Value, bool)> {
        let reading = self.latest(device, property, wall_now());
        (reading.quality != Quality::Unknown).then(|| (reading.value, reading.quality == Quality::Live))
    }

    fn is_unavailable(&self, device: &DeviceId) -> bool {
        self.is_reported_offline(device)
    }
}
