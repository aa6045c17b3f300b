//! Decodes what gateways publish. An event that cannot be decoded is kept as text, so that it never blocks the others.

use serde::{Deserialize, Serialize};
use serde_json::Value;
use spalla_broker::message::Message;
use spalla_service::uplink::event_sequence::BatchHeader;
use spalla_service::uplink::wire::{Encoding, TopicNamespace, WireError, decode, encoding};
use spalla_shared::cloud_messages::{EventBatch, NodeState, OutboxClass, OutboxItem, SiteSummary};
use spalla_shared::erasure::Erasure;
use spalla_shared::event::OwnEvent;
use spalla_shared::id::NodeId;
use spalla_shared::time::Timestamp;
use spalla_shared::topic::{CloudTopic, is_name};

/// One decoded message of a gateway.
#[derive(Clone, Debug)]
pub struct Report {
    pub group: GroupName,
    pub encoding: Encoding,
    pub received_at: Timestamp,
    pub content: Content,
}

/// Published by the flow `alarm` when a guard has acknowledged an alarm.
const ACKNOWLEDGED: &str = "spalla.alarm.acknowledged";

const FLOW_FAULTED: &str = "io.serverlessworkflow.workflow.faulted.v1";
/// The errors with which ready flows end when a host rejects a visitor, and when a door does not open for a guard.
const REFUSALS: [&str; 2] = ["https://spalla.dev/errors/visitor-refused", "https://spalla.dev/errors/not-opened"];

/// Beginning of the type of records about people at doors.
const ACCESS: &str = "spalla.audit.access.";

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EndedAlarms {
    /// The last part of their type.
    pub kind: String,
    /// Empty if they ended by themselves.
    pub by: String,
}

/// A mesh, or the group of one of its sites.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct GroupName {
    pub organisation: String,
    pub mesh: String,
    pub site: Option<String>,
}

#[derive(Clone, Debug)]
pub enum Content {
    Events(Batch),
    Gateway(NodeId, NodeState),
    Summary(Box<SiteSummary>),
}

#[derive(Clone, Debug)]
pub struct Batch {
    pub incarnation: String,
    pub header: BatchHeader,
    pub events: Vec<ReceivedEvent>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum EventClass {
    Audit,
    Alarm,
    State,
    /// Published by a build whose events this one cannot decode.
    Unreadable,
}

#[derive(Clone, Debug, PartialEq)]
pub struct ReceivedEvent {
    pub seq: u64,
    pub class: EventClass,
    pub at: Timestamp,
    pub site: Option<String>,
    pub kind: String,
    pub subject: String,
    /// The whole event as JSON.
    pub body: String,
}

impl GroupName {
    /// `group`: `{mesh}` or `{mesh}~{site}`. `None` if the organisation, mesh or site has no valid name.
    pub fn parse(organisation: &str, group: &str) -> Option<Self> {
        let (mesh, site) = group.split_once('~').map_or((group, None), |(mesh, site)| (mesh, Some(site)));
        let is_valid = is_name(organisation) && is_name(mesh) && site.is_none_or(is_name);
        is_valid.then(|| Self { organisation: organisation.into(), mesh: mesh.into(), site: site.map(str::to_owned) })
    }

