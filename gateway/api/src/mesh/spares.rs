//! Several gateways in one building: what it survives, its one address, and the repairs of its voters.

use crate::Access::{Needs, Public};
use crate::content::Raw;
use crate::{Read, Scope, Time, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::id::{GroupId, NodeId, SiteId};
use spalla_shared::verb::Verb;
use std::fmt;
use utoipa::ToSchema;

endpoints! {
    /// Succeeds while this gateway can open the doors of its building, whatever the rest of the mesh does.
    CheckDoorReadiness {
        route: GET "/readyz/doors",
        response: Raw,
        media_types: ["text/plain"],
        errors: { 503: "No contact with a leader of the site group, or still loading" },
        access: Public,
    }

    /// Gives all gateways of a site the address that moves between them, and returns their ids. Their certificates for devices must have it.
    SetSiteAddress {
        route: POST "/api/v1/mesh/site-address",
        body: NewSiteAddress,
        response: Read<AddressedGateways>,
        errors: { 404: "The site has no gateway", 409: "A gateway does not answer, or cannot serve the address" },
        access: Needs(Verb::Mesh, Scope::Mesh),
    }

    /// Makes a gateway a learner in every group in which it is one of two voters, and returns those groups.
    DemoteMember {
        route: POST "/api/v1/mesh/members/{node}/demote",
        path: { node: NodeId },
        response: Read<Demotion>,
        errors: { 409: "It is not one of two voters, or its vote was assigned" },
        access: Needs(Verb::Mesh, Scope::Mesh),
    }

    /// Shows what a promotion of this gateway would remove, and what it may lose. Changes nothing.
    PreviewPromotion {
        route: GET "/api/v1/mesh/promotion",
        response: Read<Promotion>,
        errors: { 409: "The mesh has a leader, or another gateway is running" },
        access: Needs(Verb::Mesh, Scope::Mesh),
    }

    /// Makes this gateway the only member of the mesh, after the loss of the voters.
    PromoteGateway {
        route: POST "/api/v1/mesh/promotion",
        body: PromotionRequest,
        response: Read<Promotion>,
        errors: { 409: "The mesh has a leader, or another gateway is running" },
        access: Needs(Verb::Mesh, Scope::Mesh),
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewSiteAddress {
    pub site: SiteId,
    /// An unused IPv4 address in the network of its devices.
    pub ip: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct AddressedGateways {
    pub gateways: Vec<NodeId>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct Demotion {
    pub groups: Vec<GroupId>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ReportedAddress {
    pub ip: String,
    /// Whether its machine has the address now.
    pub is_held: bool,
    /// Whether the checks of keepalived reach the gateway. Without them, the address does not leave a gateway that has failed.
    #[serde(default)]
    pub is_checked: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PromotionRequest {
    /// The name of the mesh. It confirms that all other gateways are switched off, and not just cut off.
    pub confirm: String,
    /// For the audit trail.
    pub reason: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct Promotion {
    pub node: NodeId,
    pub mesh: String,
    /// They can return only as new gateways.
    pub removed: Vec<NodeId>,
    /// The groups that other gateways have led.
    pub kept: Vec<KeptChanges>,
    /// Buildings of which this gateway has no replica. They start empty.
    pub missing_sites: Vec<SiteId>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct KeptChanges {
    pub group: GroupId,
    /// The newest change that this gateway has. Later ones are lost.
    pub until: Time,
}

/// After which further failure the doors of a building still open.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Survival {
    pub site: SiteId,
    pub gateways: Vec<GatewayLoss>,
    /// Whether it survives the loss of its connection to all other sites. Null if there are none.
    pub line: Option<bool>,
    /// It has several gateways, but no address that moves between them.
    pub lacks_address: bool,
    /// Their devices stop with their gateway.
    pub serial_ports: Vec<SerialPort>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct GatewayLoss {
    pub node: NodeId,
    pub outcome: LossOutcome,
}

/// The best one first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub enum LossOutcome {
    Yes,
    /// Another gateway of the building takes over once an operator has confirmed the loss.
    ByHand,
    No,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
pub struct SerialPort {
    pub gateway: NodeId,
    pub port: String,
}

/// How a new or a removed gateway changes a building, once all gateways run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SurvivalChange {
    pub site: SiteId,
    /// Null: the building has no gateway.
    pub before: Option<Survival>,
    pub after: Option<Survival>,
}

impl fmt::Display for Survival {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let describe = |loss: &GatewayLoss| match loss.outcome {
            LossOutcome::Yes => format!("gateway {} yes", loss.node),
            LossOutcome::ByHand => format!("gateway {} by hand", loss.node),
            LossOutcome::No => format!("gateway {} no", loss.node),
        };
        let mut losses: Vec<String> = self.gateways.iter().map(describe).collect();
        losses.extend(self.line.map(|survives| format!("the line {}", if survives { "yes" } else { "no" })));
        write!(formatter, "survives the loss of: {}", losses.join(", "))?;
        if self.lacks_address {
            write!(formatter, "; no address moves between its gateways, so devices with one address stay with theirs")?;
        }
        for SerialPort { gateway, port } in &self.serial_ports {
            write!(formatter, "; single point of failure: {port} at gateway {gateway}")?;
        }
        Ok(())
    }
}
