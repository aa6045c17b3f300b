//! Adapts deployed flows that rely on the first release, when their data is converted.

use crate::command_output;
use serde_json::Value;
use spalla_shared::event::DEVICE_EVENTS;
use spalla_shared::flow::{self, expression_part};
use spalla_shared::value::Value as Document;

/// Reasons and warnings in decisions at doors.
pub(crate) const REASONS: &[(&str, &str)] = &[
    ("anti-passback-split", "anti-passback-unreachable"),
    ("from-the-future", "time-in-future"),
    ("offline-lease", "offline-lease-expired"),
];
/// Its life-safety flows in the namespace `spalla` that named no `source`.
const SHIPPED: [&str; 2] = ["evacuation", "fire-release"];
/// As in today's versions of those flows. Gateways accept an event only from a device whose profile declares it.
const ANY_DEVICE: &str = r#"${ startswith("/sites/") }"#;
/// Gives the output of a command, and that of each device of a group, the old form.
const OLD_OUTPUT: &str = "(def stage: if . == \"delivered\" then \"transported\" else . end; \
    def old: if type == \"object\" and has(\"status\") then . + { status: (.status | stage) } \
    + (if has(\"reported\") then { said: (.reported | stage) } else {} end) else . end; \
    old | if type == \"object\" and (.detail | type) == \"object\" \
    then .detail |= with_entries(if .key | contains(\"/\") then .value |= old else . end) else . end)";

/// `None` if the flow needs no change, or would not compile with it.
pub(crate) fn translate(original: &Document) -> Option<Document> {
    let (mut flow, text) = (Value::from(original), original.to_json());
    let is_shipped = flow["document"]["namespace"] == "spalla" && SHIPPED.iter().any(|name| flow["document"]["name"] == *name);
    if is_shipped && flow::validate(original).is_err_and(|found| found.iter().any(|one| &*one.code == "missing-source")) {
        each_filter(&mut flow, DEVICE_EVENTS, &|filter| {
            if filter.get("source").is_none() {
                filter["source"] = ANY_DEVICE.into();
            }
        });
    }
    // These words may also be the user's own, so the output changes and the comparison does not.
    let reads_old_status =
        text.contains(".status") && text.contains(r#"\"transported\""#) && command_output::meets(&flow, "\"transported\"");
    let reads_old_field = text.contains(".said") && text.contains("unconfirmed") && command_output::meets(&flow, ".said");
    if (reads_old_status || reads_old_field) && !text.contains(r#"\"delivered\""#) {
        walk(&mut flow, &restore_output);
    }
    if text.contains("\"spalla.access.") {
        rename_reasons(&mut flow);
    }
    (flow != Value::from(original)).then(|| Document::from(&flow)).filter(|changed| flow::plan::Plan::compile(changed).is_ok())
}

fn restore_output(task: &mut Value) {
    let is_command = task["call"].as_str().is_some_and(|call| call.split([':', '@']).next() == Some("device.command"));
    if !is_command || !task.get("output").is_none_or(Value::is_object) {
        return;
    }
    match &mut task["output"]["as"] {
        shape @ Value::Null => *shape = OLD_OUTPUT.into(),
        Value::String(text) if expression_part(text).is_none() => *text = format!("{OLD_OUTPUT} | {text}"),
        shape => walk(shape, &|part| {
            if let Some((_, expression)) = part.as_str().and_then(expression_part) {
                *part = format!("${{ {OLD_OUTPUT} | {expression} }}").into();
            }
        }),
    }
}

fn rename_reasons(flow: &mut Value) {
    let rename_quoted = |text: &mut String| {
        for (old, new) in REASONS {
            *text = text.replace(&format!("\"{old}\""), &format!("\"{new}\""));
        }
    };
    walk(flow, &|part| match part {
        Value::String(text) if text.contains(".reason") || text.contains(".warning") => rename_quoted(text),
        _ => {}
    });
    each_filter(flow, "spalla.access.", &|filter| {
        walk(filter, &|part| {
            let Value::String(text) = part else { return };
            match crate::lookup(REASONS, text) {
                Some(new) => *text = new.to_owned(),
                None => rename_quoted(text),
            }
        });
    });
}

/// Edits the `with` of each filter for events whose type begins with `prefix`.
fn each_filter(flow: &mut Value, prefix: &str, edit: &dyn Fn(&mut Value)) {
    walk(flow, &|part| {
        for strategy in ["one", "any", "all"] {
            let filters = match part.get_mut(strategy) {
                Some(Value::Array(filters)) => filters.as_mut_slice(),
                Some(filter) => std::slice::from_mut(filter),
                None => continue,
            };
            for filter in filters.iter_mut().filter_map(|filter| filter.get_mut("with")) {
                if filter["type"].as_str().is_some_and(|kind| kind.starts_with(prefix)) {
                    edit(filter);
                }
            }
        }
    });
}

fn walk(value: &mut Value, edit: &dyn Fn(&mut Value)) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(|item| walk(item, edit)),
        Value::Object(fields) => fields.values_mut().for_each(|field| walk(field, edit)),
        _ => {}
    }
    edit(value);
}
