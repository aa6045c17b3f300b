//! Checks the values of settings against the flow that declares them, and against the doors, roles and other things that exist.

use crate::core::permission;
use crate::{State, version_order};
use spalla_shared::connector::{Connection, Connector};
use spalla_shared::flow::catalog::connection_call;
use spalla_shared::flow::plan::{Call, FlowKey, Plan, Scope, TaskKind};
use spalla_shared::flow::settings::{Reference, Setting, is_empty};
use spalla_shared::id::{DeviceId, SiteId};
use spalla_shared::resource::{FlowSettings, Resource};
use spalla_shared::suggest;
use spalla_shared::value::Value;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::ops::Bound;
use std::sync::Arc;

/// Largest values of one resource, in [`Value::size`] bytes: half of what one command mirrors to a site.
pub const VALUES_SIZE_MAX: usize = 128 * 1024;

/// What is wrong with the value of a setting, or with the resource as a whole.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SettingError {
    pub setting: Option<Arc<str>>,
    pub kind: ErrorKind,
    pub problem: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ErrorKind {
    /// A required setting has no value.
    Missing,
    /// The value does not fit the schema.
    Invalid,
    /// What the value names does not exist.
    Unknown,
    OtherBuilding,
}

impl ErrorKind {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Missing => "missing",
            Self::Invalid => "invalid",
            Self::Unknown => "unknown",
            Self::OtherBuilding => "other-building",
        }
    }
}

impl fmt::Display for SettingError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.setting {
            Some(setting) => write!(formatter, "`{setting}`: {}", self.problem),
            None => formatter.write_str(&self.problem),
        }
    }
}

/// Something that a setting can name.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Choice {
    /// Empty if it has none.
    pub title: Arc<str>,
    /// The buildings that it belongs to; empty: all.
    pub sites: BTreeSet<SiteId>,
}

type Choices = BTreeMap<Arc<str>, Choice>;

/// The mesh as it will be after a deploy. Use one for all settings of the deploy: it compiles each flow and lists each kind of choice once.
pub struct SettingsCheck<'a> {
    state: &'a State,
    resources: &'a [Resource],
    new: NewResources<'a>,
    plans: RefCell<BTreeMap<String, Option<Arc<Plan>>>>,
    choices: RefCell<Vec<(Reference, Arc<Choices>)>>,
}

/// Resources of the deploy, by name.
#[derive(Default)]
struct NewResources<'a> {
    /// The documents of the versions that are not deployed yet.
    flows: BTreeMap<String, Vec<&'a Value>>,
    settings: BTreeMap<String, &'a FlowSettings>,
    connections: BTreeMap<&'a str, &'a Connection>,
    connectors: BTreeMap<&'a str, &'a Connector>,
}

impl<'a> SettingsCheck<'a> {
    pub fn new(state: &'a State, resources: &'a [Resource]) -> Self {
        let mut new = NewResources::default();
        for resource in resources {
            match resource {
                Resource::Flow(flow) => {
                    if let Some(key) = FlowKey::of(&flow.document).filter(|key| !state.flows.contains_key(key)) {
                        new.flows.entry(key.full_name()).or_default().push(&flow.document);
                    }
                }
                Resource::Settings(settings) => _ = new.settings.insert(settings.name(), settings),
                Resource::Connection(connection) => _ = new.connections.insert(&connection.name, connection),
                Resource::Connector(connector) => _ = new.connectors.insert(&connector.name, connector),
                _ => {}
            }
        }
        Self { state, resources, new, plans: RefCell::default(), choices: RefCell::default() }
    }

