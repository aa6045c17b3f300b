//! One function for each of the smaller fuzz targets. It returns for arbitrary bytes; a violation panics.

#![allow(dead_code, reason = "a target calls only its own function")]

use spalla_consensus::parts::EncodedSnapshot;
use spalla_engine::state::relay::Packed;
use spalla_shared::card_format::{self, CardFormat, Encoding, Notation};
use spalla_shared::device::{self, Format};
use spalla_shared::moment::MomentReader;
use spalla_shared::time::{self, Timestamp};
use spalla_shared::time_zone::{DeviceClock, WallTime};
use spalla_shared::topic::{self, CloudTopic, DeviceTopic};
use spalla_shared::value::Value;
use spalla_shared::{json_pointer, resource, uri_template};
use spalla_systems::workbook::{self, ListOptions};

pub fn response(data: &[u8]) {
    let text = String::from_utf8_lossy(data);
    spalla_shared::connector::read_anything(&text);
    spalla_systems::ldap::read_anything(&text);
}

pub fn payload(data: &[u8]) {
    let _ = device::parse_payload(data);
    for last_used in [None, Some(Format::Cbor)] {
        let _ = Format::read_value(data, last_used);
    }
    for component in ["lock", "cover", "binary_sensor", "device"] {
        let _ = device::discovery::read("homeassistant", &format!("homeassistant/{component}/door/config"), data);
    }
}

pub fn resources(data: &[u8]) {
    let text = String::from_utf8_lossy(data);
    assert!(resource::read(&text).err().is_none_or(|errors| !errors.is_empty()), "refused without a reason");
    let _ = spalla_engine::flow_test::scenario::read(&text);
    spalla_systems::secrets::read_anything(&text);
}

pub fn list(data: &[u8]) {
    let columns = [("name", "name"), ("card", "card|badge")];
    if let Ok(grid) = workbook::read_grid(data.to_vec().into(), &columns, ListOptions::default()) {
        assert!(grid.rows.iter().all(|row| row.cells.len() <= grid.headings.len()), "a cell has no column");
    }
    workbook::read_anything(&String::from_utf8_lossy(data));
}

pub fn request(data: &[u8]) {
    let text = String::from_utf8_lossy(data);
    spalla_node::api::people::scim::read_anything(&text);
    spalla_node::webhooks::read_anything(data);
    spalla_service::proxy::read_anything(data);
    assert!(spalla_node::auth::credential_token::decode(&text, |_| Vec::new()).is_err(), "a pass is valid without a key");
    let _ = spalla_consensus::span::SpanContext::parse(&text);
    let _ = spalla_service::uplink::packed_body::unpack(&text);
}

pub fn stored(data: &[u8]) {
    spalla_history::fuzzing::read_readings(data);
    assert_eq!(Packed::new(data).unpack().as_deref(), Some(data));
    let _ = EncodedSnapshot::check(data.to_vec().into()).map(|snapshot| (snapshot.meta(), snapshot.state()));
    spalla_broker::fuzzing::decode_stored(data);
    spalla_history::fuzzing::read_blocks(&String::from_utf8_lossy(data));
    let file = tempfile::NamedTempFile::new().expect("a file");
    std::fs::write(file.path(), data).expect("space for the file");
    let _ = spalla_node::backup::BackupFile::open(file.path(), None);
    let _ = spalla_history::verify_export(file.path());
}

/// Each line is a value.
pub fn field(data: &[u8]) {
    for text in String::from_utf8_lossy(data).lines() {
        read_card(text);
        read_time(text);
        read_fields(text);
        let _ = (DeviceTopic::parse(text), CloudTopic::parse_any(text), topic::is_filter(text), topic::filter_matches(text, "a/b"));
        let input = Value::object([("name", Value::from(text))]);
        let _ = (uri_template::expand(text, &input), json_pointer::find(&input, text), resource::Picture::decode(text));
    }
}

/// A stored value parses to itself.
fn read_fields(text: &str) {
    use spalla_shared::field::{Field, FieldType::*, Locale};
    let locale = Locale { country: Some("49"), ..Locale::plain().with_language("de") };
    for kind in [Text, YesNo, Number, Day, Time, Period, Plate, Phone, Email, Person, File, Rows] {
        let field = Field { unit: Some("°C".into()), columns: vec![Field::new("a", Number)], ..Field::new("it", kind) };
        let typed = Value::from(text);
        let _ = field.search_form(&typed);
        if let Ok(stored) = field.parse(&typed, &locale) {
            let _ = field.text(&stored, &locale);
            assert_eq!(field.parse(&stored, &locale).as_ref(), Ok(&stored), "{kind:?}");
        }
    }
}

fn read_card(text: &str) {
    let _ = (card_format::normalise_number(text), card_format::normalise_plate(text));
    let _ = [26, 36, 48, 58, 128].map(|length| card_format::formats_of_frame(text, length));
    if let Ok(layout) = card_format::Layout::try_from(text.to_owned()) {
        let format = CardFormat { layout: Some(layout), ..CardFormat::new(Encoding::Custom) };
        let length = text.split_ascii_whitespace().next().map_or(0, str::len) as u32;
        if let Ok(number) = format.read_bits("b6d5", length) {
            assert_eq!(format.read_text(&number), Ok(number));
        }
    }
    let _ = spalla_shared::resource::HolidayRule::try_from(text.to_owned());
    for (encoding, length) in [(Encoding::Wiegand26, 26), (Encoding::Wiegand35, 35), (Encoding::Wiegand37, 37), (Encoding::Serial, 56)] {
        for notation in [Notation::FacilityNumber, Notation::Joined, Notation::Number, Notation::Decimal, Notation::Hexadecimal] {
            let format = CardFormat { reported: Some(notation), ..CardFormat::new(encoding) };
            if format.check().is_ok() {
                let _ = (format.read_text(text), format.read_bits(text, length), format.as_reported(text));
            }
        }
    }
}

fn read_time(text: &str) {
    let _ = (Timestamp::parse_rfc3339(text), time::parse_duration_ms(text), WallTime::parse(text), DeviceClock::utc().parse(text));
    for month_first in [None, Some(true)] {
        let _ = MomentReader { zone: jiff::tz::TimeZone::UTC, today: Some(jiff::civil::date(2027, 3, 1)), month_first }.read(text);
    }
}
