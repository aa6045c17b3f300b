//! Login with an identity provider: OpenID Connect, authorization code flow with PKCE.
//!
//! ```text
//! browser -> start -> provider, where the person logs in -> browser returns with a code -> finish -> who it is, and their groups
//! ```
//! Only finds out who somebody is; [`Authenticator::log_in_with_provider`](spalla_node::auth::Authenticator::log_in_with_provider) starts the session.
//! Nothing here is needed for a login with a password.

mod claims;
mod id_token;
mod settings;

pub use claims::ProvidedIdentity;
pub use settings::Settings;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use futures::future::BoxFuture;
use openidconnect::core::{CoreAuthenticationFlow, CoreClient, CoreClientAuthMethod, CoreProviderMetadata};
use openidconnect::url::form_urlencoded;
use openidconnect::{
    AsyncHttpClient, ClientId, ClientSecret, CsrfToken, HttpRequest, HttpResponse, IssuerUrl, Nonce, PkceCodeChallenge, RedirectUrl, Scope,
};
use serde_json::Value;
use spalla_shared::text_file::decode_unicode;
use std::sync::Arc;
use std::time::{Duration, Instant, UNIX_EPOCH};

/// How long a provider that does not answer is not asked again. Otherwise the logins would wait for each other.
const FAILURE_TIME_MAX: Duration = Duration::from_secs(5);
/// How long the provider's addresses and keys are used before they are fetched again.
const METADATA_TIME_MAX: Duration = Duration::from_secs(300);
const REQUEST_TIME_MAX: Duration = Duration::from_secs(10);
/// Characters of an error of the provider that are shown.
const EXPLANATION_LEN_MAX: usize = 400;
/// Largest response of the provider, bytes.
const RESPONSE_LEN_MAX: usize = 1024 * 1024;

#[derive(Debug, thiserror::Error)]
pub enum SingleSignOnError {
    #[error("single sign-on is not configured at this gateway; log in with your password")]
    NotConfigured,
    #[error("the identity provider cannot be reached: {0}; log in with your password")]
    Unreachable(String),
    #[error("this login took too long, or was started in another browser; start it again")]
    Unknown,
    /// For an administrator: the settings of the provider and of this gateway do not fit.
    #[error("the answer of the identity provider was not accepted: {0}; log in with your password, or ask an operator")]
    Invalid(String),
}

/// Where to send the browser. It keeps `state` and `secret`, so that it can return to any gateway.
pub struct StartedSignOn {
    pub url: String,
    /// The browser must return with the same value.
    pub state: String,
    /// The nonce of the ID token and the PKCE verifier, separated by a blank.
    pub secret: String,
}

/// When the provider was asked for its metadata, and what it answered.
type ReadMetadata = (Instant, Result<Arc<CoreProviderMetadata>, String>);

pub struct SingleSignOn {
    config: Settings,
    secret: Option<ClientSecret>,
    issuer: IssuerUrl,
    /// The page of this gateway to which the browser returns.
    redirect: RedirectUrl,
    http: ProviderClient,
    metadata: tokio::sync::Mutex<Option<ReadMetadata>>,
}

impl SingleSignOn {
    /// `public_url`: of this gateway. The provider must know `PUBLIC_URL/login/single-sign-on` as a redirect address.
    pub fn new(config: Settings, public_url: &str) -> Result<Self, String> {
        let secret = config
            .client_secret_file
            .as_ref()
            .map(|file| std::fs::read(file).and_then(decode_unicode))
            .transpose()
            .map_err(|error| error.to_string())?;
        // Without redirects, so that the provider cannot lead requests to other services in this network.
        let mut http = reqwest::Client::builder().timeout(REQUEST_TIME_MAX).redirect(reqwest::redirect::Policy::none());
        if let Some(ca) = &config.ca {
            let pem = std::fs::read(ca).map_err(|error| error.to_string())?;
            http = http.tls_certs_merge(reqwest::Certificate::from_pem_bundle(&pem).map_err(|error| error.to_string())?);
        }
        Ok(Self {
            secret: secret.map(|secret| ClientSecret::new(secret.trim().to_owned())),
            issuer: IssuerUrl::new(config.issuer.clone()).map_err(|error| error.to_string())?,
            redirect: RedirectUrl::new(format!("{public_url}/login/single-sign-on")).map_err(|error| error.to_string())?,
            http: ProviderClient(http.build().map_err(|error| error.to_string())?),
            config,
            metadata: tokio::sync::Mutex::default(),
        })
    }

    /// For a client secret that is not in a file.
    #[must_use]
    pub fn with_secret(self, secret: Option<String>) -> Self {
        Self { secret: secret.map(ClientSecret::new), ..self }
    }

