# Deutsche Texte der Weboberfläche.

# Navigation
nav-label = Hauptmenü
nav-section = Seiten dieses Bereichs
nav-more = Mehr
nav-home = Start
nav-security = Sicherheit
nav-inbox = Posteingang
nav-overview = Übersicht
nav-administration = Verwaltung
nav-buildings = Gebäude
nav-visits = Besuche
nav-doors = Türen
nav-muster = Sammelplatz
nav-devices = Geräte
nav-flows = Abläufe
nav-audit = Protokoll
nav-people = Personen
nav-help = Hilfe
skip-to-content = Zum Inhalt springen

# Überall
edit = Bearbeiten
yes = Ja
no = Nein
optional = freiwillig
cancel = Abbrechen
comment = Bemerkung
reason = Grund
search = Suchen
more = Mehr anzeigen
print = Drucken
since = seit { $time }
live-behind = Keine aktuellen Daten. Stand %
live-lost = Keine Verbindung. Stand %
close = Schließen
hold-label = halten
switch-on = An
switch-off = Aus
chart-empty = Noch keine Werte
chart-summary = { $label }: zwischen { $low } und { $high }, von { $first } bis { $last }
style-curve = Kurve
style-bars = Säulen
style-ranking = Rangliste
style-choices = Auswahl
style-panel = Seitenleiste
technical-details = Technische Details
live-changes = Änderungen anzeigen
lockdown-since = Abriegelung in { $site } seit { $time }
lockdown-of-mesh = Eine Abriegelung wurde angefordert: { $time }
lockdown-of-mesh-help = Ihr Ablauf riegelt kein Gebäude ab: Er sendet nur Befehle an die Türen, die er nennt. Prüfen Sie die Türen.
work-doors-released = Feuer. Diese Türen haben nicht bestätigt, dass sie freigegeben sind. Öffnen Sie sie von Hand:
work-doors-locked_down = Abriegelung. Diese Türen haben nicht bestätigt, dass sie verriegelt sind. Verriegeln Sie sie von Hand:
work-doors-normal = Diese Türen haben die Rückkehr zum Normalbetrieb nicht bestätigt. Prüfen Sie sie:
lockdown-until = bis { $time }

# Fehler
error-title = Etwas ist schiefgegangen
error-not-found = Diese Seite gibt es nicht
error-not-found-help = Vielleicht ist die Adresse falsch geschrieben, oder der Inhalt wurde entfernt.
error-forbidden = Das dürfen Sie nicht
error-no-quorum = Änderungen sind gerade nicht möglich
error-internal-help = Einzelheiten stehen im Protokoll des Gateways. Versuchen Sie es noch einmal oder fragen Sie die Haustechnik.
download-failed = Es wurde keine Datei gespeichert:
download-interrupted = Die Verbindung wurde unterbrochen. Versuchen Sie es noch einmal.
error-home = Zur Startseite
error-retry = Noch einmal versuchen

# Hilfe
help-title = Handbuch
help-search = Im Handbuch suchen
help-contents = Inhalt
help-found = { $count ->
    [one] Eine Seite gefunden.
   *[other] { $count } Seiten gefunden.
}
help-other-sections = { $count ->
    [one] Ein weiterer Abschnitt
   *[other] { $count } weitere Abschnitte
}
help-none = Das Handbuch sagt nichts über „{ $search }“. Es ist auf Englisch geschrieben; versuchen Sie ein englisches Wort.

# Die Seite der Gestaltung
style-title = Gestaltung
style-help = Alle Teile, aus denen die Seiten bestehen. Eine Farbe hat eine Bedeutung und kommt immer mit einem Wort und einem Zeichen.
style-text = Text
style-states = Zustände und Hinweise
style-banner = Ein Hinweis sagt, was geschehen ist und was zu tun ist.
style-buttons = Tasten
style-fields = Felder
refused-company = Bitte die Firma des Gastes eingeben.
refused-email = Bitte eine gültige E-Mail-Adresse eingeben.
refused-plate = Bitte ein gültiges Kennzeichen eingeben.

# Fehler der API nach ihrem Code
api-busy = Das System ist gerade ausgelastet. Versuchen Sie es in einigen Sekunden noch einmal.
api-conflict = Inzwischen ist etwas anderes geschehen. Sehen Sie sich zuerst den neuen Stand an.
api-forbidden = Dazu haben Sie keine Berechtigung. Fragen Sie die Betreiber.
api-halted = Das System ist an einem internen Fehler stehen geblieben, und nichts kann geändert werden. Informieren Sie die Betreiber; die Türen funktionieren weiter.
api-internal = Im Gateway ist ein Fehler aufgetreten. Versuchen Sie es noch einmal oder fragen Sie die Gebäudetechnik.
api-no-quorum = Das geht jetzt nicht, weil ein dafür nötiges Gebäude nicht erreichbar ist. Versuchen Sie es erneut, wenn es zurück ist.
api-no-mail-server = Dieses Gateway hat keinen Mailserver. Die Betreiber können ihn unter Einstellungen eintragen.
api-password-required = Es wurde nichts geändert. Geben Sie das Passwort ein: Ein gespeichertes gilt nur für den Server, den Port, die Verschlüsselung und den Benutzernamen, für die es eingegeben wurde.
api-not-found = Das gibt es nicht mehr.
api-precondition-failed = Jemand anderes hat das geändert, seit Sie es geöffnet haben. Laden Sie es neu und wiederholen Sie Ihre Änderung.
api-stopping = Dieses Gateway startet gerade neu. Versuchen Sie es gleich noch einmal.
api-timeout = Die Antwort hat zu lange gedauert. Sehen Sie nach, ob es geschehen ist, bevor Sie es noch einmal versuchen.
api-too-large = Das ist zu groß. Senden Sie weniger auf einmal.
api-unknown-outcome = Die Verbindung ist abgerissen; ob es geschehen ist, ist nicht bekannt. Sehen Sie nach, bevor Sie es wiederholen.
api-limit = Eine Grenze ist erreicht.
api-unsupported = Noch nicht alle Gateways haben die neue Version. Fragen Sie die Gebäudetechnik.
error-more = Was das bedeutet

# Kleinere Ergänzungen
done-visit-left = Der Gast ist ausgecheckt.
refused-until-in-the-past = Diese Zeit ist vorbei. Geben Sie das Ende des Besuchs ein.
visit-admitted = Darf hinein
done-work-gone = Das ist schon beantwortet, wurde zurückgezogen oder ist nicht für Sie.
audit-organisation = Organisation
audit-kinds = Art der Einträge
audit-everything = Alles
audit-all = Alle
audit-too-common = „{ $text }“ hat zu viele Bedeutungen, daher können Einträge fehlen. Geben Sie den vollen Namen unter „Person“ oder „Tür oder Gerät“ ein.
audit-missing = Die Protokolle dieser Gebäude liegen nur auf deren eigenen Gateways: { $sites }.
offline = Nicht gesendet: Es gibt keine Verbindung. Ihre Eingaben sind noch da; versuchen Sie es noch einmal.
choice-kind-area = Bereich
choice-kind-door = Tür
choice-kind-room = Raum
