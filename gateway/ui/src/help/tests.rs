use super::html::{Api, render};
use super::manual::{self, CONTENTS, EXAMPLES};
use super::search::{self, Found};
use spalla_shared::verb::Verb;
use std::collections::{BTreeMap, BTreeSet};

fn render_page(page: &str, api: Api) -> String {
    render(page, &manual::text(page).expect("a page"), api)
}

/// The values of an attribute, such as `href="`.
fn attributes<'a>(html: &'a str, start: &'a str) -> impl Iterator<Item = &'a str> {
    html.split(start).skip(1).filter_map(|rest| rest.split('"').next())
}

fn excerpt(found: &Found) -> String {
    found.excerpt.iter().map(|piece| piece.text.as_str()).collect()
}

/// Whether Help has the file or the page of this address, and the page has the anchor.
fn is_served(address: &str, pages: &BTreeMap<String, String>) -> bool {
    let (file, anchor) = address.split_once('#').unwrap_or((address, ""));
    let path = if file == "/help" { Some(CONTENTS) } else { file.strip_prefix("/help/") };
    let Some(path) = path else { return false };
    match pages.get(path) {
        Some(html) => anchor.is_empty() || html.contains(&format!(" id=\"{anchor}\"")),
        None => manual::attachment(path).is_some() || path.strip_prefix("examples/").and_then(manual::example).is_some(),
    }
}

fn render_all(api: Api) -> BTreeMap<String, String> {
    let pages = manual::pages().into_iter().chain([CONTENTS.to_owned()]);
    pages.map(|page| (page.clone(), render_page(&page, api))).collect()
}

#[test]
fn every_link_and_picture_of_every_page_leads_somewhere() {
    let mut dead = BTreeSet::new();
    for api in [Api::Gateway, Api::ControlPlane] {
        let pages = render_all(api);
        for (page, html) in &pages {
            for link in attributes(html, "<a href=\"") {
                let is_alive = match link.strip_prefix('#') {
                    Some(anchor) => html.contains(&format!(" id=\"{anchor}\"")),
                    None => link.starts_with("http") || link == "/api/v1/openapi.json" || is_served(link, &pages),
                };
                if !is_alive {
                    dead.insert(format!("{page}: {link}"));
                }
            }
            let folder = page.rsplit_once('/').map_or(String::new(), |(folder, _)| format!("{folder}/"));
            for picture in attributes(html, "<img src=\"") {
                let path = picture.strip_prefix("../").map_or_else(|| format!("{folder}{picture}"), str::to_owned);
                if manual::attachment(&path).is_none() {
                    dead.insert(format!("{page}: {picture}"));
                }
            }
        }
    }
    assert!(dead.is_empty(), "{dead:#?}");
}

#[test]
fn every_link_of_a_template_into_the_manual_leads_somewhere() {
    let pages = render_all(Api::Gateway);
    let mut links = Vec::new();
    for template in crate::assets::list("pa") {
        let text = crate::assets::text(&template).expect("a text");
        links.extend(attributes(&text, "\"/help/").filter(|link| !link.contains('{')).map(|link| format!("/help/{link}")));
    }
    assert!(links.len() > 5, "found only {links:?}");
    links.retain(|link| !is_served(link, &pages));
    assert!(links.is_empty(), "{links:#?}");
}

#[test]
fn a_link_to_a_file_of_the_repository_leads_to_that_file_or_is_text() {
    for (page, link, api, address) in [
        ("people", "../../config/people.yaml", Api::Gateway, Some("/help/examples/people.yaml")),
        ("reference/devices", "../../../config/profiles", Api::Gateway, Some("/help/examples#configprofiles")),
        ("api", "../api/openapi.json", Api::Gateway, Some("/api/v1/openapi.json")),
        ("api", "../api/openapi.json", Api::ControlPlane, None),
        ("cloud", "../cloud/openapi.json", Api::Gateway, None),
        ("cloud", "../cloud/openapi.json", Api::ControlPlane, Some("/api/v1/openapi.json")),
        ("cloud", "cloud.asyncapi.json", Api::Gateway, Some("/help/cloud.asyncapi.json")),
        ("cloud", "../cloud/src", Api::Gateway, None),
        ("cloud", "measurements.md#broker", Api::Gateway, None),
        ("testing", "measurements.md#broker", Api::Gateway, Some("/help/measurements#broker")),
    ] {
        let expected = address.map_or("label".to_owned(), |address| format!("<a href=\"{address}\">label</a>"));
        assert_eq!(render(page, &format!("[label]({link})"), api), format!("<p>{expected}</p>\n"), "{page}: {link} at {api:?}");
    }
}

#[test]
fn the_contents_lead_to_all_pages_for_users_and_to_no_other() {
    let contents = render(CONTENTS, &manual::contents_for("").others, Api::Gateway);
    let ready_flows = render_page("reference/library", Api::Gateway);
    for page in manual::pages() {
        let list = if page.starts_with("library/") { &ready_flows } else { &contents };
        assert_eq!(list.contains(&format!("href=\"/help/{page}\"")), !manual::is_for_contributors(&page), "{page}");
    }
    assert!(["architecture", "testing", "measurements", "decisions/README"].into_iter().all(manual::is_for_contributors));
    assert!(!contents.contains("contributors"), "{contents}");
}

