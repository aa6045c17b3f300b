//! `cargo run --profile dist -p spalla-tests -- doors`: three buildings with the people, doors and access rules of a large company. Measures the
//! time from a card to its door, the time of a lockdown, and the memory of the gateways.
//!
//! Prints one JSON object; progress goes to stderr. Exits with 1 if a door has missed a command, or has received a wrong one.

pub(super) mod company;
pub(super) mod devices;
mod pages;

use crate::api::start_instance;
use crate::mesh::{Mesh, profile};
use crate::node::Node;
use crate::stats::{LatencySummary, millis, rounded};
use crate::wait::{until, until_within};
use company::{Company, Presentation, SITES, Verdict};
use devices::{Devices, Received};
use serde::Serialize;
use serde_json::{Value, json};
use spalla_api::access::door_modes::{DoorModeQuery, ShowDoorModes};
use spalla_api::content::Yaml;
use spalla_api::devices::list::{DeviceQuery, ListDevices};
use spalla_api::mesh::members::ShowMeshStatus;
use spalla_api::mesh::status::ShowGatewayStatus;
use spalla_api::resources::apply::{ApplyQuery, ApplyResources};
use spalla_shared::resource::BadgeKind;
use spalla_shared::semantics::DOORS;
use std::collections::{BTreeMap, HashMap, HashSet};
use std::process::ExitCode;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::time::timeout_at;

const SETUP_TIMEOUT: Duration = Duration::from_secs(300);
/// Lets the gateways complete the work of one phase before the next one is measured.
const PAUSE: Duration = Duration::from_secs(3);
/// After the last card: as long as an opening is valid, so that a wrong one is still noticed.
const OPENING_TIMEOUT: Duration = Duration::from_secs(3);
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
    /// Another build of the gateway, to compare it with this one.
    #[arg(long)]
    program: Option<String>,
}

#[derive(Serialize)]
pub(super) struct CardReport {
    /// By what the rules allow.
    presented: BTreeMap<Verdict, usize>,
    /// From the reader's message to the door's receipt of the opening.
    pub(super) card_to_door: LatencySummary,
    /// How much later than planned this program has sent the cards.
    sent_late: LatencySummary,
    unacknowledged: usize,
    not_opened: usize,
    /// Openings for a refused card, second openings, and other commands.
    wrong_commands: usize,
    /// Processor time of each gateway.
    cores: Vec<f64>,
}

