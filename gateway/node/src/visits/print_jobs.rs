//! Prints the badges of this gateway's building, each at most once. The steps of a visit are the queue.
//!
//! ```text
//! badge-requested, or a new pass -> badge-started: one gateway has the job -> badge-printed, badge-sent or badge-failed
//! ```
//! The gateway that has the visitor's photo takes the job; otherwise the leader of the building does.

use super::guest_view::{pass_view, system_codes};
use super::photos::Photos;
use super::printers::{Printers, can_print};
use super::reception::Reception;
use super::register::Register;
use crate::effects::Connections;
use crate::provisioning::survey::Groups;
use crate::provisioning::system_codes::SystemCodes;
use base64::prelude::{BASE64_STANDARD, Engine};
use futures::StreamExt;
use futures::stream::FuturesUnordered;
use spalla_broker::blocking;
use spalla_consensus::GroupRef;
use spalla_desk::badge::Badge;
use spalla_desk::printer::{PrintError, Printed};
use spalla_engine::command::VisitCommand;
use spalla_engine::state::effect::Request;
use spalla_engine::state::journey::{Journey, Proof, StepKind, VisitAction};
use spalla_engine::state::visit::{Visit, VisitState};
use spalla_engine::{Accepted, Command};
use spalla_shared::id::{Actor, InstanceId, SiteId};
use spalla_shared::time::Timestamp;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, timeout};

/// Between two looks at the visits: at least the first, and without a change of the log the second.
const PAUSE: Duration = Duration::from_millis(250);
const IDLE_PAUSE: Duration = Duration::from_secs(3);
/// A later badge would lie in the printer when the visitor has gone on. Long enough for a group at a slow printer.
const START_TIME_MAX_MS: u64 = 5 * 60 * 1000;
/// After this time, the gateway that took a job has stopped.
const RESULT_TIME_MAX_MS: u64 = 120_000;
/// No further label of a job begins after this time.
const LABELS_TIME_MAX: Duration = Duration::from_secs(60);
/// For the codes of other systems; part of `RESULT_TIME_MAX_MS`.
const CODE_WAIT_MAX: Duration = Duration::from_secs(10);
const CODE_PAUSE: Duration = Duration::from_secs(1);
/// After the check-in at a tablet, for taking the photo.
const PHOTO_TIME_MS: u64 = 45_000;
/// How long the leader leaves a job to the gateway that may have the photo.
const HEAD_START_MS: u64 = 2_000;

/// The text of the QR code of a visit.
pub type PassText = Box<dyn Fn(&Visit) -> Option<String> + Send + Sync>;

pub struct PrintJobs {
    pub printers: Printers,
    pub site: SiteId,
    pub site_group: GroupRef,
    pub photos: Photos,
    pub connections: Connections,
    pub pass_text: PassText,
}

