//! Effects: work outside the state machine that `apply` requests as plain data, with an idempotency key, a deadline and a class.
//! Gateways execute them and report the [`Outcome`] as a new command.

use super::State;
use super::precedence::Priority;
use serde::{Deserialize, Serialize};
use spalla_shared::device::{AckSpec, CommandClass, CommandSpec};
use spalla_shared::flow::plan::{Authentication, HttpOutput};
use spalla_shared::id::{AreaName, CredentialId, DeviceId, EffectId, GrantId, GroupId, InstanceId, NodeId, PersonId};
use spalla_shared::problem::Problem;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

pub type EffectClass = CommandClass;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, spalla_shared::SendSync)]
pub struct Effect {
    pub id: EffectId,
    /// Idempotency key, the same for every attempt and every executor: see `state::calls`. Also the id of a device command.
    pub key: Arc<str>,
    pub owner: Owner,
    pub issued_at: Timestamp,
    /// From then on nothing is sent, and `apply` fails the effect.
    pub deadline: Timestamp,
    pub class: EffectClass,
    pub request: Request,
    /// Recorded before something is sent that must not be repeated, or only after a lookup.
    pub attempt: Option<Attempt>,
    /// The priority of an access decision, a door mode or an opening for responders. That of any other device command follows from its flow.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub priority: Option<Priority>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Attempt {
    pub node: NodeId,
    /// The boot of that node (`Command::NodeUp`). An executor that has restarted since then cannot report the outcome.
    pub boot: u64,
    pub at: Timestamp,
}

/// Who receives the result of an effect, and who owns leases, credentials and grants.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Owner {
    /// A task of an instance: `token` waits with `generation`. A result for another generation is late and changes nothing.
    Token { instance: InstanceId, token: u32, generation: u32 },
    /// One device of a token's group call (a `group:` target). `member` is its index in the call.
    GroupMember { instance: InstanceId, token: u32, generation: u32, member: u32 },
    /// A task in another group that awaits a flow of this group.
    RemoteToken { group: GroupId, instance: InstanceId, token: u32, generation: u32 },
    /// An access decision of the engine.
    Door { device: DeviceId },
    /// No one awaits the result, for example because the group call that requested the command is already decided.
    Detached,
}

impl Owner {
    pub fn instance(&self) -> Option<&InstanceId> {
        match self {
            Self::Token { instance, .. } | Self::GroupMember { instance, .. } => Some(instance),
            Self::RemoteToken { .. } | Self::Door { .. } | Self::Detached => None,
        }
    }
    /// Whether this is `caller` or a member of `caller`'s group call.
    pub fn belongs_to(&self, caller: &Owner) -> bool {
        match (self, caller) {
            (
                Self::GroupMember { instance, token, generation, .. },
                Self::Token { instance: of, token: of_token, generation: of_generation },
            ) => instance == of && token == of_token && generation == of_generation,
            _ => self == caller,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Request {
    /// A command to one device. Output: `{status: "done"|"accepted"|"delivered", detail, at}`.
    DeviceCommand {
        device: DeviceId,
        command: Arc<str>,
        args: Value,
        ack_stage: AckStage,
    },
    /// `device.read`. Output: `{value, observedAt, quality}`.
    ReadDevice {
        device: DeviceId,
        property: Arc<str>,
        max_age_ms: u64,
    },
    Http(HttpRequest),
    /// An operation of a connection. Output: as the connector defines it.
    Connection(ConnectionRequest),
    /// Output: `{delivered}`.
    Notify {
        to: Arc<str>,
        template: Arc<str>,
        data: Value,
        /// The channel that is tried first.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        via: Option<Arc<str>>,
    },
    /// Output: `{credentialId, token}`.
    SignCredential {
        credential: CredentialId,
        holder: PersonId,
        kind: Arc<str>,
        valid_from: Timestamp,
        valid_until: Timestamp,
        claims: Value,
    },
    /// `values` is a list, or an object by column. Without `sheet`: to the first one. Output: `{row}` (1-based).
    AppendRow {
        workbook: Arc<str>,
        sheet: Option<Arc<str>>,
        values: Value,
    },
    /// Output: the first matching row as an object by column, or null. `columns`: columns that must exist, besides those in `conditions`.
    FindRow {
        workbook: Arc<str>,
        sheet: Option<Arc<str>>,
        conditions: Value,
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        columns: Vec<Arc<str>>,
    },
    /// A message about a visit, which the gateway writes from the register. `to`: as for `Notify`; `None`: the visitor. Output: `{delivered}`.
    VisitMessage {
        visit: InstanceId,
        about: Arc<str>,
        to: Option<Arc<str>>,
    },
    /// Compares the visitor with the watch list. Output: `{entries}`, the ids of those that were not cleared.
    Screen {
        visit: InstanceId,
    },
    /// Searches the audit trail for the last admission of each person at one of the doors. Output: `{times}`.
    LastUse {
        area: AreaName,
        doors: Vec<DeviceId>,
        people: Vec<PersonId>,
        since: Timestamp,
    },
    /// Waits until other access control systems have confirmed a grant at these doors. Output: `{grantId, unconfirmed}`.
    ConfirmGrant {
        grant: GrantId,
        doors: Vec<DeviceId>,
    },
    /// A catalog function as it was called. Used by flow tests, which stub devices and people; never by a deployed flow.
    Function {
        function: Arc<str>,
        with: Value,
    },
}

/// The acknowledgement that completes a device command.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum AckStage {
    /// The device's MQTT client has acknowledged the PUBLISH. At QoS 0: the PUBLISH was written to the connection.
    Delivered,
    /// The device sent an `ack` with `accepted` or `done`.
    Accepted,
    /// The device sent an `ack` with `done`.
    Done,
}

impl AckStage {
    pub(crate) fn of(spec: &CommandSpec) -> Self {
        match spec.ack {
            AckSpec::Done => Self::Done,
            AckSpec::Accepted => Self::Accepted,
            AckSpec::None => Self::Delivered,
        }
    }
}

/// A fully resolved request, except for secrets: these are named here, and looked up by the executor. They are never logged.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct HttpRequest {
    pub method: Arc<str>,
    pub uri: Arc<str>,
    pub query: Vec<(Arc<str>, Arc<str>)>,
    pub headers: Vec<(Arc<str>, Arc<str>)>,
    pub body: Option<Value>,
    pub authentication: Option<Authentication<Value>>,
    pub output: HttpOutput,
    pub redirect: bool,
    /// The request opens a door: it is sent at most once, and a missing response means that the outcome is unknown.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub opens: bool,
}

/// A call of another system through its connector. The gateway renders the HTTP request when it sends it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ConnectionRequest {
    /// `CONNECTION.OPERATION`, as the flow calls it.
    pub function: Arc<str>,
    pub connector: Arc<str>,
    pub version: u32,
    pub with: Value,
    pub repeat: Repeat,
    /// Time for one attempt, milliseconds. Another gateway makes the next one only after that.
    pub timeout_ms: u64,
}

