//go:build e2e

package clitest

import (
	"crypto/rand"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/walletdir"
)

// holderBench is a registry with a shop and a gate. The gate and each command run in their own processes.
type holderBench struct {
	listBench
	accreditation, url string
	shop               registry.ID
}

func newHolderBench(b *testing.B) *holderBench {
	h := &holderBench{listBench: listBench{B: b, dir: b.TempDir()}}
	h.address, h.accreditation = devNode(b)
	h.shop = h.organisation("shop", "--role", "recipient", "--domain", "shop.example", "--use", "Marketing:"+purchases)
	h.check(os.WriteFile(h.file("trust"), []byte(h.out("trust")+"\n"), 0o600))
	b.Setenv("DCANN_TRUST", h.file("trust"))
	h.provider, h.url = h.gate("one")
	return h
}

func (h *holderBench) file(names ...string) string {
	return filepath.Join(h.dir, filepath.Join(names...))
}

// The method "out" runs a command, and returns its trimmed stdout.
func (h *holderBench) out(args ...string) string {
	out, _, _ := h.run(args...)
	return strings.TrimSpace(out)
}

// The organisation method registers and accredits an organisation.
func (h *holderBench) organisation(name string, flags ...string) registry.ID {
	h.run("key", "new", "--out", name+".pem")
	h.run("key", "new", "--out", name+"-sign.pem")
	id := h.out(append([]string{"org", "create", "--rotation", name + ".pem", "--sign-key", name + "-sign.pem", "--name", name},
		flags...)...)
	h.run("org", "status", "--accreditation-key", h.accreditation, "--status", "active", id)
	h.run("prove", id)
	return registry.ID(id)
}

// serve starts a server, and waits until url responds with 200.
func (h *holderBench) serve(url, program string, args ...string) {
	server := exec.Command(program, args...)
	server.Dir = h.dir
	proc.Start(h.B, server)
	testkit.Eventually(h, url+" answers", func() bool {
		answer, err := http.Get(url)
		return err == nil && answer.Body.Close() == nil && answer.StatusCode == http.StatusOK
	})
}

// The gate method registers a provider, and starts its gate.
func (h *holderBench) gate(name string) (provider registry.ID, url string) {
	address := testkit.FreeAddressOn(h, "127.0.0.1")
	url = "http://" + strings.Replace(address, "127.0.0.1", "localhost", 1) + "/"
	provider = h.organisation(name, "--role", "provider", "--endpoint", url)
	h.serve(url+"dcann/readyz", "dcann", "gate", "--provider", string(provider), "--sign-key", name+"-sign.pem", "--data", name,
		"--http", address, "--registry", h.address, "--min-free", "1MiB")
	return provider, url
}

func (h *holderBench) signer(id registry.ID, keyID string, file ...string) grant.Signer {
	key, err := wallet.ReadKey(h.file(file...))
	h.check(err)
	return grant.Signer{ID: id, KeyID: keyID, Key: key}
}

// The holder method creates a wallet in dir with the strand "purchases", and deposits the given number of grants for that strand.
func (h *holderBench) holder(dir string, count int) (grants []*grant.Grant) {
	id := registry.ID(h.out("wallet", "init", "--wallet", dir, "--sheet", dir+".sheet"))
	h.run("vault", "add", "--wallet", dir, "purchases", "--class", purchases, "--provider", string(h.provider))

	record := &registry.Record{Endpoints: []registry.Endpoint{{URL: h.url}}}
	gate, err := vault.Discover(h.Context(), h.provider, record, http.DefaultTransport)
	h.check(err)
	s := gate.As(h.signer(id, "auth-1", dir, "keys", "auth.pem"), vault.ScopeHolder)
	by := h.signer(id, "grant-1", dir, "keys", "grant.pem")
	held, err := s.Holder(h.Context())
	h.check(err)

	allows := grant.Permission{Actions: []grant.Action{grant.Read}, Class: []string{dpv.PersonalDataPrefix + purchases},
		Purpose: dpv.PurposePrefix + "Marketing"}
	now := time.Now().Unix()
	for len(grants) < count {
		g, err := grant.Content{Aud: h.provider, Grantee: grant.Grantee{ID: h.shop, Epoch: 1}, Nonce: rand.Text(), Iat: now,
			Exp: now + 86400, Paths: []string{held.Places[0].Path}, Permission: allows}.Sign(by)
		h.check(err)
		_, err = s.Deposit(h.Context(), g)
		h.check(err)
		grants = append(grants, g)
	}

	h.run("grant", "list", "--wallet", dir)
	return grants
}

