//! Client for the HTTP API of a gateway.

use crate::cli::error::{CliError, usage_error};
use crate::cli::progress;
use crate::cli::sessions;
use anyhow::{Context, Result, bail};
use futures::TryStreamExt;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use spalla_api::content::Raw;
use spalla_api::people::sessions::{SiteElsewhere, WhoAmI};
use spalla_api::releases::{OLDEST_SERVED, is_too_old};
use spalla_api::{ApiError, Endpoint, ErrorCode, Outgoing, PAGE_LEN_MAX, Page};
use spalla_shared::text_file;
use std::cell::Cell;
use std::ops::ControlFlow;
use std::path::PathBuf;

/// Maximum duration of a stream.
const STREAM_TIME_MAX: std::time::Duration = std::time::Duration::from_secs(7 * 86_400);

/// Maximum duration of a download: enough for many gigabytes over a slow link.
const DOWNLOAD_TIME_MAX: std::time::Duration = std::time::Duration::from_secs(6 * 3_600);

/// How long an error may wait for the version of the gateway.
const VERSION_TIME_MAX: std::time::Duration = std::time::Duration::from_secs(5);

/// The heading under which the help of each command has them.
pub const GLOBAL_OPTIONS: &str = "Options of all commands";

/// Address and credentials of a gateway's API. Defaults come from the configuration file of the gateway.
#[derive(Clone, Debug, clap::Args)]
pub struct Connection {
    /// Base URL of a gateway's API, e.g. http://127.0.0.1:8080.
    #[arg(long, global = true, help_heading = GLOBAL_OPTIONS, env = "SPALLA_URL", value_name = "URL")]
    pub api: Option<String>,
    /// File with an API token [default: the session of `spalla login`, then the token of the gateway's configuration].
    #[arg(long, global = true, help_heading = GLOBAL_OPTIONS, env = "SPALLA_TOKEN_FILE", value_name = "FILE")]
    pub token_file: Option<PathBuf>,
    /// Configuration file of the gateway; also provides the API URL and the token [default: ./spalla.toml, then /etc/spalla/spalla.toml].
    #[arg(long, short = 'c', global = true, help_heading = GLOBAL_OPTIONS, env = "SPALLA_CONFIG", value_name = "FILE")]
    pub config: Option<PathBuf>,
    /// CA certificate (PEM) of the API, if it is not publicly trusted.
    #[arg(long, global = true, help_heading = GLOBAL_OPTIONS, env = "SPALLA_URL_CA", value_name = "FILE")]
    pub api_ca: Option<PathBuf>,
}

/// In this folder, and where packages keep it.
const DEFAULT_FILES: [&str; 2] = ["spalla.toml", "/etc/spalla/spalla.toml"];

impl Connection {
    /// The configuration file, for commands that work on the files of a gateway.
    pub fn config_file(&self) -> PathBuf {
        let default = || DEFAULT_FILES.into_iter().map(PathBuf::from).find(|file| file.exists());
        self.config.clone().or_else(default).unwrap_or_else(|| DEFAULT_FILES[0].into())
    }
}

/// Maximum size of one streamed event, bytes; usual events are far smaller.
const STREAM_EVENT_SIZE_MAX: usize = 1024 * 1024;

pub struct Client {
    base: String,
    api: spalla_api::Client,
}

impl Client {
    pub fn new(connection: &Connection) -> Result<Self> {
        Self::with(connection, None)
    }

    /// Uses the given token instead of a token file.
    pub fn with_token(connection: &Connection, token: &str) -> Result<Self> {
        Self::with(connection, Some(token))
    }

