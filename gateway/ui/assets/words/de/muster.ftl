# Sammelplatz
undo = Rückgängig
muster-title = Sammelplatz
muster-all = Alle
muster-open = Offen
muster-safe = Sicher
muster-needs-help = Hilfe nötig
muster-missing = Vermisst
muster-show = Anzeigen
muster-search = Name, Firma oder Tür
muster-empty = Es ist niemand als anwesend bekannt.
muster-none = Niemand passt dazu.
muster-add = Jemand fehlt auf der Liste
muster-added = Von Hand ergänzt
muster-unrecorded = Von keiner Tür erfasst
muster-left = Hat das Gebäude verlassen
muster-last-door = Letzte Tür: { $door }, { $time }
muster-arrived = Angekommen { $time }
muster-offline = Keine Verbindung. Liste von %.
muster-waiting = Später zu senden: %.
muster-unsent = noch nicht gesendet
muster-out-of-date = { $site } ist nicht erreichbar. Diese Liste kann veraltet sein: Wer seitdem gekommen oder gegangen ist, wird nicht richtig angezeigt.
muster-as-reported = Diese Personen waren bei der letzten Meldung von { $site } im Gebäude. Die Liste kann veraltet sein.
muster-on-paper = Dieses Gateway kann weder zeigen noch eintragen, wer in Sicherheit ist: Drucken Sie die Liste und haken Sie sie ab.
muster-doubt-forbidden = Mit Ihrer Rolle können Sie die Liste dieses Gebäudes nicht sehen.
muster-doubt-unreadable = Die Liste dieses Gebäudes kann nicht gelesen werden.
muster-doubt-without-marks = Dieses Gateway weiß nicht, wer in diesem Gebäude in Sicherheit ist.
muster-doubt-out-of-date = Dieses Gebäude ist nicht erreichbar. Seine Liste kann veraltet sein.
muster-doubt-doors-offline = Eine Tür dieses Gebäudes meldet nicht, wer kommt und geht. Auf seiner Liste fehlen vielleicht Personen.
muster-ask-wardens = Fragen Sie vor Ihrer Antwort die Brandschutzhelfer dort, ob jemand fehlt.
muster-marks-elsewhere = Die Einträge führt das Gebäude.
muster-no-quorum = Dieses Gateway kann gerade nichts eintragen. Ihre Einträge bleiben auf diesem Telefon und werden später gesendet.
muster-partial = Es sind zu viele Personen für eine Seite. Die Zahlen und die Suche umfassen alle; die Suche braucht eine Verbindung.
muster-doors-offline = Auf dieser Liste fehlen vielleicht Personen: Mindestens eine Tür meldet seit { $time } nicht, wer kommt und geht.
muster-isolated = Das Gebäude ist von den anderen getrennt. Die Liste zeigt, was seine eigenen Türen melden und was vorher bekannt war.
muster-printed = Gedruckt am { $date } um { $time }
muster-finish = Zählung beenden
muster-finish-help = Läuft seit { $time }. Die Einträge verschwinden aus dieser Liste, das Protokoll behält sie. Während eines Notfalls bleibt auf der Liste, wer vermisst wird oder Hilfe braucht.
muster-finish-later = Sie können sie nach der Entwarnung beenden.
muster-remove-question = % aus der Zählung entfernen? Niemand sucht dann nach dieser Person. Um den Eintrag zu ändern, wählen Sie stattdessen einen anderen.
muster-finish-open = { $count ->
    [one] Eine Person ist noch nicht als sicher gemeldet.
   *[other] { $count } Personen sind noch nicht als sicher gemeldet.
}
done-muster-finished = Die Zählung ist beendet.
record-muster-marked = { $who } hat { $what } eingetragen: { $state }
record-muster-finished = { $who } hat die Zählung beendet: { $what }
record-muster-links-sent = { $who } hat { $reached } von { $recipients } Personen der Zählung eine Nachricht gesendet
muster-help = Hilfe
muster-call = Anrufen
all-clear-too-few = { $count ->
    [one] Nur eine Person hat die Rolle der Einsatzleitung und gibt die Entwarnung daher allein.
   *[other] Nur { $count } Personen haben die Rolle der Einsatzleitung; ihre Stimmen genügen daher.
} Geben Sie die Rolle weiteren Personen, oder senken Sie diese Zahl.
cover-fire-no-panel = In diesem Gebäude meldet keine Brandmeldezentrale an Spalla, deshalb gibt ein Brand hier keine Tür frei. Fügen Sie sie in der Einrichtung unter „Türen im Brandfall“ hinzu.

