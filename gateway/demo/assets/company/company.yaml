# What the demo adds to `config/` when a person tries it.
{ kind: organisation, title: Halden Optics, colour: '#0f766e' }
---
# Releases the doors of a building also while it is cut off from the others.
{ kind: settings, flow: spalla/fire-release, values: { fire_chiefs: fire-chief } }
---
{ kind: site, name: hq, title: Headquarters, time_zone: Europe/Berlin, address: "Linsenstraße 12\n10115 Berlin" }
---
kind: site
name: plant
title: Plant
time_zone: Europe/Berlin
address: "Am Glaswerk 4\n14712 Rathenow"
floors:
  - title: Ground floor
    places:
      plant/turnstile-1: [ 16, 73 ]
      plant/lock-office: [ 16, 38.5 ]
      plant/goods-barrier-in: [ 86, 32 ]
      plant/goods-barrier-out: [ 86, 72 ]
    picture: |
      <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 1000 520">
        <style>
        .room { fill: #fff; stroke: #52606d; stroke-width: 4 }
        .yard { fill: #eef1f4; stroke: #9aa5b1; stroke-width: 2; stroke-dasharray: 8 6 }
        .thing { fill: none; stroke: #9aa5b1; stroke-width: 2 }
        .gap { stroke: #fff; stroke-width: 7 }
        text { fill: #52606d; font: 17px sans-serif; text-anchor: middle }
        @media (prefers-color-scheme: dark) {
          .room { fill: #242932; stroke: #a6b1be } .yard { fill: #1c2027 } .gap { stroke: #242932 } text { fill: #a6b1be }
        }
        </style>
        <path class="yard" d="M740 20h240v480H740z"/>
        <path class="room" d="M20 20h720v480H20zM300 20v480M20 200h280M560 20v480"/>
        <path class="gap" d="M130 200h60M130 500h60M300 270v60M560 220v80M740 130v80M740 330v80"/>
        <path class="thing" d="M60 90h90v40H60zM180 90h90v40h-90zM20 380h110M190 380h110"/>
        <path class="thing" d="M590 90h24v150h-24zM686 90h24v30h-24zM590 330h24v140h-24z"/>
        <path class="thing" d="M350 100h60v90h-60zM450 100h60v90h-60zM350 240h60v90h-60zM450 240h60v90h-60zM350 390h160v60H350z"/>
        <text x="160" y="58">Office</text><text x="160" y="470">Entrance</text><text x="430" y="58">Lens production</text>
        <text x="650" y="58">Stores</text><text x="860" y="58">Goods yard</text>
      </svg>
---
{ kind: site, name: depot, title: Depot, time_zone: Europe/Berlin, address: "Hafenring 31\n14469 Potsdam" }
---
{ kind: area, name: main-entrance, title: Main entrance, doors: [ hq/turnstile-1, hq/turnstile-2 ], anti_passback: { rule: hard } }
---
{ kind: area, name: car-park, title: Car park, doors: [ hq/parking-barrier ] }
---
{ kind: area, name: room/orion, title: Orion, doors: [ hq/lock-orion ] }
---
{ kind: area, name: room/vega, title: Vega, doors: [ hq/lock-vega ] }
---
{ kind: area, name: room/lyra, title: Lyra, doors: [ hq/lock-lyra ] }
---
{ kind: area, name: plant, title: Plant, doors: [ plant/turnstile-1, plant/lock-office ] }
---
{ kind: area, name: depot, title: Depot, doors: [ depot/turnstile-1, depot/lock-office ] }
---
kind: person
id: wanda@example.com
name: Wanda Warden
roles: [ fire-warden-hq ]
contact: { email: wanda@example.com, phone: '+49 30 0000003' }
---
{ kind: person, id: greta@example.com, name: Greta Guard, roles: [ guard ], contact: { email: greta@example.com } }
---
{ kind: role, name: watch-list, title: Keeps the watch list, allows: [ watchlist ] }
---
{ kind: person, id: rita@example.com, name: Rita Reception, roles: [ reception, watch-list ], contact: { email: rita@example.com } }
---
{ kind: person, id: tablet@example.com, name: Tablet at the entrance, roles: [ kiosk@hq ] }
---
kind: profile
name: card-controller
version: 1
title: Card reader that decides by itself
capabilities:
  - id: reader
    type: reader
    events:
      admitted: { title: A person was admitted }
      refused: { title: A card was refused }
---
{ kind: device, id: hq/card-reader, profile: card-controller, title: Card reader for staff, zone: hq-lobby, opens: hq/turnstile-1 }
---
kind: device
id: plant/card-reader
profile: card-controller
title: Card reader for staff
zone: plant-entrance
opens: plant/turnstile-1
---
kind: device
id: depot/card-reader
profile: card-controller
title: Card reader for staff
zone: depot-entrance
opens: depot/turnstile-1
---
kind: settings
flow: spalla/material-pass
values: { stores_staff: stores, managers: facility-manager }
starters: [ host, reception, guard, operator ]
---
kind: settings
flow: spalla/lost-badge
starters: [ host, reception, guard, operator ]
---
{ kind: settings, flow: spalla/lost-badge, site: hq, values: { areas: [ main-entrance ] } }
---
kind: settings
flow: spalla/contractor
values: { facility_staff: facility, fire_chiefs: fire-chief }
starters: [ host, reception, guard, operator ]
