//! Turns what devices report into events of the log: converts it into a CloudEvent, verifies presented credentials (raw tokens are
//! removed here), and commits the event to every group in which something depends on it.
//!
//! The site group takes the events about its own credentials. While the mesh group is unreachable, it also takes the other events that must not wait (doors, passages, alarms, and those that
//! its own flows listen for) and relays them to the mesh group later.

use super::counters::count;
use super::received_message::ReceivedMessage;
use super::{HANDLED, Ingress, reject_for_now};
use crate::auth::credential_token::{self, TokenError};
use crate::auth::signed_claims::{self, Purpose};
use crate::devices::latency;
use crate::devices::telemetry::STALE_AFTER_DEFAULT_MS;
use ed25519_dalek::VerifyingKey;
use spalla_broker::clock::wall_now;
use spalla_broker::hooks::Verdict;
use spalla_broker::message::Qos;
use spalla_consensus::span::Span;
use spalla_consensus::{GroupRef, ProposeError, Receipt};
use spalla_engine::access::control::{ADMITTED_EVENT, PASSED_EVENT, PRESENTED_EVENT};
use spalla_engine::access::{control, interlock, muster, visit};
use spalla_engine::command::SiteCommand;
use spalla_engine::mesh::site_group;
use spalla_engine::{ClientAuditAction, Command, State};
use spalla_shared::device::{ADMITTED, EventRejection, PASSED, PRESENTED, Profile, check_event};
use spalla_shared::event::{DEVICE_EVENTS, Event};
use spalla_shared::id::{Actor, DeviceId};
use spalla_shared::resource::Device;
use spalla_shared::time::Timestamp;
use spalla_shared::value::{Object, Value};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Attempts to propose a command whose result is unknown. Its key makes repetitions safe.
const PROPOSE_ATTEMPTS_MAX: u32 = 3;
const PROPOSE_BACKOFF: Duration = Duration::from_millis(100);
/// Longest delay of a device that exceeds its rate, before its message is rejected.
const RATE_DELAY_MAX: Duration = Duration::from_secs(2);
/// How often the reachability of the mesh group is checked while a proposal is pending.
const REACHABILITY_CHECK_INTERVAL: Duration = Duration::from_millis(50);
/// Smaller differences are ignored: clocks that are synchronised by NTP differ by less.
const CLOCK_TOLERANCE_MS: u64 = 1_000;
/// Time for a device to send its stored events after it has connected. Later passages get the time of reception: with the time of a slow
/// device clock, an exit would be older than the entry before it, and anti-passback would refuse the next entry.
const STORED_EVENTS_TIMEOUT: Duration = Duration::from_secs(60);
/// Events older than this when they are received are historical: they are recorded but open nothing. The same applies to events
/// from as far in the future: then one of the two clocks is wrong, and if it is ours, the event may be as old as our clock is
/// behind.
const HISTORICAL_AFTER_MS: u64 = 10_000;
/// The same limit for alarms, applied to the past only: a fire alarm that arrives late or twice is better than none.
const ALARM_HISTORICAL_AFTER_MS: u64 = 5 * 60 * 1000;

/// The source of an event and the time of its reception.
struct Origin<'a> {
    device: &'a DeviceId,
    /// The event's id if the device does not send one.
    id: Arc<str>,
    now: Timestamp,
}

/// An event as the device reported it, decoded from the native contract or from a convention.
#[derive(Debug, PartialEq)]
pub struct ReportedEvent {
    /// The device's id of the event, by which repetitions are recognised.
    pub id: Option<Arc<str>>,
    pub time: Option<Timestamp>,
    /// The device reports that it stored the event before sending it.
    pub historical: bool,
    pub data: Value,
}

struct NormalizedEvent {
    event: Event,
    historical: bool,
    /// The time is the device's own. Otherwise it is the time of the first reception.
    has_device_time: bool,
    is_alarm: bool,
}

impl NormalizedEvent {
    /// The event for the log of `group`.
    fn event_for(&self, group: &GroupRef) -> Event {
        if self.has_device_time { self.event.clone() } else { in_log_time(group, &self.event) }
    }

    fn command_for(&self, group: &GroupRef) -> Command {
        Command::Event { event: self.event_for(group), historical: self.historical }
    }
}

/// The groups that need an event.
struct EventTargets {
    mesh: bool,
    site: bool,
    /// The site group may take the event if the mesh group is unreachable.
    site_may_substitute: bool,
    /// The event is about a credential that the site group has issued to this holder, so that group handles it.
    own_holder: Option<Arc<str>>,
}

