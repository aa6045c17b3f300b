# Sets the company up, before its history and its stories.
do:
  - request:
      at: hq
      method: PUT
      path: /mail
      body: { host: 127.0.0.1, port: '${ .mail_port }', encryption: none, sender: spalla@example.com }
  - { file: company/processes.yaml, save: text }
  - request: { at: hq, path: /apply, body: '${ .services as $address | .text | gsub("url: ADDRESS"; "url: " + $address) }' }
  - { file: company/repair.yaml, save: text }
  - request: { at: hq, path: /apply, body: '${ .text }' }
  - request: { at: hq, path: /emergency-plans/change-over, body: {} }
  # The ready plan serves all buildings, so that a fire evacuates only its own.
  - each: [ { building: hq }, { building: plant }, { building: depot } ]
    request: { at: hq, method: DELETE, path: '${ "/resources/emergency-plan/\(.building)%2Ffire" }' }
  - { file: company/fire.yaml, save: text }
  - request: { at: hq, path: /apply, body: '${ .text }' }
  - { request: { at: plant, path: '/registers/lorry/board?site=plant' }, until: true }
  - set: { text: null }
