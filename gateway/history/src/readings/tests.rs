use super::*;
use std::ops::Range;
use tempfile::TempDir;

const DAY: i64 = 20_000;
const MIDNIGHT: i64 = DAY * MINUTES_PER_DAY;
const COLD: &str = "hq/cold/temperature";
const FIRST: NodeId = NodeId(1);
const SECOND: NodeId = NodeId(2);

fn hq() -> SiteId {
    SiteId::new("hq")
}

fn new_file() -> (TempDir, Readings) {
    let folder = tempfile::tempdir().unwrap();
    let readings = Readings::in_folder(folder.path());
    (folder, readings)
}

/// `minutes`: since the beginning of `DAY`.
fn record(readings: &Readings, gateway: NodeId, minutes: Range<i64>, value: i64) {
    let rows: Vec<_> = minutes.map(|minute| TailRow { gateway, minute: MIDNIGHT + minute, values: vec![(COLD.into(), value)] }).collect();
    readings.append(&hq(), &rows).unwrap();
}

fn course(readings: &Readings, minutes: Range<i64>) -> Course {
    readings.course(&hq(), COLD, MIDNIGHT + minutes.start..MIDNIGHT + minutes.end).unwrap()
}

fn gaps(readings: &Readings, minutes: Range<i64>) -> Vec<(i64, i64)> {
    course(readings, minutes).gaps().into_iter().map(|gap| (gap.start - MIDNIGHT, gap.end - MIDNIGHT)).collect()
}

#[test]
fn a_chunk_is_the_same_after_it_was_stored_and_other_bytes_never_panic() {
    let mut random = fastrand::Rng::with_seed(7);
    for _ in 0..200 {
        let (mut chunk, spread, gaps) = (Chunk::default(), 1_i64 << random.u32(0..=52), random.u8(..));
        let step = [1, 100, 1_000][random.usize(..3)];
        for minute in 0..MINUTES_PER_DAY {
            if random.u8(..) >= gaps {
                chunk.set(minute, random.i64(-spread..=spread) / step * step);
            }
        }
        let mut bytes = chunk.encode();
        assert_eq!(Chunk::decode(&bytes).unwrap(), chunk);
        let at = random.usize(..bytes.len());
        bytes[at] ^= random.u8(1..);
        assert!(Chunk::decode(&bytes).ok().is_none_or(|decoded| decoded == chunk), "damage must not become other values");
        crate::fuzzing::read_readings(&std::iter::repeat_with(|| random.u8(..)).take(at).collect::<Vec<_>>());
    }
    assert_eq!(Chunk::decode(&Chunk::default().encode()).unwrap().count(), 0);
}

#[test]
fn a_course_joins_recordings_and_is_the_same_before_and_after_its_seal() {
    let (_folder, readings) = new_file();
    record(&readings, FIRST, 1_400..1_430, 4_100);
    record(&readings, SECOND, 1_435..1_445, -18_000);
    let slices = course(&readings, 1_400..1_450).slices(20);
    let summary: Vec<_> = slices.iter().map(|slice| (slice.readings, slice.missing, slice.range)).collect();
    assert_eq!(summary, [(20, 0, Some((4_100, 4_100))), (15, 5, Some((-18_000, 4_100))), (5, 5, Some((-18_000, -18_000)))]);
    for (today, sealed) in [(DAY, 0), (DAY + 1, 1), (DAY + 3, 2), (DAY + 4, 3)] {
        readings.seal(FIRST, today).unwrap();
        assert_eq!(readings.sealed_days(&hq()).unwrap().len(), sealed, "another gateway gets two days to send its own");
        assert_eq!(course(&readings, 1_400..1_450).slices(20), slices);
        assert_eq!(gaps(&readings, 1_400..1_450), [(1_430, 1_435), (1_445, 1_450)]);
    }
}

