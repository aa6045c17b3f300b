# Fleet: Geotab, Data Connector (https://geotab.github.io/sdk/software/guides/geotab-data-connector/).
# Ran against: recorded examples only.
# Secret: `username` is DATABASE/USER, e.g. example/spalla@example.com. The user needs the permission for the add-in "Geotab Data Connector".
# The service updates its data every hour, and has no licence plates: if the vehicles are named after them, `name` is the plate.
kind: connector
name: geotab
version: 2
title: Geotab
parameters:
  url: { title: 'Address for your region. Europe: https://odata-connector-1.geotab.com, United States: https://odata-connector-2.geotab.com' }
authentication: { basic: { use: login } }
base: '{url}/odata/v4/svc'
headers: { accept: application/json }
limits: { timeout_ms: 60000 }
check: { path: /LatestVehicleMetadata, query: '{ "$select": "DeviceId", "$filter": "DeviceId eq ''none''" }' }
check_passed: .value | type == "array"
operations:
  locate:
    title: Reads the last position of a vehicle
    with: { type: object, required: [ id ], additionalProperties: false, properties: { id: { type: string, pattern: '^[a-zA-Z0-9]+$', description: 'Id of the device, e.g. b14FA' } } }
    request: { path: /LatestVehicleMetadata, query: '{ "$filter": ("DeviceId eq ''" + .id + "''") }' }
    # A device has one row for each vehicle it was in. The current one ends in 2050.
    response: |
      [ .value[] | select(.DateTo | startswith("2050")) ][0]
      | { id: .DeviceId, name: .DeviceName, latitude: .LastGps_Latitude, longitude: .LastGps_Longitude, at: .LastGps_DateTime }
    errors: [ { when: '$status == 200 and ([ .value[] | select(.DateTo | startswith("2050")) ] == [])', type: not-found } ]
    result: { type: object, properties: { id: { type: string } } }
    examples:
      - with: { id: b14FA }
        request: { method: GET, url: https://system.example.com/odata/v4/svc/LatestVehicleMetadata, query: { $filter: DeviceId eq 'b14FA' } }
        response:
          value:
            - { DeviceId: b14FA, DeviceName: Van 3, Vin: 1FUJA6CV77DX12345, DateTo: '2025-03-01T00:00:00Z', LastGps_Latitude: null, LastGps_Longitude: null, LastGps_DateTime: null }
            - { DeviceId: b14FA, DeviceName: Van 7, Vin: 1FUJA6CV77DX54321, DateTo: '2050-01-01T00:00:00Z', LastGps_Latitude: 52.5, LastGps_Longitude: 13.4, LastGps_DateTime: '2026-12-17T09:00:00Z' }
        output: { id: b14FA, name: Van 7, latitude: 52.5, longitude: 13.4, at: '2026-12-17T09:00:00Z' }
      - { with: { id: b0 }, response: { value: [] }, error: not-found }
feeds:
  vehicles:
    title: Vehicles
    every: PT1H
    request: { path: /LatestVehicleMetadata, query: '{ "$select": "DeviceId,DeviceName,Vin,DateTo" }' }
    records: '.value[] | select(.DateTo | startswith("2050"))'
    next_page: odata
    map: '{ id: .DeviceId, name: .DeviceName, vin: .Vin }'
    emit: vehicle.changed
    examples:
      - response:
          '@odata.context': https://odata-connector-1.geotab.com/odata/v4/svc/$metadata#LatestVehicleMetadata
          value: [ { DeviceId: b14FA, DeviceName: Van 7, Vin: 1FUJA6CV77DX54321, DateTo: '2050-01-01T00:00:00Z' }, { DeviceId: b14FB, DeviceName: Sold, Vin: null, DateTo: '2025-01-01T00:00:00Z' } ]
          '@odata.nextLink': https://odata-connector-1.geotab.com/odata/v4/svc/LatestVehicleMetadata?$skiptoken=2
        records: [ { id: b14FA, name: Van 7, vin: 1FUJA6CV77DX54321 } ]
        next_page: https://odata-connector-1.geotab.com/odata/v4/svc/LatestVehicleMetadata?$skiptoken=2
