# Rules that hold for all flows. They start in the mode `monitor`: the audit trail shows what they would deny, and nothing is denied. Change the
# names of areas, doors and roles to yours, apply the file, and set `mode: enforce` when `spalla policy list` shows no surprises.
kind: policy
name: server-room
title: Access to the server room needs an approval by security
mode: monitor
applies_to: { actions: [ grant ], areas: [ server-room ] }
require: { approval: { by: [ 'role:security' ] } }
---
kind: policy
name: visitors-need-a-host
title: A host must approve each visitor
mode: monitor
applies_to: { actions: [ credential ], flows: [ spalla/visitor ] }
require: { approval: { by: [ 'role:host' ], choices: [ approve, coming ] } }
---
kind: policy
name: no-own-approval
title: People cannot approve what they have requested
mode: monitor
applies_to: { actions: [ approval ] }
require: { other_person: true }
---
kind: policy
name: contractors
title: Contractors need valid insurance and a safety briefing
mode: monitor
applies_to: { actions: [ credential, grant ], holders: [ 'role:contractor' ] }
require: { certificates: [ insurance, safety-briefing ] }
---
kind: policy
name: mass-opening
title: To open five or more doors, two people must approve
mode: monitor
applies_to: { actions: [ opening ], doors_from: 5 }
require: { approval: { people: 2 } }
---
# Vehicles can always leave: the rule is only for the barrier at the entrance.
kind: policy
name: night-deliveries
title: No deliveries at night, because of the neighbours
mode: monitor
applies_to: { actions: [ opening ], doors: [ plant/goods-barrier-in ] }
require: { quiet_hours: { from: '22:00', until: '06:00' } }
---
kind: policy
name: meeting-rooms
title: Access to a meeting room lasts 12 hours at most
mode: monitor
applies_to: { actions: [ grant ], areas: [ room/* ] }
require: { maximum_validity: PT12H }
---
kind: policy
name: end-of-lockdown
title: Two guards must approve the end of a lockdown, besides the one who started it
mode: monitor
applies_to: { actions: [ end-lockdown ] }
require: { approval: { by: [ 'role:guard' ], people: 2 } }
---
# Four-eyes control: whatever gives access, or changes a policy or a flow for life safety, waits until a second operator approves it. Needs at
# least two operators. In an emergency, `spalla apply --override REASON` changes it at once, and another operator reviews it later.
kind: policy
name: four-eyes
title: A second operator must approve changes of the rules
mode: monitor
applies_to: { actions: [ change ], changes: [ life-safety, policies, permissions ] }
require: { approval: { by: [ 'role:operator' ] } }
