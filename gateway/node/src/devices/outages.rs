//! Reports devices that stay disconnected, and their return, to the log of their site. Runs at the leader of the site group, which
//! knows whether a gateway of the site is down: the devices of a gateway that restarts are not lost.
//!
//! ```text
//! log: disconnected -> still disconnected after `lost_after_ms` of its profile, and its gateway did not restart meanwhile -> ReportOutages
//! ```

use spalla_consensus::{GroupRef, Member};
use spalla_engine::mesh::connectivity::OUTAGES_MAX;
use spalla_engine::state::DeviceState;
use spalla_engine::{Command, State};
use spalla_shared::device::Profile;
use spalla_shared::id::{DeviceId, NodeId, SiteId};
use spalla_shared::time::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// A lost device must stay connected for this long before it counts as restored.
const RESTORED_AFTER: Duration = Duration::from_secs(5);
/// A leader that is the only voter has contact with the other gateways every five seconds only.
const SOLE_VOTER_CONTACT_AGE_MAX: Duration = Duration::from_secs(15);
/// How long a gateway of the site may be down before its devices count as disconnected. An upgrade takes less.
const GATEWAY_DOWN_MAX: Duration = Duration::from_secs(5 * 60);

/// `group`: the group of `site`. `contact_age_max`: a gateway without contact for longer is down. Runs until dropped.
pub async fn report_outages(group: GroupRef, site: SiteId, contact_age_max: Duration) {
    let mut leadership = group.leadership();
    let mut watch = None;
    loop {
        if leadership.borrow_and_update().is_self {
            let watch = watch.get_or_insert_with(|| OutageWatch::new(Instant::now()));
            let silent = silent_gateways(group.node(), &group.members(), contact_age_max);
            let commands = watch.check(&site, &group.state().read(), &silent, Instant::now());
            for command in commands {
                if let Err(error) = group.propose(command).await {
                    tracing::debug!(%site, %error, "cannot report yet that a device is lost or restored");
                }
            }
        } else {
            watch = None;
        }
        tokio::select! {
            () = tokio::time::sleep(CHECK_INTERVAL) => {}
            changed = leadership.changed() => if changed.is_err() { return },
        }
    }
}

/// The members without contact to this leader, `own`.
fn silent_gateways(own: NodeId, members: &[Member], contact_age_max: Duration) -> BTreeSet<NodeId> {
    let is_sole_voter = members.iter().filter(|member| member.voter).count() < 2;
    let age_max = if is_sole_voter { SOLE_VOTER_CONTACT_AGE_MAX } else { contact_age_max };
    let has_contact = |member: &&Member| member.last_contact_ms.is_some_and(|age| Duration::from_millis(age) <= age_max);
    members.iter().filter(|member| member.node != own && !has_contact(member)).map(|member| member.node).collect()
}

/// What this leader has seen. A new leader starts anew, which only delays reports.
struct OutageWatch {
    began: Instant,
    /// The gateways of the site.
    gateways: BTreeMap<NodeId, GatewayWatch>,
    /// Devices with an outage.
    devices: BTreeMap<DeviceId, Observation>,
}

struct GatewayWatch {
    boot: u64,
    down_since: Option<Instant>,
    /// Since when it has neither restarted nor been expected back: its devices had this time to connect again.
    stable_since: Instant,
}

/// The connection of a device, and since when this leader has seen it unchanged.
struct Observation {
    is_connected: bool,
    changed_at: Timestamp,
    since: Instant,
}

impl OutageWatch {
    fn new(now: Instant) -> Self {
        Self { began: now, gateways: BTreeMap::new(), devices: BTreeMap::new() }
    }

