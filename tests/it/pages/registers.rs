//! The pages of registers, used by people whose roles have no permission to view or to start flows.

use super::setup::upload;
use super::{Browser, between, more, unescape};
use crate::PROGRAM;
use serde_json::json;
use spalla_tests::{Mesh, until};

const PEOPLE: &str = "
{ kind: person, id: olga, name: Olga Ost, roles: [ operator ] }
---
{ kind: person, id: sven, name: Sven Stores, roles: [ stores ] }
---
{ kind: person, id: mia, name: Mia Manager, roles: [ manager ] }
---
{ kind: person, id: anna, roles: [ host ] }
---
{ kind: role, name: manager, allows: [ export ] }
";
/// Without a weight, it stops at `price`.
const PROCESS: &str = "
kind: register
name: repair
title: Repairs
owner: stores
viewers: [ manager ]
key: serial
form: [ serial, customer, weight, note ]
fields:
  - { name: serial, title: Serial number }
  - { name: customer, personal: true }
  - { name: weight, type: number, unit: kg }
  - { name: note }
  - { name: cost, type: number }
---
document: { dsl: '1.0.3', namespace: it, name: repair, version: '1.0.0', metadata: { spalla/register: repair, spalla/scope: site } }
do:
  - accept: { call: human.task, with: { to: 'role:stores', title: Accept it }, metadata: { spalla/milestone: At the counter } }
  - price: { call: entry.save-values, with: { values: { cost: '${ $entry.weight * 2 }' } }, metadata: { spalla/milestone: Being priced } }
  - fix: { call: human.task, with: { to: 'role:stores', title: Fix it }, metadata: { spalla/milestone: { title: In the workshop, target: PT1S } } }
";
const NEW: &str = "/registers/repair/new";

fn hidden(page: &str, name: &str) -> String {
    unescape(between(page, &format!("name=\"{name}\" value=\""), "\"")).replace("&quot;", "\"")
}

/// The page, once it has this text.
async fn shows(browser: &Browser, address: &str, text: &str) -> String {
    let has_text = async || Some(browser.get(address).await.text).filter(|page| page.contains(text));
    until(&format!("{address} shows {text}"), has_text).await
}

/// Returns the address of the entry.
async fn add(browser: &Browser, fields: &[(&str, &str)]) -> String {
    let added = browser.submit(NEW, NEW, fields).await;
    added.location.strip_suffix("?done=entry-added").unwrap_or_else(|| panic!("{added:?}")).to_owned()
}

/// Opens the form of an action, and sends it.
async fn repair(browser: &Browser, entry: &str, action: &str, fields: &[(&str, &str)]) -> String {
    let form = format!("{entry}/{action}");
    let revision = hidden(&browser.page(&form).await, "revision");
    let done = browser.submit(&form, &form, &[fields, &[("revision", &*revision)]].concat()).await;
    assert_eq!(done.location, format!("{entry}?done=entry-{action}"), "{}", done.text);
    done.text
}

