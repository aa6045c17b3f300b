access-confirm = Make the change
effect-closed = No one can enter:
effect-lost = { $count ->
    [one] 1 person loses access:
   *[other] { $count } people lose access:
}
effect-gained = { $count ->
    [one] 1 person gets access:
   *[other] { $count } people get access:
}
effect-unlocked = Unlocked for everybody:
effect-locked = No longer unlocked:
effect-pin-demanded = A PIN is needed:
effect-pin-dropped = A PIN is no longer needed:
effect-two-people-demanded = A second person is needed:
effect-two-people-dropped = A second person is no longer needed:
effect-completely = Completely
effect-on-day = on { $day }
effect-from = from { $from }
effect-until = until { $until }
effect-further = { $count ->
    [one] and once more within a year
   *[other] and { $count } more times within a year
}
history-title = Who could enter
history-of = Who could enter at { $door }
history-until-hint = Empty: now.
history-bad-period = Choose a beginning in the past, at most 92 days before the end.
history-known-since = All changes of access are on record since { $day }, { $time }. Who could enter before that is not known.
history-entered = Who entered or was refused
history-could-enter = Who could have entered
history-whole-period = the whole time
history-unlocked = Unlocked for everybody by a schedule:
history-pin = A PIN was needed:
history-two-people = A second person was needed:
history-passes-elsewhere = Visitors’ passes for this door are missing here. Open this page at a gateway of its building.
history-has-left = deactivated since
history-by-pass = With a pass
history-could-not = Blocked, or no valid, readable card or PIN
history-no-one = No one had a right to enter.
history-left-out = Lockdowns and doors held open by hand are not considered. People whose data was erased are not listed.
history-changes = Who changed that
history-changes-help = Changes that concern this door, from 92 days before the period until now.
history-no-changes = Nothing has changed.
history-changes-left-out = Further changes, which only the audit trail shows: { $count }
history-added = added by { $by }
history-changed = changed by { $by }
history-lent = lent by { $by }
history-taken-back = taken back by { $by }
history-deleted = deleted by { $by }
history-blocked = blocked by { $by }
history-unblocked = block lifted by { $by }
history-through-flow = (through a flow)
history-cards = { $count ->
    [one] one card
   *[other] { $count } cards
}
history-other-value = changed
history-kind-person = Person
history-kind-card = Card of
history-kind-spare = Spare card of
history-kind-plate = Number plate of
history-kind-pin = PIN of
history-kind-device = Device
history-kind-area = Area
history-kind-site = Building
history-kind-access-rule = Rule
history-kind-policy = Policy
history-kind-schedule = Schedule
history-kind-holiday-calendar = Holidays
history-key-access-groups = Groups
history-key-groups = Groups
history-key-people = People
history-key-department = Department
history-key-departments = Departments
history-key-attributes = Attributes
history-key-everybody = Everybody
history-key-deny = Denies
history-key-doors = Doors
history-key-areas = Areas
history-key-schedule = Schedule
history-key-hours = Hours
history-key-holidays = Holidays
history-key-holiday-calendar = Holidays
history-key-time-zone = Time zone
history-key-valid-from = Valid from
history-key-valid-until = Valid until
history-key-active = Active
history-key-roles = Roles
history-key-certificates = Certificates
history-key-cards = Cards
history-key-state = State
history-key-pin-hash = PIN
history-key-duress-hash = Duress code
history-key-requires-pin = Requires a PIN
history-key-demands = Demands
history-key-opens = Opens
history-key-unlock = Unlock schedule
history-key-mode = Mode
history-key-applies-to = Applies to
history-key-require = Requires
history-key-title = Name
history-key-name = Name
history-key-contact = Contact data
history-key-door-contact = Door contact
history-key-watched-by = Camera
history-key-bridge = Connected through
history-key-direction = Direction
history-key-egress = Way out
history-key-inner = Inner door
history-key-modes = In emergencies
history-key-alarms = Alarms
history-key-card-format = Card format
history-key-longer-opening-for = Longer opening for
history-key-parameters = Settings of the device
history-key-zone = Zone
history-key-holder = Holder
history-key-sites = Buildings
history-key-alone = Opens without a card
history-key-profile = Kind of device
