//! The QR codes of systems that accept only their own. They open doors, so they are fetched for each page, mail and badge, and never stored.

use super::passes::confirmed_doors;
use super::survey::Groups;
use crate::access_systems::records;
use crate::effects::Connections;
use parking_lot::Mutex;
use spalla_shared::id::{CredentialId, DeviceId};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::OnceCell;
use tokio::time::Instant;

/// A page waits for this.
const FETCH_TIMEOUT: Duration = Duration::from_secs(3);
/// In memory, also a failure: the page needs no login, and reloads itself.
const KEPT: Duration = Duration::from_secs(20);

/// Connection and id.
type Record = (Arc<str>, u64);
type Fetch = (Instant, Arc<OnceCell<Option<String>>>);

/// Cheap to clone.
#[derive(Clone, Default)]
pub struct SystemCodes(Arc<Mutex<BTreeMap<Record, Fetch>>>);

impl SystemCodes {
    /// For each such system that has confirmed the pass: its doors, and the picture as in [`records::qr_code`].
    pub(crate) async fn of(
        &self,
        connections: &Connections,
        groups: &Groups,
        pass: &CredentialId,
    ) -> Vec<(BTreeSet<DeviceId>, Option<String>)> {
        let mut found = Vec::new();
        for (connection, id) in records_of(groups, pass) {
            let Some(doors) = confirmed_doors(groups, &connection, pass) else { continue };
            let cell = self.cell((connection.clone(), id));
            let fetch = records::qr_code(connections, &groups.site, &connection, id, Instant::now() + FETCH_TIMEOUT);
            found.push((doors, cell.get_or_init(|| fetch).await.clone()));
        }
        found
    }

    fn cell(&self, record: Record) -> Arc<OnceCell<Option<String>>> {
        let mut all = self.0.lock();
        all.retain(|_, (at, _)| at.elapsed() < KEPT);
        all.entry(record).or_insert_with(|| (Instant::now(), Arc::default())).1.clone()
    }
}

fn records_of(groups: &Groups, pass: &CredentialId) -> Vec<Record> {
    groups.site.state().read().records_with_system_code(pass)
}
