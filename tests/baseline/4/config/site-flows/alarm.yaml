# An alarm of a device waits until a guard acknowledges it, with a note. The page “Doors” lists the alarms of flows with the tag `form: alarm`.
# The flow runs in the site group, so it also works while the site is disconnected. While an alarm is open, the same alarm of the same device
# and zone or person starts no second one: it is counted. The alarm about a lost connection also ends when the device is back.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: alarm
  version: '2.3.0'
  title: Alarm of a device
  summary: An alarm of a device stays open until a guard acknowledges it.
  tags: { form: alarm, replaces: spalla/door-open spalla/connection-lost }
  metadata:
    spalla/scope: site
    spalla/effects: [ alarm ]
    spalla/business-key: '${ .[0].source | split("/") | .[2] + "/" + .[4] }'
    spalla/singleton: >-
      ${ .[0] | [ .source, .type, (.data.zone? | numbers | tostring),
                  (select(.type | IN("spalla.device.ended-access", "spalla.device.during-lockdown", "spalla.device.duress"))
                   | (.data.holder?, .data.credentialId?) | strings) ] | join(" ") }
    spalla/settings:
      required: [ guards ]
      properties:
        devices:
          { order: 1, type: array, uniqueItems: true, items: { format: device }, title: More devices that must stay connected,
            description: Doors and alarm panels always raise an alarm when they lose their connection. }
        guards: { order: 2, format: role, default: guard, title: Role of the guards }
        minutes:
          { order: 3, type: integer, minimum: 1, maximum: 1440, default: 3, title: Minutes until an alarm is passed on,
            description: 'If no one has taken it by then, it goes to all guards and to the next role, on all their channels.' }
        next: { order: 4, format: role, default: operator, title: Role that gets an alarm that no one takes }
schedule:
  on:
    any:
      - with: { alarm: true, source: '${ startswith("/sites/") }' }
      # These count also if no profile declares them as alarms. The gateway raises some of them itself.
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
             + ((select(.type | IN("spalla.device.ended-access", "spalla.device.during-lockdown", "spalla.device.duress"))
                 | .data | objects | { holder, credentialId }) // {}) }
      export: { as: . }
  - untilRestored:
      if: ${ $context.alarm == "lost" }
      fork:
        compete: true
        branches:
          - restored:
              listen:
                to:
                  one:
                    with: { type: spalla.connection.restored }
                    correlate: { device: { from: .source, expect: '$workflow.input[0].source' } }
              output: { as: '$context + { restored: true }' }
          - askGuard:
              call: human.approval:1.0.0@default
              with:
                to: ${ "role:" + $settings.guards }
                question: '${ "Alarm “" + $context.alarm + "” at " + $context.device }'
                choices: [ acknowledge ]
                due: '${ "PT\($settings.minutes)M" }'
                escalate: [ '${ "duty:" + $settings.next }' ]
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
        due: '${ "PT\($settings.minutes)M" }'
        escalate: [ '${ "duty:" + $settings.next }' ]
        # A guard under duress must not get a message at the door, nor be made to end the alarm.
        notBy: '${ [ $context | select(.alarm == "duress") | .holder | strings ] }'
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
