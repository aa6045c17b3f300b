//! Tells the group of a site whether the mesh group evacuates its building. Runs at the leader of the site group.

use crate::ingress::log_offset::LogOffset;
use spalla_consensus::GroupRef;
use spalla_engine::Command;
use spalla_engine::access::modes::evacuation;
use spalla_shared::id::SiteId;
use std::time::{Duration, Instant};

const CHECK_INTERVAL: Duration = Duration::from_millis(250);
/// A building counts as cut off after this time without contact to the mesh group. An election takes less.
const CUT_OFF_AFTER: Duration = Duration::from_secs(5);

/// `group`: the group of `site`. Runs until dropped.
pub async fn report_evacuations(group: GroupRef, site: SiteId, mesh: GroupRef) {
    let (mut contact_at, mut compared) = (Instant::now(), None);
    loop {
        tokio::time::sleep(CHECK_INTERVAL).await;
        let is_cut_off = mesh.freshness().stale;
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
        // One lock at a time.
        let mut report = evacuation::report(&mesh.state().read(), &site, is_cut_off);
        report.offset_ms = LogOffset::between(&mesh, &group).significant().millis();
        let is_news = evacuation::is_news(&group.state().read(), &report);
        if !is_news {
            compared = current;
        } else if let Err(error) = group.propose(Command::EvacuationReport(report)).await {
            tracing::debug!(%site, %error, "cannot report yet whether the building is evacuated");
        }
    }
}
