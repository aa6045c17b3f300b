do:
  - fault: restore
  - set: { offline_s: '${ .offline_s // ($now - .cut_at) }' }
  - { request: { at: '${ .site }', path: /status }, save: status, until: '${ .status.freshness.stale | not }' }
