//! Renders a page of the manual. Its links are written for the repository: each gets the address at which this program has the file, or
//! becomes plain text.

use super::manual::{self, CONTENTS, EXAMPLES, REFERENCE};
use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};
use std::collections::{BTreeMap, BTreeSet};

/// Whose OpenAPI document this program serves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Api {
    Gateway,
    ControlPlane,
}

pub fn render(page: &str, text: &str, api: Api) -> String {
    let parsed = parse(text);
    let mut anchors: BTreeSet<String> = parsed.iter().filter_map(heading_anchor).map(str::to_owned).collect();
    // A section that a guide leaves to the reference keeps its address: that leads to the link to the section.
    let is_guide = !page.starts_with(REFERENCE);
    let mut events = Vec::new();
    // Links cannot be nested, so one flag is enough.
    let mut is_in_plain_link = false;
    for mut event in parsed {
        match &mut event {
            Event::Start(Tag::Link { dest_url, .. }) => {
                let Some(address) = resolve_link(page, dest_url, api) else {
                    is_in_plain_link = true;
                    continue;
                };
                if is_guide
                    && let Some(anchor) = anchor_in_reference(&address)
                    && anchors.insert(anchor.to_owned())
                {
                    events.push(Event::InlineHtml(format!("<span id=\"{anchor}\"></span>").into()));
                }
                *dest_url = address.into();
            }
            Event::End(TagEnd::Link) if is_in_plain_link => {
                is_in_plain_link = false;
                continue;
            }
            _ => {}
        }
        events.push(event);
    }
    let mut html = String::new();
    pulldown_cmark::html::push_html(&mut html, events.into_iter());
    // A keyboard can scroll only what it can reach.
    add_row_anchors(&html).replace("<pre>", "<pre tabindex=\"0\">").replace("<table>", "<table tabindex=\"0\">")
}

/// The anchor of an address that leads to a section of the reference.
fn anchor_in_reference(address: &str) -> Option<&str> {
    let page = address.strip_prefix("/help/")?.strip_prefix(REFERENCE)?;
    page.split_once('#').map(|(_, anchor)| anchor)
}

/// Reads Markdown, and gives each heading the anchor that it has at GitHub.
pub fn parse(text: &str) -> Vec<Event<'_>> {
    let mut events: Vec<Event> = Parser::new_ext(text, Options::ENABLE_TABLES | Options::ENABLE_STRIKETHROUGH).collect();
    let mut start = 0;
    let mut heading = String::new();
    let mut repeats: BTreeMap<String, usize> = BTreeMap::new();
    for at in 0..events.len() {
        match &events[at] {
            Event::Start(Tag::Heading { .. }) => {
                start = at;
                heading.clear();
            }
            Event::Text(text) | Event::Code(text) => heading.push_str(text),
            Event::End(TagEnd::Heading(_)) => {
                let slug = make_slug(&heading);
                let count = repeats.entry(slug.clone()).or_default();
                let anchor = if *count == 0 { slug } else { format!("{slug}-{count}") };
                *count += 1;
                if let Event::Start(Tag::Heading { id, .. }) = &mut events[start] {
                    *id = Some(anchor.into());
                }
            }
            _ => {}
        }
    }
    events
}

/// The anchor of the heading that begins with this event.
pub fn heading_anchor<'a>(event: &'a Event) -> Option<&'a str> {
    if let Event::Start(Tag::Heading { id, .. }) = event { id.as_deref() } else { None }
}

/// The address of a link on `page`. `None`: this program does not have the file, or the link would lead a user to a page for contributors.
fn resolve_link(page: &str, link: &str, api: Api) -> Option<String> {
    let (file, anchor) = link.split_at(link.find('#').unwrap_or(link.len()));
    if file.is_empty() || file.contains(':') {
        return Some(link.to_owned());
    }
    let path = path_in_repository(page, file);
    if let Some(path) = path.strip_prefix("gateway/docs/") {
        return match path.strip_suffix(".md") {
            Some(CONTENTS) => Some(format!("/help{anchor}")),
            Some(target) if manual::is_for_contributors(target) && !manual::is_for_contributors(page) => None,
            Some(target) => Some(format!("/help/{target}{anchor}")),
            None => manual::attachment(path).map(|_| format!("/help/{path}")),
        };
    }
    match (path.as_str(), path.strip_prefix("config/")) {
        ("gateway/api/openapi.json", _) if api == Api::Gateway => Some("/api/v1/openapi.json".to_owned()),
        ("gateway/cloud/openapi.json", _) if api == Api::ControlPlane => Some("/api/v1/openapi.json".to_owned()),
        ("config", _) => Some(format!("/help/{EXAMPLES}")),
        (_, Some(file)) if manual::example(file).is_some() => Some(format!("/help/{EXAMPLES}/{file}")),
        (_, Some(folder)) if manual::has_examples_in(folder) => Some(format!("/help/{EXAMPLES}#{}", make_slug(&path))),
        _ => None,
    }
}

/// The path from the root of the repository of a file that `page` names relative to itself.
fn path_in_repository(page: &str, file: &str) -> String {
    let mut parts: Vec<&str> = ["gateway", "docs"].into_iter().chain(page.split('/')).collect();
    parts.pop();
    for part in file.split('/') {
        match part {
            ".." => _ = parts.pop(),
            "." | "" => {}
            name => parts.push(name),
        }
    }
    parts.join("/")
}

/// Rows that explain a code get it as their anchor, so that errors and findings can lead to their explanation.
fn add_row_anchors(html: &str) -> String {
    const ROW: &str = "<tr><td><code>";
    let mut parts = html.split(ROW);
    let mut out = parts.next().unwrap_or_default().to_owned();
    let mut known = BTreeSet::new();
    for part in parts {
        let code = part.split('<').next().unwrap_or_default();
        let is_code =
            !code.is_empty() && code.chars().all(|letter| letter.is_ascii_lowercase() || letter.is_ascii_digit() || letter == '-');
        out += &if is_code && known.insert(code) { format!("<tr id=\"{code}\"><td><code>") } else { ROW.to_owned() };
        out += part;
    }
    out
}

fn make_slug(heading: &str) -> String {
    let kept: String =
        heading.to_lowercase().chars().filter(|letter| letter.is_alphanumeric() || matches!(letter, ' ' | '-' | '_')).collect();
    kept.replace(' ', "-")
}
