use super::*;
use crate::command::{Accepted, Command, FeedChange, FeedCommand, SiteCommand};
use crate::declare::change_control::required_approvals;
use crate::declare::{placement, references, validation};
use crate::fixture::{event, test_state};
use crate::people::badges::lookup;
use crate::state::effect::Request;
use crate::state::pending_change::Change;
use crate::tests::harness::{Harness, json, named};
use spalla_shared::id::GroupId;
use spalla_shared::resource::policy::PolicyMode;
use spalla_shared::resource::{self, Resource, ResourceKey, ResourceKind};

const PEOPLE: &str = "{ kind: person, id: anna, cards: [ 123-4567, 1-2345 ] }\n---\n{ kind: person, id: ben, cards: [ 12-345 ] }";
const ISSUE: &str = "
do:
  - issue:
      call: credential.issue
      with: { holder: '${ .holder }', kind: '${ .kind }', number: '${ .number }', shortCode: '${ .number == null }', validUntil: '2035-01-01T00:00:00Z' }
      export: { as: . }
  - stay: { wait: PT1H }
";
const END: &str = "do: [ { report: { call: credential.endBadges, with: { person: anna, state: lost, kind: card, card: '${ .card }' } } } ]";

fn mesh() -> Harness {
    let mut state = test_state();
    state.plans.clear();
    let mut mesh = Harness::of(state, &[&named("issue", ISSUE), &named("report", END)]);
    declare(&mut mesh, PEOPLE).unwrap();
    mesh
}

fn read(yaml: &str) -> Vec<Resource> {
    resource::read(yaml).unwrap_or_else(|errors| panic!("{errors:?}\n{yaml}"))
}

fn declare(mesh: &mut Harness, yaml: &str) -> Result<(), Arc<str>> {
    let command = validation::deploy(&mesh.state, read(yaml), Actor::system()).map_err(|rejection| rejection.message)?;
    assert!(matches!(mesh.apply(command).reply, Ok(Accepted::Deployed { .. })));
    Ok(())
}

fn declare_reader(mesh: &mut Harness, keys: &str) {
    declare(mesh, &format!("{{ kind: device, id: hq/reader, profile: reader, opens: hq/door-1, {keys} }}")).unwrap();
}

/// A stand-in for the hash of a PIN.
fn hash(digit: char) -> String {
    digit.to_string().repeat(64)
}

fn declare_pin(mesh: &mut Harness, holder: &str, digit: char, alone: bool) -> Result<(), Arc<str>> {
    declare(mesh, &format!("{{ kind: badge, holder: {holder}, pin_hash: '{}', alone: {alone} }}", hash(digit)))
}

/// The person, `credential`, `awaits PIN`, `token`, or the reason of the denial.
fn present(group: &mut Harness, data: &str) -> String {
    let presented = event("spalla.device.presented", "/sites/hq/devices/reader", group.at, data);
    let mut context = ApplyContext::new(&mut group.state, 1, group.at);
    match identify(&mut context, &presented, &"hq/reader".into(), &"hq/door-1".into()) {
        Identified::Token => "token".into(),
        Identified::Credential { .. } => "credential".into(),
        Identified::Person { person, .. } => person.to_string(),
        Identified::AwaitsPin => "awaits PIN".into(),
        Identified::Denied { reason, .. } => reason.into(),
    }
}

