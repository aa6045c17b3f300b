//! Everything that has a validity, after a clock that was a day ahead has been accepted and corrected.

use super::*;
use crate::tests::harness::START;

const LEAD: u64 = 24 * HOUR;
/// From the start of the harness to midnight, when each validity ends.
const VALID: u64 = 15 * HOUR;
const ISSUING_FLOW: &str = "
document: { dsl: '1.0.3', namespace: test, name: issue, version: '1.0.0', metadata: { spalla/scope: site } }
do:
  - issue:
      call: credential.issue
      with: { holder: guest, kind: card, number: '3003', validUntil: '${ $task.startedAt.epoch.seconds + $workflow.input.card | todate }' }
  - grant:
      call: access.grant
      with:
        credential: '${ .credentialId }'
        doors: [ hq/door ]
        until: '${ $task.startedAt.epoch.seconds + $workflow.input.grant | todate }'
  - stay: { wait: P30D }
";

#[derive(Clone, Copy, Debug)]
enum Validity {
    Badge,
    LastDay,
    Visit,
    Credential,
    Grant,
}

const ALL_VALIDITIES: [Validity; 5] = [Validity::Badge, Validity::LastDay, Validity::Visit, Validity::Credential, Validity::Grant];
const LEAVER: &str = "{ kind: person, id: ben, cards: [ '2002' ], active: true, valid_until: '2026-11-23' }";

impl Building {
    fn give(&mut self, validity: Validity) {
        let seconds = VALID / SECOND;
        match validity {
            Validity::Badge => self.declare_card("{ kind: badge, holder: anna, card: '2002', valid_until: '2026-11-24T00:00:00Z' }"),
            Validity::LastDay => self.declare_card(LEAVER),
            Validity::Visit => self.receive_visitor_for(VALID),
            Validity::Credential => self.issue_card(ISSUING_FLOW, seconds, 10 * seconds),
            Validity::Grant => self.issue_card(ISSUING_FLOW, 10 * seconds, seconds),
        }
    }

    fn declare_card(&mut self, text: &str) {
        declare(&mut self.groups.mesh, resource::read(text).unwrap());
        self.mirror();
        self.medium = r#""card":"2002""#.into();
    }

    fn issue_card(&mut self, flow: &str, card_s: u64, grant_s: u64) {
        let site = &mut self.groups.site;
        declare(site, resource::read(flow).unwrap());
        site.start_named("issue", &format!(r#"{{"card":{card_s},"grant":{grant_s}}}"#));
        let id = site.state.credentials.values().next().expect("a credential").id.clone();
        site.answer_ok(site.effect(), &format!(r#"{{"credentialId":"{id}","token":"t"}}"#)).reply.unwrap();
        self.medium = r#""card":"3003""#.into();
    }

    fn mirror(&mut self) {
        let resources = missing_resources(&self.groups.mesh.state, &self.groups.site.state);
        let mirror =
            SiteCommand::Mirror { resources, semantics: VERSION, flows: None, upto: None, deleted: Vec::new(), erasures: Vec::new() };
        self.groups.site.apply(Command::Site(mirror)).reply.unwrap();
    }

    fn follow_wrong_clock(&mut self) {
        self.wait(LEAD);
        self.mirror();
        for group in [&mut self.groups.mesh, &mut self.groups.site] {
            let reported = group.apply(Command::ReportTimeOfDay { lead_ms: LEAD, is_in_doubt: false });
            assert!(reported.records.iter().all(|record| record.at == Timestamp(START)), "records have the time of day");
        }
    }

    /// A log that is ahead runs slower.
    fn wait_by_day(&mut self, millis: u64) {
        self.wait(millis / 10 * 9);
        self.mirror();
    }
}

#[test]
fn each_validity_ends_by_the_time_of_day_while_the_log_is_ahead() {
    for validity in ALL_VALIDITIES {
        let mut building = Building::new(Door::WithoutContact, Contact::Clean, VERSION);
        building.follow_wrong_clock();
        building.give(validity);
        assert_eq!(building.try_entry(), "granted", "{validity:?}");
        building.wait_by_day(VALID - 10 * SECOND);
        assert_eq!(building.try_entry(), "granted", "{validity:?}");
        building.wait_by_day(20 * SECOND);
        assert_ne!(building.try_entry(), "granted", "{validity:?}");
    }
}

#[test]
fn what_has_ended_stays_ended_when_the_time_of_day_goes_back() {
    for validity in ALL_VALIDITIES {
        let mut building = Building::new(Door::WithoutContact, Contact::Clean, VERSION);
        building.give(validity);
        assert_eq!(building.try_entry(), "granted", "{validity:?}");
        building.follow_wrong_clock();
        assert_ne!(building.try_entry(), "granted", "{validity:?}, by the building alone");
        if matches!(validity, Validity::LastDay) {
            building.declare_card(LEAVER);
        }
        building.wait_by_day(HOUR);
        assert_ne!(building.try_entry(), "granted", "{validity:?}");
    }
}

#[test]
fn a_pass_begins_by_the_time_of_day() {
    let mut building = Building::new(Door::WithoutContact, Contact::Clean, VERSION);
    building.follow_wrong_clock();
    let flow = ISSUING_FLOW.replace("doors: [", "from: '2026-11-23T10:00:00Z'\n        doors: [");
    building.issue_card(&flow, 86_400, 86_400);
    assert_eq!(building.try_entry(), "outside-grant-time");
    building.wait_by_day(HOUR + SECOND);
    assert_eq!(building.try_entry(), "granted");
}

#[test]
fn a_visitor_who_moved_by_a_wrong_clock_is_followed_after_its_correction() {
    let mut building = Building::new(Door::WithoutContact, Contact::Clean, VERSION);
    building.receive_visitor_for(VALID);
    building.wait(8 * HOUR);
    building.walk("in");
    building.walk("out");
    for group in [&mut building.groups.mesh, &mut building.groups.site] {
        group.apply(Command::ReportTimeOfDay { lead_ms: 8 * HOUR, is_in_doubt: false }).reply.unwrap();
    }
    building.wait(SECOND);
    building.walk("in");
    assert_eq!(building.position(), Position::Inside);
    building.walk("out");
    assert_eq!(building.position(), Position::Outside);
}
