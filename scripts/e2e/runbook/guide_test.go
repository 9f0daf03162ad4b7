//go:build e2e && linux

package runbook

import (
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/scripts/e2e"
)

// guide is a section of one of e2e.ProcedurePages. A test types its commands one after the other. It fails if it
// does not type all of them.
type guide struct {
	*workspace
	title string
	left  []string // the commands that were not run yet
}

// section opens the guide at a section.
func (d *workspace) section(title string) *guide {
	d.t.Helper()
	lines := e2e.Procedures(d.t)[title]
	if len(lines) == 0 {
		d.t.Fatalf("no page has a section %q with commands", title)
	}

	// The registry is that of a test country, whose records may name servers on localhost.
	g := &guide{d, title, lines}
	return g.with("--country fr", "--country xa", "country: fr", "country: xa", "example/fr", "example/xa")
}

// with returns the remaining commands with texts replaced: old, new, and so on.
func (g *guide) with(pairs ...string) *guide {
	replacer := strings.NewReplacer(pairs...)
	changed := &guide{workspace: g.workspace, title: g.title}
	for _, command := range g.left {
		changed.left = append(changed.left, replacer.Replace(command))
	}
	return changed
}

// withSetting returns the remaining commands with one more NAME=VALUE for dcann cluster init.
func (g *guide) withSetting(setting string) *guide {
	return g.with("cluster init", "cluster init --set "+setting)
}

// onEach types the commands up to the one that contains part, once for each of these nodes in place of n1.
func (g *guide) onEach(part string, nodes ...string) {
	g.t.Helper()
	left := 0
	for _, name := range nodes {
		other := g.with("n1", name)
		other.runThrough(part)
		left = len(other.left)
	}
	g.left = g.left[len(g.left)-left:]
}

// all types the remaining commands.
func (g *guide) all() {
	g.t.Helper()
	for len(g.left) > 0 {
		g.run("")
	}
}

// end ends a procedure. It fails if commands are left.
func (g *guide) end() {
	g.t.Helper()
	if len(g.left) > 0 {
		g.t.Errorf("%s: the test does not run %q", g.title, g.left)
	}
}

// next takes the next command, which must contain part.
func (g *guide) next(part string) string {
	g.t.Helper()
	if len(g.left) == 0 || !strings.Contains(g.left[0], part) {
		g.t.Fatalf("%s: the guide goes on with %q, want a command that contains %q", g.title, g.left, part)
	}
	line := g.left[0]
	g.left = g.left[1:]
	return line
}

// run types the next command, which must contain part, and returns its output.
func (g *guide) run(part string) string {
	g.t.Helper()
	return g.mustRun(g.next(part))
}

// runThrough types the commands up to the next one that contains part, and this one, too.
func (g *guide) runThrough(part string) string {
	g.t.Helper()
	for len(g.left) > 0 && !strings.Contains(g.left[0], part) {
		g.run("")
	}
	return g.run(part)
}

// procedures maps the sections to the tests that run them. nil: the test of another section runs it.
var procedures = map[string]func(*testing.T){
	"Founding a registry":              procedureFounding,
	"Checking the cluster":             nil, // with the founding
	"Adding a read replica":            procedureReplica,
	"Making a read replica vote":       procedurePromotion,
	"Spanning data centres":            procedureSites,
	"Rolling restart":                  procedureRollingRestart,
	"The usual upgrade":                procedureUpgrade,
	"Replacing a dead disk":            procedureDeadDisk,
	"Resetting a node":                 nil, // with the dead disk
	"Adding a voter":                   procedureNewName,
	"Removing a node":                  procedureTakingOut,
	"Moving a node to another address": procedureMoving,
	"Updating the voter list":          procedureListing,
	"Losing a minority":                procedureMinority,
	"Losing the majority":              procedureMajority,
	"Restoring from a bucket":          procedureBucket,
	"Empty the old servers":            nil, // with the bucket
	"Start the nodes":                  nil, // with the bucket
	"Choosing a timeline":              nil, // with the bucket
	"Your zone entry":                  nil, // with the bucket
	"Cleaning up":                      nil, // with the bucket
	"Set up new servers":               procedureNewServers,
	"Before you reopen":                nil, // with the new servers
	"The new log":                      nil, // with the new servers
	"Checking the result":              nil, // with the new servers
	"Backing up before a change":       procedureBackup,
	"Restoring from directories":       nil, // with the backup
	"Restoring to a single node":       nil, // with the backup
	"Restoring with new keys":          nil, // with the backup
	"A wrong clock":                    procedureClock,
	"Registry time that is ahead":      nil, // with the wrong clock
	"Restoring to an earlier time":     nil, // with the wrong clock
	"Changing the policy":              procedurePolicy,
	"Withdrawing an accreditation key": nil, // with the policy
	"Changing the checkpoint key":      procedureCheckpointKey,
	"Renewing a node's certificate":    procedureCertificate,
	"Replacing the CA":                 nil, // with the certificate
}

// TestProcedures runs every procedure of the manual, command by command, on real nodes. Except for the founding, their
// registry has grown from one node and has lost it.
func TestProcedures(t *testing.T) {
	t.Parallel()
	for title := range e2e.Procedures(t) {
		if _, ok := procedures[title]; !ok {
			t.Errorf("no test runs the section %q", title)
		}
	}

	for title, test := range procedures {
		if test != nil {
			t.Run(strings.ReplaceAll(title, " ", "-"), func(t *testing.T) {
				if title != "Rolling restart" {
					testkit.Long(t)
				}
				t.Parallel()
				test(t)
			})
		}
	}
}
