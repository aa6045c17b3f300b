//! Declares resources: validates them on this gateway and proposes them. If other resources were declared in between, it starts again from
//! the new state.

use crate::declare::supported_semantics;
use spalla_api::ApiError;
use spalla_broker::blocking;
use spalla_consensus::{GroupRef, ProposeError, Receipt, is_large_deploy};
use spalla_engine::core::semantics;
use spalla_engine::declare::deploy::STALE;
use spalla_engine::declare::{change_control, staged, validation};
use spalla_engine::{Accepted, Command, Rejection, State};
use spalla_shared::id::{Actor, WorkItemId};
use spalla_shared::resource::Resource;
use std::cell::Cell;
use std::future::ready;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// How long concurrent deploys may keep this one from being accepted. Of those in flight, one is accepted each time.
pub(super) const RETRY_TIME_MAX: Duration = Duration::from_secs(10);
/// How long a command is repeated: longer than an election, and shorter than a staged deploy takes to expire.
pub(super) const REPEAT_TIME_MAX: Duration = Duration::from_secs(30);
const REPEAT_DELAY: Duration = Duration::from_millis(100);

tokio::task_local! {
    /// Whether the request that this task serves has committed a declaration. Its response then waits for the buildings.
    pub static HAS_DECLARED: Cell<bool>;
}

