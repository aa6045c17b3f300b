//! Diagrams of all shipped flows and of hostile ones: well-formed, deterministic, without overlaps.

use super::shapes::{Shape, Style};
use super::*;
use crate::flow;
use serde_json::json;
use std::path::Path;

fn plan(text: &str) -> Plan {
    flow::check(text).unwrap_or_else(|found| panic!("{found:#?}\n{text}")).plan
}
fn plan_of_tasks(tasks: &str) -> Plan {
    plan(&format!("do:\n{tasks}\ndocument: {{ dsl: '1.0.3', namespace: test, name: sample, version: '1.0.0', title: A <\"sample\"> }}\n"))
}
fn shipped_flows() -> Vec<Plan> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../config/flows");
    let mut paths: Vec<_> = std::fs::read_dir(folder).expect("flows").map(|entry| entry.expect("a file").path()).collect();
    paths.sort();
    paths.iter().map(|path| plan(&std::fs::read_to_string(path).expect("text"))).collect()
}

/// Checks that elements are nested correctly and attributes are quoted.
fn assert_well_formed(svg: &str) {
    let mut open: Vec<&str> = Vec::new();
    for part in svg.split('<').skip(1) {
        let (tag, text) = part.split_once('>').unwrap_or_else(|| panic!("no end: {part}"));
        assert!(!text.contains('>') || text.contains("&gt;") || tag.starts_with("style"), "{part}");
        if let Some(name) = tag.strip_prefix('/') {
            assert_eq!(open.pop(), Some(name), "{part}");
        } else if !tag.ends_with('/') {
            open.push(tag.split_whitespace().next().expect("a name"));
        }
        assert_eq!(tag.matches('"').count() % 2, 0, "{part}");
    }
    assert!(open.is_empty(), "{open:?}");
}

#[test]
fn every_task_is_drawn_once() {
    let jumps_after_an_error = plan_of_tasks(
        "  - a: { try: [ { b: { wait: PT1S } } ], catch: { then: d } }\n  - c: { wait: PT1S, then: end }\n  - d: { wait: PT1S }",
    );
    for plan in shipped_flows().into_iter().chain([jumps_after_an_error]) {
        let drawn = svg(&plan, None);
        assert_well_formed(&drawn);
        assert_eq!(drawn, svg(&plan, None), "the output is deterministic");
        for task in &plan.tasks {
            use flow::plan::TaskKind as Kind;
            let counts = drawn.matches(&format!("data-task=\"{}\"", task.reference)).count();
            let required = !matches!(task.kind, Kind::Fork { .. } | Kind::Try(_));
            assert!(if required { counts == 1 } else { counts <= 1 }, "{} {}: {counts} times", plan.key, task.reference);
        }
    }
}

