//! What every connector can rely on: logins, certificates, error rules, and the records of feeds.

mod calls;
mod certificates;
mod logins;
mod records;

use parking_lot::Mutex;
use rustls::pki_types::PrivateKeyDer;
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{ServerConfig, ServerConnection, StreamOwned, SupportedProtocolVersion};
use serde_json::Value;
use spalla_shared::connector::{CompiledConnector, Connection};
use spalla_shared::resource::{Resource, read};
use spalla_systems::http::{Exchange, ExchangeError, HttpClient, LocalCalls, System};
use spalla_systems::secrets::SecretFolder;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpListener;
use std::sync::Arc;
use tokio::time::Instant;

/// Another system, with or without TLS.
#[derive(Clone)]
struct Server {
    port: u16,
    tls: Arc<Mutex<Option<Arc<ServerConfig>>>>,
    /// The text of each request.
    requests: Arc<Mutex<Vec<String>>>,
}

/// The status, which further lines of headers can follow, and the body: JSON, or text that is sent as it is.
type Reply = (&'static str, Value);
const OK: &str = "200 OK";

impl Server {
    fn start(answer: impl Fn(&str) -> Reply + Send + Sync + 'static) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let server = Self { port: listener.local_addr().expect("an address").port(), tls: Arc::default(), requests: Arc::default() };
        let (own, answer) = (server.clone(), Arc::new(answer));
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let (server, answer, tls) = (own.clone(), answer.clone(), own.tls.lock().clone());
                std::thread::spawn(move || match tls {
                    Some(tls) => server.serve(StreamOwned::new(ServerConnection::new(tls).ok()?, stream), &*answer),
                    None => server.serve(stream, &*answer),
                });
            }
        });
        server
    }

    fn serve(&self, stream: impl Read + Write, answer: &dyn Fn(&str) -> Reply) -> Option<()> {
        let mut stream = BufReader::new(stream);
        loop {
            let mut request = String::new();
            while !request.ends_with("\r\n\r\n") {
                stream.read_line(&mut request).ok().filter(|read| *read > 0)?;
            }
            let length = request.lines().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
            stream.by_ref().take(length.unwrap_or(0)).read_to_string(&mut request).ok()?;
            self.requests.lock().push(request.clone());
            let (head, body) = answer(&request);
            let body = body.as_str().map_or_else(|| body.to_string(), str::to_owned);
            let response = format!("HTTP/1.1 {head}\r\ncontent-type: application/json\r\ncontent-length: {}\r\n\r\n{body}", body.len());
            stream.get_mut().write_all(response.as_bytes()).and_then(|()| stream.get_mut().flush()).ok()?;
        }
    }

    /// `key` need not be that of the certificate.
    fn present(&self, certificate: &rcgen::Certificate, key: &rcgen::KeyPair, version: &'static SupportedProtocolVersion) {
        let provider = spalla_broker::tls::provider();
        let key = provider.key_provider.load_private_key(PrivateKeyDer::Pkcs8(key.serialize_der().into())).expect("a key");
        let identity = SingleCertAndKey::from(CertifiedKey::new(vec![certificate.der().clone()], key));
        let config = ServerConfig::builder_with_provider(provider).with_protocol_versions(&[version]).expect("a version");
        *self.tls.lock() = Some(Arc::new(config.with_no_client_auth().with_cert_resolver(Arc::new(identity))));
    }

    fn url(&self) -> String {
        format!("{}://127.0.0.1:{}", if self.tls.lock().is_some() { "https" } else { "http" }, self.port)
    }

    fn received(&self, text: &str) -> Vec<String> {
        self.requests.lock().iter().filter(|request| request.contains(text)).cloned().collect()
    }
}

/// A connection without a gateway.
struct Caller {
    http: HttpClient,
    connection: Connection,
    connector: CompiledConnector,
    secrets: tempfile::TempDir,
}

impl Caller {
    /// `keys`: further lines of the connector, whose login has the name `login`. `secret`: the lines of its file.
    fn new(server: &Server, keys: &str, secret: &str) -> Self {
        let text = format!(
            "kind: connector\nname: c\nversion: 1\nparameters: {{ url: {{}}, tenant: {{ optional: true }} }}\nbase: '{{url}}'\n\
             check: {{ method: POST, path: /me, body: '{{ params: {{ a: 1 }} }}' }}\n{keys}\n---\n\
             {{ kind: connection, name: c, connector: c, parameters: {{ url: '{}' }}, secrets: {{ login: file }} }}",
            server.url()
        );
        let resources = read(&text).expect("valid resources");
        let [Resource::Connector(connector), Resource::Connection(connection)] = &*resources else { panic!("{resources:?}") };
        let secrets = tempfile::tempdir().expect("a folder");
        std::fs::write(secrets.path().join("file"), format!("hosts: [ 127.0.0.1 ]\n{secret}")).expect("a file");
        let connector = CompiledConnector::new(connector).expect("a valid connector");
        Self { http: HttpClient::new(LocalCalls::Allowed), connection: connection.clone(), connector, secrets }
    }

    fn system(&self) -> System<'_> {
        System { connection: &self.connection, connector: &self.connector, secrets: SecretFolder::new(Some(self.secrets.path().into())) }
    }

    async fn send_until(&self, until: Instant) -> Result<Exchange, ExchangeError> {
        let request = self.connector.check_request(&self.system().parameters()).expect("a check").expect("a request");
        self.http.exchange(&self.system(), &request, &[], until).await
    }

    /// The status, or the problem.
    async fn send(&self) -> Result<u16, String> {
        let sent = self.send_until(Instant::now() + spalla_tests::STEP_TIMEOUT).await;
        sent.map(|exchange| exchange.answer.status).map_err(|error| format!("{error:?}"))
    }
}
