//! Layouts in which one more failure stops more than it has to.

use crate::api::App;
use crate::api::problems::source::{Answer, Find, Source, Survey};
use spalla_shared::health::{Problem, ProblemKind};
use spalla_shared::verb::Verb;

const TWO_VOTERS: ProblemKind = ProblemKind::warning("two-voters", Verb::Mesh, "/help/reference/operations#quorum");
/// The gateway that has failed is reported sooner. This reminds of it after a reboot would be over.
const NO_SPARE: ProblemKind = ProblemKind::serious("no-spare", Verb::Mesh, "/help/troubleshooting/gateway", 600);
const ADDRESS_STUCK: ProblemKind =
    ProblemKind::serious("address-stuck", Verb::Mesh, "/help/reference/second-gateway#what-a-building-survives", 30);

pub const SOURCE: Source = Source { kinds: &[TWO_VOTERS, NO_SPARE], find: Find::InMesh(find) };
pub const ADDRESS_SOURCE: Source = Source { kinds: &[ADDRESS_STUCK], find: Find::AtEachGateway(find_stuck_address) };

fn find_stuck_address(app: &App) -> Vec<Problem> {
    app.members.lacks_keepalived().then(|| ADDRESS_STUCK.at(&app.config.site).on_gateway(app.config.node)).into_iter().collect()
}

fn find(survey: &Survey) -> Vec<Problem> {
    let members = &survey.app.members;
    let mut layout = members.own_layout();
    layout.down = survey.gateways.iter().filter(|gateway| gateway.answer == Answer::Silent).map(|gateway| gateway.node).collect();
    let mut problems: Vec<Problem> = layout.sites_without_spare().iter().map(|site| NO_SPARE.at(site)).collect();
    // One command repairs all groups.
    if let Some((_, voters)) = members.groups_with_two_voters().first()
        && let Some(newest) = voters.iter().max_by_key(|node| (!members.is_assigned_voter(**node), **node))
    {
        problems.push(TWO_VOTERS.of_mesh().on_gateway(*newest));
    }
    problems
}
