//! Runs the fuzz target `packet` on the stable toolchain: with its seeds, and with inputs mutated from a fixed random seed.
//! `FUZZ_ROUNDS=100000 cargo test --profile profiling -p spalla-broker --test packet_fuzz` runs more rounds.

#[path = "../../tests/fuzz/bodies/packet.rs"]
mod packet;

use std::path::Path;

/// Takes a few seconds in a debug build.
const ROUNDS: u64 = 1_500;

fn seeds() -> Vec<Vec<u8>> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/fuzz/seeds/packet");
    let mut files: Vec<_> = std::fs::read_dir(folder).expect("seeds").map(|entry| entry.expect("an entry").path()).collect();
    files.sort();
    assert!(files.len() > 5, "seeds");
    files.into_iter().map(|file| std::fs::read(file).expect("a seed")).collect()
}

/// Pseudo-random numbers that are the same in every run.
struct Random(u64);

impl Random {
    fn below(&mut self, limit: usize) -> usize {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        (self.0 >> 11) as usize % limit.max(1)
    }
}

#[test]
fn arbitrary_input_gets_well_formed_responses_and_does_no_damage() {
    let seeds = seeds();
    seeds.iter().for_each(|seed| packet::run(seed));
    let rounds = std::env::var("FUZZ_ROUNDS").ok().and_then(|rounds| rounds.parse().ok()).unwrap_or(ROUNDS);
    let mut random = Random(0x5EED_0002);
    for _ in 0..rounds {
        let mut bytes = seeds[random.below(seeds.len())].clone();
        for _ in 0..=random.below(4) {
            let (at, len) = (random.below(bytes.len()), 1 + random.below(12));
            let end = (at + len).min(bytes.len());
            match random.below(4) {
                0 if at < bytes.len() => bytes[at] = random.below(256) as u8,
                1 => drop(bytes.drain(at..end)),
                2 => {
                    let piece = bytes[at..end].to_vec();
                    bytes.splice(at..at, piece);
                }
                _ => {
                    let other = &seeds[random.below(seeds.len())];
                    let from = random.below(other.len());
                    let piece = other[from..(from + len * 4).min(other.len())].to_vec();
                    bytes.splice(at..end, piece);
                }
            }
        }
        packet::run(&bytes);
    }
}