#[tokio::test]
async fn an_owner_repairs_an_entry_and_the_manager_reads_board_and_figures() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let api = &mesh.nodes[0].api;
    api.declare(&[PEOPLE, PROCESS].join("---")).await;
    let [sven, mia, anna] = [Browser::log_in(api, "sven").await, Browser::log_in(api, "mia").await, Browser::log_in(api, "anna").await];
    assert!(unescape(&mia.page("/account").await).contains("href=\"/registers\""));
    assert!(!unescape(&anna.page("/account").await).contains("href=\"/registers\""));
    assert_eq!((&*mia.get("/").await.location, anna.get("/registers/repair").await.status), ("/registers", 404));

    let refused = sven.submit(NEW, NEW, &[("field.serial", "<b>S-1"), ("field.weight", "heavy")]).await.text;
    assert!(
        between(&refused, "id=\"field-weight-hint\">", "<").contains("not a number") && refused.contains("value=\"&lt;b&gt;S-1\""),
        "{refused}"
    );
    for inbox in ["/requests", "/my-work"] {
        assert!(unescape(&sven.page(inbox).await).contains(NEW), "{inbox} offers what he may start");
        assert!(!unescape(&mia.page(inbox).await).contains(NEW), "{inbox} offers a viewer nothing");
    }
    let typed = [("key", "once"), ("field.serial", "<b>S-1"), ("field.customer", "Carl Kunde"), ("field.note", "Rattles")];
    let entry = add(&sven, &typed).await;
    assert_eq!(add(&sven, &typed).await, entry, "a form that is sent twice adds one entry");
    let board = mia.page("/registers/repair").await;
    let counter = between(&board, "<h2>At the counter", "</section>");
    assert!(counter.contains("&lt;b&gt;S-1") && counter.contains("Rattles") && !board.contains("Carl Kunde"), "{board}");
    assert!(!board.contains("New entry") && !mia.page(&entry).await.contains("Correct"), "a viewer is offered no action");

    a_stopped_entry_is_corrected_and_tried_again(&sven, &mia, &entry).await;

    let late = shows(&mia, "/registers/repair", "entry-card warn").await;
    assert!(between(&late, "<h2>In the workshop", "</section>").contains("Late"), "{late}");
    assert!(mia.page("/registers").await.contains("1 late"));
    repair(&sven, &entry, "go-on", &[("reason", "Fixed")]).await;
    shows(&mia, &entry, "Completed").await;

    let other = add(&sven, &[("field.serial", "S-2"), ("field.weight", "3")]).await;
    repair(&sven, &other, "go-on", &[("reason", "Accepted")]).await;
    let back = repair(&sven, &other, "back", &[("reason", "Wrong part"), ("stage", "At the counter")]).await;
    assert!(back.contains("Sent back to “At the counter”"), "{back}");
    assert!(sven.page(&format!("{other}/pass")).await.contains("shape-rendering=\"crispEdges\""));
    repair(&sven, &other, "close", &[("reason", "Withdrawn")]).await;
    shows(&sven, &format!("{other}/pass"), "No longer valid").await;

    let figures = shows(&mia, "/registers/repair/figures?by=note", "0 open, 1 refused or broken off").await;
    assert!(between(&figures, "id=\"groups\"", "</section>").contains("Rattles"), "{figures}");
    assert!(figures.contains("1 completed") && !figures.contains("1 completed, 9 of 10"), "{figures}");
    assert!(figures.contains("export?format=csv") && !between(&figures, "id=\"stages\"", "</section>").contains("export?"), "{figures}");
    the_search_finds_a_process_and_its_closed_entries(&mia, &anna, &entry).await;
    let late = unescape(between(&figures, "class=\"tile warn\" href=\"", "\""));
    assert!(mia.page(&late).await.contains("S-1"), "{late}");
    assert!(mia.page("/registers/repair/figures?from=2020-01-01").await.contains("Choose 1 to 366 days"));
    let found = mia.page("/registers/repair/list?state=closed&search=rattle").await;
    assert!(found.contains("S-1") && !found.contains("S-2"), "{found}");
    let export =
        mia.page(&format!("/api/v1/registers/repair/export?format=csv{}", unescape(between(&found, "export?format=csv", "\"")))).await;
    assert!(export.contains("S-1") && !export.contains("S-2"), "{export}");
}

async fn the_search_finds_a_process_and_its_closed_entries(viewer: &Browser, stranger: &Browser, closed: &str) {
    for (search, address) in [
        ("/find?text=repai&brief=true", "/registers/repair"),
        ("/find?text=rattle&brief=true", "/find?text=rattle"),
        ("/find?text=rattle", closed),
    ] {
        let link = format!("href=\"{address}\"");
        assert!(unescape(&viewer.page(search).await).contains(&link), "{search} leads to {address}");
        assert!(!unescape(&stranger.page(search).await).contains(&link), "{search} hides {address}");
    }
    assert!(!unescape(&viewer.page("/find?text=xyzzy").await).contains(closed));
}

