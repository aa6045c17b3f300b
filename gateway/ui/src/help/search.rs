//! Searches the plain text of all pages for users. Each page that has a section with the searched words is one result, so nothing is cut off.
//! People also search by describing a symptom: filler words need not occur, and a page for troubleshooting is found by its introduction.
//!
//! A searched word matches the start of a word. The manual is in English, so only ASCII letters are compared without case, and a text has
//! the same offsets in both cases.

use super::{html, manual};
use pulldown_cmark::{Event, Tag, TagEnd};
use serde::Serialize;
use std::cmp::Reverse;
use std::ops::Range;
use std::sync::LazyLock;

/// Further words of a search are ignored, because each costs one pass over the manual. No title has so many.
const WORDS_MAX: usize = 16;
/// Words that say nothing about the subject, and that people and the manual choose differently.
const FILLERS: [&str; 24] = [
    "a", "an", "the", "my", "i", "it", "is", "are", "do", "does", "not", "no", "can", "cannot", "can't", "don't", "doesn't", "isn't",
    "won't", "will", "to", "of", "how", "why",
];
/// The pages in this folder begin with the symptoms that they are for.
const TROUBLESHOOTING: &str = "troubleshooting/";
/// Words of a passage that a result shows before the first match, and in all.
const WORDS_BEFORE: usize = 12;
const WORDS_SHOWN: usize = 40;

/// Built by the first search.
static PAGES: LazyLock<Vec<Page>> = LazyLock::new(|| {
    let read = |name: String| Some(Page { sections: read_sections(&manual::text(&name)?), name });
    manual::pages_for_users().into_iter().filter_map(read).collect()
});

/// A page that has the searched words.
#[derive(Debug, Serialize)]
pub struct Found {
    pub page: &'static str,
    pub title: &'static str,
    /// The section that fits best. `None`: the beginning of the page.
    pub section: Option<&'static Heading>,
    pub excerpt: Vec<Piece>,
    /// The other sections with the words.
    pub others: Vec<&'static Heading>,
}

#[derive(Debug, Default, Serialize)]
pub struct Heading {
    pub text: String,
    pub anchor: String,
}

/// A part of an excerpt.
#[derive(Debug, Serialize)]
pub struct Piece {
    pub text: String,
    pub is_match: bool,
}

struct Page {
    name: String,
    /// The first one has the title of the page as its heading.
    sections: Vec<Section>,
}

#[derive(Default)]
struct Section {
    heading: Heading,
    passages: Vec<Passage>,
}

/// A paragraph, an item of a list, a row of a table, or a line of code.
struct Passage {
    text: String,
    is_code: bool,
}

struct Query {
    /// As they were typed.
    all: Vec<String>,
    /// Without fillers, unless there is nothing else.
    words: Vec<String>,
}

/// Where a section has the searched words; the best place is first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    WholeTitle,
    Title,
    Symptom,
    Heading,
    Passage,
    MostOfSymptom,
    Scattered,
    /// A passage has more than half of the words. Shown only if nothing has all.
    Most,
}

/// The best result is first. Pages of the same rank keep the order of the contents, in which guides precede the reference.
pub fn find(wanted: &str) -> Vec<Found> {
    let mut all = split_words(wanted);
    all.truncate(WORDS_MAX);
    if all.is_empty() {
        return Vec::new();
    }
    let telling: Vec<String> = all.iter().filter(|word| !FILLERS.contains(&word.as_str())).cloned().collect();
    let query = Query { words: if telling.is_empty() { all.clone() } else { telling }, all };
    let search = |worst: Rank| PAGES.iter().filter_map(|page| search_page(page, &query, worst)).collect::<Vec<_>>();
    let mut found = search(Rank::Scattered);
    if found.is_empty() {
        found = search(Rank::Most);
    }
    found.sort_by_key(|(rank, _)| *rank);
    found.into_iter().map(|(_, found)| found).collect()
}

/// The first heading of a page, as plain text.
pub fn title(text: &str) -> String {
    read_sections(text.lines().next().unwrap_or_default()).pop().unwrap_or_default().heading.text
}

fn search_page(page: &'static Page, query: &Query, worst: Rank) -> Option<(Rank, Found)> {
    let words = &query.words;
    let title = page.sections.first()?.heading.text.as_str();
    let mut ranked: Vec<(Rank, usize)> = (0..page.sections.len()).filter_map(|at| Some((rank_section(page, at, query)?, at))).collect();
    ranked.retain(|(rank, _)| *rank <= worst);
    ranked.sort();
    let (&(rank, best), others) = ranked.split_first()?;
    let heading = |at: usize| (at > 0).then(|| &page.sections[at].heading);
    // A page that is found by its title alone is introduced by its first passage.
    let first_passage = page.sections[best..].iter().flat_map(|section| &section.passages).next();
    let passage = choose_passage(&page.sections[best], words).or(first_passage);
    let excerpt = passage.map(|passage| cut_excerpt(&passage.text, words)).unwrap_or_default();
    let others = others.iter().filter_map(|(_, at)| heading(*at)).collect();
    Some((rank, Found { page: &page.name, title, section: heading(best), excerpt, others }))
}

