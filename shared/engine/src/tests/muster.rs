use super::harness::{Harness, START};
use crate::State;
use crate::command::{Accepted, Command, MusterCommand, NewMark, RelayCommand, Reply};
use crate::emergencies::calls_for_help::CALLS_MAX;
use crate::emergencies::muster::{CHECKED_IN, MARKS_PER_COMMAND_MAX};
use crate::fixture::{event, test_state};
use crate::record::RecordBody;
use crate::state::changes::Topic;
use crate::state::muster::MarkState::{self, Missing, NeedsHelp, Safe};
use crate::state::muster::NotSeen;
use crate::state::presence::LastSeen;
use crate::state::relay::RelayItem;
use spalla_shared::id::{Actor, GroupId};
use spalla_shared::time::Timestamp;

const MINUTE: i64 = 60_000;

fn site() -> Harness {
    Harness::of(State { group: GroupId::of_site(&"hq".into()), ..test_state() }, &[])
}

fn new_mark(id: &str, person: &str, state: Option<MarkState>, minute: i64) -> NewMark {
    NewMark { id: id.into(), person: person.into(), name: None, state, at: Timestamp(START + minute * MINUTE) }
}

fn mark(harness: &mut Harness, marks: &[NewMark]) -> Reply {
    harness.apply(Command::Muster(MusterCommand::Mark { marks: marks.to_vec(), by: Actor::user("gus") })).reply
}

fn finish(harness: &mut Harness, started_at: Timestamp) -> Reply {
    harness.apply(Command::Muster(MusterCommand::Finish { started_at, by: Actor::user("gus"), not_seen: None })).reply
}

fn state_of(harness: &Harness, person: &str) -> Option<MarkState> {
    harness.state.roll_call.marks.get(person).and_then(|mark| mark.state)
}

/// The records of marks: person, state, and whether the mark counts.
fn recorded(harness: &Harness) -> Vec<String> {
    let marked = harness.records.iter().filter_map(|record| match record {
        RecordBody::Audit(record) if &*record.action == "muster.marked" => Some(record),
        _ => None,
    });
    marked
        .map(|record| format!("{} {} {}", record.subject, record.data.get("state").unwrap(), record.data.get("counts").unwrap()))
        .collect()
}

#[test]
fn the_newest_mark_counts_in_whatever_order_marks_arrive() {
    let mut harness = site();
    harness.at = Timestamp(START + 10 * MINUTE);
    let before = harness.state.applied;
    assert_eq!(
        mark(&mut harness, &[new_mark("1", "vera", Some(Missing), 2), new_mark("2", "uwe", Some(NeedsHelp), 2)]),
        Ok(Accepted::Applied)
    );
    assert!(harness.state.changes.since(before).any(|topic| topic == Topic::Muster));
    assert_eq!(mark(&mut harness, &[new_mark("3", "vera", Some(Safe), 5)]), Ok(Accepted::Applied));
    // From a phone that had no connection.
    assert_eq!(mark(&mut harness, &[new_mark("4", "vera", Some(NeedsHelp), 4)]), Ok(Accepted::Applied));
    assert_eq!(mark(&mut harness, &[new_mark("1", "vera", Some(Missing), 2)]), Ok(Accepted::Duplicate));
    assert_eq!((state_of(&harness, "vera"), state_of(&harness, "uwe")), (Some(Safe), Some(NeedsHelp)));
    assert_eq!(mark(&mut harness, &[new_mark("5", "vera", None, 6)]), Ok(Accepted::Applied));
    assert_eq!(state_of(&harness, "vera"), None);
    let expected = [
        r#"vera "missing" true"#,
        r#"uwe "needs-help" true"#,
        r#"vera "safe" true"#,
        r#"vera "needs-help" false"#,
        r#"vera "undone" true"#,
    ];
    assert_eq!(recorded(&harness), expected);
}

#[test]
fn a_clock_that_is_ahead_does_not_win_against_later_marks() {
    let mut harness = site();
    mark(&mut harness, &[new_mark("1", "vera", Some(Safe), 600)]).unwrap();
    harness.at = Timestamp(START + MINUTE);
    mark(&mut harness, &[new_mark("2", "vera", Some(Missing), 1)]).unwrap();
    assert_eq!(state_of(&harness, "vera"), Some(Missing));
}