#[test]
fn texts_fit_into_their_boxes_and_boxes_do_not_overlap() {
    let long = "W".repeat(300);
    let mut plans = shipped_flows();
    plans.push(plan_of_tasks(&format!(
        "  - {long}: {{ call: human.task, with: {{ to: 'role:{long}', title: {long} }}, timeout: {{ after: PT1M }}, if: .{long} }}"
    )));
    plans.push(plan_of_tasks(&format!("  - a: {{ switch: [ {{ {long}: {{ when: .x, then: end }} }}, {{ other: {{ then: exit }} }} ] }}")));
    for plan in plans {
        let model = build::model(&plan);
        let fragment = layout::Layout { progress: None }.flow(&model);
        let boxes: Vec<(f64, f64, f64, f64, Style)> = fragment
            .shapes
            .iter()
            .filter_map(|shape| match shape {
                Shape::Box { x, y, w, h, style, .. } => Some((*x, *y, *w, *h, *style)),
                _ => None,
            })
            .collect();
        for shape in &fragment.shapes {
            let Shape::Text { x, y, anchor, class, text } = shape else { continue };
            let size = if matches!(*class, "title" | "note-title") {
                14.0
            } else if matches!(*class, "small" | "label" | "progress" | "error-label") {
                11.0
            } else {
                12.0
            };
            let wide = text_layout::width(text, size, !matches!(*class, "small" | "line" | "note-title"));
            let from = if *anchor == shapes::Anchor::Middle { x - wide / 2.0 } else { *x };
            assert!(from >= -0.1 && from + wide <= fragment.w + 0.1, "{}: `{text}` at {from} of {}", plan.key, fragment.w);
            if matches!(*class, "label") {
                continue;
            }
            let inside =
                boxes.iter().any(|(bx, by, w, h, _)| *bx <= from + 0.1 && from + wide <= bx + w + 0.1 && *by <= *y && *y <= by + h);
            assert!(inside, "{}: `{text}` is outside of all boxes", plan.key);
        }
        for (at, one) in boxes.iter().enumerate() {
            assert!(one.0 >= -0.1 && one.0 + one.2 <= fragment.w + 0.1 && one.1 + one.3 <= fragment.h + 0.1, "{}: {one:?}", plan.key);
            for other in boxes.iter().skip(at + 1).filter(|other| other.4 != Style::Frame && other.4 != Style::Condition) {
                if matches!(one.4, Style::Frame | Style::Condition) {
                    continue;
                }
                let apart =
                    one.0 + one.2 <= other.0 || other.0 + other.2 <= one.0 || one.1 + one.3 <= other.1 || other.1 + other.3 <= one.1;
                assert!(apart, "{}: {one:?} overlaps {other:?}", plan.key);
            }
        }
    }
}

#[test]
fn texts_are_in_plain_english() {
    let visitor = shipped_flows().into_iter().find(|plan| &*plan.key.name == "visitor").expect("the visitor flow");
    let drawn = svg(&visitor, None);
    for words in [
        "Ask reception",
        "asks the host",
        "“Security check: can ‹name›",
        "waits for: end of the visit",
        "whichever finishes first",
        "at the same time",
        "courier",
    ] {
        assert!(drawn.contains(words), "`{words}` is missing");
    }
    let jumps = plan_of_tasks(
        "  - a: { wait: PT1S }\n  - b: { switch: [ { again: { when: .x, then: a } }, { on: { then: c } } ] }\n  - c: { wait: PT2S }",
    );
    assert!(svg(&jumps, None).contains("back to “A”"));
    let early = plan_of_tasks("  - a: { if: .x, set: { y: 1 }, then: end }\n  - b: { wait: PT1S }");
    assert!(svg(&early, None).contains("the flow ends here"));
}

#[test]
fn progress_of_an_instance_is_marked() {
    let plan = plan_of_tasks("  - a: { wait: PT1S }\n  - b: { wait: PT1S }\n  - c: { if: .x, wait: PT1S }\n  - d: { wait: PT1S }");
    let instance = json!({
        "id": "i1", "status": "running", "business_key": "V-7", "incident": null,
        "positions": [{ "reference": "/do/1/b", "name": "b", "waits_for": "timer", "since": 1_795_424_400_000_i64 }],
        "trace": [
            { "reference": "/do/0/a", "event": "started" }, { "reference": "/do/0/a", "event": "completed" },
            { "reference": "/do/2/c", "event": "skipped" }, { "reference": "/do/1/b", "event": "started" },
        ],
    });
    let progress = Progress::from_instance(&instance, "Europe/Berlin");
    let drawn = svg(&plan, Some(&progress));
    assert_well_formed(&drawn);
    for (reference, class) in [("/do/0/a", "is-done"), ("/do/1/b", "is-current"), ("/do/2/c", "is-skipped")] {
        assert!(drawn.contains(&format!("{class}\" data-task=\"{reference}\"")), "{reference} {class}");
    }
    assert!(drawn.contains("waits for a timer since") && drawn.contains("10:00") && drawn.contains("instance i1 (V-7): running"));
    assert!(drawn.contains("<g class=\"step wait\" data-task=\"/do/3/d\">"), "a future task has no mark");
}

