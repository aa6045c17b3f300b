//! `spalla demo`: three gateway processes on this machine with simulated devices over real MQTT, a control plane, and faults. Either
//! with stories to play in a browser, or as a script (`--headless`) that verifies the guarantees and writes a report.
//!
//! The demo uses a mesh as any operator does: through the command line, the public API and MQTT. It starts all gateways and commands with
//! the executable that it runs in.

mod assets;
mod company;
mod devices;
mod headless;
mod measure;
mod mesh;
mod network;
mod pages;
pub mod past;
mod people;
mod stories;
mod systems;
mod terminal;

pub use devices::hikvision;
pub use network::{ports, proxy};

use anyhow::{Context, Result, bail};
use company::visitors::Visitors;
use company::{filled_day, living_building};
use mesh::environment::Environment;
use pages::progress::Progress;
use pages::start_page::StartPage;
use spalla_broker::clock;
use spalla_shared::time::Timestamp;
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;
use stories::player::Player;

const DAY: Duration = Duration::from_secs(24 * 60 * 60);
/// Maximum number of visits per run.
const VISITS_MAX: u64 = 1_000;

/// Prints a progress message.
type Log = Arc<dyn Fn(&str) + Send + Sync>;

/// The values of the setting `peers.timing`.
#[derive(Clone, Copy, Debug, Default, serde::Serialize, clap::ValueEnum)]
#[serde(rename_all = "lowercase")]
enum Timing {
    /// One campus: round trips below 5 ms, and disks that sync within a few milliseconds.
    Lan,
    /// One metropolitan network: round trips below 30 ms.
    #[default]
    Metro,
    /// Round trips up to 150 ms.
    Wan,
}

#[derive(Debug, clap::Args)]
pub struct Args {
    /// Run a script with faults instead of the start page. Exit code 0 only if all guarantees held.
    #[arg(long)]
    headless: bool,
    /// Measure latencies, throughput, failover time and memory, and print a table. Without PART: all parts, in some minutes.
    #[arg(long, conflicts_with = "headless", value_enum, value_name = "PART", num_args = 0..)]
    measure: Option<Vec<measure::Part>>,
    /// Network latency for which the Raft timeouts are chosen.
    #[arg(long, value_enum, default_value_t)]
    timing: Timing,
    /// Number of visits in the script.
    #[arg(long, default_value_t = 24)]
    visits: u64,
    /// Output file for the JSON report of the script [default: standard output].
    #[arg(long, value_name = "FILE")]
    report: Option<PathBuf>,
    /// Days for which the company has worked when the start page opens.
    #[arg(long, value_name = "DAYS", default_value_t = 30, value_parser = clap::value_parser!(u32).range(0..=60))]
    history: u32,
    /// Keep the folders of the gateways, including their logs, in this new folder.
    #[arg(long, value_name = "FOLDER")]
    keep: Option<PathBuf>,
    /// Run only a simulated Hikvision controller, on this port of loopback; 0 is any free one.
    #[arg(long, value_name = "PORT", exclusive = true, hide = true)]
    hikvision: Option<u16>,
    /// Run a gateway that has no data yet, on the clock of the demo that has started it.
    #[arg(long, value_name = "CONFIG", exclusive = true, hide = true)]
    pub new_gateway: Option<PathBuf>,
}

impl Args {
    /// Whether a person tries the demo in a browser.
    fn is_interactive(&self) -> bool {
        !self.headless && self.measure.is_none() && self.hikvision.is_none()
    }
}