impl Ingress {
    /// The public keys of the gateways that start with `key_id`.
    fn public_keys(&self, key_id: &[u8]) -> Vec<VerifyingKey> {
        signed_claims::public_keys(&self.mesh.state().read(), Purpose::Credential, key_id)
    }

    /// Processes an event of a declared device, from the native contract or from a convention.
    pub(super) async fn process_event(
        &self,
        device: &DeviceId,
        name: &str,
        reported: ReportedEvent,
        message: &ReceivedMessage<'_>,
        now: Timestamp,
    ) -> Verdict {
        if let Err(rejection) = self.check_event(device, name) {
            count(&self.counters.events_rejected);
            tracing::warn!(%device, event = name, reason = rejection.reason(), "event rejected");
            self.client_audit.record(Actor::device(device), ClientAuditAction::PublishDenied, &message.topic);
            return Verdict::Reject(rejection.reason());
        }
        self.telemetry.record_event(device, now);
        let origin = Origin { device, id: message.next_event_id((self.options.node.0, self.options.boot)), now };
        let alarm = self.lookup(device, |_, profile| profile.is_some_and(|profile| profile.is_alarm(name))).unwrap_or(false);
        let device_time = self.device_time(device, name, &reported, message);
        let time = device_time.or_else(|| message.first_received_at());
        // A presentation opens a door, which must not happen long after a person stood there.
        let historical = reported.historical || name == PRESENTED && time.is_none() && message.is_of_unknown_age();
        let reported = ReportedEvent { time, historical, data: self.with_card_holder(reported.data), ..reported };
        let mut normalized = NormalizedEvent { has_device_time: device_time.is_some(), ..from_device(&origin, name, reported, alarm) };
        if name == PRESENTED {
            let verified = verify_presented(&mut normalized.event, |key_id| self.public_keys(key_id), now);
            match verified {
                Some(true) => count(&self.counters.tokens_verified),
                Some(false) => count(&self.counters.tokens_rejected),
                None => {}
            }
        }
        self.commit_event(device, normalized, message).await
    }

    /// The time that the device reports. `None`: it reports none, or the time of reception is more accurate.
    fn device_time(&self, device: &DeviceId, name: &str, reported: &ReportedEvent, message: &ReceivedMessage<'_>) -> Option<Timestamp> {
        let is_passage = matches!(name, PASSED | ADMITTED);
        let has_just_happened = is_passage && !reported.historical && !message.retain && self.is_live(device);
        reported.time.filter(|_| !has_just_happened)
    }

    /// Names the person who carries the reported `card` as `holder`, in place of what the controller knows about the card.
    fn with_card_holder(&self, data: Value) -> Value {
        let number = match data.get("card") {
            Some(Value::String(number)) => number.clone(),
            Some(Value::Int(number)) => number.to_string().into(),
            _ => return data,
        };
        let holder = {
            let state = self.mesh.state().read();
            state.people.values().find(|person| person.is_active() && person.has_card(&number)).map(|person| person.id.clone())
        };
        let (Some(holder), Some(fields)) = (holder, data.as_object()) else { return data };
        let mut fields = Object::clone(fields);
        fields.insert("holder".into(), Value::String(holder));
        Value::Object(Arc::new(fields))
    }

    /// Whether the device has had the time to send what it stored while it was disconnected: what it sends now has just happened.
    fn is_live(&self, device: &DeviceId) -> bool {
        self.connections.connected_for(device).is_some_and(|duration| duration > STORED_EVENTS_TIMEOUT)
    }

    fn check_event(&self, device: &DeviceId, name: &str) -> Result<(), EventRejection> {
        let check = |device: &Device, profile: Option<&Profile>| {
            profile.map_or(Err(EventRejection::Undeclared), |profile| check_event(profile, device.opens.is_some(), name))
        };
        self.lookup(device, check).unwrap_or(Err(EventRejection::Undeclared))
    }

