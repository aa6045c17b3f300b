//! The state of all buildings, those with the most urgent problems first.

use crate::door_report::DoorReport;
use serde::Serialize;
use spalla_shared::cloud_messages::SiteSummary;
use spalla_shared::health::{Problem, Severity};
use spalla_shared::time::Timestamp;
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// A work item that is open for longer is late.
const LATE_AFTER_MS: u64 = 3_600_000;
/// A month, to renew the certificates of many gateways.
const EXPIRY_NOTICE_MS: u64 = 30 * 86_400_000;
/// A summary that arrives this long after the last connection was lost did not overtake the loss.
const LOSS_SLACK_MS: u64 = 15_000;
/// Summaries are repeated every 5 minutes.
const SUMMARY_AGE_MAX_MS: u64 = 660_000;
/// Of one building or mesh, as many as a gateway reports.
const PROBLEMS_MAX: usize = 30;
/// Characters of a title that a gateway reports.
const TITLE_LEN_MAX: usize = 200;

#[derive(Clone, Debug, Default, Serialize)]
pub struct Fleet {
    pub buildings: Vec<Building>,
    pub meshes: Vec<Mesh>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Connection {
    #[default]
    Connected,
    /// Its gateways do not reach the cloud, but other buildings of the mesh reach them.
    ThroughMesh,
    Unreachable,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Building {
    pub id: i64,
    pub organisation: String,
    pub mesh: String,
    pub site: String,
    /// As the building has reported them; empty if it has not.
    pub title: String,
    pub organisation_title: String,
    pub connection: Connection,
    /// When the last of its connections was lost.
    pub disconnected_at: Option<Timestamp>,
    /// Alarms that are open here or in the building.
    pub alarms: u64,
    pub people_inside: i64,
    pub doors_forced: u32,
    pub doors_held: u32,
    pub devices_offline: u32,
    pub flows: Flows,
    /// Start of the lockdown, if there is one.
    pub locked_since: Option<Timestamp>,
    pub report: Option<DoorReport>,
    /// When the first certificate of its gateways expires, if that is soon.
    pub certificate_expires_at: Option<Timestamp>,
    /// Versions of Spalla on its gateways.
    pub versions: Vec<String>,
    /// As its gateways list them. `None`: they have not reported a list.
    pub problems: Option<Vec<Problem>>,
    /// One of its gateways runs a release that the control plane no longer serves.
    pub is_too_old: bool,
    pub labels: Vec<String>,
}

/// What the flows of a group are waiting for.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Flows {
    /// Flows that an operator must repair.
    pub stuck: u32,
    pub work_items_open: u32,
    /// When the oldest open work item was created, if it is late.
    pub late_since: Option<Timestamp>,
}

/// The flows of a mesh that do not belong to one building.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Mesh {
    pub organisation: String,
    pub mesh: String,
    pub flows: Flows,
    /// What was changed in the mesh since the last rollout: `role guard, policy night`.
    pub differs: String,
    /// That rollout.
    pub rollout: Option<i64>,
    /// Those of no building in particular. `None`: no gateway that lists them is reachable.
    pub problems: Option<Vec<Problem>>,
}

/// What the store knows about a building.
#[derive(Clone, Debug, Default)]
pub struct BuildingRow {
    pub id: i64,
    pub organisation: String,
    pub mesh: String,
    pub site: String,
    /// The newest summary from any group, for everything that is counted in the building.
    pub summary: Option<SiteSummary>,
    pub summary_received_at: Option<Timestamp>,
    /// The newest summary from the group of the building, for its flows.
    pub own_summary: Option<SiteSummary>,
    pub gateways: Vec<GatewayRow>,
    pub alarms: u64,
    pub labels: Vec<String>,
}

#[derive(Clone, Debug, Default)]
pub struct GatewayRow {
    pub is_online: bool,
    /// When `is_online` changed.
    pub changed_at: Timestamp,
    pub version: String,
    pub certificate_expires_at: Option<Timestamp>,
}

impl Fleet {
    pub fn new(rows: Vec<BuildingRow>, mut meshes: Vec<Mesh>, now: Timestamp) -> Self {
        let mut buildings: Vec<Building> = rows.into_iter().map(|row| Building::new(row, now)).collect();
        move_problems_of_meshes(&mut buildings, &mut meshes);
        buildings.sort_by_cached_key(|building| {
            (Reverse(building.severity()), building.organisation.clone(), building.mesh.clone(), building.site.clone())
        });
        Self { buildings, meshes }
    }
}

