//! A warden's message to the people on a roll call, with a link with which each of them marks themselves.

use super::muster::NotReachedPerson;
use crate::Access::{Needs, Public};
use crate::{Data, Scope, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::verb::Verb;
use utoipa::ToSchema;

endpoints! {
    /// Sends a message on all channels to everybody on the roll call who is not marked as safe. Returns when the services have answered,
    /// after 25 seconds at most.
    SendSafeLinks {
        route: POST "/api/v1/muster/{site}/links",
        path: { site: String },
        body: SafeMessage,
        response: Data<SafeLinksSent>,
        errors: { 409: "This gateway has no channel to anybody, or a message was sent less than a minute ago" },
        access: Needs(Verb::Muster, Scope::Site),
    }

    /// The person of a link, and their mark. Changes nothing. No login: the token in the path authenticates the request.
    ShowSafeLink {
        route: GET "/api/v1/safe/{token}",
        path: { token: String },
        response: Data<SafeLinkView>,
        errors: { 404: "The link is not valid, or its roll call is over" },
        access: Public,
    }

    /// Marks the person of a link.
    AnswerSafeLink {
        route: POST "/api/v1/safe/{token}",
        path: { token: String },
        body: SafeAnswer,
        response: Data<SafeLinkView>,
        errors: { 404: "The link is not valid, or its roll call is over" },
        // Authenticated by the token in the path.
        access: Public,
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SafeMessage {
    /// 1 to 200 characters.
    pub subject: String,
    /// 1 to 2,000 characters. The link follows it.
    pub text: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct SafeLinksSent {
    /// People for whom a channel has accepted it.
    pub reached: usize,
    pub not_reached: Vec<NotReachedPerson>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct SafeLinkView {
    pub name: String,
    /// The title of the building.
    pub building: String,
    pub is_drill: bool,
    /// `open`, `safe`, `needs-help` or `missing`.
    pub state: String,
    /// Absent if the building has a roll call without an emergency.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub guidance: Option<crate::access::guidance::Guidance>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SafeAnswer {
    /// `safe` or `needs-help`.
    pub state: String,
}
