//! Requests: the flows that people start for themselves, and the milestones of an instance.

use super::start_input::{StartInput, pool_title};
use super::start_rights::is_placed_by_input;
use crate::api::access::visits::rows::recipient_name;
use crate::api::sight::Sight;
use crate::api::{App, Routes, pagination};
use crate::auth::Principal;
use crate::plain_text::name_of;
use serde_json::json;
use spalla_api::flows::requests::{ListRequestForms, ListRequests, MilestoneRow, RequestFact, RequestForm, RequestRow, ShowMilestones};
use spalla_api::{ApiError, Page, Read};
use spalla_engine::State;
use spalla_engine::record::InstanceStatus;
use spalla_history::{InstanceFilter, InstanceRow, TaskRow};
use spalla_shared::diagram::milestones::{self, MilestoneState, TraceLine};
use spalla_shared::diagram::sentence_case;
use spalla_shared::flow::input_kinds::{self, InputKind};
use spalla_shared::flow::plan::{FlowKey, Plan, Scope};
use spalla_shared::id::{InstanceId, SiteId, WorkItemId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use std::collections::BTreeSet;

/// Each row reads a trace.
const PAGE_LEN_MAX: u32 = 20;
/// Trace pages that are read for one instance. With a longer trace, it shows no milestones rather than old ones.
const TRACE_PAGES_MAX: usize = 10;

pub fn routes() -> Routes {
    Routes::default().serve(forms).serve(list).serve(show)
}

async fn forms(app: App, principal: Principal, _: ListRequestForms) -> Result<Page<RequestForm>, ApiError> {
    let mut rows: Vec<RequestForm> = {
        let mesh = app.group.state().read();
        let current = mesh.current_plans().filter(|plan| is_request(&mesh, plan));
        current.filter_map(|plan| form(&mesh, &principal, plan)).collect()
    };
    rows.sort_by(|one, other| one.title.cmp(&other.title));
    let total = rows.len();
    Ok(pagination::page(&app, rows, total, None))
}

fn is_request(mesh: &State, plan: &Plan) -> bool {
    let Some(flow) = mesh.flow(&plan.key) else { return false };
    let is_by_hand = plan.schedule.is_none() || input_kinds::is_declared(&flow.document);
    mesh.permission_to_start(plan) == Verb::Start && is_by_hand && !plan.life_safety && flow.form().is_none()
}

fn form(mesh: &State, principal: &Principal, plan: &Plan) -> Option<RequestForm> {
    let (flow, document) = (plan.key.full_name(), &mesh.flow(&plan.key)?.document);
    let start = StartInput::of(mesh, principal, &flow).filter(|start| start.is_possible() && principal.may_start(mesh, plan))?;
    let sites = principal.buildings_of_flow(mesh, plan);
    if sites.is_empty() && !(mesh.is_switched_on(&plan.key, None) && plan.scope == Scope::Mesh) {
        return None;
    }
    let without_fields = || input_kinds::is_declared(document).then(|| json!({ "type": "object", "properties": {} }));
    let mut input = plan.input.schema.as_deref().map(serde_json::Value::from).or_else(without_fields);
    if let Some(schema) = &mut input {
        start.adapt(schema, &sites);
        offer_buildings(mesh, schema, &sites);
    }
    let summary = document.get("document").and_then(|head| head.get("summary")?.as_str());
    let milestones = milestones::of(document).into_iter().filter(|milestone| !milestone.is_optional);
    Some(RequestForm {
        flow,
        title: plan.title.to_string(),
        summary: summary.unwrap_or_default().into(),
        input,
        sites: if plan.scope == Scope::Site && !is_placed_by_input(mesh, plan) { sites } else { Vec::new() },
        milestones: milestones.map(|milestone| milestone.title).collect(),
    })
}

/// Makes `site` a choice. Among several buildings, it is a required one.
fn offer_buildings(mesh: &State, schema: &mut serde_json::Value, sites: &[SiteId]) {
    let is_text = |site: &&mut serde_json::Value| site["type"] == "string" && site.get("enum").is_none() && !sites.is_empty();
    let Some(site) = schema.pointer_mut("/properties/site").filter(is_text) else { return };
    let choices: Vec<_> = sites.iter().map(|name| json!({ "const": name, "title": mesh.site_title(name.as_str()) })).collect();
    *site = json!({ "type": "string", "title": "Building", "oneOf": choices, "default": (sites.len() == 1).then(|| &sites[0]) });
    let others = schema["required"].as_array().into_iter().flatten().filter(|field| *field != "site").cloned();
    schema["required"] = [json!("site")].into_iter().chain(others).collect::<Vec<_>>().into();
}

async fn list(app: App, principal: Principal, ListRequests { query }: ListRequests) -> Result<Page<RequestRow>, ApiError> {
    let cursor = |text: &str| {
        let parsed = text.split_once(',').and_then(|(at, id)| Some((Timestamp(at.parse().ok()?), InstanceId::new(id))));
        parsed.ok_or_else(|| ApiError::invalid(format!("invalid `after` `{text}`; use `next` of the previous page")))
    };
    let flows: BTreeSet<String> = {
        let mesh = app.group.state().read();
        let is_shown = !principal.is_tablet(&mesh);
        mesh.all_plans().filter(|plan| is_shown && is_request(&mesh, plan)).map(|plan| plan.key.full_name()).collect()
    };
    let filter = InstanceFilter {
        flows: Some(flows),
        started_by_person: Some(principal.actor.clone()),
        before: query.after.as_deref().map(cursor).transpose()?,
        limit: query.limit.unwrap_or(PAGE_LEN_MAX).clamp(1, PAGE_LEN_MAX),
        ..InstanceFilter::default()
    };
    let (stored, sight) = (app.history.instances(filter).await.map_err(ApiError::internal)?, Sight::of(&app, &principal));
    let mut rows = Vec::new();
    for instance in &stored.rows {
        rows.push(row(&app, &principal, &sight, instance).await?.ok_or_else(|| missing(&instance.id))?);
    }
    let total = rows.len();
    Ok(pagination::page(&app, rows, total, stored.next.map(|(at, id)| format!("{},{id}", at.millis()))))
}

async fn show(app: App, principal: Principal, ShowMilestones { id }: ShowMilestones) -> Result<Read<RequestRow>, ApiError> {
    let stored = app.history.instance(id.clone()).await.map_err(ApiError::internal)?.ok_or_else(|| missing(&id))?;
    let found = row(&app, &principal, &Sight::of(&app, &principal), &stored).await?;
    Ok(app.read(found.ok_or_else(|| missing(&id))?))
}

/// What only the state of a running instance has.
struct Running {
    site: Option<SiteId>,
    status: &'static str,
    asked: BTreeSet<String>,
    own_item: Option<WorkItemId>,
    /// Its flow declares what its input names.
    is_request: bool,
}

fn running(app: &App, sight: &Sight, id: &InstanceId) -> Option<Running> {
    app.local_groups().into_iter().find_map(|group| {
        let state = group.state().read();
        let (instance, site) = (state.instance(id)?, state.building_of_instance(id));
        let items: Vec<_> = state.open_work_items_of(id).collect();
        Some(Running {
            status: match instance.status {
                _ if instance.incident.is_some() => "incident",
                InstanceStatus::Suspended => "suspended",
                _ => "running",
            },
            asked: items.iter().flat_map(|item| item.recipients()).map(ToString::to_string).collect(),
            own_item: items.iter().find(|item| sight.may_answer(&state, item, site.as_ref())).map(|item| item.id.clone()),
            is_request: state.flow(&instance.flow).is_some_and(|flow| input_kinds::is_declared(&flow.document)),
            site,
        })
    })
}

/// `None`: the caller may not see the instance.
async fn row(app: &App, principal: &Principal, sight: &Sight, stored: &InstanceRow) -> Result<Option<RequestRow>, ApiError> {
    let running = running(app, sight, &stored.id);
    let site = running.as_ref().map_or_else(|| stored.building(), |running| running.site.clone());
    let is_own = stored.started_by == principal.actor && !principal.is_tablet(&app.group.state().read());
    // Whoever signs a request must see what it asks for.
    let is_asked = running.as_ref().is_some_and(|running| running.own_item.is_some() && running.is_request);
    let flow = format!("{}/{}", stored.namespace, stored.name);
    let sees_data = is_own || is_asked || sight.sees_data_of(&app.group.state().read(), &flow, site.as_ref(), &stored.started_by);
    if !sees_data && !sight.lists(site.as_ref(), &stored.started_by) {
        return Ok(None);
    }
    let trace = whole_trace(app, &stored.id).await?;
    let lines: Vec<TraceLine> =
        trace.iter().map(|line| TraceLine { at: line.at, reference: &line.reference, event: &line.what, data: &line.data }).collect();

    let mesh = app.group.state().read();
    let key = FlowKey { namespace: (*stored.namespace).into(), name: (*stored.name).into(), version: (*stored.version).into() };
    let (document, plan) = (mesh.flow(&key).map(|flow| &flow.document), mesh.plan(&key));
    // Retention deletes a trace before its instance.
    let declared = document.filter(|_| !lines.is_empty()).map(milestones::of).unwrap_or_default();
    let steps = milestones::progress(&declared, &lines, stored.ended_at.is_some());
    let is_untouched = steps.iter().all(|step| step.state != MilestoneState::Done);
    let outcome = stored.output.as_ref().and_then(|output| output.get("outcome")?.as_str());
    let next = steps.iter().filter(|step| step.state == MilestoneState::Current).find_map(|step| step.next.clone());
    let milestones = steps.into_iter().map(|step| MilestoneRow {
        title: step.title,
        state: step.state.as_str().into(),
        at: step.at.map(Into::into),
        by: step.by.and_then(|by| name_of(&mesh, &by)),
        result: step.result.filter(|_| sees_data),
        comment: step.comment.filter(|_| sees_data),
    });
    let input = match document {
        Some(document) if sees_data => facts(&mesh, document, &stored.input),
        _ => Vec::new(),
    };
    let key_of_entry = || {
        let register = mesh.declared_registers().get(&plan?.process.as_ref()?.register)?;
        let title = register.field(&register.key)?.label().to_owned();
        Some(RequestFact { title, value: json!(stored.business_key.as_deref()?), is_subject: true })
    };
    let input = if input.is_empty() && sees_data { Vec::from_iter(key_of_entry()) } else { input };
    Ok(Some(RequestRow {
        id: stored.id.clone(),
        flow: key.full_name(),
        title: plan.map_or_else(|| sentence_case(&stored.name), |plan| plan.title.to_string()),
        site,
        status: running.as_ref().map_or(stored.status.as_str(), |running| running.status).into(),
        started_at: stored.started_at.into(),
        started_by: name_of(&mesh, stored.started_by.as_str()),
        ended_at: stored.ended_at.map(Into::into),
        milestones: milestones.collect(),
        waits_for: running.iter().flat_map(|running| &running.asked).map(|to| recipient_name(&mesh, to)).collect(),
        may_withdraw: is_own && is_untouched && running.is_some() && plan.is_some_and(|plan| principal.may_start(&mesh, plan)),
        work_item: running.and_then(|running| running.own_item),
        next,
        outcome: outcome.filter(|_| sees_data).map(str::to_owned),
        input,
    }))
}

/// Empty if it is too long.
async fn whole_trace(app: &App, id: &InstanceId) -> Result<Vec<TaskRow>, ApiError> {
    let (mut lines, mut after) = (Vec::new(), None);
    for _ in 0..TRACE_PAGES_MAX {
        let page = app.history.trace(id.clone(), after, spalla_history::PAGE_LEN_MAX).await.map_err(ApiError::internal)?;
        lines.extend(page.rows);
        after = page.next;
        if after.is_none() {
            return Ok(lines);
        }
    }
    Ok(Vec::new())
}

/// The simple fields of `input`, the required ones first.
fn facts(mesh: &State, document: &Value, input: &Value) -> Vec<RequestFact> {
    let Some(schema) = document.get("input").and_then(|input| input.get("schema")?.get("document")) else { return Vec::new() };
    let kinds = input_kinds::of(document);
    let required: Vec<&str> =
        schema.get("required").and_then(Value::as_array).unwrap_or_default().iter().filter_map(Value::as_str).collect();
    let declared = schema.get("properties").and_then(Value::as_object).into_iter().flat_map(|all| all.keys()).map(|field| &**field);
    let fields = required.iter().copied().chain(declared.filter(|field| !required.contains(field)));
    let fact = |field: &str| {
        let (property, given) = (schema.get("properties")?.get(field)?, input.get(field)?);
        let kind = kinds.iter().find(|(name, _)| name == field).map(|(_, kind)| *kind);
        let value = match (given.as_str(), kind) {
            (_, Some(InputKind::Credential)) => return None,
            _ if given.is_null() || given.as_array().is_some() || given.as_object().is_some() => return None,
            (Some(site), _) if field == "site" => json!(mesh.site_title(site)),
            (Some(pool), Some(InputKind::Pool)) => json!(pool_title(mesh, pool)),
            (Some(id), Some(_)) => json!(name_of(mesh, id).as_deref().unwrap_or(id)),
            _ => given.into(),
        };
        let is_text = given.as_str().is_some() && property.get("format").is_none() && matches!(kind, None | Some(InputKind::Pool));
        let title = property.get("title").and_then(Value::as_str).map_or_else(|| sentence_case(field), str::to_owned);
        Some(RequestFact { title, value, is_subject: is_text && field != "site" && required.contains(&field) })
    };
    fields.filter_map(fact).collect()
}

fn missing(id: &InstanceId) -> ApiError {
    ApiError::not_found(format!("instance `{id}` does not exist; list instances with `spalla instance list --status all`"))
}
