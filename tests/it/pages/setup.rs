//! A new organisation is set up in its pages, by a browser without scripts.

use super::{Browser, between};
use crate::PROGRAM;
use serde_json::{Value, json};
use spalla_tests::Mesh;

#[tokio::test]
async fn an_operator_sets_up_an_organisation() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let api = &mesh.nodes[0].api;
    api.wait_for_default_flows().await;
    api.declare("{ kind: person, id: olga@example.com, name: Olga, roles: [ operator ] }").await;
    let olga = Browser::log_in(api, "olga@example.com").await;
    assert_eq!(olga.get("/").await.location, "/setup");

    let refused = upload(&olga, "/setup/organisation", &[("title", "Fable"), ("logo", "no picture")]).await;
    assert!(refused.contains("not a picture") && refused.contains("value=\"Fable\""), "{refused}");
    assert!(olga.page("/setup").await.contains("Welcome to Spalla"), "nothing was saved");
    upload(&olga, "/setup/organisation", &[("title", "Fable")]).await;
    let building = [("title.hq", "Soho"), ("time_zone.hq", "America/New_York")];
    olga.submit("/setup/buildings", "/setup/buildings", &building).await;

    a_door_is_added_once(&olga).await;
    only_what_was_previewed_is_imported(&olga).await;
    doors_are_given_and_taken_on_the_page_of_a_person(&olga).await;

    let rule = [("title", "Staff"), ("doors", "hq/front-door"), ("days", "mon"), ("from", "07:00"), ("until", "00:00")];
    assert_eq!(olga.submit("/setup/rules", "/setup/rules", &rule).await.location, "/setup/visitors?done=settings-applied");
    assert_eq!(declared(&olga, "schedule/staff").await["hours"], json!([{ "days": ["mon"], "from": "07:00", "until": "24:00" }]));
    assert!(olga.submit("/setup/rules", "/setup/rules", &rule).await.text.contains("This name is taken."));
    assert_eq!(olga.get("/").await.location, "/buildings");
    let visitors =
        [("value.entrances", "hq/front-door"), ("value.approval", "always"), ("value.reception", "host"), ("value.host_minutes", "10")];
    assert_eq!(olga.submit("/setup/visitors", "/setup/visitors?site=hq", &visitors).await.location, "/setup/tablet?done=settings-applied");
    assert!(olga.submit("/setup/tablet", "/setup/tablet", &[("site", "hq")]).await.text.contains("person=tablet-hq"));
    assert_eq!(declared(&olga, "person/tablet-hq").await["roles"], json!(["kiosk@hq"]));

    let (page, annex) = ("/setup/buildings/new", [("title", "Annex"), ("time_zone", "Europe/London")]);
    let refused = olga.submit(page, page, &[&annex[..], &[("host", "annex; reboot")]].concat()).await.text;
    assert!(refused.contains("Enter an IP address or a host name") && !refused.contains("--token"), "{refused}");
    let added = olga.submit(page, page, &[&annex[..], &[("host", "127.0.0.1")]].concat()).await.text;
    assert!(between(&added, "spalla mesh join annex --token ", "\"").contains(" --site annex=127.0.0.1 --ca "), "{added}");
    assert!(olga.page("/setup").await.contains("Annex has no gateway yet."));
}

async fn a_door_is_added_once(olga: &Browser) {
    let page = "/doors/new?setup=yes";
    let door = [("site", "hq"), ("title", "Front door"), ("profile", "shelly-strike"), ("reader", "card-reader")];
    let added = olga.submit(page, page, &door).await;
    assert!(added.location.starts_with("/doors/hq/front-door/connect?setup=yes&shown="), "{added:?}");
    assert_eq!((added.text.matches("data-value=\"password\"").count(), added.text.matches("Not connected yet").count()), (2, 2));
    assert!(added.text.contains("value=\"shelly-front-door\"") && added.text.contains("data-value=\"port\""), "{}", added.text);
    assert!(!added.text.contains("value=\"wired\""), "cutting the power does not open this strike");
    assert_eq!(declared(olga, "device/hq%2Ffront-door-reader").await["opens"], "hq/front-door");
    assert!(olga.submit(page, page, &door).await.text.contains("A door in this building has this name."));

    let connect = "/doors/hq/front-door/connect?setup=yes";
    assert!(!olga.page(connect).await.contains("data-value=\"password\""));
    let recorded = olga.submit(connect, connect, &[("egress", "mechanical")]).await;
    assert_eq!(recorded.location, "/people/import?setup=yes&done=door-way-out");
    assert!(olga.page("/setup").await.contains("One door, 0 connected"));
}

