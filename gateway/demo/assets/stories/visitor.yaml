title: A visitor
steps:
  - name: invite
    title: Invite
    text: Rita invites a visitor for Anna. Each screen is the real product, with its own login.
    do:
      - set: { site: hq, people: [ rita, anna ], sent: [], began: '${ $now }' }
      - request:
          at: hq
          as: rita@example.com
          path: /visits
          body:
            site: hq
            key: ${ .run }
            visitor: { name: Ida Brandt, company: Brandt Instruments, phone: '+49 555 7400' }
            host: anna@example.com
            room: orion
            car: { plate: B-IB 204, charging: false }
            from: ${ $now - 300 | todate }
            until: ${ $now + 7200 | todate }
        save: invited
      - set: { case: '${ .invited.data.id }' }
      - keep: ${ "/visits/" + .case }
      - { request: { at: hq, path: '${ "/visits/" + .case }' }, save: visit, until: '${ .visit.data.instance != .case }' }
      - { play: visitor-phone, until: '${ .pass }' }
  - name: cut
    title: Cut the network
    text: Ida has her invitation, and is on her way. Now the headquarters lose the other buildings and the cloud.
    do: [ play: cut-off ]
  - name: park
    title: Park
    text: The building is on its own. Ida shows the pass from her invitation at the barrier of the car park.
    do: [ set: { reader: hq/qr-parking, place: car-park }, play: pass ]
  - name: scan
    title: Scan the ID
    text: The car is parked. At the reception, Ida puts her passport on the scanner.
    do:
      - event: { device: hq/id-scanner, name: document-read, data: { visitId: '${ .case }', document: P740074, valid: true } }
      - { request: { at: hq, path: '${ "/visits/" + .case }' }, save: visit, until: '${ .visit.questions[0] }' }
  - name: answer
    title: Anna answers
    text: Anna is asked. Answer on her phone.
    done_if: ${ .is_let_in }
    do:
      - { request: { at: hq, as: anna@example.com, path: '${ "/visits/" + .case }' }, save: asked }
      - each: '${ [ .asked.questions[] | select(.is_mine) | { question: .id } ] }'
        request: { at: hq, as: anna@example.com, path: '${ "/work-items/\(.question)/complete" }', body: { choice: approve } }
      - { play: visitor-phone, until: '${ .is_let_in }' }
  - name: enter
    title: Enter
    text: Now her pass also opens the turnstile.
    do: [ set: { reader: hq/qr-turnstile-1, place: entrance }, play: pass ]
  - name: room
    title: Open the room
    text: The stairs have an access control system of another maker, and the pass opens them too. Then the meeting room.
    do:
      - { stairs: '${ .pass }', save: has_opened, until: '${ .has_opened }' }
      - { request: { at: hq, path: '${ "/visits/" + .case }' }, save: visit, until: '${ any(.visit.steps[]; .by == "Stairs") }' }
      - set: { reader: hq/qr-orion, place: room }
      - play: pass
  - name: leave
    title: Leave
    text: The meeting is over. She leaves through the turnstile, and Rita checks her out.
    do:
      - if: ${ .visit.data.state == "inside" }
        event: { device: hq/qr-turnstile-2, name: presented, data: { time: '${ $now | todate }', token: '${ .pass }' } }
      - { request: { at: hq, path: '${ "/visits/" + .case }' }, save: visit, until: '${ .visit.data.state != "inside" }' }
      - if: ${ .visit.data.state == "away" }
        request: { at: hq, as: rita@example.com, path: '${ "/visits/\(.case)/check-out" }', body: { returns: false } }
      - request: { at: hq, path: '${ "/visits/" + .case }' }
        save: visit
        until: ${ .visit | .data.state == "gone" and .instance_status == "completed" and all(.systems[]; .state == "removed") }
  - name: proof
    title: Prove it
    text: Her pass has ended. Bring the network back, and check the records.
    do: [ play: reconnect, play: visitor-records, play: proof ]

watch:
  - if: ${ .case }
    do:
      - keep: ${ "/visits/" + .case }
      - play: visitor-phone
      - play: visitor-records

view:
  screens:
    - { seat: rita, kind: desk, caption: Rita at the front desk, path: '${ if .case then "/visits/" + .case else "/visits" end }' }
    - { seat: anna, kind: phone, caption: Anna’s phone, path: '${ if .case then "/visits/" + .case else null end }' }
    # A visitor looks at the phone again when something has happened.
    - seat: visitor
      kind: phone
      caption: Ida’s phone
      path: '${ if .page then "\(.page)?step=\(.visit.steps | length)" else null end }'
  strip: ${ .strip }
  proof: ${ .proof }
  visit: >-
    ${ { id: .case, page, state: .visit.data.state, has_id: (.visit.data.journey.id_check != null), has_pass: .is_let_in } }

abandon:
  - fault: restore
  - { request: { at: hq, as: rita@example.com, path: '${ "/visits/\(.case)/check-out" }', body: { returns: false } }, may_fail: true }
  - { request: { at: hq, as: rita@example.com, path: '${ "/visits/\(.case)/cancel" }', body: {} }, may_fail: true }
