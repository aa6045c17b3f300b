//! Tests a connection for a person, at each gateway that may have to use it.

use super::{Connections, controllers, refusal};
use futures::FutureExt;
use spalla_api::stored_sentences::{CheckFailure, read_check_failure};
use spalla_api::systems::connections::{ConnectionCheck, UntrustedCertificate};
use spalla_broker::blocking;
use spalla_broker::clock::wall_now;
use spalla_consensus::GroupRef;
use spalla_shared::connector::{CompiledConnector, Connection, Failure, FeedFailure, PageContext, SEND};
use spalla_shared::id::{NodeId, SiteId};
use spalla_systems::http::ServerCertificate;
use spalla_systems::ldap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Time for the check of one gateway.
pub const CHECK_TIMEOUT: Duration = Duration::from_secs(20);
/// Of that, for the first page of one feed.
const FEED_TIMEOUT: Duration = Duration::from_secs(5);
/// How long the first gateway tries alone. If all sent a wrong password, one test would lock the account.
const HEAD_START: Duration = Duration::from_secs(3);
/// A certificate ends a check at once. After a longer one, it is not worth the wait.
const HANDSHAKE_TIME_MAX: Duration = Duration::from_secs(10);

impl Connections {
    /// `own`: this gateway. `sites`: `reachable_from` of the connection.
    pub async fn check(&self, group: &GroupRef, name: &str, own: NodeId, sites: &[Arc<str>]) -> Vec<ConnectionCheck> {
        let mut gateways = vec![(own, self.site.clone())];
        gateways.extend(self.remote.gateways());
        gateways.retain(|(_, site)| sites.is_empty() || sites.iter().any(|one| **one == *site.as_str()));
        let Some((first, others)) = gateways.split_first() else { return Vec::new() };
        let first = self.check_at(group, name, own, first).boxed().shared();
        let early = tokio::time::timeout(HEAD_START, first.clone()).await.ok();
        let (first, mut all) =
            match early.filter(|check| check.problem.as_deref().map(read_check_failure) == Some(CheckFailure::LoginRefused)) {
                Some(first) => {
                    let problem = Some(format!("not tried, because the system has refused the login of gateway {}", first.node));
                    let untried = |(node, site): &(NodeId, SiteId)| ConnectionCheck {
                        node: *node,
                        site: site.clone(),
                        problem: problem.clone(),
                        ..first.clone()
                    };
                    (first.clone(), others.iter().map(untried).collect())
                }
                None => {
                    let others: Vec<_> = others.iter().map(|gateway| self.check_at(group, name, own, gateway)).collect();
                    tokio::join!(first, futures::future::join_all(others))
                }
            };
        all.push(first);
        all.sort_by_key(|check| check.node);
        all
    }

    async fn check_at(&self, group: &GroupRef, name: &str, own: NodeId, (node, site): &(NodeId, SiteId)) -> ConnectionCheck {
        let (node, started) = (*node, Instant::now());
        let result = if node == own {
            self.check_from_here(group, name, started + CHECK_TIMEOUT).await
        } else {
            self.remote.check(node, name).await
        };
        let certificate = match &result {
            Ok(()) => None,
            Err(problem) if read_check_failure(problem) != CheckFailure::UntrustedCertificate || started.elapsed() > HANDSHAKE_TIME_MAX => {
                None
            }
            Err(_) if node == own => self.untrusted_certificate(group, name).await,
            Err(_) => self.remote.untrusted_certificate(node, name).await,
        };
        let certificate = certificate.map(|ServerCertificate { sha256, subject }| UntrustedCertificate { sha256, subject });
        ConnectionCheck { node, site: site.clone(), ok: result.is_ok(), problem: result.err(), certificate }
    }

