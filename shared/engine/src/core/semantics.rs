//! Switches a new semantics version on through the log, once the build of every gateway supports it.
//!
//! ```text
//! gateway starts -> ReportSemantics { node, semantics } -> EnableSemantics { version }, rejected until every gateway supports it
//! ```

use super::context::ApplyContext;
use crate::Rejection;
use crate::command::{Accepted, Reply};
use crate::state::State;
use spalla_shared::audit::AuditAction;
use spalla_shared::id::{Actor, NodeId};
use spalla_shared::semantics::BASELINE;
use spalla_shared::value::Value;

/// Records which semantics version the build of `node` supports. Rejected with `not-found` if the gateway never started in this group.
pub(crate) fn report(context: &mut ApplyContext, node: NodeId, supported: u32) -> Reply {
    if !context.state.nodes.contains_key(&node) {
        return Err(Rejection::new("not-found", format!("gateway {node} has never started in this group")));
    }
    match context.state.supported_semantics.insert(node, supported) {
        Some(before) if before == supported => Ok(Accepted::Duplicate),
        _ => Ok(Accepted::Applied),
    }
}

/// A gateway whose build does not support `version`, or that has joined the mesh and not yet reported what its build supports.
pub fn unsupported_by(state: &State, version: u32) -> Option<NodeId> {
    let supports = |node: &NodeId| state.supported_semantics.get(node).copied().unwrap_or(BASELINE) >= version;
    state.nodes.keys().chain(state.roster.members.keys()).find(|node| !supports(node)).copied()
}

/// Whether `version` is in force as soon as all gateways have started: none of them has reported an older build.
pub fn is_switching_on(state: &State, version: u32) -> bool {
    state.semantics < version && state.supported_semantics.values().all(|supported| *supported >= version)
}

/// Rejected with `unsupported` until `version` is in force.
pub fn require(state: &State, version: u32) -> Result<(), Rejection> {
    if state.semantics >= version {
        return Ok(());
    }
    let reason = match unsupported_by(state, version) {
        Some(node) if !state.nodes.contains_key(&node) => {
            format!("gateway {node} has never started; start it, or remove it with `spalla mesh remove {node}`")
        }
        Some(node) => format!("gateway {node} runs an older build; upgrade all gateways, then try again"),
        None if state.group.site().is_some() => "it is switched on when all gateways of the mesh have started with this build".into(),
        None => "it is being switched on; try again in a few seconds".into(),
    };
    Err(Rejection::new("unsupported", format!("this needs semantics version {version}, the mesh uses {}: {reason}", state.semantics)))
}

/// Puts `version` in force. Rejected with `conflict` until the build of every gateway supports it.
pub(crate) fn enable(context: &mut ApplyContext, version: u32) -> Reply {
    let state = &mut *context.state;
    if version <= state.semantics {
        return Ok(Accepted::Duplicate);
    }
    if state.nodes.is_empty() {
        return Err(Rejection::new("conflict", format!("no gateway has reported that it supports semantics version {version}")));
    }
    if let Some(node) = unsupported_by(state, version) {
        let message = format!("semantics version {version} needs a newer build on every gateway; gateway {node} does not support it yet");
        return Err(Rejection::new("conflict", message));
    }
    state.semantics = version;
    context.audit(Actor::system(), AuditAction::SemanticsEnabled, version.to_string(), Value::Null);
    Ok(Accepted::Applied)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::Node;
    use crate::state::roster::{Member, VotingPolicy};
    use crate::{Command, Entry, apply};
    use spalla_shared::envelope;
    use spalla_shared::id::GroupId;
    use spalla_shared::semantics::VERSION;
    use spalla_shared::time::Timestamp;

    fn mesh_of(nodes: &[u64]) -> State {
        let mut state = State::new(GroupId::mesh());
        for node in nodes {
            let known = Node { site: "hq".into(), boot: 1, version: "1".into(), api: None, up_at: Timestamp(0) };
            state.nodes.insert(NodeId(*node), known);
        }
        state
    }

    fn send(state: &mut State, command: Command) -> Result<Accepted, String> {
        let entry = Entry { index: state.applied + 1, at: Timestamp(0), command };
        apply(state, &entry).reply.map_err(|rejection| rejection.message.to_string())
    }

    #[test]
    fn a_new_meaning_waits_for_the_last_gateway_that_does_not_know_it() {
        let mut state = mesh_of(&[1, 2]);
        let enable = Command::EnableSemantics { version: 2 };
        let knows = |node, semantics| Command::ReportSemantics { node: NodeId(node), semantics };
        assert!(send(&mut state, enable.clone()).is_err());
        send(&mut state, knows(1, 2)).unwrap();
        assert!(send(&mut state, enable.clone()).unwrap_err().contains("gateway 2"));
        send(&mut state, knows(2, 1)).unwrap();
        assert!(send(&mut state, enable.clone()).unwrap_err().contains("gateway 2"));
        assert_eq!(state.semantics, BASELINE);
        send(&mut state, knows(2, 3)).unwrap();
        assert_eq!(send(&mut state, enable.clone()), Ok(Accepted::Applied));
        assert_eq!(send(&mut state, enable), Ok(Accepted::Duplicate));
        assert_eq!(state.semantics, 2);
    }

    #[test]
    fn a_gateway_that_joined_and_has_not_reported_yet_delays_new_semantics() {
        let mut state = mesh_of(&[1]);
        let joined = Member { site: "plant".into(), address: "h2:1".into(), voting: VotingPolicy::Auto, joined_at: Timestamp(0) };
        state.roster.members.insert(NodeId(2), joined);
        send(&mut state, Command::ReportSemantics { node: NodeId(1), semantics: 2 }).unwrap();
        assert!(send(&mut state, Command::EnableSemantics { version: 2 }).unwrap_err().contains("gateway 2"));
        assert!(require(&state, 2).unwrap_err().message.contains("`spalla mesh remove 2`"));
    }

    /// Replicas of different builds must agree on what came into force, also the one that has to stop for it.
    #[test]
    fn what_comes_into_force_does_not_depend_on_the_build_and_an_old_one_stops() {
        let mut state = mesh_of(&[1]);
        let later = VERSION + 1;
        send(&mut state, Command::ReportSemantics { node: NodeId(1), semantics: later }).unwrap();
        assert!(state.check_supported(spalla_shared::semantics::VERSION).is_ok());
        assert_eq!(send(&mut state, Command::EnableSemantics { version: later }), Ok(Accepted::Applied));
        assert_eq!(state.semantics, later);
        assert!(state.check_supported(spalla_shared::semantics::VERSION).unwrap_err().contains("install"));
        let mut restored: State = envelope::decode(&envelope::encode(&state)).unwrap();
        assert!(restored.rebuild_plans(spalla_shared::semantics::VERSION).is_err());
    }

    #[test]
    fn every_log_starts_with_the_first_meaning() {
        assert_eq!(State::new(GroupId::mesh()).semantics, 1, "a log is replayed from its start, by builds that are years apart");
    }
}
