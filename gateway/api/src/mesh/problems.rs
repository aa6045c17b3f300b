//! The one list of what is wrong with the installation.

use crate::Access::Needs;
use crate::{Read, Scope, endpoints};
use spalla_shared::health::Problem;
use spalla_shared::verb::Verb;

endpoints! {
    /// The problems of all gateways and buildings that the caller may view, the most severe first. Empty if all is well. At most 500.
    ListProblems {
        route: GET "/api/v1/problems",
        response: Read<Vec<Problem>>,
        access: Needs(Verb::View, Scope::Any),
    }
}
