//! Tells the group of a site whether the mesh group evacuates its building. Runs at the leader of the site group.

use crate::ingress::log_offset::leader_time_if_behind;
use spalla_consensus::GroupRef;
use spalla_engine::Command;
use spalla_engine::core::log_offset::LogOffset;
use spalla_engine::emergencies::evacuation_release;
use spalla_shared::id::SiteId;
use spalla_shared::time::Timestamp;
use std::time::{Duration, Instant};

const CHECK_INTERVAL: Duration = Duration::from_millis(250);
/// A building counts as cut off after this time without contact to the mesh group. An election takes less.
const CUT_OFF_AFTER: Duration = Duration::from_secs(5);
/// A replica that lags by less is only busy, and a release must not wait for it.
const LAG_MAX_MS: u64 = 60_000;
/// A log that is ahead runs slower than the clock, so an older stamp is too inexact.
const STAMP_LIFETIME: Duration = Duration::from_secs(10);

/// `group`: the group of `site`. Runs until dropped.
pub async fn report_evacuations(group: GroupRef, site: SiteId, mesh: GroupRef) {
    let (mut contact_at, mut compared) = (Instant::now(), None);
    let mut mesh_clock = MeshClock::default();
    loop {
        tokio::time::sleep(CHECK_INTERVAL).await;
        let mesh_now = mesh_clock.now_if_connected(&mesh).await;
        let is_cut_off = mesh_now.is_none();
        if !is_cut_off {
            contact_at = Instant::now();
        }
        if !group.current_leadership().is_self || is_cut_off && contact_at.elapsed() < CUT_OFF_AFTER {
            continue;
        }
        let current = Some((mesh.applied_index(), group.applied_index(), is_cut_off));
        if compared == current {
            continue;
        }
        let mut report = evacuation_release::report(&mesh.state().read(), &site, is_cut_off);
        report.offset_ms = LogOffset::of_times(mesh.now().max(mesh_now.unwrap_or_default()), group.now()).significant().millis();
        let is_news = evacuation_release::is_news(&group.state().read(), &report);
        if !is_news {
            compared = current;
        } else if let Err(error) = group.propose(Command::EvacuationReport(report)).await {
            tracing::debug!(%site, %error, "cannot report yet whether the building is evacuated");
        }
    }
}

/// The time of the mesh group's log, which can be hours ahead of the clock and of what a replica has applied.
#[derive(Default)]
struct MeshClock {
    /// The leader's time, and when it was asked for. That costs an entry of the log, so it is kept while the replica catches up.
    stamp: Option<(Timestamp, Instant)>,
}

impl MeshClock {
    /// `None` without contact, and while the replica is catching up with old entries, among which can be an evacuation that is over.
    async fn now_if_connected(&mut self, mesh: &GroupRef) -> Option<Timestamp> {
        let kept = self.stamp.take().filter(|(_, asked)| mesh.is_behind() && asked.elapsed() < STAMP_LIFETIME);
        if mesh.freshness().stale {
            return None;
        }
        let asked = Instant::now();
        self.stamp = match kept {
            Some(_) => kept,
            None => leader_time_if_behind(mesh).await.ok()?.map(|at| (at, asked)),
        };
        let Some((at, asked)) = self.stamp else { return Some(mesh.now()) };
        let now = mesh.now().max(at.plus(u64::try_from(asked.elapsed().as_millis()).ok()?));
        (now.since(mesh.state().read().log_time()) <= LAG_MAX_MS).then_some(now)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::effects::test_support::LocalGroup;
    use spalla_broker::clock::wall_now;
    use spalla_engine::state::door_mode::Evacuation;
    use spalla_shared::id::GroupId;
    use spalla_shared::semantics::DOORS;

    #[tokio::test(start_paused = true)]
    async fn a_replica_that_is_far_behind_counts_as_cut_off() {
        let cases = [(false, 3_600_000, true), (true, 5_000, true), (true, 3_600_000, false)];
        for (lead_ms, (is_behind, age_ms, is_connected)) in [0, 7_200_000].into_iter().flat_map(|lead| cases.map(|case| (lead, case))) {
            let (mesh, site) = (LocalGroup::new(1, &[]), LocalGroup::with_id(GroupId::of_site(&"hq".into()), 1, &[]));
            *mesh.is_behind.lock() = is_behind;
            *mesh.lead_ms.lock() = lead_ms;
            *mesh.defers_apply.lock() = true;
            mesh.change(|state| state.clock = Timestamp(wall_now().plus(lead_ms).millis() - age_ms));
            let evacuation = Evacuation { since: Timestamp(0), to: "role:guard".into(), quorum: 1 };
            site.change(|state| (state.semantics, state.door_modes.evacuation.in_force) = (DOORS, Some(evacuation)));
            tokio::time::timeout(CHECK_INTERVAL * 4, report_evacuations(site.clone(), "hq".into(), mesh)).await.unwrap_err();
            let reports = site.count(|command| matches!(command, Command::EvacuationReport(report) if !report.is_cut_off));
            assert_eq!(reports > 0, is_connected, "behind: {is_behind}, by {age_ms} ms, with a lead of {lead_ms} ms");
        }
    }
}
