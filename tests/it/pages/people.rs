//! People, their records and the roll call, in an organisation with more people and devices than a page of any list has.

use super::Browser;
use super::emergencies::wait_for;
use super::visits::all_pages;
use crate::isolated_site::wait_mirrored;
use crate::{NOTE_FLOW, PROGRAM};
use serde_json::{Value, json};
use spalla_tests::{Api, Mesh};

/// More than the longest page of a list.
const OTHERS: usize = 1_010;
/// People on one page of a roll call.
const ROLL_CALL_LEN: usize = 5_000;

const RESOURCES: &str = "
{ kind: site, name: hq, time_zone: Europe/Berlin }
---
{ kind: role, name: records-only, allows: [ audit ] }
---
{ kind: person, id: olga, name: Olga, roles: [ operator ] }
---
{ kind: person, id: rolf, roles: [ records-only ] }
---
{ kind: person, id: u7, name: Zoe Zimmer, roles: [ operator, stores ], certificates: { briefing: '2030-01-31' }, contact: { chat: '@zoe' } }
---
{ kind: person, id: u8, name: Yara Young }
---
{ kind: device, id: hq/z9, profile: turnstile, title: Loading bay }
";
const FOUR_EYES: &str = "{ kind: policy, name: four-eyes, mode: enforce, applies_to: { actions: [ change ] }, require: { approval: { by: [ 'role:operator' ] } } }";

#[tokio::test]
async fn people_are_found_among_many_others() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let api = &mesh.nodes[0].api;
    let others = |number| {
        format!("{{ kind: person, id: a{number}, name: Adam {number} }}\n---\n{{ kind: device, id: hq/a{number}, profile: turnstile }}")
    };
    let others: Vec<String> = (0..OTHERS).map(others).collect();
    for documents in others.chunks(25).map(|chunk| chunk.join("\n---\n")).chain([RESOURCES.to_owned()]) {
        api.declare(&documents).await;
    }
    wait_mirrored(&mesh, "hq", &[0]).await;
    let olga = Browser::log_in(api, "olga").await;

    let pages = all_pages(&olga, "/people").await;
    assert!(!pages[0].contains("Zoe Zimmer") && pages[pages.len() - 1].contains("Zoe Zimmer"));
    assert_eq!(pages.concat().matches("<strong>Adam ").count(), OTHERS);
    mistakes_are_shown_beside_their_fields(&olga).await;
    a_change_keeps_what_the_form_does_not_show(&olga).await;
    somebody_on_leave_is_stopped_on_every_tab_until_they_are_back(&olga).await;
    a_selection_joins_a_group_and_is_found_by_it(&olga).await;
    a_roll_call_finds_those_beyond_its_first_page(&olga).await;
    records_have_names_and_are_found_by_them(api, &olga).await;
    a_work_item_shows_the_change_that_it_asks_about(api, &olga).await;
}

async fn mistakes_are_shown_beside_their_fields(olga: &Browser) {
    let save = async |fields: &[(&str, &str)]| olga.submit("/people/new", "/people", &[&[("name", "Nina")], fields].concat()).await;
    let page = save(&[("is_new", "yes"), ("id", "nina new")]).await.text;
    assert!(page.contains("A user name has no spaces") && page.contains("value=\"nina new\""), "{page}");
    assert!(save(&[("is_new", "yes"), ("id", "u7")]).await.text.contains("This user name is taken."));
    // Only the last person of all has the role `stores`, which is not declared.
    let page = save(&[("is_new", "yes"), ("id", "nina"), ("roles", "recption,stores")]).await.text;
    assert!(page.contains("There is no role recption.") && page.contains("Did you mean reception"), "{page}");
    assert!(save(&[("is_new", "yes"), ("id", "nina"), ("roles", "storse")]).await.text.contains("Did you mean stores"));
    for (is_new, typed, new_roles, saved) in [
        ("yes", "Reception", "", json!(["reception"])),
        ("", "reception,stores", "", json!(["reception", "stores"])),
        ("", "archive", "yes", json!(["archive"])),
    ] {
        let shown = save(&[("is_new", is_new), ("id", "nina"), ("roles", typed), ("new_roles", new_roles)]).await;
        let page = if is_new.is_empty() { "/people/nina?done=person-saved" } else { "/people/nina?done=person-added" };
        assert_eq!((&*shown.location, &declared(olga, "nina").await["roles"]), (page, &saved));
    }
}

