# The checklist
setup-title = Einrichtung
setup-welcome = Willkommen bei Spalla
setup-of = { $name } einrichten
setup-complete = { $name } ist eingerichtet
setup-count = { $done } von { $all } erledigt
setup-begin = Loslegen
setup-resume = Weiter
setup-continue = Speichern und weiter
setup-skip = Schritt überspringen
setup-finish = Abschließen
setup-leave = Zur Übersicht
setup-done = Erledigt
setup-next = Als Nächstes
setup-more = Mehr hinzufügen
setup-step-organisation = Organisation und Logo
setup-step-buildings = Gebäude
setup-step-mail = Mailserver
setup-step-door = Erste Tür
setup-step-people = Personen
setup-step-rules = Wer wann hinein darf
setup-step-visitors = Ablauf eines Besuchs
setup-step-tablet = Tablet am Eingang
setup-short-organisation = Organisation
setup-short-buildings = Gebäude
setup-short-mail = Mail
setup-short-door = Tür
setup-short-people = Personen
setup-short-rules = Regeln
setup-short-visitors = Besuche
setup-short-tablet = Tablet
setup-about-organisation = Gäste sehen Ihren Namen und Ihr Logo in Einladungen, auf Pässen und am Tablet.
setup-about-buildings = Name, Zeitzone und Anschrift jedes Gebäudes.
setup-about-mail = Für Einladungen, Pässe, Anmeldelinks und Fragen an Gastgeber.
setup-about-door = Schloss und Leser verbinden und eine Karte ausprobieren.
setup-about-people = Aus einer Tabelle oder Ihrem Verzeichnis, mit ihren Karten.
setup-about-rules = Die Türen und Zeiten Ihrer Belegschaft.
setup-about-visitors = Welche Türen ein Pass öffnet, wer Gäste einlässt und was sie unterschreiben.
setup-about-tablet = Gäste melden sich selbst an und ab.
setup-step-fire = Türen im Brandfall
setup-short-fire = Brandfall
setup-has-fire = Die Freigabe im Brandfall ist eingeschaltet
setup-fire-off = Spalla gibt im Brandfall keine Tür frei
setup-fire-gap = Türen können bei einem Brand verschlossen bleiben
setup-fire-help = Ihre Brandmeldezentrale kann Spalla die Türen freigeben und alle warnen lassen. Das ergänzt einen Fluchtweg, der ohne Spalla funktioniert, und ersetzt ihn nicht.
setup-step-backups = Sicherungen
setup-short-backups = Sicherungen
setup-has-backups = Tägliche Sicherungen sind eingeschaltet
setup-backups-off = Es wird keine Sicherung erstellt
setup-no-door = Fügen Sie zuerst eine Tür hinzu.
setup-fire-panel = Brandmeldezentrale
setup-fire-add = Brandmeldezentrale hinzufügen
setup-fire-effect = Dorthin werden alle geschickt. Mit dem Plan gibt ein Brand die Türen dieses Gebäudes bis zur Entwarnung frei und warnt alle Anwesenden.
setup-fire-switch-on = Plan für den Brandfall einrichten
setup-fire-doors = Verhalten der Türen
setup-has-doors = { $count ->
    [one] Eine Tür, { $online } verbunden
   *[other] { $count } Türen, { $online } verbunden
}
setup-lacks-way-out = bei { $count } ist der Weg hinaus nicht vermerkt
setup-has-people = { $count ->
    [one] Eine Person
   *[other] { $count } Personen
}
setup-uninvited = { $count } noch nicht eingeladen
setup-has-rules = { $count ->
    [one] Eine Zutrittsregel
   *[other] { $count } Zutrittsregeln
}
setup-has-tablets = { $count ->
    [one] Ein Tablet hat eine Anmeldung
   *[other] { $count } Tablets haben eine Anmeldung
}

