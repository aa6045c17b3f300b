# Roll call
undo = Undo
muster-title = Roll call
muster-all = All
muster-open = Not seen
muster-safe = Safe
muster-needs-help = Needs help
muster-missing = Missing
muster-show = Show
muster-search = Name, company or door
muster-empty = No one is known to be inside.
muster-none = No one matches.
muster-add = Somebody is not on the list
muster-added = Added by hand
muster-unrecorded = No door has recorded them
muster-left = Has left
muster-last-door = Last door: { $door }, { $time }
muster-arrived = Arrived { $time }
muster-offline = No connection. List as of %.
muster-waiting = Marks to send later: %.
muster-unsent = not sent yet
muster-out-of-date = { $site } cannot be reached. This list can be out of date: people who have come or gone since are not shown correctly.
muster-as-reported = These people were inside when { $site } last reported. The list can be out of date.
muster-on-paper = This gateway cannot show or record who is safe: print the list and tick it off.
muster-doubt-forbidden = Your role does not let you see the roll call of this building.
muster-doubt-unreadable = The roll call of this building cannot be read.
muster-doubt-without-marks = This gateway does not know who is safe in this building.
muster-doubt-out-of-date = This building cannot be reached, so its roll call can be out of date.
muster-doubt-doors-offline = A door of this building does not report who comes and goes, so its roll call may lack people.
muster-ask-wardens = Before you answer, ask its fire wardens whether anybody is missing.
muster-marks-elsewhere = The building keeps the marks.
muster-no-quorum = This gateway cannot record marks right now. They are kept on this phone and sent later.
muster-partial = There are too many people for one page. The numbers and the search include everybody; the search needs a connection.
muster-doors-offline = People may be missing from this list: at least one door has not reported who comes and goes since { $time }.
muster-isolated = The building is cut off from the others. The list shows what its own doors report, and what was known before.
muster-printed = Printed on { $date } at { $time }
muster-finish = Finish the roll call
muster-finish-help = In progress since { $time }. The marks are removed from this list, and the records keep them. During an emergency, people who are missing or need help stay on the list.
muster-finish-later = You can finish it after the all-clear.
muster-remove-question = Remove % from the roll call? No one will look for this person. To change the mark, press another one instead.
muster-finish-open = { $count ->
    [one] One person is not marked as safe.
   *[other] { $count } people are not marked as safe.
}
done-muster-finished = The roll call is finished.
record-muster-marked = { $who } marked { $what }: { $state }
record-muster-finished = { $who } finished the roll call at { $what }
record-muster-links-sent = { $who } sent a message to { $reached } of { $recipients } people on the roll call
muster-help = Help
muster-call = Call
all-clear-too-few = { $count ->
    [one] Only one person has the role of the fire chiefs, so that person gives the all-clear alone.
   *[other] Only { $count } people have the role of the fire chiefs, so their votes are enough.
} Give the role to more people, or lower this number.
cover-fire-no-panel = This building has no fire alarm panel that reports to Spalla, so a fire here releases no door. Add it under Set-up, “Doors in a fire”.

# A warden’s message, and the page behind its link
muster-message-all = Message everybody
muster-links-help = Everybody who is not marked as safe gets a message with their own link to answer. Answers appear on the roll call.
muster-links-subject = Subject
muster-links-text = Message
muster-links-default-subject = Are you safe? Roll call at { $site }
muster-links-default-text = The fire wardens of { $site } are checking that everybody is safe. Leave the building and go to the muster point. Then open this link and answer.
muster-links-lockdown-text = { $site } is locked down. Follow the instructions of security. When you are in a safe place, open this link and answer.
muster-links-send = Send the message
muster-links-sent = At { $time }, { $reached } of { $people } people were sent a link to answer.
muster-links-outcome = Sent to { $reached } of { $people }. They stay on the list until they answer or you mark them.
muster-links-missed = Not reached: call them or look for them
muster-links-no-mail = This gateway cannot send messages. Call people by tapping their name on the roll call.
muster-links-all-safe = Everybody on the roll call is marked as safe.
safe-title = Are you safe?
safe-help = Answer once you are in a safe place. The fire wardens stop looking for you if you are safe.
safe-yes = I am safe
safe-no = I need help
safe-is-safe = You are marked as safe.
safe-stay = Stay in a safe place until the all-clear.
safe-needs-help = The roll call shows that you need help.
safe-call = This does not call the emergency services. Call them now.
safe-unreachable = The roll call cannot be reached
safe-not-recorded = Assume that your answer was NOT recorded.
safe-unreachable-help = Report to a fire warden in person. If you need help, call the emergency services.
safe-over = This link no longer works
safe-over-help = Its roll call is over, or the link is incomplete or withdrawn. If there is an emergency, report to a fire warden in person.

# Reports of roll calls
drill-reports = Past roll calls
drill-reports-of = Past roll calls at { $site }
drill-title = Roll call report: { $site }
drill-report-title = Drill report: { $site }
drill-is = This is a drill.
drill-is-help = Messages and the report say so. An alarm more than 15 minutes after this label counts as real.
drill-announce = Label as a drill
drill-withdraw = Remove the drill label
drill-subject = Drill: are you safe? Roll call at { $site }
drill-call = This does not call the emergency services. If you really need help, call them now.
record-muster-drill-announced = { $who } labelled the roll call at { $what } a drill
record-muster-drill-withdrawn = { $who } removed the drill label from the roll call at { $what }
drill-open = Open the report
drill-last = Last roll call: { $time }
drill-none = No roll call has been finished yet. Each one leaves a report here.
drill-finished-by = Finished by { $name }
drill-expired = Ended by itself, after 12 hours or at the next emergency
drill-safe-of = { $safe } of { $people } safe
drill-of = of { $people }
drill-only-marked = People without a mark were not recorded at the end of this roll call, so the report has only those with one.
drill-cut = People who were not seen, and are counted but not named: { $count }.
drill-duration = Duration
drill-duration-help = from the first mark
drill-curve = People marked as safe
drill-csv = CSV file
drill-name = Name
drill-company = Company
drill-state = Result
drill-time = Time
drill-by = Marked by
drill-by-link = Own answer
drill-visitor = Visitor
drill-unknown = Name no longer known
