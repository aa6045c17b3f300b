title: A fire
steps:
  - name: cut
    title: Cut the network
    text: A cable burns first. The plant loses the other buildings and the cloud.
    do:
      - play: processes
      - set: { site: plant, people: [ gus, greta, sam ], sent: [], began: '${ $now }' }
      - play: cut-off
  - name: alarm
    title: Confirm the fire
    text: The plant is on its own, and its fire alarm panel confirms a fire.
    do:
      - event: { device: plant/fire-panel, name: fire-confirmed, data: {} }
      - { request: { at: plant, path: /door-modes/plant }, save: doors, until: '${ .doors.data.modes | .releases[0] and .confirmed == .doors }' }
      - { request: { at: plant, path: /muster/plant }, save: muster, until: '${ .muster.data.started_at }' }
  - name: muster
    title: Call the roll
    text: All doors have confirmed that they are released. Sam ticks off who is at the muster point.
    done_if: ${ .muster.data.started_at and .muster.data.totals.safe == .muster.data.totals.people }
    do:
      - { request: { at: plant, path: /muster/plant }, save: muster }
      - request:
          at: plant
          as: sam@example.com
          path: /muster/plant/marks
          body: { marks: '${ .run as $run | [ .muster.data.people[] | { id: "\($run)-\(.id)", person: .id, state: "safe" } ] }' }
      - { request: { at: plant, path: /muster/plant }, save: muster, until: '${ .muster.data.totals | .safe == .people }' }
  - name: clear
    title: Give the all-clear
    text: Everybody is safe. Only people end a fire, and it takes two guards.
    do: [ play: all-clear ]
  - name: proof
    title: Prove it
    text: The doors are locked again. Bring the network back, and check the records.
    do: [ play: proof ]

watch:
  - if: ${ .muster }
    do:
      - { request: { at: plant, path: /muster/plant }, save: muster }
      - play: strip

view:
  screens:
    - { seat: gus@plant, kind: desk, caption: Gus at the guard’s console, path: '/doors?site=plant' }
    - { seat: sam@plant, kind: phone, caption: 'Sam’s phone, the fire warden', path: '${ if .muster then "/muster/plant" else null end }' }
    - { seat: petra.novak@plant, kind: phone, caption: 'Petra’s phone, in production', path: '${ if .muster then "/" else null end }' }
  strip: ${ .strip }
  proof: ${ .proof }

abandon:
  - fault: restore
  - { if: '${ .muster }', play: all-clear }
