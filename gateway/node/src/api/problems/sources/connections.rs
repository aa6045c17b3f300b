//! Connections to other systems. None of these kinds is serious, because programs rely on the work items and events that they had before
//! there was a list. Those are the alarms of connections, which [`alarm_commands`] raises and ends by the list.

use crate::api::problems::source::{Find, Source, Survey};
use spalla_engine::state::connection_alarm::{Cause, ConnectionAlarm};
use spalla_engine::state::feed::FeedState;
use spalla_engine::{Command, State};
use spalla_shared::connector::Connection;
use spalla_shared::health::{Problem, ProblemKind};
use spalla_shared::time::{DAY_MS, Timestamp, parse_duration_ms};
use spalla_shared::verb::Verb;
use std::collections::BTreeSet;
use std::sync::Arc;

const PAGE: &str = "/connections/{subject}";
const FAILING: ProblemKind = ProblemKind::warning("connection-failing", Verb::Connections, PAGE);
const REFUSED: ProblemKind = ProblemKind::warning("login-refused", Verb::Connections, PAGE);
const STOPPED: ProblemKind = ProblemKind::warning("feed-stopped", Verb::Connections, PAGE);
const UNCONFIRMED: ProblemKind = ProblemKind::warning("removals-unconfirmed", Verb::Connections, PAGE);
const SECRET: ProblemKind = ProblemKind::notice("secret-expiring", Verb::Connections, PAGE);
/// Days before the end of a secret.
const WARNINGS: [u32; 3] = [0, 7, 30];
/// A feed may be overdue by two of its intervals, within these bounds.
const OVERDUE_MIN_MS: u64 = 10 * 60_000;
const OVERDUE_MAX_MS: u64 = 2 * 3_600_000;

pub const SOURCE: Source = Source { kinds: &[FAILING, REFUSED, STOPPED, UNCONFIRMED, SECRET], find: Find::InMesh(find) };

fn find(survey: &Survey) -> Vec<Problem> {
    let now = survey.app.group.now();
    let mesh = survey.app.group.state().read();
    let mut problems = Vec::new();
    for row in &survey.connections {
        let Some(connection) = mesh.connection(&row.name) else { continue };
        let found = find_lasting(&mesh, connection, survey.refused_logins.get(&connection.name).copied(), now);
        let is_explained = found.iter().any(|problem| [REFUSED.code, STOPPED.code].contains(&problem.kind.as_str()));
        if !is_explained && (row.problem.is_some() || row.feeds.iter().any(|feed| feed.problem.is_some())) {
            problems.push(describe(FAILING, connection));
        }
        problems.extend(found);
    }
    problems
}

/// What does not pass by itself. `is_refused`: `None` after a restart, when no gateway knows until the next request.
fn find_lasting(mesh: &State, connection: &Connection, is_refused: Option<bool>, now: Timestamp) -> Vec<Problem> {
    let mut problems = Vec::new();
    let was_refused =
        || mesh.open_connection_alarms().any(|alarm| alarm.connection == connection.name && alarm.cause == Cause::LoginRefused);
    if is_refused.unwrap_or_else(was_refused) {
        problems.push(describe(REFUSED, connection));
    }
    for name in &connection.feeds {
        let Some(feed) = mesh.feed_progress(&connection.name, name) else { continue };
        let of_feed = |kind| Problem { subject: format!("{}/{name}", connection.name), ..describe(kind, connection) }.with("feed", name);
        let declared = mesh.connector(&connection.connector).and_then(|connector| connector.feeds.get(name));
        if declared.and_then(|declared| parse_duration_ms(&declared.every)).is_some_and(|every_ms| has_stopped(feed, every_ms, now)) {
            problems.push(of_feed(STOPPED));
        }
        if feed.needs_confirmation || feed.losses.values().flatten().any(|pending| pending.is_held) {
            problems.push(of_feed(UNCONFIRMED));
        }
    }
    if let Some((day, end)) = connection.secret_expires.as_ref().zip(connection.secret_expires_at())
        && let Some(days) = WARNINGS.into_iter().find(|days| mesh.time_of_day_at(now).plus(u64::from(*days) * DAY_MS) >= end)
    {
        problems.push(describe(SECRET, connection).with("day", day).with("within_days", days));
    }
    problems
}

fn describe(kind: ProblemKind, connection: &Connection) -> Problem {
    let title = if connection.title.is_empty() { &connection.name } else { &connection.title };
    kind.of_mesh().about(&connection.name).with("connection", title)
}

