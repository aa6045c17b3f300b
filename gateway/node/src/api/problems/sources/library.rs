//! The library has a newer version of a flow, profile or connector that the mesh uses, or emergency plans in place of its flows, and no one
//! has decided about it.

use crate::api::problems::source::{Find, Source, Survey};
use spalla_engine::State;
use spalla_library::{ChangeOver, Item, Kind};
use spalla_shared::health::{Problem, ProblemKind};
use spalla_shared::verb::Verb;

const PAGE: &str = "/flows/library";
const FLOW: ProblemKind = ProblemKind::warning("newer-flow", Verb::Flows, PAGE);
const PROFILE: ProblemKind = ProblemKind::warning("newer-profile", Verb::Devices, PAGE);
const CONNECTOR: ProblemKind = ProblemKind::warning("newer-connector", Verb::Connections, PAGE);
const PLANS: ProblemKind = ProblemKind::warning("emergency-flows", Verb::Flows, "/settings/emergency-plans/change-over");

pub const SOURCE: Source = Source { kinds: &[FLOW, PROFILE, CONNECTOR, PLANS], find: Find::InMesh(find) };

fn find(survey: &Survey) -> Vec<Problem> {
    find_undecided(&survey.app.group.state().read())
}

fn find_undecided(mesh: &State) -> Vec<Problem> {
    let offers_plans = mesh.rules().has_emergency_plans() && ChangeOver::is_due(mesh) && !ChangeOver::is_declined(mesh);
    let mut found = Vec::from_iter(offers_plans.then(|| PLANS.of_mesh()));
    for item in spalla_library::items() {
        // The change to plans is the one decision about these.
        if item.is_retired(mesh) || (offers_plans && item.is_replaced_by_plans()) {
            continue;
        }
        let Some(deployed) = item.deployed_version(mesh) else { continue };
        if item.is_newer(mesh) && !item.is_declined(mesh) {
            found.push(describe(item).with("old", deployed).with("new", item.version()));
        }
    }
    found
}

fn describe(item: &Item) -> Problem {
    let kind = match item.kind {
        Kind::Flow => FLOW,
        Kind::Profile => PROFILE,
        Kind::Connector => CONNECTOR,
    };
    Problem { link: format!("{PAGE}/{}", item.name.replace('/', "%2F")), ..kind.of_mesh().about(&item.name) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::effects::test_support::LocalGroup;
    use spalla_consensus::Group;
    use spalla_engine::Command;
    use spalla_engine::declare::validation;
    use spalla_shared::id::Actor;
    use spalla_shared::resource::{self, Resource};

    async fn deploy(mesh: &LocalGroup, resources: Vec<Resource>) {
        let command = validation::deploy(&mesh.state().read(), resources, Actor::system()).unwrap();
        mesh.propose(command).await.unwrap().reply.unwrap();
    }

    fn older_version(item: &Item) -> Vec<Resource> {
        let mut older = item.resource().unwrap().clone();
        match &mut older {
            Resource::Profile(profile) => profile.version -= 1,
            Resource::Connector(connector) => connector.version -= 1,
            _ => return resource::read(&item.text().replace(&format!("version: '{}'", item.version()), "version: '0.1.0'")).unwrap(),
        }
        vec![older]
    }

    #[tokio::test]
    async fn a_newer_version_of_each_kind_is_a_problem_until_it_is_deployed_or_declined() {
        for kind in Kind::ALL {
            let item = kind.items().find(|item| item.version() != "1").unwrap();
            for is_declined in [false, true] {
                let mesh = LocalGroup::new(1, &[]);
                mesh.change(|state| state.semantics = spalla_shared::semantics::VERSION);
                let listed =
                    || find_undecided(&mesh.state().read()).iter().map(|one| format!("{} {}", one.kind, one.subject)).collect::<Vec<_>>();
                let decline = |version: &str| Command::DeclineVersion {
                    name: item.name.as_str().into(),
                    version: version.into(),
                    by: Actor::system(),
                };
                assert!(listed().is_empty());
                deploy(&mesh, older_version(item)).await;
                // A decision about an earlier offer does not cover this one.
                mesh.propose(decline("0.2.0")).await.unwrap().reply.unwrap();
                assert_eq!(listed(), [format!("newer-{} {}", kind.as_str(), item.name)]);
                if is_declined {
                    mesh.propose(decline(&item.version())).await.unwrap().reply.unwrap();
                } else {
                    deploy(&mesh, vec![item.resource().unwrap().clone()]).await;
                }
                assert!(listed().is_empty());
                assert_eq!(item.is_newer(&mesh.state().read()), is_declined, "it can still be deployed");
            }
        }
    }
}
