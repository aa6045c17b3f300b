//! Reception, hosts and security, in a building with more than 1,000 people, visits and open work items.

use super::emergencies::wait_for;
use super::{Browser, between};
use crate::PROGRAM;
use crate::isolated_site::{declare_device, wait_device_online, wait_mirrored};
use futures::StreamExt;
use serde_json::{Value, json};
use spalla_broker::client::Version;
use spalla_shared::time::Timestamp;
use spalla_shared::time::signed::HOUR_MS;
use spalla_tests::{Api, Device, Mesh, until};

/// More than the longest page of any list.
const OTHERS: usize = 1_010;

const RESOURCES: &str = "
{ kind: site, name: hq, title: Headquarters, time_zone: UTC }
---
{ kind: area, name: main-entrance, doors: [ hq/gate ] }
---
{ kind: area, name: room/orion, doors: [ hq/gate ] }
---
{ kind: role, name: desk-plant, allows: [ start ], sites: [ plant ] }
---
{ kind: person, id: olga, name: Olga, roles: [ operator ] }
---
{ kind: person, id: rita, name: Rita, roles: [ reception ] }
---
{ kind: person, id: paul, name: Paul, roles: [ display, desk-plant ] }
---
{ kind: person, id: gus, name: Gus, roles: [ guard ] }
---
{ kind: person, id: zoe, name: Zoe Zimmer, roles: [ host ] }
---
{ kind: person, id: zora, name: Zora Zimmer }
---
{ kind: person, id: zed, name: Zed Zimmer, active: false }
---
document: { dsl: '1.0.3', namespace: it, name: earlier, version: '1.0.0' }
do:
  - expect:
      call: visit.update
      with: { site: hq, visitor: { name: '${ .name }' }, from: '${ .from }', until: '${ .until }' }
  - wait: { call: human.task, with: { to: 'role:reception', title: Older task } }
";

/// Keeps its visits by itself, and has a rule that the API does not have.
const STRICT_FLOW: &str = "
document: { dsl: '1.0.3', namespace: it, name: strict, version: '1.0.0', tags: { form: visit } }
input:
  schema:
    document:
      type: object
      properties: { visit: { type: object, properties: { visitor: { type: object, properties: { company: { type: string, maxLength: 3 } } } } } }
do:
  - stay: { wait: { hours: 1 } }
";

struct Building {
    mesh: Mesh,
    reader: Device,
    _gate: Device,
    olga: Browser,
    rita: Browser,
    gus: Browser,
}

#[tokio::test]
async fn visits_are_handled_among_many_others() {
    let building = Building::start().await;
    building.the_form_finds_hosts_and_names_refused_fields().await;
    let vera = building.a_visitor_is_admitted_on_the_page_of_the_visit().await;
    building.lists_go_on_to_their_last_row().await;
    building.a_door_opening_is_found_by_the_name_of_the_visitor(&vera).await;
    building.a_visit_shows_that_its_instance_is_suspended_or_cancelled(&vera).await;
    building.only_those_who_can_answer_get_buttons().await;
    building.an_imported_visit_is_scanned_changed_and_cancelled().await;
    building.namesakes_of_two_companies_are_imported_once().await;
    building.a_host_is_changed_and_reminded_and_comes_down().await;
    building.a_visitor_registers_at_the_tablet().await;
    building.a_pass_with_a_short_code_opens_and_is_scanned().await;
    building.a_blocked_visitor_is_flagged_wherever_reception_looks().await;
    building.a_block_stops_the_pass_of_a_visit_whose_name_was_corrected().await;
    building.a_visitor_whom_security_rejects_inside_stays_listed().await;
    building.the_desk_undoes_only_a_check_out_that_has_kept_the_pass().await;
    building.a_wrong_check_in_is_undone_and_the_visitor_can_still_come().await;
    building.the_desk_flags_a_visitor_whose_address_is_denied().await;
    building.visitors_see_the_brand_and_their_own_hours().await;
    building.a_rule_of_the_flow_is_shown_at_its_field_in_every_language().await;
}

