# Each kind of problem has what is wrong, and the next step.
work-ends-with-problem = Das erledigt sich von selbst, wenn das Problem behoben ist.

# The machine of a gateway
problem-clock-wrong = Die Uhr von Gateway { $gateway } in { $place } geht falsch
problem-clock-wrong-step = Sie weicht um { $seconds } s ab, deshalb verwendet das Gateway die Zeit der anderen. Gleichen Sie sie mit einem Zeitserver ab.
problem-clock-in-doubt = Gateway { $gateway } in { $place } kennt die Uhrzeit nicht
problem-clock-in-doubt-step = Solange entriegeln Zeitpläne keine Türen. Prüfen Sie die Uhr jedes Gateways, und gleichen Sie sie mit einem Zeitserver ab.
problem-clocks-differ = Keine andere Uhr zeigt die Zeit von Gateway { $gateway } in { $place }
problem-clocks-differ-step = Prüfen Sie die Uhr jedes Gateways, und gleichen Sie sie mit einem Zeitserver ab.
problem-disk-low = Die Festplatte in { $place } wird voll
problem-disk-low-step = Gateway { $gateway } hat weniger als { $percent } % frei. Schaffen Sie Platz, oder bewahren Sie weniger Verlauf auf.
problem-disk-nearly-full = Die Festplatte in { $place } ist fast voll
problem-disk-nearly-full-step = Gateway { $gateway } hat weniger als { $percent } % frei. Schaffen Sie jetzt Platz: Unter 5 % wird der Verlauf vorzeitig gelöscht.
problem-certificate-expiring = Ein Zertifikat in { $place } läuft binnen vier Wochen ab
problem-certificate-expiring-step = Erneuern Sie es. Nach dem Ablauf können sich Geräte, Browser oder andere Gateways nicht mehr verbinden.
problem-backup-failed = Die geplante Sicherung in { $place } ist fehlgeschlagen
problem-backup-failed-step = Lesen Sie den Grund nach und beheben Sie ihn. Bis dahin entsteht dort keine neue Sicherung.
problem-history-does-not-fit = { $subject ->
    [traces] Die Schritte von Besuchen und Abläufen
    [instances] Beendete Besuche und Abläufe
   *[audit] Die Einträge
} in { $place } haben nur für { $fitting } von { $days } Tagen Platz
problem-history-does-not-fit-step = Erhöhen Sie ihre Grenze in der Konfiguration von Gateway { $gateway }, geben Sie ihm mehr Speicherplatz, oder wählen Sie eine kürzere Frist.
problem-export-needed = Alte Aufzeichnungen in { $place } warten auf ihren Export
problem-export-needed-step = Sie werden erst gelöscht, nachdem Sie sie exportiert haben.
problem-backup-overdue = Die geplante Sicherung in { $place } ist überfällig
problem-backup-overdue-step = Gateway { $gateway } hat keine vom letzten Tag. Falls sie nicht gerade entsteht, prüfen Sie den Ordner für Sicherungen.
problem-cloud-unreachable = { $place } erreicht die Cloud nicht
problem-cloud-unreachable-step = Prüfen Sie die Internetverbindung. Die Gebäude arbeiten auch ohne sie.
problem-readings-not-kept = Die Messwerte von { $place } werden nicht gespeichert
problem-readings-not-kept-step = Prüfen Sie den Datenträger und das Protokoll von Gateway { $gateway }. Notieren Sie die Messwerte bis dahin von Hand.
problem-heartbeat-failing = Das Lebenszeichen von { $place } kommt nicht an
problem-heartbeat-failing-step = Prüfen Sie die Internetverbindung und die Adresse für das Lebenszeichen in der Konfiguration von Gateway { $gateway }.
problem-plain-mqtt = Geräte in { $place } können sich ohne TLS verbinden
problem-plain-mqtt-step = Passwörter und QR-Codes lassen sich im Netz mitlesen. Stellen Sie die Geräte auf TLS um, und schließen Sie dann den anderen Port von Gateway { $gateway }.
problem-mail-failing = Der Mailserver nimmt keine Nachrichten aus { $place } an
problem-mail-failing-step = Einladungen, Fragen und Evakuierungsnachrichten erreichen niemanden. Lesen Sie seine Antwort, beheben Sie die Ursache, und senden Sie eine Testnachricht.
problem-mail-without-password = In { $place } fehlt das Passwort des Mailservers
problem-mail-without-password-step = Gateway { $gateway } sendet keine E-Mails, bis Sie es erneut eingeben.
problem-mail-deferred = E-Mails aus { $place } verzögern sich
problem-mail-deferred-step = Der Mailserver hat einige Empfänger noch nicht angenommen. Prüfen Sie deren Adressen.
problem-mail-missing = Es ist kein Mailserver eingerichtet
problem-mail-missing-step = Richten Sie einen ein. Bis dahin wird keine Einladung versandt, und niemand erhält eine E-Mail über einen Ausfall.
problem-mail-overridden = { $place } verwendet einen eigenen Mailserver
problem-mail-overridden-step = Die Konfiguration von Gateway { $gateway } nennt einen. Entfernen Sie ihn dort, um den gemeinsamen zu verwenden.

