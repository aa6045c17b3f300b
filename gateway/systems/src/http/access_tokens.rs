//! Access tokens of OAuth 2.0 clients and of logins. Each is used until it expires, and only one request for a new one runs at a time.

use super::{Call, HttpClient, assertions, header_name, header_value, parse_url, read_body, send, timeout_problem};
use base64::Engine;
use base64::engine::general_purpose::STANDARD as BASE64;
use parking_lot::Mutex;
use reqwest::Client;
use reqwest::header::{ACCEPT, AUTHORIZATION, CONTENT_TYPE, HeaderMap, HeaderValue};
use sha2::{Digest, Sha256};
use spalla_shared::flow::oauth2::{ClientAuthentication, Encoding, Grant, OAuth2};
use spalla_shared::problem::Problem;
use spalla_shared::text_file::decode_unicode;
use spalla_shared::value::Value;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

/// Clients whose tokens are kept. The oldest is removed first.
const CLIENTS_MAX: usize = 1_024;
/// Largest response of an authorization server, bytes.
const RESPONSE_LEN_MAX: usize = 64 * 1024;
/// A token is renewed this long before it expires, so that it is still valid when the request arrives.
const EXPIRY_MARGIN: Duration = Duration::from_secs(10);
/// Lifetime of a token whose server states none. It is also renewed when a service rejects it.
const LIFETIME_DEFAULT: Duration = Duration::from_secs(3_600);
/// The longest lifetime that is believed.
const LIFETIME_MAX: Duration = Duration::from_secs(24 * 3_600);
/// Of RFC 6749, and of Google. Servers send them with status 400 too.
const TEMPORARY_CODES: [&str; 3] = ["temporarily_unavailable", "server_error", "internal_failure"];

#[derive(Clone, Default)]
pub(super) struct AccessTokens(Arc<Mutex<Clients>>);

/// By the digest of what the token was requested with.
type Clients = Vec<([u8; 32], Arc<Entry>)>;
type Entry = tokio::sync::Mutex<Option<AccessToken>>;

pub(super) struct AccessToken {
    token: Value,
    expires_at: Instant,
}

impl AccessToken {
    pub fn new(token: Value, lifetime: Duration) -> Self {
        Self { token, expires_at: Instant::now() + lifetime.min(LIFETIME_MAX).saturating_sub(EXPIRY_MARGIN) }
    }
}

impl HttpClient {
    /// A valid token for `client`, other than `rejected`.
    pub async fn access_token(&self, client: &OAuth2, rejected: Option<&str>, until: Instant) -> Result<Arc<str>, Problem> {
        let (owner, rejected) = (format!("{client:?}"), rejected.map(Value::from));
        Ok(self.tokens.get(&owner, rejected.as_ref(), until, request(self, None, client, until)).await?.to_text())
    }
}

impl AccessTokens {
    /// A valid token other than `rejected`. `request` runs only if none is known. `owner`: everything that the token depends on.
    pub async fn get(
        &self,
        owner: &str,
        rejected: Option<&Value>,
        until: Instant,
        request: impl Future<Output = Result<AccessToken, Problem>>,
    ) -> Result<Value, Problem> {
        let entry = self.entry(Sha256::digest(owner).into());
        let mut known = timeout_at(until, entry.lock()).await.map_err(|_| timeout_problem())?;
        let valid = match known.take() {
            Some(known) if Instant::now() < known.expires_at && Some(&known.token) != rejected => known,
            _ => request.await?,
        };
        Ok(known.insert(valid).token.clone())
    }

    fn entry(&self, owner: [u8; 32]) -> Arc<Entry> {
        let mut entries = self.0.lock();
        if let Some((_, entry)) = entries.iter().find(|(known, _)| *known == owner) {
            return entry.clone();
        }
        if entries.len() >= CLIENTS_MAX {
            entries.remove(0);
        }
        let entry = Arc::<Entry>::default();
        entries.push((owner, entry.clone()));
        entry
    }
}

