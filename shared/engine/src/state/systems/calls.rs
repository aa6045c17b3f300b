//! The keys by which other systems recognise a repeated call.
//!
//! ```text
//! seed of the group (random) + instance -> seed of the instance + task + number of its run -> key of a call, or seed of a sub-flow
//! ```
//! No position in the log is part of a key, so an instance that continues from a backup uses the keys that it has used since.

use crate::state::State;
use crate::state::effect::{EffectClass, Owner, Request};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use spalla_shared::envelope;
use spalla_shared::flow::plan::TaskId;
use spalla_shared::id::{EffectId, InstanceId};
use spalla_shared::time::Timestamp;
use std::sync::Arc;

/// 96 bits. Connectors put keys into titles and labels.
const KEY_BYTES: usize = 12;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct CallState {
    /// Drawn by a gateway, once semantics version 3 is in force.
    pub seed: Option<Arc<str>>,
    /// When the group last continued from a backup, or from a replica that may lack entries.
    pub restored_at: Option<Timestamp>,
}

impl CallState {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

impl State {
    /// The key of a new effect. A device or a door must never take a new command for one from before a restore, so theirs are not stable.
    pub(crate) fn next_effect_key(&mut self, id: EffectId, owner: &Owner, class: EffectClass, request: &Request) -> Arc<str> {
        let is_call = matches!(
            request,
            Request::Http(_) | Request::Connection(_) | Request::Notify { .. } | Request::VisitMessage { .. } | Request::AppendRow { .. }
        );
        let Some(seed) = self.calls.seed.clone().filter(|_| is_call) else { return format!("{}.{id}", self.group).into() };
        let of_task = match owner {
            Owner::Token { instance, token, .. } if class != EffectClass::Opening => {
                let task = self.instances.get(instance).and_then(|instance| Some(instance.tokens.get(token)?.top_task()?.task));
                task.and_then(|task| self.next_task_key(instance, task, request))
            }
            _ => None,
        };
        of_task.unwrap_or_else(|| digest(&format!("{seed} {id} {}", self.clock.millis()), &[]))
    }

    /// Counts a run of the task. `None` until the group has a seed.
    ///
    /// After a restore, a loop may handle other events than it did in the lost log, and the other system must not take these for
    /// repetitions. So from the second run on, the `arguments` are part of the key.
    pub(crate) fn next_task_key(&mut self, id: &InstanceId, task: TaskId, arguments: &impl Serialize) -> Option<Arc<str>> {
        let of_group = self.calls.seed.as_ref()?;
        let instance = Arc::make_mut(self.instances.get_mut(id)?);
        let run = instance.task_runs.get(&task).map_or(1, |runs| runs.wrapping_add(1));
        instance.task_runs.insert(task, run);
        let name = match &instance.lineage.seed {
            Some(seed) => format!("{seed} {task} {run}"),
            // Two restores of one backup reuse the ids of new instances.
            None => format!("{of_group} {id} {} {task} {run}", instance.started_at.millis()),
        };
        Some(digest(&name, &if run == 1 { Vec::new() } else { envelope::encode(arguments) }))
    }
}

fn digest(name: &str, arguments: &[u8]) -> Arc<str> {
    let hash = Sha256::new().chain_update(name).chain_update(b"\n").chain_update(arguments).finalize();
    hex::encode(&hash[..KEY_BYTES]).into()
}