impl Building {
    async fn start() -> Self {
        let mesh = Mesh::start(PROGRAM, &["hq"]).await;
        let (node, api) = (&mesh.nodes[0], &mesh.nodes[0].api);
        let gate = declare_device(node, json!({ "id": "hq/gate", "profile": "turnstile", "title": "Main entrance" })).await;
        let reader = declare_device(node, json!({ "id": "hq/reader", "profile": "qr-reader", "opens": "hq/gate" })).await;
        let people: Vec<String> = (0..OTHERS).map(|number| format!("{{ kind: person, id: a{number}, name: Adam {number} }}")).collect();
        let visitor = std::fs::read_to_string(spalla_tests::mesh::config_folder().join("flows/visitor.yaml")).expect("a flow");
        for documents in people.chunks(50).map(|chunk| chunk.join("\n---\n")).chain([RESOURCES.to_owned(), visitor]) {
            api.declare(&documents).await;
        }
        wait_mirrored(&mesh, "hq", &[0]).await;
        let earlier = futures::stream::iter(0..OTHERS).for_each_concurrent(32, async |number| {
            let input = json!({ "name": format!("Earlier {number}"), "from": at(-2 * HOUR_MS), "until": at(48 * HOUR_MS) });
            api.start_flow("it/earlier", &input).await;
        });
        earlier.await;
        let devices = (Device::connect(&gate, Version::V5).await, Device::connect(&reader, Version::V5).await);
        devices.0.subscribe_to_commands().await.expect("subscribed");
        for device in [&gate, &reader] {
            wait_device_online(node, "site:hq", device).await;
        }
        let (olga, rita, gus) = (Browser::log_in(api, "olga").await, Browser::log_in(api, "rita").await, Browser::log_in(api, "gus").await);
        Self { mesh, _gate: devices.0, reader: devices.1, olga, rita, gus }
    }

    fn api(&self) -> &Api {
        &self.mesh.nodes[0].api
    }

    /// Checks in a visitor of Zoe, and returns the address of the visit.
    async fn walk_in(&self, name: &str) -> String {
        let end = form_time(2 * HOUR_MS);
        let fields = [("here", "yes"), ("name", name), ("host", "Zoe Zimmer"), ("room", "orion"), ("until", &end), ("key", name)];
        let shown = self.rita.submit("/visits/new", "/visits/new", &fields).await;
        shown.location.strip_suffix("?done=visit-check-in").unwrap_or_else(|| panic!("{}", shown.text)).to_owned()
    }

    async fn visit(&self, address: &str) -> Value {
        self.api().get(address).await.body
    }

