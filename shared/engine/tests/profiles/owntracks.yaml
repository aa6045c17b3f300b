source: >-
  The types `location`, `transition` and `lwt`, as public receivers of OwnTracks read them
parameters: { user: 'anna' }
subscribes: ['owntracks/anna/door/cmd']
needs_clock: A phone stores its messages while it is offline.
messages:
  - topic: 'owntracks/anna/door'
    payload: '{"_type":"location","lat":12.97,"lon":77.59,"acc":10,"batt":80,"tst":1797526000}'
    means: ['battery=80 @1797526000000', 'position={"accuracy":10,"lat":12.97,"lon":77.59} @1797526000000']
  - topic: 'owntracks/anna/door'
    payload: '{"_type":"lwt","tst":1797526000}'
    means: []
  - topic: 'owntracks/anna/door/event'
    payload: '{"_type":"transition","event":"enter","desc":"Depot","tst":1797526000}'
    means: ['entered {"region":"Depot"} @1797526000000']
  - topic: 'owntracks/anna/door/event'
    payload: '{"_type":"transition","event":"leave","desc":"Depot","tst":1797526000}'
    means: ['left {"region":"Depot"} @1797526000000']
