//! Goods receipts: each ERP system offers the same two operations, applies the same rules, and posts a delivery once.

use super::super::outcome_of;
use super::bench::Bench;
use super::{LIBRARY, example_call, trouble};
use parking_lot::Mutex;
use serde_json::json;
use spalla_engine::state::effect::{ConnectionRequest, Repeat};
use spalla_engine::{EffectClass, Outcome, Request};
use spalla_shared::connector::{Answer, CompiledConnector, Idempotency};
use spalla_shared::expression::{Budget, Expression};
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::sync::Arc;

fn systems() -> Vec<&'static CompiledConnector> {
    let found: Vec<_> = LIBRARY.iter().filter(|compiled| compiled.operation("postReceipt").is_some()).collect();
    assert!(found.len() >= 3, "only {} systems post goods receipts", found.len());
    found
}

fn shared_rules(compiled: &CompiledConnector) -> &str {
    compiled.connector.functions.split_once("# This system.").expect("the end of the shared rules").0
}

#[test]
fn one_flow_fits_each_system() {
    let contract = |compiled: &CompiledConnector| {
        let operations = ["readOrder", "postReceipt"].map(|name| {
            let operation = &compiled.connector.operations[name];
            let errors: BTreeSet<_> = operation.error_rules().filter_map(|rule| rule.kind.clone()).collect();
            (operation.with.clone(), operation.result.clone(), errors)
        });
        (operations, shared_rules(compiled).to_owned())
    };
    let all = systems();
    for other in &all[1..] {
        assert_eq!(contract(other), contract(all[0]), "{}", other.connector.name);
    }
}

