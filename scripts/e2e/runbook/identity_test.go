//go:build e2e && linux

package runbook

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/sitetest"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// identityScene is three nodes, a provider with its gate, a customer, a company with a grant, and a resolver.
type identityScene struct {
	*sitetest.Site
	sitetest.Gate
	nodes    []string // the URLs of n1, n2 and n3
	resolver string
	customer string
}

// A provider changes its name, domain and roles, each time with the operator's approval. Lookups of its customer must return the
// provider's endpoint throughout.
func TestLookupsSucceedWhileProviderIdentityIsChanged(t *testing.T) {
	testkit.SkipIfShort(t)
	t.Parallel()
	s := startIdentityScene(t)
	const backup = "backup --config xa/n2/node.yaml --dir backups --min-free 1MiB"
	s.Must(os.Mkdir(s.Path("backups"), 0o700))
	s.Run(backup)
	w := s.watch()

	// Submit the approval to one follower, and check that another follower applies the whole change.
	domain := sitetest.ReplaceIPWithLocalhost(strings.Split(s.Readyz, "/")[2])
	s.prepareChange("Renamed", "--role provider,attestor --domain "+domain)
	s.lead("n1")
	w.strict.Store(true)
	s.ExpectOutput("accredited", "submit --registry %s Renamed.signed", s.nodes[1])
	s.AwaitResponseContaining(s.nodes[2]+"/v1/records/"+s.Vault, domain)
	s.awaitResolver("attestor", w)
	w.strict.Store(false)
	s.Run("cluster check --admin unix:xa/n1/data/admin.sock")

	s.killLeaderAtEachStep(w)

	// A new policy withdraws the accreditation key that signed the approval.
	s.CreateKeyFiles("next")
	s.Run("policy next --key xa/accreditation.pem --accreditation next.pem --withdraw xa/accreditation.pem --out next.jwt")
	s.prepareChange("BesidePolicy", "")
	s.submitBeside("BesidePolicy", "policy submit --yes --config xa/n1/node.yaml next.jwt")
	s.awaitResolver("", w)
	w.stop()

	s.Must(os.Rename(s.Path("next.pem"), s.Path("xa/accreditation.pem")))
	s.prepareChange("BesideRevocation", "")
	s.submitBeside("BesideRevocation", "org status --yes --accreditation-key xa/accreditation.pem --status revoked "+s.Vault)
	s.AwaitResponseContaining(s.resolver+"/v1/records/"+s.Vault+"?consistency=linearizable", `"status":"revoked"`)
	s.Run("cluster check --admin unix:xa/n1/data/admin.sock")

	// Every approval was made after the only full backup, so all approvals are in the change files. A restore checks the state's
	// hash after each change file.
	changes := s.Run(backup + " --changes")
	if files, _ := filepath.Glob(s.Path("backups/*.backup")); len(files) != 1 {
		t.Fatalf("the full backups are %v, beside %s: expected one", files, changes)
	}
	s.ExpectOutput("writes left out: 0", "restore --rehearse scratch --trust trust.txt backups")
	s.Run("audit --trust trust.txt --data auditor --once %s", s.nodes[0])
}

func startIdentityScene(t *testing.T) identityScene {
	s := identityScene{Site: newSite(t)}
	s.nodes = s.InitCluster("xa", 3)
	s.Env = append(s.Env, "DCANN_REGISTRY="+strings.Join(s.nodes, ","))
	for _, node := range []string{"xa/n1", "xa/n2", "xa/n3"} {
		s.StartNode(node)
	}
	s.AwaitHealthy(s.nodes)

	s.Gate = s.StartGateOnRunningRegistry("--refresh 1s")
	s.Run("vault add shown --visibility public --class Interest --provider %s", s.Vault)
	s.customer = sitetest.DIDPattern.FindString(s.Run("passport show"))

	address := s.FreeAddress()
	s.StartServer("resolver", "resolver --trust trust.txt --data resolver --listen %s --min-free 32MiB", address)
	s.resolver = "http://" + address
	s.AwaitResponseContaining(s.customerAt(s.resolver), `"endpoints":`)
	return s
}

// customerAt returns the URL for a linearizable lookup of the customer, which bypasses caches.
func (s identityScene) customerAt(server string) string {
	return server + "/v1/records/" + s.customer + "?consistency=linearizable"
}

func (s identityScene) lead(node string) {
	s.T.Helper()
	s.RetryUntilOK(func() error { return s.TryMakeLeader(node) })
	s.AwaitHealthy(s.nodes)
}

// prepareChange runs the provider's and the operator's steps to rename the provider. It leaves the signed approval in
// NAME.signed, without submitting it.
func (s identityScene) prepareChange(name, flags string) {
	s.T.Helper()
	s.Run("org update --unsigned %s.json --name %[1]s %s %s", name, flags, s.Vault)
	s.Run("sign --yes --key vault.pem --out %s.update %[1]s.json", name)
	s.Run("org accredit --same-owner --unsigned %s.decision %[1]s.update", name)
	s.Run("sign --yes --key xa/accreditation.pem --out %s.signed %[1]s.decision", name)
}

