use super::*;
use crate::core::permission;
use crate::declare::validation;
use crate::tests::harness::{Harness, named};
use spalla_shared::id::Actor;
use spalla_shared::resource;

/// One resource in each line.
const COMPANY: &str = "
{ kind: profile, name: reader, version: 1, capabilities: [ { id: reader, type: reader, events: { presented: { title: Presented } } } ] }
{ kind: site, name: hq, time_zone: Europe/London }
{ kind: schedule, name: open, hours: [ { days: [ mon, tue ], from: '09:00', until: '17:00' } ] }
{ kind: device, id: hq/front, profile: room-lock, groups: [ doors ], unlock: { schedule: open } }
{ kind: device, id: hq/vault, profile: room-lock, egress: mechanical }
{ kind: device, id: hq/reader, profile: reader, opens: hq/vault, groups: [ readers ] }
{ kind: device, id: hq/spare, profile: reader }
{ kind: area, name: vault, doors: [ hq/vault ], anti_passback: { rule: hard } }
{ kind: role, name: guard, allows: [ view, open ], sites: [ hq ] }
{ kind: person, id: selma, roles: [ security ], contact: { email: selma@example.com } }
{ kind: person, id: gus, roles: [ guard ], certificates: { briefing: '2027-01-31' } }
{ kind: person, id: gone, roles: [ operator ], active: false }
{ kind: connector, name: hr, version: 1, base: 'https://hr.example.com', feeds: { people: { every: PT5M, request: { path: /u }, records: '.[]', map: ., deleted: .gone, full_sync_every: P1D, into: person, max_deletions_percent: 50 } } }
{ kind: connection, name: hrms, connector: hr, feeds: [ people ], roles: { Security: [ guard ] } }
{ kind: policy, name: vault, mode: enforce, applies_to: { actions: [ grant ], doors: [ hq/vault ] }, require: { approval: { by: [ 'role:security' ] }, certificates: [ briefing ] } }
";

fn read(line: &str) -> Vec<Resource> {
    resource::read(line).unwrap_or_else(|errors| panic!("{errors:?}\n{line}"))
}

fn company() -> Harness {
    let fire = "schedule: { on: { one: { with: { type: acme.fire } } } }\ndo: [ { a: { set: { n: 1 } } } ]";
    let fire = named("fire", fire).replace("version: '1.0.0'", "version: '1.0.0', metadata: { spalla/priority: life-safety }");
    let ask = named(
        "ask",
        "do: [ { a: { call: human.approval, with: { to: 'role:stores', question: Now, data: { area: [ lobby, '${ \"room/\" + .room }' ] } } } } ]",
    );
    let mut mesh = Harness::new(&[&fire, &ask]);
    let resources =
        [include_str!("../../../../../config/profiles/room-lock.yaml")].into_iter().chain(COMPANY.trim().lines()).flat_map(read);
    mesh.apply(validation::deploy(&mesh.state, resources.collect(), Actor::system()).unwrap()).reply.unwrap();
    mesh
}

fn kinds(state: &State, change: &Change) -> String {
    of(state, change).iter().map(|gain| gain.kind.name()).collect::<Vec<_>>().join(" ")
}

#[test]
fn what_is_declared_again_gains_nothing() {
    let mesh = company();
    for kind in ResourceKind::ALL {
        assert_eq!(kinds(&mesh.state, &Change::Resources(mesh.state.declared_of_kind(kind))), "", "{kind:?}");
    }
}

#[test]
fn a_meaning_of_a_code_that_silences_an_alarm_is_a_gain() {
    let mut mesh = company();
    let events = "presented: { title: Presented }, tampered: { title: Tampered, alarm: true }, humming: { title: Humming }";
    let profile =
        format!("{{ kind: profile, name: guarded, version: 1, capabilities: [ {{ id: reader, type: reader, events: {{ {events} }} }} ] }}");
    let device = |codes: &str| read(&format!("{{ kind: device, id: hq/guarded, profile: guarded, treat_as: {{ {codes} }} }}"));
    let resources = [read(&profile), device("lid: tampered, fan: humming")].concat();
    mesh.apply(validation::deploy(&mesh.state, resources, Actor::system()).unwrap()).reply.unwrap();
    for (codes, expected) in [
        ("lid: nothing, fan: humming", "codes"),
        ("lid: humming, fan: humming", "codes"),
        ("fan: humming", "codes"),
        ("lid: tampered, fan: nothing", ""),
        ("lid: tampered, fan: tampered", ""),
    ] {
        assert_eq!(kinds(&mesh.state, &Change::Resources(device(codes))), expected, "{codes}");
    }
}

