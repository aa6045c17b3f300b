//! Nobody is kept in, the record says what was presented, and the roll call lists rather one too many.

use super::*;
use crate::doors::identification::FAILURES_MAX;
use crate::state::credential::Credential;
use spalla_shared::id::GrantId;

const NOT_AN_ESCAPE_ROUTE: &str = "---\n{ kind: device, id: hq/door-1, profile: door, egress: none }";

fn leaving(data: &str) -> String {
    data.replacen('{', r#"{"direction":"out","#, 1)
}

fn pass(mesh: &mut State) -> &mut Credential {
    mesh.credentials.get_mut(&CredentialId::new("visitor")).unwrap()
}

#[test]
fn a_genuine_pass_that_has_ended_opens_every_exit_that_may_be_an_escape_route() {
    type Ending = fn(&mut State);
    let endings: [(&str, Ending, bool); 5] = [
        ("expired", |mesh| pass(mesh).valid_until = Timestamp(START), false),
        ("not-yet-valid", |mesh| pass(mesh).valid_from = Timestamp::MAX, false),
        ("outside-grant-time", |mesh| mesh.grants.get_mut(&GrantId::new("visitor")).unwrap().until = Timestamp(START), false),
        ("revoked", |mesh| pass(mesh).revoked_at = Some(Timestamp(START)), true),
        ("unknown-credential", |mesh| _ = mesh.credentials.remove(&CredentialId::new("visitor")), true),
    ];
    for (reason, end, stays_listed) in endings {
        for (door, expected) in [("", format!("granted, {reason}")), (NOT_AN_ESCAPE_ROUTE, reason.to_owned())] {
            let mut campus = Campus::new(door);
            assert_eq!(campus.present(HQ, VISITOR_PASS), "granted");
            end(&mut campus.mesh.state);
            assert_eq!([VISITOR_PASS, &*leaving(VISITOR_PASS)].map(|data| campus.present(HQ, data)), [reason, &*expected]);
            assert_eq!(is_inside(&campus.sites[HQ], "visitor"), stays_listed || !door.is_empty(), "{expected}");
        }
    }
    let mut campus = Campus::new("");
    pass(&mut campus.mesh.state).valid_until = Timestamp(START);
    let (out_of_time, forged) = (r#"{"credentialId":"visitor","verified":false}"#, r#"{"verified":false}"#);
    assert_eq!([out_of_time, forged].map(|data| campus.present(HQ, &leaving(data))), ["granted, expired", "unverified"]);
}

#[test]
fn a_known_card_opens_an_exit_also_if_its_holder_is_not_known() {
    let mut campus = Campus::new("");
    campus.declare("{ kind: person, id: ben, cards: [ '1001' ] }");
    assert_eq!([ANNA, ANNA_LEAVES].map(|data| campus.present(HQ, data)), ["badge-conflict", "granted, badge-conflict"]);
    assert_eq!(campus.present(HQ, &leaving(r#"{"card":"9"}"#)), "unknown-badge");
}

#[test]
fn a_keypad_that_checks_no_pin_lets_everybody_out_and_reveals_no_pin() {
    let right = "a".repeat(64);
    let pin = |hash: &str| format!(r#"{{"pinHash":"{hash}"}}"#);
    for (door, granted) in [("", "granted, "), (NOT_AN_ESCAPE_ROUTE, "")] {
        let mut campus = Campus::new(door);
        campus.declare(&format!("{{ kind: badge, holder: anna@example.com, pin_hash: '{right}', alone: true }}"));
        assert_eq!(campus.present(HQ, &pin(&right)), "granted");
        for unreadable in [r#"{"pinHash":null}"#, r#"{"codeHash":null}"#] {
            assert_eq!(campus.present(HQ, unreadable), "pin-unavailable");
            assert_eq!(campus.present(HQ, &leaving(unreadable)), format!("{granted}pin-unavailable"));
        }
        for _ in 0..FAILURES_MAX {
            assert_eq!(campus.present(HQ, &leaving(&pin("b"))), "wrong-pin");
        }
        for hash in [&*right, "b"] {
            assert_eq!(campus.present(HQ, &pin(hash)), "keypad-paused");
            assert_eq!(campus.present(HQ, &leaving(&pin(hash))), format!("{granted}keypad-paused"));
        }
        assert!(is_inside(&campus.sites[HQ], "anna@example.com"), "it is unknown who has left");
    }
}

#[test]
fn whoever_leaves_through_an_inner_door_stays_on_the_roll_call_and_leaves_its_area() {
    let mut campus = Campus::new(
        "---\n{ kind: device, id: hq/door-1, profile: door, inner: true }\n---\n\
         { kind: area, name: lab, doors: [ hq/door-1 ], anti_passback: { rule: hard } }",
    );
    for _ in 0..2 {
        for data in [ANNA, ANNA_LEAVES] {
            campus.advance(1_000);
            assert_eq!(campus.present(HQ, data), "granted");
            assert!(is_inside(&campus.sites[HQ], "anna@example.com"));
            campus.send(HQ, "door-1", PASSED_EVENT, "{}");
            campus.relay();
            assert!(is_inside(&campus.sites[HQ], "anna@example.com") && is_inside(&campus.mesh, "anna@example.com"));
        }
    }
    campus.send(HQ, "door-2", PASSED_EVENT, r#"{"holder":"anna@example.com","direction":"out"}"#);
    assert!(!is_inside(&campus.sites[HQ], "anna@example.com"));
}
