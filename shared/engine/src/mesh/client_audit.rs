//! Records denied requests and direct device commands of MQTT clients in the audit trail. Gateways aggregate equal requests, so that
//! a flood adds one audit record per minute instead of one per request. Changes nothing but the audit trail.

use crate::Rejection;
use crate::command::{Accepted, ClientAuditAction, ClientAuditEntry, Reply};
use crate::core::context::ApplyContext;
use crate::core::dedupe;
use spalla_shared::audit::AuditAction;
use spalla_shared::id::NodeId;
use spalla_shared::value::Value;
use std::sync::Arc;

/// Entries in one batch.
pub const ENTRIES_MAX: usize = 16;
/// Characters kept of a text that a client chose. Enough to recognise a topic.
pub const TEXT_LEN_MAX: usize = 256;

/// Rejects with `limit`.
pub(crate) fn handle(context: &mut ApplyContext, node: NodeId, entries: &[ClientAuditEntry], key: &str) -> Reply {
    let size_max = 4 * TEXT_LEN_MAX;
    let is_too_long = |entry: &ClientAuditEntry| entry.client.as_str().len() > size_max || entry.first_target.len() > size_max;
    if entries.len() > ENTRIES_MAX || entries.iter().any(is_too_long) {
        let message = format!("a batch has at most {ENTRIES_MAX} entries with texts of up to {TEXT_LEN_MAX} characters");
        return Err(Rejection::new("limit", message));
    }
    if !dedupe::insert_if_new(context, Arc::from(format!("client-audit:{key}"))) {
        return Ok(Accepted::Duplicate);
    }
    for ClientAuditEntry { client, action, first_target, count } in entries {
        let (action, field) = match action {
            ClientAuditAction::LoginDenied => (AuditAction::LoginDenied, "address"),
            ClientAuditAction::PublishDenied => (AuditAction::PublishDenied, "topic"),
            ClientAuditAction::SubscribeDenied => (AuditAction::SubscribeDenied, "filter"),
            ClientAuditAction::RequestDenied => (AuditAction::PermissionDenied, "request"),
            ClientAuditAction::DeviceCommandSent => (AuditAction::DeviceCommandSent, "topic"),
            ClientAuditAction::CredentialTokenRead => (AuditAction::CredentialTokenRead, "credential"),
            ClientAuditAction::AuditExported => (AuditAction::AuditExported, "selected"),
            ClientAuditAction::AuditArchived => (AuditAction::AuditArchived, "through"),
            ClientAuditAction::HistoryDeleted => (AuditAction::HistoryDeleted, "selected"),
        };
        let subject = client.as_str().split_once(':').map_or(client.as_str(), |(_, name)| name);
        let data = Value::object([
            (field, Value::String(first_target.clone())),
            ("count", Value::Int(i64::try_from(*count).unwrap_or(i64::MAX))),
            ("node", Value::Int(i64::try_from(node.0).unwrap_or(i64::MAX))),
        ]);
        context.audit(client.clone(), action, subject, data);
    }
    Ok(Accepted::Applied)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::{audit_actions, test_state};
    use spalla_shared::time::Timestamp;

    fn entry(first_target: &str) -> ClientAuditEntry {
        let action = ClientAuditAction::PublishDenied;
        ClientAuditEntry { client: "device:hq/door".into(), action, first_target: first_target.into(), count: 40 }
    }

    #[test]
    fn batch_is_recorded_once_and_its_size_is_limited() {
        let mut state = test_state();
        let mut context = ApplyContext::new(&mut state, 1, Timestamp(0));
        let login = ClientAuditEntry { action: ClientAuditAction::LoginDenied, client: "unknown".into(), ..entry("10.0.0.9") };
        let batch = [entry("a/b"), login];
        assert_eq!(handle(&mut context, NodeId(1), &batch, "1-1-1"), Ok(Accepted::Applied));
        assert_eq!(handle(&mut context, NodeId(1), &batch, "1-1-1"), Ok(Accepted::Duplicate));
        let actions = audit_actions(&context);
        assert_eq!(actions.len(), 2, "{actions:?}");
        let too_many = vec![entry("a"); ENTRIES_MAX + 1];
        assert_eq!(handle(&mut context, NodeId(1), &too_many, "k").map_err(|rejection| rejection.code), Err("limit".into()));
        let too_long = [entry(&"x".repeat(4 * TEXT_LEN_MAX + 1))];
        assert_eq!(handle(&mut context, NodeId(1), &too_long, "l").map_err(|rejection| rejection.code), Err("limit".into()));
        assert_eq!(audit_actions(&context).len(), 2);
    }
}
