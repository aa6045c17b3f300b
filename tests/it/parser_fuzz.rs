//! Runs the fuzz targets of `tests/fuzz/bodies/parsers.rs` with their seeds and with fixed mutations. `FUZZ_ROUNDS` sets how many.

#[path = "../fuzz/bodies/parsers.rs"]
mod parsers;

use std::path::Path;

type Target = (&'static str, fn(&[u8]));

const TARGETS: [Target; 7] = [
    ("field", parsers::field),
    ("list", parsers::list),
    ("payload", parsers::payload),
    ("request", parsers::request),
    ("resources", parsers::resources),
    ("response", parsers::response),
    ("stored", parsers::stored),
];
/// For each seed.
const ROUNDS: usize = 200;
const EDGES: [&str; 8] = ["", "ü", "İ", "-", "0", "4294967295", "9223372036854775807", "18446744073709551615"];

fn mutated(seed: &[u8], random: &mut fastrand::Rng) -> Vec<u8> {
    let mut input = seed.to_vec();
    for _ in 0..random.usize(1..4) {
        let at = random.usize(..=input.len());
        let (new, replaced): (Vec<u8>, usize) = match random.u8(..8) {
            0 => (Vec::new(), input.len()),
            1 | 2 => (vec![random.u8(..)], 1),
            3..6 => (EDGES[random.usize(..EDGES.len())].as_bytes().to_vec(), random.usize(..3)),
            _ => (seed[random.usize(..seed.len())..].iter().take(random.usize(..32)).copied().collect(), random.usize(..16)),
        };
        input = [&input[..at], &new[..], &input[input.len().min(at + replaced)..]].concat();
    }
    input
}

#[test]
fn no_mutation_of_a_seed_makes_a_parser_panic() {
    let rounds: usize = std::env::var("FUZZ_ROUNDS").map_or(ROUNDS, |rounds| rounds.parse().expect("FUZZ_ROUNDS is a number"));
    let mut failures: Vec<String> = Vec::new();
    for (name, read) in TARGETS {
        for file in Path::new(env!("CARGO_MANIFEST_DIR")).join("fuzz/seeds").join(name).read_dir().expect("seeds") {
            let (seed, mut random) = (std::fs::read(file.expect("a seed").path()).expect("a seed"), fastrand::Rng::with_seed(1));
            let mut inputs = std::iter::once(seed.clone()).chain((0..rounds).map(|_| mutated(&seed, &mut random)));
            let failed = inputs.find(|input| std::panic::catch_unwind(|| read(input)).is_err());
            failures.extend(failed.map(|input| format!("{name}: {}", input.escape_ascii())));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}
