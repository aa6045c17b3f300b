//! Access management with more people than fit on a page: bad input, the preview, two editors at once, and who may do what.

use super::{Browser, between, more};
use crate::PROGRAM;
use spalla_api::access::door_control::{HoldDoor, NewHold};
use spalla_api::access::rules::{AccessRuleQuery, ListAccessRules};
use spalla_tests::{Api, Mesh};

const RESOURCES: &str = "
{ kind: site, name: hq, time_zone: Europe/London }
---
{ kind: person, id: olga, roles: [ operator ] }
---
{ kind: person, id: emil, roles: [ engineer ] }
---
{ kind: person, id: zoe, name: Zoe Zander, department: IT }
---
{ kind: device, id: hq/front, profile: shelly-strike, title: Front door }
---
{ kind: device, id: hq/keypad, profile: card-reader, title: Keypad, opens: hq/front }
";

#[tokio::test]
async fn rules_are_saved_only_as_previewed_and_nothing_typed_is_lost() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let api = &mesh.nodes[0].api;
    api.wait_for_default_flows().await;
    let people: String = (0..120).map(|number| format!("---\n{{ kind: person, id: p{number}, name: Person {number:03} }}\n")).collect();
    api.declare(&format!("{RESOURCES}{people}")).await;
    let olga = Browser::log_in(api, "olga").await;
    let send = async |page: &str, fields: &[(&str, &str)]| olga.submit(page, page, fields).await;

    let night = |until| [("title", "Night shift"), ("days.0", "fri"), ("from.0", "22:00"), ("until.0", until), ("action", "save")];
    let refused = send("/access/new-schedule", &night("22:00")).await.text;
    assert!(between(&refused, "id=\"until.0-hint\">", "<").contains("end when they begin") && refused.contains("value=\"fri\" checked"));
    assert!(send("/access/new-schedule", &night("06:00")).await.text.contains("(next day)"));
    assert!(send("/access/new-schedule", &night("05:00")).await.text.contains("This name is taken"));

    let refused = send("/access/new-rule", &[("title", "All"), ("person", "Nobody"), ("schedule", "night-shift")]).await.text;
    for text in ["Choose at least one door", "No one who works here", "value=\"Nobody\"", "value=\"night-shift\" selected"] {
        assert!(refused.contains(text), "{text}: {refused}");
    }
    let mut rule = vec![("title", "All"), ("departments", "IT"), ("doors", "hq/front"), ("action", "save")];
    let first = send("/access/new-rule", &rule).await.text;
    assert!(first.contains("1 person gains access") && first.contains("Zoe Zander") && first.contains("1 person gets access:"), "{first}");
    rule[1] = ("everybody", "yes");
    rule.push(("previewed", between(&first, "name=\"previewed\" value=\"", "\"")));
    let second = send("/access/new-rule", &rule).await.text;
    assert!(second.contains("123 people gain access"), "a rule that was changed after its preview gets another: {second}");
    assert_eq!(api.expect(|| ListAccessRules { query: AccessRuleQuery::default() }).await.total, 0);
    rule[4] = ("previewed", between(&second, "name=\"previewed\" value=\"", "\""));
    assert_eq!(send("/access/new-rule", &rule).await.location, "/access?done=settings-applied");

    let entitled = olga.page("/access/doors/hq/front").await;
    assert!(!entitled.contains("Zoe Zander") && olga.page(&more(&entitled)).await.contains("Zoe Zander"));
    assert!(between(&olga.page("/people/zoe?tab=access").await, "id=\"doors\"", "</section>").contains("Front door"));

    let opened = olga.page("/access/schedules/night-shift").await;
    let version = between(&opened, "name=\"version\" value=\"", "\"").replace("&quot;", "\"");
    api.declare("{ kind: schedule, name: night-shift, hours: [ { days: [ sat ], from: '01:00', until: '02:00' } ] }").await;
    let late = send("/access/schedules/night-shift", &[&night("04:00")[..], &[("version", &*version)]].concat()).await.text;
    assert!(late.contains("somebody else has changed this") && late.contains("value=\"04:00\""), "{late}");

    let emil = Browser::log_in(api, "emil").await;
    let control = "/doors/hq/front/control";
    assert!(emil.submit(control, control, &[("schedule", "night-shift")]).await.text.contains("You do not have the permission for this"));
    assert!(send(control, &[("forced", "yes")]).await.text.contains("nothing reports exits"));
    assert!(send(control, &[("schedule", "night-shift"), ("held_after_seconds", "30")]).await.text.contains("more than 30 seconds"));
    let in_use = olga.submit("/access/schedules/night-shift", "/delete", &[("kind", "schedule"), ("name", "night-shift")]).await.text;
    assert!(in_use.contains("under “unlock”"), "{in_use}");
    let hold = HoldDoor { site: "hq".into(), name: "front".into(), body: NewHold { minutes: 5, reason: "Move".into() } };
    assert_eq!(emil.api.call(hold).await.expect_err("an engineer opens no door").status, 403);
    let offline = olga.submit("/doors/hq/front", "/doors/hq/front/hold", &[("minutes", "30"), ("hold_reason", "Piano")]).await.text;
    assert!(offline.contains("it is offline") && offline.contains("value=\"Piano\""), "{offline}");
    super::concurrent_edits::no_form_undoes_what_was_saved_meanwhile(&olga).await;
    a_rule_names_the_policy_that_voids_it(&olga).await;
    card_formats_and_pins_are_set_in_forms(api, &emil).await;
}

