do:
  - request: { at: plant, as: gus@example.com, path: /sites/plant/emergencies/fire/end, body: { reason: The fire brigade has left } }
    save: ended
  - { request: { at: plant, path: /work-items?site=plant }, save: work }
  - { request: { at: plant, path: /sites/plant/alarms }, save: alarms }
  - { request: { at: plant, path: /emergencies }, save: emergencies }