#[test]
fn a_timeline_shows_values_that_are_known() {
    let plan = plan_of_tasks(
        "  - ask: { call: human.approval, with: { to: '${ .host }', question: '${ \"Admit \" + .visitor.name + \"?\" }', choices: [ yes, no ] } }\n  \
         - send: { call: notify.send, with: { to: '${ .visitor.phone }', template: welcome } }\n  \
         - rest: { wait: '${ .pause }' }\n  \
         - again: { wait: '${ .pause }' }",
    );
    let entry = |task: &str, event: &str, at: &str, data: serde_json::Value| json!({ "reference": task, "event": event, "at": format!("2026-11-23T{at}Z"), "data": data });
    let mut instance = json!({
        "positions": [{ "reference": "/do/3/again", "waits_for": "timer", "since": 0, "until": 7_200_000 }],
        "trace": [
            entry("/do/0/ask", "called", "09:00:00", json!({ "with": { "to": "user:anna", "question": "Admit Vera?" } })),
            entry("/do/0/ask", "completed", "09:01:00", json!({ "by": "user:anna", "choice": "yes" })),
            entry("/do/1/send", "called", "09:01:00", json!({ "with": { "to": "+49 30 1", "template": "welcome" } })),
            entry("/do/1/send", "completed", "09:01:01", json!({})),
            entry("/do/2/rest", "started", "09:01:01", json!({})),
            entry("/do/2/rest", "completed", "09:11:01.020", json!({})),
        ],
    });
    let people = [("user:anna".to_owned(), "Anna Host".to_owned())].into();
    let lines = |instance: &serde_json::Value| -> Vec<String> {
        timeline(&plan, instance, &people).into_iter().flat_map(|moment| moment.lines).collect()
    };
    let known = ["asks Anna Host", "“Admit Vera?”", "notifies the visitor", "message: welcome", "waits 10 minutes", "waits 2 hours"];
    assert_eq!(lines(&instance), known);
    instance["trace"].as_array_mut().unwrap().retain(|entry| entry["event"] != "called");
    assert_eq!(lines(&instance)[1], "“Admit ‹visitor name›?”", "for people who must not see the data");
}

#[test]
fn mermaid_edges_connect_defined_nodes() {
    for plan in shipped_flows().into_iter().chain([plan_of_tasks("  - a: { set: '${ \"x\" }', metadata: {} }")]) {
        let text = mermaid(&plan);
        assert!(text.contains("flowchart TD"));
        let defined = |name: &str| {
            text.lines()
                .map(|line| line.trim_start().trim_start_matches("subgraph "))
                .any(|line| line.strip_prefix(name).is_some_and(|rest| rest.starts_with(['[', '(', '{'])))
        };
        for line in text.lines().map(str::trim).filter(|line| line.contains("-->") || line.contains("-.->")) {
            for name in [line.split_whitespace().next(), line.split_whitespace().last()].into_iter().flatten() {
                assert!(defined(name), "{name} of `{line}`\n{text}");
            }
        }
        assert_eq!(text.matches("subgraph ").count(), text.lines().filter(|line| line.trim() == "end").count());
    }
}

#[test]
fn large_flows_are_drawn_quickly_and_hostile_names_are_escaped() {
    let many = plan_of_tasks(&(0..1_500).map(|n| format!("  - t{n}: {{ wait: PT1S }}\n")).collect::<String>());
    assert_well_formed(&svg(&many, None));
    let cases: String = (0..60).map(|n| format!("{{ c{n}: {{ when: .x == {n}, then: t{n} }} }}, ")).collect();
    let tasks: String = (0..60).map(|n| format!("  - t{n}: {{ wait: PT1S, then: t{} }}\n", (n * 7 + 1) % 60)).collect();
    assert_well_formed(&svg(&plan_of_tasks(&format!("  - s: {{ switch: [ {cases} {{ rest: {{ then: end }} }} ] }}\n{tasks}")), None));
    let hostile =
        plan_of_tasks("  - \"</text><script>alert(1)</script>\": { call: audit.note, with: { subject: a, text: \"\\u0007 & ]]> <b>\" } }");
    let drawn = svg(&hostile, None);
    assert_well_formed(&drawn);
    assert!(!drawn.contains("<script") && !mermaid(&hostile).contains("<script"));
}
