//! Runs the fuzz targets `document` and `apply` on the stable toolchain: with their seeds, and with mutations from a fixed random seed.
//! For more rounds: `FUZZ_ROUNDS=100000 cargo test --profile profiling -p spalla-engine --test engine_fuzz`.

#[path = "../../../tests/fuzz/bodies/apply.rs"]
mod apply;
#[path = "../../../tests/fuzz/bodies/document.rs"]
mod document;

use spalla_shared::id::{GroupId, derived_u64};
use std::path::Path;

/// Takes a few seconds in a debug build.
const ROUNDS: u64 = 60;

fn rounds() -> u64 {
    std::env::var("FUZZ_ROUNDS").ok().and_then(|rounds| rounds.parse().ok()).unwrap_or(ROUNDS)
}

fn seeds(target: &str) -> Vec<Vec<u8>> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/fuzz/seeds").join(target);
    let mut files: Vec<_> = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).collect();
    files.sort();
    assert!(!files.is_empty(), "no seeds for {target}");
    files.into_iter().map(|file| std::fs::read(file).unwrap()).collect()
}

/// Pseudo-random numbers, the same in every run.
struct Rng {
    round: u64,
    drawn: u32,
}

impl Rng {
    fn below(&mut self, limit: usize) -> usize {
        self.drawn += 1;
        usize::try_from(derived_u64(&GroupId::mesh(), self.round, self.drawn, "fuzz") % limit.max(1) as u64).unwrap_or(0)
    }
}

/// A seed with some bytes changed, removed, repeated, or replaced by a part of another seed.
fn mutated(seeds: &[Vec<u8>], rng: &mut Rng) -> Vec<u8> {
    let mut bytes = seeds[rng.below(seeds.len())].clone();
    for _ in 0..=rng.below(4) {
        let (at, len) = (rng.below(bytes.len()), 1 + rng.below(12));
        let end = (at + len).min(bytes.len());
        match rng.below(5) {
            0 if at < bytes.len() => bytes[at] = u8::try_from(rng.below(256)).unwrap_or(0),
            1 => drop(bytes.drain(at..end)),
            2 => {
                let piece = bytes[at..end].to_vec();
                bytes.splice(at..at, piece);
            }
            3 => {
                let other = &seeds[rng.below(seeds.len())];
                let from = rng.below(other.len());
                let piece = other[from..(from + len * 4).min(other.len())].to_vec();
                bytes.splice(at..end, piece);
            }
            _ => {
                const TOKENS: [&str; 12] = ["${ ", " }", "\n", "  ", ": ", "- ", "{", "[", "do:", "then: ", "'", "&a *a"];
                bytes.splice(at..at, TOKENS[rng.below(TOKENS.len())].bytes());
            }
        }
    }
    bytes
}

/// Runs `body` with the stack size of the thread on which a gateway applies entries.
fn with_large_stack(body: fn()) {
    #[allow(clippy::disallowed_methods)] // Allowed in tests.
    std::thread::Builder::new().stack_size(32 << 20).spawn(body).unwrap().join().unwrap();
}

#[test]
fn checking_any_document_does_not_panic() {
    with_large_stack(|| {
        let seeds = seeds("document");
        seeds.iter().for_each(|seed| document::run(seed));
        for round in 0..rounds() {
            document::run(&mutated(&seeds, &mut Rng { round, drawn: 0 }));
        }
    });
}

#[test]
fn applying_any_commands_does_not_panic() {
    with_large_stack(|| {
        let seeds = seeds("apply");
        seeds.iter().for_each(|seed| apply::run(seed));
        for round in 0..rounds() {
            let mut rng = Rng { round, drawn: 0 };
            let bytes = match round % 3 {
                0 => (0..3 * (1 + rng.below(60))).map(|_| u8::try_from(rng.below(256)).unwrap_or(0)).collect(),
                _ => mutated(&seeds, &mut rng),
            };
            apply::run(&bytes);
        }
    });
}
