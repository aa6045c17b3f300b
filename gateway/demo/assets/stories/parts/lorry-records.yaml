do:
  - { request: { at: plant, path: '${ "/instances/\(.case)/timeline" }' }, save: timeline }
  - { request: { at: plant, path: '${ "/audit?group=site:plant&names=true&limit=300&case=" + .case }' }, save: records }
  - set: { steps: '${ [ .timeline.data[] | select(.state == "done") ] | length }' }
  - play: strip