async fn a_stopped_entry_is_corrected_and_tried_again(sven: &Browser, mia: &Browser, entry: &str) {
    let (go_on, correct) = (format!("{entry}/go-on"), format!("{entry}/correct"));
    let (old_revision, old_form) = (hidden(&sven.page(&go_on).await, "revision"), sven.page(&correct).await);
    assert!(sven.submit(&go_on, &go_on, &[("reason", " ")]).await.text.contains("id=\"reason-hint\">Please fill this in."));
    repair(sven, entry, "go-on", &[("reason", "It is here")]).await;
    let stopped = shows(mia, entry, "This has stopped").await;
    assert!(stopped.contains("Who can repair it: Stores.") && !stopped.contains("multiplied"), "{stopped}");
    assert!(between(&sven.page(entry).await, "class=\"technical\"", "</details>").contains("multiplied"), "its owner can read the error");
    assert!(mia.page("/registers/repair").await.contains("entry-card bad") && mia.page("/registers").await.contains("1 stopped"));
    let second_tab = sven.submit(&go_on, &go_on, &[("reason", "It is here"), ("revision", &old_revision)]).await.text;
    assert!(second_tab.contains("has changed meanwhile") && second_tab.contains("value=\"It is here\""), "{second_tab}");

    let note = json!({ "action": "correct", "reason": "Heard again", "values": { "note": "Rattles loudly" } });
    assert_eq!(sven.api.post(entry, &note).await.status, 200);
    let before = hidden(&old_form, "before");
    let unchanged = [("field.serial", "<b>S-1"), ("field.customer", "Carl Kunde"), ("field.note", "Rattles"), ("before", &*before)];
    let corrected =
        repair(sven, entry, "correct", &[&unchanged[..], &[("field.weight", "1,200.5 kg"), ("reason", "Weighed")]].concat()).await;
    assert!(
        between(&corrected, "id=\"values\"", "</section>").contains("Rattles loudly"),
        "a field that was not touched stays: {corrected}"
    );
    assert!(between(&corrected, "id=\"changes\"", "</section>").contains("Weight: – → 1200.5 kg"), "{corrected}");
    sven.submit(entry, &format!("{entry}/retry"), &[("revision", &hidden(&corrected, "revision"))]).await;
    assert!(!shows(sven, entry, "2401").await.contains("This has stopped"));
}

#[tokio::test]
async fn whoever_decides_about_an_entry_or_reads_it_sees_what_it_rests_on() {
    let flow = "
document: { dsl: '1.0.3', namespace: it, name: repair, version: '1.0.0', metadata: { spalla/register: repair, spalla/scope: site } }
do:
  - ask: { call: human.approval, with: { to: 'role:host', question: Repair it }, metadata: { spalla/milestone: Approval } }
  - check: { call: human.task, with: { to: 'role:stores', title: Check it, checks: [ Earthed ] }, metadata: { spalla/milestone: Check } }
";
    let register = PROCESS.split("---").next().expect("a register");
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let api = &mesh.nodes[0].api;
    api.declare(&[PEOPLE, register, flow].join("---")).await;
    let [sven, anna] = [Browser::log_in(api, "sven").await, Browser::log_in(api, "anna").await];
    let entry = add(&sven, &[("field.serial", "S-1"), ("field.weight", "900"), ("field.note", "Rattles")]).await;
    assert!(between(&sven.page(&format!("{entry}/pass")).await, "banner warn", "</p>").contains("Approval"));
    let open_work = async || {
        let id = until("it is asked", async || Some(api.get("/work-items").await.data()[0]["id"].as_str()?.to_owned())).await;
        format!("/my-work/{id}")
    };

    let approval = open_work().await;
    assert!(anna.page(&approval).await.contains("900 kg"), "she is no viewer of the register");
    for address in ["/my-work", approval.as_str()] {
        assert!(anna.page(address).await.contains("From Sven Stores"), "{address} says who has asked");
    }
    anna.submit(&approval, &approval, &[("choice", "approve")]).await;
    shows(&sven, "/my-work", "Check it").await;
    let task = open_work().await;
    assert!(sven.submit(&task, &task, &[("check.0", "not-applicable")]).await.text.contains("why in the comment"));
    sven.submit(&task, &task, &[("check.0", "not-applicable"), ("comment", "Has a battery")]).await;
    let page = shows(&sven, &entry, "Has a battery").await;
    assert!(between(&page, "Not applicable", "</li>").contains("Earthed") && !page.contains("Not OK"), "{page}");

    api.declare(&register.replace("  - { name: note }\n", "").replace(", note ]", " ]")).await;
    assert!(between(&shows(&sven, &entry, "Note (removed field)").await, "(removed field)", "</dd>").contains("Rattles"));
}

