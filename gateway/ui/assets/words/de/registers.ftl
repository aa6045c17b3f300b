# Register und ihre Einträge.
nav-registers = Prozesse
registers-processes = Mit Stationen
registers-lists = Listen
registers-none = Für Sie gibt es noch keinen Prozess und keine Liste.
registers-not-served = Die Gateways dieses Gebäudes brauchen ein Update, um Prozesse zu zeigen.
registers-set-up = Einrichten
register-views = Ansichten
register-view-board = Tafel
register-view-list = Liste
register-view-figures = Kennzahlen
board-more = { $count } weitere
board-no-match = Kein offener Eintrag passt.
board-search-all = Auch abgeschlossene durchsuchen
time-span-seconds = { $count } s
time-span-minutes = { $count } min
time-span-hours = { $count } h
time-span-days = { $count ->
    [one] { $count } Tag
   *[other] { $count } Tage
}

## Listen
entries-count = { $count ->
    [one] { $count } Eintrag
   *[other] { $count } Einträge
}
entries-open = { $count } offen
entries-usual-time = übliche Dauer { $time }
entries-late = { $count } verspätet
entries-stopped = { $count } angehalten
entries-none = Keine Einträge.
entries-filter = Filtern
entries-state-open = Offen
entries-state-late = Verspätet
entries-state-stopped = Angehalten
entries-state-closed = Abgeschlossen
entries-state-all = Alle
entries-missing = Offene Einträge dieser Gebäude fehlen hier: { $sites }.
entries-stale = Keine Verbindung zu { $sites }. Was von dort gezeigt wird, kann veraltet sein.
entries-days-wrong = Wählen Sie einen ersten Tag, der nicht nach dem letzten liegt.

## Kennzahlen
figures-today = Heute
figures-count = Einträge
figures-count-help = { $open } offen, { $abandoned } abgelehnt oder abgebrochen
figures-takes = Übliche Dauer
figures-takes-help = 9 von 10 in höchstens { $time }
figures-none-completed = Noch keiner ist erledigt
figures-median = Übliche Dauer (Median)
figures-p90 = 9 von 10 in höchstens
figures-target = Ziel
figures-slowest = Langsamste Station
figures-slowest-help = meist { $time }
figures-slowest-mark = Am langsamsten
figures-per-day = Einträge pro Tag
figures-time-per-day = Übliche Dauer ({ $unit })
figures-late-per-day = Verspätet pro Tag
figures-compare = Vergleichen nach
figures-no-value = Leer
figures-visits = Besuche
figures-visits-per-day = Besuche pro Tag
figures-visits-late = Länger geblieben als gebucht
figures-days-wrong = Wählen Sie 1 bis 366 Tage. Der erste Tag muss vor dem letzten liegen.

## Ein Eintrag
entry-new = Neuer Eintrag
entry-add = Anlegen
entry-cannot-add = Sie können in diesem Register keine Einträge anlegen.
entry-key-taken = Einen Eintrag mit diesem Wert gibt es schon.
entry-no-label = Eintrag
entry-no-stage = Nicht begonnen
entry-state = Stand
entry-stage = Station
entry-stages = Stationen
entry-by-link = Über einen Link beantwortet
entry-stopped = Angehalten
entry-late = Verspätet
entry-stale = Evtl. veraltet
entry-outcome-completed = Erledigt
entry-outcome-refused = Abgelehnt
entry-outcome-faulted = Fehlgeschlagen
entry-outcome-cancelled = Abgebrochen
entry-opened = Beginn
entry-closed = Abgeschlossen
entry-duration = Dauer
entry-target = Ziel { $time }
entry-due = fällig { $time }
entry-owner = Zuständig
entry-run = Verlauf des Ablaufs
entry-open = { $entry } öffnen
entry-work-stopped = { $subject } ist angehalten
entry-work-late = { $subject } ist verspätet: { $stage }
entry-choice-new = Ein neuer Eintrag
entry-choice-none = Keiner davon
entry-choice-retry = Erneut versuchen
entry-choice-cancel = Abbrechen
entry-pass = Laufzettel
entry-pass-help = Der Code öffnet diesen Eintrag nach der Anmeldung.
entry-pass-closed = Nicht mehr gültig. Abgeschlossen am { $time }.
entry-changes = Änderungen und Anmerkungen
entry-did-comment = Kommentar
entry-did-not-ok = Nicht in Ordnung
entry-did-correct = Korrigiert
entry-did-retry = Erneut versucht
entry-did-go-on = Bestätigt, dass der Schritt erfolgt ist
entry-did-back = Zurückgesetzt auf „{ $stage }“
entry-did-close = Abgeschlossen
done-entry-added = Der Eintrag ist angelegt.
done-entry-correct = Der Eintrag ist korrigiert.
done-entry-retry = Der Schritt wurde erneut gestartet.
done-entry-go-on = Der Schritt gilt als erledigt.
done-entry-back = Der Eintrag wurde zurückgesetzt.
done-entry-close = Der Eintrag ist abgeschlossen.

