# Fleet: Samsara, REST API (https://developers.samsara.com/reference/listvehicles).
# Ran against: recorded examples only.
# Secret: an API token with the scopes "Read Vehicles" and "Read Vehicle Statistics".
kind: connector
name: samsara
version: 2
title: Samsara
parameters:
  url: { title: 'Address of the API. Customers in Europe: https://api.eu.samsara.com', default: 'https://api.samsara.com' }
authentication: { bearer: { use: token } }
base: '{url}'
headers: { accept: application/json }
check: { path: /fleet/vehicles, query: '{ limit: 1 }' }
check_passed: has("data")
operations:
  locate:
    title: Reads the last position of a vehicle
    with: { type: object, required: [ id ], additionalProperties: false, properties: { id: { type: string, pattern: '^[0-9]+$' } } }
    request: { path: /fleet/vehicles/stats, query: '{ types: "gps", vehicleIds: .id }' }
    response: '.data[0] | { id, name, latitude: .gps.latitude, longitude: .gps.longitude, place: .gps.reverseGeo.formattedLocation, at: .gps.time }'
    errors: [ { when: '($status == 200 and .data == []) or $status == 404', type: not-found } ]
    result: { type: object, properties: { id: { type: string } } }
    examples:
      - with: { id: '212014918732717' }
        request: { method: GET, url: https://api.samsara.com/fleet/vehicles/stats }
        response:
          data:
            - id: '212014918732717'
              name: Big Red
              gps: { time: '2026-12-17T09:00:00Z', latitude: 37.38, longitude: -122.05, headingDegrees: 0, speedMilesPerHour: 0, reverseGeo: { formattedLocation: 'Butano Avenue, Sunnyvale, CA' } }
          pagination: { endCursor: '', hasNextPage: false }
        output: { id: '212014918732717', name: Big Red, latitude: 37.38, longitude: -122.05, place: 'Butano Avenue, Sunnyvale, CA', at: '2026-12-17T09:00:00Z' }
      - { with: { id: '1' }, response: { data: [], pagination: { endCursor: '', hasNextPage: false } }, error: not-found }
feeds:
  vehicles:
    title: Vehicles with their licence plates, e.g. for parking
    every: PT15M
    request: { path: /fleet/vehicles, query: '{ limit: 100, after: $page }' }
    records: .data[]
    next_page: 'if .pagination.hasNextPage then .pagination.endCursor else null end'
    map: '{ id, name, plate: .licensePlate }'
    emit: vehicle.changed
    examples:
      - response:
          data: [ { id: '212014918732717', name: Big Red, vin: 1FUJA6CV77DX12345, licensePlate: 8ABC123 } ]
          pagination: { endCursor: '', hasNextPage: false }
        records: [ { id: '212014918732717', name: Big Red, plate: 8ABC123 } ]
