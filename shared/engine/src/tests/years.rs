//! What only a mesh of some years meets.

use super::harness::Harness;
use crate::command::{BlockCommand, Command};
use crate::core::context::ApplyContext;
use crate::doors::blocks;
use crate::erasure::{self, ERASURES_MAX};
use crate::state::State;
use crate::state::block::{Block, BlockTarget};
use crate::state::presence::LastSeen;
use spalla_shared::erasure::Erasure;
use spalla_shared::id::{Actor, GroupId};
use spalla_shared::resource::Person;
use spalla_shared::semantics::GOVERNANCE;
use spalla_shared::time::{DAY_MS, Timestamp};

fn group(id: &str) -> State {
    let mut state = State::new(GroupId::new(id));
    state.semantics = GOVERNANCE;
    state
}

/// `decided`: when the mesh group has erased the person; `now`: when this group does.
fn erase(state: &mut State, person: &str, decided: i64, now: i64) {
    let mut erased = Erasure::empty(format!("erased-{decided}"), "salt", Timestamp(decided));
    erased.add_id(person);
    erasure::erase(&mut ApplyContext::new(state, 1, Timestamp(now)), &erased, &Actor::system());
}

#[test]
fn a_site_forgets_the_same_erasure_as_the_mesh_in_whatever_order_they_have_arrived() {
    for (id, arrivals) in [("mesh", [(1, 1), (2, 2)]), ("site:hq", [(2, 10), (1, 11)])] {
        let mut state = group(id);
        for (decided, now) in arrivals {
            erase(&mut state, "otto", decided, now);
        }
        let later = (2..ERASURES_MAX).map(|number| Erasure::empty(format!("later-{number}"), "salt", Timestamp(20)));
        state.erasures.extend(later.map(|erasure| (erasure.pseudonym.clone(), erasure)));
        erase(&mut state, "otto", 30, 30);
        assert!(!state.erasures.contains_key("erased-1") && state.erasures.contains_key("erased-2"), "{id}");
    }
}

#[test]
fn a_new_building_blocks_somebody_who_was_erased_and_has_returned() {
    for (blocked_at, is_blocked) in [(5, false), (20, true)] {
        let mut site = group("site:annex");
        erase(&mut site, "otto", 10, 30);
        let (target, at) = (BlockTarget::person("otto"), Timestamp(blocked_at));
        let block = Block { id: "b".into(), target, reason: "theft".into(), by: Actor::system(), at, site: "hq".into() };
        let merge = BlockCommand::Merge { blocks: vec![block], lifts: Vec::new() };
        blocks::handle(&mut ApplyContext::new(&mut site, 2, Timestamp(31)), &merge).unwrap();
        assert_eq!(blocks::find(&site, Some("otto"), None).is_some(), is_blocked);
    }
}

#[test]
fn a_leaver_counts_as_inside_for_a_week_after_the_last_passage() {
    let mut harness = Harness::new(&[]);
    let at = harness.at;
    for (id, active) in [("anna", true), ("otto", false)] {
        harness.state.people.insert(id.into(), Person { id: id.into(), active: Some(active), ..Person::default() });
        harness
            .state
            .presence
            .insert(id.into(), LastSeen { inside: true, site: "hq".into(), zone: None, device: "hq/door-1".into(), at, offset_ms: 0 });
    }
    for (days, inside) in [(6, &["anna", "otto"][..]), (8, &["anna"]), (400, &["anna"])] {
        harness.at = at.plus(days * DAY_MS);
        harness.apply(Command::Sweep).reply.unwrap();
        assert_eq!(harness.state.presence.keys().map(|id| &**id).collect::<Vec<_>>(), inside, "after {days} days");
    }
}