// isNamed reports whether the provider currently has the given name. It fails the test if the provider's status is pending.
func (s identityScene) isNamed(name string) bool {
	s.T.Helper()
	record := s.AwaitResponseContaining(s.nodes[1]+"/v1/records/"+s.Vault+"?consistency=linearizable", "")
	if strings.Contains(record, string(registry.OrgPending)) {
		s.T.Fatalf("half of a change is applied: %s", record)
	}
	return strings.Contains(record, `"name":"`+name+`"`)
}

// postApproval sends the approval in NAME.signed to n1, once, and returns the HTTP status.
func (s identityScene) postApproval(name string) int {
	s.T.Helper()
	text, err := os.ReadFile(s.Path(name + ".signed"))
	s.Must(err)
	var file struct{ Decisions []wire.Approval }
	s.Must(json.Unmarshal(text, &file))
	body, err := wire.Encode(file.Decisions[0])
	s.Must(err)

	res, err := (&http.Client{Timeout: sitetest.Timeout}).Post(s.nodes[0]+wire.PathApprovals, wire.TypeJSON, strings.NewReader(string(body)))
	s.Must(err)
	s.Must(res.Body.Close())
	return res.StatusCode
}

// killLeaderAtEachStep kills the leader at three points: before an approval is sent, before it is committed, and after it is
// acknowledged.
func (s identityScene) killLeaderAtEachStep(w *lookupWatch) {
	signalFollowers := func(signal syscall.Signal) {
		for _, node := range []string{"xa/n2", "xa/n3"} {
			s.Running[node].Signal(signal)
		}
	}

	for _, step := range []string{"Unsent", "Uncommitted", "Answered"} {
		s.prepareChange(step, "")
		s.lead("n1")
		switch step {
		case "Uncommitted": // the outcome is unknown: the followers may receive the entry when they resume
			signalFollowers(syscall.SIGSTOP)
			s.postApproval(step)
		case "Answered":
			s.RetryUntilOK(testkit.ConditionAsErrorFunc("the approval is taken", func() bool { return s.postApproval(step) < 300 }))
		}
		line := s.StopServer("xa/n1", syscall.SIGKILL)
		signalFollowers(syscall.SIGCONT)

		if named := s.isNamed(step); step != "Uncommitted" && named != (step == "Answered") {
			s.T.Errorf("after the kill at the step %s, the provider has the new name: %t", step, named)
		}
		s.ExpectOutput("accredited", "submit %s.signed", step)
		s.awaitResolver(step, w)
		s.StartServer("xa/n1", "%s", line)
		s.AwaitHealthy(s.nodes)
	}
}

// submitBeside submits an approval concurrently with another command. The provider must have the new name if and only if the
// approval is accepted.
func (s identityScene) submitBeside(name, other string) {
	s.T.Helper()
	var beside sync.WaitGroup
	beside.Go(func() {
		if _, err := s.TryRun("%s", other); err != nil {
			s.T.Error(err)
		}
	})
	_, err := s.TryRun("submit %s.signed", name)
	beside.Wait()

	if named := s.isNamed(name); named != (err == nil) {
		s.T.Errorf("submit: %v, and the provider is named %s: %t", err, name, named)
	}
}

// awaitResolver waits until the resolver's copy of the provider's record contains the given text. It then waits until each of the
// lookupWatch's three loops has succeeded once more.
func (s identityScene) awaitResolver(text string, w *lookupWatch) {
	s.T.Helper()
	s.AwaitResponseContaining(s.resolver+"/v1/records/"+s.Vault+"?consistency=linearizable", text)

	for i := range w.rounds {
		want := w.rounds[i].Load() + 2 // wait for two successes, because the first lookup may predate this call
		s.RetryUntilOK(testkit.ConditionAsErrorFunc("the watch goes on", func() bool { return w.rounds[i].Load() >= want }))
	}
}

// lookupWatch runs three loops. One looks up the customer at the resolver, and another does so at n2. The third acts as the
// company, and reads a file through the gate.
type lookupWatch struct {
	strict atomic.Bool     // set while the registry has a leader; every lookup must then succeed
	rounds [3]atomic.Int64 // the number of successes in each loop
	stop   func()
}

func (s identityScene) watch() *lookupWatch {
	w := new(lookupWatch)
	lookUp := func(server string) bool {
		strict := w.strict.Load()
		status, body, err := sitetest.Get(s.customerAt(server))
		answered := status == http.StatusOK
		if answered && !strings.Contains(body, `"endpoints":`) || !answered && strict && w.strict.Load() {
			s.T.Errorf("%s: %d %s %v: expected the customer's endpoint", server, status, body, err)
		}
		return answered
	}

	read := func() bool {
		out, err := proc.ExecOutput(s.T.Context(), s.Command("fetch get --key shop-sign.pem first.grant kept"))
		if s.T.Context().Err() == nil && (err != nil || !strings.Contains(out, "the file kept")) {
			s.T.Errorf("a read through the gate: %q, %v", out, err)
		}
		return true
	}

	stop := make(chan struct{})
	var running sync.WaitGroup
	for i, try := range []func() bool{
		func() bool { return lookUp(s.resolver) },
		func() bool { return lookUp(s.nodes[1]) },
		read,
	} {
		running.Go(func() {
			for {
				if try() {
					w.rounds[i].Add(1)
				}
				select {
				case <-time.After(50 * time.Millisecond): // leaves CPU time for the servers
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
	s.T.Cleanup(w.stop)
	return w
}
