mod api_tokens;

use super::*;
use crate::command::MemberCommand;
use crate::state::identity::{ApiToken, MachineLogin, MachineLoginAnswer, Passkey};
use crate::state::roster::{Member, VotingPolicy};
use crate::{Command, Entry, State, apply};
use spalla_shared::id::{GroupId, RoleName};
use spalla_shared::resource::Person;
use spalla_shared::verb::Verb;

const HOUR: i64 = 3_600_000;

fn mesh() -> State {
    let mut state = State::new(GroupId::mesh());
    for id in ["anna", "max"] {
        let person = Person { id: id.into(), roles: vec!["host".into()], ..Person::default() };
        state.people.insert(id.into(), person);
    }
    state
}

fn send(state: &mut State, at: i64, command: IdentityCommand) -> Result<Accepted, String> {
    let entry = Entry { index: state.applied + 1, at: Timestamp(at), command: Command::Identity(command) };
    apply(state, &entry).reply.map_err(|rejection| rejection.code.to_string())
}

#[test]
fn a_login_code_is_valid_once_and_until_it_expires() {
    let mut state = mesh();
    let add = |code: &str, person: &str, until| IdentityCommand::AddLoginCode {
        is_mailed: false,
        code: code.into(),
        person: person.into(),
        until: Timestamp(until),
        by: Actor::user("max"),
    };
    let usage = |code: &str| IdentityCommand::UseLoginCode { code: code.into(), password_hash: Some("hash".into()) };
    assert_eq!(send(&mut state, 0, add("a", "zoe", HOUR)), Err("not-found".into()));
    assert_eq!(send(&mut state, 0, add("a", "anna", LOGIN_CODE_MAX_MS + 1)), Err("invalid".into()));
    send(&mut state, 0, add("a", "anna", HOUR)).unwrap();
    send(&mut state, 0, add("b", "anna", HOUR)).unwrap();
    send(&mut state, 1, usage("a")).unwrap();
    assert_eq!(state.identity.accounts["anna"].password_hash.as_deref(), Some("hash"));
    assert_eq!(send(&mut state, 2, usage("a")), Err("forbidden".into()), "used");
    assert_eq!(send(&mut state, HOUR, usage("b")), Err("forbidden".into()), "expired");
}

#[test]
fn a_new_password_ends_all_sessions() {
    let mut state = mesh();
    let set = |hash: Option<&str>| IdentityCommand::SetPassword {
        person: "anna".into(),
        password_hash: hash.map(Arc::from),
        by: Actor::user("anna"),
    };
    send(&mut state, 0, set(Some("one"))).unwrap();
    let before = state.identity.accounts["anna"].epoch;
    send(&mut state, 0, set(Some("two"))).unwrap();
    assert!(state.identity.accounts["anna"].epoch > before);
    let before = state.identity.accounts["anna"].epoch;
    send(&mut state, 0, IdentityCommand::EndSessions { person: "anna".into(), by: Actor::user("max") }).unwrap();
    assert!(state.identity.accounts["anna"].epoch > before);
}

#[test]
fn the_setup_code_creates_only_the_first_account() {
    let mut state = mesh();
    let first = |person: &str| IdentityCommand::AddFirstOperator { person: person.into(), password_hash: "hash".into() };
    send(&mut state, 0, first("max")).unwrap();
    assert_eq!(send(&mut state, 0, first("anna")), Err("forbidden".into()));
}

#[test]
fn api_tokens_have_unique_names_and_expire() {
    let mut state = mesh();
    let add = |hash: &str, name: &str| IdentityCommand::AddApiToken {
        hash: hash.into(),
        token: ApiToken {
            name: name.into(),
            allows: vec![Verb::View],
            sites: Vec::new(),
            created_at: Timestamp(0),
            expires_at: Timestamp(HOUR),
            by: Actor::user("max"),
            kind: None,
        },
    };
    send(&mut state, 0, add("a", "board")).unwrap();
    assert_eq!(send(&mut state, 0, add("b", "board")), Err("conflict".into()));
    let remove = |name: &str| IdentityCommand::RemoveApiToken { name: name.into(), by: Actor::user("max") };
    assert_eq!(send(&mut state, 0, remove("other")), Err("not-found".into()));
    send(&mut state, 1, remove("board")).unwrap();
    assert!(state.identity.api_tokens.is_empty());
    send(&mut state, 2, add("c", "board")).unwrap();
    send(&mut state, HOUR, add("d", "board")).unwrap();
    assert_eq!(state.identity.api_tokens.len(), 1, "the name of an expired token is free again");
}

