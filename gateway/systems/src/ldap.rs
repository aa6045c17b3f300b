//! Searches in LDAP directories, for connections whose address starts with `ldaps://` or `ldap://`. The query of the request states the search; the
//! response has the entries.
//!
//! ```text
//! { base, filter, scope, attributes, groups, size, page } -> TLS -> bind -> search -> { entries: [ { dn, mail: [ … ] } ], next }
//! ```
//! A directory knows the position in a search only in the connection that has started it. The connection therefore stays open between two pages,
//! and `next` names it. If it is gone, the response has the status 410, and the run starts again.

mod groups;
mod search;

use crate::http::{Exchange, ExchangeError, HttpClient, root_cause};
use crate::secrets::SecretFolder;
use ldap3::{Ldap, LdapConnAsync, LdapConnSettings, LdapError, StdStream};
use parking_lot::Mutex;
use reqwest::Url;
use rustls::{ClientConfig, RootCertStore};
use rustls_pki_types::CertificateDer;
use rustls_pki_types::pem::PemObject;
use search::{Position, Search, read_page};
use spalla_shared::connector::{Answer, Authentication, Connection, OutgoingRequest, RESPONSE_LEN_MAX};
use spalla_shared::flow::Host;
use spalla_shared::flow::plan::AuthenticationScheme;
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;
use std::sync::Arc;
use std::time::Duration;
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout_at};

/// Searches that wait for their next page. The oldest ends first.
const OPEN_MAX: usize = 16;
/// A search whose next page no one requests ends after this time.
const IDLE_MAX: Duration = Duration::from_secs(300);
/// A busy directory names no time. Without one, a feed would give up its run.
const BUSY_PAUSE_MS: u64 = 1_000;

/// Cheap to clone.
#[derive(Clone, Default)]
pub struct LdapClient {
    open: Arc<Mutex<Vec<OpenSearch>>>,
}

/// A search that has further pages.
struct OpenSearch {
    /// The `page` of the request that continues it.
    id: String,
    connection: Arc<str>,
    ldap: Ldap,
    position: Position,
    used_at: Instant,
}

pub fn is_directory(address: &str) -> bool {
    address.starts_with("ldaps://") || address.starts_with("ldap://")
}

impl LdapClient {
    pub async fn exchange(
        &self,
        connection: &Connection,
        authentication: Option<&Authentication>,
        request: &OutgoingRequest,
        http: &HttpClient,
        secrets: &SecretFolder,
        until: Instant,
    ) -> Result<Exchange, ExchangeError> {
        let refused = |reason: String| ExchangeError::Refused(Problem::standard("configuration", 400, reason));
        let search = Search::read(request).map_err(refused)?;
        let (mut ldap, position) = match &search.page {
            Some(page) => match self.take(page, &connection.name) {
                Some(open) => (open.ldap, Some(open.position)),
                None => return Ok(response(410, "the search has ended; start it again", Value::Null)),
            },
            None => {
                let login = Login::read(connection, authentication, request, secrets).await?;
                match timeout_at(until, login.connect(connection, http, secrets)).await {
                    Ok(Ok(Ok(ldap))) => (ldap, None),
                    Ok(Ok(Err(refusal))) => return Ok(refusal),
                    Ok(Err(error)) => return Err(error),
                    Err(_) => return Err(unreachable("the directory did not respond in time")),
                }
            }
        };
        // The library panics if a response is not valid, which must not end the task of the caller.
        let mut task = JoinSet::new();
        let groups = connection.roles.keys().cloned().collect();
        task.spawn(async move { (read_page(&mut ldap, search, position, groups).await, ldap) });
        let (page, mut ldap) = match timeout_at(until, task.join_next()).await {
            Ok(Some(Ok((Ok(page), ldap)))) => (page, ldap),
            Ok(Some(Ok((Err(LdapError::FilterParsing), _)))) => return Err(refused("the `filter` is not valid (RFC 4515)".into())),
            Ok(Some(Ok((Err(error), _)))) => return Err(unreachable(&root_cause(&error))),
            Ok(_) => {
                return Err(ExchangeError::Unusable(Problem::standard("communication", 502, "the directory sent an invalid response")));
            }
            Err(_) => return Err(unreachable("the directory did not respond in time")),
        };
        if page.is_too_large {
            let detail = format!("the page is larger than {RESPONSE_LEN_MAX} bytes; reduce `size`");
            return Err(ExchangeError::Unusable(Problem::standard("communication", 502, detail)));
        }
        let next = if page.code == 0 && !page.next.cookie.is_empty() {
            Value::from(self.keep(&connection.name, ldap, page.next))
        } else {
            let _ = ldap.unbind().await;
            Value::Null
        };
        let body = Value::object([("entries", Value::array(page.entries)), ("next", next)]);
        Ok(response(status(page.code), &page.text, body))
    }

