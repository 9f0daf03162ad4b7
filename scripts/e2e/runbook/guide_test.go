//go:build e2e && linux

package runbook

import (
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/scripts/e2e"
)

// guide holds the commands of one section of the pages in e2e.ProcedurePages. A test runs them in order, and fails if it leaves
// any out.
type guide struct {
	*workspace
	title string
	left  []string // the commands that have not been run yet
}

// section returns the commands of the manual's section with the given title.
func (d *workspace) section(title string) *guide {
	d.t.Helper()
	lines := e2e.DocumentedCommandsBySection(d.t)[title]
	if len(lines) == 0 {
		d.t.Fatalf("no page has a section %q with commands", title)
	}

	// Use a test country, whose records may name servers on localhost.
	g := &guide{d, title, lines}
	return g.with("--country fr", "--country xa", "country: fr", "country: xa", "example/fr", "example/xa")
}

// The method "with" returns a guide whose remaining commands have text replaced. The arguments are pairs of old and new strings,
// as for strings.NewReplacer.
func (g *guide) with(pairs ...string) *guide {
	replacer := strings.NewReplacer(pairs...)
	changed := &guide{workspace: g.workspace, title: g.title}
	for _, command := range g.left {
		changed.left = append(changed.left, replacer.Replace(command))
	}
	return changed
}

// withSetting returns a guide that adds "--set NAME=VALUE" to the "dcann cluster init" command.
func (g *guide) withSetting(setting string) *guide {
	return g.with("cluster init", "cluster init --set "+setting)
}

// onEach runs the next commands once for each node, with that node's name in place of n1. Each pass ends after the first command
// that contains the given text.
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

// The method "all" runs the remaining commands.
func (g *guide) all() {
	g.t.Helper()
	for len(g.left) > 0 {
		g.run("")
	}
}

// The method end fails the test if the section has commands that were not run.
func (g *guide) end() {
	g.t.Helper()
	if len(g.left) > 0 {
		g.t.Errorf("%s: the test does not run %q", g.title, g.left)
	}
}

// The method "next" removes the first remaining command, and returns it without running it. The command must contain the given
// text.
func (g *guide) next(part string) string {
	g.t.Helper()
	if len(g.left) == 0 || !strings.Contains(g.left[0], part) {
		g.t.Fatalf("%s: the guide goes on with %q, want a command that contains %q", g.title, g.left, part)
	}
	line := g.left[0]
	g.left = g.left[1:]
	return line
}

// run runs the next command, which must contain the given text, and returns its output.
func (g *guide) run(part string) string {
	g.t.Helper()
	return g.mustRun(g.next(part))
}

// runThrough runs the commands up to and including the next one that contains the given text.
func (g *guide) runThrough(part string) string {
	g.t.Helper()
	for len(g.left) > 0 && !strings.Contains(g.left[0], part) {
		g.run("")
	}
	return g.run(part)
}

// procedures maps each section's title to the test that runs it. The value is nil if another section's test runs it.
var procedures = map[string]func(*testing.T){
	"Founding a registry":              procedureFounding,
	"Checking the cluster":             nil, // run by procedureFounding
	"Adding a read replica":            procedureReplica,
	"Making a read replica vote":       procedurePromotion,
	"Spanning data centres":            procedureSites,
	"Rolling restart":                  procedureRollingRestart,
	"The usual upgrade":                procedureUpgrade,
	"Replacing a dead disk":            procedureDeadDisk,
	"Resetting a node":                 nil, // run by procedureDeadDisk
	"Adding a voter":                   procedureAddVoter,
	"Removing a node":                  procedureRemoveNode,
	"Moving a node to another address": procedureMoving,
	"Updating the voter list":          procedureVoterList,
	"Losing a minority":                procedureMinority,
	"Losing the majority":              procedureMajority,
	"Restoring from a bucket":          procedureBucket,
	"Empty the old servers":            nil, // run by procedureBucket
	"Start the nodes":                  nil, // run by procedureBucket
	"Choosing a timeline":              nil, // run by procedureBucket
	"Your zone entry":                  nil, // run by procedureBucket
	"Cleaning up":                      nil, // run by procedureBucket
	"Set up new servers":               procedureNewServers,
	"Before you reopen":                nil, // run by procedureNewServers
	"The new log":                      nil, // run by procedureNewServers
	"Checking the result":              nil, // run by procedureNewServers
	"Backing up before a change":       procedureBackup,
	"Restoring from directories":       nil, // run by procedureBackup
	"Restoring to a single node":       nil, // run by procedureBackup
	"Restoring with new keys":          nil, // run by procedureBackup
	"A wrong clock":                    procedureClock,
	"Registry time that is ahead":      nil, // run by procedureClock
	"Restoring to an earlier time":     nil, // run by procedureClock
	"Changing the policy":              procedurePolicy,
	"Withdrawing an accreditation key": nil, // run by procedurePolicy
	"Changing the checkpoint key":      procedureCheckpointKey,
	"Renewing a node's certificate":    procedureCertificate,
	"Replacing the CA":                 nil, // run by procedureCertificate
}

// TestRunbookProceduresWorkAsWritten runs every procedure in the manual, command by command, on real nodes. Except for the
// bootstrap procedure, each test uses a cluster that began as a single node, grew, and then had its first node removed.
func TestRunbookProceduresWorkAsWritten(t *testing.T) {
	t.Parallel()
	for title := range e2e.DocumentedCommandsBySection(t) {
		if _, ok := procedures[title]; !ok {
			t.Errorf("no test runs the section %q", title)
		}
	}

	for title, test := range procedures {
		if test != nil {
			t.Run(strings.ReplaceAll(title, " ", "-"), func(t *testing.T) {
				if title != "Rolling restart" {
					testkit.SkipIfShort(t)
				}
				t.Parallel()
				test(t)
			})
		}
	}
}
