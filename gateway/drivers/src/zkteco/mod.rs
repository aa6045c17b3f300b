//! The listener for ZKTeco devices, which push their log over HTTP. A log is acknowledged only after its commit.
//!
//! A serial number and a source address are all that identifies one, so its passages are historical: they start no flow and open nothing.
//! An attendance terminal is a device of this driver, and gets no commands. An access controller is a connection.

mod controller;
mod terminal;

pub use controller::{Controller, Controllers, PushError, SCHEME};
pub(crate) use terminal::read_sample;

use crate::assignment::{Assignments, reap};
use crate::redaction::{Keep, Redactor};
use crate::{Command, Driver, Gateway, Link, Outgoing, Trouble};
use async_trait::async_trait;
use http_body_util::{BodyExt, Limited};
use hyper::body::Incoming;
use hyper::{Method, Request, Response, StatusCode};
use hyper_util::rt::TokioIo;
use spalla_shared::device::Profile;
use spalla_shared::device::driver_spec::Protocol;
use spalla_shared::id::DeviceId;
use spalla_shared::problem::Problem;
use spalla_shared::resource::Device;
use spalla_shared::value::Value;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use terminal::Terminal;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::OwnedSemaphorePermit;
use tokio::task::JoinSet;
use tokio::time::{MissedTickBehavior, timeout};

/// Between two looks for silent terminals, and two attempts to listen.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(60);
const BODY_LEN_MAX: usize = 4 * 1024 * 1024;

pub struct ZktecoDriver {
    /// Used only while a terminal or a controller is declared.
    pub listen: SocketAddr,
    pub controllers: Controllers,
}

/// Those with the source address of a connection.
struct Callers {
    terminals: Vec<Arc<Terminal>>,
    controllers: Vec<Arc<Controller>>,
}

/// For fuzzing.
pub fn read_anything(bytes: &[u8]) {
    terminal::read_anything(bytes);
    Redactor::new(&Value::Null).text(&String::from_utf8_lossy(bytes), Keep::KnownWordsAndNumbers);
    controller::rows(&String::from_utf8_lossy(bytes));
}

#[async_trait]
impl Driver for ZktecoDriver {
    fn claims(&self, _: &Device, profile: &Profile) -> bool {
        profile.protocol() == Some(Protocol::Zkteco)
    }

    async fn run(self: Arc<Self>, gateway: Arc<dyn Gateway>) {
        let (mut assignments, mut requests) = (Assignments::new(gateway.clone()), JoinSet::new());
        let mut terminals: Vec<Arc<Terminal>> = Vec::new();
        let mut listener: Option<Result<TcpListener, String>> = None;
        let mut check = tokio::time::interval(CHECK_INTERVAL);
        check.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                mut devices = assignments.next() => {
                    terminals.retain(|terminal| devices.contains(&terminal.device));
                    devices.retain(|device| terminals.iter().all(|terminal| terminal.device != *device));
                    terminals.extend(devices.into_iter().filter_map(|device| Terminal::new(&gateway, device)).map(Arc::new));
                }
                _ = check.tick() => {
                    let is_needed = !terminals.is_empty() || !self.controllers.all().is_empty();
                    listener = if is_needed { Some(self.keep_listening(listener.take()).await) } else { None };
                    let trouble = listener.as_ref().and_then(|bound| bound.as_ref().err()).map(|text| Trouble::new("no-listener", text));
                    terminals.iter().for_each(|terminal| terminal.supervise(self.listen.port(), trouble.clone()));
                }
                Some((stream, peer)) = accept(listener.as_ref().and_then(|bound| bound.as_ref().ok())) => {
                    let source = peer.ip().to_canonical();
                    let terminals = terminals.iter().filter(|terminal| terminal.source == source).cloned().collect();
                    let controllers = self.controllers.all().into_iter().filter(|controller| controller.source == source).collect();
                    requests.spawn(serve(stream, Arc::new(Callers { terminals, controllers })));
                }
                () = reap(&mut requests) => {}
            }
        }
    }
}

