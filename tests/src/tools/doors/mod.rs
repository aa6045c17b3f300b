//! Three buildings with the people, doors and access rules of a large company. Measures the time from a card to its door, the time of a
//! lockdown, and the memory of the gateways. Fails if a door has missed a command, or has received a wrong one.

mod pages;

use super::company::cards::present_all;
use super::company::devices::{Devices, Received};
use super::company::setup::declare_company;
use super::company::{Company, SITES};
use super::program::Program;
use super::report::{Report, measure_mib};
use crate::api::start_instance;
use crate::mesh::Mesh;
use crate::node::Node;
use crate::stats::millis;
use crate::wait::until_within;
use serde::Serialize;
use serde_json::{Value, json};
use spalla_api::access::door_modes::{DoorModeQuery, ShowDoorModes};
use std::collections::HashSet;
use std::time::{Duration, Instant};
use tokio::time::timeout_at;

/// Lets the gateways complete the work of one phase before the next one is measured.
pub const PAUSE: Duration = Duration::from_secs(3);
const MODE_TIMEOUT: Duration = Duration::from_secs(30);

/// Measures cards, lockdowns and memory with the people, doors and rules of a large company.
#[derive(clap::Args, Serialize)]
pub struct Args {
    /// People, each with a card.
    #[arg(long, default_value_t = 20_000, value_parser = clap::value_parser!(u32).range(1..=100_000))]
    people: u32,
    /// Doors of all three buildings, each with a reader.
    #[arg(long, default_value_t = 2_000, value_parser = clap::value_parser!(u16).range(1..=6_000))]
    doors: u16,
    /// How many of the doors are in the building that is locked down.
    #[arg(long, default_value_t = 1_200, value_parser = clap::value_parser!(u16).range(1..=2_000))]
    locked_doors: u16,
    #[arg(long, default_value_t = 500, value_parser = clap::value_parser!(u16).range(2..=5_000))]
    rules: u16,
    /// Cards in a second, whether or not the earlier ones have been decided.
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u16).range(1..=1_000))]
    rate: u16,
    /// For how long cards are presented.
    #[arg(long, default_value_t = 30, value_parser = clap::value_parser!(u16).range(1..=3_600))]
    seconds: u16,
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..=100))]
    lockdowns: u8,
    /// Time that a door takes to answer a command.
    #[arg(long, default_value_t = 0, value_parser = clap::value_parser!(u16).range(0..=2_000))]
    answer_ms: u16,
    /// Resources in one request.
    #[arg(long, default_value_t = 5_000, value_parser = clap::value_parser!(u32).range(1..=100_000))]
    batch: u32,
    /// Also measure the pages of the large building's gateway, as an operator.
    #[arg(long)]
    pages: bool,
    /// Time only the addresses that contain one of these texts, separated by commas. Other pages are read once, for their links.
    #[arg(long, requires = "pages", value_delimiter = ',')]
    pages_with: Vec<String>,
    #[command(flatten)]
    #[serde(flatten)]
    program: Program,
}

/// Times since the request.
#[derive(Serialize)]
struct ModeReport {
    /// Null if a door has not received its command.
    last_door_ms: Option<u64>,
    /// Until the API shows all doors as confirmed. Null if it never does.
    confirmed_ms: Option<u64>,
    /// Other commands, and commands to other buildings.
    wrong_commands: usize,
}

