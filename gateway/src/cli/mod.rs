//! The command line. Each command has a module of its name. Commands that talk to a gateway use its public API; `run`, `init`, `demo`,
//! `restore`, `recover` and the flow and profile tools work locally.

mod client;
mod devices;
mod documents;
mod doors;
mod error;
mod flow;
mod gateways;
mod input;
mod instance;
mod list_file;
mod names;
mod output;
mod overview;
mod people;
mod progress;
mod records;
mod reference;
mod resources;
mod sessions;
mod systems;
mod visits;
mod work_item;

use anyhow::Result;
use client::{Client, Connection};
use doors::door_mode::DoorModeCommand;
use spalla_node::run::WebInterface;
use spalla_shared::id::Actor;
use std::process::ExitCode;

#[derive(clap::Parser)]
#[command(
    name = "spalla",
    version,
    about = "Building orchestration over MQTT that keeps running when a site, a gateway or the cloud is down",
    propagate_version = true
)]
struct Cli {
    #[command(flatten)]
    connection: Connection,
    /// Print JSON instead of text.
    #[arg(long, global = true, help_heading = client::GLOBAL_OPTIONS)]
    json: bool,
    #[command(subcommand)]
    command: Command,
}

#[derive(clap::Subcommand)]
enum Command {
    /// Run a gateway.
    Run(spalla_node::run::Confirmations),
    /// Create the CA of a new mesh, and a configuration file, certificates and tokens for each site.
    Init(gateways::init::InitArgs),
    /// Run a demo on this machine: three gateways, simulated devices, a control plane and faults.
    #[cfg(feature = "demo")]
    Demo(spalla_demo::Args),
    /// Run a control plane for many buildings, and connect this gateway's mesh to one.
    #[cfg(feature = "cloud")]
    #[command(subcommand)]
    Cloud(gateways::cloud::CloudCommand),
    /// Log in, with a password or a one-time code.
    Login(people::login::LoginArgs),
    /// End the session.
    Logout(people::login::LogoutArgs),
    /// Show who is logged in, with roles and permissions.
    Whoami,
    /// Explain whether a person may do something, e.g. `spalla can gus@example.com open hq`.
    Can(people::login::CanArgs),
    /// Import, export and erase people, invite them to log in, and end their sessions.
    #[command(subcommand)]
    Person(people::person::PersonCommand),
    /// Cards, number plates and PINs of people.
    #[command(subcommand)]
    Badge(people::badge::BadgeCommand),
    /// Manage API tokens for programs.
    #[command(subcommand)]
    Token(people::token::TokenCommand),
    /// Show the status of the gateway.
    Status,
    /// List people, or find some.
    People(people::person::ListArgs),
    /// List the open alarms. Exits with 1 if those of a building are unknown.
    Alarms(doors::alarms::AlarmArgs),
    /// Open a door once. Exits with 1 unless the door confirms it.
    Open(doors::door_mode::OpenArgs),
    /// Lock a building or an area down, or end that.
    Lockdown {
        #[command(flatten)]
        lockdown: doors::door_mode::LockdownArgs,
        /// End the lockdown. A policy may require approvals.
        #[arg(long)]
        end: bool,
    },
    /// List the declared resources of a kind, or print one, e.g. `spalla get device hq/door-1`.
    Get(resources::get::GetArgs),
    /// Apply declared resources: flows, registers, devices, people, access rules, kinds of visit and all others.
    Apply(resources::apply::ApplyArgs),
    /// Delete a declared resource that nothing uses any more, e.g. `spalla delete device hq/door-1`.
    Delete(resources::delete::DeleteArgs),
    /// Check, test, draw and manage flow definitions.
    #[command(subcommand)]
    Flow(flow::FlowCommand),
    /// List and deploy the flows, profiles and connectors that are built in.
    #[command(subcommand)]
    Library(resources::library::LibraryCommand),
    /// Start, inspect and control flow instances.
    #[command(subcommand)]
    Instance(instance::InstanceCommand),
    /// List and complete work items: approvals and checklists for people.
    #[command(subcommand)]
    WorkItem(work_item::WorkItemCommand),
    /// Invite visitors, check them in and out, and list their visits.
    #[command(subcommand)]
    Visit(visits::visit::VisitCommand),
    /// Manage devices and their logins.
    #[command(subcommand)]
    Device(devices::device::DeviceCommand),
    /// List the sites, and set their titles, time zones and addresses.
    #[command(subcommand)]
    Site(resources::site::SiteCommand),
    /// Show and set the name and logo of the organisation, and how long visits and leavers are kept.
    #[command(subcommand)]
    Organisation(resources::organisation::OrganisationCommand),
    /// Show, set and test the mail server of the mesh.
    #[command(subcommand)]
    Mail(systems::mail::MailCommand),
    /// Show the QR codes of credentials.
    #[command(subcommand)]
    Credential(doors::credential::CredentialCommand),
    /// Replace the secrets of a gateway: its API token, its signing key and its certificates.
    #[command(subcommand)]
    Credentials(gateways::rotation::SecretsCommand),
    /// Show who may open which door and who has passed, manage access groups, and hold doors open.
    #[command(subcommand)]
    Access(doors::access::AccessCommand),
    /// Keep a person, a badge or a pass out, also while a building is cut off.
    #[command(subcommand)]
    Block(doors::block::BlockCommand),
    /// Inspect areas, and reset anti-passback.
    #[command(subcommand)]
    Area(doors::area::AreaCommand),
    /// List monitors, and export the readings that they keep.
    #[command(subcommand)]
    Monitor(devices::monitor::MonitorCommand),
    /// Lock a building down, and see which doors have confirmed a lockdown or a fire release.
    #[command(subcommand)]
    DoorMode(DoorModeCommand),
    /// Start and end emergency plans, and see what is in force.
    #[command(subcommand)]
    Emergency(doors::emergency::EmergencyCommand),
    /// Manage service clients: MQTT clients that are not devices, such as dashboards.
    #[command(subcommand)]
    Client(devices::service_client::ClientCommand),
    /// List and test webhooks: addresses at which other systems report events.
    #[command(subcommand)]
    Webhook(systems::webhook::WebhookCommand),
    /// Manage connections to other systems: ticketing, HRMS, ERP, calendars.
    #[command(subcommand)]
    Connection(systems::connection::ConnectionCommand),
    /// List and test connectors: how the API of a product is used.
    #[command(subcommand)]
    Connector(systems::connector::ConnectorCommand),
    /// Show policies, the rules for all flows, and test them with the recorded history.
    #[command(subcommand)]
    Policy(resources::policy::PolicyCommand),
    /// Show changes of rules that wait for the approval of other people.
    #[command(subcommand)]
    Change(resources::change::ChangeCommand),
    /// Test device profiles.
    #[command(subcommand)]
    Profile(devices::profile::ProfileCommand),
    /// Record what a device or another system sends, without secrets and personal data.
    Record(devices::recording::RecordArgs),
    /// Read a recording again, without a gateway, and show what is read differently.
    Replay(devices::recording::ReplayArgs),
    /// Read and verify the audit trail.
    #[command(subcommand)]
    Audit(records::audit::AuditCommand),
    /// Show, delete and export the history of a gateway.
    #[command(subcommand)]
    History(records::history::HistoryCommand),
    /// Manage the gateways of the mesh.
    #[command(subcommand)]
    Mesh(gateways::mesh::MeshCommand),
    /// Back up the mesh to a file.
    Backup(gateways::backup::BackupArgs),
    /// Restore a mesh from a backup into the empty data folder of its first gateway.
    Restore(gateways::backup::RestoreArgs),
    /// Recover the mesh from the data folder of one gateway after the permanent loss of a majority.
    Recover(gateways::backup::RecoverArgs),
    /// Prepare an upgrade to this version of the program. The package manager of each machine installs it.
    Upgrade {
        /// Check whether the mesh is ready for this version. Changes nothing.
        #[arg(long)]
        check: bool,
    },
    /// Collect what others need to understand a problem: status, settings, versions and log, without secrets and e-mail addresses.
    SupportBundle(gateways::support::SupportArgs),
    /// Print the completion script for a shell, e.g. `spalla completion bash > /etc/bash_completion.d/spalla`.
    Completion {
        /// The shell to complete commands in.
        shell: clap_complete::Shell,
    },
    /// List all commands, and the options that they share.
    Commands,
    /// Write the manual pages into a folder.
    #[command(hide = true)]
    Manual { folder: std::path::PathBuf },
}

