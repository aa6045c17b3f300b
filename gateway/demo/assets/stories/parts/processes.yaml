# Sets the company up for its stories, once: what a person has changed since then stays.
do:
  - { request: { at: hq, path: /registers }, save: registers }
  - if: ${ .registers.data | all(.name != "lorry") }
    do:
      - request: { at: hq, method: PUT, path: /mail, body: { host: 127.0.0.1, port: '${ .mail_port }', encryption: none, sender: spalla@example.com } }
      - { file: company/processes.yaml, save: text }
      - request: { at: hq, path: /apply, body: '${ .services as $address | .text | gsub("url: ADDRESS"; "url: " + $address) }' }
      - request: { at: hq, path: /emergency-plans/change-over, body: {} }
      - { file: company/fire.yaml, save: text }
      - request: { at: hq, path: /apply, body: '${ .text }' }
      - { request: { at: plant, path: '/registers/lorry/board?site=plant' }, until: true }
  - set: { registers: null, text: null }
