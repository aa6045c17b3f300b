//! The [span](spalla_consensus::span) of an effect, in the trace of the log entry that requested it. Contains no arguments and no results,
//! because these can be personal data.

use spalla_consensus::GroupRef;
use spalla_consensus::span::{Span, SpanKind};
use spalla_engine::{Effect, Outcome, Request};

pub fn start(group: &GroupRef, effect: &Effect) -> Span {
    let name = match &effect.request {
        Request::DeviceCommand { .. } => "device command",
        Request::ReadDevice { .. } => "device read",
        Request::Http(_) => "HTTP call",
        Request::Connection(_) => "connection call",
        Request::Notify { .. } | Request::VisitMessage { .. } => "notification",
        Request::ConfirmGrant { .. } => "access control system",
        Request::LastUse { .. } => "audit trail",
        Request::Screen { .. } => "watch list",
        Request::SignCredential { .. } => "credential signature",
        Request::AppendRow { .. } | Request::FindRow { .. } => "workbook access",
        Request::Function { .. } => "function call",
    };
    let mut span = Span::child_of(group.span_of(effect.id.index), SpanKind::Client, name);
    match &effect.request {
        Request::DeviceCommand { device, command, .. } => {
            span.set("spalla.device", device);
            span.set("spalla.command", command);
        }
        Request::ReadDevice { device, .. } => span.set("spalla.device", device),
        Request::Connection(request) => span.set("spalla.connection", request.connection()),
        _ => {}
    }
    if let Some(instance) = effect.owner.instance() {
        span.set("spalla.instance", instance);
    }
    span
}

pub fn record_outcome(span: &mut Span, outcome: Option<&Outcome>) {
    match outcome {
        Some(Outcome::Done { .. }) => {}
        Some(Outcome::Failed { problem }) => span.fail(&problem.kind),
        Some(Outcome::Unknown { .. }) => span.fail("the outcome is unknown"),
        None => span.fail("ended without an outcome"),
    }
}
