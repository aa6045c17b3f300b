# A room is too warm: notifies the facility staff and then, if they do not respond, their manager. Only one instance per sensor runs at a
# time, and each ends by itself. To use another limit, change `27` and deploy the flow with a new version.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: sensor-limit
  version: '1.0.0'
  title: A temperature is over its limit
  metadata:
    spalla/business-key: ${ .[0].source }
    spalla/singleton: ${ .[0].source }
schedule:
  on:
    one:
      with:
        type: spalla.telemetry.temperature
        data: '${ .value > 27 }'
timeout: { after: { hours: 1 } }
do:
  - remember:
      set: '${ { source: $workflow.input[0].source, value: $workflow.input[0].data.value } }'
      export: { as: . }
  - askFacility:
      try:
        - facility:
            call: human.task:1.0.0@default
            timeout: { after: { minutes: 2 } }
            with:
              to: 'role:facility'
              title: '${ "Too warm at " + $context.source + ": " + ($context.value | tostring) + " degrees" }'
              checklist: [ cause found, cooling checked ]
              data: ${ $context }
            output:
              as: '{ answeredBy: (.by // "facility") }'
      catch:
        errors:
          with: { type: https://serverlessworkflow.io/spec/1.0.0/errors/timeout }
        do:
          - escalate:
              try:
                - manager:
                    call: human.task:1.0.0@default
                    timeout: { after: { minutes: 5 } }
                    with:
                      to: 'role:facility-manager'
                      title: '${ "No response from the facility staff. Too warm at " + $context.source + ": " + ($context.value | tostring) + " degrees" }'
                      data: ${ $context }
                    output:
                      as: '{ answeredBy: (.by // "facility-manager") }'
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
