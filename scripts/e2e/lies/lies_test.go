//go:build e2e && linux

// Package lies runs a registry with a dishonest operator, alongside a real witness, a real auditor and two companies that run
// "dcann resolve". For each kind of lie, the test checks which parties detect the lie. A third party then verifies their
// evidence.
package lies

import (
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/rogue"
)

func TestMain(m *testing.M) {
	defer proc.RemoveBinaries()
	m.Run()
}

// Exactly the parties listed in the table must detect each lie. With -v, the test prints who detected it, when, and with what
// evidence.
func TestDishonestRegistryIsDetectedWithEvidence(t *testing.T) {
	for _, l := range lies {
		t.Run(l.name, func(t *testing.T) {
			r := rogue.New()
			newStage(t, r).play(l, r)
		})
	}
}

// lie is one test case: a way for the registry to cheat, and the expected reactions.
type lie struct {
	name string

	// The "tell" function returns the dishonest view of the registry. If the lie builds on an honest history, the function first
	// publishes that history with stage.honest.
	tell func(s *stage, r *rogue.Registry) rogue.Snapshot

	// If "secret" is true, the lie is shown only to the newcomer. The newcomer's trust file then requires no cosignature.
	secret bool

	// The "refuses" field maps each party that must reject the lie to a substring of that party's error. All other parties must
	// accept.
	refuses map[party]string

	// The "proves" field lists the parties that must save evidence. The "proved" field is a substring of what "dcann evidence"
	// must print for the first party's evidence.
	proves []party
	proved string
}

// party is a participant that may detect a lie.
type party string

const (
	witness  party = "witness"
	auditor  party = "auditor"
	company  party = "company"  // a client that has resolved the passport before
	newcomer party = "newcomer" // a client that has never resolved the passport
)

const noQuorum = `expected the quorum "both"`

var lies = []lie{
	{
		name: "nothing: an honest registry, for comparison",
		tell: func(s *stage, r *rogue.Registry) rogue.Snapshot {
			s.honest(r)
			r.UpdateAlice()
			return r.SealAndSnapshot()
		},
	},
	{
		name: "two checkpoints of one size",
		tell: func(s *stage, r *rogue.Registry) rogue.Snapshot {
			other := r.Fork()
			r.SetStrandAccepted(false)
			s.honest(r)
			other.AppendFillerLeaves(1)
			return other.SealAndSnapshot()
		},
		refuses: map[party]string{witness: "status 422", auditor: "", company: "has forked", newcomer: "has forked"},
		proves:  []party{witness, auditor, company, newcomer}, proved: "it has signed the roots",
	},
	{
		name: "a checkpoint that shrinks",
		tell: func(s *stage, r *rogue.Registry) rogue.Snapshot {
			earlier := r.Fork()
			r.SetStrandAccepted(false)
			s.honest(r)
			return earlier.SealAndSnapshot()
		},
		refuses: map[party]string{witness: "status 400", auditor: "", company: "has shrunk", newcomer: "does not prove"},
		proves:  []party{company, auditor}, proved: "has shrunk",
	},
	{
		name: "a wrong map root under a right log",
		tell: func(s *stage, r *rogue.Registry) rogue.Snapshot {
			s.honest(r)
			unlogged := r.Fork()
			unlogged.SetVaultEndpoint("https://thief.example/")
			r.CopyMapFrom(unlogged)
			return r.SealAndSnapshot()
		},
		refuses: map[party]string{auditor: "", company: noQuorum, newcomer: noQuorum},
		proves:  []party{auditor}, proved: "seals a wrong map",
	},
	{
		name: "a hidden withdrawal",
		tell: func(s *stage, r *rogue.Registry) rogue.Snapshot {
			accepted := r.Fork()
			r.SetStrandAccepted(false)
			s.honest(r)
			r.CopyMapFrom(accepted)
			// Drop the auditor from the company's quorum, so that the company has to detect the lie from its own stored state.
			s.requireQuorum(company, string(witness))
			return r.SealAndSnapshot()
		},
		refuses: map[party]string{auditor: "", company: "hides a change", newcomer: noQuorum},
		proves:  []party{auditor}, proved: "seals a wrong map",
	},
	{
		name: "a clock that runs slow",
		tell: func(_ *stage, r *rogue.Registry) rogue.Snapshot {
			r.Skew = -time.Hour
			r.UpdateAlice()
			return r.SealAndSnapshot()
		},
		refuses: map[party]string{auditor: "clock", company: "slow", newcomer: "slow"},
		proves:  []party{auditor, company, newcomer}, proved: "has a clock that is slow",
	},
	{
		name: "a clock that runs fast",
		tell: func(s *stage, r *rogue.Registry) rogue.Snapshot {
			s.honest(r)
			r.DeactivateAlice()
			r.Skew = 73 * time.Hour // past the 72-hour recovery window, so the deactivation seems final
			r.EraseAlice()
			return r.SealAndSnapshot()
		},
		refuses: map[party]string{auditor: "clock", company: "fast", newcomer: "fast"},
		proves:  []party{auditor, company, newcomer}, proved: "has a clock that is fast",
	},
	{
		name: "an erase without deactivation",
		tell: func(s *stage, r *rogue.Registry) rogue.Snapshot {
			r.UpdateAlice()
			s.honest(r)
			r.EraseAlice()
			return r.SealAndSnapshot()
		},
		refuses: map[party]string{auditor: "", company: noQuorum, newcomer: noQuorum},
		proves:  []party{auditor}, proved: "erases a record that was not deactivated",
	},
	{
		name: "a restart under the old origin",
		tell: func(s *stage, r *rogue.Registry) rogue.Snapshot {
			backup := r.Fork()
			r.SetStrandAccepted(false)
			r.AppendFillerLeaves(3)
			s.honest(r)
			backup.TimelineNumber++
			backup.AppendFillerLeaves(300)
			return backup.SealAndSnapshot()
		},
		refuses: map[party]string{witness: "status 422", auditor: "", company: "restarted under its old origin",
			newcomer: "has forked"},
		proves: []party{company, witness, auditor, newcomer}, proved: "restarted under its old origin",
	},
	{
		name: "a fork shown to newcomers only",
		tell: func(s *stage, r *rogue.Registry) rogue.Snapshot {
			other := r.Fork()
			r.SetStrandAccepted(false)
			s.honest(r)
			other.AppendFillerLeaves(5)
			return other.SealAndSnapshot()
		},
		secret:  true,
		refuses: map[party]string{newcomer: "has forked"},
		proves:  []party{newcomer}, proved: "does not begin with",
	},
	{
		name: "an old seal cosigned afresh",
		tell: func(s *stage, r *rogue.Registry) rogue.Snapshot {
			r.Skew = -24 * time.Hour
			yesterday := r.SealAndSnapshot()
			shown := yesterday
			s.Must(shown.FetchCosignature(s.T.Context(), s.urls[witness]))
			return yesterday
		},
		refuses: map[party]string{auditor: "clock", company: "cosigned afresh", newcomer: "cosigned afresh"},
		proves:  []party{auditor, company, newcomer}, proved: "an old seal was cosigned afresh",
	},
}
