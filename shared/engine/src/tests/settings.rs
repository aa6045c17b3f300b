//! One flow serves every building, each with its own settings.

use super::harness::{Harness, json};
use crate::declare::change_control::required_approvals;
use crate::declare::{references, validation};
use crate::record::RecordBody;
use crate::state::pending_change::Change;
use crate::{Command, State};
use spalla_shared::event::Event;
use spalla_shared::flow;
use spalla_shared::id::{Actor, GroupId};
use spalla_shared::resource::policy::PolicyMode;
use spalla_shared::resource::{ResourceKey, ResourceKind, read};

const BUILDINGS: &str = "
{ kind: site, name: leeds, time_zone: Europe/London }
---
{ kind: site, name: pune, time_zone: Asia/Kolkata }
---
{ kind: profile, name: camera, version: 1, capabilities: [ { id: plates, type: reader, events: { plate-seen: {} } } ] }
---
{ kind: device, id: leeds/camera, profile: camera }
---
{ kind: device, id: leeds/other, profile: camera }
---
{ kind: device, id: leeds/gate, profile: parking-barrier }
---
{ kind: device, id: pune/camera, profile: camera }
---
{ kind: device, id: pune/gate, profile: parking-barrier }
---
{ kind: area, name: yard, doors: [ pune/gate ] }
---
{ kind: pool, name: docks, units: [ { name: D1 } ] }
---
{ kind: person, id: sam, roles: [ stores ] }
";

const SETTINGS: &str = "
  limit: { order: 2, type: integer, default: 8, maximum: 30 },
  camera: { order: 1, format: device }, gate: { format: door }, places: { type: array, items: { format: place } },
  role: { format: role, default: nowhere }, pool: { format: pool }, owner: { format: person }, closes: { format: time },
  rules: { format: text }, mode: { enum: [ none, desk ], labels: { none: No check } }";

fn flow_with(version: &str, metadata: &str, settings: &str, rest: &str) -> String {
    let metadata = format!("{{ {metadata} spalla/settings: {{ properties: {{ {settings} }} }} }}");
    format!("document: {{ dsl: '1.0.3', namespace: test, name: flow, version: '{version}', metadata: {metadata} }}\n{rest}")
}

const REPORT: &str = "do: [ { a: { set: '${ [$site, $settings.limit, $local.zone] }' } } ]";

fn mesh(flow: &str) -> Harness {
    let mut group = Harness::new(&[]);
    group.declare(&format!("{}\n---{BUILDINGS}---\n{flow}", include_str!("../../../../config/profiles/parking-barrier.yaml"))).unwrap();
    group
}

impl Harness {
    fn set(&mut self, fields: &str) -> Result<usize, String> {
        self.declare(&format!("{{ kind: settings, flow: test/flow, {fields} }}"))
    }

    fn output_of(&mut self, input: &str) -> String {
        let instance = self.start(input);
        self.completed(&instance)
    }

    fn device_event(&mut self, device: &str, kind: &str, data: &str) {
        let (id, source) = (self.state.applied.to_string().into(), format!("/sites/{}", device.replace('/', "/devices/")).into());
        let event =
            Event { id, source, kind: kind.into(), subject: Some(device.into()), time: self.at, data: json(data), extensions: [].into() };
        self.apply(Command::Event { event, historical: false });
    }

    fn outputs(&self) -> Vec<String> {
        let output = |end: &RecordBody| if let RecordBody::InstanceEnded { output, .. } = end { output.to_json() } else { String::new() };
        self.ends().into_iter().map(output).collect()
    }
}

