do:
  - event: { device: plant/goods-camera, name: plate-seen, data: { plate: '${ .lorry.plate }', score: 0.97 } }
  - { request: { at: plant, path: '${ "/work-items?instance=" + .case }' }, save: work, until: '${ .work.data[0] }' }