    fn with(connection: &Connection, token: Option<&str>) -> Result<Self> {
        let config_path = connection.config_file();
        let config = if connection.config.is_some() || (connection.api.is_none() && config_path.exists()) {
            // Does not validate the files that the configuration names: an expired certificate, for example, must not block a revocation.
            Some(spalla_node::config::Config::read_with_environment(&config_path)?)
        } else {
            None
        };
        let base = match (&connection.api, &config) {
            (Some(url), _) => url.trim_end_matches('/').to_owned(),
            (None, Some(config)) => {
                let scheme = if config.api.tls.is_some() { "https" } else { "http" };
                format!("{scheme}://{}", config.api.listen)
            }
            (None, None) => {
                bail!(usage_error(
                    "no gateway specified, and neither ./spalla.toml nor /etc/spalla/spalla.toml exists; use --config FILE or SPALLA_CONFIG, or --api URL with --token-file FILE"
                ))
            }
        };
        if !reqwest::Url::parse(&base).is_ok_and(|url| matches!(url.scheme(), "http" | "https") && url.has_host()) {
            bail!(usage_error(format!("invalid URL `{base}` for --api; use e.g. http://127.0.0.1:8080")));
        }
        let session = sessions::find(&base);
        let token_file = match (&connection.token_file, &config) {
            _ if token.is_some() => None,
            (Some(file), _) => Some(file.clone()),
            _ if session.is_some() => None,
            (None, Some(config)) => Some(config.api.token_file.clone()),
            (None, None) => bail!(usage_error(format!("not logged in at {base}; use `spalla login --api {base}`, or --token-file FILE"))),
        };
        let token = match token_file {
            Some(file) => std::fs::read(&file)
                .and_then(text_file::decode_unicode)
                .with_context(|| format!("cannot read the token file {}", file.display()))?
                .trim()
                .to_owned(),
            None => token.map(str::to_owned).or(session).unwrap_or_default(),
        };
        let mut http = reqwest::Client::builder().timeout(std::time::Duration::from_secs(30));
        if base.starts_with("http:") {
            // Also works on a machine without any certificates, such as a minimal container.
            http = http.tls_certs_only([]);
        }
        // No certificate names 0.0.0.0. The connection stays on this machine, like that to an API without TLS.
        let is_this_machine = connection.api.is_none() && config.as_ref().is_some_and(|config| config.api.listen.ip().is_unspecified());
        if is_this_machine {
            http = http.no_proxy().redirect(reqwest::redirect::Policy::none()).tls_danger_accept_invalid_certs(true);
        } else if let Some(ca) = &connection.api_ca {
            let pem = std::fs::read(ca).with_context(|| format!("--api-ca {}", ca.display()))?;
            let certificate = reqwest::Certificate::from_pem(&pem).with_context(|| format!("--api-ca {}", ca.display()))?;
            http = http.tls_certs_merge([certificate]);
        }
        Ok(Self { api: spalla_api::Client::http(http.build()?, &base).with_token(Some(token)), base })
    }

    /// Base URL of the gateway.
    pub fn base(&self) -> &str {
        &self.base
    }

    pub async fn call<E: Endpoint>(&self, request: E) -> Result<E::Response> {
        self.call_within(None, request).await.map_err(refusal)
    }

    /// If a gateway of a release that is too old has caused the error, returns one that says so.
    pub async fn explain_if_too_old(&self, error: anyhow::Error) -> anyhow::Error {
        // How such a gateway fails: it lacks an endpoint or a parameter, or its response lacks a field.
        const SIGNS: [&str; 4] = ["unknown path", "does not support the method", "unknown field", "cannot read the response"];
        let message = format!("{error:#}");
        if !SIGNS.iter().any(|sign| message.contains(sign)) {
            return error;
        }
        match self.version().await {
            Some(version) if is_too_old(&version) => {
                let message = format!(
                    "{} runs Spalla {version}, and this program needs {OLDEST_SERVED} or later; upgrade it, or use the program of its \
                     release ({message})",
                    self.base
                );
                CliError::new(ErrorCode::Unsupported, message).into()
            }
            _ => error,
        }
    }

    /// From the OpenAPI document, which every release serves without a permission.
    async fn version(&self) -> Option<String> {
        let request = Outgoing { method: reqwest::Method::GET, target: "/api/v1/openapi.json".into(), body: None };
        let response = self.api.clone().with_timeout(VERSION_TIME_MAX).send(request).await.ok()?;
        let document: Value = serde_json::from_slice(&Raw(response).bytes().await.ok()?).ok()?;
        document["info"]["version"].as_str().map(str::to_owned)
    }

