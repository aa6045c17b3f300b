//! Runs the fuzz targets of the drivers on the stable toolchain.

use std::path::{Path, PathBuf};

type Target = (&'static str, fn(&[u8]));

const TARGETS: [Target; 6] = [
    ("modbus", crate::modbus::read_anything),
    ("multipart", crate::multipart::read_anything),
    ("onvif", crate::onvif::read_anything),
    ("osdp", crate::osdp::read_anything),
    ("sia", crate::sia::read_anything),
    ("zkteco", crate::zkteco::read_anything),
];
/// For each target.
const MUTATIONS: usize = 3_000;

/// Sorted, so that each run has the same mutations.
fn files(folder: &str) -> Vec<PathBuf> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/fuzz").join(folder);
    let mut files: Vec<PathBuf> = std::fs::read_dir(folder).unwrap().map(|file| file.unwrap().path()).collect();
    files.sort();
    files
}

fn seeds(name: &str) -> Vec<Vec<u8>> {
    files(&format!("seeds/{name}")).iter().map(|file| std::fs::read(file).unwrap()).collect()
}

#[test]
fn a_target_has_no_code_but_that_which_runs_here() {
    let texts = files("targets").into_iter().map(|file| std::fs::read_to_string(file).unwrap());
    let found: Vec<String> = texts.filter(|text| !text.contains("../bodies/")).collect();
    let text =
        |name: &str| format!("#![no_main]\n\nlibfuzzer_sys::fuzz_target!(|data: &[u8]| spalla_drivers::{name}::read_anything(data));\n");
    assert_eq!(found, TARGETS.map(|(name, _)| text(name)));
}

#[test]
fn no_cut_or_changed_byte_makes_a_parser_panic() {
    for (name, read) in TARGETS {
        for seed in seeds(name) {
            for at in 0..seed.len() {
                read(&seed[..=at]);
                for other in [&b""[..], b"\0", b"\xff", b"9", "ü".as_bytes(), &seed[at..]] {
                    read(&[&seed[..at], other, &seed[at + 1..]].concat());
                }
            }
        }
    }
}

#[test]
fn no_mix_of_seeds_makes_a_parser_panic() {
    let mut state = 1_u64;
    let mut below = |end: usize| {
        state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (state >> 33) as usize % end
    };
    for (name, read) in TARGETS {
        let seeds = seeds(name);
        for _ in 0..MUTATIONS {
            let mut input = seeds[below(seeds.len())].clone();
            for _ in 0..=below(4) {
                let (at, other) = (below(input.len() + 1), &seeds[below(seeds.len())]);
                let (new, replaced): (Vec<u8>, usize) = match below(3) {
                    0 => (vec![below(256) as u8], 1),
                    1 => (vec![b'9'; below(24)], 0),
                    _ => (other.iter().skip(below(other.len())).take(below(32)).copied().collect(), below(16)),
                };
                input = [&input[..at], &new[..], &input[input.len().min(at + replaced)..]].concat();
            }
            assert!(std::panic::catch_unwind(|| read(&input)).is_ok(), "{name}: {}", input.escape_ascii());
        }
    }
}
