//! `spalla mail`: the mail server of the mesh.

use super::client::Client;
use super::error::usage_error;
use super::login::read_password;
use super::output::{self, cell, outln};
use anyhow::{Result, bail};
use serde_json::{Value, json};
use std::process::ExitCode;

#[derive(clap::Subcommand)]
pub enum MailCommand {
    /// Show the mail server of the mesh, and the gateways that do not use it.
    Show,
    /// Set the mail server of the mesh. What is left out stays as it is.
    Set(SetArgs),
    /// Send a test message from this gateway, and print the response of the server.
    Test {
        /// An e-mail address.
        to: String,
    },
    /// Remove the mail server of the mesh, and its password.
    Remove,
}

#[derive(clap::Args)]
pub struct SetArgs {
    /// Host name or IP address.
    #[arg(long)]
    host: Option<String>,
    /// Default for a new encryption: 587 for starttls, 465 for tls, 25 for none.
    #[arg(long)]
    port: Option<u16>,
    /// Default for a new server: starttls.
    #[arg(long, value_parser = ["starttls", "tls", "none"])]
    encryption: Option<String>,
    /// 'Name <address>', or an address.
    #[arg(long)]
    sender: Option<String>,
    /// User name at the server; '' if it needs no login.
    #[arg(long)]
    user: Option<String>,
    /// Ask for the password, or read it from standard input. Needed again whenever host, port, encryption or user change.
    #[arg(long)]
    password: bool,
}

pub async fn run(client: &Client, command: MailCommand, json: bool) -> Result<ExitCode> {
    let is_test = matches!(command, MailCommand::Test { .. });
    let body = match command {
        MailCommand::Show => client.get("/mail").await?,
        MailCommand::Set(args) => set(client, args).await?,
        MailCommand::Test { to } => client.post("/mail/test", &json!({ "to": to })).await?,
        MailCommand::Remove => client.delete("/mail").await?,
    };
    output::warn_if_stale(&body);
    let data = &body["data"];
    if json {
        output::json(&body);
    } else if is_test {
        let result = if data["accepted"] == true { "accepted by" } else { "not sent through" };
        outln!("message to {} {result} {}: {}", cell(&data["to"]), cell(&data["server"]), cell(&data["answer"]));
    } else {
        print_server(data.get("server").unwrap_or(data));
        data["warnings"].as_array().into_iter().flatten().for_each(|warning| outln!("warning: {}", cell(warning)));
    }
    Ok(if data["accepted"] == false { ExitCode::FAILURE } else { ExitCode::SUCCESS })
}

async fn set(client: &Client, args: SetArgs) -> Result<Value> {
    let current = client.get("/mail").await?["data"]["server"].take();
    let or_current = |given: Option<String>, key: &str| given.or_else(|| current[key].as_str().map(str::to_owned));
    let encryption = or_current(args.encryption, "encryption").unwrap_or_else(|| "starttls".into());
    let port = args.port.map(u64::from).or_else(|| current["port"].as_u64().filter(|_| current["encryption"] == *encryption));
    let (Some(host), Some(sender)) = (or_current(args.host, "host"), or_current(args.sender, "sender")) else {
        bail!(usage_error("the mesh has no mail server yet: --host and --sender are required"));
    };
    let user = or_current(args.user, "user");
    let password = args.password.then(|| read_password("Password of the mail server: ")).transpose()?;
    if password.as_deref() == Some("") {
        bail!(usage_error("the password is empty, so nothing was changed"));
    }
    client
        .put(
            "/mail",
            &json!({ "host": host, "port": port, "encryption": encryption, "sender": sender, "user": user, "password": password }),
        )
        .await
}

fn print_server(server: &Value) {
    if server.is_null() {
        return outln!("the mesh has no mail server");
    }
    outln!("server    {}, port {}, encryption {}", cell(&server["host"]), server["port"], cell(&server["encryption"]));
    outln!("sender    {}", cell(&server["sender"]));
    if let Some(user) = server["user"].as_str() {
        outln!("user      {user}");
        outln!("password  {}", if server["has_password"] == true { "stored" } else { "missing" });
    }
}
