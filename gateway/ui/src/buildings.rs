//! The operator's home: what needs a person, the figures of today, and all buildings with their connections, those with problems first.

mod needs;

use crate::client::Client;
use crate::{PageError, Ui, flows};
use axum::Router;
use axum::response::Response;
use axum::routing::get;
use serde::Serialize;
use serde_json::{Value, json};
use spalla_api::PageQuery;
use spalla_api::mesh::member_status::{MeshStatus, NodeStatus, SiteOverview};
use spalla_api::mesh::members::ShowMeshStatus;
use spalla_api::mesh::overview::{BuildingFigures, HourFigures, Overview, ShowOverview};
use spalla_api::mesh::problems::ListProblems;
use spalla_api::mesh::status::{GatewayStatus, ShowGatewayStatus, StartedGateway};
use spalla_api::people::sessions::{Caller, KnownSite};
use spalla_api::systems::connections::{ConnectionRow, ListConnections};
use spalla_shared::health::{Problem, Severity};
use spalla_shared::id::{NodeId, SiteId};
use spalla_shared::verb::Verb;

pub fn routes() -> Router<Ui> {
    Router::new().route("/buildings", get(show))
}

#[derive(Serialize)]
struct Building<'a> {
    #[serde(flatten)]
    site: &'a KnownSite,
    gateways: Vec<Gateway<'a>>,
    reachable: bool,
    /// It has this gateway, which has no contact with a leader of the mesh.
    is_cut_off: bool,
    /// Its gateways answer, but need another one to decide: the one that they replace, a stand-in, or a further voter.
    is_halted: bool,
    /// The whole building has a lockdown, whatever its doors report.
    locked: bool,
    /// Its lockdowns and fire releases, as its gateways report them or as the replica here has them.
    modes: Option<Value>,
    is_evacuated: bool,
    /// `None`: they are not known, because the building does not answer.
    figures: Option<&'a BuildingFigures>,
    alarms: usize,
    /// People who are missing or need help.
    sought: usize,
    /// The higher, the more urgent; 0 if all is good.
    trouble: usize,
}

#[derive(Serialize)]
struct Gateway<'a> {
    node: NodeId,
    version: &'a str,
    leads: bool,
    reachable: bool,
    #[serde(skip)]
    report: Option<&'a NodeStatus>,
}

async fn show(client: Client) -> Result<Response, PageError> {
    let me = client.me().await?;
    let status = client.call(ShowGatewayStatus {}).await?;
    // This gateway has the state of a few sites only. Each gateway reports about its own.
    let mesh = client.call(ShowMeshStatus {}).await?.data;
    let overview = client.call(ShowOverview {}).await?.data;
    let (incidents, connections) = (flows::incidents(&client).await?, connections(&client, &me).await?);
    let problems = client.call(ListProblems {}).await?.data;
    let mut buildings = Vec::new();
    for site in me.sites.iter().filter(|site| !site.is_off_limits) {
        let started = status.data.nodes.iter().filter(|started| started.site.as_str() == site.name);
        let gateways = started.map(|started| gateway(started, &status.data, &mesh)).collect();
        buildings.push(building(&me, site, gateways, &overview, &problems));
    }
    buildings.sort_by_key(|building| std::cmp::Reverse(building.trouble));
    let outside = status.data.nodes.iter().filter(|started| me.sites.iter().all(|site| started.site.as_str() != site.name));
    let witnesses: Vec<Gateway> = outside.map(|started| gateway(started, &status.data, &mesh)).collect();
    let cloud =
        status.data.gateway.get("cloud_connected").map(|up| json!({ "is_connected": *up > 0, "backlog": status.data.outbox.backlog }));
    let values = json!({
        "needs": needs::list(&buildings), "problems": problems,
        "today": today(&overview), "buildings": buildings, "witnesses": witnesses, "cloud": cloud,
        "connections": connections, "incidents": incidents, "is_stale": status.freshness.stale, "survival": mesh.survival,
    });
    client.page("pages/buildings.html", values).await
}

/// Connections belong to no building, so a role that is limited to some cannot list them.
async fn connections(client: &Client, me: &Caller) -> Result<Vec<ConnectionRow>, PageError> {
    if !me.permissions.contains(&Verb::Connections) || me.sites.iter().any(|site| site.is_off_limits) {
        return Ok(Vec::new());
    }
    match client.call_optional(ListConnections { query: PageQuery::default() }).await {
        Ok(page) => Ok(page.data),
        Err(refusal) if refusal.status == 403 => Ok(Vec::new()),
        Err(refusal) => Err(refusal.into()),
    }
}

