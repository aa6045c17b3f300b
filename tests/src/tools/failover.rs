//! Measures how long writes are unavailable after the leader of three gateways is lost, and the same for etcd if that is installed.

use super::program::this_program;
use super::report::Report;
use crate::failover::{Cluster, Etcd, Fault, SpallaCluster, measure};

/// Measures the longest time without an acknowledged write after the loss of a leader.
#[derive(clap::Args)]
pub struct Args {
    /// Leader losses per measurement.
    #[arg(long, default_value_t = 20, value_parser = clap::value_parser!(u16).range(1..=1_000))]
    rounds: u16,
    /// `peers.timing` of the gateways.
    #[arg(long, default_value = "lan", value_parser = ["lan", "metro", "wan"])]
    timing: String,
    /// Heartbeat interval and election timeout of etcd in milliseconds; repeatable. The defaults are those of etcd and of Spalla in a LAN.
    #[arg(long, value_name = "HEARTBEAT,ELECTION", value_parser = parse_pair, default_values = ["100,1000", "80,400"])]
    etcd: Vec<(u64, u64)>,
    /// Do not measure etcd.
    #[arg(long)]
    no_etcd: bool,
}

fn parse_pair(text: &str) -> Result<(u64, u64), String> {
    let pair = text.split_once(',').and_then(|(heartbeat, election)| Some((heartbeat.parse().ok()?, election.parse().ok()?)));
    pair.ok_or_else(|| "expected two numbers separated by a comma, for example 100,1000".into())
}

pub async fn run(args: Args, report: &mut Report) {
    for (fault, linked) in [(Fault::Kill, false), (Fault::Isolate, true)] {
        measure_cluster(SpallaCluster::start(&this_program(), &args.timing, linked).await, fault, args.rounds, report).await;
    }
    if args.no_etcd {
        return;
    }
    if !Etcd::is_installed() {
        return eprintln!("skipping etcd: the program `etcd` was not found (apt install etcd-server)");
    }
    for timing in args.etcd {
        measure_cluster(Etcd::start(timing).await, Fault::Kill, args.rounds, report).await;
    }
}

async fn measure_cluster(mut cluster: impl Cluster, fault: Fault, rounds: u16, report: &mut Report) {
    let measured = measure(&mut cluster, fault, usize::from(rounds), |line| eprintln!("{line}")).await;
    report.print(serde_json::json!(measured));
    report.require(measured.found == measured.acknowledged, "an acknowledged write is missing");
}
