# Fleet: Traccar 6, REST API (https://www.traccar.org/api-reference/).
# Ran against: recorded examples only.
# Secret: an access token of a user to whom the vehicles are linked, or their e-mail address and password. A token lasts 7 days unless you choose
# a later date when you create it: set `secret_expires`.
kind: connector
name: traccar
version: 2
title: Traccar
parameters:
  url: { title: 'Address of the server, e.g. https://fleet.example.com' }
logins:
  - { title: API token, authentication: { bearer: { use: token } } }
  - { title: User name and password, authentication: { basic: { use: login } } }
base: '{url}/api'
headers: { accept: application/json }
# A token creates no session, so `/session` does not know it.
check: { path: /devices }
check_passed: type == "array"
operations:
  findVehicle:
    title: Reads a vehicle
    with: { type: object, required: [ id ], additionalProperties: false, properties: { id: { type: integer } } }
    request: { path: /devices, query: '{ id }' }
    response: '.[0] | { id, name, phone, status, seenAt: .lastUpdate }'
    errors: [ { when: '($status == 200 and . == []) or $status == 404 or ($status == 400 and (tostring | contains("access denied")))', type: not-found } ]
    result: { type: object, properties: { id: { type: integer } } }
    examples:
      - with: { id: 3 }
        request: { method: GET, url: https://system.example.com/api/devices }
        response: [ { id: 3, name: B-SP 17, uniqueId: '861000000000017', status: online, lastUpdate: '2026-12-17T09:00:00.000+00:00', phone: '+49 170 1', attributes: {} } ]
        output: { id: 3, name: B-SP 17, phone: '+49 170 1', status: online, seenAt: '2026-12-17T09:00:00.000+00:00' }
      - { with: { id: 4 }, response: [], error: not-found }
      - { with: { id: 5 }, status: 400, response: Device access denied - SecurityException, error: not-found }
feeds:
  places:
    title: Vehicles that enter or leave a geofence
    every: PT30S
    # The last position of each vehicle. Only the geofences are kept, so that driving alone is no news.
    request: { path: /positions }
    errors:
      - { when: '$status == 200 and type != "array"', type: unexpected-response, message: The response is not a list. Check the address. }
      - when: '$status == 200 and length > 0 and all(has("geofenceIds") | not)'
        type: too-old
        message: The positions have no geofences. Update Traccar to 5.8 or later.
    records: .[]
    map: '{ id: .deviceId, places: ((.geofenceIds // []) | sort) }'
    emit: vehicle.moved
    examples:
      - response:
          - { id: 901, deviceId: 3, protocol: osmand, fixTime: '2026-12-17T09:00:00.000+00:00', valid: true, latitude: 52.5, longitude: 13.4, speed: 0.0, geofenceIds: [ 7, 2 ], attributes: {} }
          - { id: 902, deviceId: 4, protocol: osmand, fixTime: '2026-12-17T09:00:00.000+00:00', valid: true, latitude: 52.6, longitude: 13.5, speed: 31.2, geofenceIds: null, attributes: {} }
        records: [ { id: 3, places: [ 2, 7 ] }, { id: 4, places: [] } ]
      - { response: [ { id: 901, deviceId: 3, latitude: 52.5, longitude: 13.4 } ], error: too-old }
