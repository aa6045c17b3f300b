//! What happens in one building ends nothing, and raises no alarm, in another: with the ready flows, and with those of the last release.

use super::building::file;
use crate::command::{Command, FlowSelector, RelayCommand, Reply};
use crate::core::context::ApplyContext;
use crate::core::relay;
use crate::fixture::event;
use crate::mesh::relay_tests::relay as deliver;
use crate::state::State;
use crate::state::relay::{RelayItem, RelayPayload};
use crate::tests::harness::{Harness, json};
use spalla_shared::event::Event;
use spalla_shared::id::{Actor, GroupId, NodeId};

const SITES: [&str; 2] = ["leeds", "boston"];
const LEEDS: usize = 0;
const BOSTON: usize = 1;
const FOLDERS: [&str; 2] = ["config/site-flows", "tests/baseline/2/config/site-flows"];
const BOTH: [&str; 2] = ["fire-release", "lockdown"];
/// Starts on the events of decisions, visits and roll calls, and on one of the company.
const LISTENER: &str = "
document: { dsl: '1.0.3', namespace: acme, name: listener, version: '1.0.0', metadata: { spalla/scope: site } }
schedule:
  on:
    any:
      - with: { type: spalla.access.denied }
      - with: { type: spalla.visit.arrived }
      - with: { type: spalla.alarm.acknowledged }
      - with: { type: spalla.site.roll-call-finished }
      - with: { type: spalla.relay.overflow }
      - with: { type: acme.ring }
do:
  - stay: { wait: P1D }
";

struct Company {
    mesh: Harness,
    sites: [Harness; 2],
}

impl Company {
    fn new(folder: &str) -> Self {
        let texts = ["lockdown", "end-lockdown", "fire-release", "alarm"].map(|name| file(&format!("{folder}/{name}.yaml")));
        let flows: Vec<&str> = texts.iter().map(String::as_str).chain([LISTENER]).collect();
        let group = |id| Harness { check_replica: false, ..Harness::of(State::new(id), &flows) };
        let mut company = Self { mesh: group(GroupId::mesh()), sites: SITES.map(|site| group(GroupId::of_site(&site.into()))) };
        for (node, site) in (1..).zip(SITES) {
            let up = Command::NodeUp { node: NodeId(node), site: site.into(), boot: 1, version: "1".into(), api: None };
            company.mesh.apply(up).reply.unwrap();
        }
        company
    }

    fn in_lockdown_and_fire(folder: &str) -> Self {
        let mut company = Self::new(folder);
        for (index, site) in SITES.into_iter().enumerate() {
            company.start(index, "lockdown", site).unwrap();
            let source = format!("/sites/{site}/devices/fire-panel");
            let event = event("spalla.device.fire-confirmed", &source, company.mesh.at, "{}");
            company.sites[index].apply(Command::Event { event, historical: false }).reply.unwrap();
        }
        company.relay();
        // The released flow tries five times to reach doors before it listens.
        (0..10).for_each(|_| company.advance(1_000));
        assert_eq!(company.modes(), [BOTH; 2], "{folder}");
        company
    }

