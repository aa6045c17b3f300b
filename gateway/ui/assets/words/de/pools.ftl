## The list of pools
nav-pools = Buchungen
pool-none = In Ihren Gebäuden gibt es nichts zu buchen.
pool-shared = Alle Gebäude
pool-in-use = { $used } von { $places } belegt
pool-upcoming = { $count } für später gebucht
pool-waiting = { $count } in der Warteschlange
pool-unknown = Hier nicht bekannt

## The day of a pool
pool-day = Tag
pool-day-before = Vorheriger Tag
pool-day-after = Nächster Tag
pool-today = Heute
pool-show = Anzeigen
pool-open = Geöffnet
pool-closed = An diesem Tag geschlossen
pool-past = Beendete Buchungen stehen im Protokoll.
pool-stale = Dieses Gateway hat keinen Kontakt zu denen, die die Plätze vergeben. Die Anzeige kann veraltet sein.
pool-crowded = Eine Buchung hat begonnen, aber ihr Platz ist nicht frei. Die Betreiber haben dazu eine Aufgabe.
pool-places = { $count } Plätze
pool-removed = entfernt
pool-no-holder = An diesem Tag nicht belegt
pool-no-name = Ohne Namen
pool-other-building = Anderes Gebäude
pool-state-booked = Gebucht
pool-state-in-use = In Benutzung
pool-state-overstayed = Zeit überschritten
pool-state-blocked = Platz nicht frei
pool-queue = Warteschlange
pool-queue-empty = Niemand wartet.

## Whether a period is free
pool-check = Ist ein Zeitraum frei?
pool-from = Von
pool-until = Bis
pool-check-button = Prüfen
pool-why-period = Geben Sie einen Beginn und ein späteres Ende ein.
pool-free = { $period } ist frei.
pool-refused-past = Dieser Zeitraum ist vorbei.
pool-refused-closed = Das liegt außerhalb der Öffnungszeiten.
pool-refused-full = In diesem Zeitraum ist kein Platz frei.
pool-next-free = Der nächste freie Zeitraum ist { $period }.
pool-never-free = Kein späterer Zeitraum dieser Länge ist frei.

## The form
form-parking-schedule = Öffnungszeiten
form-parking-schedule-hint = Eine Buchung muss darin liegen. Sie brauchen ein Gebäude, dessen Feiertage gelten. Die Zeitpläne finden Sie unter „Zutritt“.
form-parking-capacity = Plätze zugleich
