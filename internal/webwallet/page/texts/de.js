// The wallet's texts in German. en.js is the original.

/** @type {import('../ui/text.js').Texts} */
export default {
  // The frame
  app: 'Datenpass',
  navigation: 'Bereiche',
  language: 'Sprache',
  'tab.data': 'Meine Daten',
  'tab.permissions': 'Freigaben',
  'tab.looked': 'Zugriffe',
  'tab.safety': 'Sicherheit',
  lock: 'Sperren',
  back: 'Zurück',
  cancel: 'Abbrechen',
  continue: 'Weiter',
  again: 'Noch einmal versuchen',
  loading: 'Einen Moment …',
  failed: 'Das hat nicht geklappt',
  step: 'Schritt {at} von {of}',
  'country.test': 'Testland {code}',
  'banner.news': 'Ihr Pass wurde geändert, und zwar nicht in diesem Browser.',
  'banner.news.link': 'Jetzt prüfen',
  'banner.offline':
    'Das Register Ihres Landes antwortet nicht. Freigaben können Sie weiter widerrufen; andere Änderungen müssen warten.',
  'banner.leaving': 'Ihr Pass zieht in ein anderes Land um.',
  'banner.details': 'Einzelheiten',

  // Welcome
  'welcome.title': 'Ihre Daten, Ihre Regeln',
  'welcome.lead': 'Mit einem Datenpass bestimmen Sie, wer Ihre Daten lesen darf und wofür.',
  'welcome.back': 'Willkommen zurück',
  'welcome.back.lead': 'Öffnen Sie Ihren Pass so, wie Sie dieses Gerät entsperren.',
  'welcome.keep': 'Daten im Tresor Ihrer Wahl aufbewahren',
  'welcome.decide': 'Zu jedem Unternehmen Ja oder Nein sagen',
  'welcome.see': 'Zugriffe sehen und jederzeit beenden',
  'welcome.begin': 'Pass anlegen',
  'welcome.open': 'Meinen Pass öffnen',
  'welcome.opening': 'Ihr Pass wird geöffnet …',
  'welcome.request':
    'Ein Unternehmen bittet Sie um Daten. Öffnen Sie Ihren Pass oder legen Sie einen an, um die Anfrage zu sehen. Ohne Ihr Ja ' +
    'wird nichts geteilt.',
  'welcome.add': 'Meinen Pass auch auf diesem Gerät nutzen',
  'welcome.lost': 'Mein Telefon ist verloren oder gestohlen',
  'welcome.sheet': 'Mit Ihrem Notfallblatt',
  'welcome.local':
    'Diese Wallet läuft auf Ihrem eigenen Computer. Ein anderes Programm darauf könnte unter derselben Adresse eine Seite ' +
    'zeigen und nach Ihrem Passkey fragen. Bestätigen Sie nur auf einer Seite, die Sie selbst geöffnet haben.',
  'complete.title': 'Sind das alle Ihre Daten?',
  'complete.body':
    'Dieses Gerät ist neu in Ihrem Pass und hat gefunden, was Sie hier sehen. Wenn etwas fehlt, sagen Sie es; dann bleibt es ' +
    'unberührt.',
  'complete.none': 'Noch keine Daten',
  'complete.yes': 'Ja, das ist alles',
  'complete.no': 'Es fehlt etwas',

  // Errors of the wallet and of registries
  'error.unexpected':
    'In der Wallet ist etwas schiefgegangen. Laden Sie die Seite neu; wenn es wieder passiert, sagen Sie es dem Betreiber ' +
    'dieser Seite.',
  'error.network': 'Es kam keine Antwort. Prüfen Sie Ihre Verbindung und versuchen Sie es gleich noch einmal.',
  'error.host': 'Die Website dieser Wallet antwortet nicht. Prüfen Sie Ihre Verbindung und versuchen Sie es noch einmal.',
  'error.framed':
    'Eine andere Website zeigt die Wallet innerhalb ihrer eigenen Seite und könnte Sie so täuschen. Schließen Sie diese Seite ' +
    'und öffnen Sie die Wallet in einem eigenen Fenster.',
  'error.address':
    'Unter dieser Adresse funktionieren keine Passkeys. Öffnen Sie die Wallet unter ihrem Namen, mit https oder unter ' +
    'dcann-wallet.localhost.',
  'error.browser':
    'Dieser Browser ist zu alt für die Wallet. Aktualisieren Sie ihn oder nutzen Sie einen aktuellen Chrome, Edge, Firefox ' +
    'oder Safari.',
  'error.newer': 'Eine neuere Version der Wallet hat in diesem Browser Daten gespeichert. Nutzen Sie diese Version.',
  'error.country': 'Diese Wallet bedient das Land {code} nicht. Nutzen Sie eine Wallet, die es bedient.',
  'error.testOnly':
    'Unter localhost bedient die Wallet nur Testländer, und {code} gehört nicht dazu. Öffnen Sie sie unter ' +
    'dcann-wallet.localhost.',
  'error.otherTab':
    'Ein anderer Tab oder ein anderes Fenster erledigt das gerade. Warten Sie darauf oder schließen Sie es und versuchen Sie ' +
    'es noch einmal.',
  'error.unanswered':
    'Das Register Ihres Landes hat nicht geantwortet; ob es geklappt hat, ist offen. Versuchen Sie es noch einmal: Nichts ' +
    'geschieht doppelt.',
  'error.unproved':
    'Das Register hat Ihre Änderung angenommen, aber noch nicht veröffentlicht. Versuchen Sie es in einer Minute noch einmal: ' +
    'Nichts geschieht doppelt.',
  'error.unverifiable':
    'Was das Register von Ihrem Pass zeigt, passt nicht zu seinen Nachweisen; die Wallet hat deshalb angehalten. Versuchen ' +
    'Sie es später noch einmal und melden Sie es dem Register, wenn es so bleibt.',
  'error.erased': 'Dieser Pass wurde gelöscht; das ist endgültig. Sie können einen neuen anlegen.',
  'error.removed':
    'Dieses Gerät wurde aus Ihrem Pass entfernt. Wenn Sie das nicht waren, nutzen Sie sofort Ihr Notfallblatt: siehe Sicherheit.',
  'error.leaving': 'Ihr Pass zieht um und lässt sich bis zur Ankunft nicht ändern. Versuchen Sie es nach dem Umzug noch einmal.',
  'error.between':
    'Ihr Pass ist zwischen zwei Ländern. Öffnen Sie ihn auf einem Ihrer Geräte und schließen Sie zuerst den Umzug ab.',
  'error.deactivated': 'Ihr Pass ist stillgelegt. In den ersten Tagen danach kann Ihr Notfallblatt ihn zurückholen.',
  'error.passkey.declined':
    'Ihr Passkey wurde nicht bestätigt, also ist nichts geschehen. Versuchen Sie es noch einmal; hat dieses Gerät keinen, ' +
    'nutzen Sie Ihr Notfallblatt.',
  'error.passkey.failed':
    'Dieses Gerät konnte keinen Passkey nutzen. Schalten Sie die Bildschirmsperre ein und versuchen Sie es noch einmal, oder ' +
    'nehmen Sie ein anderes Gerät.',
  'error.passkey.foreign': 'Dieser Passkey gehört zu keinem Datenpass. Versuchen Sie es noch einmal mit einem anderen.',
  'error.passkey.noKeys':
    'Ihr Passkey gibt hier keine Schlüssel her, und dieser Browser hat keine gespeichert. Ihr Pass ist sicher: Fügen Sie ' +
    'dieses Gerät mit Ihrem Notfallblatt hinzu.',
  'error.passkey.unlisted':
    'Dieser Passkey liefert Schlüssel, die Ihr Pass nicht kennt; auf manchen anderen Geräten kommt das vor. Ihr Pass ist ' +
    'sicher: Fügen Sie dieses Gerät mit Ihrem Notfallblatt hinzu.',
  'error.passkey.noStorage':
    'Dieser Browser lässt die Wallet Ihre Schlüssel nicht speichern. Verlassen Sie den privaten Modus oder erlauben Sie Daten ' +
    'für diese Website und versuchen Sie es noch einmal.',
  'error.full.rotation':
    'Ihr Pass hat vier Geräte; mehr geht nicht. Entfernen Sie eines unter Sicherheit oder wählen Sie „Mein Telefon ist ' +
    'verloren“, um alle zu ersetzen.',
  'error.full.keys':
    'In Ihrem Pass ist kein Platz für weitere Schlüssel. Entfernen Sie ein Gerät unter Sicherheit oder wählen Sie „Mein ' +
    'Telefon ist verloren“, um alle zu ersetzen.',
  'error.full.strands': 'In Ihrem Pass ist kein Platz für weitere Daten. Löschen Sie zuerst etwas unter Meine Daten.',
  'error.registry.refused':
    'Das Register hat das abgelehnt. Laden Sie die Seite neu und versuchen Sie es noch einmal; wenn es so bleibt, melden Sie ' +
    'es dem Register.',
  'error.registry.unavailable':
    'Das Register kann gerade nicht antworten. Nichts ist verloren: Versuchen Sie es gleich noch einmal.',
  'error.registry.quota': 'Das war zu viel in kurzer Zeit. Warten Sie {wait} und versuchen Sie es dann noch einmal.',
  'error.registry.conflict':
    'Ihr Pass wurde im selben Moment geändert. Sehen Sie unter Sicherheit nach und versuchen Sie es dann noch einmal.',
  'error.registry.not-found': 'Das Register kennt diese Kennung nicht. Prüfen Sie sie und versuchen Sie es noch einmal.',
  'error.registry.suspended':
    'Das Register dieses Landes ist gesperrt; seine Antworten zählen vorerst nicht. Versuchen Sie es später noch einmal.',
  'error.registry.unverifiable':
    'Ein Register hat eine Antwort gegeben, die nicht zu seinen Nachweisen passt; die Wallet hat deshalb angehalten. ' +
    'Versuchen Sie es später noch einmal.',
  'error.sheet.too-large':
    'Das ist zu lang für ein Notfallblatt. Wählen Sie die gespeicherte Datei oder tippen Sie die Wörter ab.',
  'error.sheet.not-text':
    'Bilder, PDFs und Dokumente kann die Wallet nicht lesen. Öffnen Sie die Datei und tippen Sie Passnummer und Wörter ab.',
  'error.sheet.version': 'Dieses Blatt stammt von einer neueren Wallet. Nutzen Sie diese.',
  'error.sheet.identifier':
    'Die Passnummer ist vertippt. Vergleichen Sie sie mit dem Blatt: Sie hat 69 Zeichen und beginnt mit did:dcann.',
  'error.sheet.no-identifier': 'Die Passnummer fehlt. Sie steht auf dem Blatt und beginnt mit did:dcann.',
  'error.sheet.surplus': 'Da ist ein Wort zu viel. Tippen Sie nur die 24 Wörter in ihrer Reihenfolge.',
  'error.sheet.unknown': 'Wort {place} kann auf keinem Blatt stehen. Sehen Sie noch einmal nach.',
  'error.sheet.missing': 'Wort {place} fehlt. Tippen Sie alle 24 Wörter.',
  'error.sheet.swapped': 'Die Wörter {place} und {next} sind vertauscht. Sehen Sie noch einmal auf das Blatt.',
  'error.sheet.wrong': 'Wort {place} ist falsch. Sehen Sie noch einmal auf das Blatt.',
  'error.sheet.several': 'Mehr als ein Wort oder die Reihenfolge ist falsch. Vergleichen Sie jedes Wort mit dem Blatt.',
  'error.sheet.other': 'Diese Wörter gehören nicht zu diesem Pass. Prüfen Sie, ob sie von einem anderen Blatt stammen.',

  // Her data and permissions
}
