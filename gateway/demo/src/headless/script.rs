//! The script of the headless demo: injects faults while visits are running, then verifies the guarantees from the records of the
//! devices and the control plane and from the files of the gateways.

use super::report::{Audit, Fault, Report, State, Summaries, Visits};
use crate::Log;
use crate::company::sensors::Weather;
use crate::company::visitors::{VISIT_TIME_MAX, Visitors};
use crate::company::{sensors, staff};
use crate::mesh::environment::{Environment, SITES};
use crate::mesh::gateway_process::{GatewayProcess, run_command};
use anyhow::{Result, bail};
use spalla_api::Data;
use spalla_api::access::visits::list::{ListVisits, VisitQuery};
use spalla_api::flows::GroupQuery;
use spalla_api::mesh::members::ShowStateDigest;
use spalla_api::mesh::status::ShowGatewayStatus;
use spalla_api::records::audit::{AuditRecord, AuditVerification};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// Period over which the visits start, so that each fault affects visits in different tasks.
const BOOKING_PERIOD: Duration = Duration::from_secs(50);
/// Longest stay of a visitor, seconds; visitors stay 1, 2, 3, ... seconds in turn.
const STAY_MAX_S: u64 = 12;
/// How long each fault lasts.
const FAULT_TIME: Duration = Duration::from_secs(5);
/// How long the mesh may take to recover after a repair.
const RECOVERY_TIME_MAX: Duration = Duration::from_secs(60);
/// Time between the recovery and the next fault, in which visits make progress.
const FAULT_INTERVAL: Duration = Duration::from_secs(4);
/// How long the remaining flows and the uplink may take at the end.
const SETTLE_TIME_MAX: Duration = Duration::from_secs(120);

/// Starts in each warm period of a sensor, so that the faults also affect a flow that a reading starts.
const WARM_ROOM_FLOW: &str = r#"
document:
  dsl: '1.0.3'
  namespace: demo
  name: warm-room
  version: '1.0.0'
  metadata: { spalla/scope: site, spalla/singleton: '${ .[0].source }' }
schedule:
  on: { one: { with: { type: spalla.telemetry.temperature, data: '${ .value > 27 }' } } }
do:
  - askFacility:
      call: human.task
      with: { to: 'role:facility', title: '${ "Too warm at " + .[0].source }', checklist: [ cause found, cooling checked ] }
"#;

