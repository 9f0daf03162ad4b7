package shop

import (
	"bytes"
	"cmp"
	_ "embed"
	"encoding/json"
	"html/template"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/company"
)

// Page holds the data for one page of the site. The zero Page invites the customer to connect a passport.
type Page struct {
	Vault   string // the provider whose vault was read; empty if nothing was read
	Country string // the vault's country code, in lower case

	Err  error // the error to show, or nil; Step says what the customer was doing
	Step FailedStep
	Row  string // the URL of the shop's entry in the customer's wallet
	// Hint explains how to import purchases. It is shown if the vault has no purchases yet and the grant would cover imported
	// ones.
	Hint string

	Purchases  []Purchase
	Since      string             // the first month granted; empty if the grant covers all months
	Own        int                // the number of entries in Purchases that the shop has signed
	Incomplete bool               // some records, or whole record files, were left out
	Files      []UnstructuredFile // set only if the grant names no shapes

	// Number is the customer's mobile number, and Attestor names its attestor. Both are empty unless the page shows the number.
	Number, Attestor string

	Accepted *grant.Offer // the offer that was just accepted, if any
}

// FailedStep is what the customer was doing when an error occurred. The zero value stands for connecting or reading the vault.
type FailedStep int

// The steps that have their own error messages.
const (
	Buying FailedStep = iota + 1
	SharingNumber
)

const unknownProduct grant.Reason = "unknown-product"

// The map "messages" translates the most common error reasons into explanations for the customer.
var messages = map[grant.Reason]string{
	company.OfferEnded:  "That offer has ended, so we have read nothing for it. You can stop sharing in your wallet.",
	company.Denied:      "You declined our request, so it gave us no access to your data.",
	company.WrongAnswer: "This browser is not connected to a passport.",
	grant.Revoked:       "You have stopped sharing. We can no longer see your purchases.",
	grant.Expired:       "Your permission has expired. We can no longer see your purchases.",
	grant.KeyGone:       "We have signed you out, because a device or passkey was removed from your passport. Connect again to continue.",
	grant.EpochChanged:  "This shop has a new owner, so your earlier permission no longer applies.",
	unknownProduct:      "We don't sell that product.",
}

var numberMessages = map[grant.Reason]string{
	grant.LinkExpired:      "Your mobile number confirmation has expired. Please get a new one in your wallet.",
	grant.AttestorInactive: "The organisation that confirmed your number is no longer accredited.",
	grant.FalseLink:        "Your mobile number confirmation is not valid.",
}

// Status returns the page's HTTP status.
func (p Page) Status() int {
	switch {
	case p.Err == nil:
		return http.StatusOK
	case grant.ReasonOf(p.Err) == "" || vault.Temporary(p.Err):
		return http.StatusServiceUnavailable
	}
	return http.StatusForbidden
}

// VaultName returns the vault with its country, as the page shows it.
func (p Page) VaultName() string { return p.Vault + " in " + strings.ToUpper(p.Country) }

// Summary describes how many purchases the shop has read, such as "3 purchases since 2026-04".
func (p Page) Summary() string {
	text := strconv.Itoa(len(p.Purchases)) + " purchase"
	if len(p.Purchases) != 1 {
		text += "s"
	}
	if p.Since != "" {
		text += " since " + p.Since
	}
	return text
}

// view is the template's input for a Page.
type view struct {
	Page
	Name, Message string
	Retry         string // the label of the button after a temporary error
	Products      map[string]float64
	Spent         []spending // largest first
	Total         float64
	Summed        int // number of files that contain purchases
	Skipped       int // number of files that could not be parsed
	Foreign       int // number of purchases that are not in euros
}

type spending struct {
	What  string
	Euros float64
}

// message explains the page's error or result to the customer. It is empty if there is nothing to say.
func (p Page) message() string {
	reason := grant.ReasonOf(p.Err)
	temporary := p.Status() == http.StatusServiceUnavailable
	switch {
	case p.Accepted != nil:
		return "Thank you for accepting our offer. You will receive " + p.Accepted.Consideration.String() + "."
	case p.Err == nil:
		return ""
	case temporary && p.Step == Buying:
		return "We can't reach your vault right now, so your purchase may not have been saved. " +
			"Check your purchases before you buy again."
	case temporary:
		return "We can't reach your vault or the registry right now. Please try again in a moment."
	case p.Step == SharingNumber && reason == company.Denied:
		return "You declined to share your mobile number."
	case p.Step == SharingNumber:
		return cmp.Or(numberMessages[reason], "We couldn't confirm your mobile number.")
	}
	return cmp.Or(messages[reason], "We no longer have access to your vault.")
}

func viewOf(p Page) view {
	v := view{Page: p, Name: Name, Products: products, Message: p.message()}
	if p.Status() == http.StatusServiceUnavailable {
		v.Retry = "Try again"
		if p.Step == Buying {
			v.Retry = "Check your purchases" // the purchase may have been saved despite the error, so do not suggest repeating it
		}
	}

	sums := map[string]float64{}
	for _, purchase := range p.Purchases {
		if euros, err := strconv.ParseFloat(purchase.Price, 64); err == nil && purchase.Currency == "EUR" {
			sums[purchase.Name] += euros
		} else {
			v.Foreign++
		}
	}
	for _, f := range p.Files {
		var amounts map[string]float64
		if json.Unmarshal(bytes.TrimPrefix(f.Text, []byte("\ufeff")), &amounts) != nil {
			v.Skipped++
			continue
		}
		v.Summed++
		for what, euros := range amounts {
			sums[what] += euros
		}
	}

	for what, euros := range sums {
		v.Spent = append(v.Spent, spending{what, euros})
		v.Total += euros
	}
	slices.SortFunc(v.Spent, func(a, b spending) int { return cmp.Or(cmp.Compare(b.Euros, a.Euros), cmp.Compare(a.What, b.What)) })
	v.Spent = v.Spent[:min(len(v.Spent), 12)]
	return v
}

//go:embed page.html
var pageText string

var pageTemplate = template.Must(template.New("page").Parse(pageText))

// WriteHTML writes a page for a browser. Package html/template escapes the vault's data, so the data cannot inject markup.
func WriteHTML(w http.ResponseWriter, _ *http.Request, p Page) {
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; img-src data:; frame-ancestors 'none'")
	w.WriteHeader(p.Status())
	_ = pageTemplate.Execute(w, viewOf(p)) // an error means that the client has disconnected
}
