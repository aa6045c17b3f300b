//! Visits leave the mesh state, and their stubs do what the visits did.

use super::*;
use crate::erasure::retention::is_sweep_due;
use crate::erasure::subject::{self, Groups};
use crate::state::journey::Step;
use crate::state::relay::RelayPayload;
use crate::visits::recognition::visits_for;
use spalla_shared::erasure::Erasure;

/// As the leader does. Returns the number of sweeps.
fn sweep(mesh: &mut Harness) -> usize {
    let mut count = 0;
    while is_sweep_due(&mesh.state, mesh.at) {
        mesh.apply(Command::Sweep).reply.unwrap();
        count += 1;
        assert!(count < 100, "sweeps do not end");
    }
    count
}

fn vera(groups: &GroupPair) -> Booking {
    let mut booking = Booking { reference: Some("meeting-7".into()), ..booking("Vera Lind", VisitKind::Invited, groups.mesh.at, HOUR) };
    booking.visitor.email = Some("vera@example.org".into());
    booking
}

/// Vera has come and gone as `v`. Returns that visit.
fn receive_vera(groups: &mut GroupPair) -> Visit {
    let invitation = VisitCommand::Invite { id: "v".into(), booking: vera(groups), repeats: Vec::new(), by: Actor::user("anna") };
    apply(&mut groups.mesh, invitation).unwrap();
    groups.relay();
    act(&mut groups.site, "v", CHECK_IN).unwrap();
    act(&mut groups.site, "v", CHECK_OUT).unwrap();
    groups.relay();
    visit(&groups.mesh, "v").0.clone()
}

fn after_eight_days() -> (GroupPair, Visit) {
    let mut groups = groups();
    let whole = receive_vera(&mut groups);
    groups.advance(8 * DAY + HOUR);
    sweep(&mut groups.mesh);
    assert_eq!((groups.mesh.state.visits.len(), groups.mesh.state.ended_visits.len()), (0, 1));
    (groups, whole)
}

fn batches(mesh: &Harness) -> Vec<&[String]> {
    mesh.records
        .iter()
        .filter_map(|record| if let RecordBody::VisitsEnded { lines, .. } = record { Some(&**lines) } else { None })
        .collect()
}

#[test]
fn a_record_has_the_whole_visit_and_the_stub_survives_a_snapshot() {
    let (groups, whole) = after_eight_days();
    assert_eq!(batches(&groups.mesh), [[whole.to_line(&"v".into())]]);
    let read: State = spalla_shared::envelope::decode(&groups.mesh.state.to_bytes()).unwrap();
    assert_eq!(read.ended_visits, groups.mesh.state.ended_visits);
    let stub = read.kept_visit_of_pass(&CredentialId::new(whole.credential.as_ref().unwrap())).unwrap();
    assert_eq!((&stub.visitor, stub.arrived_at, stub.state), (&whole.visitor, whole.arrived_at, VisitState::Gone));
    assert!(groups.mesh.state.timers.iter().all(|timer| !format!("{timer:?}").contains("Visit")));
}

#[test]
fn a_visit_stays_for_a_week_and_while_its_building_has_not_confirmed_its_end() {
    let mut groups = groups();
    receive_vera(&mut groups);
    invite(&mut groups.mesh, "unconfirmed", "Mia").unwrap();
    act(&mut groups.mesh, "unconfirmed", CANCEL).unwrap();
    for (days, left) in [(6, 0), (14, 1)] {
        groups.mesh.advance(days * DAY);
        sweep(&mut groups.mesh);
        assert_eq!((groups.mesh.state.visits.len(), groups.mesh.state.ended_visits.len()), (2 - left, left));
    }
}

