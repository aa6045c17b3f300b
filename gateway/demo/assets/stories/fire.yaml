title: A fire
steps:
  - name: cut
    title: Cut the network
    text: A cable burns first. The plant loses the other buildings and the cloud.
    do:
      - set: { site: plant, people: [ gus, greta, sam ], sent: [], began: '${ $now }' }
      - play: cut-off
  - name: alarm
    title: Confirm the fire
    text: The plant is on its own, and its fire alarm panel confirms a fire.
    do:
      - event: { device: plant/fire-panel, name: fire-confirmed, data: {} }
      - set: { alarm_at: '${ $now }' }
      - { request: { at: plant, path: /emergencies }, save: emergencies, until: '${ any(.emergencies.data[]; .site == "plant") }' }
      - set: { all_clear: '${ first(.emergencies.data[] | select(.site == "plant")).all_clear }' }
      - keep: ${ "/my-work/" + .all_clear }
      - request: { at: plant, path: /door-modes/plant }
        save: doors
        until: ${ .doors.data.modes | .releases[0] and .confirmed == .doors }
  - name: muster
    title: Call the roll
    text: All doors have confirmed that they are released. Sam ticks off who is at the muster point.
    done_if: ${ .muster.data.started_at and .muster.data.totals.safe == .muster.data.totals.people }
    do:
      - until: ${ .muster.data.totals | .safe == .people }
        do:
          - { request: { at: plant, path: /muster/plant }, save: muster }
          - set:
              marks: >-
                ${ [ .muster.data.people[] | select(.mark.state != "safe") | { id: "\($now)-\(.id)", person: .id, state: "safe" } ] }
          - if: ${ .marks[0] }
            request: { at: plant, as: sam@example.com, path: /muster/plant/marks, body: { marks: '${ .marks }' } }
  - name: clear
    title: Give the all-clear
    text: Everybody is safe. Only people end a fire, and it takes two guards.
    do: [ play: all-clear ]
  - name: proof
    title: Prove it
    text: The doors are locked again. Bring the network back, and check the records.
    do: [ play: outlast-alarm, play: reconnect, play: fire-records, play: proof ]

watch:
  - if: ${ .all_clear }
    do:
      - keep: ${ "/my-work/" + .all_clear }
      - { request: { at: plant, path: /muster/plant }, save: muster }
      - play: fire-records

view:
  screens:
    - { seat: gus@plant, kind: desk, caption: Gus at the guard’s console, path: '/doors?site=plant' }
    - seat: sam@plant
      kind: phone
      caption: 'Sam’s phone, the fire warden'
      path: '${ if .all_clear then "/muster/plant" else null end }'
    - { seat: petra.novak@plant, kind: phone, caption: 'Petra’s phone, in production', path: '${ if .all_clear then "/" else null end }' }
  strip: ${ .strip }
  proof: ${ .proof }

abandon:
  - { if: '${ .all_clear }', play: all-clear, may_fail: true }
  - { if: '${ .all_clear }', play: outlast-alarm }
  - fault: restore
