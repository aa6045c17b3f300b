//! Each form that changes a resource, sent after somebody else has changed that resource.

use super::{Browser, between};
use serde_json::{Value, json};
use spalla_api::resources::declarations::ShowResource;

const RESOURCES: &str = "
{ kind: person, id: carla, name: Carla, department: Office, cards: [ '123-4505' ] }
---
{ kind: schedule, name: early, hours: [ { days: [ mon ], from: '06:00', until: '07:00' } ] }
---
{ kind: holiday-calendar, name: feasts, holidays: [ { date: '12-25' } ] }
---
{ kind: access-group, name: cleaners }
---
{ kind: access-rule, name: cleaning, groups: [ cleaners ], doors: [ hq/front ] }
---
{ kind: device, id: hq/back, profile: shelly-strike, title: Back door }
---
{ kind: device, id: hq/side, profile: shelly-strike }
---
{ kind: device, id: hq/reader, profile: card-reader, opens: hq/front }
---
{ kind: site, name: annex, time_zone: Europe/London, floors: [ { title: Ground, picture: '<svg xmlns=\"http://www.w3.org/2000/svg\" />' } ] }
";
const CONFLICT: &str = "somebody else has changed this";

type Fields<'a> = &'a [(&'a str, &'a str)];
/// Kind and name.
type Resource<'a> = (&'a str, &'a str);

pub async fn no_form_undoes_what_was_saved_meanwhile(olga: &Browser) {
    olga.api.declare(RESOURCES).await;
    let (carla, reader, annex) = (("person", "carla"), ("device", "hq/reader"), ("site", "annex"));
    let (control, format, building) = ("/doors/hq/back/control", "/access/card-formats/hq/reader", "/settings/buildings/annex");

    // Different fields: both changes count.
    let merged: [(&str, Resource, Value, Fields, &str, Value); 5] = [
        (
            "/people/carla?tab=edit",
            carla,
            json!({ "department": "IT", "cards": ["123-9"] }),
            &[("name", "Carla\u{92}")],
            "name",
            json!("Carla\u{92}"),
        ),
        (control, ("device", "hq/back"), json!({ "unlock": { "schedule": "early" } }), &[("inner", "yes")], "inner", json!(true)),
        (format, reader, json!({ "requires_pin": true }), &[("opens", "hq/back")], "opens", json!("hq/back")),
        (building, annex, json!({ "time_zone": "Europe/Paris" }), &[("title", "Annex")], "title", json!("Annex")),
        ("/access/card-formats/annex", annex, json!({ "card_format": { "encoding": "wiegand-26" } }), &[], "title", json!("Annex")),
    ];
    for (page, resource, theirs, typed, key, mine) in merged {
        let shown = send_late(olga, page, resource, &theirs, typed).await;
        let saved = declared(olga, resource).await;
        assert_eq!(saved[key], mine, "{page}: {shown}");
        assert!(theirs.as_object().expect("keys").iter().all(|(key, value)| saved[key] == *value), "{page}: {saved}");
    }

    // The last one is what the page must still show.
    let title = || json!({ "title": "Theirs" });
    let refused: [(&str, Resource, Value, Fields, &str); 9] = [
        ("/people/carla?tab=edit", carla, json!({ "cards": ["123-10"] }), &[("cards", "123-9, 123-11")], "123-9, 123-11"),
        (format, reader, json!({ "opens": "hq/front" }), &[("opens", "hq/side")], "side\" selected"),
        (building, annex, title(), &[("title", "Mine")], "Mine"),
        ("/floors/annex", annex, json!({ "title": "Other" }), &[("floor", "0"), ("title", "Mine"), ("remove", "yes")], "Ground"),
        (
            "/settings?edit=person%2Fcarla",
            carla,
            json!({ "name": "C." }),
            &[("text", "{ kind: person, id: carla }"), ("apply", "yes")],
            "id: carla }",
        ),
        ("/access/groups/cleaners", ("access-group", "cleaners"), title(), &[("title", "Mine")], "Mine"),
        ("/access/holidays/feasts", ("holiday-calendar", "feasts"), title(), &[("title", "Mine"), ("date.0", "2031-01-01")], "2031-01-01"),
        (
            "/access/schedules/early",
            ("schedule", "early"),
            title(),
            &[("title", "Mine"), ("days.0", "mon"), ("from.0", "06:00"), ("until.0", "07:00")],
            "Mine",
        ),
        (
            "/access/rules/cleaning",
            ("access-rule", "cleaning"),
            title(),
            &[("title", "Mine"), ("groups", "cleaners"), ("doors", "hq/front")],
            "Mine",
        ),
    ];
    for (page, resource, theirs, typed, kept) in refused {
        let shown = send_late(olga, page, resource, &theirs, typed).await;
        assert!(shown.contains(CONFLICT) && shown.contains(kept), "{page}: {shown}");
        let saved = declared(olga, resource).await;
        assert!(theirs.as_object().expect("keys").iter().all(|(key, value)| saved[key] == *value), "{page}: {saved}");
    }

    olga.api.declare("{ kind: site, name: annex, time_zone: Europe/London }").await;
    olga.submit("/people/carla", "/delete", &[("kind", "person"), ("name", "carla")]).await;
    olga.post("/people/carla", "/people", &[("id", "carla"), ("name", "Carla"), ("cards", "123-10")]).await;
    assert_eq!(olga.get("/people/carla").await.status, 404, "an older form declares no one again");
}

/// Opens the page, declares `theirs`, and then sends the form with what it showed and what was `typed`. Returns the answer.
async fn send_late(olga: &Browser, page: &str, resource: Resource<'_>, theirs: &Value, typed: Fields<'_>) -> String {
    let opened = olga.page(page).await;
    let mut document = declared(olga, resource).await;
    for (key, value) in theirs.as_object().expect("keys") {
        document[key] = value.clone();
    }
    olga.api.declare(&spalla_api::content::Yaml::of(&document).0).await;
    let action = if page.starts_with("/people") { "/people" } else { page.split('?').next().unwrap_or_default() };
    let send = async |form: &str| {
        let mut fields: Value = hidden(form, "opened").map_or(json!({}), |first| serde_json::from_str(&first).expect("JSON"));
        for name in ["opened", "version", "edit", "previewed"] {
            fields[name] = json!(hidden(form, name));
        }
        for (name, value) in typed.iter().chain(&[("action", "save")]) {
            fields[*name] = json!(value);
        }
        let fields = fields.as_object().expect("fields").iter().filter_map(|(name, value)| Some((name.as_str(), value.as_str()?)));
        olga.submit(page, action, &fields.collect::<Vec<_>>()).await.text
    };
    let shown = send(&opened).await;
    if shown.contains("id=\"preview\"") { send(&shown).await } else { shown }
}

fn hidden(page: &str, name: &str) -> Option<String> {
    let start = format!("type=\"hidden\" name=\"{name}\" value=\"");
    page.contains(&start).then(|| super::unescape(&between(page, &start, "\"").replace("&quot;", "\"")))
}

async fn declared(olga: &Browser, (kind, name): Resource<'_>) -> Value {
    olga.api.expect(|| ShowResource { kind: kind.into(), name: name.into() }).await.document.data
}
