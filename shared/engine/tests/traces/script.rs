//! Runs a script: turns its commands into log entries, applies them, and prints the results on lines that start with `> `.
//!
//! | command | effect |
//! |---|---|
//! | `config` | deploys `config/` of release 0.1.0, with all devices connected. `config 1` deploys the configuration of the baseline under its semantics |
//! | `flow NAME VERSION` | deploys the flow on the following lines, which start with `\| ` |
//! | `start NAME JSON` | starts a flow with this input |
//! | `event TYPE SOURCE JSON` | sends an event |
//! | `advance ISO-8601` | advances the time and fires the timers that are due |
//! | `continue` | resumes tokens that yielded |
//! | `attempt`, `answer [JSON]`, `fail STATUS TYPE`, `unknown` | attempts or completes the oldest open effect |
//! | `complete-all` | completes all effects with typical results |
//! | `choose TO PERSON CHOICE`, `complete TO PERSON JSON`, `act TO PERSON JSON` | acts on the work item assigned to `TO` |
//! | `suspend`, `resume`, `retry`, `skip JSON`, `set-context JSON`, `cancel` | operator action on the oldest instance |
//! | `delete KIND NAME` | deletes a resource, without looking for flows that name it |
//! | `erase PERSON NAME` | erases a person |
//! | `node-up NODE SITE`, `report-semantics NODE VERSION`, `enable VERSION` | startup of a gateway, and semantics versions |
//! | `building` | starts the mesh group and the group of the site `hq` under semantics 2, with the resources of `golden/building.yaml` |
//! | `declare` | deploys the resources on the following lines |
//! | `propose PERSON`, `override PERSON`, `decide PERSON CHOICE` | changes the resources on the following lines under four-eyes control; votes |
//! | `group GROUP` | sends the following commands to this group |
//! | `mirror`, `relay` | copies resources from the mesh group to the site group; carries the queued items in both directions |
//! | `adopt VISIT` | gives the site group a visit of the mesh group before it is relayed |
//! | `offline TYPE SOURCE JSON` | sends an event to the site group, with what the mesh group knows about its credential |
//! | `apply JSON` | applies any command |
//!
//! A command can contain `<now>`, `<declared>` (index of the newest declaration), `<credential HOLDER>` and `<visit NAME>`.

use spalla_engine::command::{ChangeCommand, Checked, FlowSelector, OperatorAction, VisitCommand, WorkItemAction};
use spalla_engine::mesh::site_group::access_snapshot;
use spalla_engine::record::RecordBody;
use spalla_engine::state::effect::Executor;
use spalla_engine::state::pending_change::{Change, RequiredApproval};
use spalla_engine::state::relay::DELIVERY_LEN_MAX;
use spalla_engine::{ApplyOutput, Command, Effect, EffectClass, Entry, Outcome, RelayCommand, Request, SiteCommand, State, apply};
use spalla_shared::erasure::Erasure;
use spalla_shared::event::Event;
use spalla_shared::flow::plan::Scope;
use spalla_shared::id::{Actor, DeviceId, EffectId, GroupId, InstanceId, NodeId, SiteId};
use spalla_shared::problem::Problem;
use spalla_shared::resource::{FlowDocument, Resource, ResourceKey, ResourceKind, read};
use spalla_shared::semantics::BASELINE;
use spalla_shared::time::{Timestamp, parse_duration_ms};
use spalla_shared::value::Value;
use spalla_shared::{envelope, flow};
use std::collections::BTreeMap;
use std::fmt::Write;
use std::path::{Path, PathBuf};

/// 2026-11-23T09:00:00Z.
const START: i64 = 1_795_424_400_000;
/// The semantics version that the flows of release 0.1.0 need.
const CONFIG_SEMANTICS: u32 = 2;
/// The semantics version that `building` enables.
const BUILDING_SEMANTICS: u32 = 2;
const SITE_GROUP: &str = "site:hq";
/// The replica is restored from a snapshot after this many entries.
const RESTORE_EVERY: u64 = 16;

/// Applies the same log to two replicas, one of which is regularly restored from a snapshot.
pub struct Trace {
    /// The script with its results.
    pub text: String,
    /// The entries of all groups, in the order in which they were applied.
    pub log: Vec<(GroupId, Entry)>,
    state: State,
    replica: State,
    /// The newest outbox item that was printed.
    printed_seq: u64,
    /// The three fields above, for the groups that do not receive the commands now.
    other_groups: BTreeMap<GroupId, (State, State, u64)>,
    at: Timestamp,
}

