//! The photo of a person, by which guards recognise the holder of a card.

use crate::Access::{Needs, NeedsEither};
use crate::content::{File, Raw};
use crate::{Data, Scope, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::verb::Verb;
use utoipa::ToSchema;

endpoints! {
    /// The photo of a person.
    ShowPersonPhoto {
        route: GET "/api/v1/people/{person}/photo",
        path: { person: String },
        response: Raw,
        media_types: ["image/*"],
        errors: { 404: "No such person, or no photo" },
        access: NeedsEither(Verb::People, Verb::Open, Scope::Mesh),
    }

    /// Replaces the photo: JPEG, PNG or WebP of at most 2 MiB.
    SetPersonPhoto {
        route: PUT "/api/v1/people/{person}/photo",
        path: { person: String },
        body: File,
        response: Data<PersonPhoto>,
        errors: { 400: "It is not such a picture", 404: "No such person" },
        access: Needs(Verb::People, Scope::Mesh),
    }

    /// Removes the photo. Gateways delete its file within an hour.
    RemovePersonPhoto {
        route: DELETE "/api/v1/people/{person}/photo",
        path: { person: String },
        response: Data<PersonPhoto>,
        errors: { 404: "No such person" },
        access: Needs(Verb::People, Scope::Mesh),
    }
}

/// Bytes. Every gateway and every backup has the photos of all people.
pub const PHOTO_SIZE_MAX: usize = 2 * 1024 * 1024;

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PersonPhoto {
    pub has_photo: bool,
}
