//! `spalla open`, `spalla lockdown` and `spalla door-mode`: openings by hand, and the lockdowns and fire releases of a building.

use crate::cli::client::Client;
use crate::cli::error::usage_error;
use crate::cli::names;
use crate::cli::output::{self, cell, outln};
use anyhow::{Result, bail};
use serde_json::{Value, json};
use spalla_api::access::door_modes::{DoorModeList, DoorModeQuery, DoorModeRow, FireFlowGap, ModeInForce, ShowDoorModes};
use spalla_api::devices::list::{DeviceQuery, ListDevices};
use spalla_api::flows::GroupQuery;
use spalla_api::flows::instance_start::{InstanceStarted, LockdownResult, LockdownState, NewInstance, StartInstance};
use spalla_api::flows::instances::ShowInstance;
use std::process::ExitCode;
use std::time::Duration;

const TO_PLANS: &str = "change to emergency plans on the page Settings";

const OPENING_READ_INTERVAL: Duration = Duration::from_millis(200);
/// Twice the 5 seconds that the flow gives a door for its answer.
const OPENING_READS_MAX: usize = 50;

#[derive(clap::Subcommand)]
pub enum DoorModeCommand {
    /// Show lockdowns and fire releases, and the doors that have not confirmed their mode. Exits with 1 if there are such doors.
    Show {
        /// The building.
        site: String,
        /// List the doors that nothing covers in a lockdown or in a fire instead.
        #[arg(long)]
        uncovered: bool,
        /// List all doors instead.
        #[arg(long, conflicts_with = "uncovered")]
        all: bool,
    },
    /// Lock a building or an area down, or extend its lockdown.
    Lockdown(LockdownArgs),
    /// End the lockdown of a building, or that of an area. Other lockdowns stay in force. A policy may require approvals.
    EndLockdown(LockdownArgs),
    /// Open one door once, in spite of a lockdown.
    OpenForResponders {
        /// The door, `SITE/NAME`.
        door: String,
        /// The command of its profile that opens it for a moment.
        #[arg(value_parser = ["open", "unlock"])]
        command: String,
        /// For the audit trail.
        #[arg(long)]
        reason: String,
    },
}

#[derive(clap::Args)]
pub struct LockdownArgs {
    /// The building.
    site: String,
    /// For the audit trail and the pages.
    #[arg(long)]
    reason: String,
    /// Only the doors of this area.
    #[arg(long)]
    area: Option<String>,
    /// When the lockdown ends, in UTC, e.g. 2026-11-23T18:00:00Z.
    #[arg(long, value_name = "TIME", value_parser = utc_time)]
    until: Option<String>,
}

#[derive(clap::Args)]
pub struct OpenArgs {
    /// The door: its title, or SITE/NAME.
    door: String,
    /// For the audit trail.
    #[arg(long)]
    reason: String,
}

fn utc_time(text: &str) -> std::result::Result<String, &'static str> {
    let time = spalla_shared::time::Timestamp::parse_rfc3339(text);
    time.map(|_| text.to_owned()).ok_or("use a time in UTC with seconds, e.g. 2026-11-23T18:00:00Z")
}

pub async fn run(client: &Client, mut command: DoorModeCommand, json: bool) -> Result<ExitCode> {
    match &mut command {
        DoorModeCommand::Show { site, .. }
        | DoorModeCommand::Lockdown(LockdownArgs { site, .. })
        | DoorModeCommand::EndLockdown(LockdownArgs { site, .. }) => names::resolve_site(client, site).await?,
        DoorModeCommand::OpenForResponders { door, .. } => names::resolve_device(client, door).await?,
    }
    match command {
        DoorModeCommand::Show { site, uncovered, all } => {
            let only = (!all).then_some(if uncovered { "uncovered" } else { "unconfirmed" });
            show(client, &site, only, json).await
        }
        DoorModeCommand::Lockdown(args) => start_for_site(client, "lockdown", args, json).await,
        DoorModeCommand::EndLockdown(args) => {
            check_is_in_force(client, &args).await?;
            start_for_site(client, "end-lockdown", args, json).await
        }
        DoorModeCommand::OpenForResponders { door, command, reason } => {
            let site = door.split('/').next().unwrap_or_default();
            let input = json!({ "door": door, "command": command, "reason": reason });
            let started = start(client, "open-for-responders", site, input, json).await?;
            wait_for_opening(client, &door, started, json).await
        }
    }
}

