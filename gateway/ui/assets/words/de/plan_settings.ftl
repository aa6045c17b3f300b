resources-emergency-plans = Notfallpläne
resources-emergency-plans-short = Was Türen und Menschen bei Brand, Abriegelung und anderen Notfällen tun
resources-emergency-plans-help = Kein Plan versperrt den Weg nach draußen, und ein Brand geht jedem anderen Plan vor.
resources-emergency-plans-new = Neuer Notfallplan
resources-column-start = Beginnt mit
resources-column-drill = Übung
plan-start-drill = Übung starten
plan-fire-title = Brand
plan-every-fire = Jedem Brand im Gebäude
plan-button = Seiner Schaltfläche
plan-events = { $count ->
    [one] Einer Meldung eines Geräts
   *[other] { $count } Meldungen von Geräten
}
library-plans = Für Brand und Abriegelung gibt es

form-emergency-plans-site = Gebäude
form-emergency-plans-site-none = Alle Gebäude
form-emergency-plans-site-hint = Der eigene Plan eines Gebäudes ersetzt dort den gleichnamigen für alle Gebäude.
form-emergency-plans-fire = Das ist ein Brand
form-emergency-plans-fire-hint = Ist unten kein Gerät gewählt, beginnt er bei jedem Brand seines Gebäudes, den kein anderer Plan nennt.
form-emergency-plans-section-start = Was ihn auslöst
form-emergency-plans-started_by = Außer seiner Schaltfläche
form-emergency-plans-trigger = Gerät und Meldung
form-emergency-plans-zone = Nur diese Meldergruppe
form-emergency-plans-section-more-starters = Wer ihn außerdem starten darf
form-emergency-plans-starters = Außer allen, die abriegeln dürfen
form-emergency-plans-section-doors = Türen
form-emergency-plans-doors = Nach Bereich
form-emergency-plans-doors-hint = Für eine Tür in zwei Bereichen gilt die obere Zeile.
form-emergency-plans-area = Bereich
form-emergency-plans-mode = Seine Türen
form-emergency-plans-rest = Alle übrigen Türen
plan-mode-lock = Verriegeln
plan-mode-release = Freigeben
plan-mode-leave = Unverändert lassen
form-emergency-plans-section-more-locked = An verriegelten Türen
form-emergency-plans-admits = Wer mit seinen üblichen Rechten noch hineinkommt
form-emergency-plans-exit_alarm = Jedes Hinausgehen löst einen Alarm aus
plan-access-group = Zutrittsgruppe
form-emergency-plans-section-tell = Wer was erfährt
form-emergency-plans-instruction = Was die Anwesenden lesen
form-emergency-plans-tell = Nachrichten
form-emergency-plans-to = An
form-emergency-plans-text = Anderer Text
form-emergency-plans-via = Kanal
form-emergency-plans-via-none = Wie selbst gewählt
plan-to-inside = Alle Anwesenden
plan-to-duty = { $role } im Dienst
plan-via-push = Push
plan-via-chat = Chat
plan-via-text = SMS
plan-via-mail = E-Mail
form-emergency-plans-section-roll-call = Sammelplatz
form-emergency-plans-has_roll_call = Am Sammelplatz prüfen, wer in Sicherheit ist
form-emergency-plans-muster_point = Ort des Sammelplatzes
form-emergency-plans-muster_point-hint = Dorthin werden alle geschickt.
form-emergency-plans-areas = Nur die Personen in diesen Bereichen
form-emergency-plans-areas-empty = Es gibt noch keinen Bereich. Legen Sie ihn unter Einstellungen an.
form-emergency-plans-section-end = Wer ihn beendet
form-emergency-plans-role = Entwarnung durch
form-emergency-plans-role-none = Alle, die eine Abriegelung beenden dürfen
form-emergency-plans-approvals = Personen, die zustimmen müssen
form-emergency-plans-section-more-outputs = Sirenen, Leuchten und Aufzüge
form-emergency-plans-outputs = Befehle
form-emergency-plans-output = Zu Beginn
form-emergency-plans-at_end = Am Ende
plan-every-device = Jedes Gerät, das es kann
plan-command-recallToGround = Ins Erdgeschoss fahren
plan-command-switchOn = Einschalten
plan-command-switchOff = Ausschalten
plan-why-building = Wählen Sie das Gebäude dieser Bereiche und Geräte.
plan-why-has-own = Dieses Gebäude hat einen eigenen Plan mit diesem Namen. Ändern Sie diesen.
plan-why-fire-locks = Ein Brand kann keine Türen verriegeln. Geben Sie sie frei, oder lassen Sie sie unverändert.
plan-why-fire-releases-none = Ein Brand muss das Gebäude oder einen Bereich freigeben.
plan-why-locks-none = Dieser Plan verriegelt keine Tür. Verriegeln Sie welche, oder entfernen Sie dies.
plan-why-no-roll-call = Kreuzen Sie dies an, oder entfernen Sie Sammelplatz und Bereiche.

