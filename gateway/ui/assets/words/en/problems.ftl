# Each kind of problem has what is wrong, and the next step.

# The machine of a gateway
problem-clock-wrong = The clock of gateway { $gateway } at { $place } is wrong
problem-clock-wrong-step = It is { $seconds } s off, so the gateway uses the time of the others. Synchronise it with a time server.
problem-clock-in-doubt = Gateway { $gateway } at { $place } does not know the time of day
problem-clock-in-doubt-step = Schedules do not unlock doors meanwhile. Check the clock of each gateway, and synchronise them with a time server.
problem-clocks-differ = No other clock shows the time of gateway { $gateway } at { $place }
problem-clocks-differ-step = Check the clock of each gateway, and synchronise them with a time server.
problem-log-ahead = The times in records are { $count } min ahead
problem-log-ahead-step = A clock was wrong. Schedules follow the right time again, but passes can end too early. The difference shrinks by 6 minutes each hour.
problem-disk-low = The disk at { $place } is filling up
problem-disk-low-step = Gateway { $gateway } has less than { $percent } % free. Free some space, or keep less history.
problem-disk-nearly-full = The disk at { $place } is nearly full
problem-disk-nearly-full-step = Gateway { $gateway } has less than { $percent } % free. Free some space now: below 5 %, history is deleted before its time.

# The mesh
problem-building-silent = { $place } does not answer
problem-building-silent-step = Ask somebody there to check the power and the network of the gateway.
problem-gateway-silent = Gateway { $gateway } at { $place } does not answer
problem-gateway-silent-step = Check power and network before another one fails.
problem-witness-silent = The witness does not answer
problem-witness-silent-step = Start it again. Without it, the failure of one building stops all changes.
problem-two-voters = Two gateways need each other for every decision
problem-two-voters-step = Run “spalla mesh demote { $gateway }”, so that the other one goes on without it. Or add a third gateway.
problem-no-spare = { $place } has no spare left
problem-no-spare-step = The next failure of a gateway stops its doors. Start or replace the gateway that does not answer.
problem-not-listed = Gateway { $gateway } at { $place } does not report its problems
problem-not-listed-step = It is starting, or runs an older release. Upgrade it.

# What is declared
problem-newer-flow = The ready flow { $subject } has a newer version
problem-newer-flow-step = Look at the difference. Then use version { $new }, or keep version { $old }.
problem-newer-profile = The device type { $subject } has a newer version
problem-newer-profile-step = Look at the difference. Then use version { $new }, or keep version { $old }.
problem-newer-connector = The connector { $subject } has a newer version
problem-newer-connector-step = Look at the difference. Then use version { $new }, or keep version { $old }.
problem-passback-unconfirmed = Anti-passback only warns in { $title }
problem-passback-unconfirmed-step = The rule had no effect at some doors before the upgrade. Once people use the readers on their way out, enforce it: spalla area confirm { $subject }
