//! Whom the page of a search or an all-clear names. It leaves a building out only if its whole, current roll call has no one to name.

use crate::client::Client;
use crate::error::ApiRefusal;
use serde::Serialize;
use spalla_api::access::muster::{MusterList, MusterPerson, RollCallQuery, ShowRollCall};
use spalla_api::flows::work_items::WorkItemRow;
use std::collections::BTreeSet;

/// Roll calls that one page reads: as many as a mesh can have gateways.
const ROLL_CALLS_MAX: usize = 128;

#[derive(Default, Serialize)]
pub struct Unaccounted {
    site: String,
    /// Missing, or in need of help.
    people: Vec<MusterPerson>,
    /// The names of those without a mark.
    not_seen: Vec<String>,
    /// Why these may not be all.
    doubt: Option<Doubt>,
}

#[derive(Serialize)]
#[serde(rename_all = "kebab-case")]
enum Doubt {
    Forbidden,
    Unreadable,
    WithoutMarks,
    OutOfDate,
    DoorsOffline,
}

/// For the buildings in `rollCalls` of the item's data. Its `missing` has the people for whom the flow still waits.
pub async fn of(client: &Client, item: &WorkItemRow) -> Vec<Unaccounted> {
    let texts = |key: &str| -> BTreeSet<String> { serde_json::from_value(item.data[key].clone()).unwrap_or_default() };
    let (missing, mut all) = (texts("missing"), Vec::new());
    for (position, site) in texts("rollCalls").into_iter().enumerate() {
        let mut found = Unaccounted { site, ..Unaccounted::default() };
        if position >= ROLL_CALLS_MAX {
            found.doubt = Some(Doubt::Unreadable);
        } else if let Err(refusal) = found.read(client, &missing).await {
            found.doubt = Some(if refusal.status == 403 { Doubt::Forbidden } else { Doubt::Unreadable });
        }
        if found.doubt.is_some() || !found.people.is_empty() || !found.not_seen.is_empty() || !missing.is_empty() {
            all.push(found);
        }
    }
    all
}

impl Unaccounted {
    async fn read(&mut self, client: &Client, missing: &BTreeSet<String>) -> Result<(), ApiRefusal> {
        let mut query = RollCallQuery::default();
        loop {
            let read = client.call_optional(ShowRollCall { site: self.site.clone(), query: query.clone() }).await?;
            let mut list = read.data;
            if list.is_without_marks {
                self.doubt = Some(Doubt::WithoutMarks);
            } else if read.freshness.stale {
                self.doubt = Some(Doubt::OutOfDate);
            } else if list.doors_offline_since.is_some() {
                self.doubt = Some(Doubt::DoorsOffline);
            }
            for person in std::mem::take(&mut list.people) {
                if missing.contains(&person.id) || person.mark.as_ref().is_some_and(|mark| mark.state != "safe") {
                    self.people.push(person);
                } else if is_not_seen(&person, &list) {
                    self.not_seen.push(person.name);
                }
            }
            let Some(next) = list.next else { return Ok(()) };
            query.after = Some(next);
        }
    }
}

/// After a roll call is finished, those who were safe have no mark either. Then only those count who have come in since.
fn is_not_seen(person: &MusterPerson, list: &MusterList) -> bool {
    let finished_at = list.last_finished_at.filter(|_| list.started_at.is_none());
    person.mark.is_none() && !list.is_without_marks && finished_at.is_none_or(|at| !person.has_left && person.since > Some(at))
}
