//! The doors of one system at the gateway: which are online, and what the system reports about them.

use super::records::record_id;
use super::system::System;
use crate::ingress::Ingress;
use crate::mesh::secrets::badge_key::is_short_code;
use parking_lot::Mutex;
use sha2::{Digest, Sha256};
use spalla_drivers::{Answer, Code, ConnectionId, Event, Gateway, Reading, Reception, Transmission, Trouble};
use spalla_engine::core::dedupe;
use spalla_engine::doors::control::PRESENTATION_AGE_MAX_MS;
use spalla_engine::doors::modes::{self, DoorMode};
use spalla_engine::people::badges::lookup;
use spalla_shared::connector::STATUS_STREAM;
use spalla_shared::device::Profile;
use spalla_shared::device::codes::Meaning;
use spalla_shared::id::DeviceId;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::Instant;

/// Older events are ignored: the log may have forgotten that it has them.
pub(super) const EVENT_AGE_MAX_S: i64 = dedupe::KEY_TTL_MS as i64 / 1_000 - 600;
/// A state that has not changed is reported again after this time, so that its readings stay current.
const STATE_REPEAT: Duration = Duration::from_secs(30);
/// Of each text in an event, characters.
const TEXT_LEN_MAX: usize = 48;

/// In place of a door: the event is about the whole controller, and is reported at its first door.
const ANY_DOOR: &str = "*";

/// Numbers must increase across sessions.
static CONNECTION_COUNT: AtomicU32 = AtomicU32::new(1);

/// By their id in the system.
pub(super) type Doors = BTreeMap<Arc<str>, (DeviceId, Arc<Profile>)>;

pub(super) struct Session {
    pub system: System,
    pub doors: Doors,
    pub gateway: Arc<dyn Gateway>,
    /// A command may have changed the state of a door.
    pub status_wanted: Notify,
    ingress: Arc<Ingress>,
    online: Mutex<BTreeMap<DeviceId, Online>>,
    /// By stream.
    problems: Mutex<BTreeMap<String, String>>,
}

struct Online {
    door: Arc<str>,
    connection: ConnectionId,
    reported: Option<(Value, Instant)>,
}

impl Session {
    pub fn new(system: System, doors: Doors, gateway: Arc<dyn Gateway>, ingress: Arc<Ingress>) -> Self {
        Self { system, doors, gateway, ingress, status_wanted: Notify::new(), online: Mutex::default(), problems: Mutex::default() }
    }

    pub fn is_like(&self, other: &Self) -> bool {
        let (one, two) = (&self.system, &other.system);
        (&self.doors, &one.connection, &one.connector.connector, &one.zone)
            == (&other.doors, &two.connection, &two.connector.connector, &two.zone)
    }

    /// Doors stay online while another one is added, or a level changes.
    pub fn take_doors_from(&self, old: &Self) {
        if self.system.connection.parameters == old.system.connection.parameters {
            let mut theirs = old.online.lock();
            let stays = |(id, online): &(DeviceId, Online)| self.doors.get(&online.door).is_some_and(|(device, _)| device == id);
            (*self.online.lock(), *theirs) = std::mem::take(&mut *theirs).into_iter().partition(stays);
        }
    }

    /// Its id in the system.
    pub fn online_door(&self, device: &DeviceId) -> Option<Arc<str>> {
        self.online.lock().get(device).map(|online| online.door.clone())
    }

    /// The ids of the doors whose lockdown a command for `device` must not end. A fire release outranks them.
    pub fn others_locked_down(&self, device: &DeviceId) -> Vec<Value> {
        let Some(site) = &self.ingress.site else { return Vec::new() };
        let (now, state) = (site.now(), site.state().read());
        if modes::wanted(&state, device, now) == DoorMode::Released {
            return Vec::new();
        }
        let others =
            self.doors.iter().filter(|(_, (other, _))| other != device && modes::wanted(&state, other, now) == DoorMode::LockedDown);
        others.map(|(door, _)| Value::String(door.clone())).collect()
    }

    pub fn disconnect_all(&self) {
        self.problems.lock().keys().for_each(|stream| self.show_at_connection(stream, None));
        for (device, _) in self.doors.values() {
            self.disconnect(device);
            self.gateway.problem(device, None);
        }
    }

