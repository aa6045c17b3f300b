//! Which gateways do not answer the leader of the mesh. Only the leader knows that, so the others ask it, and only while requests need it.

use super::status::ListMembers;
use super::{Members, is_reachable};
use spalla_consensus::Member;
use spalla_shared::id::NodeId;
use std::collections::BTreeSet;
use std::time::{Duration, Instant};

/// The leader is asked at most this often.
const ASK_INTERVAL: Duration = Duration::from_secs(2);
const ASK_TIMEOUT: Duration = Duration::from_millis(1_500);
/// An older answer is no longer used.
const ANSWER_AGE_MAX: Duration = Duration::from_secs(10);
/// How long a page waits for an answer if there is no recent one. A later one reaches it through its change stream.
const PAGE_WAIT_MAX: Duration = Duration::from_millis(50);

#[derive(Default)]
pub(super) struct Contact {
    asked_at: Option<Instant>,
    answer: Option<(Instant, BTreeSet<NodeId>)>,
}

impl Members {
    /// As the leader has last reported it. Never waits.
    pub fn silent_gateways(&self) -> BTreeSet<NodeId> {
        if self.leadership().is_self {
            return self.silent(&self.group.members(), self.node());
        }
        drop(self.ask_leader());
        self.recent_answer().unwrap_or_default()
    }

    /// Waits briefly if [`Self::silent_gateways`] would have no recent answer.
    pub async fn refresh_silent_gateways(&self) {
        if self.recent_answer().is_none()
            && let Some(request) = self.ask_leader()
        {
            drop(tokio::time::timeout(PAGE_WAIT_MAX, request).await);
        }
    }

    fn recent_answer(&self) -> Option<BTreeSet<NodeId>> {
        self.contact.lock().answer.as_ref().filter(|(at, _)| at.elapsed() < ANSWER_AGE_MAX).map(|(_, silent)| silent.clone())
    }

    /// The request goes on if its handle is dropped.
    fn ask_leader(&self) -> Option<tokio::task::JoinHandle<()>> {
        let leader = self.group.freshness().current_leader().filter(|leader| *leader != self.node())?;
        let mut contact = self.contact.lock();
        if contact.asked_at.is_some_and(|at| at.elapsed() < ASK_INTERVAL) {
            return None;
        }
        contact.asked_at = Some(Instant::now());
        let members = self.clone();
        Some(tokio::spawn(async move {
            if let Ok(all) = members.call(leader, &ListMembers, ASK_TIMEOUT).await {
                members.contact.lock().answer = Some((Instant::now(), members.silent(&all, leader)));
            }
        }))
    }

    fn silent(&self, all: &[Member], leader: NodeId) -> BTreeSet<NodeId> {
        all.iter()
            .filter(|member| !is_reachable(member))
            .map(|member| member.node)
            .filter(|node| ![leader, self.node()].contains(node))
            .collect()
    }
}