# Its steps
setup-why-name = Geben Sie einen Namen ein.
setup-organisation-name = Name Ihrer Organisation
setup-mail-test = Beim Speichern geht eine Testnachricht an { $address }.
done-setup-mail-sent = Gespeichert. Der Mailserver hat eine Testnachricht an Sie angenommen.
setup-rules-help = Eine Regel für alle, die hier arbeiten. Für Gäste gilt sie nicht.
setup-rules-exist = { $count ->
    [one] Es gibt schon eine Regel. Diese kommt hinzu.
   *[other] Es gibt schon { $count } Regeln. Diese kommt hinzu.
}
setup-rules-where = { $count ->
    [one] Sie und alle, die später hinzukommen, dürfen öffnen
   *[other] Alle { $count } Personen und alle, die später hinzukommen, dürfen öffnen
}
setup-rules-name = Name der Regel
setup-rules-staff = Belegschaft
setup-rules-own = Andere Regeln für Abteilungen, Gruppen oder Schichten
setup-why-doors = Wählen Sie mindestens eine Tür.
setup-visitors-entrances = Jeder Pass öffnet diese Türen.
setup-visitors-rooms = Gastgeber können einen davon zum Pass hinzufügen.
setup-visitors-approval = Gastgeber antworten vom Handy.
setup-visitors-reception = Springt für den Gastgeber ein. Ohne Empfang wählen Sie Gastgeber.
setup-visitors-host-minutes = Danach wird auch der Empfang gefragt.
setup-visitors-agreement-text = Was Gäste unterschreiben, falls nötig.
setup-visitors-no-doors = Dieses Gebäude hat noch keine Tür. Gäste werden zugelassen, und jemand lässt sie herein.
setup-visitors-all = Alle Einstellungen für Besuche
setup-tablet-help = Jedes Tablet mit Browser genügt. Es erhält eine eigene Anmeldung, die nur Gäste ein- und auschecken kann.
setup-tablet-create = Code für ein Tablet zeigen
setup-tablet-name = Tablet in { $building }
setup-tablet-scan = Scannen Sie den Code mit der Kamera des Tablets.
setup-tablet-password = Wählen Sie dort ein Passwort für das Tablet.
setup-tablet-place = Stellen Sie es an den Eingang.
setup-tablet-once = Der Code gilt einmal, bis { $until }.
setup-tablet-local = Dieses Gateway zeigt seine Seiten nur auf dem eigenen Rechner. Ein Tablet kann diesen Link deshalb noch nicht öffnen.
setup-links-local = Links in Nachrichten funktionieren noch nicht auf einem Telefon.

# A further building
building-add = Gebäude hinzufügen
building-add-help = Jedes Gebäude hat ein eigenes Gateway, damit seine Türen auch ohne Verbindung funktionieren.
building-host = Adresse seines Rechners
building-host-hint = IP-Adresse oder Hostname, unter dem die anderen Gateways ihn erreichen.
building-why-host = Geben Sie eine IP-Adresse oder einen Hostnamen ein, ohne Port.
building-why-name = Verwenden Sie Buchstaben von a bis z, Ziffern und Bindestriche, und beginnen Sie mit einem Buchstaben oder einer Ziffer.
building-why-taken = Ein anderes Gebäude hat diesen Namen.
building-show-command = Befehl zeigen
building-join-run = Diesen Befehl ausführen
building-join-run-help = Führen Sie ihn auf dem Rechner und in dem Ordner aus, in dem Sie das erste Gateway angelegt haben: Der Schlüssel, der neue Gateways signiert, verlässt diesen Rechner nie. Der Befehl gilt einmal, bis { $until }.
building-join-start = Gateway starten
building-join-start-help = Kopieren Sie den neuen Ordner „{ $folder }“ nach { $host } und führen Sie dort dies aus.
building-join-local = Ihre Gateways nehmen nur Verbindungen vom eigenen Rechner an. Ein Gateway auf einem anderen Rechner erreicht sie nicht. Geben Sie ihnen zuerst eine Adresse in Ihrem Netz.
building-join-second = Mit zwei Gateways können Änderungen an Personen und Einstellungen stocken, wenn eines ausfällt. Ein drittes, das nur mitstimmt, verhindert das.
building-awaits-gateway = { $name } hat noch kein Gateway.
building-joined = Das Gateway dieses Gebäudes ist beigetreten.