#[test]
fn values_of_the_building_replace_those_for_all_which_replace_the_defaults() {
    let mut group = mesh(&flow_with("1.0.0", "", SETTINGS, REPORT));
    assert_eq!(group.output_of("{}"), r#"[null,8,"UTC"]"#);
    group.set("values: { limit: 10 }").unwrap();
    group.set("site: pune, values: { limit: 20 }").unwrap();
    assert_eq!(group.output_of(r#"{"site":"leeds"}"#), r#"["leeds",10,"Europe/London"]"#);
    assert_eq!(group.output_of(r#"{"site":"pune"}"#), r#"["pune",20,"Asia/Kolkata"]"#);
    group.set("site: pune, values: { limit: null }").unwrap();
    assert_eq!(group.output_of(r#"{"site":"pune"}"#), r#"["pune",null,"Asia/Kolkata"]"#);
    assert!(group.try_start("flow", r#"{"site":"hq"}"#).reply.unwrap_err().message.contains("there is no building `hq`"));
}

#[test]
fn in_a_mesh_with_one_building_every_instance_is_there() {
    let mut group = Harness::new(&[&flow_with("1.0.0", "", SETTINGS, REPORT)]);
    group.declare("{ kind: site, name: soho }\n---\n{ kind: settings, flow: test/flow, site: soho, values: { limit: 3 } }").unwrap();
    assert_eq!(group.output_of("{}"), r#"["soho",3,"UTC"]"#);
}

#[test]
fn a_site_group_is_the_building_whatever_the_input_says() {
    let flow = flow_with("1.0.0", "spalla/scope: site,", SETTINGS, REPORT);
    let mut group = Harness::of(State::new(GroupId::of_site(&"pune".into())), &[&flow]);
    group.declare("{ kind: site, name: pune }\n---\n{ kind: settings, flow: test/flow, site: pune, values: { limit: 3 } }").unwrap();
    assert_eq!(group.output_of(r#"{"site":"leeds"}"#), r#"["pune",3,"UTC"]"#);
}

#[test]
fn running_instances_read_the_current_values_and_sub_flows_have_their_building() {
    let mut group = mesh(&flow_with("1.0.0", "", SETTINGS, REPORT));
    let run = "{ run: { workflow: { namespace: test, name: flow, version: latest, input: { site: null } } }, if: $site != null }";
    group.declare(&super::harness::named("outer", &format!("do: [ {{ a: {{ wait: PT1S }} }}, {{ b: {run} }} ]"))).unwrap();
    let outer = group.start_named("outer", r#"{"site":"pune"}"#);
    group.set("site: pune, values: { limit: 1 }").unwrap();
    group.advance(1_000);
    assert_eq!(group.completed(&outer), r#"["pune",1,"Asia/Kolkata"]"#);
}

#[test]
fn filters_select_the_device_that_was_chosen_for_the_building() {
    let filter = "{ one: { with: { type: spalla.device.plate-seen, subject: '${ $settings.camera }' } } }";
    let rest =
        format!("schedule: {{ on: {filter} }}\ndo: [ {{ a: {{ listen: {{ to: {filter} }}, output: {{ as: '[$site, .[0].n]' }} }} }} ]");
    let mut group = mesh(&flow_with("1.0.0", "spalla/singleton: $site,", SETTINGS, &rest));
    group.device_event("leeds/camera", "spalla.device.plate-seen", "{}");
    assert!(group.state.instances.is_empty(), "no camera is chosen");
    group.set("site: leeds, values: { camera: leeds/camera }").unwrap();
    group.set("site: pune, values: { camera: pune/camera }").unwrap();
    for (n, device) in ["leeds/other", "leeds/camera", "pune/camera", "leeds/other", "pune/camera", "leeds/camera"].iter().enumerate() {
        group.device_event(device, "spalla.device.plate-seen", &format!(r#"{{"n":{n}}}"#));
    }
    assert_eq!(group.outputs(), [r#"["pune",4]"#, r#"["leeds",5]"#]);
}

#[test]
fn the_limit_of_a_reading_is_that_of_its_building_and_flow() {
    let on =
        "schedule: { on: { one: { with: { type: spalla.changed.temperature, data: '${ .value > $settings.limit }', lasted: PT1M } } } }";
    let flow = flow_with("1.0.0", "", SETTINGS, &format!("{on}\n{REPORT}"));
    let mut group = mesh(&flow);
    group.declare(&flow.replace("name: flow", "name: hot").replace("default: 8", "default: 25")).unwrap();
    group.set("site: pune, values: { limit: 20 }").unwrap();
    for device in ["leeds/other", "pune/camera"] {
        group.device_event(device, "spalla.telemetry.temperature", r#"{"value":12}"#);
    }
    group.advance(60_000);
    assert_eq!(group.outputs(), [r#"["leeds",8,"Europe/London"]"#]);
    group.device_event("leeds/other", "spalla.telemetry.temperature", r#"{"value":26}"#);
    group.advance(60_000);
    assert_eq!(group.outputs()[1..], [r#"["leeds",25,"Europe/London"]"#]);
}

#[test]
fn a_flow_starts_only_where_it_is_switched_on_and_has_its_required_values() {
    let flow = flow_with("1.0.0", "", SETTINGS, REPORT).replace("{ properties", "{ required: [ gate ], properties");
    let mut group = mesh(&flow);
    let refusal = |group: &mut Harness, site: &str| {
        group.try_start("flow", &format!(r#"{{"site":"{site}"}}"#)).reply.err().map(|refused| refused.message.to_string())
    };
    assert!(refusal(&mut group, "pune").unwrap().contains("needs a value for its setting `gate` at `pune`"));
    group.set("enabled: false").unwrap();
    assert!(group.set("site: pune, enabled: true").unwrap_err().contains("`gate`: needs a value"));
    group.set("site: pune, enabled: true, values: { gate: pune/gate }").unwrap();
    assert_eq!(refusal(&mut group, "pune"), None);
    assert!(refusal(&mut group, "leeds").unwrap().contains("is switched off at `leeds`"));
}

#[test]
fn a_schedule_follows_the_times_in_a_setting() {
    let starts = "starts: { type: array, items: { format: time }, default: [ '22:00' ] }";
    let daily = |name: &str| {
        flow_with(
            "1.0.0",
            "spalla/scope: site,",
            starts,
            &format!("schedule: {{ cron: '${{ {name} }}' }}\ndo: [ {{ a: {{ wait: PT1S }} }} ]"),
        )
    };
    assert!(flow::check(&daily("$settings.starts[0]")).unwrap_err()[0].message.contains("cannot be a schedule"));
    let mut group = Harness::of(State::new(GroupId::of_site(&"pune".into())), &[&daily("$settings.starts")]);
    group.declare("{ kind: site, name: pune, time_zone: Asia/Kolkata }").unwrap();
    let next = |group: &Harness| group.state.next_due().map(|due| due.to_rfc3339());
    assert_eq!(next(&group).unwrap(), "2026-11-23T16:30:00.000Z");
    group.set("site: pune, values: { starts: [ '05:45', '15:05' ] }").unwrap();
    assert_eq!(next(&group).unwrap(), "2026-11-23T09:35:00.000Z");
    group.advance(35 * 60_000);
    group.advance(1_000);
    assert_eq!((group.ends().len(), next(&group).unwrap()), (1, "2026-11-24T00:15:00.000Z".into()));
    group.set("site: pune, values: { starts: [] }").unwrap();
    assert_eq!(next(&group), None);
}

#[test]
fn a_flow_calls_the_connection_that_a_setting_chooses() {
    let mut group = mesh(&flow_with("1.0.0", "", "tickets: { format: connection }", "do: [ { a: { call: tickets.create } } ]"));
    let system = |name: &str, operation: &str| {
        let operations = format!("{{ {operation}: {{ request: {{ method: POST }}, idempotency: none }} }}");
        format!(
            "{{ kind: connector, name: {name}, version: 1, base: 'https://t', operations: {operations} }}\n---\n{{ kind: connection, name: {name}, connector: {name} }}"
        )
    };
    group.declare(&format!("{}\n---\n{}", system("jira", "create"), system("chat", "post"))).unwrap();
    assert!(group.set("values: { tickets: chat }").unwrap_err().contains("`chat` has no operation `create`"));
    group.set("site: pune, values: { tickets: jira }").unwrap();
    let without = group.start(r#"{"site":"leeds"}"#);
    assert!(format!("{:?}", group.instance(&without).incident).contains("no connection is chosen in the setting `tickets`"));
    group.start(r#"{"site":"pune"}"#);
    assert!(format!("{:?}", group.state.effects[&group.effect()].request).contains("jira.create"));
}

#[test]
fn the_event_of_a_lost_connection_has_the_kinds_of_the_device_from_semantics_3_on() {
    let listen = "schedule: { on: { one: { with: { type: spalla.connection.lost } } } }\ndo: [ { a: { set: '${ .[0].data.kinds }' } } ]";
    for (semantics, kinds) in [(2, "null"), (3, r#"["barrier"]"#)] {
        let mut group = mesh(&super::harness::named("flow", listen).replace("'1.0.0'", "'1.0.0', metadata: { spalla/scope: site }"));
        group.state.group = GroupId::of_site(&"pune".into());
        group.state.rebuild_plans(spalla_shared::semantics::VERSION).unwrap();
        group.state.semantics = semantics;
        let (device, node) = (spalla_shared::id::DeviceId::new("pune/gate"), spalla_shared::id::NodeId(1));
        group.apply(Command::NodeUp { node, site: "pune".into(), boot: 1, version: "1".into(), api: None });
        for online in [true, false] {
            group.apply(Command::DeviceConnection { device: device.clone(), node, session: 1, online });
        }
        group.apply(Command::ReportOutages { lost: vec![device], restored: Vec::new() });
        assert_eq!(group.outputs(), [kinds]);
    }
}

#[test]
fn values_are_checked_against_the_schema_and_against_what_exists() {
    let mut group = mesh(&flow_with("1.0.0", "spalla/scope: site,", SETTINGS, REPORT));
    let long = format!("site: leeds, values: {{ rules: {} }}", "x".repeat(20_001));
    for (fields, error) in [
        ("site: leds", "there is no site `leds`; did you mean `leeds`?"),
        ("values: { limt: 3 }", "no setting `limt`; did you mean `limit`?"),
        ("values: { limit: 31 }", "`limit`: must be at most 30"),
        ("values: { mode: all }", "must be one of"),
        ("values: { closes: '24:00' }", "write HH:MM"),
        (&long, "at most 20000 characters"),
        ("site: leeds, values: { gate: leeds/gat }", "there is no door `leeds/gat`; did you mean `leeds/gate`?"),
        ("site: leeds, values: { gate: leeds/camera }", "cannot open anything"),
        ("site: leeds, values: { gate: pune/gate }", "belongs to `pune`, not to `leeds`"),
        ("site: leeds, values: { places: [ leeds/gate, yard ] }", "`yard` belongs to `pune`"),
        ("values: { gate: pune/gate }", "set it for `pune` only"),
        ("values: { role: store }", "did you mean `stores`?"),
        ("values: { pool: dock }", "did you mean `docks`?"),
        ("values: { owner: tom }", "there is no person `tom`"),
    ] {
        let refused = group.set(fields).unwrap_err();
        assert!(refused.contains(error), "{refused}");
    }
    assert!(group.declare("{ kind: settings, flow: test/flw }").unwrap_err().contains("did you mean `test/flow`?"));
    assert!(group.state.settings.is_empty());
    let valid = "site: pune, values: { places: [ pune/gate, yard ], role: guard, owner: sam, closes: '07:30', rules: \"a\\nb\" }";
    assert_eq!((group.set(valid), group.set(valid)), (Ok(1), Ok(0)));
}

#[test]
fn values_survive_a_new_version_unless_they_do_not_fit_it() {
    let mut group = mesh(&flow_with("1.0.0", "", SETTINGS, REPORT));
    let values = "values: { limit: 20, pool: docks }";
    group.set(values).unwrap();
    let refused = group.declare(&flow_with("2.0.0", "", "limit: { type: integer, maximum: 10 }", REPORT)).unwrap_err();
    assert!(refused.contains("`limit` of the settings test/flow does not fit this version"), "{refused}");
    group.declare(&flow_with("2.0.0", "", "limit: { type: integer }", REPORT)).unwrap();
    assert_eq!(group.state.flow_settings(group.state.current_flow("test/flow").unwrap(), None), json(r#"{"limit":20}"#));
    assert_eq!(group.set(values), Ok(0), "an export can be applied again");
}

#[test]
fn what_a_setting_names_cannot_be_deleted() {
    let mut group = mesh(&flow_with("1.0.0", "", SETTINGS, REPORT));
    group.set("site: leeds, values: { places: [ leeds/gate ], pool: docks, owner: sam }").unwrap();
    let named = [(ResourceKind::Device, "leeds/gate"), (ResourceKind::Pool, "docks"), (ResourceKind::Person, "sam")];
    let delete = |state: &State, (kind, name)| references::deletion(state, &ResourceKey::new(kind, name), Actor::system());
    for resource in named {
        assert!(delete(&group.state, resource).unwrap_err().message.contains("of the settings test/flow@leeds names it"));
    }
    group.apply(delete(&group.state, (ResourceKind::Settings, "test/flow@leeds")).unwrap()).reply.unwrap();
    assert!(named.into_iter().all(|resource| delete(&group.state, resource).is_ok()));
}

#[test]
fn settings_of_a_life_safety_flow_need_the_approvals_of_the_flow() {
    let policy = "{ kind: policy, name: two, mode: enforce, applies_to: { actions: [ change ], changes: [ life-safety ] },
                    require: { approval: { by: [ 'role:operator' ] } } }";
    for (metadata, approvals) in [("spalla/priority: life-safety,", 1), ("", 0)] {
        let mut group = mesh(&flow_with("1.0.0", metadata, SETTINGS, REPORT));
        group.set("values: { limit: 1 }").unwrap();
        group.declare(policy).unwrap();
        let off = Change::Resources(read("{ kind: settings, flow: test/flow, site: pune, enabled: false }").unwrap());
        for change in [off, Change::Deletion(ResourceKey::new(ResourceKind::Settings, "test/flow"))] {
            assert_eq!(required_approvals(&group.state, &change, PolicyMode::Enforce).len(), approvals);
        }
    }
}

#[test]
fn settings_wait_for_semantics_3() {
    let uses_site = super::harness::named("flow", "do: [ { a: { set: '${ $site }' } } ]");
    let own_variable = super::harness::named("flow", "do: [ { a: { for: { each: site, in: . }, do: [ { b: { set: '${ $site }' } } ] } } ]");
    let mut state = State::new(GroupId::mesh());
    let since = |state: &State, text: &str| validation::deploy(state, read(text).unwrap(), Actor::system()).unwrap().since();
    assert_eq!((since(&state, &uses_site), since(&state, &own_variable)), (3, 1));
    state = Harness::new(&[&own_variable]).state;
    assert_eq!(since(&state, "{ kind: settings, flow: test/flow, enabled: false }"), 3);
}

#[test]
fn flow_check_reports_mistakes_in_settings_and_in_their_use() {
    let plan = flow::check(&flow_with("1.0.0", "", SETTINGS, REPORT)).unwrap().plan;
    assert_eq!(plan.settings.settings.iter().take(3).map(|setting| &*setting.name).collect::<Vec<_>>(), ["camera", "limit", "closes"]);
    for (settings, error) in [
        ("limits: { type: integer }", "the flow has no setting `limit`; did you mean `limits`?"),
        ("limit: { type: integer, default: many }", "invalid default of `limit`"),
        ("limit: { format: time, default: '7:30' }", "write HH:MM"),
        ("limit: { format: dor }", "did you mean `door`?"),
        ("limit: { type: integer, format: door }", "`format` requires `type: string`"),
        ("limit: { type: object }", "`type`"),
        ("limit: { type: array }", "`items`"),
        ("limit: { type: string, pattern: '(' }", "invalid regular expression"),
        ("limit: { type: integer, enum: [ a ] }", "does not fit the setting"),
        ("limit: { type: integer }, id-check: { type: boolean }", "not a valid name of a setting"),
    ] {
        let found = flow::check(&flow_with("1.0.0", "", settings, REPORT)).unwrap_err();
        assert!(found.len() == 1 && found[0].to_string().contains(error), "{settings}: {found:?}");
    }
}
