//! Puts a test world into a building, and gives its flows values for their settings.

use super::world::World;
use crate::command::Command;
use crate::declare::validation;
use crate::state::TimerKind;
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::id::{Actor, GroupId, NodeId, SiteId};
use spalla_shared::resource::{FlowSettings, Resource};
use spalla_shared::suggest;
use spalla_shared::value::Value;
use std::collections::BTreeMap;
use std::sync::Arc;

/// `given.site` and `given.settings` of a scenario.
#[derive(Clone, Debug, Default)]
pub struct Building {
    /// The building of instances that get none from their input or event.
    pub site: Option<SiteId>,
    /// Values by flow (`visitor` or `spalla/visitor`) and setting. They take precedence over those of the resources.
    pub settings: BTreeMap<Arc<str>, BTreeMap<Arc<str>, Value>>,
}

impl Building {
    /// The values are validated as in a deploy.
    pub fn set_up(&self, world: &mut World) -> Result<(), String> {
        if self.site.is_none() && self.settings.is_empty() {
            return Ok(());
        }
        if let Some(site) = &self.site {
            world.state.group = GroupId::flow_test_at(site);
            // The deploy below sets them again, in the time zone of the building.
            world.state.timers.retain(|timer| !matches!(timer.kind, TimerKind::Schedule { .. }));
            if !world.state.has_site(site) {
                let node = NodeId(world.state.nodes.len() as u64 + 1);
                let up = Command::NodeUp { node, site: site.clone(), boot: 1, version: "flow-test".into(), api: None };
                world.apply(up).reply.map_err(|rejection| rejection.to_string())?;
            }
        }
        let mut resources = Vec::new();
        for (flow, values) in &self.settings {
            resources.extend(self.with_values(world, &full_name(world, flow)?, values).into_iter().map(Resource::Settings));
        }
        let deploy = validation::deploy(&world.state, resources, Actor::system()).map_err(|rejection| rejection.to_string())?;
        world.apply(deploy).reply.map(drop).map_err(|rejection| rejection.to_string())
    }

    /// The settings of the building with these values. Without a building: those for all buildings, and the others without these values.
    fn with_values(&self, world: &World, flow: &str, values: &BTreeMap<Arc<str>, Value>) -> Vec<FlowSettings> {
        let declared = world.state.settings.get(&*FlowSettings::name_of(flow, self.site.as_ref()));
        let mut own = declared.cloned().unwrap_or_else(|| FlowSettings::new(flow, self.site.as_ref()));
        own.values.extend(values.clone());
        own.enabled = own.enabled.or(self.site.is_some().then_some(true));
        let is_replaced = |other: &&FlowSettings| self.site.is_none() && other.site.is_some() && *other.flow == *flow;
        let mut all: Vec<FlowSettings> = world.state.settings.values().filter(is_replaced).cloned().collect();
        all.iter_mut().for_each(|other| other.values.retain(|name, _| !values.contains_key(name)));
        all.push(own);
        all
    }
}

fn full_name(world: &World, flow: &str) -> Result<String, String> {
    let keys = world.state.flows.keys();
    keys.clone().find(|key| *key.name == *flow || key.has_name(flow)).map(FlowKey::full_name).ok_or_else(|| {
        let hint = suggest::hint(flow, keys.map(|key| &*key.name)).map(|hint| format!("; {hint}")).unwrap_or_default();
        format!("the resources declare no flow `{flow}`{hint}")
    })
}