# The door assistant
door-new = Tür hinzufügen
door-new-instead = Für eine Tür legt der Assistent Schloss und Leser zusammen an.
door-new-title = Name der Tür
door-new-title-hint = So, wie man sie nennt, zum Beispiel Haupteingang.
door-new-lock = Schloss
door-new-choose = Typ wählen
door-new-lock-hint = Das Relais, Schloss oder Steuergerät, das die Tür öffnet.
door-new-reader = Leser
door-new-no-reader = Keiner, oder Teil des Schlosses
door-new-reader-hint = Hier halten Personen ihre Karte oder ihren Pass hin.
door-new-add = Tür anlegen
door-new-others = Sensoren, Kameras und weitere Leser:
door-new-manual = Unterstützte Schlösser und Leser
door-why-name = Verwenden Sie keine Leerzeichen und keines der Zeichen / + # $
door-why-taken = Eine Tür in diesem Gebäude hat diesen Namen.
door-why-type = Wählen Sie einen Typ aus der Liste.
door-why-parameter = Dieser Typ braucht diesen Wert. Sie finden ihn in den Einstellungen des Geräts.
door-reader-title = Leser an { $door }
door-reader-refused = Die Tür wurde angelegt, ihr Leser nicht: { $reason }. Fügen Sie den Leser unter Geräte hinzu.
door-connect-title = { $door } verbinden
door-connect-help = Lassen Sie diese Seite offen, während Sie die Geräte einrichten. Sie zeigt, wann sie funktionieren.
door-connect-enter = Dies in die MQTT-Einstellungen jedes Geräts eintragen
door-connect-host = Server
door-connect-port = Port
door-connect-tls-port = Port, mit TLS
door-connect-keep-alive = Diese Adresse wechselt zwischen den Gateways des Gebäudes. Stellen Sie das MQTT-Keep-Alive jedes Geräts auf 5 Sekunden, damit es schnell folgt.
door-connect-keep-alive-setting = Einstellung für das Keep-Alive
door-connect-tls = Die Verbindung ist verschlüsselt. Jedes Gerät muss der Zertifizierungsstelle dieses Gateways vertrauen.
door-connect-authority = Zertifikat herunterladen
door-connect-other-addresses = Weitere Adressen in diesem Gebäude
door-connect-once = Tragen Sie die Passwörter jetzt ein. Sie lassen sich später nicht nachschlagen.
door-connect-password-hidden = Wird nicht erneut gezeigt
door-connect-password-new = Passwort ersetzen
door-connect-bridge = Es hat keine eigene Anmeldung. Seine Bridge hat eine für alle ihre Geräte.
door-connect-no-gateway = Kein Gateway dieses Gebäudes hat seine Adresse gemeldet. Starten Sie es und öffnen Sie diese Seite erneut.
door-connect-local = Dieses Gateway nimmt nur Geräte vom eigenen Rechner an.
door-connect-watch = Verbindung prüfen und eine Karte ausprobieren
door-connect-waiting = Noch nicht verbunden
door-connect-hold = Halten Sie eine Karte an { $reader }.
door-connect-no-card = Wartet auf eine Karte
door-connect-card = Karte { $number }, { $time }
door-connect-read = Der Leser funktioniert
door-connect-unreadable = Nicht lesbar
door-connect-unknown = Das Gateway antwortet nicht. Der Zustand der Geräte ist deshalb unbekannt.
door-connect-again = Erneut prüfen, in einem neuen Tab
door-settings-shelly-strike = Schalten Sie außerdem „RPC status notifications“ und „generic status update“ ein. Trennen Sie die Eingänge vom Relais, schalten Sie „Auto off“ und die Cloud aus, und schützen Sie die Webseite des Geräts mit einem Passwort.
door-settings-tasmota-strike = Behalten Sie das voreingestellte Full Topic. Geben Sie in der Konsole SetOption0 0, PowerOnState 0, SetOption73 1 und SetOption114 1 ein, und schützen Sie die Webseite des Geräts mit einem Passwort.
door-settings-tasmota-wiegand = Behalten Sie das voreingestellte Full Topic. Geben Sie in der Konsole SensorRetain 0, SetOption123 0 und SetOption124 0 ein.
door-way-out = Den Weg hinaus prüfen
door-way-out-help = Software darf nie der einzige Weg hinaus sein. Prüfen Sie an der Tür, wie man hinauskommt, wenn das Gateway aus ist. Ihre Antwort wird mit Ihrem Namen protokolliert.
door-way-out-mechanical = Eine Klinke öffnet sie immer von innen
door-way-out-mechanical-help = Mit und ohne Strom.
door-way-out-wired = Ein Austrittstaster macht das Schloss stromlos
door-way-out-wired-help = Die Brandmeldeanlage ebenso, über eine Leitung.
door-way-out-none = Sie liegt an keinem Fluchtweg
door-way-out-none-help = Zum Beispiel die Schranke eines Parkplatzes.
door-way-out-another = Speichern und weitere Tür hinzufügen
done-door-way-out = Der Weg hinaus ist vermerkt.

