//! What each kind of resource does in a mesh. A kind is one file that implements [`Deployable`] and [`Kind`]; the other modules of `declare`
//! reach it only through the two matches below. Only [`super::gains`] lists the kinds again, to say who can do more after each.
//!
//! ```text
//! the gateway that proposes:  permissions_to_declare -> check_alone -> conflict -> check -> complete
//! apply, on every replica:    conflict -> declare -> audit_detail          running_users -> remove
//! ```
//! What `apply` calls must give the same result in every build. A change to it needs a semantics version.
//!
//! A method has a default only if leaving it out cannot give somebody access, or keep something from a site that needs it.

mod access_group;
mod access_rule;
mod after_deploy;
mod area;
mod badge;
mod client;
mod connection;
mod connection_access;
mod connector;
mod device;
mod device_control;
mod device_wiring;
mod emergency_plan;
pub(super) mod flow;
mod holiday_calendar;
mod monitor;
mod organisation;
mod person;
mod policy;
mod pool;
mod printer;
mod profile;
mod register;
mod role;
mod rota;
mod schedule;
mod settings;
mod site;
mod system_door;
mod visit_kind;
mod webhook;

use crate::core::context::ApplyContext;
use crate::core::permission::Place;
use crate::state::State;
use serde::Serialize;
use spalla_shared::expression::Expression;
use spalla_shared::flow::plan::Plan;
use spalla_shared::id::{Actor, SiteId};
use spalla_shared::resource::policy as policies;
use spalla_shared::resource::{Resource, ResourceKey, ResourceKind, Role, Variant};
use spalla_shared::semantics::BASELINE;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

pub(crate) use after_deploy::{AfterDeploy, Index};

/// Evaluates `$body` with `$type` standing for the struct of the kind.
macro_rules! with_kind {
    ($kind:expr, $type:ident => $body:expr) => {{
        use spalla_shared::resource::ResourceKind;
        use spalla_shared::{connector, device, resource, webhook};
        with_kind!(@match $kind, $type, $body,
            Profile => device::Profile,
            Device => resource::Device,
            Monitor => resource::Monitor,
            Pool => resource::Pool,
            Area => resource::Area,
            Person => resource::Person,
            Client => resource::Client,
            Site => resource::Site,
            Organisation => resource::Organisation,
            Role => resource::Role,
            Rota => resource::Rota,
            Settings => resource::FlowSettings,
            Policy => resource::Policy,
            Webhook => webhook::Webhook,
            Connector => connector::Connector,
            Connection => connector::Connection,
            AccessRule => resource::AccessRule,
            AccessGroup => resource::AccessGroup,
            Schedule => resource::Schedule,
            HolidayCalendar => resource::HolidayCalendar,
            Badge => resource::Badge,
            Printer => resource::Printer,
            Register => resource::Register,
            VisitKind => resource::KindOfVisit,
            EmergencyPlan => resource::EmergencyPlan,
        )
    }};
    (@match $kind:expr, $type:ident, $body:expr, $($variant:ident => $struct:ty,)*) => {
        match $kind {
            $(ResourceKind::$variant => {
                type $type = $struct;
                $body
            })*
        }
    };
}
pub(super) use with_kind;

pub(crate) fn deployable(resource: &Resource) -> &dyn Deployable {
    match resource {
        Resource::Flow(flow) => flow,
        Resource::Profile(profile) => profile,
        Resource::Device(device) => device,
        Resource::Monitor(monitor) => monitor,
        Resource::Pool(pool) => pool,
        Resource::Area(area) => area,
        Resource::Person(person) => person,
        Resource::Client(client) => client,
        Resource::Site(site) => site,
        Resource::Organisation(organisation) => organisation,
        Resource::Role(role) => role,
        Resource::Rota(rota) => rota,
        Resource::Settings(settings) => settings,
        Resource::Policy(policy) => policy,
        Resource::Webhook(webhook) => webhook,
        Resource::Connector(connector) => connector,
        Resource::Connection(connection) => connection,
        Resource::AccessRule(rule) => rule,
        Resource::AccessGroup(group) => group,
        Resource::Schedule(schedule) => schedule,
        Resource::HolidayCalendar(calendar) => calendar,
        Resource::Badge(badge) => badge,
        Resource::Printer(printer) => printer,
        Resource::Register(register) => register,
        Resource::VisitKind(kind) => kind,
        Resource::EmergencyPlan(plan) => plan,
    }
}

/// What a deploy does with a resource. Errors say what is wrong and what to do; the caller adds kind and name.
pub(crate) trait Deployable {
    fn stage(&self) -> Stage;

    /// All that somebody needs to declare or delete it. `state`: what is declared now.
    fn permissions_to_declare(&self, state: &State) -> Vec<Permission>;

    /// Checks what does not depend on other resources. Returns the semantics version that its expressions need.
    fn check_alone(&self) -> Result<u32, String> {
        Ok(BASELINE)
    }

    /// Checks it together with the other resources. A deploy can have tens of thousands: use an [`Index`] in place of a scan.
    fn check(&self, _after: &AfterDeploy) -> Result<(), String> {
        Ok(())
    }