    /// Name on the button of the login page.
    pub fn title(&self) -> &str {
        &self.config.title
    }

    pub async fn start(&self) -> Result<StartedSignOn, SingleSignOnError> {
        let metadata = self.metadata().await?;
        let client = CoreClient::from_provider_metadata((*metadata).clone(), ClientId::new(self.config.client_id.clone()), None)
            .set_redirect_uri(self.redirect.clone());
        let (challenge, verifier) = PkceCodeChallenge::new_random_sha256();
        let request = client.authorize_url(CoreAuthenticationFlow::AuthorizationCode, CsrfToken::new_random, Nonce::new_random);
        // The library adds `openid` itself.
        let scopes = self.config.scopes.iter().filter(|scope| *scope != "openid").cloned().map(Scope::new);
        let (url, state, nonce) = request.add_scopes(scopes).set_pkce_challenge(challenge).url();
        Ok(StartedSignOn { url: url.into(), state: state.into_secret(), secret: format!("{} {}", nonce.secret(), verifier.secret()) })
    }

    /// Exchanges the code with which the browser returned. The provider accepts each code once. `secret`: of [`StartedSignOn`].
    pub async fn finish(&self, code: &str, secret: &str) -> Result<ProvidedIdentity, SingleSignOnError> {
        let (nonce, verifier) = secret.split_once(' ').ok_or(SingleSignOnError::Unknown)?;
        let metadata = self.metadata().await?;
        let response = self.http.fetch(self.token_request(&metadata, code, verifier)?).await;
        let response = response.map_err(|error| SingleSignOnError::Unreachable(error.to_string()))?;
        let tokens = json_of(&response).map_err(SingleSignOnError::Invalid)?;
        let token = tokens["id_token"].as_str().ok_or_else(|| SingleSignOnError::Invalid("it has no ID token".into()))?;
        let access_token = tokens["access_token"].as_str().unwrap_or_default();
        let now_seconds = UNIX_EPOCH.elapsed().map_err(invalid)?.as_secs_f64();
        let expected =
            id_token::Expected { issuer: &self.config.issuer, client_id: &self.config.client_id, nonce, access_token, now_seconds };
        let mut claims = match id_token::verify(token, metadata.jwks().keys(), &expected) {
            Ok(claims) => claims,
            Err(_) => {
                // The provider may have new keys.
                *self.metadata.lock().await = None;
                id_token::verify(token, self.metadata().await?.jwks().keys(), &expected).map_err(SingleSignOnError::Invalid)?
            }
        };
        let verifies_addresses =
            metadata.claims_supported().is_some_and(|names| names.iter().any(|name| name.as_str() == "email_verified"));
        let lacks_groups = claims::lacks_groups(&self.config, &claims);
        let lacks_person = claims::identity(&self.config, &claims, verifies_addresses).is_err();
        let mut problem = None;
        if let Some(address) = metadata.userinfo_endpoint().filter(|_| lacks_groups || lacks_person) {
            match self.user_info(address.as_str(), access_token).await {
                Ok(more) => claims::complete(&mut claims, more).map_err(SingleSignOnError::Invalid)?,
                Err(cause) => problem = Some(format!("its user information cannot be read ({cause})")),
            }
        }
        match (claims::identity(&self.config, &claims, verifies_addresses), problem) {
            (Ok(identity), problem) => Ok(ProvidedIdentity { groups_problem: problem.filter(|_| lacks_groups), ..identity }),
            (Err(cause), Some(problem)) => Err(SingleSignOnError::Invalid(format!("{problem}, and {cause}"))),
            (Err(cause), None) => Err(SingleSignOnError::Invalid(cause)),
        }
    }

    /// RFC 6749, sections 2.3.1 and 4.1.3.
    fn token_request(&self, metadata: &CoreProviderMetadata, code: &str, verifier: &str) -> Result<HttpRequest, SingleSignOnError> {
        let address = metadata.token_endpoint().ok_or_else(|| SingleSignOnError::Invalid("it has no token endpoint".into()))?;
        let mut request = openidconnect::http::Request::post(address.as_str())
            .header("accept", "application/json")
            .header("content-type", "application/x-www-form-urlencoded");
        let mut form = form_urlencoded::Serializer::new(String::new());
        form.extend_pairs([
            ("grant_type", "authorization_code"),
            ("code", code),
            ("code_verifier", verifier),
            ("redirect_uri", self.redirect.as_str()),
        ]);
        let needs_form = metadata.token_endpoint_auth_methods_supported().is_some_and(|methods| {
            methods.contains(&CoreClientAuthMethod::ClientSecretPost) && !methods.contains(&CoreClientAuthMethod::ClientSecretBasic)
        });
        match self.secret.as_ref().map(ClientSecret::secret) {
            Some(secret) if !needs_form => {
                let login =
                    [&self.config.client_id, secret].map(|text| form_urlencoded::byte_serialize(text.as_bytes()).collect::<String>());
                request = request.header("authorization", format!("Basic {}", BASE64_STANDARD.encode(login.join(":"))));
            }
            secret => {
                _ = form.append_pair("client_id", &self.config.client_id).extend_pairs(secret.map(|secret| ("client_secret", secret)))
            }
        }
        request.body(form.finish().into_bytes()).map_err(invalid)
    }