fn rank_section(page: &Page, at: usize, query: &Query) -> Option<Rank> {
    let words = &query.words;
    let section = &page.sections[at];
    let title = &page.sections[0].heading.text;
    let has_all = |text: &str| count_words(text, words) == words.len();
    if has_all(&section.heading.text) {
        return Some(match at {
            0 if split_words(title) == query.all => Rank::WholeTitle,
            0 => Rank::Title,
            _ => Rank::Heading,
        });
    }
    let best_count = section.passages.iter().map(|passage| count_words(&passage.text, words)).max().unwrap_or_default();
    let has_most = best_count * 2 > words.len();
    // A single word names a subject, not a symptom.
    let is_symptom = at == 0 && query.all.len() > 1 && page.name.starts_with(TROUBLESHOOTING);
    if best_count == words.len() {
        return Some(if is_symptom { Rank::Symptom } else { Rank::Passage });
    }
    if is_symptom && has_most {
        return Some(Rank::MostOfSymptom);
    }
    // The title can supply some of the words, as in "restore backup". With all of them, it would make every section a result.
    let texts = section.passages.iter().map(|passage| passage.text.as_str()).chain([section.heading.text.as_str()]);
    let own = texts.collect::<Vec<_>>().join("\n");
    let is_found = count_words(&own, words) > 0 && has_all(&format!("{title}\n{own}"));
    if is_found { Some(Rank::Scattered) } else { has_most.then_some(Rank::Most) }
}

/// The first passage with the most searched words; prose precedes code.
fn choose_passage<'a>(section: &'a Section, words: &[String]) -> Option<&'a Passage> {
    let counted = section.passages.iter().map(|passage| (count_words(&passage.text, words), passage));
    counted.filter(|(count, _)| *count > 0).min_by_key(|(count, passage)| (Reverse(*count), passage.is_code)).map(|(_, passage)| passage)
}

/// The text around the first match, with all matches in it marked.
fn cut_excerpt(passage: &str, words: &[String]) -> Vec<Piece> {
    let all: Vec<&str> = passage.split_whitespace().collect();
    let first_match = all.iter().position(|word| count_words(word, words) > 0).unwrap_or_default();
    let start = first_match.saturating_sub(WORDS_BEFORE).min(all.len().saturating_sub(WORDS_SHOWN));
    let end = all.len().min(start + WORDS_SHOWN);
    let before = if start > 0 { "… " } else { "" };
    let after = if end < all.len() { " …" } else { "" };
    let text = format!("{before}{}{after}", all[start..end].join(" "));

    let lower = text.to_ascii_lowercase();
    let mut matches: Vec<Range<usize>> = words.iter().flat_map(|word| find_word(&lower, word)).collect();
    matches.sort_by_key(|range| (range.start, Reverse(range.end)));
    let mut pieces = Vec::new();
    let mut done = 0;
    for range in matches {
        if range.start >= done {
            pieces.push(Piece { text: text[done..range.start].to_owned(), is_match: false });
            pieces.push(Piece { text: text[range.clone()].to_owned(), is_match: true });
            done = range.end;
        }
    }
    pieces.push(Piece { text: text[done..].to_owned(), is_match: false });
    pieces
}

/// How many of the words a text has.
fn count_words(text: &str, words: &[String]) -> usize {
    let lower = text.to_ascii_lowercase();
    words.iter().filter(|word| find_word(&lower, word).next().is_some()).count()
}

fn find_word(lower: &str, word: &str) -> impl Iterator<Item = Range<usize>> {
    let at_starts = lower.match_indices(word).filter(move |(at, _)| !lower[..*at].ends_with(char::is_alphanumeric));
    at_starts.map(|(at, matched)| at..at + matched.len())
}

/// In lower case, and without the punctuation around them.
fn split_words(text: &str) -> Vec<String> {
    let words = text.split_whitespace().map(|word| word.trim_matches(|letter: char| !letter.is_alphanumeric()));
    words.filter(|word| !word.is_empty()).map(str::to_ascii_lowercase).collect()
}

fn read_sections(markdown: &str) -> Vec<Section> {
    let mut sections: Vec<Section> = Vec::new();
    let mut text = String::new();
    for event in html::parse(markdown) {
        if let Some(anchor) = html::heading_anchor(&event) {
            sections.push(Section { heading: Heading { text: String::new(), anchor: anchor.to_owned() }, passages: Vec::new() });
        }
        let Some(section) = sections.last_mut() else { continue };
        match event {
            Event::Text(part) | Event::Code(part) => text.push_str(&part),
            Event::SoftBreak | Event::HardBreak => text.push(' '),
            Event::End(TagEnd::TableCell) if !text.is_empty() && !text.ends_with(" – ") => text.push_str(" – "),
            Event::End(TagEnd::Heading(_)) => section.heading.text = std::mem::take(&mut text),
            // The names of columns say nothing without their rows.
            Event::End(TagEnd::TableHead) => text.clear(),
            Event::End(TagEnd::CodeBlock) => {
                // Comments in code quote names as Markdown does.
                section.passages.extend(text.lines().map(|line| Passage { text: line.replace('`', ""), is_code: true }));
                text.clear();
            }
            // An item of a list has no paragraph that would end before its code or its own list.
            Event::End(TagEnd::Paragraph | TagEnd::Item | TagEnd::TableRow) | Event::Start(Tag::CodeBlock(_) | Tag::List(_))
                if !text.is_empty() =>
            {
                section.passages.push(Passage { text: text.trim_end_matches(" – ").to_owned(), is_code: false });
                text.clear();
            }
            _ => {}
        }
    }
    sections
}
