# Access control: one ZKTeco controller or terminal with the firmware for access control (Security PUSH 3).
# Ran against: examples written from public descriptions and Spalla's own simulated controller only.
# There is no login: the controller calls a gateway. A level is the number of one door.
kind: connector
name: zkteco
version: 2
title: ZKTeco
parameters:
  source: { title: IP address of the controller, example: 192.0.2.20 }
  serial: { title: Serial number of the controller, example: CJXK201560245 }
  plan: { title: Number of the schedule template that allows all hours, default: '1' }
# A body is a list of commands, and its response has their `results`. A request without a body waits for events.
base: 'zkteco://{source}/{serial}'
limits: { concurrent: 8, timeout_ms: 18000 }
check: { method: POST, path: /commands, body: '[ "GET OPTIONS LockCount" ]' }
check_passed: '(.results[0].rows[0].lockcount)? // false'
doors:
  door_profile: zkteco-door
  door_id: { type: string, pattern: '^[1-8]$', title: 'Number of the door at the device, from 1' }
  # A controller without a lockdown has none to end. Only `resume` sends a command after asking for `LockCount`.
  refusal: >-
    (.results[0].rows // [] | add) as $options | select($options.lockcount == null or ($options.accsupportfunlist // "")[2:3] == "1")
    | first(.results[].code | select(. < 0) | "code \(.)")
  # The code of a search is the number of its rows. Times count from 2000 in months of 31 days, on the display of the controller.
  # Places of `AccSupportFunList`: 2, it has a lockdown; 15, a right names one door, not a mask; 26, it also names the controller.
  # `$now` is the start of a long poll and `age` is of its end, so a small `drift` is no error of the clock.
  functions: |
    def rows: if .code >= 0 and .code <= (.rows | length) then .rows else error("the controller cannot list a table, code \(.code)") end;
    def search($table; $filter): "DATA QUERY tablename=\($table),fielddesc=*,filter=\($filter)";
    def supports($place): (.options.accsupportfunlist // "")[$place:$place + 1] == "1";
    def hex: [ tonumber | recurse(. / 16 | floor; . > 0) % 16 | if . > 9 then . + 87 else . + 48 end ] | reverse | implode;
    def unhex: reduce (ascii_downcase | explode[]) as $digit (0; . * 16 + $digit - if $digit > 96 then 87 else 48 end);
    def bit: [ 1, 2, 4, 8, 16, 32, 64, 128 ][tonumber - 1];
    def wall: .[:10] + "T" + (.[11:] + ":00")[:8] + "Z" | fromdate;
    def site_offset: . as $at | [ $offsets[] | select(.[0] <= $at) ][-1][1];
    def east: if .state.time then ((.state.time | wall) + .age - $now) / 900 | round * 900 else $now | site_offset end;
    def drift: if .state.time then (.state.time | wall) + .age - $now - east | if abs > 30 then . else 0 end else 0 end;
    def offset($east): if $east == ($now | site_offset) then site_offset else $east end;
    def instant($east): . - (. - (. - 50400 | offset($east)) | offset($east));
    def packed($east): (. + offset($east)) as $wall | $wall | todate[:10] | split("-") | map(tonumber)
      | ((.[0] - 2000) * 372 + (.[1] - 1) * 31 + .[2] - 1) * 86400 + $wall % 86400;
    def unpacked($east): (tonumber? | select(. > 0)) as $count | ($count / 86400 | floor) as $days
      | "\(2000 + ($days / 372 | floor))-\("0\(($days % 372 / 31 | floor) + 1)"[-2:])-01 00:00" | wall + $days % 31 * 86400 + $count % 86400 | instant($east);
    def stripped: (select(.rights != []) | "DATA DELETE userauthorize Pin=\(.id)"), (select(.extra != []) | "DATA DELETE mulcarduser Pin=\(.id)");
  # A code is the number of the event.
  reported_as:
    admitted: [ '0', '1', '2', '3', '14', '15', '16', '17', '18', '19', '101', '103', '203', '207', '208', '215', '216', '222' ]
    refused: [ '21', '22', '23', '24', '25', '27', '29', '30', '33', '34', '35', '38', '39', '41', '42', '44', '45', '48', '49', '53', '63',
      '73', '74' ]
    duress: [ '101', '103' ]
    forced: [ '102' ]
    held: [ '28' ]
    tampered: [ '100' ]
  ignored_codes:
    openings-without-a-person: [ '4', '5', '8', '202', '205' ]
    door-states-and-modes: [ '6', '7', '9', '10', '11', '12', '13', '36', '37', '200', '201', '204', '209', '255' ]
    steps-before-a-decision: [ '20', '26', '31', '32', '223' ]
    states-of-the-controller: [ '105', '206', '214', '700' ]
    auxiliary-inputs: [ '220', '221' ]
  commands:
    unlock:
      steps: [ { request: { method: POST, path: /commands, body: '[ "CONTROL DEVICE 010\(.door | tonumber)0105" ]' }, keep: &done '.results | arrays | {}' } ]
      examples:
        - { with: { door: '2' }, exchanges: [ { request: POST /commands, body: [ CONTROL DEVICE 01020105 ], response: &ok { results: [ { code: 0, rows: [] } ] } } ] }
        - { with: { door: '2' }, exchanges: [ { request: POST /commands, response: { results: [ { code: -28 } ] } } ], error: code -28 }
    keep-closed:
      steps: [ { request: { method: POST, path: /commands, body: '[ "CONTROL DEVICE 060\(.door | tonumber)0100" ]' }, keep: *done } ]
      examples: [ { with: { door: '2' }, exchanges: [ { request: POST /commands, body: [ CONTROL DEVICE 06020100 ], response: *ok } ] } ]
    resume:
      steps:
        - request: { method: POST, path: /commands, body: '[ "GET OPTIONS LockCount,AccSupportFunList", "CONTROL DEVICE 060\(.door | tonumber)0000" ]' }
          keep: *done
      examples:
        - with: { door: '2' }
          exchanges:
            - request: POST /commands
              body: [ 'GET OPTIONS LockCount,AccSupportFunList', CONTROL DEVICE 06020000 ]
              response: { results: [ &locks { code: 0, rows: [ { lockcount: '2', accsupportfunlist: '001' } ] }, { code: 0 } ] }
        - { with: { door: '2' }, exchanges: [ { request: POST /commands, response: { results: [ { code: 0, rows: [ { lockcount: '2' } ] }, { code: -1 } ] } } ] }
        - { with: { door: '2' }, exchanges: [ { request: POST /commands, response: { results: [ *locks, { code: -1 } ] } } ], error: code -1 }
access:
  limits: { door_levels: true, cards_max: 1, card_length_max: 10, pins: false, name_bytes_max: 24, precision_seconds: 1, id_max: 999999999 }
  put:
    steps:
      # Not every controller has the last two tables.
      - &find
        request:
          method: POST
          path: /commands
          body: >-
            [ "GET OPTIONS DateFmtFunOn,MulCardUserFunOn,AccSupportFunList", search("user", "userauthorize", "mulcarduser"; "Pin=\(.id)"),
              (select(.levels) | search("DevProperty"; "*")) ]
        searches: true
        tolerate: [ 200 ]
        keep: >-
          def own: rows | map(select(.pin == $with.id));
          east as $east | .results | arrays | (.[0].rows | add | values) as $options | ($options.mulcarduserfunon == "1") as $has_table
          | { $east, $options, $has_table, user: (.[1] | own[0]), rights: (.[2] | own), extra: (if $has_table then .[3] | own else [] end),
              device: (first(.[4].rows[]? | select(.sn == $parameters.serial) | .id | tonumber) // 1) }
      # A write could take the card from somebody else.
      - request:
          method: POST
          path: /commands
          body: >-
            if .options.datefmtfunon != "1" then error("this firmware cannot end access at a time of day; update it")
            elif (.east | abs) > 50400 then error("the date of the device is wrong; set its clock")
            elif any(.levels[]; test("^[1-8]$") | not) then error("a level must be the number of one door")
            elif .cards[0] | test("^[0-9]+$") | not then error("a card must be one decimal number; check the card format")
            elif .has_table then [ search("mulcarduser"; "CardNo=\(.cards[0] | hex | ., ascii_upcase)") ]
            else [ search("user"; "CardNo=\(.cards[0] | tonumber)") ] end
        searches: true
        keep: >-
          .results | arrays | { is_taken: any(.[] | rows[];
            .pin != $with.id and (.cardno | if $with.has_table then unhex else tonumber? end) == ($with.cards[0] | tonumber)) }
      # The rights go first and return last, so that no door is ever joined with the validity of another.
      - request:
          method: POST
          path: /commands
          body: >-
            if .is_taken then error("somebody else has the card there") else . end | . as { $id, $east }
            | [ stripped,
                "DATA UPDATE user CardNo=\(if .has_table then "" else .cards[0] | tonumber end)\tPin=\($id)\tPassword=\tGroup=0"
                  + "\tStartTime=\(.from | packed($east))\tEndTime=\(.until - 1 | packed($east))\tName=\(.name | explode | map([ ., 32 ] | max) | implode)",
                (select(.has_table) | "DATA UPDATE mulcarduser Pin=\($id)\tCardNo=\(.cards[0] | hex)\tLossCardFlag=0\tCardType=0") ]
        keep: *done
      # A request of its own, so that neither opens a door if it arrives after a removal.
      - request:
          method: POST
          path: /commands
          body: >-
            .id as $id | (if supports(26) then "\tDevID=\(.device)" else "" end) as $device
            | [ (if supports(15) then .levels[] else .levels | map(bit) | add end
                 | "DATA UPDATE userauthorize Pin=\($id)\tAuthorizeTimezoneId=\($parameters.plan | tonumber)\tAuthorizeDoorId=\(.)\($device)") ]
        keep: *done
    examples:
      - with: &record { id: '901', name: Ada Berg, cards: [ '4711' ], levels: [ '1', '3' ], from: 1767225600, until: 1767229200 }
        exchanges:
          - &terminal
            request: POST /commands
            response:
              state: { time: '2026-01-01 05:29:50' }
              age: 10
              results:
                - { code: 0, rows: [ { datefmtfunon: '1' } ] }
                - { code: 1, rows: [ { pin: '901', name: Ada Berg, cardno: '815', starttime: '835680600', endtime: '835684199' } ] }
                - { code: 1, rows: [ { pin: '901', authorizetimezoneid: '1', authorizedoorid: '3' } ] }
                - { code: -629, rows: [] }
          - &free { request: POST /commands, response: *ok }
          - request: POST /commands
            body:
              - DATA DELETE userauthorize Pin=901
              - "DATA UPDATE user CardNo=4711\tPin=901\tPassword=\tGroup=0\tStartTime=835680600\tEndTime=835684199\tName=Ada Berg"
            response: *ok
          - request: POST /commands
            body:
              - "DATA UPDATE userauthorize Pin=901\tAuthorizeTimezoneId=1\tAuthorizeDoorId=5"
            response: *ok
      - with: *record
        exchanges:
          - &panel
            request: POST /commands
            response:
              results:
                - { code: 0, rows: [ { datefmtfunon: '1', mulcarduserfunon: '1', accsupportfunlist: '000000010000000100000000001' } ] }
                - { code: 1, rows: [ { pin: '901', name: '', cardno: '', starttime: '0', endtime: '0' } ] }
                - { code: 1, rows: [ { pin: '901', authorizetimezoneid: '1', authorizedoorid: '3' } ] }
                - { code: 1, rows: [ { pin: '901', cardno: 32F, losscardflag: '0' } ] }
                - { code: 1, rows: [ { id: '7', sn: CJXK201560245 } ] }
          - *free
          - request: POST /commands
            body:
              - DATA DELETE userauthorize Pin=901
              - DATA DELETE mulcarduser Pin=901
              - "DATA UPDATE user CardNo=\tPin=901\tPassword=\tGroup=0\tStartTime=835660800\tEndTime=835664399\tName=Ada Berg"
              - "DATA UPDATE mulcarduser Pin=901\tCardNo=1267\tLossCardFlag=0\tCardType=0"
            response: *ok
          - request: POST /commands
            body:
              - "DATA UPDATE userauthorize Pin=901\tAuthorizeTimezoneId=1\tAuthorizeDoorId=1\tDevID=7"
              - "DATA UPDATE userauthorize Pin=901\tAuthorizeTimezoneId=1\tAuthorizeDoorId=3\tDevID=7"
            response: *ok
      - with: *record
        exchanges: [ *panel, { request: POST /commands, response: { results: [ { code: 1, rows: [ { pin: '5', cardno: '1267' } ] } ] } } ]
        error: somebody else
  # Deleting a user leaves their rights and cards.
  remove:
    steps:
      - *find
      - when: '.user or .rights + .extra != []'
        request: { method: POST, path: /commands, body: '[ stripped, (select(.user) | "DATA DELETE user Pin=\(.id)") ]' }
        keep: *done
    examples:
      - with: { id: '901' }
        exchanges: [ *terminal, { request: POST /commands, body: [ DATA DELETE userauthorize Pin=901, DATA DELETE user Pin=901 ], response: *ok } ]
      - { with: { id: '902' }, exchanges: [ *terminal ] }
  read:
    steps: [ *find ]
    returns: >-
      select(.user or .rights + .extra != []) | .east as $east | supports(15) as $is_single
      | { name: .user.name, from: ((.user.starttime | unpacked($east)) // null), until: ((.user.endtime | unpacked($east) + 1) // null),
          cards: [ (.user.cardno | values | select(IN("", "0") | not)), (.extra[] | select(.losscardflag != "1") | .cardno | unhex | tostring) ],
          levels: [ select(.user.disable != "1") | (select(.user.superauthorize // "0" | IN("", "0") | not) | "all"), (.rights[]
            | if .authorizetimezoneid != $parameters.plan then "schedule" elif $is_single then .authorizedoorid
              else (.authorizedoorid | tonumber) as $mask | range(1; 9) | select(($mask / bit | floor) % 2 == 1) | tostring end) ] }
    examples:
      - { with: { id: '901' }, exchanges: [ *terminal ], output: { name: Ada Berg, cards: [ '815' ], levels: [ '1', '2' ], from: 1767225600, until: 1767229200 } }
      - { with: { id: '901' }, exchanges: [ *panel ], output: { name: '', cards: [ '815' ], levels: [ '3' ], from: null, until: null } }
      - { with: { id: '902' }, exchanges: [ *panel ] }
  list:
    steps:
      - request: { method: POST, path: /commands, body: '[ "DATA QUERY tablename=user,fielddesc=Pin,filter=*" ]' }
        searches: true
        keep: '.results | arrays | { records: [ { id: (.[0] | rows[].pin) } ] }'
    returns: '{ records }'
    examples:
      - { exchanges: [ { request: POST /commands, response: { results: [ { code: 1, rows: [ { pin: '5' } ] } ] } } ], output: { records: [ { id: '5' } ] } }
      - { exchanges: [ { request: POST /commands, response: { results: [ { code: 1, rows: [] } ] } } ], error: cannot list }
streams:
  # `sensor` has two bits for each door: 1 is closed, 2 is open. The `MaskFlag` of a door is 1 in a lockdown.
  status:
    transport: poll
    every: PT5S
    read:
      steps:
        - request: { method: POST, path: /commands, body: '[ [ "GET OPTIONS LockCount", "Door\(.doors[] | tonumber)MaskFlag" ] | join(",") ]' }
          searches: true
          keep: '{ options: (.results[0].rows | add), sensor: (.state.sensor // "" | .[2:4] + .[:2] | unhex) }'
      returns: >-
        . as { $options, $sensor } | ($options.lockcount | tonumber) as $count
        | { states: [ .doors[] | select(tonumber <= $count) | { door: ., open: [ null, false, true ][($sensor / bit / bit | floor) % 4],
            mode: (if $options["door\(.)maskflag"] == "1" then "held-shut" else "normal" end) } ] }
      examples:
        - with: { doors: [ '1', '2', '3' ] }
          exchanges: [ { request: POST /commands, response: { state: { sensor: '09' }, results: [ { code: 0, rows: [ { lockcount: '2', door2maskflag: '1' } ] } ] } } ]
          output: { states: [ { door: '1', open: false, mode: normal }, { door: '2', open: true, mode: held-shut } ] }
  # Anybody can imitate a controller, so its passages count as replayed, and start no flow.
  events:
    transport: long-poll
    read:
      steps: [ { request: { path: /events, query: '{ committed: .cursor }' }, keep: 'select(.rows) | { upload, rows, east: east, drift: drift }' } ]
      returns: >-
        . as { $east, $drift } | { cursor: .upload, more: (.upload != null), events: [ .rows[]
          | select(.event) | { door: (if .eventaddr == "0" then "*" else .eventaddr end), code: .event,
              id: "\(.time) \(.index) \(.event) \(.pin)", time: (.time | wall | instant($east) - $drift)?, replayed: true,
              data: ({ record: .pin, card: .cardno, direction: { "1": "out" }[.inoutstatus // ""] } | with_entries(select(.value != "0"))) } ] }
      examples:
        - exchanges:
            - request: GET /events
              response:
                upload: 4
                rows:
                  - { time: '2026-01-01 00:00:00', pin: '901', cardno: '0', eventaddr: '1', event: '0', inoutstatus: '1', index: '21' }
                  - { time: soon, event: '0' }
          output:
            cursor: 4
            more: true
            events: [ { door: '1', code: '0', id: '2026-01-01 00:00:00 21 0 901', time: 1767225600, replayed: true, data: { record: '901', direction: out } } ]
        - exchanges:
            - request: GET /events
              response:
                upload: 5
                state: { time: '2025-12-31 23:53:10' }
                age: 10
                rows: [ { time: '2025-12-31 23:53:20', pin: '0', cardno: '0', eventaddr: '1', event: '102', index: '22' } ]
          output:
            cursor: 5
            more: true
            events: [ { door: '1', code: '102', id: '2025-12-31 23:53:20 22 102 0', time: 1767225600, replayed: true, data: { direction: null } } ]
