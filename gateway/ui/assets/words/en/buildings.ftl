# Buildings
buildings-title = Buildings
elsewhere-ask = Use the gateway of:
elsewhere-title = This may be in another building
elsewhere-page = This gateway cannot show it, and has recorded no answer or change.
elsewhere-data = This gateway does not have that data.
elsewhere-many = Use the gateway of the building ({ $count })
elsewhere-work = More work may be waiting in other buildings.
elsewhere-work-none = Nothing to do at this gateway.
elsewhere-pass = This pass was withdrawn, or another building has issued it.
elsewhere-own-pass = This page cannot check whether your pass is still valid. The door checks it.
elsewhere-policies = Decisions in other buildings are not counted here.
elsewhere-passes = Passes that were issued in other buildings are missing here.
elsewhere-visit = Open questions, the codes of other systems, and whether the pass was withdrawn are not known here.
elsewhere-visit-locked = The building is locked down. The visitor cannot come in.
elsewhere-export = The file lacks the data of some buildings.
elsewhere-erasure = Some buildings were not searched for data and running flows. An erasure applies there too.
elsewhere-system = Whether { $system } has accepted all changes is not known here.
building-loading = This gateway is still waiting for the data of its building. Until then, it shows no alarms or lockdowns, and opens no doors.
building-elsewhere = This gateway does not have the alarms and lockdowns of this building, and cannot open its doors. Use a gateway of the building.
building-elsewhere-open = Open this page there
building-good = All good
building-attention = Needs attention
building-locked = Locked down
building-unreachable = No connection
building-inside = Visitors inside
building-overstayed = { $count ->
    [one] one overstayed
   *[other] { $count } overstayed
}
building-expected = Expected
building-devices = Devices working
building-offline = { $count } without connection
witness-title = Witness
witness-help = It has no doors, and keeps the mesh working when one building fails.
building-gateway = Gateway { $number }
gateway-leads = leader
gateway-works = running
gateway-stopped = does not answer
incidents-title = Needs a decision