/// The definition of the command line, with the short help.
pub fn definition() -> clap::Command {
    let program = <Cli as clap::CommandFactory>::command();
    let help = overview::describe(&program);
    program.override_help(help)
}

fn parse(arguments: Vec<std::ffi::OsString>) -> Result<Cli, clap::Error> {
    clap::FromArgMatches::from_arg_matches(&definition().try_get_matches_from(arguments)?)
}

/// Runs the command line. Exit codes: 0 success, 1 failure, 2 wrong usage or invalid definition.
pub fn main() -> ExitCode {
    let cli = match parse(std::env::args_os().collect()) {
        Ok(cli) => cli,
        // `--help` and `--version` are also reported as errors, but do not use standard error.
        Err(error) if error.use_stderr() && std::env::args_os().any(|argument| argument == "--json") => {
            let text = error.to_string();
            let line = text.lines().next().unwrap_or_default();
            output::json(&error::usage_error(line.strip_prefix("error: ").unwrap_or(line)).to_json());
            return ExitCode::from(error::EXIT_USAGE);
        }
        Err(error) => error.exit(),
    };
    // The TLS libraries use the default provider of the process. Installing it a second time fails, which is harmless.
    spalla_broker::tls::install_provider();
    let json = cli.json;
    match run(cli) {
        Ok(code) => code,
        Err(error) => {
            let (body, code) = error::report(&error);
            if json {
                output::json(&body);
            } else {
                eprintln!("error: {}", output::escape(&format!("{error:#}"), &['\n', '\t']));
            }
            ExitCode::from(code)
        }
    }
}

