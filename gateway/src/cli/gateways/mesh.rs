//! `spalla mesh status|invite|join|remove|address|keepalived|demote|promote|rotate|transfer|restart-turn|skip-entry`.

use crate::cli::client::{Client, Connection};
use crate::cli::error::CliError;
use crate::cli::gateways::init::{DEFAULT_PORTS, PORT_NAMES, parse_ports, parse_site, print_site};
use crate::cli::gateways::spares;
use crate::cli::output::{self, cell, outln};
use crate::cli::{runtime, with_gateway};
use anyhow::{Context, Result};
use serde_json::json;
use spalla_api::ErrorCode;
use spalla_api::mesh::member_status::{MemberStatus, NodeStatus};
use spalla_api::mesh::members::{
    EntryToSkip, GatewayInvitation, InviteGateway, JoinBody, JoinMesh, JoinRequest, LeadershipTransferRequest, MemberRemovalQuery,
    NewInvitation, RemoveMember, RemovedMember, ShowMeshStatus, SkipEntry, TakeRestartTurn, TransferLeadership,
};
use spalla_history::disk::format_size;
use spalla_history::{MissingHistory, describe_missing};
use spalla_node::init::join::{JoinOptions, Signer};
use spalla_node::mesh::members::JoinResponse;
use spalla_shared::id::{GroupId, NodeId};
use spalla_shared::text_file;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::{Duration, Instant};

#[derive(clap::Subcommand)]
pub enum MeshCommand {
    /// Show all gateways and groups: leaders, roles, lag, last contact, disk, clock and version.
    Status,
    /// Create an invitation, with which one gateway can join. Prints the token once.
    Invite {
        /// Only valid for a gateway at this site.
        #[arg(long)]
        site: Option<String>,
        /// Make the gateway a voter as soon as it has caught up [default: one gateway per site, in up to five sites, and never two voters].
        #[arg(long, conflicts_with = "learner")]
        voter: bool,
        /// Never make the gateway a voter.
        #[arg(long)]
        learner: bool,
        /// Validity, minutes.
        #[arg(long, default_value_t = 60, value_name = "MINUTES", value_parser = clap::value_parser!(u64).range(1..=10_080))]
        valid: u64,
    },
    /// Create the configuration folder of a new gateway that joins the mesh.
    ///
    /// Run this on the machine that has the mesh-ca folder: it signs the certificate of the new gateway.
    Join(JoinArgs),
    /// Remove a gateway permanently. Its id is never reused, and the QR codes that it signed become invalid.
    Remove {
        /// Node id of the gateway.
        node: u64,
        /// Remove it even if the remaining gateways have no quorum or an incomplete history.
        #[arg(long)]
        force: bool,
        /// Keep the credentials (QR codes) valid that this gateway signed: for a planned replacement, never after a theft.
        #[arg(long)]
        keep_credentials: bool,
    },
    /// Give a site one address for its devices, which moves to whichever of its gateways can open doors.
    Address(spares::AddressArgs),
    /// Print the configuration with which keepalived moves the address of this gateway's site. The Debian package uses it.
    Keepalived {
        /// Network interface [default: that of the network which contains the address].
        #[arg(long, value_name = "NAME")]
        interface: Option<String>,
    },
    /// Make one of two voters a learner, so that the other one decides without it.
    Demote {
        /// Node id of the gateway.
        node: u64,
    },
    /// Let this gateway take over after the loss of the voter. Without --confirm, only shows what may be lost.
    Promote(spares::PromoteArgs),
    /// Replace the certificate authority of the mesh, and with it the keys and certificates of all gateways, while they run.
    ///
    /// Run this on the machine that has the mesh-ca folder. If it is interrupted, run it again: it continues.
    Rotate {
        /// The mesh-ca folder that `spalla init` created.
        #[arg(long, value_name = "FOLDER")]
        ca: PathBuf,
    },
    /// Transfer leadership of the mesh group.
    Transfer {
        /// Node id of the new leader [default: the most up-to-date voter].
        node: Option<u64>,
    },
    /// Wait until this gateway may restart without stopping the mesh or a building, and its building has no emergency. Packages call this before they restart it.
    RestartTurn {
        /// Give up after this time, minutes.
        #[arg(long, default_value_t = 60, value_name = "MINUTES", value_parser = clap::value_parser!(u64).range(..=10_080))]
        wait: u64,
    },
    /// Skip a log entry that no gateway can apply, so that its group continues.
    ///
    /// `spalla mesh status` shows the entry. The affected instance is suspended, or the affected flow is disabled. Install a corrected version instead if there is one.
    SkipEntry {
        /// `mesh` or `site:NAME`.
        group: String,
        /// Number of the log entry.
        index: u64,
        /// For the audit trail.
        #[arg(long)]
        reason: String,
        /// Skip it even if a gateway of the group does not respond. That gateway may have to join again.
        #[arg(long)]
        force: bool,
    },
}