#[test]
fn a_removed_gateway_loses_its_signing_keys() {
    for keep_credentials in [false, true] {
        let mut state = mesh();
        for node in [1, 2] {
            let member =
                Member { site: "hq".into(), address: format!("h{node}:1").into(), voting: VotingPolicy::Auto, joined_at: Timestamp(0) };
            state.roster.add_member(NodeId(node), member);
        }
        let add = |node, key: &str| IdentityCommand::AddSigningKey { node: NodeId(node), key: key.into() };
        send(&mut state, 0, add(1, "aa")).unwrap();
        for (at, key) in (0..).zip(["b0", "b1", "b2", "b3", "b4"]) {
            send(&mut state, at, add(2, key)).unwrap();
        }
        assert_eq!(send(&mut state, 0, add(1, "b4")), Err("conflict".into()));
        let keys: Vec<&str> = state.identity.signing_keys.keys().map(AsRef::as_ref).collect();
        assert_eq!(keys, ["aa", "b1", "b2", "b3", "b4"], "the oldest key of a gateway is dropped");
        assert_eq!(state.identity.signing_keys_with("b").count(), KEYS_PER_NODE_MAX);
        let remove = Command::Member(MemberCommand::Remove { node: NodeId(2), keep_credentials, by: Actor::user("max") });
        let entry = Entry { index: state.applied + 1, at: Timestamp(9), command: remove };
        apply(&mut state, &entry).reply.unwrap();
        assert_eq!(state.identity.signing_keys.len(), if keep_credentials { 1 + KEYS_PER_NODE_MAX } else { 1 });
        assert_eq!(send(&mut state, 9, add(2, "b5")), Err("forbidden".into()));
    }
}

#[test]
fn stolen_signing_key_is_revoked_without_removing_the_gateway() {
    let mut state = mesh();
    let add = |node, key: &str| IdentityCommand::AddSigningKey { node: NodeId(node), key: key.into() };
    for (node, key) in [(1, "aa"), (2, "b0"), (2, "b1")] {
        send(&mut state, 0, add(node, key)).unwrap();
    }
    let revoke = |keep: &str| IdentityCommand::RevokeSigningKeys { node: NodeId(2), keep: keep.into(), by: Actor::user("max") };
    assert_eq!(send(&mut state, 1, revoke("b1")), Err("unsupported".into()), "older builds do not know the command");
    state.semantics = spalla_shared::semantics::REVOCATION_OF_SIGNING_KEYS;
    for other in ["aa", "b2"] {
        assert_eq!(send(&mut state, 1, revoke(other)), Err("not-found".into()), "no key would be left");
    }
    send(&mut state, 1, revoke("b1")).unwrap();
    assert_eq!(state.identity.signing_keys.keys().map(AsRef::as_ref).collect::<Vec<&str>>(), ["aa", "b1"]);
}

#[test]
fn a_machine_gets_one_session_from_the_person_who_allows_it() {
    let mut state = mesh();
    state.semantics = spalla_shared::semantics::VERSION;
    let set = IdentityCommand::SetPassword { person: "anna".into(), password_hash: Some("hash".into()), by: Actor::user("anna") };
    send(&mut state, 0, set).unwrap();
    let add = |code: &str, until| {
        let login = MachineLogin {
            secret: "hash".into(),
            name: "build-7".into(),
            address: "10.0.0.7".into(),
            requested_at: Timestamp(0),
            expires_at: Timestamp(until),
            answer: MachineLoginAnswer::default(),
        };
        IdentityCommand::AddMachineLogin { code: code.into(), login }
    };
    let answer = |code: &str, allow| IdentityCommand::AnswerMachineLogin { code: code.into(), person: "anna".into(), allow };
    let take = |code: &str| IdentityCommand::UseMachineLogin { code: code.into() };
    let minute = 60_000;
    assert_eq!(send(&mut state, 0, add("A", 11 * minute)), Err("invalid".into()), "too long");
    for code in ["A", "B", "C", "D"] {
        send(&mut state, 0, add(code, 10 * minute)).unwrap();
    }
    send(&mut state, 1, answer("A", true)).unwrap();
    assert_eq!(send(&mut state, 2, answer("A", false)), Err("conflict".into()));
    assert_eq!(send(&mut state, 3, take("A")), Ok(Accepted::Account { person: "anna".into(), epoch: 1 }));
    assert_eq!(send(&mut state, 4, take("A")), Err("forbidden".into()), "used");
    send(&mut state, 5, answer("B", false)).unwrap();
    assert_eq!(send(&mut state, 6, take("B")), Err("forbidden".into()), "refused");
    send(&mut state, 7, answer("C", true)).unwrap();
    send(&mut state, 8, IdentityCommand::EndSessions { person: "anna".into(), by: Actor::user("max") }).unwrap();
    assert_eq!(send(&mut state, 9, take("C")), Err("forbidden".into()), "the sessions of the person were ended");
    assert_eq!(send(&mut state, 10 * minute, answer("D", true)), Err("forbidden".into()), "expired");
}

