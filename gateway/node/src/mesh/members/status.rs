//! Collects the status of the mesh from all gateways at once, and describes it in short texts for operators. Changes nothing.

use super::certificates::first_to_expire;
use super::{CONTACT_AGE_MAX_MS, Members, reported_history, site_overview};
use crate::effects::mail_server;
use crate::mesh::disk_alarm;
use serde::{Deserialize, Serialize};
use spalla_api::mesh::member_status::{DeviceListener, GroupStatus, HaltStatus, MemberStatus, MemberVoting, MeshStatus, NodeStatus};
use spalla_broker::blocking;
use spalla_broker::clock::wall_now;
use spalla_broker::rpc::Request;
use spalla_consensus::{GroupRef, Halt, Member};
use spalla_engine::state::roster::VotingPolicy;
use spalla_history::disk::{DiskSpace, disk_space, folder_size};
use spalla_history::{HistoryCoverage, describe_missing, history_lost_without};
use spalla_shared::freshness::Freshness;
use spalla_shared::id::{NodeId, SiteId};
use std::collections::BTreeMap;
use std::time::Duration;

/// Time for a gateway to report its status; a slower one is shown as not responding.
const STATUS_TIMEOUT: Duration = Duration::from_millis(1_500);
/// Clock skew above which the operator is warned, because it makes times in the audit trail doubtful.
const SKEW_MS_MAX: u64 = 1_000;

#[derive(Serialize, Deserialize)]
pub(super) struct GetNodeStatus;

impl Request for GetNodeStatus {
    const METHOD: &'static str = "member.status";
    type Response = NodeStatus;
}

/// Requests the members of the mesh group as the callee sees them.
#[derive(Serialize, Deserialize)]
pub(super) struct ListMembers;

impl Request for ListMembers {
    const METHOD: &'static str = "member.list";
    type Response = Vec<Member>;
}

/// The response is `None` if the history cannot be read.
#[derive(Serialize, Deserialize)]
pub(super) struct GetHistory;

impl Request for GetHistory {
    const METHOD: &'static str = "member.history";
    type Response = Option<Vec<HistoryCoverage>>;
}

fn halt_status(group: &GroupRef) -> Option<HaltStatus> {
    let Halt { index, reason, suspect } = group.halt()?;
    Some(HaltStatus { group: group.id().clone(), index, reason, suspect: suspect.to_string() })
}

fn device_listeners(devices: &crate::config::Devices) -> Vec<DeviceListener> {
    let listener = |(address, is_tls): (Option<std::net::SocketAddr>, bool)| {
        let address = address?;
        Some(DeviceListener { host: (!address.ip().is_unspecified()).then(|| address.ip().to_string()), port: address.port(), is_tls })
    };
    [(devices.tls.as_ref().and_then(|tls| tls.listen), true), (devices.listen, false)].into_iter().filter_map(listener).collect()
}

impl Members {
    pub(super) async fn node_status(&self) -> NodeStatus {
        let config = self.config.clone();
        // Reading a folder on a slow disk must not block this thread.
        let measured =
            blocking::spawn(move || (folder_size(&config.data), disk_space(&config.data), first_to_expire(&config).map(|(at, _)| at)));
        let history = self.own_history().await;
        let stored = self.history.stored_kinds(self.config.history.clone()).await;
        let needs_export = stored.is_ok_and(|kinds| kinds.iter().any(|kind| kind.needs_export));
        let measured = measured.await;
        let (data_size, disk, certificate_expires_at) = measured.unwrap_or_default();
        // Zero if the operating system does not report it.
        let DiskSpace { free: disk_free, size: disk_size } = disk.unwrap_or_default();
        let mesh = self.mesh.upgrade();
        NodeStatus {
            version: env!("CARGO_PKG_VERSION").into(),
            semantics: crate::declare::supported_semantics::supported(),
            boot: mesh.as_ref().map_or(0, |mesh| mesh.boot()),
            uptime_s: self.started.elapsed().as_secs(),
            applied: self.group.applied_index(),
            clock: wall_now(),
            is_clock_refused: self.group.time_of_day().is_own_clock_refused(),
            data_size,
            disk_free,
            disk_size,
            plain_mqtt_open: self.config.devices.is_plain_mqtt_open(),
            needs_export,
            certificate_expires_at,
            history: history.map(|history| history.into_iter().map(reported_history::report).collect()),
            mail: Some(self.mail.source()),
            backups: self.backups.lock().clone(),
            device_listeners: device_listeners(&self.config.devices),
            site_voters: self.own_site_voters(),
            site_address: self.report_site_address(),
            site_overview: mesh.as_ref().and_then(|mesh| site_overview::of(mesh, &self.group, &self.config.site)),
            lacks_site_leader: mesh.as_ref().is_some_and(|mesh| site_overview::lacks_leader(mesh, &self.config.site)),
            halted: mesh.map(|mesh| mesh.groups().iter().filter_map(halt_status).collect()).unwrap_or_default(),
        }
    }

