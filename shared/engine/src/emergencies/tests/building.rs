//! The group of the building `hq` with ready flows and profiles, its gateway, and doors that carry out their commands.

use crate::command::{Accepted, Command, FlowSelector, HoldCommand, SiteCommand, WorkItemAction};
use crate::doors::control::PRESENTED_EVENT;
use crate::doors::device_command_conflict::CommandIntent;
use crate::doors::modes::controller_holds::{self, Precaution};
use crate::doors::modes::observation::{self, MeshHolds, Readings};
use crate::doors::modes::summary::{self, ModeSummary};
use crate::doors::modes::wanted::is_passage;
use crate::doors::modes::{DoorMode, Doubt};
use crate::fixture::{add_credentials_for_door_1, event};
use crate::record::RecordBody;
use crate::state::State;
use crate::state::effect::{Effect, EffectClass, Outcome, Request};
use crate::state::index::Index;
use crate::state::work_item::WorkItemKind;
use crate::tests::harness::{Harness, json};
use spalla_shared::device::{AckSpec, ModePlan, Profile};
use spalla_shared::event::Event;
use spalla_shared::id::{Actor, DeviceId, GroupId, InstanceId, NodeId};
use spalla_shared::problem::Problem;
use spalla_shared::resource::{self, Resource};
use spalla_shared::semantics::VERSION;
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

pub const DOOR: &str = "hq/door-1";
pub const NODE: NodeId = NodeId(1);
const SURROUNDINGS: &str = "
{ kind: device, id: hq/reader, profile: qr-reader, opens: hq/door-1 }
---
{ kind: device, id: hq/exit-reader, profile: qr-reader, opens: hq/door-1, direction: out }
---
{ kind: device, id: hq/panel, profile: fire-panel }
---
{ kind: person, id: anna, roles: [ guard ] }
---
{ kind: person, id: ben, roles: [ guard ] }";

pub fn repository(path: &str) -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../..").join(path)
}

