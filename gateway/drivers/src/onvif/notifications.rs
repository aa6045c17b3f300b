//! Reads the responses of a camera. Prefixes of namespaces are ignored, because each maker has its own.

use spalla_shared::connector::read_xml;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::time::Duration;

/// Of the source, and of the data, of one notification.
const ITEMS_MAX: usize = 8;
const TEXT_LEN_MAX: usize = 128;

pub(super) struct Notification {
    /// Such as `VideoSource/MotionAlarm`.
    pub topic: String,
    /// Which rule or input of the camera it concerns.
    pub source: String,
    /// `None`: it has no state, like the crossing of a line.
    pub is_on: Option<bool>,
    /// It describes what was so before the subscription.
    pub is_initial: bool,
    pub data: Value,
}

pub(super) fn body(response: &[u8]) -> Option<Value> {
    find(read_xml(&String::from_utf8_lossy(response), |_| Ok(None)).ok()?.get("Envelope")?, &["Body"]).cloned()
}

pub(super) fn find<'a>(element: &'a Value, path: &[&str]) -> Option<&'a Value> {
    path.iter().try_fold(element, |element, name| all(element, name).first())
}

pub(super) fn text<'a>(element: &'a Value, path: &[&str]) -> Option<&'a str> {
    find(element, path).and_then(|found| found.get("#text").unwrap_or(found).as_str())
}

fn all<'a>(element: &'a Value, name: &str) -> &'a [Value] {
    element.get(name).and_then(Value::as_array).unwrap_or_default()
}

pub(super) fn clock(response: &Value) -> Option<Timestamp> {
    let part = |of, name| text(response, &["SystemDateAndTime", "UTCDateTime", of, name])?.parse::<u16>().ok();
    let date = format!("{:04}-{:02}-{:02}", part("Date", "Year")?, part("Date", "Month")?, part("Date", "Day")?);
    Timestamp::parse_rfc3339(&format!("{date}T{:02}:{:02}:{:02}Z", part("Time", "Hour")?, part("Time", "Minute")?, part("Time", "Second")?))
}

/// What the camera has granted, which need not be what was asked for. Both times are by its own clock.
pub(super) fn lifetime(response: &Value) -> Option<Duration> {
    let time = |name| Timestamp::parse_rfc3339(text(response, &[name])?);
    Some(Duration::from_millis(time("TerminationTime")?.since(time("CurrentTime")?)))
}

pub(super) fn read(response: &Value) -> Vec<Notification> {
    all(response, "NotificationMessage").iter().filter_map(notification).collect()
}

fn notification(element: &Value) -> Option<Notification> {
    let levels = text(element, &["Topic"]).filter(|topic| topic.len() <= 2 * TEXT_LEN_MAX)?.trim_end_matches(['/', '.']).split('/');
    let topic = levels.filter_map(|level| level.rsplit(':').next()).collect::<Vec<_>>().join("/");
    let message = find(element, &["Message", "Message"])?;
    let [source, data] = ["Source", "Data"].map(|part| items(message, part));
    let operation = message.get("@PropertyOperation").and_then(Value::as_str);
    let state = data.iter().find_map(|(name, value)| match &*value.to_ascii_lowercase() {
        word @ ("true" | "false") => Some(word == "true"),
        // Not `ObjectId`, which can be 0 or 1 too.
        digit @ ("0" | "1") if name.starts_with("Is") || name.ends_with("tate") || *name == "active" => Some(digit == "1"),
        _ => None,
    });
    let [source, data] = [source, data].map(|items| Value::object(items.into_iter().map(|(name, value)| (name, Value::from(value)))));
    Some(Notification {
        source: source.to_json(),
        is_on: if operation == Some("Deleted") { Some(false) } else { state },
        is_initial: operation == Some("Initialized"),
        data: Value::object([("topic", Value::from(&*topic)), ("source", source), ("data", data)]),
        topic,
    })
}

fn items<'a>(message: &'a Value, part: &str) -> Vec<(&'a str, &'a str)> {
    let short = |item: &'a Value, name: &str| item.get(name)?.as_str().filter(|text| text.len() <= TEXT_LEN_MAX);
    let items = find(message, &[part]).into_iter().flat_map(|part| all(part, "SimpleItem"));
    items.filter_map(|item| short(item, "@Name").zip(short(item, "@Value"))).take(ITEMS_MAX).collect()
}
