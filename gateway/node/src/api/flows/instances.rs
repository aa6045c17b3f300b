//! Flow instances: list, show with trace, and the operator actions (cancel, suspend, resume, retry, skip, set-context). Running
//! instances come from the applied state, finished ones from the history database.

use super::instance_trace::trace_entry;
use super::start_rights::require_cancel;
use super::versions;
use crate::api::group_selection::group_id;
use crate::api::pagination::{self, first_sorted};
use crate::api::records::names;
use crate::api::sight::{SeenInstance, Sight};
use crate::api::{App, Routes, propose_to};
use crate::auth::Principal;
use serde_json::Value;
use spalla_api::flows::GroupQuery;
use spalla_api::flows::instances::{
    InstanceDetails, InstanceIncident, InstanceItem, InstanceOperated, InstanceOperation, InstancePosition, ListInstances, OperateInstance,
    ShowInstance,
};
use spalla_api::records::names::id_in;
use spalla_api::{ApiError, Data, ErrorCode, PAGE_LEN_MAX, Page, Read};
use spalla_engine::Command;
use spalla_engine::command::{EntryAction, OperatorAction, RegisterCommand};
use spalla_engine::core::permission::Place;
use spalla_engine::record::InstanceStatus;
use spalla_engine::state::instance::Instance;
use spalla_history::{InstanceFilter, InstanceRow};
use spalla_shared::diagram::milestones;
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::id::{GroupId, InstanceId};
use spalla_shared::search_text::compact;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value as FlowValue;
use spalla_shared::verb::Verb;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Maximum number of trace entries in the response of [`show`].
const TRACE_LEN_MAX: u32 = 1_000;
const STATUSES: [&str; 8] = ["running", "suspended", "incident", "finished", "completed", "faulted", "cancelled", "all"];

pub fn routes() -> Routes {
    Routes::default().serve(list).serve(show).serve(operate)
}

