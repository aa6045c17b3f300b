//! What OSDP and Modbus share: one task for each line, which gives its stations their turns and puts commands between them.
//!
//! ```text
//! assignments -> BusDriver -> schedule (one for each line) -> Station (one for each address) -> Line: serial port or TCP
//! deliver     -> Request ---^
//! ```

mod line;
mod schedule;
mod serial;
mod station;

pub(crate) use line::Line;
pub(crate) use station::{Request, Station, no_answer};

use crate::assignment::{Assignments, reap};
use crate::{Command, Delivery, Driver, Gateway, Link, NotSent, Outgoing};
use async_trait::async_trait;
use parking_lot::Mutex;
use schedule::Stations;
use spalla_shared::device::Profile;
use spalla_shared::device::wiring::LineSettings;
use spalla_shared::id::DeviceId;
use spalla_shared::problem::Problem;
use spalla_shared::resource::Device;
use std::collections::BTreeMap;
use std::marker::PhantomData;
use std::sync::Arc;
use tokio::sync::{mpsc, watch};
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::Instant;

/// Commands that wait for one line.
const REQUESTS_MAX: usize = 256;

type Routes = Mutex<BTreeMap<DeviceId, mpsc::Sender<Request>>>;

pub(crate) struct BusDriver<S> {
    routes: Routes,
    protocol: PhantomData<fn() -> S>,
}

struct RunningLine {
    stations_tx: watch::Sender<Stations>,
    request_tx: mpsc::Sender<Request>,
    task: AbortHandle,
}

impl<S: Station> BusDriver<S> {
    pub fn new() -> Arc<Self> {
        Arc::new(Self { routes: Mutex::default(), protocol: PhantomData })
    }
}

#[async_trait]
impl<S: Station> Driver for BusDriver<S> {
    fn claims(&self, _: &Device, profile: &Profile) -> bool {
        profile.protocol() == Some(S::PROTOCOL)
    }

    async fn run(self: Arc<Self>, gateway: Arc<dyn Gateway>) {
        let (mut assignments, mut tasks) = (Assignments::new(gateway.clone()), JoinSet::new());
        let mut lines: BTreeMap<LineSettings, RunningLine> = BTreeMap::new();
        loop {
            let devices = tokio::select! {
                devices = assignments.next() => devices,
                () = reap(&mut tasks) => continue,
            };
            let mut wanted: BTreeMap<LineSettings, Stations> = BTreeMap::new();
            for device in devices {
                if let Some(place) = device.wiring.place().cloned() {
                    wanted.entry(place.line).or_default().entry(place.address).or_default().push(device);
                }
            }
            // A port with new settings must be closed before it is opened again.
            for (_, ended) in lines.extract_if(.., |settings, _| !wanted.contains_key(settings)).collect::<Vec<_>>() {
                ended.task.abort();
                reap(&mut tasks).await;
            }
            let mut routes = BTreeMap::new();
            for (settings, stations) in wanted {
                let line = lines.entry(settings).or_insert_with_key(|settings| {
                    let ((stations_tx, stations_rx), (request_tx, request_rx)) =
                        (watch::channel(Stations::new()), mpsc::channel(REQUESTS_MAX));
                    let task = tasks.spawn(schedule::run::<S>(gateway.clone(), Line::new(settings.clone()), stations_rx, request_rx));
                    RunningLine { stations_tx, request_tx, task }
                });
                routes.extend(stations.values().flatten().map(|device| (device.id.clone(), line.request_tx.clone())));
                line.stations_tx.send_replace(stations);
            }
            *self.routes.lock() = routes;
        }
    }
}

impl<S: Station> Link for BusDriver<S> {
    fn name(&self) -> &'static str {
        S::PROTOCOL.as_str()
    }

    /// The deploy has checked that each command can be encoded. The station refuses a wrong argument of a setpoint, before it writes.
    fn prepare<'a>(&'a self, device: &'a DeviceId, command: Command<'a>) -> Result<Box<dyn Outgoing + 'a>, Problem> {
        Ok(Box::new(BusCommand { routes: &self.routes, device, command }))
    }
}

struct BusCommand<'a> {
    routes: &'a Routes,
    device: &'a DeviceId,
    command: Command<'a>,
}

#[async_trait]
impl Outgoing for BusCommand<'_> {
    async fn deliver(&self, deadline: Instant) -> Delivery {
        let (mut request, delivery) = Request::new(self.device, self.command.id, self.command.name, deadline);
        request.args = self.command.args.clone();
        let queued = self.routes.lock().get(self.device).cloned().map(|line| line.try_send(request).is_ok());
        match queued {
            Some(true) => delivery.await,
            Some(false) => Delivery::NotSent(NotSent::Busy("too many commands wait for this bus".into())),
            None => Delivery::NotSent(NotSent::Offline),
        }
    }
}
