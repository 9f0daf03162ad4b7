//go:build e2e

package released_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/e2e/released"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// identityScene is three nodes, a provider with its gate, a customer, a company with a grant, and a resolver of each release.
type identityScene struct {
	*site
	grants
	nodes     []string // the URLs of n1, n2 and n3
	resolvers []string
	customer  string
}

// A provider changes its identity with approvals, which 800603f does not know. Its customer's endpoint must never be missing.
// The nodes, the resolver and the auditor of that release must accept what is stored.
func TestProviderChangesIdentityWithoutOutage(t *testing.T) {
	t.Parallel()
	s := startIdentityScene(siteOf(t, released.All()[releaseIndex("800603f")]))
	const backup = "backup --config xa/n2/node.yaml --dir backups --min-free 1MiB"
	s.must(os.Mkdir(s.path("backups"), 0o700))
	s.run(backup)
	w := s.watch()

	// n3 still runs the release. It refuses an approval as the node that is asked, and as the leader.
	domain := localhost(strings.Split(s.readyz, "/")[2])
	s.prepareChange("Renamed", "--role provider,attestor --domain "+domain)
	s.lead("n3")
	s.expectFailure("the node runs a release before 0.16.0", "submit --registry %s Renamed.signed", s.nodes[2])
	s.expectFailure("the leader runs a release before 0.16.0", "submit --registry %s Renamed.signed", s.nodes[0])
	if s.isNamed("Renamed") {
		t.Fatal("a refused approval has changed the name")
	}

	// As a follower, it applies the whole change.
	s.lead("n1")
	w.strict.Store(true)
	s.expectOutput("accredited", "submit --registry %s Renamed.signed", s.nodes[1])
	s.awaitText(s.nodes[2]+"/v1/records/"+s.vault, domain)
	s.awaitResolvers("attestor", w)
	w.strict.Store(false)
	s.run("cluster check --admin unix:xa/n1/data/admin.sock")

	s.start("xa/n3", "%s", s.stopServer("xa/n3", syscall.SIGTERM))
	s.awaitHealthy(s.nodes)
	s.killLeaderAtEachStep(w)

	// A new policy withdraws the key that has signed the approval.
	s.newKeys("next")
	s.run("policy next --key xa/accreditation.pem --accreditation next.pem --out next.jwt")
	s.prepareChange("BesidePolicy", "")
	s.submitBeside("BesidePolicy", "policy submit --config xa/n1/node.yaml next.jwt")
	s.awaitResolvers("", w)
	w.stop()

	s.must(os.Rename(s.path("next.pem"), s.path("xa/accreditation.pem")))
	s.prepareChange("BesideRevocation", "")
	s.submitBeside("BesideRevocation", "org status --accreditation-key xa/accreditation.pem --status revoked "+s.vault)
	s.awaitText(s.resolvers[1]+"/v1/records/"+s.vault+"?consistency=linearizable", `"status":"revoked"`)
	s.run("cluster check --admin unix:xa/n1/data/admin.sock")

	// A restore checks the state's hash after each change file. All approvals come after the only full backup.
	changes := s.run(backup + " --changes")
	if files, _ := filepath.Glob(s.path("backups/*.backup")); len(files) != 1 {
		t.Fatalf("the full backups are %v, beside %s: expected one", files, changes)
	}
	for i, program := range []string{s.current, s.old} {
		s.dcann = program
		s.expectOutput("with its changes up to", "restore --rehearse scratch%d backups", i)
	}
	s.run("audit --trust trust.txt --data auditor --once %s", s.nodes[0])
}

func startIdentityScene(at *site) identityScene {
	s := identityScene{site: at}
	s.nodes = s.initCluster("xa", 3)
	s.env = append(s.env, "DCANN_REGISTRY="+strings.Join(s.nodes, ","))
	s.serve("xa/n3")
	s.dcann = s.current
	s.serve("xa/n1")
	s.serve("xa/n2")
	s.awaitHealthy(s.nodes)

	s.grants = s.addGate("--refresh 1s")
	s.run("vault add shown --visibility public --class Interest --provider %s", s.vault)
	s.customer = didPattern.FindString(s.run("passport show"))

	for i, program := range []string{s.current, s.old} {
		s.dcann = program
		address := s.address()
		s.start(fmt.Sprint("resolver", i), "resolver --trust trust.txt --data resolver%d --listen %s --min-free 32MiB", i, address)
		s.resolvers = append(s.resolvers, "http://"+address)
		s.awaitText(s.customerAt(s.resolvers[i]), `"endpoint":`)
	}
	s.dcann = s.current
	return s
}

// customerAt returns the URL of a lookup that no cache answers.
func (s identityScene) customerAt(server string) string {
	return server + "/v1/records/" + s.customer + "?consistency=linearizable"
}

func (s identityScene) lead(node string) {
	s.t.Helper()
	s.await(func() error { return s.ensureLeader(node) })
	s.awaitHealthy(s.nodes)
}

// prepareChange takes the steps of the provider and the operator for a new name, up to the file NAME.signed.
func (s identityScene) prepareChange(name, flags string) {
	s.t.Helper()
	s.run("org update --unsigned %s.json --name %[1]s %s %s", name, flags, s.vault)
	s.run("sign --key vault.pem --out %s.update %[1]s.json", name)
	s.run("org accredit --unsigned %s.decision %[1]s.update", name)
	s.run("sign --key xa/accreditation.pem --out %s.signed %[1]s.decision", name)
}

