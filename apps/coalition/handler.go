package coalition

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"

	"golang.org/x/sync/semaphore"

	"github.com/dcann/dcann/apps/coalition/compare"
	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver/company"
)

const (
	pathJoined  = "/dcann/coalition/joined" // the offer's redirect URI
	joinsAtOnce = 32
)

// Handler returns the public routes. The files that it serves take no parameters, and are the same for every client.
func (c *Coalition) Handler() http.Handler {
	mux := http.NewServeMux()
	joins := semaphore.NewWeighted(joinsAtOnce)
	mux.HandleFunc("GET "+grant.PathOffers, func(w http.ResponseWriter, r *http.Request) { c.offer.Load().ServeHTTP(w, r) })
	mux.HandleFunc("GET "+compare.PathQuestions, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write(c.questions) // an error means that the client has disconnected
	})

	mux.HandleFunc("GET "+pathJoined, func(w http.ResponseWriter, r *http.Request) {
		status := http.StatusServiceUnavailable
		text := "We cannot check your permission now. Your vault will tell us of it."
		if joins.TryAcquire(1) {
			defer joins.Release(1)
			switch err := c.join(r); {
			case err == nil:
				status = http.StatusOK
				text = "Thank you. Your answer will count in the next table. See it in your wallet, under Compare."
			case errors.Is(err, company.Denied):
				status = http.StatusOK
				text = "You said no. We have got nothing from you."
			case !isTemporary(err):
				status = http.StatusBadRequest
				text = "This is no permission that we can use. Answer again in your wallet, under Compare."
			}
		}

		w.WriteHeader(status)
		fmt.Fprintln(w, text)
	})

	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		for name, value := range map[string]string{"Content-Type": "text/plain; charset=utf-8", "Cache-Control": "no-cache",
			"Access-Control-Allow-Origin": "*", "X-Content-Type-Options": "nosniff"} {
			w.Header().Set(name, value)
		}

		switch {
		case r.URL.Path == compare.PathTables && (r.Method == http.MethodGet || r.Method == http.MethodHead):
			if t := c.table.Load(); t != nil && t.Questions == c.Questions.Digest { // the response is empty until a table is published
				_, _ = io.WriteString(w, t.Text+"\n")
			}
		case c.offer.Load() == nil:
			httpservice.WriteError(w, http.StatusServiceUnavailable, "The coalition is not ready.", cause.NotAccepting)
		default:
			mux.ServeHTTP(w, r)
		}
	})
}

// join adds a member when the wallet redirects the holder's browser back with a grant. Polling alone would miss a new member
// whose vault provider is not in Config.Providers.
func (c *Coalition) join(r *http.Request) error {
	ctx, cancel := context.WithTimeout(r.Context(), readTimeout)
	defer cancel()
	access, _, err := c.offer.Load().Accept(ctx, r.URL.Query())
	if err != nil {
		return err
	}
	g := access.Grant()
	return c.store.apply(ctx, g.Aud, []change{{member: member{g.Aud, g.Name}, live: true}}, "", c.MaxMembers, c.Now())
}
