source: >-
  hjdhjd/homebridge-unifi-access abb5dc7 (docs/MQTT.md)
bridge: homebridge-unifi-access
parameters: { mac: '1234567890AB', exit_when: 'false' }
subscribes: ['unifi/access/1234567890AB/lock/set', 'unifi/access/1234567890AB/lock/get', 'unifi/access/1234567890AB/dps/get', 'unifi/access/1234567890AB/doorbell/get']
messages:
  - topic: 'unifi/access/availability'
    payload: 'online'
    retained: true
    means: ['online']
  - topic: 'unifi/access/1234567890AB/availability'
    payload: 'offline'
    retained: true
    means: ['offline']
  - topic: 'unifi/access/1234567890AB/lock'
    payload: 'true'
    means: ['lock=locked']
  - topic: 'unifi/access/1234567890AB/lock'
    payload: 'false'
    means: ['lock=unlocked']
  - topic: 'unifi/access/1234567890AB/lock'
    payload: 'unknown'
    means: ['lock=unknown']
  - topic: 'unifi/access/1234567890AB/dps'
    payload: 'true'
    means: ['open=true']
  - topic: 'unifi/access/1234567890AB/dps'
    payload: 'false'
    means: ['open=false']
  - topic: 'unifi/access/1234567890AB/dps'
    payload: 'unknown'
    means: ['open=unknown']
  - topic: 'unifi/access/1234567890AB/doorbell'
    payload: 'true'
    means: ['called {}']
  - topic: 'unifi/access/1234567890AB/doorbell'
    payload: 'false'
    means: []
  - topic: 'unifi/access/1234567890AB/rex'
    payload: 'false'
    means: ['exit-requested {"opened":true}']
  - topic: 'unifi/access/1234567890AB/rex'
    payload: 'true'
    means: []
commands:
  lock: 'unifi/access/1234567890AB/lock/set true'
  unlock: 'unifi/access/1234567890AB/lock/set false'