    fn take(&self, id: &str, connection: &str) -> Option<OpenSearch> {
        let mut open = self.open.lock();
        let at = open.iter().position(|search| search.id == id && *search.connection == *connection)?;
        Some(open.remove(at))
    }

    /// Returns the id of the search.
    fn keep(&self, connection: &Arc<str>, ldap: Ldap, position: Position) -> String {
        let id = hex::encode(rand::random::<[u8; 16]>());
        let mut open = self.open.lock();
        open.retain(|search| search.used_at.elapsed() < IDLE_MAX);
        if open.len() >= OPEN_MAX {
            open.remove(0);
        }
        open.push(OpenSearch { id: id.clone(), connection: connection.clone(), ldap, position, used_at: Instant::now() });
        id
    }
}

struct Login {
    url: Url,
    host: Host,
    /// Name and password. `None`: anonymous.
    credentials: Option<(String, String)>,
}

impl Login {
    async fn read(
        connection: &Connection,
        authentication: Option<&Authentication>,
        request: &OutgoingRequest,
        secrets: &SecretFolder,
    ) -> Result<Self, ExchangeError> {
        let refused = |reason: String| ExchangeError::Refused(Problem::standard("configuration", 400, reason));
        let url = Url::parse(&request.base).map_err(|error| refused(format!("invalid address of the directory: {error}")))?;
        let name = url.host_str().filter(|host| !host.is_empty()).ok_or_else(|| refused("the address has no host".into()))?;
        let port = url.port().unwrap_or(if url.scheme() == "ldaps" { 636 } else { 389 });
        let host = Host { name: name.into(), port: Some(port) };
        let credentials = match authentication {
            None => None,
            Some(Authentication::Basic { slot }) => {
                let name = connection.secrets.get(slot);
                let name = name.ok_or_else(|| refused(format!("connection `{}` assigns no secret to `{slot}`", connection.name)))?;
                let secret = secrets.read(name).await.map_err(|error| refused(error.to_string()))?;
                secret.check_host(&host).map_err(|error| refused(error.to_string()))?;
                let properties = secret.properties(AuthenticationScheme::Basic).map_err(|error| refused(error.to_string()))?;
                let text = |key: &str| properties.get(key).and_then(Value::as_str).filter(|text| !text.is_empty()).map(str::to_owned);
                // A directory accepts an empty password as an anonymous login.
                let (Some(username), Some(password)) = (text("username"), text("password")) else {
                    return Err(refused(format!("the secret `{name}` needs a `username` and a `password`")));
                };
                Some((username, password))
            }
            Some(_) => return Err(refused("a directory needs the authentication `basic`".into())),
        };
        Ok(Self { url, host, credentials })
    }

