use super::*;
use crate::declare::change_control::vote;
use crate::declare::deploy::update;
use crate::effects::test_support::{LocalGroup, NODE};
use spalla_api::ErrorCode;
use spalla_engine::command::StagedCommand;
use spalla_engine::declare::validation;
use spalla_shared::resource::Person;
use spalla_shared::semantics::STAGED_DEPLOYS;
use std::sync::atomic::{AtomicUsize, Ordering};

const COUNT: usize = ENTRY_RESOURCES_MAX + 200;

fn person(id: &str, name: &str) -> Resource {
    Resource::Person(Person { id: id.into(), name: name.into(), ..Person::default() })
}

fn people(count: usize) -> Vec<Resource> {
    (0..count).map(|number| person(&format!("p{number}"), "")).collect()
}

fn mesh(semantics: u32) -> Arc<LocalGroup> {
    let local = LocalGroup::new(1, &[]);
    local.change(|state| {
        state.semantics = semantics;
        state.supported_semantics.insert(NODE, semantics);
    });
    local
}

/// `during_check` is called with the number of each check, after the state was copied for it.
async fn declare(
    local: &Arc<LocalGroup>,
    resources: Vec<Resource>,
    during_check: impl Fn(&LocalGroup, usize) + Send + Sync + 'static,
) -> Result<Deployed, ApiError> {
    let (group, local, checks): (GroupRef, _, _) = (local.clone(), local.clone(), AtomicUsize::new(0));
    let precondition: Precondition = Box::new(move |_| {
        during_check(&local, checks.fetch_add(1, Ordering::Relaxed));
        Ok(())
    });
    let deployment = Deployment::check(resources).unwrap();
    LargeDeploy { deployment, by: Actor::system(), reason: Reason::default(), precondition }.declare(&group).await
}

fn compete(local: &LocalGroup, resource: Resource) {
    let command = local.change(|state| validation::deploy(state, vec![resource], Actor::system()).unwrap());
    *local.competing.lock() = Some(command);
}

fn parts(local: &LocalGroup) -> usize {
    local.count(|command| matches!(command, Command::Staged(StagedCommand::Add { .. })))
}

/// Numbers of declared people and of staged deploys.
fn counts(local: &LocalGroup) -> (usize, usize) {
    local.change(|state| (state.people.len(), state.staged_deploys.len()))
}

#[tokio::test]
async fn only_what_changes_enters_the_log() {
    let local = mesh(STAGED_DEPLOYS);
    assert_eq!(declare(&local, people(COUNT), |_, _| {}).await.unwrap().changed.len(), COUNT);
    assert_eq!((parts(&local), counts(&local)), (2, (COUNT, 0)));
    local.log.lock().clear();
    assert!(declare(&local, people(COUNT), |_, _| {}).await.unwrap().changed.is_empty());
    assert_eq!(*local.log.lock(), [Command::TimersDue]);
    assert_eq!(declare(&local, people(COUNT + 1), |_, _| {}).await.unwrap().changed.len(), 1);
    assert_eq!(local.count(|command| matches!(command, Command::Deploy { resources, .. } if resources.len() == 1)), 1);
}

#[tokio::test]
async fn lost_replies_neither_repeat_nor_hide_the_deploy() {
    let local = mesh(STAGED_DEPLOYS);
    let group: GroupRef = local.clone();
    let mut staging = Staging::new(&group);
    *local.replies_to_lose.lock() = 1;
    staging.add(people(2)).await.unwrap();
    *local.replies_to_lose.lock() = 1;
    let command = validation::deploy(&group.state().read(), Vec::new(), Actor::system()).unwrap();
    assert!(staging.commit(command).await.unwrap().reply.is_ok());
    assert_eq!((counts(&local).0, local.records.lock().len()), (2, 2));
}