    /// The resource with what the proposing gateway adds to it. `None`: it adds nothing.
    fn complete(&self, _now: Timestamp) -> Result<Option<Resource>, String> {
        Ok(None)
    }

    /// Why it cannot be declared while the state is as it is. Compares only names, numbers and hashes, because `apply` calls it.
    fn conflict(&self, _state: &State) -> Option<String> {
        None
    }

    /// Puts it into the state. Returns whether anything changed.
    fn declare(&self, context: &mut ApplyContext, by: &Actor) -> bool;

    /// Detail of the audit record. Never the resource itself, which may contain a password hash.
    fn audit_detail(&self) -> Value;

    /// The sites that get a time zone in a flow test because of it.
    fn named_sites(&self) -> Vec<Arc<str>> {
        Vec::new()
    }
}

/// How the resources of a kind are found, read, mirrored and deleted. Flows are not a kind: they have versions, and commands of their own.
pub(crate) trait Kind: Variant + Deployable + 'static {
    const PLACEMENT: Placement<Self>;
    /// Whether the tests that a gateway runs for the draft of a flow contain the declared resources of this kind.
    const IS_IN_FLOW_TESTS: bool;
    const EXPORT: Export = Export::PLAIN;

    /// In the order of their names.
    fn all(state: &State) -> impl Iterator<Item = &Self>;

    /// As [`Self::all`]. A kind that has many leaves out those that the other state has too.
    fn unlike<'a>(state: &'a State, _other: &'a State) -> impl Iterator<Item = &'a Self> {
        Self::all(state)
    }

    fn find<'a>(state: &'a State, name: &str) -> Option<&'a Self>;

    /// What somebody needs to read its document. `None`: only what the endpoint requires for all kinds.
    fn permission_to_read(name: &str) -> Option<(Verb, Place)>;

    /// Whether people who review a pending change see this key of the document, whatever their permissions.
    fn is_shown_to_reviewers(key: &str) -> bool;

    /// Checks rules that span all resources of the kind, once for each deploy. The error has the name of a resource, and the reason.
    fn check_together(_state: &State, _deploy: &[Resource]) -> Result<(), (Arc<str>, String)> {
        Ok(())
    }

    /// What a site gets of it, if [`Self::PLACEMENT`] selects it.
    fn copy_for_site(&self, _mirror: &Mirror) -> Cow<'_, Self> {
        Cow::Borrowed(self)
    }

    /// How it refers to `target`, which therefore cannot be deleted. Each line says what to do about it.
    fn references_to(&self, target: &ResourceKey) -> Vec<String>;

    /// Whether the document of a flow names it. `plan`: the compiled flow.
    fn is_named_by_flow(&self, _document: &Value, _plan: Option<&Plan>) -> bool {
        false
    }

    /// What needs it and is neither a resource nor a flow. Only the proposing gateway checks this.
    fn other_users(&self, _state: &State) -> Vec<String> {
        Vec::new()
    }

    /// What uses it now, in this group. `apply` checks this, because it can change at any time.
    fn running_users(_state: &State, _name: &Arc<str>) -> Vec<String> {
        Vec::new()
    }

    /// The site whose group can have running users of it that the mesh group does not know.
    fn site_with_users(_state: &State, _name: &str) -> Option<SiteId> {
        None
    }

    /// Removes it from the state, with everything that exists only for it. Returns whether it was declared.
    fn remove(context: &mut ApplyContext, name: &Arc<str>, by: &Actor) -> bool;
}

/// Which site groups get a copy. While a site is isolated, its group has nothing else to decide with.
pub(crate) enum Placement<K> {
    NoSite,
    AllSites,
    /// The sites that it belongs to. The function selects the resources of one site from the mesh, in the order in which they are sent.
    OwnSites(for<'a> fn(&Mirror<'a>) -> Vec<&'a K>),
}

/// The states between which resources are mirrored.
pub(crate) struct Mirror<'a> {
    pub mesh: &'a State,
    pub site: &'a State,
    pub id: SiteId,
}

/// The order of resources that are declared in several commands: in mirrors and in flow tests. A site deletes them in reverse order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Stage {
    /// What sites name.
    Calendars,
    /// What devices and connections need.
    Definitions,
    Equipment,
    /// What does not depend on equipment.
    Independent,
    /// What refers to equipment.
    EquipmentUsers,
    /// What opens doors.
    Access,
    Flows,
    FlowSettings,
}

/// How the document of a declared resource differs from its serialised form.
pub(crate) struct Export {
    /// Keys that the gateway adds, and that a document leaves out.
    pub internal_keys: &'static [&'static str],
    /// Keys that keep their value if a declaration leaves them out.
    pub kept_keys: &'static [&'static str],
    /// Whether a null at any level stands for a key that was left out. Otherwise, a nested null is a value of the user.
    pub has_nested_options: bool,
}

impl Export {
    pub const PLAIN: Self = Self { internal_keys: &[], kept_keys: &[], has_nested_options: false };
}

/// Something that a caller must be allowed to do.
#[derive(Clone, Debug, PartialEq)]
pub enum Permission {
    Verb(Verb, Place),
    /// Everything that the role allows.
    Role(Role),
}

