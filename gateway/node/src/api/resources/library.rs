//! The library of this program: what it has, what the mesh has of it, and the deploy of an item or of its newer version.

use crate::api::{App, Routes, pagination};
use crate::auth::Principal;
use crate::declare::change_control::{self, Reason};
use crate::declare::deploy::Deployed;
use spalla_api::resources::library::{
    ChangeResult, DeployLibraryItem, DifferenceLine, KeepLibraryItem, LibraryDetails, LibraryItem, ListLibrary, ShowLibraryItem,
};
use spalla_api::{ApiError, Data, Page};
use spalla_broker::blocking;
use spalla_engine::Command;
use spalla_engine::declare::export::to_document;
use spalla_library::{self as library, Item, Kind};
use spalla_shared::diff;
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::resource::Resource;

pub fn routes() -> Routes {
    Routes::default().serve(list).serve(show).serve(deploy).serve(keep)
}

impl From<Deployed> for ChangeResult {
    fn from(Deployed { index, changed, pending, .. }: Deployed) -> Self {
        let (changed, pending) = (changed.iter().map(ToString::to_string).collect(), pending.iter().map(ToString::to_string).collect());
        Self { changed, pending, findings: Vec::new(), index }
    }
}

async fn list(app: App, ListLibrary { query }: ListLibrary) -> Result<Page<LibraryItem>, ApiError> {
    let unknown = |kind: &str| ApiError::invalid(format!("the library has no kind `{kind}`; use flow, profile or connector"));
    let kind = query.kind.map(|kind| Kind::parse(&kind).ok_or_else(|| unknown(&kind))).transpose()?;
    let mut items: Vec<&Item> = library::items().iter().filter(|item| kind.is_none_or(|kind| item.kind == kind)).collect();
    if query.newer {
        let state = app.group.state().read();
        items.retain(|item| item.deployed(&state).is_some());
    }
    let items = parsed(items).await?;
    // In the order of the library. Keys are compared as texts.
    let key = |item: &Item| format!("{:04}", library::items().iter().take_while(|other| !std::ptr::eq(*other, item)).count());
    let rows = {
        let state = app.group.state().read();
        let is_listed = |item: &&Item| if query.newer { item.is_newer(&state) } else { item.is_offered(&state) };
        items.into_iter().filter(is_listed).map(|item| (key(item), describe(&state, item))).collect()
    };
    pagination::whole_by_default(&app, rows, query.limit, query.after.as_deref())
}

async fn show(app: App, ShowLibraryItem { name }: ShowLibraryItem) -> Result<Data<LibraryDetails>, ApiError> {
    let (item, resource) = find(&name)?;
    let (described, deployed) = {
        let state = app.group.state().read();
        (describe(&state, item), item.deployed(&state))
    };
    let lines = deployed.map(|deployed| diff::lines(&to_document(&deployed), &to_document(resource))).unwrap_or_default();
    let differences = lines.into_iter().map(|diff::Line { sign, text }| DifferenceLine { sign: sign.into(), text }).collect();
    Ok(Data { data: LibraryDetails { item: described, text: item.text(), differences } })
}

async fn deploy(
    app: App,
    principal: Principal,
    DeployLibraryItem { name, body }: DeployLibraryItem,
) -> Result<Data<ChangeResult>, ApiError> {
    let (item, resource) = find(&name)?;
    let mut resources = vec![resource.clone()];
    {
        let state = app.group.state().read();
        resources.extend(newer_sub_flows(&state, item));
        principal.require_declaration(&app, &state, resource)?;
        principal.add_from_library(&app, &state, &mut resources)?;
    }
    let reason = Reason { text: body.reason.into(), is_emergency: false };
    let deployed = change_control::declare::<ApiError>(&app.group, resources, &principal.actor, &reason, |_| Ok(())).await?;
    let mut data = ChangeResult::from(deployed);
    let state = app.group.state().read();
    data.findings.extend(state.current_flow(&name).and_then(|flow| not_set_up(&state, flow)));
    Ok(Data { data })
}

