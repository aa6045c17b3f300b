//! The shape of the guides: each is one short task, with steps and something to look at.

use super::document::{self, Kind};
use pulldown_cmark::{Event, Options, Parser, Tag};

const FOLDER: &str = "gateway/docs/";
/// A longer guide has a second task, or rules that belong in the reference. Code counts too.
const WORDS_MAX: usize = 700;
/// These readers work only in the browser.
const READERS_WITHOUT_YAML: [&str; 3] = ["For reception", "For guards", "For process owners"];

/// The text below a heading, up to the next one of its level.
fn section<'a>(text: &'a str, level: &str, heading: &str) -> &'a str {
    let (_, rest) = text.split_once(&format!("\n{level} {heading}\n")).unwrap_or_else(|| panic!("the contents lack `{heading}`"));
    rest.split(&format!("\n{level} ")).next().unwrap_or(rest)
}

/// The pages at the top level of the manual that a part of the contents links to.
fn linked_pages(contents: &str) -> Vec<String> {
    let mut pages = Vec::new();
    for event in Parser::new(contents) {
        if let Event::Start(Tag::Link { dest_url, .. }) = event
            && dest_url.ends_with(".md")
            && !dest_url.contains('/')
        {
            pages.push(format!("{FOLDER}{dest_url}"));
        }
    }
    pages
}

fn has_code(page: &str, kind: Kind) -> bool {
    document::read(page).iter().any(|code| code.kind == kind)
}

#[test]
fn every_guide_is_short_and_has_steps_and_a_picture_or_an_output() {
    let contents = document::source("gateway/docs/README.md");
    let guides = linked_pages(section(&contents, "##", "Guides by reader"));
    assert!(guides.len() > 50, "found only {guides:?}");
    let mut found = Vec::new();
    for guide in &guides {
        let text = document::source(guide);
        let events: Vec<Event> = Parser::new_ext(&text, Options::ENABLE_TABLES).collect();
        let words = text.split_whitespace().count();
        if words > WORDS_MAX {
            found.push(format!("{guide}: {words} words; split it, or move rules to the reference"));
        }
        if !events.iter().any(|event| matches!(event, Event::Start(Tag::List(Some(_))))) {
            found.push(format!("{guide}: no numbered steps"));
        }
        let has_picture = events.iter().any(|event| matches!(event, Event::Start(Tag::Image { .. })));
        if !has_picture && !has_code(guide, Kind::Output) {
            found.push(format!("{guide}: no picture, and no output in a block of the language `text`"));
        }
    }
    assert!(found.is_empty(), "\n{}", found.join("\n"));
}

#[test]
fn guides_for_those_who_work_in_the_browser_have_no_yaml() {
    let contents = document::source("gateway/docs/README.md");
    for readers in READERS_WITHOUT_YAML {
        let mut guides = linked_pages(section(&contents, "###", readers));
        assert!(!guides.is_empty(), "{readers}");
        guides.retain(|guide| has_code(guide, Kind::Yaml));
        assert!(guides.is_empty(), "{readers}: {guides:?}");
    }
}

#[test]
fn the_top_level_has_only_tutorials_guides_and_pages_for_contributors() {
    let contents = document::source("gateway/docs/README.md");
    let parts = ["Start", "Guides by reader", "For contributors"];
    let listed: Vec<String> = parts.into_iter().flat_map(|part| linked_pages(section(&contents, "##", part))).collect();
    let mut others = document::all();
    others.retain(|page| page.strip_prefix(FOLDER).is_some_and(|name| !name.contains('/') && name != "README.md"));
    others.retain(|page| !listed.contains(page));
    assert!(others.is_empty(), "list these as guides, or move them to the reference: {others:?}");
}
