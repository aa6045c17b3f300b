## The search for everything

find-title = Search
find-keys = Ctrl K
find-hint = Name, number plate, door or page
find-results = Results
find-count = { $count ->
    [one] 1 result
   *[other] { $count } results
}
find-nothing = Nothing current found.
find-failed = The search has failed. Press Enter to try again, or reload the page.
find-actions = Actions
find-pages = Pages and settings
find-entries = Open entries
find-closed-entries = Closed entries
find-devices = Doors and devices
find-further = Search further
find-check-in = Check in { $name }…
find-check-out = Check out { $name }…
find-all-people = All { $count } people
find-more = More results
find-all-visits = In all visits, also earlier ones
find-all-entries = In all entries, also closed ones
find-in-help = In the manual