    pub fn namespace(&self) -> TopicNamespace {
        let site = self.site.as_ref().map(|site| format!("~{site}")).unwrap_or_default();
        TopicNamespace { organisation: self.organisation.clone(), mesh: format!("{}{site}", self.mesh) }
    }
}

/// Splits a topic below `spalla/v1`.
pub fn parse_topic(topic: &str) -> Option<(GroupName, CloudTopic)> {
    let (organisation, group, topic) = CloudTopic::parse_any(topic)?;
    Some((GroupName::parse(organisation, group)?, topic))
}

/// Decodes a message. `None`: the control plane does not use it.
pub fn read(message: &Message, received_at: Timestamp) -> Result<Option<Report>, WireError> {
    let Some((group, topic)) = parse_topic(&message.topic) else { return Ok(None) };
    let content = match topic {
        CloudTopic::Events => Content::Events(read_batch(message, &group, received_at)?),
        CloudTopic::NodeState(node) => Content::Gateway(node, decode(message)?),
        CloudTopic::Summary(site) => {
            let summary: SiteSummary = decode(message)?;
            Content::Summary(Box::new(SiteSummary { site: site.as_str().into(), ..summary }))
        }
        _ => return Ok(None),
    };
    Ok(Some(Report { group, encoding: encoding(message)?, received_at, content }))
}

/// [`EventBatch`] whose events are not decoded yet.
#[derive(Deserialize)]
struct RawBatch {
    incarnation: String,
    epoch: u64,
    acknowledged_seq: u64,
    after_seq: u64,
    items: Vec<Value>,
}

fn read_batch(message: &Message, group: &GroupName, received_at: Timestamp) -> Result<Batch, WireError> {
    if let Ok(EventBatch { incarnation, epoch, acknowledged_seq, after_seq, items, .. }) = decode(message) {
        let events = items.into_iter().map(|item| read_event(item, group)).collect();
        return Ok(Batch { incarnation, header: BatchHeader { epoch, acknowledged_seq, after_seq }, events });
    }
    let RawBatch { incarnation, epoch, acknowledged_seq, after_seq, items } = decode(message)?;
    let mut previous = after_seq;
    let events = items.into_iter().map(|item| {
        let event = match serde_json::from_value::<OutboxItem>(item.clone()) {
            Ok(item) => read_event(item, group),
            Err(error) => {
                tracing::warn!(mesh = group.mesh, %error, "cannot decode an event; it is kept as text");
                let seq = item["seq"].as_u64().unwrap_or(previous.saturating_add(1));
                let (kind, site) = ("unreadable".into(), group.site.clone());
                let subject = error.to_string();
                ReceivedEvent { seq, class: EventClass::Unreadable, at: received_at, site, kind, subject, body: item.to_string() }
            }
        };
        previous = event.seq;
        event
    });
    Ok(Batch { incarnation, header: BatchHeader { epoch, acknowledged_seq, after_seq }, events: events.collect() })
}

fn read_event(OutboxItem { seq, class, event }: OutboxItem, group: &GroupName) -> ReceivedEvent {
    let class = match class {
        OutboxClass::Audit => EventClass::Audit,
        OutboxClass::Alarm => EventClass::Alarm,
        OutboxClass::State => EventClass::State,
    };
    let subject = event.subject.as_deref().unwrap_or_default().to_owned();
    // Records about access name the door, and flows can name the building.
    let door = event.kind.starts_with(ACCESS).then(|| subject.split_once('/')).flatten().map(|(site, _)| site);
    let named = || door.or_else(|| event.data.get("site")?.as_str()).filter(|site| is_name(site)).map(str::to_owned);
    let site = group.site.clone().or_else(|| event.source_device().map(|device| device.site().as_str().to_owned()).or_else(named));
    let body = serde_json::to_string(&event).unwrap_or_default();
    ReceivedEvent { seq, class, at: event.time, site, kind: event.kind.to_string(), subject, body }
}

impl ReceivedEvent {
    /// Whether an operator must acknowledge the event. Flows that protect people also report their start and end as alarms, so that these do not
    /// wait for other events.
    pub fn needs_acknowledgement(&self) -> bool {
        let is_progress = self.kind.starts_with("io.serverlessworkflow.") && !self.kind.contains(".faulted.");
        self.class == EventClass::Alarm && !is_progress && !self.is_refusal() && !self.is_restored()
    }

    /// A ready flow has ended with a refusal that somebody has decided or has seen, which no one has to repair.
    fn is_refusal(&self) -> bool {
        let error = || Some(serde_json::from_str::<Value>(&self.body).ok()?["data"]["error"]["type"].as_str()?.to_owned());
        self.kind == FLOW_FAULTED && error().is_some_and(|error| REFUSALS.contains(&&*error))
    }

    /// Somebody has declared, changed or deleted something in the mesh, or decided about such a change.
    pub fn changes_configuration(&self) -> bool {
        ["deployed", "deleted"].iter().any(|action| self.kind == format!("spalla.audit.resource.{action}"))
            || self.kind.starts_with("spalla.audit.change.")
    }