    /// Returns the error with its details. `time_max` replaces the usual time limit.
    pub async fn call_within<E: Endpoint>(&self, time_max: Option<std::time::Duration>, request: E) -> Result<E::Response, ApiError> {
        let api = match time_max {
            Some(time_max) => self.api.clone().with_timeout(time_max),
            None => self.api.clone(),
        };
        progress::show_during(api.call(request), || "waiting for the gateway".into()).await
    }

    /// All pages of a list, as one. `page` makes the request from its `limit` and `after`.
    pub async fn all<T, E: Endpoint<Response = Page<T>>>(&self, page: impl Fn(Option<usize>, Option<String>) -> E) -> Result<Page<T>> {
        self.api.all(|after| page(Some(PAGE_LEN_MAX), after)).await.map_err(refusal)
    }

    /// The buildings that lists lack; with `only`, at most that one. Empty if the gateway does not report them.
    pub async fn sites_elsewhere(&self, only: Option<&str>) -> Vec<SiteElsewhere> {
        let sites = self.call(WhoAmI {}).await.map(|me| me.data.sites_elsewhere).unwrap_or_default();
        sites.into_iter().filter(|site| only.is_none_or(|only| site.name.as_str() == only)).collect()
    }

    /// Reads the response as another type than the declared one: as it was sent, or only the part that all versions have.
    pub async fn call_as<T: DeserializeOwned>(&self, request: impl Endpoint) -> Result<T> {
        let response = self.api.send(request.into_outgoing()).await.map_err(refusal)?;
        serde_json::from_slice(&Raw(response).bytes().await.map_err(refusal)?).map_err(unreadable)
    }

    /// For a response that is not JSON.
    pub async fn text(&self, request: impl Endpoint<Response = Raw>) -> Result<String> {
        self.call(request).await?.text().await.map_err(refusal)
    }

    /// Writes the response to a file that only its owner can read.
    pub async fn download(&self, request: impl Endpoint, to: &std::path::Path) -> Result<()> {
        let received = Cell::new(0);
        let describe = || format!("{} MB received", received.get() / 1_000_000);
        progress::show_during(self.write_response(request, to, &received), describe).await
    }

    async fn write_response(&self, request: impl Endpoint, to: &std::path::Path, received: &Cell<usize>) -> Result<()> {
        use std::io::Write as _;
        use std::os::unix::fs::OpenOptionsExt;
        let response = self.api.clone().with_timeout(DOWNLOAD_TIME_MAX).send(request.into_outgoing()).await.map_err(refusal)?;
        let mut chunks = Raw(response).chunks();
        let file = std::fs::OpenOptions::new().write(true).create(true).truncate(true).mode(0o600).open(to);
        let mut file = file.with_context(|| to.display().to_string())?;
        while let Some(chunk) = chunks.try_next().await? {
            file.write_all(&chunk).with_context(|| to.display().to_string())?;
            received.set(received.get() + chunk.len());
        }
        file.sync_all().with_context(|| to.display().to_string())
    }

    /// Calls `on_event` with each server-sent event, until it breaks (`Some`) or the gateway ends the stream (`None`). `E` is read
    /// from `{event, data}`.
    pub async fn stream<E: DeserializeOwned, T>(
        &self,
        request: impl Endpoint<Response = Raw>,
        mut on_event: impl FnMut(E) -> ControlFlow<T>,
    ) -> Result<Option<T>> {
        let mut chunks = self.api.clone().with_timeout(STREAM_TIME_MAX).call(request).await.map_err(refusal)?.chunks();
        let mut buffer = Vec::new();
        while let Some(chunk) = chunks.try_next().await? {
            buffer.extend_from_slice(&chunk);
            if buffer.len() > STREAM_EVENT_SIZE_MAX {
                bail!(CliError::new(
                    ErrorCode::Failed,
                    format!("{}: received an event larger than {STREAM_EVENT_SIZE_MAX} bytes", self.base)
                ));
            }
            while let Some(end) = buffer.windows(2).position(|pair| pair == b"\n\n") {
                let block: Vec<u8> = buffer.drain(..end + 2).collect();
                let text = String::from_utf8_lossy(&block);
                let field = |name: &str| text.lines().find_map(|line| line.strip_prefix(name).map(str::trim_start));
                // A comment keeps the connection alive.
                let Some(data) = field("data:") else { continue };
                let data: Value = serde_json::from_str(data).map_err(unreadable)?;
                let event = json!({ "event": field("event:").unwrap_or("message"), "data": data });
                if let ControlFlow::Break(value) = on_event(serde_json::from_value(event).map_err(unreadable)?) {
                    return Ok(Some(value));
                }
            }
        }
        Ok(None)
    }
}