/// A feed that is only due, after the mesh was down, has not stopped.
fn has_stopped(feed: &FeedState, every_ms: u64, now: Timestamp) -> bool {
    let patience_ms = every_ms.saturating_mul(2).clamp(OVERDUE_MIN_MS, OVERDUE_MAX_MS);
    match &feed.problem {
        Some((since, _)) => now.since(*since) >= patience_ms,
        None => feed.is_running && now.since(feed.started_at) >= OVERDUE_MAX_MS,
    }
}

/// What makes the alarms in the log agree with `problems`, which is the whole list.
pub fn alarm_commands(mesh: &State, problems: &[Problem]) -> Vec<Command> {
    let raised: BTreeSet<ConnectionAlarm> = mesh.open_connection_alarms().cloned().collect();
    let due: BTreeSet<ConnectionAlarm> = problems.iter().filter_map(alarm_of).collect();
    let command = |is_raised| move |alarm: &ConnectionAlarm| Command::ConnectionAlarm { alarm: alarm.clone(), is_raised };
    raised.difference(&due).map(command(false)).chain(due.difference(&raised).map(command(true))).collect()
}

fn alarm_of(problem: &Problem) -> Option<ConnectionAlarm> {
    let value = |name: &str| problem.values.get(name).map(|text| Arc::<str>::from(text.as_str()));
    let cause = match problem.kind.as_str() {
        kind if kind == REFUSED.code => Cause::LoginRefused,
        kind if kind == STOPPED.code => Cause::FeedStopped { feed: value("feed")? },
        kind if kind == UNCONFIRMED.code => Cause::ConfirmationNeeded { feed: value("feed")? },
        kind if kind == SECRET.code => Cause::SecretExpiring { day: value("day")?, within_days: value("within_days")?.parse().ok()? },
        _ => return None,
    };
    Some(ConnectionAlarm { connection: value("subject")?, cause })
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_shared::id::{GroupId, WorkItemId};
    use spalla_shared::resource::{Resource, read};

    const HRMS: &str = "
{ kind: connector, name: hr, version: 1, base: 'https://hr', feeds: { f: { every: PT15M, request: {}, records: '.[]', map: ., emit: x } } }
---
{ kind: connection, name: hrms, title: Personnel, connector: hr, feeds: [ f ], secret_expires: '1970-03-02' }";

    #[test]
    fn each_alarm_is_raised_once_and_ends_with_its_cause() {
        let mut state = State::new(GroupId::mesh());
        let resources = read(HRMS).unwrap();
        let [Resource::Connector(connector), Resource::Connection(connection)] = &*resources else { panic!("{resources:?}") };
        state.connectors.entry("hr".into()).or_default().insert(1, Arc::new(connector.clone()));
        state.connections.insert("hrms".into(), Arc::new(connection.clone()));
        state.feeds.entry("hrms/f".into()).or_default().problem = Some((Timestamp(0), "no route".into()));
        let at = |state: &mut State, minutes: i64, is_refused: Option<bool>| {
            let mut problems: Vec<Problem> = Vec::new();
            for connection in state.all_connections() {
                problems.extend(find_lasting(state, connection, is_refused, Timestamp(minutes * 60_000)));
            }
            let mut texts = Vec::new();
            for command in alarm_commands(state, &problems) {
                let Command::ConnectionAlarm { alarm, is_raised } = command else { panic!("{command:?}") };
                texts.push(format!("{}{}", if is_raised { '+' } else { '-' }, alarm.cause.kind()));
                state.connection_alarms.retain(|(known, _)| *known != alarm);
                state.connection_alarms.extend(is_raised.then(|| (alarm, WorkItemId::new("task"))));
            }
            texts.join(" ")
        };
        assert_eq!(at(&mut state, 29, Some(true)), "+connection.login-refused");
        assert_eq!(at(&mut state, 30, None), "+feed.stopped");
        let text = spalla_engine::mesh::connection_alarms::text(&state, &state.connection_alarms[1].0);
        assert!(text.starts_with("Connection “Personnel” can no longer read “f”"), "{text}");
        assert_eq!(at(&mut state, 31, None), "");
        state.feeds.insert("hrms/f".into(), FeedState::default());
        assert_eq!(at(&mut state, 32, Some(false)), "-connection.login-refused -feed.stopped");
        for (needs_confirmation, expected) in [(true, "+feed.confirmation-needed"), (false, "-feed.confirmation-needed")] {
            state.feeds.insert("hrms/f".into(), FeedState { needs_confirmation, ..FeedState::default() });
            assert_eq!(at(&mut state, 33, None), expected);
        }
        let days: Vec<i64> = (1..90).filter(|day| at(&mut state, day * 24 * 60, None).ends_with("+connection.secret-expiring")).collect();
        assert_eq!(days, [30, 53, 60]);
        state.connections.remove("hrms");
        assert_eq!(at(&mut state, 0, None), "-connection.secret-expiring");
    }
}
