# A card reader or keypad that speaks OSDP with Secure Channel. The key `opens` of the device names the door. It reports the bits of a card,
# so it or its building needs a `card_format`. `identify` makes it flash and beep.
kind: profile
name: osdp-reader
version: 1
title: OSDP reader
capabilities:
  - id: reader
    type: reader
    state:
      tamper: { stale_after_ms: 60000 }
    events:
      presented: { title: A card or a PIN was presented }
      tampered: { title: The housing was opened, alarm: true }
    commands:
      identify: { class: neutral, expiry_ms: 5000, ack: done }
driver: { protocol: osdp }
