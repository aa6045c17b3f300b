//! Ends an alarm in its building after an operator has acknowledged it here. A building that is away gets the answer when it returns.
//!
//! ```text
//! store: alarm_answers -> API of the building: its open alarms of that device -> complete their work items
//! ```
//! The other direction is in `store/alarms.rs`.

use crate::requests::{AskError, Requests};
use crate::store::AlarmAnswer;
use futures::future::join_all;
use serde_json::json;
use spalla_api::devices::alarms::{ListOpenAlarms, OpenAlarm, OpenAlarmQuery};
use spalla_api::flows::work_items::{CompleteWorkItem, ShowWorkItem, WorkItemCompletion};
use spalla_broker::clock::wall_now;
use std::time::Duration;

const INTERVAL: Duration = Duration::from_secs(1);
const CONCURRENT_MAX: usize = 50;
/// For the difference between the clocks of a gateway and the control plane.
const CLOCK_MARGIN_MS: u64 = 2_000;

/// Runs until the control plane ends.
pub(crate) async fn run(requests: Requests) {
    loop {
        tokio::time::sleep(INTERVAL).await;
        match requests.store.take_alarm_answers(CONCURRENT_MAX, wall_now()).await {
            Ok(answers) => drop(join_all(answers.iter().map(|answer| deliver(&requests, answer))).await),
            Err(error) => tracing::error!(%error, "cannot read which alarms to acknowledge in their buildings; it will be retried"),
        }
    }
}

async fn deliver(requests: &Requests, answer: &AlarmAnswer) {
    match acknowledge(requests, answer).await {
        Ok(()) => {}
        Err(AskError::Refused { status: 400..500, reason }) => {
            tracing::warn!(device = answer.subject, reason, "a building has refused an acknowledgement; its guards must end the alarm");
        }
        Err(error) => return tracing::debug!(device = answer.subject, %error, "cannot acknowledge an alarm in its building yet"),
    }
    if let Err(error) = requests.store.remove_alarm_answer(answer.event).await {
        tracing::error!(%error, "cannot store that a building has an acknowledgement; it will be sent again");
    }
}

async fn acknowledge(requests: &Requests, answer: &AlarmAnswer) -> Result<(), AskError> {
    let AlarmAnswer { building, by, subject, .. } = answer;
    let device = Some(subject.clone()).filter(|subject| subject.contains('/'));
    let query = OpenAlarmQuery { device, ..OpenAlarmQuery::default() };
    let open = requests.ask(building, by, ListOpenAlarms { site: building.site.clone().unwrap_or_default(), query }).await?.data;
    for OpenAlarm { id, .. } in open.into_iter().filter(|alarm| is_answered(alarm, answer)) {
        let choices = requests.ask(building, by, ShowWorkItem { id: id.clone() }).await?.data.choices;
        // The operator has not chosen between several answers.
        if choices.as_ref().is_some_and(|choices| choices.len() > 1) {
            continue;
        }
        let choice = choices.and_then(|choices| choices.into_iter().next());
        let body = WorkItemCompletion { answers: choice.is_none().then(|| json!({})), choice, ..WorkItemCompletion::default() };
        requests.ask(building, by, CompleteWorkItem { id, body }).await?;
    }
    Ok(())
}

/// An alarm that has happened again since the operator saw it stays open. So does one for the operators of the mesh, which a responder
/// must not answer.
fn is_answered(alarm: &OpenAlarm, answer: &AlarmAnswer) -> bool {
    let is_same = match answer.work_item.as_str() {
        "" => alarm.alarm.as_deref() == answer.kind.rsplit('.').next(),
        id => alarm.id.as_str() == id,
    };
    is_same
        && alarm.repeated_at.unwrap_or(alarm.at).0 <= answer.known_at.plus(CLOCK_MARGIN_MS)
        && alarm.to.split('@').next() != Some("role:operator")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ingest::report::GroupName;
    use spalla_shared::time::Timestamp;

    #[test]
    fn an_acknowledgement_ends_only_what_the_operator_has_seen() {
        let building = GroupName { organisation: "example".into(), mesh: "campus".into(), site: Some("hq".into()) };
        let known_at = Timestamp::parse_rfc3339("2026-11-23T09:05:00Z").unwrap();
        let answer = AlarmAnswer {
            event: 1,
            building,
            kind: "spalla.device.forced".into(),
            subject: "hq/gate".into(),
            by: "olga".into(),
            work_item: String::new(),
            known_at,
        };
        for (kind, to, repeated_at, expected) in [
            ("forced", "role:guard", None, true),
            ("forced", "role:guard", Some("2026-11-23T09:04:59Z"), true),
            ("forced", "role:guard", Some("2026-11-23T09:06:00Z"), false),
            ("held", "role:guard", None, false),
            ("forced", "role:operator@hq", None, false),
        ] {
            let alarm = json!({
                "id": "1", "to": to, "at": "2026-11-23T09:00:00Z", "text": "", "alarm": kind, "repeated_at": repeated_at,
                "site": "hq", "may_answer": true,
            });
            assert_eq!(is_answered(&serde_json::from_value(alarm).unwrap(), &answer), expected, "{kind} {to} {repeated_at:?}");
        }
        for (id, expected) in [("1", true), ("2", false)] {
            let alarm = json!({
                "id": id, "to": "role:guard", "at": "2026-11-23T09:00:00Z", "text": "", "alarm": "forced", "site": "hq", "may_answer": true,
            });
            let answer = AlarmAnswer { work_item: "1".into(), ..answer.clone() };
            assert_eq!(is_answered(&serde_json::from_value(alarm).unwrap(), &answer), expected, "another zone has its own alarm");
        }
    }
}