async fn only_what_was_previewed_is_imported(olga: &Browser) {
    let list = "Staff list\nName;Work Email;Role;Status;Key fob\nZoë Zimmer;Zoe@example.com;Designer;Active;0042\n\
                Leo Left;leo@example.com;;Terminated;43\nOlga O.;olga@example.com;Host;Inactive;\n";
    let hidden = |page: &str, name: &str| {
        between(page, &format!("name=\"{name}\" value=\""), "\"").replace("&quot;", "\"").replace("&#x2f;", "/").replace("&amp;", "&")
    };
    let guessed = upload(olga, "/people/import", &[("file", list)]).await;
    assert!(guessed.contains("There is no role “Designer”") && !guessed.contains("value=\"import\""), "{guessed}");

    let sheet = hidden(&guessed, "sheet");
    let send = async |previewed: &str| {
        let columns = [("column.0", "name"), ("column.1", "id"), ("column.2", ""), ("column.3", "active"), ("column.4", "cards")];
        let others = [("sheet", &*sheet), ("role", "host"), ("action", "import"), ("previewed", previewed)];
        upload(olga, "/people/import", &[&columns[..], &others].concat()).await
    };
    let preview = send(&hidden(&guessed, "previewed")).await;
    assert!(preview.contains("Import 3 people") && !olga.page("/people").await.contains("Zimmer"), "{preview}");
    send(&hidden(&preview, "previewed")).await;
    let zoe = declared(olga, "person/zoe@example.com").await;
    assert_eq!([&zoe["name"], &zoe["cards"], &zoe["roles"]], [&json!("Zoë Zimmer"), &json!(["0042"]), &json!(["host"])]);
    assert_eq!(declared(olga, "person/leo@example.com").await["active"], false);
    let own = declared(olga, "person/olga@example.com").await;
    assert!(own["roles"] == json!(["operator"]) && own["active"] != false, "{own}");
    let invited = olga.page("/people/invite").await;
    assert!(invited.contains("value=\"zoe@example.com\"") && !invited.contains("leo@example.com"), "{invited}");
}

async fn doors_are_given_and_taken_on_the_page_of_a_person(olga: &Browser) {
    let (page, action) = ("/people/zoe@example.com", "/people/zoe@example.com/doors");
    let doors = async |person: &str| olga.api.get(&format!("/access/people/{person}/doors?all=true")).await.data().as_array().map(Vec::len);
    assert!(olga.submit(page, action, &[("doors", "hq/front-door")]).await.text.contains("name=\"had_doors\""));
    assert_eq!((doors("zoe@example.com").await, doors("olga@example.com").await), (Some(1), Some(0)));
    olga.submit(page, action, &[]).await;
    assert_eq!(doors("zoe@example.com").await, Some(1), "a form from before takes nothing away");
    olga.submit(page, action, &[("had_doors", "hq/front-door")]).await;
    assert_eq!(doors("zoe@example.com").await, Some(0));
}

/// Sends a form with files, and returns the page to which it leads.
pub(super) async fn upload(browser: &Browser, page: &str, fields: &[(&str, &str)]) -> String {
    let part = |(name, value): &(&str, &str)| format!("--part\r\nContent-Disposition: form-data; name=\"{name}\"\r\n\r\n{value}\r\n");
    let body = fields.iter().map(part).collect::<String>() + "--part--\r\n";
    let sent = browser.post_body(page, page, "multipart/form-data; boundary=part", body.into_bytes()).await;
    assert_eq!(sent.status, 303, "{}", sent.text);
    browser.page(&sent.location).await
}

async fn declared(browser: &Browser, resource: &str) -> Value {
    browser.api.get(&format!("/resources/{resource}")).await.data().clone()
}