async fn list(app: App, principal: Principal, ListInstances { query }: ListInstances) -> Result<Page<InstanceItem>, ApiError> {
    let limit = query.limit.unwrap_or(100).min(PAGE_LEN_MAX);
    let status_filter = query.status.as_deref().unwrap_or("running");
    if !STATUSES.contains(&status_filter) {
        return Err(ApiError::invalid(format!("invalid `status` `{status_filter}`; use one of {}", STATUSES.join(", "))));
    }
    let started_before = query.started_before.as_deref().map(parse_instant).transpose()?;
    let before = query.after.as_deref().or(query.before.as_deref()).map(parse_cursor).transpose()?;
    let group_query = GroupQuery { group: query.group.clone(), site: query.site.clone() };
    let groups = app.requested_groups(&group_query)?;
    // By name, because the history also has instances of versions that were removed.
    let with_form = |form: &str| versions::with_form(&app, form).iter().map(FlowKey::full_name).collect::<BTreeSet<_>>();
    let flows = query.form.as_deref().map(with_form);
    let include_running = matches!(status_filter, "running" | "suspended" | "incident" | "all");
    let include_finished = !matches!(status_filter, "running" | "suspended" | "incident");
    let key_part = query.search.as_deref().map(compact);
    let sight = Sight::of(&app, &principal);
    let (mut items, mut total, mut has_more) = (Vec::new(), 0, false);
    if include_running {
        let matches_filter = |instance: &Instance| {
            let status = match status_filter {
                "suspended" => instance.status == InstanceStatus::Suspended,
                "incident" => instance.incident.is_some(),
                _ => true,
            };
            status
                && query.key.as_deref().is_none_or(|key| instance.business_key.as_deref() == Some(key))
                && key_part.as_ref().is_none_or(|part| instance.business_key.as_deref().is_some_and(|key| compact(key).contains(part)))
                && started_before.is_none_or(|before| instance.started_at < before)
                && query.flow.as_deref().is_none_or(|part| instance.flow.to_string().contains(part))
                && flows.as_ref().is_none_or(|flows| flows.contains(&instance.flow.full_name()))
        };
        for group in &groups {
            let mut matching: Vec<Arc<Instance>> = {
                let state = group.state().read();
                state
                    .open_instances()
                    .filter(|instance| matches_filter(instance) && sight.lists_running(&state, instance))
                    .cloned()
                    .collect()
            };
            total += matching.len();
            matching.retain(|instance| before.as_ref().is_none_or(|(at, id)| (instance.started_at, &instance.id) < (*at, id)));
            // One more than the limit, to detect that there is another page.
            let newest_first = |a: &Arc<Instance>, b: &Arc<Instance>| (b.started_at, &b.id).cmp(&(a.started_at, &a.id));
            let page = first_sorted(matching, limit.saturating_add(1), newest_first);
            let page = page.iter();
            items.extend(page.map(|instance| (instance.started_at, running_row(group.id(), instance))));
        }
    }
    if include_finished {
        let status = (!matches!(status_filter, "finished" | "all")).then(|| status_filter.to_owned());
        let filter = InstanceFilter {
            group: group_id(&group_query)?,
            ended: true,
            status,
            flow_part: query.flow.clone(),
            flows,
            business_key: query.key.clone(),
            key_part,
            started_before,
            before,
            visible: sight.of_history(),
            limit: u32::try_from(limit).unwrap_or(u32::MAX),
            ..InstanceFilter::default()
        };
        let (stored, stored_total) = app.history.instances_and_total(filter).await.map_err(ApiError::internal)?;
        total += stored_total;
        has_more = stored.next.is_some();
        // An instance that has just ended may still be in the state that was read above.
        let known: BTreeSet<InstanceId> = items.iter().map(|(_, item)| item.id.clone()).collect();
        let ended = stored.rows.iter().filter(|row| !known.contains(&row.id));
        let alarms = with_form("alarm");
        items.extend(ended.map(|row| {
            let mut item = finished_row(row);
            let flow = format!("{}/{}", row.namespace, row.name);
            if !sight.sees_data_of(&app.group.state().read(), &flow, row.building().as_ref(), &row.started_by) {
                item.input = Some(Value::Null);
                // Whoever sees an open alarm also sees who has acknowledged it.
                if !alarms.contains(&flow) {
                    item.output = Some(Value::Null);
                }
            }
            (row.started_at, item)
        }));
    }
    items.sort_by(|(at, item), (other_at, other)| (other_at, &other.id).cmp(&(at, &item.id)));
    has_more |= items.len() > limit;
    items.truncate(limit);
    let next = items.last().filter(|_| has_more).map(|(at, item)| format!("{},{}", at.millis(), item.id));
    let mut items: Vec<InstanceItem> = items.into_iter().map(|(_, item)| item).collect();
    add_names(&app, &principal, &mut items);
    add_milestones(&app, &mut items);
    let without_sites = app.sites_missing_in_list(&group_query, |site| sight.views(Some(site)));
    Ok(Page { without_sites, ..pagination::page(&app, items, total, next) })
}

fn add_names(app: &App, principal: &Principal, items: &mut [InstanceItem]) {
    // In the input of a flow, the id of a visit can have a prefix.
    let ids = |item: &InstanceItem| -> Vec<String> {
        item.business_key.iter().flat_map(|key| [id_in(key), key.trim_start_matches("visit-").to_owned()]).collect()
    };
    let found = names::by_id(app, principal, &items.iter().flat_map(ids).collect());
    for item in items {
        item.business_name = ids(item).iter().find_map(|id| found.get(id)).cloned();
    }
}

