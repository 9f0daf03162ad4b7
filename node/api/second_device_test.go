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

// noPrivateReads is an HTTP transport that fails private reads with this kind of error. If the kind is empty, they succeed.
type noPrivateReads registry.Kind

func (kind noPrivateReads) RoundTrip(r *http.Request) (*http.Response, error) {
	if kind == "" || !strings.HasSuffix(r.URL.Path, wire.SuffixPrivate) {
		return memnet.Transport().RoundTrip(r)
	}
	out := httptest.NewRecorder()
	rogue.WriteProblem(out, registry.Kind(kind))
	return out.Result(), nil
}

// A wallet on a second device does not know the passport's private strands. It must fetch them with private reads from the old
// country (the source) and the new one (the destination), and must warn if strands may be lost. The steps build on each other.
func TestMoveFromSecondDeviceWarnsOfMissingStrands(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		b := newTwoCountries(t, noMissLimit)

		// Two passports, each with a private strand, have begun their transfer to xb.
		var holders [2]*party
		for i := range holders {
			holder, _ := b.home.passportWithPrivateStrand()
			holder.send(holder.sign(func(c *registry.Content) { c.Act, c.To = registry.Transfer, "xb" }))
			holders[i] = holder
		}

		for _, step := range []struct {
			name                              string
			holder                            *party
			sourceRefusal, destinationRefusal registry.Kind
			wantErr                           error
			warning                           string
		}{
			{name: "the source is busy", holder: holders[0], sourceRefusal: registry.Unavailable, wantErr: registry.Unavailable},
			{
				name:   "the recipient shows no strands",
				holder: holders[0], destinationRefusal: registry.Unavailable, wantErr: nil,
				warning: "it is not known whether",
			},
			{name: "both show them", holder: holders[0], wantErr: nil},
			{
				name:   "the source is of an earlier release",
				holder: holders[1], sourceRefusal: registry.NotFound, wantErr: nil,
				warning: "only those known to this wallet are moved (0)",
			},
			{
				name:   "the passport has arrived without its strand",
				holder: holders[1], wantErr: nil, warning: "did not arrive in country xb",
			},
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
				Overdue: patience, Source: clientOf(b.home, step.sourceRefusal), Destination: clientOf(b.abroad, step.destinationRefusal)})
			if !errors.Is(err, step.wantErr) || !strings.Contains(warnings, step.warning) || step.warning == "" && warnings != "" {
				t.Errorf("%s: %v, with the warnings %q, want %v and %q", step.name, err, warnings, step.wantErr, step.warning)
			}
		}
	})
}
