# What has failed, on every page
outage-details = Details
outage-halted = The gateways of { $place } cannot decide anything.
outage-halted-works = Cards and passes may not open there. Alarms may not be shown: watch the alarm panels. Exits and emergency releases that are wired still work.
outage-cut-off = { $place } has no contact with the other buildings.
outage-cut-off-works = Doors and the flows of this building work. Changes to people and settings must wait.
outage-stopped-flows = These flows need the other buildings, and do not start here:
outage-buildings = { $count ->
    [one] { $place } does not answer.
   *[other] { $count } buildings do not answer.
}
outage-buildings-works = { $count ->
    [one] What you see of it may be old. All other buildings answer.
   *[other] What you see of them may be old. All other buildings answer.
}
outage-no-gateway = { $count ->
    [one] { $place } has no gateway.
   *[other] { $count } buildings have no gateway.
}
outage-no-gateway-works = Doors there stay as they were, and may be unlocked. Cards, check-in and alarms wait for a new gateway.
outage-gateways = { $count ->
    [one] One gateway does not answer.
   *[other] { $count } gateways do not answer.
}
outage-gateways-works = Every building still has one that answers.
outage-cloud = The cloud cannot be reached.
outage-cloud-works = Everything in the buildings works, and reports are sent later.

# The figures of today
home-today = Today
home-subtitle = What needs you, how the day goes, and how everything is connected.
home-visitors-hint = { $waiting } waiting · { $expected } expected
home-arrived = Check-ins today
home-admitted = Passages today
home-refused = Refused today
home-by-hour = Passages by hour
home-figures-old = The figures may be old while this building is cut off.

# The drawing
map-title = Buildings and connections
map-cloud = Cloud
map-connected = Connected
map-lost = Interrupted
map-backlog = { $count ->
    [one] One report waits, and is sent later.
   *[other] { $count } reports wait, and are sent later.
}
map-answered = Answered at { $time }
map-unused = Not used yet
map-not-known = Not known here
map-problem = Has a problem
map-more = { $count ->
    [one] One more connection
   *[other] { $count } more connections
}
map-network = Network between the buildings
map-on-its-own = Works on its own
map-on-its-own-help = Doors and the flows of this building work. The other buildings catch up when the connection is back.
map-unknown = Its state is not known here. If only the connection has failed, its doors and its reception go on working.
survival-title = Survives the loss of:
survival-gateway-yes = gateway { $number } yes
survival-gateway-by-hand = gateway { $number } only if an operator steps in
survival-gateway-no = gateway { $number } no
survival-line-yes = the line yes
survival-line-no = the line no
survival-no-address = No address moves between its gateways, so devices with one address stay with theirs.
survival-serial-port = Single point of failure: { $port } at gateway { $number }.
survival-heading = When something fails
survival-guide = Give a building a second gateway
map-gateways = Gateways and versions
map-halted = An internal error has stopped changes. Doors keep working.

