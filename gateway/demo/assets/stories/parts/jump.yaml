# Moves the clock forward to `time`. A gateway follows when it has compared its clock with the others again.
do:
  - { cold-store: { until: '${ .time }', door_closed_at: '${ .door_closed_at }' }, save: celsius, until: true }
  - clock: ${ .time }
  - set: { time: '${ $now - 1 | todate }' }
  - each: [ { building: hq }, { building: plant }, { building: depot } ]
    request: { at: '${ .building }', path: '/pools/plant-docks?limit=1' }
    save: pool
    until: ${ .pool.data.now >= .time }
  - state: { device: plant/temperature-2, property: temperature, value: '${ .celsius }' }
