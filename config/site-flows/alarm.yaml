# An alarm of a device waits until a guard acknowledges it, with a note. The page “Doors” lists the alarms of flows with the tag `form: alarm`.
# The flow runs in the site group, so it also works while the site is disconnected. While an alarm is open, the same alarm of the same device
# and zone or person starts no second one: it is counted. The alarm about a lost connection also ends when the device is back.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: alarm
  version: '2.0.0'
  title: Alarm of a device
  summary: An alarm of a device stays open until a guard acknowledges it.
  tags: { form: alarm }
  metadata:
    spalla/scope: site
    spalla/business-key: '${ .[0].source | split("/") | .[2] + "/" + .[4] }'
    spalla/singleton: >-
      ${ .[0] | [ .source, .type, (.data.zone? | numbers | tostring),
                  (select(.type | IN("spalla.device.ended-access", "spalla.device.during-lockdown"))
                   | (.data.holder?, .data.credentialId?) | strings) ] | join(" ") }
    spalla/settings:
      required: [ guards ]
      properties:
        devices:
          { order: 1, type: array, uniqueItems: true, items: { format: device }, title: More devices that must stay connected,
            description: Doors and alarm panels always raise an alarm when they lose their connection. }
        guards: { order: 2, format: role, default: guard, title: Role of the guards }
schedule:
  on:
    any:
      - with: { type: spalla.device.forced }
      - with: { type: spalla.device.held }
      - with: { type: spalla.device.tampered }
      - with: { type: spalla.device.jammed }
      - with: { type: spalla.device.fire-suspected }
      - with: { type: spalla.device.fire-confirmed }
      - with: { type: spalla.device.burglary }
      - with: { type: spalla.device.panic }
      - with: { type: spalla.device.medical }
      - with: { type: spalla.device.hazard }
      - with: { type: spalla.device.power-fault }
      - with: { type: spalla.device.ended-access }
      - with: { type: spalla.device.during-lockdown }
      - with:
          type: spalla.connection.lost
          data: '${ any(.kinds[]?; IN("alarm", "lock", "barrier")) or (.device | IN($settings.devices[]?)) }'
do:
  - remember:
      set: >-
        ${ $workflow.input[0]
           | { device: (.source | split("/") | .[2] + "/" + .[4]), alarm: (.type | split(".") | .[2]), at: .time }
             + ((.data.zone? | numbers | { zone: . }) // {})
             + ((select(.type | IN("spalla.device.ended-access", "spalla.device.during-lockdown"))
                 | .data | objects | { holder, credentialId }) // {}) }
      export: { as: . }
  - untilRestored:
      if: ${ $context.alarm == "lost" }
      fork:
        compete: true
        branches:
          - restored:
              listen: { to: { one: { with: { type: spalla.connection.restored, source: '${ $workflow.input[0].source }' } } } }
              output: { as: '$context + { restored: true }' }
          - askGuard:
              call: human.approval:1.0.0@default
              with:
                to: ${ "role:" + $settings.guards }
                question: '${ "Alarm “" + $context.alarm + "” at " + $context.device }'
                choices: [ acknowledge ]
                data: ${ $context }
              output:
                as: '$context + { by: .by, note: (.comment // "") }'
  - isAnswered:
      switch:
        - restored: { when: '${ .restored == true }', then: end }
        - acknowledged: { when: '${ $context.alarm == "lost" }', then: record }
  - acknowledge:
      metadata: { spalla/milestone: Acknowledgement }
      call: human.approval:1.0.0@default
      with:
        to: ${ "role:" + $settings.guards }
        question: '${ "Alarm “" + $context.alarm + "” at " + $context.device }'
        choices: [ acknowledge ]
        data: ${ $context }
      output:
        as: '$context + { by: .by, note: (.comment // "") }'
  - record:
      metadata: { spalla/milestone: Record }
      call: audit.note:1.0.0@default
      with:
        subject: ${ .device }
        text: '${ "alarm “" + .alarm + "” acknowledged" + (if .note == "" then "" else ": " + .note end) }'
        data: ${ . }
      output:
        as: $input
  # Ends the alarm on the page of the control plane, too.
  - report:
      emit:
        event:
          with:
            type: spalla.alarm.acknowledged
            source: /flows/alarm
            subject: ${ $workflow.input[0].subject // .device }
            data: '${ { alarm, by } }'
      output:
        as: $input
