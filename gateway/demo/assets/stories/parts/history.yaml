# The last `days`. The gateways do all of this work, while their clock jumps from one moment to the next. A day takes some seconds, so
# before the last week, only Mondays and Thursdays have work.
do:
  - { file: company/rules.yaml, save: text }
  - request: { at: hq, path: /apply, body: '${ .text }' }
  - each: >-
      ${ ($now / 86400 | floor) as $first | .days as $days
         | [ range(1; $days) | (($first + . + 3) % 7) as $weekday
             | select($weekday == 0 or $weekday == 3 or ($weekday < 5 and $days - . < 7))
             | { number: ., midnight: (($first + .) * 86400), leaves_door_open: false } ]
         | if length > 0 then .[length / 3 | floor].leaves_door_open = true else . end }
    play: working-day
  - { set: { time: '${ $now + .days * 86400 }' }, do: [ play: jump ] }
  # Until the monitor has seen the new reading, the last jump would count as silence.
  - { request: { at: plant, path: /monitors/plant/cold-store }, save: monitor, until: '${ .monitor.data.state == "fine" }' }
  - { file: company/rules.yaml, save: text }
  - request: { at: hq, path: /apply, body: '${ .text | sub("silent_after: P7D"; "silent_after: PT15M") }' }
  - each:
      - { hours: 3, lorry: { plate: J-GL 712, driver: Emil Roth, phone: '+491550000201', order: PO-2001, supplier: Jena Glass } }
      - { hours: 5, lorry: { plate: P-TR 48, driver: Bea Kranz, phone: '+491550000202', order: PO-2002, supplier: Baltic Freight } }
    set: { slot: '${ ($now / 3600 | floor) * 3600 + .hours * 3600 }' }
    do: [ play: lorry-book ]
