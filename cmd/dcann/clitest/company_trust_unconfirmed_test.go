package clitest

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"path"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/root"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wire"
)

// describedNode starts a fake node, and returns its URL. The node serves description() at wire.PathRegistry, and passes all other
// requests to the "reads" handler.
func describedNode(t *testing.T, description func() string, reads http.HandlerFunc) string {
	node := newServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != wire.PathRegistry {
			reads(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		io.WriteString(w, description())
	}))
	t.Cleanup(node.Close)
	return node.URL
}

// The fake nodes report which log they serve, but no leader confirms their reports. "dcann trust" and "dcann zone entry" must not
// print that log if any node has a pending restore. The script trust_after_restore.txtar tests this on a real cluster.
func TestTrustCommandFailsWhileRestoreIsPending(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		e := newEmigrant(t, "xa")
		response := rogue.Must(http.Get(e.urls["xa"] + wire.PathRegistry))
		defer response.Body.Close()
		description := string(rogue.Must(io.ReadAll(response.Body)))

		const notPending = `,"restorePending":false`
		unchanged := func() string { return description }
		pending := func() string { return strings.Replace(description, notPending, `,"restorePending":true`, 1) }
		earlierRelease := func() string { return strings.Replace(description, notPending, "", 1) }

		keyOf := func(origin string) string {
			trust := e.runLine("trust --key ./xa/n1/checkpoint-key.pem --origin %s", origin)
			return strings.Fields(trust)[1] // the key follows the word "log"
		}
		toOtherLog := strings.NewReplacer(keyOf("xa.example/xa"), keyOf("xa.example/xa/7"), "xa.example/xa", "xa.example/xa/7")
		otherLog := func() string { return toOtherLog.Replace(description) }

		noLeader := func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) }
		loginPage := func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "<html>Log in</html>") }
		leader := httputil.NewSingleHostReverseProxy(rogue.Must(url.Parse(e.urls["xa"]))).ServeHTTP
		plain := describedNode(t, unchanged, noLeader)
		restored := describedNode(t, pending, noLeader)

		const zoneEntry = "zone entry --cluster ./xa --operator o --contact c --endpoint"
		const warning = "if other nodes were restored"
		for name, test := range map[string]struct {
			urls    string
			log     string // the log that the output should name, or empty if the command must fail
			message string
		}{
			"no restore":                           {plain, "xa.example/xa+", warning},
			"a pending restore":                    {restored, "", "was restored or recovered"},
			"a pending restore at the second node": {plain + "," + restored, "", "was restored or recovered"},
			"a later log at the second node":       {plain + "," + describedNode(t, otherLog, noLeader), "xa.example/xa/7+", warning},
			"an earlier release":                   {describedNode(t, earlierRelease, noLeader), "", "whether it was restored"},
			"a failure that is not an outage":      {describedNode(t, unchanged, loginPage), "", "not a registry"},
			"the leader signs another log":         {describedNode(t, otherLog, leader), "", "the registry signs the log"},
		} {
			for _, command := range []string{"trust --registry", zoneEntry} {
				code, printed, said := e.run(t.Context(), e.words("%s %s --retry 1s", command, test.urls)...)
				right := code == program.ExitOK && strings.Contains(printed, test.log)
				if test.log == "" {
					right = code != program.ExitOK && printed == ""
				}
				if !right || !strings.Contains(said, test.message) {
					t.Errorf("%s: %s: exit code %d, output %q, messages %q: want %+v", name, command, code, printed, said, test)
				}
			}
		}

		// Simulate a load balancer that sends only the first request to the restored node.
		var requests atomic.Int32
		balancer := describedNode(t, func() string {
			if requests.Add(1) == 1 {
				return pending()
			}
			return description
		}, noLeader)
		e.expectExit(3, "was restored or recovered", e.words("%s %s --retry 5s", zoneEntry, balancer)...)
	})
}

// "dcann trust --from FILE" queries the URL in FILE, unless --registry or DCANN_REGISTRY gives another URL. Even then, the
// command checks the URL in FILE, and warns if the server there does not serve the log.
func TestTrustCommandDefaultsToURLInTrustFile(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, _ := devNode(t)
		p := newPerson(t, address)
		plain := p.mustRun("trust", "--retry", "2m") + "\n"
		withURL := func(url string) string { return strings.Replace(plain, "\n", " "+url+"\n", 1) }
		env := []string{"DCANN_REGISTRY=" + address}
		trust := func(url string, args ...string) commandResult {
			args = append([]string{"trust", "--retry", "0", "--from", p.writeFile("old.txt", withURL(url))}, args...)
			var stdout, stderr strings.Builder
			code := root.Run(t.Context(), time.Now, args, strings.NewReader(""), &stdout, &stderr, env)
			if code == program.ExitOK && stdout.String() != withURL(url) {
				t.Errorf("got the file %q, want %q", &stdout, withURL(url))
			}
			return commandResult{t: t, code: code, stdout: stdout.String(), stderr: stderr.String()}
		}

		lost := "http://" + freeAddress(t)
		other, _ := devNode(t)
		trust(lost).expect(program.ExitOK, "WARNING: the output keeps the URL "+lost)
		trust(other).expect(program.ExitOK, "it states another log")

		env = nil
		trust(address).expect(program.ExitOK, "!WARNING")
		trust(lost, "--registry", address).expect(program.ExitOK, "does not serve this log")
		trust(lost).expect(program.ExitUnavailable, strings.TrimPrefix(lost, "http://"))
	})
}

// Each synctest bubble starts at the same fake time, so the restored node's clock is behind the time of its backup. The node
// therefore cannot start its new log, and the restore stays pending.
func TestRestoredNodeReportsPendingRestore(t *testing.T) {
	t.Parallel()
	files := map[string]string{"xa.backup": "", "xa/n1/policy.jwt": "", "xa/n1/checkpoint-key.pem": ""}
	inBubble(t, func(t *testing.T) {
		time.Sleep(time.Hour)
		e := newEmigrant(t, "xa")
		for name := range files {
			files[name] = string(rogue.Must(os.ReadFile(e.file(name))))
		}
	})

	inBubble(t, func(t *testing.T) {
		address := freeAddress(t)
		p := newPerson(t, "http://"+address)
		for name, content := range files {
			p.writeFile(path.Base(name), content)
		}
		p.writeFile("node.yaml", fmt.Sprintf("{country: xa, log-host: xa.example, data: data, policy: policy.jwt, "+
			"checkpoint-key: checkpoint-key.pem, min-free: 1MiB, http: %q, admin: %q}", address, freeAddress(t)))
		p.runLine("restore --config ./node.yaml ./xa.backup")
		startCommand(t, p.env, p.words("serve --config ./node.yaml")...)

		c := rogue.Must(client.New("http://"+address, client.Options{}))
		defer c.Close()
		testkit.Eventually(t, "the node states the ended log, and a pending restore", func() bool {
			about, err := c.Registry(t.Context())
			return err == nil && about.LogOrigin == "xa.example/xa" && about.RestorePending != nil && *about.RestorePending
		})
		p.expectExit(3, "was restored or recovered", "trust", "--retry", "0")
	})
}
