do:
  - request: { at: plant, as: sam@example.com, method: PUT, path: '/attachments?name=seal.png', upload: company/seal.png }
    save: file
    until: true
  - request:
      at: plant
      as: sam@example.com
      path: ${ "/work-items/\(.work.data[0].id)/complete" }
      body: { checks: [ ok, ok ], answers: { seal: '${ .file.data }' }, key: '${ .case }' }
  - { request: { at: plant, path: '${ "/entries/" + .case }' }, save: entry, until: '${ .entry.data.stage == "Weighing out" }' }
