package export

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json/v2"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/dcann/dcann/apps/connector/api"
	"github.com/dcann/dcann/internal/stall"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver/company"
)

// stallLimit is the timeout for a stalled connector. It is longer than the connector's own timeout for a vault.
const stallLimit = 3 * api.DefaultStallTimeout

// get sends a GET request to the connector's API. If the request succeeds, get passes the response to the callback. If the API
// refuses the request, get returns the API's ProblemDetails. Any other response, such as a proxy's error page, is an error. So is
// a rejected secret. An error aborts the whole export.
func (r *run) get(ctx context.Context, path, mediaType string, query url.Values,
	take func(*http.Response) error) (*api.ProblemDetails, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, r.API+path+"?"+query.Encode(), nil)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Authorization", "Bearer "+r.Secret)
	answer, err := stall.IdleTimeoutTransport{Next: r.Transport, Limit: stallLimit, StallError: stall.UnresponsiveError(stallLimit)}.RoundTrip(request)
	if err != nil {
		return nil, r.gone(err)
	}
	defer answer.Body.Close()

	if answer.StatusCode == http.StatusOK && strings.HasPrefix(answer.Header.Get("Content-Type"), mediaType) {
		return nil, take(answer)
	}

	p := new(api.ProblemDetails)
	if json.UnmarshalRead(io.LimitReader(answer.Body, 64<<10), p) != nil || p.Reason == "" {
		return nil, grant.Errorf(vault.Unreachable, "the response from %s (status %d) is not from a connector's API. "+
			"Give the address of the API, not of the login issuer. If the address is right, "+
			"run the export again once the connector is up", r.API, answer.StatusCode)
	}
	if p.Reason == api.WrongSecret {
		return nil, grant.Errorf(p.Reason, "the connector at %s has no application with this secret", r.API)
	}
	return p, nil
}

func (r *run) gone(err error) error {
	return grant.Errorf(vault.Unreachable, "no complete response came from the connector at %s: %v. "+
		"Run the export again once it is up",
		r.API, err)
}

// list returns all customers, grouped by vault provider.
func (r *run) list(ctx context.Context) (map[registry.ID][]registry.ID, error) {
	byVault := map[registry.ID][]registry.ID{}
	for after := registry.ID(""); ; {
		var page api.CustomerPage
		query := url.Values{"after": {string(after)}, "limit": {strconv.Itoa(api.MaxPageSize)}}
		refusal, err := r.get(ctx, "/v1/customers", wire.TypeJSON, query, func(answer *http.Response) error {
			if err := json.UnmarshalRead(answer.Body, &page); err != nil {
				return r.gone(err)
			}
			if page.Customers == nil {
				return r.gone(errors.New("the connector's response has no list of customers"))
			}
			return nil
		})
		switch {
		case err != nil:
			return nil, err
		case refusal != nil:
			return nil, grant.Errorf(refusal.Reason, "cannot list the customers: %s", refusal.Detail)
		}

		for _, c := range page.Customers {
			provider := r.vaultOf(c)
			byVault[provider] = append(byVault[provider], c.ID)
		}
		after = page.Next
		if after == "" {
			return byVault, nil
		}
	}
}

// reading is the result of reading one customer's records.
type reading struct {
	records, bad int
	refusal      *api.ProblemDetails
}

// The method read fetches a customer's records and writes them to w. Each record is prefixed with the customer's ID.
func (r *run) read(ctx context.Context, id registry.ID, w io.Writer) (got reading, _ error) {
	query := url.Values{"from": {r.Months.From}, "to": {r.Months.To}}
	before := `{"customer":"` + string(id) + `",`
	path := "/v1/customers/" + string(id) + "/records/" + r.Shape.Name
	mediaType := wire.TypeNDJSON
	if r.CSV {
		mediaType = "text/csv"
		query.Set("format", "csv")
		before = string(id) + ","
	}

	refusal, err := r.get(ctx, path, mediaType, query, func(answer *http.Response) error {
		lines := bufio.NewScanner(answer.Body)
		var out []byte
		lines.Buffer(nil, company.MaxRecordFile)
		for header := r.CSV; lines.Scan(); header = false {
			line := lines.Bytes()
			if problem, failed := bytes.CutPrefix(line, []byte(api.StreamErrorLinePrefix)); failed {
				got.refusal = new(api.ProblemDetails)
				if json.Unmarshal(bytes.TrimSuffix(problem, []byte("}")), got.refusal) != nil {
					return r.gone(errors.New("the last line of the response is truncated"))
				}
				return nil
			}

			if header {
				continue
			}
			if !r.CSV {
				line = bytes.TrimPrefix(line, []byte("{"))
			}
			out = append(out[:0], before...)
			out = append(out, line...)
			out = append(out, '\n')
			if _, err := w.Write(out); err != nil {
				return err
			}
			got.records++
		}

		if err := lines.Err(); err != nil {
			return r.gone(err)
		}
		got.bad, _ = strconv.Atoi(answer.Trailer.Get(api.SkippedLinesTrailer))
		return nil
	})
	if refusal != nil {
		got.refusal = refusal
	}
	return got, err
}
