# Each kind of problem has what is wrong, and the next step.
work-ends-with-problem = This ends by itself when the problem is gone.

# The machine of a gateway
problem-clock-wrong = The clock of gateway { $gateway } at { $place } is wrong
problem-clock-wrong-step = It is { $seconds } s off, so the gateway uses the time of the others. Synchronise it with a time server.
problem-clock-in-doubt = Gateway { $gateway } at { $place } does not know the time of day
problem-clock-in-doubt-step = Schedules do not unlock doors meanwhile. Check the clock of each gateway, and synchronise them with a time server.
problem-clocks-differ = No other clock shows the time of gateway { $gateway } at { $place }
problem-clocks-differ-step = Check the clock of each gateway, and synchronise them with a time server.
problem-disk-low = The disk at { $place } is filling up
problem-disk-low-step = Gateway { $gateway } has less than { $percent } % free. Free some space, or keep less history.
problem-disk-nearly-full = The disk at { $place } is nearly full
problem-disk-nearly-full-step = Gateway { $gateway } has less than { $percent } % free. Free some space now: below 5 %, history is deleted before its time.
problem-certificate-expiring = A certificate at { $place } expires within four weeks
problem-certificate-expiring-step = Renew it. Once it has expired, devices, browsers or other gateways can no longer connect.
problem-backup-failed = The scheduled backup at { $place } has failed
problem-backup-failed-step = Read why and remove the cause. Until then, no new backup is made there.
problem-history-does-not-fit = { $subject ->
    [traces] The steps of visits and flows
    [instances] Finished visits and flows
   *[audit] The records
} at { $place } have room for only { $fitting } of { $days } days
problem-history-does-not-fit-step = Raise their limit in the configuration of gateway { $gateway }, give it more disk space, or choose a shorter period.
problem-export-needed = Old records at { $place } wait for their export
problem-export-needed-step = They are deleted only after you have exported them.
problem-backup-overdue = The scheduled backup at { $place } is overdue
problem-backup-overdue-step = Gateway { $gateway } has none from the last day. If it is not being made right now, check the folder for backups.
problem-cloud-unreachable = { $place } cannot reach the cloud
problem-cloud-unreachable-step = Check the internet connection. The buildings work without it.
problem-readings-not-kept = The readings of { $place } are not being kept
problem-readings-not-kept-step = Check the disk and the log of gateway { $gateway }. Until then, note the readings by hand.
problem-heartbeat-failing = The heartbeat of { $place } does not arrive
problem-heartbeat-failing-step = Check the internet connection, and the heartbeat address in the configuration of gateway { $gateway }.
problem-plain-mqtt = Devices at { $place } can connect without TLS
problem-plain-mqtt-step = Passwords and QR codes can be recorded on the network. Give the devices TLS, then close the other port of gateway { $gateway }.
problem-mail-failing = The mail server accepts no messages from { $place }
problem-mail-failing-step = Invitations, questions and evacuation messages reach no one. Read its answer, remove the cause, and send a test message.
problem-mail-without-password = { $place } lacks the password of the mail server
problem-mail-without-password-step = Gateway { $gateway } sends no mail until you enter it again.
problem-mail-deferred = Mail from { $place } is delayed
problem-mail-deferred-step = The mail server has not accepted some recipients yet. Check their addresses.
problem-mail-missing = No mail server is set
problem-mail-missing-step = Set one. Until then, no invitation is sent, and no one gets a mail about a failure.
problem-mail-overridden = { $place } uses a mail server of its own
problem-mail-overridden-step = The configuration of gateway { $gateway } names one. Remove it there to use the common one.

# The buildings
problem-no-decider = The gateway of { $place } opens no doors and raises no alarms
problem-no-decider-step = It waits for a gateway that does not answer, perhaps in another building. Start that one. If it is lost for good, remove it, or promote this one if there is no third.
problem-doors-not-back = { $count ->
    [one] A door at { $place } has not confirmed its return to normal
   *[other] { $count } doors at { $place } have not confirmed their return to normal
}
problem-doors-not-back-step = Such a door may still be unlocked, or let nobody in. Send somebody to check.
problem-no-gateway = { $place } has no gateway yet
problem-no-gateway-step = Start one there. Until then, it cannot receive visitors, and its doors get no commands.
problem-devices-offline = { $count ->
    [one] “{ $device }” at { $place } is offline
   *[other] { $count } devices at { $place } are offline
}
problem-devices-offline-step = Check power and network, doors first.
problem-holidays-run-out = The holidays of { $place } run out
problem-holidays-run-out-step = Enter those whose date changes each year, or remove the past ones. Otherwise, doors treat them as working days.
problem-no-time-zone = { $place } has no time zone
problem-no-time-zone-step = Choose one. Until then, its times are in UTC.
problem-admitted-in-lockdown = { $door } at { $place } has let somebody in during the lockdown
problem-admitted-in-lockdown-step = Its own reader or controller still admits people. Send somebody there, then include it in the lockdown.
problem-site-flows-stopped = { $count ->
    [one] A flow at { $place } has stopped halfway
   *[other] Several flows at { $place } have stopped halfway
}
problem-site-flows-stopped-step = Repair the cause, then repeat or skip the step.
problem-fire-release-off = The fire release at { $place } is off
problem-fire-release-off-step = Doors can stay shut in a fire. Give the building an emergency plan for a fire.
problem-fire-release-outdated = The flow for a fire at { $place } is outdated
problem-fire-release-outdated-step = Doors can stay shut. Change to emergency plans.
problem-doors-uncovered = { $count ->
    [one] One door at { $place } is
   *[other] { $count } doors at { $place } are
} not covered in a fire or a lockdown
problem-doors-uncovered-step = Tell the guards which doors to open or lock by hand. If the wiring does it, declare that at the door.
problem-fire-panel-ignored = The fire release at { $place } ignores a fire alarm panel
problem-fire-panel-ignored-step = Doors can stay shut. Give the building an emergency plan for a fire that names no device of its own, so that it takes every other fire.
problem-fire-panel-unseen = The fire alarm panel { $panel } at { $place } has never connected
problem-fire-panel-unseen-step = Its alarms release no door. Check its wiring, its network and its login.