pub async fn open(client: &Client, OpenArgs { mut door, reason }: OpenArgs, json: bool) -> Result<ExitCode> {
    names::resolve_device(client, &mut door).await?;
    let query = DeviceQuery { ids: Some(door.clone()), ..DeviceQuery::default() };
    let devices = client.call(ListDevices { query }).await?.data;
    let Some(device) = devices.into_iter().find(|device| device.id.to_string() == door) else {
        bail!(usage_error(format!("there is no door `{door}`; `spalla get devices` lists the doors")));
    };
    let Some(command) = device.open_command else { bail!(usage_error(format!("`{door}` has no command that opens it for one passage"))) };
    let input = json!({ "door": door, "command": command, "reason": reason });
    let started = start(client, "open-door", device.site.as_str(), input, json).await?;
    wait_for_opening(client, &door, started, json).await
}

async fn show(client: &Client, site: &str, only: Option<&str>, json: bool) -> Result<ExitCode> {
    let page = |after| {
        let query = DoorModeQuery { only: only.map(Into::into), doors: None, limit: Some(spalla_api::PAGE_LEN_MAX), after };
        ShowDoorModes { site: site.into(), query }
    };
    let mut body = client.call(page(None)).await?;
    while let Some(after) = body.data.next.take() {
        let more = client.call(page(Some(after))).await?.data;
        body.data.doors.extend(more.doors);
        body.data.next = more.next;
    }
    output::warn_if_stale(&body.freshness);
    if json {
        output::json(&body);
    } else {
        if body.freshness.stale {
            outln!("the state is unknown; last report:");
        }
        print(&body.data);
    }
    let is_confirmed = body.data.modes.confirmed == body.data.modes.doors && body.data.doors.iter().all(|door| door.unconfirmed.is_none());
    Ok(if is_confirmed && !body.freshness.stale { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

fn print(list: &DoorModeList) {
    let DoorModeList { modes, uncovered_in_lockdown, uncovered_in_fire, lacks_fire_flow, lacks_fire_panel, fire_flow_gap, doors, .. } =
        list;
    modes.releases.iter().for_each(|release| print_mode(if release.is_evacuation { "evacuation" } else { "fire release" }, release));
    modes.lockdowns.iter().for_each(|lockdown| print_mode("lockdown", lockdown));
    if modes.releases.is_empty() && modes.lockdowns.is_empty() {
        outln!("no lockdown and no fire release");
    } else {
        outln!("{} of {} doors confirmed", modes.confirmed, modes.doors);
    }
    outln!("doors without cover: {uncovered_in_lockdown} in a lockdown, {uncovered_in_fire} in a fire");
    if *lacks_fire_flow && *lacks_fire_panel {
        outln!("no device of this building can confirm a fire, so a fire releases no door; declare its fire alarm panel");
    } else if *lacks_fire_flow || fire_flow_gap.is_some() {
        let (problem, advice) = match fire_flow_gap {
            None => ("no plan and no flow releases the doors in a fire", "set up the emergency plan `fire` on the page Set-up"),
            Some(FireFlowGap::NeedsMesh) => ("the fire release is off, so doors can stay shut in a fire", TO_PLANS),
            Some(FireFlowGap::OtherPanels) => (
                "the release ignores a fire alarm panel of this building, so doors can stay shut",
                "see `started_by` in its emergency plans, or `panels` in the settings of its flows for a fire",
            ),
            Some(FireFlowGap::Outdated) => ("the flow for a fire is outdated and can leave doors shut", TO_PLANS),
        };
        outln!("{problem}; {advice}");
    }
    for DoorModeRow { id, mode, unconfirmed, lockdown_cover, fire_cover, .. } in doors {
        let doubt = unconfirmed.as_ref().map(|doubt| format!(", not confirmed: {}", cell(doubt))).unwrap_or_default();
        outln!("{}  {}{doubt}  (cover in a lockdown: {}, in a fire: {})", cell(id), cell(mode), cell(lockdown_cover), cell(fire_cover));
    }
}

fn print_mode(kind: &str, mode: &ModeInForce) {
    let kind = mode.plan.as_ref().map_or_else(|| kind.to_owned(), |plan| format!("plan {}", cell(plan)));
    let place = mode.area.as_ref().map_or_else(|| "the building".into(), |area| format!("area {}", cell(area)));
    let until = mode.until.as_ref().map(|until| format!(" until {}", cell(until))).unwrap_or_default();
    let reason = mode.reason.as_ref().map(|reason| format!(": {}", cell(reason))).unwrap_or_default();
    outln!("{kind} of {place} since {}{until}, by {}{reason}", cell(&mode.since), cell(&mode.by));
}

/// The flow would end nothing, and report no error.
async fn check_is_in_force(client: &Client, LockdownArgs { site, area, .. }: &LockdownArgs) -> Result<()> {
    let query = DoorModeQuery { limit: Some(1), ..DoorModeQuery::default() };
    // If the list cannot be read, the lockdown must still end.
    let lockdowns =
        client.call(ShowDoorModes { site: site.clone(), query }).await.map(|list| list.data.modes.lockdowns).unwrap_or_default();
    if lockdowns.is_empty() || lockdowns.iter().any(|lockdown| lockdown.area == *area && lockdown.plan.is_none()) {
        return Ok(());
    }
    if let Some(plan) = lockdowns.iter().filter(|lockdown| lockdown.area == *area).find_map(|lockdown| lockdown.plan.as_ref()) {
        bail!("the plan `{plan}` locks these doors; end it with `spalla emergency end {site} {plan}`");
    }
    let option = |mode: &ModeInForce| mode.area.as_ref().map_or_else(|| "no `--area`".into(), |area| format!("`--area {}`", cell(area)));
    let place = area.as_ref().map_or_else(|| "the whole building".into(), |area| format!("the area `{area}`"));
    bail!(
        "`{site}` has no lockdown of {place}; to end one that is in force, give {}",
        lockdowns.iter().map(option).collect::<Vec<_>>().join(" or ")
    )
}

async fn start_for_site(
    client: &Client,
    form: &str,
    LockdownArgs { site, reason, area, until }: LockdownArgs,
    json: bool,
) -> Result<ExitCode> {
    let mut input = json!({ "site": site, "reason": reason });
    if let Some(area) = area {
        // The flow would only pause with an incident. An area that was deleted in a lockdown can still be named to end it.
        if form == "lockdown" {
            client.call(spalla_api::access::areas::ShowArea { name: area.clone(), query: Default::default() }).await?;
        }
        input["area"] = json!(area);
    }
    let has_time = until.is_some();
    if let Some(until) = until {
        input["until"] = json!(until);
    }
    let started = start(client, form, &site, input, json).await?;
    let (done, not_done) = match (form, has_time) {
        ("lockdown", _) => ("the lockdown is in force", "the lockdown has NOT started"),
        (_, true) => ("the lockdown has its new end", "the end of the lockdown was NOT changed"),
        (_, false) => ("the lockdown has ended", "the lockdown has NOT ended"),
    };
    let line = match started.lockdown {
        None => "this gateway does not report the result",
        Some(LockdownResult { state: LockdownState::Reached, .. }) => done,
        Some(LockdownResult { state: LockdownState::Unknown, detail, .. }) => bail!("the result is unknown: {detail}"),
        Some(LockdownResult { detail, .. }) => bail!("{not_done}: {detail}"),
    };
    if !json {
        outln!("{line}; `spalla door-mode show {site}` shows the doors");
    }
    Ok(ExitCode::SUCCESS)
}

/// Fails unless the door confirms the opening.
async fn wait_for_opening(client: &Client, door: &str, started: InstanceStarted, json: bool) -> Result<ExitCode> {
    let Some(id) = started.instance else { bail!("the gateway has started nothing; check {door}") };
    let mut problem = Value::Null;
    for _ in 0..OPENING_READS_MAX {
        tokio::time::sleep(OPENING_READ_INTERVAL).await;
        // An instance that has just ended can be missing from the history for a moment.
        let Ok(details) = client.call(ShowInstance { id: id.clone() }).await else { continue };
        let instance = details.data.instance;
        match instance.status.as_str() {
            "completed" if instance.has_opened_door() => {
                if !json {
                    outln!("{} has opened", cell(&door));
                }
                return Ok(ExitCode::SUCCESS);
            }
            "running" => {}
            _ => {
                problem = instance.problem.unwrap_or_default();
                break;
            }
        }
    }
    let reason = match problem["title"].as_str() {
        Some("refused") => "it is being kept locked, for example by a lockdown, or its lock reported a fault",
        Some("device-offline") => "it has no connection",
        _ => "it may have opened",
    };
    bail!("{door} has NOT confirmed an opening; {reason}; see `spalla instance show {id}`")
}

async fn start(client: &Client, form: &str, site: &str, input: Value, json: bool) -> Result<InstanceStarted> {
    let body = NewInstance { flow: None, form: Some(form.into()), input, key: Some(format!("{:032x}", rand::random::<u128>())) };
    let started = client.call(StartInstance { query: GroupQuery { group: None, site: Some(site.into()) }, body }).await?.data;
    if json {
        output::json(&started);
        return Ok(started);
    }
    for unstarted in &started.not_started {
        outln!("warning: the attached flow {} has not started: {}", unstarted.flow, cell(&unstarted.reason));
    }
    Ok(started)
}
