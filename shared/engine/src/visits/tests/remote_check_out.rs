//! A check-out in the mesh group must not take somebody off the roll call who comes in afterwards.

use super::*;

fn pass(groups: &mut GroupPair, enters: bool) {
    groups.advance(60_000);
    let (now, state, door) = (groups.site.at, &mut groups.site.state, DeviceId::new("hq/lobby"));
    let vera = state.visits.get_mut(&InstanceId::new("v")).unwrap();
    let pass = CredentialId::new(vera.credential.as_ref().unwrap());
    vera.journey.as_deref_mut().unwrap().pass.as_mut().unwrap().entrances = vec![door.clone()];
    let index = state.applied + 1;
    crate::visits::doors::record_passage(&mut ApplyContext::new(state, index, now), &pass, &door, enters, now);
}

/// With logs that agree, and with either one ahead.
fn with_visitor_inside() -> [GroupPair; 3] {
    [(0, 0), (HOUR, 0), (0, HOUR)].map(|(mesh_ahead, site_ahead)| {
        let mut groups = groups();
        groups.mesh.advance(mesh_ahead);
        groups.site.advance(site_ahead);
        walk_in(&mut groups.site, "v", "Vera").unwrap();
        groups.relay();
        groups
    })
}

fn relayed_states(groups: &mut GroupPair) -> [VisitState; 2] {
    groups.relay();
    [&groups.mesh, &groups.site].map(|group| visit(group, "v").0.state)
}

#[test]
fn an_entry_after_its_delivery_counts() {
    for mut groups in with_visitor_inside() {
        act(&mut groups.mesh, "v", VisitAction::CheckOut { returns: true }).unwrap();
        assert_eq!(relayed_states(&mut groups), [VisitState::Away; 2]);
        pass(&mut groups, true);
        assert_eq!(relayed_states(&mut groups), [VisitState::Inside; 2]);
    }
}

#[test]
fn it_is_refused_after_an_entry_that_its_author_could_not_see() {
    for (returns, is_at_desk) in [(false, false), (false, true), (true, false), (true, true)] {
        for mut groups in with_visitor_inside() {
            act(&mut groups.mesh, "v", VisitAction::CheckOut { returns }).unwrap();
            pass(&mut groups, false);
            if is_at_desk {
                act(&mut groups.site, "v", CHECK_IN).unwrap();
            } else {
                pass(&mut groups, true);
            }
            assert_eq!(relayed_states(&mut groups), [VisitState::Inside; 2]);
            assert!(visit(&groups.mesh, "v").1.has_step(StepKind::RequestRefused));

            act(&mut groups.mesh, "v", CHECK_OUT).unwrap();
            assert!(!relayed_states(&mut groups).iter().any(|state| state.is_present()));
        }
    }
}

#[test]
fn it_ends_the_visit_of_somebody_who_has_left_again() {
    for mut groups in with_visitor_inside() {
        act(&mut groups.mesh, "v", CHECK_OUT).unwrap();
        for enters in [false, true, false] {
            pass(&mut groups, enters);
        }
        assert_eq!(relayed_states(&mut groups), [VisitState::Gone; 2]);
    }
}

#[test]
fn it_is_refused_after_another_system_has_let_the_visitor_in_again() {
    for mut groups in with_visitor_inside() {
        let device = spalla_shared::resource::Device::new(DeviceId::new("hq/lobby"));
        let mut door = crate::state::DeviceState { device, attached: None, changed_at: groups.site.at, outage: None };
        door.device.connection = Some("other".into());
        groups.site.state.devices.insert(door.device.id.clone(), door);
        act(&mut groups.mesh, "v", CHECK_OUT).unwrap();
        act(&mut groups.site, "v", CHECK_OUT).unwrap();
        pass(&mut groups, true);
        groups.relay();
        assert!(visit(&groups.site, "v").0.is_back());
        assert!(visit(&groups.mesh, "v").1.has_step(StepKind::RequestRefused));
    }
}
