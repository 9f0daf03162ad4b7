//go:build e2e

package released_test

import (
	"testing"

	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/sitetest"
	"github.com/dcann/dcann/scripts/e2e/released"
)

func TestMain(m *testing.M) {
	defer proc.RemoveBinaries()
	m.Run()
}

// A site is a directory in which a user types commands, first with a released program and then with today's.
type site struct {
	*sitetest.Site
	release      released.Release
	old, current string // the two programs. A stored sample has no old one
	notes        notes
}

// newSite makes an empty site, at which today's program is in use.
func newSite(t *testing.T) *site {
	s := &site{Site: sitetest.New(t), notes: notes{Texts: map[string]string{}, Shown: map[string]any{}}}
	s.current = s.Program
	return s
}

// previousSite marks the test as parallel, and makes an empty site at which the previous release's program is in use.
func previousSite(t *testing.T) *site {
	t.Parallel()
	s := newSite(t)
	s.release = released.Last()

	var err error
	s.old, err = s.release.Binary(t.Context())
	s.Must(err)
	s.Program = s.old
	return s
}