async fn keep(app: App, principal: Principal, KeepLibraryItem { name }: KeepLibraryItem) -> Result<Data<LibraryItem>, ApiError> {
    let (item, resource) = find(&name)?;
    let is_newer = {
        let state = app.group.state().read();
        principal.require_declaration(&app, &state, resource)?;
        item.is_newer(&state)
    };
    if is_newer {
        let decline = Command::DeclineVersion { name: name.into(), version: item.version().into(), by: principal.actor.clone() };
        app.group.propose(decline).await?.reply?;
    }
    let data = describe(&app.group.state().read(), item);
    Ok(Data { data })
}

/// A finding for a flow that is meant to run, but starts nowhere because required settings have no values.
pub(crate) fn not_set_up(state: &spalla_engine::State, flow: &FlowKey) -> Option<String> {
    let sites = state.site_names();
    let mut enabled = sites.iter().map(Some).chain([None]).filter(|site| state.is_enabled_at(flow, *site));
    if enabled.clone().any(|site| state.is_switched_on(flow, site)) {
        return None;
    }
    let missing: Vec<&str> = state.missing_settings(flow, enabled.next()?).into_iter().map(|setting| &*setting.name).collect();
    let (missing, name) = (missing.join("`, `"), flow.full_name());
    Some(format!("flow {flow} does not start until `{missing}` is set: `spalla flow settings {name} --site SITE --set NAME=VALUE`"))
}

/// A flow is tested with the versions of its sub-flows that the library has, so they are updated together.
fn newer_sub_flows(state: &spalla_engine::State, item: &Item) -> Vec<Resource> {
    item.sub_flows().into_iter().filter(|other| other.is_newer(state)).filter_map(|other| other.resource().cloned()).collect()
}

/// The first use of the library parses its files, which must block neither other requests nor the state.
async fn parsed(items: Vec<&'static Item>) -> Result<Vec<&'static Item>, ApiError> {
    let parse = move || items.into_iter().filter(|item| item.resource().is_some()).collect();
    blocking::spawn(parse).await.map_err(ApiError::internal)
}

fn find(name: &str) -> Result<(&'static Item, &'static Resource), ApiError> {
    library::find(name).and_then(|item| Some((item, item.resource()?))).ok_or_else(|| {
        let near = library::find(&format!("spalla/{name}")).map(|item| &*item.name);
        let near = near.or_else(|| Kind::ALL.into_iter().find_map(|kind| kind.nearest(name)));
        let hint = near.map_or_else(|| "`spalla library list` shows what it has".to_owned(), |near| format!("did you mean `{near}`?"));
        ApiError::not_found(format!("the library has no `{name}`; {hint}"))
    })
}

fn describe(state: &spalla_engine::State, item: &Item) -> LibraryItem {
    let plan = state.current_flow(&item.name).and_then(|key| state.plan(key));
    let sites = plan
        .into_iter()
        .flat_map(|plan| state.site_names().into_iter().filter(|site| plan.runs_at(site) && state.is_switched_on(&plan.key, Some(site))));
    let milestones = match item.resource() {
        Some(Resource::Flow(flow)) => spalla_shared::diagram::milestones::of(&flow.document),
        _ => Vec::new(),
    };
    LibraryItem {
        kind: item.kind.as_str().into(),
        name: item.name.clone(),
        title: item.title().to_owned(),
        summary: item.summary().to_owned(),
        version: item.version(),
        deployed: item.deployed_version(state),
        is_newer: item.is_newer(state),
        is_kept: item.is_newer(state) && item.is_declined(state),
        sites: sites.map(|site| site.to_string()).collect(),
        milestones: milestones.into_iter().filter(|milestone| !milestone.is_optional).map(|milestone| milestone.title).collect(),
    }
}
