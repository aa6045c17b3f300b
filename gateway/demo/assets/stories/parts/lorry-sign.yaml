# The driver signs the site rules through the link in a text message.
do:
  - { system: { path: /messages }, save: messages, until: '${ .lorry.phone as $phone | any(.messages[]; .to == $phone and .data.link) }' }
  - set: { messages: null, link: '${ .lorry.phone as $phone | first(.messages[] | select(.to == $phone) | .data.link // empty) | split("/")[-1] }' }
  - { request: { at: plant, method: PUT, path: '${ "/links/\(.link)/attachments?name=signature.png" }', upload: company/signature.png }, save: file }
  - request: { at: plant, path: '${ "/links/" + .link }', body: { answers: { signed: '${ .file.data }' } } }
  - { request: { at: plant, path: '${ "/entries/" + .case }' }, save: entry, until: '${ .entry.data.stage == "Weighing in" }' }
