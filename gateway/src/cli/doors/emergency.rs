//! `spalla emergency list|plans|ready|start|end`: emergency plans, and the emergencies in force.

use crate::cli::client::Client;
use crate::cli::names;
use crate::cli::output::{self, cell, outln};
use anyhow::{Result, anyhow, bail};
use spalla_api::access::emergencies::{
    EmergencyChanged, EmergencyEnd, EmergencyRow, EndEmergency, ListEmergencies, ListEmergencyPlans, NewEmergency, StartEmergency,
};
use spalla_api::flows::instance_start::LockdownState;
use std::process::ExitCode;

#[derive(clap::Subcommand)]
pub enum EmergencyCommand {
    /// List the emergencies that are in force in all buildings.
    List,
    /// List the plans of a building, with the number of doors that each locks and releases.
    Plans {
        /// The building.
        site: String,
    },
    /// Print a ready plan, for `spalla apply`.
    Ready {
        /// Its name.
        #[arg(value_parser = ["fire", "lockdown"])]
        plan: String,
    },
    /// Start a plan in a building.
    Start {
        #[command(flatten)]
        target: Target,
        /// Run it as a drill: the doors act, and people read that it is one.
        #[arg(long)]
        drill: bool,
    },
    /// End a plan, or vote for its all-clear. Exits with 1 while it stays in force.
    End(Target),
}

#[derive(clap::Args)]
pub struct Target {
    /// The building.
    site: String,
    /// The name of the plan, without its building.
    plan: String,
    /// For the audit trail and the pages.
    #[arg(long)]
    reason: String,
}

pub fn print_ready(name: &str) -> Result<ExitCode> {
    let text = spalla_library::ready_plan_text(name).ok_or_else(|| anyhow!("there is no ready plan `{name}`"))?;
    outln!("{}", text.trim_end());
    Ok(ExitCode::SUCCESS)
}

pub async fn run(client: &Client, mut command: EmergencyCommand, json: bool) -> Result<ExitCode> {
    if let EmergencyCommand::Plans { site }
    | EmergencyCommand::Start { target: Target { site, .. }, .. }
    | EmergencyCommand::End(Target { site, .. }) = &mut command
    {
        names::resolve_site(client, site).await?;
    }
    match command {
        EmergencyCommand::List => list(client, json).await,
        EmergencyCommand::Plans { site } => list_plans(client, site, json).await,
        EmergencyCommand::Ready { plan } => print_ready(&plan),
        EmergencyCommand::Start { target: Target { site, plan, reason }, drill } => {
            let done = format!("the plan is in force; `spalla door-mode show {site}` shows the doors");
            let body = NewEmergency { plan, reason, is_drill: drill, key: Some(format!("{:032x}", rand::random::<u128>())) };
            report(&client.call(StartEmergency { site, body }).await?.data, (&done, "the plan has NOT started"), json)
        }
        EmergencyCommand::End(Target { site, plan, reason }) => {
            let changed = client.call(EndEmergency { site, plan, body: EmergencyEnd { reason, area: None } }).await?.data;
            report(&changed, ("the plan has ended", "the plan has NOT ended"), json)
        }
    }
}

async fn list(client: &Client, json: bool) -> Result<ExitCode> {
    let body = client.call(ListEmergencies {}).await?;
    output::warn_if_stale(&body.freshness);
    if json {
        output::json(&body);
    } else if body.data.is_empty() {
        outln!("no emergency");
    } else {
        for emergency in &body.data {
            outln!("{}", describe(emergency));
        }
    }
    Ok(ExitCode::SUCCESS)
}

pub fn describe(emergency: &EmergencyRow) -> String {
    let plan = emergency.plan.as_deref().unwrap_or(if emergency.is_fire { "fire release" } else { "lockdown" });
    let drill = if emergency.is_drill { " (drill)" } else { "" };
    let area = emergency.area.as_ref().map(|area| format!(" of area {}", cell(&area.id))).unwrap_or_default();
    let by = emergency.by.as_ref().map(|by| format!(", by {}", cell(by))).unwrap_or_default();
    let reason = emergency.reason.as_ref().map(|reason| format!(": {}", cell(reason))).unwrap_or_default();
    format!("{}  {plan}{drill}{area} since {}{by}{reason}", cell(&emergency.site), cell(&emergency.since))
}

async fn list_plans(client: &Client, site: String, json: bool) -> Result<ExitCode> {
    let body = client.call(ListEmergencyPlans { site }).await?;
    if json {
        output::json(&body);
    } else if body.data.is_empty() {
        outln!("no plans; `spalla emergency ready fire` prints one to begin with");
    } else {
        for plan in &body.data {
            outln!("{}  {}: locks {} doors, releases {}", cell(&plan.name), cell(&plan.title), plan.locked_doors, plan.released_doors);
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn report(changed: &EmergencyChanged, (done, not_done): (&str, &str), json: bool) -> Result<ExitCode> {
    if json {
        output::json(changed);
    }
    match changed.result.state {
        LockdownState::Reached => {}
        LockdownState::Unknown => bail!("the result is unknown: {}", changed.result.detail),
        LockdownState::Waiting | LockdownState::Failed => bail!("{not_done}: {}", changed.result.detail),
    }
    if !json {
        for unstarted in &changed.not_started {
            outln!("warning: the attached flow {} has not started: {}", unstarted.flow, cell(&unstarted.reason));
        }
        outln!("{done}");
    }
    Ok(ExitCode::SUCCESS)
}
