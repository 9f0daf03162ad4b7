package client

import (
	"errors"
	"net/http"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

func writeOrganisations(w http.ResponseWriter, page wire.OrganisationPage) {
	body, _ := wire.Encode(page)
	w.Header().Set("Content-Type", wire.TypeJSON)
	w.Write(body)
}

// sparseList returns a fake node that holds organisations numbered 1 to 100, with the number in Seq. For each page, the node
// examines 10 organisations and lists those whose number is in the slice "matches". The node allows one request a second.
func sparseList(matches []uint64) http.HandlerFunc {
	var answered time.Time
	return func(w http.ResponseWriter, r *http.Request) {
		if time.Since(answered) < time.Second {
			writeProblem(w, &registry.Error{Kind: registry.Quota, RetryAfter: time.Second})
			return
		}
		answered = time.Now()

		at, _ := strconv.ParseUint(r.FormValue(wire.ParamAfter), 10, 64)
		limit, _ := strconv.Atoi(r.FormValue(wire.ParamLimit))
		var page wire.OrganisationPage
		for end := at + 10; at < end && len(page.Organisations) < limit; {
			at++
			if slices.Contains(matches, at) {
				page.Organisations = append(page.Organisations, wire.Record{Seq: at})
			}
		}
		if at < 100 {
			page.Next = strconv.FormatUint(at, 10)
		}
		writeOrganisations(w, page)
	}
}

func readOrganisations(t *testing.T, c *Client, q wire.OrganisationQuery) (numbers []uint64, next string, _ error) {
	for page, err := range c.OrganisationPages(t.Context(), q) {
		if err != nil {
			return numbers, next, err
		}
		for _, r := range page.Organisations {
			numbers = append(numbers, r.Seq)
		}
		next = page.Next
	}
	return numbers, next, nil
}

func TestOrganisationListCanBeReadInPages(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		matches := []uint64{35, 71, 72, 73, 99}
		c := clientOf(t, Options{}, sparseList(matches))

		for limit := 1; limit <= len(matches); limit++ {
			first, next, err := readOrganisations(t, c, wire.OrganisationQuery{Limit: limit})
			if err != nil || !slices.Equal(first, matches[:limit]) {
				t.Fatalf("limit %d: got %v, %v, want %v", limit, first, err, matches[:limit])
			}
			rest, next, err := readOrganisations(t, c, wire.OrganisationQuery{After: next})
			if err != nil || next != "" || !slices.Equal(rest, matches[limit:]) {
				t.Errorf("after %d: got %v, next %q, %v, want %v and the end", limit, rest, next, err, matches[limit:])
			}
		}
	})
}

func TestIncompleteOrganisationListIsReported(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		node http.HandlerFunc
		want registry.Kind
	}{
		"endless": {func(w http.ResponseWriter, r *http.Request) {
			after, _ := strconv.Atoi(r.FormValue(wire.ParamAfter))
			writeOrganisations(w, wire.OrganisationPage{Next: strconv.Itoa(after + 1)})
		}, registry.Unverifiable},
		"stuck": {func(w http.ResponseWriter, _ *http.Request) {
			writeOrganisations(w, wire.OrganisationPage{Organisations: make([]wire.Record, 1), Next: "same"})
		}, registry.Unverifiable},
		"overfull": {func(w http.ResponseWriter, _ *http.Request) {
			writeOrganisations(w, wire.OrganisationPage{Organisations: make([]wire.Record, 4)})
		}, registry.Unverifiable},
		"always limited": {func(w http.ResponseWriter, _ *http.Request) {
			writeProblem(w, &registry.Error{Kind: registry.Quota, RetryAfter: time.Second})
		}, registry.Quota},
	} {
		t.Run(name, func(t *testing.T) {
			testkit.RunInVirtualTime(t, func(t *testing.T) {
				_, _, err := readOrganisations(t, clientOf(t, Options{}, test.node), wire.OrganisationQuery{Limit: 3})
				if !errors.Is(err, test.want) {
					t.Errorf("got %v, want %v", err, test.want)
				}
			})
		})
	}
}
