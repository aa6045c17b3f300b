# A room is too warm: notifies the facility staff and then, if they do not respond, their manager. Only one instance per sensor runs at a
# time, and each ends by itself.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: sensor-limit
  version: '2.1.0'
  title: A temperature is over its limit
  summary: The facility staff are called to a room that is too warm, and then their manager.
  metadata:
    spalla/scope: site
    spalla/business-key: ${ .[0].source }
    spalla/singleton: ${ .[0].source }
    spalla/settings:
      required: [ limit, facility_staff, managers ]
      properties:
        limit: { order: 1, type: number, default: 27, title: Highest temperature in °C }
        sensors:
          { order: 2, type: array, uniqueItems: true, items: { format: device }, title: Sensors,
            description: 'Without a choice, all sensors are watched.' }
        facility_staff: { order: 3, format: role, default: engineer, title: Role of the facility staff }
        managers: { order: 4, format: role, default: operator, title: Role of the managers }
schedule:
  on:
    one:
      with:
        type: spalla.telemetry.temperature
        subject: '${ ($settings.sensors // []) as $chosen | $chosen == [] or IN($chosen[]) }'
        data: '${ .value > $settings.limit }'
timeout: { after: { hours: 1 } }
do:
  - remember:
      set: '${ { source: $workflow.input[0].source, value: $workflow.input[0].data.value } }'
      export: { as: . }
  - askFacility:
      try:
        - facility:
            metadata: { spalla/milestone: Check on site }
            call: human.task:1.0.0@default
            timeout: { after: { minutes: 2 } }
            with:
              to: ${ "role:" + $settings.facility_staff }
              title: '${ "Too warm at " + $context.source + ": " + ($context.value | tostring) + " degrees" }'
              checklist: [ cause found, cooling checked ]
              data: ${ $context }
            output:
              as: '{ answeredBy: (.by // $settings.facility_staff) }'
      catch:
        errors:
          with: { type: https://serverlessworkflow.io/spec/1.0.0/errors/timeout }
        do:
          - escalate:
              try:
                - manager:
                    metadata: { spalla/milestone: { title: Manager, optional: true } }
                    call: human.task:1.0.0@default
                    timeout: { after: { minutes: 5 } }
                    with:
                      to: ${ "role:" + $settings.managers }
                      title: '${ "No response from the facility staff. Too warm at " + $context.source + ": " + ($context.value | tostring) + " degrees" }'
                      data: ${ $context }
                    output:
                      as: '{ answeredBy: (.by // $settings.managers) }'
              catch:
                errors:
                  with: { type: https://serverlessworkflow.io/spec/1.0.0/errors/timeout }
                do:
                  - noResponse:
                      set: { answeredBy: null }
      export:
        as: '$context + .'
  # No second instance starts for the sensor while this one is running, which gives the room time to cool down.
  - coolDown:
      metadata: { spalla/milestone: Cooling down }
      wait: { minutes: 1 }
  - close:
      call: audit.note:1.0.0@default
      with:
        subject: ${ $context.source }
        text: ${ if $context.answeredBy == null then "too warm, no response" else "too warm, handled" end }
        data: ${ $context }
  - announce:
      emit:
        event:
          with:
            type: spalla.sensor.limit-closed
            subject: ${ $context.source }
            data: ${ $context }
output:
  as: '{ source: $context.source, answeredBy: $context.answeredBy }'
