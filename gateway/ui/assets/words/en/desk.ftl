# The journey: see parts/journey.html
milestone-state-done = done
milestone-state-current = now
milestone-state-waiting = still to come
milestone-state-failed = failed
milestone-state-skipped = left out

# The front desk
desk-tab-desk = Front desk
desk-tab-mine = My visitors
desk-tab-today = Log of today
desk-tab-ahead = Upcoming
desk-tab-all = All visits
desk-until-day = to
desk-waiting = Waiting
desk-expected = Expected today
desk-inside = Inside
desk-mine-waiting = Waiting
desk-mine-expected = Invited
desk-mine-inside = Inside
desk-none-waiting = No one is waiting.
desk-none-expected = No one else is expected.
desk-out-of-date = { $site } cannot be reached. Visitors who have come or gone since are not shown correctly.
desk-none-inside = No visitor is in the building.
desk-show-all = Show all { $count }
desk-minutes = { $count ->
    [0] Just now
   *[other] { $count } min
}
desk-waits-agreement = has to sign
desk-waits-id = has to show an ID
desk-waits-check = being checked
desk-reminded = reminded { $time }
desk-over-since = Booked until { $time }
desk-no-pass = Pass opens nothing
desk-entrance-offline = Entrance not connected
desk-opens-at = Not before { $time }
desk-host-coming = Host is coming
desk-can-go-in = Can go in
desk-cannot-go-in = Cannot go in now
desk-no-space = none free
visit-sign-out = Sign out
visit-remind-host = Remind host
visit-id-checked = ID checked
visit-extend = One hour longer
visit-send-pass = Send the pass again
visit-again = Invite again
visit-again-now = Is here again
visit-returning = Known visitors:
visit-register-check-in = Register and check in
visit-details = Details
visit-edit = Edit
visit-edit-title = Edit the visitor
visit-edit-help = If you replace the address or the phone number, the links and the pass stop working, and the visitor gets new ones. A printed pass must then be printed again. During a roll call, tell a fire warden. An open question goes to the host again.
done-visit-remind-host = The host is being reminded. The page of the visit shows whether the message was sent.
done-visit-send-pass = The pass is being sent. “What happened” shows the result.
done-visit-just-sent = This was requested less than a minute ago, so no second message is sent.
done-visit-id-check = The check of the document is recorded.
done-visit-extend = The visit was extended by an hour.
journey-host-reminded = Reminder for the host requested
journey-pass-requested = Pass requested again
journey-corrected = Corrected
journey-pass-withdrawn = Pass withdrawn: it may have gone to a wrong address
record-visit-host-reminded = { $who } reminded the host of { $visitor }
record-visit-pass-requested = { $who } had the pass of { $visitor } sent again
record-visit-corrected = { $who } corrected the visit of { $visitor }: { $about }
record-visit-pass-withdrawn = The pass of { $visitor } was withdrawn after the correction of an address
scan-lockdown = The building is locked down. Let no one in
scan-evacuation = The building is being evacuated. Let no one in

# Answers of a host
host-answer-approve = Send them up
host-answer-coming = I am coming
host-answer-reject = Decline

# Milestones of a visit
milestone-invited = Invited
milestone-arrived = Arrived
milestone-id-checked = ID checked
milestone-id-rejected = ID not valid
milestone-signed = Signed
milestone-admitted = Admitted
milestone-refused = Declined
milestone-stopped = Refused by security
milestone-answered = Answered
milestone-unanswered = No answer
milestone-pass-issued = Pass issued
milestone-pass-denied = No pass
milestone-space-reserved = Parking { $space }
milestone-reserved = Reserved
milestone-no-space = No parking space
milestone-parking-done = Drove in
milestone-entered-done = Entered
milestone-room-done = At the room
milestone-left = Went out
milestone-checked-out = Left
milestone-day-ended = Not signed out
milestone-cancelled = Cancelled
milestone-superseded = Replaced
milestone-missed = Did not come
milestone-arrived-next = Arrival
milestone-id-next = ID
milestone-agreement-next = Signature
milestone-host-next = Host
milestone-pass-next = Pass
milestone-parking-next = Parking
milestone-entered-next = Entrance
milestone-room-next = Room
milestone-left-next = Departure
milestone-sent = Sent to the visitor
milestone-unasked = No approval needed
milestone-answer-coming = “I am coming”
milestone-from = booked for { $time }
milestone-until = by { $time }
visit-next-expected = { $name } is expected at { $from }. The next step is the check-in.
visit-next-waits-host = { $minutes ->
    [0] { $name } has just arrived. { $host } has to answer.
   *[other] { $name } has been waiting for { $minutes } min. { $host } has to answer.
}
visit-next-waits-agreement = { $name } has to sign “{ $agreement }”: at the tablet, on the page from the invitation, or on paper.
visit-next-waits-id = Reception has to check the identity document of { $name }.
visit-next-waits-check = { $name } has to wait until the checks are complete.
visit-next-stuck = { $name } is waiting, and the visit does not go on. Ask an operator.
visit-next-go-in = { $name } can go in with the pass.
visit-next-offline = { $name } is admitted, but the entrance has no connection and may stay closed. Meet them at the door.
visit-next-coming = { $host } is coming. Ask { $name } to wait at reception.
visit-next-entered = { $name } is in the building. There is nothing to do until the visit ends at { $until }.
visit-next-early = { $name } is early: the pass opens no door before { $from }.
visit-next-no-pass = { $name } is admitted, but has no pass that opens a door now.
visit-next-overstayed = The booked time ended at { $until }. Extend the visit, or sign { $name } out.
visit-next-away = { $name } is out, and can come back until { $until }.
visit-is-back = Came in again after signing out
visit-next-back = The visit is over, but its pass was used to enter again. { $name } may be in the building: tell the guards.
visit-next-gone = The visit is over. Nothing is left to do.
visit-next-refused = { $name } cannot go in. The visit is over.
visit-next-cancelled = The visit does not take place.
visit-next-missed = { $name } did not come. The invitation has ended.
visit-next-lockdown = The building is locked down. Let no visitor in. A pass may still open doors that have not confirmed the lockdown.
visit-next-evacuation = The building is being evacuated. Send visitors to the assembly point, and let no one in.

# The badge, and the pass on a phone
visit-badge-print = Print the badge
visit-badge-visitor = Visitor
visit-badge-car-park = Car park
visit-badge-format = Format
visit-badge-label = Label, 100 × 62 mm
visit-badge-sheet = Sheet with directions
guide-thanks = Thank you for your visit
guide-over = Your visit has ended, and so has your pass. Have a safe journey.
guide-coming = { $host } is coming to meet you. Please wait at reception.
guide-go-in = Please come in.
guide-entrance-offline = The entrance may not open for your pass at the moment. Please ask at reception, or call your host.
guide-go-to-room = Please come in, and go to { $room }.
guide-lockdown = The building is closed at the moment. Do not go in. If you are inside, follow the instructions of the staff.
guide-evacuation = The building is being evacuated. Do not go in. If you are inside, leave now and go to the assembly point.
guide-pass-ended = This pass is no longer valid. If your visit is not over yet, please ask at reception.
