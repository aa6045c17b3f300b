//! A check-in that was a mistake.

use super::*;

const UNDO: VisitAction = VisitAction::UndoCheckIn;

fn count_valid_passes(site: &Harness) -> usize {
    site.state.credentials.values().filter(|pass| pass.revoked_at.is_none()).count()
}

#[test]
fn after_an_undone_check_in_nothing_opens_and_the_visitor_can_still_come() {
    let mut groups = groups();
    invite(&mut groups.mesh, "v", "Vera").unwrap();
    groups.relay();
    act(&mut groups.site, "v", VisitAction::CheckIn { proof: Proof::Staff, is_id_checked: true }).unwrap();
    groups.relay();
    assert_eq!(count_valid_passes(&groups.site), 1);
    assert_eq!(&*act(&mut groups.mesh, "v", UNDO).unwrap_err().code, "conflict", "only the building knows whether a door has opened");
    for _ in 0..2 {
        groups.advance(1_000);
        act(&mut groups.site, "v", UNDO).unwrap();
    }
    groups.relay();
    for group in [&groups.site, &groups.mesh] {
        let (visit, journey) = visit(group, "v");
        assert_eq!((visit.state, visit.arrived_at, &visit.credential), (VisitState::Expected, None, &None));
        assert!(!journey.is_admitted && journey.id_check.is_none());
    }
    assert_eq!((count_valid_passes(&groups.site), groups.site.state.instances.len()), (0, 1));

    groups.advance(1_000);
    act(&mut groups.site, "v", CHECK_IN).unwrap();
    groups.relay();
    assert_eq!((visit(&groups.mesh, "v").0.state, count_valid_passes(&groups.site)), (VisitState::Inside, 1));
    let expected = ["invited", "arrived", "id-checked", "admitted", "pass-issued", "check-in-undone", "arrived", "admitted", "pass-issued"];
    assert_eq!(trail(&groups.mesh, "v"), expected);
}

#[test]
fn a_check_in_stays_if_somebody_has_come_or_something_was_found() {
    let note = |kind: StepKind| VisitAction::Note { kind, subject: None, text: None };
    let cases = [
        vec![note(StepKind::DoorGranted)],
        vec![note(StepKind::Stopped)],
        vec![note(StepKind::PassRevoked)],
        vec![VisitAction::CheckId { is_valid: false }],
        vec![VisitAction::CheckOut { returns: true }],
        vec![VisitAction::CheckOut { returns: true }, CHECK_IN],
        vec![CHECK_OUT],
    ];
    for actions in cases {
        let mut groups = groups();
        invite(&mut groups.site, "v", "Vera").unwrap();
        for action in [CHECK_IN].iter().chain(&actions) {
            act(&mut groups.site, "v", action.clone()).unwrap();
        }
        assert_eq!(&*act(&mut groups.site, "v", UNDO).unwrap_err().code, "conflict", "{actions:?}");
    }
    let mut groups = groups();
    walk_in(&mut groups.site, "v", "Vera").unwrap();
    assert_eq!(&*act(&mut groups.site, "v", UNDO).unwrap_err().code, "conflict", "no one expects a walk-in");
}