# The buildings
problem-no-decider = Das Gateway von { $place } öffnet keine Türen und löst keine Alarme aus
problem-no-decider-step = Es wartet auf ein Gateway, das nicht antwortet, vielleicht in einem anderen Gebäude. Starten Sie dieses. Ist es endgültig verloren, entfernen Sie es, oder lassen Sie dieses übernehmen, wenn es kein drittes gibt.
problem-doors-not-back = { $count ->
    [one] Eine Tür in { $place } hat die Rückkehr zum Normalbetrieb nicht bestätigt
   *[other] { $count } Türen in { $place } haben die Rückkehr zum Normalbetrieb nicht bestätigt
}
problem-doors-not-back-step = Eine solche Tür ist vielleicht noch entriegelt oder lässt niemanden ein. Lassen Sie jemanden nachsehen.
problem-no-gateway = { $place } hat noch kein Gateway
problem-no-gateway-step = Starten Sie dort eines. Bis dahin kann es keine Besucher empfangen, und seine Türen erhalten keine Befehle.
problem-devices-offline = { $count ->
    [one] „{ $device }“ in { $place } ist offline
   *[other] { $count } Geräte in { $place } sind offline
}
problem-devices-offline-step = Prüfen Sie Strom und Netzwerk, zuerst bei den Türen.
problem-holidays-run-out = Die Feiertage von { $place } laufen aus
problem-holidays-run-out-step = Tragen Sie die beweglichen ein, oder entfernen Sie die vergangenen. Sonst gelten sie an den Türen als Werktage.
problem-no-time-zone = { $place } hat keine Zeitzone
problem-no-time-zone-step = Wählen Sie eine. Bis dahin gelten dort Zeiten in UTC.
problem-admitted-in-lockdown = { $door } in { $place } hat während der Abriegelung jemanden eingelassen
problem-admitted-in-lockdown-step = Der eigene Leser oder Controller der Tür lässt weiter Personen ein. Schicken Sie jemanden hin, und beziehen Sie ihn dann in die Abriegelung ein.
problem-site-flows-stopped = { $count ->
    [one] Ein Ablauf in { $place } ist stehen geblieben
   *[other] Mehrere Abläufe in { $place } sind stehen geblieben
}
problem-site-flows-stopped-step = Beheben Sie die Ursache; wiederholen oder überspringen Sie dann den Schritt.
problem-fire-release-off = Die Brandfreigabe in { $place } ist ausgeschaltet
problem-fire-release-off-step = Türen können bei einem Brand geschlossen bleiben. Geben Sie dem Gebäude einen Notfallplan für den Brandfall.
problem-fire-release-outdated = Der Ablauf für einen Brand in { $place } ist veraltet
problem-fire-release-outdated-step = Türen können geschlossen bleiben. Wechseln Sie zu Notfallplänen.
problem-doors-uncovered = { $count ->
    [one] Eine Tür in { $place } ist
   *[other] { $count } Türen in { $place } sind
} bei Feuer oder einer Abriegelung nicht abgedeckt
problem-doors-uncovered-step = Sagen Sie dem Wachdienst, welche Türen von Hand zu öffnen oder zu verriegeln sind. Tut das die Verkabelung, geben Sie es bei der Tür an.
problem-fire-panel-ignored = Die Brandfreigabe in { $place } übergeht eine Brandmeldezentrale
problem-fire-panel-ignored-step = Türen können geschlossen bleiben. Geben Sie dem Gebäude einen Notfallplan für den Brandfall, der kein eigenes Gerät nennt und so für jeden übrigen Brand gilt.
problem-fire-panel-unseen = Die Brandmeldezentrale { $panel } in { $place } war noch nie verbunden
problem-fire-panel-unseen-step = Ihre Alarme geben keine Tür frei. Prüfen Sie Verdrahtung, Netzwerk und Anmeldung.

