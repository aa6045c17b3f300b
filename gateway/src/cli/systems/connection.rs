//! `spalla connection …`: connections to other systems, their feeds, and whether each gateway can use them.

use crate::cli::client::Client;
use crate::cli::error::CliError;
use crate::cli::output::{self, Column, cell, format_time, outln};
use crate::cli::systems::connector::{pairs, unknown};
use anyhow::{Result, bail};
use serde_json::{Value, json};
use spalla_api::content::Yaml;
use spalla_api::resources::apply::{ApplyQuery, ApplyResources};
use spalla_api::resources::declarations::ShowResource;
use spalla_api::systems::connections::{
    CheckConnection, ConfirmFeedDeletions, ConnectionCheck, ConnectionDetails, ConnectionProblem, ConnectionRow, FeedProblem, FeedReceipt,
    FeedRunQuery, FeedStatus, ListConnections, RunFeed, ShowConnection, UntrustedCertificate,
};
use spalla_api::systems::connectors::FindLogin;
use spalla_api::{Data, ErrorCode, PageQuery};
use spalla_shared::connector::{Connector, Login, NO_SECRET};
use std::io::IsTerminal;
use std::process::ExitCode;

#[derive(clap::Subcommand)]
pub enum ConnectionCommand {
    /// List the connections to other systems.
    List,
    /// Show a connection with the functions that flows can call.
    Show {
        /// Name of the connection.
        name: String,
    },
    /// Connect a system with a connector of this program.
    ///
    /// Declares the connector, if it is not declared yet, and the connection. The secret must be a file in the folder `secrets` of each
    /// gateway. Example: spalla connection add tickets --connector roundup url=https://tickets.example.com --secret roundup
    Add(Box<AddArgs>),
    /// Ask each gateway whether it can use the connection.
    Check {
        /// Name of the connection.
        name: String,
    },
    /// Trust the certificate with this fingerprint, and no other.
    ///
    /// For a device with a certificate of its own. `spalla connection check` shows the fingerprint; compare it with the device first.
    Trust {
        /// Name of the connection.
        name: String,
        /// SHA-256 fingerprint of the certificate.
        fingerprint: String,
    },
    /// Read a feed now.
    Sync {
        /// Name of the connection.
        name: String,
        /// Name of one of its feeds.
        feed: String,
        /// Read everything, not only what has changed.
        #[arg(long)]
        full: bool,
    },
    /// Confirm that the records which a feed no longer finds were really deleted, and what it takes from many people.
    ///
    /// `spalla connection show` lists both. These people lose that access.
    ConfirmDeletions {
        /// Name of the connection.
        name: String,
        /// Name of one of its feeds.
        feed: String,
    },
}

#[derive(clap::Args)]
pub struct AddArgs {
    /// Name of the connection: flows call NAME.OPERATION.
    name: String,
    /// The connector for this product; `spalla connector list` shows them.
    #[arg(long)]
    connector: String,
    /// Parameters of the connector.
    #[arg(value_name = "PARAMETER=VALUE")]
    parameters: Vec<String>,
    /// Name of the secret with the login.
    #[arg(long)]
    secret: Option<String>,
    /// Which login of the connector to use. Default: the first one that the file of the secret fits.
    #[arg(long)]
    login: Option<String>,
    /// The day on which the secret stops working, e.g. 2027-04-30. An alarm comes 30 days before.
    #[arg(long, value_name = "DAY")]
    secret_expires: Option<String>,
    /// Trust only the certificate with this SHA-256 fingerprint. Without it, a terminal asks about one that is not trusted.
    #[arg(long, value_name = "FINGERPRINT")]
    certificate_sha256: Option<String>,
    /// Name of the secret with a private certificate authority (PEM).
    #[arg(long, value_name = "SECRET")]
    certificate_authority: Option<String>,
    /// Name of the secret with the certificate and the key (PEM) by which the system recognises Spalla.
    #[arg(long, value_name = "SECRET")]
    client_certificate: Option<String>,
    /// Header for each request. May be repeated.
    #[arg(long = "header", value_name = "NAME=VALUE")]
    headers: Vec<String>,
    /// Only records of the feed for which this jq expression is true count. May be repeated.
    #[arg(long = "filter", value_name = "FEED=EXPRESSION")]
    filters: Vec<String>,
    /// Feed to switch on. May be repeated.
    #[arg(long = "feed", value_name = "FEED")]
    feeds: Vec<String>,
    /// Site whose gateways can reach the system. May be repeated. Default: all.
    #[arg(long = "from", value_name = "SITE")]
    reachable_from: Vec<String>,
}

