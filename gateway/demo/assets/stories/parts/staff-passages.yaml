# Some of the staff come or go, as `direction` says.
do:
  - each: '${ [ { reader: "hq", card: (7700100 + .number % 14) }, { reader: "plant", card: (7700114 + .number % 7) } ] }'
    event: { device: '${ .reader + "/card-reader" }', name: admitted, data: { card: '${ .card | tostring }', direction: '${ .direction }' } }
