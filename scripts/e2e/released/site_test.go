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

// A site is a directory in which a test runs commands, first with a released dcann binary and then with the current one.
type site struct {
	*sitetest.Site
	release      released.Release
	old, current string // paths of the two binaries; old is empty for a stored sample
	notes        notes
}

func newSite(t *testing.T) *site {
	s := &site{Site: sitetest.New(t), notes: notes{Texts: map[string]string{}, Shown: map[string]any{}}}
	s.current = s.Program
	return s
}

// previousSite marks the test as parallel, and creates an empty site that runs the previous release's binary.
func previousSite(t *testing.T) *site {
	t.Parallel()
	s := newSite(t)
	s.release = released.Latest()

	var err error
	s.old, err = s.release.BinaryPath(t.Context())
	s.Must(err)
	s.Program = s.old
	return s
}
