//! Gateways that do not answer, and a gateway that has lost the others.

use crate::api::problems::source::{Answer, AskedGateway, Find, Source, Survey};
use spalla_engine::State;
use spalla_shared::health::{Problem, ProblemKind};
use spalla_shared::id::SiteId;
use spalla_shared::verb::Verb;
use std::collections::BTreeSet;

const HELP: &str = "/help/troubleshooting/gateway";
/// Longer than a restart, and short enough for a mail within a minute of the failure.
const PATIENCE_S: u32 = 30;
const BUILDING_SILENT: ProblemKind = ProblemKind::serious("building-silent", Verb::Mesh, HELP, PATIENCE_S);
const GATEWAY_SILENT: ProblemKind = ProblemKind::serious("gateway-silent", Verb::Mesh, HELP, PATIENCE_S);
const WITNESS_SILENT: ProblemKind = ProblemKind::serious("witness-silent", Verb::Mesh, HELP, PATIENCE_S);
const CUT_OFF: ProblemKind = ProblemKind::serious("cut-off", Verb::Mesh, "/help/troubleshooting/cut-off", PATIENCE_S);
const NO_LEADER: ProblemKind =
    ProblemKind::serious("no-leader", Verb::Mesh, "/help/troubleshooting/warnings#changes-are-refused", PATIENCE_S);
const NOT_LISTED: ProblemKind = ProblemKind::warning("not-listed", Verb::Mesh, "/help/restart-gateways");

pub const SOURCE: Source =
    Source { kinds: &[BUILDING_SILENT, GATEWAY_SILENT, WITNESS_SILENT, CUT_OFF, NO_LEADER, NOT_LISTED], find: Find::InMesh(find) };

fn find(survey: &Survey) -> Vec<Problem> {
    let app = &survey.app;
    let has_leader = !app.group.freshness().stale;
    let mesh = app.group.state().read();
    if has_leader { find_silent(&mesh, &survey.gateways) } else { find_without_leader(&mesh, &survey.gateways, &app.config.site) }
}

fn find_silent(mesh: &State, gateways: &[AskedGateway]) -> Vec<Problem> {
    let answering = list_answering_sites(gateways);
    let problem_of = |gateway: &AskedGateway| match gateway.answer {
        Answer::Listed => None,
        Answer::Refused => Some(NOT_LISTED.at(&gateway.site).on_gateway(gateway.node)),
        Answer::Silent if mesh.is_witness(gateway.site.as_str()) => Some(WITNESS_SILENT.of_mesh().on_gateway(gateway.node)),
        Answer::Silent if answering.contains(&gateway.site) => Some(GATEWAY_SILENT.at(&gateway.site).on_gateway(gateway.node)),
        Answer::Silent => Some(BUILDING_SILENT.at(&gateway.site)),
    };
    gateways.iter().filter_map(problem_of).collect()
}

/// Without a majority, a gateway cannot tell dead buildings from its own broken line. So they are one problem, which names them.
fn find_without_leader(mesh: &State, gateways: &[AskedGateway], own_site: &SiteId) -> Vec<Problem> {
    let answering = list_answering_sites(gateways);
    let (near, lost): (Vec<AskedGateway>, Vec<AskedGateway>) = gateways.iter().cloned().partition(|one| answering.contains(&one.site));
    let titles: BTreeSet<&str> = lost.iter().map(|gateway| mesh.site_title(gateway.site.as_str())).collect();
    let mut problems = find_silent(mesh, &near);
    if !titles.is_empty() {
        problems.push(CUT_OFF.at(own_site).with("others", titles.into_iter().collect::<Vec<_>>().join(", ")));
    } else if near.iter().all(|gateway| gateway.answer != Answer::Silent) {
        problems.push(NO_LEADER.at(own_site));
    }
    problems
}

fn list_answering_sites(gateways: &[AskedGateway]) -> BTreeSet<&SiteId> {
    gateways.iter().filter(|gateway| gateway.answer != Answer::Silent).map(|gateway| &gateway.site).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_shared::id::{GroupId, NodeId};

    /// `layout`: the site of each gateway, with `!` before a silent one. The asking gateway is at `hq`.
    fn list_keys(layout: &str, has_leader: bool) -> String {
        let gateway = |(node, site): (u64, &str)| {
            let answer = if site.starts_with('!') { Answer::Silent } else { Answer::Listed };
            AskedGateway { node: NodeId(node), site: SiteId::new(site.trim_start_matches('!')), answer }
        };
        let gateways: Vec<AskedGateway> = (1..).zip(layout.split(' ')).map(gateway).collect();
        let mesh = State::new(GroupId::mesh());
        let found = if has_leader { find_silent(&mesh, &gateways) } else { find_without_leader(&mesh, &gateways, &SiteId::new("hq")) };
        let describe = |problem: &Problem| problem.key() + problem.values.get("others").map_or("", String::as_str);
        found.iter().map(describe).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn every_silent_gateway_is_named_with_or_without_a_leader() {
        for (layout, has_leader, expected) in [
            ("hq plant depot", true, ""),
            ("hq !plant depot", true, "building-silent/plant//"),
            ("hq !hq plant", true, "gateway-silent/hq/2/"),
            ("hq plant !witness", true, "witness-silent//3/"),
            ("hq !plant", false, "cut-off/hq//plant"),
            ("hq !hq", false, "gateway-silent/hq/2/"),
            ("hq !hq !plant !depot", false, "gateway-silent/hq/2/ cut-off/hq//depot, plant"),
            ("hq plant", false, "no-leader/hq//"),
        ] {
            assert_eq!(list_keys(layout, has_leader), expected, "{layout}");
        }
    }
}
