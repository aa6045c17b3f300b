//! `spalla credential token`.

use crate::cli::client::Client;
use crate::cli::output::{self, cell, outln};
use anyhow::Result;
use spalla_api::access::credentials::ReadCredentialToken;
use std::process::ExitCode;

#[derive(clap::Subcommand)]
pub enum CredentialCommand {
    /// Print the text of the QR code of a credential. Recorded in the audit trail.
    Token {
        /// The id of the credential, as the flow and the audit trail show it.
        id: String,
    },
}

pub async fn run(client: &Client, command: CredentialCommand, json: bool) -> Result<ExitCode> {
    let CredentialCommand::Token { id } = command;
    let body = client.call(ReadCredentialToken { id }).await?;
    if json {
        output::json(&body.data);
    } else {
        outln!("{}", cell(&body.data.token));
    }
    Ok(ExitCode::SUCCESS)
}
