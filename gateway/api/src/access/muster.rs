//! The roll call of a site after an evacuation.

use crate::Access::Needs;
use crate::names::Search;
use crate::{Data, Page, PageQuery, Read, Scope, Time, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::id::{GroupId, SiteId};
use spalla_shared::verb::Verb;
use utoipa::{IntoParams, ToSchema};

endpoints! {
    /// The totals of the roll calls in the buildings that have an emergency, of those that the caller sees and this gateway has a replica of.
    ListRollCalls {
        route: GET "/api/v1/muster",
        response: Data<Vec<RollCallSummary>>,
        access: Needs(Verb::View, Scope::Any),
    }

    /// Everybody who may be at the site: people whose last passage was inwards, visitors who have arrived, and everybody with a mark in the current
    /// roll call. `freshness` is that of the site group.
    ShowRollCall {
        route: GET "/api/v1/muster/{site}",
        path: { site: String },
        query: RollCallQuery,
        response: Read<MusterList>,
        errors: { 404: "The site has never had a gateway" },
        access: Needs(Verb::View, Scope::Site),
    }

    /// Everybody whom the evacuation message of the current roll call has not reached, by name. They need not be on the roll call: where
    /// the doors do not show who is inside, the message goes to everybody.
    ListNotReached {
        route: GET "/api/v1/muster/{site}/not-reached",
        path: { site: String },
        query: PageQuery,
        response: Page<NotReachedPerson>,
        errors: { 404: "This gateway has no replica of the site" },
        access: Needs(Verb::View, Scope::Site),
    }

    /// Marks people. The first mark starts the roll call. Each mark is recorded in the audit trail of the site. `duplicate`: all of them were
    /// committed before.
    MarkInRollCall {
        route: POST "/api/v1/muster/{site}/marks",
        path: { site: String },
        body: MarksRequest,
        response: Data<RollCallChanged>,
        access: Needs(Verb::Muster, Scope::Site),
    }

    /// Labels the current or next roll call a drill, or removes the label. It ends with the roll call, and with a fire release or a
    /// lockdown that begins more than 15 minutes after it.
    LabelRollCall {
        route: POST "/api/v1/muster/{site}/label",
        path: { site: String },
        body: RollCallLabel,
        response: Data<RollCallChanged>,
        access: Needs(Verb::Muster, Scope::Site),
    }

    /// Finishes the roll call and removes its marks. The audit trail keeps them, with the totals. During a fire release or a lockdown, the
    /// marks `missing` and `needs-help` begin the next roll call.
    FinishRollCall {
        route: POST "/api/v1/muster/{site}/finish",
        path: { site: String },
        body: RollCallEnd,
        response: Data<RollCallChanged>,
        errors: { 409: "Another one has started since" },
        access: Needs(Verb::Muster, Scope::Site),
    }
}

/// Selects people. `totals` always counts all.
#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
pub struct RollCallQuery {
    /// `open` (without a mark), `safe`, `needs-help` or `missing`.
    pub state: Option<String>,
    /// Part of the name, the company, the host or the title of the door.
    pub search: Option<String>,
    /// `not-reached`: those whom the evacuation message has not reached. `area:TITLE`: those who were last seen in this area.
    pub only: Option<String>,
    /// Default and upper bound 5,000.
    pub limit: Option<usize>,
    /// `next` of the previous page.
    pub after: Option<String>,
}

impl RollCallQuery {
    /// Whether `state`, `search` and `only` hold. A page that has the whole list hides the others, and can show them without a connection.
    pub fn matches(&self, person: &MusterPerson) -> bool {
        let state = person.mark.as_ref().map_or("open", |mark| &mark.state);
        let texts = [Some(&person.name), person.company.as_ref(), person.host.as_ref(), person.door.as_ref().map(|door| &door.title)];
        let search = self.search.as_deref().map(Search::new);
        let is_in_subset = |only: &str| match only.strip_prefix("area:") {
            Some(area) => person.area.as_deref() == Some(area),
            None => person.not_reached.is_some(),
        };
        self.state.as_deref().is_none_or(|wanted| wanted == state)
            && self.only.as_deref().is_none_or(is_in_subset)
            && search.is_none_or(|search| search.finds_in(texts.into_iter().flatten()))
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct MusterList {
    pub site: String,
    /// Time of the first mark; null if no roll call is in progress.
    pub started_at: Option<Time>,
    /// When the previous roll call was finished; null if that was before the fire release that is in force.
    pub last_finished_at: Option<Time>,
    /// Whether the caller may mark people.
    pub may_mark: bool,
    /// This gateway has no replica of the building. It lists whom the mesh last saw inside, and can neither show nor record marks.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_without_marks: bool,
    /// This gateway has no contact to the mesh: people whom other sites or flows of the mesh know may be missing.
    pub isolated: bool,
    /// Since when a door or a reader of the building has had no connection. Passages there may be missing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub doors_offline_since: Option<Time>,
    /// By name.
    pub people: Vec<MusterPerson>,
    /// Absent on the last page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
    pub totals: MusterTotals,
    /// The areas in which people were last seen, by title.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub areas: Vec<MusterArea>,
    /// The newest evacuation message since the previous roll call, for 12 hours.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub message: Option<MusterMessage>,
    /// The building has a fire release or is evacuated, and no message about that is known to have been sent.
    pub is_message_missing: bool,
    /// The newest message of a warden in this roll call.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub links: Option<MusterLinks>,
    /// Whether this gateway has a mail server for such a message.
    pub can_send_links: bool,
    /// Null until all gateways of the building know drills.
    pub is_drill: Option<bool>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct MusterArea {
    pub title: String,
    pub people: usize,
    pub safe: usize,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct RollCallSummary {
    pub site: SiteId,
    pub people: usize,
    pub safe: usize,
    /// Marked as missing or as needing help.
    pub sought: usize,
    /// The first three of those. Who needs help comes first.
    pub names: Vec<MusterPerson>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RollCallLabel {
    pub is_drill: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct MusterLinks {
    pub at: Time,
    pub recipients: u32,
    /// People for whom the mail server has accepted it.
    pub reached: u32,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct MusterMessage {
    pub at: Time,
    pub recipients: u32,
    /// People for whom the mail server or the webhook has accepted it. That does not show that they have read it.
    pub reached: u32,
    /// The doors do not show who is inside, so it went to everybody.
    pub to_everybody: bool,
    /// Its subject began with "Drill:".
    pub is_drill: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct NotReachedPerson {
    pub id: String,
    pub name: String,
    /// `no-address`, `no-mail-server`, `refused`, `unavailable` (the mail server has not accepted it in time), `inactive`, or
    /// `not-known`: on the roll call, but not known to be inside when the message was sent.
    pub reason: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct MusterPerson {
    pub id: String,
    pub name: String,
    /// employee, visitor, or other: somebody whom only a device or a warden knows
    pub kind: String,
    pub company: Option<String>,
    /// Name of the host of a visitor.
    pub host: Option<String>,
    /// Only for callers who may mark people.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub phone: Option<String>,
    /// Where the person was seen last; null for visitors who have not passed a door, and people whom a warden added.
    pub door: Option<MusterDoor>,
    /// The title of the smallest area that has this door.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub area: Option<String>,
    pub since: Option<Time>,
    /// Was inside at the alarm or since, and has left. The person still needs a mark.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_left: bool,
    pub mark: Option<MusterMark>,
    /// Why the evacuation message has not reached the person, as `reason` in the list of those.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub not_reached: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct MusterDoor {
    pub id: String,
    pub title: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct MusterMark {
    /// safe, needs-help or missing
    pub state: String,
    pub by: String,
    /// Name of the person or device.
    pub by_name: String,
    pub at: Time,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct MusterTotals {
    pub people: usize,
    /// Without a mark.
    pub open: usize,
    pub safe: usize,
    pub needs_help: usize,
    pub missing: usize,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct MarksRequest {
    /// At most 1,000.
    pub marks: Vec<MarkRequest>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct MarkRequest {
    /// A random text. A mark that is sent again with the same id has no effect.
    pub id: Option<String>,
    /// `id` of a person in the list. Without it, somebody called `name` is added to the list.
    pub person: Option<String>,
    pub name: Option<String>,
    /// safe, needs-help, missing, or none to undo the mark of the person.
    pub state: String,
    /// When the mark was made, RFC 3339; default: now. Of several marks of a person, the newest one counts.
    pub at: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RollCallEnd {
    /// `started_at` of the roll call to finish.
    pub started_at: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct RollCallChanged {
    pub index: u64,
    /// The group of the site.
    pub group: GroupId,
    /// It was committed before.
    pub duplicate: bool,
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn people_are_found_by_name_company_host_and_door() {
        let person = json!({
            "id": "vera", "name": "Vera Lind", "kind": "visitor", "company": "Acme", "host": "Tom Berg",
            "door": { "id": "hq/door", "title": "Main entrance" },
            "mark": { "state": "safe", "by": "user:gus", "by_name": "Gus", "at": "2026-12-24T09:00:00Z" },
        });
        let person = MusterPerson::deserialize(person).unwrap();
        let matches = |state: Option<&str>, search: &str| {
            RollCallQuery { state: state.map(Into::into), search: Some(search.into()), ..RollCallQuery::default() }.matches(&person)
        };
        assert!(
            matches(None, "") && matches(Some("safe"), " lind") && matches(None, "acme") && matches(None, "MAIN") && matches(None, "tom")
        );
        assert!(!matches(Some("open"), "") && !matches(None, "anna"));
    }
}
