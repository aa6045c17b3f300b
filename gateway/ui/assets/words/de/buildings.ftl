# Gebäude
buildings-title = Gebäude
elsewhere-ask = Verwenden Sie das Gateway von:
elsewhere-title = Das liegt vielleicht in einem anderen Gebäude
elsewhere-page = Dieses Gateway kann es nicht zeigen und hat keine Antwort oder Änderung gespeichert.
elsewhere-data = Dieses Gateway hat diese Daten nicht.
elsewhere-many = Nutzen Sie das Gateway des Gebäudes ({ $count })
elsewhere-work = In anderen Gebäuden können weitere Aufgaben warten.
elsewhere-work-none = An diesem Gateway ist nichts zu tun.
elsewhere-pass = Dieser Pass wurde entzogen, oder ein anderes Gebäude hat ihn ausgestellt.
elsewhere-own-pass = Diese Seite kann nicht prüfen, ob Ihr Besucherpass noch gilt. Das wird an der Tür geprüft.
elsewhere-policies = Entscheidungen in anderen Gebäuden sind hier nicht mitgezählt.
elsewhere-passes = Pässe, die in anderen Gebäuden ausgestellt wurden, fehlen hier.
elsewhere-visit = Offene Fragen, Codes anderer Systeme und ein Entzug des Passes sind hier nicht bekannt.
elsewhere-visit-locked = Das Gebäude ist abgeriegelt. Der Besuch kann nicht hinein.
elsewhere-export = In der Datei fehlen die Daten einiger Gebäude.
elsewhere-erasure = Einige Gebäude wurden nicht nach Daten und laufenden Abläufen durchsucht. Eine Löschung gilt auch dort.
elsewhere-system = Ob { $system } alle Änderungen übernommen hat, ist hier nicht bekannt.
building-loading = Dieses Gateway wartet noch auf die Daten seines Gebäudes. Bis dahin zeigt es keine Alarme oder Sperrungen und öffnet keine Türen.
building-elsewhere = Dieses Gateway hat die Alarme und Sperrungen dieses Gebäudes nicht und kann dort keine Türen öffnen. Verwenden Sie ein Gateway des Gebäudes.
building-elsewhere-open = Diese Seite dort öffnen
building-good = Alles in Ordnung
building-attention = Braucht Aufmerksamkeit
building-locked = Abgeriegelt
building-unreachable = Keine Verbindung
building-inside = Gäste im Haus
building-overstayed = { $count ->
    [one] einer überfällig
   *[other] { $count } überfällig
}
building-expected = Erwartet
building-devices = Geräte in Betrieb
building-offline = { $count } ohne Verbindung
witness-title = Zeuge
witness-help = Er hat keine Türen und hält den Betrieb aufrecht, wenn ein Gebäude ausfällt.
building-gateway = Gateway { $number }
gateway-leads = führt
gateway-works = arbeitet
gateway-stopped = antwortet nicht
incidents-title = Braucht eine Entscheidung
