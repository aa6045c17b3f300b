//! Keeps the levels of this gateway's devices true between their readings: asks the devices that nothing polls, raises the alarms that no
//! new reading announces, and reports to the plans in force whether their inputs are reset. `events::levels` decides when.

use super::commands::Links;
use super::events::levels::Fires;
use super::hub::DeviceHub;
use futures::{StreamExt, stream};
use parking_lot::Mutex;
use spalla_drivers::Command;
use spalla_engine::command::EmergencyCommand;
use spalla_shared::device::Profile;
use spalla_shared::id::{DeviceId, GroupId, SiteId};
use spalla_shared::resource::Device;
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

const CHECK_INTERVAL: Duration = Duration::from_millis(250);
const QUESTION_EXPIRY_MS: u64 = 2_000;
/// Of alarms, and of questions.
const CONCURRENT_MAX: usize = 64;

type Inputs = Arc<[(Device, Arc<Profile>)]>;
/// A fire as one group knows it: its building and its plan.
type Fire = (GroupId, SiteId, Option<Arc<str>>);

struct LevelWatch {
    hub: Arc<DeviceHub>,
    links: Links,
    /// The declared devices with levels, and the revision of the equipment in which they were found.
    inputs: Mutex<Option<((u64, usize), Inputs)>>,
}

/// Runs until dropped; spawn it once.
pub async fn watch_levels(hub: Arc<DeviceHub>, links: Links) {
    let watch = LevelWatch { hub, links, inputs: Mutex::default() };
    // A device that does not answer must not delay an alarm, nor a log without a quorum a question.
    tokio::join!(watch.raise_alarms(), watch.ask_devices(), watch.report_levels());
}

impl LevelWatch {
    async fn raise_alarms(&self) {
        let mut before = BTreeSet::new();
        loop {
            tokio::time::sleep(CHECK_INTERVAL).await;
            let inputs = self.inputs();
            let in_force = if inputs.is_empty() { BTreeSet::new() } else { self.fires_in_force() };
            let mut due = Vec::new();
            for (device, profile) in inputs.iter() {
                let fires = compare(&before, &in_force, &device.id.site());
                let session = self.hub.connections.session_of(&device.id);
                due.extend(self.hub.events.levels.lock().review(device, profile, session, fires, Instant::now()));
            }
            before = in_force;
            stream::iter(due)
                .for_each_concurrent(CONCURRENT_MAX, |alarm| async move { _ = self.hub.events.raise_level(&alarm).await })
                .await;
        }
    }

    async fn report_levels(&self) {
        loop {
            tokio::time::sleep(CHECK_INTERVAL).await;
            for (device, profile) in self.inputs().iter() {
                let session = self.hub.connections.session_of(&device.id);
                let level = self.hub.events.levels.lock().fire_level(device, profile, session, Instant::now());
                if let Some(is_in_alarm) = level {
                    self.report_level(&device.id, is_in_alarm).await;
                }
            }
        }
    }

    async fn report_level(&self, input: &DeviceId, is_in_alarm: bool) {
        let Some(group) = &self.hub.ingress.site else { return };
        if !group.state().read().lacks_level(input, is_in_alarm) {
            return;
        }
        let level = EmergencyCommand::Level { input: input.clone(), is_in_alarm };
        if let Err(error) = group.propose(spalla_engine::Command::Emergency(level)).await {
            tracing::debug!(%input, %error, "cannot report the level yet");
        }
    }

    /// The mesh group has those for which it stands in for the building.
    fn fires_in_force(&self) -> BTreeSet<Fire> {
        let mut fires = BTreeSet::new();
        for group in self.hub.ingress.groups() {
            let emergencies = group.state().read().emergencies();
            fires.extend(emergencies.into_iter().filter(|one| one.is_fire).map(|one| (group.id().clone(), one.site, one.plan)));
        }
        fires
    }

    async fn ask_devices(&self) {
        loop {
            tokio::time::sleep(CHECK_INTERVAL).await;
            let mut questions = Vec::new();
            for (device, profile) in self.inputs().iter() {
                let session = self.hub.connections.session_of(&device.id);
                let commands = self.hub.events.levels.lock().take_questions(&device.id, profile, session, Instant::now());
                questions.extend(commands.into_iter().map(|command| (device.id.clone(), command)));
            }
            stream::iter(questions).for_each_concurrent(CONCURRENT_MAX, |(device, command)| self.ask(device, command)).await;
        }
    }

    /// The answer is an ordinary reading. Without one, the level becomes unknown.
    async fn ask(&self, device: DeviceId, name: Arc<str>) {
        let mesh = &self.hub.ingress.mesh;
        let issued_at = mesh.time_of_day().now;
        let id = format!("read-{}", issued_at.millis());
        let args = Value::empty_object();
        let command = Command { id: &id, name: &name, args: &args, issued_at, expires_at: issued_at.plus(QUESTION_EXPIRY_MS) };
        match self.links.of(&device, mesh.state()).prepare(&device, command) {
            Ok(outgoing) => drop(outgoing.deliver(Instant::now() + Duration::from_millis(QUESTION_EXPIRY_MS)).await),
            Err(problem) => tracing::debug!(%device, command = &*name, ?problem, "cannot ask the device for its level"),
        }
    }

    fn inputs(&self) -> Inputs {
        let mesh = self.hub.ingress.mesh.state().read();
        let revision = (mesh.equipment_changed_index(), mesh.count_devices());
        let mut known = self.inputs.lock();
        if let Some((_, inputs)) = known.as_ref().filter(|(at, _)| *at == revision) {
            return inputs.clone();
        }
        let with_levels = |device: &Device| {
            let profile = mesh.profile(&device.profile).filter(|profile| profile.levels().next().is_some())?;
            Some((device.clone(), profile.clone()))
        };
        let inputs: Inputs = mesh.all_devices().filter_map(with_levels).collect();
        self.hub.events.levels.lock().retain(|id| mesh.has_device(id));
        *known = Some((revision, inputs.clone()));
        inputs
    }
}

fn compare(before: &BTreeSet<Fire>, in_force: &BTreeSet<Fire>, site: &SiteId) -> Fires {
    let is_here = |(_, place, ..): &Fire| place == site;
    if before.difference(in_force).any(is_here) {
        Fires::OneHasEnded
    } else if in_force.iter().any(is_here) {
        Fires::InForce
    } else {
        Fires::None
    }
}