    /// All errors of the settings. Values that are declared already are not checked again for what they name: whatever has happened to
    /// the mesh since, the other values can be changed and the flow can be switched off.
    pub fn errors(&self, settings: &FlowSettings) -> Vec<SettingError> {
        let whole = |problem: String| vec![SettingError { setting: None, kind: ErrorKind::Invalid, problem }];
        let Some(plan) = self.plan(&settings.flow) else {
            let names: BTreeSet<String> = self.state.flows.keys().map(FlowKey::full_name).collect();
            let near = suggest::nearest(&settings.flow, names.iter().map(String::as_str));
            let hint = near.map_or_else(|| "deploy it first or in the same deploy".into(), |near| format!("did you mean `{near}`?"));
            return whole(format!("there is no flow `{}`; {hint}", settings.flow));
        };
        if let Some(site) = &settings.site {
            if let Err(problem) = self.check_name(Reference::Site, site.as_str(), None) {
                return whole(problem);
            }
            if !plan.runs_at(site) {
                return whole(format!("the flow does not run at `{site}`; add the site to its `spalla/sites`"));
            }
        }
        let size: usize = settings.values.values().map(Value::size).sum();
        if size > VALUES_SIZE_MAX {
            return whole(format!("the values have {size} bytes, more than the limit of {VALUES_SIZE_MAX}; shorten the longest"));
        }
        let before = self.state.settings.get(&*settings.name());
        let mut errors = Vec::new();
        for (name, value) in &settings.values {
            let is_unchanged = before.is_some_and(|before| before.values.get(name) == Some(value));
            let invalid = |problem| (ErrorKind::Invalid, problem);
            let checked = match plan.settings.find(name) {
                Ok(setting) if is_unchanged => setting.check(value).map_err(invalid),
                Ok(setting) => {
                    setting.check(value).map_err(invalid).and_then(|()| self.check_names(&plan, setting, value, settings.site.as_ref()))
                }
                // The setting of another version.
                Err(_) if is_unchanged => Ok(()),
                Err(problem) => Err(invalid(problem)),
            };
            errors.extend(checked.err().map(|(kind, problem)| SettingError { setting: Some(name.clone()), kind, problem }));
        }
        errors.extend(self.missing(&plan, settings));
        errors
    }

    /// The values that are declared must fit a new version of their flow.
    pub(crate) fn check_version(&self, plan: &Plan) -> Result<(), String> {
        if self.state.flows.contains_key(&plan.key) {
            return Ok(());
        }
        let is_kept = |settings: &&FlowSettings| plan.key.has_name(&settings.flow) && self.redeclared(&settings.name()).is_none();
        let flow = plan.key.full_name();
        let from_flow = self.state.settings.range::<str, _>((Bound::Included(&*flow), Bound::Unbounded));
        for settings in from_flow.take_while(|(name, _)| name.starts_with(&flow)).map(|(_, settings)| settings).filter(is_kept) {
            for (name, value) in &settings.values {
                if let Some(problem) = plan.settings.get(name).and_then(|setting| setting.check(value).err()) {
                    return Err(format!(
                        "`{name}` of the settings {} does not fit this version: {problem}; change it first or in the same deploy",
                        settings.name()
                    ));
                }
            }
        }
        Ok(())
    }

