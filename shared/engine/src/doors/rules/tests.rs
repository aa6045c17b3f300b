use super::{Decision, decide, ended, is_member, policies};
use crate::command::{ChangeCommand, Checked, WorkItemAction};
use crate::core::schedules::{is_on, next_change};
use crate::declare::change_control::required_approvals;
use crate::declare::{gains, placement, references, validation};
use crate::record::RecordBody;
use crate::state::access_rules::MembersChange;
use crate::state::pending_change::Change;
use crate::tests::harness::{Harness, json, named};
use crate::{Accepted, ApplyContext, Command, FeedChange, FeedCommand, Reply, SiteCommand, State};
use spalla_shared::erasure::Erasure;
use spalla_shared::id::{Actor, GroupId};
use spalla_shared::resource::policy::PolicyMode;
use spalla_shared::resource::{self, Resource, ResourceKey, ResourceKind};
use spalla_shared::semantics::DOORS;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;

/// One resource in each line.
pub(super) const PROFILES: &str = "
{ kind: profile, name: door, version: 1, capabilities: [ { id: lock, type: lock, fail_mode: secure, commands: { unlock: { class: opening, ack: done, bound: { device: { pulse_ms: 3000 } } } } } ] }
{ kind: profile, name: reader, version: 1, capabilities: [ { id: reader, type: reader, events: { presented: { title: Presented } } } ] }
";
/// London has UTC until 28 March 2027. 25 December 2026 is a Friday.
const BUILDING: &str = "
{ kind: holiday-calendar, name: england, holidays: [ { date: '12-25' }, { date: '2027-03-26', until: '2027-03-26' } ] }
{ kind: site, name: leeds, time_zone: Europe/London, holiday_calendar: england }
{ kind: device, id: leeds/front, profile: door }
{ kind: device, id: leeds/server, profile: door }
{ kind: device, id: leeds/reader, profile: reader, opens: leeds/front }
{ kind: area, name: entrance, doors: [ leeds/front ] }
{ kind: area, name: server-room, doors: [ leeds/server ] }
{ kind: schedule, name: office, hours: [ { days: [ mon, tue, wed, thu, fri ], from: '07:00', until: '20:00' } ] }
{ kind: schedule, name: nights, hours: [ { days: [ thu, fri, sat ], from: '22:00', until: '06:00' } ] }
{ kind: access-group, name: admins }
{ kind: access-group, name: banned }
{ kind: person, id: anna, department: IT, access_groups: [ admins ], certificates: { briefing: '2026-12-01' } }
{ kind: person, id: ben, department: Sales }
{ kind: person, id: selma, roles: [ security ] }
{ kind: access-rule, name: staff, everybody: true, areas: [ entrance ], schedule: office }
{ kind: access-rule, name: servers, groups: [ admins ], areas: [ server-room ], schedule: office }
{ kind: access-rule, name: ban, deny: true, groups: [ banned ], areas: [ entrance, server-room ] }
";
pub(super) const APPROVAL: &str = "{ kind: policy, name: server-room, mode: enforce, applies_to: { actions: [ grant ], areas: [ server-room ] }, \
                        require: { approval: { by: [ 'role:security' ] } } }";
const MONDAY: &str = "2026-11-23T09:00:00Z";

pub(super) fn read(lines: &str) -> Vec<Resource> {
    let documents: Vec<&str> = lines.trim().lines().map(str::trim).collect();
    resource::read(&documents.join("\n---\n")).unwrap_or_else(|errors| panic!("{errors:?}\n{lines}"))
}

pub(super) fn deploy(mesh: &mut Harness, lines: &str) {
    let command = validation::deploy(&mesh.state, read(lines), Actor::system()).unwrap_or_else(|error| panic!("{error}\n{lines}"));
    mesh.apply(command).reply.unwrap();
}

pub(super) fn delete(mesh: &mut Harness, kind: ResourceKind, name: &str) -> Reply {
    mesh.apply(references::deletion(&mesh.state, &ResourceKey::new(kind, name), Actor::system())?).reply
}

pub(super) fn site_group(name: &str) -> Harness {
    Harness::of(State::new(GroupId::of_site(&name.into())), &[])
}

