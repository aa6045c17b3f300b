use super::*;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

const TEXTS: [&str; 8] = ["", "00ff12ab", "00FF", "abc", "visitor-00ff12ab", "visitor-", "李丽", "Müller,\n\"Kai\""];
const TIMES: [i64; 5] = [i64::MIN, -1, 0, 1_795_424_400_000, i64::MAX];

fn text(random: &mut StdRng) -> Arc<str> {
    TEXTS[random.random_range(0..TEXTS.len())].into()
}

fn time(random: &mut StdRng) -> Timestamp {
    Timestamp(TIMES[random.random_range(0..TIMES.len())])
}

fn maybe<T>(random: &mut StdRng, make: impl Fn(&mut StdRng) -> T) -> Option<T> {
    random.random_bool(0.7).then(|| make(random))
}

fn several<T>(random: &mut StdRng, make: impl Fn(&mut StdRng) -> T) -> Vec<T> {
    (0..random.random_range(0..3)).map(|_| make(random)).collect()
}

fn visitor(random: &mut StdRng) -> Visitor {
    let [company, email, phone, plate] = [(); 4].map(|()| maybe(random, text));
    Visitor { name: text(random), company, email, phone, plate }
}

fn journey(random: &mut StdRng, name: &str) -> Journey {
    let id_check = |random: &mut StdRng| {
        let by = Actor::new(&*text(random));
        IdCheck { is_valid: random.random(), by, at: time(random), document: None }
    };
    let signature = |random: &mut StdRng| {
        let [title, version, hash, name] = [(); 4].map(|()| text(random));
        Signature { title, version, hash, name, at: time(random), is_on_paper: random.random() }
    };
    let visit_kind = maybe(random, text);
    Journey {
        values: visit_kind.as_ref().map_or(Value::Null, |_| Value::object([("bed", Value::String(text(random)))])),
        visit_kind,
        flow: text(random),
        instance: maybe(random, text).map(InstanceId::new),
        reference: maybe(random, text),
        visitor_id: text(random).into(),
        name_key: name_key(name).into(),
        kind: KINDS[random.random_range(0..KINDS.len())],
        code: maybe(random, text),
        series: maybe(random, text).map(InstanceId::new),
        is_daily: random.random(),
        id_check: maybe(random, id_check),
        signature: maybe(random, signature),
        cleared: several(random, text),
        is_admitted: random.random(),
        space: maybe(random, text),
        former: several(random, visitor),
        former_passes: several(random, text),
        ..Journey::default()
    }
}

fn stub(random: &mut StdRng) -> Stub {
    let visitor = visitor(random);
    let visit = Visit {
        state: VisitState::ALL[random.random_range(0..VisitState::ALL.len())],
        reason: maybe(random, text),
        site: maybe(random, text).map(SiteId::new),
        host: maybe(random, text).map(Into::into),
        room: maybe(random, text),
        from: maybe(random, time),
        until: maybe(random, time),
        credential: maybe(random, text),
        arrived_at: maybe(random, time),
        left_at: maybe(random, time),
        changed_at: time(random),
        journey: maybe(random, |random| Box::new(journey(random, &visitor.name))),
        visitor,
        ..Visit::new(time(random))
    };
    Stub { id: InstanceId::new(text(random)), visit, is_replaceable: random.random(), batch: 7 }
}

#[test]
fn every_stub_is_read_as_it_was_written() {
    let random = &mut StdRng::seed_from_u64(1);
    let stubs: Vec<Stub> = (0..500).map(|_| stub(random)).collect();
    assert_eq!(decode(7, &encode(&stubs), |_, _| true), Some(stubs));
}

#[test]
fn damaged_bytes_are_refused_or_read_as_a_valid_stub() {
    let random = &mut StdRng::seed_from_u64(2);
    for _ in 0..3_000 {
        let mut bytes = encode(&[stub(random)]);
        let position = random.random_range(1..bytes.len());
        assert_eq!(decode(7, &bytes[..position], |_, _| true), None);
        bytes[position] = random.random();
        if let Some(stubs) = decode(7, &bytes, |_, _| true) {
            assert_eq!(decode(7, &encode(&stubs), |_, _| true), Some(stubs));
        }
    }
}
