//! How a lower layer reports a fact to the layers above it, without knowing them.
//!
//! Each call returns after all subjects have reacted, so their records stand where the fact has happened. `apply::reactions` has the only
//! implementation, and so the order of the subjects.

use super::ApplyContext;
use crate::state::State;
use crate::state::credential::PassRule;
use crate::state::effect::{Effect, Request};
use spalla_shared::device::CommandSpec;
use spalla_shared::id::{Actor, CredentialId, DeviceId, PersonId};
use spalla_shared::problem::Problem;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

pub(crate) type EffectResult = Result<Value, Problem>;

pub(crate) trait Reactions {
    /// The only attempt of an opening is granted.
    fn opening_attempted(&self, context: &mut ApplyContext, device: &DeviceId, spec: &CommandSpec);
    /// A gateway has carried out the request. Returns what its output amounts to.
    fn output_received(&self, context: &mut ApplyContext, request: &Request, output: &Value) -> EffectResult;
    /// Returns the result that the owner of the effect gets. `is_unknown`: it has failed, but may have been carried out.
    fn effect_ended(&self, context: &mut ApplyContext, effect: &Effect, result: EffectResult, is_unknown: bool) -> EffectResult;
    /// The owner of the effect waits for it no longer.
    fn effect_withdrawn(&self, context: &mut ApplyContext, effect: &Effect);

    fn person_deleted(&self, context: &mut ApplyContext, person: &PersonId, by: &Actor);

    /// What the purpose of a credential says about this door, besides its grants. `None`: nothing.
    fn pass_rule(&self, state: &State, now: Timestamp, credential: &CredentialId, door: &DeviceId, leaves: bool) -> Option<PassRule>;
    /// `denial`: the reason why the door stays closed.
    fn access_decided(&self, context: &mut ApplyContext, credential: &CredentialId, door: &DeviceId, denial: Option<Arc<str>>);
    /// The holder of the credential counts as having gone through the door.
    fn passed(&self, context: &mut ApplyContext, credential: &CredentialId, door: &DeviceId, enters: bool, at: Timestamp);
}