pub(super) fn mirror(mesh: &State, site: &mut Harness) {
    let (resources, deleted) = (placement::missing_resources(mesh, &site.state), placement::deleted_resources(mesh, &site.state));
    let command = SiteCommand::Mirror { resources, semantics: mesh.semantics, flows: None, upto: None, deleted, erasures: Vec::new() };
    site.apply(Command::Site(command)).reply.unwrap();
    assert_eq!(placement::missing_resources(mesh, &site.state), []);
}

pub(super) fn members(group: &str, add: &[&str], remove: &[&str]) -> MembersChange {
    let [add, remove] = [add, remove].map(|ids| ids.iter().map(|id| (*id).into()).collect());
    MembersChange { group: group.into(), add, remove }
}

pub(super) fn change_members(mesh: &mut Harness, change: MembersChange) -> Reply {
    mesh.apply(Command::GroupMembers { change, checked: checked(mesh), by: Actor::system() }).reply
}

pub(super) fn time(text: &str) -> Timestamp {
    Timestamp::parse_rfc3339(text).unwrap()
}

pub(super) fn checked(mesh: &Harness) -> Checked {
    Checked { semantics: DOORS, declared_index: mesh.state.declared_index }
}

pub(super) fn building(flows: &[&str]) -> Harness {
    let mut mesh = Harness::new(flows);
    deploy(&mut mesh, PROFILES);
    deploy(&mut mesh, BUILDING);
    mesh
}

fn opens(group: &Harness, person: &str, door: &str, at: &str) -> bool {
    matches!(decide(&group.state, person, &door.into(), time(at)), Decision::Allowed { .. })
}

pub(super) fn declaring(lines: &str) -> Change {
    Change::Resources(read(lines))
}

#[test]
fn a_night_shift_belongs_to_its_first_day() {
    let mesh = building(&[]);
    for (at, expected) in [
        ("2026-11-26T21:59:59Z", false),
        ("2026-11-26T22:00:00Z", true),
        ("2026-11-26T03:00:00Z", false),
        ("2026-11-29T05:59:59Z", true),
        ("2026-11-29T06:00:00Z", false),
        // The shift of Thursday runs into the holiday, and that of the holiday does not begin.
        ("2026-12-25T03:00:00Z", true),
        ("2026-12-25T23:00:00Z", false),
        ("2026-12-26T03:00:00Z", false),
        // Clocks go forward in this night, so it ends at 05:00 UTC.
        ("2027-03-28T04:59:00Z", true),
        ("2027-03-28T05:00:00Z", false),
    ] {
        assert_eq!(is_on(&mesh.state, "nights", &"leeds".into(), time(at)), expected, "{at}");
    }
    assert!(!is_on(&mesh.state, "unknown", &"leeds".into(), time(MONDAY)));
}

#[test]
fn the_next_change_is_the_first_minute_that_differs() {
    let mut mesh = building(&[]);
    deploy(
        &mut mesh,
        "{ kind: schedule, name: gap, hours: [ { days: [ sun ], from: '01:15', until: '01:45' }, { days: [ holiday ], from: '00:00', until: '24:00' } ] }",
    );
    let site = "leeds".into();
    for (schedule, start) in
        ["nights", "gap"].into_iter().flat_map(|name| ["2027-03-25T00:00:00Z", "2027-10-28T00:00:00Z"].map(|at| (name, time(at))))
    {
        let minutes: Vec<Timestamp> = (0..11 * 24 * 12).map(|step| start.plus(step * 300_000)).collect();
        let on = |at: Timestamp| is_on(&mesh.state, schedule, &site, at);
        let expected: Vec<Timestamp> = minutes.windows(2).filter(|pair| on(pair[0]) != on(pair[1])).map(|pair| pair[1]).collect();
        let found = std::iter::successors(Some(start), |at| next_change(&mesh.state, schedule, &site, *at));
        assert!(expected.len() >= 4);
        assert_eq!(found.skip(1).take(expected.len()).collect::<Vec<_>>(), expected, "{schedule}");
    }
    deploy(
        &mut mesh,
        "{ kind: schedule, name: always, hours: [ { days: [ mon, tue, wed, thu, fri, sat, sun ], from: '00:00', until: '24:00' } ] }",
    );
    assert_eq!(next_change(&mesh.state, "always", &site, time("2027-04-01T00:00:00Z")), Some(time("2027-12-25T00:00:00Z")));
    deploy(&mut mesh, "{ kind: site, name: leeds, time_zone: Europe/London, holiday_calendar: '' }");
    assert_eq!(next_change(&mesh.state, "always", &site, time(MONDAY)), None);
}

