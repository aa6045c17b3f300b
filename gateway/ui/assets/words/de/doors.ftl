# Türen
doors-title = Türen
doors-search = Tür oder Ort
doors-none = Hier gibt es keine Türen.
doors-unreachable = Ein Gateway antwortet nicht. Der Zustand seiner Türen ist unbekannt.
door-open = Offen
door-locked = Verriegelt
door-closed = Zu
door-unlocked = Entriegelt
door-moving = Nicht richtig zu
door-jammed = Blockiert
door-offline = Keine Verbindung
door-unknown = Unbekannt
door-connected = Verbunden, Zustand nicht gemeldet
door-open-once = Einmal öffnen
door-open-for = Zum Öffnen einen Grund gedrückt halten
opening-sent = Befehl an { $door } gesendet. Die Tür hat noch nicht geantwortet.
opening-done = { $door } hat geöffnet.
opening-unconfirmed = Der Befehl ist gesendet. { $door } meldet nicht, ob sie geöffnet hat.
opening-failed = { $door } hat keine Öffnung bestätigt.
hold-help = Halten Sie die Taste eine Sekunde lang. Mit der Tastatur drücken Sie zweimal Enter.
confirm-again = Zur Bestätigung noch einmal drücken
site-choose = Gebäude
site-all = Alle Gebäude
release-since = Brandfreigabe in { $site } seit { $time }
lockdown-part = Teil des Gebäudes
lockdown-whole = Das ganze Gebäude
lockdown-extend = Um eine Stunde verlängern
done-lockdown-extended = Die Abriegelung ist verlängert.
responders-open = Für Einsatzkräfte öffnen
responders-help = Öffnet diese Tür einmal trotz der Abriegelung. Das Protokoll nennt Sie und den Grund.
modes-confirmed = { $confirmed } von { $doors ->
    [one] 1 Tür
   *[other] { $doors } Türen
} bestätigt.
modes-no-doors = Das Gebäude hat keine Türen.
modes-unconfirmed = Nicht bestätigt:
modes-more = und { $count } weitere.
modes-show-all = Alle zeigen
modes-fire-first = Die Brandfreigabe hat Vorrang. Freigegebene Türen sind bis zu ihrem Ende nicht verriegelt.
modes-release = Brandfreigabe
modes-partial = Abriegelung eines Teils
modes-not-confirmed = Abriegelung nicht bestätigt
modes-not-reported = Seine Gateways melden nicht, welche Türen verriegelt sind. Aktualisieren Sie sie.
modes-unknown = Unbekannt
modes-last-report = Letzte Meldung, { $time }:
modes-last-known = Der Zustand ist unbekannt. Letzte Meldung:
doubt-stale = keine aktuelle Meldung
evacuation-title = Räumung
evacuation-since = Räumung von { $site } seit { $time }
evacuation-end = Die Türen bleiben bis zur Entwarnung der Räumung freigegeben. Die Einsatzleitung, meist der Wachdienst, erhält diese Aufgabe, wenn alle, die beim Alarm im Gebäude waren, als in Sicherheit markiert sind, oder nach der Suche nach den übrigen.
modes-sought = { $count ->
    [one] Eine Person wird vermisst oder braucht Hilfe.
   *[other] { $count } Personen werden vermisst oder brauchen Hilfe.
}
evacuation-who = Wer fehlt?
evacuation-cut-off = { $site } hat keine Verbindung, die Entwarnung der Räumung kann nicht ankommen. Räumung in diesem Gebäude beenden?
evacuation-doors = Hier ist nicht bestätigt, dass die Türen offen sind. Für Türen ohne Antwort erhalten die Räumungshelfer eine Aufgabe.
door-rules-suspended = Während der Abriegelung lässt hier keine Regel und kein Pass jemanden ein. Das tun nur Notfallausweise.
modes-none = Keine Abriegelung.
modes-stale = Dieses Gateway hat keinen aktuellen Stand des Gebäudes. Die Liste kann veraltet sein.
modes-title-unconfirmed = Türen ohne Bestätigung
modes-help-unconfirmed = Prüfen Sie diese Türen von Hand.
modes-title-uncovered = Nicht abgedeckte Türen
modes-help-uncovered = Im Notfall muss jemand diese Türen von Hand verriegeln oder öffnen.
uncovered-lockdown = { $count ->
    [one] Eine Tür ist bei einer Abriegelung nicht abgedeckt.
   *[other] { $count } Türen sind bei einer Abriegelung nicht abgedeckt.
}
uncovered-fire = { $count ->
    [one] Eine Tür ist bei Feuer nicht abgedeckt.
   *[other] { $count } Türen sind bei Feuer nicht abgedeckt.
}
confirmed-released = Freigabe bestätigt
confirmed-locked_down = Abriegelung bestätigt
confirmed-unlocked = Für alle entriegelt
unconfirmed-released = Freigabe nicht bestätigt: { $why }
unconfirmed-locked_down = Abriegelung nicht bestätigt: { $why }
stale-unlocked = Vielleicht noch entriegelt: keine aktuelle Meldung
unconfirmed-unlocked = Entriegelung nicht bestätigt: { $why }
unconfirmed-normal = Normalbetrieb nicht bestätigt: { $why }
doubt-uncovered = nur von Hand
doubt-wiring = verdrahtet, ohne Rückmeldung
doubt-offline = keine Verbindung
doubt-held = von einem Ablauf gehalten
doubt-open = steht offen
doubt-contact-offline = ihr Kontakt hat keine Verbindung
doubt-other-mode = meldet einen anderen Zustand
doubt-pending = noch keine Antwort
doubt-failed = Befehl fehlgeschlagen
doubt-unverifiable = kann ihren Zustand nicht melden
cover-title = Im Notfall
cover-fire = Feuer
cover-gateway = durch das Gateway
cover-device = durch das Gerät
cover-wiring = durch Verdrahtung
cover-none = nicht abgedeckt
cover-lockdown-gateway = Nur das Gateway öffnet diese Tür, und in einer Abriegelung lehnt es ab.
cover-lockdown-device = Das Gerät erhält den Befehl, niemanden einzulassen.
cover-lockdown-wiring = Eine Schaltung verriegelt die Tür.
cover-lockdown-none = Eine Abriegelung hält hier niemanden ab. Jemand muss die Tür sichern.
cover-fire-gateway = Das Gateway allein kann keine Tür offen halten. Prüfen Sie diese Tür bei Feuer.
cover-fire-device = Das Gerät erhält den Befehl, die Tür offen zu halten.
cover-fire-wiring = Die Brandmeldeanlage gibt die Tür über ihre Verdrahtung frei.
cover-fire-none = Ein Feuer gibt diese Tür nicht frei. Jemand muss sie öffnen.
cover-no-flow = kein Ablauf gibt sie frei
cover-outdated = der Ablauf ist veraltet
cover-fire-outdated = Der Ablauf für den Brandfall ist veraltet, deshalb können Türen verschlossen bleiben. Aktualisieren Sie „Türen eines brennenden Gebäudes öffnen“ unter Fertige Abläufe, und schalten Sie ihn ein.
cover-fire-no-flow = Bei einem Brand in diesem Gebäude gibt nichts die Türen frei. Dafür braucht es eine Brandmeldezentrale unter Geräte und den fertigen Ablauf „Türen eines brennenden Gebäudes öffnen“.
cover-installer = Für den Errichter (englisch)
fleet-lockdown-ended-there = Nicht abgeriegelt: im Gebäude beendet
fleet-lockdown-goes-on = Das Gebäude meldet weiterhin eine Abriegelung.
muster-message-drill = Sie kündigte eine Übung an.
muster-message-no-drill = Sie meldete einen echten Brand. Wenn es brennt, entfernen Sie die Kennzeichnung als Übung.
muster-message = Räumungsnachricht von { $time }: an { $reached } von { $people } Personen gesendet.
muster-message-everybody = Die Türen zeigen nicht, wer im Gebäude ist. Sie war daher an alle gerichtet.
muster-not-reached = Nachricht nicht gesendet: { $why }
muster-not-reached-title = Nicht erreicht
muster-not-reached-help = Personen, die die Räumungsnachricht für { $site } nicht erreicht hat: { $count }.
unreached-no-address = keine E-Mail-Adresse
unreached-no-mail-server = kein Mailserver eingerichtet
unreached-refused = vom Mailserver abgelehnt
unreached-unavailable = Mailserver nicht erreichbar
unreached-not-known = zu dieser Zeit nicht als anwesend bekannt
muster-message-listed = Sie war an die Personen gerichtet, die Türen und Empfang erfasst hatten.
muster-message-none = Für { $site } ist keine Räumungsnachricht verzeichnet.
muster-no-message = Soweit bekannt, hat niemand eine Räumungsnachricht erhalten. Warnen Sie die Menschen persönlich.
muster-no-message-isolated = Ein Feuer in einem abgeschnittenen Gebäude löst keine aus.
unreached-inactive = nicht mehr aktiv
record-muster-message-sent = Die Räumungsnachricht für { $what } wurde an { $reached } von { $recipients } Personen gesendet
lockdown-title = Abriegelung
lockdown-help = Verriegelt die Türen des Gebäudes oder eines Teils. Durch Türen mit funktionierendem Fluchtweg kommt man weiter hinaus, und eine Brandfreigabe oder Räumung hat Vorrang.
lockdown-start = { $site } abriegeln
lockdown-end = Abriegelung von { $site } beenden
done-lockdown = Die Abriegelung ist angefordert. Diese Seite zeigt, welche Türen schon verriegelt sind.
done-end-lockdown = Das Ende der Abriegelung ist angefordert. Sie ist vorbei, sobald ihr roter Hinweis verschwunden ist.
