//! The building that an instance or event belongs to, and what the settings of a flow are there.
//!
//! ```text
//! defaults of the flow <- values for all buildings <- values of the building   = $settings
//! ```

use crate::state::State;
use spalla_shared::flow::plan::{FlowKey, Plan};
use spalla_shared::flow::settings::{Setting, is_empty};
use spalla_shared::id::{DeviceId, InstanceId, RoleName, SiteId};
use spalla_shared::resource::FlowSettings;
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::sync::Arc;

impl State {
    /// The value of `$settings` in a building: an object with each setting of this version, null for one without a value.
    pub fn flow_settings(&self, flow: &FlowKey, site: Option<&SiteId>) -> Value {
        let declared = self.declared_settings(flow, site);
        let settings = self.plans.get(flow).into_iter().flat_map(|plan| &plan.settings.settings);
        Value::object(settings.map(|setting| (&setting.name, value_of(setting, declared).clone())))
    }

    /// Whether the flow starts in a building: it is not switched off there, and its required settings have values.
    pub fn is_switched_on(&self, flow: &FlowKey, site: Option<&SiteId>) -> bool {
        self.is_enabled_at(flow, site) && self.missing_settings(flow, site).is_empty()
    }

    /// The value of `enabled` that applies in a building.
    pub fn is_enabled_at(&self, flow: &FlowKey, site: Option<&SiteId>) -> bool {
        self.declared_settings(flow, site).into_iter().flatten().find_map(|settings| settings.enabled).unwrap_or(true)
    }

    /// The roles and tokens that may start the flow by hand in a building. Empty: whoever has its permission.
    pub fn starters(&self, flow: &FlowKey, site: Option<&SiteId>) -> &[RoleName] {
        let mut lists = self.declared_settings(flow, site).into_iter().flatten().map(|settings| settings.starters.as_slice());
        lists.find(|starters| !starters.is_empty()).unwrap_or_default()
    }

    /// The required settings that have no value in a building.
    pub fn missing_settings(&self, flow: &FlowKey, site: Option<&SiteId>) -> Vec<&Setting> {
        let declared = self.declared_settings(flow, site);
        let settings = self.plans.get(flow).into_iter().flat_map(|plan| &plan.settings.settings);
        settings.filter(|setting| setting.is_required && is_empty(value_of(setting, declared))).collect()
    }

    /// Those of the building, then those for all buildings.
    fn declared_settings(&self, flow: &FlowKey, site: Option<&SiteId>) -> [Option<&FlowSettings>; 2] {
        if self.settings.is_empty() {
            return [None, None];
        }
        let name = flow.full_name();
        [site.and_then(|site| self.settings.get(&*FlowSettings::name_of(&name, Some(site)))), self.settings.get(&*name)]
    }

    /// The newest enabled version of the flow `namespace/name`.
    pub fn current_flow(&self, name: &str) -> Option<&FlowKey> {
        self.current_flows.iter().find(|key| key.has_name(name))
    }

    /// The versions of the flow `namespace/name`.
    pub(crate) fn plans_of(&self, flow: &str) -> impl Iterator<Item = (&FlowKey, &Arc<Plan>)> {
        let (namespace, name) = flow.split_once('/').unwrap_or_default();
        let first = FlowKey { namespace: namespace.into(), name: name.into(), version: "".into() };
        self.plans.range(first..).take_while(move |(key, _)| key.has_name(flow))
    }

    /// The buildings: those that are declared, and those with a gateway or a device.
    pub fn site_names(&self) -> BTreeSet<SiteId> {
        let with_gateway = self.nodes.values().map(|node| &node.site).chain(self.roster.members.values().map(|member| &member.site));
        self.sites.keys().map(SiteId::new).chain(with_gateway.cloned()).chain(self.devices.keys().map(|device| device.site())).collect()
    }

    /// The sites that pages list: those that are declared, have a gateway, or have devices and have lost their gateway.
    pub fn listed_sites(&self) -> BTreeSet<SiteId> {
        let with_devices = self.roster.incarnations.keys().filter(|site| self.devices_at(site).next().is_some());
        self.sites.keys().map(SiteId::new).chain(self.nodes.values().map(|node| &node.site).chain(with_devices).cloned()).collect()
    }