    /// The inner error is the answer of a directory that refuses the login. The password is sent only with TLS.
    async fn connect(
        self,
        connection: &Connection,
        http: &HttpClient,
        secrets: &SecretFolder,
    ) -> Result<Result<Ldap, Exchange>, ExchangeError> {
        let refused = |reason: String| ExchangeError::Refused(Problem::standard("configuration", 400, reason));
        let mut settings = LdapConnSettings::new().set_starttls(true);
        if let Some(name) = &connection.certificate_authority {
            let pem = secrets.read_pem(name).await.map_err(|error| refused(error.to_string()))?;
            let config = trust(&pem).map_err(|reason| refused(format!("`certificate_authority`: the secret `{name}` {reason}")))?;
            settings = settings.set_config(config);
        }
        if connection.client_certificate.is_some() {
            return Err(refused("`client_certificate` is not supported for directories; use a name and a password".into()));
        }
        let port = self.host.port.unwrap_or_default();
        let addresses = http.resolve(&self.url, port).await.map_err(ExchangeError::Refused)?;
        let stream = TcpStream::connect(&*addresses).await.and_then(TcpStream::into_std);
        let stream = stream.map_err(|error| unreachable(&error.to_string()))?;
        let connected = LdapConnAsync::from_url_with_settings(settings.set_std_stream(StdStream::Tcp(stream)), &self.url).await;
        let (driver, mut ldap) = connected.map_err(|error| unreachable(&root_cause(&error)))?;
        // Ends with the last handle.
        tokio::spawn(async move {
            if let Err(error) = driver.drive().await {
                tracing::debug!(%error, "a connection to a directory has ended");
            }
        });
        if let Some((name, password)) = &self.credentials {
            let result = ldap.simple_bind(name, password).await.map_err(|error| unreachable(&root_cause(&error)))?;
            if result.rc != 0 {
                return Ok(Err(response(status(result.rc), &result.text, Value::Null)));
            }
        }
        Ok(Ok(ldap))
    }
}

fn trust(pem: &str) -> Result<Arc<ClientConfig>, String> {
    let mut roots = RootCertStore::empty();
    for certificate in CertificateDer::pem_slice_iter(pem.as_bytes()) {
        let certificate = certificate.map_err(|error| format!("is not a valid PEM file: {error}"))?;
        roots.add(certificate).map_err(|error| format!("has an invalid certificate: {error}"))?;
    }
    if roots.is_empty() {
        return Err("contains no certificate".into());
    }
    let builder = ClientConfig::builder_with_provider(spalla_broker::tls::provider()).with_safe_default_protocol_versions();
    Ok(Arc::new(builder.map_err(|error| error.to_string())?.with_root_certificates(roots).with_no_client_auth()))
}

/// The status of HTTP that means the same as a result code of LDAP, because connectors and people know those.
fn status(code: u32) -> u16 {
    match code {
        0 => 200,
        // Sizes and times that the directory limits.
        3 | 4 | 11 => 413,
        8 | 48 | 49 => 401,
        32 => 404,
        50 => 403,
        51 | 52 => 503,
        _ => 400,
    }
}

fn response(status: u16, text: &str, body: Value) -> Exchange {
    let answer = Answer { status, headers: Value::empty_object(), body };
    let excerpt = text.chars().filter(|character| !character.is_control()).take(256).collect();
    Exchange { answer, excerpt, cookies: Vec::new(), retry_after_ms: (status == 503).then_some(BUSY_PAUSE_MS) }
}

/// A search changes nothing, so it can be repeated whatever has happened.
fn unreachable(reason: &str) -> ExchangeError {
    ExchangeError::Unreachable(Problem::standard("communication", 503, format!("the directory cannot be searched: {reason}")))
}

/// For fuzzing: reads the text as a distinguished name.
pub fn read_anything(text: &str) {
    groups::domain_of(text);
    groups::Groups::new(vec![text.into()]).resolve().of(&[text.to_owned()]);
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_shared::connector::Method;

    #[tokio::test]
    async fn a_page_of_a_search_that_has_ended_is_gone() {
        let request = OutgoingRequest {
            method: Method::Get,
            url: "ldaps://ldap.example.com".into(),
            base: "ldaps://ldap.example.com".into(),
            query: vec![("page".into(), "unknown".into())],
            headers: [].into(),
            body: None,
        };
        let connection = spalla_shared::resource::read("{ kind: connection, name: people, connector: ldap }").unwrap();
        let [spalla_shared::resource::Resource::Connection(connection)] = &*connection else { panic!("{connection:?}") };
        let http = HttpClient::new(crate::http::LocalCalls::Refused);
        let exchange =
            LdapClient::default().exchange(connection, None, &request, &http, &SecretFolder::default(), Instant::now()).await.unwrap();
        assert_eq!(exchange.answer.status, 410);
    }
}
