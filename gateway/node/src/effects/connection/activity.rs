//! What gateways have seen of a system. A response alone does not show that a connection works, so each use also reports its result.

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use spalla_shared::connector::Connection;
use spalla_shared::time::Timestamp;
use std::collections::BTreeMap;
use std::sync::Arc;
use tokio::time::Instant;

/// Since the start of the gateway.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Activity {
    pub requests: u64,
    pub last_response_at: Option<Timestamp>,
    /// The last request without a response, with a server error or with a refused login, unless a later one went well.
    problem: Option<(Timestamp, Arc<str>)>,
    /// When the system last judged the login, and whether it refused it.
    #[serde(default)]
    pub login: Option<(Timestamp, bool)>,
    /// By operation or stream: when it last ended, and why it failed.
    #[serde(default)]
    results: BTreeMap<String, (Timestamp, Option<Arc<str>>)>,
    /// A hash of the connector and the parameters that were used.
    #[serde(default)]
    target: Option<String>,
    /// The first response after a problem.
    #[serde(skip)]
    pub(super) recovered_at: Option<Timestamp>,
    /// The system asked for a pause.
    #[serde(skip)]
    pub(super) paused_until: Option<Instant>,
}

impl Activity {
    /// False once the connection has another address or account.
    pub fn is_about(&self, connection: &Connection) -> bool {
        self.target.as_ref().is_none_or(|target| *target == target_of(connection))
    }

    /// That of the last request, or else the newest of a use that has not succeeded since.
    pub fn problem(&self) -> Option<(Timestamp, Arc<str>)> {
        self.problem.clone().or_else(|| self.results.values().filter_map(|(at, problem)| Some((*at, problem.clone()?))).max())
    }

    pub(super) fn note_request(&mut self, connection: &Connection, now: Timestamp, problem: Option<Arc<str>>) {
        self.turn_to(connection);
        self.requests += 1;
        if problem.is_none() {
            self.last_response_at = Some(now);
            self.recovered_at = self.problem.as_ref().map(|_| now).or(self.recovered_at);
        }
        self.problem = problem.map(|problem| (now, problem));
    }

    pub(super) fn note_result(&mut self, connection: &Connection, usage: &str, now: Timestamp, problem: Option<Arc<str>>) {
        if self.is_about(connection) {
            self.results.insert(usage.to_owned(), (now, problem));
        }
    }

    /// Keeps the newer of each fact.
    pub(super) fn merge(&mut self, mut other: Self) {
        if other.last_at() > self.last_at() {
            std::mem::swap(self, &mut other);
        }
        self.login = self.login.max(other.login);
        if self.target == other.target {
            for (usage, result) in other.results {
                let known = self.results.entry(usage).or_default();
                *known = result.max(known.clone());
            }
        }
    }

    fn turn_to(&mut self, connection: &Connection) {
        let target = Some(target_of(connection));
        if self.target != target {
            (self.target, self.last_response_at, self.results) = (target, None, BTreeMap::new());
        }
    }

    fn last_at(&self) -> Option<Timestamp> {
        self.last_response_at.max(self.problem.as_ref().map(|(at, _)| *at))
    }
}

fn target_of(connection: &Connection) -> String {
    let parts = std::iter::once(&connection.connector).chain(connection.parameters.values());
    hex::encode(&parts.fold(Sha256::new(), |hash, part| hash.chain_update(part.as_bytes()).chain_update([0u8])).finalize()[..8])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_lasts_until_the_same_use_succeeds_at_any_gateway_or_the_address_changes() {
        let at = |url: &str| -> Connection {
            serde_json::from_value(serde_json::json!({ "name": "sms", "connector": "twilio", "parameters": { "url": url } })).unwrap()
        };
        for (url, usage, is_problem) in [("old", "read", true), ("old", "send", false), ("new", "read", false)] {
            let (mut first, mut second) = (Activity::default(), Activity::default());
            first.note_request(&at("old"), Timestamp(1), None);
            first.note_result(&at("old"), "send", Timestamp(1), Some("refused".into()));
            assert_eq!(first.is_about(&at(url)), url == "old");
            second.note_request(&at(url), Timestamp(2), None);
            second.note_result(&at(url), usage, Timestamp(2), None);
            first.merge(second);
            assert_eq!(first.problem().is_some(), is_problem, "{url} {usage}");
        }
    }
}
