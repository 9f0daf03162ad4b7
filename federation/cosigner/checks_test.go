package cosigner

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/federation/auditor"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/proof"
)

// An audit that fails because of the registry or its log causes only a warning.
func TestAuditorIsUnreadyOnlyForLocalFileErrors(t *testing.T) {
	for _, c := range []struct {
		failure  error
		ready    bool
		wantText string
	}{
		{registry.Unavailable, true, "does not serve its log now"},
		{registry.Unverifiable, true, "fails the audit"},
		{audit.ErrUnknownType, true, "upgrade the auditor"},
		{os.ErrPermission, false, "cannot use its files"},
	} {
		// p is an auditor's server whose last audit of the country xa ended with c.failure.
		p := &cosigning{Env: Env{Data: t.TempDir()}}
		p.watched.isAuditor = true
		p.watched.setAudit("xa", lastAudit{cause: causeOf(fmt.Errorf("leaf 7: %w", c.failure))})
		warnings, err := ready(p)
		if got := fmt.Sprint(warnings, err); (err == nil) != c.ready || !strings.Contains(got, c.wantText) {
			t.Errorf("%v: %s: expected ready to be %t, and %q", c.failure, got, c.ready, c.wantText)
		}
	}
}

// A witness with no log to cosign is normally misconfigured. The exception is the witness of the only active country.
func TestWitnessMayHaveNoLogsOnlyInSingleCountryZone(t *testing.T) {
	country := func(key string) federation.Country {
		return federation.Country{Status: federation.Period{Status: federation.Active}, Cosigner: federation.Cosigner{Key: key}}
	}

	lone := federation.Countries{Countries: []federation.Country{country("ours"), {Status: federation.Period{Status: federation.Left}}}}
	two := federation.Countries{Countries: []federation.Country{country("ours"), country("theirs")}}

	for _, c := range []struct {
		name string
		zone federation.Countries
		key  string
		want bool
	}{
		{name: "the only country's key", zone: lone, key: "ours", want: true},
		{name: "an unlisted key", zone: lone, key: "mistyped", want: false},
		{name: "two countries", zone: two, key: "ours", want: false},
	} {
		if got := awaitsCountries(c.zone, c.key); got != c.want {
			t.Errorf("%s: awaitsCountries is %t: expected %t", c.name, got, c.want)
		}
	}
}

// The upgrade script in docs/upgrading.md relies on these texts: it waits until no warning contains "replaying" or names the
// operator's country.
func TestAuditorWarnsUntilEachLogIsReplayed(t *testing.T) {
	p := &cosigning{Env: Env{Data: t.TempDir()}}
	p.watched.isAuditor = true
	p.watched.logs = []proof.Log{{Country: "xa"}, {Country: "xb"}}
	p.watched.probed = time.Now().Add(time.Hour) // these logs have no directories to probe

	for _, log := range p.watched.logs {
		if warnings, err := ready(p); err != nil || !strings.Contains(fmt.Sprint(warnings), "replaying") {
			t.Errorf("before the audit of %s: got %q and %v, want a warning", log.Country, warnings, err)
		}
		p.watched.setAudit(log.Country, lastAudit{})
	}
	if warnings, err := ready(p); err != nil || warnings != nil {
		t.Errorf("after all audits: got %q and %v, want no warning", warnings, err)
	}

	for _, cause := range []string{unreachable, brokenRules, laterRelease} {
		p.watched.setAudit("xa", lastAudit{cause: cause})
		if warnings, err := ready(p); err != nil || !strings.Contains(fmt.Sprint(warnings), "country xa ") {
			t.Errorf("after a failed audit: got %q and %v, want a warning that names the country", warnings, err)
		}
	}
}

// A rebuild can take hours, and no audit finishes meanwhile. To show the rebuild, /readyz and the metrics must reflect
// AuditProgress.Activity.
func TestAuditorWarnsWhileItRebuildsItsState(t *testing.T) {
	p := &cosigning{Env: Env{Data: t.TempDir()}}
	p.watched.isAuditor = true
	activity := auditor.Confirming
	p.watched.watch("xa", func() auditor.AuditProgress { return auditor.AuditProgress{Activity: activity} })

	warnings, err := ready(p)
	if text := fmt.Sprint(warnings); err != nil || !strings.Contains(text, "country xa seems to break a rule") {
		t.Errorf("while it confirms after a start: got %s and %v, want a warning that names the country", text, err)
	}
	if cause := p.watched.lastAudits()["xa"].cause; cause != suspected {
		t.Errorf("while it confirms: the metric has the cause %q, want %q", cause, suspected)
	}

	p.watched.setAudit("xa", lastAudit{})
	activity = auditor.Replaying
	if warnings, err := ready(p); err != nil || !strings.Contains(fmt.Sprint(warnings), "replaying") {
		t.Errorf("while it rebuilds: got %q and %v, want a warning", warnings, err)
	}

	activity = 0
	if warnings, err := ready(p); err != nil || warnings != nil {
		t.Errorf("afterwards: got %q and %v, want no warning", warnings, err)
	}
}

func ready(p *cosigning) (warnings []string, _ error) { return p.checks().Warnings(), p.checks().Err() }