## Reparatur
entry-stopped-because = Hier geht es nicht weiter
entry-stopped-empty = Ein Wert, den dieser Schritt braucht, ist leer.
entry-owner-repairs = Beheben kann das: { $owner }.
entry-action-correct = Korrigieren
entry-action-retry = Erneut versuchen
entry-action-go-on = Ist erfolgt, weiter
entry-action-back = Zurück zu einer Station
entry-action-close = Eintrag abschließen
entry-help-go-on = Der Schritt, an dem der Eintrag in „{ $stage }“ wartet, gilt als erledigt und wird nicht ausgeführt.
entry-help-back = Der Eintrag läuft ab der gewählten Station weiter. Freigaben seitdem gelten nicht mehr.
entry-help-close = Seine übrigen Schritte werden nicht ausgeführt, und er lässt sich nicht wieder öffnen.
entry-help-close-list = Er verlässt die Liste und lässt sich nicht wieder öffnen.
entry-changed-meanwhile = Nichts wurde getan, weil sich der Eintrag inzwischen geändert hat. Prüfen Sie ihn, und senden Sie dies dann erneut.
entry-not-possible = Das ist jetzt nicht möglich.
entry-nothing-changed = Es wurde kein Wert geändert.
entry-cannot-go-on-decision = Dieser Schritt lässt sich nicht überspringen: Jemand muss entscheiden.
entry-cannot-go-on-signature = Dieser Schritt lässt sich nicht überspringen: Er braucht eine Unterschrift.
entry-cannot-go-on-checks = Dieser Schritt lässt sich nicht überspringen: Seine Checkliste muss beantwortet werden.
entry-cannot-go-on-access = Dieser Schritt lässt sich nicht überspringen: Er erteilt oder beendet Zutritt.
entry-cannot-go-on-policy = Dieser Schritt lässt sich nicht überspringen: Für ihn gilt eine Richtlinie.
entry-cannot-go-on-value = Dieser Schritt liefert einen Wert. Um ohne ihn fortzufahren, tragen Sie den Wert zuerst mit „Korrigieren“ ein.
entry-cannot-go-on-several = Mehrere Schritte warten, deshalb lässt sich keiner überspringen.
entry-cannot-go-on-busy = Dieser Schritt wird gerade ausgeführt. Warten Sie auf sein Ergebnis.

## Import
entries-import = Importieren
entries-import-hint = Excel (.xlsx) oder CSV, mit diesen Überschriften: { $headings }
entries-import-check = Datei prüfen
entries-import-no-file = Wählen Sie eine Datei, die nicht leer ist.
entries-import-refused = Nichts wurde importiert. Korrigieren Sie diese Zellen, und wählen Sie die Datei erneut
entries-import-why-duplicate = Eine frühere Zeile hat denselben Wert.
entries-import-language = Wie schreibt die Datei Zahlen und Tage?
entries-import-language-en = 12,500 ist zwölftausendfünfhundert
entries-import-language-de = 12.500 ist zwölftausendfünfhundert, und 03/04 ist der 3. April
entries-import-ready = Geprüft und noch nicht importiert
entries-import-nothing = Die Datei ändert nichts
entries-import-added = Neu
entries-import-changed = Geändert
entries-import-unchanged = Unverändert
entries-import-starts = Für jeden neuen Eintrag beginnt der Prozess.
entries-import-confirm = { $count ->
    [one] { $count } Eintrag importieren
   *[other] { $count } Einträge importieren
}
done-entries-imported = Die Einträge sind importiert.

