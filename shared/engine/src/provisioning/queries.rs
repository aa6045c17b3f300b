//! What gateways ask about other access control systems, and about the records that Spalla has written there.

use crate::state::State;
use crate::state::ledger::{Comparison, Holder, Ledger};
use spalla_shared::connector::Connection;
use spalla_shared::id::{CredentialId, DeviceId};
use std::sync::Arc;

impl State {
    /// The records in the system of a connection. Only the group of its site has them.
    pub fn ledger_of(&self, connection: &str) -> Option<&Ledger> {
        self.ledgers.get(connection)
    }

    /// When the records were last compared with the system, and the result.
    pub fn last_comparison_with(&self, connection: &str) -> Option<&Comparison> {
        self.ledger_of(connection)?.comparison.as_ref()
    }

    pub fn ledgers_by_connection(&self) -> impl Iterator<Item = (&Arc<str>, &Ledger)> {
        self.ledgers.iter()
    }

    pub fn connections_with_ledger(&self) -> impl Iterator<Item = &Arc<Connection>> {
        self.ledgers.keys().filter_map(|name| self.connections.get(name))
    }

    /// The doors of other systems to which Spalla writes no records, each with its connection.
    pub fn unmanaged_doors(&self) -> impl Iterator<Item = (&DeviceId, &Arc<Connection>)> {
        self.devices.iter().filter_map(|(door, known)| {
            let connection = self.connections.get(known.device.connection.as_ref()?)?;
            connection.access.is_none().then_some((door, connection))
        })
    }

    /// The records of a pass in systems that make their own QR codes: the name of the connection, and the id of the record.
    pub fn records_with_system_code(&self, pass: &CredentialId) -> Vec<(Arc<str>, u64)> {
        let holder = Holder::Pass(pass.clone());
        let records = self.ledgers.iter().filter_map(|(name, ledger)| {
            self.connector_of(name)?.access.as_ref()?.qr_code.as_ref()?;
            Some((name.clone(), ledger.of(&holder)?.0))
        });
        records.collect()
    }
}
