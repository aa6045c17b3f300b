//! The network of a large building fails and works again, so that many instances of one flow wait for their own device.

use super::harness::{Harness, named};
use crate::Command;
use crate::declare::validation;
use crate::fixture::SECOND_VERSION;
use crate::mesh::connectivity::OUTAGES_MAX;
use spalla_shared::flow::plan::{AttributeMatch, TaskKind};
use spalla_shared::id::{Actor, DeviceId, GroupId, NodeId};
use spalla_shared::resource::read;
use spalla_shared::semantics::VERSION;
use std::fs::{read_dir, read_to_string};

const CONFIG: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../config");

#[test]
fn the_alarms_of_1200_doors_end_when_they_are_back() {
    let doors: Vec<DeviceId> = (0..1_200).map(|number| DeviceId::new(format!("hq/door-{number}"))).collect();
    let files = ["site-flows/alarm", "profiles/room-lock"].map(|name| read_to_string(format!("{CONFIG}/{name}.yaml")).unwrap());
    let devices = doors.iter().map(|id| format!("{{ kind: device, id: {id}, profile: room-lock }}"));
    let resources = files.into_iter().chain(devices).flat_map(|text| read(&text).unwrap()).collect();
    let mut group = Harness { check_replica: false, ..Harness::new(&[]) };
    group.apply(validation::deploy(&group.state, resources, Actor::system()).unwrap()).reply.unwrap();
    group.state.group = GroupId::of_site(&"hq".into());
    group.state.rebuild_plans(VERSION).unwrap();
    for (session, online, alarms) in [(1, true, 0), (1, false, doors.len()), (2, true, 0)] {
        for device in doors.iter().cloned() {
            group.apply(Command::DeviceConnection { device, node: NodeId(1), session, online }).reply.unwrap();
        }
        for some in doors.chunks(OUTAGES_MAX).map(<[DeviceId]>::to_vec) {
            let (lost, restored) = if online { (Vec::new(), some) } else { (some, Vec::new()) };
            group.apply(Command::ReportOutages { lost, restored }).reply.unwrap();
            group.continue_all();
        }
        assert_eq!(group.state.work_items.len(), alarms);
    }
}

#[test]
fn a_flow_that_exhausts_the_budget_of_an_entry_hides_its_event_from_no_other() {
    let listen = |filter: &str| format!("do: [ {{ hear: {{ listen: {{ to: {{ one: {filter} }} }} }} }} ]");
    let greedy = named("greedy", &listen("{ with: { type: back, data: '${ [range(200000)] == $input }' } }"));
    let in_with = listen("{ with: { type: back, data: '${ .door == $input.door }' } }");
    let correlated = listen("{ with: { type: back }, correlate: { door: { from: .data.door, expect: .door } } }");
    let scheduled = "schedule: { on: { one: { with: { type: back, data: '${ .door == 7 }' } } } }\ndo: [ { one: { set: { a: 1 } } } ]";
    for (flow, waiting) in [(&*in_with, 20), (&correlated, 20), (scheduled, 0)] {
        for (semantics, is_complete) in [(SECOND_VERSION, false), (VERSION, true)] {
            let mut group = Harness { check_replica: false, ..Harness::new(&[&greedy, &named("flow", flow)]) };
            group.state.semantics = semantics;
            (0..30).for_each(|_| drop(group.start_named("greedy", "{}")));
            (0..waiting).for_each(|_| drop(group.start(r#"{"door": 7}"#)));
            group.event("1", "back", r#"{"door": 7}"#).reply.unwrap();
            group.continue_all();
            assert_eq!(group.ends().len() == waiting.max(1), is_complete, "semantics {semantics}: {flow}");
        }
    }
}

/// A comparison in `with` is evaluated for each instance and each event, while cards wait.
#[test]
fn ready_flows_find_their_device_by_correlation() {
    for file in ["flows", "site-flows", "library/flows"].into_iter().flat_map(|folder| read_dir(format!("{CONFIG}/{folder}")).unwrap()) {
        let path = file.unwrap().path();
        let plan = spalla_shared::flow::check(&read_to_string(&path).unwrap()).unwrap().plan;
        for task in &plan.tasks {
            let TaskKind::Listen(listen) = &task.kind else { continue };
            for (name, expected) in listen.to.filters().iter().chain(listen.to.until_filters()).flat_map(|filter| &filter.with) {
                if let AttributeMatch::Expression { expression, uses_instance: true } = expected {
                    let is_own = ["$context", "$workflow", "$input"].iter().any(|own| expression.source().trim().starts_with(own));
                    let is_comparison = matches!(&**name, "source" | "subject") && is_own;
                    assert!(!is_comparison, "{}: {}", path.display(), expression.source());
                }
            }
        }
    }
}
