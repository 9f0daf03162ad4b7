package registry

import "testing"

// Withhold returns "" only if the provider is active and accredited, and has accepted the strand. If there are several reasons to
// withhold the endpoint, a reason that concerns the provider takes precedence.
func TestEndpointIsWithheldUnlessAccreditedProviderAcceptsStrand(t *testing.T) {
	t.Parallel()
	yes := &AcceptanceState{Accepted: true} // the provider has accepted the strand
	no := &AcceptanceState{}                // the provider has withdrawn its acceptance

	good := ProviderView{
		Known:     true,
		Reachable: true,
		Status:    Active,
		OrgStatus: OrgActive,
		Endpoints: []Endpoint{{protocol, "https://vault.example/"}},
	}

	with := func(change func(*ProviderView)) ProviderView {
		p := good
		change(&p)
		return p
	}

	cases := map[string]struct {
		accepted *AcceptanceState
		p        ProviderView
		want     Withheld
	}{
		"shown":                 {yes, good, ""},
		"never accepted":        {nil, good, NotAccepted},
		"withdrawn":             {no, good, Withdrawn},
		"unknown":               {nil, ProviderView{Reachable: true}, ProviderUnknown},
		"unreachable":           {yes, with(func(p *ProviderView) { p.Reachable = false }), CountryUnreachable},
		"pending":               {yes, with(func(p *ProviderView) { p.OrgStatus = OrgPending }), ProviderPending},
		"pending, not accepted": {nil, with(func(p *ProviderView) { p.OrgStatus = OrgPending }), ProviderPending},
		"suspended":             {yes, with(func(p *ProviderView) { p.OrgStatus = OrgSuspended }), ProviderSuspended},
		"revoked":               {yes, with(func(p *ProviderView) { p.OrgStatus = OrgRevoked }), ProviderRevoked},
		"deactivated":           {yes, with(func(p *ProviderView) { p.Status = Deactivated }), ProviderDeactivated},
		"revoked, deactivated": {
			yes,
			with(func(p *ProviderView) { p.Status, p.OrgStatus = Deactivated, OrgRevoked }),
			ProviderRevoked,
		},
		"no provider any more": {yes, with(func(p *ProviderView) { p.Endpoints = nil }), ProviderUnknown},
	}

	for name, c := range cases {
		if got := Withhold(c.accepted, c.p); got != c.want {
			t.Errorf("%s: Withhold = %q, want %q", name, got, c.want)
		}
	}
}
