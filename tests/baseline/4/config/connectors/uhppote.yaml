# Access control: one UHPPOTE Wiegand controller (UT0311), over its UDP protocol as the uhppoted project describes it.
# Ran against: uhppote-simulator.
# There is no login. A level is the number of one door.
kind: connector
name: uhppote
version: 2
title: UHPPOTE
parameters:
  host: { title: IP address of the controller, example: 192.0.2.20 }
  serial: { title: Serial number of the controller, example: '405419896' }
# A path is the code of a function. A body, and `data` of a response, are the bytes after the serial number, in hex.
base: 'uhppote://{host}/{serial}'
limits: { concurrent: 1, timeout_ms: 2000 }
check: { path: /32 }
check_passed: '(.data | test("^20[0-9]{12}"))? // false'
doors:
  door_profile: uhppote-door
  door_id: { type: string, pattern: '^[1-4]$', title: 'Number of the door at the device, from 1' }
  # Numbers begin with their lowest byte. Dates are decimal digits, in the time of the building; the controller knows no zones.
  functions: |
    def data: .data | strings;
    def number: explode | map(if . > 96 then . - 87 else . - 48 end) as $digits
      | reduce range(length - 2; -1; -2) as $at (0; . * 256 + $digits[$at] * 16 + $digits[$at + 1]);
    def bytes: tonumber as $number
      | [ (1, 256, 65536, 16777216) | ($number / . | floor) % 256 | (. / 16 | floor), . % 16 | if . > 9 then . + 87 else . + 48 end ] | implode;
    def offset: . as $at | [ $offsets[] | select(.[0] <= $at) ][-1][1];
    def digits: . + offset | strftime("%Y%m%d%H%M%S");
    def wall: "\(.[:4])-\(.[4:6])-\(.[6:8])T\(.[8:10]):\(.[10:12]):\(.[12:14])Z" | fromdate;
    def day($later): (. + "000000" | wall + $later | . - (. - (. - 50400 | offset) | offset))? // null;
  # A code is the result of a card, or else the reason of the event, in decimal.
  reported_as:
    admitted: [ granted, '1' ]
    refused: [ denied, '5', '6', '7', '8', '9', '10', '11', '12', '13', '15', '18' ]
    duress: [ '34' ]
    held: [ '37' ]
    forced: [ '38' ]
    fire-suspected: [ '39' ]
    tampered: [ '41' ]
    burglary: [ '42' ]
    panic: [ '43' ]
  ignored_codes:
    openings-without-a-person: [ '20', '25', '44', '45' ]
    door-states-and-modes: [ '23', '24', '30', '31', '32', '33', '40' ]
    states-of-the-controller: [ '0', '28', '29' ]
  commands:
    unlock:
      steps: [ { request: { method: POST, path: /40, body: '"0" + .door' }, keep: 'data | select(.[:2] == "01") | {}' } ]
      examples: [ { with: { door: '2' }, exchanges: [ { request: POST /40, body: '02', response: { data: '01' } } ] } ]
    # A mode is set together with the length of an opening, which must stay.
    release:
      steps:
        - &delay
          request: { method: POST, path: /82, body: '"0" + .door' }
          searches: true
          keep: 'data | select(.[1:2] == $with.door) | { delay: .[4:6] }'
        - { request: { method: POST, path: /80, body: '"0\(.door)01\(.delay)"' }, keep: 'data | select(.[1:4] == $with.door + "01") | {}' }
      examples:
        - with: { door: '2' }
          exchanges: [ &mode { request: POST /82, response: { data: '020307' } }, { request: POST /80, body: '020107', response: { data: '020107' } } ]
    keep-closed:
      steps:
        - *delay
        - { request: { method: POST, path: /80, body: '"0\(.door)02\(.delay)"' }, keep: 'data | select(.[1:4] == $with.door + "02") | {}' }
      examples: [ { with: { door: '2' }, exchanges: [ *mode, { request: POST /80, body: '020207', response: { data: '020207' } } ] } ]
    resume:
      steps:
        - *delay
        - { request: { method: POST, path: /80, body: '"0\(.door)03\(.delay)"' }, keep: 'data | select(.[1:4] == $with.door + "03") | {}' }
      examples: [ { with: { door: '2' }, exchanges: [ *mode, { request: POST /80, body: '020307', response: { data: '020307' } } ] } ]
