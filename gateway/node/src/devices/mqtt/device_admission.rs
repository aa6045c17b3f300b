//! Admits proposed devices: builds the resources that declare them. A person decides about it, or the declaration of their bridge
//! (`admits:`), which acts as `policy:BRIDGE` and uses the same command.
//!
//! The policy never admits devices that can open something, identify people, or need a password.

use super::discovered_devices::{Proposals, ProposedDevice};
use crate::declare::deploy::{DeployError, update};
use spalla_consensus::GroupRef;
use spalla_engine::{Rejection, State};
use spalla_shared::device::discovery::Announcement;
use spalla_shared::device::{FailMode, Profile};
use spalla_shared::id::{Actor, DeviceId};
use spalla_shared::resource::{Device, Resource};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Values that replace the proposed ones, and values that only a person can provide.
#[derive(Clone, Debug, Default)]
pub struct AdmissionOptions {
    pub id: Option<DeviceId>,
    pub profile: Option<Arc<str>>,
    pub title: Option<Arc<str>>,
    pub groups: Vec<Arc<str>>,
    pub zone: Option<Arc<str>>,
    pub opens: Option<DeviceId>,
    /// For the locks and barriers of a device that announced itself.
    pub fail_mode: Option<FailMode>,
    /// For the momentary openings of a device that announced itself: after how many milliseconds the device ends them.
    pub pulse_ms: Option<u64>,
    /// For a device with a login of its own.
    pub password_hash: Option<Arc<str>>,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AdmissionError {
    #[error("{0}")]
    Conflict(String),
    #[error("{0}")]
    Invalid(String),
}

/// The resources to deploy, the device last.
pub fn resources_to_deploy(
    state: &State,
    proposed: &ProposedDevice,
    options: AdmissionOptions,
) -> Result<(Vec<Resource>, Device), AdmissionError> {
    let id = options.id.unwrap_or_else(|| proposed.id.clone());
    if let Some(existing) = state.device(&id).filter(|existing| proposed.can_take_over(existing)) {
        let bridge = Some(proposed.bridge.clone());
        let device = Device { bridge, parameters: proposed.parameters.clone(), ..existing.clone() };
        return Ok((vec![Resource::Device(device.clone())], device));
    }
    if state.has_device(&id) {
        return Err(AdmissionError::Conflict(format!("device `{id}` already exists; choose another id")));
    }
    let mut resources = Vec::new();
    let profile = match &proposed.declares {
        None => options.profile.unwrap_or_else(|| proposed.profile.clone()),
        Some(announced) => {
            let announced = complete_profile(announced.clone(), options.profile, options.fail_mode, options.pulse_ms)?;
            if state.profile(&announced.name).is_some_and(|existing| **existing != announced) {
                let problem = format!("a different profile `{}` already exists; choose another name with `profile`", announced.name);
                return Err(AdmissionError::Conflict(problem));
            }
            let name = announced.name.clone();
            resources.push(Resource::Profile(announced));
            name
        }
    };
    let device = Device {
        profile,
        title: options.title.unwrap_or_else(|| proposed.title.clone()),
        groups: options.groups,
        zone: options.zone,
        opens: options.opens,
        parameters: proposed.parameters.clone(),
        bridge: (!proposed.own_login).then(|| proposed.bridge.clone()),
        password_hash: options.password_hash,
        ..Device::new(id)
    };
    resources.push(Resource::Device(device.clone()));
    Ok((resources, device))
}

/// Completes the profile of an announcement with the values that only a person can provide.
fn complete_profile(
    mut announced: Profile,
    name: Option<Arc<str>>,
    fail_mode: Option<FailMode>,
    pulse_ms: Option<u64>,
) -> Result<Profile, AdmissionError> {
    if fail_mode.is_none() && Announcement::needs_fail_mode(&announced) {
        let problem = "the device has a lock or a barrier; set `fail_mode` to `safe` (opens without power) or `secure`";
        return Err(AdmissionError::Invalid(problem.into()));
    }
    if pulse_ms.is_none() && Announcement::needs_pulse(&announced) {
        let problem = "the device has a command that opens something for a moment, and none that closes it; set `pulse_ms` to the time after which the \
                       device closes by itself, e.g. 5000";
        return Err(AdmissionError::Invalid(problem.into()));
    }
    Announcement::complete(&mut announced, fail_mode, pulse_ms);
    announced.name = name.unwrap_or(announced.name);
    Ok(announced)
}

/// Time between two checks without a notification: a new declaration may allow an existing proposal.
const CHECK_INTERVAL_MAX: Duration = Duration::from_secs(5);
/// Pause before a rejected device is retried.
const RETRY_DELAY: Duration = Duration::from_secs(60);

/// Admits devices by policy. Runs until dropped; spawn it once.
pub(super) async fn admit_by_policy(mesh: GroupRef, proposals: Arc<Proposals>) {
    let mut rejected: BTreeMap<DeviceId, Instant> = BTreeMap::new();
    loop {
        rejected.retain(|_, at| at.elapsed() < RETRY_DELAY);
        let admitted: Vec<ProposedDevice> = {
            let state = mesh.state().read();
            let undeclared = proposals.undeclared(&state).into_iter().filter(|proposed| !rejected.contains_key(&proposed.id));
            undeclared.filter(|proposed| admission_by_policy(&state, proposed).is_some()).collect()
        };
        for proposed in admitted {
            let by = Actor::new(format!("policy:{}", proposed.bridge));
            let resources = |state: &State| {
                let changed = || Rejection::new("conflict", "the declarations have changed, and a person has to decide now");
                admission_by_policy(state, &proposed).ok_or_else(|| DeployError::Rejected(changed()))
            };
            match update(&mesh, &by, resources).await {
                Ok((_, device)) => tracing::info!(device = %device.id, profile = %device.profile, %by, "device admitted by policy"),
                Err(DeployError::Rejected(rejection)) => {
                    tracing::warn!(device = %proposed.id, %by, reason = %rejection.message, "device admission by policy was rejected");
                    rejected.insert(proposed.id, Instant::now());
                }
                // Retried by the next check.
                Err(error) => tracing::debug!(device = %proposed.id, %error, "device admission by policy is not committed yet"),
            }
        }
        let _ = tokio::time::timeout(CHECK_INTERVAL_MAX, proposals.added.notified()).await;
    }
}

/// The resources to deploy, and the device. `None` if a person has to decide.
fn admission_by_policy(state: &State, proposed: &ProposedDevice) -> Option<(Vec<Resource>, Device)> {
    let bridge = state.device(&proposed.bridge)?;
    let profile = proposed.known_profile(state)?;
    if proposed.own_login || state.has_device(&proposed.id) || !profile.can_be_admitted_automatically(&bridge.admits) {
        return None;
    }
    resources_to_deploy(state, proposed, AdmissionOptions::default()).ok()
}
