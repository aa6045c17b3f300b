# The devices at the three sites `hq`, `plant` and `depot`. A device logs in with its id as user name. `spalla device add` sets its password
# and stores only a hash.
kind: device
id: hq/id-scanner
profile: id-scanner
title: ID scanner at the reception
zone: hq-lobby
---
kind: device
id: hq/turnstile-1
profile: turnstile
title: Turnstile 1
zone: hq-lobby
groups: [ doors, hq/doors ]
egress: wired
---
kind: device
id: hq/qr-turnstile-1
profile: qr-reader
title: QR reader at turnstile 1
zone: hq-lobby
opens: hq/turnstile-1
---
kind: device
id: hq/turnstile-2
profile: turnstile
title: Turnstile 2
zone: hq-lobby
groups: [ doors, hq/doors ]
egress: wired
direction: out
---
kind: device
id: hq/qr-turnstile-2
profile: qr-reader
title: QR reader at turnstile 2
zone: hq-lobby
opens: hq/turnstile-2
---
kind: device
id: hq/parking-barrier
profile: parking-barrier
title: Car park barrier
zone: hq-car-park
egress: mechanical
---
kind: device
id: hq/qr-parking
profile: qr-reader
title: QR reader at the car park
zone: hq-car-park
opens: hq/parking-barrier
---
kind: device
id: hq/lock-orion
profile: room-lock
title: Meeting room Orion
zone: hq-meeting
groups: [ doors, hq/doors ]
egress: mechanical
contact: hq/contact-orion
---
kind: device
id: hq/qr-orion
profile: qr-reader
title: QR reader at Orion
zone: hq-meeting
opens: hq/lock-orion
---
kind: device
id: hq/contact-orion
profile: door-contact
title: Door of Orion
zone: hq-meeting
---
kind: device
id: hq/lock-vega
profile: room-lock
title: Meeting room Vega
zone: hq-meeting
groups: [ doors, hq/doors ]
egress: mechanical
contact: hq/contact-vega
---
kind: device
id: hq/qr-vega
profile: qr-reader
title: QR reader at Vega
zone: hq-meeting
opens: hq/lock-vega
---
kind: device
id: hq/contact-vega
profile: door-contact
title: Door of Vega
zone: hq-meeting
---
kind: device
id: hq/lock-lyra
profile: room-lock
title: Meeting room Lyra
zone: hq-meeting
groups: [ doors, hq/doors ]
egress: mechanical
contact: hq/contact-lyra
---
kind: device
id: hq/qr-lyra
profile: qr-reader
title: QR reader at Lyra
zone: hq-meeting
opens: hq/lock-lyra
---
kind: device
id: hq/contact-lyra
profile: door-contact
title: Door of Lyra
zone: hq-meeting
---
kind: device
id: hq/temperature-1
profile: temperature-sensor
title: Temperature 1
zone: hq-server-room
---
kind: device
id: hq/temperature-2
profile: temperature-sensor
title: Temperature 2
zone: hq-hall
---
kind: device
id: hq/fire-panel
profile: fire-panel
title: Fire alarm panel
---
kind: device
id: hq/muster
profile: muster-reader
title: Muster point
---
kind: device
id: hq/lift-1
profile: lift
title: Lift 1
groups: [ lifts, hq/lifts ]
---
kind: device
id: plant/turnstile-1
profile: turnstile
title: Turnstile at the entrance
zone: plant-entrance
groups: [ doors, plant/doors ]
egress: wired
watched_by: plant/goods-camera
---
kind: device
id: plant/qr-turnstile-1
profile: qr-reader
title: QR reader at the turnstile
zone: plant-entrance
opens: plant/turnstile-1
---
kind: device
id: plant/lock-office
profile: room-lock
title: Office
zone: plant-office
groups: [ doors, plant/doors ]
egress: mechanical
contact: plant/contact-office
---
kind: device
id: plant/contact-office
profile: door-contact
title: Door of the office
zone: plant-office
---
kind: device
id: plant/temperature-1
profile: temperature-sensor
title: Temperature 1
zone: plant-server-room
---
kind: device
id: plant/temperature-2
profile: temperature-sensor
title: Temperature 2
zone: plant-hall
---
kind: device
id: plant/fire-panel
profile: fire-panel
title: Fire alarm panel
---
kind: device
id: plant/muster
profile: muster-reader
title: Muster point
---
kind: device
id: plant/lift-1
profile: lift
title: Lift 1
groups: [ lifts, plant/lifts ]
---
kind: device
id: depot/turnstile-1
profile: turnstile
title: Turnstile at the entrance
zone: depot-entrance
groups: [ doors, depot/doors ]
egress: wired
---
kind: device
id: depot/qr-turnstile-1
profile: qr-reader
title: QR reader at the turnstile
zone: depot-entrance
opens: depot/turnstile-1
---
kind: device
id: depot/lock-office
profile: room-lock
title: Office
zone: depot-office
groups: [ doors, depot/doors ]
egress: mechanical
contact: depot/contact-office
---
kind: device
id: depot/contact-office
profile: door-contact
title: Door of the office
zone: depot-office
---
kind: device
id: depot/temperature-1
profile: temperature-sensor
title: Temperature 1
zone: depot-server-room
---
kind: device
id: depot/temperature-2
profile: temperature-sensor
title: Temperature 2
zone: depot-hall
---
kind: device
id: depot/fire-panel
profile: fire-panel
title: Fire alarm panel
---
kind: device
id: depot/muster
profile: muster-reader
title: Muster point
---
kind: device
id: depot/lift-1
profile: lift
title: Lift 1
groups: [ lifts, depot/lifts ]
---
kind: device
id: plant/goods-camera
profile: plate-camera
title: Camera at the goods gate
zone: plant-goods
still_url: http://goods-camera.plant.example/still.jpg
---
kind: device
id: plant/goods-barrier-in
profile: goods-barrier
title: Goods gate, in
zone: plant-goods
egress: mechanical
watched_by: plant/goods-camera
---
kind: device
id: plant/goods-barrier-out
profile: goods-barrier
title: Goods gate, out
zone: plant-goods
egress: mechanical
---
kind: device
id: plant/weighbridge
profile: weighbridge
title: Weighbridge
zone: plant-goods
