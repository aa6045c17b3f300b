//! The driver for devices with a `connection`. The leader of the site group has one session with each of their systems.

use super::session::{Doors, Session};
use super::streams;
use super::system::{RecordError, System};
use crate::effects::Connections;
use crate::ingress::Ingress;
use async_trait::async_trait;
use futures::StreamExt;
use futures::future::{AbortHandle, abortable};
use futures::stream::FuturesUnordered;
use parking_lot::Mutex;
use spalla_drivers::{Ack, Acknowledged, Command, Delivery, Driver, Gateway, Link, NotSent, Outgoing, Trouble};
use spalla_shared::device::wiring::Owner;
use spalla_shared::device::{AckStatus, Profile};
use spalla_shared::id::DeviceId;
use spalla_shared::problem::Problem;
use spalla_shared::resource::Device;
use spalla_shared::value::Value;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, MissedTickBehavior};

/// How soon a new door or a new leader is noticed.
const REVIEW_INTERVAL: Duration = Duration::from_millis(500);

pub struct ConnectionDriver {
    ingress: Arc<Ingress>,
    connections: Connections,
    /// By connection.
    sessions: Mutex<BTreeMap<Arc<str>, Running>>,
}

struct Running {
    session: Arc<Session>,
    streams: AbortHandle,
}

impl ConnectionDriver {
    pub fn new(ingress: Arc<Ingress>, connections: Connections) -> Arc<Self> {
        Arc::new(Self { ingress, connections, sessions: Mutex::default() })
    }

    /// The sessions that the declarations ask for.
    fn wanted(&self, gateway: &Arc<dyn Gateway>) -> Vec<Session> {
        let mut all: BTreeMap<Arc<str>, Doors> = BTreeMap::new();
        for declared in if gateway.is_owner(Owner::Leader) { gateway.devices() } else { Vec::new() } {
            if let Some((connection, door)) = declared.device.system_door() {
                all.entry(connection.clone()).or_default().insert(door.clone(), (declared.device.id.clone(), declared.profile.clone()));
            }
        }
        let session = |(name, doors): (Arc<str>, Doors)| {
            let site = doors.values().next()?.0.site();
            let found = System::find(&self.connections, &self.ingress.mesh.state().read(), &name, &site);
            let show = |why: &String| doors.values().for_each(|(id, _)| gateway.problem(id, Some(Trouble::new("system", why.clone()))));
            let system = found.inspect_err(show).ok()?;
            Some(Session::new(system, doors, gateway.clone(), self.ingress.clone()))
        };
        all.into_iter().filter_map(session).collect()
    }
}

#[async_trait]
impl Driver for ConnectionDriver {
    fn claims(&self, device: &Device, _: &Profile) -> bool {
        device.connection.is_some()
    }

    async fn run(self: Arc<Self>, gateway: Arc<dyn Gateway>) {
        let (mut readers, mut revision) = (FuturesUnordered::new(), None);
        let mut review = tokio::time::interval(REVIEW_INTERVAL);
        review.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                Some(_) = readers.next() => continue,
                _ = review.tick() => {}
            }
            let current = gateway.revision();
            if revision.replace(current) == Some(current) {
                continue;
            }
            self.connections.expect_calls(&self.ingress.mesh.state().read());
            let wanted = self.wanted(&gateway);
            let mut sessions = self.sessions.lock();
            let mut outdated = std::mem::take(&mut *sessions);
            for session in wanted.into_iter().map(Arc::new) {
                let name = session.system.connection.name.clone();
                match outdated.get(&name) {
                    Some(old) if old.session.is_like(&session) => sessions.extend(outdated.remove_entry(&name)),
                    old => {
                        if let Some(old) = old {
                            session.take_doors_from(&old.session);
                        }
                        let (reader, streams) = abortable(streams::read_all(session.clone()));
                        readers.push(reader);
                        sessions.insert(name, Running { session, streams });
                    }
                }
            }
            for old in outdated.values() {
                old.streams.abort();
                old.session.disconnect_all();
            }
        }
    }
}

impl Link for ConnectionDriver {
    fn name(&self) -> &'static str {
        "connection"
    }

    fn prepare<'a>(&'a self, device: &'a DeviceId, command: Command<'a>) -> Result<Box<dyn Outgoing + 'a>, Problem> {
        Ok(Box::new(DoorCommand { driver: self, device, command }))
    }
}

struct DoorCommand<'a> {
    driver: &'a ConnectionDriver,
    device: &'a DeviceId,
    command: Command<'a>,
}

#[async_trait]
impl Outgoing for DoorCommand<'_> {
    async fn deliver(&self, deadline: Instant) -> Delivery {
        let with_door = |running: &Running| Some((running.session.online_door(self.device)?, running.session.clone()));
        let found = self.driver.sessions.lock().values().find_map(with_door);
        let Some((door, session)) = found else { return Delivery::NotSent(NotSent::Offline) };
        let Some(sequence) = session.system.connector.sequences.commands.get(self.command.name) else {
            return Delivery::NotSent(NotSent::Rejected(format!("the connector has no command `{}`", self.command.name)));
        };
        let input = Value::object([("door", Value::String(door)), ("locked_down", Value::array(session.others_locked_down(self.device)))]);
        let result = session.system.run(sequence, &input, deadline).await;
        session.status_wanted.notify_one();
        let problem = result.as_ref().err().map(|error| format!("the last command for a door has failed: {error}"));
        session.system.connections.note_result(&session.system.connection, "doors/commands", problem);
        let (status, detail) = match result {
            Ok(_) => (AckStatus::Done, Value::Null),
            Err(RecordError::Refused(reason)) => (AckStatus::Failed, Value::from(reason)),
            // Only the last request of a command writes, so nothing has happened.
            Err(RecordError::Unreachable(reason)) => return Delivery::NotSent(NotSent::Rejected(reason)),
            Err(RecordError::Uncertain(_)) => return Delivery::Uncertain,
        };
        session.gateway.ack(self.device, Ack { of: Acknowledged::Id(self.command.id.into()), status, detail });
        Delivery::Sent
    }

    fn awaits_response(&self) -> bool {
        true
    }
}
