//! `spalla delete KIND NAME`: the opposite of `spalla apply`.

use crate::cli::client::Client;
use crate::cli::output::{self, cell, outln};
use anyhow::Result;
use spalla_api::resources::deletions::{DeleteResource, DeleteResourceQuery};
use std::process::ExitCode;

#[derive(clap::Args)]
pub struct DeleteArgs {
    /// profile, device, pool, monitor, printer, register, visit-kind, emergency-plan, area, person, badge, access-rule, access-group, schedule, holiday-calendar, role, rota, policy, client, site,
    /// organisation, webhook, connector, connection, settings or flow.
    kind: String,
    /// Name or id: hq/door-1, anna@example.com, spalla/visitor:1.0.0, spalla/visitor@hq.
    name: String,
    /// What the deletion is for. Shown to the people who must approve it.
    #[arg(long, default_value = "")]
    reason: String,
    /// In an emergency: delete without the approvals that policies require. Others review the change later.
    #[arg(long = "override", value_name = "REASON", conflicts_with = "reason")]
    emergency: Option<String>,
}

pub async fn run(client: &Client, args: DeleteArgs, json: bool) -> Result<ExitCode> {
    let DeleteArgs { kind, name, reason, emergency } = args;
    let body = client.call(DeleteResource { kind, name, query: DeleteResourceQuery { reason, emergency } }).await?;
    let data = &body.data;
    if json {
        output::json(data);
    } else if !data.pending.is_empty() {
        outln!("nothing was deleted yet: other people must approve this; `spalla change list` shows it");
        data.pending.iter().for_each(|item| outln!("  spalla work-item complete {} --choice approve", cell(item)));
    } else {
        outln!("{} deleted", cell(&data.deleted));
    }
    Ok(ExitCode::SUCCESS)
}
