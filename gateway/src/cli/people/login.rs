//! `spalla login|logout|whoami|can`.

use crate::cli::client::{Client, Connection};
use crate::cli::error::CliError;
use crate::cli::output::{self, cell, outln};
use crate::cli::{runtime, sessions};
use anyhow::{Context, Result, bail};
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_api::Data;
use spalla_api::people::machine_logins::{MachineSecret, NewMachineLogin, RequestMachineLogin, TakeMachineSession};
use spalla_api::people::sessions::{
    Caller, ExplainPermission, LogIn, LogOut, LoginRequest, LogoutQuery, PermissionQuery, StartedSession, WhoAmI,
};
use std::io::IsTerminal;
use std::process::ExitCode;
use std::time::{Duration, Instant};

/// As long as the gateway accepts the code.
const CONFIRMATION_TIME_MAX: Duration = Duration::from_secs(600);

#[derive(clap::Args)]
pub struct LoginArgs {
    /// Log in with a password: your user id, usually your e-mail address.
    #[arg(long, value_name = "ID")]
    person: Option<String>,
    /// One-time code from `spalla person login-code` or `spalla init`. You then choose a password.
    #[arg(long)]
    code: Option<String>,
    /// Confirm the login in a browser on any machine [default without --person and --code].
    #[arg(long, conflicts_with_all = ["person", "code"])]
    device: bool,
}

/// Reads the password from the terminal, or the first line of standard input.
pub fn log_in(connection: &Connection, args: LoginArgs, json: bool) -> Result<ExitCode> {
    let client = Client::with_token(connection, "")?;
    let data = if args.device || (args.person.is_none() && args.code.is_none()) {
        runtime()?.block_on(log_in_with_browser(&client))?
    } else {
        let password = match &args.code {
            Some(_) => new_password()?,
            None => read_password("Password: ")?,
        };
        let body = LoginRequest { person: args.person, password: Some(password), code: args.code };
        runtime()?.block_on(client.call(LogIn { body }))?.data
    };
    sessions::store(client.base(), &data.token)?;
    if json {
        output::json(&json!({ "person": data.person, "expires_at": data.expires_at }));
    } else {
        outln!("logged in as {} until {}", cell(&data.person), cell(&data.expires_at));
    }
    Ok(ExitCode::SUCCESS)
}

/// Shows a code, and waits until a person has confirmed it in the web interface.
async fn log_in_with_browser(client: &Client) -> Result<StartedSession> {
    let started = client.call(RequestMachineLogin { body: NewMachineLogin { name: machine_name() } }).await?;
    let login = &started.data;
    // Not on standard output, which scripts read.
    eprintln!(
        "Open this address in a browser on any machine, log in, and enter the code:\n\n  {}\n  {}\n",
        cell(&login.url),
        cell(&login.code)
    );
    let request = MachineSecret { code: login.code.clone(), secret: login.secret.clone() };
    let interval = Duration::from_secs(u64::from(login.interval_s).clamp(1, 60));
    let end = Instant::now() + CONFIRMATION_TIME_MAX;
    while Instant::now() < end {
        tokio::time::sleep(interval).await;
        match client.call(TakeMachineSession { body: request.clone() }).await {
            Ok(Data { data: None }) => {}
            Ok(Data { data: Some(session) }) => return Ok(session),
            // A gateway that restarts, or a mesh that elects a leader, does not end the login.
            Err(error) if error.downcast_ref::<CliError>().is_some_and(CliError::is_temporary) => {}
            Err(error) => return Err(error),
        }
    }
    bail!("no one confirmed the code in time; run `spalla login` again")
}

/// Shown to the person who confirms the login: `anna@build-7`.
fn machine_name() -> String {
    let host = std::fs::read_to_string("/proc/sys/kernel/hostname").ok().or_else(|| std::env::var("HOSTNAME").ok());
    let parts = [std::env::var("USER").ok(), host.map(|host| host.trim().to_owned())];
    parts.into_iter().flatten().filter(|part| !part.is_empty()).collect::<Vec<_>>().join("@")
}