#[tokio::test]
async fn a_concurrent_deploy_is_kept_and_the_parts_are_not_sent_again() {
    let local = mesh(STAGED_DEPLOYS);
    let first = |local: &LocalGroup, check: usize| {
        if check == 0 {
            compete(local, person("other", ""));
        }
    };
    declare(&local, people(COUNT), first).await.unwrap();
    assert_eq!((parts(&local), counts(&local)), (2, (COUNT + 1, 0)));
}

#[tokio::test]
async fn a_resource_that_was_unchanged_at_the_first_check_is_declared_too() {
    let local = mesh(STAGED_DEPLOYS);
    declare(&local, people(1), |_, _| {}).await.unwrap();
    let first = |local: &LocalGroup, check: usize| {
        if check == 0 {
            compete(local, person("p0", "Renamed"));
        }
    };
    assert_eq!(declare(&local, people(COUNT), first).await.unwrap().changed.len(), COUNT);
    assert_eq!((local.change(|state| state.people["p0"].name.is_empty()), counts(&local)), (true, (COUNT, 0)));
}

#[tokio::test]
async fn a_deploy_that_never_becomes_current_leaves_nothing() {
    let local = mesh(STAGED_DEPLOYS);
    let always = |local: &LocalGroup, check: usize| compete(local, person("other", &check.to_string()));
    let error = declare(&local, people(COUNT), always).await.err().unwrap();
    assert_eq!((error.code, counts(&local)), (ErrorCode::Stale, (1, 0)));
}

#[tokio::test]
async fn a_small_deploy_waits_while_a_large_one_has_priority() {
    let local = mesh(STAGED_DEPLOYS);
    let (group, by): (GroupRef, _) = (local.clone(), Actor::system());
    let staging = Staging::new(&group);
    staging.prioritise().await.unwrap();
    let mut small = std::pin::pin!(update(&group, &by, |_| Ok::<_, DeployError>((people(1), ()))));
    assert!(futures::poll!(&mut small).is_pending());
    staging.discard().await;
    assert_eq!(small.await.unwrap().0.changed.len(), 1);
}

#[test]
fn parts_are_bounded_in_bytes_and_a_resource_that_fits_none_is_named() {
    let large = |id: &str, len: usize| person(id, &"x".repeat(len));
    let parts = split(vec![large("a", 70_000), large("b", 70_000), large("c", 1), large("d", 500_000), large("e", 1)]).unwrap();
    assert_eq!(parts.iter().map(Vec::len).collect::<Vec<_>>(), [1, 2, 1, 1]);
    assert_eq!(split(vec![large("f", COMMAND_LEN_MAX)]).unwrap_err().resource.as_deref(), Some("person f"));
}

#[tokio::test]
async fn the_approval_of_a_large_change_outlasts_lost_replies() {
    let local = mesh(STAGED_DEPLOYS);
    let group: GroupRef = local.clone();
    let operator = |id: &str| Resource::Person(Person { id: id.into(), roles: ["operator".into()].into(), ..Person::default() });
    let policy = serde_json::json!({
        "name": "four-eyes", "mode": "enforce", "applies_to": { "actions": ["change"] },
        "require": { "approval": { "by": ["role:operator"] } },
    });
    let policy = Resource::Policy(serde_json::from_value(policy).unwrap());
    declare(&local, vec![operator("anna"), operator("ben"), policy], |_, _| {}).await.unwrap();
    let deployment = Deployment::check((0..COUNT).map(|number| operator(&format!("p{number}"))).collect()).unwrap();
    let deploy = LargeDeploy { deployment, by: Actor::user("anna"), reason: Reason::default(), precondition: Box::new(|_| Ok(())) };
    let item = deploy.declare(&group).await.unwrap().pending.remove(0);
    *local.replies_to_lose.lock() = 2;
    let voted = vote(&group, &item, &"approve".into(), None, &Actor::user("ben"), &"key".into()).await.unwrap();
    assert_eq!((voted.is_duplicate, counts(&local).0), (true, COUNT + 2));
}
