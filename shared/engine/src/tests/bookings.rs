//! Flows book units for a period. The clock begins on Monday, 2026-11-23, at 09:00 UTC, which is 10:00 in Berlin.

use super::harness::{Harness, named};
use super::site_pools::declare;
use crate::command::OperatorAction;
use crate::declare::validation;
use crate::flow_test::{scenario, setup};
use crate::flows::pool::{Wanted, check_period};
use crate::mesh::relay_tests::GroupPair;
use crate::state::pool::Period;
use spalla_shared::id::{Actor, InstanceId};
use spalla_shared::resource;
use spalla_shared::value::Value;

const HOUR: u64 = 3_600_000;
/// Calls `resource.allocate` with its input, and with the data of each event `again`. Its context has the last result.
const BOOK: &str = "
do:
  - attempt:
      try:
        - book: { call: resource.allocate, with: '${ . }', export: { as: '${ { result: . } }' } }
      catch:
        as: problem
        do: [ { refused: { set: { result: '${ $problem }' }, export: { as: '${ . }' } } } ]
  - hold: { listen: { to: { one: { with: { type: again } } } }, output: { as: '${ .[0] }' }, then: attempt }
";
const DOCK: &str = "{ kind: pool, name: docks, units: [ { name: D1 } ] }";
const TWO_DOCKS: &str = "{ kind: pool, name: docks, units: [ { name: D1 }, { name: D2 } ] }";

fn group(pools: &str) -> Harness {
    let mut group = Harness::new(&[&named("flow", BOOK)]);
    deploy(&mut group, pools).unwrap();
    group
}

fn deploy(group: &mut Harness, text: &str) -> Result<(), crate::Rejection> {
    group.apply(validation::deploy(&group.state, resource::read(text).unwrap(), Actor::system())?).reply.map(drop)
}

