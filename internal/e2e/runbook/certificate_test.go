//go:build e2e

package runbook

import (
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/node/peer"
)

// connectWithStolenKey copies the key of one node, and connects with it to another. answers reports whether that other node
// still answers.
func (d *workspace) connectWithStolenKey(from, to, address string) (answers func() bool) {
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
	client := http.Client{Transport: m.RoundTripper(func(string) (string, bool) { return d.withTestAddresses(address), true })}
	return func() bool {
		res, err := client.Get("http://" + to + "/")
		if err != nil {
			return false
		}
		_, _ = io.Copy(io.Discard, res.Body) // otherwise the connection is not used again
		res.Body.Close()
		return true // any answer counts
	}
}

// procedureCertificate renews a certificate and then replaces the authority, under writes and without a restart.
func procedureCertificate(t *testing.T) {
	d := newGrownCluster(t)
	w := d.startWriter("7401", "7402", "7403")
	reloads := map[string]int{}

	// awaitReload waits until nodes have reloaded their changed files, and then for more writes.
	awaitReload := func(names ...string) {
		t.Helper()
		for _, name := range names {
			reloads[name]++
			d.await(name+" takes up its files", func() bool {
				return strings.Count(d.nodes["D/"+name+"/node.yaml"].Log(), "node certificate reloaded") >= reloads[name]
			})
		}
		w.awaitMore(5)
	}

	before := d.mustRun(`curl -sf http://127.0.0.1:7401/metrics | grep '^dcann_certificate_expiry'`)
	g := d.section("Renewing a node's certificate")

	// Type all commands but the last. That one shows the expiry, so it has to wait for the reload.
	show := g.left[len(g.left)-1]
	g.left = g.left[:len(g.left)-1]
	for len(g.left) > 0 {
		g.run("")
	}

	awaitReload("n1")
	if after := g.do(show); !strings.Contains(after, `{certificate="node"}`) || strings.Contains(after, strings.TrimSpace(before)) {
		t.Errorf("after the renewal: got the metric %q, want another expiry than %q", after, before)
	}

	// A stolen key works until the old authority is dropped.
	answers := d.connectWithStolenKey("n2", "n1", "127.0.0.1:7501")
	expectStolenKeyWorks := func() {
		t.Helper()
		if !answers() {
			t.Error("the stolen key is refused before its authority was dropped, want it to work until then")
		}
	}

	expectStolenKeyWorks()
	g = d.section("A new authority")
	all := []string{"n1", "n2", "n3"}

	// Replace the authority in three steps: trust a new one too, issue certificates from it, and drop the old one.
	g.runThrough("dcann cluster renew --dir D --add-authority")
	awaitReload(all...)
	d.awaitHealthy("D/n1", 3)
	expectStolenKeyWorks()
	g.runThrough("dcann cluster renew --dir D")
	awaitReload(all...)
	d.awaitHealthy("D/n1", 3)
	expectStolenKeyWorks()
	g.runThrough("dcann cluster renew --dir D --drop-authorities")
	awaitReload(all...)
	if answers() {
		t.Error("a connection that was made with a stolen key is still answered")
	}
	g.end()

	// No node was restarted until here. A restarted node has to find the others with the new certificates
	// alone.
	d.stop("D/n3/node.yaml")
	d.start("D/n3/node.yaml")
	d.awaitHealthy("D/n1", 3)
	d.expectRecords(w.end(), "7401", "7402", "7403")
}