    /// Processes a reading of a declared device, from the native contract or from a convention.
    pub(super) async fn process_reading(
        &self,
        device: &DeviceId,
        property: &str,
        value: Value,
        time: Option<Timestamp>,
        message: &ReceivedMessage<'_>,
        now: Timestamp,
    ) -> Verdict {
        let stale_after_ms = self.lookup(device, |_, profile| {
            profile
                .and_then(|profile| profile.capabilities.iter().find_map(|c| c.state.get(property)))
                .and_then(|spec| spec.stale_after_ms)
                .unwrap_or(STALE_AFTER_DEFAULT_MS)
        });
        let Some(stale_after_ms) = stale_after_ms else {
            count(&self.counters.unknown_device);
            return Verdict::Reject("the device is not declared");
        };
        let observed_at = time.unwrap_or(now).min(now);
        let previous = match self.telemetry.record(device, property, value.clone(), observed_at, now, stale_after_ms) {
            Ok(previous) => previous,
            Err(error) => {
                count(&self.counters.telemetry_full);
                tracing::debug!(%device, property, %error, "reading rejected");
                return Verdict::Reject("too many devices or properties");
            }
        };
        count(&self.counters.readings);
        let origin = Origin { device, id: message.next_event_id((self.options.node.0, self.options.boot)), now };
        let mut normalized = from_reading(&origin, property, value, previous, time);
        // A retained reading from the past describes a state, not a change: it must not start a flow late.
        normalized.historical |= message.retain && now.since(observed_at) > 0;
        self.commit_event(device, normalized, message).await
    }

    /// Commits the event to every group that needs it.
    async fn commit_event(&self, device: &DeviceId, normalized: NormalizedEvent, message: &ReceivedMessage<'_>) -> Verdict {
        let event = &normalized.event;
        let targets = self.event_targets(device, event);
        if !targets.mesh && !targets.site {
            count(&self.counters.events_local);
            return HANDLED;
        }
        let traceparent = message.user_properties.iter().find(|(name, _)| name == "traceparent");
        let mut span = Span::incoming(&event.kind, traceparent.map(|(_, value)| value.as_str()));
        span.start_earlier(message.arrived.elapsed());
        span.set("spalla.device", device);
        let verdict = span.scope(self.commit_to(targets, device, &normalized, message.qos)).await;
        if let Verdict::Reject(reason) | Verdict::RetryLater(reason) = &verdict {
            span.fail(reason);
        }
        verdict
    }

    async fn commit_to(&self, targets: EventTargets, device: &DeviceId, normalized: &NormalizedEvent, qos: Qos) -> Verdict {
        let event = &normalized.event;
        match self.rate.take(device, normalized.is_alarm, Instant::now(), RATE_DELAY_MAX) {
            Some(permit) => {
                if permit.is_over_day_budget {
                    count(&self.counters.events_over_day_budget);
                }
                if !permit.wait.is_zero() {
                    // Only the connection of this device waits.
                    tokio::time::sleep(permit.wait).await;
                }
            }
            None => {
                count(&self.counters.events_rate_limited);
                return reject_for_now(qos, "the device exceeds its event rate");
            }
        }
        let started = Instant::now();
        if let Some(site) = self.site.as_ref().filter(|_| targets.own_holder.is_some()) {
            return self.commit_at_site(site, device, normalized, qos, targets.own_holder.as_ref()).await;
        }
        if targets.mesh {
            let command = normalized.command_for(&self.mesh);
            let substitute = self.site.as_ref().filter(|_| targets.site_may_substitute);
            let result = match substitute {
                None => self.propose_with_retry(&self.mesh, command).await,
                Some(_) => self.propose_to_mesh(&self.mesh, command).await,
            };
            if let (Some(site), Err(error)) = (substitute, &result)
                && !matches!(error, ProposeError::TooLarge { .. })
            {
                tracing::debug!(%device, kind = %event.kind, %error, "mesh group unreachable; event committed to the site group");
                count(&self.counters.events_taken_by_site);
                return self.commit_at_site(site, device, normalized, qos, None).await;
            }
            if let Some(verdict) = self.rejection_verdict(device, event, qos, result) {
                return verdict;
            }
        }
        if let Some(site) = self.site.as_ref().filter(|_| targets.site) {
            let result = self.propose_with_retry(site, normalized.command_for(site)).await;
            if let Some(verdict) = self.rejection_verdict(device, event, qos, result) {
                return verdict;
            }
        }
        latency::EVENT_COMMIT.record(started.elapsed());
        HANDLED
    }

