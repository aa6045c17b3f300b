# Two guards end the fire at the plant, Gus acknowledges its alarm, and Sam finishes the roll call. What a person has done is left out.
do:
  - { request: { at: plant, path: '/work-items?site=plant' }, save: work }
  - each: >-
      ${ .all_clear as $id
         | [ .work.data[] | select(.id == $id) | ([ "user:gus@example.com", "user:greta@example.com" ] - [ .votes[].by ])[]
             | { guard: ltrimstr("user:") } ] }
    request: { at: plant, as: '${ .guard }', path: '${ "/work-items/\(.all_clear)/complete" }', body: { choice: all-clear } }
  - each: '${ [ .work.data[] | select(.data.device? == "plant/fire-panel") | { alarm: .id } ] }'
    request: { at: plant, as: gus@example.com, path: '${ "/work-items/\(.alarm)/complete" }', body: { choice: acknowledge } }
  - request: { at: plant, path: /door-modes/plant }
    save: doors
    until: ${ .doors.data.modes | .releases[0] == null and .unconfirmed[0] == null }
  - { request: { at: plant, path: /muster/plant }, save: muster }
  - if: ${ .muster.data.started_at }
    request: { at: plant, as: sam@example.com, path: /muster/plant/finish, body: { started_at: '${ .muster.data.started_at }' } }
