//! Systems that are down, late or wrong, and people who change them by hand.

use super::building::{ANNA, ANNA_LEAVES, Building, CONNECTION, stranger, wait};
use crate::provisioning::passes;
use spalla_consensus::Group;
use spalla_engine::declare::references;
use spalla_engine::provisioning::standing::Phase;
use spalla_engine::state::ledger::{Difference, Status};
use spalla_engine::{Command, State};
use spalla_shared::erasure::Erasure;
use spalla_shared::id::{Actor, DeviceId};
use spalla_shared::resource::{ResourceKey, ResourceKind};
use std::time::Duration;

fn colleagues(count: usize) -> String {
    (0..count).map(|at| format!("{{ kind: person, id: a{at}, cards: [ '5{at}' ] }}")).collect::<Vec<_>>().join("\n")
}

#[tokio::test(start_paused = true)]
async fn a_late_put_does_not_outlast_a_removal_and_none_is_confirmed_before_it() {
    for (delay, has_new_leader) in [(5, false), (5, true), (35, false), (35, true)] {
        let building = Building::with("{ kind: person, id: anna }").await;
        building.system().delay = Some(Duration::from_secs(delay));
        building.declare(ANNA).await;
        building.site.leadership.send_modify(|leadership| leadership.term += u64::from(has_new_leader));
        building.declare(ANNA_LEAVES).await;
        for _ in 0..delay {
            assert_eq!(building.phase("anna"), Phase::Removing);
            wait(1).await;
        }
        wait(45 - delay).await;
        assert_eq!((building.phase("anna"), building.opens("11"), building.tasks()), (Phase::Removed, "".into(), "".into()));
    }
}

