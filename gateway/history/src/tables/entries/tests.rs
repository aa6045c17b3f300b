use super::exchange::{digests, page};
use super::*;
use crate::History;
use spalla_consensus::RecordSink;
use spalla_engine::Record;
use spalla_engine::record::InstanceStatus;
use spalla_engine::state::register::Stay;
use spalla_shared::erasure::Erasure;
use spalla_shared::id::{Actor, GroupId};
use spalla_shared::value::Value;

const DAY: i64 = 86_400_000;
const REGISTER: &str = r#"{"name":"pass","key":"number","kept_days":30,
    "fields":[{"name":"number"},{"name":"carrier","personal":true},{"name":"phone","type":"phone","personal":true}]}"#;

fn entry(number: i64, carrier: &str) -> ClosedEntry {
    let at = Timestamp(number * DAY / 4);
    let values = [("number", format!("P-{number}")), ("carrier", carrier.to_owned()), ("phone", "+4915123456789".to_owned())];
    let due = (number % 3 == 0).then_some(at.plus(10));
    let entry = RegisterEntry {
        register: "pass".into(),
        site: Some(SiteId::new(if number % 2 == 0 { "north" } else { "south" })),
        label: values[0].1.as_str().into(),
        search: format!("p-{number}\n{}", carrier.to_lowercase()).into(),
        values: Value::object(values.map(|(name, text)| (name, Value::from(text)))),
        opened_at: at,
        opened_by: Actor::system(),
        began_at: Some(at),
        due: None,
        stays: vec![Stay { stage: "Out".into(), entered_at: at, left_at: Some(at.plus(50)), due, by: None, result: None }],
        changes: Vec::new(),
        revision: 1,
        run: None,
        is_refused: false,
        closed: Some((at.plus(50), InstanceStatus::Completed)),
    };
    (InstanceId::new(format!("e{number:03}")), Arc::new(entry))
}

fn open() -> (tempfile::TempDir, History) {
    let folder = tempfile::tempdir().unwrap();
    let history = History::open(folder.path(), Box::new(|reason| panic!("{reason}"))).unwrap();
    (folder, history)
}

fn append(history: &History, index: i64, (id, entry): ClosedEntry) {
    let record = Record { index: index as u64, ordinal: 0, at: entry.opened_at, body: RecordBody::EntryClosed { id, entry } };
    history.append(&GroupId::mesh(), index as u64, vec![record]);
}

fn everything() -> EntryFilter {
    let sites = ["north", "south"].map(|site| (SiteId::new(site), Timestamp(0), Timestamp::MAX)).to_vec();
    EntryFilter { register: "pass".into(), sites, ..EntryFilter::default() }
}

fn rules(now: i64, erasures: Vec<Erasure>) -> Arc<EntryRules> {
    let registers = [("pass".into(), Arc::new(serde_json::from_str(REGISTER).unwrap()))].into();
    Arc::new(EntryRules { registers, erasures, now: Timestamp(now) })
}

#[tokio::test(flavor = "multi_thread")]
async fn pages_have_what_the_filter_matches_whether_it_is_committed_or_not() {
    let (_folder, history) = open();
    let all: Vec<ClosedEntry> = (1..=40).map(|number| entry(number, if number % 5 == 0 { "Ada Garcia 100%" } else { "Ben" })).collect();
    for (index, one) in (1..).zip(&all) {
        append(&history, index, one.clone());
        if index == 25 {
            history.commit();
        }
    }
    let periods =
        vec![(SiteId::new("north"), Timestamp(DAY), Timestamp(8 * DAY)), (SiteId::new("south"), Timestamp(0), Timestamp(2 * DAY))];
    let filters = [
        (everything(), 40),
        (EntryFilter { only_late: true, ..everything() }, 13),
        (EntryFilter { search_forms: vec!["0%".into(), "p-7".into()], ..everything() }, 9),
        (EntryFilter { search_forms: vec!["p-7".into()], name: Some("García, Ada".into()), ..everything() }, 9),
        (EntryFilter { sites: periods, ..everything() }, 18),
        (EntryFilter { sites: Vec::new(), ..everything() }, 0),
    ];
    for (filter, count) in filters {
        let expected: Vec<ClosedEntry> = all.iter().rev().filter(|(_, entry)| filter.matches(entry, Timestamp::MAX)).cloned().collect();
        let mut found: Vec<ClosedEntry> = Vec::new();
        for _ in 0..=count / 7 {
            let before = found.last().map(|(id, entry)| (entry.listed_at(), id.clone()));
            let (page, total) = history.reader().closed_entries(filter.clone(), before, 7).await.unwrap();
            assert_eq!(total, count, "{filter:?}");
            found.extend(page);
        }
        assert_eq!(found, expected, "{filter:?}");
        assert_eq!(history.reader().fold_closed_entries(filter, 0, |count, _, _| *count += 1).await.unwrap(), count);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn erasure_and_retention_remove_values_and_keep_the_stages() {
    let (_folder, history) = open();
    for (number, carrier) in [(1, "Ben Old"), (200, "Ada Lovelace"), (201, "Ben Young"), (300, "Ada Lovelace")] {
        append(&history, number, entry(number, carrier));
    }
    let mut erasure = Erasure::empty("erased-1", "salt", Timestamp(60 * DAY));
    erasure.add_text("Ada Lovelace");
    let rules = rules(60 * DAY, vec![erasure]);
    assert_eq!((history.erase_from_entries(&rules).unwrap(), history.expire_entries(&rules).unwrap()), (1, 1));
    assert_eq!((history.erase_from_entries(&rules).unwrap(), history.expire_entries(&rules).unwrap()), (0, 0));
    // A building that was cut off closes one later, and another gateway has not erased yet.
    append(&history, 301, entry(202, "Ada Lovelace"));
    history.import_entries(&rules, vec![entry(203, "Ada Lovelace")]).unwrap();
    assert_eq!(history.erase_from_entries(&rules).unwrap(), 1);

    let (found, _) = history.reader().closed_entries(everything(), None, 10).await.unwrap();
    let fields: Vec<usize> = found.iter().map(|(_, entry)| entry.values.as_object().unwrap().len()).collect();
    assert_eq!(fields, [3, 1, 1, 3, 1, 0], "she has come again on day 75");
    assert!(found.iter().all(|(_, entry)| entry.stays.len() == 1));
    let search = EntryFilter { search_forms: vec!["ada".into(), "old".into()], ..everything() };
    assert_eq!(history.reader().closed_entries(search, None, 10).await.unwrap().1, 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn copying_the_days_that_differ_gives_both_gateways_all_entries() {
    let (first, second) = (open(), open());
    (1..=20).for_each(|number| append(&first.1, number, entry(number, "Ada")));
    (15..=30).for_each(|number| append(&second.1, number, entry(number, "Ada")));
    let read = async |history: &History| {
        history.commit();
        history.reader().query(|view| digests(view.connection)).await.unwrap()
    };
    for (from, to) in [(&first.1, &second.1), (&second.1, &first.1)] {
        let own = read(to).await;
        for (day, _) in read(from).await.into_iter().filter(|(day, digest)| own.get(day) != Some(digest)) {
            let entries = from.reader().query(move |view| page(view.connection, day, &(day * DAY, String::new()))).await.unwrap();
            to.import_entries(&rules(0, Vec::new()), entries).unwrap();
        }
    }
    assert_eq!(read(&first.1).await, read(&second.1).await);
    assert_eq!(first.1.reader().closed_entries(everything(), None, 1).await.unwrap().1, 30);
}