access:
  limits: { door_levels: true, by_card: true, cards_max: 8, card_length_max: 10, pins: false, name_bytes_max: 0, precision_seconds: 86400, id_max: 4294967294 }
  put:
    steps:
      - &clock { request: { path: /32 }, keep: 'data | { ahead: (wall - $now - ($now | offset) | if abs > 120 then . else 0 end) }' }
      - { when: '.ahead != 0', request: { method: POST, path: /30, body: '$now | digits' } }
      - request:
          method: POST
          path: /50
          body: >-
            .levels as $doors | if $doors - [ "1", "2", "3", "4" ] != [] then error("a level must be the number of one door") else . end
            | (.id | bytes) + (.from | digits[:8]) + (.until - 1 | digits[:8]) + ([ "1", "2", "3", "4" | if IN($doors[]) then "01" else "00" end ] | add)
    examples:
      - with: { id: '12304567', levels: [ '1', '3' ], from: 1767225600, until: 1767398400 }
        exchanges:
          - &late { request: GET /32, response: { data: '20251231230000' } }
          - { request: POST /30, body: '20260101000000' }
          - { request: POST /50, body: &card b7c0bb00202601012026010201000100, response: { data: '01' } }
  remove:
    steps: [ { request: { method: POST, path: /52, body: '.id | bytes' } } ]
    examples: [ { with: { id: '12304567' }, exchanges: [ { request: POST /52, body: b7c0bb00, response: { data: '01' } } ] } ]
  # A wrong clock moves the validity, so a comparison reports it. A door with more than 1 has a time profile, which Spalla never sends.
  read:
    steps:
      - request: { method: POST, path: /5a, body: '.id | bytes' }
        searches: true
        keep: 'data | if .[:8] == ($with.id | bytes) then { card: . } elif .[:8] == "00000000" then {} else empty end'
      - *clock
    returns: >-
      . as { $id, $ahead } | .card | values
      | { cards: [ $id ], from: (.[8:16] | day(-$ahead)), until: (.[16:24] | day(86400 - $ahead)),
          levels: [ range(1; 5) as $door | .[22 + $door * 2:][:2] | select(. != "00") | if . == "01" then "\($door)" else "profile" end ] }
    examples:
      - with: { id: '12304567' }
        exchanges: [ &found { request: POST /5a, response: { data: *card } }, &time { request: GET /32, response: { data: '20260101000009' } } ]
        output: { cards: [ '12304567' ], levels: [ '1', '3' ], from: 1767225600, until: 1767398400 }
      - with: { id: '12304567' }
        exchanges: [ *found, *late ]
        output: { cards: [ '12304567' ], levels: [ '1', '3' ], from: 1767229200, until: 1767402000 }
      - { with: { id: '7' }, exchanges: [ { request: POST /5a, response: { data: '00000000' } }, *time ] }
  # Deleted cards leave gaps, so places are read until all cards are counted, or one was never used.
  list:
    steps:
      - { request: { path: /58 }, keep: 'data | { left: ((.[:8] | number) - ($with.page.seen // 0)), at: ($with.page.at // 1), places: [] }' }
      - each: 'range(.at; .at + ([ .left, 50 ] | min))'
        request: { method: POST, path: /5c, body: '.item | bytes' }
        searches: true
        keep: 'data | { places: ($with.places + [ .[:8] | number ]) }'
    returns: >-
      (.places - [ 0, 4294967295 ]) as $cards | { records: [ { id: $cards[] } ],
        next: (if ($cards | length) < .left and .places[-1] != 0
               then { at: (.at + (.places | length)), seen: (.page.seen + ($cards | length)) } else null end) }
    examples:
      - exchanges:
          - { request: GET /58, response: { data: '02000000' } }
          - { request: POST /5c, response: { data: ffffffff } }
          - { request: POST /5c, body: '02000000', response: { data: *card } }
        output: { records: [ { id: 12304567 } ], next: { at: 3, seen: 1 } }
streams:
  status:
    transport: poll
    every: PT5S
    read:
      steps:
        - { request: { path: /20 }, keep: 'data | { contacts: .[40:48] }' }
        - each: '.doors[]'
          request: { method: POST, path: /82, body: '"0" + .item' }
          searches: true
          keep: >-
            data | { states: ($with.states + [ select(.[1:2] == $with.item)
              | { door: $with.item, mode: ({ "01": "held-open", "02": "held-shut" }[.[2:4]] // "normal"),
                  open: ($with.contacts[($with.item | tonumber) * 2 - 2:][:2] == "01") } ]) }
      returns: '{ states }'
      examples:
        - with: { doors: [ '2' ] }
          exchanges: [ &status { request: GET /20, response: { data: '0100000001010202b7c0bb00202601010000040100010000' } }, *mode ]
          output: { states: [ { door: '2', mode: normal, open: true } ] }
  # Events are read by their number. Without a position, it first goes back until one is older than `since`, or overwritten (kind ff).
  events:
    transport: poll
    every: PT2S
    read:
      steps:
        - request: { path: /20 }
          keep: >-
            data | (.[:8] | number) as $last | (($with.cursor | values | select(.at <= $last + 1)) // { at: $last, back: true })
            | { $last, at: ([ .at, 1 ] | max), back: (.back and .at > 1), found: [] }
        - { when: '.at <= .last', request: { path: /32 }, keep: 'data | { east: (wall - $now) }' }
        - each: 'if .back then .at else range(.at; [ .at + 20, .last + 1 ] | min) end'
          request: { method: POST, path: /b0, body: '.item | bytes' }
          searches: true
          keep: 'data | { found: ($with.found + [ { row: ., time: ((select(.[8:10] != "ff") | .[24:38] | wall - $with.east)? // 0) } ]) }'
      returns: >-
        if .back then { events: [], more: true, cursor: (if .found[0].time >= .since then { at: (.at - 20), back: true } else { at } end) }
        else (.at + (.found | length)) as $at | { cursor: { $at }, more: ($at <= .last), events: [ .found[] | .time as $time | .row
          | select(.[8:10] | IN("00", "ff") | not)
          | ({ "0101": "granted", "0100": "denied" }[.[8:12]] // (.[38:40] | number | tostring)) as $code
          | { door: (if .[13:14] == "0" then "*" else .[13:14] end), $code, id: .[:40], $time,
              data: (if $code | IN("granted", "denied", "1") then { card: (.[16:24] | number | tostring), direction: { "02": "out" }[.[14:16]] } else {} end) } ] } end
      examples:
        - with: { since: 1767225000 }
          exchanges: [ *status, *time, { request: POST /b0, body: '01000000', response: { data: &swipe '0100000001010202b7c0bb002026010100000401' } } ]
          output:
            cursor: { at: 2 }
            more: false
            events: [ { door: '2', code: granted, id: *swipe, time: 1767225595, data: { card: '12304567', direction: out } } ]
