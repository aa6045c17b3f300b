# Settings of the flow `attendance` in the example buildings. Its scenarios use them.
kind: settings
flow: spalla/attendance
site: hq
values:
  entrances: [ hq/turnstile-1, hq/turnstile-2 ]
  hr_staff: hr
