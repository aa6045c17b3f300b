//! Deployed flows.

use crate::state::State;
use serde::{Deserialize, Serialize};
use spalla_shared::flow::effects::Effects;
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Flow {
    /// Canonical JSON.
    pub document: Value,
    pub hash: Arc<str>,
    pub deployed_at: Timestamp,
    /// Whether the version can be started. The newest enabled version is started by name and by schedule ([`State::current_flows`]).
    pub enabled: bool,
    /// The YAML that was deployed, with its comments. Only the mesh group has it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub source: Option<Arc<str>>,
}

impl Flow {
    /// The tag by which pages and other systems find the flow for a purpose, for example `lockdown`.
    pub fn form(&self) -> Option<&str> {
        self.tag("form")?.as_str()
    }

    pub fn tag(&self, name: &str) -> Option<&Value> {
        self.document.get("document")?.get("tags")?.get(name)
    }
}

impl State {
    /// What the gateways do for the flow besides running its tasks.
    pub fn effects_of_flow(&self, flow: &FlowKey) -> Effects {
        self.plans.get(flow).map(|plan| plan.effects).unwrap_or_default()
    }

    /// All versions of the flows with this value of the tag `form`.
    pub fn flows_with_form(&self, form: &str) -> BTreeSet<FlowKey> {
        self.flows.iter().filter(|(_, flow)| flow.form() == Some(form)).map(|(key, _)| key.clone()).collect()
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RemovedFlow {
    pub key: FlowKey,
    pub hash: Arc<str>,
}
