//! Who may open which door, what a change would do to that, and who has passed or was refused.

use super::rules::{GroupMembersChange, Titled};
use crate::Access::{Needs, NeedsEither};
use crate::content::Yaml;
use crate::{Page, Read, Scope, Time, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::verb::Verb;
use utoipa::{IntoParams, ToSchema};

endpoints! {
    /// Who may open a door, by name: the people whom access rules admit, and the holders of passes. It does not consider door modes,
    /// anti-passback, or whether a person has a badge. `totals` counts by verdict.
    ListPeopleOfDoor {
        route: GET "/api/v1/access/doors/{site}/{name}/people",
        path: { site: String, name: String },
        query: EntitlementQuery,
        response: Page<Entitlement>,
        errors: { 404: "No such door" },
        access: Needs(Verb::View, Scope::Site),
    }

    /// The doors that a person may open, by title, in the buildings that the caller may see. `totals` counts by verdict.
    ListDoorsOfPerson {
        route: GET "/api/v1/access/people/{person}/doors",
        path: { person: String },
        query: EntitlementQuery,
        response: Page<Entitlement>,
        errors: { 404: "No such person" },
        access: Needs(Verb::View, Scope::Any),
    }

    /// Who would gain and lose which doors, and when, within a year after these YAML documents were applied. Changes nothing.
    /// Blocks, door modes and passes are not considered.
    PreviewAccess {
        route: POST "/api/v1/access/preview",
        query: AccessPreviewQuery,
        body: Yaml,
        response: Read<AccessPreview>,
        errors: { 400: "What `apply` would refuse", 409: "The resource in `delete` is in use" },
        access: Needs(Verb::People, Scope::Mesh),
    }

    /// The same for a change of the members of an access group.
    PreviewGroupMembers {
        route: POST "/api/v1/access-groups/{name}/members/preview",
        path: { name: String },
        body: GroupMembersChange,
        response: Read<AccessPreview>,
        errors: { 400: "A person to add is not declared, or has left", 404: "No such group" },
        access: Needs(Verb::People, Scope::Mesh),
    }

    /// Who was admitted or refused at doors, and why, newest first. It has the buildings in which the caller has one of the permissions.
    ListPassages {
        route: GET "/api/v1/access/passages",
        query: PassageQuery,
        response: Page<PassageRow>,
        access: NeedsEither(Verb::Open, Verb::Audit, Scope::Any),
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
pub struct EntitlementQuery {
    /// RFC 3339, or a local time of the door such as `2026-12-24T09:00`. Default: now. The rules are those of today.
    pub at: Option<String>,
    /// Also the rows with another verdict than `allowed`, such as those that are allowed at other hours.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub all: bool,
    /// Part of the name or id of what is listed, upper and lower case alike.
    pub search: Option<String>,
    /// Default 100, at most 1,000.
    pub limit: Option<usize>,
    /// `next` of the previous page.
    pub after: Option<String>,
}

/// What holds for one person at one door.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct Entitlement {
    pub person: Titled,
    pub department: Option<String>,
    pub door: Titled,
    pub site: Titled,
    pub verdict: AccessVerdict,
    /// The access rule that decides. Null for a pass.
    pub rule: Option<Titled>,
    /// Of the rule. Null: at all times.
    pub schedule: Option<Titled>,
    /// The policy that is not met.
    pub policy: Option<Titled>,
    /// A flow has granted the door to a pass of the person, until then.
    pub pass_until: Option<Time>,
    /// `true`: the verdict is `denied` only because the door's readers can read none of the person's cards.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_unreadable_cards: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub enum AccessVerdict {
    Allowed,
    /// The rule allows it at other times.
    OutsideSchedule,
    /// The rule denies it.
    Denied,
    /// The rule allows it, but a policy does not.
    Policy,
    /// The person is blocked in this building.
    Blocked,
}

impl AccessVerdict {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Allowed => "allowed",
            Self::OutsideSchedule => "outside-schedule",
            Self::Denied => "denied",
            Self::Policy => "policy",
            Self::Blocked => "blocked",
        }
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
pub struct AccessPreviewQuery {
    /// Previews the deletion of a resource, `KIND/NAME`, such as `access-rule/night`. The body must be empty then.
    pub delete: Option<String>,
    /// The PINs among the documents count only for people who have none, as when they are taken over from a list.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub keep_pins: bool,
    /// Part of the name or id of a person, upper and lower case alike.
    pub search: Option<String>,
    /// Default 100, at most 1,000.
    pub limit: Option<usize>,
    /// `next` of the previous page.
    pub after: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct AccessPreview {
    /// Number of people who gain a door, whatever `search` selects.
    pub gaining: usize,
    /// Number of people who lose a door.
    pub losing: usize,
    /// Number of people who keep a door, but at other times.
    pub retimed: usize,
    /// Doors that would be unlocked for everybody at other times.
    pub unlocked: SomeDoors,
    /// What changes, where and when. At most 20, the most harmful kinds first.
    pub effects: Vec<AccessEffect>,
    pub effects_left_out: usize,
    /// Who would have to approve the change: `role:…` or `user:…`, each with its title.
    pub approvers: Vec<Titled>,
    /// By name.
    pub people: Vec<AccessChangeRow>,
    /// Number of people on all pages together.
    pub total: usize,
    /// Null on the last page.
    pub next: Option<String>,
}

/// What changes at the same times in one building. Each of the people is affected at each of the doors.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct AccessEffect {
    pub kind: AccessEffectKind,
    pub site: Titled,
    pub doors: SomeDoors,
    /// The first few of those who lose or gain.
    pub people: Vec<Titled>,
    pub people_total: usize,
    /// The first few. Empty: at all times.
    pub periods: Vec<AccessPeriod>,
    /// Number of the others within a year.
    pub further_periods: usize,
    /// All this as an English sentence.
    pub text: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub enum AccessEffectKind {
    /// Somebody can enter now, and no one could after the change.
    Closed,
    Lost,
    Gained,
    /// For everybody, by a schedule.
    Unlocked,
    /// No longer unlocked.
    Locked,
    PinDemanded,
    PinDropped,
    TwoPeopleDemanded,
    TwoPeopleDropped,
}

/// In the local time of the building, such as `2027-01-18T07:00`.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct AccessPeriod {
    /// Null: now.
    pub from: Option<String>,
    /// Exclusive. Null: not within a year.
    pub until: Option<String>,
    /// From one midnight to the next.
    pub is_whole_day: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct AccessChangeRow {
    pub person: Titled,
    pub gains: SomeDoors,
    pub loses: SomeDoors,
    /// Doors that the person keeps, but at other times.
    pub retimed: SomeDoors,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct SomeDoors {
    pub total: usize,
    /// At most 20 of them.
    pub doors: Vec<Titled>,
}

/// All given conditions must hold.
#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
pub struct PassageQuery {
    /// `site/name`
    pub door: Option<String>,
    pub site: Option<String>,
    /// Id of a person.
    pub person: Option<String>,
    /// Part of the name or id of a person or a visitor. A page can then be short though it has a `next`, and `total` counts only it.
    pub search: Option<String>,
    /// The number of a card as lists of people write it, or a number plate. It need not belong to anybody.
    pub card: Option<String>,
    /// A badge as records name it, or the id of a credential.
    pub badge: Option<String>,
    /// `true`: only admissions. `false`: only refusals.
    pub granted: Option<bool>,
    /// RFC 3339. With `door` or `site`, also a local time such as `2026-12-24T09:00`.
    pub from: Option<String>,
    /// As `from`; exclusive.
    pub until: Option<String>,
    /// `false`: `total` counts only this page, which is faster in a long history.
    pub count: Option<bool>,
    /// Default 100, at most 1,000.
    pub limit: Option<usize>,
    /// `next` of the previous page.
    pub after: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PassageRow {
    /// When the credential was presented.
    pub at: Time,
    /// Whether the decision was to open the door.
    pub granted: bool,
    /// It was presented in order to leave.
    pub is_exit: bool,
    /// A controller or lock has decided by itself. `reason` is then its own text, and so is `person` unless it has reported a known card.
    pub by_controller: bool,
    /// `person` has opened the door by hand, and has given this reason. Only gateways of the door's building know these openings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub opened_for: Option<String>,
    pub door: Titled,
    pub site: Titled,
    /// A person or a visitor. Null if the credential is unknown.
    pub person: Option<Titled>,
    /// The badge as records name it, or the id of the credential.
    pub badge: Option<String>,
    /// The badge was a spare card.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_spare: bool,
    /// The number of the card or plate, for callers with the permission `people`. Records have no numbers: one that no one has is known
    /// only to the gateway of the reader, for a day.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub number: Option<String>,
    /// Why the command to open did not succeed, such as `refused` or `timeout`. Only gateways of the door's building know it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub opening_problem: Option<String>,
    /// The code of a refusal, such as `outside-schedule`, or of a warning, such as `badge-lost` at an exit.
    pub reason: Option<String>,
    /// The access rule that has decided.
    pub rule: Option<Titled>,
}
