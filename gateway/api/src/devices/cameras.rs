//! Still pictures of cameras.

use crate::Access::Needs;
use crate::content::Raw;
use crate::{Scope, endpoints};
use spalla_shared::verb::Verb;

endpoints! {
    /// The current picture of a camera: JPEG, PNG or WebP. It is stored nowhere.
    ShowCameraStill {
        route: GET "/api/v1/devices/{site}/{name}/still",
        path: { site: String, name: String },
        response: Raw,
        media_types: ["image/jpeg", "image/png", "image/webp"],
        errors: { 404: "No such device", 502: "The camera sent no picture" },
        // For the people who decide whether a door is opened.
        access: Needs(Verb::Open, Scope::Site),
    }
}
