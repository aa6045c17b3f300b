//! Flows with a problem, and the expected warnings: (line, column, code).

use super::super::check;

/// Warnings of a flow with the given tasks, which start on line 2 and are indented by two spaces.
fn warnings(tasks: &str) -> Vec<(u32, u32, String)> {
    let text = format!("do:\n{tasks}\ndocument: {{ dsl: '1.0.3', namespace: test, name: sample, version: '1.0.0' }}\n");
    match check(&text) {
        Ok(checked) => checked.warnings.iter().map(|one| (one.line, one.column, one.code.to_string())).collect(),
        Err(found) => panic!("{found:#?}\n{text}"),
    }
}

const LISTEN: &str = "listen: { to: { one: { with: { type: x } } } }";

#[test]
fn warnings_have_an_exact_position() {
    let listen = LISTEN;
    // Tasks, the text at the position of the warning (its last occurrence), and its code. Empty: no warning.
    for (tasks, at, code) in [
        ("  - a: { wait: PT1S, then: end }\n  - b: { wait: PT1S }\n  - c: { wait: PT1S }".to_owned(), "b:", "unreachable-task"),
        ("  - a: { wait: PT1S, then: c }\n  - b: { wait: PT1S }\n  - c: { wait: PT1S }".to_owned(), "b:", "unreachable-task"),
        ("  - a: { if: .x, wait: PT1S, then: end }\n  - b: { wait: PT1S }".to_owned(), "", ""),
        ("  - a: { raise: { error: { type: x, status: 400 } } }\n  - b: { wait: PT1S }".to_owned(), "b:", "unreachable-task"),
        ("  - a: { switch: [ { x: { when: .x, then: exit } } ] }\n  - b: { wait: PT1S }".to_owned(), "", ""),
        ("  - a: { switch: [ { x: { then: exit } } ] }\n  - b: { wait: PT1S }".to_owned(), "b:", "unreachable-task"),
        ("  - a: { do: [ { i: { wait: PT1S, then: exit } }, { j: { wait: PT1S } } ] }".to_owned(), "j:", "unreachable-task"),
        (format!("  - a: {{ {listen} }}"), "a:", "unbounded-listen"),
        (format!("  - a: {{ {listen}, timeout: {{ after: PT1H }} }}"), "", ""),
        (format!("  - a: {{ timeout: {{ after: PT1H }}, do: [ {{ b: {{ {listen} }} }} ] }}"), "", ""),
        (format!("  - a: {{ do: [ {{ b: {{ {listen} }} }} ] }}"), "b:", "unbounded-listen"),
        (format!("  - a: {{ fork: {{ compete: true, branches: [ {{ b: {{ {listen} }} }}, {{ c: {{ wait: PT1H }} }} ] }} }}"), "", ""),
        (format!("  - a: {{ fork: {{ branches: [ {{ b: {{ {listen} }} }}, {{ c: {{ wait: PT1H }} }} ] }} }}"), "b:", "unbounded-listen"),
        ("  - a: { try: [ { b: { wait: PT1S } } ], catch: {} }".to_owned(), "catch:", "swallowed-error"),
        (
            "  - a: { if: .car, call: resource.allocate, with: { pool: p } }\n  - b: { set: { at: '${ .unit }' } }".to_owned(),
            "'${ .unit",
            "skipped-output",
        ),
        (
            "  - a: { if: .car, call: resource.allocate, with: { pool: p } }\n  - b: { set: { at: '${ .unit // 0 }', x: '${ $context.unit }' } }"
                .to_owned(),
            "",
            "",
        ),
        ("  - a: { if: .car, set: { spot: 1 } }\n  - b: { if: .spot == 1, wait: PT1S }".to_owned(), ".spot", "skipped-output"),
        ("  - a: { do: [ { b: { if: .x, set: { spot: 1 } } } ], export: { as: '{ s: .spot }' } }".to_owned(), "'{ s", "skipped-output"),
    ] {
        let mut expected = Vec::new();
        if !code.is_empty() {
            let before = &tasks[..tasks.rfind(at).unwrap()];
            let column = before.chars().rev().take_while(|c| *c != '\n').count() + 1;
            expected.push((before.matches('\n').count() as u32 + 2, column as u32, code.to_owned()));
        }
        assert_eq!(warnings(&tasks), expected, "{tasks}");
    }
}

