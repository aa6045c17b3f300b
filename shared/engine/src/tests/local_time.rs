//! Schedules, conditions and validity periods use the clock on the wall of the site.

use super::harness::{Harness, json, named};
use crate::flow_test::setup;
use crate::{Accepted, State};
use spalla_shared::id::{Actor, GroupId};
use spalla_shared::resource::read;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;

fn at(text: &str) -> Timestamp {
    Timestamp::parse_rfc3339(text).unwrap()
}

impl Harness {
    pub(super) fn declare(&mut self, text: &str) -> Result<usize, String> {
        let resources = read(text).map_err(|found| found[0].to_string())?;
        let command =
            crate::declare::validation::deploy(&self.state, resources, Actor::system()).map_err(|rejection| rejection.to_string())?;
        match self.apply(command).reply {
            Ok(Accepted::Deployed { changed }) => Ok(changed.len()),
            other => panic!("{other:?}"),
        }
    }

    fn next_start(&self) -> String {
        self.state.next_due().unwrap().to_rfc3339()
    }
}

fn site(name: &str, time_zone: &str) -> String {
    format!("kind: site\nname: {name}\ntime_zone: {time_zone}\n")
}

fn scheduled(metadata: &str) -> String {
    let head = format!("document: {{ dsl: '1.0.3', namespace: test, name: flow, version: '1.0.0', metadata: {{ {metadata} }} }}");
    format!("{head}\nschedule: {{ cron: '30 22 * * *' }}\ndo: [ {{ a: {{ set: {{ n: 1 }} }} }} ]")
}

/// 2026-11-23T09:00:00Z is the start time of the harness.
#[test]
fn schedule_follows_the_time_zone_of_the_sites_as_they_change() {
    let mut group = Harness::new(&[&scheduled("")]);
    assert_eq!(group.next_start(), "2026-11-23T22:30:00.000Z");
    group.declare(&site("hq", "Europe/Berlin")).unwrap();
    assert_eq!(group.next_start(), "2026-11-23T21:30:00.000Z");
    assert_eq!(group.declare(&site("hq", "Europe/Berlin")), Ok(0), "declaring it again changes nothing");
    group.declare(&site("annex", "Europe/Vienna")).unwrap();
    assert_eq!(group.next_start(), "2026-11-23T21:30:00.000Z", "another name for the same time");
    group.declare(&site("tokyo", "Asia/Tokyo")).unwrap();
    assert_eq!(group.next_start(), "2026-11-23T22:30:00.000Z", "nothing selects one of several time zones");
    assert_eq!(group.state.timers.len(), 1);
}

