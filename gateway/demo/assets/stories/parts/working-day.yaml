# One day of the history, with a lorry, a visitor and a repair. `number` makes each day a little different.
do:
  - set:
      text: null
      wait: ${ .number * 7 % 11 }
      lorry:
        plate: ${ "\([ "HVL-G", "J-GL", "P-TR" ][.number % 3]) \(100 + .number * 17)" }
        driver: ${ [ "Emil Roth", "Uwe Neumann", "Bea Kranz", "Rolf Rau" ][.number % 4] }
        phone: ${ "+491550000\(100 + .number)" }
        order: ${ "PO-\(1000 + .number)" }
        supplier: ${ [ "Jena Glass", "Nordic Coatings", "Baltic Freight" ][.number % 3] }
        kg: ${ 24000 - .number * 37 % 13 * 45 }
  - set: { time: '${ .midnight + 9 * 3600 + .wait * 1500 }' }
  # The cold store is above its limit from 25 minutes before its door is closed, until 12 minutes after that.
  - { if: '${ .leaves_door_open }', set: { door_closed_at: '${ .time + 25 * 60 }' } }
  - play: jump
  - request:
      at: hq
      as: rita@example.com
      path: /visits
      body:
        site: hq
        key: ${ "day-\(.number)" }
        visitor:
          name: ${ [ "Maren Ott", "Piotr Zielinski", "Aiko Sato", "Luis Prieto", "Grace Mbeki", "Anton Weiss" ][.number % 6] }
          company: ${ .lorry.supplier }
          email: ${ "visitor-\(.number)@example.org" }
        host: ravi@example.com
        check_in: true
        id_checked: true
    save: invited
    until: true
  - set: { slot: '${ $now }' }
  - play: lorry-book
  - play: lorry-arrive
  - play: lorry-sign
  - play: lorry-weigh
  # Ravi admits the visitor, and Paula does one step of each repair.
  - { request: { at: hq, path: '/work-items?site=hq' }, save: open, until: '${ any(.open.data[]; .to == "user:ravi@example.com") }' }
  - each: >-
      ${ [ .open.data[] | if .to == "role:workshop" then { item: .id, person: "paula", answer: {} }
           elif .to == "user:ravi@example.com" then { item: .id, person: "ravi", answer: { choice: "approve" } } else empty end ] }
    at_once: true
    request:
      at: hq
      as: ${ .person + "@example.com" }
      path: ${ "/work-items/\(.item)/complete" }
      body: '${ .answer + { key: .item } }'
    until: true
  # The last days bring more repairs, which are still on the board.
  - each: '${ .number as $number | [ range(if .days - $number > 5 then 1 else 2 + $number % 2 end) | { repair: ($number * 4 + .) } ] }'
    request:
      at: hq
      as: paula@example.com
      path: /registers/repair/entries
      body:
        site: hq
        key: ${ "repair-\(.repair)" }
        values:
          serial: ${ "HO-\(4100 + .repair * 13)" }
          instrument: ${ [ "Microscope", "Binoculars", "Camera lens" ][.repair % 3] }
          customer: ${ [ "City Clinic", "Harbour Pilots", "Studio Nord", "Forest School", "Bird Watch" ][.repair % 5] }
    until: true
  # The monitor must see both readings of the open door before the clock jumps again.
  - if: ${ .leaves_door_open }
    request: { at: plant, path: /monitors/plant/cold-store }
    save: monitor
    until: ${ .monitor.data.state == "raised" }
  - set: { time: '${ if .leaves_door_open then .door_closed_at + 12 * 60 else $now + 1200 + .wait * 120 end }' }
  - play: jump
  - play: lorry-unload
  - play: lorry-leave
  - request: { at: hq, as: rita@example.com, path: '${ "/visits/\(.invited.data.id)/check-out" }', body: { returns: false } }
    until: true
  - play: staff-passages
  - if: ${ .leaves_door_open }
    request: { at: plant, path: /monitors/plant/cold-store }
    save: monitor
    until: ${ .monitor.data.state == "fine" }