pub async fn play(environment: Arc<Environment>, visitors: Arc<Visitors>, visits: u64, log: Log) -> Result<Report> {
    environment.api.apply(WARM_ROOM_FLOW, tokio::time::Instant::now() + RECOVERY_TIME_MAX).await?;
    let start = Instant::now();
    let mut report = Report::default();
    let staff = tokio::spawn(staff::complete_work_items(environment.clone(), Duration::ZERO, Arc::default()));
    let sensors = tokio::spawn(sensors::run(environment.clone(), Weather::WarmPeriods));
    let booking = tokio::spawn(book(visitors.clone(), visits));
    let mut fault_periods: Vec<(Instant, Instant)> = Vec::new();

    for kind in ["kill-leader", "kill-follower", "cut-site", "cut-cloud", "kill-all"] {
        tokio::time::sleep(FAULT_INTERVAL).await;
        let at = Instant::now();
        let target = inject_fault(&environment, kind).await?;
        log(&format!("{kind}: {target}"));
        tokio::time::sleep(FAULT_TIME).await;
        environment.restore().await?;
        wait_for_recovery(&environment).await?;
        log(&format!("{kind}: {target} restored, the mesh has recovered"));
        fault_periods.push((at, Instant::now()));
        report.faults.push(Fault { kind: kind.into(), target, at: at.duration_since(start).as_secs_f64(), gap_ms: 0 });
    }
    booking.await?;
    log("all faults injected; waiting for the remaining visits");
    let mut tally = visitors.tally.subscribe();
    let last = tokio::time::timeout(VISIT_TIME_MAX, tally.wait_for(|tally| tally.ended() >= visits)).await;
    if last.is_err() {
        log("some visits did not finish in time");
    }
    for (fault, (from, to)) in report.faults.iter_mut().zip(fault_periods) {
        fault.gap_ms = u64::try_from(environment.observations.longest_gap(from, to).as_millis()).unwrap_or(u64::MAX);
    }
    sensors.abort();
    log("waiting until all flows have finished and the cloud has received all events");
    let newest_seq = wait_until_idle(&environment).await?;
    staff.abort();
    let tally = *visitors.tally.borrow();
    report.visits = Visits {
        started: tally.started,
        completed: tally.completed,
        faulted: tally.faulted,
        unfinished: tally.unfinished + visits.saturating_sub(tally.ended()),
        rejections: visitors.rejections(),
    };
    report.state = compare_states(&environment).await;
    let totals = environment.observations.totals();
    report.duplicate_actuations = totals.duplicate_openings + totals.unrequested_openings;
    report.stale_actuations = totals.stale_openings;
    report.acked_events = totals.acknowledged_events;
    report.device_commands = totals.commands;
    let cloud = environment.cloud.totals().await?;
    report.summaries = Summaries {
        expected: newest_seq,
        received: cloud.counts.received,
        gaps: cloud.counts.lost + cloud.counts.dropped,
        duplicates: cloud.counts.duplicates,
        stored_twice: cloud.stored_twice,
        sites: cloud.sites,
    };
    environment.stop().await;
    let histories: Vec<_> = environment.gateways.lock().await.iter().map(GatewayProcess::history).collect();
    report.audit = compare_audits(&histories).await;
    report.acked_events_lost = count_lost_events(&environment, &histories).await?;
    report.duration_s = start.elapsed().as_secs_f64();
    report.verify(visits);
    Ok(report)
}

/// Starts the visits.
async fn book(visitors: Arc<Visitors>, visits: u64) {
    for number in 0..visits {
        tokio::spawn(visitors.clone().visit(Duration::from_secs(1 + number % STAY_MAX_S)));
        tokio::time::sleep(BOOKING_PERIOD.div_f64(visits as f64)).await;
    }
}

/// Injects a fault and returns its target.
async fn inject_fault(environment: &Environment, kind: &str) -> Result<String> {
    let Some(leader) = environment.leader().await else { bail!("no leader before fault `{kind}`") };
    Ok(match kind {
        "kill-leader" => {
            environment.gateways.lock().await[leader].kill();
            SITES[leader].into()
        }
        "kill-follower" => {
            let follower = (leader + 1) % SITES.len();
            environment.gateways.lock().await[follower].kill();
            SITES[follower].into()
        }
        // The site of the visitors, where the fault has the largest effect.
        "cut-site" => {
            environment.cut_site(0);
            SITES[0].into()
        }
        "cut-cloud" => {
            environment.cut_cloud();
            "all".into()
        }
        _ => {
            environment.gateways.lock().await.iter_mut().for_each(|gateway| gateway.kill());
            "all".into()
        }
    })
}

