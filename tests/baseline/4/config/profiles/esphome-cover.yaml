# A gate or a garage door of an ESPHome device, without Home Assistant discovery. A door that stands half open is `open`.
# In a building whose address moves between gateways, set `keepalive: 5s` under `mqtt`.
kind: profile
name: esphome-cover
version: 3
title: ESPHome gate
capabilities:
  - id: gate
    type: barrier
    fail_mode: secure
    state:
      position: { stale_after_ms: 86400000 }
    commands:
      open:
        class: opening
        expiry_ms: 3000
        bound: { mode: { ended_by: close } }
        ack: none
        confirm: { property: position, becomes: open, within_ms: 40000 }
      close: { class: securing, expiry_ms: 60000, ack: none, confirm: { property: position, becomes: closed, within_ms: 40000 } }
      stop: { class: neutral, expiry_ms: 3000, ack: none }
# Remote controls and buttons of the drive still open the gate in a lockdown. The drive must stop by itself for whatever is in its way.
modes:
  released: { covered_by: device, set_by: open, shown_by: { property: position, is: open } }
  locked_down: { covered_by: none, set_by: close }
  unlocked: { covered_by: device, set_by: open, shown_by: { property: position, is: open } }
  normal: { covered_by: device, set_by: close, shown_by: { property: position, is: closed } }
convention:
  parameters:
    prefix: { title: topic_prefix of the device, default: '{name}' }
    object: { title: Id of the cover, default: gate }
  availability:
    - { topic: '{prefix}/status', online: . == "online" }
  state:
    position:
      # open, opening, closed, closing or unknown; as text, or in JSON
      - { topic: '{prefix}/cover/{object}/state', value: '.state? // . | if . == null then "unknown" else ascii_downcase end' }
  commands:
    open:
      publish: { topic: '{prefix}/cover/{object}/command', payload: '"OPEN"' }
    close:
      publish: { topic: '{prefix}/cover/{object}/command', payload: '"CLOSE"' }
    stop:
      publish: { topic: '{prefix}/cover/{object}/command', payload: '"STOP"' }
  extra_topics:
    publishes: ['{prefix}/#']
    subscribes: ['{prefix}/#']
