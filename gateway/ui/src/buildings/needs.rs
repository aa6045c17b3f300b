//! The list “Needs you”: everything that a person should act on, the most urgent first. `parts/needs.html` has the next step of each kind.

use super::{Building, Gateway};
use serde::Serialize;
use spalla_api::mesh::member_status::NodeStatus;
use spalla_api::mesh::status::GatewayStatus;
use spalla_api::systems::connections::ConnectionRow;

/// As the first level of the gateway's own warning.
const DISK_FREE_PERCENT_MIN: u64 = 20;
/// Shorter than the 30 days before which automatic renewals usually happen.
const CERTIFICATE_NOTICE_MS: u64 = 28 * 86_400_000;

pub struct Sources<'a> {
    pub buildings: &'a [Building<'a>],
    pub witnesses: &'a [Gateway<'a>],
    pub status: &'a GatewayStatus,
    pub connections: &'a [ConnectionRow],
    pub incidents: usize,
    pub was_restored: bool,
}

/// In the order of their urgency.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
enum Kind {
    Emergency,
    Sought,
    Alarms,
    NotBack,
    CutOff,
    Halted,
    Unreachable,
    Clock,
    Restored,
    NoGateway,
    Gateway,
    Witness,
    Holidays,
    Certificate,
    Disk,
    Backup,
    Devices,
    Waiting,
    Overstayed,
    Incidents,
    Cloud,
    Connection,
    Confirmation,
    Tokens,
    Export,
    Zone,
}

#[derive(Debug, Serialize)]
pub struct Need<'a> {
    kind: Kind,
    /// Of the building or the connection; empty if it is about neither.
    name: &'a str,
    title: &'a str,
    count: usize,
}

pub fn list<'a>(sources: &Sources<'a>) -> Vec<Need<'a>> {
    let Sources { buildings, witnesses, status, connections, incidents, was_restored } = *sources;
    // The building that is cut off cannot tell whether the others work.
    let is_cut_off = status.leader.is_none();
    let mut needs = Vec::new();
    let mut add = |name: &'a str, title: &'a str, counts: &[(Kind, usize)]| {
        let title = if title.is_empty() { name } else { title };
        needs.extend(counts.iter().filter(|(_, count)| *count > 0).map(|&(kind, count)| Need { kind, name, title, count }));
    };
    for building in buildings {
        add(&building.site.name, building.site.title.as_deref().unwrap_or_default(), &of_building(building, is_cut_off));
    }
    for connection in connections {
        let has_problem = connection.problem.is_some()
            || connection.alarms.iter().any(|alarm| alarm.kind != "connection.secret-expiring")
            || connection.feeds.iter().any(|feed| feed.problem.is_some());
        let waiting = connection.feeds.iter().filter(|feed| feed.needs_confirmation).count();
        add(&connection.name, &connection.title, &[(Kind::Connection, has_problem.into()), (Kind::Confirmation, waiting)]);
    }
    let of_mesh = [
        (Kind::Witness, witnesses.iter().filter(|witness| !witness.reachable && !is_cut_off).count()),
        (Kind::Restored, was_restored.into()),
        (Kind::Incidents, incidents),
        (Kind::Cloud, (status.gateway.get("cloud_connected") == Some(&0)).into()),
        (Kind::Tokens, status.token_warnings.len()),
    ];
    add("", "", &of_mesh);
    needs.sort_by_key(|need| need.kind);
    needs
}

fn of_building(building: &Building, is_cut_off: bool) -> Vec<(Kind, usize)> {
    let reports = || building.gateways.iter().filter_map(|gateway| gateway.report);
    let silent = building.gateways.iter().filter(|gateway| !gateway.reachable).count();
    let figures = building.figures.cloned().unwrap_or_default();
    let expires_soon = |report: &&NodeStatus| report.certificate_expires_at.is_some_and(|at| at < report.clock.plus(CERTIFICATE_NOTICE_MS));
    vec![
        (Kind::Emergency, (building.locked || building.modes.is_some() || building.is_evacuated).into()),
        (Kind::Sought, building.sought),
        (Kind::Alarms, building.alarms),
        (Kind::NotBack, building.doors_not_back),
        (Kind::CutOff, building.is_cut_off.into()),
        (Kind::Halted, building.is_halted.into()),
        (Kind::Unreachable, (silent > 0 && !building.reachable && !is_cut_off).into()),
        (Kind::Clock, reports().filter(|report| report.is_clock_refused).count()),
        (Kind::NoGateway, building.gateways.is_empty().into()),
        (Kind::Gateway, if building.reachable && !building.is_halted { silent } else { 0 }),
        (Kind::Certificate, reports().filter(expires_soon).count()),
        (Kind::Disk, reports().filter(|report| report.disk_free < report.disk_size / 100 * DISK_FREE_PERCENT_MIN).count()),
        (Kind::Backup, reports().filter_map(|report| report.backups.as_ref()).filter(|stored| stored.problem.is_some()).count()),
        (Kind::Devices, figures.devices_offline),
        (Kind::Waiting, figures.waiting_long),
        (Kind::Overstayed, figures.overstayed),
        (Kind::Holidays, figures.lacks_holidays.into()),
        (Kind::Export, reports().filter(|report| report.needs_export).count()),
        (Kind::Zone, building.site.time_zone.is_none().into()),
    ]
}
