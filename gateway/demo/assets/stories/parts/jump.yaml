# Moves the clock forward to `time`. A gateway follows when it has compared its clock with the others again, which takes a second.
do:
  - clock: ${ .time }
  - set: { time: '${ $now - 1 | todate }' }
  - pause: 900
  - each: [ { building: hq }, { building: plant }, { building: depot } ]
    request: { at: '${ .building }', path: '/pools/plant-docks?limit=1' }
    save: pool
    until: ${ .pool.data.now >= .time }
