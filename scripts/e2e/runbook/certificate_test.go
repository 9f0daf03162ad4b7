//go:build e2e && linux

package runbook

import (
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/node/peer"
)

// connectWithStolenKey copies the key of the node "from", and uses it to connect to the node "to". The returned function reports
// whether the node "to" still responds.
func (d *workspace) connectWithStolenKey(from, to string) (answers func() bool) {
	d.t.Helper()
	stolenDir := filepath.Join(d.dir, "loot")
	d.mustRun("mkdir loot && cp -p D/" + from + "/*.pem loot")

	m, err := peer.Open(peer.Config{
		Name:   from,
		Listen: "127.0.0.1:0",
		Cert:   filepath.Join(stolenDir, "cert.pem"),
		Key:    filepath.Join(stolenDir, "key.pem"),
		CA:     filepath.Join(stolenDir, "ca.pem"),
	})

	if err != nil {
		d.t.Fatal(err)
	}
	d.t.Cleanup(func() { _ = m.Close() })
	client := http.Client{Transport: m.RoundTripper(func(string) (string, bool) { return d.ip(to) + ":7500", true })}
	return func() bool {
		res, err := client.Get("http://" + to + "/")
		if err != nil {
			return false
		}
		_, _ = io.Copy(io.Discard, res.Body) // drain the body, so that the connection is reused
		res.Body.Close()
		return true // any HTTP status counts
	}
}

// procedureCertificate renews a certificate and then replaces the CA, during writes and without a restart.
func procedureCertificate(t *testing.T) {
	d := newGrownCluster(t)
	w := d.startWriter("n1", "n2", "n3")
	reloads := map[string]int{}

	// awaitReload waits until nodes have reloaded their changed files, and then for more writes.
	awaitReload := func(names ...string) {
		t.Helper()
		for _, name := range names {
			reloads[name]++
			d.await(name+" takes up its files", func() bool {
				return strings.Count(d.log(name), "node certificate reloaded") >= reloads[name]
			})
		}
		w.awaitMore(5)
	}

	const expiry = "curl -sf https://n1.fr.example/metrics | grep ^dcann_certificate_expiry"
	before := d.mustRun(expiry)
	g := d.section("Renewing a node's certificate")
	g.runThrough("scp")
	awaitReload("n1")
	g.all()
	if after := d.mustRun(expiry); !strings.Contains(after, `{certificate="node"}`) || after == before {
		t.Errorf("after the renewal: got the metric %q, want another expiry than %q", after, before)
	}

	// A stolen key works until the old CA is dropped.
	answers := d.connectWithStolenKey("n2", "n1")
	expectStolenKeyWorks := func() {
		t.Helper()
		if !answers() {
			t.Error("the stolen key is refused before its authority was dropped, want it to work until then")
		}
	}

	expectStolenKeyWorks()
	g = d.section("Replacing the CA")

	// Replace the CA in three steps: add a new CA, issue certificates from it, and drop the old CA.
	g.runThrough("dcann cluster renew --dir D --add-authority")
	g.run("scp")
	awaitReload(voters...)
	d.awaitHealthy("n1", 3)
	expectStolenKeyWorks()
	g.runThrough("dcann cluster renew --dir D")
	g.run("scp")
	awaitReload(voters...)
	d.awaitHealthy("n1", 3)
	expectStolenKeyWorks()
	g.runThrough("dcann cluster renew --dir D --drop-authorities")
	g.run("scp")
	awaitReload(voters...)
	if answers() {
		t.Error("a connection that was made with a stolen key is still answered")
	}
	g.end()

	// No node has restarted so far. A restarted node must reconnect to the others using only the new certificates.
	d.stop("n3")
	d.start("n3")
	d.awaitHealthy("n1", 3)
	d.expectRecords(w.end(), "n1", "n2", "n3")
}