#[derive(Debug, PartialEq)]
struct Job {
    since: Timestamp,
    printer: Arc<str>,
    cause: Cause,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Cause {
    Request,
    NewPass,
    /// Nothing is printed: the job only gets this reason as its result.
    Failure(&'static str),
}

impl PrintJobs {
    /// Runs until dropped; spawn it once.
    pub async fn run(self) {
        let (mut applied, mut running, mut busy) = (self.site_group.applied(), FuturesUnordered::new(), BTreeSet::new());
        loop {
            for (id, visit, job) in self.own_jobs() {
                if busy.insert(job.printer.clone()) {
                    running.push(self.carry_out(id, visit, job));
                }
            }
            let changed = async {
                tokio::time::sleep(PAUSE).await;
                drop(tokio::time::timeout(IDLE_PAUSE, applied.changed()).await);
            };
            tokio::select! {
                Some(printer) = running.next() => busy.retain(|other| *other != printer),
                () = changed => {}
            }
        }
    }

    /// Oldest first.
    fn own_jobs(&self) -> Vec<(InstanceId, Visit, Job)> {
        let automatic = {
            let mesh = self.printers.mesh.state().read();
            let Some(printer) = mesh.printers_at(&self.site).max_by_key(|printer| printer.automatic) else { return Vec::new() };
            printer.automatic.then(|| printer.name.clone())
        };
        let now = self.site_group.time_of_day().now;
        let mut jobs: Vec<_> = {
            let state = self.site_group.state().read();
            let admitted = state.open_journeys().filter(|(_, visit, _)| matches!(visit.state, VisitState::Inside | VisitState::Away));
            admitted
                .filter_map(|(id, visit, journey)| due(journey, automatic.as_ref(), now).map(|job| (id.clone(), visit.clone(), job)))
                .collect()
        };
        jobs.retain(|(id, visit, job)| self.is_own(id, visit, job, now));
        jobs.sort_by_key(|(.., job)| job.since);
        jobs
    }

    fn is_own(&self, id: &InstanceId, visit: &Visit, job: &Job, now: Timestamp) -> bool {
        if self.awaits_short_code(visit) || job.cause == Cause::NewPass && !can_print(&self.register(), visit) {
            return false;
        }
        if !matches!(job.cause, Cause::Failure(_)) && self.photos.has(id, visit) {
            return true;
        }
        let is_at_tablet = visit.journey.as_ref().is_some_and(|journey| matches!(journey.proof, Some(Proof::Code | Proof::Name)));
        let asks_photo = Reception::of_visit(&self.printers.mesh.state().read(), visit).is_some_and(|reception| reception.asks_photo());
        let is_posing = job.cause == Cause::NewPass && is_at_tablet && visit.arrived_at.is_some_and(|at| now.since(at) < PHOTO_TIME_MS);
        let waits = asks_photo && (is_posing || now.since(job.since) < HEAD_START_MS);
        !waits && self.site_group.current_leadership().is_self
    }

    /// The code is drawn a moment after the pass. Until then, the badge would get the long one.
    fn awaits_short_code(&self, visit: &Visit) -> bool {
        let is_for_pass = |request: &Request| matches!(request, Request::SignCredential { credential, .. } if Some(credential.as_str()) == visit.credential.as_deref());
        self.site_group.state().read().open_effects().any(|effect| is_for_pass(&effect.request))
    }

    /// Returns the printer, which is then free.
    async fn carry_out(&self, id: InstanceId, visit: Visit, Job { printer, cause, .. }: Job) -> Arc<str> {
        let after = visit.journey.as_ref().and_then(|journey| journey.last_badge_step()).map(|step| (step.kind, step.at));
        if self.commit(&id, VisitAction::StartBadge { printer: printer.clone(), after }).await {
            let result = match cause {
                Cause::Failure(reason) => Err(reason),
                Cause::Request | Cause::NewPass => self.print(&id, &visit, &printer).await,
            };
            let (kind, text) = match result {
                Ok((Printed::Confirmed, remark)) => (StepKind::BadgePrinted, remark),
                Ok((Printed::Sent, remark)) => (StepKind::BadgeSent, remark),
                Err(reason) => (StepKind::BadgeFailed, Some(reason)),
            };
            self.commit(&id, VisitAction::Note { kind, subject: Some(printer.clone()), text: text.map(Into::into) }).await;
        }
        // The job is still due if the group has no leader, or this replica is behind.
        tokio::time::sleep(PAUSE).await;
        printer
    }

    /// Also returns a remark for the desk.
    async fn print(&self, id: &InstanceId, visit: &Visit, name: &str) -> Result<(Printed, Option<&'static str>), &'static str> {
        let printer = self.printers.mesh.state().read().printers_at(&self.site).find(|printer| *printer.name == *name).cloned();
        let printer = printer.ok_or("no-printer")?;
        let code = (self.pass_text)(visit).filter(|_| can_print(&self.register(), visit)).ok_or("no-pass")?;
        let (plain, only_for) = self.printers.badge(visit);
        let checked = blocking::spawn(move || plain.has_printable_name().then(|| (plain.has_blanks(), plain))).await;
        let (has_blanks, plain) = checked.ok().flatten().ok_or("no-font")?;
        let badge = Badge { code, photo: self.photos.read(id, visit).await, ..plain };
        let others = timeout(CODE_WAIT_MAX, Box::pin(self.other_codes(visit))).await;
        let mut labels = vec![badge.clone()];
        for (doors, picture) in others.iter().flatten() {
            labels.push(Badge { doors: format!("{only_for} {doors}"), code_picture: Some(picture.clone()), ..badge.clone() });
        }
        let (end, mut printed) = (Instant::now() + LABELS_TIME_MAX, Printed::Sent);
        for label in labels {
            let result = if Instant::now() < end { self.printers.print(&printer, label).await } else { Err(PrintError::Busy) };
            printed = result.map_err(|error| {
                tracing::warn!(printer = name, %error, "cannot print a badge");
                error.as_str()
            })?;
        }
        if others.is_ok() { Ok((printed, has_blanks.then_some("blanks"))) } else { Err("no-other-code") }
    }

    /// Waits until each system that makes its own code has delivered it. Returns its doors, and the picture.
    async fn other_codes(&self, visit: &Visit) -> Vec<(String, Vec<u8>)> {
        let (groups, now) = (Groups { site: self.site_group.clone(), mesh: self.printers.mesh.clone() }, self.site_group.time_of_day().now);
        let wanted = pass_view(&groups.mesh.state().read(), visit, now).map(|pass| pass.other_code).unwrap_or_default();
        loop {
            let codes = system_codes(&SystemCodes::default(), &self.connections, &groups, visit).await;
            let found: Vec<(Vec<String>, Vec<u8>)> =
                codes.into_iter().filter_map(|code| Some((code.opens, BASE64_STANDARD.decode(code.png?).ok()?))).collect();
            if wanted.iter().all(|door| found.iter().any(|(doors, _)| doors.contains(door))) {
                return found.into_iter().map(|(doors, picture)| (doors.join(", "), picture)).collect();
            }
            tokio::time::sleep(CODE_PAUSE).await;
        }
    }

    /// Whether this proposal has certainly changed the visit.
    async fn commit(&self, id: &InstanceId, action: VisitAction) -> bool {
        let command = VisitCommand::Act { visits: vec![id.clone()], action, by: Actor::system() };
        self.site_group.propose(Command::Visit(Box::new(command))).await.is_ok_and(|receipt| receipt.reply == Ok(Accepted::Applied))
    }

    fn register(&self) -> Register {
        Register::new(self.printers.mesh.clone(), vec![self.site_group.clone()], &self.site)
    }
}

/// `automatic`: the printer that prints for each new pass.
fn due(journey: &Journey, automatic: Option<&Arc<str>>, now: Timestamp) -> Option<Job> {
    let Some(last) = journey.last_badge_step() else {
        let pass = journey.steps.iter().find(|step| step.kind == StepKind::PassIssued && step.subject.as_deref() != Some("car-park"))?;
        let printer = automatic.filter(|_| now.since(pass.at) <= START_TIME_MAX_MS)?;
        return Some(Job { since: pass.at, printer: printer.clone(), cause: Cause::NewPass });
    };
    let cause = match (last.kind, now.since(last.at)) {
        (StepKind::BadgeRequested, ..=START_TIME_MAX_MS) => Cause::Request,
        (StepKind::BadgeRequested, _) => Cause::Failure("too-late"),
        (StepKind::BadgeStarted, RESULT_TIME_MAX_MS..) => Cause::Failure(PrintError::Interrupted.as_str()),
        _ => return None,
    };
    Some(Job { since: last.at, printer: last.subject.clone()?, cause })
}

#[cfg(test)]
mod tests {
    use super::*;
    use StepKind::{BadgeFailed, BadgeRequested, BadgeSent, BadgeStarted, PassIssued};
    use spalla_engine::state::journey::Step;

    #[test]
    fn a_badge_is_printed_once_and_never_late() {
        for (steps, seconds, expected) in [
            (&[PassIssued][..], 1, Some(Cause::NewPass)),
            (&[PassIssued], 301, None),
            (&[PassIssued, BadgeStarted], 100, None),
            (&[PassIssued, BadgeStarted], 121, Some(Cause::Failure("interrupted"))),
            (&[PassIssued, BadgeStarted, BadgeFailed], 1, None),
            (&[PassIssued, BadgeStarted, BadgeSent, PassIssued], 1, None),
            (&[PassIssued, BadgeStarted, BadgeSent, BadgeRequested], 1, Some(Cause::Request)),
            (&[PassIssued, BadgeRequested], 301, Some(Cause::Failure("too-late"))),
        ] {
            let step = |kind: &StepKind| Step::new(*kind, Timestamp(0), Actor::system()).about("desk");
            let journey = Journey { steps: steps.iter().map(step).collect(), ..Journey::default() };
            assert_eq!(
                due(&journey, Some(&"desk".into()), Timestamp(seconds * 1000)).map(|job| job.cause),
                expected,
                "{steps:?} {seconds}"
            );
        }
    }
}
