# The working days of the last `days`. The gateways do all of this work, while their clock jumps from one moment to the next.
do:
  - play: processes
  - { file: company/rules.yaml, save: text }
  - request: { at: hq, path: /apply, body: '${ .text }' }
  - each: >-
      ${ ($now / 86400 | floor) as $first | [ range(1; .days) | { number: ., midnight: (($first + .) * 86400) } | select((.midnight / 86400 + 3) % 7 < 5) ] }
    play: working-day