#[test]
fn shifts_around_a_holiday_and_a_half_day() {
    let mut mesh = building(&[]);
    deploy(
        &mut mesh,
        "{ kind: holiday-calendar, name: us, holidays: [ { rule: third monday of january }, { date: '01-20', from: '12:00' } ] }
         { kind: site, name: leeds, time_zone: Europe/London, holiday_calendar: us }
         { kind: schedule, name: ward, ignores_holidays: true, hours: [ { days: [ sun, mon, wed ], from: '19:00', until: '07:00' } ] }
         { kind: schedule, name: plant, hours: [ { days: [ sun, mon, wed ], from: '19:00', until: '07:00' } ] }
         { kind: schedule, name: desk, hours: [ { days: [ mon, wed ], from: '08:00', until: '17:00' } ] }",
    );
    let site = "leeds".into();
    for (at, expected) in [
        ("2027-01-18T06:59:00Z", [true, true, false]),
        ("2027-01-18T10:00:00Z", [false, false, false]),
        ("2027-01-18T19:00:00Z", [true, false, false]),
        ("2027-01-19T06:00:00Z", [true, false, false]),
        ("2027-01-19T19:00:00Z", [false, false, false]),
        ("2027-01-20T11:59:00Z", [false, false, true]),
        ("2027-01-20T12:00:00Z", [false, false, false]),
        ("2027-01-21T03:00:00Z", [true, false, false]),
    ] {
        assert_eq!(["ward", "plant", "desk"].map(|schedule| is_on(&mesh.state, schedule, &site, time(at))), expected, "{at}");
    }
    assert_eq!(next_change(&mesh.state, "desk", &site, time("2027-01-20T09:00:00Z")), Some(time("2027-01-20T12:00:00Z")));
}

#[test]
fn a_denial_wins_and_does_not_pause_on_holidays() {
    let mut mesh = building(&[]);
    deploy(
        &mut mesh,
        "{ kind: access-rule, name: always, people: [ ben ], doors: [ leeds/front ], valid_until: '2026-12-25' }
         { kind: access-rule, name: curfew, deny: true, departments: [ sales ], doors: [ leeds/front ], schedule: nights }",
    );
    let at = |time_text: &str| decide(&mesh.state, "ben", &"leeds/front".into(), time(time_text));
    assert_eq!(at("2026-12-25T21:00:00Z"), Decision::Allowed { rule: "always".into() }, "the last day counts");
    assert_eq!(at("2026-12-25T23:00:00Z"), Decision::Denied { rule: "curfew".into() });
    assert_eq!(at("2026-12-26T12:00:00Z"), Decision::OutsideSchedule { rule: "always".into() });
    assert_eq!(decide(&mesh.state, "ben", &"leeds/server".into(), time(MONDAY)), Decision::NoRule);
    assert!(!opens(&mesh, "stranger", "leeds/front", MONDAY), "everybody means declared people");
}

