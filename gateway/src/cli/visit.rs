//! `spalla visit`: lists visits, and does what hosts and reception do on the pages.

use super::client::{Client, encoded};
use super::output::{self, Column, cell, outln};
use anyhow::{Context, Result};
use serde_json::{Value, json};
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
    /// Invite a visitor, or register one who is here.
    Invite(Invitation),
    /// Move or extend a visit, or change its room.
    Change {
        /// Id of the visit.
        id: String,
        #[command(flatten)]
        terms: Terms,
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
}

impl Filter {
    fn query(&self) -> String {
        let all =
            [("site", &self.site), ("state", &self.state), ("search", &self.search), ("day", &self.day), ("last_day", &self.last_day)];
        all.into_iter().filter_map(|(name, value)| Some(format!("&{name}={}", encoded(value.as_ref()?)))).collect()
    }
}

pub async fn run(client: &Client, command: VisitCommand, as_json: bool) -> Result<ExitCode> {
    let of = |id: &str, action: &str| format!("/visits/{}/{action}", encoded(id));
    let (path, body) = match command {
        VisitCommand::List { filter, limit } => return list(client, filter, limit, as_json).await,
        VisitCommand::Show { id } => return show(client, &id, as_json).await,
        VisitCommand::Pass { id } => {
            let guest = client.post(&of(&id, "pass"), &json!({})).await?["data"].take();
            let token = guest["pass"]["token"].as_str().context("this visit has no pass: the visitor is not admitted yet, or has left")?;
            if as_json {
                output::json(&guest);
            } else {
                outln!("{token}");
            }
            return Ok(ExitCode::SUCCESS);
        }
        VisitCommand::Export { filter, to } => {
            let format = to.extension().map(|extension| extension.to_string_lossy().to_lowercase()).unwrap_or_default();
            client.download(&format!("/visits/export?format={}{}", encoded(&format), filter.query()), &to).await?;
            if as_json {
                output::json(&json!({ "file": to }));
            } else {
                outln!("wrote {}", to.display());
            }
            return Ok(ExitCode::SUCCESS);
        }
        VisitCommand::Invite(Invitation { name, host, site, email, phone, company, terms, car, here }) => {
            let body = json!({
                "site": site, "visitor": { "name": name, "email": email, "phone": phone, "company": company }, "host": host,
                "from": terms.from, "until": terms.until, "room": terms.room, "car": car.then(|| json!({})), "check_in": here,
            });
            ("/visits".into(), body)
        }
        VisitCommand::Change { id, terms } => (of(&id, "change"), json!({ "from": terms.from, "until": terms.until, "room": terms.room })),
        VisitCommand::Cancel { id, series } => (of(&id, "cancel"), json!({ "series": series })),
        VisitCommand::CheckIn { id, id_checked } => (of(&id, "check-in"), json!({ "id_checked": id_checked })),
        VisitCommand::Left { instance } => (of(&instance, "left"), json!({})),
    };
    let changed = client.post(&path, &body).await?["data"].take();
    if as_json {
        output::json(&changed);
    } else {
        let id = if path == "/visits" { format!(": visit {}", cell(&changed["id"])) } else { String::new() };
        outln!("recorded{id}{}", if changed["confirmed"] == false { "; the building has not received it yet" } else { "" });
    }
    Ok(ExitCode::SUCCESS)
}

async fn list(client: &Client, mut filter: Filter, limit: usize, as_json: bool) -> Result<ExitCode> {
    if filter.day.is_none() {
        filter.state.get_or_insert_with(|| "expected,waiting,inside,away".into());
    }
    let columns: [Column; 8] = [
        ("VISITOR", |visit| cell(&visit["visitor"]["name"])),
        ("COMPANY", |visit| cell(&visit["visitor"]["company"])),
        ("STATE", state),
        ("HOST", |visit| cell(&visit["host"]["id"])),
        ("ROOM", |visit| cell(&visit["room"])),
        ("FROM", |visit| cell(&visit["from"])),
        ("UNTIL", |visit| cell(&visit["until"])),
        ("ID", |visit| cell(&visit["id"])),
    ];
    output::list(&client.get(&format!("/visits?limit={limit}{}", filter.query())).await?, as_json, &columns, "no visits");
    Ok(ExitCode::SUCCESS)
}

async fn show(client: &Client, id: &str, as_json: bool) -> Result<ExitCode> {
    let found = client.get(&format!("/visits/{}", encoded(id))).await?;
    if as_json {
        output::json(&found);
        return Ok(ExitCode::SUCCESS);
    }
    let visit = &found["data"];
    outln!("{} visits {} at {}: {}", cell(&visit["visitor"]["name"]), cell(&visit["host"]["id"]), cell(&visit["site"]), state(visit));
    let row = |step: &Value| ["at", "kind", "by", "about", "text"].map(|name| cell(&step[name])).to_vec();
    let rows: Vec<Vec<String>> = found["steps"].as_array().into_iter().flatten().map(row).collect();
    output::table(&["AT", "STEP", "BY", "ABOUT", "TEXT"], &rows, "no steps");
    Ok(ExitCode::SUCCESS)
}

fn state(visit: &Value) -> String {
    if visit["overstayed"] == true { "overstayed".into() } else { cell(&visit["state"]) }
}
