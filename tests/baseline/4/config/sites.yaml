# The buildings and their time zones. Schedules, conditions, validity periods and device times without an offset use the time zone of the
# site. `floors`: plans with the places of the doors, in percent from the left and from the top; the page “Doors” can also add them. Use IANA names: https://en.wikipedia.org/wiki/List_of_tz_database_time_zones
kind: site
name: hq
title: Headquarters
time_zone: Europe/Berlin
floors:
  - title: Ground floor
    places:
      hq/turnstile-1: [26, 66]
      hq/turnstile-2: [26, 79]
      hq/parking-barrier: [12.5, 92]
      hq/lock-orion: [38, 38.5]
      hq/lock-vega: [62.2, 38.5]
      hq/lock-lyra: [86.7, 38.5]
    picture: |
      <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 1000 520" width="1000" height="520">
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
      <rect class="yard" x="10" y="10" width="230" height="500" rx="6"/>
      <path class="thing" d="M30 90h90M30 150h90M30 210h90M30 270h90M30 330h90"/>
      <text x="125" y="50">Car park</text>
      <rect class="room" x="260" y="10" width="730" height="500"/>
      <path class="room" d="M260 200H990M500 10V200M745 10V200"/>
      <path class="room" d="M620 300V510M620 300H990" fill="none"/>
      <path class="gap" d="M355 200h50M597 200h50M842 200h50M700 300h50M260 330v90M620 400v60"/>
      <rect class="thing" x="310" y="60" width="140" height="70" rx="35"/>
      <rect class="thing" x="552" y="60" width="140" height="70" rx="35"/>
      <rect class="thing" x="797" y="60" width="140" height="70" rx="35"/>
      <text x="380" y="40">Orion</text><text x="622" y="40">Vega</text><text x="867" y="40">Lyra</text>
      <path class="thing" d="M430 250h110v60h-110z"/><text x="485" y="285">Reception</text>
      <text x="450" y="480">Lobby</text><text x="810" y="420">Offices</text>
      </svg>
---
kind: site
name: plant
title: Plant
time_zone: Europe/Berlin
---
kind: site
name: depot
title: Depot
time_zone: Europe/Berlin
