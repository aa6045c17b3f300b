//! Access rules with real gateways: cards open doors by rule, the answers name people and doors, and approvals hold.

use crate::PROGRAM;
use crate::pages::{Browser, between};
use serde_json::{Value, json};
use spalla_api::access::answers::{
    AccessPreviewQuery, AccessVerdict, EntitlementQuery, ListDoorsOfPerson, ListPassages, ListPeopleOfDoor, PassageQuery, PreviewAccess,
};
use spalla_api::access::rules::{
    AccessGroupQuery, AccessRuleQuery, ChangeGroupMembers, GroupMembersChange, ListAccessGroups, ListAccessRules, ListDepartments,
    ListGroupMembers, ListHolidayCalendars, ListSchedules, TitleQuery,
};
use spalla_api::content::Yaml;
use spalla_api::resources::apply::{ApplyQuery, ApplyResources};
use spalla_broker::client::Version;
use spalla_tests::mesh::{config_folder, json_output, profile};
use spalla_tests::{Api, Device, Mesh, until};

const RESOURCES: &str = "
{ kind: device, id: hq/lab, profile: room-lock, title: Laboratory }
{ kind: device, id: hq/reader, profile: card-reader, opens: hq/lab }
{ kind: area, name: labs, doors: [ hq/lab ] }
{ kind: holiday-calendar, name: days, title: Days off, holidays: [ { date: '2027-01-01' }, { date: '07-01', until: '07-07' } ] }
{ kind: site, name: hq, title: Head office, time_zone: Asia/Kolkata, holiday_calendar: days }
{ kind: schedule, name: office, title: Office hours, hours: [ { days: [ mon, tue, wed, thu, fri ], from: '07:00', until: '20:00' } ] }
{ kind: access-group, name: lab, title: Lab staff }
{ kind: role, name: guard-plant, allows: [ view, open ], sites: [ plant ] }
{ kind: person, id: anna, name: Anna Arndt, cards: [ '1001' ], access_groups: [ lab ] }
{ kind: person, id: ben, name: Ben Berg, cards: [ '1002' ] }
{ kind: person, id: cem, name: Cem Can, department: Facility }
{ kind: person, id: gina, roles: [ guard ] }
{ kind: person, id: paul, roles: [ guard-plant ] }
{ kind: person, id: olga, roles: [ operator ] }
{ kind: person, id: selma, roles: [ security ] }
{ kind: access-rule, name: lab, title: Research, groups: [ lab ], areas: [ labs ] }
{ kind: access-rule, name: facility, departments: [ facility ], doors: [ hq/lab ], schedule: office }
";

#[tokio::test]
async fn cards_open_by_rule_and_every_answer_has_names() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let api = &mesh.nodes[0].api;
    api.declare(&[profile("room-lock"), profile("card-reader")].join("\n---\n")).await;
    let (lock, reader) = (mesh.add_device(0, "lab", "room-lock").await, mesh.add_device(0, "reader", "card-reader").await);
    api.declare(&RESOURCES.trim().replace('\n', "\n---\n")).await;
    lists_have_names(api).await;
    entitlements_follow_the_local_time(api).await;

    let (mut lock, reader) = (Device::connect(&lock, Version::V5).await, Device::connect(&reader, Version::V5).await);
    lock.subscribe_to_commands().await.expect("the subscription is granted");
    for (id, card) in [("1", "1002"), ("2", "1001"), ("3", "9999")] {
        reader.publish_event("presented", &json!({ "id": id, "card": card })).await.expect("acknowledged");
    }
    let command = lock.next_command().await;
    lock.acknowledge(&command).await;
    passages_are_for_the_guards_of_the_building(api).await;
    every_use_of_a_card_is_found_by_its_number(&mesh, &reader).await;
    a_review_shows_the_last_entry(api).await;
    an_exit_is_not_shown_as_an_admission(api, &reader).await;
    other_holidays_are_saved_after_a_preview(api).await;
    a_new_member_waits_for_security(api).await;
    an_exit_reader_cannot_be_added_past_security(api).await;
}

