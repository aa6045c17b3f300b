//! What gateways ask about flows, their instances, and the calls that these wait for.

use crate::state::effect::{Effect, Owner};
use crate::state::instance::{Instance, Wait};
use crate::state::pool::PoolState;
use crate::state::{Flow, State};
use crate::version_order;
use spalla_shared::flow::plan::{Call, FlowKey, Plan, TaskKind};
use spalla_shared::id::{EffectId, InstanceId, SiteId};
use spalla_shared::resource::{FlowSettings, Policy};
use spalla_shared::verb::Verb;
use std::collections::BTreeSet;
use std::ops::Bound;
use std::sync::Arc;

/// Deployed flows. A `name` is `namespace/name`, and a key also has the version.
impl State {
    pub fn flow(&self, key: &FlowKey) -> Option<&Flow> {
        self.flows.get(key)
    }

    pub fn is_flow_deployed(&self, key: &FlowKey) -> bool {
        self.flows.contains_key(key)
    }

    /// Every deployed version of every flow.
    pub fn flow_versions(&self) -> impl ExactSizeIterator<Item = (&FlowKey, &Flow)> {
        self.flows.iter()
    }

    pub fn versions_of_flow<'a>(&'a self, name: &str) -> impl Iterator<Item = (&'a FlowKey, &'a Flow)> {
        self.flows.iter().filter(move |(key, _)| key.has_name(name))
    }

    /// The highest version of a flow, enabled or not.
    pub fn newest_version_of(&self, name: &str) -> Option<&FlowKey> {
        self.versions_of_flow(name).map(|(key, _)| key).max_by(|one, other| version_order::order(&one.version, &other.version))
    }

    /// Whether a version of the flow is deployed, or is remembered as removed.
    pub fn has_had_flow(&self, name: &str) -> bool {
        self.flows.keys().chain(self.removed_flows.iter().map(|removed| &removed.key)).any(|key| key.has_name(name))
    }

    /// Whether this is the newest enabled version of its flow.
    pub fn is_current_version(&self, key: &FlowKey) -> bool {
        self.current_flows.contains(key)
    }

    pub fn plan(&self, key: &FlowKey) -> Option<&Arc<Plan>> {
        self.plans.get(key)
    }

    /// What a person needs to start the flow: also the permissions of its sub-flows, at any depth. Those do not count where somebody
    /// else decides: the author who states a permission, or the people whose approval comes before the sub-flow.
    pub fn permission_to_start(&self, plan: &Plan) -> Verb {
        let mut strictest = Verb::Start;
        let mut seen = BTreeSet::new();
        let mut open = vec![plan];
        while let Some(plan) = open.pop() {
            strictest = strictest.max(plan.permission);
            if plan.stated_permission.is_some() || !seen.insert(&plan.key) {
                continue;
            }
            for task in &plan.tasks {
                match &task.kind {
                    TaskKind::Call(Call::Function { function, .. }) if &**function == "human.approval" => break,
                    TaskKind::Run(run) => {
                        let versions = self.plans_named(&run.namespace, &run.name);
                        let selected = versions.filter(|(key, _)| &*run.version == "latest" || key.version == run.version);
                        open.extend(selected.map(|(_, sub_flow)| &**sub_flow));
                    }
                    _ => {}
                }
            }
        }
        strictest
    }

    /// The plans of all deployed versions.
    pub fn all_plans(&self) -> impl Iterator<Item = &Arc<Plan>> {
        self.plans.values()
    }

    /// The plans of all deployed versions of one flow, each after its key.
    pub fn plans_named<'a>(&'a self, namespace: &str, name: &str) -> impl Iterator<Item = (&'a FlowKey, &'a Arc<Plan>)> {
        self.plans.iter().filter(move |(key, _)| *key.namespace == *namespace && *key.name == *name)
    }

    /// The plan of the newest enabled version of each flow.
    pub fn current_plans(&self) -> impl Iterator<Item = &Plan> {
        self.current_flows.iter().filter_map(|key| self.plan(key)).map(AsRef::as_ref)
    }

    /// The settings that are declared for a flow at exactly this site, or without a site for all.
    pub fn settings_declared_for(&self, name: &str, site: Option<&SiteId>) -> Option<&FlowSettings> {
        self.settings.get(&*FlowSettings::name_of(name, site))
    }

    /// The declared settings of all flows, each after [`FlowSettings::name`].
    pub fn settings_by_name(&self) -> impl Iterator<Item = (&Arc<str>, &FlowSettings)> {
        self.settings.iter()
    }

    /// The settings of a flow that list who may start it.
    pub fn settings_with_starters<'a>(&'a self, flow: &'a FlowKey) -> impl Iterator<Item = &'a FlowSettings> {
        self.settings.values().filter(|settings| !settings.starters.is_empty() && flow.has_name(&settings.flow))
    }

    pub fn policy(&self, name: &str) -> Option<&Arc<Policy>> {
        self.policies.get(name)
    }

    pub fn all_policies(&self) -> impl Iterator<Item = &Arc<Policy>> {
        self.policies.values()
    }

    pub fn pool(&self, name: &str) -> Option<&PoolState> {
        self.pools.get(name)
    }

    pub fn all_pools(&self) -> impl Iterator<Item = &PoolState> {
        self.pools.values()
    }
}