#[test]
fn each_key_that_gives_more_is_a_gain_and_each_that_takes_away_is_none() {
    let mesh = company();
    for (name, old, new, expected) in [
        ("name: reader", "title: Presented", "title: Shown", "wiring"),
        ("name: reader", "version: 1", "version: 2, title: Reader", ""),
        ("name: hq", "Europe/London", "Asia/Kolkata", "unlocking"),
        ("name: open", "17:00", "18:00", "unlocking"),
        ("name: open", "mon, tue", "mon", ""),
        ("id: hq/front", ", unlock: { schedule: open }", "", ""),
        ("id: hq/front", "groups: [ doors ]", "groups: []", "emergency"),
        ("id: hq/front", "groups: [ doors ]", "groups: [ doors, lobby ]", "device-group"),
        ("id: hq/front", "profile: room-lock", "profile: room-lock, title: Front, egress: wired", ""),
        ("id: hq/vault", "mechanical", "none", "emergency"),
        ("id: hq/vault", "room-lock", "reader", "wiring emergency"),
        ("id: hq/vault", "egress: mechanical", "egress: mechanical, unlock: { schedule: open }", "unlocking"),
        ("id: hq/reader", "opens: hq/vault", "opens: hq/front", "reader"),
        ("id: hq/reader", "opens: hq/vault", "opens: hq/vault, direction: out", "exit"),
        ("id: hq/reader", "opens: hq/vault", "opens: hq/vault, parameters: { prefix: other }", "wiring"),
        ("id: hq/reader", "opens: hq/vault", "opens: hq/vault, treat_as: { '7': exit }", "codes"),
        ("id: hq/reader", "opens: hq/vault", "opens: hq/vault, treat_as: { '7': admitted }", "codes"),
        ("id: hq/reader", "opens: hq/vault", "opens: hq/vault, treat_as: { '7': fire-confirmed }", "codes"),
        ("id: hq/reader", "opens: hq/vault", "opens: hq/vault, treat_as: { '7': tampered, '8': nothing }", ""),
        ("id: hq/reader", "opens: hq/vault, ", "", ""),
        ("id: hq/spare", "profile: reader", "profile: reader, groups: [ readers ]", ""),
        ("area, name: vault", "[ hq/vault ]", "[ hq/vault, hq/front ]", "area"),
        ("area, name: vault", "hard", "soft", "passback"),
        ("area, name: vault", "rule: hard }", "rule: hard }, interlock: true", ""),
        ("area, name: vault", "rule: hard }", "rule: hard }, owner_role: guard", "owner"),
        ("name: guard", "view, open", "view", ""),
        ("name: guard", "view, open", "view, people", "role"),
        ("name: guard", ", sites: [ hq ]", "", "role"),
        ("id: selma", "selma@example.com", "olga@example.com", "address"),
        ("id: gus", "roles: [ guard ]", "roles: [ guard@hq ], contact: { email: gus@example.com }", ""),
        ("id: gus", "roles: [ guard ]", "roles: [ guard, host ]", "roles"),
        ("id: gus", "roles: [ guard ]", "roles: [ operator ], active: false", ""),
        ("id: gus", "2027-01-31", "2028-01-31", "certificate"),
        ("id: gus", "2027-01-31", "2026-12-31", ""),
        ("id: gone", "active: false", "active: true", "return"),
        ("name: hr,", "hr.example.com", "other.example.com", "source"),
        ("name: hr,", "path: /u", "path: /v", "source"),
        ("name: hr,", "version: 1", "version: 2, title: HR", ""),
        ("name: hrms", "connector: hr", "connector: hr, parameters: { tenant: other }", "source"),
        ("name: hrms", "[ guard ]", "[ guard, operator ]", "source"),
        ("name: hrms", ", roles: { Security: [ guard ] }", "", ""),
        ("name: hrms", "feeds: [ people ], ", "", ""),
    ] {
        let line = COMPANY.lines().find(|line| line.contains(name) && line.contains(old)).unwrap_or_else(|| panic!("{name}: {old}"));
        assert_eq!(kinds(&mesh.state, &Change::Resources(read(&line.replace(old, new)))), expected, "{name}: {new}");
    }
    let webhook =
        |kind: &str| format!("{{ kind: webhook, name: w, authentication: {{ bearer: {{ use: s }} }}, events: [ {{ type: {kind} }} ] }}");
    for (new, expected) in [
        ("{ kind: client, name: c, publish_as: [ 'group:readers' ] }", "client"),
        ("{ kind: client, name: c, publish_as: [ hq/reader ] }", "client"),
        ("{ kind: client, name: c, publish_as: [ hq/spare ] }", ""),
        ("{ kind: area, name: lobby, doors: [ hq/vault ] }", "new-area"),
        ("{ kind: area, name: room/orion, doors: [ hq/vault ] }", "new-area"),
        ("{ kind: area, name: cellar, doors: [ hq/vault ] }", ""),
        ("{ kind: role, name: security-hq, allows: [ approve ], sites: [ hq ] }", "role"),
        ("{ kind: settings, flow: test/ask, starters: [ kiosk ] }", "starters"),
        ("{ kind: settings, flow: test/ask, enabled: false }", ""),
        (&webhook("acme.fire"), "life-safety"),
        (&webhook("acme.ticket"), ""),
    ] {
        assert_eq!(kinds(&mesh.state, &Change::Resources(read(new))), expected, "{new}");
    }
    for (kind, name, expected) in [
        (ResourceKind::Role, "guard", "role"),
        (ResourceKind::Device, "hq/vault", "unguarded emergency"),
        (ResourceKind::Device, "hq/front", "emergency"),
        (ResourceKind::Device, "hq/spare", ""),
        (ResourceKind::Area, "vault", "passback"),
        (ResourceKind::Policy, "vault", "policy"),
        (ResourceKind::Person, "selma", ""),
        (ResourceKind::Connection, "hrms", ""),
    ] {
        assert_eq!(kinds(&mesh.state, &Change::Deletion(ResourceKey::new(kind, name))), expected, "{name}");
    }
}

