package main

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/protocols/compare"
	"github.com/dcann/dcann/internal/protocols/offers"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

func TestSlipsInPromises(t *testing.T) {
	for code, want := range map[string]string{"EUR": "", "CHF": "", "EUO": "did you mean EUR?"} {
		var said strings.Builder
		a := &app{Session: new(cli.Session)}
		a.Stderr = &said
		a.warnOfCurrency(&grant.Consideration{Currency: code})
		if got := said.String(); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: got %q", code, got)
		}
	}
	for _, typed := range []string{"15", "15%", "15 %"} {
		var r requestFlags
		f := pflag.NewFlagSet("", pflag.ContinueOnError)
		r.add(f)
		if err := cli.Set(f.Lookup("discount"), typed); err != nil || r.discount != 15 {
			t.Errorf("%s: got %d, and %v", typed, r.discount, err)
		}
	}
}

func TestSlipsInAnswers(t *testing.T) {
	q := &compare.Questions{Edges: compare.Edges{-10, 0, 851, 2000}}
	for typed, want := range map[string]string{
		"850.50": "[1 1]", "850,99": "[1 1]", "1.234,50": "[2 2]", "2,000": "[3 3]", "-0.5": "[0 0]", "0.5..851.0": "[1 2]",
		"1.234.50": "expected a number", "850 EUR": "without a unit", "-11": "begins at -10", "900..1": "lower number first",
	} {
		group, err := typedRanges(q, []string{compare.Value}, []string{compare.Value + "=" + typed})
		if got := fmt.Sprint(group, err); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, expected %s", typed, got, want)
		}
	}
	if _, err := coalitionID("Rent Club"); err == nil || !strings.Contains(err.Error(), "dcann org list") {
		t.Errorf("a name gives %v", err)
	}
}

func TestSlipsInNamesOfOffers(t *testing.T) {
	o := offers.Listed{Offer: new(grant.Offer), Party: new(grant.Party)}
	o.ID, o.Party.Record = "ebike", &registry.Record{Domain: "shop.example"}
	for typed, near := range map[string]bool{"ebik@shop.example": true, "ebike@shop.exmple": true, "car@shop.example": false} {
		if got := nearOffers(typed, []offers.Listed{o}); slices.Contains(got, "ebike@shop.example") != near {
			t.Errorf("%s: got %v", typed, got)
		}
	}
}

func TestSlipsOfPendingAttestors(t *testing.T) {
	id := registry.NewID("xz", registry.OpIDOf([32]byte{}))
	for standing, want := range map[registry.OrgStatus]string{registry.OrgPending: "ask the operator", registry.OrgActive: "<nil>"} {
		if got := fmt.Sprint(stillPending(id, grant.Party{Standing: standing})); !strings.Contains(got, want) {
			t.Errorf("%s: got %s", standing, got)
		}
	}
}

func TestSlipsInTheEnvironment(t *testing.T) {
	for name, warns := range map[string]bool{"DCANN_WALLET_URL": false, "DCANN_ZONE_ROOT": false, "DCANN_WALLET_ULR": true} {
		var said strings.Builder
		a := &app{Session: new(cli.Session)}
		a.Stdout, a.Stderr, a.Env = &said, &said, map[string]string{name: "x"}
		root := newRootCommand(a)
		root.SetArgs([]string{"coalition", "status"})
		err := root.ExecuteContext(t.Context())
		if !strings.Contains(fmt.Sprint(err), "expected --config") || strings.Contains(said.String(), "sets nothing") != warns {
			t.Errorf("%s: got %q, and %v", name, &said, err)
		}
	}
}
