do:
  - play: reconnect
  - play: strip
  - request: { at: '${ .site }', path: '${ "/audit?group=site:\(.site)&action=event&limit=1000&from=\(.began | todate)" }' }
    save: events
  - { request: { at: '${ .site }', path: /audit/verify }, save: verified }
