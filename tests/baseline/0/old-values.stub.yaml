responses:
  - { task: plain, response: { status: delivered } }
  - { task: shaped, response: { status: delivered, detail: { hq/bell: { status: unconfirmed, reported: delivered } } } }
events:
  - { after: PT0.1S, type: spalla.access.denied, source: /sites/hq/devices/reader, data: { reason: offline-lease-expired } }
