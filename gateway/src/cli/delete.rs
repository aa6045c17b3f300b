//! `spalla delete KIND NAME`: the opposite of `spalla apply`.

use super::client::{Client, encoded};
use super::output::{self, cell, outln};
use anyhow::Result;
use std::process::ExitCode;

#[derive(clap::Args)]
pub struct DeleteArgs {
    /// profile, device, pool, area, person, role, policy, client, site, organisation, webhook, connector, connection, settings or flow.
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
    let emergency = emergency.map(|reason| format!("&override={}", encoded(&reason))).unwrap_or_default();
    let path = format!("/resources/{}/{}?reason={}{emergency}", encoded(&kind), encoded(&name), encoded(&reason));
    let body = client.delete(&path).await?;
    let data = &body["data"];
    if json {
        output::json(data);
    } else if let Some(items) = data["pending"].as_array().filter(|items| !items.is_empty()) {
        outln!("nothing was deleted yet: other people must approve this; `spalla change list` shows it");
        items.iter().for_each(|item| outln!("  spalla work-item complete {} --choice approve", cell(item)));
    } else {
        outln!("{} deleted", cell(&data["deleted"]));
    }
    Ok(ExitCode::SUCCESS)
}