impl Trace {
    pub fn of(script: &str) -> Self {
        let (state, replica) = (State::new(GroupId::mesh()), State::new(GroupId::mesh()));
        let mut trace = Self {
            text: String::new(),
            log: Vec::new(),
            state,
            replica,
            printed_seq: 0,
            other_groups: BTreeMap::new(),
            at: Timestamp(START),
        };
        let mut lines = script.lines().filter(|line| !line.starts_with('>')).peekable();
        while let Some(line) = lines.next() {
            let mut block = String::new();
            writeln!(trace.text, "{line}").unwrap();
            while let Some(part) = lines.peek().and_then(|line| line.strip_prefix("| ")) {
                writeln!(trace.text, "| {part}").unwrap();
                writeln!(block, "{part}").unwrap();
                lines.next();
            }
            if !line.trim().is_empty() && !line.starts_with('#') {
                trace.command(&trace.fill(line), &block);
            }
        }
        let digest = trace.state.digest();
        assert_eq!(digest, trace.replica.digest(), "a restored replica reached another state");
        writeln!(trace.text, "> digest {digest}").unwrap();
        for (group, (state, replica, _)) in &trace.other_groups {
            assert_eq!(state.digest(), replica.digest(), "a restored replica of {group} reached another state");
            writeln!(trace.text, "> digest of {group} {}", state.digest()).unwrap();
        }
        trace
    }

    /// Replaces the placeholders in a command.
    fn fill(&self, line: &str) -> String {
        let mut line = line.replace("<now>", &self.at.millis().to_string()).replace("<declared>", &self.state.declared_index.to_string());
        for credential in self.mesh().credentials.values() {
            line = line.replace(&format!("<credential {}>", credential.holder), credential.id.as_str());
        }
        for (instance, visit) in self.mesh().visits.iter() {
            line = line.replace(&format!("<visit {}>", visit.visitor.name), instance.as_str());
        }
        line
    }