#[test]
fn bad_input_is_refused_with_what_to_do() {
    let mut mesh = building(&[]);
    deploy(
        &mut mesh,
        "{ kind: device, id: pune/gate, profile: door }
         { kind: schedule, name: feasts, hours: [ { days: [ holiday ], from: '08:00', until: '12:00' } ] }
         { kind: policy, name: short, mode: enforce, applies_to: { actions: [ grant ], areas: [ server-* ] }, require: { maximum_validity: P1D } }",
    );
    let rule = |keys: &str| format!("{{ kind: access-rule, name: new, {keys} }}");
    for (text, expected) in [
        ("{ kind: schedule, name: s, hours: [] }".to_owned(), "never applies"),
        ("{ kind: schedule, name: s, hours: [ { days: [], from: '08:00', until: '09:00' } ] }".into(), "no days"),
        ("{ kind: schedule, name: s, hours: [ { days: [ mon ], from: '08:00', until: '08:00' } ] }".into(), "end when they begin"),
        ("{ kind: holiday-calendar, name: c, holidays: [ { date: '2027-02-29' } ] }".into(), "there is no day `2027-02-29`"),
        ("{ kind: holiday-calendar, name: c, holidays: [ { date: '2027-02-02', until: '2027-02-01' } ] }".into(), "before they begin"),
        ("{ kind: site, name: leeds, holiday_calendar: englnd }".into(), "did you mean `england`"),
        ("{ kind: person, id: cem, access_groups: [ admin ] }".into(), "did you mean `admins`"),
        (rule("doors: [ leeds/front ]"), "applies to no one"),
        (rule("everybody: true"), "applies to no door"),
        (rule("groups: [ night ], doors: [ leeds/front ]"), "not a declared access-group"),
        (rule("people: [ zoe ], doors: [ leeds/front ]"), "not a declared person"),
        (rule("everybody: true, doors: [ leeds/frnt ]"), "did you mean `leeds/front`"),
        (rule("everybody: true, doors: [ leeds/reader ]"), "name the door that it opens, `leeds/front`"),
        (rule("everybody: true, areas: [ roof ]"), "not a declared area"),
        (rule("everybody: true, areas: [ entrance ], schedule: ofice"), "did you mean `office`"),
        (rule("everybody: true, doors: [ pune/gate ], schedule: feasts"), "has only holidays"),
        (rule("everybody: true, areas: [ entrance ], valid_from: '2027-01-02', valid_until: '2027-01-01'"), "ends before it begins"),
        (
            rule("everybody: true, areas: [ entrance ], schedule: office, valid_from: '2027-01-02', valid_until: '2027-01-03'"),
            "has no hours",
        ),
        (rule("everybody: true, doors: [ leeds/server ]"), "limits access to `leeds/server` to P1D"),
    ] {
        let error = match resource::read(&text) {
            Err(errors) => format!("{errors:?}"),
            Ok(resources) => validation::deploy(&mesh.state, resources, Actor::system()).expect_err(&text).to_string(),
        };
        assert!(error.contains(expected), "{text}: {error}");
    }
    let misspelled = read(&rule("departments: [ it, Sails ], areas: [ entrance ]"));
    assert_eq!(
        super::unmatched::findings(&mesh.state, &misspelled),
        ["access-rule new: no one is in the department `Sails`; check its spelling"]
    );
    assert!(change_members(&mut mesh, members("admins", &["ben", "zoe"], &[])).is_err());
    assert!(!is_member(&mesh.state, "admins", "ben"), "all or none");
}

#[test]
fn whoever_gets_the_id_of_a_deleted_person_inherits_nothing() {
    let (mut mesh, mut site) = (building(&[]), site_group("leeds"));
    deploy(
        &mut mesh,
        "{ kind: access-rule, name: alone, people: [ anna ], doors: [ leeds/server ] }
         { kind: access-rule, name: both, people: [ anna, ben ], doors: [ leeds/server ] }
         { kind: access-rule, name: it, departments: [ IT ], doors: [ leeds/server ] }",
    );
    mirror(&mesh.state, &mut site);
    assert!(opens(&site, "anna", "leeds/server", MONDAY));
    delete(&mut mesh, ResourceKind::Person, "anna").unwrap();
    // The site never sees the state in between.
    deploy(&mut mesh, "{ kind: person, id: anna }");
    mirror(&mesh.state, &mut site);
    for group in [&mesh, &site] {
        assert!(!opens(group, "anna", "leeds/server", MONDAY) && !opens(group, "selma", "leeds/server", MONDAY));
        assert!(opens(group, "ben", "leeds/server", MONDAY) && !group.state.access_rules.rules.contains_key("alone"));
    }
    let change = Change::Members(members("admins", &["ben", "selma"], &[]));
    let proposal =
        ChangeCommand::Propose { change, checked: checked(&mesh), by: "user:olga".into(), reason: "".into(), approvals: Vec::new() };
    mesh.apply(Command::Change(proposal)).reply.unwrap();
    let erasure = Erasure::new("erased-1", "salt", mesh.at, "ben", ["Ben Berg"]);
    mesh.apply(Command::Erase { erasure, by: Actor::system() }).reply.unwrap();
    let left = format!("{:?} {:?}", mesh.state.access_rules, mesh.state.pending_changes);
    assert!(!left.contains("\"ben\"") && mesh.state.pending_changes.len() == 1, "{left}");
}

