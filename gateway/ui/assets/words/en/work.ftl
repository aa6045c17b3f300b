# Work
work-title = My work
work-mine = Mine
work-all = Everyone’s
work-none = Nothing to do.
work-start = Start a request
work-open = Open
form-hint-time = In the time of the building.
form-hint-zone = Time zone: { $zone }
form-hint-lines = One in each line.
form-hint-document = As YAML or JSON.
work-complete = Done
work-visit = Show the visit
work-needs-role = This is for you, but none of your roles lets you answer in this building. Ask an operator for a role such as Host.
work-not-yours = Only { $who } can answer this.
work-covers-holders = For
work-covers-areas = Areas
work-covers-until = At most until
work-votes = { $count } of { $needed } votes
done-work-completed = Thank you. Your answer was recorded.

# Approval link
approval-title = A question for you
approval-locked = The building has been locked down since { $time }. The visitor must not come in until the lockdown ends.
approval-answered = This has already been answered
approval-approved = Approved
approval-declined = Declined
approval-withdrawn = This is no longer needed
approval-withdrawn-help = The question was answered by somebody else, or the visitor has left. You can close this page.
