//! What a record opens, compared with what its holder may open.

use super::building::{ANNA, ANNA_LEAVES, Building, CODE, CONNECTION, time, wait};
use spalla_consensus::Group;
use spalla_engine::Command;
use spalla_engine::command::BlockCommand;
use spalla_engine::declare::gains;
use spalla_engine::doors::rules::{self, Decision};
use spalla_engine::provisioning::wanted::{Obstacle, Planner};
use spalla_engine::state::block::{Block, BlockTarget};
use spalla_engine::state::ledger::Holder;
use spalla_engine::state::pending_change::Change;
use spalla_shared::id::Actor;
use spalla_shared::resource::{self, BadgeKind};
use spalla_shared::time::{DAY_MS, Timestamp};

const HALF_HOUR_MS: u64 = 30 * 60_000;

/// At each half hour the system opens exactly what is `allowed`, and would open no more later if Spalla stopped then.
async fn follows(building: &Building, card: &str, steps: u64, allowed: impl Fn(Timestamp) -> String) {
    let times: Vec<Timestamp> = (0..steps).map(|step| time("2027-03-26T10:30:00+01:00").plus(step * HALF_HOUR_MS)).collect();
    let expected: Vec<String> = times.iter().copied().map(allowed).collect();
    for (step, now) in times.iter().enumerate() {
        building.jump_to(*now).await;
        assert_eq!(building.opens(card), expected[step], "at {now}");
        for (later, allowed) in times.iter().zip(&expected).skip(step) {
            assert!(allowed.contains(&building.opens_at(card, *later)), "the record of {now} opens too much at {later}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_record_follows_schedules_holidays_denials_and_policies_across_a_clock_change() {
    let building = Building::with(
        "{ kind: person, id: anna, cards: [ '11' ], certificates: { briefing: '2027-03-30' } }
         { kind: person, id: aaron, cards: [ '12' ] }
         { kind: schedule, name: shifts, hours: [ { days: [ mon, tue, wed, fri ], from: '07:00', until: '20:00' }, { days: [ sat, tue ], from: '22:00', until: '06:00' } ] }
         { kind: access-rule, name: lab, everybody: true, doors: [ hq/lab ], schedule: shifts }
         { kind: access-rule, name: works, deny: true, everybody: true, doors: [ hq/front ], valid_from: '2027-03-26T18:30', valid_until: '2027-03-28T02:30' }
         { kind: policy, name: lab, mode: enforce, applies_to: { actions: [ grant ], doors: [ hq/lab ] }, require: { certificates: [ briefing ], quiet_hours: { from: '12:00', until: '13:30' } } }",
    )
    .await;
    let allowed = |at| {
        let admits =
            |door: &str| matches!(rules::decide(&building.site.state().read(), "anna", &door.into(), at), Decision::Allowed { .. });
        [("hq/front", "1"), ("hq/lab", "2")].into_iter().filter(|(door, _)| admits(door)).map(|(_, level)| level).collect()
    };
    assert_eq!(["11", "12"].map(|card| building.opens(card)), ["12", "1"]);
    follows(&building, "11", 6 * 48, allowed).await;
    assert!(building.system().writes.len() < 40, "only at boundaries");
}

#[tokio::test(start_paused = true)]
async fn two_grants_open_each_door_only_in_its_own_interval() {
    for (is_of_site, arguments, card) in [(true, "holder: vera, shortCode: true", CODE), (false, "holder: anna, kind: card", "11")] {
        let building =
            Building::with(&format!("{ANNA}\n{{ kind: access-rule, name: staff, departments: [ none ], doors: [ hq/front ] }}")).await;
        let grants = [("hq/front", "11:00", "13:00"), ("hq/lab", "12:00", "15:00"), ("hq/front", "17:00", "18:00")];
        let group = if is_of_site { &building.site } else { &building.mesh };
        group.issue(arguments, &grants);
        let allowed = |at: Timestamp| match at.since(time("2027-03-26T00:00:00+01:00")) / HALF_HOUR_MS / 2 {
            11 | 17 => "1".to_owned(),
            12 => "12".to_owned(),
            13 | 14 => "2".to_owned(),
            _ => String::new(),
        };
        follows(&building, card, 18, allowed).await;
        assert!(building.system().records.is_empty());
    }
}

#[tokio::test(start_paused = true)]
async fn without_an_offline_lease_the_passes_of_a_replica_that_is_catching_up_do_not_count() {
    let building = Building::with(ANNA).await;
    building.mesh.issue("holder: anna, kind: card", &[("hq/lab", "09:00", "13:00")]);
    for is_behind in [false, true] {
        *building.mesh.is_behind.lock() = is_behind;
        assert_eq!(building.standing("anna").has_grant, !is_behind);
    }
}

#[tokio::test(start_paused = true)]
async fn a_grant_is_refused_if_the_system_cannot_read_its_credential() {
    let building = Building::with(ANNA).await;
    building.mesh.issue("holder: vera", &[("hq/front", "11:00", "13:00")]);
    assert!(building.mesh.state().read().grants.is_empty());
}

#[tokio::test(start_paused = true)]
async fn every_way_to_end_access_ends_it_in_the_system() {
    for change in [
        ANNA_LEAVES,
        "{ kind: person, id: anna, cards: [ '12' ] }",
        "{ kind: badge, holder: anna, card: '11', state: lost }",
        "{ kind: badge, holder: anna, card: '11', state: suspended }",
        "{ kind: access-rule, name: ban, deny: true, people: [ anna ], doors: [ hq/front ] }",
        "{ kind: access-rule, name: staff, departments: [ none ], doors: [ hq/front ] }",
    ] {
        let building = Building::with(ANNA).await;
        assert_eq!(building.opens("11"), "1");
        building.declare(change).await;
        assert_eq!(building.opens("11"), "", "{change}");
    }
    for (target, left) in [(BlockTarget::person("anna"), ""), (BlockTarget::Medium(BadgeKind::Card.id("11")), "2")] {
        let building = Building::with(ANNA).await;
        building.mesh.issue("holder: anna, shortCode: true", &[("hq/lab", "09:00", "13:00")]);
        wait(1).await;
        let block =
            Block { id: "1".into(), target, reason: "test".into(), by: Actor::system(), at: building.site.now(), site: "hq".into() };
        building.site.apply(Command::Block(BlockCommand::Add { block }));
        wait(1).await;
        assert_eq!(["11", CODE].map(|card| building.opens(card)), ["", left]);
    }
}

#[tokio::test(start_paused = true)]
async fn a_restriction_of_a_person_holds_for_a_pass_under_any_of_their_names() {
    let sam = "{ kind: person, id: e17, contact: { email: sam@example.com, user-name: smiller } }";
    let ban = "{ kind: access-rule, name: ban, deny: true, people: [ e17 ], doors: [ hq/lab ], valid_from: '2027-03-26T11:00' }";
    let leaves = sam.replace("id: e17", "id: e17, active: false");
    for holder in ["e17", "user:e17", "Sam@Example.com", "smiller"] {
        for (restriction, expected) in [("block", ["", ""]), (ban, ["2", ""]), (leaves.as_str(), ["", ""])] {
            let building = Building::with(sam).await;
            building.mesh.issue(&format!("holder: '{holder}', shortCode: true"), &[("hq/lab", "09:00", "13:00")]);
            wait(1).await;
            let opens = || [building.site.now(), time("2027-03-26T11:00:00+01:00")].map(|at| building.opens_at(CODE, at));
            assert_eq!(opens(), ["2", "2"], "{holder}");
            if restriction == "block" {
                let (target, at) = (BlockTarget::person("e17"), building.site.now());
                let block = Block { id: "1".into(), target, reason: "test".into(), by: Actor::system(), at, site: "hq".into() };
                building.site.apply(Command::Block(BlockCommand::Add { block }));
                wait(1).await;
            } else {
                building.declare(restriction).await;
            }
            assert_eq!(opens(), expected, "{holder}: {restriction}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_spare_card_replaces_the_own_one_in_the_system_until_it_ends_by_itself() {
    let end = time("2027-03-26T12:00:00Z");
    for (site, lent) in [("hq", "1"), ("plant", "")] {
        let building = Building::with(ANNA).await;
        let spare =
            format!("{{ kind: badge, holder: anna, card: '70', spare: true, sites: [ {site} ], valid_until: '2027-03-26T12:00:00Z' }}");
        building.declare(&spare).await;
        assert_eq!(["11", "70"].map(|card| building.opens(card)), ["", lent], "{site}");
        assert_eq!(building.opens_at("70", end), "", "also if Spalla stops");
        {
            let state = building.site.state().read();
            let mut in_days = Planner::new(&state, "lobby", building.site.now()).unwrap();
            in_days.system.capabilities.as_mut().unwrap().precision_seconds = 86_400;
            let wanted = in_days.wanted(&state, &Holder::Person("anna".into()), Vec::new());
            assert_eq!((wanted.record.is_none(), wanted.obstacle), (true, (site == "hq").then_some(Obstacle::TooShort)));
        }
        building.jump_to(end).await;
        assert_eq!(["11", "70"].map(|card| building.opens(card)), ["1", ""], "{site}");
    }
}

#[tokio::test(start_paused = true)]
async fn access_without_an_end_gets_one_and_is_renewed_and_a_badge_keeps_its_own() {
    let building =
        Building::with(&format!("{ANNA}\n{{ kind: badge, holder: anna, card: '12', valid_until: '2027-03-27T00:00:00Z' }}")).await;
    let start = building.site.now();
    let day = |number: u64| start.plus(number * DAY_MS);
    assert_eq!([0, 1].map(|number| building.opens_at("12", day(number))), ["1", ""]);
    for (today, last_day) in [(1, 60), (20, 60), (32, 91)] {
        building.jump_to(day(today)).await;
        assert_eq!([last_day, last_day + 2].map(|number| building.opens_at("11", day(number))), ["1", ""], "day {today}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_record_has_a_plain_name_and_its_cards_as_the_system_writes_them() {
    let building = Building::with(
        "{ kind: site, name: hq, time_zone: Europe/Berlin, card_format: { encoding: wiegand-26, reported: hexadecimal, reversed_bytes: 3, facility: 123 } }
         { kind: person, id: anna, name: \"Anna\\t^XZ\\r\\nÄÄÄÄÄÄÄÄÄÄÄÄÄÄÄÄ\", cards: [ 123-4567, 124-4567 ] }",
    )
    .await;
    let record = building.system().records[&9_000].clone();
    assert_eq!((&*record.name, record.cards), ("Anna ^XZ ÄÄÄÄÄÄÄÄÄÄÄ", ["d7117b".to_owned()].into()));
    assert_eq!(building.standing("anna").wanted.obstacle, Some(Obstacle::UnfitCard));
}

#[tokio::test(start_paused = true)]
async fn a_card_with_a_facility_code_is_sent_only_in_a_declared_notation() {
    for (format, expected) in [
        ("", None),
        (", card_format: { encoding: wiegand-26 }", None),
        (", card_format: { encoding: wiegand-26, reported: decimal }", Some("8065495")),
        (", card_format: { encoding: wiegand-26, reported: facility-number }", Some("123-4567")),
    ] {
        let site = format!("{{ kind: site, name: hq, time_zone: Europe/Berlin{format} }}");
        let building = Building::with(&format!("{site}\n{{ kind: person, id: anna, name: Anna, cards: [ 123-4567 ] }}")).await;
        let card = building.system().records.get(&9_000).and_then(|record| record.cards.first().cloned());
        let is_unfit = building.standing("anna").wanted.obstacle == Some(Obstacle::UnfitCard);
        assert_eq!((card.as_deref(), is_unfit), (expected, expected.is_none()), "{format}");
    }
}

#[tokio::test(start_paused = true)]
async fn what_a_record_cannot_express_is_left_out_and_named() {
    let building = Building::with(ANNA).await;
    let mut one_level = Planner::new(&building.site.state().read(), "lobby", building.site.now()).unwrap();
    one_level.system.levels = [("all".into(), one_level.system.doors.clone())].into();
    let wanted = one_level.wanted(&building.site.state().read(), &Holder::Person("anna".into()), Vec::new());
    assert_eq!((wanted.record.is_none(), wanted.obstacle), (true, Some(Obstacle::NoLevel("hq/front".into()))));

    for (until, expected) in
        [("27T23:00", None), ("29T23:00", Some((time("2027-03-28T00:00:00+01:00"), time("2027-03-29T00:00:00+02:00"))))]
    {
        let times = format!("valid_from: '2027-03-27T08:00', valid_until: '2027-03-{until}'");
        building.declare(&format!("{{ kind: access-rule, name: staff, everybody: true, doors: [ hq/front ], {times} }}")).await;
        let state = building.site.state().read();
        let mut in_days = Planner::new(&state, "lobby", building.site.now()).unwrap();
        in_days.system.capabilities.as_mut().unwrap().precision_seconds = 86_400;
        let wanted = in_days.wanted(&state, &Holder::Person("anna".into()), Vec::new());
        assert_eq!(wanted.content().map(|content| (content.from, content.until)), expected);
        assert_eq!(wanted.obstacle, expected.is_none().then_some(Obstacle::TooShort));
    }
}

#[tokio::test(start_paused = true)]
async fn a_deploy_refuses_what_the_system_cannot_enforce_and_other_levels_count_as_more_access() {
    let building = Building::with(ANNA).await;
    for (lines, reason) in [
        ("{ kind: area, name: inside, doors: [ hq/front ], anti_passback: { rule: hard } }", "cannot enforce the hard anti-passback"),
        (
            "{ kind: policy, name: day, mode: enforce, applies_to: { actions: [ grant ] }, require: { condition: '.local.hour < 18' } }",
            "reads `.local`",
        ),
        ("{ kind: device, id: plant/gate, profile: hikvision-door, connection: lobby, parameters: { door: '3' } }", "building"),
        (&*CONNECTION.replace("hq/lab", "hq/lob"), "names `hq/lob`"),
        (&*CONNECTION.replace("'1'", "'2'"), "give `hq/front` the level 1, not 2"),
        (&*CONNECTION.replace("9999", "8999"), "must be a range"),
        (&*CONNECTION.replace("9999", "100000000"), "between 1 and 99999999"),
        (&*CONNECTION.replace("name: lobby", "name: second"), "some of the same ids"),
    ] {
        let refusal = building.mesh.deploy(lines).map(drop).expect_err(lines);
        assert!(refusal.message.contains(reason), "{refusal}");
    }
    let gained = |text: String| gains::doors(&building.mesh.state().read(), &Change::Resources(resource::read(&text).unwrap())).len();
    assert_eq!([CONNECTION.replace("'1'", "'3'"), CONNECTION.replace("report", "repair")].map(gained), [2, 0]);
}

#[tokio::test(start_paused = true)]
async fn other_door_commands_or_another_address_count_as_more_access_without_levels_too() {
    let connection = format!("{} }}", CONNECTION.split(", access").next().unwrap());
    let building = Building::with(&connection).await;
    let connector = include_str!("../../../../../config/connectors/hikvision.yaml");
    let gained = |text: String| gains::doors(&building.mesh.state().read(), &Change::Resources(resource::read(&text).unwrap())).len();
    let changes =
        [connector.replace("alwaysClose", "alwaysOpen"), connection.replace("127.0.0.1", "127.0.0.2"), connector.to_owned(), connection];
    assert_eq!(changes.map(gained), [2, 2, 0, 0]);
}
