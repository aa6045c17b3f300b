//! Flow diagrams as SVG: of a deployed version, or of an instance with its progress.

use super::instance_trace::trace_entry;
use super::instances;
use crate::api::sight::Sight;
use crate::api::{App, Routes};
use crate::auth::Principal;
use axum::http::header;
use serde_json::json;
use spalla_api::content::Raw;
use spalla_api::flows::diagrams::{DrawFlow, DrawInstance, ShowInstanceTimeline, TimelineStep};
use spalla_api::flows::instances::InstanceDetails;
use spalla_api::{ApiError, Read};
use spalla_broker::blocking;
use spalla_shared::diagram::{self, Progress};
use spalla_shared::flow::plan::{FlowKey, Plan};
use spalla_shared::id::InstanceId;
use std::sync::Arc;

/// Trace pages that are read for one diagram. The progress of a longer trace is incomplete.
const PAGES_MAX: usize = 10;

pub fn routes() -> Routes {
    Routes::default().serve(flow).serve(instance).serve(timeline)
}

async fn flow(app: App, DrawFlow { namespace, name, version }: DrawFlow) -> Result<Raw, ApiError> {
    let key = FlowKey { namespace: namespace.into(), name: name.into(), version: version.into() };
    render(&app, &key, None).await
}

async fn instance(app: App, principal: Principal, DrawInstance { id }: DrawInstance) -> Result<Raw, ApiError> {
    let (key, details) = instance_with_trace(&app, &principal, id).await?;
    let zone = {
        let state = app.group.state().read();
        let site = details.instance.group.site().unwrap_or_else(|| app.config.site.clone());
        state.time_zone_of(site.as_str()).unwrap_or_default().to_owned()
    };
    render(&app, &key, Some(Progress::from_instance(&json!(details), &zone))).await
}

async fn timeline(
    app: App,
    principal: Principal,
    ShowInstanceTimeline { id }: ShowInstanceTimeline,
) -> Result<Read<Vec<TimelineStep>>, ApiError> {
    let (key, details) = instance_with_trace(&app, &principal, id).await?;
    let plan = find_plan(&app, &key)?;
    let people = {
        let mesh = app.group.state().read();
        mesh.all_people().map(|person| (format!("user:{}", person.id), mesh.distinct_name(&person.id).unwrap_or_default())).collect()
    };
    let steps = diagram::timeline(&plan, &json!(details), &people).into_iter().map(|moment| TimelineStep {
        at: moment.at,
        title: moment.title,
        lines: moment.lines,
        state: moment.state.into(),
        result: moment.result,
    });
    Ok(app.read(steps.collect()))
}

/// The flow of an instance, and the instance with its trace. The arguments of calls are only for those who see its data.
async fn instance_with_trace(app: &App, principal: &Principal, id: InstanceId) -> Result<(FlowKey, InstanceDetails), ApiError> {
    let seen = Sight::of(app, principal).instance(app, &id).await?;
    let (key, details) = instances::details(&seen)?;
    let mut entries = Vec::new();
    let mut after = None;
    for _ in 0..PAGES_MAX {
        let page = app.history.trace(id.clone(), after, spalla_history::PAGE_LEN_MAX).await.map_err(ApiError::internal)?;
        entries.extend(page.rows.iter().filter(|row| seen.sees_data || row.what != "called").map(trace_entry));
        after = page.next;
        if after.is_none() {
            break;
        }
    }
    Ok((key, InstanceDetails { trace: Some(entries), trace_cut: after.is_some(), ..details }))
}

fn find_plan(app: &App, key: &FlowKey) -> Result<Arc<Plan>, ApiError> {
    let of_mesh = app.group.state().read().plan(key).cloned();
    // Only the group of a building has the built-in flow of a button.
    let plan = of_mesh.or_else(|| app.local_groups().iter().find_map(|group| group.state().read().plan(key).cloned()));
    plan.ok_or_else(|| ApiError::not_found(format!("flow `{key}` is not deployed; list deployed flows with `spalla flow list`")))
}

async fn render(app: &App, key: &FlowKey, progress: Option<Progress>) -> Result<Raw, ApiError> {
    let plan = find_plan(app, key)?;
    // Rendering a large flow takes long and must not block other requests.
    let rendered = blocking::spawn(move || diagram::svg(&plan, progress.as_ref())).await;
    let svg = rendered.map_err(ApiError::internal)?;
    let headers = [
        (header::CONTENT_TYPE, "image/svg+xml"),
        (header::CONTENT_SECURITY_POLICY, "default-src 'none'; style-src 'unsafe-inline'"),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
    ];
    Ok(Raw::new((headers, svg)))
}