pub async fn run(client: &Client, command: ConnectionCommand, json: bool) -> Result<ExitCode> {
    match command {
        ConnectionCommand::List => {
            let columns: [Column<ConnectionRow>; 6] = [
                ("CONNECTION", |connection| cell(&connection.name)),
                ("CONNECTOR", |connection| format!("{} {}", cell(&connection.connector), cell(&connection.version))),
                ("OPEN CALLS", |connection| cell(&connection.open_calls)),
                ("LAST RESPONSE", |connection| format_time(&connection.last_response_at)),
                ("FEEDS", |connection| connection.feeds.iter().map(feed_state).collect::<Vec<_>>().join(", ")),
                ("PROBLEM", |connection| {
                    cell(
                        &connection.problem.as_ref().map(|problem| &problem.problem).or(connection.alarms.first().map(|alarm| &alarm.text)),
                    )
                }),
            ];
            output::list(
                &client.call(ListConnections { query: PageQuery::default() }).await?,
                json,
                &columns,
                "no connections; add one with `spalla connection add`",
            );
        }
        ConnectionCommand::Show { name } => {
            let body = client.call(ShowConnection { name }).await?;
            output::warn_if_stale(&body.freshness);
            if json {
                output::json(&body);
            } else {
                show(&body.data);
            }
        }
        ConnectionCommand::Add(args) => return add(client, &args, json).await,
        ConnectionCommand::Check { name } => return Ok(conclude(&name, &check(client, &name, json).await?)),
        ConnectionCommand::Trust { name, fingerprint } => return trust(client, &name, &fingerprint, json).await,
        ConnectionCommand::Sync { name, feed, full } => {
            let text = format!("{name}/{feed} is being read; `spalla connection show {name}` shows the result");
            report(&client.call(RunFeed { name, feed, query: FeedRunQuery { full } }).await?, json, &text);
        }
        ConnectionCommand::ConfirmDeletions { name, feed } => {
            report(&client.call(ConfirmFeedDeletions { name, feed }).await?, json, "confirmed: the missing records are removed");
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn report(body: &Data<FeedReceipt>, json: bool, text: &str) {
    if json { output::json(&body.data) } else { outln!("{text}") }
}

/// `people (1,204 records)`, or what is wrong with it.
fn feed_state(feed: &FeedStatus) -> String {
    let state = if feed.needs_confirmation {
        let losses = feed.losses.iter().map(|loss| loss.count).sum::<usize>();
        format!("{} deletions need confirmation", feed.missing_count + losses)
    } else if let Some(FeedProblem { problem, .. }) = &feed.problem {
        format!("failed: {problem}")
    } else if feed.skipped_count > 0 {
        format!("{} records, {} skipped", feed.records, feed.skipped_count)
    } else {
        format!("{} records", feed.records)
    };
    format!("{} ({state})", cell(&feed.name))
}

fn show(ConnectionDetails { connection, operations, parameters, certificate_sha256, .. }: &ConnectionDetails) {
    outln!("connection      {}", cell(&connection.name));
    outln!("connector       {} {}, {}", cell(&connection.connector), json!(connection.version), cell(&connection.product));
    for (name, value) in parameters {
        outln!("{name:<15} {}", cell(value));
    }
    certificate_sha256.iter().for_each(|fingerprint| outln!("certificate     {}", cell(fingerprint)));
    connection.secret_expires.iter().for_each(|day| outln!("secret expires  {}", cell(day)));
    connection.alarms.iter().for_each(|alarm| outln!("alarm           {}", alarm.text));
    outln!("last response   {}", format_time(&connection.last_response_at));
    if let Some(ConnectionProblem { problem, .. }) = &connection.problem {
        outln!("problem         {problem}");
    }
    for feed in &connection.feeds {
        outln!("feed            {}, every {}, last complete {}", feed_state(feed), cell(&feed.every), format_time(&feed.completed_at));
        feed.missing.iter().for_each(|id| outln!("                missing: {}", cell(id)));
        feed.skipped.iter().for_each(|skipped| outln!("                skipped: {}: {}", cell(&skipped.record), cell(&skipped.problem)));
        for loss in &feed.losses {
            let what = loss.name.as_ref().map_or_else(|| loss.kind.clone(), |name| format!("{} {}", loss.kind, cell(name)));
            outln!("                {} would lose {what}: {}", loss.count, cell(&loss.people.join(", ")));
        }
    }
    for operation in operations {
        let required: Vec<String> = operation.with["required"].as_array().into_iter().flatten().map(cell).collect();
        let all = operation.with["properties"].as_object().into_iter().flatten().map(|(name, _)| name);
        let arguments: Vec<String> = all.map(|name| if required.contains(name) { format!("{name}*") } else { name.clone() }).collect();
        outln!("\ncall: {}\n    {}\n    arguments: {}", cell(&operation.function), cell(&operation.title), arguments.join(", "));
        let errors: Vec<String> = operation.errors.iter().map(cell).collect();
        if !errors.is_empty() {
            outln!("    errors: {}", errors.join(", "));
        }
    }
}

/// A connector that somebody has written and applied.
async fn declared_connector(client: &Client, name: &str) -> Option<Connector> {
    let mut document = client.call(ShowResource { kind: "connector".into(), name: name.into() }).await.ok()?.document.data;
    document.as_object_mut()?.remove("kind");
    serde_json::from_value(document).ok()
}

async fn add(client: &Client, args: &AddArgs, json: bool) -> Result<ExitCode> {
    let connector = match declared_connector(client, &args.connector).await {
        Some(connector) => connector,
        None => spalla_library::connector(&args.connector).ok_or_else(|| unknown(&args.connector))?.clone(),
    };
    let object = |what, texts| anyhow::Ok(pairs(what, texts)?.into_iter().collect::<Value>());
    let mut connection = json!({
        "kind": "connection", "name": args.name, "connector": args.connector, "parameters": object("parameter", &args.parameters)?,
        "feeds": args.feeds, "reachable_from": args.reachable_from, "headers": object("header", &args.headers)?,
        "filters": object("filter", &args.filters)?, "secret_expires": args.secret_expires, "certificate_sha256": args.certificate_sha256,
        "certificate_authority": args.certificate_authority, "client_certificate": args.client_certificate,
    });
    // Options that were not given stay out of the declaration.
    connection.as_object_mut().into_iter().for_each(|keys| keys.retain(|_, value| !value.is_null() && *value != json!({})));
    let login = choose_login(client, &connector, args).await?;
    if login.authentication.is_some() {
        let Some(secret) = &args.secret else {
            let advice = "write it into a file in the folder `secrets` of each gateway, and add --secret FILE";
            bail!(CliError::new(ErrorCode::Invalid, format!("`{}` needs a login: {advice}", args.connector)));
        };
        connection["secrets"] = json!({ login.name(): secret });
    }
    if !declare(client, &args.name, &connection, json).await? {
        return Ok(ExitCode::SUCCESS);
    }
    if connector.logins.len() > 1 {
        outln!("login: {} ({}); --login chooses another", login.name(), login.title);
    }
    let checks = check(client, &args.name, false).await?;
    if let Some(certificate) = untrusted(&checks).filter(|_| args.certificate_sha256.is_none() && std::io::stdin().is_terminal()) {
        eprint!("{}\nIs it the same there? [y/N] ", describe(certificate));
        let mut answer = String::new();
        std::io::stdin().read_line(&mut answer)?;
        if matches!(answer.trim(), "y" | "Y" | "yes") {
            return trust(client, &args.name, &certificate.sha256, false).await;
        }
    }
    Ok(conclude(&args.name, &checks))
}

async fn choose_login(client: &Client, connector: &Connector, args: &AddArgs) -> Result<Login> {
    let logins = connector.all_logins();
    let wanted = match (&args.login, &args.secret) {
        (None, Some(secret)) if logins.len() > 1 => {
            client.call(FindLogin { name: args.connector.clone(), secret: secret.clone() }).await?.data.login
        }
        (login, _) => login.clone(),
    };
    let found = match &wanted {
        Some(name) => logins.iter().find(|login| login.name() == name),
        None => logins.iter().find(|login| (login.name() == NO_SECRET) == args.secret.is_none()).or(logins.first()),
    };
    found.cloned().ok_or_else(|| {
        let names: Vec<&str> = logins.iter().map(Login::name).collect();
        let problem = format!("`{}` has no login `{}`; it has {}", connector.name, wanted.unwrap_or_default(), names.join(", "));
        CliError::new(ErrorCode::Invalid, problem).into()
    })
}

async fn trust(client: &Client, name: &str, fingerprint: &str, json: bool) -> Result<ExitCode> {
    let mut connection = client.call(ShowResource { kind: "connection".into(), name: name.into() }).await?.document.data;
    connection["certificate_sha256"] = json!(fingerprint);
    if !declare(client, name, &connection, json).await? {
        return Ok(ExitCode::SUCCESS);
    }
    Ok(conclude(name, &check(client, name, false).await?))
}

/// Returns whether a check follows.
async fn declare(client: &Client, name: &str, connection: &Value, json: bool) -> Result<bool> {
    let body = client.call(ApplyResources { query: ApplyQuery::default(), body: Yaml::of(connection) }).await?;
    let is_pending = body.data.pending.as_ref().is_some_and(|approvals| !approvals.is_empty());
    if json {
        output::json(&body.data);
    } else if is_pending {
        outln!("connection {name} waits for an approval; after it, run `spalla connection check {name}`");
    } else {
        outln!("connection {name} declared; now each gateway tries it");
    }
    Ok(!json && !is_pending)
}

fn untrusted(checks: &[ConnectionCheck]) -> Option<&UntrustedCertificate> {
    checks.iter().find_map(|check| check.certificate.as_ref())
}

fn describe(UntrustedCertificate { sha256, subject }: &UntrustedCertificate) -> String {
    format!(
        "The system presents a certificate for {subject}. Compare its SHA-256 fingerprint with the one that the device shows:\n  {sha256}"
    )
}

/// Exit code 1 if a gateway cannot use the connection.
fn conclude(name: &str, checks: &[ConnectionCheck]) -> ExitCode {
    if let Some(certificate) = untrusted(checks) {
        eprintln!("{}\nIf it is the same: spalla connection trust {name} {}", describe(certificate), certificate.sha256);
    }
    ExitCode::from(u8::from(checks.iter().any(|check| !check.ok)))
}

async fn check(client: &Client, name: &str, json: bool) -> Result<Vec<ConnectionCheck>> {
    let body = client.call(CheckConnection { name: name.into() }).await?;
    let columns: [Column<ConnectionCheck>; 3] = [
        ("GATEWAY", |result| cell(&result.node)),
        ("SITE", |result| cell(&result.site)),
        ("RESULT", |result| if result.ok { "ok".into() } else { cell(&result.problem) }),
    ];
    output::list(&body, json, &columns, "no gateway uses this connection");
    Ok(body.data)
}
