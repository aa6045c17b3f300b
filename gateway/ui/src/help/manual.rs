//! What the manual consists of: its pages and examples, which pages are for users, and which guides are for whom.
//!
//! A page is named by its path in `gateway/docs`, without `.md`. The contents, `README.md`, decide the order and the readers.

use pulldown_cmark::{Event, Parser, Tag};
use spalla_shared::verb::Verb;
use std::collections::BTreeMap;

#[derive(rust_embed::RustEmbed)]
#[folder = "../docs/"]
struct Docs;

#[derive(rust_embed::RustEmbed)]
#[folder = "../../config/"]
struct Examples;

/// The page that links to all chapters.
pub const CONTENTS: &str = "README";
/// The page that lists the files of `config`. It has no file of its own.
pub const EXAMPLES: &str = "examples";
/// The folder of the pages with exact rules.
pub const REFERENCE: &str = "reference/";
/// The last part of the contents. Help still has its pages under their addresses, but does not lead to them.
const CONTRIBUTORS: &str = "\n## For contributors\n";

/// The heading in the contents for everybody at a control plane.
pub const CONTROL_CENTRES: &str = "For control centres";
/// The heading in the contents for a reader to whom no row of [`READERS`] applies.
const EMPLOYEES: &str = "For employees";
/// Headings in the contents, and the permissions that mark their readers. The first row applies whose permissions a person has.
const READERS: [(&[Verb], &str); 13] = [
    (&[Verb::Mesh], "For operators"),
    (&[Verb::People], "For access managers"),
    (&[Verb::Open], "For guards"),
    (&[Verb::Lockdown], "For guards"),
    (&[Verb::Devices], "For site engineers"),
    (&[Verb::Flows], "For process owners"),
    (&[Verb::Connections], "For integrators"),
    (&[Verb::Start], "For reception"),
    (&[Verb::Audit], "For auditors"),
    (&[Verb::View, Verb::Invite], "For reception"),
    (&[Verb::Muster], "For fire wardens"),
    (&[Verb::Invite], "For hosts"),
    (&[Verb::Kiosk], "For reception"),
];

/// The contents for one reader, as Markdown.
pub struct Contents {
    /// The guides for this reader.
    pub own: String,
    /// Everything else that is for users.
    pub others: String,
}

/// The heading of the guides for somebody with these permissions.
pub fn guides_for(permissions: &[Verb]) -> &'static str {
    let row = READERS.iter().find(|(needed, _)| needed.iter().all(|verb| permissions.contains(verb)));
    row.map_or(EMPLOYEES, |(_, heading)| heading)
}

/// Takes the section with this heading out of the contents.
pub fn contents_for(heading: &str) -> Contents {
    let (for_users, _) = split_contents();
    let Some((before, rest)) = for_users.split_once(&format!("\n### {heading}\n")) else {
        return Contents { own: String::new(), others: for_users };
    };
    let (own, after) = rest.split_at(rest.find("\n#").unwrap_or(rest.len()));
    Contents { own: format!("## {heading}\n{own}"), others: format!("{before}{after}") }
}

/// The Markdown of a page.
pub fn text(page: &str) -> Option<String> {
    if page == EXAMPLES {
        return Some(list_examples());
    }
    String::from_utf8(Docs::get(&format!("{page}.md"))?.data.into_owned()).ok()
}

/// A picture or a document that pages link to, with its media type.
pub fn attachment(path: &str) -> Option<(&'static str, Vec<u8>)> {
    let media_type = match path.rsplit_once('.')?.1 {
        "svg" => "image/svg+xml",
        "png" => "image/png",
        "json" => "application/json",
        _ => return None,
    };
    Some((media_type, Docs::get(path)?.data.into_owned()))
}

/// The text of a file, by its path in `config`.
pub fn example(path: &str) -> Option<String> {
    String::from_utf8(Examples::get(path)?.data.into_owned()).ok()
}

/// Whether `config` has this folder.
pub fn has_examples_in(folder: &str) -> bool {
    Examples::iter().any(|path| path.rsplit_once('/').is_some_and(|(parent, _)| parent == folder))
}

/// The names of all pages but the contents.
pub fn pages() -> Vec<String> {
    let files = Docs::iter().filter_map(|path| path.strip_suffix(".md").map(str::to_owned));
    files.filter(|page| page != CONTENTS).chain([EXAMPLES.to_owned()]).collect()
}

/// The pages for users: those of the contents in their order, then those that other pages lead to, such as the ready flows.
pub fn pages_for_users() -> Vec<String> {
    let (for_users, _) = split_contents();
    let listed = linked_pages(&for_users);
    let mut pages = pages();
    pages.retain(|page| !is_for_contributors(page));
    pages.sort_by_key(|page| listed.iter().position(|other| other == page).unwrap_or(usize::MAX));
    pages
}

pub fn is_for_contributors(page: &str) -> bool {
    let (_, for_contributors) = split_contents();
    page.starts_with("decisions/") || for_contributors.contains(&format!("]({page}.md"))
}

/// The pages that a part of the contents links to.
fn linked_pages(contents: &str) -> Vec<String> {
    let links = Parser::new(contents).filter_map(|event| match event {
        Event::Start(Tag::Link { dest_url, .. }) => dest_url.strip_suffix(".md").map(str::to_owned),
        _ => None,
    });
    links.collect()
}

/// The parts of the contents for users, and the one for contributors. The introduction before them is for readers of the repository.
fn split_contents() -> (String, String) {
    let contents = text(CONTENTS).unwrap_or_default();
    let parts = &contents[contents.find("\n## ").unwrap_or_default()..];
    let (for_users, for_contributors) = parts.split_once(CONTRIBUTORS).unwrap_or((parts, ""));
    (for_users.to_owned(), for_contributors.to_owned())
}

/// The page [`EXAMPLES`]: a section for each folder, with links as a page in `gateway/docs` would write them.
fn list_examples() -> String {
    let mut folders: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for file in Examples::iter() {
        let path = format!("config/{file}");
        let (folder, name) = path.rsplit_once('/').unwrap_or_default();
        folders.entry(folder.to_owned()).or_default().push(format!("[{name}](../../{path})"));
    }
    let sections: Vec<String> = folders.iter().map(|(folder, links)| format!("## {folder}\n{}\n", links.join(", "))).collect();
    format!(
        "# Example files\n\nThe ready flows, profiles and connectors of this version, and the examples of this manual.\n\n{}",
        sections.join("\n")
    )
}
