//! The one list of problems.

use spalla_shared::health::Problem;

#[test]
fn every_kind_of_problem_has_its_texts_and_a_row_in_the_manual() {
    let manual = include_str!("../../gateway/docs/problems.md");
    let mut codes = std::collections::BTreeSet::new();
    for kind in spalla_node::api::problems::kinds() {
        assert!(codes.insert(kind.code), "two sources have the kind `{}`", kind.code);
        let (text, next_step) = (spalla_ui::LETTERS.problem)("en", &Problem { kind: kind.code.into(), ..Problem::default() });
        assert!(!text.is_empty() && !next_step.is_empty(), "words/en lacks `problem-{0}` or `problem-{0}-step`", kind.code);
        assert!(manual.contains(&format!("`{}`", kind.code)), "problems.md lacks `{}`", kind.code);
    }
}