const WEB_INTERFACE: WebInterface =
    WebInterface { pages: spalla_ui::router, letters: spalla_ui::LETTERS, add_languages: spalla_ui::add_languages };

#[cfg(feature = "demo")]
fn run_demo(args: spalla_demo::Args) -> Result<ExitCode> {
    let Some(config) = args.new_gateway.clone() else { return spalla_demo::run(args) };
    spalla_demo::past::follow_clock(&spalla_node::config::Config::load(&config)?.data)?;
    spalla_node::run::run(&config, spalla_node::run::Confirmations::TRUSTED_CLOCK, WEB_INTERFACE)
}

fn run(cli: Cli) -> Result<ExitCode> {
    let Cli { connection, json, command } = cli;
    match command {
        Command::Run(confirmed) => spalla_node::run::run(&connection.config_file(), confirmed, WEB_INTERFACE),
        Command::Init(args) => gateways::init::run(args, json),
        #[cfg(feature = "demo")]
        Command::Demo(args) => run_demo(args),
        #[cfg(feature = "cloud")]
        Command::Cloud(command) => gateways::cloud::run(&connection, command, json),
        Command::Login(args) => people::login::log_in(&connection, args, json),
        Command::Logout(args) => people::login::log_out(&connection, args, json),
        Command::Whoami => with_gateway(&connection, async |client| people::login::whoami(client, json).await),
        Command::Can(args) => with_gateway(&connection, async |client| people::login::can(client, args, json).await),
        Command::Badge(command) => with_gateway(&connection, async |client| people::badge::run(client, command, json).await),
        Command::Person(command) => with_gateway(&connection, async |client| people::person::run(client, command, json).await),
        Command::Token(command) => with_gateway(&connection, async |client| people::token::run(client, command, json).await),
        Command::Status => with_gateway(&connection, async |client| gateways::status::run(client, json).await),
        Command::People(args) => with_gateway(&connection, async |client| people::person::list(client, args, json).await),
        Command::Alarms(args) => with_gateway(&connection, async |client| doors::alarms::run(client, args, json).await),
        Command::Open(args) => with_gateway(&connection, async |client| doors::door_mode::open(client, args, json).await),
        Command::Lockdown { lockdown, end } => {
            let command = if end { DoorModeCommand::EndLockdown(lockdown) } else { DoorModeCommand::Lockdown(lockdown) };
            with_gateway(&connection, async |client| doors::door_mode::run(client, command, json).await)
        }
        Command::Get(args) => with_gateway(&connection, async |client| resources::get::run(client, args, json).await),
        Command::Apply(args) => with_gateway(&connection, async |client| resources::apply::run(client, args, json).await),
        Command::Delete(args) => with_gateway(&connection, async |client| resources::delete::run(client, args, json).await),
        Command::Flow(command) => flow::run(&connection, command, json),
        Command::Library(command) => with_gateway(&connection, async |client| resources::library::run(client, command, json).await),
        Command::Instance(command) => with_gateway(&connection, async |client| instance::run(client, command, json).await),
        Command::WorkItem(command) => with_gateway(&connection, async |client| work_item::run(client, command, json).await),
        Command::Visit(command) => with_gateway(&connection, async |client| visits::visit::run(client, command, json).await),
        Command::Device(command) => with_gateway(&connection, async |client| devices::device::run(client, command, json).await),
        Command::Site(command) => with_gateway(&connection, async |client| resources::site::run(client, command, json).await),
        Command::Organisation(command) => {
            with_gateway(&connection, async |client| resources::organisation::run(client, command, json).await)
        }
        Command::Mail(command) => with_gateway(&connection, async |client| systems::mail::run(client, command, json).await),
        Command::Credential(command) => with_gateway(&connection, async |client| doors::credential::run(client, command, json).await),
        Command::Credentials(command) => {
            with_gateway(&connection, async |client| gateways::rotation::rotate_secrets(client, command, json).await)
        }
        Command::Access(command) => with_gateway(&connection, async |client| doors::access::run(client, command, json).await),
        Command::Block(command) => with_gateway(&connection, async |client| doors::block::run(client, command, json).await),
        Command::Area(command) => with_gateway(&connection, async |client| doors::area::run(client, command, json).await),
        Command::Monitor(command) => with_gateway(&connection, async |client| devices::monitor::run(client, command, json).await),
        Command::DoorMode(command) => with_gateway(&connection, async |client| doors::door_mode::run(client, command, json).await),
        Command::Emergency(doors::emergency::EmergencyCommand::Ready { plan }) => doors::emergency::print_ready(&plan),
        Command::Emergency(command) => with_gateway(&connection, async |client| doors::emergency::run(client, command, json).await),
        Command::Client(command) => with_gateway(&connection, async |client| devices::service_client::run(client, command, json).await),
        Command::Webhook(command) => systems::webhook::run(&connection, command, json),
        Command::Connection(command) => with_gateway(&connection, async |client| systems::connection::run(client, command, json).await),
        Command::Connector(command) => systems::connector::run(command, json),
        Command::Change(command) => with_gateway(&connection, async |client| resources::change::run(client, command, json).await),
        Command::Policy(command) => with_gateway(&connection, async |client| resources::policy::run(client, command, json).await),
        Command::Profile(command) => devices::profile::run(command, json),
        Command::Record(args) => with_gateway(&connection, async |client| devices::recording::record(client, args, json).await),
        Command::Replay(args) => on_deep_stack(move || devices::recording::replay(&args, json)),
        Command::Audit(command) => records::audit::run(&connection, command, json),
        Command::History(command) => with_gateway(&connection, async |client| records::history::run(client, command, json).await),
        Command::Mesh(command) => gateways::mesh::run(&connection, command, json),
        Command::Backup(args) => with_gateway(&connection, async |client| gateways::backup::backup(client, &args, json).await),
        Command::Restore(args) => gateways::backup::restore(&connection.config_file(), &args, Actor::new("local"), json),
        Command::Recover(args) => gateways::backup::recover(&connection.config_file(), &args, Actor::new("local"), json),
        Command::Upgrade { check: false } => {
            Err(error::usage_error("run `spalla upgrade --check`, then install the new package on each machine").into())
        }
        Command::Upgrade { check: true } => with_gateway(&connection, async |client| gateways::upgrade::check(client, json).await),
        Command::SupportBundle(args) => runtime()?.block_on(gateways::support::run(&connection, &args, json)),
        Command::Completion { shell } => Ok(reference::completion(shell)),
        Command::Commands => Ok(reference::list_commands()),
        Command::Manual { folder } => reference::manual(&folder),
    }
}

