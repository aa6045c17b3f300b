resources-emergency-plans = Emergency plans
resources-emergency-plans-short = What doors and people do in a fire, a lockdown or another emergency
resources-emergency-plans-help = No plan locks the way out, and a fire outranks every other plan.
resources-emergency-plans-new = New emergency plan
resources-column-start = Starts with
resources-column-drill = Drill
plan-start-drill = Start a drill
plan-fire-title = Fire
plan-every-fire = Every fire in the building
plan-button = Its button
plan-events = { $count ->
    [one] One event of a device
   *[other] { $count } events of devices
}
library-plans = For a fire and a lockdown, use

form-emergency-plans-site = Building
form-emergency-plans-site-none = Every building
form-emergency-plans-site-hint = A building’s own plan replaces the one with that name for every building.
form-emergency-plans-fire = This is a fire
form-emergency-plans-fire-hint = Without a device below, it starts for every fire of its building that no other plan names.
form-emergency-plans-section-start = What starts it
form-emergency-plans-started_by = Besides its button
form-emergency-plans-trigger = Device and event
form-emergency-plans-zone = Only this zone
form-emergency-plans-section-more-starters = Who else may press its button
form-emergency-plans-starters = Besides whoever may start a lockdown
form-emergency-plans-section-doors = Doors
form-emergency-plans-doors = By area
form-emergency-plans-doors-hint = For a door in two areas, the upper row counts.
form-emergency-plans-area = Area
form-emergency-plans-mode = Its doors
form-emergency-plans-rest = All other doors
plan-mode-lock = Lock
plan-mode-release = Release
plan-mode-leave = Leave as they are
form-emergency-plans-section-more-locked = At locked doors
form-emergency-plans-admits = Who still enters, with their usual rights
form-emergency-plans-exit_alarm = Each exit raises an alarm
plan-access-group = Access group
form-emergency-plans-section-tell = Who gets which text
form-emergency-plans-instruction = What the people inside read
form-emergency-plans-tell = Messages
form-emergency-plans-to = To
form-emergency-plans-text = Another text
form-emergency-plans-via = Channel
form-emergency-plans-via-none = As each has chosen
plan-to-inside = Everybody inside
plan-to-duty = { $role } on duty
plan-via-push = Push
plan-via-chat = Chat
plan-via-text = Text message
plan-via-mail = E-mail
form-emergency-plans-section-roll-call = Roll call
form-emergency-plans-has_roll_call = Take a roll call
form-emergency-plans-muster_point = Muster point
form-emergency-plans-muster_point-hint = People are sent there.
form-emergency-plans-areas = Only the people in these areas
form-emergency-plans-areas-empty = There is no area yet. Add one under Settings.
form-emergency-plans-section-end = Who ends it
form-emergency-plans-role = All-clear by
form-emergency-plans-role-none = Whoever may end a lockdown
form-emergency-plans-approvals = People who must agree
form-emergency-plans-section-more-outputs = Sirens, lamps and lifts
form-emergency-plans-outputs = Commands
form-emergency-plans-output = At the start
form-emergency-plans-at_end = At the end
plan-every-device = Every device that can
plan-command-recallToGround = Go to the ground floor
plan-command-switchOn = Switch on
plan-command-switchOff = Switch off
plan-why-building = Choose the building of these areas and devices.
plan-why-has-own = This building has its own plan with this name. Change that one.
plan-why-fire-locks = A fire cannot lock doors. Release them, or leave them as they are.
plan-why-fire-releases-none = A fire must release the building, or an area of it.
plan-why-locks-none = This plan locks no door. Lock some, or remove this.
plan-why-no-roll-call = Tick this, or remove the muster point and the areas.

plan-preview = What each door does
plan-preview-show = Show the doors
plan-preview-again = Update the preview
plan-no-doors = This building has no door yet.
plan-doors-by-hand = { $count ->
    [one] One door only by hand
   *[other] { $count } doors only by hand
}
plan-doors-lock = { $count ->
    [one] One door is locked
   *[other] { $count } doors are locked
}
plan-doors-release = { $count ->
    [one] One door is released
   *[other] { $count } doors are released
}
plan-doors-leave = { $count ->
    [one] One door stays as it is
   *[other] { $count } doors stay as they are
}

setup-fire-input = How does the fire alarm panel report a fire?
setup-fire-wiring = How to wire it
setup-fire-plan = The whole plan

change-over-title = Change to emergency plans
change-over-see = See the differences
change-over-keep = Keep the flows
change-over-differences = What changes
change-over-in-building = Each building runs its own plan for a fire, also while it is cut off, and releases at least the doors that it does today.
change-over-all-clear = Each building gives its own all-clear, and is asked for it at once. Missing people are on the roll call, and no longer in a work item.
change-over-messages = The guards and everybody inside get a message, also in a lockdown. Its button works as before.
change-over-flows-off = These flows are switched off:
change-over-other-versions = Steps that you have added to a flow are not carried over. Compare yours:
change-over-fire-at = Fire at { $site }
change-over-new = New: today, its own fires release no door
change-over-other-sites = Also the present panels of { $sites }. Add later ones to this plan.
change-over-ended-by = { $role }: { $count ->
    [one] one person
   *[other] { $count } people
}
change-over-subject = Your subject line is not carried over
change-over-fewer = The plans that this building has would release fewer doors than its flows. Make its plan for a fire release all doors for each panel, or switch the flows off in their settings.
change-over-no-fire = No flow releases doors in a fire, so no plan for it is added. The set-up has a step for that.
change-over-emergency = An emergency is in force. Make the change after its end.
done-changed-to-plans = The plans have replaced the flows. Try them in a drill.
done-flows-kept = The flows stay. You can still change later.
