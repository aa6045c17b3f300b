# Was ausgefallen ist, auf jeder Seite
outage-details = Details
outage-halted = Die Gateways von { $place } können nichts entscheiden.
outage-halted-works = Karten und Pässe öffnen dort möglicherweise nicht. Alarme können hier fehlen: Beobachten Sie die Alarmzentralen. Fest verdrahtete Ausgänge und Notöffnungen funktionieren weiter.
outage-cut-off = { $place } ist abgeschnitten.
outage-cut-off-works = Die Türen funktionieren.
outage-stopped-flows = Diese Abläufe starten hier nicht:
outage-buildings = { $count ->
    [one] { $place } antwortet nicht.
   *[other] { $count } Gebäude antworten nicht.
}
outage-buildings-works = { $count ->
    [one] Was Sie davon sehen, kann veraltet sein. Alle anderen Gebäude antworten.
   *[other] Was Sie von ihnen sehen, kann veraltet sein. Alle anderen Gebäude antworten.
}
outage-no-gateway = { $count ->
    [one] { $place } hat kein Gateway.
   *[other] { $count } Gebäude haben kein Gateway.
}
outage-no-gateway-works = Die Türen dort bleiben, wie sie waren, und können entriegelt sein. Karten, Check-in und Alarme warten auf ein neues Gateway.
outage-gateways = { $count ->
    [one] Ein Gateway antwortet nicht.
   *[other] { $count } Gateways antworten nicht.
}
outage-gateways-works = Jedes Gebäude hat noch eines, das antwortet.
outage-cloud = Die Cloud ist nicht erreichbar.
outage-cloud-works = In den Gebäuden funktioniert alles; Meldungen werden später gesendet.

# Die Zahlen von heute
home-today = Heute
home-visitors-hint = { $waiting } wartend · { $expected } erwartet
home-arrived = Check-ins heute
home-admitted = Durchgänge heute
home-refused = Heute abgewiesen
home-by-hour = Durchgänge nach Stunde
home-figures-old = Die Zahlen können veraltet sein, solange dieses Gebäude abgeschnitten ist.

# Die Zeichnung
map-title = Gebäude und Verbindungen
map-cloud = Cloud
map-connected = Verbunden
map-lost = Unterbrochen
map-backlog = { $count ->
    [one] Eine Meldung wartet und wird später gesendet.
   *[other] { $count } Meldungen warten und werden später gesendet.
}
map-answered = Letzte Antwort: { $time }
map-unused = Noch nicht benutzt
map-not-known = Hier nicht bekannt
map-problem = Gestört
map-more = { $count ->
    [one] Eine weitere Verbindung
   *[other] { $count } weitere Verbindungen
}
map-network = Netz zwischen den Gebäuden
map-on-its-own = Arbeitet allein
map-on-its-own-help = Türen und die Abläufe dieses Gebäudes funktionieren. Änderungen an Personen und Einstellungen müssen auf die anderen Gebäude warten.
map-unknown = Sein Zustand ist hier unbekannt. Ist nur die Verbindung ausgefallen, arbeiten Türen und Empfang dort weiter.
survival-gateway-yes = Die Türen arbeiten weiter, wenn Gateway { $number } ausfällt.
survival-gateway-by-hand = Die Türen warten auf einen Eingriff, wenn Gateway { $number } ausfällt.
survival-gateway-no = Die Türen arbeiten nicht mehr, wenn Gateway { $number } ausfällt.
survival-or = oder
survival-line-yes = Sie arbeiten auch ohne die Leitung zu anderen Standorten.
survival-line-no = Sie brauchen die Leitung zu anderen Standorten.
survival-no-address = Keine Adresse wechselt zwischen den Gateways, daher bleiben Geräte mit einer Adresse bei ihrem.
survival-serial-port = Ohne Reserve: { $port } an Gateway { $number }.
survival-heading = Wenn etwas ausfällt
survival-guide = Einem Gebäude ein zweites Gateway geben
map-gateways = Gateways und Versionen

# Was ansteht: worum es geht, der nächste Schritt und seine Schaltfläche
needs-title = Das steht an
needs-none = Im Moment steht nichts an.
needs-more = { $count } weitere
need-how = Was zu tun ist
need-open = Öffnen
need-show = Anzeigen
need-emergency = In { $place } gilt ein Notfallmodus
need-emergency-step = Prüfen Sie, ob jede Tür ihn bestätigt hat, und beenden Sie ihn, wenn die Gefahr vorbei ist.
need-alarms = { $count ->
    [one] Ein offener Alarm in { $place }
   *[other] { $count } offene Alarme in { $place }
}
need-alarms-step = Stellen Sie sicher, dass sich der Wachdienst kümmert.
need-sought = { $count ->
    [one] Eine Person in { $place } wird vermisst oder braucht Hilfe
   *[other] { $count } Personen in { $place } werden vermisst oder brauchen Hilfe
}
need-sought-step = Die Namen stehen in der Zählung.
need-waiting = { $count ->
    [one] Ein Gast in { $place } wartet seit über zehn Minuten
   *[other] { $count } Gäste in { $place } warten seit über zehn Minuten
}
need-waiting-step = Erinnern Sie den Gastgeber oder lassen Sie den Empfang entscheiden.
need-overstayed = { $count ->
    [one] Ein Gast ist nach der gebuchten Zeit noch in { $place }
   *[other] { $count } Gäste sind nach der gebuchten Zeit noch in { $place }
}
need-overstayed-step = Fragen Sie den Gastgeber; verlängern Sie dann den Besuch oder checken Sie den Gast aus.
need-work = { $count ->
    [one] Eine Frage wartet auf Ihre Antwort
   *[other] { $count } Fragen warten auf Ihre Antwort
}
need-work-step = Bis dahin kommen andere nicht weiter.

# Der Editor für Grundrisse
floors-help = Ein Bild für jedes Stockwerk, und die Lage seiner Türen. Der Wachdienst sieht sie in seiner Konsole.
floor-list = Stockwerke, das oberste zuerst
floor-doors = { $count ->
    [0] Keine Tür platziert
    [one] Eine Tür
   *[other] { $count } Türen
}
floor-picture-hint = SVG, PNG, JPEG oder WebP, bis { $size } MB.
floor-uploading = Das Bild wird hochgeladen …
floor-uploaded = Das Bild ist hochgeladen. Speichern Sie das Stockwerk, um es zu verwenden.
floor-upload-failed = Das Bild wurde nicht hochgeladen. Prüfen Sie die Verbindung und wählen Sie es erneut.
floor-not-a-picture = Diese Datei ist kein Bild. Verwenden Sie SVG, PNG, JPEG oder WebP.
floor-over-limit = Dieses Bild ist größer als { $size } MB. Exportieren Sie es mit geringerer Auflösung.
floor-no-picture = Wählen Sie ein Bild dieses Stockwerks.
floor-unplace = Diese Tür vom Plan nehmen
floor-move-up = Nach oben
floor-move-down = Nach unten
floor-full = Dieses Gebäude hat 100 Stockwerke; mehr sind nicht möglich.
