//! What keeps a visitor out holds on every way in: for an invitation, a walk-in, a return and a change, at the desk and at the door.

use super::*;
use crate::command::BlockCommand;
use crate::state::block::{Block, BlockTarget};
use crate::state::credential::PassRule;
use crate::tests::harness::json;
use crate::visits::conditions::{self, Obstacle};

const HOSPITAL: &str = concat!(
    include_str!("../../../../../config/profiles/turnstile.yaml"),
    "
---
{ kind: device, id: hq/door, profile: turnstile }
---
{ kind: person, id: 4711-sam, name: Sam Seller, contact: { email: sam@supplier.example } }
---
{ kind: schedule, name: afternoon, hours: [ { days: [ mon, tue, wed, thu, fri, sat, sun ], from: '14:00', until: '16:00' } ] }
---
{ kind: register, name: reps, key: email, fields: [ { name: email, type: email }, { name: shot, type: day } ] }
---
{ kind: visit-kind, name: ward, schedule: afternoon, heads: 2, heads_per: bed, fields: [ { name: bed, required: true } ] }
---
{ kind: visit-kind, name: sales, papers: [ reps/shot ] }
"
);

/// At 13:00 UTC.
fn hospital() -> Harness {
    let flow = FLOW.replace("call: visit.pass", "call: visit.pass, with: { entrance: [ hq/door ] }");
    let mut site = GroupPair::new(&[flow]).site;
    site.advance((DAY + 13 * HOUR - site.at.millis().unsigned_abs() % DAY) % DAY);
    declare(&mut site, HOSPITAL);
    site
}

fn declare(site: &mut Harness, text: &str) {
    site.apply(crate::declare::validation::deploy(&site.state, read(text).unwrap(), Actor::system()).unwrap()).reply.unwrap();
}

