use super::*;
use spalla_shared::envelope;
use std::collections::BTreeSet;

/// The same numbers in each run.
fn next_below(seed: &mut u64, end: u64) -> u64 {
    *seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
    (*seed >> 33) % end
}

fn assert_same(map: &SharedMap<u64, u64>, model: &BTreeMap<u64, u64>) {
    assert_eq!(map.len(), model.len());
    assert!(map.iter().eq(model.iter()) && map.iter().rev().eq(model.iter().rev()));
    assert_eq!(envelope::encode(map), envelope::encode(model));
    assert_eq!(format!("{map:?}"), format!("{model:?}"));
    assert_eq!(envelope::decode::<SharedMap<u64, u64>>(&envelope::encode(model)).unwrap(), *map);
}

#[test]
fn it_behaves_like_a_btree_map_and_its_copies_never_change() {
    let mut seed = 1;
    let mut map = SharedMap::<u64, u64>::new();
    let mut model = BTreeMap::<u64, u64>::new();
    let mut copies = Vec::new();
    for step in 0..20_000_u64 {
        let key = next_below(&mut seed, 1_000);
        // The map grows and shrinks in turn, so that chunks are split and removed.
        let is_growing = step % 8_000 < 4_000;
        match next_below(&mut seed, 400) {
            0 => {
                map.retain(|own, _| !(key..key + 150).contains(own));
                model.retain(|own, _| !(key..key + 150).contains(own));
            }
            1 => map.values_mut().chain(model.values_mut()).for_each(|value| *value += 1),
            2..10 => assert_eq!(map.pop_first(), model.pop_first()),
            10..50 => map.get_mut(&key).into_iter().chain(model.get_mut(&key)).for_each(|value| *value += 1),
            50..90 => {
                let last = key + next_below(&mut seed, 200);
                assert!(map.range(key..last).eq(model.range(key..last)));
                assert!(map.range(..=key).rev().eq(model.range(..=key).rev()));
                let after = (Bound::Excluded(key), Bound::Unbounded);
                assert!(map.range(after).eq(model.range(after)));
            }
            90..330 if is_growing => assert_eq!(map.insert(key, step), model.insert(key, step)),
            _ => assert_eq!(map.remove(&key), model.remove(&key)),
        }
        assert_eq!(map.get(&key), model.get(&key));
        if step % 500 == 0 {
            copies.push((map.clone(), model.clone()));
        }
    }
    assert!(copies.iter().any(|(copy, _)| copy.chunks.len() > 4));
    copies.iter().for_each(|(copy, model)| assert_same(copy, model));
}

#[test]
fn a_change_copies_one_chunk_of_a_map_of_any_size() {
    for len in [1_000, 20_000] {
        let original: SharedMap<u64, u64> = (0..len).map(|key| (2 * key, 0)).collect();
        let mut copy = original.clone();
        copy.insert(501, 1);
        copy.retain(|key, _| *key != 502);
        let moved = original.iter().filter(|(key, value)| copy.get(*key).is_some_and(|own| !std::ptr::eq(own, *value)));
        assert!(moved.count() <= CHUNK_LEN_MAX);
    }
}

#[test]
fn a_set_is_encoded_like_a_btree_set() {
    let model: BTreeSet<u64> = (0..200).collect();
    let set: SharedSet<u64> = envelope::decode(&envelope::encode(&model)).unwrap();
    assert_eq!(envelope::encode(&set), envelope::encode(&model));
    assert!(set.range(70..).eq(model.range(70..)));
}
