//! `spalla mesh address|keepalived|demote|promote`, and what buildings survive.

use crate::cli::client::Client;
use crate::cli::error::usage_error;
use crate::cli::output::{self, cell, outln};
use anyhow::{Result, bail};
use spalla_api::mesh::spares::{
    CheckDoorReadiness, DemoteMember, LossOutcome, NewSiteAddress, PreviewPromotion, PromoteGateway, Promotion, PromotionRequest,
    SetSiteAddress, Survival, SurvivalChange,
};
use spalla_api::mesh::status::{GatewayRole, ShowGatewayStatus};
use spalla_node::config::Config;
use spalla_shared::id::{NodeId, SiteId};
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, Instant};

/// Time for the group of the building to start again from its replica.
const PROMOTION_TIME_MAX: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(250);

#[derive(clap::Args)]
pub struct AddressArgs {
    /// Name of the site.
    site: String,
    /// An unused IPv4 address in the network of its devices.
    ip: Ipv4Addr,
    /// The mesh-ca folder that `spalla init` created: adds the address to the certificates for devices.
    #[arg(long, value_name = "FOLDER")]
    ca: Option<PathBuf>,
}

#[derive(clap::Args)]
pub struct PromoteArgs {
    /// Name of the mesh; confirms that all other gateways are switched off, and not just cut off.
    #[arg(long, value_name = "MESH", requires = "reason")]
    confirm: Option<String>,
    /// Reason, recorded in the audit trail.
    #[arg(long, requires = "confirm")]
    reason: Option<String>,
}

pub async fn set_address(client: &Client, args: AddressArgs, json: bool) -> Result<ExitCode> {
    let site = SiteId::new(&args.site);
    if let Some(folder) = &args.ca {
        crate::cli::gateways::rotation::add_device_host(client, &site, &args.ip.to_string(), folder).await?;
    }
    let addressed = client.call(SetSiteAddress { body: NewSiteAddress { site, ip: args.ip.to_string() } }).await?.data;
    if json {
        output::json(&addressed);
        return Ok(ExitCode::SUCCESS);
    }
    outln!("{} has the address {}. Gateways that join the site get it too.", args.site, args.ip);
    for node in addressed.gateways {
        outln!("On the machine of gateway {node}, run: sudo systemctl restart spalla-address");
    }
    Ok(ExitCode::SUCCESS)
}

pub fn print_keepalived(config: &Path, interface: Option<String>) -> Result<ExitCode> {
    let config = Config::read_with_environment(config)?;
    outln!("{}", spalla_node::mesh::keepalived::write_config(&config, interface)?.trim_end());
    Ok(ExitCode::SUCCESS)
}

pub async fn demote(client: &Client, node: u64, json: bool) -> Result<ExitCode> {
    let demotion = client.call(DemoteMember { node: NodeId(node) }).await?.data;
    if json {
        output::json(&demotion);
        return Ok(ExitCode::SUCCESS);
    }
    for group in &demotion.groups {
        outln!("gateway {node} is now a learner of group {}", cell(group));
    }
    Ok(ExitCode::SUCCESS)
}

pub async fn promote(client: &Client, args: PromoteArgs, json: bool) -> Result<ExitCode> {
    let (promotion, is_done) = match (args.confirm, args.reason) {
        (Some(confirm), Some(reason)) => {
            let promotion = client.call(PromoteGateway { body: PromotionRequest { confirm, reason } }).await?.data;
            wait_for_promotion(client).await?;
            (promotion, true)
        }
        (None, None) => (client.call(PreviewPromotion {}).await?.data, false),
        _ => bail!(usage_error("a promotion needs both --confirm and --reason")),
    };
    if json {
        output::json(&promotion);
        return Ok(ExitCode::SUCCESS);
    }
    let removed: Vec<String> = promotion.removed.iter().map(NodeId::to_string).collect();
    let node = promotion.node;
    let removed = removed.join(", ");
    if is_done {
        outln!("Gateway {node} has taken over. These gateways are removed, and can return only as new ones: {removed}");
        print_losses(&promotion);
        outln!("Repeat the blocks, lockdowns and dismissals since then, and check `spalla instance list` for calls that wait for you.");
    } else {
        outln!("Nothing was changed. A promotion of gateway {node} removes these gateways for good: {removed}");
        print_losses(&promotion);
        outln!("A gateway that is only cut off goes on opening doors. Switch them off, then run:");
        outln!("  spalla mesh promote --confirm {} --reason TEXT", cell(&promotion.mesh));
    }
    Ok(ExitCode::SUCCESS)
}

fn print_losses(promotion: &Promotion) {
    for kept in &promotion.kept {
        outln!("  {}: changes after {} are lost, if there were any", cell(&kept.group), cell(&kept.until));
    }
    for site in &promotion.missing_sites {
        outln!("  {}: this gateway has no replica, so the building starts empty", cell(site));
    }
}

async fn wait_for_promotion(client: &Client) -> Result<()> {
    let deadline = Instant::now() + PROMOTION_TIME_MAX;
    while Instant::now() < deadline {
        let leads = client.call(ShowGatewayStatus {}).await.is_ok_and(|status| status.data.role == GatewayRole::Leader);
        if leads && client.call(CheckDoorReadiness {}).await.is_ok() {
            return Ok(());
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    bail!("the gateway has accepted its promotion, but does not open doors yet; its log shows why")
}

pub fn print_survival(buildings: &[Survival]) {
    for building in buildings {
        outln!("{} {}", cell(&building.site), cell(&building.to_string()));
    }
    explain_by_hand(buildings.iter());
}

pub fn print_changes(changes: &[SurvivalChange]) {
    let describe = |survival: &Option<Survival>| survival.as_ref().map_or("has no gateway".to_owned(), Survival::to_string);
    for change in changes {
        outln!("{} before: {}", cell(&change.site), cell(&describe(&change.before)));
        outln!("{} after:  {}", cell(&change.site), cell(&describe(&change.after)));
    }
    explain_by_hand(changes.iter().filter_map(|change| change.after.as_ref()));
}

fn explain_by_hand<'a>(buildings: impl Iterator<Item = &'a Survival>) {
    if buildings.flat_map(|building| &building.gateways).any(|loss| loss.outcome == LossOutcome::ByHand) {
        outln!(
            "by hand: doors wait for `spalla mesh promote`, or `spalla mesh remove` if the mesh has a leader. With three running voters, they do not"
        );
    }
}