impl Permission {
    fn everywhere(verb: Verb) -> Self {
        Self::Verb(verb, Place::Everywhere)
    }
}

impl State {
    /// The resource as it is declared; `None` if it is not.
    pub fn declared(&self, resource: &ResourceKey) -> Option<Resource> {
        with_kind!(resource.kind, K => K::find(self, &resource.name).cloned().map(Resource::from))
    }

    /// The declared resources of a kind, in the order of their names.
    pub fn declared_of_kind(&self, kind: ResourceKind) -> Vec<Resource> {
        with_kind!(kind, K => K::all(self).cloned().map(Resource::from).collect())
    }
}

/// All that somebody needs to declare or delete the resource. `state`: what is declared now.
pub fn permissions_to_declare(state: &State, resource: &Resource) -> Vec<Permission> {
    deployable(resource).permissions_to_declare(state)
}

/// What somebody needs to read the document of the resource, declared or not. `None`: only what the endpoint requires for all kinds.
pub fn permission_to_read(resource: &ResourceKey) -> Option<(Verb, Place)> {
    with_kind!(resource.kind, K => K::permission_to_read(&resource.name))
}

/// The declared resources with which a gateway tests the draft of a flow. Flows are left out: another version of the draft would start too.
pub fn for_flow_tests(state: &State) -> Vec<Resource> {
    let kinds = ResourceKind::ALL.into_iter().filter(|kind| with_kind!(*kind, K => K::IS_IN_FLOW_TESTS));
    // Tests only answer the calls of flows, so they play the doors of other systems as any other.
    let simulated = |resource| match resource {
        Resource::Device(door) if door.connection.is_some() => {
            Resource::Device(spalla_shared::resource::Device { connection: None, parameters: BTreeMap::new(), ..door })
        }
        Resource::Connection(connection) => Resource::Connection(spalla_shared::connector::Connection { access: None, ..connection }),
        other => other,
    };
    kinds.flat_map(|kind| state.declared_of_kind(kind)).map(simulated).collect()
}

/// Returns whether anything changed.
fn replace<N: Ord + Clone, T: PartialEq>(all: &mut BTreeMap<N, T>, name: &N, new: T) -> bool {
    if all.get(name) == Some(&new) {
        return false;
    }
    all.insert(name.clone(), new);
    true
}

/// [`Deployable::check_alone`] for a kind whose declaration has all its checks.
fn check_rules_of(resource: &impl Variant) -> Result<u32, String> {
    let errors = resource.check_rules();
    if errors.is_empty() {
        return Ok(BASELINE);
    }
    Err(joined(errors.into_iter().map(|error| format!("{}; {}", error.message, error.suggestion.unwrap_or_default()))))
}

/// Checks that a value of `key` is the name of a declared resource.
fn check_declared<K: Kind>(after: &AfterDeploy, key: &str, name: &str) -> Result<(), String> {
    if after.get::<K>(name).is_some() {
        return Ok(());
    }
    let names: Vec<Cow<str>> = after.all::<K>().map(|declared| declared.resource_name()).collect();
    let hint = spalla_shared::suggest::nearest(name, names.iter().map(|name| &**name)).map(|near| format!("did you mean `{near}`?"));
    let hint = hint.unwrap_or_else(|| "declare it first or in the same deploy".into());
    Err(format!("`{key}` names `{name}`, which is not a declared {}; {hint}", K::KIND.as_str()))
}

/// [`Kind::check_together`] for a kind of which a mesh has at most `count_max`.
fn check_count<K: Kind>(state: &State, deploy: &[Resource], count_max: usize) -> Result<(), (Arc<str>, String)> {
    let mut new = deploy.iter().filter_map(K::of).map(|resource| resource.resource_name()).filter(|name| K::find(state, name).is_none());
    let Some(name) = new.nth(count_max.saturating_sub(K::all(state).count())) else { return Ok(()) };
    Err((Arc::from(&*name), format!("{} {name}: at most {count_max} can be declared; delete or combine some first", K::KIND.as_str())))
}

/// Several errors as one.
fn joined(errors: impl IntoIterator<Item = impl ToString>) -> String {
    errors.into_iter().map(|error| error.to_string()).collect::<Vec<_>>().join("; ")
}

fn text_list(texts: impl IntoIterator<Item = impl AsRef<str>>) -> Value {
    Value::array(texts.into_iter().map(Value::string).collect())
}

/// The highest semantics version that a text in the resource needs as an expression. Texts that only look like one count too: too high a
/// version only delays a deploy during an upgrade.
fn semantics_of_expressions(resource: &impl Serialize) -> u32 {
    fn newest(value: &Value) -> u32 {
        let found = match value {
            Value::Object(fields) => fields.values().map(newest).max(),
            Value::Array(items) => items.iter().map(newest).max(),
            Value::String(text) => Expression::semantics_of(policies::expression_source(text)),
            _ => None,
        };
        found.unwrap_or(BASELINE)
    }
    newest(&Value::from(&serde_json::to_value(resource).unwrap_or_default()))
}

#[cfg(test)]
mod tests;
