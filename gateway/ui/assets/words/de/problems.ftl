# Each kind of problem has what is wrong, and the next step.

# The machine of a gateway
problem-clock-wrong = Die Uhr von Gateway { $gateway } in { $place } geht falsch
problem-clock-wrong-step = Sie weicht um { $seconds } s ab, deshalb verwendet das Gateway die Zeit der anderen. Gleichen Sie sie mit einem Zeitserver ab.
problem-clock-in-doubt = Gateway { $gateway } in { $place } kennt die Uhrzeit nicht
problem-clock-in-doubt-step = Solange entriegeln Zeitpläne keine Türen. Prüfen Sie die Uhr jedes Gateways, und gleichen Sie sie mit einem Zeitserver ab.
problem-clocks-differ = Keine andere Uhr zeigt die Zeit von Gateway { $gateway } in { $place }
problem-clocks-differ-step = Prüfen Sie die Uhr jedes Gateways, und gleichen Sie sie mit einem Zeitserver ab.
problem-log-ahead = Die Zeiten in den Aufzeichnungen gehen { $count } Min. vor
problem-log-ahead-step = Eine Uhr ging falsch. Zeitpläne folgen wieder der richtigen Zeit, aber Ausweise für Besucher können zu früh enden. Der Unterschied sinkt um 6 Minuten pro Stunde.
problem-disk-low = Die Festplatte in { $place } wird voll
problem-disk-low-step = Gateway { $gateway } hat weniger als { $percent } % frei. Schaffen Sie Platz, oder bewahren Sie weniger Verlauf auf.
problem-disk-nearly-full = Die Festplatte in { $place } ist fast voll
problem-disk-nearly-full-step = Gateway { $gateway } hat weniger als { $percent } % frei. Schaffen Sie jetzt Platz: Unter 5 % wird der Verlauf vorzeitig gelöscht.

# The mesh
problem-building-silent = { $place } antwortet nicht
problem-building-silent-step = Bitten Sie jemanden vor Ort, Strom und Netzwerk des Gateways zu prüfen.
problem-gateway-silent = Gateway { $gateway } in { $place } antwortet nicht
problem-gateway-silent-step = Prüfen Sie Strom und Netzwerk, bevor ein weiteres ausfällt.
problem-witness-silent = Der Zeuge antwortet nicht
problem-witness-silent-step = Starten Sie ihn wieder. Ohne ihn stoppt der Ausfall eines Gebäudes alle Änderungen.
problem-two-voters = Zwei Gateways brauchen einander für jede Entscheidung
problem-two-voters-step = Führen Sie „spalla mesh demote { $gateway }“ aus, damit das andere allein weiterarbeitet. Oder fügen Sie ein drittes Gateway hinzu.
problem-no-spare = { $place } hat keine Reserve mehr
problem-no-spare-step = Der nächste Ausfall eines Gateways stoppt die Türen. Starten oder ersetzen Sie das Gateway, das nicht antwortet.
problem-not-listed = Gateway { $gateway } in { $place } meldet seine Probleme nicht
problem-not-listed-step = Es startet gerade oder hat eine ältere Version. Aktualisieren Sie es.

# What is declared
problem-newer-flow = Für den fertigen Ablauf { $subject } gibt es eine neuere Fassung
problem-newer-flow-step = Sehen Sie sich den Unterschied an. Verwenden Sie dann Version { $new }, oder behalten Sie Version { $old }.
problem-newer-profile = Für den Gerätetyp { $subject } gibt es eine neuere Fassung
problem-newer-profile-step = Sehen Sie sich den Unterschied an. Verwenden Sie dann Version { $new }, oder behalten Sie Version { $old }.
problem-newer-connector = Für den Konnektor { $subject } gibt es eine neuere Fassung
problem-newer-connector-step = Sehen Sie sich den Unterschied an. Verwenden Sie dann Version { $new }, oder behalten Sie Version { $old }.
problem-passback-unconfirmed = Die Zutrittswiederholsperre warnt in { $title } nur
problem-passback-unconfirmed-step = Vor dem Upgrade war die Regel an manchen Türen wirkungslos. Sobald alle beim Hinausgehen die Leser benutzen, setzen Sie sie durch: spalla area confirm { $subject }
