title: A lorry
steps:
  - name: book
    title: Book a slot
    text: Purchasing has ordered 24 tonnes of glass. Sam books the lorry.
    do:
      - set:
          site: plant
          people: [ sam ]
          sent: []
          began: ${ $now }
          slot: ${ $now }
          lorry:
            plate: HVL-G 305
            driver: Dora Lang
            phone: ${ "+49155\($now % 100000000)" }
            order: ${ "PO-\($now % 100000)" }
            supplier: Jena Glass
            kg: 23280
      - play: lorry-book
  - name: cut
    title: Cut the network
    text: The lorry is expected. Now the plant loses the other buildings and the cloud.
    do: [ play: cut-off ]
  - name: arrive
    title: Arrive
    text: The plant is on its own. The camera reads the number plate, and the ERP system has the order.
    do: [ play: lorry-arrive ]
  - name: sign
    title: Dora signs
    text: The driver gets the site rules as a text message. Sign on her phone, and the barrier opens.
    done_if: ${ .entry.data.values.signed }
    do: [ play: lorry-sign ]
  - name: weigh
    title: Weigh
    text: The lorry drives onto the weighbridge, and gets a dock.
    do: [ play: lorry-weigh ]
  - name: unload
    title: Sam unloads
    text: Sam checks the seal and unloads, with a photo.
    done_if: ${ .entry.data.stage == "Weighing out" }
    do: [ play: lorry-unload ]
  - name: leave
    title: Weigh and leave
    text: The empty lorry is weighed. The goods are booked, and the missing 720 kg become a ticket.
    do: [ play: lorry-leave ]
  - name: proof
    title: Prove it
    text: The lorry has left. Bring the network back, and check the records.
    do: [ play: reconnect, play: lorry-records, play: proof ]

watch:
  - if: ${ .case }
    do:
      - { request: { at: plant, path: '${ "/entries/" + .case }' }, save: entry }
      - { request: { at: plant, path: '${ "/work-items?instance=" + .case }' }, save: work }
      - { if: '${ .work.data[0].to // "" | startswith("link:") }', play: driver-phone }
      - play: lorry-records

view:
  screens:
    - { seat: gus@plant, kind: desk, caption: Gus at the gate, path: '${ if .case then "/entries/" + .case else null end }' }
    - seat: sam@plant
      kind: phone
      caption: Sam’s phone
      path: ${ if .work.data[0].checks[0] then "/my-work/" + .work.data[0].id elif .case then "/entries/" + .case else null end }
    - seat: visitor@plant
      kind: phone
      caption: Dora’s phone
      path: ${ if .link and .entry.data.values.signed then .link + "?signed" else .link end }
  strip: ${ .strip }
  proof: ${ .proof }

abandon:
  - fault: restore
  - if: ${ .entry.data.closed_at == null }
    request: { at: plant, path: '${ "/instances/\(.case)/cancel" }', body: { reason: The story was started again } }
  # The driver stays on the roll call until somebody checks her out.
  - if: ${ .entry.data | .values.signed and .closed_at == null }
    request: { at: plant, path: '${ "/visits/\(.case)/check-out" }', body: { returns: false } }
    until: true
