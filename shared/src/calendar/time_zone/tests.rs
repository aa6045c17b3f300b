use super::*;

fn at(text: &str) -> Timestamp {
    Timestamp::parse_rfc3339(text).unwrap()
}

fn berlin() -> TimeZoneRules {
    resolve("Europe/Berlin", at("2026-12-17T18:00:00Z")).unwrap()
}

fn wall(text: &str) -> WallTime {
    WallTime::parse(text).unwrap()
}

#[test]
fn table_covers_the_next_20_years_and_is_stable_within_a_year() {
    let rules = berlin();
    assert_eq!(rules, resolve("Europe/Berlin", at("2026-01-01T00:00:00Z")).unwrap());
    assert_eq!((rules.initial_offset, rules.transitions.len()), (3600, 2 * 22));
    assert_eq!(rules.offset_at(at("2046-07-01T12:00:00Z")), 7_200_000);
    assert_eq!(resolve("Asia/Tokyo", at("2026-01-01T00:00:00Z")).unwrap(), TimeZoneRules { initial_offset: 32_400, transitions: vec![] });
    assert_eq!(resolve("UTC", Timestamp(0)).unwrap(), TimeZoneRules::default());
}

#[test]
fn unknown_time_zone_is_rejected_with_the_nearest_name() {
    let hint = |name: &str| resolve(name, Timestamp(0)).unwrap_err().hint;
    for near in ["Europe/Berln", "Berlin", "Germany/Berlin", "europe/berlin", "Europe/Berlinn"] {
        assert!(hint(near).contains("`Europe/Berlin`"), "{near}: {}", hint(near));
    }
    assert!(hint("nowhere at all").contains("IANA"));
}

#[test]
fn skipped_time_is_the_end_of_the_gap_and_a_repeated_time_is_the_first_one() {
    let rules = berlin();
    for (local, instant) in [
        ("2026-03-29T01:59:59", "2026-03-29T00:59:59Z"),
        ("2026-03-29T02:30:00", "2026-03-29T01:00:00Z"),
        ("2026-03-29T03:00:00", "2026-03-29T01:00:00Z"),
        ("2026-10-25T02:30:00", "2026-10-25T00:30:00Z"),
        ("2026-10-25T03:00:00", "2026-10-25T02:00:00Z"),
        ("2026-12-17T18:04:41", "2026-12-17T17:04:41Z"),
    ] {
        assert_eq!(rules.first_instant(wall(local)), at(instant), "{local}");
    }
    assert_eq!(rules.to_wall(at("2026-07-01T20:30:00Z")), wall("2026-07-01T22:30:00"));
}

#[test]
fn device_time_without_offset_is_local() {
    let clock = |received_at| DeviceClock { rules: Arc::new(berlin()), received_at: at(received_at) };
    let now = clock("2026-12-17T17:04:42Z");
    for text in ["2026-12-17T18:04:41", "2026-12-17 18:04:41", "2026-12-17T17:04:41Z", "2026-12-17T19:04:41+02:00"] {
        assert_eq!(now.parse(text), Some(at("2026-12-17T17:04:41Z")), "{text}");
    }
    assert_eq!(now.parse("2026-12-17 18:04:41.250"), Some(at("2026-12-17T17:04:41.250Z")));
    for invalid in ["2026-12-17", "18:04:41", "2026-02-30T10:00:00", "soon", "2026-12-17T18:04:41 CET", "2026-12-17T18:04:41[Asia/Tokyo]"] {
        assert_eq!(now.parse(invalid), None, "{invalid}");
    }
}

/// A swipe in the second half past two must not look an hour old.
#[test]
fn device_time_in_the_repeated_hour_is_the_one_that_has_just_passed() {
    let read = |received_at| DeviceClock { rules: Arc::new(berlin()), received_at: at(received_at) }.parse("2026-10-25T02:30:00");
    assert_eq!(read("2026-10-25T00:30:01Z"), Some(at("2026-10-25T00:30:00Z")));
    assert_eq!(read("2026-10-25T01:30:01Z"), Some(at("2026-10-25T01:30:00Z")));
}

#[test]
fn weekdays_count_from_monday() {
    assert_eq!(["2026-12-14T00:00:00", "2026-12-20T23:59:59", "1969-12-31T12:00:00"].map(|text| wall(text).weekday()), [1, 7, 3]);
    assert_eq!(wall("2026-12-17 18:04").to_iso8601(), "2026-12-17T18:04:00");
}
