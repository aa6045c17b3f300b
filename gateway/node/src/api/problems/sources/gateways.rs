//! Gateways that do not answer.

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
const NOT_LISTED: ProblemKind = ProblemKind::notice("not-listed", Verb::Mesh, "/help/operations");

pub const SOURCE: Source = Source { kinds: &[BUILDING_SILENT, GATEWAY_SILENT, WITNESS_SILENT, NOT_LISTED], find: Find::InMesh(find) };

fn find(survey: &Survey) -> Vec<Problem> {
    find_among(&survey.app.group.state().read(), &survey.gateways)
}

fn find_among(mesh: &State, gateways: &[AskedGateway]) -> Vec<Problem> {
    let answering: BTreeSet<&SiteId> = gateways.iter().filter(|one| one.answer != Answer::Silent).map(|one| &one.site).collect();
    let problem_of = |gateway: &AskedGateway| match gateway.answer {
        Answer::Listed => None,
        Answer::Refused => Some(NOT_LISTED.at(&gateway.site).on_gateway(gateway.node)),
        Answer::Silent if mesh.is_witness(gateway.site.as_str()) => Some(WITNESS_SILENT.of_mesh().on_gateway(gateway.node)),
        Answer::Silent if answering.contains(&gateway.site) => Some(GATEWAY_SILENT.at(&gateway.site).on_gateway(gateway.node)),
        Answer::Silent => Some(BUILDING_SILENT.at(&gateway.site)),
    };
    gateways.iter().filter_map(problem_of).collect()
}