    /// The history that this gateway has of each group. `None` if it cannot be read.
    pub(super) async fn own_history(&self) -> Option<Vec<HistoryCoverage>> {
        let history = self.history.coverage().await.inspect_err(|error| tracing::warn!(%error, "cannot read the history"));
        let mut history = history.ok()?;
        // All applied entries will reach the history file: the log keeps them until then.
        let groups = self.mesh.upgrade().map(|mesh| mesh.groups()).unwrap_or_default();
        for coverage in &mut history {
            let applied = groups.iter().find(|group| *group.id() == coverage.group).map(|group| group.applied_index());
            coverage.last_index = coverage.last_index.max(applied.unwrap_or(0));
        }
        Some(history)
    }

    /// The history that `node` has. `None` if it does not respond or cannot read its history.
    pub(super) async fn history_of(&self, node: NodeId) -> Option<Vec<HistoryCoverage>> {
        if node == self.node() {
            return self.own_history().await;
        }
        self.call(node, &GetHistory, STATUS_TIMEOUT).await.ok().flatten()
    }

    /// Asks all gateways, and waits only briefly for each.
    pub async fn status(&self) -> MeshStatus {
        let mut status = self.ask_for_status().await;
        status.survival = self.read_layout(&status).survival();
        status
    }

    async fn ask_for_status(&self) -> MeshStatus {
        let freshness = self.group.freshness();
        let leader = freshness.current_leader();
        let leader_view = match leader {
            // The leader knows the progress of the others.
            Some(leader) if leader != self.node() => self.call(leader, &ListMembers, STATUS_TIMEOUT).await.ok(),
            _ => None,
        };
        let members = leader_view.unwrap_or_else(|| self.group.members());
        let requests = members.iter().map(|member| self.node_status_and_skew(member.node));
        let mut node_statuses: BTreeMap<NodeId, (Option<i64>, NodeStatus)> =
            futures::future::join_all(requests).await.into_iter().flatten().collect();
        let members: Vec<MemberStatus> = members.into_iter().map(|member| self.member_status(member, leader, &mut node_statuses)).collect();
        let history = |member: &MemberStatus| member.node_status.as_ref()?.history.clone();
        let histories: Option<Vec<Vec<HistoryCoverage>>> =
            members.iter().map(|member| Some(history(member)?.iter().map(reported_history::coverage).collect())).collect();
        let lost = histories.map(|histories| history_lost_without(None, &histories));
        let groups = self.groups();
        let mail: Vec<_> = members.iter().filter_map(|member| Some((member.node, member.node_status.as_ref()?.mail?))).collect();
        let state = self.group.state().read();
        MeshStatus {
            groups,
            leader,
            as_of: as_of(&freshness),
            semantics: state.semantics,
            epoch: state.count_recoveries(),
            invitations: state.membership().invitations.len(),
            missing_history: lost.map(|lost| lost.into_iter().map(|(group, missing)| (group, reported_history::gaps(missing))).collect()),
            members,
            survival: Vec::new(),
            mail_warnings: mail_server::warnings(&mail, state.mail_server().is_some()),
        }
    }

    fn groups(&self) -> Vec<GroupStatus> {
        let groups = self.mesh.upgrade().map(|mesh| mesh.groups()).unwrap_or_default();
        let status = |group: &GroupRef| {
            let (term, freshness) = (group.current_leadership().term, group.freshness());
            let (voters, learners): (Vec<Member>, Vec<Member>) = group.members().into_iter().partition(|member| member.voter);
            let nodes = |members: Vec<Member>| members.into_iter().map(|member| member.node).collect();
            let (voters, learners) = (nodes(voters), nodes(learners));
            GroupStatus {
                group: group.id().clone(),
                leader: freshness.current_leader(),
                last_leader: freshness.last_known_leader(),
                as_of: as_of(&freshness),
                term,
                voters,
                learners,
                changing: group.is_membership_changing(),
                semantics: group.state().read().semantics,
                halt: halt_status(group),
            }
        };
        groups.iter().map(status).collect()
    }

