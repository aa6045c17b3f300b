//! State of device commands beyond their open effects: group calls, holds, and recent commands for deduplication.

use super::precedence::Holds;
use crate::state::State;
use crate::state::effect::Owner;
use serde::{Deserialize, Serialize};
use spalla_shared::device::CommandSpec;
use spalla_shared::id::{DeviceId, EffectId, InstanceId};
use spalla_shared::problem::Problem;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::BTreeMap;
use std::sync::Arc;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct DeviceCommandState {
    /// By the token that made the call.
    pub group_calls: BTreeMap<Owner, GroupCall>,
    pub holds: BTreeMap<DeviceId, Holds>,
    /// By device and deduplication key.
    pub recent: BTreeMap<DeviceId, BTreeMap<Arc<str>, RecentCommand>>,
}

/// A command to a `group:` target: one command per device, with one combined result.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct GroupCall {
    pub mode: AckMode,
    pub members: Vec<GroupMember>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct GroupMember {
    pub device: DeviceId,
    pub result: Option<Result<Value, Problem>>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum AckMode {
    /// Succeeds with the first success. Fails when every device has failed.
    One,
    /// Succeeds if every device succeeds. Completes only when all devices have, so that the result names every failed door.
    #[default]
    All,
    /// Waits for all devices, and names those that failed in place of an error.
    Partial,
}

/// A recent device command. An equal command is not sent while this one is open, nor before `until`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RecentCommand {
    /// Set while the command is open.
    pub effect: Option<EffectId>,
    /// Owners that requested an equal command meanwhile. They receive the same result.
    pub waiters: Vec<Owner>,
    /// Output of the completed command. `None` without an open effect: the command was sent, and then its owner stopped waiting.
    pub output: Option<Value>,
    /// Set if the outcome is unknown: only this instance must not repeat the command. Another one is a new request by a person or device.
    pub unknown_to: Option<InstanceId>,
    pub until: Timestamp,
}

impl GroupCall {
    /// The combined result, once it is decided.
    pub fn result(&self) -> Option<Result<Value, Problem>> {
        match self.mode {
            AckMode::One => self.first_success(),
            AckMode::All => self.all_answers(),
            AckMode::Partial => self.all_answers().map(|result| Ok(result.unwrap_or_else(|_| self.failures()))),
        }
    }

    fn failures(&self) -> Value {
        let failed = self.members.iter().filter(|member| matches!(member.result, Some(Err(_))));
        let failed = Value::array(failed.map(|member| Value::from(member.device.as_str())).collect());
        Value::object([("status", Value::from("partial")), ("failed", failed)])
    }

    fn first_success(&self) -> Option<Result<Value, Problem>> {
        let mut last_failure = None;
        let mut pending = false;
        for member in &self.members {
            match &member.result {
                Some(Ok(output)) => return Some(Ok(output.clone())),
                Some(Err(problem)) => last_failure = Some(problem.clone()),
                None => pending = true,
            }
        }
        if pending { None } else { last_failure.map(Err) }
    }

    fn all_answers(&self) -> Option<Result<Value, Problem>> {
        let mut details = Vec::new();
        let mut failed: Vec<String> = Vec::new();
        let mut first_failure: Option<&Problem> = None;
        let mut lowest = STAGES.len() - 1;
        let mut at = Value::Null;
        for member in &self.members {
            match member.result.as_ref()? {
                Ok(output) => {
                    let stage = stage_rank(output.get("status").and_then(Value::as_str).unwrap_or_default());
                    lowest = lowest.min(stage);
                    if output.get("at").and_then(Value::as_str) > at.as_str() {
                        at = output.get("at").cloned().unwrap_or_default();
                    }
                    details.push((member.device.as_str(), output.clone()));
                }
                Err(problem) => {
                    failed.push(format!("{}: {}", member.device, problem.detail.as_deref().unwrap_or(&problem.title)));
                    first_failure = first_failure.or(Some(problem));
                }
            }
        }
        Some(match first_failure {
            None => Ok(Value::object([("status", Value::from(STAGES[lowest])), ("detail", Value::object(details)), ("at", at)])),
            Some(problem) => {
                let detail = format!("{} of {} failed: {}", failed.len(), self.members.len(), failed.join("; "));
                Err(Problem { detail: Some(detail.into()), ..problem.clone() })
            }
        })
    }
}

/// Acknowledgement stages, lowest first. A group has reached the lowest stage of its devices.
const STAGES: [&str; 3] = ["delivered", "accepted", "done"];

fn stage_rank(status: &str) -> usize {
    STAGES.iter().position(|stage| *stage == status).unwrap_or(0)
}

impl State {
    /// The specification of `command` in the profile of `device`.
    pub fn command_spec(&self, device: &DeviceId, command: &str) -> Result<&CommandSpec, Problem> {
        let Some(known) = self.devices.get(device) else {
            return Err(Problem::spalla("unknown-device", 404, format!("there is no device `{device}`")));
        };
        let profile = self.profiles.get(&known.device.profile);
        profile.and_then(|profile| profile.command(command)).ok_or_else(|| {
            Problem::spalla("unknown-command", 404, format!("{device} ({}) has no command `{command}`", known.device.profile))
        })
    }
}

#[cfg(test)]
mod tests {
    use crate::fixture::{call, call_from, outcome_text, test_state};
    use crate::{ApplyContext, State};
    use spalla_shared::envelope::{decode, encode};
    use spalla_shared::time::Timestamp;

    #[test]
    fn device_command_state_survives_a_snapshot() {
        let mut state = test_state();
        let mut context = ApplyContext::new(&mut state, 1, Timestamp(0));
        let waits = "waits for effect";
        assert_eq!(outcome_text(call(&mut context, "i", "device.command", r#"{"target":"group:doors","command":"blink"}"#)), waits);
        assert_eq!(
            outcome_text(call_from(&mut context, "fire", "f", "device.command", r#"{"target":"hq/door-1","command":"stayOpen"}"#)),
            waits
        );
        let unlock = r#"{"target":"hq/door-2","command":"unlock","dedupe":"k"}"#;
        assert_eq!(outcome_text(call(&mut context, "j", "device.command", unlock)), waits);
        assert_eq!(outcome_text(call(&mut context, "k", "device.command", unlock)), waits);
        let before = state.device_commands.clone();
        assert_eq!((before.group_calls.len(), before.holds.len(), before.recent.len()), (1, 1, 1));
        let restored: State = decode(&encode(&state)).unwrap();
        assert_eq!(restored.device_commands, before);
        assert_eq!(restored.digest(), state.digest());
    }
}