async fn a_change_keeps_what_the_form_does_not_show(olga: &Browser) {
    let fields = [("id", "u7"), ("name", "Zoe Zimmer"), ("roles", "operator stores"), ("email", "zoe@example.com"), ("cards", "4711")];
    olga.submit("/people/u7", "/people", &fields).await;
    let zoe = declared(olga, "u7").await;
    assert_eq!(
        [&zoe["certificates"], &zoe["contact"], &zoe["cards"]],
        [&json!({ "briefing": "2030-01-31" }), &json!({ "chat": "@zoe", "email": "zoe@example.com" }), &json!(["4711"])]
    );
    assert!(olga.page("/people/u7/data").await.contains("zoe@example.com"));
    assert!(olga.submit("/people/nina", "/people/nina/login-code", &[]).await.text.contains("/login?code="));
    let shown = olga.submit("/people/nina", "/people/nina/leave", &[]).await.text;
    assert!(shown.contains("Deactivated: by hand") && declared(olga, "nina").await["active"] == false, "{shown}");
    assert!(
        olga.page("/people?search=nina").await.contains("Deactivated, and has no access")
            && !olga.page("/people/nina?tab=cards").await.contains("/people/nina/login-code")
    );
    let back = |page: &str| page.split('"').find(|part| part.starts_with("/people/nina/return")).expect("a button").to_owned();
    let again = olga.submit("/people/nina", "/people/nina/leave", &[]).await.text;
    let refused = olga.submit("/people/nina", &back(&shown), &[]).await.text;
    assert!(refused.contains("has changed since this version"), "{refused}");
    assert_eq!(declared(olga, "nina").await["active"], false, "an old page undoes no later deactivation");
    let shown = olga.submit("/people/nina", &back(&again), &[]).await.text;
    assert!(!shown.contains("/people/nina/return") && declared(olga, "nina").await["active"] == true, "{shown}");
}