async fn lists_have_names(api: &Api) {
    let rules = api.expect(|| ListAccessRules { query: AccessRuleQuery { person: Some("anna".into()), ..Default::default() } }).await;
    assert_eq!((rules.total, &*rules.data[0].title, &*rules.data[0].groups[0].title), (1, "Research", "Lab staff"));
    let rules = api
        .expect(|| ListAccessRules { query: AccessRuleQuery { door: Some("hq/lab".into()), limit: Some(1), ..Default::default() } })
        .await;
    assert_eq!((rules.total, &*rules.data[0].doors[0].title, rules.next.is_some()), (2, "Laboratory", true));
    assert_eq!(api.expect(|| ListSchedules { query: TitleQuery::default() }).await.data[0].rules, 1);
    assert_eq!(api.expect(|| ListHolidayCalendars { query: TitleQuery::default() }).await.data[0].sites[0].title, "Head office");
    assert_eq!(api.expect(|| ListAccessGroups { query: AccessGroupQuery::default() }).await.data[0].members, 1);
    assert_eq!(
        api.expect(|| ListGroupMembers { name: "lab".into(), query: TitleQuery::default() }).await.data[0].person.title,
        "Anna Arndt"
    );
    assert_eq!(api.expect(|| ListDepartments { query: TitleQuery::default() }).await.data[0].name, "Facility");
}

async fn entitlements_follow_the_local_time(api: &Api) {
    let query = |at: &str, all| EntitlementQuery { at: Some(at.into()), all, ..EntitlementQuery::default() };
    // 1 January 2027 is a Friday.
    for (at, expected) in [("2027-01-04T07:00", 2), ("2027-01-04T06:59", 1), ("2027-01-04T01:30:00Z", 2), ("2027-01-01T12:00", 1)] {
        let people = api.expect(|| ListPeopleOfDoor { site: "hq".into(), name: "lab".into(), query: query(at, false) }).await;
        let names: Vec<&str> = people.data.iter().map(|row| &*row.person.title).collect();
        assert_eq!(names, ["Anna Arndt", "Cem Can"][..expected], "{at}");
    }
    let doors = api.expect(|| ListDoorsOfPerson { person: "cem".into(), query: query("2027-01-03T12:00", true) }).await.data;
    let schedule = doors[0].schedule.as_ref().map(|schedule| &*schedule.title);
    assert_eq!((&*doors[0].door.title, doors[0].verdict, schedule), ("Laboratory", AccessVerdict::OutsideSchedule, Some("Office hours")));
    let refused = api.call(ListDoorsOfPerson { person: "cem".into(), query: query("noon", true) }).await.expect_err("not a time");
    assert_eq!(refused.status, 400);
}

async fn passages_are_for_the_guards_of_the_building(api: &Api) {
    until("the mesh has repeated the decisions", async || {
        let trail = api.try_get("/audit?action=access&subject=hq/lab").await?;
        (trail.data().as_array()?.iter().filter(|record| record["data"]["decidedBy"] != Value::Null).count() == 3).then_some(())
    })
    .await;
    let (guard, other) = (api.log_in("gina").await, api.log_in("paul").await);
    let at_door = PassageQuery { door: Some("hq/lab".into()), ..PassageQuery::default() };
    let first = guard.expect(|| ListPassages { query: PassageQuery { limit: Some(2), ..at_door.clone() } }).await;
    let rest = guard.expect(|| ListPassages { query: PassageQuery { after: first.next.clone(), ..at_door.clone() } }).await;
    let rows: Vec<_> =
        first.data.iter().chain(&rest.data).map(|row| (row.person.as_ref().map(|one| &*one.title), row.reason.as_deref())).collect();
    assert_eq!(rows, [(None, Some("unknown-badge")), (Some("Anna Arndt"), None), (Some("Ben Berg"), Some("no-rule"))]);
    assert_eq!((first.total, rest.next, first.data[1].rule.as_ref().map(|rule| &*rule.title)), (3, None, Some("Research")));
    for (query, expected) in [
        (PassageQuery { person: Some("ben".into()), ..PassageQuery::default() }, 1),
        (PassageQuery { search: Some("arndt".into()), ..at_door.clone() }, 1),
        (PassageQuery { search: Some("n".into()), ..at_door.clone() }, 2),
        (PassageQuery { search: Some("n".into()), limit: Some(1), ..at_door.clone() }, 1),
        (PassageQuery { badge: first.data[1].badge.clone(), ..PassageQuery::default() }, 1),
        (PassageQuery { granted: Some(false), from: Some("2020-01-01T00:00".into()), ..at_door.clone() }, 2),
        (PassageQuery { until: Some("2020-01-01T00:00".into()), ..at_door.clone() }, 0),
    ] {
        assert_eq!(guard.expect(|| ListPassages { query: query.clone() }).await.data.len(), expected, "{query:?}");
    }
    assert_eq!(other.call(ListPassages { query: at_door }).await.expect_err("another building").status, 403);
    assert_eq!(other.expect(|| ListPassages { query: PassageQuery::default() }).await.total, 0);
    assert_eq!(other.expect(|| ListAccessRules { query: AccessRuleQuery::default() }).await.total, 0);
    assert_eq!(other.expect(|| ListDoorsOfPerson { person: "anna".into(), query: EntitlementQuery::default() }).await.total, 0);
}