#[tokio::test]
async fn a_list_is_set_up_with_a_form_and_filled_from_a_file() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let api = &mesh.nodes[0].api;
    api.declare(PEOPLE).await;
    let (olga, sven) = (Browser::log_in(api, "olga").await, Browser::log_in(api, "sven").await);
    let form = "/settings/registers/new";
    let rows = [("label.0", "Valid until"), ("type.0", "day"), ("label.1", "Company"), ("is_key.1", "yes"), ("label.2", "Trade")];
    let typed = [&[("title", "Contractors"), ("owner", "stores"), ("unit", "minutes"), ("type.2", "choice")][..], &rows[..]].concat();
    let refused = olga.submit(form, form, &typed).await.text;
    assert!(refused.contains("need details") && refused.contains("value=\"Valid until\""), "{refused}");
    let saved = olga.submit(form, form, &[&typed[..], &[("details.2", "Roofs, Pipes")]].concat()).await;
    assert_eq!(saved.location, "/settings/registers?done=settings-applied", "{}", saved.text);
    let declared = api.get("/resources/register/contractors").await.data().clone();
    assert_eq!((&declared["key"], &declared["fields"][0]["name"]), (&json!("company"), &json!("valid_until")), "{declared}");
    assert!(olga.page("/settings/registers/edit?name=contractors").await.contains("value=\"Roofs; Pipes\""));

    let import = "/registers/contractors/import";
    let file = |day: &str| {
        let rows: String = (0..60).map(|number| format!("Firm {number};2030-01-31;roofs;x\n")).collect();
        format!("Company;Valid until;Trade;Remark\n{rows}Last;{day};Pipes;x\n")
    };
    let refused = upload(&sven, import, &[("file", &file("soon")), ("action", "import")]).await;
    let problems = between(&refused, "id=\"import-problems\"", "</section>");
    assert!(problems.contains("Row 62, Valid until “soon”") && problems.contains("This is not a day"), "{refused}");
    let checked = upload(&sven, import, &[("file", &file("2030-02-28")), ("action", "import")]).await;
    assert!(checked.contains("Import 61 entries") && checked.contains("are ignored: Remark"), "{checked}");
    assert!(sven.page("/registers/contractors").await.contains("0 entries"), "a file is checked first");
    let first = upload(&sven, import, &[("checked", &hidden(&checked, "checked")), ("action", "import")]).await;
    assert!(first.contains("61 entries") && !first.contains("Figures"), "{first}");
    let links = |page: &str| page.matches("<a href=\"/entries/").count();
    assert_eq!((links(&first), links(&sven.page(&more(&first)).await)), (50, 11));
    assert!(upload(&sven, import, &[("file", &file("2030-02-28"))]).await.contains("The file changes nothing"));

    let new = "/registers/contractors/new";
    let twice = sven.submit(new, new, &[("field.company", "firm 7")]).await.text;
    assert!(twice.contains("id=\"field-company-hint\">There is already an entry"), "{twice}");
}
