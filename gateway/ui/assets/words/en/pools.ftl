## The list of pools
nav-pools = Bookings
pool-none = There is nothing to book in your buildings.
pool-shared = All buildings
pool-in-use = { $used } of { $places } taken
pool-upcoming = { $count } booked for later
pool-waiting = { $count } in the queue
pool-unknown = Not known here

## The day of a pool
pool-day = Day
pool-day-before = Previous day
pool-day-after = Next day
pool-today = Today
pool-show = Show
pool-open = Open
pool-closed = Closed on this day
pool-past = Bookings that have ended are under Records.
pool-stale = This gateway has lost contact with those that hand out the places. What you see may be out of date.
pool-crowded = A booking has begun, but its place is not free. The operators have a task for it.
pool-places = { $count } places
pool-removed = removed
pool-no-holder = No holder on this day
pool-no-name = Without a name
pool-other-building = Another building
pool-state-booked = Booked
pool-state-in-use = In use
pool-state-overstayed = Over its time
pool-state-blocked = Place not free
pool-queue = Queue
pool-queue-empty = No one is waiting.

## Whether a period is free
pool-check = Is a period free?
pool-from = From
pool-until = Until
pool-check-button = Check
pool-why-period = Enter a beginning and a later end.
pool-free = { $period } is free.
pool-refused-past = That period is over.
pool-refused-closed = That is outside the opening hours.
pool-refused-full = No place is free for that period.
pool-next-free = The next free period is { $period }.
pool-never-free = No later period of that length is free.

## The form
form-parking-schedule = Opening hours
form-parking-schedule-hint = A booking must lie within them. They need a building, whose holidays count. You find the schedules under People.
form-parking-capacity = Holders at once