plan-preview = Was jede Tür tut
plan-preview-show = Türen anzeigen
plan-preview-again = Vorschau aktualisieren
plan-no-doors = Dieses Gebäude hat noch keine Tür.
plan-doors-by-hand = { $count ->
    [one] Eine Tür nur von Hand
   *[other] { $count } Türen nur von Hand
}
plan-doors-lock = { $count ->
    [one] Eine Tür wird verriegelt
   *[other] { $count } Türen werden verriegelt
}
plan-doors-release = { $count ->
    [one] Eine Tür wird freigegeben
   *[other] { $count } Türen werden freigegeben
}
plan-doors-leave = { $count ->
    [one] Eine Tür bleibt unverändert
   *[other] { $count } Türen bleiben unverändert
}

setup-fire-input = Wie meldet die Brandmeldezentrale einen Brand?
setup-fire-wiring = So wird sie angeschlossen
setup-fire-plan = Der ganze Plan

change-over-title = Zu Notfallplänen wechseln
change-over-see = Unterschiede ansehen
change-over-keep = Abläufe behalten
change-over-differences = Was sich ändert
change-over-in-building = Jedes Gebäude führt seinen Plan für den Brandfall selbst aus, auch wenn es abgeschnitten ist, und gibt mindestens die Türen frei, die es heute freigibt.
change-over-all-clear = Jedes Gebäude gibt seine eigene Entwarnung und wird sofort danach gefragt. Vermisste stehen auf der Seite Sammelplatz und nicht mehr in einer Aufgabe.
change-over-messages = Der Wachdienst und alle Anwesenden erhalten eine Nachricht, auch bei einer Abriegelung. Deren Schaltfläche wirkt wie bisher.
change-over-flows-off = Diese Abläufe werden ausgeschaltet:
change-over-other-versions = Schritte, die Sie einem Ablauf hinzugefügt haben, werden nicht übernommen. Vergleichen Sie Ihre:
change-over-fire-at = Brand in { $site }
change-over-new = Neu: Heute gibt ein eigener Brand keine Tür frei
change-over-other-sites = Außerdem den heutigen Zentralen in { $sites }. Tragen Sie spätere in diesen Plan ein.
change-over-ended-by = { $role }: { $count ->
    [one] eine Person
   *[other] { $count } Personen
}
change-over-subject = Ihre Betreffzeile wird nicht übernommen
change-over-fewer = Die vorhandenen Pläne dieses Gebäudes würden weniger Türen freigeben als seine Abläufe. Lassen Sie seinen Plan für den Brandfall bei jeder Zentrale alle Türen freigeben, oder schalten Sie die Abläufe in ihren Einstellungen aus.
change-over-no-fire = Kein Ablauf gibt bei einem Brand Türen frei, daher entsteht dafür kein Plan. Die Einrichtung hat dafür einen Schritt.
change-over-emergency = Ein Notfall dauert an. Wechseln Sie nach seinem Ende.
done-changed-to-plans = Die Pläne haben die Abläufe ersetzt. Erproben Sie sie in einer Übung.
done-flows-kept = Die Abläufe bleiben. Sie können später noch wechseln.
