//! `spalla client …`: service clients, i.e. MQTT clients that are not devices.

use crate::cli::client::Client;
use crate::cli::output::{self, Column, cell, outln};
use anyhow::Result;
use spalla_api::systems::service_clients::{
    AddServiceClient, ChangeServiceClientLogin, ChangedServiceClient, ListServiceClients, NewServiceClient, ServiceClient,
    ShowServiceClient,
};
use spalla_api::{Data, Page, PageQuery, Read};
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

pub async fn run(client: &Client, command: ClientCommand, json: bool) -> Result<ExitCode> {
    match command {
        ClientCommand::List => list(&client.call(ListServiceClients { query: PageQuery::default() }).await?, json),
        ClientCommand::Show { name } => show(&client.call(ShowServiceClient { name }).await?, json),
        ClientCommand::Add { name, title, subscribe, publish, commands, publish_as } => {
            let body = NewServiceClient { name, title, subscribe, publish, commands, publish_as, password: None };
            print_login(&client.call(AddServiceClient { body }).await?, json)
        }
        ClientCommand::Rotate { name } => {
            print_login(&client.call(ChangeServiceClientLogin { name, action: "rotate".into() }).await?, json)
        }
        ClientCommand::Revoke { name } => {
            print_login(&client.call(ChangeServiceClientLogin { name, action: "revoke".into() }).await?, json)
        }
    }
}

fn list(body: &Page<ServiceClient>, json: bool) -> Result<ExitCode> {
    let columns: [Column<ServiceClient>; 6] = [
        ("CLIENT", |client| cell(&client.name)),
        ("LOGIN", |client| cell(&client.login)),
        ("SUBSCRIBE", |client| client.subscribe.len().to_string()),
        ("PUBLISH", |client| client.publish.len().to_string()),
        ("COMMANDS", |client| client.commands.len().to_string()),
        ("PUBLISH AS", |client| client.publish_as.len().to_string()),
    ];
    output::list(body, json, &columns, "no service clients; add one with `spalla client add`");
    Ok(ExitCode::SUCCESS)
}

fn show(body: &Read<ServiceClient>, json: bool) -> Result<ExitCode> {
    output::warn_if_stale(&body.freshness);
    if json {
        output::json(body);
        return Ok(ExitCode::SUCCESS);
    }
    print_client(&body.data);
    Ok(ExitCode::SUCCESS)
}

/// Prints the client with its user name and password after `add`, `rotate` or `revoke`.
fn print_login(body: &Data<ChangedServiceClient>, json: bool) -> Result<ExitCode> {
    let data = &body.data;
    if json {
        output::json(data);
        return Ok(ExitCode::SUCCESS);
    }
    print_client(&data.client);
    match &data.password {
        Some(password) => {
            outln!("user name  {}", cell(&data.username));
            outln!("password   {password}   (not shown again)");
            if permissions(&data.client).iter().all(|(_, all)| all.is_empty()) {
                eprintln!("note: the client has no permissions yet, so it can only log in; see `spalla client add --help`");
            }
        }
        None => outln!("password removed; existing sessions end within a second"),
    }
    Ok(ExitCode::SUCCESS)
}

fn permissions(client: &ServiceClient) -> [(&str, &[String]); 4] {
    [("subscribe", &client.subscribe), ("publish", &client.publish), ("commands", &client.commands), ("publish as", &client.publish_as)]
}

fn print_client(client: &ServiceClient) {
    outln!("client     {}", cell(&client.name));
    outln!("title      {}", cell(&client.title));
    outln!("login      {}", cell(&client.login));
    for (title, all) in permissions(client) {
        for permission in all {
            outln!("{title:<11}{}", cell(permission));
        }
    }
}
