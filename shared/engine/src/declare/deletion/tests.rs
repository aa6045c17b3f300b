use crate::command::{Accepted, Checked, Command};
use crate::fixture::{add_credentials_for_door_1, call_from, test_state};
use crate::state::identity::Account;
use crate::state::index::Index;
use crate::tests::harness::Harness;
use crate::{ApplyContext, State};
use spalla_shared::id::{Actor, DeviceId};
use spalla_shared::resource::{Person, Resource, ResourceKey, ResourceKind};
use spalla_shared::semantics::{BASELINE, DELETIONS};
use spalla_shared::time::Timestamp;

fn harness(mut state: State) -> Harness {
    state.plans.clear();
    let mut harness = Harness::of(state, &[]);
    harness.state.index = Index::build(&harness.state);
    harness
}

fn delete(harness: &mut Harness, kind: ResourceKind, name: &str) -> Result<Accepted, String> {
    let checked = Checked { semantics: DELETIONS, declared_index: harness.state.declared_index };
    let command = Command::Delete { resource: ResourceKey::new(kind, name), checked, by: Actor::from("user:max") };
    harness.apply(command).reply.map_err(|rejection| format!("{}: {}", rejection.code, rejection.message))
}

/// Its gateway disconnects a deleted door, so that no flow could lock it any more.
#[test]
fn a_door_that_a_flow_keeps_open_is_not_deleted() {
    let mut state = test_state();
    state.semantics = DELETIONS;
    let mut context = ApplyContext::new(&mut state, 1, Timestamp(0));
    call_from(&mut context, "fire", "f", "device.command", r#"{"target":"hq/door-2","command":"stayOpen"}"#);
    let mut harness = harness(state);
    let refused = delete(&mut harness, ResourceKind::Device, "hq/door-2").unwrap_err();
    assert!(refused.contains("flow test/fire keeps it open") && refused.contains("instance f sends it a command"), "{refused}");
    assert!(harness.state.devices.contains_key(&DeviceId::new("hq/door-2")));
    harness.state.device_commands.holds.clear();
    harness.state.effects.clear();
    harness.state.index = Index::build(&harness.state);
    delete(&mut harness, ResourceKind::Device, "hq/door-2").unwrap();
    assert!(!harness.state.devices.contains_key(&DeviceId::new("hq/door-2")));
    assert!(delete(&mut harness, ResourceKind::Device, "hq/door-2").unwrap_err().starts_with("not-found"));
}

/// A visitor who is inside needs the pass to get out.
#[test]
fn an_area_with_valid_passes_is_not_deleted() {
    let mut state = test_state();
    state.semantics = DELETIONS;
    add_credentials_for_door_1(&mut state, Timestamp::MAX);
    for grant in state.grants.values_mut() {
        grant.area = Some("main".into());
    }
    let mut harness = harness(state);
    let refused = delete(&mut harness, ResourceKind::Area, "main").unwrap_err();
    assert!(refused.contains("lets somebody in until"), "{refused}");
    assert!(harness.state.areas.contains_key("main"));
}

#[test]
fn a_deleted_person_has_no_login_and_old_sessions_stay_invalid() {
    let mut harness = harness(test_state());
    let accounts = &mut harness.state.identity.accounts;
    accounts.insert("anna".into(), Account { epoch: 7, ..Account::default() });
    let refused = delete(&mut harness, ResourceKind::Person, "anna").unwrap_err();
    assert!(refused.contains("the only account"), "{refused}");
    harness.state.identity.accounts.insert("ben".into(), Account::default());
    delete(&mut harness, ResourceKind::Person, "anna").unwrap();
    assert!(!harness.state.people.contains_key("anna") && !harness.state.identity.accounts.contains_key("anna"));
    // Someone else gets the same address later.
    let again = Resource::Person(Person { id: "anna".into(), ..Person::default() });
    let command = crate::declare::validation::deploy(&harness.state, vec![again], Actor::system()).unwrap();
    harness.apply(command).reply.unwrap();
    let epoch = harness.state.identity.account_mut(&"anna".into()).epoch;
    assert!(epoch > 8, "a session of epoch 7 or 8 would be valid again: {epoch}");
}

#[test]
fn a_deletion_needs_the_checked_state_and_new_semantics() {
    let mut harness = harness(test_state());
    let checked = Checked { semantics: DELETIONS, declared_index: harness.state.declared_index + 1 };
    let resource = ResourceKey::new(ResourceKind::Person, "cem");
    let command = Command::Delete { resource, checked, by: Actor::system() };
    assert_eq!(&*harness.apply(command).reply.unwrap_err().code, "stale");
    harness.state.semantics = BASELINE;
    assert!(delete(&mut harness, ResourceKind::Person, "cem").unwrap_err().starts_with("unsupported"));
    assert!(harness.state.people.contains_key("cem"));
}
