## Die Suche nach allem

find-title = Suche
find-keys = Strg K
find-hint = Name, Kennzeichen, Tür oder Seite
find-results = Ergebnisse
find-count = { $count ->
    [one] 1 Ergebnis
   *[other] { $count } Ergebnisse
}
find-nothing = Nichts Aktuelles gefunden.
find-failed = Die Suche ist fehlgeschlagen. Drücken Sie die Eingabetaste, um sie zu wiederholen, oder laden Sie die Seite neu.
find-actions = Aktionen
find-pages = Seiten und Einstellungen
find-entries = Offene Einträge
find-closed-entries = Abgeschlossene Einträge
find-devices = Türen und Geräte
find-further = Weiter suchen
find-check-in = { $name } einchecken…
find-check-out = { $name } auschecken…
find-all-people = Alle { $count } Personen
find-more = Weitere Ergebnisse
find-all-visits = In allen Besuchen, auch früheren
find-all-entries = In allen Einträgen, auch abgeschlossenen
find-in-help = Im Handbuch
