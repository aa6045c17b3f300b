//! Refuses the upgrade of a database on which a mesh depends that this release no longer serves.
//!
//! The check runs until it has passed once. An old mesh that connects afterwards therefore cannot keep the control plane from starting: its
//! events are stored as any others, and its buildings are marked as too old.

use super::StoreError;
use super::sql::Connection;
use super::value::{Result, values};
use spalla_api::releases::{OLDEST_SERVED, is_too_old};
use spalla_shared::time::Timestamp;
use std::collections::BTreeMap;

/// Gateways that lose their connections within this time have lost them together, for example because the control plane has stopped.
const SAME_LOSS_MS: u64 = 60_000;
/// Meshes that the refusal names.
const NAMED_MAX: usize = 20;

/// What to do with a database in which a mesh has last reported a release that is too old.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OldMeshes {
    Refuse,
    /// The operator knows that they are gone or upgraded, or accepts that they cannot be operated from here.
    Accept,
}

struct Gateway {
    version: String,
    /// `None` while it is connected.
    lost_at: Option<Timestamp>,
}

/// Must run in the transaction that upgrades the tables, so that a refusal leaves them as they were.
pub fn check(connection: &mut Connection, old_meshes: OldMeshes) -> Result<()> {
    connection.batch("CREATE TABLE IF NOT EXISTS passed_upgrades (oldest_served TEXT PRIMARY KEY)")?;
    let record = "INSERT INTO passed_upgrades (oldest_served) VALUES ($1) ON CONFLICT DO NOTHING";
    let is_first_start = connection.execute(record, &values![OLDEST_SERVED.to_string()])? > 0;
    if !is_first_start || old_meshes == OldMeshes::Accept {
        return Ok(());
    }
    let meshes = read_gateways(connection)?;
    let describe = |(name, gateways): (&String, &Vec<Gateway>)| Some(format!("{name} ({})", old_version_in_use(gateways)?));
    let mut old: Vec<String> = meshes.iter().filter_map(describe).collect();
    if old.is_empty() {
        return Ok(());
    }
    if old.len() > NAMED_MAX {
        let more = old.split_off(NAMED_MAX).len();
        old.push(format!("and {more} more"));
    }
    Err(StoreError::OldMeshes(old.join(", ")))
}

/// By `organisation/mesh`. One whose login was revoked no longer depends on the control plane.
fn read_gateways(connection: &mut Connection) -> Result<BTreeMap<String, Vec<Gateway>>> {
    let sql = "SELECT organisation, name, version, online, changed_at FROM gateways JOIN buildings ON buildings.id = gateways.building \
        JOIN meshes ON meshes.id = buildings.mesh WHERE password IS NOT NULL OR revoked_at IS NULL";
    let mut meshes: BTreeMap<String, Vec<Gateway>> = BTreeMap::new();
    for row in connection.query(sql, &[])? {
        let lost_at = (row.number(3) == 0).then(|| Timestamp(row.number(4)));
        meshes.entry(format!("{}/{}", row.text(0), row.text(1))).or_default().push(Gateway { version: row.text(2), lost_at });
    }
    Ok(meshes)
}

/// The row of a gateway that was removed from its mesh stays. It does not count if a newer gateway of the mesh has outlasted it.
fn old_version_in_use(gateways: &[Gateway]) -> Option<&str> {
    let (old, newer): (Vec<&Gateway>, Vec<&Gateway>) = gateways.iter().partition(|gateway| is_too_old(&gateway.version));
    let is_outlasted = |lost_at: Timestamp| newer.iter().any(|other| other.lost_at.is_none_or(|at| at > lost_at.plus(SAME_LOSS_MS)));
    let in_use = old.into_iter().find(|gateway| !gateway.lost_at.is_some_and(is_outlasted))?;
    Some(&in_use.version)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_old_gateway_counts_unless_a_newer_one_has_outlasted_it() {
        let gateway = |version: &str, lost_at: Option<i64>| Gateway { version: version.into(), lost_at: lost_at.map(Timestamp) };
        for (gateways, expected) in [
            (vec![gateway("0.3.0", None)], None),
            (vec![gateway("0.1.0", Some(5))], Some("0.1.0")),
            (vec![gateway("0.2.0", None), gateway("0.3.0", None)], Some("0.2.0")),
            (vec![gateway("0.2.0", Some(5)), gateway("0.3.0", Some(900))], Some("0.2.0")),
            (vec![gateway("0.2.0", Some(5)), gateway("0.3.0", Some(900_000))], None),
            (vec![gateway("0.2.0", Some(5)), gateway("0.3.0", None)], None),
        ] {
            assert_eq!(old_version_in_use(&gateways), expected);
        }
    }
}
