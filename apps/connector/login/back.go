package login

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strings"

	"github.com/zitadel/oidc/v3/pkg/oidc"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
)

// redirectWithError ends a login by sending an OAuth error to the application's redirect URI.
func (p *Provider) redirectWithError(w http.ResponseWriter, r *http.Request, l *login, err error) error {
	reason := grant.ReasonOf(err)
	refusal, ok := errors.AsType[*oidc.Error](err)
	switch {
	case err == errDenied || err == errCancelled:
		p.denied.Add(1)
	case ok:
		p.refused.Add(1)
	case customers.IsOutage(err):
		p.failure(r.Context(), err)
		refusal = &oidc.Error{ErrorType: "temporarily_unavailable", Description: outage(err)}
	default:
		p.refused.Add(1)
		// Do not log err, because it may identify the holder.
		p.config.Log.Info("a login was refused", "application", l.Application, "reason", reason)
		refusal = oidc.ErrAccessDenied().WithDescription("%s: %v", reason, err)
	}
	return p.redirectToApplication(w, l, url.Values{"error": {string(refusal.ErrorType)}, "error_description": {describe(refusal.Description)}})
}

// The method failure counts an outage, and logs it. If the error has a reason, only the reason is logged, because the error's
// message may identify the holder.
func (p *Provider) failure(ctx context.Context, err error) {
	p.failed.Add(1)
	if reason := grant.ReasonOf(err); reason != "" {
		p.config.Log.Warn("a login has failed", "reason", reason)
	} else if ctx.Err() == nil {
		p.config.Log.Error("a login has failed", "error", err)
	}
}

func outage(err error) string {
	if reason := grant.ReasonOf(err); reason != "" {
		return string(reason) + ": a registry or the customer's vault is not responding, so try again later"
	}
	if errors.Is(err, jws.ErrExternalSigner) {
		return "the connector cannot sign now, so try again later"
	}
	return "the connector has failed: see its server log"
}

// describe sanitizes text for error_description. It drops angle brackets and the characters that RFC 6749 forbids, and limits the
// text to 400 bytes.
func describe(text string) string {
	return strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' || strings.ContainsRune(`"\<>`, r) {
			return -1
		}
		return r
	}, text[:min(len(text), 400)])
}

// redirectToApplication sends the browser to the application's redirect URI, with the given parameters, the state and the issuer
// (RFC 9207).
func (p *Provider) redirectToApplication(w http.ResponseWriter, l *login, answer url.Values) error {
	answer.Set("iss", p.config.Issuer)
	if l.State != "" {
		answer.Set("state", l.State)
	}
	if l.FormPost {
		return p.show(w, http.StatusOK, view{Language: l.Language, Action: l.RedirectURI, Post: answer})
	}
	if strings.Contains(l.RedirectURI, "?") {
		return p.redirect(w, l, l.RedirectURI+"&"+answer.Encode())
	}
	return p.redirect(w, l, l.RedirectURI+"?"+answer.Encode())
}

// redirect sends a 303 redirect. If the URL would make the header too long for a proxy, it sends a
// page that forwards the browser instead.
func (p *Provider) redirect(w http.ResponseWriter, l *login, to string) error {
	if len(to) > headerRoom(w) {
		return p.show(w, http.StatusOK, view{Language: l.Language, Next: to})
	}
	w.Header().Set("Location", to)
	w.WriteHeader(http.StatusSeeOther)
	return nil
}
