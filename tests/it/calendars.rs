//! The same meetings as Microsoft 365, Google and a CalDAV server show them: all three connectors must find the same visits.

use serde_json::{Value as Json, json};
use spalla_shared::connector::{Answer, CompiledConnector, FeedPage, PageContext};
use spalla_shared::resource::{self, Resource};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;

const CONNECTORS: [&str; 3] = ["microsoft-calendar", "google-calendar", "caldav"];
const MAILBOX: &str = "reception@example.com";
const NINE: [&str; 2] = ["2026-03-23T09:00:00", "2026-03-23T10:00:00"];
const MEETING: Meeting =
    Meeting { organizer: "Anna@example.com", answer: "accepted", guests: &[("Vera@vogel.example", "none")], times: NINE };

#[derive(Clone, Copy)]
struct Meeting<'a> {
    organizer: &'a str,
    /// Of the mailbox.
    answer: &'a str,
    /// With their answers.
    guests: &'a [(&'a str, &'a str)],
    /// Days, or times in UTC.
    times: [&'a str; 2],
}

impl Meeting<'_> {
    fn is_all_day(&self) -> bool {
        !self.times[0].contains('T')
    }

    fn attendees(&self) -> impl Iterator<Item = (&str, &str)> {
        self.guests.iter().copied().chain([(MAILBOX, self.answer)])
    }

    fn graph(&self, id: usize) -> Json {
        let hour = if self.is_all_day() { "T00:00:00" } else { "" };
        let [start, end] = self.times.map(|time| json!({ "dateTime": format!("{time}{hour}.0000000"), "timeZone": "UTC" }));
        let attendees =
            self.attendees().map(|(address, answer)| json!({ "emailAddress": { "address": address }, "status": { "response": answer } }));
        json!({
            "id": id.to_string(), "start": start, "end": end, "isAllDay": self.is_all_day(), "attendees": attendees.collect::<Json>(),
            "organizer": { "emailAddress": { "address": self.organizer } }, "responseStatus": { "response": self.answer },
        })
    }

    fn google(&self, id: usize) -> Json {
        let [start, end] =
            self.times.map(|time| if self.is_all_day() { json!({ "date": time }) } else { json!({ "dateTime": format!("{time}Z") }) });
        let attendees = self.attendees().map(|(address, answer)| {
            json!({ "email": address, "self": address == MAILBOX, "responseStatus": answer.replace("none", "needsAction") })
        });
        json!({ "id": id.to_string(), "start": start, "end": end, "organizer": { "email": self.organizer }, "attendees": attendees.collect::<Json>() })
    }

    fn caldav(&self, id: usize) -> String {
        let [start, end] = self.times.map(|time| time.replace(['-', ':'], "") + if self.is_all_day() { "" } else { "Z" });
        let mut lines = format!("UID:{id}\nDTSTART:{start}\nDTEND:{end}\nORGANIZER:mailto:{}", self.organizer);
        for (address, answer) in self.attendees() {
            lines += &format!("\nATTENDEE;PARTSTAT={}:mailto:{address}", answer.replace("none", "NEEDS-ACTION"));
        }
        let calendar = format!("BEGIN:VCALENDAR\nBEGIN:VEVENT\n{lines}\nEND:VEVENT\nEND:VCALENDAR");
        format!("<response><propstat><prop><calendar-data>{calendar}</calendar-data></prop></propstat></response>")
    }
}

/// In Los Angeles, on 2026-03-20.
fn read(name: &str, body: &Json) -> FeedPage {
    let text = std::fs::read_to_string(format!("{}/../config/connectors/{name}.yaml", env!("CARGO_MANIFEST_DIR"))).expect("the file");
    let resources = resource::read(&text).expect("valid");
    let [Resource::Connector(connector)] = &*resources else { panic!("{name} is not one connector") };
    let context = PageContext {
        parameters: Value::object([("domain", Value::from("Example.com, @example.org"))]),
        now: Timestamp::parse_rfc3339("2026-03-20T12:00:00.250Z").expect("a time"),
        zone: "America/Los_Angeles".into(),
        ..PageContext::default()
    };
    let answer = Answer { status: 200, headers: Value::empty_object(), body: Value::from_json(&body.to_string()).expect("JSON") };
    CompiledConnector::new(connector).expect("valid").feeds["visits"].read(&answer, &context).expect("a page")
}

