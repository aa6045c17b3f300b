//! The actions of audit records. The text of a released action never changes.

use crate::visit_step::StepKind;

macro_rules! actions {
    ($($category:ident $name:literal { $($action:ident $text:literal,)* })*) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum AuditAction {
            $($($action,)*)*
            /// A step of a visit: `visit.` and the name of the step.
            VisitStep(StepKind),
        }

        /// The part of an action before its dot.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum AuditCategory {
            $($category,)*
        }

        impl AuditAction {
            pub fn all() -> impl Iterator<Item = Self> {
                [$($(Self::$action,)*)*].into_iter().chain(StepKind::ALL.iter().copied().map(Self::VisitStep))
            }

            pub const fn as_str(self) -> &'static str {
                match self {
                    $($(Self::$action => $text,)*)*
                    Self::VisitStep(step) => step.action_text(),
                }
            }

            /// `None` for an action that only another release writes.
            pub fn parse(text: &str) -> Option<Self> {
                match text {
                    $($($text => Some(Self::$action),)*)*
                    _ => StepKind::ALL.iter().copied().find(|step| step.action_text() == text).map(Self::VisitStep),
                }
            }

            pub fn category(self) -> AuditCategory {
                match self {
                    $($(Self::$action => AuditCategory::$category,)*)*
                    Self::VisitStep(_) => AuditCategory::Visit,
                }
            }
        }

        impl AuditCategory {
            pub const fn as_str(self) -> &'static str {
                match self {
                    $(Self::$category => $name,)*
                }
            }
        }
    };
}

impl AuditCategory {
    /// Whether the text of an action is in this category, also if this build does not know the action.
    pub fn contains(self, action: &str) -> bool {
        action.split('.').next() == Some(self.as_str())
    }
}

