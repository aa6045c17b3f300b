//! The report of the headless demo, and the verification of its guarantees.

use serde::Serialize;

#[derive(Debug, Default, Serialize)]
pub struct Report {
    pub visits: Visits,
    pub faults: Vec<Fault>,
    /// Opening commands that a device received more than once, and door openings beyond the number of times a credential was presented.
    pub duplicate_actuations: u64,
    /// Opening commands that a device received at or after their deadline.
    pub stale_actuations: u64,
    /// Events that a gateway acknowledged but that are in no audit trail.
    pub acked_events_lost: u64,
    pub acked_events: u64,
    pub device_commands: u64,
    pub summaries: Summaries,
    pub audit: Audit,
    pub state: State,
    /// Whether all guarantees held.
    pub ok: bool,
    /// Violated guarantees.
    pub violations: Vec<String>,
    pub duration_s: f64,
}

#[derive(Debug, Default, Serialize)]
pub struct Visits {
    pub started: u64,
    pub completed: u64,
    pub faulted: u64,
    /// Still running at the end of the script.
    pub unfinished: u64,
    /// Why visits could not be entered.
    pub rejections: Vec<String>,
}

#[derive(Debug, Serialize)]
pub struct Fault {
    /// `kill-leader`, `kill-follower`, `cut-site`, `cut-cloud`, `kill-all`.
    pub kind: String,
    /// The affected site, or `all`.
    pub target: String,
    /// Seconds since the start of the script.
    pub at: f64,
    /// The longest period around the fault without any progress.
    pub gap_ms: u64,
}

/// Events and summaries that the control plane received from the uplink.
#[derive(Debug, Default, Serialize)]
pub struct Summaries {
    pub expected: u64,
    pub received: u64,
    pub gaps: u64,
    /// Events received again and discarded; delivery is at least once.
    pub duplicates: u64,
    /// Events stored more than once; must be 0.
    pub stored_twice: u64,
    pub sites: Vec<String>,
}

#[derive(Debug, Default, Serialize)]
pub struct Audit {
    pub chain_ok: bool,
    pub replicas_equal: bool,
    pub records: u64,
    pub heads: Vec<String>,
}

#[derive(Debug, Default, Serialize)]
pub struct State {
    pub replicas_equal: bool,
    pub applied: u64,
    pub digests: Vec<String>,
}

impl Report {
    /// Checks all guarantees and sets `ok` and `violations`.
    pub fn verify(&mut self, expected_visits: u64) {
        let mut violations = Vec::new();
        let mut require = |condition: bool, message: String| {
            if !condition {
                violations.push(message);
            }
        };
        let visits = &self.visits;
        let started = format!("{} of {expected_visits} visits started {:?}", visits.started, visits.rejections);
        require(visits.started == expected_visits, started);
        require(
            visits.completed == visits.started,
            format!(
                "{} of {} visits completed ({} faulted, {} unfinished)",
                visits.completed, visits.started, visits.faulted, visits.unfinished
            ),
        );
        require(self.duplicate_actuations == 0, format!("{} opening commands were received twice", self.duplicate_actuations));
        require(self.stale_actuations == 0, format!("{} opening commands were received too late", self.stale_actuations));
        require(self.acked_events > 0, "no event was acknowledged".into());
        require(self.acked_events_lost == 0, format!("{} acknowledged events are missing from the audit trail", self.acked_events_lost));
        let cloud = &self.summaries;
        require(
            cloud.expected > 0 && cloud.received == cloud.expected,
            format!("the cloud received {} of {} events", cloud.received, cloud.expected),
        );
        require(cloud.stored_twice == 0, format!("the cloud stored {} events twice", cloud.stored_twice));
        require(cloud.gaps == 0, format!("the cloud is missing {} events", cloud.gaps));
        require(cloud.sites.len() == 3, format!("the cloud received summaries of {} of 3 sites", cloud.sites.len()));
        require(self.audit.chain_ok && self.audit.records > 0, "an audit trail is invalid or empty".into());
        require(self.audit.replicas_equal, format!("the audit trails of the gateways differ: {:?}", self.audit.heads));
        require(self.state.replicas_equal, format!("the states of the gateways differ: {:?}", self.state.digests));
        self.ok = violations.is_empty();
        self.violations = violations;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn valid_report() -> Report {
        Report {
            visits: Visits { started: 3, completed: 3, ..Visits::default() },
            acked_events: 9,
            summaries: Summaries {
                expected: 5,
                received: 5,
                sites: vec!["depot".into(), "hq".into(), "plant".into()],
                ..Summaries::default()
            },
            audit: Audit { chain_ok: true, replicas_equal: true, records: 7, heads: Vec::new() },
            state: State { replicas_equal: true, applied: 1, digests: Vec::new() },
            ..Report::default()
        }
    }

    #[test]
    fn each_violated_guarantee_is_reported() {
        let mut report = valid_report();
        report.verify(3);
        assert!(report.ok, "{:?}", report.violations);
        let changes: [fn(&mut Report); 10] = [
            |r| r.visits.started = 2,
            |r| r.visits.completed = 2,
            |r| r.duplicate_actuations = 1,
            |r| r.stale_actuations = 1,
            |r| r.acked_events_lost = 1,
            |r| r.summaries.received = 4,
            |r| r.summaries.gaps = 1,
            |r| r.audit.chain_ok = false,
            |r| r.audit.replicas_equal = false,
            |r| r.state.replicas_equal = false,
        ];
        for (index, change) in changes.into_iter().enumerate() {
            let mut report = valid_report();
            change(&mut report);
            report.verify(3);
            assert!(!report.ok && !report.violations.is_empty(), "change {index}");
        }
    }
}
