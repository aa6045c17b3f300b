# A phone or a vehicle with OwnTracks. It stores messages while it is offline and sends them later; their timestamps identify them as
# historical.
kind: profile
name: owntracks
version: 1
title: Position by OwnTracks
# Phones are often without a connection: two days are unusual.
lost_after_ms: 172800000
capabilities:
  - id: tracker
    type: tracker
    state:
      position: { stale_after_ms: 3600000 }
      battery: { unit: '%', stale_after_ms: 3600000 }
    events:
      entered: { title: It entered a region }
      left: { title: It left a region }
convention:
  parameters:
    user: { title: User in OwnTracks }
    tracker: { title: Device in OwnTracks, default: '{name}' }
  state:
    position:
      - topic: 'owntracks/{user}/{tracker}'
        when: ._type == "location"
        value: '{ lat, lon, accuracy: .acc }'
        time: .tst * 1000
    battery:
      - { topic: 'owntracks/{user}/{tracker}', when: ._type == "location", value: .batt, time: .tst * 1000 }
  events:
    entered:
      - topic: 'owntracks/{user}/{tracker}/event'
        when: ._type == "transition" and .event == "enter"
        data: '{ region: .desc }'
        id: '"\(.tst)-\(.event)-\(.desc)"'
        time: if .tst then .tst * 1000 else null end
    left:
      - topic: 'owntracks/{user}/{tracker}/event'
        when: ._type == "transition" and .event == "leave"
        data: '{ region: .desc }'
        id: '"\(.tst)-\(.event)-\(.desc)"'
        time: if .tst then .tst * 1000 else null end
  extra_topics:
    publishes: ['owntracks/{user}/{tracker}/#']
    subscribes: ['owntracks/{user}/{tracker}/cmd']