fn page(connector: &str, meetings: &[Meeting]) -> FeedPage {
    let all = meetings.iter().enumerate();
    let body = match connector {
        "microsoft-calendar" => json!({ "value": all.map(|(id, one)| one.graph(id)).collect::<Json>() }),
        "google-calendar" => json!({ "items": all.map(|(id, one)| one.google(id)).collect::<Json>() }),
        _ => json!(format!("<multistatus>{}</multistatus>", all.map(|(id, one)| one.caldav(id)).collect::<String>())),
    };
    read(connector, &body)
}

fn listed(page: &FeedPage, keys: &[&str]) -> Vec<String> {
    let text = |data: &Value| keys.iter().filter_map(|key| data.get(key)?.as_str()).collect::<Vec<_>>().join(" ");
    page.records.iter().filter_map(|record| record.data.as_ref()).map(text).collect()
}

#[test]
fn only_guests_of_our_own_people_who_have_not_declined_are_expected() {
    let from_outside = Meeting { organizer: "sales@notexample.com", guests: &[("sales@notexample.com", "accepted")], ..MEETING };
    let meetings = [
        MEETING,
        from_outside,
        Meeting { answer: "none", ..from_outside },
        Meeting { answer: "declined", ..from_outside },
        Meeting { guests: &[("ben@berg.example", "declined"), ("kai@plant.example.com", "none"), ("ida@example.org", "none")], ..MEETING },
        // The organiser need not be among the attendees.
        Meeting { guests: &[], ..from_outside },
    ];
    for connector in CONNECTORS {
        let expected = ["0/vera@vogel.example anna@example.com", "1/sales@notexample.com", "5/sales@notexample.com"];
        assert_eq!(listed(&page(connector, &meetings), &["id", "host"]), expected, "{connector}");
    }
}

#[test]
fn a_moved_booking_keeps_its_id_and_a_whole_day_is_that_of_the_building() {
    for connector in CONNECTORS {
        for (times, expected) in [
            (NINE, "0/vera@vogel.example 2026-03-23T09:00:00Z 2026-03-23T10:00:00Z"),
            (["2026-05-04", "2026-05-05"], "0/vera@vogel.example 2026-05-04T07:00:00Z 2026-05-05T07:00:00Z"),
        ] {
            assert_eq!(listed(&page(connector, &[Meeting { times, ..MEETING }]), &["id", "from", "until"]), [expected], "{connector}");
        }
    }
}

#[test]
fn a_bad_event_is_skipped_under_its_id_and_the_others_arrive() {
    let crowd = [("vera@vogel.example", "none"); 201];
    let meetings = [
        Meeting { times: ["2026-02-30", "2026-02-31"], ..MEETING },
        Meeting { times: [NINE[1], NINE[0]], ..MEETING },
        Meeting { guests: &crowd, ..MEETING },
        MEETING,
    ];
    for connector in CONNECTORS {
        let page = page(connector, &meetings);
        let skipped: Vec<&str> = page.skipped.iter().map(|skipped| &*skipped.name).collect();
        assert_eq!(skipped, ["0/vera@vogel.example", "1/vera@vogel.example", "2/vera@vogel.example"], "{connector}");
        assert_eq!(listed(&page, &["id"]), ["3/vera@vogel.example"], "{connector}");
    }
}

#[test]
fn a_series_in_a_shared_calendar_has_its_creator_as_host_and_counts_two_weeks_ahead() {
    let dates = [NINE, ["2026-04-06T09:00:00", "2026-04-06T10:00:00"]].map(|times| {
        let mut event = Meeting { organizer: "c_1@group.calendar.google.com", times, ..MEETING }.google(0);
        (event["recurringEventId"], event["originalStartTime"]) = (json!("weekly"), event["start"].clone());
        event["creator"] = json!({ "email": "anna@example.com" });
        event
    });
    let page = read("google-calendar", &json!({ "items": dates }));
    assert_eq!(listed(&page, &["id", "host"]), ["weekly/2026-03-23/vera@vogel.example anna@example.com"]);
}