fn card(group: &mut Harness, number: &str) -> String {
    present(group, &format!(r#"{{"card":"{number}"}}"#))
}

fn pin(group: &mut Harness, digit: char) -> String {
    present(group, &format!(r#"{{"pinHash":"{}"}}"#, hash(digit)))
}

fn feed(mesh: &mut Harness, person: &str, cards: &str) {
    let feed = "{ every: PT5M, request: { path: /u }, records: '.[]', map: ., deleted: .gone, full_sync_every: P1D, max_deletions_percent: 50, into: person }";
    let connector = format!("{{ kind: connector, name: hr, version: 1, base: 'https://hr.example.com', feeds: {{ people: {feed} }} }}");
    declare(mesh, &format!("{connector}\n---\n{{ kind: connection, name: hr, connector: hr, feeds: [ people ] }}")).unwrap();
    let changes = vec![FeedChange::Changed { id: person.into(), digest: 1, data: json(&format!(r#"{{"cards":{cards}}}"#)) }];
    let run = mesh.state.feeds.get("hr/people").map_or(0, |feed| feed.run) + 1;
    let (connection, feed, page, cursor) = ("hr".into(), "people".into(), Value::Null, Value::Null);
    let page =
        FeedCommand::Page { connection, feed, run, part: 0, is_full: false, started_at: mesh.at, changes, page, cursor, is_last: true };
    mesh.apply(Command::Feed(page)).reply.unwrap();
}

/// Starts the flow `issue` and signs its credential. Returns the context of the instance, or the detail of its error.
fn issue(mesh: &mut Harness, input: &str, code_hash: &str) -> String {
    let instance = mesh.start_named("issue", input);
    if let Some(effect) = mesh.state.effects.values().next().cloned() {
        let Request::SignCredential { credential, .. } = effect.request else { panic!("{effect:?}") };
        let code = if code_hash.is_empty() { String::new() } else { format!(r#","codeHash":"{code_hash}","codeSeed":"seed""#) };
        mesh.answer_ok(effect.id, &format!(r#"{{"credentialId":"{credential}","token":"t"{code}}}"#));
    }
    match mesh.state.instances.get(&instance) {
        Some(running) => running.incident.as_ref().map_or_else(|| running.context.to_json(), |incident| incident.problem.kind.to_string()),
        None => mesh.ended(&instance).unwrap().1,
    }
}

#[test]
fn a_listed_card_identifies_its_holder_and_no_one_else() {
    let mut mesh = mesh();
    for (number, expected) in
        [("123,04567", "anna"), ("1-2345", "anna"), ("12-345", "ben"), ("12345", "unknown-badge"), ("0", "wrong-card-format")]
    {
        assert_eq!(card(&mut mesh, number), expected, "{number}");
    }
    assert_eq!(present(&mut mesh, r#"{"code":"123-4567"}"#), "unknown-badge", "a QR code with the number of a card");
    assert_eq!(present(&mut mesh, r#"{"card":"123-4567","verified":false}"#), "token");
    assert_eq!(present(&mut mesh, "{}"), "token");
    declare(&mut mesh, "{ kind: badge, holder: ben, plate: M-AB 123 }").unwrap();
    assert_eq!([r#"{"plate":"mab123"}"#, r#"{"card":"MAB123"}"#].map(|data| present(&mut mesh, data)), ["ben", "unknown-badge"]);
    declare(&mut mesh, "{ kind: person, id: anna, cards: [ 1-2345 ] }\n---\n{ kind: person, id: ben, active: false, cards: [ 12-345 ] }")
        .unwrap();
    assert_eq!(["123-4567", "12-345"].map(|number| card(&mut mesh, number)), ["unknown-badge", "person-inactive"]);
}

#[test]
fn raw_bits_need_the_format_of_the_reader_or_its_building() {
    let mut mesh = mesh();
    let (good, flipped) = (r#"{"bits":"2F623AE","length":26}"#, r#"{"bits":"2F623AC","length":26}"#);
    assert_eq!(present(&mut mesh, good), "no-card-format");
    declare(&mut mesh, "{ kind: site, name: hq, card_format: { encoding: wiegand-26 } }").unwrap();
    assert_eq!([good, flipped].map(|data| present(&mut mesh, data)), ["anna", "wrong-parity"]);
    declare_reader(&mut mesh, "card_format: { encoding: serial }");
    assert_eq!(present(&mut mesh, good), "wrong-card-format");
    let refused = declare(&mut mesh, "{ kind: site, name: plant, card_format: { encoding: serial, listed: decimal } }").unwrap_err();
    assert!(refused.contains("device hq/reader lists cards in another way"), "{refused}");
}

#[test]
fn a_lost_card_stays_dead_whoever_lists_it() {
    let mut mesh = mesh();
    let instance = mesh.start_named("report", r#"{"card":"123-04567"}"#);
    assert!(mesh.completed(&instance).contains("card-"));
    assert_eq!(["123-4567", "1-2345"].map(|number| card(&mut mesh, number)), ["badge-lost", "anna"]);
    declare(&mut mesh, PEOPLE).unwrap();
    declare(&mut mesh, "{ kind: badge, holder: anna, card: 123-4567 }").unwrap();
    assert_eq!(card(&mut mesh, "123-4567"), "badge-lost");
    assert!(declare(&mut mesh, "{ kind: badge, holder: anna, card: 123-4567, state: active }").unwrap_err().contains("reported lost"));
    assert!(issue(&mut mesh, r#"{"holder":"vera","kind":"card","number":"123-4567"}"#, "").ends_with("conflict"));

    declare(&mut mesh, "{ kind: badge, holder: anna, plate: B-A 1 }").unwrap();
    let deletion = references::deletion(&mesh.state, &ResourceKey::new(ResourceKind::Person, "anna"), Actor::system()).unwrap();
    mesh.apply(deletion).reply.unwrap();
    assert_eq!(mesh.state.badges.declared.values().map(|badge| &*badge.holder).collect::<Vec<_>>(), [""]);
    feed(&mut mesh, "cem", r#"["123-4567","1-2345","12-345","0"]"#);
    assert_eq!(["123-4567", "1-2345", "12-345"].map(|number| card(&mut mesh, number)), ["badge-lost", "cem", "ben"]);

    let mut site = Harness::new(&[]);
    site.state.group = GroupId::of_site(&"hq".into());
    let (resources, semantics) = (placement::missing_resources(&mesh.state, &site.state), mesh.state.semantics);
    let mirror = SiteCommand::Mirror { resources, semantics, flows: None, upto: None, deleted: Vec::new(), erasures: Vec::new() };
    site.apply(Command::Site(mirror)).reply.unwrap();
    assert_eq!(["123-4567", "1-2345"].map(|number| card(&mut site, number)), ["badge-lost", "cem"]);
}

#[test]
fn a_badge_changes_hands_only_after_it_has_ended() {
    let mut mesh = mesh();
    assert!(declare(&mut mesh, "{ kind: badge, holder: ben, card: 123-4567 }").unwrap_err().contains("`anna` has the card"));
    assert!(declare(&mut mesh, "{ kind: person, id: cem, cards: [ '123 4567' ] }").unwrap_err().starts_with("both `anna` and `cem`"));
    let until = mesh.at.plus(1_000).to_rfc3339();
    declare(&mut mesh, &format!("{{ kind: badge, holder: ben, card: '77', valid_until: '{until}' }}")).unwrap();
    for taken in ["{ kind: badge, holder: cem, card: '77' }", "{ kind: person, id: cem, cards: [ '77' ] }"] {
        assert!(declare(&mut mesh, taken).unwrap_err().contains("`ben`"), "{taken}");
    }
    assert_eq!(card(&mut mesh, "77"), "ben");
    mesh.advance(1_000);
    assert_eq!(card(&mut mesh, "77"), "badge-expired");
    declare(&mut mesh, "{ kind: person, id: cem, cards: [ '77' ] }").unwrap();
    assert_eq!(card(&mut mesh, "77"), "cem");
    assert_eq!(lookup::of_person(&mesh.state, "ben").len(), 1, "Ben can no longer report it lost");
}

#[test]
fn a_listed_card_that_was_suspended_still_ends_with_its_list() {
    let mut mesh = mesh();
    for (keys, expected) in [(", state: suspended", "badge-suspended"), ("", "badge-suspended"), (", state: active", "ben")] {
        declare(&mut mesh, &format!("{{ kind: badge, holder: ben, card: 12-345, listed: true{keys} }}")).unwrap();
        assert_eq!(card(&mut mesh, "12-345"), expected, "{keys}");
    }
    feed(&mut mesh, "ben", "[]");
    assert_eq!(card(&mut mesh, "12-345"), "unknown-badge");
}

#[test]
fn card_with_pin_needs_the_holders_pin_in_time_and_never_at_an_exit() {
    let mut mesh = mesh();
    declare_reader(&mut mesh, "requires_pin: true");
    declare_pin(&mut mesh, "anna", 'a', false).unwrap();
    declare_pin(&mut mesh, "cem", 'c', true).unwrap();
    assert_eq!([card(&mut mesh, "12-345"), pin(&mut mesh, 'c')], ["no-pin", "card-first"]);
    assert_eq!([card(&mut mesh, "1-2345"), pin(&mut mesh, 'c'), pin(&mut mesh, 'a')], ["awaits PIN", "wrong-pin", "card-first"]);
    assert_eq!([card(&mut mesh, "1-2345"), card(&mut mesh, "9"), pin(&mut mesh, 'a')], ["awaits PIN", "unknown-badge", "card-first"]);
    for (wait_ms, expected) in [(PIN_WAIT_MS, "anna"), (PIN_WAIT_MS + 1, "card-first")] {
        card(&mut mesh, "1-2345");
        mesh.advance(wait_ms);
        assert_eq!(pin(&mut mesh, 'a'), expected);
    }
    assert_eq!(present(&mut mesh, &format!(r#"{{"card":"1-2345","pinHash":"{}"}}"#, hash('a'))), "anna");
    assert_eq!(present(&mut mesh, r#"{"card":"1-2345","pinHash":null}"#), "pin-unavailable");
    assert_eq!(present(&mut mesh, r#"{"card":"12-345","direction":"out"}"#), "ben");
    card(&mut mesh, "1-2345");
    mesh.start_named("report", "{}");
    assert_eq!(pin(&mut mesh, 'a'), "badge-lost");
}

#[test]
fn five_wrong_pins_pause_the_keypad_for_a_minute() {
    let mut mesh = mesh();
    declare_pin(&mut mesh, "anna", 'a', true).unwrap();
    declare_pin(&mut mesh, "ben", 'b', false).unwrap();
    assert!(declare_pin(&mut mesh, "cem", 'a', true).unwrap_err().contains("choose another one"));
    for _ in 0..FAILURES_MAX {
        assert_eq!([pin(&mut mesh, 'a'), pin(&mut mesh, 'b')], ["anna", "wrong-pin"], "Ben's PIN needs his card");
    }
    mesh.advance(PAUSE_MS - 1);
    assert_eq!([pin(&mut mesh, 'a'), card(&mut mesh, "12-345")], ["keypad-paused", "ben"]);
    mesh.advance(1);
    assert_eq!([pin(&mut mesh, 'b'), pin(&mut mesh, 'a')], ["wrong-pin", "anna"]);
}

#[test]
fn a_credential_has_a_number_that_no_one_else_has() {
    let mut mesh = mesh();
    assert!(issue(&mut mesh, r#"{"holder":"vera","kind":"card","number":"1A2B3C4D"}"#, "").contains("credentialId"));
    assert_eq!(card(&mut mesh, "1a:2b:3c:4d"), "credential");
    for taken in ["1a2b3c4d", "12-345"] {
        assert!(issue(&mut mesh, &format!(r#"{{"holder":"uwe","kind":"card","number":"{taken}"}}"#), "").ends_with("conflict"), "{taken}");
    }
    assert!(declare(&mut mesh, "{ kind: badge, holder: ben, card: 1a2b3c4d }").unwrap_err().contains("`vera`"));

    let context = issue(&mut mesh, r#"{"holder":"vera","kind":"qr"}"#, "h1");
    assert!(context.contains(r#""code":"t-code""#) && !context.contains("seed") && !context.contains("h1"), "{context}");
    assert_eq!([r#"{"codeHash":"h1"}"#, r#"{"codeHash":"h2"}"#].map(|data| present(&mut mesh, data)), ["credential", "unknown-badge"]);
    let before = mesh.state.credentials.len();
    assert!(issue(&mut mesh, r#"{"holder":"uwe","kind":"qr"}"#, "h1").ends_with("conflict"));
    assert_eq!((mesh.state.credentials.len(), mesh.state.badges.numbers.len()), (before, 2));

    declare(&mut mesh, "{ kind: person, id: cem, active: false }").unwrap();
    assert!(issue(&mut mesh, r#"{"holder":"cem","kind":"qr"}"#, "h3").ends_with("authorization"));
}

#[test]
fn giving_a_badge_needs_a_second_person_and_ending_one_never_does() {
    let mut mesh = mesh();
    declare(&mut mesh, "{ kind: badge, holder: ben, card: 12-345, listed: true, state: suspended }").unwrap();
    declare(&mut mesh, "{ kind: access-rule, name: lobby, people: [ anna, ben ], areas: [ main ] }").unwrap();
    let require = "require: { approval: { by: [ 'role:guard' ] } }";
    let policies = format!(
        "{{ kind: policy, name: eyes, mode: enforce, applies_to: {{ actions: [ change ], changes: [ permissions ] }}, {require} }}\n---\n\
         {{ kind: policy, name: lobby, mode: enforce, applies_to: {{ actions: [ grant ], areas: [ main ] }}, {require} }}"
    );
    declare(&mut mesh, &policies).unwrap();
    let asking = |change: Change| {
        let approvals = required_approvals(&mesh.state, &change, PolicyMode::Enforce);
        approvals.iter().map(|approval| &*approval.policy).collect::<Vec<_>>().join(" ")
    };
    for (yaml, expected) in [
        ("{ kind: badge, holder: anna, card: '5' }", "eyes lobby"),
        ("{ kind: badge, holder: cem, card: '5' }", "eyes"),
        ("{ kind: person, id: anna, cards: [ 123-4567, '5' ] }", "eyes lobby"),
        ("{ kind: badge, holder: ben, card: 12-345, listed: true, state: active }", "eyes lobby"),
        ("{ kind: badge, holder: anna, card: 1-2345 }", "eyes lobby"),
        ("{ kind: badge, holder: anna, card: 1-2345, listed: true, valid_until: '2035-01-01T00:00:00Z' }", ""),
        ("{ kind: badge, holder: anna, card: 1-2345, state: lost }", ""),
        ("{ kind: badge, holder: anna, card: 1-2345, listed: true, state: suspended }", ""),
        ("{ kind: person, id: anna, cards: [ '123,4567' ] }", ""),
    ] {
        assert_eq!(asking(Change::Resources(read(yaml))), expected, "{yaml}");
    }
    assert_eq!(asking(Change::Deletion(ResourceKey::new(ResourceKind::Badge, BadgeKind::Card.id("12-345")))), "eyes lobby");
}

#[test]
fn a_controller_that_reports_the_card_of_a_leaver_means_them_unless_it_has_another_name() {
    let mut mesh = mesh();
    declare(&mut mesh, "{ kind: person, id: lea, name: Lea Müller, cards: [ '77' ], active: false }").unwrap();
    let is_hers = |mesh: &Harness, name: &str| {
        let data = json(&format!(r#"{{"card":"77","name":"{name}"}}"#));
        lookup::reported_holder(&mesh.state, &"hq/door-1".into(), &data, mesh.at).is_some()
    };
    let names = ["MUELLER, Lea", "L. Müller", "Lea Müller (old)", "Lea Brandt", ""];
    assert_eq!(names.map(|name| is_hers(&mesh, name)), [true, true, true, false, false]);
    let seen = crate::state::presence::LastSeen {
        inside: true,
        site: "hq".into(),
        zone: None,
        device: "hq/door-1".into(),
        at: mesh.at,
        offset_ms: 0,
    };
    mesh.state.presence.insert("lea".into(), seen);
    assert_eq!(names.map(|name| is_hers(&mesh, name)), [true, true, true, false, true]);
}
