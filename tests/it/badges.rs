//! The cards, PINs and short codes that people have open doors, and stop doing so when they end.

use crate::PROGRAM;
use crate::isolated_site::{access_decisions, command_name, declare_device, linked_mesh, wait_device_online};
use crate::pages::{Browser, between};
use serde_json::{Value, json};
use spalla_api::access::badges::{NewPin, SetPin};
use spalla_api::access::pins::{ChooseOwnPin, ChosenPin, ExistingPin, ExistingPins, TakeOverPins};
use spalla_api::access::spare_cards::{AddSpareCard, LendSpareCard, NewLoan, NewSpareCard};
use spalla_broker::client::Version;
use spalla_shared::device::{CommandPayload, Format};
use spalla_shared::resource::BadgeKind;
use spalla_tests::{Device, Login, Mesh, Node, until};
use std::path::Path;

const RESOURCES: &str = "
{ kind: site, name: hq, card_format: { encoding: wiegand-26, reported: decimal } }
---
{ kind: person, id: olga, name: Olga, roles: [ operator ] }
---
{ kind: person, id: gus, roles: [ guard ] }
---
{ kind: access-rule, name: staff, everybody: true, doors: [ hq/gate ] }
";
const PRINTER: &str = "{ kind: profile, name: printer, version: 1, capabilities: [ { id: it, type: display, commands: { print: { class: neutral, ack: done } } } ] }";
/// Prints the short code of a pass.
const CODE_FLOW: &str = "
document: { dsl: '1.0.3', namespace: it, name: code, version: '1.0.0' }
do:
  - issue:
      call: credential.issue
      with: { holder: vera, shortCode: true, validUntil: '${ ($task.startedAt.epoch.seconds + 3600) | todate }' }
      export: { as: . }
  - grant: { call: access.grant, with: { credential: '${ $context.credentialId }', doors: [ hq/gate ] } }
  - show: { call: device.command, with: { target: hq/printer, command: print, args: { code: '${ $context.code }' } } }
  - stay: { wait: PT1H }
";

/// The reader `hq/reader` and the gate that it opens.
struct Entrance {
    logins: (Login, Login),
    reader: Device,
    gate: Device,
}

impl Entrance {
    async fn declare(node: &Node) -> Self {
        let gate = declare_device(node, json!({ "id": "hq/gate", "profile": "turnstile" })).await;
        let reader = declare_device(node, json!({ "id": "hq/reader", "profile": "card-reader", "opens": "hq/gate" })).await;
        node.api.declare(RESOURCES).await;
        Self::connect((reader, gate)).await
    }

    async fn connect(logins: (Login, Login)) -> Self {
        let (reader, gate) = (Device::connect(&logins.0, Version::V5).await, Device::connect(&logins.1, Version::V5).await);
        gate.subscribe_to_commands().await.expect("the subscription is granted");
        Self { logins, reader, gate }
    }

    /// Presents each in turn, and returns the decision.
    async fn present(&self, node: &Node, presentations: &[Value]) -> String {
        let before = access_decisions(node, "site:hq", "hq/gate").await.len();
        for data in presentations {
            self.reader.publish_event("presented", data).await.expect("acknowledged");
        }
        until("the building has decided", async || access_decisions(node, "site:hq", "hq/gate").await.get(before).cloned()).await
    }

    /// Waits until the gate gets the opening for this card.
    async fn opens_for(&mut self, card: &str) {
        let id = BadgeKind::Card.id(card);
        while !next_command(&mut self.gate, "open").await.contains(&*id) {}
    }
}

/// Acknowledges commands up to the next one with this name, and returns its payload.
async fn next_command(device: &mut Device, name: &str) -> String {
    loop {
        let command = device.next_command().await;
        device.acknowledge(&command).await;
        if command_name(&command) == name {
            return json!(Format::read::<CommandPayload>(&command.payload).expect("a command").1).to_string();
        }
    }
}

