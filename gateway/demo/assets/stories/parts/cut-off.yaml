# The building `site` loses the other buildings and the cloud. Its `people` log in before that, as they do when they begin their work.
do:
  - each: '${ [ .people[] | { person: "\(.)@example.com" } ] }'
    request: { at: '${ .site }', as: '${ .person }', path: /whoami }
    until: true
  - fault: ${ "cut-" + .site }
  - fault: cloud
  - set: { cut_at: '${ $now }' }
