# Reads QR credentials at a door. The key `opens` of the device names the door.
# The event `presented` contains {token}. The gateway verifies the token and replaces it with `credentialId`. For a short QR code, it
# contains {code}.
kind: profile
name: qr-reader
version: 1
title: QR reader
capabilities:
  - id: reader
    type: reader
    events:
      presented: { title: A credential was presented }
    commands:
      show: { class: neutral, expiry_ms: 5000, ack: none }
