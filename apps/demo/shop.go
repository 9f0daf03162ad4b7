package demo

import (
	"bytes"
	"fmt"
	"net/http"
	"strings"

	"github.com/dcann/dcann/apps/shop"
	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/registry/grant"
)

const (
	shownFiles = 10  // the most files shown per visit
	shownBytes = 200 // the most bytes shown per file
)

const importHint = "Or import the sample orders: in your wallet, open My data, choose Import your data, and select " +
	exportFile + ". The demo printed its path in your terminal. Then reload this page."

// showPage renders the example shop's page: as HTML for a browser, and as plain text for other clients such as curl.
func showPage(w http.ResponseWriter, r *http.Request, p shop.Page) {
	if strings.Contains(r.Header.Get("Accept"), "text/html") {
		p.Hint = importHint
		shop.WriteHTML(w, r, p)
		return
	}

	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.WriteHeader(p.Status())

	switch {
	case p.Status() == http.StatusServiceUnavailable:
		fmt.Fprintf(w, "%s cannot go on now: %s\n", shop.Name, text.EscapeControls(p.Err.Error()))
	case p.Err != nil && p.Step == shop.SharingNumber:
		fmt.Fprintf(w, "%s has no number: %s\n%s\n", shop.Name, grant.ReasonOf(p.Err), text.EscapeControls(p.Err.Error()))
		return
	case p.Err != nil:
		fmt.Fprintf(w, "%s has read nothing: %s\n%s\n", shop.Name, grant.ReasonOf(p.Err), text.EscapeControls(p.Err.Error()))
	case p.Number != "":
		fmt.Fprintln(w, text.EscapeControls(fmt.Sprintf("%s knows her number and nothing else, confirmed by %s: %s",
			shop.Name, p.Attestor, p.Number)))
	case p.Accepted != nil:
		fmt.Fprintf(w, "%s has taken the grant, and pays %s\n", shop.Name, p.Accepted.Consideration)
	case p.Vault == "":
		fmt.Fprintf(w, "%s\n/ask   gives you a link for dcann grant approve\n/read  reads what you have granted\n"+
			"/ask-records  is as /ask, for one year of your purchases\n", shop.Name)
	case len(p.Purchases) > 0 || p.Since != "":
		fmt.Fprintln(w, text.EscapeControls(fmt.Sprintf("%s has read %s at %s in %s", shop.Name, p.Summary(), p.Vault, p.Country)))
	case len(p.Files) == 0:
		fmt.Fprintf(w, "%s may read, and finds no file\n", shop.Name)
	}

	for _, f := range p.Files[:min(len(p.Files), shownFiles)] {
		start := bytes.TrimSpace(f.Text[:min(len(f.Text), shownBytes)])
		fmt.Fprintln(w, text.EscapeControls(fmt.Sprintf("%s has read %s at %s in %s: %s", shop.Name, f.Name, p.Vault, p.Country, start)))
	}
}
