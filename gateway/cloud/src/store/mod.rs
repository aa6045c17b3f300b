//! What the control plane stores, in SQLite or PostgreSQL. Decisions are made elsewhere in plain code; a store only reads and writes. The tests in
//! `suite.rs` run with both databases.

mod accounts;
mod alarm_answers;
mod alarm_routes;
mod alarms;
mod erasures;
mod lockdowns;
mod old_meshes;
mod open_alarms;
mod postgres;
mod postgres_address;
mod read;
mod requests;
mod rollouts;
mod schema;
mod silences;
mod sql;
#[cfg(test)]
mod suite;
mod usage;
mod value;
mod write;

pub use accounts::{ClaimResult, Member, Operator, Role};
pub use alarm_answers::AlarmAnswer;
pub use alarm_routes::{AlarmRoute, Notice};
pub use lockdowns::{Lockdown, LockedBuilding, NewLockdown};
pub use old_meshes::OldMeshes;
pub use open_alarms::{OpenAlarms, ShownAlarm};
pub use read::{EventFilter, EventPage, EventPeriod, StoredEvent, Totals};
pub use silences::{BUILDING_SILENT, MESH_SILENT};
pub use usage::{BuildingUsage, Usage};

pub(crate) use requests::RoutedMessage;
pub(crate) use rollouts::{Comparison, Documents};
pub use rollouts::{NewRollout, Rollout};

use crate::ingest::report::{GroupName, Report};
use parking_lot::Mutex;
use spalla_api::releases::OLDEST_SERVED;
use spalla_broker::blocking;
use spalla_service::uplink::wire::Encoding;
use sql::Connection;
use std::path::Path;
use std::sync::Arc;
use value::Result;

/// SHA-256 of a random secret. The secrets themselves are never stored.
pub type Digest = [u8; 32];

/// Rows of `meshes` that the operator `$1` may see.
const VISIBLE: &str = "EXISTS (SELECT 1 FROM roles WHERE roles.operator = $1 AND roles.organisation IN ('', meshes.organisation))";

/// Rows of `buildings` with the label in the SQL expression `label`, in any case. `LIKE` would take `_` for any character, and only SQLite
/// would ignore the case.
fn has_label(label: &str) -> String {
    format!("replace(lower(labels), ' ' || lower({label}) || ' ', '') <> lower(labels)")
}

#[derive(Clone, Debug, thiserror::Error)]
pub enum StoreError {
    /// The same may succeed later.
    #[error("the database of the control plane is not available: {0}")]
    Unavailable(String),
    #[error("the database of the control plane: {0}")]
    Failed(String),
    #[error(
        "cannot upgrade the control plane, because these meshes have last reported a release before {OLDEST_SERVED}: {0}. The database is \
         unchanged. Start the previous version again, and upgrade their gateways first. If they are upgraded already or gone for good, \
         start this version once with --accept-old-meshes"
    )]
    OldMeshes(String),
}

/// Up to which event of a log everything is stored.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Position {
    pub group: GroupName,
    pub encoding: Encoding,
    pub incarnation: String,
    pub upto_seq: u64,
}

/// One connection writes, another one reads, so that pages do not wait for events.
#[derive(Clone, spalla_shared::SendSync)]
pub struct Store {
    writer: Arc<Mutex<Connection>>,
    reader: Arc<Mutex<Connection>>,
    /// The numbers of meshes and buildings, which never change.
    known: Arc<Mutex<write::Known>>,
    /// Distinguishes this process from others that use the same database.
    process: i64,
    is_shared: bool,
}

impl Store {
    /// Opens or creates a SQLite file. Blocks.
    pub fn open(path: &Path, old_meshes: OldMeshes) -> Result<Self> {
        let open = || Ok(Self::new(schema::open_file(path, old_meshes)?, schema::open_file(path, old_meshes)?));
        open().map_err(|error: StoreError| match error {
            StoreError::OldMeshes(_) => error,
            error => StoreError::Failed(format!("{}: {error}", path.display())),
        })
    }

    pub fn in_memory() -> Result<Self> {
        let connection = Arc::new(Mutex::new(schema::in_memory()?));
        Ok(Self { writer: connection.clone(), reader: connection, known: Arc::default(), process: new_process(), is_shared: false })
    }

    /// Several control planes can use the same database. `url`: `postgres://user:password@host/database`. `ca_pem`: encrypts the connection and
    /// accepts only a server with a certificate of this CA.
    pub async fn connect(url: &str, ca_pem: Option<Vec<u8>>, old_meshes: OldMeshes) -> Result<Self> {
        let target = postgres::Target::new(url, ca_pem)?;
        run(move || {
            Ok(Self::new(
                schema::open_postgres(target.clone(), old_meshes)?,
                Connection::Postgres(Box::new(postgres::Postgres::new(target))),
            ))
        })
        .await
    }

    fn new(writer: Connection, reader: Connection) -> Self {
        let is_shared = matches!(writer, Connection::Postgres(_));
        let (writer, reader) = (Arc::new(Mutex::new(writer)), Arc::new(Mutex::new(reader)));
        Self { writer, reader, known: Arc::default(), process: new_process(), is_shared }
    }

    /// Whether other control planes can use the same database.
    pub fn is_shared(&self) -> bool {
        self.is_shared
    }

    pub(crate) fn process(&self) -> i64 {
        self.process
    }

    /// Stores reports in one transaction. It has survived a power failure when this returns. Repeating it after an error is harmless.
    pub async fn write(&self, reports: Arc<[Report]>) -> Result<Vec<Position>> {
        let (known, process) = (self.known.clone(), self.process);
        self.change(move |connection| write::write(connection, &mut known.lock(), process, &reports)).await
    }

    async fn read<T: Send + 'static>(&self, work: impl FnOnce(&mut Connection) -> Result<T> + Send + 'static) -> Result<T> {
        let connection = self.reader.clone();
        run(move || work(&mut connection.lock())).await
    }

    async fn change<T: Send + 'static>(&self, work: impl FnOnce(&mut Connection) -> Result<T> + Send + 'static) -> Result<T> {
        let connection = self.writer.clone();
        run(move || work(&mut connection.lock())).await
    }
}

fn new_process() -> i64 {
    rand::random::<u32>().into()
}

async fn run<T: Send + 'static>(work: impl FnOnce() -> Result<T> + Send + 'static) -> Result<T> {
    blocking::spawn(work).await.map_err(|error| StoreError::Failed(error.to_string()))?
}
