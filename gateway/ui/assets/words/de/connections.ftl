# Verbindungen
nav-connections = Verbindungen
connections-title = Verbindungen
connections-none = Noch ist kein anderes System verbunden.
connection-new = System verbinden
connection-choose = Welches System?
connection-add = Verbinden
connection-works = Funktioniert
connection-problem = Störung
connection-unused = Noch nicht benutzt
connection-check = Testen
connection-checks = Ergebnis je Gateway
connection-gateway = Gateway { $node } in { $site }
connection-edit = Ändern
connection-last = Letzte Antwort { $time }
connection-operations = Was Abläufe damit tun können
connection-login-with = Anmelden mit
connection-secret-ends = Zugang läuft ab
connection-alarm-login-refused = Das System lehnt die Anmeldung ab. Ein Passwort wird nur noch selten versucht, damit sein Konto nicht gesperrt wird. Geben Sie es neu ein und testen Sie die Verbindung.
connection-alarm-stopped = Das System lässt sich nicht mehr lesen. Änderungen kommen nicht an: Führt es Ihr Personal, behalten Ausgeschiedene ihren Zutritt.
connection-alarm-secret-expiring = Der Zugang gilt bis { $day }. Geben Sie einen neuen und dessen Datum ein.
event-spalla-connection-login-refused = Ein anderes System lehnt die Anmeldung ab
event-spalla-connection-secret-expiring = Der Zugang zu einem anderen System läuft ab
event-spalla-feed-stopped = Ein anderes System lässt sich nicht mehr lesen
event-spalla-connection-alarm-ended = Der Alarm einer Verbindung ist beendet
certificate-unknown = Ist das das Zertifikat des Systems?
certificate-changed = Das Zertifikat hat sich geändert
certificate-changed-help = Wenn niemand es erneuert oder das Gerät getauscht hat, antwortet womöglich ein anderer Rechner an seiner Stelle.
certificate-compare = Vergleichen Sie den Fingerabdruck mit dem in den Einstellungen des Systems. Die Anmeldung wird erst nach Ihrer Bestätigung gesendet.
certificate-subject = Ausgestellt für
certificate-fingerprint = Fingerabdruck (SHA-256)
certificate-trust = Er stimmt überein: vertrauen
feed-skipped = Einträge, die nicht lesbar sind und ausgelassen wurden: { $count }
feed-skipped-other-name = Die Adresse gehört einer Person mit anderem Namen. Löschen Sie diese, wenn sie ausgeschieden ist, oder korrigieren Sie ihren Namen. Hat sie eine Karte oder eine Anmeldung, nennt eine Aufgabe beide Namen
feed-skipped-numbers = dort geführt als
feed-skipped-no-id = Ohne E-Mail-Adresse oder andere Kennung
form-connections-roles-hint = Die Mitglieder einer Gruppe erhalten ihre Rollen. Schreiben Sie die Gruppe genau so, wie das andere System sie sendet. Für eine Abteilung schreiben Sie department:NAME.
form-connections-chat_roles = Nachrichten für diese Rollen gehen in diesen Chat
form-connections-chat_roles-hint = Gemeint sind Nachrichten, die Abläufe an eine Rolle senden. Alarme und Aufgaben bleiben in Spalla und in E-Mails.
form-connections-secret_expires = Der Zugang gilt bis
form-connections-secret_expires-hint = Betreiber werden 30 Tage vorher erinnert.
form-connections-certificate_sha256 = Fingerabdruck seines Zertifikats
form-connections-certificate_sha256-hint = Nur diesem Zertifikat wird vertraut. Der Test der Verbindung bietet an, ihn einzutragen.
form-connections-headers = Header jeder Anfrage
form-connections-headers-hint = Sie werden nicht verschlüsselt: keine Passwörter oder Schlüssel eintragen.
form-connections-header_name = Header
form-connections-header_value = Wert
form-connections-section-more-filters = Nur bestimmte Einträge lesen
form-connections-section-more-filters-hint = Eine Bedingung wie in Abläufen, zum Beispiel .department == "Werk". Wer sie nicht mehr erfüllt, verliert den Zutritt.
form-why-pem = Fügen Sie den ganzen Text ein, mit den Zeilen, die mit Strichen beginnen. Der Schlüssel darf kein Passwort haben.
secret-microsoft-certificate = Oder ein Zertifikat mit seinem privaten Schlüssel (PEM)
secret-oauth-certificate = Oder ein Zertifikat mit seinem privaten Schlüssel (PEM)
secret-oauth-key = Privater Schlüssel (PEM)
secret-oauth-username = Benutzername
secret-oauth-password = Passwort
secret-oauth-refresh_token = Refresh-Token
secret-google-username = Im Namen dieser Person
secret-google-username-hint = Nur bei domainweiter Delegierung; sonst leer.
feed-records = { $name }: { $count }
feed-count = { $count ->
    [one] Ein Eintrag
   *[other] { $count } Einträge
}
feed-last = zuletzt gelesen { $time }
feed-run = Jetzt lesen
feed-question = Rückfrage
feed-missing = { $count ->
    [one] Ein Eintrag ist aus dem anderen System verschwunden.
   *[other] { $count } Einträge sind aus dem anderen System verschwunden.
} Stimmt das? Personen darunter verlieren ihren Zugang.
feed-loss-access = Personen, die das andere System als deaktiviert meldet: { $count }
feed-loss-role = Personen, die die Rolle { $name } verlieren würden: { $count }
feed-loss-cards = Personen, die eine Karte verlieren würden: { $count }
feed-loss-department = Personen, die die Abteilung { $name } verlassen würden: { $count }
feed-loss-help = Bis zur Bestätigung ändert sich für sie nichts. Stimmt es nicht, im anderen System korrigieren und erneut lesen.
feed-confirm = Ja, entfernen
done-connection-added = Die Verbindung ist gespeichert. Testen Sie sie jetzt.
done-feed-run = Das System wird gelesen.
done-feed-confirm = Die Entfernungen sind wirksam.
connections-suggested = Vorschläge
connection-name-in-flows = Name in Abläufen
