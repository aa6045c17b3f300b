//! What only the group of a building knows: whether it decides, and what its doors and flows do.

use crate::api::App;
use crate::api::problems::source::{Find, Source};
use spalla_engine::doors::modes::summary::{count_not_back, list_admitting};
use spalla_shared::health::{Problem, ProblemKind};
use spalla_shared::id::GroupId;
use spalla_shared::verb::Verb;

const NO_DECIDER: ProblemKind =
    ProblemKind::serious("no-decider", Verb::Mesh, "/help/troubleshooting/gateway#it-runs-but-its-building-cannot-decide-anything", 30);
const HALTED: ProblemKind =
    ProblemKind::serious("group-halted", Verb::Mesh, "/help/troubleshooting/warnings#an-internal-error-has-stopped-changes", 30);
/// The guards have their alarm at once. The work item is for those who can repair the door.
const ADMITTED: ProblemKind = ProblemKind::serious("admitted-in-lockdown", Verb::View, "/doors/modes?site={site}", 30);
const NOT_BACK: ProblemKind = ProblemKind::warning("doors-not-back", Verb::View, "/doors?site={site}");
const STOPPED: ProblemKind = ProblemKind::warning("site-flows-stopped", Verb::Flows, "/flows");

pub const SOURCE: Source = Source { kinds: &[NO_DECIDER, HALTED, ADMITTED, NOT_BACK, STOPPED], find: Find::AtEachGateway(find) };

fn find(app: &App) -> Vec<Problem> {
    let site = &app.config.site;
    let mut problems = Vec::new();
    for group in app.local_groups() {
        if let Some(halt) = group.halt() {
            let problem = group.id().site().map_or_else(|| HALTED.of_mesh(), |site| HALTED.at(&site));
            problems.push(problem.about(group.id().as_str()).with("entry", halt.index));
        }
    }
    if app.group.state().read().is_witness(site.as_str()) {
        return problems;
    }
    let group = app.local_group(&GroupId::of_site(site)).ok().filter(|group| group.is_loaded());
    if group.as_ref().is_none_or(|group| group.freshness().stale) || has_lost_only_voter(app) {
        problems.push(NO_DECIDER.at(site));
    }
    if let Some(group) = group {
        let state = group.state().read();
        problems.extend(list_admitting(&state).map(|(door, title)| ADMITTED.at(site).about(door.as_str()).with("door", title)));
        for (kind, count) in [(NOT_BACK, count_not_back(&state)), (STOPPED, state.count_incidents())] {
            if count > 0 {
                problems.push(kind.at(site).with("count", count));
            }
        }
    }
    problems
}

/// The only voter of a building sends rare heartbeats, so its spare misses it in the mesh group half a minute sooner.
fn has_lost_only_voter(app: &App) -> bool {
    app.group.freshness().stale && tokio::runtime::Handle::current().block_on(app.members.check_doors()).is_err()
}
