# The driver signs the site rules through the link in a text message.
do:
  - { play: driver-phone, until: '${ .link }' }
  - set: { token: '${ .link | split("/")[-1] }' }
  - request: { at: plant, method: PUT, path: '${ "/links/\(.token)/attachments?name=signature.png" }', upload: company/signature.png }
    save: file
  - request: { at: plant, path: '${ "/links/" + .token }', body: { answers: { signed: '${ .file.data }' } } }
  - { request: { at: plant, path: '${ "/entries/" + .case }' }, save: entry, until: '${ .entry.data.stage == "Weighing in" }' }