    fn disconnect(&self, device: &DeviceId) {
        let online = self.online.lock().remove(device);
        if let Some(online) = online {
            self.gateway.disconnected(device, online.connection);
        }
    }

    /// Records how reading a stream has ended, and shows it at the doors. A door whose events cannot be read still takes commands.
    pub fn set_problem(&self, stream: &str, problem: Option<String>) {
        self.show_at_connection(stream, problem.as_deref());
        let mut problems = self.problems.lock();
        match problem {
            Some(problem) if problems.insert(stream.into(), problem.clone()).is_none() => {
                tracing::warn!(connection = %self.system.connection.name, stream, %problem, "cannot read an access control system");
            }
            Some(_) => {}
            None => drop(problems.remove(stream)),
        }
        if stream != STATUS_STREAM {
            return;
        }
        for (device, _) in self.doors.values() {
            let trouble = match problems.get(STATUS_STREAM) {
                Some(problem) => {
                    self.disconnect(device);
                    Some(Trouble::new("system", problem.clone()))
                }
                None if self.online_door(device).is_none() => {
                    Some(Trouble::new("system-door", "the system has no such door, or reports it as offline; check the parameter `door`"))
                }
                None => problems.values().next().map(|problem| Trouble::new("system-events", format!("events may be missing: {problem}"))),
            };
            self.gateway.problem(device, trouble);
        }
    }

    fn show_at_connection(&self, stream: &str, problem: Option<&str>) {
        let what = if stream == STATUS_STREAM { "the state of its doors cannot be read" } else { "events may be missing" };
        let problem = problem.map(|problem| format!("{what}: {problem}"));
        self.system.connections.note_result(&self.system.connection, &format!("streams/{stream}"), problem);
    }

    /// Each state has `door` and readings. A door without a state is offline.
    pub async fn report_states(&self, states: &[Value]) {
        let states: BTreeMap<Arc<str>, &Value> = states.iter().filter_map(|state| Some((state.get("door")?.to_text(), state))).collect();
        for (door, (device, profile)) in &self.doors {
            let Some((state, readings)) = states.get(door).and_then(|state| Some((*state, state.as_object()?))) else {
                self.disconnect(device);
                continue;
            };
            if !self.connect(door, device, state) {
                continue;
            }
            let reception = self.receive(device, &[], false);
            for (property, value) in readings {
                if profile.has_property(property) && !value.is_null() {
                    // One that the log does not take is repeated with its state.
                    _ = self.gateway.reading(device, property, Reading { value: value.clone(), time: None }, &reception).await;
                }
            }
        }
    }

    /// Returns whether the state is to be reported.
    fn connect(&self, door: &Arc<str>, device: &DeviceId, state: &Value) -> bool {
        let mut all = self.online.lock();
        let online = all.entry(device.clone()).or_insert_with(|| {
            let connection = ConnectionId(CONNECTION_COUNT.fetch_add(1, Ordering::Relaxed));
            self.gateway.connected(device, connection);
            Online { door: door.clone(), connection, reported: None }
        });
        let is_due = online.reported.as_ref().is_none_or(|(last, at)| last != state || at.elapsed() >= STATE_REPEAT);
        if is_due {
            online.reported = Some((state.clone(), Instant::now()));
        }
        is_due
    }

    /// Returns after their commit. After an error, they must be read again.
    pub async fn report_events(&self, events: &[Value]) -> Result<(), String> {
        // Some systems list the newest first. An event without a time happens now.
        let seconds = |event: &Value| event.get("time").and_then(Value::as_f64).unwrap_or(f64::MAX);
        let mut events = events.to_vec();
        events.sort_by(|one, other| seconds(one).total_cmp(&seconds(other)));
        for event in &events {
            self.report_event(event).await?;
        }
        Ok(())
    }