#[test]
fn what_a_rule_names_is_deleted_after_the_rule() {
    let mut mesh = building(&[]);
    deploy(
        &mut mesh,
        "{ kind: device, id: leeds/roof, profile: door }\n{ kind: access-rule, name: roof, deny: true, everybody: true, doors: [ leeds/roof ] }",
    );
    for (kind, name, rule) in [
        (ResourceKind::Device, "leeds/roof", "roof"),
        (ResourceKind::AccessGroup, "admins", "servers"),
        (ResourceKind::Area, "server-room", "ban"),
    ] {
        let refused = delete(&mut mesh, kind, name).unwrap_err();
        assert!(refused.message.contains(&format!("access-rule {rule} names it")), "{refused}");
        delete(&mut mesh, ResourceKind::AccessRule, rule).unwrap();
        delete(&mut mesh, kind, name).unwrap();
    }
    deploy(&mut mesh, "{ kind: access-group, name: admins }");
    assert!(!is_member(&mesh.state, "admins", "anna"));
}

#[test]
fn a_new_member_is_all_that_a_site_receives_and_a_file_keeps_it() {
    let (mut mesh, mut site) = (building(&[]), site_group("leeds"));
    mirror(&mesh.state, &mut site);
    assert_eq!(
        change_members(&mut mesh, members("admins", &["anna", "ben"], &[])),
        Ok(Accepted::Deployed { changed: vec!["person ben".into()] })
    );
    let sent: Vec<_> = placement::missing_resources(&mesh.state, &site.state).iter().map(Resource::kind_and_name).collect();
    assert_eq!(sent, [("person", "ben".to_owned())]);
    deploy(&mut mesh, "{ kind: person, id: ben, name: Ben }");
    assert!(is_member(&mesh.state, "admins", "ben") && mesh.state.people["ben"].department() == Some("Sales"));
    deploy(&mut mesh, "{ kind: person, id: ben, active: false }");
    assert!(!opens(&mesh, "ben", "leeds/server", MONDAY) && change_members(&mut mesh, members("banned", &["ben"], &[])).is_err());
}

