do:
  - event: { device: plant/weighbridge, name: weight-stable, data: { plate: '${ .lorry.plate }', kg: 14000 } }
  - { request: { at: plant, path: '${ "/entries/" + .case }' }, save: entry, until: '${ .entry.data.closed_at }' }
