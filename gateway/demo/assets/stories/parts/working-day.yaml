# One day of the history, with a lorry, a visitor and a repair. `number` makes each day a little different.
do:
  - set:
      text: null
      wait: ${ .number * 7 % 11 }
      serial: ${ "HO-\(4100 + .number * 13)" }
      lorry:
        plate: ${ "\([ "HVL-G", "J-GL", "P-TR" ][.number % 3]) \(100 + .number * 17)" }
        driver: ${ [ "Emil Roth", "Uwe Neumann", "Bea Kranz", "Rolf Rau" ][.number % 4] }
        phone: ${ "+491550000\(100 + .number)" }
        order: ${ "PO-\(1000 + .number)" }
        supplier: ${ [ "Jena Glass", "Nordic Coatings", "Baltic Freight" ][.number % 3] }
        kg: ${ 24000 - .number * 37 % 13 * 45 }
  - clock: ${ .midnight + 7 * 3600 + .wait * 600 }
  - { play: staff-passages, each: [ direction: in ] }
  - state: { device: plant/temperature-2, property: temperature, value: '${ 19.5 + .wait / 10 }' }
  - request:
      at: hq
      as: rita@example.com
      path: /visits
      body:
        site: hq
        key: ${ .serial }
        visitor:
          name: ${ [ "Maren Ott", "Piotr Zielinski", "Aiko Sato", "Luis Prieto", "Grace Mbeki", "Anton Weiss" ][.number % 6] }
          company: ${ .lorry.supplier }
          email: ${ "visitor-\(.number)@example.org" }
        host: ravi@example.com
        check_in: true
        id_checked: true
    save: invited
    until: true
  - request:
      at: hq
      as: paula@example.com
      path: /registers/repair/entries
      body:
        site: hq
        key: ${ .serial }
        values:
          serial: ${ .serial }
          instrument: ${ [ "Microscope", "Binoculars", "Camera lens" ][.number % 3] }
          customer: ${ [ "City Clinic", "Harbour Pilots", "Studio Nord", "Forest School" ][.number % 4] }
    until: true
  - play: lorry-book
  - play: lorry-arrive
  - clock: ${ $now + 120 + .wait * 30 }
  - play: lorry-sign
  - play: lorry-weigh
  # Ravi admits the visitor, and Paula does one step of each repair that was there before.
  - { request: { at: hq, path: '/work-items?site=hq' }, save: open }
  - each: >-
      ${ .serial as $new | [ .open.data[] | select(.to == "user:ravi@example.com" or (.to == "role:workshop" and (.title | contains($new) | not)))
         | { item: .id, person: (if .to == "role:workshop" then "paula" else "ravi" end), answer: (if .kind == "approval" then { choice: "approve" } else {} end) } ] }
    at_once: true
    request: { at: hq, as: '${ .person + "@example.com" }', path: '${ "/work-items/\(.item)/complete" }', body: '${ .answer }' }
    until: true
  - clock: ${ $now + 900 + .wait * 150 }
  - play: lorry-unload
  - play: lorry-leave
  - request: { at: hq, as: rita@example.com, path: '${ "/visits/\(.invited.data.id)/check-out" }', body: { returns: false } }
  - clock: ${ .midnight + 15 * 3600 + .wait * 300 }
  - state: { device: plant/temperature-2, property: temperature, value: '${ 22 + .wait / 5 }' }
  - { play: staff-passages, each: [ direction: out ] }