    /// The erasure that the event carries, and the event without it: its hashes let a reader test whether an address was erased.
    pub fn erasure(&self) -> Option<(Erasure, String)> {
        if self.class != EventClass::Audit || self.kind != OwnEvent::Erasure.as_str() {
            return None;
        }
        let mut event: Value = serde_json::from_str(&self.body).ok()?;
        let erasure = serde_json::from_value(event.get_mut("data")?.take()).ok()?;
        Some((erasure, event.to_string()))
    }

    /// The device is connected again, which ends the alarm about its loss.
    fn is_restored(&self) -> bool {
        self.kind == OwnEvent::ConnectionRestored.as_str()
    }

    /// The alarms of this device or token that the event ends, and who has acknowledged them in the building.
    pub fn ended_alarms(&self) -> Option<EndedAlarms> {
        if self.is_restored() {
            return Some(EndedAlarms { kind: "lost".into(), by: String::new() });
        }
        if self.kind == OwnEvent::ProblemEnded.as_str() {
            return Some(EndedAlarms { kind: OwnEvent::ProblemRaised.name().into(), by: String::new() });
        }
        if self.kind == OwnEvent::TokenExpiryEnded.as_str() {
            return Some(EndedAlarms { kind: OwnEvent::TokenExpiring.name().into(), by: String::new() });
        }
        let event: Value = serde_json::from_str(&self.body)
            .ok()
            .filter(|_| self.kind == ACKNOWLEDGED || self.kind == OwnEvent::ConnectionAlarmEnded.as_str())?;
        let text = |name: &str| event["data"][name].as_str().unwrap_or_default();
        Some(EndedAlarms { kind: text("alarm").into(), by: text("by").trim_start_matches("user:").into() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn message(topic: &str, body: &Value) -> Message {
        Message { topic: format!("spalla/v1/acme/{topic}"), payload: body.to_string().into(), ..Message::default() }
    }

    #[test]
    fn an_event_of_an_unknown_kind_does_not_block_the_others() {
        let event =
            json!({ "id": "1", "source": "/sites/hq/devices/panel", "type": "spalla.device.fire", "time": 5, "data": { "zone": 1 } });
        let items = json!([
            { "seq": 4, "class": "alarm", "event": event },
            { "seq": 5, "class": "urgent", "event": event },
            { "class": "state" },
            { "seq": 9, "class": "state", "event": event },
        ]);
        let body = json!({ "incarnation": "i", "epoch": 1, "acknowledged_seq": 0, "after_seq": 3, "historical": false, "items": items });
        let report = read(&message("campus/ev", &body), Timestamp(7)).expect("decodes").expect("is used");
        let Content::Events(batch) = report.content else { panic!("not a batch") };
        let seqs: Vec<_> = batch.events.iter().map(|event| (event.seq, event.class)).collect();
        use EventClass::{Alarm, State, Unreadable};
        assert_eq!(seqs, [(4, Alarm), (5, Unreadable), (6, Unreadable), (9, State)]);
        assert_eq!(batch.events[0].site.as_deref(), Some("hq"));
        assert!(batch.events[1].body.contains("urgent"));
    }

    #[test]
    fn a_refusal_is_no_flow_that_needs_repair() {
        let needs_repair = |error: &str| {
            let body = json!({ "data": { "error": { "type": format!("https://spalla.dev/errors/{error}") } } }).to_string();
            let (class, kind) = (EventClass::Alarm, FLOW_FAULTED.into());
            ReceivedEvent { seq: 1, class, at: Timestamp(1), site: None, kind, subject: String::new(), body }.needs_acknowledgement()
        };
        assert_eq!(["visitor-refused", "not-opened", "limit"].map(needs_repair), [false, false, true]);
    }

    #[test]
    fn topics_name_a_mesh_or_the_group_of_a_site() {
        let (group, _) = parse_topic("spalla/v1/acme/campus~hq/ev").expect("a topic");
        assert_eq!((group.mesh.as_str(), group.site.as_deref()), ("campus", Some("hq")));
        assert_eq!(group.namespace().topic(&CloudTopic::Events), "spalla/v1/acme/campus~hq/ev");
        for invalid in ["spalla/v1/acme/campus~/ev", "spalla/v1/acme/~hq/ev", "spalla/v1/a b/campus/ev", "spalla/v1/acme/campus~a~b/ev"] {
            assert!(parse_topic(invalid).is_none(), "{invalid}");
        }
    }
}