#[test]
fn the_contents_begin_with_the_guides_for_the_role_of_the_reader() {
    use Verb::{Approve, Audit, Devices, Export, Flows, Invite, Kiosk, Lockdown, Open, Passes, People, Start, View, Watchlist};
    let roles: [(&[Verb], &str); 12] = [
        (&Verb::ALL, "operations.md"),
        (&[View, People], "access.md"),
        (&[View, Start, Approve, Passes, Open, Lockdown, Watchlist], "guards.md"),
        (&[View, Approve, Verb::Muster], "muster.md"),
        (&[View, Start, Approve, Passes], "visits.md"),
        (&[Approve, Invite], "hosts.md"),
        (&[Kiosk], "visits.md"),
        (&[View, Approve, Devices], "devices.md"),
        (&[View, Start, Approve, Flows], "builder.md"),
        (&[View, Verb::Connections], "connectors.md"),
        (&[View, Audit, Export], "records.md"),
        (&[Approve], "requests.md"),
    ];
    let headings = roles.map(|(permissions, guide)| (manual::guides_for(permissions), guide));
    for (heading, guide) in headings.into_iter().chain([(manual::CONTROL_CENTRES, "cloud.md")]) {
        let contents = manual::contents_for(heading);
        assert!(contents.own.contains(&format!("]({guide})")), "{heading} lacks {guide}: {}", contents.own);
        assert!(!contents.others.contains(heading) && contents.others.contains("## Reference"), "{}", contents.others);
    }
}

#[test]
fn every_page_for_users_is_the_first_result_for_its_title_and_no_other_page_is_found() {
    let pages = manual::pages_for_users();
    assert!([EXAMPLES, "library/guard-tour", "reference/commands"].iter().all(|name| pages.iter().any(|page| page == name)));
    for page in &pages {
        let title = search::title(&manual::text(page).expect("a page"));
        let found = search::find(&title);
        assert_eq!(found.first().map(|first| first.page), Some(page.as_str()), "{title}");
    }
    let found: BTreeSet<&str> = search::find("the").iter().map(|found| found.page).collect();
    assert_eq!(found, pages.iter().map(String::as_str).collect());
}

#[test]
fn every_result_is_plain_text_that_shows_the_word() {
    for word in ["lockdown", "backup", "visitor", "door", "a", "see", "spalla", "yaml", "offline_lease_h"] {
        let results = search::find(&word.to_uppercase());
        assert!(!results.is_empty(), "{word}");
        for found in results {
            let shown = format!("{} {} {}", found.title, found.section.map_or("", |heading| &heading.text), excerpt(&found));
            assert!(shown.to_lowercase().contains(word), "{word}: {shown}");
            assert!(!["](", "|---", "**", "`"].iter().any(|markup| shown.contains(markup)), "{word}: {shown}");
            assert!(found.excerpt.iter().all(|piece| !piece.is_match || piece.text.eq_ignore_ascii_case(word)), "{found:?}");
        }
    }
}

#[test]
fn titles_rank_before_headings_and_headings_before_text() {
    let has_word = |text: &str| text.to_lowercase().contains("lockdown");
    let place = |found: &Found| (!has_word(found.title), !has_word(found.section.map_or(found.title, |heading| &heading.text)));
    let places: Vec<(bool, bool)> = search::find("lockdown").iter().map(place).collect();
    assert!(places.is_sorted() && places.iter().collect::<BTreeSet<_>>().len() == 3, "{places:?}");
    assert!(search::find("lockdown xyzzy").is_empty() && search::find("“?”").is_empty());
}

#[test]
fn a_symptom_in_the_words_of_users_finds_its_troubleshooting_page_first() {
    for (symptom, page) in [
        ("card not working", "door"),
        ("card does not open", "door"),
        ("my card doesn't work", "door"),
        ("card not working today", "door"),
        ("door stuck", "door"),
        ("badge refused", "door"),
        ("access denied", "door"),
        ("visitor no email", "visitor"),
        ("qr code not working", "visitor"),
        ("email not sent", "mail"),
        ("forgot password", "login"),
        ("can't log in", "login"),
        ("reader offline", "device"),
        ("door offline", "device"),
        ("flow hangs", "flow"),
        ("server down", "gateway"),
    ] {
        let first = search::find(symptom).first().map(|found| found.page.to_owned());
        assert_eq!(first, Some(format!("troubleshooting/{page}")), "{symptom}");
    }
    assert_eq!(search::find("found lost card").first().map(|found| found.page), Some("badges"));
    assert!(!search::find("restore backup xyzzy").is_empty(), "most of the words are enough");
}

#[test]
fn the_words_of_reception_find_their_guide_first() {
    for (words, guide) in [("forgot card", "spare-cards"), ("resend pass", "pass"), ("checked out by mistake", "check-out")] {
        assert_eq!(search::find(words).first().map(|found| found.page), Some(guide), "{words}");
    }
}

/// The codes of the API that pages show.
#[test]
fn every_error_has_an_explanation() {
    let html = render_page("reference/errors", Api::Gateway);
    let words = crate::words::translations::catalogue("en");
    for code in words.lines().filter_map(|line| line.strip_prefix("api-")?.split(' ').next()) {
        assert!(html.contains(&format!("<tr id=\"{code}\">")), "errors.md does not explain `{code}`");
    }
    assert!(render_page("reference/flow-check", Api::Gateway).contains("<tr id=\"bad-duration\">"));
}
