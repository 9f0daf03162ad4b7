//go:build e2e

package runbook

import (
	"regexp"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/e2e"
)

// guide is a section of the runbook. A test types its commands one after the other. It fails if it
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
		d.t.Fatalf("%s has no section %q with commands", e2e.Runbook, title)
	}
	return &guide{d, title, lines}
}

// with returns the remaining commands with texts replaced: old, new, and so on.
func (g *guide) with(pairs ...string) *guide {
	return &guide{g.workspace, g.title, strings.Split(strings.NewReplacer(pairs...).Replace(strings.Join(g.left, "\n")), "\n")}
}

// onEach types the commands up to the one that begins with prefix, once for each of these nodes in place of n1.
func (g *guide) onEach(prefix string, nodes ...string) {
	g.t.Helper()
	left := 0
	for _, name := range nodes {
		other := g.with("n1", name, ":7401", ":740"+name[1:], ":7501", ":750"+name[1:])
		other.runThrough(prefix)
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

var servesOn = regexp.MustCompile(`^dcann serve --config (\S+)$`)

// next takes the next command, which must begin with prefix.
func (g *guide) next(prefix string) string {
	g.t.Helper()
	if len(g.left) == 0 || !strings.HasPrefix(g.left[0], prefix) {
		g.t.Fatalf("%s: the guide goes on with %q, want a command that begins with %q", g.title, g.left, prefix)
	}
	line := g.left[0]
	g.left = g.left[1:]
	return line
}

// run types the next command, which must begin with prefix, and returns its output.
func (g *guide) run(prefix string) string {
	g.t.Helper()
	return g.do(g.next(prefix))
}

// do types one command of the guide. For systemctl and dcann serve, it stops and starts the node's process itself.
func (g *guide) do(line string) string {
	g.t.Helper()
	command := line
	machine := ""
	if m := e2e.OnMachine.FindStringSubmatch(line); m != nil {
		command = strings.TrimSuffix(line, m[0])
		machine = m[1]
	}
	if m := e2e.Systemctl.FindStringSubmatch(command); m != nil {
		settings := "D/" + machine + "/node.yaml"
		if !strings.HasPrefix(m[1], "start") {
			g.stop(settings)
		}
		if m[1] != "stop" {
			g.start(settings)
		}
		return ""
	}
	if m := servesOn.FindStringSubmatch(command); m != nil {
		g.start(m[1])
		return ""
	}
	return g.mustRun(command)
}

// runThrough types the commands up to the next one that begins with prefix, and this one, too.
func (g *guide) runThrough(prefix string) string {
	g.t.Helper()
	for len(g.left) > 0 && !strings.HasPrefix(g.left[0], prefix) {
		g.run("")
	}
	return g.run(prefix)
}

// procedures maps the sections to the tests that run them. nil: the test of another section runs it.
var procedures = map[string]func(*testing.T){
	"Founding a registry":                        procedureFounding,
	"Adding a read replica":                      procedureReplica,
	"Making a read replica vote":                 procedurePromotion,
	"Rolling restart":                            procedureRollingRestart,
	"Rolling upgrade":                            procedureRollingUpgrade,
	"Replacing a dead disk":                      procedureDeadDisk,
	"Replacing a machine by one with a new name": procedureNewName,
	"Taking a node out":                          procedureTakingOut,
	"Moving a node to another address":           procedureMoving,
	"Listing the voters":                         procedureListing,
	"Losing a minority":                          procedureMinority,
	"Losing the majority":                        procedureMajority,
	"Backup":                                     procedureBackup,
	"Restoring to a single node":                 nil, // with the backup
	"Restoring a registry":                       nil, // with the backup
	"Saving a survivor's data":                   procedureSurvivor,
	"The board's decision":                       nil, // with the survivor
	"A wrong clock":                              procedureClock,
	"Registry time that is ahead":                nil, // with the wrong clock
	"Changing the policy":                        procedurePolicy,
	"Withdrawing an accreditation key":           nil, // with the policy
	"Changing the checkpoint key":                procedureCheckpointKey,
	"Renewing a node's certificate":              procedureCertificate,
	"A new authority":                            nil, // with the certificate
}

// TestProcedures runs every procedure of the runbook, command by command, on real nodes. Except for the founding, their
// registry has grown from one node and has lost it.
func TestProcedures(t *testing.T) {
	t.Parallel()
	for title := range e2e.Procedures(t) {
		if _, ok := procedures[title]; !ok {
			t.Errorf("no test runs the section %q of %s", title, e2e.Runbook)
		}
	}

	for title, test := range procedures {
		if test != nil {
			t.Run(strings.ReplaceAll(title, " ", "-"), func(t *testing.T) {
				t.Parallel()
				test(t)
			})
		}
	}
}
