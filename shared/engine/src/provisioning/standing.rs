//! Compares what is wanted with the ledger. The writer and the pages both ask this, so a page never shows an outdated confirmation.

use super::wanted::Wanted;
use crate::state::ledger::{Holder, OwnRecord, Status};
use spalla_shared::connector::OnDrift;
use spalla_shared::time::Timestamp;
use std::sync::Arc;

/// One holder in one system at one instant.
pub struct Standing {
    pub holder: Holder,
    pub wanted: Wanted,
    /// What is wanted depends on a grant, which can end with any entry of either group.
    pub has_grant: bool,
    /// With its id in the system.
    pub known: Option<(u64, Arc<OwnRecord>)>,
    /// In the log of the site.
    pub at: Timestamp,
    pub time_of_day: Timestamp,
}

/// The most serious first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Phase {
    /// The system may still have access that has ended.
    Removing,
    Failed,
    Drifted,
    Pending,
    Confirmed,
    Removed,
}

/// The order of writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Urgency {
    Removal,
    /// A card, a level or a time is taken away.
    Reduction,
    /// Its holder is probably waiting.
    Pass,
    /// The holder may enter now.
    Current,
    Later,
}

impl Standing {
    /// `None`: the holder has nothing to do with the system.
    pub fn phase(&self) -> Option<Phase> {
        Some(match self.status() {
            _ if self.is_withdrawal() => Phase::Removing,
            Some(Status::Failed(_)) => Phase::Failed,
            Some(Status::Changed(_) | Status::Missing) => Phase::Drifted,
            _ if self.wanted.obstacle.is_some() => Phase::Failed,
            Some(Status::Confirmed) if self.wanted.record.is_some() => Phase::Confirmed,
            _ if self.wanted.record.is_some() || self.wanted.awaits_code => Phase::Pending,
            Some(Status::Confirmed) => Phase::Removed,
            _ => self.known.as_ref().map(|_| Phase::Removing)?,
        })
    }

    /// `None`: nothing is to be written.
    pub fn urgency(&self, drift: OnDrift) -> Option<Urgency> {
        Some(match (self.status(), self.wanted.content()) {
            (Some(Status::Confirmed), _) => return None,
            (Some(Status::Changed(_) | Status::Missing), Some(_)) if drift == OnDrift::Report && !self.is_withdrawal() => return None,
            (_, None) if self.is_withdrawal() => Urgency::Removal,
            (_, None) => self.known.as_ref().map(|_| Urgency::Later)?,
            _ if self.is_withdrawal() => Urgency::Reduction,
            (_, Some(content)) if self.time_of_day < content.from => Urgency::Later,
            _ if matches!(self.holder, Holder::Pass(_)) => Urgency::Pass,
            _ => Urgency::Current,
        })
    }

    /// That of the last write, if it still is what is wanted.
    pub fn status(&self) -> Option<&Status> {
        let (_, record) = self.known.as_ref()?;
        self.wanted.is_met_by(record.sent.as_ref(), self.time_of_day).then_some(&record.status)
    }

    fn is_withdrawal(&self) -> bool {
        self.known.as_ref().is_some_and(|(_, record)| record.exceeds(self.wanted.content(), self.time_of_day))
    }
}
