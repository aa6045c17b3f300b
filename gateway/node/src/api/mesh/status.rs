//! Status of this gateway: `/api/v1/status`, `/healthz`, `/readyz`, `/metrics`. Also reloads the TLS files of its listeners.

use crate::api::{App, with_freshness};
use axum::Json;
use axum::extract::State;
use serde_json::{Value, json};
use spalla_api::{ApiError, ErrorCode};
use spalla_engine::record::InstanceStatus;
use spalla_service::metric::Metric;

/// Status of this gateway: leader, sites, instances, devices, work items, uplink.
#[utoipa::path(get, path = "/api/v1/status", responses((status = 200, description = "The status, with freshness", body = serde_json::Value)))]
pub async fn status(State(app): State<App>) -> Json<Value> {
    let (leadership, freshness) = (app.group.current_leadership(), app.group.freshness());
    // Both take locks of their own, so they are read before the state lock is taken.
    let groups = app.group_summaries();
    let gauges: std::collections::BTreeMap<_, _> = app.gauges.read().into_iter().map(|metric| (metric.name, metric.value)).collect();
    let data = {
        let state = app.group.state().read();
        let count = |status| state.instances.values().filter(|instance| instance.status == status).count();
        let online = state.devices.values().filter(|device| device.attached.is_some()).count();
        json!({
            "organisation": app.config.organisation,
            "mesh": app.config.mesh,
            "node": app.config.node,
            "site": app.config.site,
            "version": env!("CARGO_PKG_VERSION"),
            "uptime_s": app.started.elapsed().as_secs(),
            "role": if leadership.is_self { "leader" } else { "follower" },
            "leader": freshness.current_leader(),
            "term": leadership.term,
            "applied": state.applied,
            "clock": state.clock.to_rfc3339(),
            "nodes": state.nodes.iter().map(|(id, node)| json!({
                "node": id, "site": node.site, "boot": node.boot, "version": node.version, "up_at": node.up_at.to_rfc3339(),
            })).collect::<Vec<_>>(),
            "flows": state.flows.len(),
            "instances": {
                "running": count(InstanceStatus::Running),
                "suspended": count(InstanceStatus::Suspended),
                "incidents": state.instances.values().filter(|instance| instance.incident.is_some()).count(),
                "started": state.counters.started,
                "completed": state.counters.completed,
                "faulted": state.counters.faulted,
                "cancelled": state.counters.cancelled,
            },
            "devices": { "known": state.devices.len(), "online": online, "plain_mqtt_open": app.config.devices.is_plain_mqtt_open() },
            "work_items_open": state.work_items.len(),
            "effects_open": state.effects.len(),
            "outbox": {
                "newest_seq": state.outbox.newest_seq,
                "acknowledged_seq": state.outbox.acknowledged_seq,
                "backlog": state.outbox.items.len(),
                "lease_holder": state.outbox.lease_holder,
            },
            "groups": groups,
            "gateway": gauges,
        })
    };
    with_freshness(&app, data)
}

/// Liveness probe: succeeds while the process serves requests.
#[utoipa::path(get, path = "/healthz", responses((status = 200, description = "The process is running", body = String)))]
pub async fn healthz() -> &'static str {
    "ok\n"
}

/// Readiness probe: succeeds while this gateway is in contact with a leader.
#[utoipa::path(get, path = "/readyz", responses((status = 200, description = "Ready", body = String), (status = 503, description = "No contact with a leader")))]
pub async fn readyz(State(app): State<App>) -> Result<&'static str, ApiError> {
    if app.group.freshness().stale {
        return Err(ApiError::new(ErrorCode::NoQuorum, "no contact with a leader; reads may be stale and writes fail"));
    }
    Ok("ready\n")
}

/// Metrics in the Prometheus text format.
#[utoipa::path(get, path = "/metrics", responses((status = 200, description = "Metrics in the Prometheus text format", body = String)))]
pub async fn metrics(State(app): State<App>) -> String {
    let is_leader = app.group.current_leadership().is_self;
    let mut metrics = vec![Metric::new("is_leader", is_leader.into(), "1 while this gateway leads the mesh.")];
    metrics.extend(metrics_of_mesh(&app.group.state().read()));
    metrics.extend(app.gauges.read());
    let mut out: String = metrics.iter().map(Metric::to_string).collect();
    crate::devices::latency::write_all(&mut out);
    out
}

/// The same at all gateways that have applied the same entries.
fn metrics_of_mesh(state: &spalla_engine::State) -> [Metric; 12] {
    let counters = &state.counters;
    [
        Metric::new("applied_index", state.applied, "Newest entry of the mesh's log that this gateway has applied."),
        Metric::new("instances", state.instances.len() as u64, "Flow instances in the mesh that have not ended."),
        Metric::new("instances_started_total", counters.started, "Flow instances started in the mesh."),
        Metric::new("instances_completed_total", counters.completed, "Flow instances completed in the mesh."),
        Metric::new("instances_faulted_total", counters.faulted, "Flow instances in the mesh that ended with an error."),
        Metric::new("late_results_total", counters.late_results, "Results in the mesh that arrived after their call had ended."),
        Metric::new("duplicate_events_total", counters.duplicate_events, "Events that the mesh received again and ignored."),
        Metric::new("effects_open", state.effects.len() as u64, "Device commands and other calls in the mesh that wait for a result."),
        Metric::new("work_items_open", state.work_items.len() as u64, "Approvals and tasks in the mesh that wait for a person."),
        Metric::new("outbox_backlog", state.outbox.items.len() as u64, "Events of the mesh that the cloud has not acknowledged."),
        Metric::new("opening_attempts_total", counters.opening_attempts, "Opening commands attempted in the mesh."),
        Metric::new("opening_unknown_total", counters.opening_unknown, "Openings in the mesh whose door did not report a result."),
    ]
}

/// Reloads certificate, key, client CA and revocation lists of this gateway's TLS listeners for devices, like SIGHUP.
/// Ends only the sessions whose client certificate is no longer accepted.
#[utoipa::path(post, path = "/api/v1/listeners/reload", responses((status = 200, description = "Listener addresses, and the number of sessions that were ended", body = serde_json::Value),
    (status = 409, description = "A file is invalid; the previous files stay in use")))]
pub async fn reload_listeners(State(app): State<App>) -> Result<Json<Value>, ApiError> {
    let reloader = app.tls_reloader.clone();
    let reloaded = tokio::task::spawn_blocking(move || reloader.reload()).await.map_err(|error| ApiError::internal(error.to_string()))?;
    match reloaded {
        Ok(reload) => Ok(Json(json!({ "data": { "addresses": reload.addresses, "disconnected": reload.disconnected } }))),
        Err(message) => Err(ApiError::new(ErrorCode::Unusable, message)),
    }
}