#[test]
fn schedules_and_expressions_follow_the_time_of_day_while_the_log_is_ahead() {
    let mut group = Harness::new(&[&scheduled("").replace("n: 1", "hour: '${ $local.hour }'")]);
    group.advance(8 * 3_600_000);
    group.apply(crate::Command::ReportTimeOfDay { lead_ms: 8 * 3_600_000, is_in_doubt: false }).reply.unwrap();
    assert_eq!(group.state.time_of_day_at(group.state.next_due().unwrap()), at("2026-11-23T22:30:00Z"));
    let instance = group.start("{}");
    assert_eq!(json(&group.completed(&instance)), json(r#"{"hour":9}"#));
}

#[test]
fn a_start_after_its_window_is_skipped_and_recorded_only_if_the_flow_asks() {
    use crate::record::RecordBody;
    let window = "spalla/start-within: PT30M";
    for (metadata, back_at, input, skipped) in [
        ("", "2026-11-24T08:00:00Z", Some("{}"), 0),
        (window, "2026-11-23T23:00:00Z", Some(r#"{"due":"2026-11-23T22:30:00.000Z"}"#), 0),
        (window, "2026-11-23T23:00:01Z", None, 1),
        (window, "2026-11-25T22:40:00Z", Some(r#"{"due":"2026-11-25T22:30:00.000Z"}"#), 1),
    ] {
        let mut group = Harness::new(&[&scheduled(metadata).replace("set: { n: 1 }", "wait: { days: 9 }")]);
        group.advance(at(back_at).since(group.at));
        let inputs: Vec<Value> = group.state.instances.values().map(|instance| instance.input.clone()).collect();
        assert_eq!(inputs, Vec::from_iter(input.map(json)), "{back_at}");
        let is_skip = |record: &&RecordBody| matches!(record, RecordBody::Audit(record) if &*record.action == "instance.start-rejected");
        assert_eq!(group.records.iter().filter(is_skip).count(), skipped, "{back_at}");
        assert!(group.next_start().ends_with("T22:30:00.000Z"), "{back_at}");
    }
}

#[test]
fn flow_uses_the_time_zone_of_its_site() {
    for (metadata, next) in [
        ("spalla/time-zone: tokyo", "2026-11-23T13:30:00.000Z"),
        ("spalla/time-zone: hq", "2026-11-23T21:30:00.000Z"),
        ("spalla/scope: site, spalla/sites: [tokyo]", "2026-11-23T13:30:00.000Z"),
    ] {
        let mut group = Harness::of(State::new(GroupId::flow_test()), &[&scheduled(metadata)]);
        group.declare(&format!("{}---\n{}", site("hq", "Europe/Berlin"), site("tokyo", "Asia/Tokyo"))).unwrap();
        assert_eq!(group.next_start(), next, "{metadata}");
    }
    // A flow that runs at every site goes by the clock of each.
    let mut tokyo = Harness::of(State::new(GroupId::of_site(&"tokyo".into())), &[&scheduled("spalla/scope: site")]);
    tokyo.declare(&format!("{}---\n{}", site("hq", "Europe/Berlin"), site("tokyo", "Asia/Tokyo"))).unwrap();
    assert_eq!(tokyo.next_start(), "2026-11-23T13:30:00.000Z");
}

#[test]
fn expressions_know_the_local_time() {
    let mut group = Harness::flow(
        "do: [ { a: { set: { local: '${ $local }', tokyo: '${ $sites.tokyo.hour }', open: '${ $local.weekday <= 5 and $local.hour >= 7 and $local.hour < 19 }' } } } ]",
    );
    group.declare(&format!("{}---\n{}", site("hq", "Europe/Berlin"), site("tokyo", "Asia/Tokyo"))).unwrap();
    let started = group.start("{}");
    let output = json(&group.completed(&started));
    assert_eq!(output.get("local"), Some(&json(r#"{"date":"2026-11-23","time":"09:00:00","hour":9,"minute":0,"weekday":1,"zone":"UTC"}"#)));
    assert_eq!((output.get("tokyo"), output.get("open")), (Some(&Value::Int(18)), Some(&Value::Bool(true))));
    group.declare(&site("tokyo", "Europe/Berlin")).unwrap();
    let started = group.start("{}");
    assert_eq!(json(&group.completed(&started)).get("local").unwrap().get("time"), Some(&Value::from("10:00:00")));
}

#[test]
fn validity_without_offset_is_local() {
    let issue = "do: [ { a: { call: credential.issue, with: { holder: vera, validFrom: '2026-11-23T12:00:00', validUntil: '2026-11-23 18:00' } } } ]";
    let mut group = Harness::new(&[&named("flow", issue)]);
    group.declare(&site("hq", "Europe/Berlin")).unwrap();
    group.start("{}");
    let credential = group.state.credentials.values().next().unwrap();
    assert_eq!((credential.valid_from, credential.valid_until), (at("2026-11-23T11:00:00Z"), at("2026-11-23T17:00:00Z")));
}

#[test]
fn invalid_time_zones_are_rejected_before_the_deploy() {
    let mut group = Harness::new(&[]);
    let rejected = group.declare(&site("hq", "Europe/Berln")).unwrap_err();
    assert!(rejected.contains("Europe/Berln") && rejected.contains("`Europe/Berlin`"), "{rejected}");
    assert!(group.declare("kind: site\nname: hq\nrules: {}\n").unwrap_err().contains("unknown key"));
    group.declare(&site("hq", "Europe/Berlin")).unwrap();
    let rejected = group.declare(&scheduled("spalla/time-zone: hp")).unwrap_err();
    assert!(rejected.contains("`hp`") && rejected.contains("did you mean `hq`?"), "{rejected}");
}

#[test]
fn rules_are_outdated_in_the_next_year() {
    let mut group = Harness::new(&[]);
    group.declare(&site("hq", "Europe/Berlin")).unwrap();
    assert!(crate::declare::validation::outdated_sites(&group.state, at("2026-12-31T12:00:00Z")).is_empty());
    let outdated = crate::declare::validation::outdated_sites(&group.state, at("2027-01-01T12:00:00Z"));
    group.at = at("2027-01-01T12:00:00Z");
    group.advance(0);
    let command = crate::declare::validation::deploy(&group.state, outdated, Actor::system()).unwrap();
    assert!(group.apply(command).reply.is_ok());
    assert!(crate::declare::validation::outdated_sites(&group.state, group.at).is_empty());
}

#[test]
fn scenario_sets_the_time_zone_of_all_sites() {
    let mut resources = read(&scheduled("")).unwrap();
    setup::set_time_zones(&mut resources, &[("".into(), "Europe/Berlin".into())].into());
    let world = setup::create_world(at("2026-07-01T20:29:00Z"), resources).unwrap();
    assert_eq!(world.state.next_due(), Some(at("2026-07-01T20:30:00Z")));
}
