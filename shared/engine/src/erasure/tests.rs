use crate::command::{Accepted, Command};
use crate::fixture::test_state;
use crate::record::RecordBody;
use crate::state::identity::Account;
use crate::state::presence::LastSeen;
use crate::state::visit::{Visit, VisitState, Visitor};
use crate::tests::harness::Harness;
use spalla_shared::erasure::Erasure;
use spalla_shared::id::Actor;
use spalla_shared::resource::{Person, Resource};
use spalla_shared::time::Timestamp;

fn visit(name: &str, host: &str) -> Visit {
    Visit {
        journey: None,
        state: VisitState::Gone,
        reason: None,
        site: None,
        visitor: Visitor { name: name.into(), ..Visitor::default() },
        host: Some(host.into()),
        room: None,
        from: None,
        until: None,
        credential: None,
        created_at: Timestamp(0),
        arrived_at: None,
        left_at: None,
        changed_at: Timestamp(0),
        remove_at: Timestamp(9),
    }
}

#[test]
fn nothing_in_the_state_names_an_erased_person() {
    let id = "vera@example.com";
    let mut state = test_state();
    state.plans.clear();
    let person = Person { id: id.into(), name: "Vera Vogel".into(), roles: vec!["guard".into()], ..Person::default() };
    state.people.insert(id.into(), person);
    let mut harness = Harness::of(state, &[]);
    let state = &mut harness.state;
    state.identity.accounts.insert(id.into(), Account::default());
    state.visits.insert("v1".into(), visit("Vera Vogel", "anna"));
    state.visits.insert("v2".into(), visit("Tom Test", id));
    state.index = crate::state::index::Index::build(state);
    let seen = LastSeen { inside: true, site: "hq".into(), zone: None, device: "hq/door-1".into(), at: Timestamp(0), offset_ms: 0 };
    state.presence.insert(id.into(), seen);
    let erasure = Erasure::new("erased-1", "salt", harness.at, id, ["Vera Vogel"]);
    let command = Command::Erase { erasure, by: Actor::from("user:max") };
    harness.records.clear();
    assert_eq!(harness.apply(command.clone()).reply, Ok(Accepted::Applied));
    let text = format!("{:?}", harness.state);
    assert!(!text.contains("vera") && !text.contains("Vera"), "{text}");
    assert!(harness.state.visits.len() == 1 && harness.state.presence["erased-1"].inside, "the evacuation list still counts everybody");
    let named = harness.records.iter().filter(|record| matches!(record, RecordBody::Audit(audit) if format!("{audit:?}").contains("vera")));
    assert_eq!(named.count(), 0, "the audit trail names the person again");
    assert_eq!(harness.apply(command).reply, Ok(Accepted::Duplicate));
}

#[test]
fn whom_a_restore_erases_again_an_old_list_does_not_activate() {
    let person = Person { id: "otto".into(), ..Person::default() };
    let import = |harness: &mut Harness| {
        let deploy = crate::declare::validation::deploy(&harness.state, vec![Resource::Person(person.clone())], Actor::system());
        harness.apply(deploy.unwrap()).reply.unwrap();
    };
    let mut harness = Harness::new(&[]);
    import(&mut harness);
    let mut erasure = Erasure::empty("erased-1", "salt", harness.at);
    erasure.add_id("otto");
    super::erase_before_restore(&mut harness.state, &[erasure]);
    assert!(harness.state.people.get("otto").is_none());
    import(&mut harness);
    assert!(!harness.state.people["otto"].is_active());
}
