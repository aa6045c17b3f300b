# Registers and their entries.
nav-registers = Processes
registers-processes = With stages
registers-lists = Lists
registers-none = There is no process or list for you yet.
registers-not-served = The gateways of this building need an update to show processes.
registers-set-up = Set up
register-views = Views
register-view-board = Board
register-view-list = List
register-view-figures = Figures
board-more = { $count } more
board-no-match = No open entry matches.
board-search-all = Search closed ones too
time-span-seconds = { $count } s
time-span-minutes = { $count } min
time-span-hours = { $count } h
time-span-days = { $count ->
    [one] { $count } day
   *[other] { $count } days
}

## Lists
entries-count = { $count ->
    [one] { $count } entry
   *[other] { $count } entries
}
entries-open = { $count } open
entries-usual-time = usually takes { $time }
entries-late = { $count } late
entries-stopped = { $count } stopped
entries-none = No entries.
entries-filter = Filter
entries-state-open = Open
entries-state-late = Late
entries-state-stopped = Stopped
entries-state-closed = Closed
entries-state-all = All
entries-missing = Open entries of these buildings are missing here: { $sites }.
entries-stale = No contact with { $sites }. What is shown from there may be old.
entries-days-wrong = Choose a first day that is not after the last one.

## Figures
figures-today = Today
figures-count = Entries
figures-count-help = { $open } open, { $abandoned } refused or broken off
figures-takes = Usual time
figures-takes-help = 9 of 10 within { $time }
figures-none-completed = None is completed yet
figures-median = Usual time (median)
figures-p90 = 9 of 10 within
figures-target = Target
figures-slowest = Slowest stage
figures-slowest-help = usually { $time }
figures-slowest-mark = Slowest
figures-per-day = Entries per day
figures-time-per-day = Usual time in { $unit }
figures-late-per-day = Late per day
figures-compare = Compare by
figures-no-value = Empty
figures-visits = Visits
figures-visits-per-day = Visits per day
figures-visits-late = Stayed longer than booked
figures-days-wrong = Choose 1 to 366 days, with the first day before the last one.

## An entry
entry-new = New entry
entry-add = Add
entry-cannot-add = You cannot add entries to this register.
entry-key-taken = There is already an entry with this value.
entry-no-label = Entry
entry-no-stage = Not begun
entry-state = State
entry-stage = Stage
entry-stages = Stages
entry-by-link = Answered through a link
entry-stopped = Stopped
entry-late = Late
entry-stale = May be old
entry-outcome-completed = Completed
entry-outcome-refused = Refused
entry-outcome-faulted = Failed
entry-outcome-cancelled = Broken off
entry-opened = Begun
entry-closed = Closed
entry-duration = Took
entry-target = Target { $time }
entry-due = due { $time }
entry-owner = Owner
entry-run = Run of the flow
entry-open = Open { $entry }
entry-work-stopped = { $subject } has stopped
entry-work-late = { $subject } is late: { $stage }
entry-choice-new = A new entry
entry-choice-none = None of these
entry-choice-retry = Try again
entry-choice-cancel = Break it off
entry-pass = Pass
entry-pass-help = The code opens this entry, after a login.
entry-pass-closed = No longer valid. Closed on { $time }.
entry-changes = Changes and remarks
entry-did-comment = Comment
entry-did-not-ok = Not OK
entry-did-correct = Corrected
entry-did-retry = Tried again
entry-did-go-on = Confirmed that the step has happened
entry-did-back = Sent back to “{ $stage }”
entry-did-close = Closed
done-entry-added = The entry is added.
done-entry-correct = The entry is corrected.
done-entry-retry = The step was started again.
done-entry-go-on = The step counts as done.
done-entry-back = The entry was sent back.
done-entry-close = The entry is closed.

