//! Access to other systems through connections: for the calls of flows, for feeds, and for checks by people.
//!
//! ```text
//! call of a flow, feed, check -> Connections::send -> this gateway, or one of `reachable_from` -> HttpClient::exchange
//!                                                                                              -> LdapClient::exchange
//!                                                                                              -> controllers::exchange
//! ```

mod activity;
mod check;
mod controllers;
mod gate;
mod remote;
mod sampling;

pub use activity::Activity;
pub use remote::{ConnectionService, MeshGateways, PREFIX, RemoteGateways, SendRequest};

use crate::mesh::secrets::EnteredSecrets;
use crate::recorder::Recorder;
use gate::Gate;
use parking_lot::Mutex;
use spalla_api::stored_sentences::LOGIN_REFUSED;
use spalla_broker::clock::wall_now;
use spalla_drivers::zkteco::Controllers;
use spalla_engine::State;
use spalla_engine::state::secret::CONNECTION_PREFIX;
use spalla_shared::connector::{CompiledConnector, Connection, Connector, OutgoingRequest};
use spalla_shared::id::SiteId;
use spalla_shared::problem::Problem;
use spalla_shared::time::Timestamp;
use spalla_systems::http::{Exchange, ExchangeError, HttpClient, LoginId, ResponseStream, System};
use spalla_systems::ldap::{self, LdapClient};
use spalla_systems::secrets::SecretFolder;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Compiled connectors that are kept. The oldest is compiled again when it is needed.
const COMPILED_MAX: usize = 256;

/// Cheap to clone.
#[derive(Clone, spalla_shared::SendSync)]
pub struct Connections {
    /// The controllers that may call this gateway.
    pub pushing: Controllers,
    pub recorder: Arc<Recorder>,
    http: HttpClient,
    ldap: LdapClient,
    secrets: SecretFolder,
    entered: Option<EnteredSecrets>,
    site: SiteId,
    remote: Arc<dyn RemoteGateways>,
    shared: Arc<Mutex<Shared>>,
}

#[derive(Default)]
struct Shared {
    compiled: Vec<Arc<CompiledConnector>>,
    /// By name of the connection.
    activity: BTreeMap<Arc<str>, Activity>,
    gates: BTreeMap<Arc<str>, Arc<Gate>>,
    /// Large responses that other gateways fetch in parts, the oldest first.
    parcels: Vec<(u64, bytes::Bytes)>,
}

impl Connections {
    pub fn new(http: HttpClient, secrets: SecretFolder, site: SiteId, remote: Arc<dyn RemoteGateways>) -> Self {
        Self {
            pushing: Controllers::default(),
            recorder: Arc::default(),
            http,
            ldap: LdapClient::default(),
            secrets,
            entered: None,
            site,
            remote,
            shared: Arc::default(),
        }
    }

    /// Also uses the logins that the mesh stores.
    #[must_use]
    pub fn with_entered_secrets(self, entered: EnteredSecrets) -> Self {
        Self { entered: Some(entered), ..self }
    }

    fn paused_until(&self, connection: &str) -> Option<Instant> {
        self.shared.lock().activity.get(connection)?.paused_until.filter(|pause| *pause > Instant::now())
    }

    /// By name of the connection.
    fn own_activity(&self) -> BTreeMap<Arc<str>, Activity> {
        self.shared.lock().activity.clone()
    }

    /// What all gateways that can be reached have seen, the newest for each connection.
    pub async fn activity(&self) -> BTreeMap<Arc<str>, Activity> {
        let mut newest = self.own_activity();
        for (name, other) in self.remote.activity().await.into_iter().flatten() {
            newest.entry(name).or_default().merge(other);
        }
        newest
    }

    /// The connection and its connector. `version`: name and version of the connector of a call that is under way; `None` for the current one.
    pub fn find(
        &self,
        state: &State,
        name: &str,
        version: Option<(&str, u32)>,
    ) -> Result<(Arc<Connection>, Arc<CompiledConnector>), Problem> {
        let missing = |detail: String| Problem::standard("configuration", 404, detail);
        let connection = state.connection(name).cloned().ok_or_else(|| missing(format!("connection `{name}` is not declared")))?;
        let connector = match version {
            Some((name, version)) => state.connector_version(name, version),
            None => state.connector(&connection.connector),
        };
        let connector = connector.ok_or_else(|| missing(format!("connector `{}` is not declared", connection.connector)))?;
        Ok((connection, self.compile(connector)?))
    }

    fn compile(&self, connector: &Arc<Connector>) -> Result<Arc<CompiledConnector>, Problem> {
        let compiled = &mut self.shared.lock().compiled;
        if let Some(known) = compiled.iter().find(|known| *known.connector == **connector) {
            return Ok(known.clone());
        }
        let new = CompiledConnector::new(connector).map_err(|errors| {
            let reason = errors.first().map(ToString::to_string).unwrap_or_default();
            Problem::standard("configuration", 500, format!("this build cannot use connector `{}`: {reason}", connector.name))
        })?;
        if compiled.len() >= COMPILED_MAX {
            compiled.remove(0);
        }
        let new = Arc::new(new);
        compiled.push(new.clone());
        Ok(new)
    }

