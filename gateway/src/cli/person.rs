//! `spalla person …`: lists of people, their logins, and their personal data.

use super::client::{Client, encoded};
use super::output::{self, cell, outln};
use super::{person_list, personal_data};
use anyhow::Result;
use serde_json::json;
use std::path::PathBuf;
use std::process::ExitCode;

#[derive(clap::Subcommand)]
pub enum PersonCommand {
    /// Declare the people in a spreadsheet (.xlsx) or CSV file.
    ///
    /// The file needs a column with the e-mail address. Name, phone, roles, cards, number plate and active are optional. What a row does not
    /// state stays as it is.
    Import {
        /// The file to read.
        file: PathBuf,
        /// Check the file without changing anything.
        #[arg(long)]
        dry_run: bool,
    },
    /// Write all people to a spreadsheet (.xlsx) or CSV file. For the data of one person, use `spalla person data`.
    Export {
        /// The file to write.
        file: PathBuf,
    },
    /// Show everything that the mesh holds about a person or a visitor, for a request under the GDPR. With --json, all records.
    Data(WhoArgs),
    /// Erase a person or a visitor everywhere: in the settings, the history of all gateways, and workbooks. This cannot be undone.
    Erase {
        #[command(flatten)]
        who: WhoArgs,
        /// Confirms that the data is not needed any more.
        #[arg(long)]
        yes: bool,
    },
    /// Create a one-time code with which a person logs in and chooses a password. Also after a forgotten password.
    LoginCode {
        /// Id of the person, as declared with `spalla apply`.
        person: String,
    },
    /// Send a person a one-time link by mail, with which they log in and choose a password.
    LoginMail {
        /// Id of the person.
        person: String,
        /// Language of the message.
        #[arg(long, default_value = "en", value_parser = ["en", "de"])]
        language: String,
    },
    /// Remove the login of a person who leaves: the password, open login codes and all sessions.
    RemoveLogin {
        /// Id of the person.
        person: String,
    },
    /// End all sessions of a person, for example after a phone was lost.
    EndSessions {
        /// Id of the person.
        person: String,
    },
}

#[derive(clap::Args)]
pub struct WhoArgs {
    /// Id of the person, or the e-mail address or name of a visitor.
    person: String,
    /// Another name, address or number of the person: a former name, or what a deleted declaration contained. May be repeated.
    #[arg(long, value_name = "TEXT")]
    also: Vec<String>,
}

pub async fn run(client: &Client, command: PersonCommand, json: bool) -> Result<ExitCode> {
    let (person, action) = match &command {
        PersonCommand::LoginCode { person } => (person, "login-code"),
        PersonCommand::RemoveLogin { person } => (person, "remove-login"),
        PersonCommand::EndSessions { person } => (person, "end-sessions"),
        PersonCommand::LoginMail { person, language } => {
            let body = client.post(&format!("/people/{}/login-mail", encoded(person)), &json!({ "language": language })).await?;
            return Ok(super::mail::report_delivery(&body, json));
        }
        PersonCommand::Import { file, dry_run } => return person_list::import(client, file, *dry_run, json).await,
        PersonCommand::Export { file } => return person_list::export(client, file, json).await,
        PersonCommand::Data(who) => return personal_data::show(client, &who.person, &who.also, json).await,
        PersonCommand::Erase { who, yes } => return personal_data::erase(client, &who.person, &who.also, *yes, json).await,
    };
    let body = client.post(&format!("/people/{}/{action}", encoded(person)), &json!({})).await?;
    let data = &body["data"];
    match command {
        _ if json => output::json(data),
        PersonCommand::LoginCode { .. } => {
            outln!("valid once, until {}; {person} can log in with this link, or in a terminal:", cell(&data["until"]));
            outln!("  {}", cell(&data["url"]));
            outln!("  spalla login --code {}", cell(&data["code"]));
        }
        PersonCommand::RemoveLogin { .. } => outln!("{person} cannot log in any more"),
        PersonCommand::EndSessions { .. } => outln!("all sessions of {person} have ended"),
        PersonCommand::LoginMail { .. }
        | PersonCommand::Import { .. }
        | PersonCommand::Export { .. }
        | PersonCommand::Data(_)
        | PersonCommand::Erase { .. } => {}
    }
    Ok(ExitCode::SUCCESS)
}