#[tokio::test(start_paused = true)]
async fn a_late_put_is_undone_within_moments_also_after_it_has_counted_as_lost() {
    for withdrawal in [ANNA_LEAVES, "{ kind: person, id: anna, name: Anna, cards: [ '12' ] }"] {
        // Seconds until the put arrives, and tenths of a second for which the card may open then.
        for (delay, tenths_max) in [(30, 6), (100, 30), (600, 30)] {
            let building = Building::with("{ kind: person, id: anna }").await;
            building.system().delay = Some(Duration::from_secs(delay));
            building.declare(ANNA).await;
            building.declare(withdrawal).await;
            wait(delay - 8).await;
            building.site.leadership.send_modify(|leadership| leadership.term += 1);
            let mut open_ms = 0;
            for _ in 0..3_000 {
                open_ms += 10 * building.opens("11").len();
                tokio::time::sleep(Duration::from_millis(10)).await;
            }
            assert!((1..=tenths_max * 100).contains(&open_ms), "{open_ms} ms after {delay} s: {withdrawal}");
            assert!(building.phase("anna") >= Phase::Confirmed);

            building.jump_to(building.site.now().plus(3_700_000)).await;
            wait(5).await;
            building.system().read_count = 0;
            wait(5).await;
            assert_eq!(building.system().read_count, 0, "the watch ends");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_late_put_finds_no_record_in_which_it_could_restore_access() {
    const NEW_CARD: &str = "{ kind: person, id: anna, name: Anna, cards: [ '12' ], active: true }";
    for (changes, opened) in [(&[ANNA_LEAVES][..], ""), (&[NEW_CARD][..], "1"), (&[ANNA_LEAVES, NEW_CARD][..], "1")] {
        for has_new_leader in [false, true] {
            let building = Building::with(ANNA).await;
            building.system().needs_record = true;
            building.system().delay = Some(Duration::from_secs(100));
            building.declare(&ANNA.replace("Anna", "Anna Adler")).await;
            building.site.leadership.send_modify(|leadership| leadership.term += u64::from(has_new_leader));
            for change in changes {
                building.declare(change).await;
                wait(30).await;
            }
            building.system().is_down = true;
            wait(75).await;
            assert_eq!(["11", "12"].map(|card| building.opens(card)), ["", opened], "{changes:?}");
            assert!(building.standing("anna").known.unwrap().1.is_watched(building.site.now()));
            building.system().is_down = false;
            wait(10).await;
            assert_eq!(building.system().records.len(), opened.len(), "{changes:?}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn an_id_with_an_unanswered_put_gets_no_second_one_and_few_ids_are_used_up() {
    let building = Building::with("{ kind: person, id: anna }").await;
    building.system().needs_record = true;
    building.system().delay = Some(Duration::from_secs(400));
    building.declare(ANNA).await;
    for _ in 0..300 {
        building.system().delay = Some(Duration::from_secs(400));
        wait(1).await;
    }
    assert_eq!(building.standing("anna").known.unwrap().0, 9_005);
    building.declare(ANNA_LEAVES).await;
    building.system().is_down = true;
    wait(400).await;
    assert_eq!(building.system().records.len(), 6, "all puts have arrived");
    assert_eq!(building.opens("11"), "");
}

#[tokio::test(start_paused = true)]
async fn without_a_free_id_a_holder_waits_until_no_late_put_is_expected() {
    let building = Building::with(&format!("{ANNA}\n{}", CONNECTION.replace("9999", "9000"))).await;
    let opened = || ["11", "12"].map(|card| building.opens(card));
    building.system().needs_record = true;
    building.system().delay = Some(Duration::from_secs(200));
    building.declare(&ANNA.replace("Anna", "Anna Adler")).await;
    building.declare("{ kind: person, id: anna, name: Anna, cards: [ '12' ] }").await;
    wait(120).await;
    assert!(building.tasks().starts_with("lobby has not received"), "{}", building.tasks());
    building.system().is_down = true;
    wait(100).await;
    assert_eq!(opened(), ["", ""]);
    building.system().is_down = false;
    building.jump_to(building.site.now().plus(3_700_000)).await;
    wait(5).await;
    assert_eq!(opened(), ["", "1"]);
}

#[tokio::test(start_paused = true)]
async fn a_removal_raises_an_alarm_while_the_system_is_down_and_then_overtakes_all_others() {
    let building = Building::with(ANNA).await;
    building.system().is_down = true;
    building.declare(&colleagues(200)).await;
    building.declare(ANNA_LEAVES).await;
    assert_eq!((building.phase("anna"), building.phase("a0"), building.tasks()), (Phase::Removing, Phase::Pending, "".into()));
    wait(58).await;
    building.site.leadership.send_modify(|leadership| leadership.term += 1);
    wait(1).await;
    assert!(building.tasks().contains("lobby has not confirmed that access has ended"), "{}", building.tasks());
    building.system().is_down = false;
    wait(3).await;
    assert!(building.system().writes[1..3].contains(&"remove 9000".into()), "two writes run at once");
    assert_eq!(building.opens("510"), "1");
    building.declare("{ kind: person, id: a10, active: false }").await;
    assert_eq!((building.phase("a10"), building.phase("a99")), (Phase::Removed, Phase::Pending));
    wait(30).await;
    assert_eq!((building.system().records.len(), building.tasks()), (199, "".into()));
    let state = building.site.state().read();
    let of_alarm = state.outbox.items.iter().filter(|item| item.event.data.get("alarm").is_some());
    let kinds: Vec<&str> = of_alarm.map(|item| &*item.event.kind).collect();
    assert_eq!(kinds, ["spalla.access-system.overdue", "spalla.connection.alarm-ended"]);
}

#[tokio::test(start_paused = true)]
async fn changes_by_hand_are_reported_and_foreign_records_stay_as_they_are() {
    let building = Building::with(ANNA).await;
    let strangers = || (1..=1_000).chain([9_001]).map(stranger);
    building.system().records.extend(strangers());
    let of_anna = building.system().records[&9_000].clone();
    building.declare(&format!("{ANNA_LEAVES}\n{}", colleagues(2))).await;
    let [changed, deleted] = ["a0", "a1"].map(|person| building.standing(person).known.unwrap().0);
    let meddle = || {
        let records = &mut building.system().records;
        records.get_mut(&changed).unwrap().levels.insert("2".into());
        records.remove(&deleted);
        records.insert(9_000, of_anna.clone());
    };
    let opened = || ["50", "51", "11"].map(|card| building.opens(card));
    meddle();
    building.jump_to(building.site.now().plus(3_600_000)).await;
    wait(2).await;
    assert_eq!(["a0", "a1", "anna"].map(|person| building.phase(person)), [Phase::Drifted, Phase::Drifted, Phase::Removed]);
    assert_eq!(opened(), ["12", "", ""]);
    assert_eq!(building.standing("a0").status(), Some(&Status::Changed(Difference::Levels)));
    let found = building.site.state().read().ledgers["lobby"].comparison.clone().unwrap();
    assert_eq!((found.foreign, found.surplus_ids), (1_000, vec![9_001]));
    assert!(building.tasks().contains("Check the differences"));
    building.site.state().write().work_items.clear();
    building.jump_to(building.site.now().plus(3_600_000)).await;
    wait(2).await;
    assert!(building.tasks().contains("Check the differences"), "a task returns while its cause lasts");
    building.compare(true).await;
    assert_eq!(opened(), ["1", "1", ""]);

    building.declare(&CONNECTION.replace("report", "repair")).await;
    meddle();
    building.compare(false).await;
    assert_eq!(opened(), ["1", "1", ""]);
    assert!(strangers().all(|(id, record)| building.system().records[&id] == record));
}

#[tokio::test(start_paused = true)]
async fn an_ended_card_that_somebody_adds_to_a_record_is_removed_although_drift_is_only_reported() {
    for (card, phase, opened) in [
        ("{ kind: badge, holder: anna, card: '12', state: lost }", Phase::Confirmed, ""),
        ("{ kind: badge, holder: anna, card: '12', state: suspended }", Phase::Confirmed, ""),
        ("{ kind: person, id: ben, cards: [ '12' ], active: false }", Phase::Confirmed, ""),
        ("{ kind: person, id: ben }", Phase::Drifted, "1"),
    ] {
        let building = Building::with(ANNA).await;
        building.declare(card).await;
        building.system().records.get_mut(&9_000).unwrap().cards.insert("12".into());
        building.compare(false).await;
        assert_eq!(["11", "12"].map(|card| building.opens(card)), ["1", opened], "{card}");
        assert_eq!(building.phase("anna"), phase, "{card}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_record_that_the_system_refuses_or_stores_without_its_end_is_removed_and_tried_again() {
    for ignores_ends in [false, true] {
        let building = Building::with(ANNA).await;
        building.system().ignores_ends = ignores_ends;
        building.system().records.extend((!ignores_ends).then(|| stranger(1)));
        building.declare("{ kind: person, id: anna, cards: [ '71' ] }").await;
        wait(55).await;
        assert_eq!(building.phase("anna"), Phase::Failed);
        assert!(!building.system().records.contains_key(&9_000));
        assert!(building.system().writes.len() < 20);
        assert!(building.tasks().starts_with("lobby has not received the access"), "{}", building.tasks());
        assert!(building.standing("anna").known.unwrap().1.was_refused);
        *building.system() = Default::default();
        building.compare(true).await;
        assert_eq!((building.phase("anna"), building.opens("71"), building.tasks()), (Phase::Confirmed, "1".into(), "".into()));
    }
}

#[tokio::test(start_paused = true)]
async fn a_refused_card_leaves_the_other_cards_of_its_holder_but_none_that_has_ended() {
    let building = Building::with("{ kind: person, id: anna, cards: [ '11', '12' ] }").await;
    building.system().records.extend([stranger(1)]);
    for (cards, opened) in [("'11', '12', '71'", ["1", "1"]), ("'11', '71'", ["1", ""]), ("'71'", ["", ""])] {
        building.declare(&format!("{{ kind: person, id: anna, cards: [ {cards} ] }}")).await;
        wait(55).await;
        assert_eq!(["11", "12"].map(|card| building.opens(card)), opened, "{cards}");
        assert_eq!(building.phase("anna"), Phase::Failed);
    }
}

#[tokio::test(start_paused = true)]
async fn a_record_that_may_have_been_renamed_is_not_removed_until_it_is_back_or_a_person_confirms_its_deletion() {
    for is_back in [false, true] {
        let building = Building::with(&format!("{ANNA}\n{}", CONNECTION.replace("report", "repair"))).await;
        building.system().has_editable_ids = true;
        let renamed = building.system().records.remove(&9_000).unwrap();
        building.compare(false).await;
        building.compare(true).await;
        assert_eq!(building.phase("anna"), Phase::Drifted, "a twin would hide it");
        building.declare(ANNA_LEAVES).await;
        building.compare(true).await;
        wait(55).await;
        assert_eq!(building.phase("anna"), Phase::Removing);
        assert!(building.tasks().contains("has not confirmed that access has ended"), "{}", building.tasks());
        if is_back {
            building.system().records.insert(9_000, renamed);
        } else {
            building.request(false, Some(9_000)).await;
        }
        wait(5).await;
        assert_eq!(building.phase("anna"), Phase::Removed);
        assert!(building.system().records.is_empty());
    }
}

#[tokio::test(start_paused = true)]
async fn a_full_range_of_ids_is_reported_and_stops_no_removal() {
    let building = Building::with(&format!("{ANNA}\n{}", CONNECTION.replace("9999", "9000"))).await;
    building.declare(&colleagues(3)).await;
    wait(55).await;
    assert!(building.site.state().read().ledgers["lobby"].health.problem.as_deref().unwrap().starts_with("no free id"));
    assert!(building.tasks().contains("has not received"));
    building.declare(ANNA_LEAVES).await;
    assert!(building.system().records.is_empty());
}

#[tokio::test(start_paused = true)]
async fn an_erased_person_leaves_the_ledger_at_once_and_the_system_when_it_is_back() {
    let building = Building::with(ANNA).await;
    building.system().is_down = true;
    let mut erasure = Erasure::empty("erased-1", "salt", building.site.now());
    erasure.add_id("anna");
    let (resources, deleted, erasures) = (Vec::new(), Vec::new(), vec![erasure]);
    building.site.apply(Command::Site(spalla_engine::SiteCommand::Mirror {
        resources,
        semantics: 3,
        flows: None,
        upto: None,
        deleted,
        erasures,
    }));
    let stored = State::from_bytes(&building.site.state().read().to_bytes()).unwrap().ledgers;
    assert!(stored["lobby"].records.len() == 1 && !format!("{stored:?}").contains("anna"));
    wait(5).await;
    building.system().is_down = false;
    wait(5).await;
    assert!(building.system().records.is_empty());
}

#[tokio::test(start_paused = true)]
async fn records_end_with_the_key_access_or_a_person_is_asked_to_remove_them() {
    for is_down in [false, true] {
        let building = Building::with(ANNA).await;
        let deletion =
            references::deletion(&building.mesh.state().read(), &ResourceKey::new(ResourceKind::Device, "hq/lab"), Actor::system());
        assert!(deletion.unwrap_err().message.contains("has a level for it"));
        building.system().is_down = is_down;
        building.declare(&format!("{} }}", CONNECTION.split(", access").next().unwrap())).await;
        let (resources, deleted, erasures) = (Vec::new(), vec![ResourceKey::new(ResourceKind::Connection, "lobby")], Vec::new());
        building.site.apply(Command::Site(spalla_engine::SiteCommand::Mirror {
            resources,
            semantics: 3,
            flows: None,
            upto: None,
            deleted,
            erasures,
        }));
        assert_eq!((building.opens("11") == "1", building.tasks().contains("numbers 9000 to 9000")), (is_down, is_down));
    }
}

#[tokio::test(start_paused = true)]
async fn a_pass_counts_as_working_only_at_the_doors_that_the_system_has_confirmed() {
    let building = Building::with(&CONNECTION.replace(", hq/lab: '2'", "")).await;
    building.system().is_down = true;
    building.site.issue("holder: vera, shortCode: true", &[("hq/front", "10:00", "12:00"), ("hq/lab", "10:00", "12:00")]);
    let pass = building.site.state().read().credentials.keys().next().unwrap().clone();
    let (groups, doors) = (building.groups(), ["hq/front", "hq/lab", "hq/own"].map(DeviceId::new));
    let unconfirmed =
        |has_replica: bool| passes::unconfirmed(&groups.mesh, |_| has_replica.then(|| groups.site.clone()), &pass, doors.iter());
    wait(5).await;
    assert_eq!(unconfirmed(true), [&doors[0], &doors[1]]);
    building.system().is_down = false;
    wait(5).await;
    assert_eq!(unconfirmed(true), [&doors[1]], "it has no level");
    assert_eq!(unconfirmed(false), [&doors[0], &doors[1]]);
}
