# Sends the message of the evacuation from the building itself, if the evacuation has not begun there three seconds after the alarm: it runs
# in the mesh, which may be out of reach. `fire-release` starts it for each alarm. Subject, text and panels are those in the settings of the
# evacuation, and a building in which that is switched off sends nothing.
document:
  dsl: '1.0.3'
  namespace: spalla
  name: evacuation-message
  version: '1.0.0'
  title: Warn the people of a building that is cut off
  summary: Part of the fire release. Sends the evacuation message from the building if the evacuation cannot start.
  metadata:
    spalla/scope: site
    spalla/priority: life-safety
    spalla/permission: open
input:
  schema:
    document:
      type: object
      required: [ source ]
      properties:
        source: { type: string, minLength: 1, examples: [ /sites/main-building/devices/panel ] }
        # This panel has reported the fire before.
        isRepeated: { type: boolean }
do:
  - awaitEvacuation:
      wait: { seconds: 3 }
      export: { as: $workflow.input }
  - readEvacuation:
      call: access.modes:1.0.0@default
      with: { site: '${ $site }' }
  - warnPeople:
      if: .isEvacuated != true
      try:
        - broadcast:
            metadata: { spalla/milestone: Message to everybody }
            call: notify.broadcast:1.0.0@default
            with:
              audience: '${ "site:" + $site }'
              template: evacuate-now
              data: '${ { source: $context.source, forEvacuation: true, onlyAfterDrill: ($context.isRepeated == true) } }'
      catch:
        do:
          - noteFailure:
              call: audit.note:1.0.0@default
              with: { subject: '${ $workflow.id }', text: the evacuation message has reached no one }
