package membership

import (
	"testing"
	"time"

	"github.com/dcann/dcann/node/cluster/internal/report"
	"github.com/dcann/dcann/registry/wire"
)

// A member can be promoted if it is not a replica, has reported within MaxSilence, and has applied the latest Raft configuration.
func TestOnlyUpToDateMemberCanBePromoted(t *testing.T) {
	t.Parallel()
	const configIndex = 10
	now := time.Now()

	for _, tt := range []struct {
		name   string
		report report.Report
		age    time.Duration
		want   bool
	}{
		{name: "up to date", report: report.Report{Applied: configIndex}, age: MaxSilence, want: true},
		{name: "a replica", report: report.Report{Applied: configIndex, Replica: true}, want: false},
		{name: "an old report", report: report.Report{Applied: configIndex}, age: MaxSilence + 1, want: false},
		{name: "behind the configuration", report: report.Report{Applied: configIndex - 1}, want: false},
	} {
		member := report.ReceivedReport{Report: tt.report, At: now.Add(-tt.age)}
		if got := isPromotable(member, configIndex, now); got != tt.want {
			t.Errorf("%s: isPromotable = %t, want %t", tt.name, got, tt.want)
		}
	}
}

func TestPromotionNeedsLeadersSettingsAndNoExtraFault(t *testing.T) {
	t.Parallel()
	var plain report.Report
	witnessed := report.Report{Settings: []string{"witnesses"}}
	slow := report.Report{Faults: []wire.HealthFault{{Ability: wire.AbilityStore}}}
	wrongKey := report.Report{Faults: []wire.HealthFault{{Ability: wire.AbilitySign}}}

	for _, tt := range []struct {
		name           string
		member, leader report.Report
		want           wire.Ability // "" for no blocker
	}{
		{"the same settings", witnessed, witnessed, ""},
		{"more settings than the leader", witnessed, plain, ""},
		{"a missing setting", plain, witnessed, abilitySettings},
		{"a fault of its own", wrongKey, slow, wire.AbilitySign},
		{"a fault that the leader shares", slow, slow, ""},
		{"a fault of the leader alone", plain, slow, ""},
		{"a slow disk", slow, plain, wire.AbilityStore},
		{"entries left to apply", report.Report{Faults: slow.Faults, OnlyBehind: true}, plain, ""},
	} {
		if blocker, found := findBlocker(tt.member, tt.leader); blocker.Ability != tt.want || found != (tt.want != "") {
			t.Errorf("%s: %+v, found %t, want %q", tt.name, blocker, found, tt.want)
		}
	}
}