async fn somebody_on_leave_is_stopped_on_every_tab_until_they_are_back(olga: &Browser) {
    let page = "/people/u7";
    let cards = olga.page("/people/u7?tab=cards").await;
    assert!(cards.contains("Report card 4711 lost") && cards.contains(r#"name="state" value="suspended""#), "{cards}");
    olga.submit(page, "/people/u7/suspend", &[]).await;
    for tab in ["activity", "access", "cards", "details", "edit"] {
        assert!(olga.page(&format!("{page}?tab={tab}")).await.contains("checked>Card 4711"), "{tab}");
    }
    let shown = olga.submit(page, "/people/u7/resume", &[]).await.text;
    let badge = shown.split_once(r#"name="badge" value=""#).and_then(|(_, rest)| rest.split('"').next());
    let badge = badge.expect("a form from before the suspension activates nothing");
    assert!(!olga.submit(page, "/people/u7/resume", &[("badge", badge)]).await.text.contains("checked>Card 4711"));
    assert_eq!(olga.api.get("/people/u7/badges").await.data()[0]["state"], "active");
}

async fn a_selection_joins_a_group_and_is_found_by_it(olga: &Browser) {
    olga.api.declare("{ kind: access-group, name: stock, title: Stocktaking }").await;
    let names = |page: &str| ["<strong>Zoe Zimmer", "<strong>Nina", "<strong>Adam "].map(|name| page.contains(name));
    let both = [("person", "u7"), ("person", "nina"), ("group", "stock"), ("change", "add")];
    assert_eq!(names(&olga.submit("/people", "/people/selection/groups", &both).await.text), [true, true, false]);
    assert_eq!(names(&olga.page("/people?group=stock&role=stores").await), [true, false, false]);
    assert_eq!(names(&olga.page("/people?group=stock&state=left").await), [false; 3]);
    assert_eq!(names(&olga.page("/people?group=stock&department=None").await), [false; 3]);
    let one = [("person", "u7"), ("group", "stock"), ("change", "remove")];
    assert_eq!(names(&olga.submit("/people", "/people/selection/groups", &one).await.text), [false, true, false]);
}

async fn records_have_names_and_are_found_by_them(api: &Api, olga: &Browser) {
    let zoe = api.log_in("u7").await;
    let mark = json!({ "marks": [{ "person": "u8", "state": "safe" }] });
    let done = zoe.post("/muster/hq/marks", &mark).await;
    assert_eq!(done.status, 200, "{}", done.text);
    api.declare(NOTE_FLOW).await;
    api.start_flow("it/note", &json!({ "about": "hq/z9" })).await;
    let (marked, device) = ("<span>Zoe Zimmer marked Yara Young", "<span>Loading bay: noted");
    wait_for(olga, "/audit", marked).await;
    wait_for(olga, "/audit?device=loading", device).await;
    for query in ["search=zimmer+young", "person=zimmer", "person=Zoe+Zimmer", "person=Zoe+Zimmer+(u7)"] {
        let page = olga.page(&format!("/audit?{query}")).await;
        assert!(page.contains(marked) && !page.contains("too many meanings"), "{query}: {page}");
        assert_eq!(page.contains("person=u7"), query.starts_with("person"), "the export has the same condition: {page}");
    }
    assert!(!olga.page("/audit?person=olga").await.contains(marked));
    assert!(olga.page("/audit?search=adam").await.contains("“adam” has too many meanings"));

    // Rolf may read the records and nothing else.
    let rolf = Browser::log_in(api, "rolf").await;
    let page = rolf.page("/audit").await;
    assert!(page.contains("<span>u7 marked u8") && page.contains("Z9: noted") && !page.contains("Zoe Zimmer"), "{page}");
    assert!(rolf.page("/audit?search=zimmer").await.contains("No record matches"));
}

async fn a_roll_call_finds_those_beyond_its_first_page(olga: &Browser) {
    let mark = async |name: &str, state: &str| {
        let sent = olga.post("/muster/hq", "/muster/hq/mark", &[("name", name), ("state", state)]).await;
        assert_eq!(sent.location, "/muster/hq", "{}", sent.text);
    };
    mark("Zoe Missed", "missing").await;
    mark("Zora Safe", "safe").await;
    let page = olga.page("/muster/hq?search=zora").await;
    assert!(page.contains(r#"data-state="missing" hidden"#) && !page.contains("data-partial"), "the page has everybody: {page}");

    let marks: Vec<Value> = (0..ROLL_CALL_LEN).map(|number| json!({ "name": format!("Adam {number}"), "state": "safe" })).collect();
    for marks in marks.chunks(1_000) {
        let marked = olga.api.post("/muster/hq/marks", &json!({ "marks": marks })).await;
        assert_eq!(marked.status, 200, "{}", marked.text);
    }
    let first = wait_for(olga, "/muster/hq", &format!(">{}</strong>", ROLL_CALL_LEN + 2)).await;
    assert!(first.contains("too many people for one page") && !first.contains("Zoe Missed"));
    let more = first.rsplit_once("&amp;after=").and_then(|(_, rest)| rest.split('"').next()).expect("a link to the next page");
    for (query, has_zora) in [("show=missing".to_owned(), false), ("search=zoe".to_owned(), false), (format!("after={more}"), true)] {
        let page = olga.page(&format!("/muster/hq?{query}")).await;
        assert!(page.contains("Zoe Missed") && page.contains("Zora Safe") == has_zora && !page.contains("Adam "), "{query}: {page}");
        assert!(page.contains(&format!(">{}</strong>", ROLL_CALL_LEN + 1)), "the numbers count everybody: {page}");
    }
}

async fn a_work_item_shows_the_change_that_it_asks_about(api: &Api, olga: &Browser) {
    olga.api.declare(FOUR_EYES).await;
    let asked = api.log_in("u7").await.apply("{ kind: role, name: records-only, allows: [ audit, export ] }").await;
    let item = asked.data()["pending"][0].as_str().unwrap_or_else(|| panic!("{}", asked.text));
    let page = olga.page(&format!("/my-work/{item}")).await;
    assert!(page.contains("<h3>records-only</h3>") && page.contains(r#"class="added""#) && page.contains(r#"name="choice""#), "{page}");
}

async fn declared(browser: &Browser, person: &str) -> Value {
    browser.api.get(&format!("/resources/person/{person}")).await.data().clone()
}