    /// Commits an event for the mesh group to the site group, which relays it later and also delivers it to the flows of the site.
    async fn commit_at_site(
        &self,
        site: &GroupRef,
        device: &DeviceId,
        normalized: &NormalizedEvent,
        qos: Qos,
        own_holder: Option<&Arc<str>>,
    ) -> Verdict {
        let event = &normalized.event;
        let is_connected = own_holder.is_some() && !self.is_mesh_unreachable(&self.mesh);
        let access = is_access_event(event)
            .then(|| Box::new(site_group::access_snapshot(&self.mesh.state().read(), event, own_holder, is_connected)));
        let offline = SiteCommand::OfflineEvent { event: normalized.event_for(site), historical: normalized.historical, access };
        let result = self.propose_with_retry(site, Command::Site(offline)).await;
        self.rejection_verdict(device, event, qos, result).unwrap_or(HANDLED)
    }

    fn event_targets(&self, device: &DeviceId, event: &Event) -> EventTargets {
        let site_group = self.site.as_ref().filter(|group| group.id().site() == Some(device.site()));
        // One lock at a time.
        let contradicts_site = site_group.is_some_and(|group| interlock::contradicts(&group.state().read(), event));
        let mesh_state = self.mesh.state().read();
        let doors_need_it = contradicts_site || control::needs_event(&mesh_state, event);
        let mesh_needs_it = doors_need_it || mesh_state.flows_need_event(event);
        drop(mesh_state);
        let site_state = site_group.map(|group| group.state().read());
        let needs_it =
            |state: &State| state.flows_need_event(event) || muster::needs_event(state, event) || visit::doors::needs_event(state, event);
        let site_needs_it = site_state.as_deref().is_some_and(needs_it);
        let own_holder = site_state.as_deref().filter(|_| is_access_event(event)).and_then(|state| site_group::own_holder(state, event));
        let is_declared = site_state.is_some_and(|state| state.devices.contains_key(device));
        let site_may_substitute = mesh_needs_it && is_declared && (site_needs_it || doors_need_it);
        EventTargets { mesh: mesh_needs_it, site: site_needs_it, site_may_substitute, own_holder }
    }

    /// Proposes to the mesh group an event that the site group could take instead. Gives up as soon as the mesh group is known to
    /// be unreachable.
    async fn propose_to_mesh(&self, mesh: &GroupRef, command: Command) -> Result<Receipt, ProposeError> {
        let unreachable = async {
            while !self.is_mesh_unreachable(mesh) {
                tokio::time::sleep(REACHABILITY_CHECK_INTERVAL).await;
            }
        };
        tokio::select! {
            biased;
            () = unreachable => Err(ProposeError::NoQuorum(mesh.id().to_string())),
            result = mesh.propose(command) => result,
        }
    }

    /// Whether this gateway has had no contact with a leader of the mesh group for longer than an election takes.
    fn is_mesh_unreachable(&self, mesh: &GroupRef) -> bool {
        let freshness = mesh.freshness();
        let since_contact = freshness.leader_seen_ms.map_or_else(|| self.started_at.elapsed(), Duration::from_millis);
        freshness.stale && since_contact > self.options.isolation_timeout
    }

    /// The verdict for an event that was not committed; `None` if it was.
    fn rejection_verdict(&self, device: &DeviceId, event: &Event, qos: Qos, result: Result<Receipt, ProposeError>) -> Option<Verdict> {
        match result {
            Ok(Receipt { reply: Ok(_), .. }) => {
                count(&self.counters.events_committed);
                None
            }
            Ok(Receipt { reply: Err(rejection), .. }) => {
                count(&self.counters.events_rejected);
                tracing::warn!(%device, kind = %event.kind, code = %rejection.code, reason = %rejection.message, "event rejected");
                Some(Verdict::Reject("the event was rejected"))
            }
            Err(ProposeError::TooLarge { .. }) => {
                count(&self.counters.oversize);
                Some(Verdict::Reject("the event is too large"))
            }
            Err(error) => {
                count(&self.counters.events_deferred);
                tracing::debug!(%device, kind = %event.kind, %error, "event could not be committed");
                Some(reject_for_now(qos, "the event could not be committed; send it again"))
            }
        }
    }

    /// Proposes a command that contains a deduplication key, so that it can be retried safely.
    pub(super) async fn propose_with_retry(&self, group: &GroupRef, command: Command) -> Result<Receipt, ProposeError> {
        let mut attempt = 1;
        loop {
            match group.propose(command.clone()).await {
                Err(ProposeError::Unknown | ProposeError::Busy(_)) if attempt < PROPOSE_ATTEMPTS_MAX => {
                    tokio::time::sleep(PROPOSE_BACKOFF * attempt).await;
                    attempt += 1;
                }
                other => return other,
            }
        }
    }
}