    fn member_status(
        &self,
        member: Member,
        leader: Option<NodeId>,
        node_statuses: &mut BTreeMap<NodeId, (Option<i64>, NodeStatus)>,
    ) -> MemberStatus {
        let entry = self.group.state().read().mesh_member(&member.node).cloned();
        let configured = self.config.peers.gateways.iter().find(|gateway| gateway.node == member.node);
        let site = entry.as_ref().map(|entry| entry.site.clone()).or_else(|| configured.map(|gateway| gateway.site.clone()));
        let (clock_skew_ms, node_status) =
            node_statuses.remove(&member.node).map_or((None, None), |(skew, node_status)| (skew, Some(node_status)));
        let is_leader = leader == Some(member.node);
        let mut status = MemberStatus {
            node: member.node,
            site: site.unwrap_or_else(|| SiteId::new("")),
            address: member.address,
            leader: is_leader,
            voter: member.voter,
            voting: match entry.map(|entry| entry.voting).unwrap_or_default() {
                VotingPolicy::Auto => MemberVoting::Auto,
                VotingPolicy::Voter => MemberVoting::Voter,
                VotingPolicy::Learner => MemberVoting::Learner,
            },
            lag: if is_leader { Some(0) } else { member.lag },
            last_contact_ms: if is_leader { Some(0) } else { member.last_contact_ms },
            clock_skew_ms,
            node_status,
            is_self: member.node == self.node(),
            summary: String::new(),
        };
        status.summary = summary(&self.name_of(member.node), &status, env!("CARGO_PKG_VERSION"));
        status
    }

    /// The status of a gateway and its clock skew.
    async fn node_status_and_skew(&self, node: NodeId) -> Option<(NodeId, (Option<i64>, NodeStatus))> {
        if node == self.node() {
            return Some((node, (None, self.node_status().await)));
        }
        let sent_at = wall_now();
        let node_status = self.call(node, &GetNodeStatus, STATUS_TIMEOUT).await.ok()?;
        let midpoint = sent_at.millis() + (wall_now().millis() - sent_at.millis()) / 2;
        Some((node, (Some(node_status.clock.millis() - midpoint), node_status)))
    }
}

/// `caught up, last contact 0.2 s ago`; `12 entries behind, last contact 0.2 s ago`; `unreachable for 40 s, 12 entries behind`.
pub(super) fn progress(lag: Option<u64>, last_contact_ms: Option<u64>) -> String {
    let lag_text = match lag {
        Some(0) => "caught up".to_owned(),
        Some(1) => "1 entry behind".to_owned(),
        Some(lag) => format!("{lag} entries behind"),
        None => "lag unknown".to_owned(),
    };
    match last_contact_ms {
        Some(age) if age > CONTACT_AGE_MAX_MS => format!("unreachable for {}, {lag_text}", span(age)),
        Some(age) => format!("{lag_text}, last contact {} ago", span(age)),
        None => format!("no contact yet, {lag_text}"),
    }
}

/// The age of the information that a gateway has about a group; `None` if it has contact with the group's leader.
pub fn as_of(freshness: &Freshness) -> Option<String> {
    if !freshness.stale {
        return None;
    }
    let when = freshness.leader_seen_ms.map_or("a time before this gateway started".to_owned(), |age| format!("{} ago", span(age)));
    Some(format!("as of {when}: no contact with a leader since then, so this information may be outdated"))
}