actions! {
    AccessGroup "access-group" {
        AccessGroupJoined "access-group.joined",
        AccessGroupLeft "access-group.left",
    }
    AccessSystem "access-system" {
        AccessSystemChanged "access-system.changed",
        AccessSystemDeleted "access-system.deleted",
        AccessSystemMissing "access-system.missing",
        AccessSystemRepair "access-system.repair",
        AccessSystemWithdrawn "access-system.withdrawn",
    }
    Access "access" {
        AccessAdmitted "access.admitted",
        AccessDenied "access.denied",
        AccessEnded "access.ended",
        AccessGrant "access.grant",
        AccessGranted "access.granted",
        AccessPassed "access.passed",
        AccessRefused "access.refused",
        AccessRevoked "access.revoked",
    }
    Area "area" {
        AreaConfirmed "area.confirmed",
        AreaForgiven "area.forgiven",
    }
    Audit "audit" {
        AuditArchived "audit.archived",
        AuditExported "audit.exported",
    }
    Badge "badge" {
        BadgeEnded "badge.ended",
    }
    Block "block" {
        BlockAdded "block.added",
        BlockLifted "block.lifted",
    }
    Change "change" {
        ChangeApproved "change.approved",
        ChangeOverridden "change.overridden",
        ChangeProposed "change.proposed",
        ChangeRejected "change.rejected",
        ChangeReviewed "change.reviewed",
        ChangeVoted "change.voted",
        ChangeWithdrawn "change.withdrawn",
    }
    Credential "credential" {
        CredentialIssued "credential.issued",
        CredentialRevoked "credential.revoked",
        CredentialTokenRead "credential.token-read",
    }
    DeviceCommand "device-command" {
        DeviceCommandSent "device-command.sent",
    }
    Device "device" {
        DeviceInterlockOverridden "device.interlock-overridden",
        DeviceLockdownOverridden "device.lockdown-overridden",
        DeviceLost "device.lost",
        DeviceRefused "device.refused",
        DeviceRestored "device.restored",
        DeviceTested "device.tested",
    }
    Door "door" {
        DoorDuress "door.duress",
        DoorExitInEmergency "door.exit-in-emergency",
        DoorExitRequested "door.exit-requested",
        DoorForced "door.forced",
        DoorHeld "door.held",
        DoorHoldEnded "door.hold-ended",
        DoorHoldStarted "door.hold-started",
        DoorScheduleEnded "door.schedule-ended",
        DoorScheduleStarted "door.schedule-started",
    }
    Effect "effect" {
        EffectDone "effect.done",
        EffectExpired "effect.expired",
        EffectFailed "effect.failed",
        EffectRefused "effect.refused",
        EffectUnknown "effect.unknown",
        EffectWithdrawn "effect.withdrawn",
    }
    Emergency "emergency" {
        EmergencyEnded "emergency.ended",
        EmergencyExpired "emergency.expired",
        EmergencyHandedOver "emergency.handed-over",
        EmergencyStarted "emergency.started",
    }
    Entry "entry" {
        EntryClosed "entry.closed",
        EntryCorrected "entry.corrected",
        EntryLate "entry.late",
        EntryOpened "entry.opened",
        EntryRepaired "entry.repaired",
        EntrySaved "entry.saved",
    }
    Event "event" {
        EventLate "event.late",
        EventReceived "event.received",
    }
    Feed "feed" {
        FeedConfirmationNeeded "feed.confirmation-needed",
        FeedDeletionsConfirmed "feed.deletions-confirmed",
        FeedFailed "feed.failed",
        FeedRequested "feed.requested",
    }
    Flow "flow" {
        FlowDisabled "flow.disabled",
        FlowEnabled "flow.enabled",
        FlowRemoved "flow.removed",
    }
    Gateway "gateway" {
        GatewayRemoved "gateway.removed",
    }
    History "history" {
        HistoryDeleted "history.deleted",
    }
    Instance "instance" {
        InstanceCancelled "instance.cancelled",
        InstanceCompleted "instance.completed",
        InstanceFaulted "instance.faulted",
        InstanceIncident "instance.incident",
        InstanceStartDropped "instance.start-dropped",
        InstanceStartRejected "instance.start-rejected",
        InstanceStarted "instance.started",
    }
    Keypad "keypad" {
        KeypadPaused "keypad.paused",
    }
    Lockdown "lockdown" {
        LockdownChanged "lockdown.changed",
        LockdownEnded "lockdown.ended",
        LockdownExtended "lockdown.extended",
        LockdownStarted "lockdown.started",
    }
    Log "log" {
        LogEntrySkipped "log.entry-skipped",
        LogTimeOfDay "log.time-of-day",
    }
    LoginCode "login-code" {
        LoginCodeCreated "login-code.created",
        LoginCodeUsed "login-code.used",
    }
    Login "login" {
        LoginDenied "login.denied",
    }
    MachineLogin "machine-login" {
        MachineLoginAllowed "machine-login.allowed",
        MachineLoginRefused "machine-login.refused",
    }
    Mesh "mesh" {
        MeshAuthoritiesChanged "mesh.authorities-changed",
        MeshInvited "mesh.invited",
        MeshJoined "mesh.joined",
        MeshRecovered "mesh.recovered",
        MeshRemoved "mesh.removed",
    }
    Monitor "monitor" {
        MonitorCleared "monitor.cleared",
        MonitorRaised "monitor.raised",
    }
    Muster "muster" {
        MusterDrillAnnounced "muster.drill-announced",
        MusterDrillWithdrawn "muster.drill-withdrawn",
        MusterFinished "muster.finished",
        MusterLinksSent "muster.links-sent",
        MusterMarked "muster.marked",
        MusterMessageSent "muster.message-sent",
    }
    Note "note" {
        Note "note",
    }
    Operator "operator" {
        OperatorCancel "operator.cancel",
        OperatorResume "operator.resume",
        OperatorRetry "operator.retry",
        OperatorSetContext "operator.set-context",
        OperatorSkip "operator.skip",
        OperatorSuspend "operator.suspend",
        OperatorTrust "operator.trust",
    }
    Passkey "passkey" {
        PasskeyAdded "passkey.added",
        PasskeyRemoved "passkey.removed",
    }
    Password "password" {
        PasswordRemoved "password.removed",
        PasswordSet "password.set",
    }
    Permission "permission" {
        PermissionDenied "permission.denied",
    }
    Person "person" {
        PersonAdded "person.added",
        PersonCheckNeeded "person.check-needed",
        PersonDeactivated "person.deactivated",
        PersonErased "person.erased",
        PersonReactivated "person.reactivated",
        PersonRolesProvided "person.roles-provided",
        PersonUpdated "person.updated",
    }
    Policy "policy" {
        PolicyDenied "policy.denied",
        PolicyExempted "policy.exempted",
        PolicyWouldDeny "policy.would-deny",
    }
    Presence "presence" {
        PresenceListFull "presence.list-full",
    }
    Publish "publish" {
        PublishDenied "publish.denied",
    }
    Push "push" {
        PushDeviceAdded "push.device-added",
        PushDeviceRemoved "push.device-removed",
    }
    Readings "readings" {
        ReadingsSealed "readings.sealed",
    }
    Relay "relay" {
        RelayOverflow "relay.overflow",
        RelayRejected "relay.rejected",
    }
    Release "release" {
        ReleaseChanged "release.changed",
        ReleaseEnded "release.ended",
        ReleaseExtended "release.extended",
        ReleaseStarted "release.started",
    }
    Resource "resource" {
        ResourceAllocated "resource.allocated",
        ResourceDeleted "resource.deleted",
        ResourceDeployed "resource.deployed",
        ResourceReleased "resource.released",
        ResourceVersionDeclined "resource.version-declined",
    }
    Role "role" {
        RoleGroupNamed "role.group-named",
    }
    Secret "secret" {
        SecretRemoved "secret.removed",
        SecretStored "secret.stored",
    }
    Semantics "semantics" {
        SemanticsEnabled "semantics.enabled",
    }
    Sessions "sessions" {
        SessionsEnded "sessions.ended",
    }
    SigningKey "signing-key" {
        SigningKeyAdded "signing-key.added",
        SigningKeyRevoked "signing-key.revoked",
    }
    Site "site" {
        SiteCaughtUp "site.caught-up",
        SiteIncarnationStarted "site.incarnation-started",
        SiteUnreachable "site.unreachable",
    }
    Subscribe "subscribe" {
        SubscribeDenied "subscribe.denied",
    }
    Token "token" {
        TokenCreated "token.created",
        TokenRemoved "token.removed",
        TokenRenewed "token.renewed",
    }
    Visit "visit" {
        VisitDocumentUnmatched "visit.document-unmatched",
        VisitEnded "visit.ended",
        VisitEvicted "visit.evicted",
    }
    Visitors "visitors" {
        VisitorsExpired "visitors.expired",
    }
    WatchList "watch-list" {
        WatchListAdded "watch-list.added",
        WatchListRemoved "watch-list.removed",
    }
    WorkItem "work-item" {
        WorkItemClaimed "work-item.claimed",
        WorkItemCompleted "work-item.completed",
        WorkItemCreated "work-item.created",
        WorkItemEscalated "work-item.escalated",
        WorkItemForwarded "work-item.forwarded",
        WorkItemLinkCreated "work-item.link-created",
        WorkItemOverdue "work-item.overdue",
        WorkItemRepeated "work-item.repeated",
        WorkItemSnoozed "work-item.snoozed",
        WorkItemVoted "work-item.voted",
        WorkItemWithdrawn "work-item.withdrawn",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_action_has_its_own_text_in_its_category() {
        for action in AuditAction::all() {
            assert_eq!(AuditAction::parse(action.as_str()), Some(action));
            assert!(action.category().contains(action.as_str()), "{action:?}");
        }
    }

    #[test]
    fn an_action_of_another_release_keeps_its_category() {
        assert_eq!(AuditAction::parse("effect.postponed"), None);
        assert!(AuditCategory::Effect.contains("effect.postponed"));
        assert!(!AuditCategory::Access.contains("access-group.joined"));
    }
}
