## The list and the page of a monitor
resources-monitors = Überwachung
resources-monitors-short = Grenzen für Messwerte und ihre Kurven
resources-monitors-help = Eine Überwachung schickt jemanden, wenn Messwerte außerhalb ihrer Grenzen liegen oder ein Sensor schweigt.
resources-monitors-new = Neue Überwachung
monitors-none = Es gibt noch keine Überwachung.
monitor-lacks-flow = Das Team einer Überwachung erhält eine einfache Aufgabe. Für Eskalation und Freigabe von Ware schalten Sie „Abweichung einer Überwachung“ ein.
monitor-state-fine = In Ordnung
monitor-state-pending = Kurz außerhalb der Grenzen
monitor-state-raised = Außerhalb der Grenzen
monitor-state-unknown = Wartet auf Messwerte
monitor-state-silent = Sensor schweigt
monitor-state-paused = Pausiert
monitor-state-out-of-reach = Hier nicht bekannt
monitor-no-value = Kein Messwert
monitor-edit = Ändern
monitor-since = seit { $time }
monitor-instance = Wer sich darum kümmert
monitor-rule = Zählt bei
monitor-lasts = { $count ->
    [0] Jemand wird geschickt, sobald alle Werte zählen.
    [one] Jemand wird geschickt, wenn alle Werte eine Minute lang zählen.
   *[other] Jemand wird geschickt, wenn alle Werte { $count } Minuten lang zählen.
}
monitor-other-period = Anderer Zeitraum
monitor-period = Zeitraum
monitor-last-days = { $count ->
    [one] 24 Stunden
   *[other] { $count } Tage
}
monitor-first-day = Erster Tag
monitor-last-day = Letzter Tag
monitor-show = Anzeigen
monitor-export = Exportieren
monitor-bad-period = Wählen Sie einen ersten Tag und einen letzten, der nicht davor liegt.
monitor-legend-spread = Tiefster bis höchster Wert
monitor-legend-mark = Abweichung
monitor-legend-gap = { $count ->
    [one] Eine Minute ohne Messwert
   *[other] { $count } Minuten ohne Messwert
}
monitor-keeps-nothing = Diese Überwachung bewahrt keine Messwerte auf und hat deshalb keine Kurve.
monitor-excursions = Abweichungen
monitor-no-excursions = Das Protokoll enthält in diesem Zeitraum keine Abweichung.
monitor-cause = Ursache
monitor-from = Von
monitor-until = Bis
monitor-open = Dauert an

## The form
form-monitors-when = Jemanden schicken, wenn all dies zutrifft
form-monitors-when-hint = Ein Wert ist eine Zahl ohne Einheit, ja, nein oder ein Wort, das das Gerät meldet. Für eine untere und eine obere Grenze brauchen Sie zwei Überwachungen.
form-monitors-reading = Messwert
form-monitors-is = Ist
form-monitors-value = Wert
form-monitors-for = Mindestens für
form-monitors-for-hint = Ohne Auswahl wird sofort jemand geschickt.
form-monitors-section-people = Personen
form-monitors-team = Wer geschickt wird
form-monitors-team-hint = Ohne Auswahl gelten die Einstellungen des Ablaufs; sonst wird die Administration geschickt.
form-monitors-review = Wer danach die Ware freigibt
form-monitors-review-hint = Lassen Sie es leer, wenn keine Ware betroffen ist. Es braucht den fertigen Ablauf.
form-monitors-section-keep = Aufbewahrte Messwerte
form-monitors-days = Aufbewahren für
form-monitors-days-hint = Ein Messwert pro Minute, für die Kurve und den Export.
form-monitors-also = Außerdem aufbewahren
form-monitors-other = Messwert
form-monitors-section-more-times = Schweigen, Wiederholung und Pause
form-monitors-silent_after = Jemanden schicken, wenn ein Sensor so lange schweigt
form-monitors-silent_after-hint = Ohne Auswahl: 15 Minuten.
form-monitors-again_after = Erneut jemanden schicken nach
form-monitors-again_after-hint = Wenn es andauert und sich niemand darum kümmert. Ohne Auswahl: 30 Minuten.
form-monitors-paused = Pausieren
form-monitors-paused-hint = Sie schickt niemanden, bewahrt aber weiter ihre Messwerte auf.
monitor-is-above = über
monitor-is-at-least = mindestens
monitor-is-below = unter
monitor-is-at-most = höchstens
monitor-is-equal = gleich
monitor-is-not-equal = ungleich
monitor-days-30 = 30 Tage
monitor-days-90 = 90 Tage
monitor-days-366 = Ein Jahr
monitor-days-730 = Zwei Jahre
monitor-days-1830 = Fünf Jahre
monitor-days-3660 = Zehn Jahre
form-duration-PT1M = Eine Minute
form-duration-PT5M = 5 Minuten
form-duration-PT10M = 10 Minuten
form-duration-PT15M = 15 Minuten
form-duration-PT30M = 30 Minuten

## Records
record-monitor-raised = { $cause ->
    [silence] { $title }: kein Messwert von { $text }
   *[other] { $title } liegt außerhalb der Grenzen: { $text }
}
record-monitor-cleared = { $ending ->
    [normal] { $title } ist wieder normal
   *[other] { $title } wird nicht mehr überwacht
}
record-readings-sealed = Die aufbewahrten Messwerte vom { $what } wurden versiegelt
record-instance-start-dropped = „{ $flow }“ wurde nicht erneut gestartet, weil der Ablauf noch läuft
