//! `spalla status`.

use crate::cli::client::Client;
use crate::cli::doors::emergency;
use crate::cli::output::{self, cell, outln};
use anyhow::Result;
use spalla_api::access::emergencies::{EmergencyRow, ListEmergencies};
use spalla_api::mesh::members::ShowMeshStatus;
use spalla_api::mesh::problems::ListProblems;
use spalla_api::mesh::status::{GatewayStatus, GroupSummary, ShowGatewayStatus};
use spalla_api::{Read, Time};
use spalla_shared::health::Problem;
use std::process::ExitCode;

#[derive(serde::Serialize)]
struct StatusWithProblems<'a> {
    #[serde(flatten)]
    status: &'a Read<GatewayStatus>,
    problems: &'a [Problem],
    emergencies: &'a [EmergencyRow],
}

pub async fn run(client: &Client, json: bool) -> Result<ExitCode> {
    let body = client.call(ShowGatewayStatus {}).await?;
    output::warn_if_stale(&body.freshness);
    let problems = client.call(ListProblems {}).await?.data;
    let emergencies = client.call(ListEmergencies {}).await?.data;
    if json {
        output::json(&StatusWithProblems { status: &body, problems: &problems, emergencies: &emergencies });
        return Ok(ExitCode::SUCCESS);
    }
    let data = &body.data;
    outln!(
        "gateway {} at {} ({}), mesh {}/{}, version {}, up {} s",
        cell(&data.node),
        cell(&data.site),
        cell(&data.role),
        cell(&data.organisation),
        cell(&data.mesh),
        cell(&data.version),
        data.uptime_s
    );
    outln!("leader {}  term {}  applied {}", cell(&data.leader), data.term, data.applied);
    let instances = &data.instances;
    outln!(
        "instances: {} running, {} with an incident; {} started, {} completed, {} faulted, {} cancelled (in the mesh group)",
        instances.running,
        instances.incidents,
        instances.started,
        instances.completed,
        instances.faulted,
        instances.cancelled
    );
    outln!(
        "devices: {} of {} online; {} open work items; {} pending effects (both in the mesh group; buildings have their own)",
        data.devices.online,
        data.devices.known,
        data.work_items_open,
        data.effects_open
    );
    outln!(
        "cloud uplink: {} events pending, {} of {} acknowledged, lease held by gateway {}",
        data.outbox.backlog,
        data.outbox.acknowledged_seq,
        data.outbox.newest_seq,
        cell(&data.outbox.lease_holder.as_ref().map(|lease| lease.node))
    );
    print_groups(&data.groups);
    crate::cli::gateways::spares::print_survival(&client.call(ShowMeshStatus {}).await?.data.survival);
    print_problems(&problems);
    for in_force in &emergencies {
        outln!("EMERGENCY: {}", emergency::describe(in_force));
    }
    Ok(ExitCode::SUCCESS)
}

fn print_problems(problems: &[Problem]) {
    match problems {
        [] => outln!("problems: none"),
        all => outln!("problems: {}", all.len()),
    }
    for problem in problems {
        outln!("{}: {} (since {})", problem.severity.as_str(), cell(&problem.text), output::format_time(&Time(problem.since)));
        outln!("  {}", cell(&problem.next_step));
    }
}

/// Prints one row for each group with a replica on the gateway.
fn print_groups(groups: &[GroupSummary]) {
    let row = |group: &GroupSummary| {
        let role = if group.voter { "voter" } else { "learner" };
        let warning = if group.stale { "no contact with a leader" } else { "" };
        let mut cells = vec![
            cell(&group.group),
            cell(&group.leader),
            cell(&group.term),
            cell(&group.applied),
            cell(&group.running),
            cell(&group.pending_items),
        ];
        cells.extend([role.to_owned(), warning.to_owned()]);
        cells
    };
    let rows: Vec<Vec<String>> = groups.iter().map(row).collect();
    output::table(&["GROUP", "LEADER", "TERM", "APPLIED", "RUNNING", "PENDING", "ROLE", ""], &rows, "no groups");
    for group in groups.iter().filter(|group| group.lost_events > 0) {
        let (id, lost) = (cell(&group.group), group.lost_events);
        outln!("warning: {id} has dropped {lost} events for another group because its queue was full; only its own audit trail has them");
    }
}