    /// The commands to propose now. `silent`: gateways that are down.
    fn check(&mut self, site: &SiteId, state: &State, silent: &BTreeSet<NodeId>, now: Instant) -> Vec<Command> {
        self.gateways.retain(|id, _| state.started_gateway(id).is_some());
        for (id, node) in state.started_gateways_at(site) {
            let new = GatewayWatch { boot: node.boot, down_since: None, stable_since: now };
            let gateway = self.gateways.entry(*id).or_insert(new);
            gateway.down_since = silent.contains(id).then(|| gateway.down_since.unwrap_or(now));
            let is_expected_back = gateway.down_since.is_some_and(|since| now.duration_since(since) < GATEWAY_DOWN_MAX);
            if gateway.boot != node.boot || is_expected_back {
                (gateway.boot, gateway.stable_since) = (node.boot, now);
            }
        }
        let is_connected = |device: &DeviceState| device.attached.as_ref().is_some_and(|attached| !silent.contains(&attached.node));
        let affected = state
            .device_states()
            .map(|known| (&known.device.id, known))
            .filter(|(_, device)| device.outage.is_some() || device.attached.is_some() && !is_connected(device));
        let devices = std::mem::take(&mut self.devices);
        let (mut commands, mut lost, mut restored) = (Vec::new(), Vec::new(), Vec::new());
        for (id, device) in affected {
            let (is_connected, changed_at) = (is_connected(device), device.changed_at);
            let is_same = |known: &&Observation| (known.is_connected, known.changed_at) == (is_connected, changed_at);
            let since = devices.get(id).filter(is_same).map_or(now, |known| known.since);
            self.devices.insert(id.clone(), Observation { is_connected, changed_at, since });
            let (age, profile) = (now.duration_since(since), state.profile(&device.device.profile));
            let lost_after = Duration::from_millis(profile.map_or(0, |profile| Profile::lost_after_ms(profile)));
            let is_reported = device.outage.as_ref().is_some_and(|outage| outage.is_reported);
            let last_gateway = device.outage.as_ref().and_then(|outage| self.gateways.get(&outage.last_node));
            let stable_since = last_gateway.map_or(self.began, |gateway| gateway.stable_since);
            match &device.attached {
                Some(attached) if !is_connected && age >= GATEWAY_DOWN_MAX && commands.len() < OUTAGES_MAX => {
                    let (device, node, session) = (id.clone(), attached.node, attached.session);
                    commands.push(Command::DeviceConnection { device, node, session, online: false });
                }
                Some(_) if is_connected && is_reported && age >= RESTORED_AFTER => restored.push(id.clone()),
                None if !is_reported && age.min(now.duration_since(stable_since)) >= lost_after => lost.push(id.clone()),
                _ => {}
            }
        }
        // The others follow with the next check.
        lost.truncate(OUTAGES_MAX);
        restored.truncate(OUTAGES_MAX - lost.len());
        if !lost.is_empty() || !restored.is_empty() {
            commands.push(Command::ReportOutages { lost, restored });
        }
        commands
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_engine::{Entry, apply};
    use spalla_shared::device::{Capability, CapabilityKind};
    use spalla_shared::id::GroupId;
    use spalla_shared::resource::Device;
    use std::sync::Arc;

    const PANEL: &str = "hq/panel";

    /// The group of `hq` with gateways 1 and 2, and an alarm panel that is lost after 10 seconds.
    struct Site {
        state: State,
        watch: OutageWatch,
        began: Instant,
    }

    impl Site {
        fn new() -> Self {
            let mut state = State::new(GroupId::of_site(&"hq".into()));
            let kind = CapabilityKind::Alarm;
            let (events, commands) = Default::default();
            let panel = Capability { id: "panel".into(), kind, fail_mode: None, state: BTreeMap::new(), events, commands };
            let profile = Profile {
                name: "panel".into(),
                version: 1,
                title: "".into(),
                convention: None,
                capabilities: vec![panel],
                driver: None,
                lost_after_ms: Some(10_000),
                stores_events: None,
                modes: None,
            };
            state.profiles.insert("panel".into(), Arc::new(profile));
            let device = Device { profile: "panel".into(), ..Device::new(PANEL.into()) };
            let state_of_device = DeviceState { device, attached: None, changed_at: Timestamp(0), outage: None };
            state.devices.insert(PANEL.into(), state_of_device);
            let began = Instant::now();
            let mut site = Self { state, watch: OutageWatch::new(began), began };
            [1, 2].into_iter().for_each(|node| site.start_gateway(node, 1));
            site.connect(2, 1, true);
            site
        }

        fn apply(&mut self, command: Command) {
            let entry = Entry { index: self.state.applied + 1, at: self.state.clock.plus(1), command };
            apply(&mut self.state, &entry).reply.unwrap();
        }

        fn start_gateway(&mut self, node: u64, boot: u64) {
            self.apply(Command::NodeUp { node: NodeId(node), site: "hq".into(), boot, version: "1".into(), api: None });
        }

        fn connect(&mut self, node: u64, session: u64, online: bool) {
            self.apply(Command::DeviceConnection { device: PANEL.into(), node: NodeId(node), session, online });
        }

        /// Checks once per second until `until`, and applies the commands. Returns the actions in the audit trail, each with the second.
        fn run(&mut self, seconds: std::ops::RangeInclusive<u64>, silent: &[u64]) -> Vec<String> {
            let silent = silent.iter().copied().map(NodeId).collect();
            let mut actions = Vec::new();
            for second in seconds {
                for command in self.watch.check(&"hq".into(), &self.state, &silent, self.began + Duration::from_secs(second)) {
                    let before = self.state.outbox.newest_seq;
                    self.apply(command);
                    let new = self.state.outbox.items.iter().filter(|item| item.seq > before);
                    actions.extend(new.map(|item| format!("{second} {}", item.event.kind)));
                }
            }
            actions
        }
    }

    #[test]
    fn lost_device_and_its_return_are_reported_once() {
        let mut site = Site::new();
        assert_eq!(site.run(0..=20, &[]), [""; 0]);
        site.connect(2, 1, false);
        assert_eq!(site.run(21..=29, &[]), [""; 0]);
        site.connect(2, 2, true);
        site.connect(2, 2, false);
        assert_eq!(
            site.run(30..=60, &[]),
            ["40 spalla.audit.device.lost", "40 spalla.connection.lost"],
            "a short reconnection is no event"
        );
        site.connect(2, 3, true);
        assert_eq!(site.run(61..=90, &[]), ["66 spalla.audit.device.restored", "66 spalla.connection.restored"]);
    }

    #[test]
    fn devices_of_a_gateway_that_restarts_are_not_lost() {
        let mut site = Site::new();
        // The gateway records at its end that the device is disconnected.
        site.connect(2, 1, false);
        assert_eq!(site.run(0..=200, &[2]), [""; 0]);
        site.start_gateway(2, 2);
        assert_eq!(site.run(201..=209, &[]), [""; 0]);
        site.connect(2, 2, true);
        assert_eq!(site.run(210..=230, &[]), [""; 0]);
    }

    #[test]
    fn another_gateway_that_is_down_does_not_delay_the_report() {
        let mut site = Site::new();
        site.run(0..=20, &[1]);
        site.connect(2, 1, false);
        assert_eq!(site.run(21..=40, &[1]), ["31 spalla.audit.device.lost", "31 spalla.connection.lost"]);
    }

    #[test]
    fn devices_of_a_gateway_that_never_returns_are_lost() {
        let mut site = Site::new();
        assert_eq!(site.run(0..=400, &[2]), ["311 spalla.audit.device.lost", "311 spalla.connection.lost"]);
    }
}
