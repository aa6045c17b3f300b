//! Calendars as programs write them, read in Los Angeles on 2026-03-20. Summer time has begun there on March 8, and begins in Berlin on March 29.

use super::*;

const ZONE: &str = "BEGIN:VTIMEZONE\nTZID:(UTC+01:00) Berlin\\, Rome\n\
    BEGIN:STANDARD\nDTSTART:16010101T030000\nTZOFFSETTO:+0100\nRRULE:FREQ=YEARLY;BYDAY=-1SU;BYMONTH=10\nEND:STANDARD\n\
    BEGIN:DAYLIGHT\nDTSTART:16010101T020000\nTZOFFSETTO:+0200\nRRULE:FREQ=YEARLY;BYDAY=-1SU;BYMONTH=3\nEND:DAYLIGHT\nEND:VTIMEZONE\n\
    BEGIN:VTIMEZONE\nTZID:Customized Time Zone\nBEGIN:STANDARD\nDTSTART:16010101T000000\nTZOFFSETTO:-0330\nEND:STANDARD\nEND:VTIMEZONE";

/// `|` separates events, which have the UID 1 unless they state one.
fn calendar(events: &str) -> Value {
    let events: Vec<String> = events.split('|').map(|lines| format!("BEGIN:VEVENT\n{lines}\nUID:1\nEND:VEVENT")).collect();
    let text = format!("BEGIN:VCALENDAR\n{}\n{ZONE}\nEND:VCALENDAR\n", events.join("\n")).replace('\n', "\r\n");
    assert!(is_calendar(&text));
    let now = crate::time::Timestamp::parse_rfc3339("2026-03-20T12:00:00Z").unwrap();
    read_whole(&text, &View::new(TimeZone::get("America/Los_Angeles").unwrap(), now)).unwrap()
}

fn listed(calendar: &Value, list: &str, keys: &[&str]) -> String {
    let text = |event: &Value| keys.iter().filter_map(|key| event.get(key)?.as_str()).collect::<Vec<_>>().join(" ");
    let events: Vec<String> = calendar.get(list).unwrap().as_array().unwrap().iter().map(text).collect();
    events.join(", ").replace("2026-", "").replace(":00Z", "")
}

#[test]
fn times_are_in_utc_whatever_their_form() {
    for (lines, expected) in [
        ("DTSTART:20261218T090000Z\nDTEND:20261218T100000Z", "12-18T09:00 12-18T10:00"),
        ("DTSTART;TZID=Europe/Berlin:20260718T090000\nDURATION:PT30M", "07-18T07:00 07-18T07:30"),
        ("DTSTART;TZID=/mozilla.org/20050126_1/Europe/Berlin:20261218T090000", "12-18T08:00 12-18T08:00"),
        ("DTSTART;TZID=India Standard Time:20261218T090000\nDURATION:P1W", "12-18T03:30 12-25T03:30"),
        ("DTSTART;TZID=\"(UTC+01:00) Berlin, Rome\":20260328T090000\nDURATION:P1D", "03-28T08:00 03-29T07:00"),
        ("DTSTART;TZID=Customized Time Zone:20261218T090000", "12-18T12:30 12-18T12:30"),
        ("DTSTART:20261218T090000", "12-18T17:00 12-18T17:00"),
        ("DTSTART;VALUE=DATE:20260308", "03-08T08:00 03-09T07:00"),
        ("DTSTART;VALUE=DATE:20261218\nDTEND;VALUE=DATE:20261218", "12-18T08:00 12-19T08:00"),
        ("DTSTART;VALUE=DATE:20260308\nRRULE:FREQ=WEEKLY;COUNT=2", "03-15T07:00 03-16T07:00"),
    ] {
        assert_eq!(listed(&calendar(lines), "events", &["start", "end"]), expected, "{lines}");
    }
}