#[test]
fn marks_from_before_the_end_of_a_roll_call_do_not_start_the_next_one() {
    let mut harness = site();
    mark(&mut harness, &[new_mark("1", "vera", Some(Safe), 0)]).unwrap();
    let started_at = harness.state.roll_call.started_at.unwrap();
    harness.at = Timestamp(START + 20 * MINUTE);
    assert!(finish(&mut harness, Timestamp(START + 1)).is_err());
    assert_eq!(finish(&mut harness, started_at), Ok(Accepted::Applied));
    assert_eq!(finish(&mut harness, started_at), Ok(Accepted::Duplicate));
    mark(&mut harness, &[new_mark("2", "uwe", Some(Missing), 15)]).unwrap();
    assert!(harness.state.roll_call.marks.is_empty() && harness.state.roll_call.started_at.is_none());
    assert_eq!(recorded(&harness).last().unwrap(), r#"uwe "missing" false"#);
    harness.at = Timestamp(START + 30 * MINUTE);
    mark(&mut harness, &[new_mark("3", "uwe", Some(Safe), 25)]).unwrap();
    assert_eq!(state_of(&harness, "uwe"), Some(Safe));
    assert!(finish(&mut harness, started_at).is_err(), "a request to finish the previous roll call was repeated");
}

#[test]
fn the_totals_count_somebody_once_who_came_in_again_after_their_mark() {
    let mut harness = site();
    mark(&mut harness, &[new_mark("1", "vera", Some(Safe), 0), new_mark("2", "uwe", Some(Safe), 0)]).unwrap();
    let (started_at, not_seen) = (harness.state.roll_call.started_at.unwrap(), Some(NotSeen { count: 1, people: vec!["vera".into()] }));
    harness.apply(Command::Muster(MusterCommand::Finish { started_at, by: Actor::user("gus"), not_seen })).reply.unwrap();
    let totals = harness.records.iter().find_map(|record| match record {
        RecordBody::Audit(record) if &*record.action == "muster.finished" => {
            Some(["safe", "open"].map(|key| record.data.get(key)?.as_i64()))
        }
        _ => None,
    });
    assert_eq!(totals, Some([Some(1); 2]));
}

#[test]
fn a_forgotten_roll_call_ends_by_itself() {
    let mut harness = site();
    mark(&mut harness, &[new_mark("1", "vera", Some(Safe), 0)]).unwrap();
    harness.advance(11 * 60 * MINUTE as u64);
    mark(&mut harness, &[new_mark("2", "uwe", Some(Safe), 11 * 60)]).unwrap();
    harness.advance(11 * 60 * MINUTE as u64);
    assert_eq!(harness.state.roll_call.count(Safe), 2);
    harness.advance(60 * MINUTE as u64);
    assert!(harness.state.roll_call.marks.is_empty());
    harness.assert_empty();
}

#[test]
fn a_check_in_at_the_muster_point_marks_a_person_as_safe() {
    let mut harness = site();
    let at = harness.at;
    let check_in = |person: &str| event(CHECKED_IN, "/sites/hq/devices/reader", at, &format!(r#"{{"personId":"{person}"}}"#));
    harness.apply(Command::Event { event: check_in("vera"), historical: false }).reply.unwrap();
    assert_eq!((state_of(&harness, "vera"), &harness.state.roll_call.marks["vera"].by), (Some(Safe), &Actor::device(&"hq/reader".into())));
    let mut mesh = Harness::of(test_state(), &[]);
    mesh.apply(Command::Event { event: check_in("vera"), historical: false }).reply.unwrap();
    assert!(mesh.state.roll_call.is_unused(), "the site group has the roll call");
}

#[test]
fn marks_need_a_site_group_a_new_build_everywhere_and_a_limited_size() {
    let one = [new_mark("1", "vera", Some(Safe), 0)];
    assert_eq!(&*mark(&mut Harness::of(test_state(), &[]), &one).unwrap_err().code, "invalid");
    let mut old = site();
    old.state.semantics = spalla_shared::semantics::BASELINE;
    assert_eq!(&*mark(&mut old, &one).unwrap_err().code, "unsupported");
    let mut harness = site();
    let many: Vec<NewMark> = (0..=MARKS_PER_COMMAND_MAX).map(|number| new_mark(&number.to_string(), "vera", None, 0)).collect();
    assert_eq!(&*mark(&mut harness, &many).unwrap_err().code, "limit");
    assert_eq!(&*mark(&mut harness, &[new_mark("1", "", None, 0)]).unwrap_err().code, "invalid");
    assert!(harness.state.roll_call.is_unused());
}

#[test]
fn a_mark_of_an_earlier_day_does_not_count_in_a_later_emergency() {
    let mut harness = site();
    // Each mark keeps the roll call open, for example by a reader that people use every day.
    for (number, person) in ["vera", "uwe", "ina"].into_iter().enumerate() {
        let minute = 11 * 60 * number as i64;
        harness.at = Timestamp(START + minute * MINUTE);
        assert_eq!(mark(&mut harness, &[new_mark(person, person, Some(Safe), minute)]), Ok(Accepted::Applied));
    }
    assert_eq!((state_of(&harness, "vera"), state_of(&harness, "uwe"), state_of(&harness, "ina")), (None, Some(Safe), Some(Safe)));
}

#[test]
fn the_outcome_of_an_evacuation_message_arrives_in_parts_and_is_forgotten_after_twelve_hours() {
    use crate::state::muster::{EvacuationMessage, NotReached};
    let mut harness = Harness::of(test_state(), &[]);
    let mut record = |at, person: &str| {
        let not_reached = [(person.into(), NotReached::NoAddress)].into();
        let sent_to = Default::default();
        let message = EvacuationMessage {
            at: Timestamp(at),
            recipients: 9,
            reached: 7,
            is_to_everybody: false,
            not_reached,
            sent_to,
            is_drill: false,
        };
        harness.apply(Command::Muster(MusterCommand::RecordMessage { site: "hq".into(), message })).reply.unwrap();
        harness
            .state
            .roll_call
            .messages
            .values()
            .flat_map(|message| message.not_reached.keys().map(ToString::to_string))
            .collect::<Vec<_>>()
    };
    record(1, "anna");
    assert_eq!(record(2, "ben"), ["ben"], "a newer message replaces it");
    assert_eq!(record(2, "cem"), ["ben", "cem"]);
    assert_eq!(record(1, "dora"), ["ben", "cem"]);
    harness.advance(12 * 60 * 60 * 1000);
    assert!(harness.state.roll_call.is_unused());
}

#[test]
fn a_flow_of_the_mesh_gets_the_times_of_a_roll_call_in_its_own_log() {
    // The minutes by which the logs of the site and the mesh are ahead. The mark is made in minute 1, and delivered in minute 3.
    for (site_lead, mesh_lead) in [(0, 0), (0, 60), (60, 0)] {
        let missing_at = if site_lead > mesh_lead { 3 } else { 1 };
        for (kind, state, expected) in [("marked", Safe, 1), ("finished", Safe, 1), ("marked", Missing, missing_at)] {
            let listen = format!("listen: {{ to: {{ one: {{ with: {{ type: spalla.site.roll-call-{kind} }} }} }} }}");
            let (mut site, mut mesh) =
                (site(), Harness::flow(&format!("do: [ {{ hear: {{ {listen}, output: {{ as: '.[0].atMs' }} }} }} ]")));
            let (instance, marked_at) = (mesh.start("{}"), Timestamp(START + (site_lead + 1) * MINUTE));
            (site.at, mesh.at) = (marked_at, Timestamp(START + (mesh_lead + 3) * MINUTE));
            mark(&mut site, &[new_mark("1", "anna", Some(state), site_lead + 1)]).unwrap();
            finish(&mut site, marked_at).unwrap();

            let (outbox, offset_ms) = (&site.state.relay.outboxes[&GroupId::mesh()], (mesh_lead - site_lead) * MINUTE);
            let items =
                outbox.items.iter().map(|item| RelayItem { at: Timestamp(item.at.millis() + offset_ms), offset_ms, ..item.clone() });
            let deliver = RelayCommand::Deliver { from: site.state.group.clone(), items: items.collect(), upto_seq: outbox.newest_seq };
            mesh.apply(Command::Relay(deliver)).reply.unwrap();
            let expected = START + (mesh_lead + expected) * MINUTE;
            assert_eq!(mesh.completed(&instance), expected.to_string(), "{kind} {state:?} {site_lead} {mesh_lead}");
        }
    }
}

/// The titles of the open calls for help.
fn calls(harness: &Harness) -> Vec<&str> {
    harness.state.open_work_items().filter(|item| item.caller_for_help().is_some()).map(|item| &**item.title()).collect()
}

#[test]
fn a_call_for_help_is_one_alarm_until_the_person_is_no_longer_sought() {
    let mut harness = site();
    harness.at = Timestamp(START + 10 * MINUTE);
    let seen = LastSeen { inside: true, site: "hq".into(), zone: None, device: "hq/stairs".into(), at: Timestamp(START), offset_ms: 0 };
    harness.state.presence.insert("vera".into(), seen);
    let open = ["vera needs help. Last door: hq/stairs"];
    let steps = [
        (Some(Missing), false),
        (Some(NeedsHelp), true),
        (Some(NeedsHelp), true),
        (Some(Missing), true),
        (Some(Safe), false),
        (Some(NeedsHelp), true),
        (None, false),
    ];
    for (minute, (state, is_open)) in (1..).zip(steps) {
        mark(&mut harness, &[new_mark(&minute.to_string(), "vera", state, minute)]).unwrap();
        assert_eq!(calls(&harness), &open[..usize::from(is_open)], "minute {minute}");
        assert_eq!(harness.state.effects.len(), usize::from(is_open), "its message ends with it");
    }
    mark(&mut harness, &[new_mark("late", "vera", Some(NeedsHelp), 2)]).unwrap();
    assert!(calls(&harness).is_empty(), "a mark that no longer counts raises nothing");

    let crowd: Vec<NewMark> = (0..=CALLS_MAX).map(|number| format!("p{number}")).map(|id| new_mark(&id, &id, Some(NeedsHelp), 9)).collect();
    mark(&mut harness, &crowd).unwrap();
    assert_eq!((calls(&harness).len(), harness.state.roll_call.sought()), (CALLS_MAX, CALLS_MAX + 1));
    let started_at = harness.state.roll_call.started_at.unwrap();
    finish(&mut harness, started_at).unwrap();
    assert!(calls(&harness).is_empty());

    let mut released = site();
    released.state.semantics = 3;
    mark(&mut released, &[new_mark("1", "vera", Some(NeedsHelp), 0)]).unwrap();
    assert!(calls(&released).is_empty());
}
