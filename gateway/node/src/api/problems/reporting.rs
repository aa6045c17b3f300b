//! Brings serious problems to people who are not looking at a page, by the first way that has not failed.
//!
//! | this gateway | reports | as |
//! |---|---|---|
//! | leads the mesh group | all problems | work items of the mesh group |
//! | knows no leader of the mesh, and leads its building | those of its building | work items of the building's group |
//! | knows no leader of either, or the log refuses | the same | mails without a work item |

use super::sources::connections;
use crate::api::App;
use crate::effects::work_announcer::{News, WorkAnnouncer};
use spalla_consensus::GroupRef;
use spalla_engine::Command;
use spalla_shared::health::{Problem, Severity};
use spalla_shared::id::GroupId;
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

/// Problems that one round raises. The others wait for the next one.
const RAISED_PER_ROUND_MAX: usize = 10;

pub struct Reporter {
    mail: WorkAnnouncer,
    patience: Patience,
    /// The problems that were mailed without a work item, by key.
    mailed: BTreeMap<String, Problem>,
}

/// Since when this gateway has seen each serious problem, by key. No wall clock counts here: a wrong one is a problem too.
#[derive(Default)]
struct Patience(BTreeMap<String, Instant>);

impl Patience {
    /// The serious problems that have lasted long enough. One that was gone in between starts anew.
    fn select_due<'a>(&mut self, problems: &'a [Problem], now: Instant) -> Vec<&'a Problem> {
        let known = std::mem::take(&mut self.0);
        let mut due = Vec::new();
        for problem in problems.iter().filter(|problem| problem.severity == Severity::Serious) {
            let key = problem.key();
            let since = known.get(&key).copied().unwrap_or(now);
            self.0.insert(key, since);
            if now.duration_since(since) >= Duration::from_secs(problem.patience_s.into()) {
                due.push(problem);
            }
        }
        due
    }

    fn start_anew(&mut self, problem: &Problem) {
        self.0.remove(&problem.key());
    }
}

impl Reporter {
    pub fn new(mail: WorkAnnouncer) -> Self {
        Self { mail, patience: Patience::default(), mailed: BTreeMap::new() }
    }

    /// `problems`: the whole current list.
    pub async fn report(&mut self, app: &App, problems: &[Problem]) {
        let listed: BTreeSet<String> = problems.iter().map(Problem::key).collect();
        self.mail_ends(&listed).await;
        let mut due = self.patience.select_due(problems, Instant::now());
        let site_group = app.local_group(&GroupId::of_site(&app.config.site)).ok();
        for group in site_group.iter().chain([&app.group]) {
            let raised: Vec<Problem> = group.state().read().problems_with_work_item().cloned().collect();
            due.retain(|problem| raised.iter().all(|other| other.key() != problem.key()));
            if is_led_here(group) {
                end_missing(group, &raised, &listed).await;
            }
        }
        let log = if is_led_here(&app.group) {
            report_connections(&app.group, problems).await;
            Some(&app.group)
        } else if app.group.freshness().stale {
            due.retain(|problem| problem.site.as_ref() == Some(&app.config.site));
            match site_group.as_ref().filter(|group| !group.freshness().stale) {
                Some(group) if !is_led_here(group) => return,
                with_leader => with_leader,
            }
        } else {
            return;
        };
        self.raise(log, due).await;
    }

    /// Without a work item, only a mail shows that a problem has ended. It also corrects an alarm that left after the cable was back.
    async fn mail_ends(&mut self, listed: &BTreeSet<String>) {
        let (lasting, ended) = std::mem::take(&mut self.mailed).into_iter().partition(|(key, _)| listed.contains(key));
        self.mailed = lasting;
        futures::future::join_all(ended.values().map(|problem| self.mail.mail_problem(News::IsOver(problem)))).await;
    }

    async fn raise(&mut self, mut log: Option<&GroupRef>, mut due: Vec<&Problem>) {
        // Those that were mailed come last, so that they do not use up every round.
        due.sort_by_key(|problem| self.mailed.contains_key(&problem.key()));
        let mut unreported = Vec::new();
        for problem in due.into_iter().take(RAISED_PER_ROUND_MAX) {
            if let Some(group) = log
                && propose(group, problem, true).await
            {
                continue;
            }
            log = None;
            if !self.mailed.contains_key(&problem.key()) {
                unreported.push(problem);
            }
        }
        let results = futures::future::join_all(unreported.iter().map(|problem| self.mail.mail_problem(News::Lasts(problem)))).await;
        for (problem, is_sent) in unreported.into_iter().zip(results) {
            if is_sent {
                self.mailed.insert(problem.key(), problem.clone());
            } else {
                self.patience.start_anew(problem);
            }
        }
    }
}

fn is_led_here(group: &GroupRef) -> bool {
    group.current_leadership().is_self && !group.freshness().stale
}

async fn report_connections(mesh: &GroupRef, problems: &[Problem]) {
    let commands = connections::alarm_commands(&mesh.state().read(), problems);
    for command in commands {
        // The next round tries again.
        if mesh.propose(command).await.is_err() {
            break;
        }
    }
}

async fn end_missing(group: &GroupRef, raised: &[Problem], listed: &BTreeSet<String>) {
    for problem in raised.iter().filter(|problem| !listed.contains(&problem.key())) {
        // The next round tries again.
        if !propose(group, problem, false).await {
            break;
        }
    }
}

/// False without a quorum, and while a gateway runs a release that does not know the command.
async fn propose(group: &GroupRef, problem: &Problem, is_raised: bool) -> bool {
    if !crate::legacy::can_record_problems(&group.state().read()) {
        return false;
    }
    let command = Command::ReportProblem { problem: Box::new(problem.clone()), is_raised };
    group.propose(command).await.is_ok_and(|receipt| receipt.reply.is_ok())
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_shared::health::ProblemKind;
    use spalla_shared::verb::Verb;

    #[test]
    fn only_a_serious_problem_that_has_lasted_without_a_break_is_due() {
        let both = [ProblemKind::serious("a", Verb::Mesh, "/", 30).of_mesh(), ProblemKind::warning("b", Verb::Mesh, "/").of_mesh()];
        let start = Instant::now();
        let mut patience = Patience::default();
        let rounds = [(0, &both[..]), (29, &both[..]), (30, &both[..]), (35, &both[1..]), (40, &both[..]), (70, &both[..])];
        let due = rounds.map(|(second, found)| patience.select_due(found, start + Duration::from_secs(second)).len());
        assert_eq!(due, [0, 0, 1, 0, 0, 1]);
    }
}