fn add_milestones(app: &App, items: &mut [InstanceItem]) {
    let mesh = app.group.state().read();
    let of_flow = |flow: &str| {
        let plan = mesh.all_plans().find(|plan| plan.key.to_string() == flow)?;
        Some(milestones::of(&mesh.flow(&plan.key)?.document))
    };
    let mut by_flow = BTreeMap::new();
    for item in items.iter_mut().filter(|item| !item.positions.is_empty()) {
        let all = by_flow.entry(item.flow.clone()).or_insert_with(|| of_flow(&item.flow).unwrap_or_default());
        let pending = all.iter().filter(|milestone| item.positions.iter().any(|position| milestone.includes(&position.reference)));
        item.pending_milestones = pending.map(|milestone| milestone.title.clone()).collect();
    }
}

async fn show(app: App, principal: Principal, ShowInstance { id }: ShowInstance) -> Result<Read<InstanceDetails>, ApiError> {
    let seen = Sight::of(&app, &principal).instance(&app, &id).await?;
    let (_, mut data) = details(&seen)?;
    add_names(&app, &principal, std::slice::from_mut(&mut data.instance));
    add_milestones(&app, std::slice::from_mut(&mut data.instance));
    if seen.sees_data {
        let trace = app.history.trace(id, None, TRACE_LEN_MAX).await.map_err(ApiError::internal)?;
        (data.trace, data.trace_cut) = (Some(trace.rows.iter().map(trace_entry).collect()), trace.next.is_some());
    }
    Ok(Read { data, freshness: seen.running.as_ref().map_or(&app.group, |(group, _)| group).state_freshness() })
}

/// The flow of an instance, and the instance without its trace.
pub(super) fn details(seen: &SeenInstance) -> Result<(FlowKey, InstanceDetails), ApiError> {
    let (flow, instance, context) = match (&seen.running, &seen.stored) {
        (Some((group, instance)), _) => {
            let row = InstanceItem { input: Some((&instance.input).into()), ..running_row(group.id(), instance) };
            (instance.flow.clone(), row, Some((&instance.context).into()))
        }
        (None, Some(stored)) => {
            let [namespace, name, version] = [&stored.namespace, &stored.name, &stored.version].map(|text| Arc::from(text.as_str()));
            (FlowKey { namespace, name, version }, finished_row(stored), None)
        }
        (None, None) => return Err(ApiError::internal("the instance is neither running nor in the history")),
    };
    let is_restored = seen.running.as_ref().is_some_and(|(_, instance)| instance.lineage.doubt.is_some());
    let mut details = InstanceDetails { instance, context, trace: None, trace_cut: false, is_restored };
    if !seen.sees_data {
        for hidden in [&mut details.instance.input, &mut details.instance.output, &mut details.context] {
            *hidden = Some(Value::Null);
        }
    }
    Ok((flow, details))
}

async fn operate(app: App, principal: Principal, request: OperateInstance) -> Result<Data<InstanceOperated>, ApiError> {
    let by = principal.actor.clone();
    let OperateInstance { id: instance, action, body } = request;
    let InstanceOperation { reason, output, context } = body.0.unwrap_or_default();
    let (output, context) = (output.as_ref().map(FlowValue::from), context.as_ref().map(FlowValue::from));
    let mut action = match action.as_str() {
        "cancel" => OperatorAction::Cancel { reason: reason.unwrap_or_else(|| "cancelled by an operator".into()).into() },
        "suspend" => OperatorAction::Suspend,
        "resume" => OperatorAction::Resume,
        "retry" => OperatorAction::Retry,
        "trust" => OperatorAction::Trust,
        "skip" => OperatorAction::Skip { output: output.unwrap_or_default() },
        "set-context" => OperatorAction::SetContext {
            context: context.ok_or_else(|| ApiError::invalid("`context` is missing; `set-context` requires it"))?,
        },
        other => {
            return Err(ApiError::not_found(format!(
                "unknown action `{other}`; use cancel, suspend, resume, retry, skip, set-context or trust"
            )));
        }
    };
    let group = app.find_group(&GroupQuery::default(), |state| state.has_instance(&instance))?;
    let running = group.state().read().instance(&instance).cloned();
    if let (OperatorAction::SetContext { context }, Some(running)) = (&mut action, &running) {
        crate::api::outside_text::mark_context(context, running);
    }
    match (&action, running) {
        (OperatorAction::Cancel { .. }, Some(running)) => require_cancel(&app, &principal, &group, &running)?,
        _ => principal.require(&app, Verb::Flows, &group.id().site().map_or(Place::Everywhere, Place::Site))?,
    }
    let sight = Sight::of(&app, &principal);
    let state = group.state().read();
    let register = state.open_entry(&instance).and_then(|entry| state.declared_registers().get(&entry.register)).cloned();
    let site = state.building_of_instance(&instance);
    if state.instance(&instance).is_some_and(|run| sight.is_shut_out(&state, &run.flow.full_name(), site.as_ref(), &run.started_by)) {
        return Err(ApiError::new(ErrorCode::Forbidden, "this is the run of an entry that you may not see; ask the owner of its register"));
    }
    drop(state);
    let command = match action {
        // So that the entry shows who has closed it, and why.
        OperatorAction::Cancel { reason } if register.is_some() && !reason.trim().is_empty() => {
            Command::Register(Box::new(RegisterCommand::Change { id: instance, action: EntryAction::Close, reason, revision: None, by }))
        }
        action => Command::Operator { instance, action, by },
    };
    let (receipt, _) = propose_to(&group, command).await?;
    Ok(Data { data: InstanceOperated { index: receipt.index } })
}

