//! Connections to other systems. Their alarms have work items and events of their own, so none of these kinds is serious.

use crate::api::problems::source::{Find, Source, Survey};
use spalla_shared::event::OwnEvent;
use spalla_shared::health::{Problem, ProblemKind};
use spalla_shared::verb::Verb;

const PAGE: &str = "/connections/{subject}";
const FAILING: ProblemKind = ProblemKind::warning("connection-failing", Verb::Connections, PAGE);
const UNCONFIRMED: ProblemKind = ProblemKind::warning("removals-unconfirmed", Verb::Connections, PAGE);
const SECRET: ProblemKind = ProblemKind::notice("secret-expiring", Verb::Connections, PAGE);

pub const SOURCE: Source = Source { kinds: &[FAILING, UNCONFIRMED, SECRET], find: Find::InMesh(find) };

fn find(survey: &Survey) -> Vec<Problem> {
    let mut problems = Vec::new();
    for row in &survey.connections {
        let expiring = row.alarms.iter().filter(|alarm| alarm.kind == OwnEvent::ConnectionSecretExpiring.name()).count();
        let is_failing = row.problem.is_some() || row.alarms.len() > expiring || row.feeds.iter().any(|feed| feed.problem.is_some());
        let checks = [(FAILING, is_failing), (UNCONFIRMED, row.feeds.iter().any(|feed| feed.needs_confirmation)), (SECRET, expiring > 0)];
        let title = if row.title.is_empty() { &row.name } else { &row.title };
        let kinds = checks.into_iter().filter(|(_, is_wrong)| *is_wrong);
        problems.extend(kinds.map(|(kind, _)| kind.of_mesh().about(&row.name).with("connection", title)));
    }
    problems
}