pub async fn run(args: Args, report: &mut Report) {
    if args.locked_doors > args.doors {
        return report.refuse(&format!("--locked-doors ({}) must not exceed --doors ({})", args.locked_doors, args.doors));
    }
    let company = Company::new(args.people as usize, args.doors.into(), args.locked_doors.into(), args.rules.into());
    let presentations = company.presentations(usize::from(args.rate) * usize::from(args.seconds));
    let mesh = Mesh::start(&args.program.path(), &SITES).await;
    let mut memory = vec![memory_after("start", &mesh)];

    let began = Instant::now();
    declare_company(&mesh, &company, args.batch as usize).await;
    let declaring_ms = millis(began.elapsed());
    memory.push(memory_after("declaring", &mesh));

    let began = Instant::now();
    let mut devices = Devices::connect(&mesh, &company, Duration::from_millis(args.answer_ms.into())).await;
    let connecting_ms = millis(began.elapsed());
    tokio::time::sleep(PAUSE).await;
    memory.push(memory_after("connecting", &mesh));

    let cards = present_all(&mesh, &mut devices, &presentations, Duration::from_secs(1) / u32::from(args.rate)).await;
    eprintln!("{}", json!(cards));
    memory.push(memory_after("cards", &mesh));

    let (mut lockdowns, mut ends) = (Vec::new(), Vec::new());
    for _ in 0..args.lockdowns {
        for (is_locked, reports) in [(true, &mut lockdowns), (false, &mut ends)] {
            reports.push(set_lockdown(&mesh.nodes[0], &mut devices, args.locked_doors.into(), is_locked).await);
            tokio::time::sleep(PAUSE).await;
        }
    }
    memory.push(memory_after("lockdowns", &mesh));

    let pages = if args.pages { Some(pages::measure(&mesh.nodes[0].api, &args.pages_with).await) } else { None };

    let panics: Vec<String> = mesh.nodes.iter().flat_map(Node::panics).collect();
    let is_complete = |report: &ModeReport| report.confirmed_ms.is_some() && report.wrong_commands == 0;
    let is_correct = cards.faults() + panics.len() == 0
        && lockdowns.iter().chain(&ends).all(is_complete)
        && pages.as_ref().is_none_or(|pages| pages.failed.is_empty());
    report.print(json!({ "options": args, "correct": is_correct, "sites": SITES, "mesh_leader": SITES[mesh.leader().await],
        "declaring_ms": declaring_ms, "connecting_ms": connecting_ms, "cards": cards, "lockdowns": lockdowns, "ends_of_lockdowns": ends,
        "memory": memory, "pages": pages, "panics": panics }));
    report.require(is_correct, "a door or a page has failed, or a gateway has panicked");
}

fn memory_after(phase: &str, mesh: &Mesh) -> Value {
    let mib = |kib_of| measure_mib(&mesh.nodes, kib_of);
    let memory = json!({ "after": phase, "resident_mib": mib(Node::resident_kib), "peak_mib": mib(Node::peak_resident_kib) });
    eprintln!("{memory}");
    memory
}

/// Starts or ends a lockdown with the ready flows. The building of `node` has the first `doors` doors.
async fn set_lockdown(node: &Node, devices: &mut Devices, doors: usize, is_locked: bool) -> ModeReport {
    let (flow, name) = if is_locked { ("spalla/lockdown", "lockdown") } else { ("spalla/end-lockdown", "resume") };
    let began = Instant::now();
    let deadline = (began + MODE_TIMEOUT).into();
    let input = json!({ "site": node.site, "reason": "benchmark" });
    node.api.call(start_instance(flow, input, None)).await.unwrap_or_else(|error| panic!("cannot start {flow}: {error:?}"));

    let mut report = ModeReport { last_door_ms: None, confirmed_ms: None, wrong_commands: 0 };
    let mut waiting: HashSet<usize> = (0..doors).collect();
    while report.last_door_ms.is_none() {
        let Ok(Some(Received { door, command, at })) = timeout_at(deadline, devices.received.recv()).await else { return report };
        // A door that answers slowly gets the same command again, also after the previous measurement has ended.
        if door >= doors || !["lockdown", "resume"].contains(&command.name.as_str()) || command.name != name && at > began {
            report.wrong_commands += 1;
        } else if at > began && waiting.remove(&door) && waiting.is_empty() {
            report.last_door_ms = Some(millis(at - began));
        }
    }
    // Asked only now, because each answer costs the gateway a pass over all doors.
    let query = DoorModeQuery { only: Some("unconfirmed".into()), limit: Some(1), ..DoorModeQuery::default() };
    let confirmed = until_within(Duration::MAX, "all doors are confirmed", async || {
        let shown = node.api.try_call(ShowDoorModes { site: node.site.clone(), query: query.clone() }).await?.data;
        (shown.total == 0 && shown.modes.confirmed == if is_locked { doors } else { 0 }).then(|| millis(began.elapsed()))
    });
    report.confirmed_ms = timeout_at(deadline, confirmed).await.ok();
    eprintln!("{flow}: {}", json!(report));
    report
}