    fn command(&mut self, line: &str, block: &str) {
        let mut words = line.splitn(4, ' ');
        let mut word = || words.next().unwrap_or_default();
        let (name, first, second, third) = (word(), word(), word(), word());
        let rest = line.get(name.len()..).unwrap_or_default().trim();
        let json = |text: &str| Value::from_json(text).unwrap_or_else(|error| panic!("{line}: {error}"));
        let by = Actor::from("user:golden");
        match name {
            "config" if first == "1" => self.config("tests/golden/1/config", BASELINE),
            "config" => self.config("../../tests/baseline/2/config", CONFIG_SEMANTICS),
            "flow" => {
                let head = format!("document: {{ dsl: '1.0.3', namespace: golden, name: {first}, version: '{second}' }}\n");
                let checked = flow::check(&format!("{head}{block}")).unwrap_or_else(|found| panic!("{line}: {found:#?}"));
                self.apply(
                    spalla_engine::declare::validation::deploy(&self.state, vec![Resource::Flow(FlowDocument::new(checked.document))], by)
                        .unwrap(),
                );
            }
            "start" => {
                let input = json(rest.strip_prefix(first).unwrap_or_default().trim());
                let namespace = if self.state.flows.keys().any(|key| &*key.namespace == "golden") { "golden" } else { "spalla" };
                let flow = FlowSelector { namespace: namespace.into(), name: first.into(), version: None };
                self.apply(Command::StartInstance { flow, input, key: "".into(), by, on_behalf_of: None, reach: Default::default() });
            }
            "event" => self.apply(Command::Event { event: self.event(first, second, third), historical: false }),
            "offline" => {
                let event = self.event(first, second, third);
                let access = Some(Box::new(access_snapshot(self.mesh(), &event, None, false)));
                self.apply(Command::Site(SiteCommand::OfflineEvent { event, historical: false, access }));
            }
            "advance" => {
                self.at = self.at.plus(parse_duration_ms(first).unwrap_or_else(|| panic!("{line}: no duration")));
                self.apply(Command::TimersDue);
            }
            "continue" => self.apply(Command::ResumeYielded),
            "attempt" => self.attempt(self.oldest_effect()),
            "answer" => {
                let output = if first.is_empty() { None } else { Some(json(rest)) };
                self.answer(self.oldest_effect(), output.map(|output| Outcome::Done { output }));
            }
            "fail" => {
                let problem = Problem::standard(second, first.parse().unwrap(), "reported by the service");
                self.answer(self.oldest_effect(), Some(Outcome::Failed { problem }));
            }
            "unknown" => self.answer(self.oldest_effect(), Some(Outcome::Unknown { detail: "the power failed".into() })),
            "complete-all" => self.complete_all(),
            "choose" => self.work_item(first, second, WorkItemAction::Choose { choice: third.into(), comment: None }),
            "complete" => self.work_item(first, second, WorkItemAction::Complete { answers: json(third), comment: None }),
            "act" => self.work_item(first, second, serde_json::from_str(third).unwrap_or_else(|error| panic!("{line}: {error}"))),
            "suspend" => self.operate(OperatorAction::Suspend),
            "resume" => self.operate(OperatorAction::Resume),
            "retry" => self.operate(OperatorAction::Retry),
            "cancel" => self.operate(OperatorAction::Cancel { reason: "golden".into() }),
            "skip" => self.operate(OperatorAction::Skip { output: json(rest) }),
            "set-context" => self.operate(OperatorAction::SetContext { context: json(rest) }),
            "delete" => {
                let resource = ResourceKey::new(ResourceKind::parse(first).unwrap(), second);
                let checked = Checked { semantics: CONFIG_SEMANTICS, declared_index: self.state.declared_index };
                self.apply(Command::Delete { resource, checked, by });
            }
            "erase" => {
                let known = self.state.erasures.values().find(|known| known.is_person(first)).map(|known| known.pseudonym.to_string());
                let pseudonym = known.unwrap_or_else(|| format!("erased-{}", self.state.erasures.len() + 1));
                let erasure = Erasure::new(pseudonym, "salt", self.at, first, [rest.strip_prefix(first).unwrap_or_default()]);
                self.apply(Command::Erase { erasure, by });
            }
            "node-up" => self.node_up(first.parse().unwrap(), second),
            "report-semantics" => {
                self.apply(Command::ReportSemantics { node: NodeId(first.parse().unwrap()), semantics: second.parse().unwrap() });
            }
            "enable" => self.apply(Command::EnableSemantics { version: first.parse().unwrap() }),
            "building" => self.building(),
            "declare" => self.apply(spalla_engine::declare::validation::deploy(&self.state, read(block).unwrap(), by).unwrap()),
            "propose" | "override" => {
                let change = Change::Resources(read(block).unwrap());
                // As a gateway of release 0.1.0 proposes it, which also asks for what only ends access.
                let approvals = vec![RequiredApproval { policy: "four-eyes".into(), to: "role:operator".into(), people: 1 }];
                let (checked, by, reason) = (self.checked(), Actor::user(first), "golden".into());
                self.apply(Command::Change(match name {
                    "propose" => ChangeCommand::Propose { change, checked, by, reason, approvals },
                    _ => ChangeCommand::Override { change, checked, by, reason, approvals },
                }));
            }
            "decide" => {
                let item = self.state.work_items.values().find(|item| self.state.change_of(&item.id).is_some()).expect("a waiting change");
                let action = WorkItemAction::DecideChange { choice: second.into(), comment: None, checked: self.checked() };
                let key = self.state.applied.to_string().into();
                self.apply(Command::WorkItem { id: item.id.clone(), action, by: Actor::user(first), key });
            }
            "group" => self.select(&GroupId::new(first)),
            "mirror" => self.apply(self.mirror()),
            "adopt" => {
                let id = InstanceId::from(first);
                let visit = self.mesh().visits.get(&id).expect("a visit").clone();
                self.apply(Command::Visit(Box::new(VisitCommand::Adopt { id, visit })));
            }
            "relay" => {
                self.relay(&GroupId::new(SITE_GROUP), &GroupId::mesh());
                self.relay(&GroupId::mesh(), &GroupId::new(SITE_GROUP));
            }
            "apply" => self.apply(serde_json::from_str(rest).unwrap_or_else(|error| panic!("{line}: {error}"))),
            other => panic!("there is no command `{other}`"),
        }
    }

