# A visitor system reports arrivals at https://GATEWAY/hooks/visits. gateway/docs/webhooks.md describes all keys.
# The file `visits` in the folder `secrets` of each gateway contains the key with which the system signs its calls.
kind: webhook
name: visits
title: Visitor system
authentication:
  hmac: { use: visits, header: x-signature, prefix: 'sha256=' }
id: .eventId
events:
  - type: acme.visit.arrived
    when: .event == "visit.arrived"
    data: '{ visit: .data.visitId, name: .data.name, at: .data.signedAt }'
