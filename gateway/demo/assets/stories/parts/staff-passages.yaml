# The card readers report that some of the staff came this morning, and that they leave now.
do:
  - each: >-
      ${ .number as $number | [ { direction: "in", time: (.midnight + 6 * 3600 + .wait * 240) }, { direction: "out", time: $now } ]
         | map(. + ({ reader: "hq", card: (7700100 + $number % 14) }, { reader: "plant", card: (7700114 + $number % 7) })) }
    event:
      device: ${ .reader + "/card-reader" }
      name: admitted
      data: { card: '${ .card | tostring }', direction: '${ .direction }', time: '${ .time | todate }', historical: true }