/// Waits until every gateway is running, has a leader and reports all devices as online.
async fn wait_for_recovery(environment: &Environment) -> Result<()> {
    let until = tokio::time::Instant::now() + RECOVERY_TIME_MAX;
    while !environment.api.is_recovered(environment.devices.len()).await {
        if tokio::time::Instant::now() > until {
            for gateway in environment.gateways.lock().await.iter_mut() {
                if !gateway.is_running() {
                    bail!("the gateway of {} stopped unexpectedly:\n{}", gateway.site, gateway.log_tail());
                }
            }
            bail!("the mesh did not recover within {} s", RECOVERY_TIME_MAX.as_secs());
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    Ok(())
}

/// Waits until no visit is running and the cloud has acknowledged all events. Returns the newest sequence number.
async fn wait_until_idle(environment: &Environment) -> Result<u64> {
    let until = tokio::time::Instant::now() + SETTLE_TIME_MAX;
    loop {
        let outbox = environment.api.anywhere(|| ShowGatewayStatus {}, until).await?.data.outbox;
        let newest = outbox.newest_seq;
        let query = VisitQuery { state: Some("expected,waiting,inside,away".into()), ..VisitQuery::default() };
        let visits = environment.api.anywhere(|| ListVisits { query: query.clone() }, until).await?;
        let idle = visits.data.is_empty() && outbox.acknowledged_seq == newest;
        if (idle && environment.cloud.totals().await?.counts.received >= newest) || tokio::time::Instant::now() > until {
            return Ok(newest);
        }
        tokio::time::sleep(Duration::from_millis(300)).await;
    }
}

/// Compares the state digests of all gateways at the same log index.
async fn compare_states(environment: &Environment) -> State {
    let mut state = State::default();
    for _ in 0..100 {
        let mut responses = Vec::new();
        for index in 0..SITES.len() {
            if let Ok(digest) = environment.api.at(index).call(ShowStateDigest { query: GroupQuery::default() }).await {
                responses.push(digest.data);
            }
        }
        let indices: BTreeSet<u64> = responses.iter().map(|data| data.applied).collect();
        if responses.len() == SITES.len() && indices.len() == 1 {
            let digests: BTreeSet<String> = responses.iter().map(|data| data.digest.clone()).collect();
            state.applied = indices.first().copied().unwrap_or_default();
            state.replicas_equal = digests.len() == 1;
            state.digests = digests.into_iter().collect();
            return state;
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    state
}

/// Verifies the audit trails on disk, and that they are equal up to the end of the shortest one: the last records may not have been
/// replicated everywhere when the gateways stopped.
async fn compare_audits(histories: &[PathBuf]) -> Audit {
    let mut audit = Audit { chain_ok: true, ..Audit::default() };
    let mut counts = Vec::new();
    for history in histories {
        match run_command("audit verify --file", history).await {
            Ok(AuditVerification::Verified { count, head, .. }) => {
                counts.push(count);
                audit.heads.push(head);
            }
            other => {
                audit.chain_ok = false;
                audit.heads.push(format!("{other:?}"));
            }
        }
    }
    audit.records = counts.iter().copied().min().unwrap_or_default();
    let mut hashes = BTreeSet::new();
    for history in histories {
        let last = read_audit(history, "--limit 1", audit.records.saturating_sub(1)).await.unwrap_or_default();
        hashes.insert(last.first().map(|record| record.hash.clone()));
    }
    audit.replicas_equal = audit.chain_ok && hashes.len() == 1 && !hashes.contains(&None);
    audit
}

/// Number of acknowledged events that are in no audit trail.
async fn count_lost_events(environment: &Environment, histories: &[PathBuf]) -> Result<u64> {
    let mut lost = environment.observations.acknowledged_events();
    // The group of hq takes the events that concern only its visitors.
    for (history, group) in histories.iter().map(|history| (history, "mesh")).chain(histories.first().map(|history| (history, "site:hq"))) {
        let mut after = 0;
        loop {
            let records = read_audit(history, &format!("--group {group} --action event --limit 1000"), after).await?;
            let Some(last) = records.last() else { break };
            after = last.seq;
            for record in records.iter().filter(|record| record.action == "event.received" || record.action == "event.late") {
                let text = |name: &str| record.data[name].as_str().unwrap_or_default().to_owned();
                lost.remove(&(text("source"), text("id")));
            }
        }
    }
    Ok(lost.len() as u64)
}

/// The first audit records after a sequence number.
async fn read_audit(history: &Path, filter: &str, after: u64) -> Result<Vec<AuditRecord>> {
    let records: Data<_> = run_command(&format!("audit tail {filter} --after {after} --file"), history).await?;
    Ok(records.data)
}
