//! `spalla visit`: lists visits, and does what hosts and reception do on the pages.

use crate::cli::client::Client;
use crate::cli::output::{self, Column, cell, outln};
use crate::cli::visits::visit_list;
use anyhow::{Context, Result};
use serde_json::json;
use spalla_api::Data;
use spalla_api::access::visits::actions::{
    CancelVisit, CheckInVisitor, ReadVisitPass, RecordVisitorLeft, RemindHost, ResendVisitPass, VisitCancellation, VisitCheckIn,
};
use spalla_api::access::visits::booking::{
    ChangeVisit, CorrectVisit, CreateVisit, NewCar, NewVisit, NewVisitor, VisitChange, VisitCorrection,
};
use spalla_api::access::visits::export::ExportVisits;
use spalla_api::access::visits::list::{ListVisits, ShowVisit, VisitQuery};
use spalla_api::access::visits::rows::{VisitRow, VisitStepRow};
use std::path::PathBuf;
use std::process::ExitCode;

#[derive(clap::Subcommand)]
pub enum VisitCommand {
    /// List visits, in the order of their booked start.
    List {
        #[command(flatten)]
        filter: Filter,
        /// Maximum number of visits.
        #[arg(long, default_value_t = 100)]
        limit: usize,
    },
    /// Show a visit with its steps.
    Show {
        /// Id of the visit.
        id: String,
    },
    /// Write visits to a file.
    Export {
        #[command(flatten)]
        filter: Filter,
        /// The file: .csv, .xlsx or .json.
        #[arg(long)]
        to: PathBuf,
    },
    /// Invite the visitors in a spreadsheet (.xlsx), a CSV or a JSON file. Visits that are registered already stay as they are.
    Import(visit_list::ImportArgs),
    /// Invite a visitor, or register one who is here.
    Invite(Invitation),
    /// Move or extend a visit, or change its room.
    Change {
        /// Id of the visit.
        id: String,
        #[command(flatten)]
        terms: Terms,
    },
    /// Correct the visitor, or change the host.
    Correct {
        /// Id of the visit.
        id: String,
        /// Of the visitor.
        #[arg(long)]
        name: Option<String>,
        /// Of the visitor. Empty: none.
        #[arg(long)]
        company: Option<String>,
        /// Of the visitor. Empty: none.
        #[arg(long)]
        email: Option<String>,
        /// Of the visitor. Empty: none.
        #[arg(long)]
        phone: Option<String>,
        /// Id, address or name of a person.
        #[arg(long)]
        host: Option<String>,
    },
    /// Send the host of a waiting visitor the question again.
    RemindHost {
        /// Id of the visit.
        id: String,
    },
    /// Send the visitor the pass again.
    SendPass {
        /// Id of the visit.
        id: String,
    },
    /// Cancel a visit. The visitor gets a message.
    Cancel {
        /// Id of the visit.
        id: String,
        /// Also the later visits of its series.
        #[arg(long)]
        series: bool,
    },
    /// Record that the visitor is here.
    CheckIn {
        /// Id of the visit.
        id: String,
        /// You have seen a valid document.
        #[arg(long)]
        id_checked: bool,
    },
    /// Print the text of the QR code of a pass. Recorded in the audit trail.
    Pass {
        /// Id of the visit.
        id: String,
    },
    /// Record that a visitor has left. After the last day of the visit, the pass ends and the parking space becomes free.
    #[command(visible_alias = "check-out")]
    Left {
        /// Id of the visit.
        instance: String,
    },
}

#[derive(clap::Args)]
pub struct Filter {
    /// Only visits at this site.
    #[arg(long)]
    site: Option<String>,
    /// States, separated by commas: expected, waiting, inside, overstayed, away, gone, refused, cancelled or missed. A list without --day has
    /// the visits that are not over.
    #[arg(long)]
    state: Option<String>,
    /// Part of the name, company or number plate of the visitor, of the host or of the room.
    #[arg(long)]
    search: Option<String>,
    /// Visits on this day at their building: 2026-12-24, or `today`.
    #[arg(long)]
    day: Option<String>,
    /// The last day of a period.
    #[arg(long, requires = "day")]
    last_day: Option<String>,
}