/// Instances that have not ended. The history has the others.
impl State {
    pub fn instance(&self, id: &InstanceId) -> Option<&Arc<Instance>> {
        self.instances.get(id)
    }

    pub fn has_instance(&self, id: &InstanceId) -> bool {
        self.instances.contains_key(id)
    }

    pub fn open_instances(&self) -> impl ExactSizeIterator<Item = &Arc<Instance>> + DoubleEndedIterator {
        self.instances.values()
    }

    pub fn instances_at(&self, site: &SiteId) -> Vec<InstanceId> {
        self.instances.keys().filter(|id| self.building_of_instance(id).as_ref() == Some(site)).cloned().collect()
    }

    pub fn count_incidents(&self) -> usize {
        self.open_instances().filter(|instance| instance.incident.is_some()).count()
    }

    /// Whether the work item of `owner` asks what to do about an incident, and is no question of the flow.
    pub(crate) fn is_about_incident(&self, owner: &Owner) -> bool {
        let Owner::Token { instance, token, generation } = owner else { return false };
        let token = self.instances.get(instance).and_then(|instance| instance.tokens.get(token));
        self.rules().incidents_are_work()
            && token.is_some_and(|token| token.generation == *generation && matches!(token.wait, Wait::Incident { .. }))
    }

    pub fn plan_of_instance(&self, id: &InstanceId) -> Option<&Arc<Plan>> {
        self.plan(&self.instance(id)?.flow)
    }

    /// Whether an instance has yielded. The leader then proposes `ResumeYielded`.
    pub fn has_yielded_instances(&self) -> bool {
        !self.ready.is_empty()
    }

    /// The types of the events that instances wait for. The empty text stands for any type.
    pub fn awaited_event_types(&self) -> impl Iterator<Item = &Arc<str>> {
        self.listeners.keys()
    }
}

/// Effects without a result that are not past their deadline.
impl State {
    pub fn open_effect(&self, id: &EffectId) -> Option<&Effect> {
        self.effects.get(id)
    }

    pub fn is_effect_open(&self, id: &EffectId) -> bool {
        self.effects.contains_key(id)
    }

    /// In the order of their ids.
    pub fn open_effects(&self) -> impl ExactSizeIterator<Item = &Effect> + DoubleEndedIterator {
        self.effects.values()
    }

    /// Those that were opened after `id`, or all without one.
    pub fn effects_after(&self, id: Option<EffectId>) -> impl Iterator<Item = &Effect> {
        self.effects.range((id.map_or(Bound::Unbounded, Bound::Excluded), Bound::Unbounded)).map(|(_, effect)| effect)
    }
}