    /// The buildings that have, or had, a group of their own.
    pub fn sites_with_group(&self) -> impl Iterator<Item = SiteId> {
        self.listed_sites().into_iter().filter(|site| self.roster.incarnations.contains_key(site) && !self.is_witness(site.as_str()))
    }

    /// The buildings that have devices and have lost their last gateway, for example in a recovery.
    pub fn sites_awaiting_gateway(&self) -> impl Iterator<Item = &SiteId> {
        let served: BTreeSet<&SiteId> = self.roster.members.values().map(|member| &member.site).collect();
        self.roster.incarnations.keys().filter(move |site| !served.contains(site) && self.devices_at(site).next().is_some())
    }

    /// The name of the site of a witness.
    pub const WITNESS: &str = "witness";

    /// Whether the site has only a gateway that votes. With a device, it is a building.
    pub fn is_witness(&self, site: &str) -> bool {
        site == Self::WITNESS && self.devices_at(&SiteId::new(site)).next().is_none()
    }

    pub fn has_site(&self, site: &SiteId) -> bool {
        let mut with_gateway = self.nodes.values().map(|node| &node.site).chain(self.roster.members.values().map(|member| &member.site));
        let has_device = || self.devices.range(DeviceId::of(site, "")..).next().is_some_and(|(id, _)| id.site() == *site);
        self.sites.contains_key(site.as_str()) || with_gateway.any(|own| own == site) || has_device()
    }

    /// The value of `$site`. Instances that the mesh group started before semantics 3 have no building.
    pub fn site_of_instance(&self, instance: &InstanceId) -> Option<SiteId> {
        self.group.site().or_else(|| self.instances.get(instance)?.site.clone())
    }

    /// The building of an instance that an event starts. `attributes`: the event as expressions see it.
    pub(crate) fn site_of_event(&self, attributes: &Value) -> Option<SiteId> {
        let of_source = || Some(SiteId::new(attributes.get("source")?.as_str()?.strip_prefix("/sites/")?.split('/').next()?));
        let of_data = || Some(SiteId::new(attributes.get("data")?.get("site")?.as_str()?)).filter(|site| self.has_site(site));
        self.group.site().or_else(of_source).or_else(of_data).or_else(|| self.group.default_site()).or_else(|| self.only_site())
    }

    /// The building of a new instance. `origin`: that of the event or flow that starts it.
    pub(crate) fn site_of_start(&self, plan: &Plan, input: &Value, origin: Option<SiteId>) -> Option<SiteId> {
        let named = || input.get("site")?.as_str().map(SiteId::new);
        // An operator starts a flow by hand with the events that its schedule would give it.
        let of_events = || self.site_of_event(input.as_array()?.first()?);
        let of_time_zone = || plan.time_zone.as_ref().map(SiteId::new);
        self.group
            .site()
            .or_else(named)
            .or(origin)
            .or_else(of_events)
            .or_else(of_time_zone)
            .or_else(|| self.group.default_site())
            .or_else(|| self.only_site())
    }

    /// The building of a mesh that has no other.
    pub(in crate::state) fn only_site(&self) -> Option<SiteId> {
        let mut sites = self.sites.keys().map(AsRef::as_ref).chain(self.nodes.values().map(|node| node.site.as_str()));
        let first: &str = sites.next()?;
        sites.all(|site| site == first).then(|| SiteId::new(first))
    }

    /// The value of the variable `settings` or `site`.
    pub(crate) fn building_variable(&self, name: &str, flow: &FlowKey, site: Option<&SiteId>) -> Option<Value> {
        match name {
            "settings" => Some(self.flow_settings(flow, site)),
            "site" => Some(site.map_or(Value::Null, |site| Value::from(site.as_str()))),
            _ => None,
        }
    }
}

fn value_of<'a>(setting: &'a Setting, declared: [Option<&'a FlowSettings>; 2]) -> &'a Value {
    declared.into_iter().flatten().find_map(|settings| settings.values.get(&setting.name)).unwrap_or(&setting.default)
}