## Das Formular eines Registers
resources-registers = Register
resources-registers-short = Die Felder von Prozessen und Listen
resources-registers-help = Ein Register ist eine Liste mit Feldern. Mit einem Ablauf durchlaufen seine Einträge Stationen.
resources-registers-new = Neues Register
resources-column-owner = Zuständig
resources-column-fields = Felder
form-registers-owner = Zuständig
form-registers-owner-hint = Erhält, was angehalten oder verspätet ist, und behebt es. Ohne Auswahl tun das die Betreiber.
form-registers-fields = Felder
form-registers-fields-hint = Details: die Einheit einer Zahl, die Auswahl oder Spalten mit „;“ dazwischen, oder das verknüpfte Register. Der Schlüssel benennt einen Eintrag; ohne Haken tut es das erste Feld.
form-registers-label = Name
form-registers-type = Art
form-registers-details = Details
form-registers-is_key = Schlüssel
form-registers-required = Pflicht
form-registers-is_later = Erst später
form-registers-personal = Personenbezogen
form-registers-formula = Formel
form-registers-short_name = Name in Abläufen
form-registers-section-more-people = Wer sonst Einträge sieht und anlegt
form-registers-viewers = Diese Rollen sehen die Einträge
form-registers-viewers-hint = Ohne Auswahl: alle, die das Gebäude sehen dürfen.
form-registers-editors = Diese Rollen legen Einträge an
form-registers-section-target = Ziel eines Prozesses
form-registers-amount = Ein Eintrag soll höchstens dauern
form-registers-unit = Einheit
form-registers-after = Die Zeit läuft nach der Station
form-registers-kept_days = Tage, die abgeschlossene Einträge bleiben
form-registers-kept_days-hint = Ohne Angabe: 730.
formula-add = Berechnen …
formula-calculation = Rechnung
formula-difference = { $a } − { $b }
formula-sum = { $a } + { $b }
formula-product = { $a } × { $b }
formula-quotient = { $a } ÷ { $b }
formula-share = { $a } in Prozent von { $b }
formula-deviation = Abweichung von { $a } gegenüber { $b }, in Prozent
formula-own = Eigener Ausdruck
formula-number = Eine feste Zahl
formula-number-of = Zahl für { $letter }
formula-hint = Eine Formel liest die Zahlen in den Zeilen darüber. Legen Sie für eine längere Rechnung je Schritt ein Feld an.
formula-use = Formel übernehmen
formula-remove = Keine Formel
form-why-one-key = Wählen Sie „Schlüssel“ nur bei einem Feld.
form-why-nothing-asked = Ein neuer Eintrag braucht mindestens ein Feld, das nicht erst später gefüllt wird und keine Formel hat.
form-why-no-details = Auswahl, Zeilen und Verknüpfung brauchen Details: die Auswahl, die Spalten oder das Register.
form-why-needless-details = Nur Zahl, Auswahl, Zeilen und Verknüpfung haben Details. Ändern Sie die Art, oder leeren Sie die Details.
form-field-type-text = Text
form-field-type-number = Zahl
form-field-type-yes-no = Ja oder nein
form-field-type-choice = Auswahl
form-field-type-day = Tag
form-field-type-time = Tag und Uhrzeit
form-field-type-period = Zeitraum
form-field-type-plate = Kennzeichen
form-field-type-phone = Telefonnummer
form-field-type-email = E-Mail-Adresse
form-field-type-person = Person
form-field-type-device = Gerät
form-field-type-photo = Foto
form-field-type-signature = Unterschrift
form-field-type-file = Datei
form-field-type-rows = Zeilen
form-field-type-entry = Verknüpfung
