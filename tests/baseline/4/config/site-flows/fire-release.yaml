# A confirmed fire at a site immediately releases all its doors and sends its lifts to the ground floor. The guards get a work item with the
# doors that do not confirm it. The flow runs in the site group, so it also works while the site is disconnected from the mesh. `evacuation`
# handles everything else. If it cannot start, `evacuation-message` warns the people from here.
# One fire needs one all-clear: that of the evacuation while there is one, else that of the
# fire chiefs at the site. A lockdown is then in force again. A further alarm starts the flow over, so votes from before it do not count.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: fire-release
  version: '3.2.0'
  title: Open the doors of a building on fire
  summary: A confirmed fire releases the doors of its building, also while the building is cut off.
  metadata:
    spalla/scope: site
    spalla/priority: life-safety
    spalla/effects: [ all-clear ]
    spalla/permission: open
    spalla/singleton: ${ "fire" }
    # Do not retain events: an earlier all-clear refers to another fire.
    spalla/event-ttl: PT0S
    spalla/settings:
      required: [ approvals, fire_chiefs, guards ]
      properties:
        panels:
          { order: 1, type: array, uniqueItems: true, items: { format: device }, title: Fire alarm panels,
            description: 'Without a choice, every device counts whose type can confirm a fire.' }
        approvals: { order: 2, type: integer, minimum: 1, maximum: 32, default: 2, title: People who must give the all-clear }
        fire_chiefs: { order: 3, format: role, default: guard, title: Role of the fire chiefs }
        guards: { order: 4, format: role, default: guard, title: Role of the guards }
schedule:
  on:
    any:
      - with:
          type: spalla.device.fire-confirmed
          # Gateways accept this event only from a device whose profile declares it.
          source: '${ startswith("/sites/") }'
          subject: '${ ($settings.panels // []) as $chosen | $chosen == [] or IN($chosen[]) }'
do:
  - releaseDoors:
      metadata: { spalla/milestone: Order to the doors }
      call: access.release:1.0.0@default
      with: { site: '${ $site }', to: '${ "role:" + $settings.guards }' }
  - warnPeople:
      try:
        - findPanel:
            set: '${ { source: ($context.source // $workflow.input[0].source), panels: ($context.panels // []) } }'
            export: { as: '{ panels: (.panels + [ .source ] | unique) }' }
        # Nothing waits for the message: a mail server can take minutes to fail.
        - startMessage:
            run:
              await: false
              workflow:
                namespace: spalla
                name: evacuation-message
                version: latest
                input: { source: '${ .source }', isRepeated: '${ .source as $source | any(.panels[]; . == $source) }' }
      catch:
        do:
          - noteNoMessage:
              call: audit.note:1.0.0@default
              with: { subject: '${ $workflow.id }', text: the building cannot send the evacuation message itself }
  - listLifts:
      call: device.list:1.0.0@default
      with: { site: '${ $site }', command: recallToGround }
      export: { as: '$context + { lifts: .devices }' }
  - lifts:
      if: $context.lifts != []
      try:
        - toGround:
            metadata: { spalla/milestone: Lifts }
            call: device.command:1.0.0@default
            with:
              targets: ${ $context.lifts }
              command: recallToGround
              ack: { mode: all, within: PT30S }
      catch:
        do:
          - noteLiftFailure:
              call: audit.note:1.0.0@default
              with:
                subject: ${ $workflow.id }
                text: a lift did not respond; check that it is empty
  - readEvacuation:
      call: access.modes:1.0.0@default
      with: { site: '${ $site }' }
      export: { as: '$context + { isEvacuated }' }
  - untilClear:
      metadata: { spalla/milestone: All clear }
      fork:
        compete: true
        branches:
          - clearedByMesh:
              listen:
                to:
                  any:
                    - with:
                        type: spalla.site.all-clear
                        # Ignore an all-clear that was delayed by a broken link: it refers to an earlier fire, or was given without
                        # knowledge of this one.
                        historical: ${ . != true }
                        data: '${ .buildings == null or any(.buildings[]; . == $site) }'
          - ownAllClear:
              do:
                # The evacuation asks the same people.
                - duringEvacuation:
                    if: $context.isEvacuated == true
                    wait: { days: 1 }
                - clearedAtSite:
                    call: human.approval:1.0.0@default
                    with:
                      to: ${ "role:" + $settings.fire_chiefs }
                      question: '${ "All clear in " + ($sites[$site].title // $site) + "?" }'
                      choices: [ all-clear ]
                      quorum: ${ $settings.approvals }
          - evacuationChanged:
              listen:
                to:
                  one:
                    with: { type: spalla.site.evacuation-changed, source: '${ . == "/sites/" + $site }' }
              output: { as: '"changed"' }
          - nextAlarm:
              listen:
                to:
                  one:
                    with:
                      type: spalla.device.fire-confirmed
                      source: '${ startswith("/sites/" + $site + "/") }'
                      subject: '${ ($settings.panels // []) as $chosen | $chosen == [] or IN($chosen[]) }'
                read: envelope
              output: { as: '.[0].source' }
              export: { as: '$context + { source: . }' }
  - checkClear:
      switch:
        - alarm: { when: '$context.source != null', then: releaseDoors }
        - changed: { when: '. == "changed"', then: readEvacuation }
        - clear: { then: endRelease }
  - endRelease:
      metadata: { spalla/milestone: End of the release }
      call: access.endRelease:1.0.0@default
      with: { site: '${ $site }' }
output:
  as: '{ clear: true }'
