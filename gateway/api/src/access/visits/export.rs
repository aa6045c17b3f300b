//! Visits as a file.

use super::list::VisitQuery;
use super::rows::VisitRow;
use crate::Access::NeedsEither;
use crate::ApiError;
use crate::content::{Raw, Reply};
use crate::operation::Operation;
use crate::{Scope, endpoints};
use axum::response::Response;
use spalla_shared::verb::Verb;

endpoints! {
    /// The visits that the list would show, all of them, with times as at their buildings. Recorded in the audit trail.
    ExportVisits {
        route: GET "/api/v1/visits/export",
        query: VisitQuery,
        response: VisitFile,
        media_types: ["text/csv", "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"],
        access: NeedsEither(Verb::Export, Verb::Passes, Scope::Any),
    }
}

/// A download. As JSON, it is a list of visits.
pub struct VisitFile(pub Raw);

impl Reply for VisitFile {
    fn describe(operation: &mut Operation) {
        operation.json_response::<Vec<VisitRow>>();
    }

    fn respond(self) -> Response {
        self.0.respond()
    }

    async fn read(response: Response) -> Result<Self, ApiError> {
        Ok(Self(Raw(response)))
    }
}