    /// Whether this gateway can use the connection: its secrets exist, and the system answers the check of the connector.
    pub async fn check_from_here(&self, group: &GroupRef, name: &str, until: Instant) -> Result<(), String> {
        let found = self.find(&group.state().read(), name, None);
        let (connection, connector) = found.map_err(|problem| problem.detail.as_deref().unwrap_or(&problem.title).to_owned())?;
        self.resume(name);
        let parameters = connection.parameters(&connector.connector);
        let Some(request) = connector.check_request(&parameters) else {
            return Err(format!("connector `{}` has no `check`; add one to test the connection", connector.connector.name));
        };
        let request = request?;
        let exchange = if controllers::calls_in(&request) {
            self.expect_calls(&group.state().read());
            self.send_where_called(&connection, &connector, &request, until).await
        } else {
            self.send_from_here(&connection, &connector, &request, &[], until).await
        };
        let mut result = exchange.map_err(|error| error.problem().detail.as_deref().unwrap_or_default().to_owned()).and_then(|exchange| {
            let message = connector.common_error(&exchange.answer, &parameters).and_then(|rule| rule.message.as_deref());
            let reason = message.unwrap_or(&exchange.excerpt);
            match exchange.answer.status {
                _ if connector.has_passed(&exchange.answer, &parameters) == Ok(true) => Ok(()),
                200..300 => Err(format!("the system responded, but reports a problem: {reason}")),
                status @ (401 | 403) if reason.is_empty() || reason.starts_with('<') => Err(refusal(status)),
                status @ (401 | 403) => Err(format!("{} ({reason})", refusal(status))),
                status => Err(format!("the system responded with status {status}: {reason}")),
            }
        });
        for feed in &connection.feeds {
            if result.is_ok()
                && let Some(problem) = self.refusal_of_feed(&connection, &connector, feed, until).await
            {
                result = Err(format!("the login works, but the feed `{feed}` cannot be read: {problem}"));
            }
        }
        self.note(&connection, result.as_ref().err().map(|problem| problem.as_str().into()));
        // A rare call would stay a problem for months. Only a message shows that messages are accepted again.
        for operation in connector.operations.keys().filter(|operation| result.is_ok() && ***operation != *SEND) {
            self.note_result(&connection, operation, None);
        }
        result
    }

    /// A feed can need more permissions than the check. A system that is only slow, or limits its rate, has not refused it.
    pub(in crate::effects) async fn refusal_of_feed(
        &self,
        connection: &Connection,
        connector: &CompiledConnector,
        name: &str,
        until: Instant,
    ) -> Option<String> {
        let feed = connector.feeds.get(name)?.clone();
        let parameters = connection.parameters(&connector.connector);
        let context = PageContext { parameters, now: wall_now(), zone: "UTC".into(), ..PageContext::default() };
        let request = match connector.page_request(&feed, &context) {
            // A directory would keep the search open for its next page.
            Ok(request) if ldap::is_directory(&request.base) => return None,
            Ok(request) => request,
            Err(problem) => return Some(problem),
        };
        let until = until.min(Instant::now() + FEED_TIMEOUT);
        let exchange = match self.send_from_here(connection, connector, &request, &[], until).await {
            Ok(exchange) => exchange,
            Err(_) if Instant::now() + FEED_TIMEOUT / 10 >= until => return None,
            Err(error) => return Some(error.problem().detail.as_deref().unwrap_or_default().to_owned()),
        };
        let status = exchange.answer.status;
        let FeedFailure { failure, message } = blocking::spawn(move || feed.read(&exchange.answer, &context)).await.ok()?.err()?;
        match failure {
            Failure::Unreadable(problem) => Some(problem),
            Failure::Means(_) if !matches!(status, 401 | 500..) => None,
            _ if status == 429 => None,
            _ => {
                Some(message.map_or_else(
                    || format!("the system responded with status {status}: {}", exchange.excerpt),
                    |message| message.to_string(),
                ))
            }
        }
    }

    pub(super) async fn untrusted_certificate(&self, group: &GroupRef, name: &str) -> Option<ServerCertificate> {
        let (connection, connector) = self.find(&group.state().read(), name, None).ok()?;
        self.http.untrusted_certificate(&self.system(&connection, &connector, "")).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_problem_of_an_untrusted_certificate_is_recognised() {
        assert_eq!(read_check_failure(spalla_systems::http::NOT_TRUSTED), CheckFailure::UntrustedCertificate);
    }
}
