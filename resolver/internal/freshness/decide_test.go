package freshness

import (
	"testing"
	"time"
)

func TestCachedResponseIsServedOnlyWithinAgeLimits(t *testing.T) {
	fetched := time.UnixMilli(1_800_000_000_000)
	limits := AgeLimits{TTL: time.Minute, AbsenceTTL: 2 * time.Second, MaxAge: 5 * time.Minute, MaxStale: time.Hour}
	aged := func(d time.Duration) func(*CachedResponseFacts) {
		return func(f *CachedResponseFacts) { f.Now = fetched.Add(d) }
	}
	sealAged := func(d time.Duration) func(*CachedResponseFacts) {
		return func(f *CachedResponseFacts) { f.Sealed = f.Now.Add(-d) }
	}

	// Each case modifies the facts of a newly fetched response, and lists the expected verdicts without and with an outage.
	for name, c := range map[string]struct {
		change         func(*CachedResponseFacts)
		normal, outage Verdict
	}{
		"just fetched":            {aged(0), Fresh, Stale},
		"just within the TTL":     {aged(limits.TTL - 1), Fresh, Stale},
		"at the TTL":              {aged(limits.TTL), Fetch, Stale},
		"just within MaxStale":    {aged(limits.MaxStale - 1), Fetch, Stale},
		"at MaxStale":             {aged(limits.MaxStale), Fetch, Fetch},
		"a clock that went back":  {aged(-1), Fetch, Fetch},
		"a seal at MaxAge":        {sealAged(limits.MaxAge), Fresh, Stale},
		"a seal beyond MaxAge":    {sealAged(limits.MaxAge + time.Millisecond), Fetch, Stale},
		"a seal beyond MaxStale":  {sealAged(limits.MaxStale + time.Millisecond), Fetch, Fetch},
		"a new absence":           {func(f *CachedResponseFacts) { f.Absent = true }, Fresh, Fetch},
		"an absence at its TTL":   {func(f *CachedResponseFacts) { f.Absent, f.Now = true, fetched.Add(limits.AbsenceTTL) }, Fetch, Fetch},
		"a recent sanction":       {func(f *CachedResponseFacts) { f.SuspendedOrRevoked, f.Now = true, fetched.Add(limits.MaxAge-1) }, Fetch, Stale},
		"a sanction at MaxAge":    {func(f *CachedResponseFacts) { f.SuspendedOrRevoked, f.Now = true, fetched.Add(limits.MaxAge) }, Fetch, Fetch},
		"an earlier release's":    {func(f *CachedResponseFacts) { f.Incomplete = true }, Fetch, Stale},
		"a zone that keeps keys":  {func(f *CachedResponseFacts) { f.Trust = KeysStillTrusted }, Fetch, Stale},
		"a withdrawn key":         {func(f *CachedResponseFacts) { f.Trust = KeysWithdrawn }, Fetch, Fetch},
		"one restore":             {func(f *CachedResponseFacts) { f.Log = PreviousLog }, Fetch, Stale},
		"two restores":            {func(f *CachedResponseFacts) { f.Log = OlderLog }, Fetch, Fetch},
		"a newer zone":            {func(f *CachedResponseFacts) { f.Zone = NewerZone }, Fetch, Stale},
		"a split zone":            {func(f *CachedResponseFacts) { f.Zone = ConflictingZone }, Fetch, Fetch},
		"a changed record":        {func(f *CachedResponseFacts) { f.RecordChanged = true }, Fetch, Fetch},
		"a changed provider":      {func(f *CachedResponseFacts) { f.ProviderChanged = true }, Fetch, Stale},
		"a provider that rejoins": {func(f *CachedResponseFacts) { f.ProviderChanged, f.CanRecomputeEndpoints = true, true }, Fresh, Stale},
		"no facts":                {func(f *CachedResponseFacts) { *f = CachedResponseFacts{} }, Fetch, Fetch},
	} {
		f := CachedResponseFacts{Now: fetched, Fetched: fetched, Sealed: fetched, Trust: SameTrust, Log: CurrentLog, Zone: SameOrOlderZone}
		c.change(&f)
		for outage, want := range map[bool]Verdict{false: c.normal, true: c.outage} {
			f.Outage = outage
			got, until := JudgeCachedResponse(f, limits)
			if got != want {
				t.Errorf("%s, outage %t: got the verdict %d, want %d", name, outage, got, want)
			}

			later := f
			later.Now = until
			if then, _ := JudgeCachedResponse(later, limits); got != Fetch && (then != Fetch || !f.Now.Before(until)) {
				t.Errorf("%s, outage %t: the verdict does not end at %s", name, outage, until)
			}
		}
	}
}
