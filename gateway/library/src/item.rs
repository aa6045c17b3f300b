//! The files of the library. Each has one resource and its name, and is parsed when it is first used.

use crate::plans::{REPLACED_BY_PLANS, is_on_anywhere};
use rust_embed::RustEmbed;
use spalla_engine::{State, version_order};
use spalla_shared::connector::Connector;
use spalla_shared::device::Profile;
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::resource::{self, FlowDocument, Resource, ResourceKey, ResourceKind};
use spalla_shared::suggest;
use spalla_shared::value::Value;
use std::sync::{LazyLock, OnceLock};

#[derive(RustEmbed)]
#[folder = "../../config/profiles/"]
struct Profiles;

#[derive(RustEmbed)]
#[folder = "../../config/connectors/"]
struct Connectors;

#[derive(RustEmbed)]
#[folder = "../../config/flows/"]
struct Flows;

#[derive(RustEmbed)]
#[folder = "../../config/site-flows/"]
struct SiteFlows;

#[derive(RustEmbed)]
#[folder = "../../config/library/flows/"]
struct LibraryFlows;

static ITEMS: LazyLock<Vec<Item>> = LazyLock::new(|| {
    let flows = [folder::<Flows>(Kind::Flow), folder::<SiteFlows>(Kind::Flow), folder::<LibraryFlows>(Kind::Flow)];
    let others = [folder::<Profiles>(Kind::Profile), folder::<Connectors>(Kind::Connector)];
    let mut all: Vec<Item> = flows.into_iter().chain(others).flatten().collect();
    all.sort_by(|a, b| (a.kind, &a.name).cmp(&(b.kind, &b.name)));
    all
});

fn folder<Folder: RustEmbed>(kind: Kind) -> Vec<Item> {
    let item = |file: &str| {
        let stem = file.strip_suffix(".yaml")?;
        let name = if kind == Kind::Flow { format!("spalla/{stem}") } else { stem.to_owned() };
        Some(Item { kind, name, file: file.to_owned(), read: Folder::get, resource: OnceLock::new() })
    };
    Folder::iter().filter_map(|file| item(&file)).collect()
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    Flow,
    Profile,
    Connector,
}

impl Kind {
    pub const ALL: [Self; 3] = [Self::Flow, Self::Profile, Self::Connector];

    pub fn as_str(self) -> &'static str {
        match self {
            Self::Flow => "flow",
            Self::Profile => "profile",
            Self::Connector => "connector",
        }
    }

    pub fn parse(text: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.as_str() == text)
    }

    /// Sorted by name.
    pub fn items(self) -> impl Iterator<Item = &'static Item> + Clone {
        ITEMS.iter().filter(move |item| item.kind == self)
    }

    pub fn get(self, name: &str) -> Option<&'static Item> {
        self.items().find(|item| item.name == name)
    }

    /// The name that is most similar to a misspelled one.
    pub fn nearest(self, name: &str) -> Option<&'static str> {
        suggest::nearest(name, self.items().map(|item| &*item.name))
    }
}

#[derive(Debug)]
pub struct Item {
    pub kind: Kind,
    /// `shelly-strike`, `spalla/lockdown`.
    pub name: String,
    file: String,
    read: fn(&str) -> Option<rust_embed::EmbeddedFile>,
    resource: OnceLock<Option<Resource>>,
}

/// Flows, profiles and connectors, each sorted by name.
pub fn items() -> &'static [Item] {
    &ITEMS
}

/// The item of any kind with this name. No two have the same.
pub fn find(name: &str) -> Option<&'static Item> {
    ITEMS.iter().find(|item| item.name == name)
}

pub fn profile(name: &str) -> Option<&'static Profile> {
    if let Resource::Profile(profile) = Kind::Profile.get(name)?.resource()? { Some(profile) } else { None }
}

pub fn connector(name: &str) -> Option<&'static Connector> {
    if let Resource::Connector(connector) = Kind::Connector.get(name)?.resource()? { Some(connector) } else { None }
}

pub fn connectors() -> impl Iterator<Item = &'static Connector> {
    Kind::Connector.items().filter_map(|item| connector(&item.name))
}

impl Item {
    /// The file, with its comments.
    pub fn text(&self) -> String {
        (self.read)(&self.file).map(|file| String::from_utf8_lossy(&file.data).into_owned()).unwrap_or_default()
    }

    /// `None` only for an invalid file, which a test rules out.
    pub fn resource(&self) -> Option<&Resource> {
        self.resource.get_or_init(|| resource::read(&self.text()).ok()?.into_iter().next()).as_ref()
    }

    pub fn title(&self) -> &str {
        match self.resource() {
            Some(Resource::Profile(profile)) => &profile.title,
            Some(Resource::Connector(connector)) => &connector.title,
            _ => self.head("title").and_then(Value::as_str).unwrap_or(&self.name),
        }
    }

