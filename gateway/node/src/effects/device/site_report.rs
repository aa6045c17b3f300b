//! Tells the group of a site that a command of the mesh group may have taken a door out of its mode. Once the effect is closed, nothing else
//! does, and the door would count as locked down. So the report outlives the executor, and an outage of that group.

use super::{PROPOSE_RETRY_DELAY, with_other_group};
use crate::effects::context::ExecutorContext;
use spalla_consensus::ProposeError;
use spalla_engine::doors::device_command_conflict::CommandIntent;
use spalla_engine::{Command, Effect};
use std::time::Duration;
use tokio::task::JoinHandle;

/// How long an outcome waits until the group of the site has recorded the command.
const WAIT_MAX: Duration = Duration::from_secs(1);
const RETRY_DELAY_MAX: Duration = Duration::from_secs(1);

/// Made before the command is sent. Also reports if it is dropped, because the effect was withdrawn.
pub(super) struct SiteReport<'a> {
    context: &'a ExecutorContext,
    unreported: Option<&'a Effect>,
}

impl<'a> SiteReport<'a> {
    pub fn new(context: &'a ExecutorContext, effect: &'a Effect) -> Self {
        Self { context, unreported: Some(effect) }
    }

    pub async fn send(mut self) {
        if let Some(proposal) = self.propose() {
            drop(tokio::time::timeout(WAIT_MAX, proposal).await);
        }
    }

    fn propose(&mut self) -> Option<JoinHandle<()>> {
        let report = with_other_group(self.context, self.unreported.take()?, CommandIntent::report_to)??;
        let site = self.context.other_group_of(&report.door)?;
        let command = Command::DoorReports { node: self.context.options.node, reports: vec![report] };
        Some(tokio::spawn(async move {
            let mut delay = PROPOSE_RETRY_DELAY;
            while site.propose(command.clone()).await.is_err_and(|error| error != ProposeError::Stopping) {
                tokio::time::sleep(delay).await;
                delay = (delay * 2).min(RETRY_DELAY_MAX);
            }
        }))
    }
}

impl Drop for SiteReport<'_> {
    fn drop(&mut self) {
        self.propose();
    }
}
