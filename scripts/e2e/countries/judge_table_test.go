//go:build e2e && linux

package countries

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/wire"
)

// The passport lives in xa. Its history has a create operation, and a second operation that was acknowledged just now. The
// correct response shows only the create operation, with a proof that is no newer than the second operation.
func TestHarnessDetectsEachKindOfWrongResolverResponse(t *testing.T) {
	t.Parallel()
	p := newPerson(&country{code: "xa"}, vault{id: rogue.New().Vault, sign: testkit.Key()})
	now := time.Now()
	head := p.signed[0]
	history := append(p.history(), signed{acknowledged: now})
	var seen uint64      // the highest sequence number shown so far
	var cutOff time.Time // when the country became unreachable

	// Each case corrupts a correct response in one way. Its key is a substring of the error that the harness must report.
	tests := map[string]func(*answer){
		// The unaltered response passes.
		"<nil>":        func(*answer) {},
		"nobody":       func(a *answer) { a.record.Record = nil },
		"did not live": func(a *answer) { a.record.Proof.Origin = "h/xb" },
		"shown before": func(*answer) { seen = 1 },
		// If the proof were one second newer, the response would have to show the second operation.
		"lacks":      func(a *answer) { a.record.Proof.AsOf += 1000 },
		"its strand": func(a *answer) { a.record.Strands[0].Endpoint[0] += "x" },
		"disagree":   func(a *answer) { a.stale = true },
		// A response for a country that has been unreachable for a minute must be flagged as stale.
		"and not marked": func(*answer) { cutOff = now.Add(-time.Minute) },
	}

	for want, alter := range tests {
		seen = 0
		cutOff = time.Time{}
		a := answer{
			asked: now,
			record: wire.Record{
				ID:      p.id,
				Head:    head.Name,
				Record:  head.RecordJSON(),
				Strands: []wire.Strand{{Endpoint: []string{p.endpoint()}}},
				Proof: &wire.Proof{
					Origin: "h/xa",
					AsOf:   wire.Time(now.UnixMilli()),
				},
			},
		}

		alter(&a)
		if err := a.judge(history, p.endpoint(), seen, cutOff); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("judge: got %v, want %q", err, want)
		}
	}
}
