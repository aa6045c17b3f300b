//! The web server of the controller. It works on the socket, because its faults are what an HTTP library prevents.
//!
//! Below `/mock`, without a login, other programs play the people at the doors: `present` with `{door, card}`, `report` with
//! `{door, minor}`, `down` with `{down}`, and `state`.

use super::controller::{Controller, Fault};
use jiff::Timestamp;
use md5::{Digest, Md5};
use parking_lot::Mutex;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::{sleep, timeout};

pub const USER: &str = "admin";
pub const PASSWORD: &str = "simulated-controller";
const REALM: &str = "DS-K2604";
/// After this many, it refuses the right password too.
const FAILED_LOGINS_MAX: u32 = 5;
const REQUEST_LEN_MAX: u64 = 64 * 1024;
const HEARTBEAT: Duration = Duration::from_secs(10);

struct Request {
    method: String,
    target: String,
    authorization: Option<String>,
    body: String,
}

pub(super) async fn serve(listener: TcpListener, controller: Arc<Mutex<Controller>>) {
    while let Ok((socket, _)) = listener.accept().await {
        let controller = controller.clone();
        tokio::spawn(async move { handle(socket, &controller).await });
    }
}

async fn handle(mut socket: TcpStream, controller: &Mutex<Controller>) -> io::Result<()> {
    socket.set_nodelay(true)?;
    let request = read(&mut socket).await?;
    let path = request.target.split('?').next().unwrap_or_default();
    if let Some(action) = path.strip_prefix("/mock/") {
        let result = play(&mut controller.lock(), action, &serde_json::from_str(&request.body).unwrap_or_default());
        return respond(&mut socket, "200 OK", &result).await;
    }
    let (is_logged_in, fault, latency) = {
        let mut controller = controller.lock();
        if controller.is_down {
            return Ok(());
        }
        let is_logged_in = controller.failed_logins < FAILED_LOGINS_MAX && has_password(&request);
        controller.failed_logins += u32::from(request.authorization.is_some() && !is_logged_in);
        let applies = |(step, fault): &(String, Fault)| path.contains(step) && is_logged_in != matches!(fault, Fault::DelayChallenge(_));
        let position = controller.faults.iter().position(applies);
        (is_logged_in, position.map(|position| controller.faults.remove(position).1), controller.latency)
    };
    if let Some(Fault::DelayChallenge(delay)) = fault {
        sleep(delay).await;
    }
    if !is_logged_in {
        let challenge = format!("Digest qop=\"auth\", realm=\"{REALM}\", nonce=\"{:x}\", stale=\"FALSE\"", rand::random::<u64>());
        return respond(&mut socket, &format!("401 Unauthorized\r\nWWW-Authenticate: {challenge}"), &json!("<userCheck/>")).await;
    }
    if let Some(Fault::Withhold) = fault {
        controller.lock().withheld.push([request.method.clone(), path.to_owned(), request.body.clone()]);
        return Ok(());
    }
    if let Some(Fault::Refuse) = fault {
        return respond(&mut socket, "200 OK", &json!({ "statusCode": 3, "subStatusCode": "deviceError" })).await;
    }
    if path == "/ISAPI/Event/notification/alertStream" {
        return stream(socket, controller).await;
    }
    let answer = controller.lock().answer(&request.method, path, &request.body);
    sleep(latency).await;
    match (fault, answer) {
        (Some(Fault::LoseResponse), _) => Ok(()),
        (_, Ok(body)) => respond(&mut socket, "200 OK", &body).await,
        (_, Err(code)) => respond(&mut socket, "400 Bad Request", &json!({ "statusCode": 6, "subStatusCode": code })).await,
    }
}

fn play(controller: &mut Controller, action: &str, with: &Value) -> Value {
    let (door, now) = (with["door"].as_u64().unwrap_or(1), Timestamp::now());
    match action {
        "present" => return json!({ "admitted": controller.present(door, with["card"].as_str().unwrap_or_default(), now) }),
        "report" => controller.record(json!({ "doorNo": door }), with["minor"].as_u64().unwrap_or_default(), now),
        "down" => controller.set_down(with["down"] == true),
        _ => {}
    }
    let Controller { people, cards, openings, door_status, .. } = controller;
    json!({ "people": people, "cards": cards, "openings": openings, "door_status": door_status })
}

async fn read(socket: &mut TcpStream) -> io::Result<Request> {
    let mut lines = BufReader::new(socket.take(REQUEST_LEN_MAX)).lines();
    let first = lines.next_line().await?.ok_or(io::ErrorKind::UnexpectedEof)?;
    let mut headers = BTreeMap::new();
    while let Some(line) = lines.next_line().await?.filter(|line| !line.is_empty()) {
        headers.extend(line.split_once(':').map(|(name, value)| (name.to_ascii_lowercase(), value.trim().to_owned())));
    }
    let (len, mut body) = (headers.get("content-length").and_then(|len| len.parse().ok()).unwrap_or(0), String::new());
    if lines.into_inner().take(len).read_to_string(&mut body).await? as u64 != len {
        return Err(io::ErrorKind::UnexpectedEof.into());
    }
    let [method, target] = [0, 1].map(|word| first.split(' ').nth(word).unwrap_or_default().to_owned());
    Ok(Request { method, target, authorization: headers.remove("authorization"), body })
}

fn has_password(request: &Request) -> bool {
    let Some(fields) = request.authorization.as_deref().and_then(|header| header.strip_prefix("Digest ")) else { return false };
    let fields: BTreeMap<&str, &str> = fields.split(',').filter_map(|field| field.trim().split_once('=')).collect();
    let field = |name: &str| fields.get(name).map_or("", |value| value.trim_matches('"'));
    let hash = |parts: &[&str]| hex::encode(Md5::digest(parts.join(":")));
    let (login, target) = (hash(&[USER, REALM, PASSWORD]), hash(&[&request.method, &request.target]));
    field("response") == hash(&[&login, field("nonce"), field("nc"), field("cnonce"), "auth", &target])
}

async fn respond(socket: &mut TcpStream, status: &str, body: &Value) -> io::Result<()> {
    let (kind, body) = body.as_str().map_or_else(|| ("json", body.to_string()), |xml| ("xml", xml.to_owned()));
    let head = format!("HTTP/1.1 {status}\r\nConnection: close\r\nContent-Type: application/{kind}\r\nContent-Length: {}", body.len());
    socket.write_all(format!("{head}\r\n\r\n{body}").as_bytes()).await
}

/// No boundary follows a part until there is a next one.
async fn stream(mut socket: TcpStream, controller: &Mutex<Controller>) -> io::Result<()> {
    let mut live_rx = controller.lock().live_tx.subscribe();
    socket.write_all(b"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Type: multipart/mixed; boundary=MIME_boundary\r\n\r\n").await?;
    let part =
        |kind: &str, body: &str| format!("--MIME_boundary\r\nContent-Type: {kind}\r\nContent-Length: {}\r\n\r\n{body}\r\n", body.len());
    loop {
        let parts = match timeout(HEARTBEAT, live_rx.recv()).await {
            Ok(Ok(Some(event))) => part("image/jpeg", "\u{ff}\u{d8}") + &part("application/json; charset=\"UTF-8\"", &event.to_string()),
            Ok(_) => return Ok(()),
            Err(_) => part("application/xml", "<EventNotificationAlert><eventType>videoloss</eventType></EventNotificationAlert>"),
        };
        socket.write_all(parts.as_bytes()).await?;
    }
}