async fn card_formats_and_pins_are_set_in_forms(api: &Api, emil: &Browser) {
    let (site, reader) = ("/access/card-formats/hq", "/access/card-formats/hq/keypad");
    assert!(emil.page("/devices/hq/keypad").await.contains(reader) && emil.page("/settings/buildings/hq").await.contains(site));
    for (encoding, field, value, at, expected) in [
        ("", "facility", "1", "encoding", "Choose the type"),
        ("serial", "facility", "1", "encoding", "has no facility code"),
        ("wiegand-26", "facility", "256", "facility", "at most 255"),
        ("wiegand-26", "listed", "number", "facility", "Enter the facility code"),
        ("wiegand-26", "reversed_bytes", "4", "reversed_bytes", "Enter 3"),
    ] {
        let page = emil.submit(site, site, &[("encoding", encoding), (field, value)]).await.text;
        assert!(between(&page, &format!("id=\"{at}-hint\">"), "<").contains(expected), "{field}: {page}");
    }
    let saved = emil.submit(site, site, &[("encoding", "wiegand-26"), ("listed", "decimal"), ("facility", "123")]).await;
    assert_eq!(saved.location, "/settings/buildings/hq?done=settings-applied", "{}", saved.text);
    let page = emil.page(site).await;
    assert!(page.contains("value=\"decimal\" selected") && page.contains("value=\"123\""), "{page}");
    assert!(emil.submit(reader, reader, &[("encoding", "serial")]).await.text.contains("lists cards in another way"));

    let policy = "{ kind: policy, name: four-eyes, mode: enforce, applies_to: { actions: [ change ], changes: [ permissions ] }, \
                  require: { approval: { by: [ 'role:operator' ] } } }";
    api.declare(policy).await;
    assert_eq!(emil.submit(reader, reader, &[("requires_pin", "yes")]).await.location, "/devices/hq/keypad?done=settings-applied");
    assert_eq!(emil.submit(reader, reader, &[]).await.location, "/devices/hq/keypad?done=settings-pending");
    assert_eq!(emil.submit(site, site, &[]).await.location, "/settings/buildings/hq?done=settings-pending");
    assert!(emil.page(reader).await.contains("value=\"yes\" checked"));
}

async fn a_rule_names_the_policy_that_voids_it(olga: &Browser) {
    let policy = |doors: &str| {
        format!(
            "{{ kind: policy, name: brief, title: One day at most, mode: enforce, applies_to: {{ actions: [ grant ], doors: [ '{doors}' ] }}, \
            require: {{ maximum_validity: PT24H }} }}"
        )
    };
    olga.api.declare(&policy("hq/back*")).await;
    assert!(!olga.page("/access").await.contains("One day at most"), "the rule has no door of the policy");
    olga.api.declare(&policy("hq/*")).await;
    assert!(between(&olga.page("/access").await, "id=\"rules\"", "</section>").contains("One day at most"));
    assert!(super::unescape(&olga.page("/access/doors/hq/front/history").await).contains("hq/*"), "a pattern is shown whole");
    olga.api.declare(&policy("hq/back*")).await;
}
