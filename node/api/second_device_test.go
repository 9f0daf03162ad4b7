package api

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/memnet"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/wire"
)

// noPrivateReads is a transport whose registry refuses private reads with this kind, unless it is empty.
type noPrivateReads registry.Kind

func (kind noPrivateReads) RoundTrip(r *http.Request) (*http.Response, error) {
	if kind == "" || !strings.HasSuffix(r.URL.Path, wire.SuffixPrivate) {
		return memnet.Transport().RoundTrip(r)
	}
	out := httptest.NewRecorder()
	rogue.Refuse(out, registry.Kind(kind))
	return out.Result(), nil
}

func TestMoveFromSecondDeviceWarnsOfMissingStrands(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		b := newTwoCountries(t, -1)
		var holders [2]*party
		for i := range holders {
			holder, _ := b.home.passportWithGrantedStrand()
			holder.send(holder.sign(func(c *registry.Content) { c.Act, c.To = registry.Transfer, "xb" }))
			holders[i] = holder
		}
		for _, step := range []struct {
			name                           string
			holder                         *party
			donorRefusal, recipientRefusal registry.Kind
			wantErr                        error
			warning                        string
		}{
			{"the donor is busy", holders[0], registry.Unavailable, "", registry.Unavailable, ""},
			{"the recipient shows no strands", holders[0], "", registry.Unavailable, nil, "it is not known whether"},
			{"both show them", holders[0], "", "", nil, ""},
			{"the donor is of an earlier release", holders[1], registry.NotFound, "", nil, "only those known to this wallet are moved (0)"},
			{"the passport has arrived without its strand", holders[1], "", "", nil, "did not arrive in country xb"},
		} {
			clientOf := func(f *fixture, kind registry.Kind) *client.Client {
				return rogue.Must(client.New(f.url,
					client.Options{Transport: noPrivateReads(kind), Consistency: wire.Linearizable}))
			}
			var warnings string
			w := wallet.Wallet{Say: func(format string, args ...any) {
				if strings.HasPrefix(format, "WARNING") {
					warnings += fmt.Sprintf(format, args...)
				}
			}}
			_, err := w.Move(t.Context(), wallet.Move{ID: step.holder.id, To: "xb", Key: step.holder.rotation[0], Wait: patience,
				Overdue: patience, Donor: clientOf(b.home, step.donorRefusal), Recipient: clientOf(b.abroad, step.recipientRefusal)})
			if !errors.Is(err, step.wantErr) || !strings.Contains(warnings, step.warning) || step.warning == "" && warnings != "" {
				t.Errorf("%s: %v, with the warnings %q: expected %v and %q", step.name, err, warnings, step.wantErr, step.warning)
			}
		}
	})
}
