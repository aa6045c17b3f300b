# The bar of an emergency
bar-fire = Fire
bar-fire-drill = Fire drill
bar-lockdown = Lockdown
bar-lockdown-drill = Lockdown drill
bar-plan-drill = Drill: { $plan }
bar-also = also:
bar-sought = { $count } to find
bar-missing = { $count } missing
bar-needing-help = { $count ->
    [one] 1 needs help
   *[other] { $count } need help
}
bar-others = { $count ->
    [one] +1 building
   *[other] +{ $count } buildings
}
bar-unconfirmed = { $count ->
    [one] 1 door not confirmed
   *[other] { $count } doors not confirmed
}
bar-doors-unknown = doors unknown

# What the people in a building read
guidance-fire = Leave the building now.
guidance-leave-areas = Leave { $areas } now.
guidance-lockdown = Follow the instructions of the staff.
guidance-plan = Follow the instructions of the staff.
guidance-no-lift = No lift.
guidance-go-to = Go to:
guidance-muster-point = Go to the muster point.
guidance-wait = Do not go back before the all-clear.
guidance-stay-out = Do not go in.
guidance-if-inside = If you are inside:
guidance-other-work = Other work
guidance-none = No emergency is in force.

# What guards and wardens read
alarm-needs-help = Needs help
alarm-found = Mark as safe
situation-find = { $others ->
    [0] Find { $name }
   *[other] Find { $name } and { $others } more
}
situation-check-doors = { $count ->
    [one] Check 1 door
   *[other] Check { $count } doors
}
situation-roll-call = Take the roll call
situation-all-clear = Give the all-clear
situation-reset = Reset “{ $input }”: it is still in alarm
situation-doors-unknown = This gateway does not know what the doors have confirmed.
muster-only-not-reached = { $count } not reached
muster-only = Only
muster-not-listed = { $count } more, not on the roll call

# Starting and ending a plan
start-title = Emergency
start-at = Emergency at { $site }
start-choice = What is happening
start-drill-button = As a drill: “{ $plan }” at { $site }
start-button = Start “{ $plan }” at { $site }
start-end-button = End “{ $plan }” at { $site }
start-vote-button = All clear for “{ $plan }” at { $site }
start-locks = { $count ->
    [one] Locks 1 door.
   *[other] Locks { $count } doors.
}
start-releases = { $count ->
    [one] Releases 1 door.
   *[other] Releases { $count } doors.
}
start-no-doors = Changes no door.
lockdown-plan-not-started = Nothing has started at { $site }.
lockdown-plan-not-ended = The emergency at { $site } has NOT ended.
done-emergency-started = The plan is in force.
done-emergency-ended = The plan has ended.