    /// What a setting can name, by name.
    pub fn choices(&self, reference: Reference) -> Choices {
        let state = self.state;
        let mut all = BTreeMap::new();
        let mut add = |name: &str, title: &str, sites: BTreeSet<SiteId>| _ = all.insert(name.into(), Choice { title: title.into(), sites });
        let everywhere = BTreeSet::new;
        match reference {
            Reference::Site => {
                let of_devices = new!(self, Device).map(|device| device.id.site());
                state.site_names().into_iter().chain(of_devices).for_each(|site| add(site.as_str(), "", everywhere()));
                state.sites.values().map(AsRef::as_ref).chain(new!(self, Site)).for_each(|site| add(&site.name, &site.title, everywhere()));
            }
            Reference::Device | Reference::Door => {
                let profiles = state.profiles.values().map(AsRef::as_ref).chain(new!(self, Profile));
                let opens: BTreeMap<&str, bool> = profiles.map(|profile| (&*profile.name, profile.can_open())).collect();
                for device in state.devices.values().map(|known| &known.device).chain(new!(self, Device)) {
                    if reference == Reference::Device || opens.get(&*device.profile) == Some(&true) {
                        add(device.id.as_str(), &device.title, [device.id.site()].into());
                    }
                }
            }
            Reference::Area => {
                let areas = state.areas.values().chain(new!(self, Area));
                areas.for_each(|area| add(&area.name, "", area.doors.iter().map(DeviceId::site).collect()));
            }
            Reference::Place => return self.choices(Reference::Door).into_iter().chain(self.choices(Reference::Area)).collect(),
            Reference::Role => {
                let held = state.people.values().chain(new!(self, Person)).flat_map(|person| &person.roles);
                let held = held.collect::<BTreeSet<_>>().into_iter();
                held.for_each(|role| add(permission::known_assignment(state, role).0, "", everywhere()));
                for role in permission::roles(state).iter().chain(new!(self, Role)) {
                    add(&role.name, &role.title, role.sites.iter().map(SiteId::new).collect());
                }
            }
            Reference::Person => {
                let people = state.people.values().chain(new!(self, Person)).filter(|person| person.is_active());
                people.for_each(|person| add(&person.id, &person.name, everywhere()));
            }
            Reference::Pool => {
                let pools = state.pools.values().map(|known| &known.pool).chain(new!(self, Pool));
                pools.for_each(|pool| add(&pool.name, "", pool.site.iter().cloned().collect()));
            }
            Reference::Connection => {
                let connections = state.connections.values().map(AsRef::as_ref).chain(new!(self, Connection));
                connections.for_each(|connection| add(&connection.name, "", everywhere()));
            }
        }
        all
    }

    /// The version that will be current; if all are disabled, the newest.
    pub fn plan(&self, flow: &str) -> Option<Arc<Plan>> {
        self.plans.borrow_mut().entry(flow.to_owned()).or_insert_with(|| self.find_plan(flow)).clone()
    }

    fn find_plan(&self, flow: &str) -> Option<Arc<Plan>> {
        let new = self.new.flows.get(flow).into_iter().flatten();
        let new = new.filter_map(|document| Plan::compile(document).ok()).map(|plan| (true, Arc::new(plan)));
        let deployed = self.state.plans_of(flow).map(|(key, plan)| (self.state.current_flows.contains(key), plan.clone()));
        let newest =
            deployed.chain(new).max_by(|a, b| a.0.cmp(&b.0).then_with(|| version_order::order(&a.1.key.version, &b.1.key.version)));
        newest.map(|(_, plan)| plan)
    }

    fn redeclared(&self, name: &str) -> Option<&FlowSettings> {
        self.new.settings.get(name).copied()
    }

    fn cached_choices(&self, reference: Reference) -> Arc<Choices> {
        let mut cache = self.choices.borrow_mut();
        if let Some((_, choices)) = cache.iter().find(|(known, _)| *known == reference) {
            return choices.clone();
        }
        let choices = Arc::new(self.choices(reference));
        cache.push((reference, choices.clone()));
        choices
    }

    /// The required settings without a value, in a building for which the flow is switched on.
    fn missing(&self, plan: &Plan, settings: &FlowSettings) -> Vec<SettingError> {
        let for_all = self.redeclared(&settings.flow).or_else(|| self.state.settings.get(&settings.flow));
        if settings.site.is_none() || settings.enabled.or_else(|| for_all?.enabled) == Some(false) {
            return Vec::new();
        }
        let is_missing = |setting: &&Setting| {
            let value = settings.values.get(&setting.name).or_else(|| for_all?.values.get(&setting.name));
            setting.is_required && is_empty(value.unwrap_or(&setting.default))
        };
        let problem = "needs a value; set one, or switch the flow off for this building";
        let missing = plan.settings.settings.iter().filter(is_missing);
        missing
            .map(|setting| SettingError { setting: Some(setting.name.clone()), kind: ErrorKind::Missing, problem: problem.into() })
            .collect()
    }