    /// Sends one request, from a gateway that reaches the system. Waits first if the system has asked for a pause.
    pub async fn send(
        &self,
        connection: &Arc<Connection>,
        connector: &CompiledConnector,
        request: &OutgoingRequest,
        cookies: &[String],
        until: Instant,
    ) -> Result<Exchange, ExchangeError> {
        let exchange = self.send_unpaced(connection, connector, request, cookies, until).await?;
        if matches!(exchange.answer.status, 429 | 503) {
            let paused_until = exchange.retry_after_ms.map(|pause| Instant::now() + Duration::from_millis(pause));
            self.shared.lock().activity.entry(connection.name.clone()).or_default().paused_until = paused_until;
        }
        Ok(exchange)
    }

    /// As [`Self::send`], but a pause that the response asks for is left to the caller: the limit of a feed must not hold back calls.
    pub async fn send_unpaced(
        &self,
        connection: &Arc<Connection>,
        connector: &CompiledConnector,
        request: &OutgoingRequest,
        cookies: &[String],
        until: Instant,
    ) -> Result<Exchange, ExchangeError> {
        self.wait_for_pause(&connection.name, until).await?;
        let until = until.min(Instant::now() + Duration::from_millis(connector.connector.limits.timeout_ms));
        let result = self.send_from_sites(connection, connector, request, cookies, until).await;
        self.note(connection, problem_of(result.as_ref().map(|exchange| exchange.answer.status)));
        result
    }

    /// Starts a request from this gateway whose response arrives over time. `until` ends only the wait for its status.
    pub async fn open_stream(
        &self,
        connection: &Connection,
        connector: &CompiledConnector,
        request: &OutgoingRequest,
        until: Instant,
    ) -> Result<ResponseStream, ExchangeError> {
        self.wait_for_pause(&connection.name, until).await?;
        let system = self.system(connection, connector, &request.base);
        let login = self.enter(&system, until).await?;
        let result = self.http.open_stream(&system, request, until).await;
        let status = result.as_ref().map(|stream| stream.status);
        self.leave(&connection.name, login, status.ok());
        // A long poll without news ends without a response.
        if !matches!(status, Err(ExchangeError::Lost(_))) {
            self.note(connection, problem_of(status));
        }
        result
    }

    /// When the system last began to respond again, or to accept the login again.
    pub fn recovered_at(&self, connection: &str) -> Option<Timestamp> {
        self.shared.lock().activity.get(connection)?.recovered_at
    }

    /// A person asks this gateway to try a refused password once more.
    pub fn resume(&self, connection: &str) {
        self.shared.lock().gates.get(connection).inspect(|gate| gate.resume());
    }

    /// How an operation or a stream has ended. A problem is shown until the same `usage` succeeds, and must quote no response.
    pub fn note_result(&self, connection: &Connection, usage: &str, problem: Option<String>) {
        let mut shared = self.shared.lock();
        shared.activity.entry(connection.name.clone()).or_default().note_result(connection, usage, wall_now(), problem.map(Into::into));
    }

    fn note(&self, connection: &Connection, problem: Option<Arc<str>>) {
        if let Some(problem) = &problem {
            tracing::warn!(connection = %connection.name, %problem, "another system cannot be reached");
        }
        self.shared.lock().activity.entry(connection.name.clone()).or_default().note_request(connection, wall_now(), problem);
    }

    /// Tries the sites that reach the system, in their order, until one can send the request.
    async fn send_from_sites(
        &self,
        connection: &Arc<Connection>,
        connector: &CompiledConnector,
        request: &OutgoingRequest,
        cookies: &[String],
        until: Instant,
    ) -> Result<Exchange, ExchangeError> {
        if controllers::calls_in(request) {
            return self.send_where_called(connection, connector, request, until).await;
        }
        if connection.reachable_from.is_empty() {
            return self.send_from_here(connection, connector, request, cookies, until).await;
        }
        let mut unreachable = None;
        for site in &connection.reachable_from {
            let result = if **site == *self.site.as_str() {
                self.send_from_here(connection, connector, request, cookies, until).await
            } else {
                let connector = &connector.connector;
                let message = SendRequest::new(&connection.name, (&connector.name, connector.version), request, cookies);
                self.remote.send(site, message, until).await
            };
            match result {
                Err(ExchangeError::Unreachable(problem)) => unreachable = Some(problem),
                result => return result,
            }
        }
        let detail = format!("no gateway of the sites in `reachable_from` reaches the system ({})", connection.reachable_from.join(", "));
        Err(ExchangeError::Unreachable(unreachable.unwrap_or_else(|| Problem::standard("communication", 503, detail))))
    }

