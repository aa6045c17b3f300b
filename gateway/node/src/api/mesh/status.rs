//! Status of this gateway: `/api/v1/status`, `/healthz`, `/readyz`, `/metrics`. Also reloads the TLS files of its listeners.

use crate::api::devices::reachability::Reachability;
use crate::api::people::tokens;
use crate::api::{App, Routes};
use crate::auth::Principal;
use axum::http::header;
use spalla_api::content::Raw;
use spalla_api::mesh::status::{
    CheckHealth, CheckReadiness, DeviceTotals, GatewayRole, GatewayStatus, GroupSummary, InstanceTotals, OutboxStatus, ReloadListeners,
    ReloadedListeners, ShowGatewayStatus, ShowMetrics, StartedGateway, UplinkLease, WarnedToken,
};
use spalla_api::{ApiError, Data, ErrorCode, Read};
use spalla_broker::blocking;
use spalla_consensus::GroupRef;
use spalla_engine::core::permission::Place;
use spalla_engine::record::InstanceStatus;
use spalla_engine::state::connection_alarm::Cause;
use spalla_service::metric::{self, Metric};
use spalla_shared::verb::Verb;

pub fn routes() -> Routes {
    Routes::default().serve(status).serve(healthz).serve(readyz).serve(metrics).serve(reload_listeners)
}

async fn status(app: App, principal: Principal, _: ShowGatewayStatus) -> Result<Read<GatewayStatus>, ApiError> {
    let reachability = Reachability::of(&app).await;
    let (leadership, freshness) = (app.group.current_leadership(), app.group.freshness());
    let groups = group_summaries(&app);
    let token_warnings = token_warnings(&app, &principal);
    let gauges = app.gauges.read().into_iter().map(|metric| (metric.name.to_owned(), metric.value)).collect();
    let data = {
        let state = app.group.state().read();
        let count = |status| state.open_instances().filter(|instance| instance.status == status).count();
        let online = state.device_states().filter(|device| reachability.is_online(device)).count();
        let nodes = state.started_gateways().map(|(id, node)| StartedGateway {
            node: *id,
            site: node.site.clone(),
            boot: node.boot,
            version: node.version.to_string(),
            up_at: node.up_at.into(),
        });
        let lease = state.cloud_outbox().lease_holder.as_ref();
        GatewayStatus {
            organisation: app.config.organisation.clone(),
            mesh: app.config.mesh.clone(),
            node: app.config.node,
            site: app.config.site.clone(),
            version: env!("CARGO_PKG_VERSION").into(),
            uptime_s: app.started.elapsed().as_secs(),
            role: if leadership.is_self { GatewayRole::Leader } else { GatewayRole::Follower },
            leader: freshness.current_leader(),
            term: leadership.term,
            applied: state.applied_index(),
            clock: state.log_time().into(),
            nodes: nodes.collect(),
            flows: state.flow_versions().len(),
            instances: InstanceTotals {
                running: count(InstanceStatus::Running),
                suspended: count(InstanceStatus::Suspended),
                incidents: state.count_incidents(),
                started: state.totals().started,
                completed: state.totals().completed,
                faulted: state.totals().faulted,
                cancelled: state.totals().cancelled,
            },
            devices: DeviceTotals { known: state.count_devices(), online, plain_mqtt_open: app.config.devices.is_plain_mqtt_open() },
            work_items_open: state.open_work_items().len(),
            effects_open: state.open_effects().len(),
            outbox: OutboxStatus {
                newest_seq: state.cloud_outbox().newest_seq,
                acknowledged_seq: state.cloud_outbox().acknowledged_seq,
                backlog: state.cloud_backlog(),
                lease_holder: lease.map(|lease| UplinkLease { node: lease.node, epoch: lease.epoch, until: lease.until }),
            },
            groups,
            gateway: gauges,
            token_warnings,
        }
    };
    // Only the contact with a leader: the pages show a stale status as "cut off".
    Ok(Read { data, freshness })
}