#[test]
fn a_copy_survives_its_gateway_and_is_completed_when_that_returns() {
    let ((_a, first), (_b, second)) = (new_file(), new_file());
    record(&first, FIRST, 0..100, 4_000);
    second.import_file(&first).unwrap();
    record(&first, FIRST, 100..102, 4_000);
    second.seal(SECOND, DAY + 3).unwrap();
    assert_eq!(gaps(&second, 0..102), [(100, 102)]);

    // It starts, and fetches the shorter day before it has sealed its own.
    first.import_file(&second).unwrap();
    first.seal(FIRST, DAY + 3).unwrap();
    second.import_file(&first).unwrap();
    for readings in [&first, &second] {
        assert_eq!(gaps(readings, 0..102), []);
    }
    assert_eq!(first.sealed_days(&hq()).unwrap(), second.sealed_days(&hq()).unwrap());
}

#[test]
fn a_changed_or_deleted_chunk_fails_its_proof_and_is_not_copied() {
    let (_folder, readings) = new_file();
    record(&readings, FIRST, 0..10, 12_000);
    readings.seal(FIRST, DAY + 1).unwrap();
    let hash = Some(readings.sealed_days(&hq()).unwrap().remove(0).hash);
    let proof = |readings: &Readings| readings.prove(&hq(), &[course(readings, 0..10)]).unwrap();
    assert_eq!(proof(&readings), [DayProof { day: DAY, gateway: FIRST, hash: hash.clone(), is_intact: true }]);

    let mut nicer = Chunk::default();
    (0..10).for_each(|minute| nicer.set(minute, 4_000));
    readings.write(|file| file.execute("UPDATE chunks SET data = ?1", [nicer.encode()]).map(drop)).unwrap();
    let (_other, copy) = new_file();
    copy.import_file(&readings).unwrap();
    assert_eq!(gaps(&copy, 0..10), [(0, 10)]);
    for readings in [&readings, &copy] {
        assert_eq!(proof(readings), [DayProof { day: DAY, gateway: FIRST, hash: hash.clone(), is_intact: false }]);
    }
}

#[test]
fn a_shorter_retention_applies_only_to_later_days() {
    let (_folder, readings) = new_file();
    for (day, kept_days) in [(0, 30), (1, 5)] {
        readings.set_retention(&hq(), &BTreeMap::from([(COLD.into(), kept_days)])).unwrap();
        record(&readings, FIRST, day * MINUTES_PER_DAY..day * MINUTES_PER_DAY + 1, 1);
        readings.seal(FIRST, DAY + day + 1).unwrap();
    }
    for (today, expected) in [(6, vec![0, 1]), (7, vec![0]), (30, vec![0]), (31, vec![])] {
        readings.prune(DAY + today).unwrap();
        let days: Vec<i64> = readings.sealed_days(&hq()).unwrap().iter().map(|sealed| sealed.day - DAY).collect();
        assert_eq!(days, expected, "on day {today}");
        assert_eq!(course(&readings, 0..2 * MINUTES_PER_DAY).slices(u32::MAX)[0].readings as usize, expected.len());
    }
}

#[test]
fn a_day_that_a_wrong_clock_has_sealed_early_gets_its_other_minutes() {
    let (_folder, readings) = new_file();
    record(&readings, FIRST, 0..5, 1_000);
    readings.seal(FIRST, DAY + 400).unwrap();
    readings.mark_audited(&readings.sealed_days(&hq()).unwrap()[0]).unwrap();
    record(&readings, FIRST, 3..8, 2_000);
    readings.seal(FIRST, DAY + 1).unwrap();
    let sealed = readings.sealed_days(&hq()).unwrap().remove(0);
    assert_eq!((sealed.readings, sealed.is_audited), (8, false));
    assert_eq!(course(&readings, 0..8).slices(8)[0].sum, 5 * 1_000 + 3 * 2_000);
}

#[test]
fn a_value_is_kept_to_three_decimals_or_not_at_all() {
    for (reading, kept) in [("-18.5", Some(-18_500)), ("0.0006", Some(1)), ("true", Some(1_000)), ("5e12", None), ("\"4\"", None)] {
        assert_eq!(to_thousandths(&spalla_shared::value::Value::from_json(reading).unwrap()), kept, "{reading}");
    }
}
