//! Badges from the printers of a building.

use super::rows::VisitChanged;
use crate::Access::{Needs, NeedsEither};
use crate::{Data, Scope, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::verb::Verb;
use utoipa::ToSchema;

endpoints! {
    /// Asks the building to print the badge. The steps of the visit show the result. While a badge is being printed, this has no effect.
    PrintVisitorBadge {
        route: POST "/api/v1/visits/{id}/badge",
        path: { id: String },
        body: PrintOrder,
        response: Data<VisitChanged>,
        errors: { 400: "The building has no such printer", 409: "The visitor is not inside, or has no working pass" },
        access: NeedsEither(Verb::Passes, Verb::Open, Scope::Any),
    }

    /// Prints a badge whose code opens nothing, from this gateway, and waits for the result.
    TestPrinter {
        route: POST "/api/v1/printers/{name}/test",
        path: { name: String },
        response: Data<PrintResult>,
        errors: { 404: "No such printer" },
        access: Needs(Verb::Devices, Scope::Mesh),
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PrintOrder {
    pub printer: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PrinterChoice {
    pub name: String,
    pub title: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PrintResult {
    /// `printed`, or `sent` if the printer confirms nothing. Otherwise unreachable, empty, stopped, busy, refused, format, too-small, interrupted
    /// or not-withdrawn.
    pub outcome: String,
    /// Why it has failed.
    pub problem: Option<String>,
}