fn token_warnings(app: &App, principal: &Principal) -> Vec<WarnedToken> {
    let now = app.group.now();
    let state = app.group.state().read();
    let may_see = principal.decide(&state, Verb::View, &Place::Everywhere).is_ok();
    let mut warned = Vec::new();
    for token in state.api_tokens().filter(|_| may_see) {
        let row = |warning| WarnedToken { name: token.name.to_string(), expires_at: token.expires_at.into(), warning };
        warned.extend(tokens::warnings(&state, token, now).into_iter().map(row));
    }
    warned
}

/// A summary of each group with a replica on this gateway.
pub(super) fn group_summaries(app: &App) -> Vec<GroupSummary> {
    let summary = |group: &GroupRef| {
        let (term, freshness) = (group.current_leadership().term, group.freshness());
        let voter = group.members().iter().any(|member| member.node == app.config.node && member.voter);
        let state = group.state().read();
        GroupSummary {
            group: group.id().clone(),
            leader: freshness.current_leader(),
            last_leader: freshness.last_known_leader(),
            term,
            applied: state.applied_index(),
            voter,
            running: state.open_instances().len(),
            stale: freshness.stale,
            leader_seen_ms: freshness.leader_seen_ms,
            declared_index: state.declarations_index(),
            mirrored_index: state.mirrored_index(),
            pending_items: state.relay_backlog().pending,
            lost_events: state.relay_backlog().lost,
            mesh_seen_at: state.mesh_seen_at().map(Into::into),
        }
    };
    app.local_groups().iter().map(summary).collect()
}

async fn healthz(_: App, _: CheckHealth) -> Result<Raw, ApiError> {
    Ok(Raw::new("ok\n"))
}

async fn readyz(app: App, _: CheckReadiness) -> Result<Raw, ApiError> {
    if app.group.freshness().stale {
        return Err(ApiError::new(ErrorCode::NoQuorum, "no contact with a leader; reads may be stale and writes fail"));
    }
    if !app.group.is_loaded() {
        return Err(ApiError::new(ErrorCode::NoQuorum, "this gateway is new, and still loading the data of the mesh"));
    }
    Ok(Raw::new("ready\n"))
}

async fn metrics(app: App, _: ShowMetrics) -> Result<Raw, ApiError> {
    let is_leader = app.group.current_leadership().is_self;
    let mut metrics = vec![Metric::new("is_leader", is_leader.into(), "1 while this gateway leads the mesh.")];
    metrics.extend(metrics_of_mesh(&app.group.state().read()));
    metrics.extend(metrics_of_openings(&app));
    metrics.extend(metrics_of_relay(&app));
    metrics.extend(app.gauges.read());
    let mut registry = metric::registry(metrics);
    register_locks(&app, &mut registry);
    app.gauges.register_others(&mut registry);
    crate::api::problems::register_metrics(&app, &mut registry);
    Ok(Raw::new(([(header::CONTENT_TYPE, metric::CONTENT_TYPE)], metric::encode(&registry))))
}

/// Flows of the mesh open doors, and so does the group of this gateway's site.
fn metrics_of_openings(app: &App) -> [Metric; 2] {
    let (mut attempts, mut unknown) = (0, 0);
    for group in app.local_groups().iter().filter(|group| group.id().site().is_none_or(|site| site == app.config.site)) {
        let state = group.state().read();
        attempts += state.totals().opening_attempts;
        unknown += state.totals().opening_unknown;
    }
    [
        Metric::new("opening_attempts_total", attempts, "Opening commands attempted in the mesh and at the site of this gateway."),
        Metric::new(
            "opening_unknown_total",
            unknown,
            "Openings in the mesh and at the site of this gateway whose door did not report a result.",
        ),
    ]
}