// BenchmarkManyGrants moves and revokes b.N grants (use -benchtime 1000x), and does the same with b.N/10 grants. It reports the
// ratio of the wallet's CPU times in the two runs. The ratio should be at most 12.
func BenchmarkManyGrants(b *testing.B) {
	h := newHolderBench(b)
	next, _ := h.gate("two")

	var move, revoke [2]time.Duration
	for i, count := range []int{max(b.N/10, 1), b.N} {
		dir := fmt.Sprint("wallet", i)
		h.holder(dir, count)
		h.run("strand", "move", "--wallet", dir, "purchases", "--to", string(next), "--yes")
		move[i] = h.cpu
		h.run("grant", "revoke", "--wallet", dir, string(h.shop))
		revoke[i] = h.cpu
	}
	b.ReportMetric(float64(revoke[1])/float64(b.N), "ns/op")
	b.ReportMetric(float64(move[1])/float64(move[0]), "move-ratio")
	b.ReportMetric(float64(revoke[1])/float64(revoke[0]), "revoke-ratio")
}

// BenchmarkGrantList lists one grant that has b.N stored receipts (use -benchtime 50000x). The baseline is the same grant without
// receipts. Peak memory should stay under 64 MiB.
func BenchmarkGrantList(b *testing.B) {
	h := newHolderBench(b)
	g := h.holder("wallet", 1)[0]
	by := h.signer(h.provider, "sign-1", "one-sign.pem")
	_, _, reference := h.run("grant", "list")

	// Write a chain of receipts directly into the wallet's grant file.
	var receipts []string
	content := grant.ReceiptContent{Grant: g.Name, Event: grant.EventGranted, Iat: g.Iat}
	for range b.N {
		r, err := content.Sign(by)
		h.check(err)
		receipts = append(receipts, r.Text())

		content.Seq++
		content.Prev = r.Name
		content.Event = grant.EventRead
		content.Path = g.Paths[0]
	}

	h.check(walletdir.WriteJSON(h.file("wallet", "grants", string(g.Name)+".json"),
		map[string]any{"v": 1, "grant": g.Text(), "company": "shop", "receipts": receipts}))

	_, took, peak := h.run("grant", "list")
	b.ReportMetric(float64(took)/float64(b.N), "ns/op")
	b.ReportMetric(peak, "peak-MiB")
	b.ReportMetric(reference, "reference-MiB")
}

// BenchmarkFolder uploads and downloads b.N files of 10 KB (use -benchtime 5000x). The baseline runs "rclone copy" with "rclone
// serve webdav" as the server. Because rclone does not sync, the baseline adds one fsync per uploaded file. Neither direction
// should be slower than its baseline.
func BenchmarkFolder(b *testing.B) {
	testkit.ToolPath(b, "rclone")
	h := newHolderBench(b)
	h.holder("wallet", 0)
	h.check(os.Mkdir(h.file("in"), 0o700))
	h.check(os.Mkdir(h.file("dav"), 0o700))

	var fsyncs time.Duration
	content := make([]byte, 10_000)
	for i := range b.N {
		f, err := os.Create(h.file("in", fmt.Sprint(i)))
		h.check(err)
		rand.Read(content)
		_, err = f.Write(content)
		h.check(err)
		began := time.Now()
		h.check(f.Sync())
		fsyncs += time.Since(began)
		h.check(f.Close())
	}

	address := testkit.FreeAddress(b)
	b.Setenv("RCLONE_CONFIG", h.file("rclone.conf"))
	h.serve("http://"+address+"/", "rclone", "serve", "webdav", "--addr", address, "dav")
	rclone := func(from, to string) time.Duration {
		began := time.Now()
		proc.Output(b, exec.Command("rclone", "copy", "--webdav-url", "http://"+address, from, to))
		return time.Since(began)
	}

	_, put, _ := h.run("vault", "put", "purchases", "in")
	putReference := rclone(h.file("in"), ":webdav:in") + fsyncs
	_, get, _ := h.run("vault", "get", "purchases/in/", "--out", "out")
	getReference := rclone(":webdav:in", h.file("reference"))

	b.ReportMetric(float64(put)/float64(b.N), "ns/op")
	b.ReportMetric(put.Seconds(), "put-s")
	b.ReportMetric(get.Seconds(), "get-s")
	b.ReportMetric(float64(put)/float64(putReference), "put-ratio")
	b.ReportMetric(float64(get)/float64(getReference), "get-ratio")
}

// BenchmarkMove moves a strand with b.N small files (use -benchtime 50000x). The baseline is the move of an empty strand. Peak
// memory should stay under 150 MiB.
func BenchmarkMove(b *testing.B) {
	h := newHolderBench(b)
	next, _ := h.gate("two")
	h.holder("wallet", 0)
	_, _, reference := h.run("strand", "move", "purchases", "--to", string(next))

	h.check(os.Mkdir(h.file("in"), 0o700))
	for i := range b.N {
		h.check(os.WriteFile(h.file("in", fmt.Sprintf("order-%d.json", i)), fmt.Append(nil, i), 0o600))
	}
	h.run("vault", "put", "purchases", "in")

	_, took, peak := h.run("strand", "move", "purchases", "--to", string(h.provider))
	b.ReportMetric(float64(took)/float64(b.N), "ns/op")
	b.ReportMetric(peak, "peak-MiB")
	b.ReportMetric(reference, "reference-MiB")
}