    /// One request at a time; the others wait for its result.
    async fn metadata(&self) -> Result<Arc<CoreProviderMetadata>, SingleSignOnError> {
        let mut known = self.metadata.lock().await;
        match &*known {
            Some((fetched, Ok(metadata))) if fetched.elapsed() < METADATA_TIME_MAX => return Ok(metadata.clone()),
            Some((failed, Err(problem))) if failed.elapsed() < FAILURE_TIME_MAX => {
                return Err(SingleSignOnError::Unreachable(problem.clone()));
            }
            _ => {}
        }
        match CoreProviderMetadata::discover_async(self.issuer.clone(), &self.http).await {
            Ok(found) => {
                let found = Arc::new(found);
                *known = Some((Instant::now(), Ok(found.clone())));
                Ok(found)
            }
            Err(openidconnect::DiscoveryError::Request(error)) => {
                *known = Some((Instant::now(), Err(error.to_string())));
                Err(SingleSignOnError::Unreachable(error.to_string()))
            }
            Err(error) => Err(invalid(error)),
        }
    }

    async fn user_info(&self, address: &str, access_token: &str) -> Result<Value, String> {
        let request = openidconnect::http::Request::get(address).header("authorization", format!("Bearer {access_token}"));
        let request = request.body(Vec::new()).map_err(|error| error.to_string())?;
        json_of(&self.http.fetch(request).await.map_err(|error| error.to_string())?)
    }
}

/// The error has the explanation of the provider, which names an expired client secret, for example.
fn json_of(response: &HttpResponse) -> Result<Value, String> {
    let body: Value = serde_json::from_slice(response.body()).unwrap_or_default();
    if response.status().is_success() && body["error"].is_null() {
        return if body.is_object() { Ok(body) } else { Err("the response is not JSON".into()) };
    }
    let details = ["error", "error_description"].into_iter().filter_map(|key| body[key].as_str());
    let text = details.fold(format!("status {}", response.status().as_u16()), |text, detail| format!("{text}: {detail}"));
    Err(text.chars().filter(|letter| !letter.is_control()).take(EXPLANATION_LEN_MAX).collect())
}

/// The HTTP client of the library, which adds the limits.
struct ProviderClient(reqwest::Client);

impl<'c> AsyncHttpClient<'c> for ProviderClient {
    type Error = std::io::Error;
    type Future = BoxFuture<'c, Result<HttpResponse, std::io::Error>>;

    fn call(&'c self, request: HttpRequest) -> Self::Future {
        Box::pin(self.fetch(request))
    }
}

impl ProviderClient {
    async fn fetch(&self, request: HttpRequest) -> Result<HttpResponse, std::io::Error> {
        let describe = |error: reqwest::Error| {
            let root = std::iter::successors(Some(&error as &dyn std::error::Error), |error| error.source()).last();
            std::io::Error::other(root.map(ToString::to_string).unwrap_or_default())
        };
        let mut response = self.0.execute(request.try_into().map_err(describe)?).await.map_err(describe)?;
        let mut answer = openidconnect::http::Response::builder().status(response.status());
        if let Some(kind) = response.headers().get("content-type") {
            answer = answer.header("content-type", kind);
        }
        let mut body = Vec::new();
        while let Some(chunk) = response.chunk().await.map_err(describe)? {
            body.extend_from_slice(&chunk);
            if body.len() > RESPONSE_LEN_MAX {
                return Err(std::io::Error::other(format!("its response is longer than {RESPONSE_LEN_MAX} bytes")));
            }
        }
        answer.body(body).map_err(std::io::Error::other)
    }
}

/// With the causes: they name the claim or the setting that does not fit.
fn invalid(error: impl std::error::Error) -> SingleSignOnError {
    let causes = std::iter::successors(error.source(), |error| error.source());
    SingleSignOnError::Invalid(causes.fold(error.to_string(), |text, cause| format!("{text}: {cause}")))
}
