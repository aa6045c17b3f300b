//! A gateway, and for each trial a connection to a system of its own on this machine.

use super::super::gateway::Gateway;
use super::{LIBRARY, answer, described, directory, is_directory, parameters};
use crate::effects::Connections;
use crate::effects::feeds::read_feeds;
use crate::effects::test_support::{LocalGroup, connections};
use axum::body::Body;
use axum::http::{Method, Response, Uri};
use parking_lot::Mutex;
use serde_json::json;
use spalla_shared::connector::{Answer, Authentication, Connection, Connector, Login};
use spalla_shared::semantics;
use spalla_shared::value::Value;
use spalla_systems::secrets::SecretFolder;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use tokio::net::TcpListener;
use tokio::task::JoinHandle;

/// Gets `{origin, method, path, query, body}`.
type Script = Box<dyn FnMut(&Value) -> Answer + Send>;

pub struct Bench {
    pub group: Arc<LocalGroup>,
    pub connections: Connections,
    secrets: tempfile::TempDir,
    count: AtomicUsize,
    pub gateway: Gateway,
}

/// Dropping it removes the connection.
pub struct System {
    /// Of the connection.
    pub name: Arc<str>,
    pub url: String,
    /// Whether the gateway can get a new token by itself.
    pub issues_tokens: bool,
    script: Arc<Mutex<Script>>,
    group: Arc<LocalGroup>,
    server: JoinHandle<()>,
}

impl Bench {
    pub fn start() -> Self {
        let (group, secrets) = (LocalGroup::new(1, &[]), tempfile::tempdir().unwrap());
        group.change(|state| {
            state.semantics = semantics::VERSION;
            for connector in LIBRARY.iter().map(|compiled| &compiled.connector) {
                state.connectors.entry(connector.name.clone()).or_default().insert(connector.version, connector.clone());
            }
        });
        let folder = SecretFolder::new(Some(secrets.path().into()));
        let connections = connections(folder.clone());
        tokio::spawn(read_feeds(group.clone(), connections.clone()));
        Self { gateway: Gateway::start_with(&group, 1, folder, None), group, connections, secrets, count: AtomicUsize::new(0) }
    }

    /// Uses the recommended login.
    pub async fn connect(&self, connector: &Connector, feeds: &[&str], script: impl FnMut(&Value) -> Answer + Send + 'static) -> System {
        self.connect_with(connector, &connector.all_logins()[0], feeds, Box::new(script)).await
    }

    pub async fn connect_with(&self, connector: &Connector, login: &Login, feeds: &[&str], script: Script) -> System {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("{}://{}", if is_directory(connector) { "ldaps" } else { "http" }, listener.local_addr().unwrap());
        let name: Arc<str> = format!("{}-{}", connector.name, self.count.fetch_add(1, Relaxed)).into();
        let declared = json!({ "name": name, "connector": connector.name, "parameters": parameters(connector, &url), "feeds": feeds });
        let mut connection: Connection = serde_json::from_value(declared).unwrap();
        assert!(connection.base(connector).unwrap().starts_with(&url), "{name}: `base` must start with the parameter `url`");
        if let Some(authentication) = &login.authentication {
            std::fs::write(self.secrets.path().join(&*name), secret(authentication, &name, &url)).unwrap();
            connection.secrets.insert(authentication.slot().clone(), name.clone());
        }
        let script = Arc::new(Mutex::new(script));
        let server = if is_directory(connector) {
            let (authority, script) = (format!("{name}-authority"), script.clone());
            std::fs::write(self.secrets.path().join(&authority), &directory::IDENTITY.1).unwrap();
            connection.certificate_authority = Some(authority.into());
            tokio::spawn(directory::serve(listener, move |request: &Value| script.lock()(request)))
        } else {
            tokio::spawn(serve(listener, url.clone(), described(connector, "login"), script.clone()))
        };
        self.group.change(|state| state.connections.insert(name.clone(), connection.into()));
        let issues_tokens = matches!(login.authentication, Some(Authentication::OAuth2 { .. } | Authentication::Login(_)));
        System { name, url, issues_tokens, script, group: self.group.clone(), server }
    }
}

impl System {
    /// The next `count` requests get this answer.
    pub fn disturb(&self, count: usize, trouble: Answer) {
        self.disturb_if(count, trouble, |_| true);
    }

    pub fn disturb_if(&self, count: usize, trouble: Answer, applies: impl Fn(&Value) -> bool + Send + 'static) {
        let mut script = self.script.lock();
        let mut usual = std::mem::replace(&mut *script, Box::new(|_| Answer::default()));
        let mut troubles = std::iter::repeat_n(trouble, count);
        *script = Box::new(move |request| applies(request).then(|| troubles.next()).flatten().unwrap_or_else(|| usual(request)));
    }
}

impl Drop for System {
    fn drop(&mut self) {
        self.group.change(|state| state.connections.remove(&self.name));
        self.server.abort();
    }
}

/// Grants that need a key have tests of their own.
fn secret(authentication: &Authentication, name: &str, url: &str) -> String {
    let login = match authentication {
        Authentication::OAuth2 { defaults, .. } => {
            let is_refreshed = defaults.get("grant").and_then(Value::as_str) == Some("refresh_token");
            let grant = if is_refreshed { "refresh_token: r3fresh" } else { "grant: client_credentials" };
            format!("authority: {url}\nendpoints: {{ token: /token }}\nclient: {{ id: {name}, secret: s3cret }}\n{grant}")
        }
        Authentication::Basic { .. } | Authentication::Digest { .. } | Authentication::Login(_) => {
            format!("username: {name}\npassword: s3cret")
        }
        _ => format!("token: s3cret-{name}"),
    };
    format!("hosts: [ 127.0.0.1 ]\n{login}\n")
}

/// Requests for a token always succeed, and do not reach the script.
async fn serve(listener: TcpListener, origin: String, login: Option<&'static Value>, script: Arc<Mutex<Script>>) {
    let tokens = Arc::new(AtomicUsize::new(0));
    let respond = move |method: Method, uri: Uri, body: String| async move {
        if uri.path() == "/token" {
            let token = Value::from(format!("granted-{}", tokens.fetch_add(1, Relaxed)));
            let body = Value::object([("access_token", token), ("expires_in", Value::Int(3_600))]);
            return response(&Answer { status: 200, headers: Value::Null, body });
        }
        if let Some(login) = login.filter(|_| body.contains("s3cret")) {
            return response(&answer(login));
        }
        let query = form_urlencoded::parse(uri.query().unwrap_or_default().as_bytes());
        let request = Value::object([
            ("origin", Value::from(origin)),
            ("method", Value::from(method.as_str())),
            ("path", Value::from(uri.path())),
            ("query", Value::object(query.map(|(name, value)| (name, Value::from(&*value))))),
            ("body", Value::from_json(&body).unwrap_or_else(|_| Value::from(body))),
        ]);
        response(&script.lock()(&request))
    };
    axum::serve(listener, axum::Router::new().fallback(respond)).await.unwrap();
}

fn response(answer: &Answer) -> Response<Body> {
    let mut response = Response::builder().status(answer.status);
    for (name, value) in answer.headers.as_object().into_iter().flatten() {
        response = response.header(&**name, &*value.to_text());
    }
    match &answer.body {
        Value::Null => response.body(Body::empty()),
        Value::String(text) => response.body(text.to_string().into()),
        body => response.header("content-type", "application/json").body(body.to_json().into()),
    }
    .unwrap()
}