/// Runs a command that uses the API of a gateway.
fn with_gateway(connection: &Connection, command: impl AsyncFnOnce(&Client) -> Result<ExitCode>) -> Result<ExitCode> {
    let client = Client::new(connection)?;
    runtime()?.block_on(async {
        match command(&client).await {
            Err(error) => Err(client.explain_if_too_old(error).await),
            done => done,
        }
    })
}

fn runtime() -> Result<tokio::runtime::Runtime> {
    Ok(tokio::runtime::Builder::new_current_thread().enable_all().build()?)
}

/// Runs `work` on a thread whose stack suffices to evaluate expressions with the maximum nesting depth.
fn on_deep_stack<T: Send + 'static>(work: impl FnOnce() -> Result<T> + Send + 'static) -> Result<T> {
    const STACK_SIZE: usize = 16 * 1024 * 1024;
    let thread = std::thread::Builder::new().name("deep-stack".into()).stack_size(STACK_SIZE).spawn(work)?;
    thread.join().map_err(|_| anyhow::anyhow!("the command panicked"))?
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::{CommandFactory, Parser};

    #[test]
    fn command_line_definition_is_valid() {
        Cli::command().debug_assert();
    }

    #[test]
    fn faults_are_injected_into_scenarios_or_single_flows() {
        let parses = |arguments: &str| Cli::try_parse_from(format!("spalla flow test {arguments}").split_whitespace()).is_ok();
        for valid in [
            "scenario.yaml",
            "--schema",
            "scenario.yaml --inject-faults --only fail:3",
            "--inject-faults --flow flow.yaml --with profiles --with devices.yaml",
        ] {
            assert!(parses(valid), "{valid}");
        }
        for invalid in
            ["", "--inject-faults", "scenario.yaml --only fail:3", "--flow flow.yaml", "scenario.yaml --inject-faults --with profiles"]
        {
            assert!(!parses(invalid), "{invalid}");
        }
    }
}