# The mesh
problem-restored = Die Daten wurden in den letzten drei Tagen wiederhergestellt
problem-restored-step = Die letzten Änderungen vor dem Ausfall können fehlen. Wiederholen Sie Austritte, Sperren, Verlustmeldungen und Abriegelungen.
problem-flows-stopped = { $count ->
    [one] Ein Ablauf ist stehen geblieben
   *[other] Mehrere Abläufe sind stehen geblieben
}
problem-flows-stopped-step = Beheben Sie die Ursache; wiederholen oder überspringen Sie dann den Schritt.
problem-cut-off = { $place } ist von den anderen Gebäuden abgeschnitten: keine Antwort von { $others }
problem-cut-off-step = Prüfen Sie, ob die anderen Gateways Strom haben, und die Netzwerkverbindung. Ist eines ausgefallen, bleiben die Türen seines Gebäudes zu.
problem-no-leader = Die Gateways antworten { $place }, aber keines von ihnen führt
problem-no-leader-step = Bis dahin lässt sich nichts ändern. Prüfen Sie das Netzwerk zwischen den anderen Gebäuden.
problem-group-halted = Ein interner Fehler hat Änderungen gestoppt
problem-group-halted-step = Die Gruppe { $subject } ist im Log-Eintrag { $entry } stehen geblieben, bis jemand aus dem Betrieb eingreift.
problem-connection-failing = Die Verbindung zu { $connection } ist gestört
problem-connection-failing-step = Testen Sie sie und prüfen Sie Adresse und Anmeldung.
problem-login-refused = { $connection } lehnt die Anmeldung ab
problem-login-refused-step = Geben Sie sie erneut ein und testen Sie sie.
problem-feed-stopped = Änderungen in { $connection } kommen nicht mehr an ({ $feed })
problem-feed-stopped-step = Die Verbindung zeigt den Grund.
problem-removals-unconfirmed = { $connection } würde viele Einträge entfernen
problem-removals-unconfirmed-step = Sehen Sie sich die Liste an und bestätigen Sie sie, wenn sie stimmt.
problem-secret-expiring = Das Geheimnis der Verbindung zu { $connection } läuft bald ab oder ist abgelaufen
problem-secret-expiring-step = Geben Sie ein neues und sein Datum ein.
problem-token-expiring = Das API-Token { $subject } läuft am { $day } ab
problem-token-expiring-step = Erneuern Sie es, wenn es noch benutzt wird, oder entfernen Sie es.
problem-token-expired = Das API-Token { $subject } ist abgelaufen
problem-token-expired-step = Erneuern Sie es, wenn es noch benutzt wird, oder entfernen Sie es.
problem-token-known-to-leaver = Jemand, der ausgeschieden ist, kennt das Geheimnis des API-Tokens { $subject }
problem-token-known-to-leaver-step = Erneuern Sie es mit einem neuen Geheimnis, oder entfernen Sie es.
problem-token-lacks-rights = Das API-Token { $subject } hat Rechte, die sein Besitzer nicht mehr hat
problem-token-lacks-rights-step = Sie wirken nicht. Erneuern Sie es als Token eines Dienstes, oder entfernen Sie es.
problem-building-silent = { $place } antwortet nicht
problem-building-silent-step = Bitten Sie jemanden vor Ort, Strom und Netzwerk des Gateways zu prüfen.
problem-gateway-silent = Gateway { $gateway } in { $place } antwortet nicht
problem-gateway-silent-step = Prüfen Sie Strom und Netzwerk, bevor ein weiteres ausfällt.
problem-witness-silent = Der Zeuge antwortet nicht
problem-witness-silent-step = Starten Sie ihn wieder. Ohne ihn stoppt der Ausfall eines Gebäudes alle Änderungen.
problem-two-voters = Zwei Gateways brauchen einander für jede Entscheidung
problem-two-voters-step = Führen Sie „spalla mesh demote { $gateway }“ aus, damit das andere allein weiterarbeitet. Oder fügen Sie ein drittes Gateway hinzu.
problem-address-stuck = Gateway { $gateway } kann die Adresse von { $place } nicht übernehmen
problem-address-stuck-step = Geräte würden es nach einem Ausfall nicht erreichen. Starten Sie den Dienst spalla-address auf seinem Rechner neu.
problem-no-spare = { $place } hat keine Reserve mehr
problem-no-spare-step = Der nächste Ausfall eines Gateways stoppt die Türen. Starten oder ersetzen Sie das Gateway, das nicht antwortet.
problem-not-listed = Gateway { $gateway } in { $place } meldet seine Probleme nicht
problem-not-listed-step = Es startet gerade. Lesen Sie sein Protokoll, wenn das andauert.

