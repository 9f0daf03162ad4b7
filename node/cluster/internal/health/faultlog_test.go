package health

import (
	"slices"
	"testing"
	"time"

	"github.com/dcann/dcann/node/internal/event"
	"github.com/dcann/dcann/registry/wire"
)

func TestOnlyPersistentLagIsLoggedAsError(t *testing.T) {
	t.Parallel()
	store := Faults{NewFault(wire.AbilityStore, wire.Unable, "a reason")}
	steps := []struct {
		name       string
		after      time.Duration
		faults     Faults
		onlyBehind bool
		want       []event.Kind
	}{
		{"it starts", 0, store, true, nil},
		{"it catches up at once", time.Second, nil, false, nil},
		{"it falls behind", time.Hour, store, true, nil},
		{"it stays behind", quietPeriod, store, true, []event.Kind{event.NodeImpaired}},
		{"it catches up", time.Second, nil, false, []event.Kind{event.NodeRecovered}},
		{"it falls behind again", time.Hour, store, true, nil},
		{"it stays behind again", quietPeriod, store, true, []event.Kind{event.NodeImpaired}},
		{"it is still behind", time.Second, store, true, nil},
		{"it is stuck", catchUpPeriod, store, true, []event.Kind{event.NodeUnableToLead}},
		{"it is still stuck", time.Second, store, true, nil},
		{"it recovers", time.Second, nil, false, []event.Kind{event.NodeRecovered}},
		{"its disk is full", time.Second, store, false, []event.Kind{event.NodeUnableToLead}},
		{"it has space again, and is behind", time.Second, store, true, nil},
	}

	var logged []event.Kind
	log := faultLog{name: "n1", event: func(kind event.Kind, _ string, _ ...any) { logged = append(logged, kind) }}
	now := time.Now()
	for _, step := range steps {
		logged = nil
		now = now.Add(step.after)
		log.update(step.faults, step.onlyBehind, now)
		if !slices.Equal(logged, step.want) {
			t.Errorf("%s: logged %q, want %q", step.name, logged, step.want)
		}
	}
}