#[test]
fn a_series_keeps_its_local_hour_and_a_moved_date_its_name() {
    const WEEKLY: &str = "DTSTART;TZID=W. Europe Standard Time:20240102T140000\nDURATION:PT1H\nRRULE:FREQ=WEEKLY";
    for (more, expected) in [
        ("", "03-17 03-17T13:00, 03-24 03-24T13:00, 03-31 03-31T12:00"),
        (";UNTIL=20260324", "03-17 03-17T13:00, 03-24 03-24T13:00"),
        (";UNTIL=20260324T125959Z", "03-17 03-17T13:00"),
        ("\nEXDATE;TZID=Europe/Vienna:20260317T140000,20260331T140000", "03-24 03-24T13:00"),
        ("\nEXDATE;VALUE=DATE:20260317\nEXDATE:20260324T130000Z", "03-31 03-31T12:00"),
        (
            ";COUNT=1\nRDATE;VALUE=PERIOD:20260321T100000Z/PT1H,20260321T150000Z/20260321T160000Z",
            "03-21T10:00 03-21T10:00, 03-21T15:00 03-21T15:00",
        ),
        (";UNTIL=20260324|RECURRENCE-ID:20260324T130000Z\nDTSTART:20260501T090000Z", "03-17 03-17T13:00, 03-24 05-01T09:00"),
        (";UNTIL=20260317|RECURRENCE-ID:20260317T130000Z\nDTSTART:20260317T130000Z\nSTATUS:CANCELLED", "03-17 03-17T13:00 cancelled"),
        (";UNTIL=20260317|RECURRENCE-ID:20240109T130000Z\nDTSTART:20240109T090000Z", "03-17 03-17T13:00"),
    ] {
        assert_eq!(listed(&calendar(&format!("{WEEKLY}{more}")), "events", &["occurrence", "start", "status"]), expected, "{more}");
    }
    let expanded = calendar("DTSTART:20260317T130000Z|RECURRENCE-ID:20260324T130000Z\nDTSTART:20260325T130000Z");
    assert_eq!(listed(&expanded, "events", &["occurrence", "start"]), "03-17 03-17T13:00, 03-24 03-25T13:00");
}

#[test]
fn an_event_that_cannot_be_read_is_named_and_costs_no_other() {
    for (lines, expected) in [
        ("DTSTART;TZID=tzone://Microsoft/Custom:20261218T090000", "time zone"),
        ("DTSTART:tomorrow", "`tomorrow` is not valid"),
        ("DTSTART:99991231T235959\nRRULE:FREQ=DAILY", "is not valid"),
        ("DTSTART:20261218T090000Z\nDURATION:long", "duration"),
        ("DTSTART:20261218T090000Z\nRRULE:FREQ=SECONDLY", "FREQ=SECONDLY"),
        ("DTSTART:20261218T090000Z\nBEGIN:VALARM", "not complete"),
        ("SUMMARY:No time", "no start"),
    ] {
        let calendar = calendar(&format!("UID:bad\n{lines}|UID:good\nDTSTART:20261218T090000Z\nDESCRIPTION:two\nlines"));
        let problem = listed(&calendar, "unreadable", &["uid", "problem"]);
        assert!(problem.starts_with("bad ") && problem.contains(expected), "{problem}");
        assert_eq!(listed(&calendar, "events", &["uid"]), "good");
    }
    assert!(read_whole("BEGIN:VCALENDAR\nBEGIN:VEVENT\nUID:1", &View::default()).unwrap_err().contains("not complete"));
}

#[test]
fn people_and_texts_are_complete_and_alarms_change_nothing() {
    let lines = "BEGIN:VALARM\nSUMMARY:Alarm\nATTENDEE:mailto:a@b\nEND:VALARM\nDTSTART:20261218T090000Z\nSUMMARY:Lift\\, maintenance\\nA\n\
                 ATTENDEE;CN=\"Vogel: Vera; Ing.\";PARTSTAT=ACCEPTED:MAILTO:Vera@vog\n el.example";
    let event = calendar(lines).get("events").unwrap().as_array().unwrap()[0].clone();
    assert_eq!(event.get("summary"), Some(&Value::from("Lift, maintenance\nA")));
    assert_eq!(
        event.get("attendees").unwrap().to_json(),
        r#"[{"answer":"accepted","email":"vera@vogel.example","name":"Vogel: Vera; Ing."}]"#
    );
}

#[test]
fn deeply_nested_parts_cost_no_other_event() {
    let parts = "BEGIN:VALARM\n".repeat(20_000) + &"END:VALARM\n".repeat(20_000);
    let read = calendar(&format!("UID:deep\nDTSTART:20261218T080000Z\n{parts}|DTSTART:20261218T090000Z"));
    assert!(listed(&read, "events", &["start"]).contains("12-18T09:00"), "{read}");
}
