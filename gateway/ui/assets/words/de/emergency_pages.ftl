# The bar of an emergency
bar-fire = Feuer
bar-fire-drill = Feuerübung
bar-lockdown = Abriegelung
bar-lockdown-drill = Übung: Abriegelung
bar-plan-drill = Übung: { $plan }
bar-also = außerdem:
bar-sought = { $count } gesucht
bar-missing = { $count } vermisst
bar-needing-help = { $count ->
    [one] 1 braucht Hilfe
   *[other] { $count } brauchen Hilfe
}
bar-others = +{ $count } Gebäude
bar-unconfirmed = { $count ->
    [one] 1 Tür unbestätigt
   *[other] { $count } Türen unbestätigt
}
bar-doors-unknown = Türen unbekannt

# What the people in a building read
guidance-fire = Verlassen Sie sofort das Gebäude.
guidance-leave-areas = Verlassen Sie sofort: { $areas }
guidance-lockdown = Folgen Sie den Anweisungen des Personals.
guidance-plan = Folgen Sie den Anweisungen des Personals.
guidance-no-lift = Kein Aufzug.
guidance-go-to = Sammelplatz:
guidance-muster-point = Zum Sammelplatz gehen.
guidance-wait = Gehen Sie erst nach der Entwarnung zurück.
guidance-stay-out = Gehen Sie nicht hinein.
guidance-if-inside = Wenn Sie drinnen sind:
guidance-other-work = Andere Aufgaben
guidance-none = Zurzeit gibt es keinen Notfall.

# What guards and wardens read
alarm-needs-help = Braucht Hilfe
alarm-found = Ist in Sicherheit
situation-find = { $others ->
    [0] { $name } suchen
   *[other] { $name } und { $others } weitere suchen
}
situation-check-doors = { $count ->
    [one] 1 Tür prüfen
   *[other] { $count } Türen prüfen
}
situation-roll-call = Anwesenheit prüfen
situation-all-clear = Entwarnung geben
situation-reset = „{ $input }“ zurücksetzen: noch im Alarm
situation-doors-unknown = Dieses Gateway weiß nicht, was die Türen bestätigt haben.
muster-only-not-reached = { $count } nicht erreicht
muster-only = Nur
muster-not-listed = { $count } weitere, nicht auf der Liste

# Starting and ending a plan
start-title = Notfall
start-at = Notfall in { $site }
start-choice = Was geschieht
start-drill-button = Als Übung: „{ $plan }“ in { $site }
start-button = „{ $plan }“ in { $site } starten
start-end-button = „{ $plan }“ in { $site } beenden
start-vote-button = Entwarnung für „{ $plan }“ in { $site }
start-locks = { $count ->
    [one] Verriegelt 1 Tür.
   *[other] Verriegelt { $count } Türen.
}
start-releases = { $count ->
    [one] Gibt 1 Tür frei.
   *[other] Gibt { $count } Türen frei.
}
start-no-doors = Ändert keine Tür.
lockdown-plan-not-started = In { $site } wurde nichts gestartet.
lockdown-plan-not-ended = Der Notfall in { $site } ist NICHT beendet.
done-emergency-started = Der Plan gilt.
done-emergency-ended = Der Plan ist beendet.
