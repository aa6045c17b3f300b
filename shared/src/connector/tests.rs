use super::*;
use crate::resource::{Resource, read};
use crate::time::Timestamp;

fn connector(text: &str) -> Result<CompiledConnector, String> {
    let resources = read(text).map_err(|errors| errors.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n"))?;
    let [Resource::Connector(connector)] = &*resources else { panic!("{resources:?}") };
    CompiledConnector::new(connector).map_err(|errors| errors.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n"))
}

fn json(text: &str) -> Value {
    Value::from_json(text).unwrap()
}

const HEAD: &str = "kind: connector\nname: c\nversion: 1\nparameters: { url: { title: Address } }\nbase: '{url}/api'\n";

#[test]
fn unsafe_connectors_are_refused_with_an_explanation() {
    let operation = |rest: &str| format!("{HEAD}operations:\n  create:\n    with: {{ type: object, required: [ number ] }}\n{rest}");
    let people = "feeds:\n  people: { every: PT5M, request: { path: /u }, records: '.[]', map: '{ id }', into: person }";
    for (text, expected) in [
        (operation("    request: { method: POST, body: '{}' }"), "`idempotency` is missing"),
        (
            operation("    request: { method: POST }\n    idempotency: { lookup: { request: { path: /x }, found: . } }"),
            "result of another call",
        ),
        (operation("    request: { path: /x, headers: { Authorization: secret } }"), "use `authentication`"),
        (operation("    request: { path: /x, query: '{ a: $secret }' }"), "unknown variable `$secret`"),
        (format!("{HEAD}{people}"), "whoever leaves must lose their access"),
        (format!("{HEAD}feeds: {{ f: {{ every: PT1S, request: {{}}, records: '.[]', map: ., emit: x }} }}"), "at least PT30S"),
        (format!("{HEAD}feeds: {{ f: {{ every: PT1M, request: {{}}, records: '.[]', map: ., emit: spalla.device.open }} }}"), "reserved"),
        (HEAD.replace("{url}", "{adress}"), "`{adress}` is not a parameter"),
        (format!("{HEAD}check: {{ method: DELETE, path: /x }}\n"), "a check must not change anything"),
    ] {
        let errors = connector(&text).unwrap_err();
        assert!(errors.contains(expected), "{text}\n{errors}");
    }
    for allowed in ["safe", "none", "{ key: Idempotency-Key }", "{ lookup: { request: { path: '/x/{number}' }, found: . } }"] {
        connector(&operation(&format!("    request: {{ method: POST }}\n    idempotency: {allowed}"))).unwrap();
    }
}

#[test]
fn request_is_the_same_for_each_attempt_and_stays_in_its_path() {
    let text = format!(
        "{HEAD}headers: {{ x-origin: '{{url}}' }}\noperations:\n  close:\n    request:\n      method: PUT\n      path: '/tickets/{{id}}'\n      \
         query: '{{ note: .note, gone: null, many: [1, 2] }}'\n      headers: {{ x-key: '{{call.key}}' }}\n      body: '{{ state: \"closed\", at: $call.issuedAt }}'\n"
    );
    let compiled = connector(&text).unwrap();
    let close = compiled.operation("close").unwrap();
    let mut call = CallContext {
        key: "mesh.7-1".into(),
        issued_at: Timestamp(0),
        parameters: json(r#"{"url": "https://t.example.com"}"#),
        with: json(r#"{"id": "A/7", "note": "ok"}"#),
        prepared: Value::Null,
    };
    let request = compiled.call_request(&close.request, &call).unwrap();
    assert_eq!(request.url, "https://t.example.com/api/tickets/A%2F7");
    assert_eq!(
        request.headers.iter().map(|(name, value)| format!("{name}={value}")).collect::<Vec<_>>(),
        ["x-key=mesh.7-1", "x-origin=https://t.example.com"]
    );
    assert_eq!(request.query.iter().map(|(name, value)| format!("{name}={value}")).collect::<Vec<_>>(), ["many=1", "many=2", "note=ok"]);
    assert_eq!(request.body, Some(Body::Json(json(r#"{"at": "1970-01-01T00:00:00.000Z", "state": "closed"}"#))));
    assert_eq!(compiled.call_request(&close.request, &call), Ok(request));
    call.with = json(r#"{"id": "..", "note": "ok"}"#);
    assert!(compiled.call_request(&close.request, &call).unwrap_err().contains("path segment"));
}

#[test]
fn pages_are_followed_in_the_ways_that_products_use() {
    let feed = |next: &str| {
        let text = format!(
            "{HEAD}feeds: {{ f: {{ every: PT1M, request: {{ path: /r }}, records: '.value[]', map: '{{ id }}', cursor: .at, next_page: '{next}', emit: x }} }}"
        );
        connector(&text).unwrap()
    };
    let read = |next: &str, headers: &str, body: &str| {
        let compiled = feed(next);
        let answer = Answer { status: 200, headers: json(headers), body: json(body) };
        compiled.feeds.get("f").unwrap().read(&answer, &PageContext { page: Value::Int(2), ..PageContext::default() }).unwrap()
    };
    let page = read("link", r#"{"link": "<https://t/r?p=1>; rel=\"prev\", <https://t/r?p=3>; rel=\"next\""}"#, r#"{"value": []}"#);
    assert_eq!(page.next, Value::from("https://t/r?p=3"));
    let page =
        read("link", r#"{"link": "<https://t/r?f=a,b&p=1>;rel=\"first\",<https://t/r?f=a,b&p=3>;rel=\"next\""}"#, r#"{"value": []}"#);
    assert_eq!(page.next, Value::from("https://t/r?f=a,b&p=3"), "addresses can contain commas");
    assert_eq!(read("$page + 1", "{}", r#"{"value": []}"#).next, Value::Int(3));
    assert_eq!(read("odata", "{}", r#"{"value": [], "@odata.nextLink": "/r?skip=2"}"#).next, Value::from("/r?skip=2"));
    let scim = r#"{"value": [], "startIndex": 1, "itemsPerPage": 2, "totalResults": TOTAL}"#;
    assert_eq!(read("scim", "{}", &scim.replace("TOTAL", "3")).next, Value::Int(3));
    assert_eq!(read("scim", "{}", &scim.replace("TOTAL", "2")).next, Value::Null);
    let page = read(".more", "{}", r#"{"value": [{"id": 1, "at": "b"}, {"id": "x", "at": "c"}, {"id": 2, "at": null}], "more": null}"#);
    assert_eq!(
        (page.records.len(), page.cursor, page.next),
        (3, Value::from("c"), Value::Null),
        "records without a time do not move the cursor"
    );
    // An address replaces the whole address of the request.
    let compiled = feed("odata");
    let context =
        PageContext { parameters: json(r#"{"url": "https://t.example.com/x"}"#), page: Value::from("/r?skip=2"), ..PageContext::default() };
    assert_eq!(compiled.page_request(compiled.feeds.get("f").unwrap(), &context).unwrap().url, "https://t.example.com/r?skip=2");
}

#[test]
fn a_check_can_fail_with_status_200() {
    let compiled = connector(&format!("{HEAD}check: {{ path: /me }}\ncheck_passed: .ok\n")).unwrap();
    let answer = |body: &str| Answer { status: 200, headers: Value::Null, body: json(body) };
    assert_eq!(compiled.has_passed(&answer(r#"{"ok": true}"#), &Value::Null), Ok(true));
    assert_eq!(compiled.has_passed(&answer(r#"{"ok": false, "error": "invalid_auth"}"#), &Value::Null), Ok(false));
}

#[test]
fn channels_fit_the_operation_that_sends() {
    let chat = format!(
        "{HEAD}operations:\n  send:\n    with: {{ type: object, required: [ text ], additionalProperties: false, properties: {{ text: {{ type: string }}, room: {{ type: string }} }} }}\n    \
         request: {{ method: POST, path: /m, body: . }}\n    idempotency: none\n"
    );
    let check = |connector: &str, channels: &str| {
        let text = format!(
            "{connector}---\n{{ kind: connection, name: chat, connector: c, parameters: {{ url: 'https://c' }}, channels: {channels} }}"
        );
        let resources = read(&text).unwrap();
        let [Resource::Connector(connector), Resource::Connection(connection)] = &*resources else { panic!("{resources:?}") };
        connection.check(connector).map_err(|error| error.to_string())
    };
    assert_eq!(check(&chat, "{ guard: { room: a }, reception: {} }"), Ok(()));
    assert!(check(&chat, "{ guard: { channel: a } }").unwrap_err().starts_with("/channels/guard: `send` does not accept this"));
    assert!(check(HEAD, "{ guard: {} }").unwrap_err().contains("cannot send messages"));
}

#[test]
fn one_preparation_is_stored_as_before_and_several_need_a_newer_version() {
    let step = "{ request: { path: /x }, keep: '{ a: 1 }' }";
    let operation = |prepare: &str| format!("{HEAD}operations: {{ read: {{ request: {{ path: /y }}, prepare: {prepare} }} }}\n");
    let (one, two) =
        (connector(&operation(&format!("[ {step} ]"))).unwrap(), connector(&operation(&format!("[ {step}, {step} ]"))).unwrap());
    let with_functions = connector(&format!("{}functions: 'def a: 1;'", operation(step))).unwrap();
    assert_eq!([&one, &two, &with_functions].map(CompiledConnector::semantics), [2, 4, 4]);
    assert!(serde_json::to_value(&*one.connector).unwrap()["operations"]["read"]["prepare"].is_object());
    let stored = serde_json::to_string(&*two.connector).unwrap();
    assert_eq!(serde_json::from_str::<Connector>(&stored).unwrap(), *two.connector);
    for (text, expected) in [
        (operation(&format!("[ {} ]", [step; 9].join(", "))), "at most 8"),
        (format!("{}functions: '{}'", operation(step), "def a: 1; ".repeat(1_700)), "longer than 16384 bytes"),
        (operation("{ request: { query: $prepared }, keep: . }"), "unknown variable `$prepared`"),
        (operation("{ request: {}, keep: ., refuses: [ { when: ., means: try-again } ] }"), "replace `means` with `type`"),
        (format!("{HEAD}errors: [ {{ when: ., type: a, explanation: . }} ]"), "`explanation` is for operations"),
        (format!("{}functions: 'def a: $with;'", operation(step)), "unknown variable `$with`"),
    ] {
        let errors = connector(&text).unwrap_err();
        assert!(errors.contains(expected), "{text}\n{errors}");
    }
}