#[derive(clap::Args)]
pub struct Terms {
    /// 2026-12-24T09:00 in the time of the building.
    #[arg(long)]
    from: Option<String>,
    /// On a later day: the visit has these hours on each day.
    #[arg(long)]
    until: Option<String>,
    /// One of the rooms of the building.
    #[arg(long)]
    room: Option<String>,
}

#[derive(clap::Args)]
pub struct Invitation {
    /// Name of the visitor.
    name: String,
    /// Id, address or name of a person. Default: you.
    #[arg(long)]
    host: Option<String>,
    /// Default: the building of this gateway.
    #[arg(long)]
    site: Option<String>,
    /// Gets the invitation and the pass.
    #[arg(long)]
    email: Option<String>,
    /// Gets them through the webhook, if there is no address.
    #[arg(long)]
    phone: Option<String>,
    /// For whom the visitor works.
    #[arg(long)]
    company: Option<String>,
    /// Default: four hours from now, without a room.
    #[command(flatten)]
    terms: Terms,
    /// The visitor comes by car.
    #[arg(long)]
    car: bool,
    /// The visitor is here, and is checked in at once.
    #[arg(long)]
    here: bool,
    /// A declared kind of visit.
    #[arg(long)]
    kind: Option<String>,
    /// The value of a field of that kind, such as bed=12. Can be repeated.
    #[arg(long = "value", value_name = "FIELD=VALUE", value_parser = field_and_value)]
    values: Vec<(String, String)>,
}

impl Filter {
    fn into_query(self) -> VisitQuery {
        let Self { site, state, search, day, last_day } = self;
        VisitQuery { site, state, search, day, last_day, ..VisitQuery::default() }
    }
}

pub async fn run(client: &Client, command: VisitCommand, as_json: bool) -> Result<ExitCode> {
    let is_new = matches!(command, VisitCommand::Invite(_));
    let Data { data: changed } = match command {
        VisitCommand::List { filter, limit } => return list(client, filter, limit, as_json).await,
        VisitCommand::Import(args) => return visit_list::import(client, args, as_json).await,
        VisitCommand::Show { id } => return show(client, &id, as_json).await,
        VisitCommand::Pass { id } => {
            let guest = client.call(ReadVisitPass { id }).await?.data;
            let token = guest.pass.as_ref().and_then(|pass| pass.token.as_ref());
            let token = token.context("this visit has no pass: the visitor is not admitted yet, or has left")?;
            if as_json {
                output::json(&guest);
            } else {
                outln!("{token}");
            }
            return Ok(ExitCode::SUCCESS);
        }
        VisitCommand::Export { filter, to } => {
            let format = to.extension().map(|extension| extension.to_string_lossy().to_lowercase()).unwrap_or_default();
            client.download(ExportVisits { query: VisitQuery { format: Some(format), ..filter.into_query() } }, &to).await?;
            if as_json {
                output::json(&json!({ "file": to }));
            } else {
                outln!("wrote {}", to.display());
            }
            return Ok(ExitCode::SUCCESS);
        }
        VisitCommand::Invite(Invitation { name, host, site, email, phone, company, terms, car, here, kind, values }) => {
            let Terms { from, until, room } = terms;
            let (visitor, car) = (NewVisitor { name, company, email, phone }, car.then(NewCar::default));
            let values = (!values.is_empty()).then(|| values.into_iter().collect());
            let body =
                NewVisit { site, visitor, host, from, until, room, car, check_in: here, visit_kind: kind, values, ..NewVisit::default() };
            client.call(CreateVisit { body }).await?
        }
        VisitCommand::Change { id, terms: Terms { from, until, room } } => {
            client.call(ChangeVisit { id, body: VisitChange { from, until, room, ..VisitChange::default() } }).await?
        }
        VisitCommand::Correct { id, name, company, email, phone, host } => {
            let VisitRow { visitor: known, journey, .. } = client.call(ShowVisit { id: id.clone() }).await?.data;
            let (company, email, phone) = (company.or(known.company), email.or(known.email), phone.or(known.phone));
            let visitor = Some(NewVisitor { name: name.unwrap_or(known.name), company, email, phone });
            client
                .call(CorrectVisit { id, body: VisitCorrection { revision: journey.map(|journey| journey.revision), visitor, host } })
                .await?
        }
        VisitCommand::RemindHost { id } => client.call(RemindHost { id }).await?,
        VisitCommand::SendPass { id } => client.call(ResendVisitPass { id }).await?,
        VisitCommand::Cancel { id, series } => client.call(CancelVisit { id, body: VisitCancellation { reason: None, series } }).await?,
        VisitCommand::CheckIn { id, id_checked } => client.call(CheckInVisitor { id, body: VisitCheckIn { id_checked } }).await?,
        VisitCommand::Left { instance } => client.call(RecordVisitorLeft { id: instance }).await?,
    };
    if as_json {
        output::json(&changed);
    } else {
        let id = if is_new { format!(": visit {}", cell(&changed.id)) } else { String::new() };
        outln!("recorded{id}{}", if changed.confirmed { "" } else { "; the building has not received it yet" });
    }
    Ok(ExitCode::SUCCESS)
}