fn new_password() -> Result<String> {
    let password = read_password("Choose a password (12 characters or more): ")?;
    if std::io::stdin().is_terminal() && read_password("Repeat it: ")? != password {
        bail!("the two passwords differ: nothing was changed; run the command again");
    }
    Ok(password)
}

pub fn read_password(prompt: &str) -> Result<String> {
    if std::io::stdin().is_terminal() {
        return rpassword::prompt_password(prompt).context("cannot read the password");
    }
    let mut line = String::new();
    std::io::stdin().read_line(&mut line).context("cannot read the password from standard input")?;
    Ok(line.trim_end_matches(['\r', '\n']).to_owned())
}

#[derive(clap::Args)]
pub struct LogoutArgs {
    /// End all of your sessions, on every machine.
    #[arg(long)]
    all: bool,
}

pub fn log_out(connection: &Connection, args: LogoutArgs, json: bool) -> Result<ExitCode> {
    let client = Client::with_token(connection, "")?;
    let Some(token) = sessions::find(client.base()) else { bail!("not logged in at {}", client.base()) };
    let ended = runtime()?.block_on(Client::with_token(connection, &token)?.call(LogOut { query: LogoutQuery { all: args.all } }));
    // The local copy goes in any case: a session that the gateway rejects is useless.
    sessions::remove(client.base())?;
    ended?;
    if json {
        output::json(&json!({}));
    } else {
        outln!("logged out");
    }
    Ok(ExitCode::SUCCESS)
}

/// The response to `whoami`, which a control plane also has.
#[derive(Deserialize)]
#[serde(untagged)]
enum AnyCaller {
    AtGateway(Box<Caller>),
    #[cfg(feature = "cloud")]
    AtControlPlane(Box<spalla_cloud::endpoints::login::Caller>),
}

pub async fn whoami(client: &Client, json: bool) -> Result<ExitCode> {
    if json {
        // As it was sent, because a gateway and a control plane answer with different types.
        output::json(&client.call_as::<Data<Value>>(WhoAmI {}).await?.data);
        return Ok(ExitCode::SUCCESS);
    }
    match client.call_as::<Data<AnyCaller>>(WhoAmI {}).await?.data {
        AnyCaller::AtGateway(caller) => {
            outln!("{}", cell(&caller.actor));
            if caller.person.is_some() {
                outln!("roles        {}", list(caller.roles.as_deref().unwrap_or_default()));
                outln!("session ends {}", cell(&caller.expires_at));
            }
            outln!("permissions  {}", list(&caller.permissions));
        }
        #[cfg(feature = "cloud")]
        AnyCaller::AtControlPlane(caller) => outln!("{}\npermissions  {}", cell(&caller.actor), list(&caller.permissions)),
    }
    Ok(ExitCode::SUCCESS)
}

fn list(items: &[impl serde::Serialize]) -> String {
    if items.is_empty() { "none".into() } else { items.iter().map(cell).collect::<Vec<_>>().join(", ") }
}

#[derive(clap::Args)]
pub struct CanArgs {
    /// Id of the person.
    person: String,
    /// view, start, approve, passes, open, lockdown, devices, flows, people, audit, mesh, connections or export.
    verb: String,
    /// Site [default: all sites].
    site: Option<String>,
}

/// Exit code 1 if the person may not.
pub async fn can(client: &Client, args: CanArgs, json: bool) -> Result<ExitCode> {
    let query = PermissionQuery { person: Some(args.person), verb: args.verb, site: args.site };
    let body = client.call(ExplainPermission { query }).await?;
    let data = &body.data;
    let allowed = data.allowed;
    if json {
        output::json(data);
    } else {
        outln!("{}: {}", if allowed { "yes" } else { "no" }, cell(&data.reason));
    }
    Ok(if allowed { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}