/// The sums of all buildings, and their points for the charts.
fn today(overview: &Overview) -> Value {
    let sum = |of: fn(&BuildingFigures) -> usize| overview.buildings.values().map(of).sum::<usize>();
    let curve = |of: fn(&HourFigures) -> usize| {
        let points =
            overview.hours.iter().enumerate().map(|(hour, figures)| json!({ "label": format!("{hour:02}:00"), "value": of(figures) }));
        json!({ "total": overview.hours.iter().map(of).sum::<usize>(), "points": points.collect::<Vec<_>>() })
    };
    json!({
        "inside": sum(|figures| figures.inside), "waiting": sum(|figures| figures.waiting), "expected": sum(|figures| figures.expected),
        "arrived": curve(|hour| hour.arrived), "admitted": curve(|hour| hour.admitted), "refused": curve(|hour| hour.refused),
        "has_passages": overview.has_passages,
    })
}

fn gateway<'a>(started: &'a StartedGateway, status: &GatewayStatus, mesh: &'a MeshStatus) -> Gateway<'a> {
    let report = mesh.members.iter().find(|member| member.node == started.node).and_then(|member| member.node_status.as_ref());
    Gateway {
        node: started.node,
        version: &started.version,
        leads: status.leader == Some(started.node),
        reachable: report.is_some(),
        report,
    }
}

fn building<'a>(me: &Caller, site: &'a KnownSite, gateways: Vec<Gateway<'a>>, all: &'a Overview, problems: &[Problem]) -> Building<'a> {
    let id = SiteId::new(&site.name);
    let overviews: Vec<&SiteOverview> = gateways.iter().filter_map(|gateway| gateway.report?.site_overview.as_ref()).collect();
    let reachable = gateways.iter().any(|gateway| gateway.reachable);
    let problems: Vec<&Problem> = problems.iter().filter(|problem| problem.site.as_ref() == Some(&id)).collect();
    let count = |severity: Severity| problems.iter().filter(|problem| problem.severity == severity).count();
    let is_cut_off = problems.iter().any(|problem| matches!(problem.kind.as_str(), "cut-off" | "no-leader"));
    let is_halted = reachable && problems.iter().any(|problem| problem.kind == "no-decider");
    let figures = all.buildings.get(&id).filter(|_| reachable || gateways.is_empty());
    let is_locked_here = me.lockdowns.iter().any(|lockdown| lockdown.site.as_ref() == Some(&id));
    let locked = is_locked_here || me.lockdowns_elsewhere.contains(&id) || overviews.iter().any(|overview| overview.is_locked);
    // A replica here is out of date while the building is cut off.
    let modes = match overviews.is_empty() {
        true => me.door_modes.iter().find(|modes| modes.site == id).map(|modes| json!(modes)),
        false => {
            overviews.iter().filter_map(|overview| overview.modes.as_ref()).min_by_key(|modes| modes.is_stale).map(|modes| json!(modes))
        }
    };
    let is_evacuated = me.evacuations.iter().any(|evacuation| evacuation.site == id);
    let alarms_here = me.open_alarms.iter().filter(|alarms| alarms.site == id).map(|alarms| alarms.count).sum();
    let alarms = overviews.iter().map(|overview| overview.open_alarms).fold(alarms_here, usize::max);
    let sought = overviews.iter().map(|overview| overview.sought).max().unwrap_or(0);
    let weighted = [
        (usize::from(is_cut_off), 2_000_000_000),
        (usize::from(!reachable || is_halted), 1_000_000_000),
        (usize::from(locked || modes.is_some() || is_evacuated), 100_000_000),
        (alarms + sought, 100_000),
        (count(Severity::Serious), 10_000),
        (count(Severity::Warning), 10),
        (figures.map_or(0, |figures| figures.overstayed), 1),
        // Its alarms and lockdowns are not known.
        (usize::from(!site.is_local && overviews.is_empty()), 1),
    ];
    let trouble = weighted.into_iter().map(|(count, weight)| count.saturating_mul(weight)).fold(0, usize::saturating_add);
    Building { site, gateways, reachable, is_cut_off, is_halted, locked, modes, is_evacuated, figures, alarms, sought, trouble }
}