#[derive(clap::Args)]
pub struct JoinArgs {
    /// Output folder; copy it to the machine of the new gateway.
    #[arg(value_name = "FOLDER")]
    folder: PathBuf,
    /// Invitation token or @FILE.
    #[arg(long)]
    token: String,
    /// Site of the new gateway, optionally with its host, and with further hosts at which devices reach it.
    #[arg(long, value_name = "NAME[=HOST[,HOST]]")]
    site: String,
    /// The mesh-ca folder that `spalla init` created.
    #[arg(long, value_name = "FOLDER")]
    ca: PathBuf,
    /// Ports of MQTT without TLS, the mesh listener, the API and MQTT over TLS.
    #[arg(long, default_value = DEFAULT_PORTS, value_name = PORT_NAMES, value_delimiter = ',')]
    ports: Vec<u16>,
    /// Also serve devices without TLS: anyone in the same network can then record passwords and QR codes.
    #[arg(long)]
    plain_mqtt: bool,
}

pub fn run(connection: &Connection, command: MeshCommand, json: bool) -> Result<ExitCode> {
    match command {
        MeshCommand::Status => with_gateway(connection, async |client| status(client, json).await),
        MeshCommand::Invite { site, voter, learner, valid } => {
            let voting = match (voter, learner) {
                (true, _) => "voter",
                (_, true) => "learner",
                _ => "auto",
            };
            let body = NewInvitation { site, voting: Some(voting.into()), valid_s: Some(valid * 60) };
            with_gateway(connection, async |client| print_invitation(&client.call(InviteGateway { body }).await?.data, json))
        }
        // The invitation is the access token.
        MeshCommand::Join(args) => runtime()?.block_on(join(connection, args, json)),
        MeshCommand::Remove { node, force, keep_credentials } => {
            let request = RemoveMember { node: NodeId(node), query: MemberRemovalQuery { force, keep_credentials } };
            with_gateway(connection, async |client| print_removal(node, &client.call(request).await?.data, json))
        }
        MeshCommand::Address(args) => with_gateway(connection, async |client| spares::set_address(client, args, json).await),
        MeshCommand::Keepalived { interface } => spares::print_keepalived(&connection.config_file(), interface),
        MeshCommand::Demote { node } => with_gateway(connection, async |client| spares::demote(client, node, json).await),
        MeshCommand::Promote(args) => with_gateway(connection, async |client| spares::promote(client, args, json).await),
        MeshCommand::Rotate { ca } => {
            with_gateway(connection, async |client| crate::cli::gateways::rotation::rotate_authority(client, &ca, json).await)
        }
        MeshCommand::Transfer { node } => with_gateway(connection, async |client| {
            let body = client.call(TransferLeadership { body: LeadershipTransferRequest { to: node.map(NodeId) } }).await?;
            let data = &body.data;
            if json {
                output::json(data);
            } else {
                outln!("leadership transferred from gateway {} to gateway {} in {} ms", data.from, data.to, data.duration_ms);
            }
            Ok(ExitCode::SUCCESS)
        }),
        MeshCommand::RestartTurn { wait } => with_gateway(connection, async |client| wait_for_turn(client, wait, json).await),
        MeshCommand::SkipEntry { group, index, reason, force } => with_gateway(connection, async |client| {
            let body = client.call(SkipEntry { body: EntryToSkip { group: group.clone(), index, reason, force } }).await?;
            if json {
                output::json(&body.data);
            } else {
                outln!("log entry {index} skipped; group {group} continues");
            }
            Ok(ExitCode::SUCCESS)
        }),
    }
}