# What is declared
problem-newer-flow = Für den fertigen Ablauf { $subject } gibt es eine neuere Fassung
problem-newer-flow-step = Sehen Sie sich den Unterschied an. Verwenden Sie dann Version { $new }, oder behalten Sie Version { $old }.
problem-emergency-flows = Notfallpläne können Ihre Abläufe für Brand und Abriegelung ersetzen
problem-emergency-flows-step = Sehen Sie sich die Unterschiede an. Wechseln Sie dann zu Plänen, oder behalten Sie die Abläufe.
problem-newer-profile = Für den Gerätetyp { $subject } gibt es eine neuere Fassung
problem-newer-profile-step = Sehen Sie sich den Unterschied an. Verwenden Sie dann Version { $new }, oder behalten Sie Version { $old }.
problem-newer-connector = Für den Konnektor { $subject } gibt es eine neuere Fassung
problem-newer-connector-step = Sehen Sie sich den Unterschied an. Verwenden Sie dann Version { $new }, oder behalten Sie Version { $old }.
problem-monitor-raised = { $title } ist außerhalb der Grenzwerte
problem-monitor-raised-step = Das Team wurde gebeten nachzusehen. Die Überwachung zeigt die Messwerte.
problem-monitor-silent = Ein Sensor von { $title } meldet nichts
problem-monitor-silent-step = Messen Sie von Hand, und prüfen Sie Stromversorgung und Verbindung des Sensors.
problem-passback-unconfirmed = Die Zutrittswiederholsperre warnt in { $title } nur
problem-passback-unconfirmed-step = Vor dem Upgrade war die Regel an manchen Türen wirkungslos. Sobald alle beim Hinausgehen die Leser benutzen, setzen Sie sie durch.
problem-rule-unmatched = Die Regel { $title } nennt, was niemand hat: { $names }
problem-rule-unmatched-step = Vielleicht schreibt das Personalsystem es inzwischen anders. Wählen Sie in der Regel den heutigen Namen.
problem-group-unmatched = Niemand in { $connection } erhält eine Rolle durch: { $names }
problem-group-unmatched-step = Vergleichen Sie die Schreibweise mit den Gruppen dieses Systems. Für eine Abteilung schreiben Sie department:NAME.
problem-role-for-everybody = { $connection } gibt fast allen diese Rollen: { $names }
problem-role-for-everybody-step = Sie erlauben mehr, als Beschäftigte brauchen. Geben Sie sie einer kleineren Gruppe.