// isNamed reports whether the provider has a name. It fails the test if the provider is pending.
func (s identityScene) isNamed(name string) bool {
	s.t.Helper()
	record := s.awaitText(s.nodes[1]+"/v1/records/"+s.vault+"?consistency=linearizable", "")
	if strings.Contains(record, string(registry.OrgPending)) {
		s.t.Fatalf("half of a change is applied: %s", record)
	}
	return strings.Contains(record, `"name":"`+name+`"`)
}

// postApproval sends the approval in NAME.signed to n1, once, and returns the status of the answer.
func (s identityScene) postApproval(name string) int {
	s.t.Helper()
	text, err := os.ReadFile(s.path(name + ".signed"))
	s.must(err)
	var file struct{ Decisions []wire.Approval }
	s.must(json.Unmarshal(text, &file))
	body, err := wire.Encode(file.Decisions[0])
	s.must(err)

	res, err := (&http.Client{Timeout: stepTimeout}).Post(s.nodes[0]+wire.PathApprovals, wire.TypeJSON, strings.NewReader(string(body)))
	s.must(err)
	s.must(res.Body.Close())
	return res.StatusCode
}

// killLeaderAtEachStep kills the leader before an approval arrives, while it is not committed, and after its answer.
func (s identityScene) killLeaderAtEachStep(w *lookupWatch) {
	signalFollowers := func(signal syscall.Signal) {
		for _, node := range []string{"xa/n2", "xa/n3"} {
			s.running[node].Signal(signal)
		}
	}

	for _, step := range []string{"Unsent", "Uncommitted", "Answered"} {
		s.prepareChange(step, "")
		s.lead("n1")
		switch step {
		case "Uncommitted": // the outcome is unknown, and the followers may find the entry when they go on
			signalFollowers(syscall.SIGSTOP)
			s.postApproval(step)
		case "Answered":
			s.await(testkit.Condition("the approval is taken", func() bool { return s.postApproval(step) < 300 }))
		}
		line := s.stopServer("xa/n1", syscall.SIGKILL)
		signalFollowers(syscall.SIGCONT)

		if named := s.isNamed(step); step != "Uncommitted" && named != (step == "Answered") {
			s.t.Errorf("after the kill at the step %s, the provider has the new name: %t", step, named)
		}
		s.expectOutput("accredited", "submit %s.signed", step)
		s.awaitResolvers(step, w)
		s.start("xa/n1", "%s", line)
		s.awaitHealthy(s.nodes)
	}
}

// submitBeside sends an approval while another command runs. The provider must have the new name just if the approval is taken.
func (s identityScene) submitBeside(name, other string) {
	s.t.Helper()
	var beside sync.WaitGroup
	beside.Go(func() {
		if _, err := s.try("%s", other); err != nil {
			s.t.Error(err)
		}
	})
	_, err := s.try("submit %s.signed", name)
	beside.Wait()

	if named := s.isNamed(name); named != (err == nil) {
		s.t.Errorf("submit: %v, and the provider is named %s: %t", err, name, named)
	}
}

// awaitResolvers waits until both resolvers show a text in the provider's record, and until the watch has made a further round.
func (s identityScene) awaitResolvers(text string, w *lookupWatch) {
	s.t.Helper()
	for _, resolver := range s.resolvers {
		s.awaitText(resolver+"/v1/records/"+s.vault+"?consistency=linearizable", text)
	}

	for i := range w.rounds {
		want := w.rounds[i].Load() + 2 // the first may have begun before
		s.await(testkit.Condition("the watch goes on", func() bool { return w.rounds[i].Load() >= want }))
	}
}

// lookupWatch looks the customer up at both resolvers and at n2, and has the company read through the gate, again and again.
type lookupWatch struct {
	strict atomic.Bool     // the registry has a leader, so each lookup must get an answer
	rounds [4]atomic.Int64 // the successes of each
	stop   func()
}

func (s identityScene) watch() *lookupWatch {
	w := new(lookupWatch)
	lookUp := func(server string) bool {
		strict := w.strict.Load()
		status, body, err := get(s.customerAt(server))
		answered := status == http.StatusOK
		if answered && !strings.Contains(body, `"endpoint":`) || !answered && strict && w.strict.Load() {
			s.t.Errorf("%s: %d %s %v: expected the customer's endpoint", server, status, body, err)
		}
		return answered
	}

	company := &site{t: s.t, dir: s.dir, dcann: s.current, env: s.env} // the scene's program changes
	read := func() bool {
		out, err := proc.Check(s.t.Context(), company.command("fetch get --key shop-sign.pem first.grant kept"))
		if s.t.Context().Err() == nil && (err != nil || !strings.Contains(out, "the file kept")) {
			s.t.Errorf("a read through the gate: %q, %v", out, err)
		}
		return true
	}

	stop := make(chan struct{})
	var running sync.WaitGroup
	for i, try := range []func() bool{
		func() bool { return lookUp(s.resolvers[0]) },
		func() bool { return lookUp(s.resolvers[1]) },
		func() bool { return lookUp(s.nodes[1]) },
		read,
	} {
		running.Go(func() {
			for {
				if try() {
					w.rounds[i].Add(1)
				}
				select {
				case <-time.After(50 * time.Millisecond): // leaves processor time to the servers
				case <-stop:
					return
				}
			}
		})
	}

	w.stop = sync.OnceFunc(func() {
		close(stop)
		running.Wait()
	})
	s.t.Cleanup(w.stop)
	return w
}