impl ZktecoDriver {
    async fn keep_listening(&self, last: Option<Result<TcpListener, String>>) -> Result<TcpListener, String> {
        let is_first = last.is_none();
        if let Some(Ok(listener)) = last {
            return Ok(listener);
        }
        let bound = TcpListener::bind(self.listen).await.map_err(|error| format!("cannot listen on {}: {error}", self.listen));
        if is_first && let Err(problem) = &bound {
            tracing::warn!(%problem, "ZKTeco devices cannot call this gateway; set another port as `devices.zkteco`");
        }
        bound
    }
}

impl Link for ZktecoDriver {
    fn name(&self) -> &'static str {
        Protocol::Zkteco.as_str()
    }

    fn prepare<'a>(&'a self, device: &'a DeviceId, _: Command<'a>) -> Result<Box<dyn Outgoing + 'a>, Problem> {
        Err(Problem::spalla("refused", 409, format!("{device} only reports events, and takes no commands")))
    }
}

async fn accept(listener: Option<&TcpListener>) -> Option<(TcpStream, SocketAddr)> {
    listener?.accept().await.ok()
}

impl Callers {
    fn admit(&self) -> Option<OwnedSemaphorePermit> {
        let mut limits = self.terminals.iter().map(|one| &one.requests).chain(self.controllers.iter().map(|one| &one.requests));
        limits.find_map(|requests| requests.clone().try_acquire_owned().ok())
    }
}

async fn serve(stream: TcpStream, callers: Arc<Callers>) {
    let Some(_permit) = callers.admit() else { return };
    let service = hyper::service::service_fn(move |request| respond(request, callers.clone()));
    let mut server = hyper::server::conn::http1::Builder::new();
    // Without a date, the terminal keeps its own clock.
    server.keep_alive(false).auto_date_header(false).title_case_headers(true);
    _ = timeout(REQUEST_TIMEOUT, server.serve_connection(TokioIo::new(stream), service)).await;
}

async fn respond(request: Request<Incoming>, callers: Arc<Callers>) -> hyper::http::Result<Response<String>> {
    let answer = answer(request, &callers).await;
    let status = answer.as_ref().err().copied().unwrap_or(StatusCode::OK);
    Response::builder().status(status).header("content-type", "text/plain").body(answer.unwrap_or_default())
}

async fn answer(request: Request<Incoming>, callers: &Callers) -> Result<String, StatusCode> {
    let (head, body) = request.into_parts();
    let query: BTreeMap<String, String> = form_urlencoded::parse(head.uri.query().unwrap_or_default().as_bytes()).into_owned().collect();
    let [serial, table, stamp] = ["SN", "table", "Stamp"].map(|name| query.get(name).map_or("", String::as_str));
    let body = Limited::new(body, BODY_LEN_MAX).collect().await.map_err(|_| StatusCode::PAYLOAD_TOO_LARGE)?.to_bytes();
    if let Some(controller) = callers.controllers.iter().find(|controller| controller.serial == serial) {
        return controller.answer(head.uri.path(), &query, &String::from_utf8_lossy(&body)).await;
    }
    let terminal = callers.terminals.iter().find(|terminal| terminal.serial == serial).ok_or(StatusCode::FORBIDDEN)?;
    match head.uri.path() {
        "/iclock/cdata" if head.method == Method::GET => return Ok(terminal.options()),
        "/iclock/cdata" if table == "ATTLOG" => {
            terminal.record_contact();
            let count = terminal.commit(&String::from_utf8_lossy(&body), stamp).await.ok_or(StatusCode::SERVICE_UNAVAILABLE)?;
            return Ok(format!("OK: {count}"));
        }
        // Users, fingerprints and photos are dropped. `rtlog` has the events of access controllers, which must not be lost that way.
        "/iclock/cdata" if table != "rtlog" => {}
        "/iclock/getrequest" | "/iclock/ping" => terminal.record_contact(),
        _ => return Err(StatusCode::NOT_FOUND),
    }
    Ok("OK".into())
}