    fn start(&mut self, index: usize, name: &str, site: &str) -> Reply {
        let flow = FlowSelector { namespace: "spalla".into(), name: name.into(), version: None };
        let input = json(&format!(r#"{{"site":"{site}","reason":"A drill"}}"#));
        self.sites[index]
            .apply(Command::StartInstance {
                flow,
                input,
                key: "".into(),
                by: Actor::user("gus"),
                on_behalf_of: None,
                reach: Default::default(),
            })
            .reply
    }

    /// As a flow or the engine does: in the group of a site, or in the mesh group.
    fn emit(&mut self, site: Option<usize>, mut event: Event) {
        let group = site.map_or(&mut self.mesh, |index| &mut self.sites[index]);
        group.state.applied += 1;
        let index = group.state.applied;
        event.id = format!("{} {index}", group.state.group).into();
        relay::enqueue_event(&mut ApplyContext::new(&mut group.state, index, group.at), &event, None);
        group.apply(Command::Event { event, historical: false }).reply.unwrap();
        self.relay();
    }

    fn advance(&mut self, millis: u64) {
        self.sites.iter_mut().chain([&mut self.mesh]).for_each(|group| _ = group.advance(millis));
    }

    fn relay(&mut self) {
        for _ in 0..2 {
            self.sites.iter_mut().for_each(|site| deliver(site, &mut self.mesh));
            self.sites.iter_mut().for_each(|site| deliver(&mut self.mesh, site));
            self.sites.iter_mut().for_each(|site| _ = site.continue_all());
        }
    }

    fn count(&self, flow: &str) -> [usize; 2] {
        self.sites.each_ref().map(|site| site.state.instances.values().filter(|instance| *instance.flow.name == *flow).count())
    }

    /// For each building, the flows that keep it in a mode.
    fn modes(&self) -> [Vec<&'static str>; 2] {
        [LEEDS, BOSTON].map(|site| BOTH.into_iter().filter(|flow| self.count(flow)[site] > 0).collect())
    }
}

#[test]
fn the_end_of_a_lockdown_and_an_all_clear_apply_to_their_building_only() {
    for folder in FOLDERS {
        for outage_ms in [0, 30_000] {
            let mut company = Company::in_lockdown_and_fire(folder);
            for flow in ["lockdown", "end-lockdown"] {
                assert!(company.start(LEEDS, flow, "boston").unwrap_err().message.contains("--group site:boston"));
            }
            company.start(BOSTON, "end-lockdown", "boston").unwrap();
            company.advance(outage_ms);
            company.relay();
            assert_eq!(company.modes(), [&BOTH[..], &["fire-release"][..]], "{folder}");
            company.emit(None, event("spalla.site.all-clear", "/flows", company.mesh.at, r#"{"buildings":["boston"]}"#));
            assert_eq!(company.modes(), [&BOTH[..], &BOTH[..0]], "{folder}");
            assert_eq!(company.count("alarm"), [1, 1], "each building has the alarm of its own fire");

            company.start(LEEDS, "end-lockdown", "leeds").unwrap();
            company.emit(None, event("spalla.site.all-clear", "/flows", company.mesh.at, "{}"));
            assert!(company.modes().iter().all(Vec::is_empty), "{folder}: {:?}", company.modes());
        }
    }
}

#[test]
fn no_end_that_is_from_or_for_another_building_counts() {
    for folder in FOLDERS {
        let mut company = Company::in_lockdown_and_fire(folder);
        let at = company.mesh.at;
        for kind in ["spalla.site.lockdown-ended", "spalla.site.area-lockdown-ended", "spalla.site.all-clear"] {
            let for_boston = event(kind, "/flows", at, r#"{"site":"boston"}"#);
            company.emit(Some(BOSTON), event(kind, "/flows", at, "{}"));
            company.emit(Some(BOSTON), event(kind, "/flows", at, r#"{"site":"leeds"}"#));
            company.emit(Some(LEEDS), for_boston.clone());
            company.emit(None, for_boston.clone());
            company.emit(None, Event { subject: Some("boston".into()), ..event(kind, "/flows", at, "{}") });
            // As the mesh group has queued it before an upgrade.
            let seq = company.sites[LEEDS].state.relay.received.get(&GroupId::mesh()).map_or(1, |seq| seq + 1);
            let items = vec![RelayItem { seq, at, offset_ms: 0, payload: RelayPayload::FlowEvent { event: for_boston } }];
            company.sites[LEEDS]
                .apply(Command::Relay(RelayCommand::Deliver { from: GroupId::mesh(), items, upto_seq: seq }))
                .reply
                .unwrap();
            assert_eq!(company.modes()[LEEDS], BOTH, "{folder} {kind}");
        }
        assert!(company.modes()[BOSTON].is_empty(), "{folder}");
    }
}

#[test]
fn only_events_of_the_company_start_flows_in_another_building() {
    let door = "/sites/leeds/devices/front";
    for folder in FOLDERS {
        for (site, kind, source, flow, expected) in [
            (Some(LEEDS), "spalla.device.forced", door, "alarm", [1, 0]),
            (Some(LEEDS), "spalla.device.held", door, "alarm", [1, 0]),
            (Some(LEEDS), "spalla.access.denied", door, "listener", [1, 0]),
            (None, "spalla.access.denied", door, "listener", [1, 0]),
            (None, "spalla.relay.overflow", "/sites/leeds/queues/relay", "listener", [1, 0]),
            (Some(LEEDS), "spalla.site.roll-call-finished", "/sites/leeds", "listener", [1, 0]),
            (Some(LEEDS), "spalla.visit.arrived", "/flows", "listener", [1, 0]),
            (Some(LEEDS), "spalla.alarm.acknowledged", "/flows/alarm", "listener", [1, 0]),
            (Some(LEEDS), "acme.ring", "/flows", "listener", [1, 1]),
        ] {
            let mut company = Company::new(folder);
            company.emit(site, event(kind, source, company.mesh.at, "{}"));
            assert_eq!(company.count(flow), expected, "{folder} {kind}");
        }
    }
}
