# What has failed, on every page
outage-details = Details
outage-halted = The gateways of { $place } cannot decide anything.
outage-halted-works = Cards and passes may not open there. Alarms may not be shown: watch the alarm panels. Exits and emergency releases that are wired still work.
outage-cut-off = { $place } is cut off.
outage-cut-off-works = Its doors work.
outage-stopped-flows = These flows do not start here:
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
map-answered = Last answer: { $time }
map-unused = Not used yet
map-not-known = Not known here
map-problem = Has a problem
map-more = { $count ->
    [one] One more connection
   *[other] { $count } more connections
}
map-network = Network between the buildings
map-on-its-own = Works on its own
map-on-its-own-help = Doors and the flows of this building work. Changes to people and settings must wait for the other buildings.
map-unknown = Its state is not known here. If only the connection has failed, its doors and its reception go on working.
survival-gateway-yes = Doors keep working if gateway { $number } fails.
survival-gateway-by-hand = Doors wait for an operator if gateway { $number } fails.
survival-gateway-no = Doors stop working if gateway { $number } fails.
survival-or = or
survival-line-yes = They work without the line to other sites.
survival-line-no = They need the line to other sites.
survival-no-address = No address moves between its gateways, so devices with one address stay with theirs.
survival-serial-port = Single point of failure: { $port } at gateway { $number }.
survival-heading = When something fails
survival-guide = Give a building a second gateway
map-gateways = Gateways and versions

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
need-sought = { $count ->
    [one] One person at { $place } is missing or needs help
   *[other] { $count } people at { $place } are missing or need help
}
need-sought-step = The roll call has the names.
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
