//! `errors.md` explains every error code in the source code.

use super::document::repository;
use crate::tidy::collect;
use spalla_api::ErrorCode;
use std::collections::BTreeSet;

/// The first text among the arguments after each `call`, if it looks like a code.
fn codes_after(source: &str, call: &str) -> Vec<String> {
    let code = |rest: &str| {
        let (before, text) = rest.split_once('"')?;
        let is_first = before.chars().all(|letter| letter.is_ascii_uppercase() || letter.is_whitespace() || "_,".contains(letter));
        let code = text.split('"').next()?;
        (is_first && !code.is_empty() && code.chars().all(|letter| letter.is_ascii_lowercase() || letter == '-')).then(|| code.to_owned())
    };
    source.split(call).skip(1).filter_map(code).collect()
}

#[test]
fn every_error_code_has_a_cause_and_a_remedy() {
    let page = std::fs::read_to_string(repository().join("gateway/docs/reference/errors.md")).expect("the page");
    let (of_requests, of_flows) = page.split_once("## Errors in flows").expect("two tables");
    let mut files = Vec::new();
    ["shared", "gateway"].iter().for_each(|folder| collect(&repository().join(folder), &["rs"], &mut files));
    files.retain(|file| !file.strip_prefix(repository()).expect("inside").to_string_lossy().contains("tests"));
    let sources: Vec<String> = files.iter().map(|file| std::fs::read_to_string(file).expect("UTF-8")).collect();
    let in_source = |calls: &[&str]| -> BTreeSet<String> {
        let sources = sources.iter().filter_map(|source| source.split("\nmod tests {").next());
        sources.flat_map(|source| calls.iter().flat_map(|call| codes_after(source, call))).collect()
    };
    // The engine keeps its codes as texts, because they are part of the replicated state.
    let (known, of_engine) = (ErrorCode::ALL.iter().map(ToString::to_string).collect::<BTreeSet<_>>(), in_source(&["Rejection::new("]));
    assert!(of_engine.len() > 5 && of_engine.is_subset(&known), "ErrorCode lacks one of {of_engine:?}");
    for (table, codes) in [(of_requests, known), (of_flows, in_source(&["Problem::spalla(", "Problem::standard("]))] {
        assert!(codes.len() > 15, "found only {codes:?}");
        let missing: Vec<&String> = codes.iter().filter(|code| !table.contains(&format!("\n| `{code}` |"))).collect();
        assert!(missing.is_empty(), "errors.md does not explain {missing:?}");
    }
}
