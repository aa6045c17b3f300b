//! `spalla mail`: the mail server of the mesh.

use super::client::Client;
use super::error::usage_error;
use super::input::variant;
use super::login::read_password;
use super::output::{self, cell, outln};
use anyhow::{Result, bail};
use spalla_api::Data;
use spalla_api::systems::mail::{
    Delivery, MailServerSettings, NewMailServer, RemoveMailServer, SendTestMail, SetMailServer, ShowMail, TestMail,
};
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
    let body = match command {
        MailCommand::Show => return show(client, json).await,
        MailCommand::Set(args) => set(client, args).await?,
        MailCommand::Test { to } => return Ok(report_delivery(&client.call(SendTestMail { body: TestMail { to } }).await?, json)),
        MailCommand::Remove => client.call(RemoveMailServer {}).await?,
    };
    if json {
        output::json(&body);
    } else {
        print_server(body.data.as_ref());
    }
    Ok(ExitCode::SUCCESS)
}

async fn show(client: &Client, json: bool) -> Result<ExitCode> {
    let body = client.call(ShowMail {}).await?;
    output::warn_if_stale(&body.freshness);
    if json {
        output::json(&body);
    } else {
        print_server(body.data.server.as_ref());
        body.data.warnings.iter().for_each(|warning| outln!("warning: {}", cell(warning)));
    }
    Ok(ExitCode::SUCCESS)
}

/// Prints what the mail server has answered. Fails unless it has accepted the message.
pub fn report_delivery(body: &Data<Delivery>, json: bool) -> ExitCode {
    let data = &body.data;
    let (result, code) = if data.accepted { ("accepted by", ExitCode::SUCCESS) } else { ("not sent through", ExitCode::FAILURE) };
    if json {
        output::json(body);
    } else {
        outln!("message to {} {result} {}: {}", cell(&data.to), cell(&data.server), cell(&data.answer));
    }
    code
}

async fn set(client: &Client, args: SetArgs) -> Result<Data<Option<MailServerSettings>>> {
    let current = client.call(ShowMail {}).await?.data.server;
    let current = current.as_ref();
    let encryption = match (&args.encryption, current) {
        (None, Some(current)) => current.encryption,
        (given, _) => variant(given.as_deref().unwrap_or("starttls"))?,
    };
    let port = args.port.or_else(|| current.filter(|current| current.encryption == encryption).map(|current| current.port));
    let host = args.host.or_else(|| Some(current?.host.clone()));
    let sender = args.sender.or_else(|| Some(current?.sender.clone()));
    let (Some(host), Some(sender)) = (host, sender) else {
        bail!(usage_error("the mesh has no mail server yet: --host and --sender are required"));
    };
    let user = args.user.or_else(|| current?.user.clone());
    let password = args.password.then(|| read_password("Password of the mail server: ")).transpose()?;
    if password.as_deref() == Some("") {
        bail!(usage_error("the password is empty, so nothing was changed"));
    }
    client.call(SetMailServer { body: NewMailServer { host, port, encryption, sender, user, password } }).await
}

fn print_server(server: Option<&MailServerSettings>) {
    let Some(server) = server else { return outln!("the mesh has no mail server") };
    outln!("server    {}, port {}, encryption {}", cell(&server.host), server.port, cell(&server.encryption));
    outln!("sender    {}", cell(&server.sender));
    if let Some(user) = &server.user {
        outln!("user      {user}");
        outln!("password  {}", if server.has_password { "stored" } else { "missing" });
    }
}