    fn event(&self, kind: &str, source: &str, data: &str) -> Event {
        let credential = self.state.credentials.keys().next().map(ToString::to_string).unwrap_or_default();
        let at_site = if self.state.group.site().is_some() { "s" } else { "" };
        Event {
            id: format!("e{at_site}{}", self.state.applied).into(),
            source: source.into(),
            kind: kind.into(),
            subject: None,
            time: self.at,
            data: Value::from_json(&data.replace("CREDENTIAL", &credential)).unwrap_or_else(|error| panic!("{data}: {error}")),
            extensions: Default::default(),
        }
    }

    fn checked(&self) -> Checked {
        Checked { semantics: self.state.semantics, declared_index: self.state.declared_index }
    }

    fn mesh(&self) -> &State {
        self.other_groups.get(&GroupId::mesh()).map_or(&self.state, |(state, ..)| state)
    }

    fn select(&mut self, group: &GroupId) {
        if *group == self.state.group {
            return;
        }
        let mut other = self.other_groups.remove(group).unwrap_or_else(|| (State::new(group.clone()), State::new(group.clone()), 0));
        std::mem::swap(&mut self.state, &mut other.0);
        std::mem::swap(&mut self.replica, &mut other.1);
        std::mem::swap(&mut self.printed_seq, &mut other.2);
        self.other_groups.insert(other.0.group.clone(), other);
    }

    /// The command that gives the selected site group the resources of the mesh group.
    fn mirror(&self) -> Command {
        let mesh = self.mesh();
        let flows = || mesh.flows.iter().filter(|(key, _)| mesh.plans[*key].scope == Scope::Site);
        let mut resources: Vec<Resource> = mesh.profiles.values().map(|profile| Resource::Profile((**profile).clone())).collect();
        resources.extend(mesh.devices.values().map(|declared| Resource::Device(declared.device.clone())));
        resources.extend(mesh.areas.values().cloned().map(Resource::Area));
        resources.extend(mesh.people.values().cloned().map(Resource::Person));
        resources.extend(mesh.policies.values().map(|policy| Resource::Policy((**policy).clone())));
        resources.extend(mesh.sites.values().map(|site| Resource::Site((**site).clone())));
        resources.extend(flows().map(|(_, flow)| Resource::Flow(FlowDocument::new(flow.document.clone()))));
        let deleted = self.state.people.keys().filter(|id| !mesh.people.contains_key(*id));
        Command::Site(SiteCommand::Mirror {
            resources,
            semantics: mesh.semantics,
            flows: Some(flows().map(|(key, flow)| (key.clone(), flow.enabled)).collect()),
            upto: Some(mesh.declared_index),
            deleted: deleted.map(|id| ResourceKey::new(ResourceKind::Person, id.clone())).collect(),
            erasures: mesh.erasures.values().cloned().collect(),
        })
    }

    fn relay(&mut self, from: &GroupId, to: &GroupId) {
        let selected = self.state.group.clone();
        self.select(from);
        let queued: Vec<_> = self.state.relay.outboxes.get(to).into_iter().flat_map(|outbox| outbox.items.clone()).collect();
        for items in queued.chunks(DELIVERY_LEN_MAX) {
            let upto_seq = items[items.len() - 1].seq;
            self.select(to);
            self.apply(Command::Relay(RelayCommand::Deliver { from: from.clone(), items: items.to_vec(), upto_seq }));
            self.select(from);
            self.apply(Command::Relay(RelayCommand::Acknowledge { by: to.clone(), upto_seq }));
        }
        self.select(&selected);
    }

    fn apply(&mut self, command: Command) {
        let applied = self.apply_silently(command);
        self.print(&applied);
    }

    fn apply_silently(&mut self, command: Command) -> ApplyOutput {
        let entry = Entry { index: self.state.applied + 1, at: self.at, command };
        if entry.index.is_multiple_of(RESTORE_EVERY) {
            self.replica = envelope::decode(&envelope::encode(&self.replica)).unwrap();
            self.replica.rebuild_plans(spalla_shared::semantics::VERSION).unwrap();
        }
        let applied = apply(&mut self.state, &entry);
        let other = apply(&mut self.replica, &entry);
        assert_eq!((&applied.reply, &applied.effects, &applied.records), (&other.reply, &other.effects, &other.records));
        self.log.push((self.state.group.clone(), entry));
        applied
    }