    async fn the_form_finds_hosts_and_names_refused_fields(&self) {
        let form = self.rita.page("/visits/new").await;
        assert!(form.contains(r#"<option value="orion""#) && form.contains("Adam 0 (a0)") && !form.contains("Zoe Zimmer"), "{form}");
        assert!(form.contains(r#"data-source="/api/v1/people?active=true""#) && form.contains("person-suggestions.js"), "{form}");
        let suggested = self.rita.page("/api/v1/people?active=true&search=zimmer&limit=20").await;
        assert!(suggested.contains("Zoe Zimmer") && !suggested.contains("Zed Zimmer"), "{suggested}");

        let (start, end) = (form_time(HOUR_MS), form_time(2 * HOUR_MS));
        let refused = async |host: &str, room: &str, end: &str| {
            let fields = [("name", "Vera Lind"), ("host", host), ("room", room), ("from", &start), ("until", end), ("key", "1")];
            self.rita.submit("/visits/new", "/visits/new", &fields).await.text
        };
        let page = refused("Zimmer", "", &end).await;
        assert!(why(&page, "host").starts_with("Several people have this name."), "{page}");
        assert!(page.contains("Zoe Zimmer (zoe)") && page.contains("Zora Zimmer (zora)") && !page.contains("(zed)"), "{page}");
        assert!(why(&refused("Zed Zimmer", "", &end).await, "host").starts_with("No one who works here"));
        assert!(why(&refused("Zoe Zimmer (zoe)", "vega", &end).await, "room").starts_with("There is no room"));
        assert_eq!(why(&refused("zoe", "orion", &start).await, "until"), "The end must be later than the start.");
    }

    async fn a_visitor_is_admitted_on_the_page_of_the_visit(&self) -> String {
        let vera = self.walk_in("Vera Lind").await;
        let page = wait_for(&self.rita, &vera, r#"name="question""#).await;
        assert!(page.contains("<h2>Admit Vera Lind?</h2>"), "{page}");
        let question = between(&page, r#"name="question" value=""#, "\"");
        self.rita.submit(&vera, &format!("{vera}/answer"), &[("question", question), ("choice", "approve")]).await;
        wait_for(&self.rita, &vera, "<dt>Opens</dt><dd>Main entrance").await;
        let pass = self.rita.page(&format!("{vera}/pass")).await;
        assert!(pass.contains("<h1>Vera Lind</h1>") && pass.contains("Hold this code"), "{pass}");
        vera
    }

    async fn a_pass_with_a_short_code_opens_and_is_scanned(&self) {
        self.api().declare("{ kind: settings, flow: spalla/visitor, values: { short_codes: true, approval: never } }").await;
        let sam = self.walk_in("Sam Short").await;
        let code = until("the pass has its short code", async || {
            let pass = self.rita.api.post(&format!("{sam}/pass"), &json!({})).await;
            pass.body["data"]["pass"]["token"].as_str().filter(|token| token.len() == 10).map(str::to_owned)
        })
        .await;
        self.reader.publish_event("presented", &json!({ "id": "short", "code": code })).await.expect("acknowledged");
        wait_for(&self.olga, "/audit/passages", "Admitted: Sam Short").await;
        let scanned = self.rita.submit("/scan", "/scan", &[("code", &code)]).await.text;
        assert!(scanned.contains("scanned good") && scanned.contains("Sam Short"), "{scanned}");
        let guessed = self.api().log_in("paul").await.post("/credentials/check", &json!({ "token": code })).await;
        assert_eq!(guessed.status, 400, "only those who may show passes can try codes: {}", guessed.text);
        assert!(!self.visit(&sam).await.to_string().contains(&code));
    }

    async fn a_blocked_visitor_is_flagged_wherever_reception_looks(&self) {
        let (start, end) = (form_time(0), form_time(2 * HOUR_MS));
        for (name, here, target) in [("Bea Invited", "", "visit"), ("Bob Inside", "yes", "visit"), ("Bill Pass", "yes", "credential")] {
            let email = format!("{}@example.com", name.replace(' ', "."));
            let fields = [("here", here), ("name", name), ("email", &email), ("host", "zoe"), ("from", &start), ("until", &end)];
            self.rita.submit("/visits/new", "/visits/new", &fields).await;
            let search = format!("/visits?search={}", name.replace(' ', "+"));
            let visit = until("the visit is ready", async || {
                let visit = self.api().get(&search).await.data().get(0).cloned()?;
                (here.is_empty() || visit["journey"]["can_resend_pass"] == true).then_some(visit)
            })
            .await;
            let id = visit["id"].as_str().expect("an id");
            let (address, pass) = (format!("/visits/{id}"), visit["credential"].as_str());
            let code = match pass {
                Some(pass) => self.api().credential_token(pass).await,
                None => visit["journey"]["code"].as_str().expect("a code").to_owned(),
            };
            let is_good = async || self.rita.submit("/scan", "/scan", &[("code", &code)]).await.text.contains("scanned good");
            assert!(is_good().await, "{name}");

            let named = if target == "visit" { Some(id) } else { pass };
            let block = self.gus.api.post("/blocks", &json!({ target: named, "reason": "Threatened a guard" })).await;
            assert_eq!(block.status, 200, "{}", block.text);
            assert!(!is_good().await, "{name}");
            for page in [&search, &address] {
                let shown = self.rita.page(page).await;
                assert!(shown.contains("Blocked") && !shown.contains("Threatened") && !shown.contains("/send-pass"), "{name}: {shown}");
            }
            assert_eq!(self.rita.api.post(&format!("{address}/send-pass"), &json!({})).await.status, 409, "{name}");
            if pass.is_some() {
                let checked = self.rita.api.post("/credentials/check", &json!({ "token": code })).await;
                assert_eq!(checked.data()["state"], "blocked", "{name}");
                assert!(!self.rita.page(&format!("{address}/pass")).await.contains("<article"), "{name}");
                let guest = self.rita.api.post(&format!("{address}/pass"), &json!({})).await;
                assert_eq!(guest.data()["needs_reception"], true, "{name}: {}", guest.text);
            }
            let shown = Browser::log_in(self.api(), "zoe").await.page(&address).await;
            assert!(shown.contains("Blocked") && !shown.contains("Threatened"), "the host would fetch {name}: {shown}");
        }
        self.a_block_outlasts_the_visit_of("Bob Inside").await;
    }

    async fn a_block_stops_the_pass_of_a_visit_whose_name_was_corrected(&self) {
        let first = self.walk_in("Mia Lund").await;
        wait_for(&self.rita, &first, "Pass issued").await;
        self.rita.submit(&first, &format!("{first}/check-out"), &[]).await;
        let second = self.walk_in("Mia Lnud").await;
        wait_for(&self.rita, &second, "Pass issued").await;
        let edit = format!("{second}/edit");
        self.rita.submit(&edit, &edit, &[("name", "Mia Lund")]).await;
        wait_for(&self.rita, &second, "<dt>Opens</dt><dd>Main entrance").await;
        let block = self.gus.api.post("/blocks", &json!({ "visit": first.trim_start_matches("/visits/"), "reason": "Theft" })).await;
        assert_eq!(block.status, 200, "{}", block.text);
        wait_for(&self.gus, &second, "A new block").await;
        until("security is asked", async || self.visit(&second).await["questions"].get(0).cloned()).await;
        let token = self.api().credential_token(self.visit(&second).await["data"]["credential"].as_str().expect("a pass")).await;
        self.reader.publish_event("presented", &json!({ "id": "mia", "token": token })).await.expect("acknowledged");
        wait_for(&self.gus, &second, "Pass refused").await;
    }

    async fn a_visitor_whom_security_rejects_inside_stays_listed(&self) {
        let created = self.rita.api.post("/visits", &json!({ "visitor": { "name": "Lena Roth" }, "host": "zoe", "check_in": true })).await;
        let address = format!("/visits/{}", created.data()["id"].as_str().expect("an id"));
        wait_for(&self.rita, &address, "Pass issued").await;
        self.gus.submit("/watch-list", "/watch-list", &[("names", "Lena Roth"), ("reason", "Reported today")]).await;
        let question = until("security is asked", async || self.visit(&address).await["questions"].get(0).cloned()).await;
        let item = format!("/my-work/{}", question["id"].as_str().expect("an id"));
        self.gus.submit(&item, &item, &[("choice", "reject")]).await;
        wait_for(&self.gus, &address, "Refused by security").await;
        let guest = self.rita.api.post(&format!("{address}/pass"), &json!({})).await;
        assert_eq!((&guest.data()["state"], &guest.data()["needs_reception"]), (&json!("inside"), &json!(true)), "{}", guest.text);
    }

    async fn the_desk_undoes_only_a_check_out_that_has_kept_the_pass(&self) {
        let uma = self.walk_in("Uma Undo").await;
        wait_for(&self.rita, &uma, "Pass issued").await;
        let pass = self.visit(&uma).await["data"]["credential"].clone();
        let check_out = format!("{uma}/check-out");
        let desk = self.rita.submit("/visits", &check_out, &[("list", "yes"), ("returns", "yes")]).await.text;
        let result = between(&desk, "id=\"desk-result\"", "</div>");
        assert!(result.contains("Undo</button>") && result.contains("/check-in\"") && !desk.contains("banner good"), "{desk}");
        self.rita.submit("/visits", &format!("{uma}/check-in"), &[("list", "yes")]).await;
        until("she is inside again", async || (self.visit(&uma).await["data"]["state"] == "inside").then_some(())).await;
        assert_eq!(self.visit(&uma).await["data"]["credential"], pass);

        let desk = self.rita.submit("/visits", &check_out, &[("list", "yes")]).await.text;
        let result = between(&desk, "id=\"desk-result\"", "</div>");
        assert!(
            result.contains("Uma Undo is checked out.") && result.contains("Is here again") && !result.contains("</button>"),
            "{result}"
        );
    }

    async fn a_wrong_check_in_is_undone_and_the_visitor_can_still_come(&self) {
        let new = json!({ "visitor": { "name": "Mario Mistake" }, "host": "zoe" });
        let id = self.rita.api.post("/visits", &new).await.data()["id"].as_str().expect("an id").to_owned();
        let mario = format!("/visits/{id}");
        for _ in 0..2 {
            let desk = self.rita.submit("/visits", &format!("{mario}/check-in"), &[("list", "yes")]).await.text;
            let result = between(&desk, "id=\"desk-result\"", "</div>");
            assert!(result.contains("Mario Mistake is checked in.") && result.contains("/undo-check-in\""), "{result}");
            until("he has a pass", async || self.visit(&mario).await["data"]["credential"].is_string().then_some(())).await;
            self.rita.submit(&mario, &format!("{mario}/undo-check-in"), &[]).await;
            wait_for(&self.rita, &mario, "Check-in undone").await;
            let visit = self.visit(&mario).await;
            assert!(visit["data"]["state"] == "expected" && visit["data"]["credential"].is_null(), "{visit}");
        }
        assert_eq!(self.rita.api.post(&format!("{mario}/cancel"), &json!({})).await.status, 200);
    }

    async fn the_desk_flags_a_visitor_whose_address_is_denied(&self) {
        self.api().declare("{ kind: person, id: dan@example.com, name: Daniel Former }").await;
        let new = json!({ "visitor": { "name": "Dan Denied", "email": "dan@example.com" }, "host": "zoe", "check_in": true });
        let id = self.rita.api.post("/visits", &new).await.data()["id"].as_str().expect("an id").to_owned();
        wait_for(&self.rita, &format!("/visits/{id}"), "Pass issued").await;
        let row = format!("id=\"visit-{id}\"");
        let is_flagged = async || between(&self.rita.page("/visits").await, &row, "</li>").contains("Blocked");
        assert!(!is_flagged().await);
        self.api().declare("{ kind: access-rule, name: out, deny: true, people: [ dan@example.com ], doors: [ hq/gate ] }").await;
        assert!(is_flagged().await);
    }

    async fn visitors_see_the_brand_and_their_own_hours(&self) {
        let api = self.api();
        let form = "/settings/organisation";
        self.olga.submit(form, "/settings/organisation/colour", &[("colour", "#ffee00")]).await;
        let drawing = api.request("PUT", "/api/v1/organisation/picture").body("<svg xmlns=\"http://www.w3.org/2000/svg\"/>");
        assert_eq!(api.send(drawing).await.expect("a response").status, 200);
        let tablet = self.rita.page("/kiosk").await;
        assert!(tablet.contains("/ui/brand.css?colour=%23ffee00") && tablet.contains("picture?version="), "{tablet}");
        let rules = self.rita.page("/ui/brand.css?colour=%23ffee00").await;
        assert!(rules.contains("--brand: #ffee00; --on-brand: #000000;") && !rules.contains("light-dark(#ffee00"), "{rules}");

        let new = json!({ "visitor": { "name": "Hal Hours" }, "host": "zoe", "from": at(72 * HOUR_MS), "until": at(73 * HOUR_MS) });
        let address = format!("/visits/{}", self.rita.api.post("/visits", &new).await.data()["id"].as_str().expect("an id"));
        for (accepted, has_twelve_hours) in [("en-US,en;q=0.9", true), ("en-GB", false)] {
            let response = self.rita.request(reqwest::Method::GET, &address).header("accept-language", accepted).send().await;
            let page = response.expect("a response").text().await.expect("a text");
            let when = between(&page, "<dt>When</dt>", "</dd>");
            assert_eq!(when.contains(" am") || when.contains(" pm"), has_twelve_hours, "{when}");
        }
    }

    async fn a_block_outlasts_the_visit_of(&self, name: &str) {
        let search = format!("/visits?search={}", name.replace(' ', "+"));
        let first = self.api().get(&search).await.data()[0].clone();
        let address = format!("/visits/{}", first["id"].as_str().expect("an id"));
        self.rita.submit(&address, &format!("{address}/check-out"), &[]).await;
        let shown = self.rita.page(&address).await;
        assert!(shown.contains("Blocked") && !shown.contains("again="), "{shown}");
        assert!(self.gus.page(&address).await.contains("Block this visitor"), "also after the visit");
        for (host, is_blocked) in [("zoe", true), ("rita", false)] {
            let new = json!({ "visitor": { "name": name }, "host": host, "check_in": true });
            let created = self.rita.api.post("/visits", &new).await;
            assert_eq!(created.status, 200, "{}", created.text);
            let visit = self.visit(&format!("/visits/{}", created.data()["id"].as_str().expect("an id"))).await;
            assert_eq!(visit["data"]["journey"]["blocked"] == true, is_blocked, "without an address, to {host}: {visit}");
        }
        self.security_is_asked_about_every_visit_like_that_of(name).await;
    }

    /// These visits are entered with another visitor id than the blocked one.
    async fn security_is_asked_about_every_visit_like_that_of(&self, name: &str) {
        let visitor = |name: &str| json!({ "name": name, "email": "Bob.Inside@example.com" });
        let hours = |day: i64| (at(day * 24 * HOUR_MS), at((day * 24 + 1) * HOUR_MS));
        let is_asked = async |id: &Value| {
            let address = format!("/visits/{}", id.as_str().expect("an id"));
            let question = until("security is asked", async || self.visit(&address).await["questions"].get(0).cloned()).await;
            let shown = self.gus.page(&format!("/my-work/{}", question["id"].as_str().expect("an id"))).await;
            assert!(shown.contains("this may be the same person") && shown.contains("value=\"approve\""), "{shown}");
        };

        let walk_in = json!({ "visitor": { "name": name, "company": "Other" }, "host": "zora", "check_in": true });
        is_asked(&self.rita.api.post("/visits", &walk_in).await.data()["id"]).await;

        let (from, end) = hours(3);
        let mistyped = json!({ "visitor": visitor("Bob Insdie"), "host": "zoe", "from": from, "until": end });
        let id = self.rita.api.post("/visits", &mistyped).await.data()["id"].clone();
        let address = format!("/visits/{}/edit", id.as_str().expect("an id"));
        self.rita.submit(&address, &address, &[("name", name)]).await;
        is_asked(&id).await;

        let (from, end) = hours(5);
        let mut own = visitor(name);
        own["id"] = json!("contact-7");
        let input = json!({ "visit": { "id": "meeting-7", "visitor": own, "host": { "email": "zoe" }, "from": from, "until": end } });
        is_asked(&json!(self.api().start_flow("spalla/visitor", &input).await)).await;
    }

    async fn lists_go_on_to_their_last_row(&self) {
        let visits = all_pages(&self.rita, "/visits?day=today").await;
        assert!(!visits[0].contains("Vera Lind") && visits[visits.len() - 1].contains("Vera Lind"));
        assert_eq!(visits.concat().matches("<strong>Earlier ").count(), OTHERS);
        let desk = self.rita.page("/visits").await;
        assert!(desk.contains("Vera Lind") && desk.contains(&format!("Show all {OTHERS}")), "a long column hides no other: {desk}");
        let is_left_out = |name: &String| !desk.contains(&format!("<strong>{name}<"));
        let left_out = (500..OTHERS).map(|number| format!("Earlier {number}")).find(is_left_out).expect("a visitor without a row");
        let typed = self.rita.page(&format!("/visits?typed={}", left_out.replace(' ', "+"))).await;
        assert!(typed.contains(&format!("<strong>{left_out}<")) && typed.contains(&format!("Show all {OTHERS}")), "{typed}");
        assert!(!between(&typed, "card flush column-inside", "</section>").contains("nobody"), "Vera is still inside: {typed}");
        let found = self.rita.page("/visits?search=zimmer").await;
        assert!(found.contains("Vera Lind") && !found.contains("Earlier"), "{found}");
        let own = Browser::log_in(self.api(), "zoe").await.page("/visits").await;
        assert!(own.contains("Vera Lind") && own.contains("/check-out") && !own.contains("Earlier"), "{own}");
        assert_eq!(all_pages(&self.rita, "/my-work").await.concat().matches("Older task").count(), OTHERS);
    }

    async fn a_door_opening_is_found_by_the_name_of_the_visitor(&self, vera: &str) {
        let token = self.api().credential_token(self.visit(vera).await["data"]["credential"].as_str().expect("a pass")).await;
        let scanned = self.rita.submit("/scan", "/scan", &[("code", &token)]).await.text;
        assert!(scanned.contains("scanned good") && scanned.contains("Vera Lind"), "{scanned}");
        self.reader.publish_event("presented", &json!({ "id": "1", "token": token })).await.expect("acknowledged");
        let page = wait_for(&self.olga, "/audit?search=vera+granted", "<span>Main entrance granted access to Vera Lind</span>").await;
        assert_eq!(page.matches("granted access to Vera Lind").count(), 1, "the copy in the mesh is not shown: {page}");
        let copied = "<dd>group:mesh</dd>";
        assert!(self.olga.page("/audit?search=group:mesh&site=hq&all=yes").await.contains(copied));
        assert!(!self.olga.page("/audit?search=group:mesh&all=yes").await.contains(copied));
    }

    async fn a_visit_shows_that_its_instance_is_suspended_or_cancelled(&self, vera: &str) {
        let (paused, opens) = ("The process of this visit is paused.", "<dt>Opens</dt>");
        assert!(!self.rita.page(vera).await.contains("The process of this visit"));
        let instance = self.visit(vera).await["data"]["instance"].as_str().expect("an instance").to_owned();
        let operate = async |action: &str| {
            let done = self.api().post(&format!("/instances/{instance}/{action}"), &json!({})).await;
            assert_eq!(done.status, 200, "{}", done.text);
        };
        operate("suspend").await;
        assert!(wait_for(&self.rita, vera, paused).await.contains(opens), "the pass goes on working");
        assert!(german(&self.rita).page(vera).await.contains("Der Vorgang dieses Besuchs ist angehalten."));

        operate("cancel").await;
        let page = wait_for(&self.rita, vera, "The process of this visit was cancelled.").await;
        assert!(page.contains("The pass is revoked") && !page.contains(opens) && !page.contains("Show the pass"), "{page}");
        assert!(!page.contains(paused) && page.contains("/check-out"), "the visitor is still inside: {page}");
        let page = german(&self.rita).page(vera).await;
        assert!(page.contains("Besuchs wurde abgebrochen.") && page.contains("Der Pass wurde entzogen"), "{page}");
        let pass = self.rita.page(&format!("{vera}/pass")).await;
        assert!(pass.contains("This pass is blocked or revoked") && !pass.contains(opens), "{pass}");
        let left = self.rita.submit(vera, &format!("{vera}/check-out"), &[]).await;
        assert_eq!(
            (left.location, self.visit(vera).await["data"]["state"].clone()),
            (format!("{vera}?done=visit-check-out"), json!("gone"))
        );
    }

    async fn only_those_who_can_answer_get_buttons(&self) {
        let others = futures::stream::iter(0..101).for_each_concurrent(16, async |number| {
            let entry = json!({ "names": [format!("Aaron Other{number}")], "reason": "other" });
            assert_eq!(self.api().post_with_retry("/watch-list", &entry).await.status, 200);
        });
        others.await;
        let refused = self.gus.submit("/watch-list", "/watch-list", &[("names", "Willi Wanted")]).await.text;
        assert_eq!(why(&refused, "reason"), "Enter the reason.");
        self.gus.submit("/watch-list", "/watch-list", &[("names", "Willi Wanted; W. Wanted"), ("reason", "Banned since May")]).await;
        let pages = all_pages(&self.gus, "/watch-list").await;
        assert!(!pages[0].contains("Willi Wanted") && pages[1].contains("Willi Wanted; W. Wanted"));

        let willi = self.walk_in("Willi Wanted").await;
        let page = wait_for(&self.rita, &willi, "Security check: can Willi Wanted visit?").await;
        let item = format!("/my-work/{}", between(&page, r#"<a href="/my-work/"#, "\""));
        let seen = self.rita.page(&item).await;
        assert!(seen.contains("Only Guard can answer this.") && !seen.contains(r#"name="choice""#) && !seen.contains("Banned"), "{seen}");
        assert!(german(&self.rita).page(&item).await.contains("Nur Wachdienst kann das beantworten."));
        let asked = self.gus.page(&item).await;
        assert!(asked.contains(r#"name="choice" value="reject""#) && asked.contains("Banned since May"), "{asked}");
        assert_eq!(self.gus.submit(&item, &item, &[("choice", "reject")]).await.location, "/my-work?done=work-completed");
        assert_eq!(self.gus.get(&item).await.location, "/my-work?done=work-gone");
    }

    async fn namesakes_of_two_companies_are_imported_once(&self) {
        let (start, end) = (form_time(0), form_time(2 * HOUR_MS));
        let row = |company: &str| format!("Tom Berg\t{company}\ttom@{company}.example\tzoe\t{start}\t{end}\n");
        let cells = format!("Name\tCompany\tE-mail\tHost\tFrom\tUntil\n{}{}", row("alpha"), row("beta"));
        for _ in 0..2 {
            self.rita.submit("/visits/import", "/visits/import", &[("cells", &cells)]).await;
            assert_eq!(self.api().get("/visits?search=Tom+Berg").await.data().as_array().map(Vec::len), Some(2));
        }
    }

    async fn an_imported_visit_is_scanned_changed_and_cancelled(&self) {
        let (start, end) = (form_time(0), form_time(2 * HOUR_MS));
        let row = |name: &str, host: &str| format!("{name}\t{host}\tOrion\t{start}\t{end}\n");
        let cells = format!("Name\tHost\tRoom\tFrom\tUntil\n{}{}", row("Ida Import", "Zora Zimmer"), row("Udo Import", "Nobody"));
        let page = self.rita.submit("/visits/import", "/visits/import", &[("cells", &cells)]).await.text;
        assert!(page.contains("Udo Import, Host “Nobody”") && !page.contains("Ida Import"), "{page}");
        let visit = self.api().get("/visits?search=import").await.data()[0].clone();
        assert_eq!((&visit["host"]["id"], &visit["room"]), (&json!("zora"), &json!("orion")), "{visit}");
        let ida = format!("/visits/{}", visit["id"].as_str().expect("an id"));

        // Paul sees all buildings, and receives visitors at another one.
        let (paul, check_in) = (Browser::log_in(self.api(), "paul").await, "/check-in");
        assert!(self.rita.page("/visits?search=import").await.contains(check_in));
        let listed = paul.page("/visits?search=import").await;
        assert!(listed.contains("Ida Import") && !listed.contains(check_in), "{listed}");
        let code = visit["journey"]["code"].as_str().expect("a code").to_lowercase();
        for (browser, may_receive) in [(&self.rita, true), (&paul, false)] {
            let scanned = browser.submit("/scan", "/scan", &[("code", &code)]).await.text;
            assert!(scanned.contains("<h2>Ida Import") && scanned.contains(check_in) == may_receive, "{scanned}");
        }
        let scanned = self.rita.submit("/scan", "/scan", &[("code", "import")]).await.text;
        assert!(scanned.contains("scanned bad") && !scanned.contains("Ida Import"), "{scanned}");

        let change = format!("{ida}/change");
        let form = self.rita.page(&change).await;
        assert!(form.contains(r#"<option value="orion" selected"#) && form.contains(&format!(r#"value="{end}""#)), "{form}");
        let revision = between(&form, r#"name="revision" value=""#, "\"");
        self.api().declare("{ kind: settings, flow: spalla/visitor, site: hq, values: { rooms: [ hq/gate ] } }").await;
        let other_rooms = wait_for(&self.rita, &change, "gate\">").await;
        assert!(other_rooms.contains(r#"<option value="orion" selected"#), "a room that is not offered stays: {other_rooms}");
        self.api().declare("{ kind: settings, flow: spalla/visitor, site: hq, values: { rooms: [] } }").await;
        let fields = [("revision", revision), ("from", &start), ("until", &end), ("plate", "B-X 17")];
        let changed = self.rita.submit(&change, &change, &fields).await.text;
        assert!(changed.contains("<dd>B-X 17</dd>") && !changed.contains("<dd>orion</dd>"), "{changed}");
        self.rita.submit(&ida, &format!("{ida}/cancel"), &[("reason", "Ill")]).await;
        assert_eq!(self.visit(&ida).await["data"]["state"], "cancelled");
    }

    async fn a_host_is_changed_and_reminded_and_comes_down(&self) {
        let (zoe, end) = (Browser::log_in(self.api(), "zoe").await, form_time(2 * HOUR_MS));
        let fields = [("here", "yes"), ("name", "Kim Wrong"), ("company", "Acme"), ("host", "zora"), ("until", &end), ("key", "kim")];
        let entered = self.rita.submit("/visits/new", "/visits/new", &fields).await.location;
        let kim = entered.strip_suffix("?done=visit-check-in").expect("a visit");
        wait_for(&self.rita, kim, "Admit Kim Wrong?").await;
        let edit = format!("{kim}/edit");
        let refused = self.rita.submit(&edit, &edit, &[("name", "Kim Wright"), ("host", "Nobody")]).await.text;
        assert!(why(&refused, "host").starts_with("No one who works here") && refused.contains("Kim Wright"), "{refused}");
        self.rita.submit(&edit, &edit, &[("name", "Kim Wright"), ("company", "Acme"), ("host", "zoe")]).await;
        let own = wait_for(&zoe, "/visits", "I am coming: Kim Wright").await;
        assert_eq!(zoe.api.post(&format!("{kim}/correct"), &json!({ "host": "zora" })).await.status, 403);

        let remind = format!("{kim}/remind-host");
        assert!(self.rita.page("/visits").await.contains("Remind host: Kim Wright"));
        for done in ["remind-host", "just-sent"] {
            assert_eq!(self.rita.submit(kim, &remind, &[]).await.location, format!("{kim}?done=visit-{done}"));
        }
        let question = between(&own, r#"name="question" value=""#, "\"");
        zoe.submit("/visits", &format!("{kim}/answer"), &[("question", question), ("choice", "coming")]).await;
        wait_for(&self.rita, "/visits", "Host is coming").await;
        let page = self.rita.page(kim).await;
        assert!(page.contains("Zoe Zimmer is coming. Ask Kim Wright to wait") && !page.contains("<strong>Entered"), "{page}");
        assert_eq!(self.rita.api.post(&format!("{kim}/send-pass"), &json!({})).await.status, 409, "Kim has no address");

        self.rita.submit(kim, &format!("{kim}/check-out"), &[]).await;
        assert_eq!(self.api().get("/visits?returning=wrig").await.data()[0]["visitor"]["company"], "Acme");
        let again = self.rita.page(&format!("/visits/new?again={}", kim.trim_start_matches("/visits/"))).await;
        assert!(again.contains(r#"value="Kim Wright""#) && again.contains(r#"value="Zoe Zimmer (zoe)""#), "{again}");
    }

    async fn a_visitor_registers_at_the_tablet(&self) {
        let register =
            async |host: &str| self.rita.post("/kiosk", "/kiosk", &[("step", "register"), ("name", "Tim Tablet"), ("host", host)]).await;
        let refused = self.rita.page(&register("Zimmer").await.location).await;
        assert!(why(&refused, "host").starts_with("This name matches no one, or several people."), "{refused}");
        assert_eq!(register("Zora Zimmer").await.location, "/kiosk/welcome");
        let code = self.api().get("/visits?search=tablet").await.data()[0]["journey"]["code"].clone();
        let arrival = self.rita.api.post("/kiosk/check-in", &json!({ "code": code })).await;
        let token = arrival.data()["token"].as_str().unwrap_or_else(|| panic!("{}", arrival.text));
        let visitor = Browser::of(Api::new(&*self.api().base, ""));
        assert!(visitor.page(&format!("/guest/{}", spalla_api::segment(token))).await.contains("Tim Tablet"));
        assert!(visitor.page("/pass/nothing").await.contains("This pass is not known here."));
        assert_eq!(self.rita.post("/kiosk", "/kiosk", &[("step", "out"), ("code", "Tim Tablet")]).await.location, "/kiosk?step=gone");
    }

    async fn a_rule_of_the_flow_is_shown_at_its_field_in_every_language(&self) {
        self.api().declare(STRICT_FLOW).await;
        let (start, end) = (form_time(HOUR_MS), form_time(2 * HOUR_MS));
        let fields = [("flow", "it/strict"), ("name", "Sven"), ("company", "Acme"), ("host", "zoe"), ("from", &start), ("until", &end)];
        let page = self.rita.submit("/visits/new", "/visits/new", &fields).await.text;
        assert!(why(&page, "company").contains('3'), "{page}");
        assert!(!why(&german(&self.rita).submit("/visits/new", "/visits/new", &fields).await.text, "company").is_empty());
    }
}

/// RFC 3339.
fn at(offset_ms: i64) -> String {
    Timestamp(spalla_broker::clock::wall_now().millis() + offset_ms).to_rfc3339()
}

/// As a browser sends it, for a building in UTC.
fn form_time(offset_ms: i64) -> String {
    at(offset_ms)[..16].to_owned()
}

fn german(browser: &Browser) -> Browser {
    let mut browser = browser.clone();
    browser.other_cookies = format!("; {}=de", spalla_service::cookies::LANGUAGE_COOKIE);
    browser
}

/// Why the field was refused.
fn why(page: &str, field: &str) -> String {
    between(page, &format!(r#"<p class="why" id="{field}-hint">"#), "<").to_owned()
}

/// Follows the link “More” to the end of a list.
pub async fn all_pages(browser: &Browser, first: &str) -> Vec<String> {
    let links = scraper::Selector::parse("main a[href*='after=']").expect("a selector");
    let (mut pages, mut next) = (Vec::new(), Some(first.to_owned()));
    while let Some(address) = next {
        let page = browser.page(&address).await;
        next = scraper::Html::parse_document(&page).select(&links).find_map(|link| link.attr("href").map(str::to_owned));
        pages.push(page);
    }
    pages
}