# A warden’s message, and the page behind its link
muster-message-all = Nachricht an alle
muster-links-help = Alle, die noch nicht als sicher eingetragen sind, erhalten eine Nachricht mit ihrem eigenen Link zum Antworten. Die Antworten erscheinen in der Liste.
muster-links-subject = Betreff
muster-links-text = Nachricht
muster-links-default-subject = Sind Sie in Sicherheit? Zählung: { $site }
muster-links-default-text = Die Brandschutzhelfer prüfen, ob alle in Sicherheit sind ({ $site }). Verlassen Sie das Gebäude, und gehen Sie zum Sammelplatz. Öffnen Sie dann diesen Link, und antworten Sie.
muster-links-lockdown-text = { $site } ist abgeriegelt. Folgen Sie den Anweisungen des Sicherheitsdienstes. Wenn Sie an einem sicheren Ort sind, öffnen Sie diesen Link, und antworten Sie.
muster-links-send = Nachricht senden
muster-links-sent = Um { $time } wurde { $reached } von { $people } Personen ein Link zum Antworten gesendet.
muster-links-outcome = An { $reached } von { $people } gesendet. Sie bleiben offen, bis sie antworten oder Sie sie eintragen.
muster-links-missed = Nicht erreicht: anrufen oder suchen
muster-links-no-mail = Dieses Gateway kann keine Nachrichten senden. Tippen Sie in der Liste auf einen Namen, um anzurufen.
muster-links-all-safe = Alle auf der Liste sind als sicher eingetragen.
safe-title = Sind Sie in Sicherheit?
safe-help = Antworten Sie, sobald Sie an einem sicheren Ort sind. Wenn Sie in Sicherheit sind, wird nicht mehr nach Ihnen gesucht.
safe-yes = Ich bin in Sicherheit
safe-no = Ich brauche Hilfe
safe-is-safe = Sie sind als sicher eingetragen.
safe-stay = Bleiben Sie bis zur Entwarnung an einem sicheren Ort.
safe-needs-help = Die Liste zeigt, dass Sie Hilfe brauchen.
safe-call = Das ist kein Notruf. Wählen Sie jetzt den Notruf.
safe-unreachable = Die Zählung ist nicht erreichbar
safe-not-recorded = Gehen Sie davon aus, dass Ihre Antwort NICHT gespeichert wurde.
safe-unreachable-help = Melden Sie sich persönlich bei einem Brandschutzhelfer. Wenn Sie Hilfe brauchen, wählen Sie den Notruf.
safe-over = Dieser Link gilt nicht mehr
safe-over-help = Die Zählung ist beendet, oder der Link ist unvollständig oder zurückgezogen. Melden Sie sich im Notfall persönlich bei einem Brandschutzhelfer.

# Reports of roll calls
drill-reports = Frühere Zählungen
drill-reports-of = Frühere Zählungen: { $site }
drill-title = Bericht der Zählung: { $site }
drill-report-title = Bericht der Übung: { $site }
drill-is = Dies ist eine Übung.
drill-is-help = Nachrichten und Bericht weisen darauf hin. Ein Alarm mehr als 15 Minuten nach dieser Kennzeichnung gilt als echt.
drill-announce = Als Übung kennzeichnen
drill-withdraw = Kennzeichnung als Übung entfernen
drill-subject = Übung: Sind Sie in Sicherheit? Zählung: { $site }
drill-call = Das ist kein Notruf. Wenn Sie wirklich Hilfe brauchen, wählen Sie jetzt den Notruf.
record-muster-drill-announced = { $who } hat die Zählung als Übung gekennzeichnet: { $what }
record-muster-drill-withdrawn = { $who } hat die Kennzeichnung als Übung entfernt: { $what }
drill-open = Bericht öffnen
drill-last = Zuletzt: { $time }
drill-none = Es wurde noch keine Zählung beendet. Zu jeder erscheint hier ein Bericht.
drill-finished-by = Beendet von { $name }
drill-expired = Von selbst beendet, nach 12 Stunden oder beim nächsten Notfall
drill-safe-of = { $safe } von { $people } sicher
drill-of = von { $people }
drill-only-marked = Personen ohne Eintrag wurden am Ende dieser Zählung nicht festgehalten. Der Bericht enthält daher nur die eingetragenen.
drill-cut = Offene Personen, die gezählt, aber nicht genannt sind: { $count }.
drill-duration = Dauer
drill-duration-help = ab dem ersten Eintrag
drill-curve = Als sicher eingetragen
drill-csv = CSV-Datei
drill-name = Name
drill-company = Firma
drill-state = Ergebnis
drill-time = Zeit
drill-by = Eingetragen von
drill-by-link = Eigene Antwort
drill-visitor = Gast
drill-unknown = Name nicht mehr bekannt