    fn print(&mut self, applied: &ApplyOutput) {
        let text = &mut self.text;
        let reply = match &applied.reply {
            Ok(accepted) => serde_json::to_string(accepted).unwrap(),
            Err(rejection) => format!("refused {}: {}", rejection.code, rejection.message),
        };
        writeln!(text, "> {} {reply}", self.state.applied).unwrap();
        for record in &applied.records {
            let line = match &record.body {
                RecordBody::Audit(link) => format!("audit {} {} {} {}", link.actor, link.action, link.subject, link.data),
                RecordBody::InstanceStarted { instance, flow, business_key, input, .. } => {
                    format!("started {instance} {flow} {} {input}", business_key.as_deref().unwrap_or("-"))
                }
                RecordBody::InstanceEnded { instance, status, output, problem, .. } => {
                    format!("ended {instance} {status:?} {output} {}", problem.clone().unwrap_or_default())
                }
                RecordBody::Task(task) => format!("task {} {} {}", task.event, task.reference, task.data),
                RecordBody::VisitsEnded { lines, .. } => format!("{} visits leave the state", lines.len()),
                RecordBody::EntryClosed { id, .. } => format!("entry {id} leaves the state"),
            };
            writeln!(text, ">   {line}").unwrap();
        }
        for effect in &applied.effects {
            let timeout_ms = effect.deadline.since(self.at);
            let request = serde_json::to_string(&effect.request).unwrap();
            writeln!(text, ">   effect {} {:?} within {timeout_ms} ms {request}", effect.key, effect.class).unwrap();
        }
        let printed_seq = self.printed_seq;
        for item in self.state.outbox.items.iter().filter(|item| item.seq > printed_seq && &*item.event.kind != "spalla.audit") {
            if !matches!(item.class, spalla_shared::cloud_messages::OutboxClass::Audit) {
                writeln!(text, ">   cloud {} {:?} {} {}", item.seq, item.class, item.event.kind, item.event.data).unwrap();
            }
        }
        self.printed_seq = self.state.outbox.newest_seq;
    }

    /// Deploys a configuration and connects its devices. The results are not printed, but the digest covers them.
    fn config(&mut self, folder: &str, semantics: u32) {
        let config = Path::new(env!("CARGO_MANIFEST_DIR")).join(folder);
        let mut files: Vec<PathBuf> =
            ["pools.yaml", "people.yaml", "areas.yaml", "three-buildings/devices.yaml"].map(|name| config.join(name)).into();
        for folder in ["flows", "profiles"] {
            files.extend(std::fs::read_dir(config.join(folder)).unwrap().map(|entry| entry.unwrap().path()));
        }
        files.sort();
        let mut resources: Vec<Resource> = files.iter().flat_map(|file| read(&std::fs::read_to_string(file).unwrap()).unwrap()).collect();
        resources.sort_by_key(|resource| matches!(resource, Resource::Flow(_) | Resource::Area(_)));
        let device = |resource: &Resource| if let Resource::Device(device) = resource { Some(device.id.clone()) } else { None };
        let devices: Vec<DeviceId> = resources.iter().filter_map(device).collect();
        for (node, site) in [(1, "hq"), (2, "plant"), (3, "depot")] {
            let up = Command::NodeUp { node: NodeId(node), site: SiteId::new(site), boot: 1, version: "1".into(), api: None };
            self.apply_silently(up).reply.unwrap();
            if semantics > BASELINE {
                self.apply_silently(Command::ReportSemantics { node: NodeId(node), semantics }).reply.unwrap();
            }
        }
        if semantics > BASELINE {
            self.apply_silently(Command::EnableSemantics { version: semantics }).reply.unwrap();
        }
        self.apply_silently(spalla_engine::declare::validation::deploy(&self.state, resources, Actor::system()).unwrap()).reply.unwrap();
        for device in devices {
            let node = NodeId(match device.site().as_str() {
                "hq" => 1,
                "plant" => 2,
                _ => 3,
            });
            self.apply_silently(Command::DeviceConnection { device, node, session: 1, online: true }).reply.unwrap();
        }
        self.printed_seq = self.state.outbox.newest_seq;
    }