# Needs you: what it is, the next step, and its button
needs-title = Needs you
needs-none = Nothing needs you right now.
needs-more = { $count } more
need-how = What to do
need-open = Open
need-show = Show
need-emergency = { $place } is in an emergency mode
need-emergency-step = Check that every door has confirmed it, and end it when the danger is over.
need-alarms = { $count ->
    [one] An alarm is open at { $place }
   *[other] { $count } open alarms at { $place }
}
need-alarms-step = Make sure that a guard is on it.
need-not-back = { $count ->
    [one] A door at { $place } has not confirmed its return to normal
   *[other] { $count } doors at { $place } have not confirmed their return to normal
}
need-not-back-step = Such a door may still be unlocked, or let nobody in. Send somebody to check.
need-cut-off = { $place } is cut off from the other buildings
need-cut-off-step = Check its network connection, and that the other gateways have power.
need-halted = The gateway of { $place } opens no doors and raises no alarms
need-halted-step = It waits for a gateway that does not answer, perhaps in another building. Start that one. If it is lost for good, remove it.
need-sought = { $count ->
    [one] One person at { $place } is missing or needs help
   *[other] { $count } people at { $place } are missing or need help
}
need-sought-step = The roll call has the names.
need-unreachable = { $place } does not answer
need-unreachable-step = Ask somebody there to check the power and the network of the gateway.
need-no-gateway = { $place } has no gateway yet
need-no-gateway-step = Start one there. Until then, it cannot receive visitors, and its doors get no commands.
need-restored = The data was restored in the last three days
need-restored-step = The last changes before the outage may be lost. Repeat dismissals, blocks, reports of lost badges and lockdowns.
need-gateway = { $count ->
    [one] A gateway at { $place } does not answer
   *[other] { $count } gateways at { $place } do not answer
}
need-gateway-step = Check power and network before another one fails.
need-witness = The witness does not answer
need-witness-step = Start it again. Without it, the failure of one building stops all changes.
need-clock = A gateway at { $place } does not trust its clock
need-clock-step = Its doors may stay shut, and times may be wrong. Correct the clock, or confirm it if the gateway was off for months.
need-certificate = A certificate at { $place } expires within four weeks
need-certificate-step = Renew it. Once it has expired, devices, browsers or other gateways can no longer connect.
need-holidays = The holidays of { $place } run out
need-holidays-step = Enter those whose date changes each year, or remove the past ones. Otherwise, doors treat them as working days.
need-disk = The disk at { $place } is filling up
need-disk-step = Free some space, or keep less history.
need-backup = The scheduled backup at { $place } has failed
need-backup-step = Read why and remove the cause. Until then, no new backup is made there.
need-devices = { $count ->
    [one] A device at { $place } is offline
   *[other] { $count } devices at { $place } are offline
}
need-devices-step = Check power and network, doors first.
need-waiting = { $count ->
    [one] A visitor at { $place } has waited for over ten minutes
   *[other] { $count } visitors at { $place } have waited for over ten minutes
}
need-waiting-step = Remind the host, or let reception decide.
need-overstayed = { $count ->
    [one] A visitor is still at { $place } after the booked time
   *[other] { $count } visitors are still at { $place } after the booked time
}
need-overstayed-step = Ask the host, then extend the visit or check the visitor out.
need-incidents = { $count ->
    [one] A flow has stopped halfway
   *[other] Several flows have stopped halfway
}
need-incidents-step = Repair the cause, then repeat or skip the step.
need-cloud = The cloud cannot be reached
need-cloud-step = Check the internet connection. The buildings work without it.
need-connection = The connection to { $place } has a problem
need-connection-step = Test it, and check its address and its login.
need-confirmation = { $place } would remove many entries
need-confirmation-step = Look at the list, and confirm it if it is right.
need-tokens = { $count ->
    [one] The token of a program needs attention
   *[other] The tokens of programs need attention
}
need-tokens-step = Renew what is still in use, and remove the rest.
need-export = Old records at { $place } wait for their export
need-export-step = They are deleted only after you have exported them.
need-zone = { $place } has no time zone
need-zone-step = Choose one. Until then, its times are in UTC.
need-work = { $count ->
    [one] A question waits for your answer
   *[other] { $count } questions wait for your answer
}
need-work-step = Others cannot go on until then.

# The editor of floor plans
floors-help = A picture for each floor, and the places of its doors. Guards see them in their console.
floor-list = Floors, the highest first
floor-doors = { $count ->
    [0] No doors placed
    [one] One door
   *[other] { $count } doors
}
floor-picture-hint = SVG, PNG, JPEG or WebP, up to { $size } MB.
floor-uploading = Uploading the picture …
floor-uploaded = The picture is uploaded. Save the floor to use it.
floor-upload-failed = The picture was not uploaded. Check the connection, and choose it again.
floor-not-a-picture = This file is not a picture. Use SVG, PNG, JPEG or WebP.
floor-over-limit = This picture is larger than { $size } MB. Export it with a lower resolution.
floor-no-picture = Choose a picture of this floor.
floor-unplace = Take this door off the plan
floor-move-up = Move up
floor-move-down = Move down
floor-full = This building has 100 floors, which is the limit.
home-find-person = Find a person
