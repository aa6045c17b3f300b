# English texts of the web interface. Words of reception, guards and hosts, not of engineers.

# Navigation
nav-label = Main menu
nav-section = Pages of this section
nav-more = More
nav-home = Home
nav-security = Security
nav-inbox = Inbox
nav-overview = Overview
nav-administration = Administration
nav-buildings = Buildings
nav-visits = Visitors
nav-doors = Doors
nav-muster = Roll call
nav-devices = Devices
nav-flows = Flows
nav-audit = Records
nav-people = People
nav-help = Help
skip-to-content = Skip to the content

# Everywhere
edit = Edit
yes = Yes
no = No
optional = optional
cancel = Cancel
comment = Comment
reason = Reason
search = Search
more = Show more
print = Print
since = since { $time }
live-behind = No current data. As of %
live-lost = No connection. As of %
close = Close
hold-label = hold
switch-on = On
switch-off = Off
chart-empty = No values yet
chart-summary = { $label }: between { $low } and { $high }, from { $first } to { $last }
style-curve = Curve
style-bars = Columns
style-ranking = Ranking
style-choices = Choices
style-panel = Side panel
technical-details = Technical details
live-changes = Show changes
lockdown-since = Lockdown at { $site } since { $time }
lockdown-of-mesh = A lockdown was requested: { $time }
lockdown-of-mesh-help = Its flow locks no building: it only sends commands to the doors that it names. Check the doors.
work-doors-released = Fire. These doors have not confirmed that they are released. Open them by hand:
work-doors-locked_down = Lockdown. These doors have not confirmed that they are locked. Lock them by hand:
work-doors-normal = These doors have not confirmed their return to normal operation. Check them:
lockdown-until = until { $time }

# Errors
error-title = Something went wrong
error-not-found = This page does not exist
error-not-found-help = The address may have a typing mistake, or what it showed was removed.
error-forbidden = You are not allowed to do this
error-no-quorum = Changes are not possible right now
error-internal-help = The details are in the log of the gateway. Try again, or ask your site engineer.
download-failed = No file was saved:
download-interrupted = the connection was interrupted. Try again.
error-home = Go to the start page
error-retry = Try again

# Help
help-title = Manual
help-search = Search the manual
help-contents = Contents
help-found = { $count ->
    [one] One page found.
   *[other] { $count } pages found.
}
help-other-sections = { $count ->
    [one] One more section
   *[other] { $count } more sections
}
help-none = The manual has nothing about “{ $search }”. Try another word.

# The page of the visual language
style-title = Visual language
style-help = Every part that pages are made of. A colour has a meaning, and always comes with a word and a symbol.
style-text = Text
style-states = States and notes
style-banner = A note says what happened and what to do next.
style-buttons = Buttons
style-fields = Fields
refused-company = Enter the company of the visitor.
refused-email = Enter a valid e-mail address.
refused-plate = Enter a valid number plate.

# Errors of the API, by code. In English, the sentence of the API says more.
api-busy = The system is busy at the moment. Try again in a few seconds.
api-conflict = Something else has happened in the meantime. Look at the new state first.
api-forbidden = You do not have the permission for this. Ask an operator.
api-halted = The system has stopped at an internal error, and nothing can be changed. Tell an operator; doors keep working.
api-internal = An internal error occurred in the gateway. Try again, or ask your site engineer.
api-no-quorum = This cannot be done now, because a building that it needs cannot be reached. Try again when it is back.
api-no-mail-server = This gateway has no mail server. An operator can set one under Settings.
api-password-required = Nothing was changed. Enter the password: a stored one is used only with the server, port, encryption and user name that it was entered for.
api-not-found = This does not exist any more.
api-precondition-failed = Somebody else has changed this since you opened it. Reload it and repeat your change.
api-stopping = This gateway is being restarted. Try again in a moment.
api-timeout = The answer took too long. Check whether it has happened before you try again.
api-too-large = This is too large. Send less at once.
api-unknown-outcome = The connection was lost, so it is unknown whether this has happened. Check before you repeat it.
api-limit = A limit is reached.
api-unsupported = Not all gateways have the new version yet. Ask your site engineer.
error-more = What this means

# Smaller additions
done-visit-left = The visitor is checked out.
refused-until-in-the-past = This time is over. Enter the end of the visit.
visit-admitted = Can go in
done-work-gone = This has already been answered or withdrawn, or it is not for you.
audit-organisation = Organisation
audit-kinds = Kind of records
audit-everything = Everything
audit-all = All
audit-too-common = “{ $text }” has too many meanings, so records may be missing. Enter the full name under “Person” or “Door or device”.
audit-missing = The records of these buildings are stored at their own gateways: { $sites }.
offline = Not sent: there is no connection. What you typed is still here; try again.
choice-kind-area = Area
choice-kind-door = Door
choice-kind-room = Room