#[test]
fn a_feed_moves_a_person_to_another_department() {
    let mut mesh = building(&[]);
    deploy(
        &mut mesh,
        "{ kind: connector, name: hr, version: 1, base: 'https://hr.example.com', feeds: { people: { every: PT5M, request: { path: /u }, records: '.[]', map: ., deleted: .gone, full_sync_every: P1D, max_deletions_percent: 50, into: person } } }
         { kind: connection, name: hrms, connector: hr, feeds: [ people ] }
         { kind: access-rule, name: it, departments: [ IT ], doors: [ leeds/server ] }",
    );
    for (run, (data, expected)) in (1..).zip([(r#"{"department":" it "}"#, true), ("{}", true), (r#"{"department":null}"#, false)]) {
        let changes = vec![FeedChange::Changed { id: "ben".into(), digest: run, data: json(data) }];
        let (connection, feed, page, cursor) = ("hrms".into(), "people".into(), Value::Null, Value::Null);
        let page =
            FeedCommand::Page { connection, feed, run, part: 0, is_full: false, started_at: mesh.at, changes, page, cursor, is_last: true };
        mesh.apply(Command::Feed(page)).reply.unwrap();
        assert_eq!(opens(&mesh, "ben", "leeds/server", MONDAY), expected, "{data}");
    }
    let audits = mesh.records.iter().filter_map(|record| if let RecordBody::Audit(audit) = record { Some(audit) } else { None });
    let moves = audits.filter(|audit| &*audit.action == "person.updated").filter_map(|audit| audit.data.get("changes")?.get("department"));
    let left: Vec<&str> = moves.filter_map(|change| change.get("from")?.as_str()).map(str::trim).collect();
    assert_eq!(left, ["Sales", "it"]);
}

#[test]
fn a_certificate_that_a_policy_requires_holds_at_the_door() {
    let (mut mesh, mut site) = (building(&[]), site_group("leeds"));
    let policy = "{ kind: policy, name: briefed, mode: MODE, applies_to: { actions: [ grant ], areas: [ server-room ] }, require: { certificates: [ briefing ] } }";
    let (door, late) = ("leeds/server".into(), time("2026-12-02T09:00:00Z"));
    for (mode, action, opens_late) in [("monitor", "policy.would-deny", true), ("enforce", "policy.denied", false)] {
        deploy(&mut mesh, &policy.replace("MODE", mode));
        mirror(&mesh.state, &mut site);
        assert!(opens(&site, "anna", "leeds/server", "2026-12-01T19:00:00Z") && opens(&site, "ben", "leeds/front", MONDAY));
        let decision = decide(&site.state, "anna", &door, late);
        for (person, of_all) in super::decide_for_all(&site.state, &door, late) {
            assert_eq!(of_all, decide(&site.state, person, &door, late), "{person}");
        }
        assert_eq!(matches!(decision, Decision::Allowed { .. }), opens_late);
        let mut state = site.state.snapshot();
        let mut context = ApplyContext::new(&mut state, 99, late);
        policies::record(&mut context, "anna", &door, &decision);
        assert!(matches!(&context.records[..], [one] if matches!(&one.body, RecordBody::Audit(audit) if *audit.action == *action)));
    }
    assert_eq!(decide(&site.state, "anna", &door, late), Decision::UnmetPolicy { rule: "servers".into(), policy: "briefed".into() });
}

#[test]
fn every_way_into_a_protected_area_needs_the_approval() {
    let mut mesh = building(&[]);
    deploy(&mut mesh, APPROVAL);
    deploy(&mut mesh, "{ kind: access-rule, name: legal, departments: [ Legal ], areas: [ server-room ] }");
    change_members(&mut mesh, members("banned", &["anna"], &[])).unwrap();
    deploy(&mut mesh, "{ kind: person, id: gone, access_groups: [ admins ], active: false }");
    let servers = |keys: &str| declaring(&format!("{{ kind: access-rule, name: servers, areas: [ server-room ], {keys} }}"));
    let office = |hours: &str| declaring(&format!("{{ kind: schedule, name: office, hours: [ {hours} ] }}"));
    let england = |days: &str| declaring(&format!("{{ kind: holiday-calendar, name: england, holidays: [ {days} ] }}"));
    for (change, is_needed) in [
        (declaring("{ kind: access-rule, name: new, departments: [ Empty ], doors: [ leeds/server ] }"), true),
        (declaring("{ kind: access-rule, name: new, people: [ ben ], doors: [ leeds/front ] }"), false),
        (declaring("{ kind: access-rule, name: new, deny: true, everybody: true, doors: [ leeds/server ] }"), false),
        (servers("groups: [ admins ]"), true),
        (servers("everybody: true, schedule: office"), true),
        (servers("groups: [ admins ], schedule: office, title: Servers, valid_until: '2030-01-01'"), false),
        (office("{ days: [ sat ], from: '08:00', until: '09:00' }"), true),
        (office("{ days: [ mon ], from: '08:00', until: '09:00' }"), false),
        (england("{ date: '12-25' }"), true),
        (england("{ date: '12-25' }, { date: '2027-03-26' }, { date: '01-01' }"), false),
        (declaring("{ kind: site, name: leeds, time_zone: Europe/London, holiday_calendar: '' }"), true),
        (declaring("{ kind: site, name: leeds, time_zone: Asia/Kolkata }"), true),
        (declaring("{ kind: site, name: leeds, time_zone: Europe/London, title: Leeds }"), false),
        (declaring("{ kind: area, name: entrance, doors: [ leeds/front, leeds/server ] }"), true),
        (
            declaring(
                "{ kind: area, name: entrance, doors: [ leeds/server ] }\n{ kind: area, name: server-room, doors: [ leeds/reader ] }",
            ),
            true,
        ),
        (declaring("{ kind: person, id: ben, access_groups: [ admins ] }"), true),
        (declaring("{ kind: person, id: cem, department: legal }"), true),
        (declaring("{ kind: person, id: anna, name: Anna }"), false),
        (declaring("{ kind: person, id: anna, active: false }"), false),
        (declaring("{ kind: person, id: gone, active: true }"), true),
        (Change::Members(members("admins", &["ben"], &[])), true),
        (Change::Members(members("admins", &[], &["anna"])), false),
        (Change::Members(members("banned", &[], &["anna"])), true),
        (Change::Members(members("banned", &["ben"], &[])), false),
        (Change::Deletion(ResourceKey::new(ResourceKind::AccessRule, "ban")), true),
        (Change::Deletion(ResourceKey::new(ResourceKind::AccessRule, "servers")), false),
        (Change::Deletion(ResourceKey::new(ResourceKind::Person, "anna")), false),
    ] {
        let approvals = required_approvals(&mesh.state, &change, PolicyMode::Enforce);
        assert_eq!(
            approvals.iter().map(|needed| &*needed.to).collect::<Vec<_>>(),
            Vec::from_iter(is_needed.then_some("role:security")),
            "{change:?}"
        );
    }
}

#[test]
fn four_eyes_hold_what_widens_access_and_no_one_approves_their_own() {
    let mut mesh = building(&[]);
    deploy(&mut mesh, APPROVAL);
    deploy(&mut mesh, "{ kind: person, id: sven, roles: [ security ] }");
    let change = Change::Members(members("admins", &["selma"], &[]));
    let approvals = required_approvals(&mesh.state, &change, PolicyMode::Enforce);
    let proposal = ChangeCommand::Propose { change, checked: checked(&mesh), by: "user:olga".into(), reason: "".into(), approvals };
    mesh.apply(Command::Change(proposal)).reply.unwrap();
    for (voter, counts) in [("selma", false), ("sven", true)] {
        let id = mesh.state.work_items.keys().next().unwrap().clone();
        let action = WorkItemAction::DecideChange { choice: "approve".into(), comment: None, checked: checked(&mesh) };
        assert_eq!(mesh.apply(Command::WorkItem { id, action, by: Actor::user(voter), key: voter.into() }).reply.is_ok(), counts);
        assert_eq!(opens(&mesh, "selma", "leeds/server", MONDAY), counts);
    }
    deploy(
        &mut mesh,
        "{ kind: policy, name: four-eyes, mode: enforce, applies_to: { actions: [ change ], changes: [ permissions ] }, require: { approval: { by: [ 'role:operator' ] } } }",
    );
    for (deny, approvals) in [(false, 1), (true, 0)] {
        let change = declaring(&format!("{{ kind: access-rule, name: new, deny: {deny}, people: [ ben ], doors: [ leeds/front ] }}"));
        assert_eq!(required_approvals(&mesh.state, &change, PolicyMode::Enforce).len(), approvals);
        assert_eq!(gains::doors(&mesh.state, &change).len(), approvals);
    }
}

#[test]
fn a_flow_changes_members_within_policies() {
    let flow = |name: &str| {
        named(name, &format!("do: [ {{ only: {{ call: access.{name}Member, with: {{ group: admins, person: '${{ .id }}' }} }} }} ]"))
    };
    let mut mesh = building(&[&flow("add"), &flow("remove")]);
    for (name, output, is_in) in
        [("add", r#"{"changed":true}"#, true), ("add", r#"{"changed":false}"#, true), ("remove", r#"{"changed":true}"#, false)]
    {
        let instance = mesh.start_named(name, r#"{"id":"user:ben"}"#);
        assert_eq!((mesh.completed(&instance).as_str(), is_member(&mesh.state, "admins", "ben")), (output, is_in));
    }
    deploy(&mut mesh, APPROVAL);
    mesh.start_named("add", r#"{"id":"ben"}"#);
    assert!(!is_member(&mesh.state, "admins", "ben"));
    assert!(mesh.records.iter().any(|record| matches!(record, RecordBody::Audit(audit) if &*audit.action == "policy.denied")));
}

#[test]
fn a_rule_that_has_ended_is_reported_and_one_for_the_end_of_a_night_shift_is_accepted() {
    let mut mesh = building(&[]);
    let night_into_sunday = "schedule: nights, valid_from: '2027-01-03', valid_until: '2027-01-03'";
    deploy(&mut mesh, &format!("{{ kind: access-rule, name: r, everybody: true, areas: [ entrance ], {night_into_sunday} }}"));
    mesh.state.clock = time(MONDAY);
    for (until, expected) in [("2026-11-22", 1), ("2026-11-23", 0)] {
        let rule = read(&format!("{{ kind: access-rule, name: r, everybody: true, areas: [ entrance ], valid_until: '{until}' }}"));
        assert_eq!(ended::find_rules(&mesh.state, &rule).len(), expected, "{until}");
    }
}
