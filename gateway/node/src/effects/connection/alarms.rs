//! Raises and ends the alarms of connections: one task at the leader of the mesh group compares what is wrong with what the log knows.

use super::Connections;
use spalla_consensus::GroupRef;
use spalla_engine::state::connection_alarm::{Cause, ConnectionAlarm};
use spalla_engine::state::feed::FeedState;
use spalla_engine::{Command, State};
use spalla_shared::connector::Connection;
use spalla_shared::time::{Timestamp, parse_duration_ms};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

const CHECK_INTERVAL: Duration = Duration::from_secs(2);
/// The other gateways are asked at every so many checks.
const CHECKS_PER_SURVEY: u64 = 10;
/// Days before the end of a secret.
const WARNINGS: [u32; 3] = [0, 7, 30];
const DAY_MS: u64 = 24 * 3_600_000;
/// A feed may be overdue by two of its intervals, within these bounds.
const OVERDUE_MIN_MS: u64 = 10 * 60_000;
const OVERDUE_MAX_MS: u64 = 2 * 3_600_000;

/// By connection: the newest that any gateway knows; see [`super::Activity::login`].
type Logins = BTreeMap<Arc<str>, Option<(Timestamp, bool)>>;

/// Runs until dropped.
pub async fn watch_connections(group: GroupRef, connections: Connections) {
    let mut logins = Logins::new();
    for check in 0..u64::MAX {
        tokio::time::sleep(CHECK_INTERVAL).await;
        let has_work = |state: &State| state.all_connections().next().is_some() || state.open_connection_alarms().next().is_some();
        let is_leader = group.leadership().borrow().is_self;
        if !is_leader || !has_work(&group.state().read()) {
            logins.clear();
            continue;
        }
        let is_survey = check.is_multiple_of(CHECKS_PER_SURVEY);
        for (name, activity) in if is_survey { connections.activity().await } else { connections.own_activity() } {
            let known = logins.entry(name).or_default();
            *known = activity.login.max(*known);
        }
        let now = group.now();
        let commands = changes(&group.state().read(), &logins, now);
        for command in commands {
            // The next check tries again.
            if group.propose(command).await.is_err() {
                break;
            }
        }
    }
}

fn changes(state: &State, logins: &Logins, now: Timestamp) -> Vec<Command> {
    let raised: BTreeSet<ConnectionAlarm> = state.open_connection_alarms().cloned().collect();
    let mut due = BTreeSet::new();
    for connection in state.all_connections() {
        let name = &connection.name;
        let alarm = |cause| ConnectionAlarm { connection: name.clone(), cause };
        // After a restart, no gateway knows until the next request.
        let is_refused =
            logins.get(name).copied().flatten().map_or_else(|| raised.contains(&alarm(Cause::LoginRefused)), |(_, is_refused)| is_refused);
        let stopped = connection.feeds.iter().filter_map(|feed| {
            let every_ms = parse_duration_ms(&state.connector(&connection.connector)?.feeds.get(feed)?.every)?;
            has_stopped(state.feed_progress(name, feed)?, every_ms, now).then(|| Cause::FeedStopped { feed: feed.clone() })
        });
        let waits = |feed: &FeedState| feed.needs_confirmation || feed.losses.values().flatten().any(|pending| pending.is_held);
        let waiting = connection.feeds.iter().filter(|feed| state.feed_progress(name, feed).is_some_and(waits));
        due.extend(waiting.map(|feed| alarm(Cause::ConfirmationNeeded { feed: feed.clone() })));
        due.extend(stopped.chain(is_refused.then_some(Cause::LoginRefused)).chain(expiry(connection, now)).map(alarm));
    }
    let command = |is_raised| move |alarm: &ConnectionAlarm| Command::ConnectionAlarm { alarm: alarm.clone(), is_raised };
    raised.difference(&due).map(command(false)).chain(due.difference(&raised).map(command(true))).collect()
}

/// A feed that is only due, after the mesh was down, has not stopped.
fn has_stopped(feed: &FeedState, every_ms: u64, now: Timestamp) -> bool {
    let patience_ms = every_ms.saturating_mul(2).clamp(OVERDUE_MIN_MS, OVERDUE_MAX_MS);
    match &feed.problem {
        Some((since, _)) => now.since(*since) >= patience_ms,
        None => feed.is_running && now.since(feed.started_at) >= OVERDUE_MAX_MS,
    }
}

fn expiry(connection: &Connection, now: Timestamp) -> Option<Cause> {
    let end = connection.secret_expires_at()?;
    let within_days = WARNINGS.into_iter().find(|days| now.plus(u64::from(*days) * DAY_MS) >= end)?;
    Some(Cause::SecretExpiring { day: connection.secret_expires.clone()?, within_days })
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
            let logins = [("hrms".into(), is_refused.map(|is_refused| (Timestamp(0), is_refused)))].into();
            let mut texts = Vec::new();
            for command in changes(state, &logins, Timestamp(minutes * 60_000)) {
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
