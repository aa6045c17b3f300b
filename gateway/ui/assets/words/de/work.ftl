# Aufgaben
work-title = Aufgaben
work-mine = Meine
work-all = Alle
work-none = Nichts zu tun.
work-start = Antrag stellen
work-open = Öffnen
form-hint-time = In der Ortszeit des Gebäudes.
form-hint-zone = Zeitzone: { $zone }
form-hint-lines = Ein Eintrag je Zeile.
form-hint-document = Als YAML oder JSON.
work-complete = Erledigt
work-visit = Besuch anzeigen
work-needs-role = Das ist für Sie, aber keine Ihrer Rollen erlaubt Antworten in diesem Gebäude. Bitten Sie den Betrieb um eine Rolle wie Gastgeber.
work-not-yours = Nur { $who } kann das beantworten.
work-covers-holders = Für
work-covers-areas = Bereiche
work-covers-until = Höchstens bis
work-votes = { $count } von { $needed } Stimmen
done-work-completed = Danke. Ihre Antwort ist gespeichert.

# Link zur Genehmigung
approval-title = Eine Frage an Sie
approval-locked = Das Gebäude ist seit { $time } abgeriegelt. Der Besucher darf erst danach herein.
approval-answered = Das ist beantwortet
approval-approved = Freigegeben
approval-declined = Abgelehnt
approval-withdrawn = Das hat sich erledigt
approval-withdrawn-help = Jemand anderes hat geantwortet, oder der Gast ist gegangen. Sie können diese Seite schließen.
