# Access control: one Hikvision terminal or controller (DS-K1T, DS-K2), ISAPI.
# Ran against: examples written from public descriptions and Spalla's own simulated controller only.
# Secret: user name and password of the device. A level is the number of one door.
kind: connector
name: hikvision
version: 1
title: Hikvision
parameters:
  url: { title: 'Address of the device, e.g. https://10.0.8.20' }
  exit_readers: { title: 'Numbers of the readers at which people leave, e.g. 2,4', default: none }
  plan: { title: Number of the schedule template that allows all hours, default: '1' }
authentication: { digest: { use: login } }
base: '{url}/ISAPI'
limits: { concurrent: 2, timeout_ms: 10000 }
check: { path: '/AccessControl/UserInfo/Count?format=json' }
check_passed: '(.UserInfoCount.userNumber)? // false'
doors:
  door_profile: hikvision-door
  # Door 65535 would be all doors.
  door_id: { type: string, pattern: '^[1-9][0-9]{0,2}$', title: 'Number of the door at the device, from 1' }
  refusal: 'if type == "string" then capture("<subStatusCode>(?<code>[A-Za-z]+)").code else .subStatusCode end | select(. != "ok")'
  # A device compares validity with the time on its display, whatever zone it claims. If that is the time of the building, it is expected to
  # follow the building's clock changes. The search for events has no serial numbers on some devices, so the id of an event has none.
  # A card of ten digits may be the code of a pass, which a hash of the id must not reveal.
  functions: |
    def wall: .[:19] + "Z" | fromdate;
    def site_offset: . as $at | [ $offsets[] | select(.[0] <= $at) ][-1][1];
    def offset($clock): if $clock.offset == ($now | site_offset) then site_offset else $clock.offset end;
    def to_local($clock): (. + offset($clock) | todate)[:19];
    def from_local($clock): wall | (. - (. - 50400 | offset($clock))) as $early | . - ($early | offset($clock));
    def search($position): { searchID: "spalla-\($now)", searchResultPosition: $position, maxResults: 10 };
    def of_person: search(0) + { searchID: "\(.id)-\($now)", EmployeeNoList: [ { employeeNo: .id } ] };
    def results: select(.responseStatusStrg);
    def kind:
      if IN(1, 2, 16, 38, 40, 43, 46, 54, 57, 60, 63, 66, 69, 72, 75, 77, 101, 153, 181) then "admitted"
      elif IN(3, 6, 7, 8, 9, 10, 39, 41, 49, 76, 80, 102, 148, 150, 151) then "refused"
      else { "27": "forced", "28": "held" }[tostring] end;
    def event($clock):
      select(.major == 5) | (.minor | kind | values) as $name | (.employeeNoString // "") as $who
      | (.cardReaderNo | tostring | IN($parameters.exit_readers | split(",")[] | trim)) as $leaves
      | (if $who == "" then .cardNo // "" | tostring | if test("^0*[1-9][0-9]{9}$") then .[-2:] else . end else $who end) as $mark
      | { door: (.doorNo // (((.cardReaderNo // 1) + 1) / 2 | floor)), name: $name, id: "\(.time[:19]) \(.minor) \($mark)",
          time: (if .currentEvent then null else (.time | fromdate) - $clock.ahead end), replayed: (.currentEvent == false),
          data: { record: $who, name, card: .cardNo, direction: (if $leaves then "out" else null end),
                  reason: { "6": "no-grant", "7": "outside-schedule", "8": "expired", "9": "unknown-badge" }[.minor | tostring] } };
  commands:
    unlock:
      steps:
        - request:
            method: PUT
            path: /AccessControl/RemoteControl/door/{door}
            headers: { content-type: application/xml }
            encoding: text
            body: '"<RemoteControlDoor><cmd>open</cmd></RemoteControlDoor>"'
          keep: &done 'select(if type == "string" then test("<statusCode>[01]<") else .statusCode | IN(0, 1) end) | {}'
      examples:
        - with: { door: '2' }
          exchanges: [ { request: PUT /door/2, response: '<ResponseStatus><statusCode>1</statusCode></ResponseStatus>' } ]
        - with: { door: '2' }
          exchanges: [ { request: PUT /door/2, response: '<ResponseStatus><subStatusCode>notSupport</subStatusCode></ResponseStatus>' } ]
          error: notSupport
    release:
      steps:
        - request:
            method: PUT
            path: /AccessControl/RemoteControl/door/{door}
            headers: { content-type: application/xml }
            encoding: text
            body: '"<RemoteControlDoor><cmd>alwaysOpen</cmd></RemoteControlDoor>"'
          keep: *done
      examples: [ { with: { door: '1' }, exchanges: [ { request: PUT /door/1, response: { statusCode: 1 } } ] } ]
    keep-closed:
      steps:
        - request:
            method: PUT
            path: /AccessControl/RemoteControl/door/{door}
            headers: { content-type: application/xml }
            encoding: text
            body: '"<RemoteControlDoor><cmd>alwaysClose</cmd></RemoteControlDoor>"'
          keep: *done
      examples: [ { with: { door: '1' }, exchanges: [ { request: PUT /door/1, response: { statusCode: 1 } } ] } ]
    resume:
      steps:
        - request:
            method: PUT
            path: /AccessControl/RemoteControl/door/{door}
            headers: { content-type: application/xml }
            encoding: text
            body: '"<RemoteControlDoor><cmd>close</cmd></RemoteControlDoor>"'
          keep: *done
      examples: [ { with: { door: '1' }, exchanges: [ { request: PUT /door/1, response: { statusCode: 1 } } ] } ]
access:
  limits: { door_levels: true, cards_max: 5, card_length_max: 20, pins: false, name_bytes_max: 32, precision_seconds: 1, id_max: 99999999 }
  put:
    steps:
      - &cards
        request: { method: POST, path: '/AccessControl/CardInfo/Search?format=json', body: '{ CardInfoSearchCond: of_person }' }
        searches: true
        keep: '.CardInfoSearch | results | { known: [ .CardInfo[]? | select(.employeeNo == $with.id) | .cardNo ] }'
      # One by one: an empty list would delete everybody's cards.
      - each: '(.known - .cards)[] | select(length > 0)'
        request: { method: PUT, path: '/AccessControl/CardInfo/Delete?format=json', body: '{ CardInfoDelCond: { CardNoList: [ { cardNo: .item } ] } }' }
        keep: *done
      - &clock
        request: { path: /System/time, decode: xml }
        keep: >-
          .Time.localTime[0] | (fromdate - $now) as $ahead
          | { clock: { zone: .[19:], east: (wall - fromdate), offset: ((wall - $now) / 900 | round * 900),
                       ahead: (if ($ahead | abs) > 2 then $ahead else 0 end) } }
      # `enable: false` would be access for ever.
      - request:
          method: PUT
          path: /AccessControl/UserInfo/SetUp?format=json
          body: >-
            .clock as $clock
            | if ($clock.offset | abs) > 50400 then error("the date of the device is wrong; set its clock")
              elif any(.levels[]; test("^[1-9][0-9]{0,2}$") | not) then error("a level must be the number of one door") else . end
            | { UserInfo: { employeeNo: .id, name, userType: "normal", doorRight: (.levels | join(",")),
                RightPlan: [ .levels[] | { doorNo: tonumber, planTemplateNo: $parameters.plan } ],
                Valid: { enable: true, timeType: "local", beginTime: (.from | to_local($clock)), endTime: (.until - 1 | to_local($clock)) } } }
        keep: *done
      - each: '(.cards - .known)[]'
        request:
          method: POST
          path: /AccessControl/CardInfo/Record?format=json
          body: '{ CardInfo: { employeeNo: .id, cardNo: .item, cardType: "normalCard" } }'
        keep: *done
    examples:
      - with: &record { id: '90000001', name: Ada Berg, cards: [ '4711' ], levels: [ '1' ], from: 1767225600, until: 1767229200 }
        exchanges:
          - &old-card
            request: POST /CardInfo/Search
            response: { CardInfoSearch: { responseStatusStrg: OK, CardInfo: [ { employeeNo: '90000001', cardNo: '815' } ] } }
          - { request: PUT /CardInfo/Delete, body: { CardInfoDelCond: { CardNoList: [ { cardNo: '815' } ] } }, response: { statusCode: 1 } }
          - &time { request: GET /System/time, response: '<Time><localTime>2026-01-01T08:00:00+08:00</localTime></Time>' }
          - request: PUT /UserInfo/SetUp
            body:
              UserInfo: &person
                employeeNo: '90000001'
                name: Ada Berg
                userType: normal
                doorRight: '1'
                RightPlan: [ { doorNo: 1, planTemplateNo: '1' } ]
                Valid: { enable: true, timeType: local, beginTime: '2026-01-01T08:00:00', endTime: '2026-01-01T08:59:59' }
            response: { statusCode: 1 }
          - { request: POST /CardInfo/Record, response: { statusCode: 1 } }
      - with: *record
        exchanges:
          - { request: POST /CardInfo/Search, response: { CardInfoSearch: { responseStatusStrg: NO MATCH } } }
          - { request: GET /System/time, response: '<Time><localTime>1970-01-01T08:00:00+08:00</localTime></Time>' }
        error: set its clock
  remove:
    steps:
      - &find
        request: { method: POST, path: '/AccessControl/UserInfo/Search?format=json', body: '{ UserInfoSearchCond: of_person }' }
        searches: true
        keep: >-
          .UserInfoSearch | results | [ .UserInfo[]? | select(.employeeNo == $with.id) ][0] as $person
          | select($person or .responseStatusStrg != "MORE") | { person: $person }
      - when: .person
        request: { method: PUT, path: '/AccessControl/UserInfo/Delete?format=json', body: '{ UserInfoDelCond: { EmployeeNoList: [ { employeeNo: .id } ] } }' }
        keep: *done
    examples:
      - with: { id: '90000001' }
        exchanges:
          - &found { request: POST /UserInfo/Search, response: { UserInfoSearch: { responseStatusStrg: OK, UserInfo: [ *person ] } } }
          - { request: PUT /UserInfo/Delete, body: { UserInfoDelCond: { EmployeeNoList: [ { employeeNo: '90000001' } ] } }, response: { statusCode: 1 } }
      - { with: { id: '90000002' }, exchanges: [ *found ] }
  # Some firmware returns no schedule templates, so only another one is a difference.
  read:
    steps: [ *find, *cards, *clock ]
    returns: >-
      .clock as $clock | .known as $cards | .person | values
      | (.doorRight // "" | split(",")) as $doors
      | [ .RightPlan[]? | select((.doorNo | tostring | IN($doors[])) and (.planTemplateNo // "" | tostring | IN("", $parameters.plan) | not)) ] as $other
      | { name, cards: $cards, levels: (if .userType == "blackList" then [] elif $other == [] then $doors else $doors + [ "schedule" ] end) }
        + (.Valid | if .enable then { from: (.beginTime | from_local($clock)), until: (.endTime | from_local($clock) + 1) } else {} end)
    examples:
      - with: { id: '90000001' }
        exchanges: [ *found, *old-card, *time ]
        output: { name: Ada Berg, cards: [ '815' ], levels: [ '1' ], from: 1767225600, until: 1767229200 }
      - with: { id: '90000001' }
        exchanges:
          - request: POST /UserInfo/Search
            response:
              UserInfoSearch:
                responseStatusStrg: OK
                UserInfo: [ { employeeNo: '90000001', name: Ada Berg, doorRight: '1', RightPlan: [ { doorNo: 1, planTemplateNo: '2' } ] } ]
          - *old-card
          - *time
        output: { name: Ada Berg, cards: [ '815' ], levels: [ '1', schedule ] }
  list:
    steps:
      - request: { method: POST, path: '/AccessControl/UserInfo/Search?format=json', body: '{ UserInfoSearchCond: (search(.page // 0) + { maxResults: 30 }) }' }
        searches: true
        keep: '.UserInfoSearch | results | { records: [ .UserInfo[]? | { id: .employeeNo } ], more: (.responseStatusStrg == "MORE") }'
    returns: '{ records, next: (if .more then .page + (.records | length) else null end) }'
    examples: [ { exchanges: [ *found ], output: { records: [ { id: '90000001' } ], next: null } } ]
streams:
  status:
    transport: poll
    every: PT5S
    read:
      steps:
        - request: { path: '/AccessControl/AcsWorkStatus?format=json' }
          keep: '.AcsWorkStatus | select(.doorStatus)'
      returns: >-
        { states: [ .doors[] as $door | ($door | tonumber - 1) as $index | select(.doorStatus[$index])
          | (if .doorLockStatus[$index] == 1 then "unlocked" else "held-shut" end) as $shut
          | { door: $door, mode: ({ "2": "held-open", "3": $shut }[.doorStatus[$index] | tostring] // "normal"),
              open: { "0": false, "1": true }[.magneticStatus[$index] | tostring] } ] }
      examples:
        - with: { doors: [ '2', '3' ] }
          exchanges: [ { request: GET /AcsWorkStatus, response: { AcsWorkStatus: { doorStatus: [ 4, 3 ], magneticStatus: [ 1, 0 ] } } } ]
          output: { states: [ { door: '2', mode: held-shut, open: false } ] }
        - with: { doors: [ '1' ] }
          exchanges: [ { request: GET /AcsWorkStatus, response: { AcsWorkStatus: { doorStatus: [ 3 ], doorLockStatus: [ 1 ] } } } ]
          output: { states: [ { door: '1', mode: unlocked, open: null } ] }
  live:
    transport: multipart
    read:
      steps:
        - *clock
        - request: { path: /Event/notification/alertStream }
          keep: >-
            select(.eventType) | { events: [ .dateTime as $time | .AccessControllerEvent | values
              | . + { time: $time, major: .majorEventType, minor: .subEventType } | event($with.clock) ] }
      returns: '{ events }'
      examples:
        - exchanges:
            - *time
            - request: GET /alertStream
              response:
                eventType: AccessControllerEvent
                dateTime: '2026-01-01T07:59:00+08:00'
                AccessControllerEvent: { majorEventType: 5, subEventType: 75, cardReaderNo: 1, employeeNoString: '17', name: Ben, serialNo: 9 }
          output:
            events: &events
              - door: 1
                name: admitted
                id: 2026-01-01T07:59:00 75 17
                time: 1767225540
                replayed: false
                data: { record: '17', name: Ben, card: null, direction: null, reason: null }
  # Finds what the stream has missed.
  log:
    transport: poll
    every: PT30S
    read:
      steps:
        - *clock
        - request:
            method: POST
            path: /AccessControl/AcsEvent?format=json
            body: >-
              .clock as $clock | def shown: (. + $clock.ahead + $clock.east | todate)[:19] + $clock.zone;
              { AcsEventCond: (search(.cursor // 0)
                + { searchID: "log-\(.until)", major: 5, minor: 0, startTime: (.since | shown), endTime: (.until | shown) }) }
          searches: true
          keep: '.AcsEvent | results | { found: (.InfoList // []), more: (.responseStatusStrg == "MORE") }'
      returns: '.clock as $clock | { events: [ .found[] | event($clock) ], more, cursor: (if .more then .cursor + (.found | length) else null end) }'
      examples:
        - with: { since: 1767225000, until: 1767225600, cursor: 10 }
          exchanges:
            - *time
            - request: POST /AcsEvent
              response:
                AcsEvent:
                  responseStatusStrg: MORE
                  InfoList: [ { major: 5, minor: 75, time: '2026-01-01T07:59:00+08:00', doorNo: 1, employeeNoString: '17', name: Ben } ]
          output: { events: *events, more: true, cursor: 11 }
        - with: { since: 1767225000, until: 1767225600 }
          exchanges:
            - *time
            - request: POST /AcsEvent
              response:
                AcsEvent:
                  responseStatusStrg: OK
                  InfoList:
                    - { major: 5, minor: 9, time: '2026-01-01T07:59:00+08:00', cardNo: '4711' }
                    - { major: 5, minor: 9, time: '2026-01-01T07:59:00+08:00', cardNo: '1234567890' }
          output:
            more: false
            cursor: null
            events:
              - { door: 1, name: refused, id: '2026-01-01T07:59:00 9 4711', time: 1767225540, replayed: false,
                  data: { record: '', name: null, card: '4711', direction: null, reason: unknown-badge } }
              - { door: 1, name: refused, id: '2026-01-01T07:59:00 9 90', time: 1767225540, replayed: false,
                  data: { record: '', name: null, card: '1234567890', direction: null, reason: unknown-badge } }
