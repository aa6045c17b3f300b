//! Behaviour of other crates, and of the standard library, that `apply` relies on: replicas with different builds must agree on it.
//!
//! If this test fails after an update, the update changes the meaning of logs. Keep the old result in our own code, as
//! `shared/src/calendar/cron.rs` does, or guard the difference by a new semantics version (`shared/src/semantics.rs`).
//! Before an update, add a case for each change that the library's changelog names:
//! `GOLDEN=write cargo test -p spalla-engine --test pinned_dependencies` records it with the old version.

use sha2::{Digest, Sha256};
use spalla_engine::flows::cron::next_of_cron;
use spalla_shared::expression::{Budget, Expression};
use spalla_shared::time::{Timestamp, parse_duration_ms};
use spalla_shared::time_zone::TimeZoneRules;
use spalla_shared::unicode::Letter;
use spalla_shared::value::Value;
use spalla_shared::{schema, uri_template};
use std::fmt::Write;

#[test]
fn behaviour_that_apply_relies_on_is_unchanged() {
    let mut text = String::new();
    cron(&mut text);
    times(&mut text);
    expressions(&mut text);
    characters(&mut text);
    uri_templates(&mut text);
    pattern_sizes(&mut text);
    names(&mut text);
    unusual_spellings(&mut text);
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/pinned_dependencies.txt");
    if std::env::var("GOLDEN").as_deref() == Ok("write") {
        std::fs::write(path, &text).unwrap();
    }
    let expected = std::fs::read_to_string(path).unwrap();
    for (line, (now, before)) in (1..).zip(text.lines().zip(expected.lines())) {
        assert_eq!(now, before, "line {line}");
    }
    assert_eq!(text.lines().count(), expected.lines().count());
}

/// What later releases of croner, jiff and iri-string read differently.
fn unusual_spellings(out: &mut String) {
    next_starts(
        out,
        &[
            "0 0 * * SUN-SUN",
            "0 0 * * jan",
            "mon * * * *",
            "0 0 * JANFEB *",
            "0 0 * * */FRI",
            "0 0 5, * *",
            "0 0 , * 3",
            "0 0 * * 1,L",
            "0 0 15 * L",
            "0 0 * * 5#2L",
            "0 0 15W5 * *",
            "0 0 L,LW 5 *",
            "0 0 13 * +FRI",
            "0 0 0 1 1 * */2",
            "0 0 ? * SAT-SUN",
            "@midnight",
            "*,5 * * * *",
            "0 0 * * 5-6L",
        ],
    );
    for text in [
        "2026-12-17T19:00:00+00:00:00.5",
        "2026-12-17T19:00:00-00:00:01.4",
        "2026-12-17T19:00+01[Europe/Berlin]",
        "2026-12-17T19:00:00",
        "9999-12-30T22:00:00.5Z",
    ] {
        writeln!(out, "time {text}: {:?}", Timestamp::parse_rfc3339(text).map(Timestamp::to_rfc3339)).unwrap();
    }
    for millis in [253_402_207_200_000, 253_402_207_200_001, -377_705_023_201_000, -377_705_023_201_001] {
        writeln!(out, "milliseconds {millis}: {}", Timestamp(millis)).unwrap();
    }
    for text in ["PT1.0015S", "PT1,5H", "P7304484D", "P7304485D"] {
        writeln!(out, "duration {text}: {:?}", parse_duration_ms(text)).unwrap();
    }
    let input = Value::object([("a", Value::from("é /?"))]);
    for template in ["/{a:01}", "/{a:99999}", "/{?x..y,z.}", "/{a:100000}", "/{..a}", "/ {a}", "/%4{a}", "/{=a}"] {
        writeln!(out, "URI template {template}: {:?}", uri_template::expand(template, &input)).unwrap();
    }
}

fn cron(out: &mut String) {
    next_starts(
        out,
        &[
            "0 7 * * 1",
            "*/5 * * * *",
            "0 0 29 2 *",
            "15 10 L * *",
            "0 9 * * 1#2",
            "30 6 1,15 * 5",
            "59 23 31 12 *",
            "@daily",
            "0 0 12 * * *",
        ],
    );
}

fn next_starts(out: &mut String, expressions: &[&str]) {
    for cron in expressions {
        for start in ["2026-02-27T23:59:59.999Z", "2027-12-31T23:59:00Z"] {
            let next = next_of_cron(cron, &TimeZoneRules::default(), Timestamp::parse_rfc3339(start).unwrap()).map(Timestamp::to_rfc3339);
            writeln!(out, "cron `{cron}` after {start}: {}", next.unwrap_or_else(|| "never".into())).unwrap();
        }
    }
}

fn names(out: &mut String) {
    let all: String = ('\u{80}'..='\u{ffff}').flat_map(|letter| [letter, ' ']).collect();
    let key = spalla_shared::names::name_key(&all);
    writeln!(out, "letters of names: {}", hex::encode(Sha256::digest(key))).unwrap();
    writeln!(out, "identity of names: {}", hex::encode(Sha256::digest(spalla_shared::names::identity(&all)))).unwrap();
}