    /// Finds the gateway that a controller calls, first among those of this building.
    async fn send_where_called(
        &self,
        connection: &Connection,
        connector: &CompiledConnector,
        request: &OutgoingRequest,
        until: Instant,
    ) -> Result<Exchange, ExchangeError> {
        let here = self.send_from_here(connection, connector, request, &[], until).await;
        if !matches!(here, Err(ExchangeError::Unreachable(_))) {
            return here;
        }
        let sites: BTreeSet<(bool, SiteId)> = self.remote.gateways().into_iter().map(|(_, site)| (site != self.site, site)).collect();
        for (_, site) in sites {
            if !connection.reachable_from.is_empty() && !connection.reachable_from.contains(&site.as_str().into()) {
                continue;
            }
            let message = SendRequest::new(&connection.name, (&connector.connector.name, connector.connector.version), request, &[]);
            match self.remote.send(site.as_str(), message, until).await {
                Err(ExchangeError::Unreachable(_)) => {}
                result => return result,
            }
        }
        here
    }

    /// Lets the controllers of these connections call this gateway, and no others.
    pub fn expect_calls(&self, state: &State) {
        self.pushing.declare(state.all_connections().filter_map(|one| one.base(state.connector(&one.connector)?)));
    }

    pub(super) async fn send_from_here(
        &self,
        connection: &Connection,
        connector: &CompiledConnector,
        request: &OutgoingRequest,
        cookies: &[String],
        until: Instant,
    ) -> Result<Exchange, ExchangeError> {
        let system = self.system(connection, connector, &request.base);
        let login = self.enter(&system, until).await?;
        let result = if ldap::is_directory(&request.base) {
            self.ldap.exchange(connection, system.authentication(), request, &self.http, &system.secrets, until).await
        } else if let Some(result) = controllers::exchange(&self.pushing, &self.http, request, until).await {
            result
        } else {
            self.http.exchange(&system, request, cookies, until).await
        };
        self.leave(&connection.name, login, result.as_ref().ok().map(|exchange| exchange.answer.status));
        result
    }

    /// `base`: that of the request.
    fn system<'a>(&self, connection: &'a Connection, connector: &'a CompiledConnector, base: &str) -> System<'a> {
        let file = connection.authentication(&connector.connector).and_then(|authentication| connection.secrets.get(authentication.slot()));
        // A stored login opens only for the address for which it was entered, and requests cannot leave that system.
        let secrets = match self.entered.as_ref().zip(file) {
            Some((entered, file)) => entered.behind(&self.secrets, file, &format!("{CONNECTION_PREFIX}{}", connection.name), base),
            None => self.secrets.clone(),
        };
        System { connection, connector, secrets }
    }

    fn gate(&self, connection: &Arc<str>) -> Arc<Gate> {
        self.shared.lock().gates.entry(connection.clone()).or_default().clone()
    }

    async fn enter(&self, system: &System<'_>, until: Instant) -> Result<LoginId, ExchangeError> {
        let login = system.login_id().await;
        self.gate(&system.connection.name).enter(login, system.connector.connector.limits.per_second, until).await?;
        Ok(login)
    }

    fn leave(&self, connection: &Arc<str>, login: LoginId, status: Option<u16>) {
        if let Some(is_refused) = self.gate(connection).leave(login, status) {
            self.shared.lock().activity.entry(connection.clone()).or_default().login = Some((wall_now(), is_refused));
        }
    }

    async fn wait_for_pause(&self, connection: &str, until: Instant) -> Result<(), ExchangeError> {
        while let Some(pause) = self.paused_until(connection) {
            if pause >= until {
                let detail = format!("`{connection}` has asked for a pause that ends after the deadline of this call");
                return Err(ExchangeError::Unreachable(Problem::standard("communication", 429, detail)));
            }
            tokio::time::sleep_until(pause).await;
        }
        Ok(())
    }
}

fn problem_of(status: Result<u16, &ExchangeError>) -> Option<Arc<str>> {
    match status {
        Ok(401) => Some(refusal(401).into()),
        Ok(status @ 500..) => Some(format!("the system responded with status {status}; check that it is running").into()),
        Ok(_) => None,
        Err(error) => Some(error.problem().detail.clone().unwrap_or_default()),
    }
}

fn refusal(status: u16) -> String {
    format!("{LOGIN_REFUSED} with status {status}; check the secret, or enter the login again at the connection")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_error_is_a_problem_of_the_connection_and_a_refused_request_is_not() {
        for (status, is_problem) in [(200, false), (400, false), (401, true), (404, false), (500, true), (503, true)] {
            assert_eq!(problem_of(Ok(status)).is_some(), is_problem, "{status}");
        }
    }
}
