//! Requests for badges. A gateway of the building finds them in its log, and prints.

use super::rights::{self, Rights};
use super::{input, proposals};
use crate::api::{App, Routes};
use crate::auth::Principal;
use crate::visits::can_print;
use spalla_api::access::visits::printing::{PrintResult, PrintVisitorBadge, PrinterChoice, TestPrinter};
use spalla_api::access::visits::rows::VisitChanged;
use spalla_api::{ApiError, Data, ErrorCode};
use spalla_desk::printer::Printed;
use spalla_engine::core::permission::Place;
use spalla_engine::state::journey::VisitAction;
use spalla_engine::state::visit::Visit;
use spalla_shared::id::InstanceId;
use spalla_shared::verb::Verb;

pub fn routes() -> Routes {
    Routes::default().serve(print).serve(test)
}

/// The printers with which the caller can print this badge now.
pub(super) fn choices(app: &App, principal: &Principal, visit: &Visit) -> Vec<PrinterChoice> {
    let Some(site) = visit.site.as_ref().filter(|_| may_print(app, principal, visit) && can_print(&app.visits(), visit)) else {
        return Vec::new();
    };
    let mesh = app.group.state().read();
    mesh.printers_at(site).map(|printer| PrinterChoice { name: printer.name.to_string(), title: printer.shown_title().into() }).collect()
}

/// As for showing the pass.
fn may_print(app: &App, principal: &Principal, visit: &Visit) -> bool {
    let mesh = app.group.state().read();
    principal.decide(&mesh, Verb::Passes, &rights::place(visit)).is_ok() || principal.decide(&mesh, Verb::Open, &Place::Everywhere).is_ok()
}

async fn print(app: App, principal: Principal, PrintVisitorBadge { id, body }: PrintVisitorBadge) -> Result<Data<VisitChanged>, ApiError> {
    let id = InstanceId::new(id);
    let visit = rights::visible(&app, &Rights::of(&app, &principal), &id)?;
    if !may_print(&app, &principal, &visit) {
        principal.require(&app, Verb::Passes, &rights::place(&visit))?;
    }
    if !can_print(&app.visits(), &visit) {
        return Err(ApiError::new(ErrorCode::Conflict, "there is no badge: the visitor is not inside, or has no working pass"));
    }
    if !choices(&app, &principal, &visit).iter().any(|printer| printer.name == body.printer) {
        return Err(input::refusal("printer", "printer", "the building of this visit has no such printer; add it under Settings"));
    }
    proposals::act(&app, &[(id, visit)], VisitAction::RequestBadge { printer: body.printer.into() }, principal.actor).await
}

async fn test(app: App, TestPrinter { name }: TestPrinter) -> Result<Data<PrintResult>, ApiError> {
    let printer = app.group.state().read().printer(name.as_str()).cloned();
    let result = app.printers.test(&printer.ok_or_else(|| ApiError::not_found(format!("there is no printer `{name}`")))?).await;
    let outcome = match &result {
        Ok(Printed::Confirmed) => "printed",
        Ok(Printed::Sent) => "sent",
        Err(error) => error.as_str(),
    };
    Ok(Data { data: PrintResult { outcome: outcome.into(), problem: result.err().map(|error| error.to_string()) } })
}