fn is_access_event(event: &Event) -> bool {
    matches!(&*event.kind, PRESENTED_EVENT | PASSED_EVENT | ADMITTED_EVENT)
}

/// The event with its time converted to log time. After a leader's clock was ahead, log time stays ahead until the clocks catch up;
/// without the conversion, new events would look old in that log and no card would open a door.
///
/// Applies only to events that this gateway timestamped. An event with the device's own time may really be that old if this
/// gateway's clock is behind.
fn in_log_time(group: &GroupRef, event: &Event) -> Event {
    let ahead_ms = group.now().since(wall_now());
    let time = if ahead_ms < CLOCK_TOLERANCE_MS { event.time } else { event.time.plus(ahead_ms) };
    Event { time, ..event.clone() }
}

fn from_device(origin: &Origin, name: &str, reported: ReportedEvent, alarm: bool) -> NormalizedEvent {
    let device_time = reported.time.unwrap_or(origin.now);
    // A device clock that is ahead must not make the event look recent later.
    let time = device_time.min(origin.now);
    let event = Event {
        id: reported.id.unwrap_or_else(|| origin.id.clone()),
        source: source(origin.device),
        kind: format!("{DEVICE_EVENTS}{name}").into(),
        subject: Some(origin.device.as_str().into()),
        time,
        data: reported.data,
        extensions: BTreeMap::new(),
    };
    let old = if alarm { origin.now.since(device_time) > ALARM_HISTORICAL_AFTER_MS } else { is_not_current(device_time, origin.now) };
    NormalizedEvent { event, historical: reported.historical || old, has_device_time: reported.time.is_some(), is_alarm: alarm }
}

fn is_not_current(device_time: Timestamp, now: Timestamp) -> bool {
    now.since(device_time).max(device_time.since(now)) > HISTORICAL_AFTER_MS
}

/// `device_time`: the device's own time of the reading, if it sent one.
fn from_reading(origin: &Origin, property: &str, value: Value, previous: Value, device_time: Option<Timestamp>) -> NormalizedEvent {
    let device = Value::from(origin.device.as_str());
    let event = Event {
        id: origin.id.clone(),
        source: source(origin.device),
        kind: format!("spalla.telemetry.{property}").into(),
        subject: Some(origin.device.as_str().into()),
        time: device_time.unwrap_or(origin.now).min(origin.now),
        data: Value::object([("device", device), ("property", Value::from(property)), ("value", value), ("previous", previous)]),
        extensions: BTreeMap::new(),
    };
    NormalizedEvent {
        event,
        historical: device_time.is_some_and(|device_time| is_not_current(device_time, origin.now)),
        has_device_time: device_time.is_some(),
        is_alarm: false,
    }
}

/// Replaces `token` in the data with the result of its verification: `verified`, `credentialId` if the signature is valid, and
/// `reason` if the token is rejected. Values that the device itself sent under these names are removed. `None` if there is no
/// token.
fn verify_presented(event: &mut Event, keys: impl Fn(&[u8]) -> Vec<VerifyingKey>, now: Timestamp) -> Option<bool> {
    // Anything but an object is dropped, because it could contain a token.
    let mut fields = event.data.as_object().cloned().unwrap_or_default();
    let token = fields.get("token").cloned();
    for claimed in ["token", "credentialId", "verified", "reason"] {
        fields.remove(claimed);
    }
    let verified = token.map(|token| {
        let (verified, credential, reason) = match token.as_str().map(|token| credential_token::decode(token, &keys)) {
            Some(Ok(read)) => match read.check_time(now) {
                Ok(()) => (true, Some(read.credential), None),
                Err(error) => (false, Some(read.credential), Some(error)),
            },
            Some(Err(error)) => (false, None, Some(error)),
            None => (false, None, Some(TokenError::NotAToken)),
        };
        fields.insert("verified".into(), Value::Bool(verified));
        if let Some(credential) = credential {
            fields.insert("credentialId".into(), Value::from(credential.as_str()));
        }
        if let Some(reason) = reason {
            fields.insert("reason".into(), Value::from(reason.to_string()));
        }
        verified
    });
    event.data = Value::Object(Arc::new(fields));
    verified
}

fn source(device: &DeviceId) -> Arc<str> {
    format!("/sites/{}/devices/{}", device.site(), device.name()).into()
}