async fn every_use_of_a_card_is_found_by_its_number(mesh: &Mesh, reader: &Device) {
    let (node, api) = (&mesh.nodes[0], &mesh.nodes[0].api);
    let events = "{ admitted: { title: Admitted }, refused: { title: Refused } }";
    api.declare(&format!("{{ kind: profile, name: own, version: 1, capabilities: [ {{ id: reader, type: reader, events: {events} }} ] }}"))
        .await;
    let login = mesh.add_device(0, "store", "own").await;
    let controller = Device::connect(&login, Version::V5).await;
    for (device, event, data) in [
        (&controller, "admitted", json!({ "card": "1002" })),
        (&controller, "refused", json!({ "card": "9999", "reason": "no such user" })),
        (reader, "presented", json!({ "plate": "LS-12 AB" })),
        (reader, "presented", json!({ "card": "1001", "time": "2020-06-01T00:00:00Z" })),
    ] {
        device.publish_event(event, &data).await.expect("acknowledged");
    }
    until("the mesh has repeated the decisions", async || {
        (api.try_get("/audit?action=access&subject=hq/lab").await?.data().as_array()?.len() == 5).then_some(())
    })
    .await;
    let search = |card: &str| ListPassages { query: PassageQuery { card: Some(card.into()), ..PassageQuery::default() } };
    for (card, expected) in [
        ("009999", &["controller: no such user", "gateway: unknown-badge"][..]),
        ("1002", &["controller: admitted", "gateway: no-rule"]),
        ("1001", &["gateway: admitted", "gateway: historical"]),
        ("ls12ab", &["gateway: unknown-badge"]),
        ("10-01", &[]),
    ] {
        let rows = api.expect(|| search(card)).await.data;
        let by = |is_controller| if is_controller { "controller" } else { "gateway" };
        let mut found: Vec<String> =
            rows.iter().map(|row| format!("{}: {}", by(row.by_controller), row.reason.as_deref().unwrap_or("admitted"))).collect();
        found.sort();
        assert_eq!(found, expected, "{card}");
    }
    assert_eq!(api.call(search("?")).await.expect_err("not a number").status, 400);
    let query =
        PassageQuery { person: Some("ben".into()), granted: Some(true), from: Some("2021-01-01T00:00:00Z".into()), ..Default::default() };
    let rows = api.expect(|| ListPassages { query: query.clone() }).await.data;
    assert_eq!(rows.iter().map(|row| (&*row.door.id, row.granted)).collect::<Vec<_>>(), [("hq/store", true)]);
    assert_eq!(json_output(&node.cli(&["access", "passages", "--card", "9999", "--json"]))["total"], 2);
    let page = Browser::log_in(api, "gina").await.page("/audit/passages?card=9999").await;
    let found = between(&page, "id=\"passages\"", "</section>");
    assert!(found.contains("is not known at this door") && found.contains("no such user") && !found.contains("Anna"), "{found}");
}

async fn a_review_shows_the_last_entry(api: &Api) {
    let flow = std::fs::read_to_string(config_folder().join("library/flows/access-review.yaml")).expect("a flow");
    api.declare(&format!("{flow}\n---\n{{ kind: settings, flow: spalla/access-review, values: {{ areas: [ labs ] }} }}")).await;
    api.start_flow("spalla/access-review", &json!({})).await;
    let olga = api.log_in("olga").await;
    let form =
        until("the review waits", async || Some(olga.try_get("/work-items").await?.text).filter(|text| text.contains("Cem Can"))).await;
    let (_, day) = form.split_once("Anna Arndt (anna), last entry on ").expect(&form);
    assert_eq!(day.get(6..9), Some(" 20"), "a day such as 10 Jan 2027: {form}");
    assert!(form.contains("Cem Can (cem), no entry on record"), "{form}");
}

async fn an_exit_is_not_shown_as_an_admission(api: &Api, reader: &Device) {
    reader.publish_event("presented", &json!({ "card": "1002", "direction": "out" })).await.expect("acknowledged");
    let gina = Browser::log_in(api, "gina").await;
    until("the exit is listed", async || gina.page("/audit/passages?person=ben").await.contains("Let out: Ben Berg").then_some(())).await;
}

