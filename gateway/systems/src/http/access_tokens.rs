//! Access tokens of OAuth 2.0 clients. Each is used until it expires, and only one request for a new one runs at a time.

use super::{Call, HttpClient, configuration_problem, header_value, parse_url, read_body, send, timeout_problem};
use base64::Engine;
use base64::engine::general_purpose::{STANDARD as BASE64, URL_SAFE_NO_PAD as BASE64_URL};
use parking_lot::Mutex;
use reqwest::StatusCode;
use reqwest::header::{ACCEPT, AUTHORIZATION, CONTENT_TYPE, HeaderMap, HeaderValue};
use rustls::SignatureScheme;
use rustls::crypto::ring::sign::any_supported_type;
use rustls_pki_types::PrivateKeyDer;
use rustls_pki_types::pem::PemObject;
use spalla_broker::clock::wall_now;
use spalla_shared::flow::oauth2::{ClientAuthentication, Encoding, Grant, OAuth2};
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

/// Clients whose tokens are kept. The oldest is removed first.
const CLIENTS_MAX: usize = 64;
/// Largest response of an authorization server, bytes.
const RESPONSE_LEN_MAX: usize = 64 * 1024;
/// A token is renewed this long before it expires, so that it is still valid when the request arrives.
const EXPIRY_MARGIN: Duration = Duration::from_secs(10);
/// Lifetime of a token whose server states none. It is also renewed when a service rejects it.
const LIFETIME_DEFAULT: Duration = Duration::from_secs(3_600);
/// The longest lifetime that is believed.
const LIFETIME_MAX: Duration = Duration::from_secs(24 * 3_600);
/// How long a signed statement of a client is valid, seconds.
const ASSERTION_LIFETIME_S: i64 = 300;

#[derive(Clone, Default)]
pub(super) struct AccessTokens(Arc<Mutex<Clients>>);

type Clients = Vec<(OAuth2, Arc<Entry>)>;
type Entry = tokio::sync::Mutex<Option<AccessToken>>;

struct AccessToken {
    token: Arc<str>,
    expires_at: Instant,
}

impl AccessTokens {
    /// A valid token for `client`, other than `rejected`.
    pub async fn get(&self, http: &HttpClient, client: &OAuth2, rejected: Option<&str>, until: Instant) -> Result<Arc<str>, Problem> {
        let entry = self.entry(client);
        let mut known = timeout_at(until, entry.lock()).await.map_err(|_| timeout_problem())?;
        if let Some(AccessToken { token, expires_at }) = &*known
            && Instant::now() < *expires_at
            && Some(&**token) != rejected
        {
            return Ok(token.clone());
        }
        let new = request(http, client, until).await?;
        let token = new.token.clone();
        *known = Some(new);
        Ok(token)
    }

    fn entry(&self, client: &OAuth2) -> Arc<Entry> {
        let mut entries = self.0.lock();
        if let Some((_, entry)) = entries.iter().find(|(known, _)| known == client) {
            return entry.clone();
        }
        if entries.len() >= CLIENTS_MAX {
            entries.remove(0);
        }
        let entry = Arc::<Entry>::default();
        entries.push((client.clone(), entry.clone()));
        entry
    }
}

/// Requests a token with the grant of the client.
async fn request(http: &HttpClient, client: &OAuth2, until: Instant) -> Result<AccessToken, Problem> {
    let url = parse_url(&client.token_url())?;
    let server = url.host_str().unwrap_or_default().to_owned();
    let mut headers = HeaderMap::new();
    headers.insert(ACCEPT, HeaderValue::from_static("application/json"));
    let mut fields = Vec::new();
    if client.grant == Grant::ClientCredentials {
        fields.push(("grant_type", "client_credentials".to_owned()));
        if !client.scopes.is_empty() {
            fields.push(("scope", client.scopes.join(" ")));
        }
        fields.extend(client.audiences.iter().map(|audience| ("audience", audience.clone())));
    }
    let (id, secret) = (&client.client.id, &client.client.secret);
    match client.client.authentication {
        _ if client.grant == Grant::JwtBearer => {
            fields.push(("grant_type", "urn:ietf:params:oauth:grant-type:jwt-bearer".to_owned()));
            fields.push(("assertion", assertion(client)?));
        }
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
    // A token that is requested twice has no effect.
    let call = Call::repeatable_post(url, headers, body);
    let response = send(http.client_for(&call.url)?, &call, until).await?;
    let status = response.status();
    let bytes = timeout_at(until, read_body(response, RESPONSE_LEN_MAX)).await.unwrap_or_else(|_| Err(timeout_problem()))?;
    let response = std::str::from_utf8(&bytes).ok().and_then(|text| Value::from_json(text).ok()).unwrap_or_default();
    let token = response.get("access_token").and_then(Value::as_str).filter(|_| status.is_success());
    let Some(token) = token else {
        // One of the codes of the standard, such as `invalid_client`. The description could quote the request.
        let code = response.get("error").and_then(Value::as_str).filter(|code| code.len() <= 64).unwrap_or("no access token");
        let detail = format!("the authorization server {server} responded with {status}: {}", code.escape_default());
        // The server may be back soon.
        let is_temporary = status.is_server_error() || status == StatusCode::TOO_MANY_REQUESTS;
        let (kind, code) = if is_temporary { ("communication", 503) } else { ("authentication", 401) };
        return Err(Problem::standard(kind, code, detail));
    };
    let lifetime = response.get("expires_in").and_then(|seconds| seconds.as_i64().or_else(|| seconds.as_str()?.parse().ok()));
    let lifetime = lifetime.map_or(LIFETIME_DEFAULT, |seconds| Duration::from_secs(seconds.try_into().unwrap_or(0)).min(LIFETIME_MAX));
    Ok(AccessToken { token: token.into(), expires_at: Instant::now() + lifetime.saturating_sub(EXPIRY_MARGIN) })
}

/// A statement of the client about itself, signed with its private key (RFC 7523, section 3).
fn assertion(client: &OAuth2) -> Result<String, Problem> {
    let invalid =
        |reason: &str| configuration_problem(format!("`client.secret` must be an RSA private key (PEM) with this grant: {reason}"));
    let key = PrivateKeyDer::from_pem_slice(client.client.secret.as_bytes()).map_err(|_| invalid("it cannot be read"))?;
    let key = any_supported_type(&key).map_err(|_| invalid("its type is not supported"))?;
    let signer = key.choose_scheme(&[SignatureScheme::RSA_PKCS1_SHA256]).ok_or_else(|| invalid("it is another kind of key"))?;
    let now = wall_now().0 / 1_000;
    let claims = Value::object([
        ("iss", Value::from(client.client.id.as_str())),
        ("scope", Value::from(client.scopes.join(" ").as_str())),
        ("aud", Value::from(client.token_url().as_str())),
        ("iat", Value::Int(now)),
        ("exp", Value::Int(now + ASSERTION_LIFETIME_S)),
    ]);
    let statement = format!("{}.{}", BASE64_URL.encode(r#"{"alg":"RS256","typ":"JWT"}"#), BASE64_URL.encode(claims.to_json()));
    let signature = signer.sign(statement.as_bytes()).map_err(|_| invalid("it cannot sign"))?;
    Ok(format!("{statement}.{}", BASE64_URL.encode(signature)))
}
