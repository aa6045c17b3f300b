do:
  - event: { device: plant/weighbridge, name: weight-stable, data: { plate: '${ .lorry.plate }', kg: '${ 14000 + .lorry.kg }' } }
  - { request: { at: plant, path: '${ "/work-items?instance=" + .case }' }, save: work, until: '${ .work.data[0].checks[0] }' }
