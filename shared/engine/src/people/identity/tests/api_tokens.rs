//! Owners, renewal and expiry of API tokens under semantics version 3.

use super::{mesh, send};
use crate::command::IdentityCommand;
use crate::fixture::SECOND_VERSION;
use crate::people::identity::humans_behind;
use crate::state::identity::{ApiToken, TokenChange, TokenKind};
use crate::state::{Node, State};
use crate::{Command, Entry, apply};
use spalla_shared::cloud_messages::OutboxClass;
use spalla_shared::event::OwnEvent;
use spalla_shared::id::{Actor, NodeId};
use spalla_shared::semantics::GOVERNANCE;
use spalla_shared::time::Timestamp;
use spalla_shared::verb::Verb;

const DAY: i64 = 86_400_000;

fn mesh_under(semantics: u32) -> State {
    let mut state = mesh();
    state.semantics = semantics;
    state
}

/// The hash of its secret is its name.
fn add(state: &mut State, name: &str, by: &str, days: i64) {
    let (created_at, expires_at) = (state.clock, Timestamp(state.clock.0 + days * DAY));
    let token =
        ApiToken { name: name.into(), allows: vec![Verb::View], sites: Vec::new(), created_at, expires_at, by: by.into(), kind: None };
    send(state, created_at.0, IdentityCommand::AddApiToken { hash: name.into(), token }).unwrap();
}

fn remove(state: &mut State, name: &str) {
    send(state, 0, IdentityCommand::RemoveApiToken { name: name.into(), by: Actor::system() }).unwrap();
}

fn renew(state: &mut State, name: &str, by: &str, new_hash: Option<&str>, to_service: bool) -> Result<(), String> {
    let until = Timestamp(state.clock.0 + 365 * DAY);
    let change = TokenChange::Renew { name: name.into(), hash: name.into(), until, new_hash: new_hash.map(Into::into), to_service };
    send(state, 0, IdentityCommand::ChangeApiToken { change, by: by.into() }).map(drop)
}

fn run(state: &mut State, day: i64, command: Command) {
    let entry = Entry { index: state.applied + 1, at: Timestamp(day * DAY), command };
    apply(state, &entry).reply.unwrap();
}

fn humans(state: &State, actor: &str) -> Vec<String> {
    humans_behind(state, &actor.into()).iter().map(ToString::to_string).collect()
}

fn count(state: &State, class: OutboxClass, kind: &str) -> usize {
    state.outbox.items.iter().filter(|item| item.class == class && *item.event.kind == *kind).count()
}

#[test]
fn one_human_stands_behind_each_name_and_chain_of_tokens() {
    let mut state = mesh_under(GOVERNANCE);
    state.people.change_all(|person| &*person.id == "max", |person| _ = person.contact.insert("email".into(), "max@example.com".into()));
    add(&mut state, "first", "user:max", 9);
    add(&mut state, "second", "token:first", 9);
    add(&mut state, "cloud", "token:second", 9);
    add(&mut state, "third", "token:cloud", 9);
    remove(&mut state, "first");
    add(&mut state, "first", "user:anna", 9);
    for actor in ["user:max", "token:second", "token:cloud", "token:third"] {
        assert_eq!(humans(&state, actor), ["max"], "{actor}");
    }
    assert_eq!(humans(&state, "cloud:Max@example.com"), ["Max@example.com", "max"]);
    assert!(humans(&state, "local:1").is_empty() && humans(&state, "token:unknown").is_empty());
}

#[test]
fn tokens_of_the_release_get_their_owners_and_notices_with_the_upgrade() {
    let mut state = mesh_under(SECOND_VERSION);
    for (name, by, days) in [("own", "user:max", 365), ("child", "token:own", 365), ("cloud", "user:max", 40), ("erp", "local:1", 365)] {
        add(&mut state, name, by, days);
    }
    assert_eq!(renew(&mut state, "erp", "local:1", None, false), Err("unsupported".into()));
    state.nodes.insert(NodeId(1), Node { site: "hq".into(), boot: 1, version: "1".into(), api: None, up_at: Timestamp(0) });
    run(&mut state, 20, Command::ReportSemantics { node: NodeId(1), semantics: GOVERNANCE });
    run(&mut state, 20, Command::EnableSemantics { version: GOVERNANCE });
    assert_eq!(count(&state, OutboxClass::Alarm, OwnEvent::TokenExpiring.as_str()), 1);
    remove(&mut state, "own");
    send(&mut state, 0, IdentityCommand::SetPassword { person: "max".into(), password_hash: None, by: Actor::system() }).unwrap();
    let names: Vec<&str> = state.identity.api_tokens.values().map(|token| &*token.name).collect();
    assert_eq!(names, ["cloud", "erp"]);
}