pub fn run(args: Args) -> Result<ExitCode> {
    if args.visits == 0 || args.visits > VISITS_MAX {
        bail!("invalid --visits {}; use 1 to {VISITS_MAX}", args.visits);
    }
    let temporary = match &args.keep {
        Some(folder) => {
            std::fs::create_dir(folder).with_context(|| format!("cannot create --keep {}", folder.display()))?;
            None
        }
        None => Some(tempfile::Builder::new().prefix("spalla-demo-").tempdir()?),
    };
    let folder = args.keep.clone().or_else(|| temporary.as_ref().map(|folder| folder.path().to_path_buf())).context("a folder")?;
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?;
    let outcome = runtime.block_on(async {
        tokio::select! {
            outcome = play(&args, &folder) => outcome,
            // Dropping the environment kills the gateways. They also stop by themselves when this process ends.
            _ = tokio::signal::ctrl_c() => if args.is_interactive() { Ok(ExitCode::SUCCESS) } else { bail!("interrupted") },
        }
    });
    runtime.shutdown_timeout(Duration::from_secs(2));
    outcome
}

async fn play(args: &Args, folder: &std::path::Path) -> Result<ExitCode> {
    if let Some(port) = args.hikvision {
        println!("{}", hikvision::Hikvision::start(port, 0).await.with_context(|| format!("cannot listen on port {port}"))?.url());
        eprintln!("User {}, password {}. Press Ctrl-C to end it.", hikvision::USER, hikvision::PASSWORD);
        return std::future::pending().await;
    }
    if args.is_interactive() {
        return open_company(args, folder).await;
    }
    let log = log_to_terminal();
    let (environment, streams) = Environment::start(folder, args.timing, &*log).await?;
    if let Some(parts) = &args.measure {
        measure::run(parts, environment, streams, folder, log).await?;
        return Ok(ExitCode::SUCCESS);
    }
    let visitors = Visitors::new(environment.clone(), streams);
    let report = headless::script::play(environment, visitors, args.visits, log).await?;
    let text = serde_json::to_string_pretty(&report)?;
    match args.report.as_deref().filter(|path| *path != std::path::Path::new("-")) {
        Some(path) => std::fs::write(path, format!("{text}\n")).with_context(|| path.display().to_string())?,
        None => println!("{text}"),
    }
    for violation in &report.violations {
        eprintln!("violated: {violation}");
    }
    Ok(if report.ok { ExitCode::SUCCESS } else { ExitCode::from(1) })
}

fn log_to_terminal() -> Log {
    let start = std::time::Instant::now();
    Arc::new(move |text: &str| eprintln!("{:7.1} s  {text}", start.elapsed().as_secs_f64()))
}

/// Plays the history of the company, then its present day until the process ends. The start page shows the progress from the beginning.
async fn open_company(args: &Args, folder: &std::path::Path) -> Result<ExitCode> {
    clock::set_behind(DAY * args.history);
    let page = StartPage::serve(Progress::new(args.history)).await?;
    terminal::announce(&page.url());
    let print = log_to_terminal();
    let log = |step: &str| {
        print(step);
        page.progress.begin(step);
    };
    let (environment, streams) = Environment::start(folder, args.timing, &log).await?;
    let visitors = Visitors::new(environment.clone(), streams);
    log("setting up the company");
    let readers = filled_day::declare(&environment).await?;
    let player = Player { environment: environment.clone(), opened: Arc::default(), readers };
    let mut saved = player.begin();
    player.play_part("company", &mut saved).await.context("cannot set up the company")?;
    if args.history > 0 {
        log(&format!("working through the last {} days", args.history));
        saved.insert("days".into(), args.history.into());
        player.play_part("history", &mut saved).await.context("cannot play the history; start without one, with --history 0")?;
        environment.move_clock(Timestamp(jiff::Timestamp::now().as_millisecond()).plus(1_000)).await?;
        environment.api.forget_sessions();
    }
    log("receiving the first visitors of today");
    let _day = filled_day::start(&environment, &player.readers, &visitors, &player.opened).await?;
    let _building = living_building::start(&environment, &visitors, &player.opened);
    let interface = network::failover_proxy::start(environment.api_addresses.clone()).await?;
    page.open(player, visitors, interface);
    terminal::report_ready(&page.url());
    std::future::pending().await
}
