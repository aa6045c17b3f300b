//! `spalla client …`: service clients, i.e. MQTT clients that are not devices.

use super::client::{Client, encoded};
use super::output::{self, Column, cell, outln};
use anyhow::Result;
use serde_json::{Value, json};
use std::process::ExitCode;

#[derive(clap::Subcommand)]
pub enum ClientCommand {
    /// List service clients.
    List,
    /// Add a service client, or update an existing one. Sets a new password and prints it once. The user name is client:NAME.
    Add {
        /// Name: lower-case letters, digits and hyphens.
        name: String,
        /// The name that people see.
        #[arg(long)]
        title: Option<String>,
        /// Topic filter that the client may subscribe to, or group:NAME for all messages of those devices. May be repeated.
        #[arg(long, value_name = "FILTER")]
        subscribe: Option<Vec<String>>,
        /// Topic filter that the client may publish to; device topics are not allowed. May be repeated.
        #[arg(long, value_name = "FILTER")]
        publish: Option<Vec<String>>,
        /// Device that the client may command, SITE/NAME or group:NAME; devices with opening commands are not allowed. May be repeated.
        #[arg(long = "command", value_name = "DEVICE")]
        commands: Option<Vec<String>>,
        /// Device on whose behalf the client may publish, SITE/NAME or group:NAME. May be repeated.
        #[arg(long, value_name = "DEVICE")]
        publish_as: Option<Vec<String>>,
    },
    /// Show a service client with its permissions.
    Show {
        /// Name of the service client.
        name: String,
    },
    /// Set a new password and print it once. Existing sessions end within a second.
    Rotate {
        /// Name of the service client.
        name: String,
    },
    /// Remove the password. Existing sessions end within a second.
    Revoke {
        /// Name of the service client.
        name: String,
    },
}

const PERMISSIONS: [&str; 4] = ["subscribe", "publish", "commands", "publish_as"];

pub async fn run(client: &Client, command: ClientCommand, json: bool) -> Result<ExitCode> {
    match command {
        ClientCommand::List => list(&client.get("/clients").await?, json),
        ClientCommand::Show { name } => show(&client.get(&path(&name, "")).await?, json),
        ClientCommand::Add { name, title, subscribe, publish, commands, publish_as } => {
            let body = json!({ "name": name, "title": title, "subscribe": subscribe, "publish": publish, "commands": commands,
                "publish_as": publish_as });
            print_login(&client.post("/clients", &body).await?, json)
        }
        ClientCommand::Rotate { name } => print_login(&client.post(&path(&name, "/rotate"), &json!({})).await?, json),
        ClientCommand::Revoke { name } => print_login(&client.post(&path(&name, "/revoke"), &json!({})).await?, json),
    }
}

fn path(name: &str, action: &str) -> String {
    format!("/clients/{}{action}", encoded(name))
}

fn list(body: &Value, json: bool) -> Result<ExitCode> {
    let columns: [Column; 6] = [
        ("CLIENT", |client| cell(&client["name"])),
        ("LOGIN", |client| cell(&client["login"])),
        ("SUBSCRIBE", |client| count(&client["subscribe"])),
        ("PUBLISH", |client| count(&client["publish"])),
        ("COMMANDS", |client| count(&client["commands"])),
        ("PUBLISH AS", |client| count(&client["publish_as"])),
    ];
    output::list(body, json, &columns, "no service clients; add one with `spalla client add`");
    Ok(ExitCode::SUCCESS)
}

fn count(permissions: &Value) -> String {
    permissions.as_array().map_or(0, Vec::len).to_string()
}

fn show(body: &Value, json: bool) -> Result<ExitCode> {
    output::warn_if_stale(body);
    if json {
        output::json(body);
        return Ok(ExitCode::SUCCESS);
    }
    print_client(&body["data"]);
    Ok(ExitCode::SUCCESS)
}

/// Prints the client with its user name and password after `add`, `rotate` or `revoke`.
fn print_login(body: &Value, json: bool) -> Result<ExitCode> {
    let data = &body["data"];
    if json {
        output::json(data);
        return Ok(ExitCode::SUCCESS);
    }
    print_client(data);
    match data["password"].as_str() {
        Some(password) => {
            outln!("user name  {}", cell(&data["username"]));
            outln!("password   {password}   (not shown again)");
            if PERMISSIONS.iter().all(|key| data[key].as_array().is_none_or(Vec::is_empty)) {
                eprintln!("note: the client has no permissions yet, so it can only log in; see `spalla client add --help`");
            }
        }
        None => outln!("password removed; existing sessions end within a second"),
    }
    Ok(ExitCode::SUCCESS)
}

fn print_client(data: &Value) {
    for (title, key) in [("client", "name"), ("title", "title"), ("login", "login")] {
        outln!("{title:<11}{}", cell(&data[key]));
    }
    for key in PERMISSIONS {
        for permission in data[key].as_array().into_iter().flatten() {
            outln!("{:<11}{}", key.replace('_', " "), cell(permission));
        }
    }
}