    fn check_names(&self, plan: &Plan, setting: &Setting, value: &Value, site: Option<&SiteId>) -> Result<(), (ErrorKind, String)> {
        let Some((reference, _)) = setting.names(value).next() else { return Ok(()) };
        let choices = self.cached_choices(reference);
        // A site group knows only its own devices, so a value for all buildings must fit each one that runs the flow.
        let sites: Vec<SiteId> = match site {
            Some(site) => vec![site.clone()],
            None if plan.scope == Scope::Site && reference != Reference::Role => {
                self.cached_choices(Reference::Site).keys().map(SiteId::new).filter(|site| plan.runs_at(site)).collect()
            }
            None => Vec::new(),
        };
        for (_, name) in setting.names(value) {
            let Some(choice) = choices.get(name) else {
                return self.check_name(reference, name, site).map_err(|problem| (ErrorKind::Unknown, problem));
            };
            if plan.settings.chooses_connection(&setting.name) {
                self.check_operations(plan, &setting.name, name).map_err(|problem| (ErrorKind::Invalid, problem))?;
            }
            if let Some((other, own)) = sites.iter().find(|site| !choice.fits(site)).zip(choice.sites.first()) {
                let fix = if site.is_some() { format!("choose one of `{other}`") } else { format!("set it for `{own}` only") };
                return Err((ErrorKind::OtherBuilding, format!("`{name}` belongs to `{own}`, not to `{other}`; {fix}")));
            }
        }
        Ok(())
    }

    /// The connection must have the operations that the flow calls as `SETTING.OPERATION`.
    fn check_operations(&self, plan: &Plan, setting: &str, connection: &str) -> Result<(), String> {
        let declared = self.new.connections.get(connection).copied().or_else(|| Some(self.state.connections.get(connection)?));
        let Some(name) = declared.map(|declared| &declared.connector) else { return Ok(()) };
        let Some(connector) = self.new.connectors.get(&**name).copied().or_else(|| Some(self.state.connector(name)?)) else {
            return Ok(());
        };
        for task in &plan.tasks {
            if let TaskKind::Call(Call::Function { function, .. }) = &task.kind
                && let Some((_, operation)) = connection_call(function).filter(|(called, _)| *called == setting)
                && !connector.operations.contains_key(operation)
            {
                return Err(format!("`{connection}` has no operation `{operation}`, which the flow calls; choose another kind of system"));
            }
        }
        Ok(())
    }

    /// The error suggests a name of the building `site`.
    fn check_name(&self, reference: Reference, name: &str, site: Option<&SiteId>) -> Result<(), String> {
        let choices = self.cached_choices(reference);
        if choices.contains_key(name) {
            return Ok(());
        }
        if matches!(reference, Reference::Door | Reference::Place) && self.cached_choices(Reference::Device).contains_key(name) {
            return Err(format!("`{name}` cannot open anything; choose the door, not its reader"));
        }
        let what = if reference == Reference::Place { "area or door" } else { reference.as_str() };
        let known = choices.iter().filter(|(_, choice)| site.is_none_or(|site| choice.fits(site))).map(|(name, _)| &**name);
        let hint = suggest::hint(name, known).unwrap_or_else(|| "declare it first or in the same deploy".into());
        Err(format!("there is no {what} `{name}`; {hint}"))
    }
}

impl Choice {
    pub fn fits(&self, site: &SiteId) -> bool {
        self.sites.is_empty() || self.sites.contains(site)
    }
}

/// The resources of one kind in the deploy.
macro_rules! new {
    ($check:expr, $kind:ident) => {
        $check.resources.iter().filter_map(|resource| if let Resource::$kind(found) = resource { Some(found) } else { None })
    };
}
use new;
