//! `spalla block add|list|lift|status`: keeps a person, a badge or a pass out, also while a building is cut off.

use crate::cli::client::Client;
use crate::cli::names;
use crate::cli::output::{self, Column, cell, outln};
use anyhow::Result;
use spalla_api::access::blocks::{AddBlock, BlockQuery, BlockRow, LiftBlock, ListBlocks, ListRevocations, NewBlock, RevocationRow};
use spalla_api::access::rules::Titled;
use std::process::ExitCode;

#[derive(clap::Subcommand)]
pub enum BlockCommand {
    /// Block a person, a badge or a pass in all buildings. It applies at once in the building of this gateway, also while that is cut off.
    Add {
        #[command(flatten)]
        target: Target,
        /// Why; shown with the block, and recorded in the audit trail.
        #[arg(long)]
        reason: String,
    },
    /// List blocks, with the buildings that have not confirmed them.
    List {
        /// Part of a name or of the number of a badge.
        #[arg(long)]
        search: Option<String>,
        /// Continue after this position, which the previous page has printed.
        #[arg(long)]
        after: Option<String>,
    },
    /// Lift a block.
    Lift {
        /// Id of the block, from `spalla block list`.
        id: String,
    },
    /// Show which buildings have confirmed the blocks, the deactivation and the lost badges of a person. Exits with 1 if one has not.
    Status {
        /// Id or full name of the person.
        person: String,
    },
}

#[derive(clap::Args)]
#[group(required = true, multiple = false)]
pub struct Target {
    /// Id or full name of a person: all their badges and passes.
    #[arg(long)]
    person: Option<String>,
    /// Number of a card.
    #[arg(long, value_name = "NUMBER")]
    card: Option<String>,
    /// Id of a badge of any kind.
    #[arg(long, value_name = "ID")]
    badge: Option<String>,
    /// Id of a credential that a flow has issued.
    #[arg(long, value_name = "ID")]
    credential: Option<String>,
    /// Id of a visit: its visitor.
    #[arg(long, value_name = "ID")]
    visit: Option<String>,
}

pub async fn run(client: &Client, mut command: BlockCommand, json: bool) -> Result<ExitCode> {
    if let BlockCommand::Status { person } = &mut command {
        names::resolve_person(client, person).await?;
    }
    match command {
        BlockCommand::Add { target: Target { person, card, badge, credential, visit }, reason } => {
            let block = client.call(AddBlock { body: NewBlock { person, card, badge, credential, visit, reason } }).await?.data;
            if json {
                output::json(&block);
            } else {
                outln!("block {} added: {}", cell(&block.id), subject(&block));
                if !block.confirmation.unconfirmed.is_empty() {
                    outln!("not confirmed yet by {}; check with `spalla block list`", names(&block.confirmation.unconfirmed));
                }
            }
        }
        BlockCommand::List { search, after } => {
            let columns: [Column<BlockRow>; 6] = [
                ("BLOCK", |block| cell(&block.id)),
                ("BLOCKED", subject),
                ("REASON", |block| cell(&block.reason)),
                ("BY", |block| cell(&block.by)),
                ("SINCE", |block| cell(&block.at)),
                ("NOT CONFIRMED BY", |block| names(&block.confirmation.unconfirmed)),
            ];
            output::list(&client.call(ListBlocks { query: BlockQuery { search, limit: None, after } }).await?, json, &columns, "no blocks");
        }
        BlockCommand::Lift { id } => {
            let lifted = client.call(LiftBlock { id }).await?.data;
            if json {
                output::json(&lifted);
            } else {
                outln!("block {} lifted; other buildings follow when they are connected", cell(&lifted.id));
            }
        }
        BlockCommand::Status { person } => {
            let body = client.call(ListRevocations { person }).await?;
            output::warn_if_stale(&body.freshness);
            if json {
                output::json(&body);
            } else {
                let rows: Vec<Vec<String>> = body.data.iter().map(revocation).collect();
                output::table(&["CAUSE", "OF", "NUMBER", "CONFIRMED BY", "NOT CONFIRMED BY"], &rows, "nothing is revoked for this id");
            }
            if body.data.iter().any(|row| !row.confirmation.unconfirmed.is_empty()) {
                return Ok(ExitCode::FAILURE);
            }
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn subject(block: &BlockRow) -> String {
    let details = block.number.iter().chain(block.person.as_ref().map(|person| &person.title));
    std::iter::once(cell(&block.kind)).chain(details.map(cell)).collect::<Vec<_>>().join(" ")
}

fn revocation(row: &RevocationRow) -> Vec<String> {
    vec![cell(&row.cause), cell(&row.kind), cell(&row.number), names(&row.confirmation.confirmed), names(&row.confirmation.unconfirmed)]
}

fn names(sites: &[Titled]) -> String {
    sites.iter().map(|site| cell(&site.title)).collect::<Vec<_>>().join(", ")
}
