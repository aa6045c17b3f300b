//! `spalla badge …`: the cards, number plates and PINs of people.

use crate::cli::client::Client;
use crate::cli::names;
use crate::cli::output::{self, cell, outln};
use crate::cli::people::login::read_password;
use anyhow::{Context, Result, bail};
use spalla_api::access::badges::{
    BadgeChange, BadgeRow, GiveBadge, ListBadges, NewBadge, NewBadgeState, NewPin, PresentedCardQuery, SetBadgeState, SetPin,
    ShowPresentedCard,
};
use spalla_shared::resource::{BadgeKind, BadgeState};
use std::process::ExitCode;
use std::time::Duration;
use tokio::time::Instant;

/// How long an enrolment waits for a card, and how often it asks for it.
const CARD_WAIT: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(300);

#[derive(clap::Subcommand)]
pub enum BadgeCommand {
    /// List the cards, number plates and the PIN of a person.
    List {
        /// Id or full name of the person.
        person: String,
    },
    /// Give a person a card or a number plate.
    Give {
        /// Id or full name of the person.
        person: String,
        #[command(flatten)]
        number: Number,
        /// The last day, such as 2027-03-31, or a time.
        #[arg(long, value_name = "DAY")]
        until: Option<String>,
    },
    /// Wait for a card at a reader and print its number, to give it with `spalla badge give`.
    Read {
        /// Id of the reader: `site/name`.
        reader: String,
    },
    /// Set the PIN of a person. Asks for it, or reads it from standard input.
    Pin {
        /// Id or full name of the person.
        person: String,
        /// The PIN also opens doors without a card.
        #[arg(long)]
        alone: bool,
        /// Have the gateway draw the PIN, and print it once.
        #[arg(long)]
        random: bool,
        /// Also ask for a duress code, which opens like the PIN and raises a silent alarm.
        #[arg(long)]
        duress: bool,
    },
    /// Report a badge lost. It opens nothing any more, even if a list has it again.
    Lost(Which),
    /// Suspend a badge until it is activated again.
    Suspend(Which),
    /// Activate a suspended or expired badge.
    Activate(Which),
    /// End a badge that was handed in, so that somebody else can get it.
    End(Which),
}

#[derive(clap::Args)]
#[group(required = true, multiple = false)]
pub struct Number {
    /// The number of the card.
    #[arg(long, value_name = "NUMBER")]
    card: Option<String>,
    /// The number plate.
    #[arg(long, value_name = "NUMBER")]
    plate: Option<String>,
}

#[derive(clap::Args)]
pub struct Which {
    /// Id or full name of the person.
    person: String,
    /// The number of the card or the plate, `pin`, or the id of the badge.
    badge: String,
}

pub async fn run(client: &Client, mut command: BadgeCommand, json: bool) -> Result<ExitCode> {
    match &mut command {
        BadgeCommand::List { person } | BadgeCommand::Give { person, .. } | BadgeCommand::Pin { person, .. } => {
            names::resolve_person(client, person).await?;
        }
        BadgeCommand::Read { reader } => names::resolve_device(client, reader).await?,
        BadgeCommand::Lost(which) | BadgeCommand::Suspend(which) | BadgeCommand::Activate(which) | BadgeCommand::End(which) => {
            names::resolve_person(client, &mut which.person).await?
        }
    }
    let (change, done) = match command {
        BadgeCommand::List { person } => return list(client, person, json).await,
        BadgeCommand::Read { reader } => return read(client, &reader, json).await,
        BadgeCommand::Give { person, number: Number { card, plate }, until } => {
            (client.call(GiveBadge { person, body: NewBadge { card, plate, valid_until: until } }).await?.data, "active")
        }
        BadgeCommand::Pin { person, alone, random, duress } => {
            let pin = if random { None } else { Some(read_password("PIN: ")?) };
            let duress_code = if duress { Some(read_password("Duress code: ")?) } else { None };
            (client.call(SetPin { person, body: NewPin { pin, alone, duress_code } }).await?.data, "active")
        }
        BadgeCommand::Lost(which) => set_state(client, which, BadgeState::Lost).await?,
        BadgeCommand::Suspend(which) => set_state(client, which, BadgeState::Suspended).await?,
        BadgeCommand::Activate(which) => set_state(client, which, BadgeState::Active).await?,
        BadgeCommand::End(which) => set_state(client, which, BadgeState::Expired).await?,
    };
    if json {
        output::json(&change);
        return Ok(ExitCode::SUCCESS);
    }
    match change.pending.first() {
        Some(item) => outln!("nothing has changed yet: another person must approve work item {}", cell(item)),
        None => outln!("badge {} is {done}", cell(&change.id)),
    }
    if let Some(pin) = &change.pin {
        outln!("PIN, shown only now: {}", cell(pin));
    }
    Ok(ExitCode::SUCCESS)
}

async fn list(client: &Client, person: String, json: bool) -> Result<ExitCode> {
    let body = client.call(ListBadges { person }).await?;
    output::warn_if_stale(&body.freshness);
    let row = |badge: &BadgeRow| {
        let state = if badge.is_in_conflict {
            "opens nothing: somebody else has it too"
        } else if badge.is_replaced {
            "opens nothing: replaced by a spare card"
        } else {
            badge.state.as_str()
        };
        vec![cell(&badge.kind), cell(&badge.number), state.to_owned(), cell(&badge.valid_until), cell(&badge.id)]
    };
    if json {
        output::json(&body);
    } else {
        output::table(&["KIND", "NUMBER", "STATE", "UNTIL", "ID"], &body.data.iter().map(row).collect::<Vec<_>>(), "no badges");
    }
    Ok(ExitCode::SUCCESS)
}

async fn read(client: &Client, reader: &str, json: bool) -> Result<ExitCode> {
    let (site, name) = reader.split_once('/').with_context(|| format!("`{reader}` is not the id of a reader; write it as SITE/NAME"))?;
    let request = |since| ShowPresentedCard { site: site.into(), name: name.into(), query: PresentedCardQuery { since } };
    let (since, deadline) = (client.call(request(None)).await?.data.now, Instant::now() + CARD_WAIT);
    eprintln!("hold the card to {reader}");
    while Instant::now() < deadline {
        tokio::time::sleep(POLL_INTERVAL).await;
        let Some(card) = client.call(request(Some(since))).await?.data.card else { continue };
        match &card.message {
            Some(message) => bail!("{message}"),
            None if json => output::json(&card),
            None => outln!("{}", cell(&card.number)),
        }
        return Ok(ExitCode::SUCCESS);
    }
    bail!("`{reader}` has reported no card for {} seconds; check its connection with `spalla device list`", CARD_WAIT.as_secs())
}

async fn set_state(client: &Client, Which { person, badge }: Which, state: BadgeState) -> Result<(BadgeChange, &'static str)> {
    let badges = client.call(ListBadges { person: person.clone() }).await?.data;
    let is_meant = |row: &&BadgeRow| {
        row.id == badge || row.kind.id_of(&badge).is_some_and(|id| *id == *row.id) || (row.kind == BadgeKind::Pin && badge == "pin")
    };
    let missing = || format!("`{person}` has no badge `{badge}`; list their badges with `spalla badge list`");
    let id = badges.iter().find(is_meant).with_context(missing)?.id.clone();
    Ok((client.call(SetBadgeState { person, id, body: NewBadgeState { state } }).await?.data, state.as_str()))
}
