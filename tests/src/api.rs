//! The API of one gateway or control plane: the typed client, with the retries that tests need.
//!
//! Tests that must notice a changed wire format use the methods in [`crate::wire`] instead, with a path and raw JSON.

use crate::wait::until;
use serde_json::Value;
use spalla_api::access::credentials::ReadCredentialToken;
use spalla_api::content::Yaml;
use spalla_api::flows::GroupQuery;
use spalla_api::flows::instance_start::{NewInstance, StartInstance};
use spalla_api::flows::versions::{FlowQuery, ListFlows};
use spalla_api::mesh::status::ShowMetrics;
use spalla_api::people::login_links::CreateLoginCode;
use spalla_api::people::sessions::{LogIn, LoginRequest};
use spalla_api::resources::apply::{AppliedResources, ApplyQuery, ApplyResources};
use spalla_api::{ApiError, Client, Endpoint, ErrorCode};
use std::sync::Once;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

/// Longer than the 3 s within which the API answers a write, so that only a hanging API runs into it.
const TIMEOUT: Duration = Duration::from_secs(10);

/// Shorter than the 10 s after which a gateway closes an idle connection: a test that blocks meanwhile would not notice it.
const IDLE_MAX: Duration = Duration::from_secs(5);

#[derive(Clone)]
pub struct Api {
    pub base: String,
    pub token: String,
    pub(crate) http: reqwest::Client,
}

impl Api {
    pub fn new(base: impl Into<String>, token: impl Into<String>) -> Self {
        let http = local_http_client().timeout(TIMEOUT).pool_idle_timeout(IDLE_MAX).build().expect("an HTTP client");
        Self { base: base.into(), token: token.into(), http }
    }

    /// The same token at another gateway.
    pub fn at(&self, other: &Self) -> Self {
        Self { base: other.base.clone(), ..self.clone() }
    }

    /// The typed client with this token. All clients of one `Api` share their connections.
    pub fn client(&self) -> Client {
        Client::http(self.http.clone(), &self.base).with_token(Some(self.token.clone()))
    }

    pub async fn call<E: Endpoint>(&self, request: E) -> Result<E::Response, ApiError> {
        self.client().call(request).await
    }

    /// For polling: `None` if the request is refused or has no response. A failure that no code describes, such as a response that cannot
    /// be read, is printed, because the test would otherwise only time out.
    pub async fn try_call<E: Endpoint>(&self, request: E) -> Option<E::Response> {
        let response = self.call(request).await;
        if let Err(ApiError { code: ErrorCode::Failed, message, .. }) = &response {
            eprintln!("{} at {}: {message}", E::DECLARATION.name, self.base);
        }
        response.ok()
    }

    /// Repeats the request until its outcome is known. Only for idempotent requests, such as those with a key. Panics without a response.
    pub async fn call_with_retry<E: Endpoint>(&self, request: impl Fn() -> E) -> Result<E::Response, ApiError> {
        let name = E::DECLARATION.name;
        until(&format!("the outcome of {name} is known"), async || match self.call(request()).await {
            Err(error) if error.code == ErrorCode::NoGateway => panic!("no response to {name}: {error}"),
            Err(error) if is_retryable(error.status.as_u16()) => None,
            outcome => Some(outcome),
        })
        .await
    }

    /// As [`Self::call_with_retry`], for a request that must succeed.
    pub async fn expect<E: Endpoint>(&self, request: impl Fn() -> E) -> E::Response {
        self.call_with_retry(request).await.unwrap_or_else(|error| panic!("{} at {}: {error:?}", E::DECLARATION.name, self.base))
    }

    /// The API in a new session of a declared person, who logs in with a one-time code.
    pub async fn log_in(&self, person: &str) -> Self {
        let code = self.expect(|| CreateLoginCode { person: person.into() }).await.data.code;
        self.start_session(LoginRequest { code: Some(code), ..LoginRequest::default() }).await
    }

    /// The API in the session that this login starts.
    pub async fn start_session(&self, login: LoginRequest) -> Self {
        Self { token: self.expect(|| LogIn { body: login.clone() }).await.data.token, ..self.clone() }
    }

    /// Starts exactly one instance of `flow` and returns its id.
    pub async fn start_flow(&self, flow: &str, input: &Value) -> String {
        static NEXT: AtomicU64 = AtomicU64::new(0);
        let key = format!("start-{}", NEXT.fetch_add(1, Ordering::Relaxed));
        // A flow that was deployed at another gateway is known here a moment later.
        let started = until(&format!("the gateway knows the flow {flow}"), async || {
            let outcome = self.call_with_retry(|| start_instance(flow, input.clone(), Some(key.clone()))).await;
            (!outcome.as_ref().is_err_and(|error| error.status == 404)).then_some(outcome)
        })
        .await;
        started.unwrap_or_else(|error| panic!("cannot start {flow}: {error:?}")).data.instance.expect("an id").to_string()
    }

    /// The text of the QR code of a credential.
    pub async fn credential_token(&self, id: &str) -> String {
        self.expect(|| ReadCredentialToken { id: id.into() }).await.data.token
    }

    /// Declares the resources in `yaml`, which must succeed.
    pub async fn declare(&self, yaml: &str) -> AppliedResources {
        self.expect(|| ApplyResources { query: ApplyQuery::default(), body: Yaml(yaml.into()) }).await.data
    }

    /// A new mesh deploys them once all gateways have agreed on their semantics. From then on, it accepts every kind of resource.
    pub async fn has_default_flows(&self) -> bool {
        let query = FlowQuery { form: Some("open-for-responders".into()), ..FlowQuery::default() };
        self.try_call(ListFlows { query }).await.is_some_and(|flows| flows.total > 0)
    }

    pub async fn wait_for_default_flows(&self) {
        until("the mesh has its default flows", async || self.has_default_flows().await.then_some(())).await;
    }

    /// The value of a metric from `/metrics`; 0 if it is absent.
    pub async fn metric(&self, name: &str) -> u64 {
        self.try_metric(name).await.expect("metrics")
    }

    /// As [`Self::metric`]; `None` if the gateway does not respond.
    pub async fn try_metric(&self, name: &str) -> Option<u64> {
        self.try_metric_as(name).await
    }

    pub async fn try_metric_as<T: std::str::FromStr + Default>(&self, name: &str) -> Option<T> {
        let text = self.try_call(ShowMetrics {}).await?.text().await.ok()?;
        let line = text.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' '));
        Some(line.and_then(|number| number.parse().ok()).unwrap_or_default())
    }
}

/// For plain HTTP on this machine. By default, each new client would read all root certificates of the system.
pub fn local_http_client() -> reqwest::ClientBuilder {
    static PROVIDER: Once = Once::new();
    PROVIDER.call_once(spalla_broker::tls::install_provider);
    reqwest::Client::builder().no_proxy().tls_certs_only([])
}

/// The request that starts `flow` in its default group. With a `key`, a repeated request starts no second instance.
pub fn start_instance(flow: &str, input: Value, key: Option<String>) -> StartInstance {
    StartInstance { query: GroupQuery::default(), body: NewInstance { flow: Some(flow.into()), form: None, input, key } }
}

/// The outcome of the write is unknown, for example because of an election or a slow disk.
pub(crate) fn is_retryable(status: u16) -> bool {
    matches!(status, 503 | 504)
}
