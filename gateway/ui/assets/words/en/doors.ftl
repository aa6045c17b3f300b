# Doors
doors-title = Doors
doors-search = Door or place
doors-none = No doors here.
doors-unreachable = A gateway does not answer. Its doors are shown as unknown.
door-open = Open
door-locked = Locked
door-closed = Closed
door-unlocked = Unlocked
door-moving = Not closed properly
door-jammed = Jammed
door-offline = No connection
door-unknown = Unknown
door-connected = Connected, state not reported
door-open-once = Open once
door-open-for = Hold a reason to open the door
opening-sent = Command sent to { $door }. Waiting for the door.
opening-done = { $door } has opened.
opening-unconfirmed = The command was sent. { $door } does not report whether it has opened.
opening-failed = { $door } has not confirmed an opening.
hold-help = Hold the button for one second. With a keyboard, press Enter twice.
confirm-again = Press again to confirm
site-choose = Building
site-all = All buildings
release-since = Fire release at { $site } since { $time }
lockdown-part = Part of the building
lockdown-whole = The whole building
lockdown-extend = Extend by an hour
done-lockdown-extended = The lockdown is extended.
responders-open = Open for responders
responders-help = Opens this door once in spite of the lockdown. The records name you and the reason.
modes-confirmed = { $confirmed } of { $doors ->
    [one] 1 door
   *[other] { $doors } doors
} confirmed.
modes-no-doors = The building has no doors.
modes-unconfirmed = Not confirmed:
modes-more = and { $count } more.
modes-show-all = Show all
modes-fire-first = The fire release has priority. Released doors are not locked until it ends.
modes-release = Fire release
modes-partial = Lockdown of a part
modes-not-confirmed = Lockdown not confirmed
modes-not-reported = Its gateways do not report which doors are locked. Update them.
modes-unknown = Unknown
modes-last-report = Last report, { $time }:
modes-last-known = The state is unknown. Last report:
doubt-stale = no current report
evacuation-title = Evacuation
evacuation-since = Evacuation of { $site } since { $time }
evacuation-end = The doors stay released until the all-clear for re-entry. The fire chiefs, usually the guards, get that task when all who were inside at the alarm are marked as safe, or after the search for the others.
modes-sought = { $count ->
    [one] One person is missing or needs help.
   *[other] { $count } people are missing or need help.
}
evacuation-who = Who is missing?
evacuation-cut-off = { $site } is cut off, so the all-clear of the evacuation cannot arrive. End the evacuation in this building?
evacuation-doors = It is not confirmed here that the doors have opened. Fire wardens get a task for those that do not respond.
door-rules-suspended = In the lockdown, no rule and no pass admits anybody here. Only emergency credentials do.
modes-none = No lockdown.
modes-stale = This gateway has no current state of the building. The list can be out of date.
modes-title-unconfirmed = Doors that have not confirmed
modes-help-unconfirmed = Check these doors by hand.
modes-title-uncovered = Doors that are not covered
modes-help-uncovered = In an emergency, somebody has to lock or open these doors by hand.
uncovered-lockdown = { $count ->
    [one] One door is not covered in a lockdown.
   *[other] { $count } doors are not covered in a lockdown.
}
uncovered-fire = { $count ->
    [one] One door is not covered in a fire.
   *[other] { $count } doors are not covered in a fire.
}
confirmed-released = Release confirmed
confirmed-locked_down = Lockdown confirmed
confirmed-unlocked = Unlocked for everybody
unconfirmed-released = Release not confirmed: { $why }
unconfirmed-locked_down = Lockdown not confirmed: { $why }
stale-unlocked = May still be unlocked: no current report
unconfirmed-unlocked = Unlocking not confirmed: { $why }
unconfirmed-normal = Return to normal not confirmed: { $why }
doubt-uncovered = only by hand
doubt-wiring = wired, without feedback
doubt-offline = no connection
doubt-held = held by a flow
doubt-open = stands open
doubt-contact-offline = its contact has no connection
doubt-other-mode = reports another state
doubt-pending = no answer yet
doubt-failed = command failed
doubt-unverifiable = cannot report its state
cover-title = In an emergency
cover-fire = Fire
cover-gateway = by the gateway
cover-device = by the device
cover-wiring = by wiring
cover-none = not covered
cover-lockdown-gateway = Only the gateway opens this door, and it refuses in a lockdown.
cover-lockdown-device = The device is commanded to let no one in.
cover-lockdown-wiring = A circuit locks the door.
cover-lockdown-none = A lockdown does not keep people out here. Somebody has to secure the door.
cover-fire-gateway = The gateway cannot hold a door open by itself. Check this door in a fire.
cover-fire-device = The device is commanded to hold the door open.
cover-fire-wiring = The fire alarm system releases the door through its wiring.
cover-fire-none = A fire does not release this door. Somebody has to open it.
cover-no-flow = no flow releases it
cover-outdated = the flow is outdated
cover-fire-outdated = The flow for a fire is outdated and can leave doors shut. Under Ready flows, update “Open the doors of a building on fire” and switch it on.
cover-fire-no-flow = Nothing releases the doors when there is a fire in this building. It needs a fire alarm panel under Devices, and the flow “Open the doors of a building on fire” under Ready flows.
cover-installer = For the installer
fleet-lockdown-ended-there = Not locked: ended in the building
fleet-lockdown-goes-on = The building still reports a lockdown.
muster-message-drill = It announced a drill.
muster-message-no-drill = It announced a real fire. If there is one, remove the label of the drill.
muster-message = Evacuation message of { $time }: sent to { $reached } of { $people } people.
muster-message-everybody = The doors do not show who is inside, so it was addressed to everybody.
muster-not-reached = Message not sent: { $why }
muster-not-reached-title = Not reached
muster-not-reached-help = People whom the evacuation message for { $site } has not reached: { $count }.
unreached-no-address = no e-mail address
unreached-no-mail-server = no mail server is set up
unreached-refused = refused by the mail server
unreached-unavailable = mail server not available
unreached-not-known = not known to be inside at that time
muster-message-listed = It was addressed to the people whom the doors and the reception had recorded.
muster-message-none = No evacuation message is recorded for { $site }.
muster-no-message = No evacuation message is known to have reached anybody. Warn the people in person.
muster-no-message-isolated = A fire in a building that is cut off sends none.
unreached-inactive = no longer active
record-muster-message-sent = The evacuation message for { $what } was sent to { $reached } of { $recipients } people
lockdown-title = Lockdown
lockdown-help = Locks the doors of the building, or of a part of it. People can still leave through doors with a working way out, and a fire release or an evacuation has priority.
lockdown-start = Lock down { $site }
lockdown-end = End the lockdown of { $site }
done-lockdown = The lockdown is requested. This page shows which doors have confirmed it.
done-end-lockdown = The end of the lockdown is requested. It is over when its red banner is gone.