/// Every building reports the problems of its whole mesh. They are shown once, and not by the last report of a building that is gone.
fn move_problems_of_meshes(buildings: &mut [Building], meshes: &mut [Mesh]) {
    let mut of_meshes: BTreeMap<(String, String), BTreeMap<String, Problem>> = BTreeMap::new();
    for building in buildings {
        let Some(listed) = building.problems.take() else { continue };
        let (own, shared): (Vec<Problem>, Vec<Problem>) = listed.into_iter().take(PROBLEMS_MAX).partition(|problem| problem.site.is_some());
        building.problems = Some(own);
        if building.connection != Connection::Unreachable {
            let of_mesh = of_meshes.entry((building.organisation.clone(), building.mesh.clone())).or_default();
            of_mesh.extend(shared.into_iter().map(|problem| (problem.key(), problem)));
        }
    }
    for mesh in meshes {
        let Some(by_key) = of_meshes.remove(&(mesh.organisation.clone(), mesh.mesh.clone())) else { continue };
        let mut problems: Vec<Problem> = by_key.into_values().collect();
        problems.sort_by_key(|problem| problem.severity);
        problems.truncate(PROBLEMS_MAX);
        mesh.problems = Some(problems);
    }
}

impl Connection {
    /// Of a building whose last connection ended at `lost_at`. `reported_at`: when its newest summary arrived.
    pub fn after_loss(lost_at: Timestamp, reported_at: Option<Timestamp>, now: Timestamp) -> Self {
        let is_reported = reported_at.is_some_and(|at| at > lost_at.plus(LOSS_SLACK_MS) && now.since(at) <= SUMMARY_AGE_MAX_MS);
        if is_reported { Self::ThroughMesh } else { Self::Unreachable }
    }
}

impl Building {
    fn new(row: BuildingRow, now: Timestamp) -> Self {
        let is_connected = row.gateways.is_empty() || row.gateways.iter().any(|gateway| gateway.is_online);
        let disconnected_at = row.gateways.iter().map(|gateway| gateway.changed_at).max().filter(|_| !is_connected);
        let connection =
            disconnected_at.map_or(Connection::Connected, |lost_at| Connection::after_loss(lost_at, row.summary_received_at, now));
        let received = row.summary.as_ref().zip(row.summary_received_at);
        let report = received.map(|(summary, at)| DoorReport::new(summary, at, connection != Connection::Unreachable, now));
        let summary = row.summary.unwrap_or_default();
        let certificates = row.gateways.iter().filter_map(|gateway| gateway.certificate_expires_at);
        let certificate_expires_at = certificates.min().filter(|expires| *expires < now.plus(EXPIRY_NOTICE_MS));
        let has_one_online = row.gateways.iter().any(|gateway| gateway.is_online);
        let mut in_use = row.gateways.iter().filter(|gateway| gateway.is_online || !has_one_online);
        let is_too_old = in_use.any(|gateway| spalla_api::releases::is_too_old(&gateway.version));
        let mut versions: Vec<String> =
            row.gateways.into_iter().map(|gateway| gateway.version).filter(|version| !version.is_empty()).collect();
        versions.sort_unstable();
        versions.dedup();
        Self {
            id: row.id,
            organisation: row.organisation,
            mesh: row.mesh,
            site: row.site,
            title: summary.title.chars().take(TITLE_LEN_MAX).collect(),
            organisation_title: summary.organisation_title.chars().take(TITLE_LEN_MAX).collect(),
            connection,
            disconnected_at,
            alarms: row.alarms,
            people_inside: summary.occupancy,
            doors_forced: summary.doors.forced,
            doors_held: summary.doors.held,
            devices_offline: summary.devices_stale,
            flows: row.own_summary.map(|summary| Flows::new(&summary, now)).unwrap_or_default(),
            locked_since: summary.locked_since,
            report,
            certificate_expires_at,
            versions,
            problems: summary.problems,
            is_too_old,
            labels: row.labels,
        }
    }

    /// How many things need attention. A connection that is lost does not count: it says nothing about the building.
    pub fn problems(&self) -> i64 {
        let counts = [u64::from(self.doors_forced), self.alarms, u64::from(self.flows.stuck), u64::from(self.devices_offline)];
        counts.into_iter().sum::<u64>().try_into().unwrap_or(i64::MAX)
    }

    fn count_problems(&self, severity: Severity) -> usize {
        self.problems.iter().flatten().filter(|problem| problem.severity == severity).count()
    }

    /// The kinds of problems in order of their urgency, each with its extent.
    fn severity(&self) -> impl Ord + use<> {
        (
            self.report.as_ref().map(|report| (report.has_fire_release(), report.unconfirmed_doors())).unwrap_or_default(),
            self.doors_forced,
            self.alarms > 0,
            self.connection == Connection::Unreachable,
            self.count_problems(Severity::Serious),
            self.alarms,
            self.count_problems(Severity::Warning),
            self.flows.stuck,
            self.doors_held,
            self.flows.late_since.is_some(),
            self.certificate_expires_at.is_some(),
            self.devices_offline,
        )
    }
}