    async fn report_event(&self, event: &Value) -> Result<(), String> {
        let door = |door: Arc<str>| if &*door == ANY_DOOR { self.doors.values().next() } else { self.doors.get(&door) };
        let Some((device, profile)) = text(event, "door").and_then(door) else { return Ok(()) };
        let named = text(event, "name");
        let code = text(event, "code").or_else(|| named.clone());
        let (code, own_id) = code.zip(text(event, "id")).ok_or("the connector returns an event without `code` or `id`")?;
        let time = event.get("time").and_then(Value::as_f64).map(|seconds| Timestamp((seconds * 1_000.0) as i64));
        let age_ms = time.map_or(0, |time| self.gateway.now().since(time));
        if age_ms / 1_000 > EVENT_AGE_MAX_S as u64 {
            return Ok(());
        }
        let in_table = || self.system.connector.connector.doors.as_ref().map(|doors| doors.meaning(&code)).unwrap_or_default();
        let listed = named.map_or_else(in_table, |name| Meaning::of(&name));
        let meaning = self.gateway.interpret(device, Code { text: &code, id: Some(&own_id), listed });
        // An entry under duress is two events.
        for (index, name) in meaning.names.iter().enumerate() {
            let id = if index == 0 { own_id.to_string() } else { format!("{own_id} {name}") };
            // The id may be long, or name a person.
            let id = hex::encode(&Sha256::digest(id.as_bytes())[..16]);
            // An event that was deferred can be in one group and missing in the other.
            let reception = self.receive(device, id.as_bytes(), true);
            if reception.first_at.is_none() && self.is_recorded(device, &id) {
                continue;
            }
            // An alarm of the last minutes must still be raised, which the gateway decides by its time.
            let is_late = event.get("replayed").is_some_and(Value::is_truthy) || age_ms > PRESENTATION_AGE_MAX_MS;
            let historical = is_late && !(profile.is_alarm(name) && time.is_some());
            let data = self.data(device, event.get("data").unwrap_or(&Value::Null));
            let event = Event { id: Some(id.as_str().into()), time, historical, data };
            if let Answer::TryAgain(reason) = self.gateway.event(device, name, event, &reception).await {
                return Err(reason.into());
            }
        }
        Ok(())
    }

    /// Saves a log entry for each repetition. `apply` would recognise it too.
    fn is_recorded(&self, device: &DeviceId, id: &str) -> bool {
        let key = dedupe::event_key_of(&format!("/sites/{}/devices/{}", device.site(), device.name()), id);
        self.ingress.groups().any(|group| group.state().read().event_taken_at(&key).is_some())
    }

    /// What enters the log. The gateway finds the holders of Spalla's own records; other people are known by their card, or by their name there.
    fn data(&self, device: &DeviceId, reported: &Value) -> Value {
        let short =
            |key: &str| text(reported, key).map(|text| text.chars().filter(|c| !c.is_control()).take(TEXT_LEN_MAX).collect::<String>());
        let mut fields: Vec<(&str, Option<String>)> = ["record", "direction", "reason", "method"].map(|key| (key, short(key))).into();
        // Readers report the QR code of a pass as a card, also where it is not valid.
        fields.push(("card", short("card").filter(|card| !is_short_code(card.trim_start_matches('0')))));
        let own = self.system.connection.access.as_ref().zip(reported.get("record").and_then(record_id));
        if !own.is_some_and(|(access, id)| (access.ids.from..=access.ids.to).contains(&id)) {
            let holder = lookup::reported_holder(&self.ingress.mesh.state().read(), device, reported, self.gateway.now());
            // Two people with one name are two on the roll call.
            let name = match (short("name"), short("record").or(short("user"))) {
                (Some(name), Some(id)) => Some(format!("{name} ({id})")),
                (name, id) => name.or(id).map(|known| format!("{known} ({})", self.system.connection.name)),
            };
            fields.extend([("name", name.filter(|_| holder.is_none())), ("holder", holder.as_deref().map(Into::into))]);
        }
        Value::object(fields.into_iter().filter_map(|(key, value)| Some((key, Value::from(value?)))))
    }

    fn receive<'a>(&'a self, device: &'a DeviceId, content: &'a [u8], is_repeatable: bool) -> Reception<'a> {
        let (sender, address) = (device.as_str(), &*self.system.connection.name);
        self.gateway.receive(Transmission { sender, address, content, is_repeatable, ..Transmission::default() })
    }
}

fn text(value: &Value, key: &str) -> Option<Arc<str>> {
    value.get(key).filter(|value| !value.is_null()).map(Value::to_text).filter(|text| !text.is_empty())
}
