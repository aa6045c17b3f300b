# If a building is back within ten seconds of a fire alarm, the mesh gets that alarm too, and starts the plan again after the all-clear.
do:
  - until: ${ $now > .alarm_at + 11 }
