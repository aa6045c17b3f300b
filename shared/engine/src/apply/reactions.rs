//! The reactions between subjects. The order within each function is the order of their records, so it is part of the semantics.

use crate::core::caller::{CallOutcome, Caller};
use crate::core::context::ApplyContext;
use crate::core::context::reactions::{EffectResult, Reactions};
use crate::doors::door_control::openings;
use crate::doors::rules::members;
use crate::doors::{interlock, modes, passage};
use crate::emergencies::{evacuation, orders, plans};
use crate::flows::interpreter::{Host, NewInstance};
use crate::flows::restore::Repetition;
use crate::people::badges::changes as badges;
use crate::people::credentials;
use crate::provisioning::passes;
use crate::record::InstanceStatus;
use crate::state::State;
use crate::state::credential::PassRule;
use crate::state::effect::{Effect, Owner, Request};
use crate::state::instance::Instance;
use crate::state::register::RegisterEntry;
use crate::work::alarm_handling;
use crate::{Rejection, functions, registers, visits};
use spalla_shared::device::CommandSpec;
use spalla_shared::event::Event;
use spalla_shared::flow::plan::{Plan, Task};
use spalla_shared::id::{Actor, CredentialId, DeviceId, InstanceId, PersonId, SiteId};
use spalla_shared::problem::Problem;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

pub(super) struct Subjects;

impl<'a> ApplyContext<'a> {
    pub fn new(state: &'a mut State, index: u64, now: Timestamp) -> Self {
        Self::with_reactions(state, index, now, &Subjects)
    }
}

impl Reactions for Subjects {
    fn opening_attempted(&self, context: &mut ApplyContext, device: &DeviceId, spec: &CommandSpec) {
        interlock::record_opening(context, device, spec);
        openings::record_opening(context, device, spec);
    }

    fn output_received(&self, context: &mut ApplyContext, request: &Request, output: &Value) -> EffectResult {
        match request {
            Request::SignCredential { credential, .. } => badges::accept_code(context.state, credential, output),
            _ => Ok(output.clone()),
        }
    }

    fn effect_ended(&self, context: &mut ApplyContext, effect: &Effect, result: EffectResult, is_unknown: bool) -> EffectResult {
        if result.is_err() {
            remove_unsigned_credential(context.state, effect);
            if let (Owner::Door { device }, Request::DeviceCommand { args, .. }) = (&effect.owner, &effect.request) {
                let medium = args.get("credentialId").and_then(Value::as_str).unwrap_or_default();
                passage::record_failed_opening(context, device, medium, is_unknown);
            }
        }
        if let Request::VisitMessage { visit, about, to } = &effect.request {
            visits::actions::record_message(context, visit, about, to.as_deref(), &result);
        }
        interlock::command_ended(context, effect, result.is_ok());
        openings::command_ended(context, effect, result.is_ok());
        modes::sync::command_ended(context, effect, &result);
        plans::outputs::command_ended(context, effect, result.is_ok());
        plans::stand_in::command_ended(context.state, effect, result.is_ok());
        let result = visits::pass_code::record(context, &effect.request, result.is_err()).map_or(result, Ok);
        match &effect.request {
            // The grant is in force, so its task must not fail.
            Request::ConfirmGrant { grant, doors } if result.is_err() => Ok(passes::grant_output(grant, doors)),
            _ => result,
        }
    }

    fn effect_withdrawn(&self, context: &mut ApplyContext, effect: &Effect) {
        remove_unsigned_credential(context.state, effect);
        modes::sync::command_ended(context, effect, &Ok(Value::Null));
    }

    fn person_deleted(&self, context: &mut ApplyContext, person: &PersonId, by: &Actor) {
        members::remove_person(context, person, by);
        crate::core::duty::remove_person(context, person, by);
    }

    fn pass_rule(&self, state: &State, now: Timestamp, credential: &CredentialId, door: &DeviceId, leaves: bool) -> Option<PassRule> {
        visits::doors::pass_rule(state, now, credential, door, leaves)
    }

    fn access_decided(&self, context: &mut ApplyContext, credential: &CredentialId, door: &DeviceId, denial: Option<Arc<str>>) {
        visits::doors::record_decision(context, credential, door, denial, context.now);
    }

    fn passed(&self, context: &mut ApplyContext, credential: &CredentialId, door: &DeviceId, enters: bool, at: Timestamp) {
        visits::doors::record_passage(context, credential, door, enters, at);
    }
}

impl Host for Subjects {
    fn call(&self, context: &mut ApplyContext, owner: Owner, caller: &Caller, function: &str, with: &Value) -> CallOutcome {
        functions::call(context, owner, caller, function, with)
    }

    fn repetition(&self, state: &State, caller: &Caller, function: &str) -> Repetition {
        functions::repetition(state, caller, function)
    }

    fn call_withdrawn(&self, context: &mut ApplyContext, owner: &Owner) {
        functions::withdraw(context, owner);
    }

    fn check_start(&self, state: &State, new: &NewInstance) -> Result<(), Rejection> {
        orders::check_site_of_start(state, new)
    }

    fn start_repeated(&self, context: &mut ApplyContext, running: &InstanceId) {
        alarm_handling::record_repeat(context, running);
    }

    fn instance_started(&self, context: &mut ApplyContext, id: &InstanceId) {
        orders::instance_started(context, id);
    }

    fn event_emitted(&self, context: &mut ApplyContext, id: &InstanceId, event: &Event) {
        orders::event_emitted(context.state, id, event);
    }

    fn instance_ending(&self, context: &mut ApplyContext, id: &InstanceId, status: InstanceStatus, output: &Value) {
        functions::release_instance(context, id);
        visits::register::end_instance(context, id);
        orders::instance_ended(context, id);
        registers::entries::flow_ended(context, id, status, output);
    }

    fn instance_cancelled(&self, context: &mut ApplyContext, instance: &Instance) {
        evacuation::instance_cancelled(context.state, instance);
    }

    fn new_entry(&self, state: &State, plan: &Plan, site: Option<&SiteId>, input: &Value, by: &Actor) -> Result<RegisterEntry, Rejection> {
        registers::entries::for_start(state, plan, site, input, by)
    }

    fn entry_opened(&self, context: &mut ApplyContext, id: &InstanceId, entry: RegisterEntry) {
        registers::entries::open(context, id, entry);
    }

    fn task_started(&self, context: &mut ApplyContext, id: &InstanceId, task: &Task) {
        registers::stages::task_started(context, id, task);
    }

    fn task_skipped(&self, context: &mut ApplyContext, id: &InstanceId, task: &Task) {
        registers::stages::task_skipped(context, id, task);
    }

    fn task_completed(&self, context: &mut ApplyContext, id: &InstanceId, task: &Task, output: &Value) -> Result<(), Problem> {
        registers::stages::task_completed(context, id, task, output)
    }

    fn event_delivered(&self, context: &mut ApplyContext, event: &Event) {
        registers::observations::event_delivered(context, event);
    }
}

/// The pass of a visit stays: it is valid without its short code.
fn remove_unsigned_credential(state: &mut State, effect: &Effect) {
    if let Request::SignCredential { credential, .. } = &effect.request
        && visits::pass_code::visit_of(state, &effect.request).is_none()
    {
        credentials::remove_unsigned(state, credential);
    }
}
