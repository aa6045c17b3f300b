//! ONVIF: the gateway subscribes to the events of each camera, and pulls them. The camera never connects to the gateway.
//!
//! ```text
//! camera: subscribe, pull, renew -> soap: login, HTTP
//!     `-> notifications: topics and states -> events and readings
//! ```

mod camera;
mod notifications;
mod soap;

use crate::assignment::{Assigned, Assignments, reap};
use crate::{Command, Driver, Gateway, Link, Outgoing};
use async_trait::async_trait;
use spalla_shared::device::Profile;
use spalla_shared::device::driver_spec::Protocol;
use spalla_shared::id::DeviceId;
use spalla_shared::problem::Problem;
use spalla_shared::resource::Device;
use spalla_shared::value::Value;
use std::collections::BTreeMap;
use std::sync::Arc;
use tokio::task::{AbortHandle, JoinSet};

pub(crate) struct OnvifDriver;

#[async_trait]
impl Driver for OnvifDriver {
    fn claims(&self, _: &Device, profile: &Profile) -> bool {
        profile.protocol() == Some(Protocol::Onvif)
    }

    async fn run(self: Arc<Self>, gateway: Arc<dyn Gateway>) {
        let (mut assignments, mut tasks) = (Assignments::new(gateway.clone()), JoinSet::new());
        let mut running: BTreeMap<DeviceId, (Assigned, AbortHandle)> = BTreeMap::new();
        loop {
            let wanted: BTreeMap<DeviceId, Assigned> = tokio::select! {
                devices = assignments.next() => devices.into_iter().map(|device| (device.id.clone(), device)).collect(),
                () = reap(&mut tasks) => continue,
            };
            for (_, (_, task)) in running.extract_if(.., |id, (device, _)| wanted.get(id) != Some(device)).collect::<Vec<_>>() {
                task.abort();
                reap(&mut tasks).await;
            }
            for (id, device) in wanted {
                running.entry(id).or_insert_with(|| (device.clone(), tasks.spawn(camera::watch(gateway.clone(), device))));
            }
        }
    }
}

impl Link for OnvifDriver {
    fn name(&self) -> &'static str {
        Protocol::Onvif.as_str()
    }

    fn prepare<'a>(&'a self, device: &'a DeviceId, _: Command<'a>) -> Result<Box<dyn Outgoing + 'a>, Problem> {
        Err(Problem::spalla("refused", 409, format!("{device} only reports events, and takes no commands")))
    }
}

/// The topic of each notification, and its state.
pub(crate) fn read_sample(response: &Value) -> Vec<(String, Value)> {
    let with_state = |one: notifications::Notification| {
        let state = Value::object([("on", one.is_on.map_or(Value::Null, Value::Bool)), ("initial", Value::Bool(one.is_initial))]);
        (one.topic, state)
    };
    notifications::read(response).into_iter().map(with_state).collect()
}

/// For fuzzing: reads the bytes as any response of a camera.
pub fn read_anything(bytes: &[u8]) {
    if let Some(response) = notifications::body(bytes).as_ref().and_then(|body| body.as_object()?.values().next()?.as_array()?.first()) {
        notifications::clock(response);
        notifications::lifetime(response);
        assert!(notifications::read(response).iter().all(|one| one.data.size() < spalla_shared::event::DATA_SIZE_MAX));
    }
    soap::reference_parameters(&String::from_utf8_lossy(bytes));
}