# The mesh
problem-restored = The data was restored in the last three days
problem-restored-step = The last changes before the outage may be lost. Repeat dismissals, blocks, reports of lost badges and lockdowns.
problem-flows-stopped = { $count ->
    [one] A flow has stopped halfway
   *[other] Several flows have stopped halfway
}
problem-flows-stopped-step = Repair the cause, then repeat or skip the step.
problem-cut-off = { $place } is cut off from the other buildings: no answer from { $others }
problem-cut-off-step = Check that the other gateways have power, and the network connection. If one is dead, the doors of its building stay shut.
problem-no-leader = The gateways answer { $place }, but none of them leads
problem-no-leader-step = Nothing can be changed until one does. Check the network between the other buildings.
problem-group-halted = An internal error has stopped changes
problem-group-halted-step = The group { $subject } has stopped at log entry { $entry }, and stays there until an operator acts.
problem-connection-failing = The connection to { $connection } has a problem
problem-connection-failing-step = Test it, and check its address and its login.
problem-login-refused = { $connection } refuses the login
problem-login-refused-step = Enter it again, and test it.
problem-feed-stopped = Changes in { $connection } no longer arrive ({ $feed })
problem-feed-stopped-step = The connection shows the reason.
problem-removals-unconfirmed = { $connection } would remove many entries
problem-removals-unconfirmed-step = Look at the list, and confirm it if it is right.
problem-secret-expiring = The secret of the connection to { $connection } ends soon, or has ended
problem-secret-expiring-step = Enter a new one and its date.
problem-token-expiring = The API token { $subject } expires on { $day }
problem-token-expiring-step = Renew it if it is still in use, or remove it.
problem-token-expired = The API token { $subject } has expired
problem-token-expired-step = Renew it if it is still in use, or remove it.
problem-token-known-to-leaver = Somebody who has left knows the secret of the API token { $subject }
problem-token-known-to-leaver-step = Renew it with a new secret, or remove it.
problem-token-lacks-rights = The API token { $subject } has permissions that its owner no longer has
problem-token-lacks-rights-step = They do not work. Renew it as the token of a service, or remove it.
problem-building-silent = { $place } does not answer
problem-building-silent-step = Ask somebody there to check the power and the network of the gateway.
problem-gateway-silent = Gateway { $gateway } at { $place } does not answer
problem-gateway-silent-step = Check power and network before another one fails.
problem-witness-silent = The witness does not answer
problem-witness-silent-step = Start it again. Without it, the failure of one building stops all changes.
problem-two-voters = Two gateways need each other for every decision
problem-two-voters-step = Run “spalla mesh demote { $gateway }”, so that the other one goes on without it. Or add a third gateway.
problem-address-stuck = Gateway { $gateway } cannot take over the address of { $place }
problem-address-stuck-step = Devices would not reach it after a failure. Restart the service spalla-address on its machine.
problem-no-spare = { $place } has no spare left
problem-no-spare-step = The next failure of a gateway stops its doors. Start or replace the gateway that does not answer.
problem-not-listed = Gateway { $gateway } at { $place } does not report its problems
problem-not-listed-step = It is starting. If this lasts, read its log.

# What is declared
problem-newer-flow = The ready flow { $subject } has a newer version
problem-newer-flow-step = Look at the difference. Then use version { $new }, or keep version { $old }.
problem-emergency-flows = Emergency plans can replace your flows for a fire and a lockdown
problem-emergency-flows-step = Look at the differences. Then change to plans, or keep the flows.
problem-newer-profile = The device type { $subject } has a newer version
problem-newer-profile-step = Look at the difference. Then use version { $new }, or keep version { $old }.
problem-newer-connector = The connector { $subject } has a newer version
problem-newer-connector-step = Look at the difference. Then use version { $new }, or keep version { $old }.
problem-monitor-raised = { $title } is out of its limits
problem-monitor-raised-step = Its team has been asked to look. The monitor shows the readings.
problem-monitor-silent = A sensor of { $title } is silent
problem-monitor-silent-step = Measure by hand, and check the power and the connection of the sensor.
problem-passback-unconfirmed = Anti-passback only warns in { $title }
problem-passback-unconfirmed-step = The rule had no effect at some doors before the upgrade. Once people use the readers on their way out, enforce it.
problem-rule-unmatched = The rule { $title } names what no one has: { $names }
problem-rule-unmatched-step = The HR system may spell it differently now. Choose its present name in the rule.
problem-group-unmatched = No one in { $connection } gets a role from: { $names }
problem-group-unmatched-step = Compare the spelling with the groups of that system. For a department, write department:NAME.
problem-role-for-everybody = { $connection } gives nearly everybody these roles: { $names }
problem-role-for-everybody-step = They allow more than an employee needs. Give them to a smaller group.