#[test]
fn a_decision_on_which_nothing_depends_is_reported() {
    let step = |name: &str| match name {
        "ask" | "again" => "call: human.approval, with: { to: 'role:guard', question: Open? }",
        "confirm" => "call: human.approval, with: { to: 'role:guard', question: Seen?, choices: [ yes ] }",
        "other" => "call: human.approval, with: { to: 'role:guard', question: Which?, choices: [ a, b ] }",
        "kept" => "call: human.approval, with: { to: 'role:guard', question: Open? }, export: { as: . }",
        "tried" => {
            "try: [ inner: { call: human.approval, with: { to: 'role:guard', question: Open? } } ], catch: { do: [ x: { wait: PT1S } ] }"
        }
        "decide" => "switch: [ no: { when: '.choice == \"reject\"', then: end } ]",
        "group" => "do: [ stop: { if: '.choice != \"approve\"', set: { outcome: refused }, then: end } ]",
        "pause" => "wait: PT1M",
        "quiet" => "call: audit.note, with: { subject: a, text: b }, output: { as: $input }",
        _ => "call: audit.note, with: { subject: a, text: b }",
    };
    // The steps, and how many of their decisions are ignored.
    for (steps, count) in [
        ("ask", 0),
        ("ask act", 1),
        ("ask quiet", 1),
        ("ask decide act", 0),
        ("ask pause quiet decide act", 0),
        ("ask group act", 0),
        ("ask act decide", 1),
        ("ask again decide act", 1),
        ("ask other act", 2),
        ("confirm act", 0),
        ("kept act", 0),
        ("tried act", 1),
        ("tried decide act", 0),
    ] {
        let tasks: Vec<String> = steps.split(' ').map(|name| format!("  - {name}: {{ {} }}", step(name))).collect();
        let codes: Vec<String> = warnings(&tasks.join("\n")).into_iter().map(|(.., code)| code).collect();
        assert_eq!(codes, vec!["ignored-answer"; count], "{steps}");
    }
}

#[test]
fn unused_definitions_are_reported() {
    let text = "do:\n  - a: { wait: PT1S, timeout: short }\ntimeout: long\ndocument: { dsl: '1.0.3', namespace: test, name: sample, version: '1.0.0' }
use:
  secrets: [ erp, old ]
  timeouts: { short: { after: PT1M }, long: { after: PT1H }, never: { after: PT1H } }
  retries:
    few: { limit: { attempt: { count: 3 } } }
  authentications: { unused: { bearer: { use: erp } } }
";
    let warnings = check(text).unwrap().warnings;
    let places: Vec<_> = warnings.iter().map(|one| (one.line, one.column, &*one.code)).collect();
    let code = "unused-definition";
    assert_eq!(places, [(6, 19, code), (7, 62, code), (9, 5, code), (10, 22, code)], "{warnings:#?}");
}

#[test]
fn flow_that_opens_doors_names_the_devices_whose_events_it_uses() {
    let flow = |metadata: &str, source: &str, command: &str| {
        format!(
            "document: {{ dsl: '1.0.3', namespace: test, name: sample, version: '1.0.0'{metadata} }}
schedule: {{ on: {{ one: {{ with: {{ type: spalla.device.plate-seen{source} }} }} }} }}
do:
  - act: {{ call: device.command, with: {{ target: hq/gate, command: {command} }} }}
"
        )
    };
    let codes = |text: String| match check(&text) {
        Ok(checked) => checked.warnings.iter().map(|one| format!("{} {}", one.line, one.code)).collect::<Vec<_>>(),
        Err(found) => found.iter().map(|one| format!("{} {} {:?}", one.line, one.code, one.severity)).collect(),
    };
    assert_eq!(codes(flow("", "", "open")), ["2 missing-source"]);
    assert_eq!(codes(flow("", "", "'${ .command }'")), ["2 missing-source"]);
    assert_eq!(codes(flow("", "", "lock")), [""; 0]);
    let correlated = |fields: &str| codes(flow("", &format!(" }}, correlate: {{ sender: {{ {fields} }}"), "open"));
    assert_eq!(correlated("from: .source, expect: /sites/hq/devices/camera"), [""; 0]);
    assert_eq!(correlated("from: .source"), ["2 missing-source"]);
    assert_eq!(correlated("from: .data.plate, expect: AB123"), ["2 missing-source"]);
    let other = |source: &str| flow("", source, "open").replace("spalla.device.plate-seen", "acme.visit.arrived");
    assert_eq!(codes(other("")), ["2 missing-source"]);
    assert_eq!(codes(other(", source: 'webhook:visits'")), [""; 0]);
    assert_eq!(codes(flow("", ", source: /sites/hq/devices/camera", "open")), [""; 0]);
    assert_eq!(codes(flow(", metadata: { spalla/priority: life-safety }", "", "release")), ["2 missing-source Error"]);
}

#[test]
fn flow_that_starts_with_every_reading_is_reported() {
    let codes = |kind: &str, data: &str, metadata: &str| {
        let text = format!(
            "document: {{ dsl: '1.0.3', namespace: test, name: sample, version: '1.0.0'{metadata} }}
schedule: {{ on: {{ one: {{ with: {{ type: {kind}{data} }} }} }} }}
do: [ {{ nap: {{ wait: PT1S }} }} ]"
        );
        check(&text).unwrap().warnings.iter().map(|one| one.code.to_string()).collect::<Vec<_>>()
    };
    let condition = ", data: '${ .value == true }'";
    assert_eq!(codes("spalla.telemetry.open", condition, ""), ["every-reading"]);
    assert!(codes("spalla.changed.open", condition, "").is_empty());
    assert!(codes("spalla.telemetry.open", "", "").is_empty(), "the flow wants every reading");
    assert!(codes("spalla.telemetry.open", condition, ", metadata: { spalla/singleton: '${ .[0].source }' }").is_empty());
}