/// Pause between two questions.
const TURN_POLL_INTERVAL: Duration = Duration::from_secs(5);

async fn wait_for_turn(client: &Client, minutes: u64, json: bool) -> Result<ExitCode> {
    let deadline = Instant::now() + Duration::from_secs(minutes * 60);
    let mut shown = String::new();
    loop {
        let error = match client.call(TakeRestartTurn {}).await {
            Ok(_) => break,
            Err(error) => error,
        };
        let refusal = error.downcast_ref::<CliError>();
        if refusal.is_some_and(CliError::is_unreachable) {
            eprintln!("this gateway does not respond, so a restart cannot make it worse");
            break;
        }
        let may_change = refusal.is_some_and(|refusal| refusal.is_temporary() || refusal.code() == ErrorCode::Conflict);
        if !may_change || Instant::now() + TURN_POLL_INTERVAL > deadline {
            return Err(error);
        }
        let reason = format!("{error:#}");
        if reason != shown {
            eprintln!("waiting: {reason}");
            shown = reason;
        }
        tokio::time::sleep(TURN_POLL_INTERVAL).await;
    }
    if json {
        output::json(&json!({ "allowed": true }));
    } else {
        outln!("this gateway may restart now");
    }
    Ok(ExitCode::SUCCESS)
}

fn print_invitation(invitation: &GatewayInvitation, json: bool) -> Result<ExitCode> {
    if json {
        output::json(invitation);
    } else {
        outln!("token {}   (not shown again)", cell(&invitation.token));
        outln!("expires {}", cell(&invitation.until));
    }
    Ok(ExitCode::SUCCESS)
}

fn print_removal(node: u64, removal: &RemovedMember, json: bool) -> Result<ExitCode> {
    if json {
        output::json(removal);
        return Ok(ExitCode::SUCCESS);
    }
    outln!("gateway {node} removed; remaining voters: {}", list(&removal.voters));
    if !removal.done {
        outln!("some groups still contain the gateway; it is removed from them in the background");
    }
    if let Some(warning) = &removal.warning {
        outln!("{warning}");
    }
    spares::print_changes(&removal.survival);
    Ok(ExitCode::SUCCESS)
}

async fn status(client: &Client, json: bool) -> Result<ExitCode> {
    let body = client.call(ShowMeshStatus {}).await?;
    output::warn_if_stale(&body.freshness);
    if json {
        output::json(&body);
        return Ok(ExitCode::SUCCESS);
    }
    let data = &body.data;
    for group in &data.groups {
        outln!(
            "group {}: {} (term {}); voters {}{}, learners {}",
            cell(&group.group),
            leader_text(group.leader, group.last_leader),
            group.term,
            list(&group.voters),
            if group.changing { " (changing)" } else { "" },
            list(&group.learners)
        );
        if let Some(as_of) = &group.as_of {
            outln!("  {as_of}");
        }
        if let Some(halt) = &group.halt {
            outln!("  halted at log entry {}, which panics ({}): {}", halt.index, cell(&halt.suspect), cell(&halt.reason));
            outln!("  install a corrected version, or run `spalla mesh skip-entry {} {} --reason TEXT`", cell(&group.group), halt.index);
        }
    }
    let members = || data.members.iter();
    for member in members() {
        outln!("  {}", cell(&member.summary));
    }
    let rows: Vec<Vec<String>> = members().map(row).collect();
    outln!("");
    output::table(
        &["GATEWAY", "SITE", "ROLE", "ADDRESS", "LAG", "LAST CONTACT", "DATA", "FREE", "CLOCK", "VERSION", "UP"],
        &rows,
        "no members",
    );
    spares::print_survival(&data.survival);
    let lost_history: BTreeMap<GroupId, MissingHistory> = serde_json::from_value(json!(data.missing_history)).unwrap_or_default();
    if !lost_history.is_empty() {
        outln!("history lost on all gateways: {}", describe_missing(&lost_history));
    }
    data.mail_warnings.iter().for_each(|warning| outln!("{}", cell(warning)));
    let (invitations, epoch) = (data.invitations, data.epoch);
    if invitations > 0 {
        outln!("{invitations} open invitations");
    }
    if epoch > 0 {
        outln!("recoveries and restores: {epoch}");
    }
    Ok(ExitCode::SUCCESS)
}