/// Requests a token with the grant of the client. `transport`: that of a connection with certificates of its own.
pub(super) async fn request(http: &HttpClient, transport: Option<Client>, client: &OAuth2, until: Instant) -> Result<AccessToken, Problem> {
    let url = parse_url(&client.token_url())?;
    let server = url.host_str().unwrap_or_default().to_owned();
    let mut headers = HeaderMap::new();
    headers.insert(ACCEPT, HeaderValue::from_static("application/json"));
    for (name, value) in &client.request.headers {
        headers.insert(header_name(name)?, header_value(value)?);
    }
    let mut fields = grant_fields(client)?;
    let (id, secret) = (&client.client.id, &client.client.secret);
    let has_only_key = client.client.key.is_empty() || secret.is_empty();
    match client.client.authentication {
        _ if client.grant == Grant::JwtBearer && has_only_key => {}
        _ if client.grant == Grant::SamlBearer && has_only_key => fields.push(("client_id", id.clone())),
        ClientAuthentication::None => fields.push(("client_id", id.clone())),
        ClientAuthentication::PrivateKeyJwt => fields.extend([
            ("client_id", id.clone()),
            ("client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer".into()),
            ("client_assertion", assertions::of_client(client)?),
        ]),
        ClientAuthentication::ClientSecretPost => fields.extend([("client_id", id.clone()), ("client_secret", secret.clone())]),
        ClientAuthentication::ClientSecretBasic => {
            let encode = |text: &str| form_urlencoded::byte_serialize(text.as_bytes()).collect::<String>();
            let mut value = header_value(&format!("Basic {}", BASE64.encode(format!("{}:{}", encode(id), encode(secret)))))?;
            value.set_sensitive(true);
            headers.insert(AUTHORIZATION, value);
        }
    }
    let (content_type, body) = match client.request.encoding {
        Encoding::Form => {
            ("application/x-www-form-urlencoded", form_urlencoded::Serializer::new(String::new()).extend_pairs(&fields).finish())
        }
        Encoding::Json => ("application/json", Value::object(fields.into_iter().map(|(key, value)| (key, Value::from(value)))).to_json()),
    };
    headers.insert(CONTENT_TYPE, HeaderValue::from_static(content_type));
    // A token that is requested twice has no effect, but a wrong password can lock its account.
    let call = Call { is_repeatable: client.grant != Grant::Password, ..Call::repeatable_post(url, headers, body) };
    let response = send(transport.as_ref().unwrap_or(http.client_for(&call.url)?), &call, until).await?;
    let status = response.status();
    let bytes = timeout_at(until, read_body(response, RESPONSE_LEN_MAX)).await.unwrap_or_else(|_| Err(timeout_problem()))?;
    let response = decode_unicode(&bytes).ok().and_then(|text| Value::from_json(&text).ok()).unwrap_or_default();
    let token = response.get("access_token").and_then(Value::as_str).filter(|_| status.is_success());
    let Some(token) = token else {
        // One of the codes of the standard, such as `invalid_client`. The description could quote the request.
        let code = response.get("error").and_then(Value::as_str).filter(|code| code.len() <= 64).unwrap_or("no access token");
        let detail = format!("the authorization server {server} responded with {status}: {}", code.escape_default());
        // The server may be back soon.
        let is_temporary = status.is_server_error() || matches!(status.as_u16(), 408 | 429) || TEMPORARY_CODES.contains(&code);
        let (kind, code) = if is_temporary { ("communication", 503) } else { ("authentication", 401) };
        return Err(Problem::standard(kind, code, detail));
    };
    let lifetime = response.get("expires_in").and_then(|seconds| seconds.as_i64().or_else(|| seconds.as_str()?.parse().ok()));
    let lifetime = lifetime.map_or(LIFETIME_DEFAULT, |seconds| Duration::from_secs(seconds.try_into().unwrap_or(0)));
    Ok(AccessToken::new(Value::from(token), lifetime))
}

fn grant_fields(client: &OAuth2) -> Result<Vec<(&str, String)>, Problem> {
    let (grant, mut fields) = match client.grant {
        Grant::ClientCredentials => ("client_credentials", Vec::new()),
        Grant::Password => ("password", vec![("username", client.username.clone()), ("password", client.password.clone())]),
        Grant::RefreshToken => ("refresh_token", vec![("refresh_token", client.refresh_token.clone())]),
        Grant::JwtBearer => ("urn:ietf:params:oauth:grant-type:jwt-bearer", vec![("assertion", assertions::grant(client)?)]),
        Grant::SamlBearer => ("urn:ietf:params:oauth:grant-type:saml2-bearer", vec![("assertion", assertions::saml(client)?)]),
    };
    fields.insert(0, ("grant_type", grant.into()));
    // A JWT contains its scopes.
    if client.grant != Grant::JwtBearer {
        fields.extend((!client.scopes.is_empty()).then(|| ("scope", client.scopes.join(" "))));
        fields.extend(client.audiences.iter().map(|audience| ("audience", audience.clone())));
    }
    fields.extend(client.request.fields.iter().map(|(name, value)| (name.as_str(), value.clone())));
    Ok(fields)
}
