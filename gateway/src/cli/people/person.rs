//! `spalla people` and `spalla person …`: lists of people, their logins, and their personal data.

use crate::cli::client::Client;
use crate::cli::names;
use crate::cli::output::{self, Column, cell, outln};
use crate::cli::people::{person_changes, person_list, personal_data};
use anyhow::Result;
use spalla_api::people::list::{ListPeople, PersonQuery, PersonRow};
use spalla_api::people::login_links::{CreateLoginCode, LoginMail, SendLoginMail};
use spalla_api::people::sessions::{EndSessions, RemoveLogin};
use std::path::PathBuf;
use std::process::ExitCode;

#[derive(clap::Subcommand)]
pub enum PersonCommand {
    /// Show the fields of a person with the source of each, and who has deactivated them.
    Show {
        /// Id or full name of the person.
        person: String,
    },
    /// Change single fields of a person. The others stay as they are.
    Change(person_changes::ChangeArgs),
    /// End all access of a person, at once. No file, feed or identity provider undoes it.
    Deactivate {
        /// Id or full name of the person.
        person: String,
    },
    /// Bring a person back, whoever has deactivated them.
    Reactivate {
        /// Id or full name of the person.
        person: String,
        /// Why, for whoever approves the change.
        #[arg(long, default_value = "", hide_default_value = true)]
        reason: String,
    },
    /// Declare the people in a spreadsheet (.xlsx), a CSV or a JSON file.
    ///
    /// The file needs a column with the employee number, the user id or the e-mail address. What a row does not state stays as it is. A
    /// mapping that was saved on the page for imports applies here too.
    Import(person_list::ImportArgs),
    /// Write all people to a spreadsheet (.xlsx) or CSV file. For the data of one person, use `spalla person data`.
    Export {
        /// The file to write.
        file: PathBuf,
    },
    /// Show everything that the mesh holds about a person or a visitor, for a request under the GDPR. With --json, all records.
    Data(WhoArgs),
    /// Erase a person or a visitor from all gateways and the control plane. This cannot be undone. Without --yes, show who matches.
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
        /// Id or full name of the person.
        person: String,
        /// Language of the message.
        #[arg(long, default_value = "en", value_parser = ["en", "de"])]
        language: String,
    },
    /// Remove the login of a person who leaves: the password, open login codes and all sessions.
    RemoveLogin {
        /// Id or full name of the person.
        person: String,
    },
    /// End all sessions of a person, for example after a phone was lost.
    EndSessions {
        /// Id or full name of the person.
        person: String,
    },
}

#[derive(clap::Args)]
pub struct WhoArgs {
    /// Id of the person or the visitor. A name or an address shows who has it.
    person: String,
    /// Another name, address or number of the person: a former name, or what a deleted declaration contained. May be repeated.
    #[arg(long, value_name = "TEXT")]
    also: Vec<String>,
}

#[derive(Default, clap::Args)]
pub struct ListArgs {
    /// Only those with this text in their name or id.
    search: Option<String>,
    /// Only those with this role.
    #[arg(long)]
    role: Option<String>,
}

pub async fn list(client: &Client, ListArgs { search, role }: ListArgs, json: bool) -> Result<ExitCode> {
    let columns: [Column<PersonRow>; 5] = [
        ("NAME", |person| cell(&person.name)),
        ("ID", |person| cell(&person.id)),
        ("DEPARTMENT", |person| cell(&person.department)),
        ("ROLES", |person| person.roles.join(", ")),
        ("DEACTIVATED", |person| if person.has_left { "yes" } else { "no" }.into()),
    ];
    let filter = PersonQuery { search, role, ..PersonQuery::default() };
    let people = client.all(|limit, after| ListPeople { query: PersonQuery { limit, after, ..filter.clone() } }).await?;
    output::list(&people, json, &columns, "no people");
    Ok(ExitCode::SUCCESS)
}

pub async fn run(client: &Client, mut command: PersonCommand, json: bool) -> Result<ExitCode> {
    if let PersonCommand::Show { person }
    | PersonCommand::Change(person_changes::ChangeArgs { person, .. })
    | PersonCommand::Deactivate { person }
    | PersonCommand::Reactivate { person, .. }
    | PersonCommand::LoginCode { person }
    | PersonCommand::LoginMail { person, .. }
    | PersonCommand::RemoveLogin { person }
    | PersonCommand::EndSessions { person } = &mut command
    {
        names::resolve_person(client, person).await?;
    }
    match &command {
        PersonCommand::LoginCode { person } => {
            let link = client.call(CreateLoginCode { person: person.clone() }).await?.data;
            if json {
                output::json(&link);
            } else {
                outln!("valid once, until {}; {person} can log in with this link, or in a terminal:", link.until);
                outln!("  {}", cell(&link.url));
                outln!("  spalla login --code {}", cell(&link.code));
            }
        }
        PersonCommand::RemoveLogin { person } => {
            let done = client.call(RemoveLogin { person: person.clone() }).await?.data;
            if json { output::json(&done) } else { outln!("{person} cannot log in any more") }
        }
        PersonCommand::EndSessions { person } => {
            let done = client.call(EndSessions { person: person.clone() }).await?.data;
            if json { output::json(&done) } else { outln!("all sessions of {person} have ended") }
        }
        PersonCommand::LoginMail { person, language } => {
            let body = client.call(SendLoginMail { person: person.clone(), body: LoginMail { language: Some(language.clone()) } }).await?;
            return Ok(crate::cli::systems::mail::report_delivery(&body, json));
        }
        PersonCommand::Show { person } => return person_changes::show(client, person, json).await,
        PersonCommand::Change(args) => return person_changes::change(client, args, json).await,
        PersonCommand::Deactivate { person } => return person_changes::deactivate(client, person, json).await,
        PersonCommand::Reactivate { person, reason } => return person_changes::reactivate(client, person, reason, json).await,
        PersonCommand::Import(args) => return person_list::import(client, args, json).await,
        PersonCommand::Export { file } => return person_list::export(client, file, json).await,
        PersonCommand::Data(who) => return personal_data::show(client, &who.person, &who.also, json).await,
        PersonCommand::Erase { who, yes } => return personal_data::erase(client, &who.person, &who.also, *yes, json).await,
    }
    Ok(ExitCode::SUCCESS)
}
