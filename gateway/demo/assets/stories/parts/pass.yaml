# The visitor shows the pass at `reader`. Returns when the gateway has recorded the opening of a door at `place`.
do:
  - event: { device: '${ .reader }', name: presented, data: { time: '${ $now | todate }', token: '${ .pass }' } }
  - request: { at: hq, path: '${ "/visits/" + .case }' }
    save: visit
    until: ${ .place as $place | any(.visit.steps[]; .kind == "door-granted" and .place == $place) }
