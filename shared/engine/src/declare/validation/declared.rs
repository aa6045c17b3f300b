//! Checks resources against each other, and against those that are declared already.

use super::POLICIES_MAX;
use super::settings::SettingsCheck;
use crate::State;
use crate::access::interlock;
use spalla_shared::connector::{Connection, Connector};
use spalla_shared::device::convention::{Codec, CompiledConvention};
use spalla_shared::device::{ClassError, Profile, check_messages};
use spalla_shared::flow::check_connection_calls;
use spalla_shared::flow::plan::{FlowKey, Plan};
use spalla_shared::id::DeviceId;
use spalla_shared::resource::{Area, Client, Device, Egress, FlowDocument, Resource, Site, selects_device};
use spalla_shared::suggest;
use spalla_shared::value::Value;
use spalla_shared::webhook::Webhook;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Profiles, devices and sites as they will be after the deploy.
pub(super) struct Declared<'a> {
    state: &'a State,
    settings: SettingsCheck<'a>,
    profiles: BTreeMap<&'a str, &'a Profile>,
    devices: BTreeMap<&'a DeviceId, &'a Device>,
    areas: BTreeMap<&'a str, &'a Area>,
    sites: BTreeSet<&'a str>,
    connectors: BTreeMap<&'a str, &'a Connector>,
    connections: BTreeMap<&'a str, &'a Connection>,
    /// Namespace and name.
    flows: BTreeSet<(&'a str, &'a str)>,
}

impl<'a> Declared<'a> {
    pub(super) fn new(state: &'a State, resources: &'a [Resource]) -> Self {
        let mut declared = Self {
            state,
            settings: SettingsCheck { state, resources },
            profiles: BTreeMap::new(),
            devices: BTreeMap::new(),
            areas: BTreeMap::new(),
            sites: state.sites.keys().map(AsRef::as_ref).collect(),
            connectors: BTreeMap::new(),
            connections: BTreeMap::new(),
            flows: BTreeSet::new(),
        };
        for resource in resources {
            match resource {
                Resource::Profile(profile) => _ = declared.profiles.insert(&profile.name, profile),
                Resource::Device(device) => _ = declared.devices.insert(&device.id, device),
                Resource::Area(area) => _ = declared.areas.insert(&area.name, area),
                Resource::Site(site) => _ = declared.sites.insert(&site.name),
                Resource::Flow(flow) => {
                    let text = |key: &str| flow.document.get("document").and_then(|document| document.get(key)).and_then(Value::as_str);
                    declared.flows.extend(text("namespace").zip(text("name")));
                }
                Resource::Connector(connector) => _ = declared.connectors.insert(&connector.name, connector),
                Resource::Connection(connection) => _ = declared.connections.insert(&connection.name, connection),
                _ => {}
            }
        }
        declared
    }

