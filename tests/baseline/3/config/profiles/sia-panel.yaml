# An alarm panel that reports over SIA DC-09, in the format SIA (two letters) or Contact ID (qualifier and three digits). Events contain
# {code, zone, area, user}, as far as the panel sends them. `fire-suspected` raises an alarm, and releases no door.
kind: profile
name: sia-panel
version: 1
title: Alarm panel (SIA DC-09)
capabilities:
  - id: panel
    type: alarm
    events:
      burglary: { title: Burglary, alarm: true }
      fire-suspected: { title: One detector has triggered, alarm: true }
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
    fire-suspected: [FA, FG, FM, KA, SA, '111*']
    panic: [PA, HA, '112*', '1146']
    medical: [MA, QA, '110*']
    hazard: [GA, WA, ZA, UA, UG, UZ, '115*', '116*']
    tampered: [TA, AA, ES, JA, XS, '1137', '1141', '1142', '1143', '1144', '1145']
    power-fault: [AT, YM, YP, YT, '1301', '1302', '1309']
    restored: [BR, FR, TR, AR, YR, '31*', '33*']
    armed: [CL, CA, CF, CG, CJ, CK, CP, CQ, CS, NF, NL, NM, '3400', '3401', '3403', '3408', '3441']
    disarmed: [OP, OA, OG, OH, OJ, OK, OL, OQ, OR, OS, '1400', '1401', '1403', '1408']
    reported: ['*']