impl Flows {
    pub fn new(summary: &SiteSummary, now: Timestamp) -> Self {
        Self {
            stuck: summary.instances_with_incident,
            work_items_open: summary.work_items_open,
            late_since: summary.oldest_work_item_at.filter(|oldest| now.since(*oldest) > LATE_AFTER_MS),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_shared::cloud_messages::Doors;

    const NOW: Timestamp = Timestamp(100_000_000);

    fn row(site: &str) -> BuildingRow {
        BuildingRow { site: site.into(), summary: Some(SiteSummary::default()), ..BuildingRow::default() }
    }

    fn lost(at: i64) -> GatewayRow {
        GatewayRow { is_online: false, changed_at: Timestamp(at), version: "1".into(), certificate_expires_at: None }
    }

    #[test]
    fn buildings_with_urgent_problems_come_first() {
        let forced = SiteSummary { doors: Doors { forced: 1, ..Doors::default() }, ..SiteSummary::default() };
        let stuck = SiteSummary { instances_with_incident: 3, ..SiteSummary::default() };
        let rows = vec![
            row("calm"),
            BuildingRow { own_summary: Some(stuck), ..row("stuck") },
            BuildingRow { gateways: vec![lost(50)], ..row("unreachable") },
            BuildingRow { alarms: 2, ..row("alarm") },
            BuildingRow { summary: Some(forced), ..row("forced") },
            row("also-calm"),
        ];
        let fleet = Fleet::new(rows, Vec::new(), NOW);
        let order: Vec<_> = fleet.buildings.iter().map(|building| building.site.as_str()).collect();
        assert_eq!(order, ["forced", "alarm", "unreachable", "stuck", "also-calm", "calm"]);
    }

    #[test]
    fn a_building_is_reachable_while_other_buildings_report_about_it() {
        let connection = |gateways: Vec<GatewayRow>, received_at| {
            let building = Building::new(BuildingRow { gateways, summary_received_at: Some(Timestamp(received_at)), ..row("hq") }, NOW);
            (building.connection, building.disconnected_at)
        };
        let online = GatewayRow { is_online: true, ..GatewayRow::default() };
        assert_eq!(connection(vec![lost(50_000), online], 40_000), (Connection::Connected, None));
        assert_eq!(connection(vec![lost(20_000), lost(50_000)], 51_000), (Connection::Unreachable, Some(Timestamp(50_000))));
        assert_eq!(connection(vec![lost(50_000)], NOW.0 - 300_000), (Connection::ThroughMesh, Some(Timestamp(50_000))));
        assert_eq!(connection(vec![lost(50_000)], 70_000).0, Connection::Unreachable, "the others have stopped reporting about it");
        assert_eq!(connection(Vec::new(), 0), (Connection::Connected, None));
    }

    #[test]
    fn each_problem_that_gateways_list_is_shown_once_and_raises_its_building() {
        let problem = |kind: &str, site: Option<&str>| Problem {
            kind: kind.into(),
            severity: Severity::Serious,
            site: site.map(Into::into),
            ..Problem::default()
        };
        let listing = |site: &str, problems| BuildingRow {
            summary: Some(SiteSummary { problems: Some(problems), ..SiteSummary::default() }),
            ..row(site)
        };
        let rows = vec![
            listing("calm", vec![problem("mail", None)]),
            row("no-list-yet"),
            listing("full", vec![problem("mail", None), problem("disk", Some("full"))]),
            BuildingRow { gateways: vec![lost(50)], ..listing("gone", vec![problem("repaired-since", None)]) },
        ];
        let fleet = Fleet::new(rows, vec![Mesh::default()], NOW);
        let shown: Vec<_> = fleet.buildings.iter().map(|one| (one.site.as_str(), one.problems.as_ref().map(Vec::len))).collect();
        assert_eq!(shown, [("gone", Some(0)), ("full", Some(1)), ("calm", Some(0)), ("no-list-yet", None)]);
        assert_eq!(fleet.meshes[0].problems, Some(vec![problem("mail", None)]));
    }

    #[test]
    fn a_building_is_too_old_while_a_gateway_in_use_is() {
        let gateway = |version: &str, is_online| GatewayRow { is_online, version: version.into(), ..GatewayRow::default() };
        let is_too_old = |gateways| Building::new(BuildingRow { gateways, ..row("hq") }, NOW).is_too_old;
        assert!(is_too_old(vec![gateway("0.2.0", true), gateway("0.3.0", true)]));
        assert!(is_too_old(vec![gateway("0.1.0", false)]));
        assert!(!is_too_old(vec![gateway("0.2.0", false), gateway("0.3.0", true)]));
    }

    #[test]
    fn a_work_item_is_late_after_an_hour() {
        let flows = |created_at| Flows::new(&SiteSummary { oldest_work_item_at: created_at, ..SiteSummary::default() }, NOW);
        assert_eq!(flows(Some(NOW)).late_since, None);
        assert_eq!(flows(Some(Timestamp(1))).late_since, Some(Timestamp(1)));
        assert_eq!(flows(None).late_since, None);
    }
}