fn times(out: &mut String) {
    for text in ["PT0.5S", "P1DT2H", "P1W", "PT36H", "P1M", "-PT5S", "P1Y", "PT1H30M", "pt5s", "PT"] {
        writeln!(out, "duration {text}: {:?}", parse_duration_ms(text)).unwrap();
    }
    for text in [
        "2026-12-17T19:00:00Z",
        "2026-12-17T19:00:00.123456789+05:30",
        "2026-12-17T24:00:00Z",
        "2026-12-17 19:00:00Z",
        "2016-12-31T23:59:60Z",
    ] {
        writeln!(out, "time {text}: {:?}", Timestamp::parse_rfc3339(text).map(Timestamp::to_rfc3339)).unwrap();
    }
}

fn expressions(out: &mut String) {
    let sources = [
        r#"[match("(?<first>\\w+) (?<rest>.*)"; "i")]"#,
        r#"[scan("\\bé\\w*")]"#,
        r#"gsub("\\s+"; "_")"#,
        r#"test("STRASSE"; "i")"#,
        r#"[splits("[,;] *")]"#,
        "ascii_downcase",
        "ltrimstr(\"É\")",
        "[0.1 + 0.2, 1e17, 100000000000000000000, -0.0, 1 / 3, 5e-324] | tojson",
        "2 | [sqrt, floor, fabs, round]",
        "[@uri, @base64, @html]",
        "1795424400 | [todate, (gmtime | mktime), strftime(\"%A, %B %d, %Y %j %U\")]",
    ];
    let input = Value::from("Élan été; Straße, K ſ\u{a0}x");
    for source in sources {
        let mut budget = Budget::per_entry();
        let before = (budget.steps, budget.bytes);
        let result = Expression::parse(source).map_err(|error| error.to_string());
        let result = result.and_then(|expression| expression.eval(&input, &[], &mut budget).map_err(|error| error.to_string()));
        let result = result.map_or_else(|error| format!("error: {error}"), |value| value.to_json());
        writeln!(out, "expression {source}: {result}; {} steps, {} bytes", before.0 - budget.steps, before.1 - budget.bytes).unwrap();
    }
}

fn uri_templates(out: &mut String) {
    let input = Value::from_json(r#"{"a": "é /?", "list": ["x", "y z"], "map": {"k": "v w"}, "n": 1.50}"#).unwrap();
    for template in ["/{a}", "/{+a}", "/{#a}", "{/list*}", "{?a,list,missing}", "{&map*}", "/{a:1}", "/{n}", "/{list:1}", "/{a"] {
        writeln!(out, "URI template {template}: {:?}", uri_template::expand(template, &input)).unwrap();
    }
}

/// Schemas limit the memory of a compiled pattern. The longest repetition that fits shows how the size is measured.
fn pattern_sizes(out: &mut String) {
    for class in [r"\w", r"\d", "[a-z]", r"\p{L}"] {
        let fits = |count: &u32| {
            schema::check(&Value::from_json(&format!(r#"{{"pattern": "{}{{{count}}}"}}"#, class.replace('\\', r"\\"))).unwrap()).is_ok()
        };
        let longest = (1..=4096).take_while(fits).last();
        writeln!(out, "pattern {class}: at most {longest:?} times").unwrap();
    }
}

/// Digests over all characters: Unicode tables grow with each version of Unicode.
fn characters(out: &mut String) {
    let mut digest = |name: &str, matches: &dyn Fn(char) -> bool| {
        let bits: Vec<u8> = ('\0'..=char::MAX).map(|c| u8::from(matches(c))).collect();
        let hash: String = Sha256::digest(&bits).iter().take(8).map(|byte| format!("{byte:02x}")).collect();
        writeln!(out, "characters {name}: {} {hash}", bits.iter().filter(|bit| **bit == 1).count()).unwrap();
    };
    digest("white space", &char::is_whitespace);
    digest("control", &char::is_control);
    digest("letter", &char::is_letter);
    digest("letter or digit", &char::is_letter_or_digit);
    digest("small", &char::is_small);
    digest("capital", &char::is_capital);
    digest("without a capital", &|c| c.capital().eq([c]));
    for pattern in [r"\p{L}", r"\p{N}", r"\p{P}", r"(?i)[a-zà-ÿ]", r"\w"] {
        let regex = regex::Regex::new(pattern).unwrap();
        digest(pattern, &|c| regex.is_match(c.encode_utf8(&mut [0; 4])));
    }
    // An erasure compares names in lower case.
    let lower_case: String = ('\0'..=char::MAX).flat_map(char::small).collect();
    let hash: String = Sha256::digest(lower_case).iter().take(8).map(|byte| format!("{byte:02x}")).collect();
    writeln!(out, "characters in lower case: {hash}").unwrap();
}