#[derive(Debug, thiserror::Error)]
pub enum DeployError {
    #[error(transparent)]
    Rejected(#[from] Rejection),
    #[error(transparent)]
    Propose(#[from] ProposeError),
}

impl From<DeployError> for ApiError {
    fn from(error: DeployError) -> Self {
        match error {
            DeployError::Rejected(rejection) => rejection.into(),
            DeployError::Propose(error) => error.into(),
        }
    }
}

pub struct Deployed {
    /// Log index of the deploy.
    pub index: u64,
    /// Titles of the resources that changed: `device hq/door-1`.
    pub changed: Vec<Arc<str>>,
    /// Nothing has changed yet: the change waits for the votes on these work items.
    pub pending: Vec<WorkItemId>,
    /// An earlier attempt was committed, so `changed` is unknown.
    pub is_duplicate: bool,
}

impl Deployed {
    pub(super) fn new(index: u64, accepted: Accepted) -> Self {
        // Feeds and the gateway itself declare outside of requests.
        let _ = HAS_DECLARED.try_with(|has_declared| has_declared.set(true));
        let is_duplicate = accepted == Accepted::Duplicate;
        let (changed, pending) = match accepted {
            Accepted::Deployed { changed } => (changed, Vec::new()),
            Accepted::Flow { key } => (vec![key.to_string().into()], Vec::new()),
            Accepted::ChangePending { work_items, .. } => (Vec::new(), work_items),
            _ => (Vec::new(), Vec::new()),
        };
        Self { index, changed, pending, is_duplicate }
    }
}

/// Declares the resources that `derive` makes from the declared ones, with what they refer to in the library, all or none.
/// `derive` is called again if others were declared in
/// between, so that their changes are kept. Also returns the second result of its last call. Refused if the change needs approvals.
pub async fn update<T, E: From<DeployError>>(
    group: &GroupRef,
    by: &Actor,
    derive: impl Fn(&State) -> Result<(Vec<Resource>, T), E>,
) -> Result<(Deployed, T), E> {
    let mut derived = None;
    let deployed = propose(group, |state| {
        let (mut resources, result) = derive(state)?;
        spalla_library::add_missing(state, &mut resources).map_err(DeployError::from)?;
        derived = Some(result);
        let command = validation::deploy(state, resources, by.clone()).map_err(DeployError::from)?;
        // `apply` checks this only from semantics version 3 on.
        change_control::check_direct(state, &command).map_err(DeployError::from)?;
        Ok::<_, E>(command)
    });
    let deployed = deployed.await?;
    match derived {
        Some(result) => Ok((deployed, result)),
        None => unreachable!("a command is proposed only after `derive` returned"),
    }
}

/// Whether new semantics that all gateways support are being switched on, which takes a moment after the start of a mesh or after an upgrade.
pub(super) fn is_enabling_semantics(group: &GroupRef) -> bool {
    let (state, supported) = (group.state().read(), supported_semantics::supported());
    // A gateway that has just started reports in a moment what its build supports.
    let has_reported = |node| state.reported_semantics(node).is_some();
    state.semantics < supported && !semantics::unsupported_by(&state, supported).is_some_and(has_reported)
}

/// Waits until this gateway has applied everything that was accepted before the call. The leader fires due timers anyway.
pub async fn catch_up(group: &GroupRef) -> bool {
    group.propose(Command::TimersDue).await.is_ok()
}

/// Holds a deploy back while a large one has priority: checking that one takes so long that it would otherwise never be current.
pub(super) async fn give_way(group: &GroupRef) {
    let deadline = Instant::now() + Duration::from_millis(staged::PRIORITY_MS);
    let mut applied = group.applied();
    loop {
        applied.borrow_and_update();
        let until = staged::priority_until(&group.state().read());
        let remaining = Duration::from_millis(until.since(group.now())).min(deadline.saturating_duration_since(Instant::now()));
        if remaining.is_zero() || !matches!(tokio::time::timeout(remaining, applied.changed()).await, Ok(Ok(()))) {
            return;
        }
    }
}

/// Runs long work on a thread of its own, so that it delays no other request.
pub async fn in_background<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    match blocking::spawn(work).await.map_err(tokio::task::JoinError::try_into_panic) {
        Ok(result) => result,
        Err(Ok(panic)) => std::panic::resume_unwind(panic),
        // The runtime is shutting down, and drops this task too.
        Err(Err(_)) => std::future::pending().await,
    }
}

/// `command` is called with the state that the command is for. The log accepts the command only if that state is still the current one.
pub async fn propose<E: From<DeployError>>(group: &GroupRef, mut command: impl FnMut(&State) -> Result<Command, E>) -> Result<Deployed, E> {
    propose_checked(group, || ready(command(&group.state().read()))).await
}

/// As [`propose`], for a `command` that reads the state by itself.
pub(super) async fn propose_checked<E: From<DeployError>, F: Future<Output = Result<Command, E>>>(
    group: &GroupRef,
    mut command: impl FnMut() -> F,
) -> Result<Deployed, E> {
    let mut deadline = Instant::now() + RETRY_TIME_MAX;
    let mut applied = group.applied();
    let mut is_current = group.current_leadership().is_self;
    let latest = deadline + Duration::from_millis(staged::PRIORITY_MS);
    loop {
        let held_at = Instant::now();
        give_way(group).await;
        deadline = latest.min(deadline + held_at.elapsed());
        applied.borrow_and_update();
        let checked = command().await;
        let command = match checked {
            Ok(command) => command,
            // What is missing may have been declared at another gateway a moment ago.
            Err(_) if !is_current && catch_up(group).await => {
                is_current = true;
                continue;
            }
            Err(error) => return Err(error),
        };
        // Applying it can take longer than a proposal waits.
        let is_large = is_large_deploy(&group.state().read(), &command);
        let receipt = if is_large { propose_until_known(group, command).await } else { group.propose(command).await };
        let receipt = receipt.map_err(DeployError::from)?;
        match receipt.reply {
            Ok(accepted) => return Ok(Deployed::new(receipt.index, accepted)),
            // The local state contains the other deploy by now: a proposal returns after this gateway has applied it.
            Err(rejection) if &*rejection.code == STALE && Instant::now() < deadline => {}
            Err(rejection) if &*rejection.code == "unsupported" && Instant::now() < deadline && is_enabling_semantics(group) => {
                // Ends early at any change, also the awaited one.
                let _ = tokio::time::timeout_at(deadline, applied.changed()).await;
            }
            Err(rejection) => return Err(DeployError::from(rejection).into()),
        }
    }
}

/// For a command whose repetition has no effect.
/// Continues with a new leader. After an attempt with an unknown outcome, no failure proves that the command was not applied.
pub(super) async fn propose_until_known(group: &GroupRef, command: Command) -> Result<Receipt, ProposeError> {
    let deadline = Instant::now() + REPEAT_TIME_MAX;
    let mut is_unknown = false;
    loop {
        let error = match group.propose(command.clone()).await {
            Ok(receipt) => return Ok(receipt),
            Err(error) => error,
        };
        is_unknown |= error == ProposeError::Unknown;
        let is_temporary = matches!(error, ProposeError::Unknown | ProposeError::NoQuorum(_) | ProposeError::Busy(_));
        if !is_temporary || Instant::now() >= deadline {
            return Err(if is_unknown { ProposeError::Unknown } else { error });
        }
        tokio::time::sleep(REPEAT_DELAY).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::effects::test_support::LocalGroup;
    use spalla_shared::id::DeviceId;
    use spalla_shared::resource::Device;

    #[tokio::test]
    async fn a_concurrent_change_of_the_same_device_is_kept() {
        let local = LocalGroup::new(1, &["hq/door-1"]);
        let group: GroupRef = local.clone();
        let id = DeviceId::new("hq/door-1");
        let declared = |state: &State| state.devices[&id].device.clone();
        let renamed = Device { title: "North door".into(), ..declared(&group.state().read()) };
        let competing = validation::deploy(&group.state().read(), vec![Resource::Device(renamed)], Actor::system()).unwrap();
        *local.competing.lock() = Some(competing);
        let moved = |state: &State| -> Result<_, DeployError> {
            let device = Device { zone: Some("lobby".into()), ..declared(state) };
            Ok((vec![Resource::Device(device.clone())], device))
        };
        let (_, device) = update(&group, &Actor::system(), moved).await.unwrap();
        assert_eq!((&*device.title, device.zone.as_deref()), ("North door", Some("lobby")));
        assert_eq!(declared(&group.state().read()), device);
    }

    #[tokio::test]
    async fn a_follower_knows_what_was_declared_at_another_gateway_a_moment_ago() {
        let local = LocalGroup::new(1, &["hq/door-1"]);
        local.set_leader(false);
        let group: GroupRef = local.clone();
        let declared = |state: &State| state.devices[&DeviceId::new("hq/door-1")].device.clone();
        let renamed = Device { title: "North door".into(), ..declared(&group.state().read()) };
        *local.competing.lock() =
            Some(validation::deploy(&group.state().read(), vec![Resource::Device(renamed)], Actor::system()).unwrap());
        let move_north_door = |state: &State| -> Result<_, DeployError> {
            let device = declared(state);
            let is_known = &*device.title == "North door";
            let moved = Resource::Device(Device { zone: Some("lobby".into()), ..device });
            if is_known { Ok((vec![moved], ())) } else { Err(Rejection::new("invalid", "there is no north door").into()) }
        };
        update(&group, &Actor::system(), move_north_door).await.unwrap();
        assert_eq!(declared(&group.state().read()).zone.as_deref(), Some("lobby"));
        let invalid = |_: &State| -> Result<(Vec<Resource>, ()), DeployError> { Err(Rejection::new("invalid", "never valid").into()) };
        assert!(update(&group, &Actor::system(), invalid).await.is_err());
    }
}