async fn run(node: &Node, arguments: &[&str]) -> String {
    let output = node.cli_async(arguments).await;
    assert!(output.status.success(), "{arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).into_owned()
}

/// Whether a file below `folder` contains the text.
fn is_stored(folder: &Path, text: &str) -> bool {
    !spalla_tests::file_search::files_with(folder, &[text]).is_empty()
}

#[tokio::test]
async fn a_card_from_a_spreadsheet_opens_by_a_rule_is_lost_and_replaced() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let hq = &mesh.nodes[0];
    let mut entrance = Entrance::declare(hq).await;
    let sheet = hq.config.with_file_name("people.csv");
    std::fs::write(&sheet, "Email,Name,Card No\nanna@example.com,Anna Adler,123-4567\nben@example.com,Ben Berg,123-4568\n")
        .expect("a file");
    let import = ["person", "import", sheet.to_str().expect("a path")];
    run(hq, &import).await;
    let (old, new) = ([json!({ "bits": "2F623AE", "length": 26 })], [json!({ "card": "8065500" })]);
    assert_eq!(entrance.present(hq, &old).await, "granted");
    entrance.opens_for("123-4567").await;
    assert_eq!(entrance.present(hq, &new).await, "unknown-badge");
    spreadsheets_give_no_wrong_cards_and_numbers_are_shown(hq).await;

    let gus = hq.api.log_in("gus").await;
    assert_eq!(gus.post("/people/gus/badges", &json!({ "card": "5" })).await.status, 403);
    hq.api.declare("{ kind: person, id: rita, roles: [ reception ] }").await;
    run(hq, &["flow", "settings", "spalla/lost-badge", "--on"]).await;
    hq.api.start_flow("spalla/lost-badge", &json!({ "person": "anna@example.com", "card": "123-4567" })).await;
    run(hq, &import).await;
    assert_eq!(entrance.present(hq, &old).await, "badge-lost");

    let olga = Browser::log_in(&hq.api, "olga").await;
    let (anna, give) = ("/people/anna%40example.com", "/people/anna%40example.com/badges");
    let cards = format!("{anna}?tab=cards");
    let page = until("the mesh has the lost badge", async || Some(olga.page(&cards).await).filter(|page| page.contains("Lost"))).await;
    assert!(page.contains("123-4567") && page.contains("Read a card"), "{page}");
    for (data, expected) in [
        (json!({ "bits": "2F623AC", "length": 26 }), "The parity of the card is wrong"),
        (json!({ "card": "8065496" }), "Ben Berg has this number"),
        (old[0].clone(), "was reported lost"),
        (new[0].clone(), "Give this card to Anna Adler"),
    ] {
        let waiting = olga.get(&format!("{anna}/enrol?reader=hq%2Freader")).await.location;
        assert!(olga.page(&waiting).await.contains("Hold the card"), "a card from before is not offered");
        entrance.present(hq, &[data]).await;
        let page = olga.page(&waiting).await;
        assert!(page.contains(expected), "{page}");
        assert_eq!(page.contains(r#"name="number" value="123-4572""#), expected.starts_with("Give"));
    }
    assert!(olga.submit(anna, give, &[("number", "123-4568")]).await.text.contains("Ben Berg has this number"));
    assert!(olga.submit(anna, give, &[("number", "123-4572"), ("until", "2099-01-31")]).await.text.contains("The badge was added"));
    assert_eq!(entrance.present(hq, &new).await, "granted");
    entrance.opens_for("123-4572").await;
    run(hq, &["badge", "suspend", "anna@example.com", "123-4572"]).await;
    assert!(run(hq, &["badge", "list", "anna@example.com"]).await.contains("suspended"));
    assert_eq!(entrance.present(hq, &new).await, "badge-suspended");
    assert!(!hq.cli_async(&["badge", "activate", "anna@example.com", "123-4567"]).await.status.success(), "it was lost");

    let drawn = olga.submit(anna, &format!("{anna}/pin"), &[("pin", ""), ("alone", "yes")]).await.text;
    let pin = between(&drawn, r#"<h2 class="number">"#, "<");
    assert_eq!(entrance.present(hq, &[json!({ "pin": pin })]).await, "granted");

    a_short_code_opens_until_its_flow_ends(hq, &entrance).await;
}

async fn spreadsheets_give_no_wrong_cards_and_numbers_are_shown(hq: &Node) {
    let sheet = hq.config.with_file_name("windows.csv");
    let import = async |rows: &[u8]| {
        let first = b"E-mail;Name;Card;Access groups\r\njose@example.com;Jos\xe9 M\xfcller;12E4;\r\n";
        std::fs::write(&sheet, [&first[..], rows].concat()).expect("a file");
        let output = hq.cli_async(&["person", "import", sheet.to_str().expect("a path")]).await;
        (output.status.success(), String::from_utf8_lossy(&output.stderr).into_owned())
    };
    let olga = Browser::log_in(&hq.api, "olga").await;
    for (cells, cause) in [("1,23457E+11;", "exponent"), ("Dec-45;", "date"), ("123-4567;", "have the card"), ("7;nowhere", "nowhere")] {
        let (is_imported, error) = import(format!("zed@example.com;Zed;{cells}\r\n").as_bytes()).await;
        assert!(!is_imported && error.contains("row 3 (zed@example.com)") && error.contains(cause), "{error}");
    }
    assert_eq!(olga.get("/people/jose%40example.com").await.status, 404);
    let (is_imported, error) = import(b"carla@example.com;Carla O\x92Clean \x81\x7f --- #: {;;\r\n").await;
    assert!(is_imported && olga.page("/people/carla%40example.com").await.contains("Carla O’Clean"), "{error}");
    let unfit = "does not fit the card format of some readers";
    assert!(
        olga.page("/people/jose%40example.com").await.contains(unfit) && !olga.page("/people/anna%40example.com").await.contains(unfit)
    );

    let (jose, fields) = ("/people/jose%40example.com", [("id", "jose@example.com"), ("cards", "1,23457E+11")]);
    let refused = olga.submit(jose, "/people", &fields).await.text;
    assert!(refused.contains("a spreadsheet has turned it") && refused.contains("value=\"1,23457E+11\""), "{refused}");
    assert!(olga.submit(jose, &format!("{jose}/badges"), &[("number", "Dec-45")]).await.text.contains("A spreadsheet has turned"));
    olga.submit("/blocks", "/blocks", &[("person", "Jose Muller"), ("block_reason", "Test")]).await;
    assert!(olga.page("/blocks?search=jose+muller").await.contains("José Müller"));

    let shown = async || Some(olga.page("/audit/passages").await).filter(|page| page.contains(">123-4572<"));
    assert!(until("the unknown card is listed", shown).await.contains(">123-4567<"));
    let guard = Browser::log_in(&hq.api, "gus").await.page("/audit/passages").await;
    assert!(guard.contains("Anna Adler") && !guard.contains(">123-45"), "{guard}");
}

async fn a_short_code_opens_until_its_flow_ends(hq: &Node, entrance: &Entrance) {
    hq.api.declare(PRINTER).await;
    let login = declare_device(hq, json!({ "id": "hq/printer", "profile": "printer" })).await;
    let mut printer = Device::connect(&login, Version::V5).await;
    printer.subscribe_to_commands().await.expect("the subscription is granted");
    wait_device_online(hq, "mesh", &login).await;
    hq.api.declare(CODE_FLOW).await;
    let instance = hq.api.start_flow("it/code", &json!({})).await;
    let payload = next_command(&mut printer, "print").await;
    let code = between(&payload, r#""code":""#, "\"");
    assert_eq!(code.len(), 10, "{payload}");
    for field in ["code", "token", "card"] {
        assert_eq!(entrance.present(hq, &[json!({ field: code })]).await, "granted", "{field}");
    }
    assert_eq!(entrance.present(hq, &[json!({ "pin": code })]).await, "wrong-pin");
    run(hq, &["instance", "cancel", &instance]).await;
    assert_eq!(entrance.present(hq, &[json!({ "code": code })]).await, "revoked");
    assert!(!is_stored(&hq.data, code) && !hq.log().contains(code));
}

#[tokio::test]
async fn a_pin_works_in_a_cut_off_building_after_a_restart_and_is_stored_nowhere() {
    const PIN: &str = "730194628517";
    let mut mesh = linked_mesh(&["hq", "plant", "depot"]).await;
    let entrance = Entrance::declare(&mesh.nodes[0]).await;
    let of_site = CODE_FLOW.replace("version: '1.0.0' }", "version: '1.0.0', metadata: { spalla/scope: site } }");
    mesh.nodes[1].api.declare(&of_site).await;
    until("the key exists before a site needs it", async || {
        let trail = mesh.nodes[0].api.try_get("/audit?action=secret.stored").await?;
        trail.text.contains("badge-key").then_some(())
    })
    .await;
    let keypad = "{ kind: device, id: hq/reader, profile: card-reader, opens: hq/gate, requires_pin: true }";
    mesh.nodes[1].api.declare(&format!("{keypad}\n---\n{{ kind: person, id: anna, cards: [ 123-4567, 123-4568 ] }}")).await;
    mesh.nodes[1].api.expect(|| SetPin { person: "anna".into(), body: NewPin { pin: Some(PIN.into()), ..NewPin::default() } }).await;
    let with_pin = |pin: &str| [json!({ "card": "8065495" }), json!({ "pin": pin })];
    // The key may be encrypted for this gateway a moment later.
    let other_card = [json!({ "card": "8065496", "pin": PIN })];
    until("hq accepts the PIN", async || (entrance.present(&mesh.nodes[0], &other_card).await == "granted").then_some(())).await;

    mesh.isolate(&[0]);
    let logins = entrance.logins.clone();
    drop(entrance);
    mesh.nodes[0].kill();
    mesh.nodes[0].start();
    let hq = &mesh.nodes[0];
    until("hq can open doors", async || (hq.api.send(hq.api.anonymous("GET", "/readyz/doors")).await?.status == 200).then_some(())).await;
    let mut entrance = Entrance::connect(logins).await;
    wait_device_online(hq, "site:hq", &entrance.logins.1).await;
    assert_eq!(entrance.present(hq, &with_pin(PIN)).await, "granted");
    entrance.opens_for("123-4567").await;
    assert_eq!(entrance.present(hq, &[json!({ "pin": PIN })]).await, "card-first");
    for _ in 0..5 {
        assert_eq!(entrance.present(hq, &with_pin("1234")).await, "wrong-pin");
    }
    assert_eq!(entrance.present(hq, &with_pin(PIN)[..1]).await, "keypad-paused");
    assert!(is_stored(&hq.data, "8065495"), "the search finds what is stored");
    for node in &mesh.nodes {
        assert!(!is_stored(&node.data, PIN) && !node.log().contains(PIN), "{}", node.site);
    }
}

#[tokio::test]
async fn neither_an_import_nor_the_holder_nor_the_desk_undoes_what_was_set_for_a_badge() {
    const OLD: &str = "073194628517";
    const CHOSEN: &str = "948201736455";
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let hq = &mesh.nodes[0];
    let entrance = Entrance::declare(hq).await;
    let gate = "{ kind: device, id: hq/gate, profile: turnstile, demands: { card_and_pin: {} } }";
    hq.api.declare(&format!("{gate}\n---\n{{ kind: person, id: anna, roles: [ host ], cards: [ 123-4567 ] }}")).await;
    let (anna, gus) = (hq.api.log_in("anna").await, hq.api.log_in("gus").await);
    let admits = async |card: &str, pin: &str| {
        let both = [json!({ "card": card, "pin": pin })];
        until("the building has the change", async || (entrance.present(hq, &both).await == "granted").then_some(())).await;
    };

    let import = || {
        let pins = ["anna", "nobody"].map(|person| ExistingPin { person: person.into(), pin: OLD.into() }).into();
        TakeOverPins { body: ExistingPins { pins } }
    };
    let first = hq.api.expect(import).await.data;
    assert_eq!((first.set, first.unknown), (1, vec!["nobody".to_owned()]));
    admits("8065495", OLD).await;
    let choose = || ChooseOwnPin { body: ChosenPin { pin: Some(CHOSEN.into()), duress_code: None } };
    anna.expect(choose).await;
    assert_eq!(hq.api.expect(import).await.data.kept, 1);

    let add = || AddSpareCard { body: NewSpareCard { card: "123-4568".into() } };
    assert!(gus.call(add()).await.is_err(), "a guard sets no card aside");
    let lend = |id: &str| LendSpareCard { id: id.into(), body: NewLoan { person: "anna".into(), hours: 8 } };
    assert!(gus.call(lend(&BadgeKind::Card.id("123-4568"))).await.is_err(), "it is no spare card yet");
    let spare = hq.api.expect(add).await.data.id;
    run(hq, &["badge", "suspend", "anna", "123-4567"]).await;
    assert!(gus.call(lend(&spare)).await.is_err_and(|refusal| refusal.message.contains("no card that a spare card could replace")));
    run(hq, &["badge", "lost", "anna", "123-4567"]).await;
    gus.expect(|| lend(&spare)).await;
    admits("8065496", CHOSEN).await;

    run(hq, &["badge", "suspend", "anna", "pin"]).await;
    assert!(anna.call(choose()).await.is_err_and(|refusal| refusal.message.contains("cannot change this PIN")));
    assert!([OLD, CHOSEN].iter().all(|pin| !is_stored(&hq.data, pin) && !hq.log().contains(pin)));
}
