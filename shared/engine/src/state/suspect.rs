//! What an entry was working on when it panicked, so that an operator who skips it can also stop the cause.

use super::Timer;
use serde::{Deserialize, Serialize};
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::id::{EffectId, InstanceId};
use std::fmt;
use std::sync::Arc;

/// Updated while an entry is applied. Not part of the replicated state.
#[derive(Clone, Debug, Default)]
pub struct CurrentWork {
    pub instance: Option<InstanceId>,
    pub timer: Option<Timer>,
}

/// What an entry was working on.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Suspect {
    /// Name of the command.
    pub command: Arc<str>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub instance: Option<InstanceId>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub flow: Option<FlowKey>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub event: Option<SuspectEvent>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub effect: Option<EffectId>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub timer: Option<Timer>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SuspectEvent {
    pub source: Arc<str>,
    pub id: Arc<str>,
}

/// For operators.
impl fmt::Display for Suspect {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "command {}", self.command)?;
        if let Some(event) = &self.event {
            write!(f, ", event {} of {}", event.id, event.source)?;
        }
        if let Some(instance) = &self.instance {
            write!(f, ", instance {instance}")?;
        }
        if let Some(flow) = &self.flow {
            write!(f, ", flow {flow}")?;
        }
        Ok(())
    }
}