pub fn file(path: &str) -> String {
    std::fs::read_to_string(repository(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
}

/// The names of all ready profiles of doors. They are read from the folder, so that a new one is tested without being listed.
pub fn door_profiles() -> Vec<String> {
    let files = std::fs::read_dir(repository("config/profiles")).unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap());
    let resources = files.flat_map(|name| resource::read(&file(&format!("config/profiles/{name}"))).unwrap());
    let doors = resources.filter_map(|resource| match resource {
        Resource::Profile(profile) if profile.is_door() || is_passage(&profile) => Some(profile.name.to_string()),
        _ => None,
    });
    let doors: Vec<String> = doors.collect();
    assert!(doors.len() >= 21, "{doors:?}");
    doors
}

#[derive(Default)]
pub struct Hardware {
    /// Doors that a command holds open.
    pub held_open: BTreeSet<DeviceId>,
    /// Doors that do not answer.
    pub silent: BTreeSet<DeviceId>,
    /// Commands that doors acknowledge without carrying them out.
    pub ignored: BTreeSet<&'static str>,
    pub readings: BTreeMap<(DeviceId, Arc<str>), Value>,
    /// What doors have received: the name and class of each command.
    pub commands: Vec<(Arc<str>, EffectClass)>,
    /// `Some`: the door has a controller that keeps this mode, and the gateway takes its precautions.
    pub controller: Option<DoorMode>,
    received: BTreeSet<Arc<str>>,
}

impl Readings for Hardware {
    fn last_value(&self, device: &DeviceId, property: &str) -> Option<(Value, bool)> {
        self.readings.get(&(device.clone(), property.into())).map(|value| (value.clone(), true))
    }

    fn is_unavailable(&self, _: &DeviceId) -> bool {
        false
    }
}

pub struct Building {
    pub group: Harness,
    pub hardware: Hardware,
    /// The gateway's replica of the mesh group.
    pub mesh: State,
    pub is_cut_off: bool,
}

impl Building {
    /// `hq/door-1` has this ready profile, and is connected.
    pub fn new(profile: &str) -> Self {
        let flows = ["lockdown", "end-lockdown", "fire-release", "open-door", "open-for-responders"];
        Self::with_flows(profile, &flows.map(|name| format!("config/site-flows/{name}.yaml")))
    }

    pub fn with_flows(profile: &str, flows: &[String]) -> Self {
        let mut group = Harness::of(State::new(GroupId::of_site(&"hq".into())), &[]);
        group.check_replica = false;
        let mut building = Self { group, hardware: Hardware::default(), mesh: State::new(GroupId::mesh()), is_cut_off: false };
        building.mesh.semantics = VERSION;
        [profile, "qr-reader", "fire-panel"].iter().for_each(|name| building.declare(&file(&format!("config/profiles/{name}.yaml"))));
        building.declare(&format!("{{ kind: device, id: {DOOR}, profile: {profile} }}\n---{SURROUNDINGS}"));
        flows.iter().for_each(|path| building.declare(&file(path)));
        let until = building.group.at.plus(86_400_000);
        add_credentials_for_door_1(&mut building.group.state, until);
        building.group.state.index = Index::build(&building.group.state);
        building.apply(Command::Site(SiteCommand::RenewOfflineLease { lease_ms: 86_400_000 }));
        building.restart_gateway();
        building.connect(DOOR);
        building
    }

    pub fn declare(&mut self, text: &str) {
        self.mirror(resource::read(text).unwrap_or_else(|found| panic!("{found:#?}")));
    }

    pub fn mirror(&mut self, resources: Vec<Resource>) {
        let (deleted, erasures) = (Vec::new(), Vec::new());
        self.apply(Command::Site(SiteCommand::Mirror { resources, semantics: VERSION, flows: None, upto: None, deleted, erasures }));
    }

    /// Applies a command, and lets doors and gateway respond.
    pub fn apply(&mut self, command: Command) -> Accepted {
        let accepted = self.group.apply(command).reply.unwrap();
        self.respond();
        accepted
    }

    pub fn respond(&mut self) {
        for _ in 0..100 {
            self.group.continue_all();
            let reports = observation::reports(&self.group.state, NODE, &MeshHolds::of(&self.mesh, self.is_cut_off), &self.hardware);
            let effects = self.group.state.effects.values().filter(|effect| self.hardware.received.insert(effect.key.clone()));
            let effects: Vec<Effect> = effects.cloned().collect();
            if effects.is_empty() && reports.is_empty() {
                return;
            }
            if !reports.is_empty() {
                self.group.apply(Command::DoorReports { node: NODE, reports }).reply.unwrap();
            }
            effects.iter().for_each(|effect| self.carry_out(effect));
        }
        panic!("doors and gateway do not come to rest");
    }

    fn carry_out(&mut self, effect: &Effect) {
        let Request::DeviceCommand { device, command, .. } = &effect.request else { return };
        let intent = CommandIntent::new(effect, &self.group.state).unwrap();
        let evacuation = (!self.is_cut_off && intent.ends_evacuation_of(&self.mesh)).then(|| "evacuated".to_owned());
        if let Some(reason) = evacuation.or_else(|| intent.conflict_with(&self.mesh, effect.issued_at)) {
            self.group.answer(effect.id, Outcome::Failed { problem: Problem::spalla("refused", 409, reason) });
            return;
        }
        if self.group.apply(Command::EffectAttempt { effect: effect.id, node: NODE }).reply != Ok(Accepted::AttemptGranted) {
            return;
        }
        if self.hardware.controller.is_some() {
            return self.command_controller(effect, command);
        }
        self.hardware.commands.push((command.clone(), effect.class));
        if self.hardware.silent.contains(device) {
            return;
        }
        let spec = self.group.state.command_spec(device, command).unwrap().clone();
        // As on a relay, a momentary opening ends a hold.
        if !self.hardware.ignored.contains(&**command) {
            self.set_held_open(device, spec.end_of_hold().is_some());
        }
        let status = match spec.ack {
            _ if spec.confirm.is_some() => "done",
            AckSpec::Done => "done",
            AckSpec::Accepted => "accepted",
            AckSpec::None => "delivered",
        };
        self.group.answer_ok(effect.id, &format!(r#"{{"status":"{status}"}}"#));
    }

    fn command_controller(&mut self, effect: &Effect, command: &Arc<str>) {
        let precaution = controller_holds::precaution(&self.group.state, effect, None, &self.hardware);
        if precaution != Some(Precaution::Withheld) {
            let profile = self.profile_of(&DOOR.into());
            let is_set = |mode: &DoorMode| profile.in_mode(*mode).command.is_some_and(|known| known.name == *command);
            self.set_controller([DoorMode::Normal, DoorMode::LockedDown, DoorMode::Released].into_iter().find(is_set).unwrap());
            self.hardware.commands.push((command.clone(), effect.class));
        }
        let done = Outcome::Done { output: json(r#"{"status":"done"}"#) };
        self.group.answer(effect.id, precaution.map_or(done.clone(), |precaution| precaution.note_in(done)));
    }

    /// Sets the mode of `hq/door-1` at its controller, which reports what its profile declares.
    pub fn set_controller(&mut self, mode: DoorMode) {
        let profile = self.profile_of(&DOOR.into());
        let (shown, lock) = match mode {
            DoorMode::Released | DoorMode::Unlocked => ("held-open", "unlocked"),
            DoorMode::LockedDown => ("held-shut", "locked"),
            DoorMode::Normal => ("normal", "locked"),
        };
        for (property, value) in [("mode", shown), ("lock", lock)].into_iter().filter(|(property, _)| profile.has_property(property)) {
            self.hardware.readings.insert((DOOR.into(), property.into()), Value::from(value));
        }
        self.hardware.controller = Some(mode);
    }

    pub fn set_held_open(&mut self, door: &DeviceId, is_held: bool) {
        let profile = self.profile_of(door);
        self.hardware.readings.retain(|(device, property), _| device != door || **property == *"open");
        let modes = if is_held { [DoorMode::Released, DoorMode::Unlocked] } else { [DoorMode::Normal, DoorMode::LockedDown] };
        for shown_by in modes.into_iter().filter_map(|mode| profile.in_mode(mode).reading) {
            self.hardware.readings.insert((door.clone(), shown_by.property), shown_by.is);
        }
        if is_held {
            self.hardware.held_open.insert(door.clone());
        } else {
            self.hardware.held_open.remove(door);
        }
    }

    pub fn profile_of(&self, door: &DeviceId) -> Arc<Profile> {
        self.group.state.profiles[&self.group.state.devices[door].device.profile].clone()
    }

    /// What `hq/door-1` does in a mode.
    pub fn plan(&self, mode: DoorMode) -> ModePlan {
        self.group.state.devices[&DeviceId::new(DOOR)].device.in_mode(&self.profile_of(&DOOR.into()), mode)
    }

    /// A guard holds `hq/door-1` open. False if that is refused.
    pub fn hold_for_s(&mut self, seconds: u64) -> bool {
        let until = self.group.at.plus(seconds * 1_000);
        let command = HoldCommand::Start { door: DOOR.into(), until, reason: "A delivery".into(), by: Actor::user("anna") };
        let is_held = self.group.apply(Command::Hold(command)).reply.is_ok();
        self.respond();
        is_held
    }

    pub fn wait_s(&mut self, seconds: u64) {
        let end = self.group.at.plus(seconds * 1_000);
        while self.group.at < end {
            let next = self.group.state.next_due().map_or(end, |due| due.clamp(self.group.at, end));
            self.group.at = next;
            self.apply(Command::TimersDue);
        }
    }

    pub fn connect(&mut self, door: &str) {
        let session = self.group.state.applied;
        self.apply(Command::DeviceConnection { device: door.into(), node: NODE, session, online: true });
    }

    /// The door loses its power, and with it its mode.
    pub fn disconnect(&mut self, door: &str) {
        self.set_held_open(&door.into(), false);
        let session = self.group.state.applied;
        self.apply(Command::DeviceConnection { device: door.into(), node: NODE, session, online: false });
    }

    /// The gateway restores its state from a snapshot.
    pub fn restart_gateway(&mut self) {
        self.group.state = State::from_bytes(&self.group.state.to_bytes()).unwrap();
        self.group.state.rebuild_plans(VERSION).unwrap();
        let boot = self.group.state.applied;
        self.apply(Command::NodeUp { node: NODE, site: "hq".into(), boot, version: "1".into(), api: None });
    }

    /// Starts the flow `NAMESPACE/NAME`.
    pub fn start(&mut self, flow: &str, input: &str) -> InstanceId {
        let (namespace, name) = flow.split_once('/').unwrap();
        let flow = FlowSelector { namespace: namespace.into(), name: name.into(), version: None };
        let command = Command::StartInstance {
            flow,
            input: json(input),
            key: "".into(),
            by: Actor::user("gus"),
            on_behalf_of: None,
            reach: Default::default(),
        };
        match self.apply(command) {
            Accepted::Started { instance } => instance,
            other => panic!("{other:?}"),
        }
    }

    pub fn lock_down(&mut self) -> InstanceId {
        self.start("spalla/lockdown", r#"{"site":"hq","reason":"A threat"}"#)
    }

    pub fn end_lockdown(&mut self) {
        self.start("spalla/end-lockdown", r#"{"site":"hq","reason":"Over"}"#);
    }

    pub fn event_of(&self, device: &str, kind: &str, data: &str) -> Event {
        let id = self.group.state.applied.to_string().into();
        Event {
            id,
            subject: Some(format!("hq/{device}").into()),
            ..event(kind, &format!("/sites/hq/devices/{device}"), self.group.at, data)
        }
    }

    pub fn confirm_fire(&mut self) {
        self.apply(Command::Event { event: self.event_of("panel", "spalla.device.fire-confirmed", "{}"), historical: false });
    }

    /// Both guards vote on the oldest open approval.
    pub fn vote(&mut self, choice: &str) {
        let approvals = self.group.state.work_items.values().filter(|item| matches!(item.kind, WorkItemKind::Approval { .. }));
        let id = approvals.min_by_key(|item| item.created_at).expect("an approval").id.clone();
        for guard in ["anna", "ben"] {
            let action = WorkItemAction::Choose { choice: choice.into(), comment: None };
            self.apply(Command::WorkItem { id: id.clone(), action, by: Actor::user(guard), key: format!("{id}{guard}").into() });
        }
    }

    /// `granted`, or the reason for the denial.
    pub fn present(&mut self, reader: &str, credential: &str) -> String {
        let event = self.event_of(reader, PRESENTED_EVENT, &format!(r#"{{"credentialId":"{credential}","verified":true}}"#));
        let before = self.group.records.len();
        self.apply(Command::Site(SiteCommand::OfflineEvent { event, historical: false, access: None }));
        let decision = self.group.records[before..].iter().find_map(|record| match record {
            RecordBody::Audit(record) if &*record.action == "access.granted" => Some("granted"),
            RecordBody::Audit(record) if &*record.action == "access.denied" => record.data.get("reason")?.as_str(),
            _ => None,
        });
        decision.expect("a decision").to_owned()
    }

    pub fn summary(&self) -> ModeSummary {
        summary::summary(&self.group.state, &"hq".into())
    }

    pub fn door(&self, id: &str) -> (DoorMode, Option<Doubt>) {
        let door = summary::doors(&self.group.state, &"hq".into()).find(|door| door.id.as_str() == id).expect("a door");
        (door.mode, door.doubt)
    }

    /// The names of the commands that doors have received since the last call.
    pub fn take_commands(&mut self) -> Vec<String> {
        self.hardware.commands.drain(..).map(|(name, _)| name.to_string()).collect()
    }

    pub fn task_titles(&self) -> Vec<&str> {
        let kinds = self.group.state.work_items.values().map(|item| &item.kind);
        kinds.filter_map(|kind| if let WorkItemKind::Task { title, .. } = kind { Some(&**title) } else { None }).collect()
    }

    pub fn notes(&self) -> Vec<&str> {
        let notes = self.group.records.iter().filter_map(|record| match record {
            RecordBody::Audit(record) if &*record.action == "note" => record.data.get("text")?.as_str(),
            _ => None,
        });
        notes.collect()
    }
}
