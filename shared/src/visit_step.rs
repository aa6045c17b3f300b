//! The steps of a visit, as its register and the audit trail name them.

use serde::{Deserialize, Serialize};

macro_rules! step_kinds {
    ($($(#[$doc:meta])* $kind:ident $name:literal,)*) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
        pub enum StepKind {
            $($(#[$doc])* #[serde(rename = $name)] $kind,)*
        }

        impl StepKind {
            pub const ALL: &[Self] = &[$(Self::$kind),*];

            pub fn as_str(self) -> &'static str {
                match self {
                    $(Self::$kind => $name,)*
                }
            }

            pub(crate) const fn action_text(self) -> &'static str {
                match self {
                    $(Self::$kind => concat!("visit.", $name),)*
                }
            }
        }
    };
}

step_kinds! {
    Invited "invited",
    /// Entered without an invitation.
    Registered "registered",
    /// Somebody asks to send the invitation again.
    Reminded "reminded",
    /// Somebody asks to send the host the question again.
    HostReminded "host-reminded",
    /// Somebody asks to send the pass again.
    PassRequested "pass-requested",
    Changed "changed",
    /// The name or another detail of the visitor, or the host. Its subject lists which, separated by spaces.
    Corrected "corrected",
    /// The pass has ended, because it may have gone to a wrong address.
    PassWithdrawn "pass-withdrawn",
    /// The building has lost the flow of the visit with its data.
    FlowRestarted "flow-restarted",
    /// The building has lost the pass with its data.
    PassLost "pass-lost",
    /// The pass has ended before the visit, for example because its flow was cancelled.
    PassRevoked "pass-revoked",
    Cancelled "cancelled",
    /// The building could not carry out a request of the mesh group.
    RequestRefused "request-refused",
    /// The visitor was registered at the building before the invitation arrived there.
    Superseded "superseded",
    NoFlow "no-flow",
    /// A new block or entry of the watch list may concern the visitor.
    Listed "listed",
    Cleared "cleared",
    /// Security has refused the visitor.
    Stopped "stopped",
    SpaceReserved "space-reserved",
    NoSpace "no-space",
    /// Its text is the typed name. A signature on paper has none.
    Signed "signed",
    Arrived "arrived",
    /// The check-in was a mistake, and the visitor is expected again.
    CheckInUndone "check-in-undone",
    /// The visitor came after the booked end, which was moved.
    Late "late",
    /// The pass opens before the booked time.
    OpenedEarly "opened-early",
    IdChecked "id-checked",
    IdRejected "id-rejected",
    Admitted "admitted",
    Refused "refused",
    /// The recipient of a delivery has answered.
    Answered "answered",
    Unanswered "unanswered",
    PassIssued "pass-issued",
    /// A policy has denied the pass, or a part of it.
    PassDenied "pass-denied",
    /// No short code could be drawn, so the pass shows its signed token.
    NoShortCode "no-short-code",
    DoorGranted "door-granted",
    DoorDenied "door-denied",
    Returned "returned",
    Left "left",
    CheckedOut "checked-out",
    /// Nobody has recorded the exit until the end of the day.
    DayEnded "day-ended",
    /// The booked time has ended while the visitor was away.
    Expired "expired",
    Missed "missed",
    MessageSent "message-sent",
    MessageFailed "message-failed",
    /// A connection, such as a service for text messages, has accepted a message.
    TextSent "text-sent",
    TextFailed "text-failed",
    BadgeRequested "badge-requested",
    /// A gateway has taken the job.
    BadgeStarted "badge-started",
    /// The printer has the job, and confirms nothing.
    BadgeSent "badge-sent",
    BadgePrinted "badge-printed",
    BadgeFailed "badge-failed",
}

impl StepKind {
    /// A message has left, by any way.
    pub fn is_sent(self) -> bool {
        matches!(self, Self::MessageSent | Self::TextSent)
    }

    pub fn is_not_sent(self) -> bool {
        matches!(self, Self::MessageFailed | Self::TextFailed)
    }

    pub fn is_about_badge(self) -> bool {
        matches!(self, Self::BadgeRequested | Self::BadgeStarted | Self::BadgeSent | Self::BadgePrinted | Self::BadgeFailed)
    }
}