/// What a gateway may do if an earlier attempt has no known outcome.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Repeat {
    /// Send the request again. Attempts are not recorded.
    Always,
    /// Send it again if a lookup shows that it was not carried out.
    Lookup,
    Never,
}

impl ConnectionRequest {
    pub fn connection(&self) -> &str {
        self.function.split_once('.').map_or(&*self.function, |(connection, _)| connection)
    }
    pub fn operation(&self) -> &str {
        self.function.split_once('.').map_or("", |(_, operation)| operation)
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Outcome {
    Done {
        output: Value,
    },
    Failed {
        problem: Problem,
    },
    /// Something that must not be repeated was sent, and its result is unknown.
    Unknown {
        detail: Arc<str>,
    },
}

/// Which gateway executes an effect, according to the current state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Executor {
    Leader,
    Node(NodeId),
    /// The device is not connected to any gateway, or its site has none.
    Unavailable,
}

impl Effect {
    /// The device's gateway for device effects, the group's leader for all others.
    pub fn executor(&self, state: &State) -> Executor {
        match &self.request {
            Request::DeviceCommand { device, .. } => match state.devices.get(device).and_then(|device| device.attached.as_ref()) {
                Some(attachment) => Executor::Node(attachment.node),
                None => Executor::Unavailable,
            },
            // The gateway that the device was connected to last keeps the last known state.
            Request::ReadDevice { device, .. } => {
                let last = state.devices.get(device).and_then(|known| {
                    let connected = known.attached.as_ref().map(|attached| attached.node);
                    connected.or(known.outage.as_ref().map(|outage| outage.last_node))
                });
                let site = device.site();
                let any = || state.nodes.iter().find(|(_, node)| node.site == site).map(|(id, _)| *id);
                last.filter(|node| state.nodes.contains_key(node)).or_else(any).map_or(Executor::Unavailable, Executor::Node)
            }
            _ => Executor::Leader,
        }
    }

    /// The priority of a device command.
    pub fn priority(&self, state: &State) -> Priority {
        let Request::DeviceCommand { command, args, .. } = &self.request else { return Priority::Grant };
        if let Some(priority) = self.priority {
            return priority;
        }
        if matches!(self.owner, Owner::Door { .. }) {
            let credential = args.get("credentialId").and_then(Value::as_str).and_then(|id| state.credentials.get(&CredentialId::new(id)));
            return credential.map_or(Priority::Grant, |credential| credential.priority(state.rules()));
        }
        let flow = self.owner.instance().and_then(|instance| state.instances.get(instance)).map(|instance| &instance.flow);
        Priority::of(state.rules(), flow.and_then(|flow| state.plans.get(flow)).map(AsRef::as_ref), command)
    }
}