    /// As [`Self::config`], for one site with its group.
    fn building(&mut self) {
        let resources = read(include_str!("../golden/building.yaml")).unwrap();
        let node = NodeId(1);
        for group in [GroupId::mesh(), GroupId::new(SITE_GROUP)] {
            self.select(&group);
            self.apply_silently(Command::NodeUp { node, site: SiteId::new("hq"), boot: 1, version: "1".into(), api: None }).reply.unwrap();
            self.apply_silently(Command::ReportSemantics { node, semantics: BUILDING_SEMANTICS }).reply.unwrap();
            self.apply_silently(Command::EnableSemantics { version: BUILDING_SEMANTICS }).reply.unwrap();
            let declare = match group.site() {
                None => spalla_engine::declare::validation::deploy(&self.state, resources.clone(), Actor::system()).unwrap(),
                Some(_) => self.mirror(),
            };
            self.apply_silently(declare).reply.unwrap();
            for device in self.state.devices.keys().cloned().collect::<Vec<_>>() {
                self.apply_silently(Command::DeviceConnection { device, node, session: 1, online: true }).reply.unwrap();
            }
            self.printed_seq = self.state.outbox.newest_seq;
        }
        self.select(&GroupId::mesh());
    }

    fn node_up(&mut self, node: u64, site: &str) {
        self.apply(Command::NodeUp { node: NodeId(node), site: SiteId::new(site), boot: 1, version: "1".into(), api: None });
    }

    fn oldest_effect(&self) -> EffectId {
        *self.state.effects.keys().next().expect("an open effect")
    }

    fn place(&self, effect: &Effect) -> NodeId {
        match effect.executor(&self.state) {
            Executor::Node(node) => node,
            Executor::Leader | Executor::Unavailable => NodeId(1),
        }
    }

    fn attempt(&mut self, effect: EffectId) {
        let node = self.place(&self.state.effects[&effect]);
        self.apply(Command::EffectAttempt { effect, node });
    }

    fn answer(&mut self, effect: EffectId, outcome: Option<Outcome>) {
        let open = &self.state.effects[&effect];
        let (node, outcome) = (self.place(open), outcome.unwrap_or_else(|| typical_outcome(&open.request)));
        self.apply(Command::EffectDone { effect, outcome, node });
    }

    fn complete_all(&mut self) {
        for _ in 0..1000 {
            match self.state.effects.values().next() {
                Some(effect) if effect.class == EffectClass::Opening && effect.attempt.is_none() => self.attempt(effect.id),
                Some(effect) => self.answer(effect.id, None),
                None if self.state.ready.is_empty() => return,
                None => self.apply(Command::ResumeYielded),
            }
        }
        panic!("the effects never end");
    }

    fn work_item(&mut self, to: &str, person: &str, action: WorkItemAction) {
        let item =
            self.state.work_items.values().find(|item| &*item.to == to).unwrap_or_else(|| panic!("no work item is assigned to {to}"));
        let key = format!("{}", self.state.applied).into();
        self.apply(Command::WorkItem { id: item.id.clone(), action, by: format!("user:{person}").into(), key });
    }

    fn operate(&mut self, action: OperatorAction) {
        let oldest = self.state.instances.values().min_by_key(|instance| (instance.events_from, instance.depth));
        let instance = oldest.map_or_else(|| InstanceId::from("none"), |instance| instance.id.clone());
        self.apply(Command::Operator { instance, action, by: Actor::from("user:operator") });
    }
}

/// A typical result of an effect.
fn typical_outcome(request: &Request) -> Outcome {
    let output = match request {
        Request::DeviceCommand { .. } => r#"{"status":"done","detail":null,"at":"2026-11-23T09:00:00Z"}"#.to_owned(),
        Request::ReadDevice { .. } => r#"{"value":1,"observedAt":"2026-11-23T09:00:00Z","quality":"good"}"#.to_owned(),
        Request::SignCredential { credential, .. } => format!(r#"{{"credentialId":"{credential}","token":"t"}}"#),
        Request::Notify { .. } | Request::VisitMessage { .. } => r#"{"delivered":1}"#.to_owned(),
        Request::ConfirmGrant { grant, .. } => format!(r#"{{"grantId":"{grant}","unconfirmed":[]}}"#),
        Request::LastUse { .. } => r#"{"times":{}}"#.to_owned(),
        Request::Screen { .. } => r#"{"entries":[]}"#.to_owned(),
        Request::AppendRow { .. } => r#"{"row":1}"#.to_owned(),
        Request::FindRow { .. } | Request::Function { .. } => "null".to_owned(),
        Request::Http(_) | Request::Connection(_) => {
            return Outcome::Failed { problem: Problem::standard("communication", 503, "no connection") };
        }
    };
    Outcome::Done { output: Value::from_json(&output).unwrap() }
}