fn register_locks(app: &App, registry: &mut metric::Registry) {
    let longest = |is_site: bool| {
        let groups = app.local_groups().into_iter().filter(|group| group.id().site().is_some() == is_site);
        metric::ConstGauge::new(groups.map(|group| group.state().longest_lock()).max().unwrap_or_default().as_secs_f64())
    };
    registry.register("mesh_lock_longest_seconds", "Longest time that an entry has locked the state of the mesh group", longest(false));
    registry.register("site_lock_longest_seconds", "The same for the site groups that have a replica at this gateway", longest(true));
}

/// Sums over the groups that have a replica at this gateway.
fn metrics_of_relay(app: &App) -> [Metric; 3] {
    let (mut pending, mut packed, mut lost) = (0, 0, 0);
    for group in app.local_groups() {
        let backlog = group.state().read().relay_backlog();
        pending += backlog.pending as u64;
        packed += backlog.packed_size as u64;
        lost += backlog.lost;
    }
    [
        Metric::new(
            "relay_pending_items",
            pending,
            "Events and requests that groups at this gateway keep until another group confirms them.",
        ),
        Metric::new("relay_packed_bytes", packed, "Compressed events that site groups at this gateway keep for the mesh."),
        Metric::new(
            "relay_lost_events_total",
            lost,
            "Events that groups at this gateway dropped because a queue for another group was full.",
        ),
    ]
}

/// The same at all gateways that have applied the same entries.
fn metrics_of_mesh(state: &spalla_engine::State) -> [Metric; 14] {
    let counters = state.totals();
    let alarms = |fits: fn(&Cause) -> bool| state.open_connection_alarms().filter(|alarm| fits(&alarm.cause)).count() as u64;
    [
        Metric::new("applied_index", state.applied_index(), "Newest entry of the mesh's log that this gateway has applied."),
        Metric::new("instances", state.open_instances().len() as u64, "Flow instances in the mesh that have not ended."),
        Metric::new("instances_started_total", counters.started, "Flow instances started in the mesh."),
        Metric::new("instances_completed_total", counters.completed, "Flow instances completed in the mesh."),
        Metric::new("instances_faulted_total", counters.faulted, "Flow instances in the mesh that ended with an error."),
        Metric::new("late_results_total", counters.late_results, "Results in the mesh that arrived after their call had ended."),
        Metric::new("duplicate_events_total", counters.duplicate_events, "Events that the mesh received again and ignored."),
        Metric::new(
            "effects_open",
            state.open_effects().len() as u64,
            "Device commands and other calls in the mesh that wait for a result.",
        ),
        Metric::new("work_items_open", state.open_work_items().len() as u64, "Approvals and tasks in the mesh that wait for a person."),
        Metric::new("outbox_backlog", state.cloud_backlog() as u64, "Events of the mesh that the cloud has not acknowledged."),
        Metric::new(
            "feeds_stopped",
            alarms(|cause| matches!(cause, Cause::FeedStopped { .. })),
            "Feeds of connections that can no longer be read.",
        ),
        Metric::new("logins_refused", alarms(|cause| *cause == Cause::LoginRefused), "Connections whose system refuses the login."),
        Metric::new(
            "secrets_ending",
            alarms(|cause| matches!(cause, Cause::SecretExpiring { .. })),
            "Connections whose secret ends within 30 days, or has ended.",
        ),
        Metric::new("api_tokens_ending", state.count_ending_tokens() as u64, "API tokens that must be renewed or removed soon."),
    ]
}

async fn reload_listeners(app: App, principal: Principal, _: ReloadListeners) -> Result<Data<ReloadedListeners>, ApiError> {
    principal.require(&app, Verb::Mesh, &Place::Site(app.config.site.clone()))?;
    let reloader = app.tls_reloader.clone();
    let reloaded = blocking::spawn(move || reloader.reload()).await.map_err(ApiError::internal)?;
    let reload = reloaded.map_err(|message| ApiError::new(ErrorCode::Unusable, message))?;
    let addresses = reload.addresses.iter().map(ToString::to_string).collect();
    Ok(Data { data: ReloadedListeners { addresses, disconnected: reload.disconnected } })
}
