//! A door whose schedule unlocks it at all times but those of the run, so that a wrong clock has every chance to unlock it.

use super::campus::{Campus, require};
use super::model::{Check, Mode};
use crate::tools::company::describe_device;
use serde_json::{Value, json};
use spalla_broker::clock::wall_now;
use std::time::Duration;

const SITE: usize = 1;
/// The only one that the company declares, so all its buildings have it.
const TIME_ZONE: &str = "Europe/Berlin";
const MARGIN_MINUTES: i64 = 2;

/// The door stays locked for `length` from now.
pub async fn declare(campus: &Campus, length: Duration) {
    let now = wall_now().millis() / 60_000;
    let from = clock_time(now + length.as_secs().div_ceil(60) as i64 + MARGIN_MINUTES);
    declare_hours(campus, &from, &clock_time(now - MARGIN_MINUTES)).await;
    let mut door = describe_device(&campus.entrance(SITE), "turnstile");
    door["unlock"] = json!({ "schedule": "outside-the-run" });
    campus.apis[0].declare(&door.to_string()).await;
}

/// Fails for each unlocking so far. Then it shows that the schedule can unlock the door, and takes it off.
pub async fn check(campus: &Campus) {
    let unlocked = std::mem::take(&mut campus.state().unlocked);
    for door in unlocked {
        campus.fail(Check::WithoutRight, format!("{door} was unlocked outside its schedule"));
    }
    let door = campus.entrance(SITE);
    declare_hours(campus, "00:00", "24:00").await;
    campus.set_lockdown(SITE, false).await;
    let is_unlocked = async || require(campus.state().modes[&door] == Mode::Released, &Value::from("it stays locked"));
    campus.retry("the schedule unlocks its door", is_unlocked).await;
    campus.apis[0].declare(&describe_device(&door, "turnstile").to_string()).await;
}

async fn declare_hours(campus: &Campus, from: &str, until: &str) {
    let hours = json!([{ "days": ["mon", "tue", "wed", "thu", "fri", "sat", "sun"], "from": from, "until": until }]);
    campus.apis[0].declare(&json!({ "kind": "schedule", "name": "outside-the-run", "hours": hours }).to_string()).await;
}

fn clock_time(minutes_since_1970: i64) -> String {
    let time = jiff::Timestamp::from_second(60 * minutes_since_1970).expect("a time of today");
    time.in_tz(TIME_ZONE).expect("a known time zone").strftime("%H:%M").to_string()
}
