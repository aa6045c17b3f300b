//! One way in which somebody can open, approve or administer more after a change. `declare::gains` finds them.

use serde::Serialize;
use spalla_shared::id::{DeviceId, PersonId, RoleName};
use spalla_shared::resource::policy::ChangeKind;
use spalla_shared::verb::Verb;
use std::collections::BTreeSet;
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Gain {
    pub kind: GainKind,
    pub subject: Named,
    /// What the subject gets, or to whom it applies: see the kinds.
    pub objects: BTreeSet<Named>,
    pub doors: BTreeSet<DeviceId>,
    /// Access rules whose doors count too. Thousands of people can gain the same doors, so these are not listed for each.
    pub rules: BTreeSet<Arc<str>>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum Named {
    Person(PersonId),
    Group(Arc<str>),
    Role(RoleName),
    Rule(Arc<str>),
    Device(DeviceId),
    Profile(Arc<str>),
    Client(Arc<str>),
    Connection(Arc<str>),
    Policy(Arc<str>),
    Verb(Verb),
    /// Has no title: an area, a department, a certificate, a token, a flow.
    Plain(Arc<str>),
}

macro_rules! gain_kinds {
    ($($(#[$doc:meta])* $variant:ident = $name:literal,)*) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
        pub enum GainKind {
            $($(#[$doc])* $variant,)*
        }

        impl GainKind {
            pub const ALL: [Self; [$($name),*].len()] = [$(Self::$variant),*];

            /// As in the API.
            pub fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => $name,)*
                }
            }
        }
    };
}

gain_kinds! {
    /// A rule admits more people, at more doors or at more times. Objects: whom it names.
    Rule = "rule",
    /// The same, for a rule that names everybody.
    RuleForAll = "rule-for-all",
    /// A denial stops fewer people, at fewer doors or at fewer times.
    Denial = "denial",
    /// A person comes under rules that allow, or leaves rules that deny.
    Entry = "entry",
    /// A person gets a card, a plate or a PIN, or one of theirs works again or for longer.
    Badge = "badge",
    /// A person who had left is active again. Objects: their roles.
    Return = "return",
    /// The last day of a person is later, or removed.
    LastDay = "last-day",
    /// Objects: the new roles of a person.
    Roles = "roles",
    /// A person whom a policy names as an approver gets links at another address.
    Address = "address",
    /// Objects: the certificates of a person that are new or last longer, and that a policy requires.
    Certificate = "certificate",
    /// A role allows more, or at more sites. Objects: what it allows then.
    Role = "role",
    /// A service token is created or renewed. Objects: what it allows.
    Token = "token",
    /// A connection reads people from another place or in another way, or gives more roles. Objects: its roles.
    Source = "source",
    /// Another identity provider decides who logs in, or it gives other roles. Objects: its roles.
    SignOn = "sign-on",
    /// An area gets doors, and with it the passes for that area.
    Area = "area",
    /// An area that flows name is declared, so their passes get its doors. Policies for grants check each of these passes.
    NewArea = "new-area",
    /// Doors are no longer under a policy.
    Unguarded = "unguarded",
    /// The anti-passback rule or the interlock of an area stops fewer people.
    Passback = "passback",
    /// Objects: the role that now decides who keeps access to an area.
    Owner = "owner",
    /// A reader or a button opens a door that it did not open.
    Reader = "reader",
    /// A reader no longer asks for a PIN.
    Pin = "pin",
    /// A door demands a PIN or a second person at fewer times.
    Demand = "demand",
    /// A reader becomes an exit, which opens for every known badge, also in a lockdown.
    Exit = "exit",
    /// A reader reports other numbers for the same cards.
    CardFormat = "card-format",
    /// Other messages count as those of a door or a reader, or they mean something else.
    Wiring = "wiring",
    /// Other codes of a device count as a passage, an exit, an alarm or the start of an emergency. Objects: these codes.
    Codes = "codes",
    /// A door or a reader joins groups of devices, which flows command and clients speak for. Objects: these groups.
    DeviceGroup = "device-group",
    /// A door may act differently in a fire or a lockdown.
    Emergency = "emergency",
    /// A door is unlocked for everybody at more times.
    Unlocking = "unlocking",
    /// A service client can report in the name of doors or readers.
    Client = "client",
    /// A flow whose settings name doors gets other settings. Objects: their titles. Policies for grants check what it then does.
    FlowSettings = "flow-settings",
    /// A kind of visit is new or changes, or its hours do. Policies for grants check each of its passes.
    VisitKind = "visit-kind",
    /// Others may start a flow. Objects: the roles and tokens that its settings name then.
    Starters = "starters",
    Policy = "policy",
    /// A flow for life safety changes, or its settings, or who can start it with an event. No policy denies such a flow anything.
    LifeSafety = "life-safety",
}

impl Gain {
    pub fn new(kind: GainKind, subject: Named) -> Self {
        Self { kind, subject, objects: BTreeSet::new(), doors: BTreeSet::new(), rules: BTreeSet::new() }
    }

    #[must_use]
    pub fn with(self, objects: impl IntoIterator<Item = Named>) -> Self {
        Self { objects: objects.into_iter().collect(), ..self }
    }

    /// `None`: there is no such door.
    pub fn at<'a>(self, doors: impl IntoIterator<Item = &'a DeviceId>) -> Option<Self> {
        Some(Self { doors: doors.into_iter().cloned().collect(), ..self }).filter(|gain| !gain.doors.is_empty())
    }
}

impl GainKind {
    /// Whether a policy for `changes` of this kind covers the gain.
    pub fn is_covered_by(self, changes: ChangeKind) -> bool {
        match changes {
            ChangeKind::LifeSafety => matches!(self, Self::LifeSafety | Self::Emergency | Self::Codes),
            ChangeKind::Policies => self == Self::Policy,
            ChangeKind::Permissions => !matches!(self, Self::LifeSafety | Self::Policy),
        }
    }
}