async fn other_holidays_are_saved_after_a_preview(api: &Api) {
    let (olga, address) = (Browser::log_in(api, "olga").await, "/access/buildings/hq/holidays");
    let followers = async || api.expect(|| ListHolidayCalendars { query: TitleQuery::default() }).await.data[0].sites.len();
    let preview = olga.submit("/access/holidays", address, &[("calendar", "")]).await.text;
    assert!(preview.contains("Holidays of Head office") && preview.contains("Cem Can") && preview.contains(address), "{preview}");
    assert_eq!(followers().await, 1);
    let digest = between(&preview, "name=\"previewed\" value=\"", "\"");
    olga.post("/access/holidays", address, &[("calendar", ""), ("action", "save"), ("previewed", digest)]).await;
    assert_eq!(followers().await, 0);
}

async fn an_exit_reader_cannot_be_added_past_security(api: &Api) {
    let olga = api.log_in("olga").await;
    let exit = olga.post("/devices", &json!({ "id": "hq/reader", "direction": "out" })).await;
    assert!(exit.status == 403 && exit.text.contains("needs an approval"), "{}", exit.text);
    let misspelled = olga.post("/devices", &json!({ "id": "hw/spare", "profile": "card-reader" })).await;
    assert!(misspelled.data()["findings"].to_string().contains("the site `hw`, which is not declared"), "{}", misspelled.text);
    let documents = "{ kind: device, id: lab/a, profile: card-reader }\n---\n{ kind: device, id: new/a, profile: card-reader }\n---\n\
                     { kind: site, name: new }";
    let applied = olga.expect(|| ApplyResources { query: ApplyQuery::default(), body: Yaml(documents.into()) }).await.data;
    assert!(matches!(&applied.findings[..], [one] if one.contains("the site `lab`")), "{:?}", applied.findings);
}

async fn a_new_member_waits_for_security(api: &Api) {
    let policy = "{ kind: policy, name: labs, mode: enforce, applies_to: { actions: [ grant ], areas: [ labs ] }, \
                  require: { approval: { by: [ 'role:security' ] } } }";
    api.declare(policy).await;
    let (olga, selma) = (api.log_in("olga").await, api.log_in("selma").await);
    let rule = "{ kind: access-rule, name: lab, people: [ ben ], areas: [ labs ] }";
    let preview = olga.expect(|| PreviewAccess { query: AccessPreviewQuery::default(), body: Yaml(rule.into()) }).await.data;
    let rows: Vec<_> = preview.people.iter().map(|row| (&*row.person.title, row.gains.total, row.loses.total)).collect();
    assert_eq!((rows, &*preview.approvers[0].id), (vec![("Anna Arndt", 0, 1), ("Ben Berg", 1, 0)], "role:security"));
    let deletion = AccessPreviewQuery { delete: Some("access-rule/facility".into()), ..AccessPreviewQuery::default() };
    assert_eq!(olga.expect(|| PreviewAccess { query: deletion.clone(), body: Yaml(String::new()) }).await.data.losing, 1);

    let change = |add: &[&str], remove: &[&str]| {
        let [add, remove] = [add, remove].map(|ids| ids.iter().map(ToString::to_string).collect());
        ChangeGroupMembers { name: "lab".into(), body: GroupMembersChange { add, remove, reason: String::new() } }
    };
    let members = async || -> Vec<String> {
        let rows = api.expect(|| ListGroupMembers { name: "lab".into(), query: TitleQuery::default() }).await.data;
        rows.into_iter().map(|row| row.person.id).collect()
    };
    assert_eq!(olga.call(change(&["zoe"], &[])).await.expect_err("no such person").status, 400);
    let pending = olga.expect(|| change(&["ben"], &[])).await.data.pending;
    assert_eq!(olga.expect(|| change(&[], &["anna"])).await.data.changed, 1, "taking access away never waits");
    assert_eq!(members().await, [""; 0]);
    assert_eq!(olga.get("/pending-changes").await.data()[0]["resources"][0]["after"]["access_groups"], json!(["lab"]));
    let approved = selma.post(&format!("/work-items/{}/complete", pending[0]), &json!({ "choice": "approve" })).await;
    assert_eq!((approved.status, members().await), (200, vec!["ben".to_owned()]), "{}", approved.text);
}
