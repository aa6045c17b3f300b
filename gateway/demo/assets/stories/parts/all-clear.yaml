# Two guards end the fire at the plant, and the roll call is closed.
do:
  - { request: { at: plant, path: '/work-items?site=plant' }, save: work, until: '${ any(.work.data[]; .quorum == 2) }' }
  - set: { question: '${ first(.work.data[] | select(.quorum == 2)) }' }
  - each: '${ [ ([ "gus@example.com", "greta@example.com" ] - [ .question.votes[].person ])[] | { guard: . } ] }'
    request: { at: plant, as: '${ .guard }', path: '${ "/work-items/\(.question.id)/complete" }', body: { choice: '${ .question.choices[0] }' } }
  - { request: { at: plant, path: '/sites/plant/alarms' }, save: alarms }
  - each: '${ [ .alarms.data[] | select(.device == "plant/fire-panel" or .device.id? == "plant/fire-panel") | { alarm: .id } ] }'
    request: { at: plant, as: gus@example.com, path: '${ "/work-items/\(.alarm)/complete" }', body: { answers: {} } }
  - { request: { at: plant, path: /door-modes/plant }, save: doors, until: '${ .doors.data.modes | .releases[0] == null and .unconfirmed[0] == null }' }
  - { request: { at: plant, path: /muster/plant }, save: muster }
  - if: ${ .muster.data.started_at }
    request: { at: plant, as: sam@example.com, path: /muster/plant/finish, body: {} }