## Repair
entry-stopped-because = This has stopped
entry-stopped-empty = A value that this step needs is empty.
entry-owner-repairs = Who can repair it: { $owner }.
entry-action-correct = Correct
entry-action-retry = Try again
entry-action-go-on = It happened, go on
entry-action-back = Back to a stage
entry-action-close = Close the entry
entry-help-go-on = The step at which it waits in “{ $stage }” counts as done, and is not carried out.
entry-help-back = The entry goes on from the stage that you choose. Approvals since then no longer count.
entry-help-close = Its remaining steps are not carried out, and it cannot be opened again.
entry-help-close-list = It leaves the list, and cannot be opened again.
entry-changed-meanwhile = Nothing was done, because the entry has changed meanwhile. Check it, then send this again.
entry-not-possible = This is not possible now.
entry-nothing-changed = No value was changed.
entry-cannot-go-on-decision = This step cannot be skipped: somebody has to decide.
entry-cannot-go-on-signature = This step cannot be skipped: it needs a signature.
entry-cannot-go-on-checks = This step cannot be skipped: its checklist has to be answered.
entry-cannot-go-on-access = This step cannot be skipped: it gives or ends access.
entry-cannot-go-on-policy = This step cannot be skipped: a policy applies to it.
entry-cannot-go-on-value = This step supplies a value. To go on without the step, first enter the value with “Correct”.
entry-cannot-go-on-several = Several steps are waiting, so none can be skipped.
entry-cannot-go-on-busy = This step is being carried out. Wait for its result.

## Import
entries-import = Import
entries-import-hint = Excel (.xlsx) or CSV, with these headings: { $headings }
entries-import-check = Check the file
entries-import-no-file = Choose a file that is not empty.
entries-import-refused = Nothing was imported. Correct these cells, and choose the file again
entries-import-why-duplicate = An earlier row has the same value.
entries-import-language = How does the file write numbers and days?
entries-import-language-en = 12,500 is twelve thousand five hundred
entries-import-language-de = 12.500 is twelve thousand five hundred, and 03/04 is 3 April
entries-import-ready = Checked, and not imported yet
entries-import-nothing = The file changes nothing
entries-import-added = New
entries-import-changed = Changed
entries-import-unchanged = Unchanged
entries-import-starts = The process starts for each new entry.
entries-import-confirm = { $count ->
    [one] Import { $count } entry
   *[other] Import { $count } entries
}
done-entries-imported = The entries are imported.

## The form of a register
resources-registers = Registers
resources-registers-short = The fields of processes and lists
resources-registers-help = A register is a list with fields. With a flow, its entries pass through stages.
resources-registers-new = New register
resources-column-owner = Owner
resources-column-fields = Fields
form-registers-owner = Owner
form-registers-owner-hint = Gets what has stopped or is late, and repairs it. Without one, the operators do.
form-registers-fields = Fields
form-registers-fields-hint = Details: the unit of a number, the choices or columns with “;” between them, or the linked register. The key names an entry; without a tick, the first field does.
form-registers-label = Name
form-registers-type = Type
form-registers-details = Details
form-registers-is_key = Key
form-registers-required = Required
form-registers-is_later = Filled in later
form-registers-personal = Personal
form-registers-formula = Formula
form-registers-short_name = Name in flows
form-registers-section-more-people = Who else sees and adds entries
form-registers-viewers = These roles see the entries
form-registers-viewers-hint = Without a choice: everybody who may see the building.
form-registers-editors = These roles add entries
form-registers-section-target = Target of a process
form-registers-amount = An entry should take at most
form-registers-unit = Unit
form-registers-after = The time runs after the stage
form-registers-kept_days = Days to keep closed entries
form-registers-kept_days-hint = Without a number: 730.
formula-add = Calculate …
formula-calculation = Calculation
formula-difference = { $a } − { $b }
formula-sum = { $a } + { $b }
formula-product = { $a } × { $b }
formula-quotient = { $a } ÷ { $b }
formula-share = { $a } in percent of { $b }
formula-deviation = Deviation of { $a } from { $b }, in percent
formula-own = Own expression
formula-number = A fixed number
formula-number-of = Number for { $letter }
formula-hint = A formula reads the numbers in the rows above it. For a longer calculation, add a field for each step.
formula-use = Use the formula
formula-remove = No formula
form-why-one-key = Tick “Key” for one field only.
form-why-nothing-asked = A new entry needs at least one field that is neither filled in later nor has a formula.
form-why-no-details = A choice, rows and a link need details: the choices, the columns, or the register.
form-why-needless-details = Only a number, a choice, rows and a link have details. Change the type, or empty the details.
form-field-type-text = Text
form-field-type-number = Number
form-field-type-yes-no = Yes or no
form-field-type-choice = Choice
form-field-type-day = Day
form-field-type-time = Day and time
form-field-type-period = Period
form-field-type-plate = Number plate
form-field-type-phone = Phone number
form-field-type-email = E-mail address
form-field-type-person = Person
form-field-type-device = Device
form-field-type-photo = Photo
form-field-type-signature = Signature
form-field-type-file = File
form-field-type-rows = Rows
form-field-type-entry = Link to an entry
