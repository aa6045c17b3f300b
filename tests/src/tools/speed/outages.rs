//! What doors and writes wait for when a gateway of the large company is killed.

use super::campus::{Campus, DEVICES, PEOPLE};
use crate::device::Device;
use crate::entrance::Entrance;
use crate::failover::{ApiWriter, FLOW, write_until_acknowledged};
use crate::mesh::Mesh;
use crate::stats::{LatencySummary, median, millis};
use crate::tools::company::Company;
use crate::tools::company::cards::{CARD_INTERVAL, with_cards};
use crate::tools::doors::PAUSE;
use crate::tools::report::Report;
use crate::tools::sites::wait_connected;
use crate::wait::STEP_TIMEOUT;
use anyhow::{Context, Result};
use serde_json::Value;
use spalla_shared::device::{CommandPayload, Format};
use std::time::{Duration, Instant};
use tokio::time::{sleep, timeout};

const ROUNDS: u64 = 3;
const RESTART_GOAL_MS: u64 = 2_000;
const WRITE_GOAL_MS: u64 = 500;
/// Well below the time of an election, so that a door that waits for one misses the goal.
const DOOR_GOAL_MS: f64 = 100.0;

pub async fn measure_restart(campus: &mut Campus, report: &mut Report) {
    let mut times = Vec::new();
    for _ in 0..ROUNDS {
        campus.mesh.nodes[0].kill();
        times.push(millis(start_until_open(campus, 0).await));
        wait_connected(&campus.mesh.nodes, DEVICES).await;
        sleep(PAUSE).await;
    }
    add_median(report, "restart in a large company, until the entrance opens", times, RESTART_GOAL_MS);
}

pub async fn measure_failover(campus: &mut Campus, report: &mut Report) -> Result<()> {
    campus.mesh.nodes[0].api.declare(FLOW).await;
    let mut gaps: Vec<u64> = Vec::new();
    let (mut first_times, mut second_times) = (Vec::<Duration>::new(), Vec::<Duration>::new());
    for round in 0..ROUNDS {
        sleep(PAUSE).await;
        let leader = campus.mesh.leader().await;
        let [first, second] = campus.entrances.get_disjoint_mut(others(leader)).expect("three entrances");
        let mesh = &mut campus.mesh;
        let outage = async {
            gaps.push(millis(kill_until_written(mesh, leader, round).await));
            // Includes the moment in which the new leader marks the site as unreachable.
            sleep(PAUSE).await;
        };
        let (mut first_cards, mut second_cards) = (cards(), cards());
        let with_second = with_cards(second, &mut second_cards, &mut second_times, Box::pin(outage));
        with_cards(first, &mut first_cards, &mut first_times, with_second).await;
        start_until_open(campus, leader).await;
    }
    let longest_ms = LatencySummary::of([first_times, second_times].concat()).max_ms.context("no door has opened")?;
    report.at_most("mesh leader killed: longest card to door in another building", longest_ms, DOOR_GOAL_MS, "ms");
    add_median(report, "mesh leader killed: until writes resume", gaps, WRITE_GOAL_MS);
    Ok(())
}

fn others(gateway: usize) -> [usize; 2] {
    [(gateway + 1) % 3, (gateway + 2) % 3]
}

/// Kills the leader. Returns the time until both other gateways have acknowledged a new write.
async fn kill_until_written(mesh: &mut Mesh, leader: usize, round: u64) -> Duration {
    let [first, second] = others(leader).map(|other| ApiWriter(mesh.nodes[other].api.clone()));
    let began = Instant::now();
    // Waiting here for the end of the process would count as time of the doors.
    mesh.nodes[leader].signal(nix::sys::signal::Signal::SIGKILL);
    let writes = futures::future::join(write_until_acknowledged(&first, 2 * round), write_until_acknowledged(&second, 2 * round + 1));
    timeout(STEP_TIMEOUT, writes).await.expect("writes resume");
    let gap = began.elapsed();
    mesh.nodes[leader].wait_exit().await;
    gap
}

/// Starts a gateway. Returns the time until a card opened its entrance.
async fn start_until_open(campus: &mut Campus, gateway: usize) -> Duration {
    let Entrance { reader, door } = &mut campus.entrances[gateway];
    let began = Instant::now();
    campus.mesh.nodes[gateway].start();
    let opened_at = tokio::select! {
        at = next_opening(door) => at,
        () = present_cards(reader) => panic!("no card has opened the entrance"),
    };
    campus.mesh.wait_ready().await;
    // The openings for further cards must not count in the next measurement.
    while timeout(PAUSE, next_opening(door)).await.is_ok() {}
    opened_at - began
}

async fn present_cards(reader: &Device) {
    for card in cards() {
        reader.publish_event("presented", &card).await.ok();
        sleep(CARD_INTERVAL).await;
    }
}

async fn next_opening(door: &mut Device) -> Instant {
    loop {
        let (command, at) = (door.next_command().await, Instant::now());
        door.acknowledge(&command).await;
        if Format::read::<CommandPayload>(&command.payload).expect("a command").1.name == "open" {
            return at;
        }
    }
}

/// The cards of all people, from a random one on, so that none counts as a repeated reading.
fn cards() -> impl Iterator<Item = Value> {
    let first = fastrand::usize(..PEOPLE);
    (first..PEOPLE).chain(0..first).map(Company::reading)
}

fn add_median(report: &mut Report, what: &str, mut times_ms: Vec<u64>, goal_ms: u64) {
    times_ms.sort_unstable();
    let median_ms = median(&times_ms);
    report.add_goal(what, &format!("{median_ms} ms, the median of {times_ms:?}"), &format!("at most {goal_ms} ms"), median_ms <= goal_ms);
}
