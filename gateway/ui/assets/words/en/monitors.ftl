## The list and the page of a monitor
resources-monitors = Monitors
resources-monitors-short = Limits for readings, and their curves
resources-monitors-help = A monitor sends somebody when readings are out of their limits, or a sensor is silent.
resources-monitors-new = New monitor
monitors-none = There are no monitors yet.
monitor-lacks-flow = The team of a monitor gets a plain work item. For escalation and the release of goods, switch on “Excursion of a monitor”.
monitor-state-fine = Fine
monitor-state-pending = Out of limits, briefly
monitor-state-raised = Out of limits
monitor-state-unknown = Waits for readings
monitor-state-silent = Sensor silent
monitor-state-paused = Paused
monitor-state-out-of-reach = Not known here
monitor-no-value = No reading
monitor-edit = Change
monitor-since = since { $time }
monitor-instance = Who is dealing with it
monitor-rule = Counts if it is
monitor-lasts = { $count ->
    [0] Somebody is sent as soon as all of these count.
    [one] Somebody is sent when all of these have counted for a minute.
   *[other] Somebody is sent when all of these have counted for { $count } minutes.
}
monitor-other-period = Another period
monitor-period = Period
monitor-last-days = { $count ->
    [one] 24 hours
   *[other] { $count } days
}
monitor-first-day = First day
monitor-last-day = Last day
monitor-show = Show
monitor-export = Export
monitor-bad-period = Choose a first day, and a last day that is not before it.
monitor-legend-spread = Lowest to highest
monitor-legend-mark = Excursion
monitor-legend-gap = { $count ->
    [one] One minute without a reading
   *[other] { $count } minutes without a reading
}
monitor-keeps-nothing = This monitor keeps no readings, so it has no curve.
monitor-excursions = Excursions
monitor-no-excursions = The records have no excursion in this period.
monitor-cause = Cause
monitor-from = From
monitor-until = Until
monitor-open = Goes on

## The form
form-monitors-when = Send somebody when all of these are true
form-monitors-when-hint = A value is a number without its unit, yes, no, or a word that the device reports. For a lower and an upper limit, use two monitors.
form-monitors-reading = Reading
form-monitors-is = Is
form-monitors-value = Value
form-monitors-for = For at least
form-monitors-for-hint = Without a choice, somebody is sent at once.
form-monitors-section-people = People
form-monitors-team = Who is sent
form-monitors-team-hint = Without a choice, the settings of the flow decide, or else the operators are sent.
form-monitors-review = Who releases the goods afterwards
form-monitors-review-hint = Leave it empty if no goods are at stake. It needs the ready flow.
form-monitors-section-keep = Kept readings
form-monitors-days = Keep for
form-monitors-days-hint = One reading a minute, for the curve and the export.
form-monitors-also = Also keep
form-monitors-other = Reading
form-monitors-section-more-times = Silence, repetition and pause
form-monitors-silent_after = Send somebody if a sensor is silent for
form-monitors-silent_after-hint = Without a choice: 15 minutes.
form-monitors-again_after = Send somebody again after
form-monitors-again_after-hint = If it goes on and no one is dealing with it. Without a choice: 30 minutes.
form-monitors-paused = Pause it
form-monitors-paused-hint = It sends no one, but still keeps its readings.
monitor-is-above = above
monitor-is-at-least = at least
monitor-is-below = below
monitor-is-at-most = at most
monitor-is-equal = equal to
monitor-is-not-equal = other than
monitor-days-30 = 30 days
monitor-days-90 = 90 days
monitor-days-366 = One year
monitor-days-730 = Two years
monitor-days-1830 = Five years
monitor-days-3660 = Ten years
form-duration-PT1M = One minute
form-duration-PT5M = 5 minutes
form-duration-PT10M = 10 minutes
form-duration-PT15M = 15 minutes
form-duration-PT30M = 30 minutes

## Records
record-monitor-raised = { $cause ->
    [silence] { $title }: no reading from { $text }
   *[other] { $title } is out of its limits: { $text }
}
record-monitor-cleared = { $ending ->
    [normal] { $title } is back to normal
   *[other] { $title } is no longer monitored
}
record-readings-sealed = The kept readings of { $what } were sealed
record-instance-start-dropped = “{ $flow }” was not started again, because it is still running
