# As `sia-panel`, but its alarms for fire, heat and sprinklers start the emergency plan for a fire. Codes for tests, troubles and restores
# do not. The protocol has no way to ask a panel, so an alarm is an event and no level.
kind: profile
name: sia-fire-panel
version: 1
title: Alarm panel whose fire alarms count (SIA DC-09)
capabilities:
  - id: panel
    type: alarm
    events:
      burglary: { title: Burglary, alarm: true }
      fire-suspected: { title: One detector has triggered, alarm: true }
      fire-confirmed: { title: The fire alarm panel reports a fire, alarm: true }
      panic: { title: Panic or hold-up, alarm: true }
      medical: { title: Medical emergency, alarm: true }
      hazard: { title: 'Gas, water or another hazard', alarm: true }
      tampered: { title: The housing was opened, alarm: true }
      power-fault: { title: Mains power or battery has failed, alarm: true }
      restored: { title: An alarm or a fault has ended }
      armed: { title: The panel was armed }
      disarmed: { title: The panel was disarmed }
      reported: { title: Another message }
driver:
  protocol: sia
  reported_as:
    burglary: [BA, BG, BM, BV, DF, EA, '1130', '1131', '1132', '1133', '1134', '1135', '1136', '1138', '1139', '1140']
    # An unverified event and a near alarm.
    fire-suspected: [FG, '1118']
    fire-confirmed: [FA, FM, KA, SA, '1110', '1111', '1112', '1113', '1114', '1115', '1116', '1117']
    panic: [PA, HA, '112*', '1146']
    medical: [MA, QA, '110*']
    hazard: [GA, WA, ZA, UA, UG, UZ, '115*', '116*']
    tampered: [TA, AA, ES, JA, XS, '1137', '1141', '1142', '1143', '1144', '1145']
    power-fault: [AT, YM, YP, YT, '1301', '1302', '1309']
    restored: [BR, FR, TR, AR, YR, '31*', '33*']
    armed: [CL, CA, CF, CG, CJ, CK, CP, CQ, CS, NF, NL, NM, '3400', '3401', '3403', '3408', '3441']
    disarmed: [OP, OA, OG, OH, OJ, OK, OL, OQ, OR, OS, '1400', '1401', '1403', '1408']
    reported: ['*']