/// A visit of `id` for two days, with an invitation or without.
fn arrive(site: &mut Harness, way: VisitKind, id: &str, kind: &str, bed: &str) -> Result<(), Option<Obstacle>> {
    let mut booking = Booking { visit_kind: (!kind.is_empty()).then(|| kind.into()), ..booking(id, way, site.at, 2 * DAY) };
    booking.visitor.email = Some(format!("{id}@SUPPLIER.example").into());
    booking.terms.values = json(&format!(r#"{{"bed": "{bed}"}}"#));
    let by = Actor::user("rita");
    obstacle(match way {
        VisitKind::Invited => {
            apply(site, VisitCommand::Invite { id: id.into(), booking, repeats: Vec::new(), by }).and_then(|_| act(site, id, CHECK_IN))
        }
        _ => apply(site, VisitCommand::WalkIn { id: id.into(), booking, proof: Proof::Staff, is_id_checked: false, by }),
    })
}

fn obstacle(reply: Reply) -> Result<(), Option<Obstacle>> {
    reply.map(drop).map_err(|rejection| Obstacle::of_message(&rejection.message))
}

fn at_door(site: &Harness, id: &str, leaves: bool) -> PassRule {
    let pass = CredentialId::new(visit(site, id).0.credential.as_ref().unwrap());
    crate::visits::doors::pass_rule(&site.state, site.at, &pass, &DeviceId::new("hq/door"), leaves).unwrap()
}

#[test]
fn visiting_hours_hold_at_the_door_and_never_keep_anybody_in() {
    let mut site = hospital();
    arrive(&mut site, VisitKind::WalkIn, "ann", "ward", "1").unwrap();
    assert_eq!(conditions::next_opening(&site.state, visit(&site, "ann").0, site.at), Some(site.at.plus(HOUR)));
    let shown = conditions::within_visiting_hours(&site.state, visit(&site, "ann").0);
    assert_eq!(shown, Some((site.at.plus(HOUR), site.at.plus(DAY + 3 * HOUR))), "from the first afternoon to the end of the second");
    let closed = PassRule::Refused(Obstacle::Closed.code());
    for (hours, expected) in [(0, closed), (1, PassRule::InHours), (2, closed), (22, PassRule::InHours)] {
        site.advance(hours * HOUR);
        assert_eq!((at_door(&site, "ann", false), at_door(&site, "ann", true)), (expected, PassRule::LetOut), "{}", site.at);
    }

    site.advance(3 * HOUR);
    let booking = Booking { visit_kind: Some("ward".into()), ..booking("Nick Night", VisitKind::WalkIn, site.at, HOUR) };
    let (by, proof) = (Actor::user("rita"), Proof::Staff);
    let invite = VisitCommand::Invite { id: "late".into(), booking: booking.clone(), repeats: Vec::new(), by: by.clone() };
    for command in [invite, VisitCommand::WalkIn { id: "late".into(), booking, proof, is_id_checked: false, by }] {
        assert_eq!(obstacle(apply(&mut site, command)), Err(Some(Obstacle::Closed)));
        assert!(!site.state.has_visit(&"late".into()));
    }
}

#[test]
fn a_third_visitor_reaches_the_bed_in_no_way() {
    let full = Err(Some(Obstacle::Full));
    for way in [VisitKind::Invited, VisitKind::WalkIn] {
        let mut site = hospital();
        site.advance(HOUR);
        for (id, bed) in [("ann", "A 1"), ("ben", "a 1"), ("eve", "A 2")] {
            arrive(&mut site, way, id, "ward", bed).unwrap();
        }
        assert_eq!(arrive(&mut site, way, "cem", "ward", "A 1"), full);
        let (eve, journey) = visit(&site, "eve");
        let moved = Terms { values: json(r#"{"bed": "A 1"}"#), ..eve.terms_with(journey) };
        assert_eq!(obstacle(act(&mut site, "eve", VisitAction::Change(moved.clone()))), full);

        act(&mut site, "ann", VisitAction::CheckOut { returns: true }).unwrap();
        assert_eq!(at_door(&site, "ann", false), PassRule::InHours);
        act(&mut site, "eve", VisitAction::Change(moved)).unwrap();
        assert_eq!(at_door(&site, "ann", false), PassRule::Refused(Obstacle::Full.code()));
        assert_eq!(obstacle(act(&mut site, "ann", CHECK_IN)), full);
        assert_eq!(at_door(&site, "ben", false), PassRule::InHours);
    }
}

#[test]
fn papers_count_until_the_end_of_their_last_day() {
    for way in [VisitKind::Invited, VisitKind::WalkIn] {
        let mut site = hospital();
        let day = |ago: u64| Timestamp(site.at.millis() - (ago * DAY) as i64).to_rfc3339()[..10].to_owned();
        let row = |(id, shot): (&str, String)| json(&format!(r#"{{"email": "{id}@supplier.example", "shot": "{shot}"}}"#));
        let rows = [("ann", day(0)), ("ben", day(1)), ("cem", String::new())].map(row).into();
        let by = Actor::user("rita");
        let add = crate::command::RegisterCommand::Add {
            register: "reps".into(),
            site: "hq".into(),
            rows,
            may_change: false,
            key: "1".into(),
            by,
        };
        site.apply(Command::Register(Box::new(add))).reply.unwrap();
        for id in ["ben", "cem", "joann"] {
            assert_eq!(arrive(&mut site, way, id, "sales", ""), Err(Some(Obstacle::Papers)), "{id}");
        }
        arrive(&mut site, way, "ann", "sales", "").unwrap();
        assert_eq!(at_door(&site, "ann", false), PassRule::InHours);
        site.advance(11 * HOUR);
        assert_eq!(at_door(&site, "ann", false), PassRule::Refused(Obstacle::Papers.code()));
    }
}

#[test]
fn the_restrictions_of_a_declared_person_bind_a_visitor_with_their_address() {
    for reason in ["blocked", "denied-by-rule"] {
        let mut site = hospital();
        for id in ["sam", "ann"] {
            arrive(&mut site, VisitKind::WalkIn, id, "", "").unwrap();
        }
        if reason == "blocked" {
            let target = BlockTarget::person("4711-sam");
            let block = Block { id: "b".into(), target, reason: "theft".into(), by: Actor::user("gus"), at: site.at, site: "hq".into() };
            site.apply(Command::Block(BlockCommand::Add { block })).reply.unwrap();
            assert!(conditions::block(&site.state, visit(&site, "sam").0).is_some());
        } else {
            declare(&mut site, "{ kind: access-rule, name: not-sam, deny: true, people: [ 4711-sam ], doors: [ hq/door ] }");
        }
        let rules = [("sam", false), ("sam", true), ("ann", false)].map(|(id, leaves)| at_door(&site, id, leaves));
        assert_eq!(rules, [PassRule::Refused(reason), PassRule::LetOut, PassRule::InHours]);
    }
}