#[test]
fn arguments_that_name_no_positive_quantity_are_refused() {
    let operation = &systems()[0].operations["postReceipt"];
    let check = |quantities: &str| {
        operation.check_arguments(&Value::from_json(&format!(r#"{{"order": "7", "reference": "MÜ-L 305/2"{quantities}}}"#)).unwrap())
    };
    for good in [r#", "netKg": 0.5"#, r#", "lines": [{"item": "A", "quantity": 2}]"#] {
        assert_eq!(check(good), Ok(()));
    }
    for bad in [
        "",
        r#", "netKg": 0"#,
        r#", "netKg": -20"#,
        r#", "netKg": null"#,
        r#", "netKg": "20""#,
        r#", "lines": []"#,
        r#", "lines": [{"quantity": 2}]"#,
        r#", "lines": [{"item": "A", "quantity": 0}]"#,
        r#", "netKg": 5, "lines": [{"item": "A", "quantity": 2}]"#,
    ] {
        assert!(check(bad).is_err(), "{bad}");
    }
}

#[test]
fn a_delivery_is_matched_with_the_open_lines_or_refused() {
    let outcome = r#".order as $order | .delivery as $delivery | .posted as $posted | $order | decide($delivery; $posted)
        | .problem // .receipt.id // ([ .wanted[] | "\(.line)=\(.quantity)" ] | join(" "))"#;
    let decide = Expression::parse_after(shared_rules(systems()[0]), outcome).unwrap();
    let line = |line: &str, item: &str, open: u32, unit: &str, kg: Option<u32>| json!({ "line": line, "item": item, "open": open, "unit": unit, "kg": kg, "step": 0.001 });
    let (flour, more_flour) = (line("1", "FLOUR", 24, "t", Some(1_000)), line("3", "FLOUR", 5, "t", Some(1_000)));
    let (all_flour, pallets) = (line("1", "FLOUR", 0, "t", Some(1_000)), line("2", "PALLET", 10, "pc", None));
    let (none, posted) = (json!(null), json!({ "id": "R1", "lines": [{ "line": "1", "quantity": 23.88 }] }));
    let weight = |kg: f64| json!({ "netKg": kg });
    let lines = |lines: serde_json::Value| json!({ "lines": lines });
    for (order, delivery, posted, expected) in [
        (vec![&flour], weight(23_880.4), &none, "1=23.88"),
        (vec![&flour], weight(0.4), &none, "wrong-unit"),
        (vec![&pallets], weight(100.0), &none, "wrong-unit"),
        (vec![&flour, &pallets], weight(100.0), &none, "wrong-line"),
        (vec![&all_flour, &more_flour], weight(100.0), &none, "3=0.1"),
        (vec![&all_flour], weight(100.0), &none, "order-closed"),
        (vec![&flour, &pallets], lines(json!([{ "item": "PALLET", "quantity": 4, "unit": "PC" }])), &none, "2=4"),
        (vec![&flour], lines(json!([{ "line": "1", "quantity": 0.1 }, { "item": "FLOUR", "quantity": 0.2 }])), &none, "1=0.3"),
        (vec![&flour], lines(json!([{ "item": "FLOUR", "quantity": 900, "unit": "kg" }])), &none, "wrong-unit"),
        (vec![&flour, &pallets], lines(json!([{ "line": "1", "item": "PALLET", "quantity": 1 }])), &none, "wrong-line"),
        (vec![&flour, &more_flour], lines(json!([{ "item": "FLOUR", "quantity": 1 }])), &none, "wrong-line"),
        (vec![&all_flour, &pallets], lines(json!([{ "item": "FLOUR", "quantity": 1 }])), &none, "wrong-line"),
        (vec![&all_flour], weight(23_880.0), &posted, "R1"),
        (vec![&all_flour, &more_flour], lines(json!([{ "item": "FLOUR", "quantity": 23.88 }])), &posted, "R1"),
        (vec![&flour], weight(23_000.0), &posted, "reference-used"),
        (vec![&flour, &pallets], lines(json!([{ "item": "PALLET", "quantity": 1 }])), &posted, "reference-used"),
    ] {
        let input = json!({ "order": { "id": "7", "released": true, "lines": order }, "delivery": delivery, "posted": posted });
        let result = decide.eval_all(&Value::from(&input), &[], &mut Budget::default()).unwrap();
        assert_eq!(result, [Value::from(expected)], "{input}");
    }
}

/// A system that answers as the first example until it has posted, and then as the second one. The response to its request number
/// `lost` is an error of a proxy. Returns the outcomes of two calls, and how often it has posted.
async fn post_twice(bench: &Bench, compiled: &CompiledConnector, lost: usize) -> (Vec<Outcome>, usize) {
    let operation = &compiled.operations["postReceipt"];
    let (first, second) = (&operation.operation.examples[0], &operation.operation.examples[1]);
    let call = example_call(&compiled.connector, operation, "");
    let requests = operation.prepare.iter().map(|preparation| &preparation.request).chain([&operation.request]);
    let requests: Vec<_> = requests.map(|request| compiled.call_request(request, &call).unwrap()).collect();
    let mut before: Vec<Answer> = first.prepare.iter().map(|recorded| recorded.answer()).collect();
    before.push(Answer { status: first.status, headers: Value::Null, body: first.response.clone() });
    let after: Vec<Answer> = second.prepare.iter().map(|recorded| recorded.answer()).collect();
    let (postings, mut count) = (Arc::new(Mutex::new(0)), 0);
    let counted = postings.clone();
    let script = move |request: &Value| {
        let has = |key: &str, text: &str| request.get(key).and_then(Value::as_str) == Some(text);
        let step = requests.iter().position(|known| has("method", known.method.as_str()) && has("path", &known.url)).unwrap();
        let mut postings = counted.lock();
        let answer = after.get(step).filter(|_| *postings > 0).unwrap_or(&before[step]).clone();
        let posts =
            ["button_validate", "Purchase%20Receipt", "A_MaterialDocumentHeader"].iter().any(|end| requests[step].url.ends_with(end));
        *postings += usize::from(posts && has("method", "POST"));
        count += 1;
        if count == lost + 1 { Answer { status: 504, ..trouble("login page") } } else { answer }
    };
    let system = bench.connect(&compiled.connector, &[], script).await;
    let request = ConnectionRequest {
        function: format!("{}.postReceipt", system.name).into(),
        connector: compiled.connector.name.clone(),
        version: compiled.connector.version,
        with: first.with.clone(),
        repeat: if operation.lookup.is_some() { Repeat::Lookup } else { Repeat::Always },
        timeout_ms: compiled.connector.limits.timeout_ms,
    };
    let mut outcomes = Vec::new();
    for _ in 0..2 {
        let effect = bench.group.open_effect(EffectClass::Neutral, 50_000, Request::Connection(request.clone()));
        outcomes.push(outcome_of(&bench.group, effect).await);
    }
    let postings = *postings.lock();
    (outcomes, postings)
}

#[tokio::test]
async fn a_delivery_is_posted_once_whichever_response_is_lost() {
    let (bench, mut trials) = (&Bench::start(), Vec::new());
    for compiled in systems() {
        // The test does not wait for a slow system.
        let mut connector = (*compiled.connector).clone();
        if let Some(Idempotency::Lookup(lookup)) = &mut connector.operations.get_mut("postReceipt").unwrap().idempotency {
            lookup.settle = None;
        }
        let connector = Arc::new(connector);
        bench
            .group
            .change(|state| state.connectors.entry(connector.name.clone()).or_default().insert(connector.version, connector.clone()));
        let operation = &compiled.connector.operations["postReceipt"];
        trials.extend((0..=operation.prepare.len()).map(|lost| async move {
            let done = Outcome::Done { output: operation.examples[0].output.clone() };
            assert_eq!(post_twice(bench, compiled, lost).await, (vec![done.clone(), done], 1), "{}, {lost}", compiled.connector.name);
        }));
    }
    futures::future::join_all(trials).await;
}
