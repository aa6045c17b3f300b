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
    burglary: [BA, BG, BM, BV, DF, EA, '1130', '1131', '1132', '1133', '1134', '1135', '1136', '1138', '1139', '1140', CM, EZ, XM, '1423']
    # An unverified event and a near alarm.
    fire-suspected: [FG, '1118']
    fire-confirmed: [FA, FM, KA, SA, '1110', '1111', '1112', '1113', '1114', '1115', '1116', '1117']
    panic: [PA, HA, '112*', '1146']
    medical: [MA, QA, '110*']
    hazard: [GA, WA, ZA, UA, UG, UZ, '115*', '116*']
    tampered: [TA, AA, ES, JA, XS, '1137', '1141', '1142', '1143', '1144', '1145', XQ, '1341', '1344', '1383']
    power-fault: [AT, YM, YP, YT, '1301', '1302', '1309', YI, '1311', '1312', '1337', '1338', '1342']
    restored: [BR, FR, TR, AR, YR, '31*', '33*']
    armed: [CL, CA, CF, CG, CJ, CK, CP, CQ, CS, NF, NL, NM, '3400', '3401', '3403', '3408', '3441', '3402', '3407', '3409', '3442', '3451',
      '3452', '3456']
    disarmed: [OP, OA, OG, OH, OJ, OK, OL, OQ, OR, OS, '1400', '1401', '1403', '1408', '1402', '1407', '1409', '1441', '1442', '1451',
      '1452']
    reported: ['*']
  # They only count as `reported`.
  ignored_codes:
    arming: [AF, CB, CC, CD, CE, CR, CT, CW, CZ, NB, ND, NE, 'NO', NP, OB, OT, OZ, RC, RO, '14*', '34*']
    bypasses: [BB, BU, FB, FU, GB, GU, HB, HU, KB, KU, MB, MU, PB, PU, QB, QU, SB, SU, TB, TU, UB, UU, WB, WU, ZB, ZU, '15*', '35*']
    doors: [DA, DB, DC, DD, DE, DG, DH, DI, DJ, DK, DL, DM, DN, DO, DP, DQ, DR, DS, DT, DV, DW, DX, DY, DZ]
    ends-of-alarms-and-faults: [AB, AN, BC, BE, BH, BJ, EJ, EN, ER, FC, FH, FJ, FL, FQ, FV, GH, GJ, GR, HH, HJ, HR, IR, JC, KH, KJ, KR, LR,
      MH, MJ, MR, NR, NS, OC, OV, PH, PJ, PO, PR, QH, QJ, QR, SH, SJ, SR, TH, TJ, UH, UJ, UR, VR, WH, WJ, WR, XC, XH, XJ, XR, YE, YH, YJ,
      YK, YQ, ZH, ZJ, ZR]
    faults: [BD, BS, BT, BZ, CI, EE, EM, ET, FS, FT, FW, FY, FZ, GS, GT, HS, HT, IA, KS, KT, LT, LU, MS, MT, NT, OI, OU, PF, PS, PT, QS,
      QT, RA, RT, RU, SM, SS, ST, TT, US, UT, UY, VT, VZ, WS, WT, XL, XT, YA, YC, YD, YF, YS, YU, ZS, ZT, '1147', '12*', '32*', '13*']
    programming-and-service: [AS, CO, CX, DU, EX, JD, JH, JK, JL, JO, JP, JR, JS, JT, JV, JX, JY, JZ, LB, LD, LE, LF, LS, LX, MI, NA, NC,
      PC, PD, PE, PG, RB, RD, RN, RR, RS, SC, TW, TZ, UX, VI, VO, VY, XA, XE, XF, XI, XW, YB, YG, YN, YO, YW, YX, YY, YZ, ZY, ZZ]
    tests: [BX, FI, FK, FX, GX, RP, RX, RY, TC, TE, TP, TS, TX, VX, XX, '16*', '36*']
