# Warum ein Feld einen Wert ablehnt
field-required = Bitte füllen Sie dieses Feld aus.
field-not-text = Dieser Text enthält Zeichen, die sich nicht speichern lassen. Geben Sie ihn neu ein.
field-too-long = Dieser Text ist zu lang. Kürzen Sie ihn auf 4.000 Zeichen.
field-not-yes-no = Antworten Sie mit Ja oder Nein.
field-not-choice = Wählen Sie einen der angebotenen Werte.
field-not-number = Das ist keine Zahl. Schreiben Sie zum Beispiel 1234,5.
field-ambiguous-number = Das Zeichen kann Tausender oder Nachkommastellen abtrennen. Schreiben Sie 1234 oder 1,2340.
field-other-unit = Geben Sie eine Zahl in der Einheit dieses Feldes ein.
field-not-day = Das ist kein Datum. Schreiben Sie es mit Jahr, zum Beispiel 31.03.2027.
field-ambiguous-day = Beide Zahlen können der Monat sein. Schreiben Sie zum Beispiel 31.03.2027.
field-not-time = Geben Sie Datum und Uhrzeit ein, zum Beispiel 31.03.2027 14:30.
field-clock-change = Wegen der Zeitumstellung gibt es diese Uhrzeit zweimal oder gar nicht. Schreiben Sie zum Beispiel 2027-10-31 02:30+02:00.
field-not-period = Geben Sie Beginn und Ende ein, zum Beispiel 31.03.2027 08:00 - 12:00.
field-backwards = Das Ende muss nach dem Beginn liegen.
field-not-plate = Geben Sie ein Kennzeichen ein, zum Beispiel MU-L 305.
field-not-phone = Das ist keine Telefonnummer. Schreiben Sie sie mit Ländervorwahl, zum Beispiel +49 151 23456789.
field-not-email = Geben Sie eine E-Mail-Adresse ein, zum Beispiel anna@example.com.
field-not-person = Das passt auf niemanden oder auf mehrere Personen. Geben Sie den vollen Namen oder die E-Mail-Adresse ein.
field-not-device = Dieses Gerät gibt es nicht. Geben Sie seine Kennung ein, zum Beispiel hq/front-door.
field-not-entry = Diesen Eintrag gibt es nicht.
field-not-file = Die Datei ist nicht mehr da. Fügen Sie sie erneut hinzu.
field-not-picture = Das ist kein Bild. Nehmen Sie ein Foto auf oder wählen Sie eine JPEG- oder PNG-Datei.
field-not-rows = Diese Zeilen sind nicht lesbar. Geben Sie sie neu ein.
field-too-many-rows = Das sind zu viele Zeilen. Geben Sie höchstens 100 ein.

# Fotos, Unterschriften und Dateien
form-hint-signature = Unterschreiben Sie im Feld mit dem Finger oder der Maus.
upload-sign-here = Feld für Ihre Unterschrift
upload-sign-typed = Oder vollen Namen eintippen
upload-busy = Wird hochgeladen …
upload-saved = Hochgeladen.
upload-remove = Entfernen
upload-failed = Das Hochladen ist fehlgeschlagen. Prüfen Sie die Verbindung, entfernen Sie dies und versuchen Sie es erneut.
upload-too-large = Diese Datei ist zu groß. Wählen Sie eine mit höchstens 4 MB.
upload-needs-scripts = Dieses Feld braucht JavaScript.
