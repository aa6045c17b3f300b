//! How the mesh group and a site group share state. There are three ways:
//!
//! | way | rule | module |
//! |---|---|---|
//! | copy | one group owns the data, and the copy of the other is compared with it until both are equal | `copy` |
//! | merge | both groups change the data, and any order of merges gives the same set | `merge` |
//! | queue | each item arrives once and in order, and the queue is bounded | `queue` |
//!
//! [`table`] gives each field of the state its owner and its way, and lists the transfers in their order. The leader of the site group has a
//! replica of both groups, and runs them in passes:
//!
//! ```text
//! begin_pass -> for each transfer: is_due -> plan -> the gateway commits the proposals -> record
//! ```
//! Nothing here changes a state or decides anything: a plan only carries what one group has committed. Every proposal can be lost or
//! repeated, because the next pass starts again from the two states.

mod copy;
mod declarations;
mod emergencies;
mod merge;
mod pace;
mod plan;
mod queue;
pub mod table;
#[cfg(test)]
mod tests;

pub use declarations::PEOPLE_LEN_MAX;
pub use pace::Pace;
pub use plan::{Groups, Link, Milestone, Plan, Proposal, Replica};

use table::{Need, Subject, Transfer, Way};

/// What a gateway has done since it leads the site group. It only saves work: a new leader starts without it.
#[derive(Default)]
pub struct Progress {
    link: Link,
    declarations: declarations::Comparison,
    blocks: merge::Comparison,
    /// Index of the last confirmation in the log of the mesh group. This gateway's replica may not have it yet.
    confirmed_at: u64,
    /// The newest item that this pass has delivered. This gateway may not have applied its own acknowledgement yet.
    delivered_seq: u64,
}

impl Progress {
    /// `link` must be read before the pass: the offline lease states that the site has all revocations up to that moment.
    pub fn begin_pass(&mut self, link: Link) {
        self.link = link;
        self.delivered_seq = 0;
        self.declarations.discard_snapshot();
    }

    /// Whether the transfer may run now. This is quick, while a plan can take long.
    pub fn is_due(&self, transfer: Transfer, groups: &Groups<impl Replica>) -> bool {
        transfer.needs.iter().all(|need| match need {
            Need::Contact => self.link.is_reachable,
            Need::CurrentReplica => self.link.is_current,
            Need::NewDeclarations => self.declarations.is_due(groups),
            Need::ComparedDeclarations => self.declarations.has_ended_once(),
            Need::AnyDeclarations => self.declarations.has_ended_once() || groups.site.read(|site| site.has_mirrored()),
        })
    }

    /// The next commands of a transfer that is due.
    pub fn plan(&mut self, transfer: Transfer, groups: &Groups<impl Replica>) -> Plan {
        match transfer.way {
            Way::Copy(Subject::Erasures) => self.declarations.plan_erasures(groups),
            Way::Copy(Subject::Declarations) => self.declarations.plan_declarations(groups),
            Way::Copy(Subject::LostVisits) => copy::plan_lost_visits(groups),
            Way::Copy(Subject::Lease) => copy::plan_lease(groups, self.link.lease_ms),
            Way::Copy(Subject::Lockdowns) => copy::plan_lockdowns(groups),
            Way::Copy(Subject::Emergencies) => emergencies::plan(groups),
            Way::Copy(Subject::Confirmation) => copy::plan_confirmation(groups, self.blocks.index_at_site(), self.confirmed_at),
            Way::Copy(Subject::CaughtUp) => copy::plan_caught_up(groups),
            Way::Merge => self.blocks.plan(groups, transfer.to),
            Way::Queue => queue::plan(groups, transfer.to, self.delivered_seq),
        }
    }

    /// To be called when the proposals of a plan have ended without a loss. `index` is the log index of the last one.
    pub fn record(&mut self, milestone: Milestone, index: u64) {
        match milestone {
            Milestone::Declarations { declared_index, semantics } => self.declarations.end(declared_index, semantics),
            Milestone::Confirmation => self.confirmed_at = index,
            Milestone::Delivery { upto_seq } => self.delivered_seq = upto_seq,
        }
    }
}
