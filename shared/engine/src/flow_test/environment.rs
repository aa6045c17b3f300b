//! Simulates the environment of a group in virtual time. Devices, services and signers respond as configured; without a matching rule, they
//! succeed.

use super::function_call::FunctionCall;
use super::inspect::executing_node;
use super::responses::{Response, Responses};
use super::world::{LoopLimitExceeded, World};
use crate::command::Command;
use crate::doors::modes::observation::{self, MeshHolds, NoReadings};
use crate::provisioning::passes::grant_output;
use crate::state::State;
use crate::state::effect::{Effect, Outcome, Request};
use spalla_shared::device::CommandClass;
use spalla_shared::id::{DeviceId, EffectId, NodeId};
use spalla_shared::problem::Problem;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Maximum number of responses and timers that are processed in one step. A flow that causes more has an endless loop.
const ITERATIONS_MAX: usize = 100_000;

#[derive(Clone, Debug, Default)]
pub struct Environment {
    pub responses: Responses,
    /// Devices that receive commands and never respond.
    pub silent: BTreeSet<DeviceId>,
    /// All function calls, in order.
    pub calls: Vec<FunctionCall>,
    /// All device commands, in order: (device, command).
    pub device_commands: Vec<(DeviceId, Arc<str>)>,
    seen: BTreeSet<EffectId>,
    /// Responses that are not delivered yet, by the time at which they are due.
    pending: BTreeMap<(Timestamp, u64), (EffectId, Outcome)>,
    count: u64,
}

impl Environment {
    /// Responds to function calls until every flow waits for a person, an event or a timer.
    pub fn run_until_idle(&mut self, world: &mut World) -> Result<(), LoopLimitExceeded> {
        for _ in 0..ITERATIONS_MAX {
            world.run_until_idle()?;
            let new = world
                .state
                .effects
                .values()
                .find(|effect| !self.seen.contains(&effect.id) && executing_node(&world.state, effect).is_some());
            if let Some(effect) = new.cloned() {
                self.start_response(world, &effect);
            } else if !self.deliver(world) && !report_doors(world) {
                return Ok(());
            }
        }
        Err(LoopLimitExceeded)
    }

    /// Advances the clock to `target` and processes everything that is due until then.
    pub fn advance_to(&mut self, world: &mut World, target: Timestamp) -> Result<(), LoopLimitExceeded> {
        for _ in 0..ITERATIONS_MAX {
            self.run_until_idle(world)?;
            let next = [world.state.next_due(), self.pending.keys().next().map(|(at, _)| *at)].into_iter().flatten().min();
            match next.filter(|next| *next <= target) {
                Some(next) => world.advance_to(next),
                None => {
                    world.advance_to(target);
                    return self.run_until_idle(world);
                }
            }
        }
        Err(LoopLimitExceeded)
    }

    /// Records a function call and schedules its response.
    fn start_response(&mut self, world: &mut World, effect: &Effect) {
        self.seen.insert(effect.id);
        let call = FunctionCall::new(&world.state, effect);
        let response = self.responses.pick(&call);
        self.calls.push(call);
        let mut silent = response == Some(Response::Never);
        if let Request::DeviceCommand { device, command, .. } = &effect.request {
            if effect.class == CommandClass::Opening
                && let Some(node) = executing_node(&world.state, effect)
            {
                world.apply(Command::EffectAttempt { effect: effect.id, node });
            }
            self.device_commands.push((device.clone(), command.clone()));
            silent |= self.silent.contains(device);
        }
        if silent {
            return;
        }
        let (millis, outcome) = match response {
            Some(Response::After { millis, outcome }) => (millis, outcome),
            _ => (0, default_response(&world.state, &effect.request, world.at)),
        };
        self.count += 1;
        self.pending.insert((world.at.plus(millis), self.count), (effect.id, outcome));
    }

    /// Delivers the next response that is due. Returns false if there is none.
    fn deliver(&mut self, world: &mut World) -> bool {
        let Some(next) = self.pending.first_entry().filter(|next| next.key().0 <= world.at) else { return false };
        let (id, outcome) = next.remove();
        // The effect may have ended in the meantime.
        if let Some(effect) = world.state.effects.get(&id)
            && let Some(node) = executing_node(&world.state, effect)
        {
            world.apply(Command::EffectDone { effect: id, outcome, node });
        }
        true
    }
}

/// Reports as gateways do for doors without readings. Returns false if there is nothing to report.
fn report_doors(world: &mut World) -> bool {
    let reports_of = |node: &NodeId| (*node, observation::reports(&world.state, *node, &MeshHolds::default(), &NoReadings));
    let Some((node, reports)) = world.state.nodes.keys().map(reports_of).find(|(_, reports)| !reports.is_empty()) else { return false };
    world.apply(Command::DoorReports { node, reports }).reply.is_ok()
}

/// The default response to an effect: it succeeds. Readings and HTTP services have no default and fail. Connections return the result of the
/// first example of the operation.
pub fn default_response(state: &State, request: &Request, now: Timestamp) -> Outcome {
    let output = match request {
        Request::Connection(call) => {
            let operation = state.connector(&call.connector).and_then(|connector| connector.operations.get(call.operation()));
            match operation.and_then(|operation| operation.examples.iter().find(|example| example.error.is_none())) {
                Some(example) => example.output.clone(),
                None => {
                    let detail = format!("no response is configured for `{}`, and its connector has no example", call.function);
                    return failed(Problem::standard("communication", 503, detail));
                }
            }
        }
        Request::DeviceCommand { .. } => {
            Value::object([("status", Value::from("done")), ("detail", Value::Null), ("at", Value::from(now.to_rfc3339()))])
        }
        Request::ConfirmGrant { grant, .. } => grant_output(grant, &[]),
        Request::LastUse { .. } => Value::object([("times", Value::empty_object())]),
        Request::Screen { .. } => Value::object([("entries", Value::array(Vec::new()))]),
        Request::Notify { .. } | Request::VisitMessage { .. } => Value::object([("delivered", Value::Bool(true))]),
        Request::SignCredential { credential, .. } => Value::object([
            ("credentialId", Value::from(credential.as_str())),
            ("token", Value::from("flow-test")),
            ("link", Value::from("https://gateway.example/pass/flow-test")),
        ]),
        Request::AppendRow { .. } => Value::object([("row", Value::Int(2))]),
        Request::FindRow { .. } => Value::Null,
        Request::ReadDevice { device, property, .. } => {
            return failed(Problem::spalla("stale", 504, format!("no response is configured for `{property}` of {device}")));
        }
        Request::Http(http) => {
            return failed(Problem::standard("communication", 503, format!("no response is configured for {} {}", http.method, http.uri)));
        }
        Request::Function { function, .. } => {
            return failed(Problem::standard("configuration", 400, format!("no response is configured for `{function}`")));
        }
    };
    Outcome::Done { output }
}

fn failed(problem: Problem) -> Outcome {
    Outcome::Failed { problem }
}
