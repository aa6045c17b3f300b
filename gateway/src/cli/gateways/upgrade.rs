//! `spalla upgrade --check`: with the new version of the program, and before it is installed anywhere.

use crate::cli::client::Client;
use crate::cli::output::{self, cell, outln};
use anyhow::Result;
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::json;
use spalla_api::Data;
use spalla_api::mesh::members::ShowMeshStatus;
use spalla_node::legacy;
use spalla_node::mesh::members::CAUGHT_UP_LAG_MAX;
use std::collections::BTreeSet;
use std::process::ExitCode;

/// A gateway needs room for a new snapshot, and for changes of its files.
const FREE_PERCENT_MIN: u64 = 10;
/// On a large disk a smaller share is enough: this, and twice the size of the data folder.
const SPARE_BYTES: u64 = 1_000_000_000;

/// The part of the status that the check needs. It must also read that of a newer version, whose other fields may have new values.
#[derive(Deserialize)]
struct MeshStatus {
    semantics: u32,
    groups: Vec<GroupStatus>,
    members: Vec<MemberStatus>,
}

#[derive(Deserialize)]
struct GroupStatus {
    group: String,
    leader: Option<u64>,
    halt: Option<IgnoredAny>,
}

#[derive(Deserialize)]
struct MemberStatus {
    node: u64,
    site: String,
    lag: Option<u64>,
    node_status: Option<NodeStatus>,
}

#[derive(Deserialize)]
struct NodeStatus {
    version: String,
    data_size: u64,
    disk_free: u64,
    disk_size: u64,
}

pub async fn check(client: &Client, json: bool) -> Result<ExitCode> {
    let mesh = client.call_as::<Data<MeshStatus>>(ShowMeshStatus {}).await?.data;
    let problems = problems(&mesh, spalla_node::declare::supported_semantics::supported());
    let version = env!("CARGO_PKG_VERSION");
    if json {
        output::json(&json!({ "version": version, "ready": problems.is_empty(), "problems": problems }));
    } else if problems.is_empty() {
        outln!("the mesh is ready for version {version}. Make a backup first: `spalla backup --out FILE`");
    } else {
        outln!("the mesh is not ready for version {version}:");
        problems.iter().for_each(|problem| outln!("- {problem}"));
    }
    Ok(if problems.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// `supported`: the newest semantics that this program knows.
fn problems(mesh: &MeshStatus, supported: u32) -> Vec<String> {
    let mut problems = Vec::new();
    for group in &mesh.groups {
        if group.leader.is_none() {
            problems.push(format!("the group {} has no leader; see `spalla mesh status`", cell(&group.group)));
        }
        if group.halt.is_some() {
            problems.push(format!("the group {} is halted; see `spalla mesh status`", cell(&group.group)));
        }
    }
    if mesh.semantics > supported {
        problems.push(
            "a newer version has already changed the data of the mesh, which this one cannot read; install that version or a newer one"
                .into(),
        );
    }
    if legacy::is_too_old(mesh.semantics, supported) {
        problems.push(
            "the mesh is older than the previous release, so its gateways cannot be upgraded one after the other. When nothing else is \
             listed here, stop all gateways, install this version everywhere, and start them again"
                .into(),
        );
    }
    let mut versions = BTreeSet::new();
    for member in &mesh.members {
        let name = format!("gateway {} at {}", member.node, cell(&member.site));
        let Some(status) = &member.node_status else {
            problems.push(format!("{name} does not respond; start it, or remove it from the mesh"));
            continue;
        };
        versions.insert(status.version.as_str());
        if let Some(lag) = member.lag.filter(|lag| *lag > CAUGHT_UP_LAG_MAX) {
            problems.push(format!("{name} is {lag} log entries behind; wait until it has caught up"));
        }
        let (free, size) = (status.disk_free, status.disk_size);
        let is_enough = free >= status.data_size.saturating_mul(2).saturating_add(SPARE_BYTES);
        if size > 0 && free / (size / 100).max(1) < FREE_PERCENT_MIN && !is_enough {
            problems.push(format!("less than {FREE_PERCENT_MIN} % of the disk of {name} is free; free some space first"));
        }
    }
    if versions.len() > 1 {
        let versions: Vec<&str> = versions.into_iter().collect();
        problems.push(format!("the gateways run different versions ({}); finish that upgrade first", versions.join(", ")));
    }
    problems
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::Value;

    fn problems(mesh: &Value, supported: u32) -> Vec<String> {
        super::problems(&MeshStatus::deserialize(mesh).unwrap(), supported)
    }

    #[test]
    fn a_large_disk_needs_room_for_the_data_and_not_a_tenth_of_its_size() {
        let with_gigabytes = |data: u64, free: u64| {
            let [data, free, size] = [data, free, 500].map(|gigabytes| gigabytes * 1_000_000_000);
            let status = json!({ "version": "1.0.0", "data_size": data, "disk_free": free, "disk_size": size });
            problems(&json!({ "semantics": 2, "groups": [], "members": [{ "node": 1, "site": "hq", "node_status": status }] }), 2).len()
        };
        assert_eq!([with_gigabytes(2, 25), with_gigabytes(20, 25), with_gigabytes(40, 60)], [0, 1, 0]);
    }

    #[test]
    fn obstacles_to_an_upgrade_are_listed() {
        let member = |node: u64, version: &str, lag: u64, free: u64| json!({ "node": node, "site": "hq", "lag": lag, "node_status": { "version": version, "data_size": 10, "disk_free": free, "disk_size": 1_000 } });
        let mut mesh = json!({ "semantics": 2, "groups": [{ "group": "mesh", "leader": 1 }], "members": [member(1, "1.0.0", 0, 500)] });
        assert_eq!(problems(&mesh, 2), [""; 0]);
        assert!(problems(&mesh, 1)[0].contains("newer version"));
        assert!(problems(&mesh, 3).is_empty() && problems(&mesh, 4)[0].contains("stop all gateways"));
        mesh["groups"][0]["leader"] = Value::Null;
        mesh["members"] =
            json!([member(1, "1.0.0", 500, 50), member(2, "1.1.0", 0, 500), { "node": 3, "site": "depot", "node_status": null }]);
        let found = problems(&mesh, 2).join("\n");
        for expected in ["no leader", "500 log entries behind", "less than 10 %", "gateway 3 at depot does not respond", "1.0.0, 1.1.0"] {
            assert!(found.contains(expected), "{expected} is not in:\n{found}");
        }
    }
}