fn unreadable(error: serde_json::Error) -> anyhow::Error {
    refusal(ApiError::unreadable(&error))
}

/// A [`CliError`] with the code and the message, and with the further findings in a document.
pub(super) fn refusal(ApiError { code, message, details, .. }: ApiError) -> anyhow::Error {
    let line = |one: &Value| format!("\n  line {}, column {}: {}", one["line"], one["column"], one["message"].as_str().unwrap_or_default());
    let findings: String = details.as_array().into_iter().flatten().skip(1).map(line).collect();
    CliError::new(code, message + &findings).into()
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_api::mesh::members::{MemberRemovalQuery, RemoveMember};
    use spalla_shared::id::NodeId;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpListener;

    /// The error message for a server that sends `response` and closes the connection.
    async fn error_for_response(response: &'static [u8]) -> String {
        spalla_broker::tls::install_provider();
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let base = format!("http://{}", listener.local_addr().expect("bound"));
        let served = tokio::spawn(async move {
            let (mut socket, _) = listener.accept().await.expect("a connection");
            let _ = socket.read(&mut [0; 1024]).await;
            let _ = socket.write_all(response).await;
        });
        let client = Client { api: spalla_api::Client::http(reqwest::Client::new(), &base), base };
        let error = client.call(RemoveMember { node: NodeId(3), query: MemberRemovalQuery::default() }).await.expect_err("no response");
        served.await.expect("served");
        assert!(error.downcast_ref::<CliError>().is_some_and(CliError::is_unreachable), "{error}");
        error.to_string()
    }

    #[tokio::test]
    async fn a_gateway_that_is_too_old_is_named_as_the_cause() {
        spalla_broker::tls::install_provider();
        for (version, cause, expected) in [
            ("0.2.0", "unknown path /api/v1/problems", ErrorCode::Unsupported),
            ("0.2.0", "there is no person `anna`", ErrorCode::NotFound),
            ("0.3.0", "unknown path /api/v1/problems", ErrorCode::NotFound),
        ] {
            let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
            let base = format!("http://{}", listener.local_addr().expect("bound"));
            let body = json!({ "info": { "version": version } }).to_string();
            tokio::spawn(async move {
                let (mut socket, _) = listener.accept().await.expect("a connection");
                let _ = socket.read(&mut [0; 1024]).await;
                let _ = socket.write_all(format!("HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n{body}", body.len()).as_bytes()).await;
            });
            let client = Client { api: spalla_api::Client::http(reqwest::Client::new(), &base), base };
            let error = client.explain_if_too_old(CliError::new(ErrorCode::NotFound, cause).into()).await;
            assert_eq!(error.downcast_ref::<CliError>().map(CliError::code), Some(expected), "{error}");
            assert_eq!(error.to_string().contains("runs Spalla 0.2.0"), expected == ErrorCode::Unsupported, "{error}");
        }
    }

    /// Regression: a gateway that stopped during a request was reported as a wrong port.
    #[tokio::test]
    async fn truncated_response_is_distinguished_from_wrong_port() {
        for response in [&b""[..], b"HTTP/1.1 200 OK\r\n", b"HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\n{"] {
            let message = error_for_response(response).await;
            assert!(message.contains("before the response was complete") && message.contains("may have been applied"), "{message}");
        }
        // A TLS alert and an SMTP greeting.
        for response in [&b"\x15\x03\x03\x00\x02\x02\x46"[..], b"220 mail.example ESMTP\r\n"] {
            let message = error_for_response(response).await;
            assert!(message.contains("does not speak HTTP"), "{message}");
        }
    }
}