/// Anyone can ask, so the number of requests is limited.
#[test]
fn requests_of_machines_are_limited() {
    let mut state = mesh();
    state.semantics = spalla_shared::semantics::VERSION;
    let mut add = |code: usize| {
        let login = MachineLogin {
            secret: "hash".into(),
            name: "x".into(),
            address: "10.0.0.7".into(),
            requested_at: Timestamp(0),
            expires_at: Timestamp(60_000),
            answer: MachineLoginAnswer::default(),
        };
        send(&mut state, 0, IdentityCommand::AddMachineLogin { code: code.to_string().into(), login })
    };
    (0..MACHINE_LOGINS_MAX).for_each(|code| drop(add(code).unwrap()));
    assert_eq!(add(MACHINE_LOGINS_MAX), Err("limit".into()));
}

#[test]
fn the_identity_provider_gives_and_takes_the_roles_of_its_groups() {
    let mut state = mesh();
    state.semantics = spalla_shared::semantics::VERSION;
    let log_in = |subject: &str, person: &str, roles: &[&str]| IdentityCommand::LogInWithProvider {
        subject: subject.into(),
        person: person.into(),
        name: "".into(),
        roles: roles.iter().map(|role| RoleName::from(*role)).collect(),
    };
    let roles = |state: &State, person: &str| state.people[person].roles.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ");
    assert_eq!(send(&mut state, 0, log_in("p 1", "anna", &["guard"])), Err("forbidden".into()), "the first operator needs the setup code");
    send(&mut state, 0, IdentityCommand::AddFirstOperator { person: "max".into(), password_hash: "hash".into() }).unwrap();

    send(&mut state, 1, log_in("p 1", "anna", &["guard", "host"])).unwrap();
    assert_eq!(roles(&state, "anna"), "host guard");
    let host = [RoleName::from("host")];
    assert!(linked_account(&state, "p 1", &[RoleName::from("host"), RoleName::from("guard")]).is_some());
    assert!(linked_account(&state, "p 1", &host).is_none(), "she has left a group");
    send(&mut state, 2, log_in("p 1", "anna", &["host"])).unwrap();
    assert_eq!(roles(&state, "anna"), "host");
    // A new address, and a new employee with the old one.
    assert_eq!(send(&mut state, 3, log_in("p 1", "anna.new", &["host"])), Ok(Accepted::Account { person: "anna".into(), epoch: 0 }));
    assert_eq!(send(&mut state, 3, log_in("p 2", "anna", &["host"])), Err("forbidden".into()));

    assert_eq!(send(&mut state, 4, log_in("p 3", "zoe", &[])), Err("forbidden".into()), "neither declared nor in a group with a role");
    send(&mut state, 4, log_in("p 3", "zoe", &["guard"])).unwrap();
    assert_eq!(roles(&state, "zoe"), "guard");

    let remove = IdentityCommand::SetPassword { person: "anna".into(), password_hash: None, by: Actor::user("max") };
    send(&mut state, 5, remove).unwrap();
    assert_eq!(send(&mut state, 6, log_in("p 1", "anna", &["host"])), Err("forbidden".into()), "blocked by an operator");
    let code = IdentityCommand::AddLoginCode {
        code: "a".into(),
        person: "anna".into(),
        until: Timestamp(HOUR),
        by: Actor::user("max"),
        is_mailed: false,
    };
    send(&mut state, 7, code).unwrap();
    send(&mut state, 8, IdentityCommand::UseLoginCode { code: "a".into(), password_hash: None }).unwrap();
    send(&mut state, 9, log_in("p 1", "anna", &["host"])).unwrap();
}

#[test]
fn a_passkey_has_one_owner_and_ends_with_the_login_of_the_person() {
    let mut state = mesh();
    state.semantics = spalla_shared::semantics::VERSION;
    let add = |person: &str, id: &str| {
        let passkey = Passkey {
            id: id.into(),
            user: "00".into(),
            key: "00".into(),
            domain: "example.com".into(),
            name: "phone".into(),
            created_at: Timestamp(0),
        };
        IdentityCommand::AddPasskey { person: person.into(), passkey }
    };
    let owner = |state: &State, id: &str| find_passkey(state, id).map(|(person, ..)| person.to_string());
    send(&mut state, 0, add("anna", "a")).unwrap();
    assert_eq!(send(&mut state, 0, add("max", "a")), Err("conflict".into()));
    assert_eq!(owner(&state, "a").as_deref(), Some("anna"));
    send(&mut state, 0, add("anna", "b")).unwrap();
    send(&mut state, 0, IdentityCommand::RemovePasskey { person: "anna".into(), id: "a".into() }).unwrap();
    assert_eq!(owner(&state, "a"), None);
    send(&mut state, 0, IdentityCommand::SetPassword { person: "anna".into(), password_hash: None, by: Actor::user("max") }).unwrap();
    assert_eq!(owner(&state, "b"), None, "an operator removed the login");
    assert_eq!(send(&mut state, 0, add("anna", "c")), Err("forbidden".into()));
    assert_eq!(owner(&state, "c"), None, "her login is still blocked");
    (0..PASSKEYS_PER_PERSON_MAX).for_each(|id| drop(send(&mut state, 0, add("max", &id.to_string())).unwrap()));
    assert_eq!(send(&mut state, 0, add("max", "more")), Err("limit".into()));
}
