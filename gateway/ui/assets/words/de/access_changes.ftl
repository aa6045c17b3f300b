access-confirm = Änderung vornehmen
effect-closed = Niemand kommt hinein:
effect-lost = { $count ->
    [one] 1 Person verliert den Zutritt:
   *[other] { $count } Personen verlieren den Zutritt:
}
effect-gained = { $count ->
    [one] 1 Person erhält Zutritt:
   *[other] { $count } Personen erhalten Zutritt:
}
effect-unlocked = Für alle entriegelt:
effect-locked = Nicht mehr entriegelt:
effect-pin-demanded = Eine PIN ist nötig:
effect-pin-dropped = Keine PIN mehr nötig:
effect-two-people-demanded = Eine zweite Person ist nötig:
effect-two-people-dropped = Keine zweite Person mehr nötig:
effect-completely = Vollständig
effect-on-day = am { $day }
effect-from = ab { $from }
effect-until = bis { $until }
effect-further = { $count ->
    [one] und ein weiteres Mal innerhalb eines Jahres
   *[other] und { $count } weitere Male innerhalb eines Jahres
}
history-title = Wer Zutritt hatte
history-of = Wer Zutritt hatte: { $door }
history-until-hint = Leer: jetzt.
history-bad-period = Wählen Sie einen Beginn in der Vergangenheit, höchstens 92 Tage vor dem Ende.
history-known-since = Alle Änderungen des Zutritts sind seit dem { $day }, { $time } aufgezeichnet. Wer davor Zutritt hatte, ist nicht bekannt.
history-entered = Wer eintrat oder abgewiesen wurde
history-could-enter = Wer hätte eintreten können
history-whole-period = die ganze Zeit
history-unlocked = Nach Zeitplan für alle entriegelt:
history-pin = Eine PIN war nötig:
history-two-people = Eine zweite Person war nötig:
history-passes-elsewhere = Besucherpässe für diese Tür fehlen hier. Öffnen Sie diese Seite an einem Gateway ihres Gebäudes.
history-has-left = inzwischen deaktiviert
history-by-pass = Mit einem Pass
history-could-not = Gesperrt, oder ohne gültige, lesbare Karte oder PIN
history-no-one = Niemand hatte ein Zutrittsrecht.
history-left-out = Abriegelungen und von Hand offen gehaltene Türen sind nicht berücksichtigt. Personen, deren Daten gelöscht wurden, fehlen.
history-changes = Wer das geändert hat
history-changes-help = Änderungen, die diese Tür betreffen, von 92 Tagen vor dem Zeitraum bis jetzt.
history-no-changes = Nichts wurde geändert.
history-changes-left-out = Weitere Änderungen, die nur das Prüfprotokoll zeigt: { $count }
history-added = angelegt von { $by }
history-changed = geändert von { $by }
history-lent = verliehen von { $by }
history-taken-back = zurückgenommen von { $by }
history-deleted = gelöscht von { $by }
history-blocked = gesperrt von { $by }
history-unblocked = Sperre aufgehoben von { $by }
history-through-flow = (über einen Ablauf)
history-cards = { $count ->
    [one] eine Karte
   *[other] { $count } Karten
}
history-other-value = geändert
history-kind-person = Person
history-kind-card = Karte von
history-kind-spare = Ersatzkarte von
history-kind-plate = Kennzeichen von
history-kind-pin = PIN von
history-kind-device = Gerät
history-kind-area = Bereich
history-kind-site = Gebäude
history-kind-access-rule = Regel
history-kind-policy = Richtlinie
history-kind-schedule = Zeitplan
history-kind-holiday-calendar = Feiertage
history-key-access-groups = Gruppen
history-key-groups = Gruppen
history-key-people = Personen
history-key-department = Abteilung
history-key-departments = Abteilungen
history-key-attributes = Merkmale
history-key-everybody = Alle
history-key-deny = Verbietet
history-key-doors = Türen
history-key-areas = Bereiche
history-key-schedule = Zeitplan
history-key-hours = Zeiten
history-key-holidays = Feiertage
history-key-holiday-calendar = Feiertage
history-key-time-zone = Zeitzone
history-key-valid-from = Gültig ab
history-key-valid-until = Gültig bis
history-key-active = Aktiv
history-key-roles = Rollen
history-key-certificates = Nachweise
history-key-cards = Karten
history-key-state = Zustand
history-key-pin-hash = PIN
history-key-duress-hash = Bedrohungscode
history-key-requires-pin = Verlangt eine PIN
history-key-demands = Verlangt
history-key-opens = Öffnet
history-key-unlock = Entriegelungsplan
history-key-mode = Modus
history-key-applies-to = Gilt für
history-key-require = Verlangt
history-key-title = Name
history-key-name = Name
history-key-contact = Kontaktdaten
history-key-door-contact = Türkontakt
history-key-watched-by = Kamera
history-key-bridge = Verbunden über
history-key-direction = Richtung
history-key-egress = Fluchtweg
history-key-inner = Innentür
history-key-modes = Im Notfall
history-key-alarms = Alarme
history-key-card-format = Kartenformat
history-key-longer-opening-for = Längere Öffnung für
history-key-parameters = Einstellungen des Geräts
history-key-zone = Zone
history-key-holder = Inhaber
history-key-sites = Gebäude
history-key-alone = Öffnet ohne Karte
history-key-profile = Geräteart