/// Hours of the first day, in UTC.
fn period(from: u32, until: u32) -> String {
    format!(r#""period":{{"from":"2026-11-23T{from:02}:00:00Z","until":"2026-11-23T{until:02}:00:00Z"}}"#)
}

fn call(group: &mut Harness, holder: &str, more: &str) -> InstanceId {
    let comma = if more.is_empty() { "" } else { "," };
    group.start(&format!(r#"{{"pool":"docks","holder":"{holder}"{comma}{more}}}"#))
}

/// The unit, the text of the problem, or `waits`.
fn result(group: &Harness, instance: &InstanceId) -> String {
    let Some(result) = group.instance(instance).context.get("result") else { return "waits".into() };
    result.get("unit").or(result.get("detail")).and_then(Value::as_str).unwrap().to_owned()
}

fn ask(group: &mut Harness, holder: &str, more: &str) -> String {
    let instance = call(group, holder, more);
    result(group, &instance)
}

fn held(group: &Harness) -> Vec<String> {
    group.state.pools["docks"].held().map(|(unit, lease)| format!("{unit} {}", lease.holder)).collect()
}

fn cancel(group: &mut Harness, instance: &InstanceId) {
    group.operate(instance, OperatorAction::Cancel { reason: "test".into() }).reply.unwrap();
}

#[test]
fn a_refused_move_keeps_the_booking_and_names_the_next_free_period() {
    let mut group = group(DOCK);
    let first = call(&mut group, "a", &period(10, 11));
    let lease = group.instance(&first).context.get("result").unwrap().get("lease").cloned();
    assert_eq!(ask(&mut group, "b", &period(11, 13)), "D1", "one period can begin when another ends");
    group.event("1", "again", &format!(r#"{{"pool":"docks","holder":"a",{}}}"#, period(10, 12)));
    assert_eq!(
        result(&group, &first),
        "pool `docks` cannot be booked for 2026-11-23 10:00 to 12:00 (UTC): no place is free; \
         the next free period is 2026-11-23 13:00 to 15:00"
    );
    assert_eq!(group.instance(&first).context.get("result").unwrap().get("title"), Some(&"unavailable".into()));
    assert!(ask(&mut group, "c", &period(10, 11)).contains("no place is free"), "a still has its hour");

    let moved = call(&mut group, "a", &period(13, 15));
    assert_eq!(group.instance(&moved).context.get("result").unwrap().get("lease").cloned(), lease);
    assert_eq!(ask(&mut group, "c", &period(10, 11)), "D1");
}

#[test]
fn a_booking_ends_with_its_period_or_its_instance() {
    let mut group = group(DOCK);
    let early = call(&mut group, "a", &period(9, 10));
    let late = call(&mut group, "b", &period(12, 13));
    let open_ended = call(&mut group, "c", "");
    group.advance(HOUR);
    assert_eq!((held(&group), result(&group, &open_ended)), (vec!["D1 b".into()], "waits".into()), "it could stay into b's hour");
    cancel(&mut group, &late);
    assert_eq!(held(&group), ["D1 c"]);
    assert!(ask(&mut group, "a", &period(20, 21)).ends_with("no place is free; there is no later period to offer"));
    assert!(group.ended(&early).is_none() && group.state.timers.is_empty());
}

#[test]
fn a_holder_who_overstays_keeps_the_place_and_the_next_one_waits_and_is_reported() {
    let mut group = group(DOCK);
    call(&mut group, "a", &period(9, 10));
    call(&mut group, "b", &period(10, 12));
    let first = call(&mut group, "a", "");
    let second = call(&mut group, "b", "");
    assert_eq!([&first, &second].map(|id| result(&group, id)), ["D1", "waits"]);
    assert!(ask(&mut group, "b", r#""queue":"none""#).contains("has not begun"));
    assert!(ask(&mut group, "a", &period(14, 15)).contains("is using its booking"));
    assert!(group.state.work_items.is_empty());

    group.advance(HOUR);
    assert_eq!((result(&group, &second), group.state.work_items.len()), ("waits".into(), 1));
    cancel(&mut group, &first);
    assert_eq!((result(&group, &second), group.state.work_items.len()), ("D1".into(), 0));
}

#[test]
fn another_unit_stands_in_for_an_occupied_one_unless_the_booking_has_named_it() {
    for (named, expected) in [("", "D2"), (r#","unit":"D1""#, "waits")] {
        let mut group = group(TWO_DOCKS);
        call(&mut group, "a", &period(9, 10));
        call(&mut group, "a", "");
        assert_eq!(ask(&mut group, "b", &format!("{}{named}", period(10, 11))), "D1");
        group.advance(HOUR);
        assert_eq!(ask(&mut group, "b", ""), expected);
    }
}

#[test]
fn a_unit_has_room_for_its_capacity_and_its_queue_holds_back_no_other_unit() {
    let beds = "{ kind: pool, name: docks, units: [ { name: bed-1, capacity: 2 }, { name: bed-2, capacity: 2 } ] }";
    let mut group = group(beds);
    let at_first_bed = ["a", "b", "c"].map(|holder| ask(&mut group, holder, r#""unit":"bed-1""#));
    assert_eq!(at_first_bed, ["bed-1", "bed-1", "waits"]);
    assert_eq!(ask(&mut group, "d", r#""unit":"bed-2""#), "bed-2");
    assert_eq!(ask(&mut group, "e", r#""unit":"bed-2","quantity":3"#), "unit `bed-2` of pool `docks` has room for 2, not for 3");
    let refusal = deploy(&mut group, &beds.replace("capacity: 2", "capacity: 1")).unwrap_err();
    assert!(refusal.message.contains("unit `bed-1` is promised to 2 holders"), "{refusal:?}");
    deploy(&mut group, &beds.replace("capacity: 2", "capacity: 3")).unwrap();
    assert!(held(&group).contains(&"bed-1 c".to_owned()));
}

#[test]
fn a_period_that_is_none_books_nothing() {
    let mut group = group(DOCK);
    for (more, expected) in [
        (r#""period":null"#.to_owned(), "argument `period` is empty"),
        (r#""period":"tomorrow""#.to_owned(), "must have `from` and a later `until`"),
        (period(11, 11), "must have `from` and a later `until`"),
        (period(7, 9), "that period is over; the next free period is 2026-11-23 09:00 to 11:00"),
        (format!(r#"{},"queue":"fifo""#, period(10, 11)), "no booking waits"),
        (format!(r#"{},"unit":"D9""#, period(10, 11)), "has no unit `D9`"),
    ] {
        let refusal = ask(&mut group, "a", &more);
        assert!(refusal.contains(expected), "{more}: {refusal}");
    }
    assert!(held(&group).is_empty());
}

fn building(resources: &str) -> GroupPair {
    let head = "document: { dsl: '1.0.3', namespace: test, name: flow, version: '1.0.0', metadata: { spalla/scope: site } }";
    let mut pair = GroupPair::new(&[format!("{head}{BOOK}")]);
    declare(&mut pair, resources).unwrap();
    pair
}

#[test]
fn a_building_that_is_cut_off_books_within_its_opening_hours_and_not_on_its_holidays() {
    let mut pair = building(
        "{ kind: holiday-calendar, name: days, holidays: [ { date: '11-24' } ] }\n---\n\
         { kind: site, name: hq, time_zone: Europe/Berlin, holiday_calendar: days }\n---\n\
         { kind: schedule, name: day, hours: [ { days: [ mon, tue, wed ], from: '06:00', until: '14:00' } ] }\n---\n\
         { kind: pool, name: docks, site: hq, schedule: day, units: [ { name: D1 } ] }",
    );
    assert_eq!(ask(&mut pair.site, "a", &period(11, 13)), "D1");
    assert_eq!(
        ask(&mut pair.site, "b", &period(12, 14)),
        "pool `docks` cannot be booked for 2026-11-23 13:00 to 15:00 (Europe/Berlin): that is outside its opening hours; \
         the next free period is 2026-11-25 06:00 to 08:00"
    );
    let unknown = declare(&mut pair, "{ kind: pool, name: other, site: hq, schedule: night, units: [ { name: D1 } ] }").unwrap_err();
    assert!(unknown.message.contains("night"), "{unknown:?}");

    // The mesh group does not know the booking, so the building has to report it.
    declare(&mut pair, "{ kind: pool, name: docks, site: hq, units: [ { name: D2 } ] }").unwrap();
    pair.site.advance(2 * HOUR);
    assert_eq!(pair.site.state.work_items.len(), 1);
    assert_eq!(ask(&mut pair.site, "a", ""), "D2");
    assert!(pair.site.state.work_items.is_empty());
}

#[test]
fn a_building_books_a_shared_pool_through_the_mesh_group() {
    let mut pair = building(DOCK);
    let [first, second] = ["a", "b"].map(|holder| call(&mut pair.site, holder, &period(10, 11)));
    pair.relay();
    assert_eq!(result(&pair.site, &first), "D1");
    assert!(result(&pair.site, &second).ends_with("the next free period is 2026-11-23 11:00 to 12:00"));
    let wanted = Wanted { period: Period::ALWAYS, quantity: 1, unit: None, holder: None };
    let unknown = check_period(&pair.site.state, "docks", &wanted, pair.site.at).unwrap_err();
    assert_eq!(&*unknown.title, "configuration", "only the mesh group knows what is free");
    cancel(&mut pair.site, &first);
    pair.relay();
    assert!(held(&pair.mesh).is_empty() && pair.mesh.state.pools["docks"].review_at.is_none());
}

#[test]
fn a_scenario_books_in_virtual_time() {
    let resources = "
{ kind: site, name: hq, time_zone: UTC }
---
{ kind: schedule, name: day, hours: [ { days: [ mon ], from: '06:00', until: '14:00' } ] }
---
{ kind: pool, name: docks, site: hq, schedule: day, units: [ { name: yard, capacity: 2 }, { name: D1 } ] }
---
document: { dsl: '1.0.3', namespace: test, name: unloading, version: '1.0.0', metadata: { spalla/scope: site } }
do:
  - book: { call: resource.allocate, with: { pool: docks, period: '${ .slot }' } }
  - take: { call: resource.allocate, with: { pool: docks } }
  - unload: { wait: PT2H }
";
    let text = "
scenario: The dock is booked, taken and given back
given: { resources: [ docks.yaml ], taken: { docks: [ yard ] } }
when:
  - start: { flow: unloading, input: { slot: { from: '2026-11-23T10:00:00Z', until: '2026-11-23T11:00:00Z' } } }
  - expect: { at: [ take ], leases: { docks: [ D1 ] } }
  - wait: PT150M
  - expect: { at: [ unload ], leases: { docks: [ D1 ] } }
  - wait: PT31M
expect: { status: completed, released: true }
";
    let scenario = scenario::read(text).unwrap().remove(0);
    let world = setup::create_world(scenario.given.clock, resource::read(resources).unwrap()).unwrap();
    let result = scenario::run(&scenario, world);
    assert!(result.mismatches.is_empty(), "{:#?}\n{:#?}", result.mismatches, result.trace);
}
