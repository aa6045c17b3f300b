//! A short fuzz test on the stable toolchain: the seeds of `tests/fuzz`, and a limited number of mutations from a fixed random seed. The
//! checks are in `tests/fuzz/bodies`. `tests/fuzz/run.sh` runs coverage-guided fuzzing.

#[path = "../../tests/fuzz/bodies/expression.rs"]
mod body;

use std::path::{Path, PathBuf};

/// Mutations per target. Takes a few seconds in a debug build.
const ROUNDS: u32 = 3_000;

fn folder(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/fuzz").join(name)
}

fn seeds(target: &str) -> Vec<Vec<u8>> {
    let mut paths: Vec<PathBuf> =
        std::fs::read_dir(folder("seeds").join(target)).expect("seeds").map(|entry| entry.expect("an entry").path()).collect();
    paths.sort();
    assert!(paths.len() > 20, "{target}: {} seeds", paths.len());
    paths.into_iter().map(|path| std::fs::read(path).expect("a seed")).collect()
}

/// The entries of libFuzzer's dictionary.
fn dictionary() -> Vec<Vec<u8>> {
    let text = std::fs::read_to_string(folder("expression.dict")).expect("a dictionary");
    let inner = text.lines().filter_map(|line| line.strip_prefix('"')?.strip_suffix('"'));
    inner.map(|word| word.replace("\\x0a", "\n").replace("\\\"", "\"").replace("\\\\", "\\").into_bytes()).collect()
}

/// xorshift64: the same numbers on every machine.
struct Rng(u64);

impl Rng {
    fn below(&mut self, limit: usize) -> usize {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        usize::try_from(self.0 % (limit.max(1) as u64)).unwrap_or(0)
    }
}

fn mutate(rng: &mut Rng, seeds: &[Vec<u8>], words: &[Vec<u8>]) -> Vec<u8> {
    let mut data = seeds[rng.below(seeds.len())].clone();
    for _ in 0..=rng.below(4) {
        let at = rng.below(data.len() + 1);
        let to = at + rng.below(data.len() + 1 - at);
        match rng.below(6) {
            0 => drop(data.splice(at..at, words[rng.below(words.len())].iter().copied())),
            1 => drop(data.splice(at..to, words[rng.below(words.len())].iter().copied())),
            2 => drop(data.drain(at..to)),
            3 => {
                let other = &seeds[rng.below(seeds.len())];
                let from = rng.below(other.len() + 1);
                drop(data.splice(at..to, other[from..].iter().copied()));
            }
            4 => {
                let again = data[at..to].to_vec();
                drop(data.splice(at..at, again));
            }
            _ => {
                if let Some(byte) = data.get_mut(at) {
                    *byte = rng.below(128) as u8;
                }
            }
        }
        data.truncate(2_000);
    }
    data
}

fn run(target: &'static str, check: fn(&[u8])) {
    let body = move || {
        let (seeds, words) = (seeds(target), dictionary());
        seeds.iter().for_each(|seed| check(seed));
        let mut rng = Rng(0x5eed_5eed_5eed_5eed);
        for round in 0..ROUNDS {
            let data = mutate(&mut rng, &seeds, &words);
            let result = std::panic::catch_unwind(|| check(&data));
            assert!(result.is_ok(), "{target}, round {round}: {:?}", String::from_utf8_lossy(&data));
        }
    };
    // The stack size that callers of the evaluator need.
    let thread = std::thread::Builder::new().stack_size(16 * 1024 * 1024).spawn(body).expect("a thread");
    if let Err(panic) = thread.join() {
        std::panic::resume_unwind(panic);
    }
}

#[test]
fn parsing_does_not_panic() {
    run("expression_parse", body::parse);
}

#[test]
fn evaluation_does_not_panic() {
    run("expression_eval", body::eval);
}