fn running_row(group: &GroupId, instance: &Instance) -> InstanceItem {
    let status = instance.status.as_str();
    let positions = instance.positions().into_iter().map(|position| InstancePosition {
        reference: position.reference.to_string(),
        name: position.name.to_string(),
        waits_for: position.waits_for.to_string(),
        since: position.since,
        until: position.until,
    });
    let incident = instance.incident.as_deref().map(|incident| InstanceIncident {
        at: incident.at,
        task: incident.task.to_string(),
        problem: incident.problem.clone(),
        token: incident.token,
    });
    InstanceItem {
        id: instance.id.clone(),
        group: group.clone(),
        flow: instance.flow.to_string(),
        status: status.into(),
        started_at: instance.started_at.into(),
        ended_at: None,
        business_key: instance.business_key.as_ref().map(ToString::to_string),
        business_name: None,
        started_by: instance.started_by.clone(),
        positions: positions.collect(),
        pending_milestones: Vec::new(),
        incident,
        parent: instance.parent.as_ref().and_then(|parent| parent.instance()).cloned(),
        input: None,
        output: None,
        problem: None,
    }
}

fn finished_row(row: &InstanceRow) -> InstanceItem {
    InstanceItem {
        id: row.id.clone(),
        group: row.group.clone(),
        flow: format!("{}/{}:{}", row.namespace, row.name, row.version),
        status: row.status.clone(),
        started_at: row.started_at.into(),
        ended_at: row.ended_at.map(Into::into),
        business_key: row.business_key.clone(),
        business_name: None,
        started_by: row.started_by.clone(),
        positions: Vec::new(),
        pending_milestones: Vec::new(),
        incident: None,
        parent: None,
        input: Some((&row.input).into()),
        // History that was copied from another gateway has null where the own one has nothing.
        output: row.output.as_ref().filter(|output| !output.is_null()).map(Into::into),
        problem: row.problem.as_ref().map(Into::into),
    }
}

fn parse_instant(text: &str) -> Result<Timestamp, ApiError> {
    Timestamp::parse_rfc3339(text).ok_or_else(|| {
        ApiError::invalid(format!("invalid `started_before` `{text}`; use an RFC 3339 timestamp, e.g. 2026-11-23T09:00:00Z"))
    })
}

fn parse_cursor(text: &str) -> Result<(Timestamp, InstanceId), ApiError> {
    let parsed = text.split_once(',').and_then(|(at, id)| Some((Timestamp(at.parse().ok()?), InstanceId::new(id))));
    parsed.ok_or_else(|| ApiError::invalid(format!("invalid `after` `{text}`; use `next` of the previous page")))
}