/// The checked flow with this tag `form`, these keys of its metadata and these choices.
fn asking(form: &str, metadata: &str, choices: &str) -> Result<super::super::Checked, Vec<super::super::Diagnostic>> {
    check(&format!(
        "document: {{ dsl: '1.0.3', namespace: test, name: ask, version: '1.0.0', tags: {{ form: {form} }}, metadata: {{ {metadata} }} }}
do: [ {{ ask: {{ call: human.approval, with: {{ to: 'role:guard', question: Real?, choices: {choices} }} }} }} ]"
    ))
}

#[test]
fn a_word_has_an_effect_only_with_a_warning_and_none_once_the_effects_are_stated() {
    let forms = ["visit", "alarm", "evacuation", "lockdown", "end-lockdown", "open-door", "open-for-responders"];
    let scopes = ["spalla/scope: site", "spalla/scope: mesh"];
    let priorities = ["spalla/priority: normal", "spalla/priority: life-safety"];
    let mut warned = 0;
    for form in forms {
        for metadata in scopes.iter().flat_map(|scope| priorities.map(|priority| format!("{scope}, {priority}"))) {
            for choices in ["[ yes, no ]", "[ all-clear ]", r#"'${ [ "all-clear" ] }'"#] {
                let checked = asking(form, &metadata, choices).unwrap();
                let effects = checked.plan.effects;
                let active = [effects.alarm, effects.evacuation, effects.lockdown, effects.all_clear && choices.contains("all-clear")];
                let warnings = checked.warnings.iter().filter(|warning| &*warning.code == "hidden-effect").count();
                assert_eq!(warnings, active.iter().filter(|is_active| **is_active).count(), "{form}, {metadata}, {choices}");
                warned += warnings;

                let stated = asking(form, &format!("{metadata}, spalla/effects: []"), choices).unwrap();
                assert_eq!(stated.plan.effects, super::super::effects::Effects { is_stated: true, ..Default::default() });
                let codes: Vec<&str> = stated.warnings.iter().map(|warning| &*warning.code).collect();
                let is_button = super::super::button::Button::of_form(form).is_some();
                assert_eq!(codes, if is_button { vec!["button-tag"] } else { Vec::new() }, "{form}");
            }
        }
    }
    assert_eq!(warned, 12 + 6 + 6 + 28, "alarm, evacuation, lockdown, all-clear");
}

#[test]
fn stated_effects_need_no_word_and_must_be_able_to_hold() {
    let stated = asking("visit", "spalla/priority: life-safety, spalla/effects: [ alarm, evacuation, all-clear ]", "[ yes ]").unwrap();
    let effects = stated.plan.effects;
    assert!(effects.alarm && effects.evacuation && effects.all_clear && !effects.lockdown);
    for wrong in ["[ evacuation ]", "[ all-clear ]", "[ lockdown ]", "alarm"] {
        assert!(asking("visit", &format!("spalla/effects: {wrong}"), "[ yes ]").is_err(), "{wrong}");
    }
}

#[test]
fn a_flow_that_changes_the_mode_of_doors_needs_that_permission_unless_it_states_another() {
    use crate::verb::Verb;
    let permission = |tags: &str, metadata: &str, task: &str| {
        let head = format!("dsl: '1.0.3', namespace: test, name: own, version: '1.0.0', tags: {{ {tags} }}");
        let text = format!("document: {{ {head}, metadata: {{ spalla/scope: site{metadata} }} }}\ndo: [ {{ act: {{ {task} }} }} ]");
        check(&text).unwrap().plan.permission
    };
    for (tags, task, expected) in [
        ("", "call: access.lockdown, with: { site: hq }", Verb::Lockdown),
        ("", "call: access.endLockdown, with: { site: hq }", Verb::Lockdown),
        ("", "emit: { event: { with: { type: spalla.site.lockdown-ended } } }", Verb::Lockdown),
        ("form: lockdown", "wait: PT1H", Verb::Lockdown),
        ("", "call: access.release, with: { site: hq }", Verb::Open),
        ("", "call: access.endRelease, with: { site: hq }", Verb::Open),
        ("", "call: access.modes, with: { site: hq }", Verb::Start),
    ] {
        assert_eq!(permission(tags, "", task), expected, "{task}");
        assert_eq!(permission(tags, ", spalla/permission: start", task), Verb::Start, "{task}");
    }
}