#[test]
fn a_policy_for_grants_does_not_hold_a_new_area_because_it_checks_each_pass() {
    let change = Change::Resources(read("{ kind: area, name: lobby, doors: [ hq/vault ] }"));
    assert_eq!(crate::declare::change_control::required_approvals(&company().state, &change, resource::policy::PolicyMode::Enforce), []);
}

#[test]
fn the_settings_of_a_flow_that_names_doors_are_a_gain_unless_they_are_texts_or_fewer_places() {
    let mut mesh = Harness::new(&[include_str!("../../../../../config/flows/visitor.yaml")]);
    let settings = |values: &str| read(&format!("{{ kind: settings, flow: spalla/visitor, values: {{ {values} }} }}"));
    let Resource::Settings(known) = settings("entrances: [ a, b ]").remove(0) else { panic!("no settings") };
    mesh.state.settings.insert("spalla/visitor".into(), known);
    for (values, expected) in [
        ("entrances: [ a, b, c ]", "flow-settings"),
        ("entrances: [ a, b ], approval: never", "flow-settings"),
        ("entrances: [ a ], approval: always, agreement_title: Rules", ""),
    ] {
        assert_eq!(kinds(&mesh.state, &Change::Resources(settings(values))), expected, "{values}");
    }
}

#[test]
fn a_role_is_ordinary_if_it_allows_little_and_nothing_asks_it() {
    let mesh = company();
    for (role, expected) in
        [("host", true), ("Sales", true), ("stores", false), ("security", false), ("security@hq", false), ("guard", false)]
    {
        assert_eq!(is_ordinary_role(&mesh.state, role), expected, "{role}");
    }
}

/// Replicas of different builds must agree whether a declared role allows more than the default one.
#[test]
fn the_default_roles_are_those_of_semantics_3() {
    let state = State::new(spalla_shared::id::GroupId::mesh());
    let line =
        |role: &resource::Role| format!("{}: {}", role.name, role.allows.iter().map(|verb| verb.as_str()).collect::<Vec<_>>().join(" "));
    let lines: Vec<String> = permission::roles(&state).iter().map(|role| line(&permission::default_role(&role.name))).collect();
    let expected = [
        "auditor: view audit export",
        "author: view start approve flows",
        "display: view",
        "engineer: view approve devices",
        "fire-warden: view approve",
        "guard: view start approve passes open lockdown watchlist",
        "host: approve invite",
        "kiosk: kiosk",
        "operator: view start approve passes open lockdown devices flows people audit mesh connections export invite kiosk watchlist",
        "reception: view start approve passes",
    ];
    assert_eq!(lines, expected);
}
