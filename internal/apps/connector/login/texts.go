package login

// texts are the page's words by language.
var texts = map[string]map[string]string{
	"en": {
		"title":    "Sign in with your passport",
		"intro":    "Choose your wallet. No passport yet? You get one there.",
		"other":    "Another wallet",
		"last":     "Used last time",
		"address":  "Address of your wallet",
		"continue": "Continue",
		"notHTTPS": "That is not a wallet's address. Type one such as https://wallet.example.",
		"stopped":  "This sign-in cannot go on",
		"noLogin": "It is finished, has expired, or began in another browser. Go back to the site and sign in " +
			"again, with cookies allowed. If somebody sent you the link, do not give them this page's address.",
		"setUp":      "The site is not set up correctly. Please tell its operator:",
		"tooMany":    "Too many sign-ins have come from your network. Wait a minute, and load this page again.",
		"background": "A page has loaded this address in the background. Open it as a page of its own to sign in.",
		"notNow":     "Signing in does not work at the moment. Try again in a few minutes.",
		"toTheSite":  "Signing in to",
		"suggested":  "Wallet that this site suggests",
		"own":        "Your own wallet",
	},
	"de": {
		"title":    "Mit Ihrem Pass anmelden",
		"intro":    "Wählen Sie Ihre Wallet. Noch keinen Pass? Dort bekommen Sie einen.",
		"other":    "Andere Wallet",
		"last":     "Zuletzt benutzt",
		"address":  "Adresse Ihrer Wallet",
		"continue": "Weiter",
		"notHTTPS": "Das ist keine Adresse einer Wallet. Geben Sie eine wie https://wallet.example ein.",
		"stopped":  "Diese Anmeldung geht nicht weiter",
		"noLogin": "Sie ist beendet, abgelaufen oder wurde in einem anderen Browser begonnen. " +
			"Gehen Sie zurück zur Website, erlauben Sie Cookies und melden Sie sich neu an. " +
			"Wenn Ihnen jemand den Link geschickt hat, geben Sie die Adresse dieser Seite nicht weiter.",
		"setUp":      "Die Website ist nicht richtig eingerichtet. Bitte teilen Sie ihrem Betreiber mit:",
		"tooMany":    "Aus Ihrem Netz kamen zu viele Anmeldungen. Warten Sie eine Minute und laden Sie diese Seite neu.",
		"background": "Eine Seite hat diese Adresse im Hintergrund geladen. Öffnen Sie sie als eigene Seite, um sich anzumelden.",
		"notNow":     "Die Anmeldung funktioniert gerade nicht. Versuchen Sie es in ein paar Minuten noch einmal.",
		"toTheSite":  "Anmeldung bei",
		"suggested":  "Von dieser Website empfohlene Wallet",
		"own":        "Ihre eigene Wallet",
	},
}
