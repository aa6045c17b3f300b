//! Reads `corrections/N.txt`: where the current build differs on purpose from the release of baseline N. `tests/baseline/README.md`
//! describes the format.

use super::comparison::differences;
use super::output::Output;
use super::script::{Script, Step, Tolerance};
use std::collections::BTreeMap;
use std::path::Path;

/// By the name of the step: the beginning of each difference that is expected.
pub struct Corrections(BTreeMap<String, Vec<String>>);

impl Corrections {
    pub fn read(baseline: &Path, script: &Script) -> Self {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("it/baseline/responses/corrections");
        let file = folder.join(baseline.file_name().expect("the number of a baseline")).with_extension("txt");
        let corrections = Self::parse(&std::fs::read_to_string(&file).unwrap_or_default());
        for name in corrections.0.keys() {
            assert!(script.steps.iter().any(|step| step.name == *name), "{}: `{name}` is not in requests.txt", file.display());
        }
        corrections
    }

    fn parse(text: &str) -> Self {
        let (mut steps, mut latest) = (BTreeMap::<String, Vec<String>>::new(), "");
        for line in text.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
            match line.strip_prefix("  ") {
                Some(difference) => steps.entry(latest.into()).or_default().push(difference.into()),
                None => latest = line,
            }
        }
        Self(steps)
    }

    /// The differences that are not expected, and the expected ones that are absent.
    pub fn differences(&self, step: &Step, recorded: &Output, current: &Output) -> Vec<String> {
        self.unexplained(&step.name, step.tolerance, recorded, current)
    }

    fn unexplained(&self, step: &str, tolerance: Tolerance, recorded: &Output, current: &Output) -> Vec<String> {
        let mut found = differences(recorded, current, tolerance);
        let Some(expected) = self.0.get(step) else { return found };
        // A list with a new item must still have the old ones.
        found.extend(differences(recorded, current, Tolerance { grows: true, ..tolerance }));
        let is_explained_by = |difference: &String, start: &String| difference.trim_start().starts_with(start.as_str());
        let absent = expected.iter().filter(|start| !found.iter().any(|difference| is_explained_by(difference, start)));
        let unexpected = found.iter().filter(|difference| !expected.iter().any(|start| is_explained_by(difference, start)));
        unexpected.cloned().chain(absent.map(|start| format!("the corrections expect: {start}"))).collect()
    }
}

#[test]
fn a_correction_excuses_only_its_own_difference_and_must_occur() {
    let corrections = Corrections::parse("# A reason.\nspalla list\n  had 2 items or lines, and has 3\n");
    let output = |text| Output::of_command(0, text, "");
    let compare = |step, text| corrections.unexplained(step, Tolerance::default(), &output("a\nb\n"), &output(text));
    assert_eq!(compare("spalla list", "a\nc\nb\n"), [""; 0]);
    assert_eq!(compare("spalla list", "a\nc\nd\n"), ["[1] was `b`, and is `c`"]);
    assert_eq!(compare("spalla list", "a\nb\n"), ["the corrections expect: had 2 items or lines, and has 3"]);
    assert_eq!(compare("spalla other", "a\nc\nb\n"), [" had 2 items or lines, and has 3"]);
}
