//! A fire in a large building. Measures the time from the request that starts its plan to the last door and to the last push message.
//!
//! The push service is simulated on loopback, without TLS. It answers each message after a delay.

use super::company::devices::{Devices, Received};
use super::company::setup::{SETUP_TIMEOUT, declare_all, declare_company, wait_mirrored};
use super::company::{Company, SITES};
use super::doors::PAUSE;
use super::program::Program;
use super::report::Report;
use crate::api::Api;
use crate::mesh::Mesh;
use crate::node::Node;
use crate::stats::millis;
use crate::wait::until_within;
use futures::StreamExt;
use serde::Serialize;
use serde_json::json;
use spalla_api::access::emergencies::{EmergencyEnd, EndEmergency, NewEmergency, StartEmergency};
use spalla_api::access::muster::{RollCallQuery, ShowRollCall};
use spalla_api::people::messages::{AddPushDevice, NewPushDevice};
use std::collections::HashSet;
use std::time::{Duration, Instant};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;
use tokio::time::timeout_at;

const PLAN: &str = "{ kind: emergency-plan, name: fire, title: Fire, fire: true, doors: [ { mode: release } ], tell: [ { to: inside } ], \
                    roll_call: { muster_point: Car park } }";
/// Of the browser in RFC 8291. Each message is still encrypted with a key of its own.
const BROWSER_KEY: &str = "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4";
const BROWSER_SECRET: &str = "BTBZMqHH6r4Tts7J_aSIgg";
/// One in so many people is a warden or a guard.
const RESPONDER_ONE_IN: usize = 50;
/// The gateway sends so many pushes at the same time, and these can overtake each other.
const PUSHES_AT_ONCE: usize = 128;
const SETUPS_AT_ONCE: usize = 8;
const FIRE_TIMEOUT: Duration = Duration::from_secs(60);

/// Measures how fast an emergency plan reaches the doors of a building, and the phones of the people in it.
#[derive(clap::Args, Serialize)]
pub struct Args {
    /// People inside, each with one device for push messages.
    #[arg(long, default_value_t = 2_000, value_parser = clap::value_parser!(u16).range(1..=20_000))]
    people: u16,
    #[arg(long, default_value_t = 1_200, value_parser = clap::value_parser!(u16).range(1..=2_000))]
    doors: u16,
    /// Time that the push service takes to answer.
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u16).range(0..=2_000))]
    push_ms: u16,
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..=100))]
    fires: u8,
    #[command(flatten)]
    #[serde(flatten)]
    program: Program,
}

/// Times since the request. Null: one is missing.
#[derive(Serialize)]
struct FireReport {
    last_door_ms: Option<u64>,
    last_responder_ms: Option<u64>,
    last_push_ms: Option<u64>,
    /// Pushes to others that arrived before the last one to a warden or a guard.
    before_last_responder: usize,
}

/// The number of a person, and when the push service has accepted a message for them.
type Push = (usize, Instant);

pub async fn run(args: Args, report: &mut Report) {
    let (people, doors) = (usize::from(args.people), usize::from(args.doors));
    let (service, mut pushes) = start_push_service(Duration::from_millis(args.push_ms.into())).await;
    let mut mesh = Mesh::init(&args.program.path(), &SITES);
    for index in 0..SITES.len() {
        mesh.configure(index, |config| config.notify.push_services = vec![service.clone()]);
    }
    mesh.start_all();
    mesh.wait_ready().await;
    let company = Company::new(people, doors, doors, 2);
    declare_company(&mesh, &company, 5_000).await;
    let api = &mesh.nodes[0].api;
    let responders = (0..people).filter(|person| is_responder(*person)).map(|person| {
        let mut declared = Company::card_holder(person);
        declared["roles"] = json!([if person.is_multiple_of(2 * RESPONDER_ONE_IN) { "guard" } else { "fire-warden" }]);
        declared
    });
    declare_all(api, responders, 5_000).await;
    api.declare(PLAN).await;
    wait_mirrored(&mesh.nodes, SITES.len()).await;
    futures::stream::iter(0..people).for_each_concurrent(SETUPS_AT_ONCE, |person| subscribe(api, &service, person)).await;
    let mut devices = Devices::connect(&mesh, &company, Duration::ZERO).await;
    let_in(api, &devices, people).await;

    let mut fires = Vec::new();
    for _ in 0..args.fires {
        tokio::time::sleep(PAUSE).await;
        fires.push(measure_fire(api, &mut devices, &mut pushes, (people, doors)).await);
        tokio::time::sleep(PAUSE).await;
        let end = || EmergencyEnd { reason: "benchmark".into(), ..EmergencyEnd::default() };
        api.expect(|| EndEmergency { site: SITES[0].into(), plan: "fire".into(), body: end() }).await;
    }

    let panics: Vec<String> = mesh.nodes.iter().flat_map(Node::panics).collect();
    report.print(json!({ "options": args, "fires": fires, "panics": panics }));
    report.require(panics.is_empty(), "a gateway has panicked");
    let slowest = |time: fn(&FireReport) -> Option<u64>| {
        fires.iter().map(|fire| time(fire).map_or(f64::INFINITY, |ms| ms as f64)).fold(0.0, f64::max)
    };
    report.at_most("the last door", slowest(|fire| fire.last_door_ms), 1_000.0, "ms");
    report.at_most("the last push", slowest(|fire| fire.last_push_ms), 10_000.0, "ms");
    let overtaking = fires.iter().map(|fire| fire.before_last_responder).max().unwrap_or(0);
    report.at_most("pushes before the last warden or guard", overtaking as f64, PUSHES_AT_ONCE as f64, "");
}

