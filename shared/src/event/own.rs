//! The types of the events that Spalla itself raises. Those of devices and readings come from profiles, and are not listed.

macro_rules! own_events {
    ($($(#[$doc:meta])* $kind:ident $text:literal,)*) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum OwnEvent {
            $($(#[$doc])* $kind,)*
        }

        impl OwnEvent {
            pub const fn as_str(self) -> &'static str {
                match self {
                    $(Self::$kind => $text,)*
                }
            }

            /// `None` for the events of devices, of other systems and of other releases.
            pub fn parse(text: &str) -> Option<Self> {
                match text {
                    $($text => Some(Self::$kind),)*
                    _ => None,
                }
            }
        }
    };
}

impl OwnEvent {
    /// The type without `spalla.`.
    pub fn name(self) -> &'static str {
        self.as_str().trim_start_matches("spalla.")
    }
}

own_events! {
    AccessGranted "spalla.access.granted",
    AccessDenied "spalla.access.denied",
    /// Another access control system has not taken a change in time.
    AccessSystemOverdue "spalla.access-system.overdue",
    /// A device has been disconnected for too long.
    ConnectionLost "spalla.connection.lost",
    /// A lost device is connected again.
    ConnectionRestored "spalla.connection.restored",
    ConnectionLoginRefused "spalla.connection.login-refused",
    ConnectionSecretExpiring "spalla.connection.secret-expiring",
    /// An alarm of a connection to another system is over. `data.alarm` is its [`OwnEvent::name`].
    ConnectionAlarmEnded "spalla.connection.alarm-ended",
    DoorForced "spalla.device.forced",
    DoorHeld "spalla.device.held",
    /// Somebody has typed their duress code. Data: `{door, holder}`.
    Duress "spalla.device.duress",
    /// Somebody has left through a door that a plan with `exit_alarm` locks. Data: `{door, plan, holder}`.
    ExitInEmergency "spalla.device.exit-in-emergency",
    /// Another system has admitted a person whose access has ended.
    EndedAccessUsed "spalla.device.ended-access",
    AdmittedDuringLockdown "spalla.device.during-lockdown",
    /// The mesh group tells the group of a door that one of its flows has opened or locked it. No flow receives this event.
    DoorOpening "spalla.door.opening",
    /// The group of a door tells the mesh group what has followed a grant.
    DoorPassage "spalla.door.passage",
    /// Data: `{register, entry, step, stage}`; `step` is `opened`, `saved`, `stage`, `late` or `closed`.
    EntryChanged "spalla.entry.changed",
    /// The control plane must erase a person. Its data is an `Erasure`.
    Erasure "spalla.erasure",
    FeedStopped "spalla.feed.stopped",
    /// A feed would remove too many records.
    FeedConfirmationNeeded "spalla.feed.confirmation-needed",
    LogEntrySkipped "spalla.log.entry-skipped",
    /// An excursion of a monitor has begun, or goes on while no one deals with it. The subject is the monitor.
    MonitorRaised "spalla.monitor.raised",
    MonitorCleared "spalla.monitor.cleared",
    PresenceListFull "spalla.presence.list-full",
    /// A serious problem of the installation has lasted for its patience. The subject is its key.
    ProblemRaised "spalla.problem.raised",
    ProblemEnded "spalla.problem.ended",
    /// A queue for another group is full, and has dropped events. Data: `{from, to, lost}`, with all that this queue has ever dropped.
    RelayOverflow "spalla.relay.overflow",
    AllClear "spalla.site.all-clear",
    /// Data of this one and the next: `{site, plan, title, areas, isFire, isDrill}`.
    EmergencyStarted "spalla.site.emergency-started",
    EmergencyEnded "spalla.site.emergency-ended",
    EvacuationChanged "spalla.site.evacuation-changed",
    /// Flows emit this one and the next, to end a lockdown.
    LockdownEnded "spalla.site.lockdown-ended",
    AreaLockdownEnded "spalla.site.area-lockdown-ended",
    RollCallFinished "spalla.site.roll-call-finished",
    RollCallMarked "spalla.site.roll-call-marked",
    /// An API token ends within a month, or has ended.
    TokenExpiring "spalla.token.expiring",
    /// That token was renewed or removed.
    TokenExpiryEnded "spalla.token.expiry-ended",
    /// The outbox has dropped items. Data: `{from, to, count, ranges: [[from, to], …]}` with sequence numbers of the outbox, and
    /// `audit: {from, to}` with the sequence numbers of dropped audit records, which any gateway can still provide. Alarms that were kept
    /// can have a number within a range: they are sent.
    UplinkDropped "spalla.uplink.dropped",
    VisitChanged "spalla.visit.changed",
}