# People from a spreadsheet
import-people = Personen importieren
import-people-help = Nehmen Sie die Liste, die Sie haben. Sie sehen eine Vorschau, bevor etwas gespeichert wird.
import-file = Tabelle
import-file-hint = Excel (.xlsx) oder CSV mit höchstens { $rows } Zeilen. Nötig ist eine Spalte mit Personalnummern, E-Mail-Adressen oder Benutzernamen; alle anderen sind optional.
import-read = Datei lesen
import-connection = Verzeichnis oder Personalsystem verbinden
import-connection-help = Eintritte und Austritte kommen dann von selbst.
import-by-hand = Eine Person eintragen
import-by-hand-help = Name, Adresse, Rollen und Karte.
import-check = Import prüfen
import-outdated = Die Vorschau hat sich geändert, deshalb wurde nichts importiert. Prüfen Sie sie, und importieren Sie erneut.
import-check-help = Noch ist nichts gespeichert.
import-how = Wie die Liste gelesen wird
import-mapping = Was die Spalten bedeuten
import-mapping-hint = Spalten mit derselben Bedeutung werden verbunden. Merkmale und Nachweise heißen wie ihre Spalte. Eine leere Zelle entfernt ein Merkmal oder einen Nachweis und ändert sonst nichts. Ihre eigenen Rollen und Ihr Status bleiben, wie sie sind. Farben werden nicht gelesen.
import-statuses = Was die Statuswörter bedeuten
import-status-open = Bitte wählen
import-status-yes = Hat Zutritt
import-status-no = Kein Zutritt
import-remember = Diese Bedeutungen für den nächsten Import merken
import-column = Spalte { $number }
import-field-none = Nicht importieren
import-field-id = Nummer oder Login
import-field-email = E-Mail-Adresse
import-field-facility-code = Facility-Code der Karte
import-field-pin = PIN, für Personen ohne PIN
import-field-attribute = Merkmal für Regeln
import-field-certificate = Nachweis, gültig bis
import-field-name = Name
import-field-first-name = Vorname
import-field-last-name = Nachname
import-field-phone = Telefon
import-field-roles = Rollen
import-field-cards = Kartennummern
import-field-plate = Kennzeichen
import-field-department = Abteilung
import-field-access-groups = Zutrittsgruppen
import-field-valid-until = Letzter Tag
import-field-blocked = Gesperrt (ja: kein Zutritt)
import-field-active = Status
import-role = Rolle neuer Personen, deren Zeile keine nennt
import-role-none = Keine Rolle
import-preview = Vorschau aktualisieren
import-why-file = Diese Datei lässt sich nicht importieren: { $reason }
import-why-empty = Sie ist leer.
import-why-no-id = Wählen Sie die Spalte mit der Personalnummer, dem Benutzernamen oder der E-Mail-Adresse und aktualisieren Sie die Vorschau.
import-why-twice = Die Spalten „{ $first }“ und „{ $second }“ können nicht dieselbe Bedeutung haben. Ändern Sie eine davon und aktualisieren Sie die Vorschau.
import-problems = { $count ->
    [one] Eine Zeile hat ein Problem, deshalb lässt sich nichts importieren. Ändern Sie die Bedeutung einer Spalte oder korrigieren Sie die Datei.
   *[other] { $count } Zeilen haben ein Problem, deshalb lässt sich nichts importieren. Ändern Sie die Bedeutung einer Spalte oder korrigieren Sie die Datei.
}
import-row-number = Zeile
import-problem = Problem
import-row-no-id = Die Personalnummer, der Benutzername oder die E-Mail-Adresse fehlt.
import-row-bad-id = „{ $value }“ ist keine Personalnummer, kein Benutzername und keine E-Mail-Adresse.
import-row-pin = Die PIN muss 4 bis 12 Ziffern haben. Hat die Tabellenkalkulation ihre Nullen entfernt, formatieren Sie die Spalte als Text.
import-row-maybe-known = „{ $value }“ hat diese Nummer oder Adresse, aber einen anderen Namen. Korrigieren Sie den Namen dieser Person oder diese Zeile.
import-row-facility = Der Karte fehlt der Facility-Code, den andere in der Liste haben.
import-row-address = „{ $value }“ ist keine E-Mail-Adresse. Korrigieren Sie sie oder lassen Sie die Zelle leer.
import-row-day = „{ $value }“ ist kein eindeutiger letzter Tag. Schreiben Sie ihn wie 31.03.2027, oder schreiben Sie Unbefristet.
import-row-former = „{ $value }“ gehört einer ausgeschiedenen Person mit anderem Namen. Löschen Sie diese zuerst, oder korrigieren Sie ihren Namen.
import-row-status = „{ $value }“ ist kein bekannter Status. Wählen Sie oben, was er bedeutet, oder schreiben Sie Aktiv oder Inaktiv.
import-row-total = Das sieht nach einer Summe oder Notiz aus. Entfernen Sie die Zeile.
import-row-twice = Diese Person steht auch in Zeile { $value }. Entfernen Sie eine der Zeilen.
import-row-role = Es gibt keine Rolle „{ $value }“. Enthält die Spalte Berufsbezeichnungen, importieren Sie sie nicht.
import-row-group = Es gibt keine Zutrittsgruppe „{ $value }“. Legen Sie sie zuerst unter Personen an.
import-row-shared = Auch eine andere Person hat die Adresse „{ $value }“. Schreiben Sie stattdessen den Benutzernamen.
import-row-card = „{ $value }“ ist keine Kartennummer. Bemerkungen gehören in eine andere Spalte.
import-row-damaged = Die Tabellenkalkulation hat aus einer Zelle „{ $value }“ gemacht. Formatieren Sie sie als Text, und geben Sie sie neu ein.
import-effect-comes = Neu
import-effect-inactive = Ohne Zutritt angelegt
import-effect-changes = Geändert
import-effect-goes = Zutritt endet
import-effect-stays = Unverändert
import-change = Änderung
import-returns = War deaktiviert und erhält wieder Zutritt
import-loses-last-day = Letzter Tag entfernt: Der Zutritt endet nicht mehr
import-second-entry = Zweiter Eintrag einer ausgeschiedenen Person
import-not-listed = Nicht in der Liste
import-prune = { $count ->
    [one] Die Liste ist vollständig: Zutritt der einen Person beenden, die darin fehlt
   *[other] Die Liste ist vollständig: Zutritt der { $count } Personen beenden, die darin fehlen
}
import-confirm-goes = Zutritt von { $count } beenden
import-remark-ignored-columns = Diese Spalten werden ignoriert: { $about }
import-remark-missing-columns = Der Liste fehlen diese Spalten des letzten Imports, daher bleiben ihre Werte, wie sie sind: { $about }
import-remark-ignored-sheets = Diese Blätter werden ignoriert: { $about }
import-remark-marked-rows = Diese Zeilen sind ausgeblendet oder durchgestrichen: { $about }
import-remark-other-names = Diese Personen erhalten einen anderen Namen. Ist jemand davon ein Nachfolger, löschen Sie zuerst die bisherige Person, damit ihre Karten enden: { $about }
import-marked = Was soll mit den ausgeblendeten und durchgestrichenen Zeilen geschehen?
import-marked-deactivate = Zutritt dieser Personen beenden
import-marked-skip = Auslassen
import-marked-read = Wie die anderen importieren
import-marked-again = Wählen Sie danach die Datei erneut.
import-row-marked = Diese Zeile ist ausgeblendet oder durchgestrichen. Wählen Sie oben, was das bedeutet.
import-row-unclear = Eine bedingte Formatierung streicht diese Zeile vielleicht durch. Bestätigen Sie oben den Import, oder entfernen Sie die Regel aus der Datei.
import-remark-unclear-rows = Eine bedingte Formatierung streicht Zeilen durch, und Spalla kann ihre Regel nicht auswerten. Löschen Sie vor dem Import die durchgestrichenen Zeilen in der Datei, oder geben Sie ihnen einen Status. Die Regel gilt für die Zeilen { $about }
import-other-sheet = Ein anderes Blatt dieser Arbeitsmappe lesen
import-sheet = Blatt
import-same-file = Noch einmal dieselbe Arbeitsmappe
import-read-sheet = Dieses Blatt lesen
import-remark-later-start = Diese Personen beginnen später, erhalten aber sofort Zutritt. Um das zu verhindern, geben Sie ihnen bis dahin den Status „nein“: { $about }
import-remark-overruled-system = Diese Personen stammen aus einem anderen System. Die Liste ändert ihre Abteilung, bis jenes System sie wieder setzt. Ein Identitätsanbieter tut das womöglich nie: { $about }
import-remark-similar-departments = Für Zutrittsregeln sind das verschiedene Abteilungen. Verwenden Sie eine Schreibweise: { $about }
import-remark-no-status = Diese Personen haben einen leeren Status und erhalten oder behalten Zutritt. Sind sie ausgeschieden, tragen Sie dort „nein“ ein: { $about }
import-remark-kept-last-days = Diese Personen behalten ihren letzten Tag, obwohl ihre Zeile keinen nennt. Um ihn zu entfernen, tragen Sie dort „unbefristet“ ein: { $about }
import-remark-encoding = Die Datei nennt ihren Zeichensatz nicht. Ist hier ein Wort falsch, speichern Sie sie als „CSV UTF-8“: { $about }
import-remark-own-row = Ihre eigenen Rollen und Ihr Status bleiben unverändert.
import-remark-still-deactivated = Diese Personen bleiben ohne Zutritt, weil ihre Zeilen keinen Status haben, ihr letzter Tag vorbei ist oder ihr Zutritt von Hand oder durch ein anderes System beendet wurde: { $about }
import-remark-missing-operators = Diese Betreiber fehlen in der Liste und behalten ihren Zutritt: { $about }
import-first = Vorschau: { $shown } von { $count }
import-confirm = { $count ->
    [one] Eine Person importieren
   *[other] { $count } Personen importieren
}
import-other-file = Andere Datei wählen
done-people-imported = Die Personen sind importiert.
import-without-pins = Die Liste ist importiert, aber nicht die PINs dieser Personen ({ $count }): { $names }. Importieren Sie sie erneut, sobald diese Zutritt haben und alle Freigaben erteilt sind.
done-people-imported-unsaved = Die Personen sind importiert. Die Bedeutungen der Spalten ließen sich nicht speichern; wählen Sie sie beim nächsten Mal erneut.
invite-title = Per Mail einladen
invite-help = Jede Person erhält einen Link, mit dem sie ein Passwort wählt. Karten öffnen Türen auch ohne ihn.
invite-count = { $count ->
    [one] Eine Person hat eine Rolle und keine Anmeldung
   *[other] { $count } Personen haben eine Rolle und keine Anmeldung
}
invite-more = Dies sind die ersten von { $count }. Die übrigen folgen nach dem Senden.
invite-send = Einladungen senden
invite-sent = { $count ->
    [one] Der Mailserver hat eine Einladung angenommen.
   *[other] Der Mailserver hat { $count } Einladungen angenommen.
}
invite-failed = { $count ->
    [one] Eine Einladung wurde nicht gesendet. Senden Sie sie hier erneut oder später von der Seite der Person.
   *[other] { $count } Einladungen wurden nicht gesendet. Senden Sie sie hier erneut oder später von der Seite jeder Person.
}
invite-none = Alle mit Rolle und E-Mail-Adresse haben eine Anmeldung oder einen Anmeldelink.
invite-no-mail = Einladungen brauchen einen Mailserver.
done-people-invited = Der Mailserver hat die Einladungen angenommen.

# The page of a person
people-roles-explained = Was jede Rolle darf
person-has-link = hat einen Anmeldelink
person-role-limit = In allen Gebäuden, sofern Sie keine auswählen:
person-other-roles = Weitere Rollen
person-other-roles-names = Ihre Namen
person-doors-set = Türen ändern
person-doors-own = Türen für diese Person
person-doors-own-help = Zusätzlich zu denen, die Regeln allen, ihrer Abteilung oder ihren Gruppen geben.
person-doors-hours = Zeiten für diese Türen
person-doors-save = Türen speichern
person-doors-none = Es gibt noch keine Tür.
person-doors-rule = Persönliche Türen
person-doors-shared = Die Regel mit den Türen dieser Person wurde von Hand erweitert. Ändern Sie sie auf ihrer eigenen Seite.
done-person-doors = Die Türen sind gespeichert. Ein Gebäude ohne Verbindung erfährt davon, sobald es wieder verbunden ist.
erasure-title = Datenschutzanfrage
