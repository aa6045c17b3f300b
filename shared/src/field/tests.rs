use super::FieldType::*;
use super::*;
use crate::time::Timestamp;
use crate::time_zone::TimeZoneRules;
use proptest::prelude::*;
use proptest::test_runner::{Config, RngSeed};

const KINDS: [FieldType; 17] =
    [Text, YesNo, Choice, Number, Day, Time, Period, Plate, Phone, Email, Person, Device, Photo, Signature, File, Rows, Entry];
const HASH: &str = "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08";

/// Type, typed text, and the stored value as JSON or the code of the refusal; in Berlin, without a language.
const SPELLINGS: &[(FieldType, &str, &str)] = &[
    (Text, "  two\r\nlines ", r#""two\nlines""#),
    (Text, "\u{a0}\u{200b}", "null"),
    (Text, "bell\u{7}", "not-text"),
    (YesNo, "Ja", "true"),
    (YesNo, " NO ", "false"),
    (YesNo, "maybe", "not-yes-no"),
    (Choice, "frozen\u{a0}GOODS", r#""Frozen goods""#),
    (Choice, "frozen", "not-choice"),
    (Number, "1.234,5 kg", "1234.5"),
    (Number, "1,234.5KG", "1234.5"),
    (Number, "18\u{202f}400", "18400"),
    (Number, "1’234", "1234"),
    (Number, "１２，５", "12.5"),
    (Number, "−20", "-20"),
    (Number, "0,125", "0.125"),
    (Number, "1234,567", "1234.567"),
    (Number, "1.234.567", "1234567"),
    (Number, "12,34,567", "1234567"),
    (Number, "1,234", "ambiguous-number"),
    (Number, "18.400 kg", "ambiguous-number"),
    (Number, "18,4 t", "other-unit"),
    (Number, "12 34", "not-number"),
    (Number, "1e3", "not-number"),
    (Number, "NaN", "not-number"),
    (Number, "10-12", "not-number"),
    (Number, "1234567890123456", "not-number"),
    (Day, "31.12.2020", r#""2020-12-31""#),
    (Day, "31 Dec 2020", r#""2020-12-31""#),
    (Day, "3. März 2027", r#""2027-03-03""#),
    (Day, "２０２７－０１－０５", r#""2027-01-05""#),
    (Day, "12/31/2020", r#""2020-12-31""#),
    (Day, "2027-01-05T23:30:00Z", r#""2027-01-06""#),
    (Day, "03/04/2027", "ambiguous-day"),
    (Day, "none", "not-day"),
    (Day, "31.12.", "not-day"),
    (Day, "31.12.202", "not-day"),
    (Day, "30.02.2027", "not-day"),
    (Day, "12345", "not-day"),
    (Time, "5.1.2027 9:30", r#""2027-01-05T08:30:00.000Z""#),
    (Time, "2027-07-05T09:30", r#""2027-07-05T07:30:00.000Z""#),
    (Time, "2027-10-31 02:30+01:00", r#""2027-10-31T01:30:00.000Z""#),
    (Time, "2027-10-31 02:30", "clock-change"),
    (Time, "2027-03-28 02:30", "clock-change"),
    (Time, "2027-01-05", "not-time"),
    (Time, "9:30", "not-time"),
    (Period, "5.1.2027 8:00 – 12:00", r#"{"from":"2027-01-05T07:00:00.000Z","until":"2027-01-05T11:00:00.000Z"}"#),
    (Period, "5.1.2027 bis 6.1.2027", r#"{"from":"2027-01-04T23:00:00.000Z","until":"2027-01-06T23:00:00.000Z"}"#),
    (Period, "5.1.2027 22:00 - 6:00", "backwards"),
    (Period, "5.1.2027", "not-period"),
    (Plate, " mu – l  305", r#""MU-L 305""#),
    (Plate, "lö·a 1", r#""LÖ A 1""#),
    (Plate, "京A 12345", r#""京A 12345""#),
    (Plate, "MU-L 305, MU-L 306", "not-plate"),
    (Plate, "-", "not-plate"),
    (Phone, "+49 151 / 234-56789", r#""+4915123456789""#),
    (Phone, "+390656851242", r#""+390656851242""#),
    (Phone, "+49 (0) 151 23456789", "not-phone"),
    (Phone, "0151 23456789", "not-phone"),
    (Phone, "+1 212 555 0123 ext. 4", "not-phone"),
    (Email, "Anna <Anna@Example.COM>", r#""Anna@example.com""#),
    (Email, "anna＠example.com", r#""anna@example.com""#),
    (Email, "anna@example", "not-email"),
    (Email, "a@example.com, B <b@example.com>", "not-email"),
    (Email, "ｓpalla-token-0123456789abcdef@example.com", "not-email"),
    (Person, " anna ", r#""anna""#),
    (Device, "hq/a\nb", "not-device"),
    (Photo, "seal.jpg", "not-file"),
    (Rows, r#"[{"item": "Flour", "weight": "2,5"}, {"item": " "}]"#, r#"[{"item":"Flour","weight":2.5}]"#),
    (Rows, "Flour", "not-rows"),
];

fn field(kind: FieldType) -> Field {
    let mut field = Field::new("it", kind);
    match kind {
        Number => field.unit = Some("kg".into()),
        Choice => field.choices = vec!["Frozen goods".into(), "Dry".into()],
        Rows => field.columns = vec![Field { required: true, ..Field::new("item", Text) }, Field::new("weight", Number)],
        Entry => field.register = Some("orders".into()),
        _ => {}
    }
    field
}

/// 2027.
fn berlin() -> TimeZoneRules {
    TimeZoneRules { initial_offset: 3600, transitions: vec![(1_806_195_600, 7200), (1_824_944_400, 3600)] }
}

fn json(text: &str) -> Value {
    Value::from_json(text).unwrap()
}

fn outcome(kind: FieldType, typed: &Value, locale: &Locale) -> String {
    field(kind).parse(typed, locale).map_or_else(|error| error.reason.code().to_owned(), |value| value.to_json())
}

#[test]
fn ordinary_spellings_are_taken_and_others_refused_with_the_reason() {
    let zone = berlin();
    for (kind, typed, expected) in SPELLINGS {
        assert_eq!(outcome(*kind, &Value::from(*typed), &Locale::in_zone(&zone)), *expected, "{kind:?} {typed}");
    }
}

#[test]
fn the_language_decides_only_what_has_two_meanings() {
    for (language, kind, typed, expected) in [
        ("de", Number, "1,234", "1.234"),
        ("de", Number, "18.400", "18400"),
        ("de", Number, "18.5", "18.5"),
        ("en", Number, "1,234", "1234"),
        ("en", Number, "18,5", "18.5"),
        ("de-CH", Number, "18.400", "ambiguous-number"),
        ("de", Day, "03/04/2027", r#""2027-04-03""#),
        ("en-US", Day, "03/04/2027", r#""2027-03-04""#),
        ("en-US", Day, "03.04.2027", r#""2027-04-03""#),
        ("en", Day, "03/04/2027", "ambiguous-day"),
    ] {
        assert_eq!(outcome(kind, &Value::from(typed), &Locale::plain().with_language(language)), expected, "{language} {typed}");
    }
}

#[test]
fn a_photo_is_an_uploaded_picture() {
    let file = |name: &str, media_type: &str| json(&format!(r#"{{"file":"{HASH}","name":"{name}","size":4,"type":"{media_type}"}}"#));
    let plain = Locale::plain();
    let photo = file("seal.png", "image/png");
    assert_eq!(field(Photo).parse(&Value::from(photo.to_json()), &plain), Ok(photo.clone()));
    assert_eq!(outcome(Signature, &file("a.svg", "image/svg+xml"), &plain), "not-picture");
    assert_eq!(outcome(File, &file("../a.pdf", "application/pdf"), &plain), "not-file");
    assert_eq!(Attachment::all_in(&Value::object([("lines", Value::array(vec![photo]))])).len(), 1);
    assert_eq!(&*Attachment::plain_name("C:\\fakepath\\note\u{202e}fdp.exe"), "notefdp.exe");
}

#[test]
fn a_form_reports_every_field_that_is_wrong() {
    let fields = [
        Field { required: true, ..Field::new("plate", Plate) },
        Field { name: "lines".into(), ..field(Rows) },
        Field { formula: Some("1".into()), ..Field::new("net", Number) },
    ];
    let errors = parse_all(&fields, &json(r#"{"lines": [{}, {"weight": 1}], "palte": "M 1"}"#), &Locale::plain()).unwrap_err();
    let errors: Vec<_> = errors.iter().map(|error| (&*error.field, error.reason.code())).collect();
    assert_eq!(errors, [("plate", "required"), ("lines/1/item", "required"), ("palte", "unknown")]);
    assert_eq!(parse_all(&fields, &json(r#"{"plate": "m 1", "net": 5}"#), &Locale::plain()), Ok(json(r#"{"plate": "M 1"}"#)));
    let rows = Value::array(vec![json(r#"{"item": "a"}"#); ROW_COUNT_MAX + 1]);
    assert_eq!(outcome(Rows, &rows, &Locale::plain()), "too-many-rows");
    assert_eq!(outcome(Text, &Value::from("ü".repeat(TEXT_LEN_MAX + 1)), &Locale::plain()), "too-long");
}

#[test]
fn values_compare_by_their_meaning() {
    for (kind, a, b, order) in [
        (Plate, "mu l305", "MU-L 305", Ordering::Equal),
        (Text, "po-17", "PO-17", Ordering::Equal),
        (Text, "Müller", "Muller", Ordering::Greater),
        (Number, "9", "10 kg", Ordering::Less),
        (Day, "31.12.2020", "2027-01-05", Ordering::Less),
        (Time, "2027-01-05T10:00:00+02:00", "2027-01-05T08:00:00Z", Ordering::Equal),
        (Choice, "Frozen goods", "Dry", Ordering::Less),
        (Number, "", "-5", Ordering::Less),
    ] {
        assert_eq!(field(kind).compare(&Value::from(a), &Value::from(b)), order, "{a} and {b}");
    }
}

#[test]
fn a_search_finds_other_spellings_and_nothing_else() {
    for (kind, stored, query, is_found) in [
        (Plate, "MU-L 305", "l305", true),
        (Plate, "MU-L 305", "--", false),
        (Phone, "+4915123456789", "0151 234", true),
        (Phone, "+4915123456789", "anna", false),
        (Phone, "+4915123456789", "000", false),
        (Text, "José Müller", "jose mull", true),
        (Day, "2027-01-05", "5.1.2027", true),
        (Number, "12.5", "12,5", true),
    ] {
        let form = |text: &str| field(kind).search_form(&Value::from(text));
        assert_eq!(form(stored).contains(&form(query)), is_found, "{query} in {stored}");
    }
}

#[test]
fn mistakes_in_a_declaration_are_named_by_their_place() {
    let declared = r#"[{"name": "a b"}, {"name": "c", "type": "choice"}, {"name": "c", "unit": "kg"},
        {"name": "d", "type": "rows", "columns": [{"name": "e", "type": "choice", "choices": ["A", "a"]}]}]"#;
    let fields: Vec<Field> = serde_json::from_str(declared).unwrap();
    let places: Vec<String> = check(&fields).into_iter().map(|(pointer, _)| pointer).collect();
    assert_eq!(places, ["/0/name", "/1/type", "/2/name", "/2/unit", "/3/columns/0/choices/1"]);
}

#[test]
fn the_schema_takes_a_field_of_every_type() {
    let schema = json(SCHEMA);
    assert_eq!(crate::schema::check(&schema), Ok(()));
    for kind in KINDS {
        let declared = json(&serde_json::to_string(&field(kind)).unwrap());
        assert_eq!(declared.get("type").and_then(Value::as_str), Some(kind.as_str()));
        assert_eq!(crate::schema::validate(&schema, &declared), Ok(()));
        assert_eq!(check(&[field(kind)]), []);
    }
}

/// Stored values of each type, and the spellings above with a piece replaced.
fn typed_values() -> impl Strategy<Value = (FieldType, Value)> {
    let changed =
        (0..SPELLINGS.len(), 0..24_usize, 0..3_usize, "[0-9 .,:/+'a-z<>\u{a0}５-]{0,3}|\\PC").prop_map(|(row, at, len, piece)| {
            let (kind, text, _) = SPELLINGS[row];
            (kind, Value::from(text.chars().take(at).chain(piece.chars()).chain(text.chars().skip(at + len)).collect::<String>()))
        });
    let numbers = (-9_999_999..9_999_999_i64, 0..6_usize)
        .prop_map(|(digits, places)| (Number, Value::number(format!("{digits}e-{places}").parse().unwrap()).unwrap()));
    // The hours around the end of summer time.
    let times = (-9000..9000_i64).prop_map(|seconds| (Time, Value::from(Timestamp((1_824_944_400 + seconds) * 1000).to_rfc3339())));
    prop_oneof![6 => changed, 1 => numbers, 1 => times]
}

proptest! {
    #![proptest_config(Config { cases: 20_000, rng_seed: RngSeed::Fixed(116), failure_persistence: None, ..Config::default() })]

    #[test]
    fn a_stored_value_and_its_text_parse_to_the_same_value((kind, typed) in typed_values(), language in "(de|en|en-US|)") {
        let zone = berlin();
        let locale = Locale::in_zone(&zone).with_language(&language);
        let field = field(kind);
        if let Ok(stored) = field.parse(&typed, &locale) {
            prop_assert_eq!(field.parse(&stored, &locale), Ok(stored.clone()));
            prop_assert_eq!(field.parse(&stored, &Locale::plain()), Ok(stored.clone()));
            let has_milliseconds = matches!(kind, Time | Period) && stored.to_json().matches('Z').count() != stored.to_json().matches(".000Z").count();
            if kind != Rows && !has_milliseconds {
                prop_assert_eq!(field.parse(&Value::from(field.text(&stored, &locale)), &locale), Ok(stored));
            }
        }
    }
}