/// A leader without contact may have been replaced, so it is reported only as the last known leader.
fn leader_text(leader: Option<NodeId>, last_leader: Option<NodeId>) -> String {
    match (leader, last_leader) {
        (None, None) => "no known leader".into(),
        (None, Some(last)) => format!("no known leader (last known: gateway {last})"),
        (Some(leader), _) => format!("leader {leader}"),
    }
}

fn row(member: &MemberStatus) -> Vec<String> {
    let role = match (member.leader, member.voter) {
        (true, _) => "leader",
        (_, true) => "voter",
        _ => "learner",
    };
    let node_status = member.node_status.as_ref();
    let of_node = |text: fn(&NodeStatus) -> String| node_status.map_or("-".into(), text);
    vec![
        format!("{}{}", member.node, if member.is_self { " *" } else { "" }),
        cell(&member.site),
        role.into(),
        cell(&member.address),
        cell(&member.lag),
        member.last_contact_ms.map_or("-".into(), |ms| format!("{ms} ms")),
        of_node(|status| format_size(status.data_size)),
        of_node(|status| format_size(status.disk_free)),
        member.clock_skew_ms.map_or("-".into(), |ms| format!("{ms} ms")),
        of_node(|status| format!("{} (semantics {})", cell(&status.version), status.semantics)),
        of_node(|status| format!("{} s", status.uptime_s)),
    ]
}

fn list(nodes: &[NodeId]) -> String {
    let nodes: Vec<String> = nodes.iter().map(NodeId::to_string).collect();
    if nodes.is_empty() { "none".into() } else { nodes.join(", ") }
}

/// Validates everything locally before the request, because an invitation can be used only once.
async fn join(connection: &Connection, args: JoinArgs, json: bool) -> Result<ExitCode> {
    let token = match args.token.strip_prefix('@') {
        Some(path) => std::fs::read(path).and_then(text_file::decode_unicode).with_context(|| format!("cannot read --token @{path}"))?,
        None => args.token,
    };
    let (site, ports) = (parse_site(&args.site), parse_ports(&args.ports)?);
    let options = JoinOptions { folder: args.folder, site, ports, plain_mqtt: args.plain_mqtt };
    let address = options.address()?;
    let signer = Signer::read(&args.ca).context("--ca")?;
    let client = Client::with_token(connection, token.trim())?;
    let request = JoinRequest { site: options.site.name.clone(), address: address.to_string(), ca: signer.pem.clone() };
    let body = client.call(JoinMesh { body: JoinBody(request) }).await?;
    let joined: JoinResponse = serde_json::from_value(json!(body.data)).context("cannot decode the response of the gateway")?;
    let report = options.write(&signer, &joined)?;
    if json {
        let mut value = serde_json::to_value(&report)?;
        value["survival"] = json!(joined.survival);
        output::json(&value);
        return Ok(ExitCode::SUCCESS);
    }
    print_site(&report);
    if let Some(ca) = &signer.new_devices_ca {
        outln!("{} had no authority for device certificates, so one was created. Copy {} to the devices.", args.ca.display(), ca.display());
    }
    outln!("Copy {} to the machine of the gateway. The other gateways connect to it at {}.", options.folder.display(), report.mesh_address);
    spares::print_changes(&joined.survival);
    Ok(ExitCode::SUCCESS)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn leader_without_contact_is_reported_as_last_known() {
        for (leader, last, text) in [
            (Some(NodeId(2)), None, "leader 2"),
            (None, Some(NodeId(2)), "no known leader (last known: gateway 2)"),
            (None, None, "no known leader"),
        ] {
            assert_eq!(leader_text(leader, last), text);
        }
    }
}
