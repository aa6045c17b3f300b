# Reads cards, PINs and short QR codes at a door. The key `opens` of the device names the door.
# The event `presented` contains {card} (the number as the reader reports it), {bits, length} (a raw Wiegand frame: hexadecimal, and the
# number of its bits), {pin} or {code}. All but `length` are text, so that leading zeros are kept. The id of an event must not contain them.
kind: profile
name: card-reader
version: 1
title: Card reader
capabilities:
  - id: reader
    type: reader
    events:
      presented: { title: A card or a code was presented }
