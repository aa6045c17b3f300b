use super::*;
use crate::queries::rows::VisibleInstances;
use crate::tables::traces;
use spalla_engine::Record;
use spalla_engine::record::TaskRecord;
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::id::SiteId;
use std::sync::Arc;

const COUNT: u64 = 24;

/// Instance `n` starts in entry `2n + 1`, and most end seven entries later. The start of each fifth one is missing.
fn entries() -> Vec<Arc<Entry>> {
    let entry = |index: u64, number: u64, body: RecordBody| {
        let at = Timestamp(signed(index / 3));
        let line =
            TaskRecord { instance: id(number), reference: "/do".into(), name: "".into(), event: "started".into(), data: Value::Null };
        let records = (0..).zip([body, RecordBody::Task(line)]).map(|(ordinal, body)| Record { index, ordinal, at, body }).collect();
        Arc::new(Entry::new(&GroupId::new(["mesh", "site:hq"][number as usize % 2]), index, records))
    };
    let mut entries = Vec::new();
    for number in 0..COUNT {
        let one_of = |texts: [&'static str; 3]| texts[number as usize % 3];
        let flow = FlowKey { namespace: one_of(["a", "a", "b"]).into(), name: one_of(["x", "y", "y"]).into(), version: "1.0.0".into() };
        let by = Actor::new(["system", "user:anna", "user:anna", "user:ben"][number as usize % 4]);
        let business_key = (number % 4 > 0).then(|| one_of(["k", "MÜ-L 305", "m"]).into());
        if number % 5 > 0 {
            let started = RecordBody::InstanceStarted { instance: id(number), flow, business_key, input: Value::Int(1), by };
            entries.push(entry(2 * number + 1, number, started));
        }
        let status = if number % 7 < 3 { InstanceStatus::Faulted } else { InstanceStatus::Completed };
        let site = number.is_multiple_of(4).then(|| SiteId::new(one_of(["hq", "plant", "hq"])));
        if number % 7 < 6 {
            let ended = RecordBody::InstanceEnded { instance: id(number), status, output: Value::Int(2), problem: None, site };
            entries.push(entry(2 * number + 8, number, ended));
        }
    }
    entries.sort_by_key(|entry| entry.index);
    entries
}

fn id(number: u64) -> InstanceId {
    InstanceId::new(format!("i{number}"))
}

fn filters() -> Vec<InstanceFilter> {
    let all = InstanceFilter::default;
    let text = |text: &str| Some(text.to_owned());
    vec![
        InstanceFilter { limit: 5, ..all() },
        InstanceFilter { group: Some(GroupId::mesh()), ..all() },
        InstanceFilter { status: text("running"), ..all() },
        InstanceFilter { ended: true, ..all() },
        InstanceFilter { flow_part: text("y:1"), ..all() },
        InstanceFilter { flows: Some(["a/y".to_owned()].into()), ..all() },
        InstanceFilter { namespace: text("b"), ..all() },
        InstanceFilter { name: text("x"), ..all() },
        InstanceFilter { business_key: text("k"), ..all() },
        InstanceFilter { key_part: text("ul30"), ..all() },
        InstanceFilter { started_before: Some(Timestamp(7)), ..all() },
        InstanceFilter { before: Some((Timestamp(7), id(11))), ..all() },
        InstanceFilter { started_by_person: Some("user:anna".into()), ..all() },
        InstanceFilter {
            visible: Some(VisibleInstances { sites: [SiteId::new("plant")].into(), started_by: "user:anna".into() }),
            ..all()
        },
    ]
}

#[test]
fn answers_are_the_same_before_and_after_a_commit() {
    let entries = entries();
    let answers = |committed: usize| {
        let folder = tempfile::tempdir().unwrap();
        let mut connection = crate::database::schema::open_for_writing(&folder.path().join("history.db")).unwrap();
        let transaction = connection.transaction().unwrap();
        for commit in entries[..committed].chunks(9) {
            let commit: Vec<&Entry> = commit.iter().map(|entry| &**entry).collect();
            write(&transaction, &commit).unwrap();
            traces::write(&transaction, &commit).unwrap();
        }
        let view = View::new(&transaction, entries[committed..].to_vec()).unwrap();
        let lists: Vec<_> = filters().iter().map(|filter| (list(&view, filter).unwrap(), total(&view, filter).unwrap())).collect();
        let one = |number| (find(&view, &id(number)).unwrap(), traces::page_of_instance(&view, &id(number), (0, 0), 9).unwrap());
        (lists, (0..COUNT).map(one).collect::<Vec<_>>(), ended_after(&view, &GroupId::mesh(), 12, 6).unwrap())
    };
    let stored = answers(entries.len());
    for ((page, _), filter) in stored.0.iter().zip(filters()) {
        assert!((1..COUNT as usize - 1).contains(&page.rows.len()), "{filter:?} selects some instances");
    }
    assert_eq!(stored.1[1].1.rows.len(), 2);
    for committed in [0, 10, 25] {
        assert_eq!(answers(committed), stored, "{committed} entries are committed");
    }
}