#[test]
fn the_secret_of_the_control_plane_ends_with_whoever_had_it() {
    let mut state = mesh_under(GOVERNANCE);
    add(&mut state, "cloud", "user:max", 365);
    renew(&mut state, "cloud", "user:anna", Some("annas"), false).unwrap();
    for (person, works) in [("max", true), ("anna", false)] {
        send(&mut state, 0, IdentityCommand::SetPassword { person: person.into(), password_hash: None, by: Actor::system() }).unwrap();
        assert_eq!((state.identity.api_tokens.contains_key("annas"), state.identity.token_named("cloud").is_some()), (works, true));
    }
}

#[test]
fn a_token_that_is_renewed_every_day_for_a_short_time_raises_no_alarm() {
    let mut state = mesh_under(GOVERNANCE);
    add(&mut state, "erp", "local:1", 2);
    for day in 1..40 {
        let until = Timestamp((day + 2) * DAY);
        let change = TokenChange::Renew { name: "erp".into(), hash: "erp".into(), until, new_hash: None, to_service: false };
        run(&mut state, day, Command::Identity(IdentityCommand::ChangeApiToken { change, by: "token:erp".into() }));
    }
    assert_eq!(count(&state, OutboxClass::Alarm, OwnEvent::TokenExpiring.as_str()), 0);
}

#[test]
fn only_its_owner_gets_a_new_secret_of_a_personal_token() {
    let mut state = mesh_under(GOVERNANCE);
    add(&mut state, "entra", "user:max", 9);
    assert_eq!(renew(&mut state, "entra", "user:anna", Some("new"), false), Err("forbidden".into()));
    renew(&mut state, "entra", "user:anna", None, true).unwrap();
    assert_eq!(state.identity.api_tokens["entra"].kind, Some(TokenKind::Service { known_to: ["max".into()].into() }));
    renew(&mut state, "entra", "user:anna", Some("new"), false).unwrap();
    assert_eq!(humans(&state, "token:entra"), ["anna"]);
    assert_eq!(renew(&mut state, "entra", "user:max", None, false), Err("not-found".into()), "it was meant for the old secret");
}

#[test]
fn people_are_warned_a_week_before_the_end_of_a_token_for_a_month() {
    let mut state = mesh_under(GOVERNANCE);
    add(&mut state, "entra", "local:1", 30);
    for (day, alarms, tasks) in [(22, 0, 0), (23, 1, 1), (29, 1, 1), (30, 2, 1), (60, 2, 0)] {
        run(&mut state, day, Command::TimersDue);
        assert_eq!(
            (count(&state, OutboxClass::Alarm, OwnEvent::TokenExpiring.as_str()), state.work_items.len()),
            (alarms, tasks),
            "day {day}"
        );
    }
}

#[test]
fn people_are_warned_a_month_before_a_token_ends_until_it_is_renewed() {
    let mut state = mesh_under(GOVERNANCE);
    add(&mut state, "entra", "local:1", 365);
    add(&mut state, "short", "local:1", 7);
    for (day, alarms) in [(334, 0), (335, 1), (357, 1), (358, 2), (365, 3), (380, 3)] {
        run(&mut state, day, Command::TimersDue);
        assert_eq!(
            (count(&state, OutboxClass::Alarm, OwnEvent::TokenExpiring.as_str()), state.work_items.len()),
            (alarms, alarms.min(1)),
            "day {day}"
        );
    }
    renew(&mut state, "entra", "user:anna", None, false).unwrap();
    assert_eq!((count(&state, OutboxClass::State, OwnEvent::TokenExpiryEnded.as_str()), state.work_items.len()), (1, 0));
    run(&mut state, 380 + 335, Command::TimersDue);
    assert_eq!(count(&state, OutboxClass::Alarm, OwnEvent::TokenExpiring.as_str()), 4);
    remove(&mut state, "entra");
    assert!(state.work_items.is_empty() && state.identity.token_notices.is_empty() && state.identity.token_review_at.is_none());
}