    fn profile(&self, name: &str) -> Option<&'a Profile> {
        self.profiles.get(name).copied().or_else(|| self.state.profiles.get(name).map(AsRef::as_ref))
    }

    fn device(&self, id: &DeviceId) -> Option<&'a Device> {
        self.devices.get(id).copied().or_else(|| self.state.devices.get(id).map(|known| &known.device))
    }

    fn devices(&self) -> impl Iterator<Item = &'a Device> {
        let unchanged = self.state.devices.values().map(|known| &known.device).filter(|device| !self.devices.contains_key(&device.id));
        self.devices.values().copied().chain(unchanged)
    }

    fn areas(&self) -> impl Iterator<Item = &'a Area> {
        let unchanged = self.state.areas.values().filter(|area| !self.areas.contains_key(&*area.name));
        self.areas.values().copied().chain(unchanged)
    }

    fn can_open(&self, device: &Device) -> bool {
        self.profile(&device.profile).is_some_and(Profile::can_open)
    }

    pub(super) fn check(&self, resource: &Resource) -> Result<(), String> {
        match resource {
            Resource::Device(device) => self.check_device(device),
            Resource::Profile(profile) => self.check_profile(profile),
            Resource::Area(area) => self.check_area(area),
            Resource::Client(client) => self.check_client(client),
            Resource::Flow(flow) => self.check_flow(flow),
            Resource::Webhook(webhook) => self.check_webhook(webhook),
            Resource::Connector(connector) => self.check_connector(connector),
            Resource::Connection(connection) => self.check_connection(connection),
            Resource::Policy(policy) if !self.state.policies.contains_key(&policy.name) && self.state.policies.len() >= POLICIES_MAX => {
                Err(format!("{POLICIES_MAX} policies are declared, the maximum; change one of them instead"))
            }
            Resource::Settings(settings) => {
                let errors: Vec<String> = self.settings.errors(settings).iter().map(ToString::to_string).collect();
                if errors.is_empty() { Ok(()) } else { Err(errors.join("; ")) }
            }
            Resource::Site(site) => self.check_site(site),
            Resource::Policy(_) | Resource::Pool(_) | Resource::Person(_) | Resource::Role(_) | Resource::Organisation(_) => Ok(()),
        }
    }

    fn check_flow(&self, flow: &FlowDocument) -> Result<(), String> {
        let metadata = flow.document.get("document").and_then(|document| document.get("metadata"));
        match metadata.and_then(|metadata| metadata.get("spalla/time-zone")).and_then(Value::as_str) {
            Some(site) if !self.sites.contains(site) => {
                let hint = suggest::hint(site, self.sites.iter().copied()).unwrap_or_else(|| "declare it with `kind: site`".into());
                Err(format!("`spalla/time-zone` names the site `{site}`, which is not declared; {hint}"))
            }
            _ => self.check_calls(flow),
        }
    }

    fn connector(&self, name: &str) -> Option<&'a Connector> {
        self.connectors.get(name).copied().or_else(|| self.state.connector(name).map(AsRef::as_ref))
    }

    /// The calls of other systems in a flow, and the values of its settings.
    fn check_calls(&self, flow: &FlowDocument) -> Result<(), String> {
        let Ok(plan) = Plan::compile(&flow.document) else { return Ok(()) };
        self.settings.check_version(&plan)?;
        let known = self.state.connections.values().map(AsRef::as_ref).filter(|known| !self.connections.contains_key(&*known.name));
        let all = known.chain(self.connections.values().copied());
        let connections = all.map(|one: &Connection| (one.name.clone(), self.connector(&one.connector).cloned().map(Arc::new))).collect();
        let errors = check_connection_calls(&flow.document, &plan, &connections);
        if errors.is_empty() { Ok(()) } else { Err(errors.iter().map(ToString::to_string).collect::<Vec<_>>().join("; ")) }
    }

    /// Deployed flows must still be able to call a connection that changes.
    fn check_callers(&self, connection: &str) -> Result<(), String> {
        let prefix = format!("{connection}.");
        let is_running = |key: &&FlowKey| self.state.instances.values().any(|instance| instance.flow == **key);
        let is_replaced = |key: &&FlowKey| self.flows.contains(&(&*key.namespace, &*key.name));
        let starts = self.state.current_flows.iter().filter(|key| !is_replaced(key));
        let used: BTreeSet<&FlowKey> = starts.chain(self.state.flows.keys().filter(is_running)).collect();
        let calls = used.into_iter().filter_map(|key| Some((key, self.state.flows.get(key)?)));
        for (key, flow) in calls.filter(|(_, flow)| flow.document.to_json().contains(&prefix)) {
            let document = FlowDocument { document: flow.document.clone() };
            self.check_calls(&document).map_err(|reason| format!("flow {key} would no longer work: {reason}"))?;
        }
        Ok(())
    }

    /// Connections that already use the connector must still fit it.
    fn check_connector(&self, connector: &Connector) -> Result<(), String> {
        let users =
            self.state.connections.values().filter(|user| user.connector == connector.name && !self.connections.contains_key(&*user.name));
        for user in users {
            user.check(connector).map_err(|error| format!("connection `{}` no longer fits it: {error}", user.name))?;
            self.check_callers(&user.name)?;
        }
        Ok(())
    }

    fn check_connection(&self, connection: &Connection) -> Result<(), String> {
        let Some(connector) = self.connector(&connection.connector) else {
            let names: BTreeSet<&str> = self.connectors.keys().copied().chain(self.state.connectors.keys().map(AsRef::as_ref)).collect();
            let hint = suggest::hint(&connection.connector, names).unwrap_or_else(|| "declare it first or in the same deploy".into());
            return Err(format!("there is no connector `{}`; {hint}", connection.connector));
        };
        connection.check(connector).map_err(|error| error.to_string())?;
        let sites: BTreeSet<&str> = self.state.nodes.values().map(|node| node.site.as_str()).chain(self.sites.iter().copied()).collect();
        if let Some(site) = connection.reachable_from.iter().find(|site| !sites.contains(&***site)) {
            let hint = suggest::hint(site, sites).unwrap_or_else(|| "use the site of a gateway, as in `spalla mesh status`".into());
            return Err(format!("`reachable_from` names `{site}`, which does not exist; {hint}"));
        }
        self.check_callers(&connection.name)
    }

    fn check_webhook(&self, webhook: &Webhook) -> Result<(), String> {
        let with_gateway = self.state.nodes.values().map(|node| node.site.as_str());
        let sites: BTreeSet<&str> = with_gateway.chain(self.sites.iter().copied()).collect();
        if let Some((connection, feed)) = webhook.feed() {
            let declared = self.connections.get(connection).copied().or_else(|| self.state.connections.get(connection).map(AsRef::as_ref));
            if !declared.is_some_and(|declared| declared.feeds.iter().any(|known| **known == *feed)) {
                return Err(format!(
                    "`feed` names `{connection}/{feed}`, but no connection `{connection}` has switched on a feed `{feed}`"
                ));
            }
        }
        match webhook.site.as_deref() {
            Some(site) if !sites.contains(site) => {
                let hint = suggest::hint(site, sites).unwrap_or_else(|| "use the site of a gateway, as in `spalla mesh status`".into());
                Err(format!("`site` names `{site}`, which does not exist; {hint}"))
            }
            _ => Ok(()),
        }
    }

    fn check_device(&self, device: &Device) -> Result<(), String> {
        let Some(profile) = self.profile(&device.profile) else {
            return Err(format!("there is no profile `{}`; declare it first or in the same deploy", device.profile));
        };
        check_convention(profile, device)?;
        if !device.admits.is_empty() && !is_bridge(profile) {
            return Err(format!("`admits` is only for bridges, and the profile `{}` has no `bridge: true`", device.profile));
        }
        if let Some(kind) = device.admits.iter().find(|kind| !kind.allows_automatic_admission()) {
            return Err(format!(
                "`admits: [{kind:?}]` is not allowed: devices that open something or identify people need a person's approval"
            ));
        }
        if let Some(bridge) = &device.bridge {
            let Some(declared) = self.device(bridge) else { return Err(format!("its bridge `{bridge}` is not a declared device")) };
            if !self.profile(&declared.profile).is_some_and(is_bridge) {
                return Err(format!("`{bridge}` is not a bridge: its profile `{}` has no `bridge: true`", declared.profile));
            }
            if profile.convention.is_none() {
                return Err(format!("a device behind a bridge needs a profile with a `convention`; `{}` has none", device.profile));
            }
        }
        self.check_door(device, profile)?;
        self.check_camera(device)?;
        if self.areas().any(|area| area.interlock && area.doors.contains(&device.id)) {
            self.check_interlocked_door(device)?;
        }
        match &device.opens {
            Some(door) if self.device(door).is_none() => Err(format!("`opens` names `{door}`, which is not a declared device")),
            _ => Ok(()),
        }
    }

    fn check_camera(&self, device: &Device) -> Result<(), String> {
        if device.still_secret.is_some() && device.still_url.is_none() {
            return Err("`still_secret` needs `still_url`, the address of the picture".into());
        }
        match &device.watched_by {
            Some(camera) if self.device(camera).is_none_or(|camera| camera.still_url.is_none()) => {
                Err(format!("`watched_by` names `{camera}`, which is not a declared device with `still_url`"))
            }
            _ => Ok(()),
        }
    }

    fn check_site(&self, site: &Site) -> Result<(), String> {
        let mut places = site.floors.iter().flatten().flat_map(|floor| floor.places.keys().map(move |device| (floor, device)));
        let unknown = places.find(|(_, device)| device.site().as_str() != &*site.name || self.device(device).is_none());
        unknown.map_or(Ok(()), |(floor, device)| {
            Err(format!("the floor `{}` has a place for `{device}`, which is not a declared device of this site", floor.title))
        })
    }

    /// What an installer declares about a door: its contact, and how people leave without software.
    fn check_door(&self, device: &Device, profile: &Profile) -> Result<(), String> {
        if let Some(contact) = &device.contact {
            let profile = self.device(contact).and_then(|contact| self.profile(&contact.profile));
            if contact.site() != device.id.site() || !profile.is_some_and(|profile| profile.has_property(interlock::CONTACT_PROPERTY)) {
                return Err(format!("`contact` names `{contact}`, which is not a device of this site with the property `open`"));
            }
        }
        let Some(egress) = device.egress else { return Ok(()) };
        if !profile.can_open() {
            return Err("`egress` is only for doors, and this device cannot open anything".into());
        }
        if egress == Egress::Wired && profile.stays_locked_without_power() {
            return Err(format!(
                "`egress: wired` cuts the power of the lock, but the profile `{}` has `fail_mode: secure` and stays locked without power; \
                 install a lock that opens without power, or use `egress: mechanical` if a handle always opens it from the inside",
                device.profile
            ));
        }
        Ok(())
    }

    /// An interlock keeps doors locked on purpose: it must know all contacts, and must not trap a person between two doors.
    fn check_interlocked_door(&self, device: &Device) -> Result<(), String> {
        let profile = self.profile(&device.profile);
        if !profile.is_some_and(Profile::can_open) {
            return Err(format!("`{}` cannot open anything; with `interlock`, list the doors and not their readers", device.id));
        }
        if device.contact.is_none() && !profile.is_some_and(|profile| profile.has_property(interlock::CONTACT_PROPERTY)) {
            return Err(format!("`{}` is in an interlock, but nothing reports whether it is open; set `contact` of the door", device.id));
        }
        if matches!(device.egress, None | Some(Egress::None)) {
            let fix = "set `egress: mechanical` or `egress: wired` after you have tested it on site";
            return Err(format!("`{}` is in an interlock, which could trap people between two doors; {fix}", device.id));
        }
        Ok(())
    }

    /// Devices that already use the profile must still match it. Otherwise, their messages could no longer be decoded.
    fn check_profile(&self, profile: &Profile) -> Result<(), String> {
        let users = self.state.devices.values().map(|known| &known.device);
        for device in users.filter(|device| device.profile == profile.name && !self.devices.contains_key(&device.id)) {
            check_convention(profile, device).map_err(|reason| format!("device `{}` no longer fits it: {reason}", device.id))?;
        }
        Ok(())
    }

    fn check_area(&self, area: &Area) -> Result<(), String> {
        for door in &area.doors {
            let Some(device) = self.device(door) else { return Err(format!("door `{door}` is not a declared device")) };
            if area.anti_passback.is_some() && !self.can_open(device) {
                return Err(format!("`{door}` cannot open anything; with `anti_passback`, list the doors and not their readers"));
            }
            if area.interlock {
                self.check_interlocked_door(device)?;
            }
        }
        Ok(())
    }

    /// A client never commands a device that can open something. A group may gain such a device later: the broker checks each message.
    fn check_client(&self, client: &Client) -> Result<(), String> {
        let named = client.commands.iter().chain(&client.publish_as).filter(|rule| !rule.starts_with("group:"));
        for id in named {
            if self.device(&DeviceId::new(id)).is_none() {
                return Err(format!("`{id}` is not a declared device"));
            }
        }
        if let Some(device) = self.devices().find(|device| selects_device(&client.commands, device) && self.can_open(device)) {
            return Err(format!("`commands` covers `{}`, which can open something: only flows and grants may do that", device.id));
        }
        // Filters with wildcards may cover such topics: they are refused for each message.
        let topics: Vec<&Arc<str>> = client.publish.iter().filter(|filter| !filter.contains(['+', '#'])).collect();
        if topics.is_empty() {
            return Ok(());
        }
        for device in self.devices().filter(|device| self.can_open(device)) {
            let compiled = self.profile(&device.profile).and_then(|profile| CompiledConvention::of(profile).ok().flatten());
            let codec = compiled.and_then(|compiled| Codec::bind(Arc::new(compiled), &device.id, &device.parameters).ok());
            if let Some(topic) = codec.and_then(|codec| topics.iter().find(|topic| codec.commands_below(topic))) {
                return Err(format!("`publish` lists `{topic}`, which opens `{}`: only flows and grants may do that", device.id));
            }
        }
        Ok(())
    }
}

fn is_bridge(profile: &Profile) -> bool {
    profile.convention.as_ref().is_some_and(|convention| convention.bridge)
}

/// Whether the device sets the parameters that the profile's convention requires.
fn check_convention(profile: &Profile, device: &Device) -> Result<(), String> {
    match CompiledConvention::of(profile) {
        Ok(Some(compiled)) => {
            let codec = Codec::bind(Arc::new(compiled), &device.id, &device.parameters)?;
            // The parameters can make the messages of two commands equal.
            match check_messages(profile, &codec).into_iter().next() {
                Some(ClassError { problem, fix, .. }) => Err(format!("{problem}; {fix}")),
                None => Ok(()),
            }
        }
        Ok(None) if device.parameters.is_empty() => Ok(()),
        Ok(None) => Err(format!("profile `{}` uses the native contract, which has no parameters", profile.name)),
        // The profile was declared by a build that accepts it.
        Err(_) => Ok(()),
    }
}