/// One line about one gateway.
fn summary(name: &str, member: &MemberStatus, version: &str) -> String {
    let role = match (member.leader, member.voter) {
        (true, _) => "leader".to_owned(),
        (_, true) => format!("voter, {}", progress_or_reachability(member)),
        (_, false) => format!("learner, {}", progress_or_reachability(member)),
    };
    let mut parts = vec![format!("{name}: {role}")];
    match &member.node_status {
        None => parts.push("does not respond to this gateway".into()),
        Some(node_status) => {
            if node_status.lacks_site_leader {
                parts.push("its site group has no leader, so its doors admit no one: start or remove unreachable gateways".into());
            }
            if node_status.is_clock_refused {
                parts.push("its clock is far off and is not used: correct it, or if it is right, start once with --trust-clock".into());
            }
            if node_status.version != version {
                parts.push(format!("runs version {}", node_status.version));
            }
            let history = node_status.history.iter().flatten().map(reported_history::coverage);
            let incomplete: Vec<HistoryCoverage> = history.filter(|coverage| !coverage.missing.is_empty()).collect();
            if !incomplete.is_empty() {
                parts.push(format!(
                    "history incomplete (missing {})",
                    describe_missing(incomplete.iter().map(|coverage| (&coverage.group, &coverage.missing)))
                ));
            }
            for halt in &node_status.halted {
                parts.push(format!("group {} halted at log entry {}", halt.group, halt.index));
            }
            if node_status.plain_mqtt_open {
                parts.push("devices can connect without TLS".into());
            }
            if node_status.needs_export {
                parts.push("expired audit records wait for `spalla history export`".into());
            }
            let disk = DiskSpace { free: node_status.disk_free, size: node_status.disk_size };
            if disk_alarm::level(disk).is_some() {
                parts.push(format!("only {}", disk_alarm::describe(disk)));
            }
        }
    }
    if let Some(skew) = member.clock_skew_ms.filter(|skew| skew.unsigned_abs() > SKEW_MS_MAX) {
        parts.push(format!("clock {} {}", span(skew.unsigned_abs()), if skew > 0 { "ahead" } else { "behind" }));
    }
    parts.join("; ")
}

fn progress_or_reachability(member: &MemberStatus) -> String {
    // Only the leader knows the progress; without a leader it is unknown.
    match (member.lag, member.last_contact_ms, &member.node_status) {
        (None, None, Some(_)) => "reachable".into(),
        // A former leader still has the time of its last contact with a quorum.
        (_, Some(age), _) if member.is_self && age > CONTACT_AGE_MAX_MS => format!("no contact with a leader for {}", span(age)),
        (None, None, None) => "unreachable".into(),
        (lag, last_contact_ms, _) => progress(lag, last_contact_ms),
    }
}

/// `0.2 s`, `40 s`, `3 min`, `5 h`, `2 d`.
fn span(ms: u64) -> String {
    match ms {
        0..10_000 => format!("{}.{} s", ms / 1000, ms % 1000 / 100),
        10_000..120_000 => format!("{} s", ms / 1000),
        120_000..7_200_000 => format!("{} min", ms / 60_000),
        7_200_000..172_800_000 => format!("{} h", ms / 3_600_000),
        _ => format!("{} d", ms / 86_400_000),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_former_leader_does_not_call_itself_unreachable() {
        let member = |is_self| MemberStatus {
            node: NodeId(1),
            site: SiteId::new("hq"),
            address: String::new(),
            leader: false,
            voter: true,
            voting: MemberVoting::Auto,
            lag: Some(0),
            last_contact_ms: Some(40_000),
            clock_skew_ms: None,
            node_status: None,
            is_self,
            summary: String::new(),
        };
        assert_eq!(progress_or_reachability(&member(true)), "no contact with a leader for 40 s");
        assert_eq!(progress_or_reachability(&member(false)), "unreachable for 40 s, caught up");
    }

    #[test]
    fn progress_and_age_are_described_in_plain_words() {
        for (lag, last_contact_ms, expected) in [
            (Some(12), Some(210), "12 entries behind, last contact 0.2 s ago"),
            (Some(0), Some(0), "caught up, last contact 0.0 s ago"),
            (Some(1), Some(40_000), "unreachable for 40 s, 1 entry behind"),
            (None, None, "no contact yet, lag unknown"),
        ] {
            assert_eq!(progress(lag, last_contact_ms), expected);
        }
        let freshness = |stale, leader_seen_ms| Freshness { applied: 7, leader: Some(NodeId(1)), stale, leader_seen_ms };
        assert_eq!(as_of(&freshness(false, Some(90))), None);
        let text = as_of(&freshness(true, Some(40_000))).expect("a text");
        assert!(text.starts_with("as of 40 s ago: no contact with a leader"), "{text}");
        assert!(as_of(&freshness(true, None)).is_some_and(|text| text.contains("before this gateway started")));
        let (fresh, old) = (freshness(false, Some(90)), freshness(true, Some(40_000)));
        assert_eq!(
            [fresh.current_leader(), fresh.last_known_leader(), old.current_leader(), old.last_known_leader()],
            [Some(NodeId(1)), None, None, Some(NodeId(1))]
        );
        assert_eq!([span(119_000), span(600_000), span(7_200_000), span(864_000_000)], ["119 s", "10 min", "2 h", "10 d"]);
    }
}