async fn list(client: &Client, mut filter: Filter, limit: usize, as_json: bool) -> Result<ExitCode> {
    if filter.day.is_none() {
        filter.state.get_or_insert_with(|| "expected,waiting,inside,away".into());
    }
    let columns: [Column<VisitRow>; 9] = [
        ("VISITOR", |visit| cell(&visit.visitor.name)),
        ("COMPANY", |visit| cell(&visit.visitor.company)),
        ("STATE", state),
        ("HOST", host),
        ("ROOM", |visit| cell(&visit.room)),
        ("FROM", |visit| cell(&visit.from)),
        ("UNTIL", |visit| cell(&visit.until)),
        ("ID", |visit| cell(&visit.id)),
        ("INSTANCE", |visit| cell(&visit.instance)),
    ];
    let query = VisitQuery { limit: Some(limit), ..filter.into_query() };
    output::list(&client.call(ListVisits { query }).await?, as_json, &columns, "no visits");
    Ok(ExitCode::SUCCESS)
}

async fn show(client: &Client, id: &str, as_json: bool) -> Result<ExitCode> {
    let found = client.call(ShowVisit { id: id.into() }).await?;
    if as_json {
        output::json(&found);
        return Ok(ExitCode::SUCCESS);
    }
    let visit = &found.data;
    outln!("{} visits {} at {}: {}", cell(&visit.visitor.name), host(visit), cell(&visit.site), state(visit));
    let row = |step: &VisitStepRow| vec![cell(&step.at), cell(&step.kind), cell(&step.by), cell(&step.about), cell(&step.text)];
    let rows: Vec<Vec<String>> = found.steps.iter().map(row).collect();
    output::table(&["AT", "STEP", "BY", "ABOUT", "TEXT"], &rows, "no steps");
    Ok(ExitCode::SUCCESS)
}

fn host(visit: &VisitRow) -> String {
    cell(&visit.host.as_ref().map(|host| &host.id))
}

fn state(visit: &VisitRow) -> String {
    if visit.overstayed { "overstayed".into() } else { cell(&visit.state) }
}

fn field_and_value(text: &str) -> Result<(String, String), &'static str> {
    text.split_once('=').map(|(field, value)| (field.into(), value.into())).ok_or("write it as FIELD=VALUE")
}