#[test]
fn the_visits_of_an_earlier_version_leave_500_in_each_entry_and_expire_with_their_names() {
    let mut groups = groups();
    let other = Visit { state: VisitState::Gone, ..Visit::new(receive_vera(&mut groups).changed_at) };
    let mesh = &mut groups.mesh;
    (1..520).for_each(|number| mesh.state.visits.insert(InstanceId::new(number.to_string()), other.clone()));
    mesh.state.semantics = 3;
    mesh.state.rebuild_plans(3).unwrap();
    mesh.advance(30 * DAY);
    sweep(mesh);
    assert_eq!(mesh.state.visits.len(), 520);
    mesh.state.semantics = 4;
    assert_eq!(sweep(mesh), 1);
    mesh.advance(HOUR);
    sweep(mesh);
    assert_eq!(Vec::from_iter(batches(mesh).iter().map(|lines| lines.len())), [500, 20]);
    mesh.advance(60 * DAY - 2 * HOUR);
    sweep(mesh);
    assert_eq!((mesh.state.ended_visits.len(), mesh.state.retention.expiries.len()), (520, 0));
    mesh.advance(2 * HOUR);
    sweep(mesh);
    assert!(mesh.state.ended_visits.is_empty());
    let has_expired = |text: &str| mesh.state.retention.expiries.iter().any(|expiry| expiry.erasure.is_person(text));
    assert!(["Vera Lind", "vera@example.org", "visitor-v"].into_iter().all(has_expired));
}

#[test]
fn a_stub_recognises_its_visitor_its_booking_and_a_repeated_command() {
    let (mut groups, _) = after_eight_days();
    let booking = vera(&groups);
    assert_eq!(&*known_visitor(&groups.mesh.state, &booking.visitor, None).unwrap().id, "visitor-v");
    let (_, stubs) = visits_for(&groups.mesh.state, &booking);
    assert_eq!(Vec::from_iter(stubs.iter().map(|stub| (stub.id.as_str(), stub.is_replaceable))), [("v", false)]);
    invite(&mut groups.mesh, "v", "Vera Lind").unwrap();
    act(&mut groups.mesh, "v", CHECK_OUT).unwrap();
    for action in [CANCEL, VisitAction::Note { kind: StepKind::MessageSent, subject: None, text: None }] {
        assert_eq!(&*act(&mut groups.mesh, "v", action).unwrap_err().code, "conflict");
    }
    assert!(groups.mesh.state.visits.is_empty());
}

fn send_copy(groups: &mut GroupPair, visit: Visit) {
    let mut context = ApplyContext::new(&mut groups.site.state, 1_000, groups.site.at);
    crate::core::relay::enqueue(&mut context, &GroupId::mesh(), RelayPayload::VisitCopy { id: "v".into(), visit: Box::new(visit) });
    groups.relay();
}

#[test]
fn a_late_copy_of_the_building_takes_the_place_of_the_stub_unless_it_has_another_end() {
    let (mut groups, mut whole) = after_eight_days();
    let recorded = trail(&groups.mesh, "v").len();
    send_copy(&mut groups, Visit { state: VisitState::Missed, arrived_at: None, left_at: None, ..whole.clone() });
    assert_eq!(groups.mesh.state.kept_visit(&"v".into()).unwrap().state, VisitState::Gone);
    whole.journey.as_mut().unwrap().steps.push(Step::new(StepKind::Returned, whole.changed_at.plus(DAY), Actor::system()));
    send_copy(&mut groups, whole);
    assert!(groups.mesh.state.ended_visits.is_empty() && visit(&groups.mesh, "v").0.is_back());
    assert_eq!(trail(&groups.mesh, "v")[recorded..], ["returned"]);
}

#[test]
fn an_erasure_finds_the_visitor_and_the_host_of_a_stub() {
    let (mut groups, _) = after_eight_days();
    let mesh = &mut groups.mesh;
    let found = subject::find(Groups { mesh: &mesh.state, sites: &[] }, "vera@example.org").unwrap();
    assert_eq!((&*found.id, found.visits.len(), found.names.contains("Vera Lind")), ("visitor-v", 1, true));
    for (id, hosts) in [("anna", vec!["erased-anna"]), ("visitor-v", Vec::new())] {
        let mut erasure = Erasure::empty(format!("erased-{id}"), "salt", mesh.at);
        erasure.add_id(id);
        mesh.apply(Command::Erase { erasure, by: Actor::system() }).reply.unwrap();
        assert_eq!(Vec::from_iter(mesh.state.ended_visits.iter().map(|stub| stub.visit.host.unwrap().to_string())), hosts);
    }
}