    /// What a flow does. Empty for other kinds.
    pub fn summary(&self) -> &str {
        self.head("summary").and_then(Value::as_str).unwrap_or_default()
    }

    /// The tag by which pages find a flow.
    pub fn form(&self) -> Option<&str> {
        self.head("tags")?.get("form")?.as_str()
    }

    fn head(&self, key: &str) -> Option<&Value> {
        if let Resource::Flow(flow) = self.resource()? { flow.document.get("document")?.get(key) } else { None }
    }

    /// Whether lists show it to this mesh.
    pub fn is_offered(&self, state: &State) -> bool {
        !self.is_replaced_by_plans() || (state.newest_version_of(&self.name).is_some() && !self.is_retired(state))
    }

    pub fn is_replaced_by_plans(&self) -> bool {
        REPLACED_BY_PLANS.contains(&self.name.as_str())
    }

    /// Whether the mesh has switched this flow off in favour of emergency plans.
    pub fn is_retired(&self, state: &State) -> bool {
        self.is_replaced_by_plans() && !is_on_anywhere(state, &self.name)
    }

    /// Whether the current version of this flow in the mesh is the file of this library.
    pub(crate) fn is_deployed_unchanged(&self, state: &State) -> bool {
        let deployed = state.current_flow(&self.name).and_then(|key| state.flow(key));
        matches!((deployed, self.resource()), (Some(deployed), Some(Resource::Flow(own))) if deployed.document == own.document)
    }

    /// The flows of the library that this flow runs.
    pub fn sub_flows(&self) -> Vec<&'static Self> {
        let Some(Resource::Flow(flow)) = self.resource() else { return Vec::new() };
        let names = sub_flows(&flow.document);
        Kind::Flow.items().filter(|other| other.name != self.name && names.contains(&other.name)).collect()
    }

    pub fn version(&self) -> String {
        self.resource().map(version_of).unwrap_or_default()
    }

    /// What a mesh has under this name. Of a flow: the current version, or the newest if all are disabled.
    pub fn deployed(&self, state: &State) -> Option<Resource> {
        let kind = match self.kind {
            Kind::Profile => ResourceKind::Profile,
            Kind::Connector => ResourceKind::Connector,
            Kind::Flow => {
                let key = state.current_flow(&self.name).or_else(|| state.newest_version_of(&self.name))?;
                return Some(Resource::Flow(FlowDocument::new(state.flow(key)?.document.clone())));
            }
        };
        state.declared(&ResourceKey::new(kind, &*self.name))
    }

    pub fn deployed_version(&self, state: &State) -> Option<String> {
        self.deployed(state).as_ref().map(version_of)
    }

    /// Whether the mesh has only older versions. One that an operator has disabled, to go back, is not offered again.
    pub fn is_newer(&self, state: &State) -> bool {
        match self.kind {
            Kind::Flow => {
                state.newest_version_of(&self.name).is_some_and(|newest| version_order::order(&newest.version, &self.version()).is_lt())
            }
            Kind::Profile | Kind::Connector => {
                let number = |version: String| version.parse::<u32>().ok();
                self.deployed_version(state).is_some_and(|deployed| number(deployed) < number(self.version())) || self.lacks_modes(state)
            }
        }
    }

    /// Whether an operator has decided not to use this version.
    pub fn is_declined(&self, state: &State) -> bool {
        state.declined_version(&self.name).is_some_and(|declined| version_order::order(&self.version(), declined).is_le())
    }

    /// Whether this profile was deployed without its `modes`, as release 0.2.0 did during its upgrade.
    fn lacks_modes(&self, state: &State) -> bool {
        let (Some(deployed), Some(own)) = (state.profile(&self.name), profile(&self.name)) else { return false };
        own.modes.is_some() && **deployed == Profile { modes: None, ..own.clone() }
    }
}

fn version_of(resource: &Resource) -> String {
    match resource {
        Resource::Profile(profile) => profile.version.to_string(),
        Resource::Connector(connector) => connector.version.to_string(),
        Resource::Flow(flow) => FlowKey::of(&flow.document).map(|key| key.version.to_string()).unwrap_or_default(),
        _ => String::new(),
    }
}

/// The flows in `run.workflow` anywhere in a document. The recursion is bounded by its depth.
pub fn sub_flows(value: &Value) -> Vec<String> {
    let name = || {
        let workflow = value.get("run")?.get("workflow")?;
        Some(format!("{}/{}", workflow.get("namespace")?.as_str()?, workflow.get("name")?.as_str()?))
    };
    match value {
        Value::Object(fields) => name().into_iter().chain(fields.values().flat_map(sub_flows)).collect(),
        Value::Array(items) => items.iter().flat_map(sub_flows).collect(),
        _ => Vec::new(),
    }
}