fn is_responder(person: usize) -> bool {
    person.is_multiple_of(RESPONDER_ONE_IN)
}

async fn subscribe(api: &Api, service: &str, person: usize) {
    let device = NewPushDevice {
        endpoint: format!("{service}/{person}"),
        p256dh: BROWSER_KEY.into(),
        auth: BROWSER_SECRET.into(),
        name: "Phone".into(),
        language: None,
    };
    api.log_in(&Company::person_id(person)).await.expect(|| AddPushDevice { body: device.clone() }).await;
}

/// Returns when everybody is on the roll call.
async fn let_in(api: &Api, devices: &Devices, people: usize) {
    let enter = async |person: usize| {
        let passage = json!({ "direction": "in", "holder": Company::person_id(person) });
        devices.doors[person % devices.doors.len()].publish("passed", &passage).await.expect("the passage is acknowledged");
    };
    futures::stream::iter(0..people).for_each_concurrent(SETUPS_AT_ONCE, enter).await;
    let query = RollCallQuery { limit: Some(1), ..RollCallQuery::default() };
    until_within(SETUP_TIMEOUT, "everybody is inside", async || {
        let list = api.try_call(ShowRollCall { site: SITES[0].into(), query: query.clone() }).await?.data;
        (list.totals.people == people).then_some(())
    })
    .await;
}

async fn measure_fire(api: &Api, devices: &mut Devices, pushes: &mut mpsc::UnboundedReceiver<Push>, counts: (usize, usize)) -> FireReport {
    let (people, doors) = counts;
    let began = Instant::now();
    let deadline = (began + FIRE_TIMEOUT).into();
    let body = NewEmergency { plan: "fire".into(), reason: "benchmark".into(), ..NewEmergency::default() };
    api.call(StartEmergency { site: SITES[0].into(), body }).await.unwrap_or_else(|error| panic!("cannot start the plan: {error:?}"));

    let mut report = FireReport { last_door_ms: None, last_responder_ms: None, last_push_ms: None, before_last_responder: 0 };
    let mut waiting: HashSet<usize> = (0..doors).collect();
    while let Ok(Some(Received { door, command, at })) = timeout_at(deadline, devices.received.recv()).await {
        if command.name == "release" && at > began && waiting.remove(&door) && waiting.is_empty() {
            report.last_door_ms = Some(millis(at - began));
            break;
        }
    }
    let (mut waiting, mut others): (HashSet<usize>, usize) = ((0..people).collect(), 0);
    while let Ok(Some((person, at))) = timeout_at(deadline, pushes.recv()).await {
        if at < began || !waiting.remove(&person) {
            continue;
        }
        if is_responder(person) {
            report.last_responder_ms = Some(millis(at - began));
            report.before_last_responder = others;
        } else {
            others += 1;
        }
        if waiting.is_empty() {
            report.last_push_ms = Some(millis(at - began));
            break;
        }
    }
    eprintln!("{}", json!(report));
    report
}

/// Returns its address. The path of a message is the number of its person.
async fn start_push_service(delay: Duration) -> (String, mpsc::UnboundedReceiver<Push>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let address = format!("http://{}", listener.local_addr().expect("an address"));
    let (pushes_tx, pushes_rx) = mpsc::unbounded_channel();
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            tokio::spawn(serve_pushes(stream, delay, pushes_tx.clone()));
        }
    });
    (address, pushes_rx)
}

async fn serve_pushes(stream: TcpStream, delay: Duration, pushes: mpsc::UnboundedSender<Push>) -> Option<()> {
    let mut stream = BufReader::new(stream);
    loop {
        let mut head = String::new();
        while !head.ends_with("\r\n\r\n") {
            if stream.read_line(&mut head).await.ok()? == 0 {
                return None;
            }
        }
        let person = head.strip_prefix("POST /")?.split(' ').next()?.parse().ok()?;
        let body_len = head.lines().find_map(|line| line.strip_prefix("content-length: "))?.parse().ok()?;
        stream.read_exact(&mut vec![0; body_len]).await.ok()?;
        tokio::time::sleep(delay).await;
        stream.write_all(b"HTTP/1.1 201 Created\r\ncontent-length: 0\r\n\r\n").await.ok()?;
        pushes.send((person, Instant::now())).ok()?;
    }
}
