//! `spalla mail`: the mail server of the mesh.

use crate::cli::client::Client;
use crate::cli::error::usage_error;
use crate::cli::input::variant;
use crate::cli::output::{self, cell, outln};
use crate::cli::people::login::read_password;
use anyhow::{Context, Result, bail};
use spalla_api::Data;
use spalla_api::systems::mail::{
    Delivery, MailServerSettings, NewMailServer, RemoveMailServer, SendTestMail, SetMailServer, ShowMail, TestMail,
};
use spalla_shared::resource::MailProvider;
use spalla_shared::text_file::decode_unicode;
use std::path::PathBuf;
use std::process::ExitCode;

#[derive(clap::Subcommand)]
pub enum MailCommand {
    /// Show the mail server of the mesh, and the gateways that do not use it.
    Show,
    /// Set the mail server of the mesh. What is left out stays as it is.
    Set(Box<SetArgs>),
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
    /// Default for a new server: smtp. With another provider, only the sender stays.
    #[arg(long, value_parser = ["smtp", "microsoft", "google"])]
    provider: Option<String>,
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
    /// User name at the server; '' if it needs no login. For microsoft: the application (client) id.
    #[arg(long)]
    user: Option<String>,
    /// Ask for the password or client secret, or read it from standard input. Needed again whenever the server or the user change.
    #[arg(long)]
    password: bool,
    /// For microsoft: the id or the domain of the directory.
    #[arg(long)]
    tenant: Option<String>,
    /// For google: the key of the service account (JSON).
    #[arg(long, value_name = "FILE", conflicts_with = "password")]
    key_file: Option<PathBuf>,
    /// The name in EHLO; '' for the domain of the sender.
    #[arg(long)]
    greeting: Option<String>,
    /// Certificates (PEM) of the authority that has issued that of the server. An empty file removes them.
    #[arg(long, value_name = "FILE")]
    certificate_authority: Option<PathBuf>,
}

pub async fn run(client: &Client, command: MailCommand, json: bool) -> Result<ExitCode> {
    let body = match command {
        MailCommand::Show => return show(client, json).await,
        MailCommand::Set(args) => set(client, *args).await?,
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
        body.data.deferred.iter().for_each(|one| outln!("waiting   {} for {}: {}", one.messages, cell(&one.to), cell(&one.answer)));
        body.data.outage.iter().for_each(|cause| outln!("warning: the last attempt has failed: {}", cell(cause)));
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
    let sender = args.sender.or_else(|| Some(current.as_ref()?.sender.clone()));
    let provider: MailProvider = match (&args.provider, &current) {
        (None, Some(current)) => current.provider,
        (given, _) => variant(given.as_deref().unwrap_or("smtp"))?,
    };
    let current = current.as_ref().filter(|current| current.provider == provider);
    let encryption = match (&args.encryption, current) {
        (None, Some(current)) => current.encryption,
        (given, _) => variant(given.as_deref().unwrap_or("starttls"))?,
    };
    let port = args.port.or_else(|| current.filter(|current| current.encryption == encryption).map(|current| current.port));
    let host = args.host.or_else(|| Some(current?.host.clone())).or_else(|| (!provider.is_smtp()).then(String::new));
    let (Some(host), Some(sender)) = (host, sender) else {
        bail!(usage_error("the mesh has no mail server yet: --sender is required, and for SMTP --host"));
    };
    let user = args.user.or_else(|| current?.user.clone());
    let tenant = args.tenant.or_else(|| current?.tenant.clone());
    let greeting = args.greeting.or_else(|| current?.greeting.clone());
    let read = |file: PathBuf| std::fs::read(&file).and_then(decode_unicode).with_context(|| format!("cannot read {}", file.display()));
    let certificate_authority = args.certificate_authority.map(read).transpose()?.or_else(|| current?.certificate_authority.clone());
    let password = args.password.then(|| read_password("Password of the mail server: ")).or_else(|| args.key_file.map(read)).transpose()?;
    if password.as_deref() == Some("") {
        bail!(usage_error("the password is empty, so nothing was changed"));
    }
    let body = NewMailServer { provider, host, port, encryption, sender, user, tenant, greeting, certificate_authority, password };
    client.call(SetMailServer { body }).await
}

fn print_server(server: Option<&MailServerSettings>) {
    let Some(server) = server else { return outln!("the mesh has no mail server") };
    match server.provider {
        MailProvider::Smtp => outln!("server    {}, port {}, encryption {}", cell(&server.host), server.port, cell(&server.encryption)),
        service => outln!("provider  {}", cell(&service)),
    }
    outln!("sender    {}", cell(&server.sender));
    let authority = server.certificate_authority.as_ref().map(|_| "your own".to_owned());
    for (label, value) in [("greeting", &server.greeting), ("authority", &authority), ("tenant", &server.tenant), ("user", &server.user)] {
        value.iter().for_each(|value| outln!("{label:10}{value}"));
    }
    if server.user.is_some() || !server.provider.is_smtp() {
        outln!("password  {}", if server.has_password { "stored" } else { "missing" });
    }
}
