use super::*;
use crate::words::translations;
use serde_json::json;
use spalla_shared::field::{Locale, Reason, parse_all};
use spalla_shared::time::Timestamp;
use spalla_shared::time_zone;
use spalla_shared::value::Value as FlowValue;

#[test]
fn rows_keep_their_order_and_a_mistake_is_at_its_cell() {
    let row =
        json!({ "type": "object", "required": ["name"], "properties": { "name": { "type": "string" }, "age": { "type": "integer" } } });
    let form = json!({ "required": ["all"], "properties": { "all": { "type": "array", "minItems": 1, "items": row } } });
    let typed = [("name.0", " "), ("name.2", "007"), ("age.10", "7")];
    let typed: Typed = typed.into_iter().map(|(cell, text)| (format!("field.all.{cell}"), text.to_owned())).collect();
    let input = answers(&form, &typed, "UTC");
    assert_eq!(input, json!({ "all": [{ "name": "007" }, { "age": 7 }] }));
    assert_eq!(first_missing(&form, &input).as_deref(), Some("all/1/name"));
    assert_eq!(first_missing(&form, &json!({ "all": [] })).as_deref(), Some("all"));
    assert_eq!(path_of(&form, "/all/1/age").as_deref(), Some("all/1/age"));
    assert_eq!(path_of(&form, "/all/1").as_deref(), Some("all"));
    let shown = fields(&form, &typed, "UTC");
    let ages: Vec<_> = shown[0].rows.iter().map(|row| (row[1].path.as_str(), row[1].text.as_str())).collect();
    assert_eq!(ages, [("all/0/age", ""), ("all/1/age", "7"), ("all/2/age", "")]);
}

#[test]
fn a_form_that_is_saved_unchanged_changes_no_value_in_any_language() {
    let fields: Vec<Field> = serde_json::from_value(json!([
        { "name": "note" }, { "name": "sealed", "type": "yes-no" }, { "name": "goods", "type": "choice", "choices": ["Dry"] },
        { "name": "gross", "type": "number", "unit": "t" }, { "name": "due", "type": "day" }, { "name": "at", "type": "time" },
        { "name": "slot", "type": "period" }, { "name": "plate", "type": "plate" }, { "name": "driver", "type": "phone" },
        { "name": "seal", "type": "photo" }, { "name": "empty", "type": "period" },
        { "name": "lines", "type": "rows", "columns": [{ "name": "kg", "type": "number" }, { "name": "stay", "type": "period" }] },
    ]))
    .unwrap();
    let slot = json!({ "from": "2027-01-05T07:00:00.000Z", "until": "2027-07-05T11:00:00.000Z" });
    let values = json!({
        "note": "two\nlines", "sealed": false, "goods": "Dry", "gross": 18.425, "due": "2027-01-05", "at": "2027-01-05T07:00:09.000Z",
        "slot": slot, "plate": "MU-L 305", "driver": "+4915123456789", "empty": null, "lines": [{ "kg": 1.125, "stay": slot }, { "kg": 2 }],
        "seal": { "file": "ab".repeat(32), "name": "seal.jpg", "type": "image/jpeg", "size": 9 },
    });
    let mut sent = Typed::new();
    for control in controls(&fields, &stored(&fields, &values, "Europe/Berlin")) {
        control.add_texts(&mut sent);
    }
    let zone = time_zone::resolve("Europe/Berlin", Timestamp(jiff::Timestamp::now().as_millisecond())).unwrap();
    for language in ["en", "de"] {
        let parsed = parse_all(&fields, &FlowValue::from(&typed_values(&fields, &sent)), &Locale::in_zone(&zone).with_language(language));
        assert_eq!(parsed, Ok(FlowValue::from(&values)), "{language}");
    }
}

#[test]
fn each_reason_has_a_text() {
    use Reason::*;
    let of_words = [Required, NotText, TooLong, NotYesNo, NotChoice(Vec::new()), NotPlate, NotPhone, NotEmail, NotPerson, NotDevice];
    let of_numbers = [NotNumber, AmbiguousNumber, OtherUnit("kg".into()), NotDay, AmbiguousDay, NotTime, ClockChange, NotPeriod, Backwards];
    for reason in of_words.into_iter().chain(of_numbers).chain([NotEntry, NotFile, NotPicture, NotRows, TooManyRows]) {
        let key = format!("field-{}", reason.code());
        assert_ne!(translations::text("en", &key, &[]), key);
    }
}
