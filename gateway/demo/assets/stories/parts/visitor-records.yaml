do:
  - { request: { at: hq, path: '${ "/visits/" + .case }' }, save: visit }
  - { request: { at: hq, path: '${ "/audit?group=site:hq&names=true&limit=300&case=" + .case }' }, save: records }
  - set: { steps: '${ .visit.steps | length }' }
  - play: strip