impl CardReport {
    pub(super) fn faults(&self) -> usize {
        self.unacknowledged + self.not_opened + self.wrong_commands
    }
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

pub fn run(args: Args) -> ExitCode {
    if args.locked_doors > args.doors {
        eprintln!("error: --locked-doors ({}) must not exceed --doors ({})", args.locked_doors, args.doors);
        return ExitCode::from(2);
    }
    spalla_service::open_file_limit::raise_limit();
    let program = args.program.clone().unwrap_or_else(|| std::env::current_exe().expect("this program has a path").display().to_string());
    // One thread leaves the other cores to the gateways.
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
    let (report, is_correct) = runtime.block_on(measure(&program, &args));
    println!("{report}");
    if is_correct { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

async fn measure(program: &str, args: &Args) -> (Value, bool) {
    let company = Company::new(args.people as usize, args.doors.into(), args.locked_doors.into(), args.rules.into());
    let presentations = company.presentations(usize::from(args.rate) * usize::from(args.seconds));
    let mesh = Mesh::start(program, &SITES).await;
    let mut memory = vec![memory_after("start", &mesh)];

    let began = Instant::now();
    declare(&mesh, &company, args.batch as usize).await;
    let declaring_ms = millis(began.elapsed());
    memory.push(memory_after("declaring", &mesh));

    let began = Instant::now();
    let ports: Vec<u16> = mesh.nodes.iter().map(|node| node.devices_port).collect();
    let mut devices = Devices::connect(&company, &ports, Duration::from_millis(args.answer_ms.into())).await;
    wait_online(&mesh, &company).await;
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
    let report = json!({ "options": args, "correct": is_correct, "sites": SITES, "mesh_leader": SITES[mesh.leader().await],
        "declaring_ms": declaring_ms, "connecting_ms": connecting_ms, "cards": cards, "lockdowns": lockdowns, "ends_of_lockdowns": ends,
        "memory": memory, "pages": pages, "panics": panics });
    (report, is_correct)
}

fn memory_after(phase: &str, mesh: &Mesh) -> Value {
    let mib = |kib: fn(&Node) -> u64| mesh.nodes.iter().map(|node| rounded(kib(node) as f64 / 1024.0)).collect::<Vec<_>>();
    let memory = json!({ "after": phase, "resident_mib": mib(Node::resident_kib), "peak_mib": mib(Node::peak_resident_kib) });
    eprintln!("{memory}");
    memory
}

/// Returns when each gateway has the resources in all its groups.
pub(super) async fn declare(mesh: &Mesh, company: &Company, batch: usize) {
    let api = &mesh.nodes[0].api;
    until("the mesh knows access rules", async || (api.try_call(ShowMeshStatus {}).await?.data.semantics >= DOORS).then_some(())).await;
    for name in ["turnstile", "card-reader"] {
        api.declare(&profile(name)).await;
    }
    let client = api.client().with_timeout(SETUP_TIMEOUT);
    for resources in company.resources(spalla_broker::clock::wall_now()).chunks(batch) {
        let yaml = resources.iter().map(Value::to_string).collect::<Vec<_>>().join("\n---\n");
        let request = || ApplyResources { query: ApplyQuery::default(), body: Yaml(yaml.clone()) };
        until_within(SETUP_TIMEOUT, "the resources are declared", async || match client.call(request()).await {
            Ok(_) => Some(()),
            Err(error) if crate::api::is_retryable(error.status.as_u16()) => None,
            Err(error) => panic!("cannot declare the resources: {error:?}"),
        })
        .await;
    }
    let groups = api.expect(|| ShowGatewayStatus {}).await.data.groups;
    let declared = groups.iter().find(|group| group.group.site().is_none()).expect("the mesh group").declared_index;
    for node in &mesh.nodes {
        until_within(SETUP_TIMEOUT, "all groups have the resources", async || {
            let groups = node.api.try_call(ShowGatewayStatus {}).await?.data.groups;
            let current = groups.iter().filter(|group| group.mirrored_index.unwrap_or(group.declared_index) >= declared);
            (current.count() == 1 + SITES.len()).then_some(())
        })
        .await;
    }
}

/// Waits until the mesh group and the group of each site know that its devices are connected.
pub(super) async fn wait_online(mesh: &Mesh, company: &Company) {
    for (index, node) in mesh.nodes.iter().enumerate() {
        let count = 2 * company.sites.iter().filter(|site| **site == index).count();
        for group in ["mesh".to_owned(), format!("site:{}", node.site)] {
            let (site, group) = (Some(node.site.clone()), Some(group));
            let query = DeviceQuery { site, group, online: Some(true), limit: Some(1), ..DeviceQuery::default() };
            until_within(SETUP_TIMEOUT, "all devices are online", async || {
                (node.api.try_call(ListDevices { query: query.clone() }).await?.total >= count).then_some(())
            })
            .await;
        }
    }
}

pub(super) async fn present_all(mesh: &Mesh, devices: &mut Devices, presentations: &[Presentation], interval: Duration) -> CardReport {
    let cpu_before: Vec<Duration> = mesh.nodes.iter().map(Node::cpu_time).collect();
    let (began, mut due) = (Instant::now(), Instant::now());
    let (mut presented, mut late, mut acknowledgements) = (BTreeMap::new(), Vec::new(), Vec::new());
    // When each allowed card was sent, by its door and badge.
    let mut expected: HashMap<(usize, Arc<str>), Instant> = HashMap::new();
    for Presentation { person, door, verdict } in presentations {
        let card = Company::card(*person);
        let (badge, send) = (BadgeKind::Card.id(&card), devices.present(*door, &card));
        due += interval;
        tokio::time::sleep_until(due.into()).await;
        late.push(due.elapsed());
        *presented.entry(*verdict).or_default() += 1;
        if *verdict == Verdict::Allowed {
            expected.insert((*door, badge), Instant::now());
        }
        acknowledgements.push(tokio::spawn(send));
    }
    let cores = |(node, before): (&Node, Duration)| rounded((node.cpu_time() - before).div_duration_f64(began.elapsed()));
    let cores = mesh.nodes.iter().zip(cpu_before).map(cores).collect();

    let (deadline, mut unacknowledged) = (Instant::now() + MODE_TIMEOUT, 0);
    for acknowledgement in acknowledgements {
        unacknowledged += usize::from(!matches!(timeout_at(deadline.into(), acknowledgement).await, Ok(Ok(true))));
    }
    tokio::time::sleep(OPENING_TIMEOUT).await;
    let (mut times, mut wrong_commands) = (Vec::new(), 0);
    while let Ok(Received { door, command, at }) = devices.received.try_recv() {
        let badge = command.args.get("credentialId").and_then(|badge| badge.as_str()).filter(|_| command.name == "open");
        match badge.and_then(|badge| expected.remove(&(door, badge.into()))) {
            Some(sent_at) => times.push(at - sent_at),
            None => wrong_commands += 1,
        }
    }
    let (card_to_door, sent_late) = (LatencySummary::of(times), LatencySummary::of(late));
    CardReport { presented, card_to_door, sent_late, unacknowledged, not_opened: expected.len(), wrong_commands, cores }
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
