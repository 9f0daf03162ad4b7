//go:build e2e && linux

package clitest

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// gateRound records one round of a client's steps, and which of them the gate acknowledged. A round stores a file, deposits a
// grant, and reads the file as the shop. Half of the rounds then revoke the grant.
type gateRound struct {
	file, content         string
	grant                 grant.Name
	stored, granted, read bool
	revoking, revoked     bool
}

// The method round runs the steps of one round, and stops at the first failure. It revokes the grant only if size is odd.
func (c *gateClient) round(file string, size int) (r gateRound, err error) {
	r = gateRound{file: file, content: strings.Repeat(file, 1+size/len(file))}
	if err = c.put(file, r.content); err != nil {
		return r, err
	}
	r.stored = true

	if r.grant, err = c.depositGrant(); err != nil {
		return r, err
	}
	r.granted = true

	text, err := c.readFile(c.shopSession(r.grant), file)
	r.read = text != ""
	if err != nil || size%2 == 0 {
		return r, err
	}

	r.revoking = true
	_, err = c.Revoke(c.fixture.t.Context(), r.grant)
	r.revoked = err == nil
	return r, err
}

// verify checks that every acknowledged step has survived, that every read has a receipt, and that no file is truncated.
func (c *gateClient) verify(rounds []gateRound) {
	t := c.fixture.t
	t.Helper()
	status := map[grant.Name]string{}
	events := map[string]bool{}
	seq := map[grant.Name]uint64{}
	held, err := c.Holder(t.Context())
	c.fixture.check(err)
	for _, g := range held.Grants {
		status[g.Name] = g.Status
	}

	for line, err := range c.Receipts(t.Context(), "") {
		c.fixture.check(err)
		receipt, err := grant.ParseReceipt(line.Receipt)
		c.fixture.check(err)
		if receipt.Seq != seq[receipt.Grant] {
			t.Errorf("receipt %d of %s: expected %d", receipt.Seq, receipt.Grant, seq[receipt.Grant])
		}
		seq[receipt.Grant]++
		events[string(receipt.Grant)+string(receipt.Event)] = true
	}

	for _, r := range rounds {
		has := func(e grant.Event) bool { return events[string(r.grant)+string(e)] }
		text, err := c.readFile(c.Session, r.file)
		if text != r.content && (r.stored || !errors.Is(err, vault.NotFound)) {
			t.Errorf("file %s, acknowledged: %v, has %d of %d bytes: %v", r.file, r.stored, len(text), len(r.content), err)
		}
		if r.granted && (!has(grant.EventGranted) || !r.revoking && status[r.grant] != vault.Live) {
			t.Errorf("the grant for %s was acknowledged, and is %q, or has no receipt", r.file, status[r.grant])
		}
		if r.read && !has(grant.EventRead) {
			t.Errorf("the shop has read %s, but there is no receipt", r.file)
		}
		if r.revoked && (status[r.grant] != string(grant.Revoked) || !has(grant.EventRevoked)) {
			t.Errorf("the revocation for %s was acknowledged, and the grant is %q, or has no receipt", r.file, status[r.grant])
		}
	}
}

// TestGateSurvivesKills kills a gate at random moments while several clients write. Finally it restores a backup that was taken
// before the first write. The revocation journal must still contain every acknowledged revocation.
func TestGateSurvivesKills(t *testing.T) {
	t.Parallel()
	f := newGateFixture(t, "") // with the default data directory
	f.start()
	c := f.onboardAlice("") // Alice needs no invitation, and stores "hello" in a.txt
	random := rand.New(rand.NewPCG(1, 2))
	f.expectGate(program.ExitOK, "verified", "backup", "--to", f.file("backup"))

	var mu sync.Mutex
	var rounds []gateRound

	// Four clients write until the gate is killed, which happens within 100 ms of the first completed round.
	for kill := range 8 {
		var clients sync.WaitGroup
		whole := make(chan struct{}, 1)
		failed := make(chan error, 4)
		for client := range cap(failed) {
			sizes := rand.New(rand.NewPCG(uint64(kill), uint64(client)))
			clients.Go(func() {
				for i := 0; ; i++ {
					r, err := c.round(fmt.Sprintf("%d-%d-%d", kill, client, i), sizes.IntN(200<<10))
					mu.Lock()
					rounds = append(rounds, r)
					mu.Unlock()
					if err != nil {
						failed <- err
						return
					}
					select {
					case whole <- struct{}{}:
					default:
					}
				}
			})
		}

		select {
		case <-whole:
			time.Sleep(time.Duration(random.IntN(100_000)) * time.Microsecond) // randomises the moment of the kill
		case err := <-failed:
			t.Errorf("before the kill: %v", err)
		}

		f.stop(syscall.SIGKILL)
		clients.Wait()
		f.start()
	}

	c.verify(rounds)
	t.Logf("%d rounds", len(rounds))

	// Lose the data directory, and restore the early backup.
	f.stop(syscall.SIGKILL)
	f.check(os.RemoveAll(f.file("data")))
	f.expectGate(program.ExitOK, "restored", "restore", f.file("backup"))
	revocations, err := os.ReadFile(f.file("revocations"))
	f.check(err)
	for _, r := range rounds {
		if r.revoked && !strings.Contains(string(revocations), string(r.grant)) {
			t.Errorf("the file of revocations lacks the one for %s", r.file)
		}
	}
}

// TestGateSurvivesFullDisk fills the gate's disk, first down to --min-free and then to the last byte.
func TestGateSurvivesFullDisk(t *testing.T) {
	t.Parallel()
	disk := smallDisk(t, 64)
	f := newGateFixture(t, filepath.Join(disk, "d"))
	flags := []string{"--min-free", "16MiB", "--revocations", filepath.Join(disk, "revocations"), "--refresh", "5m"}
	f.start(flags...)
	c := f.onboardAlice("")

	var rounds []gateRound

	// The round function uploads a file, deposits a grant, and reads. With an odd size, such as 1001, it also revokes the grant.
	round := func(size int) error {
		r, err := c.round(fmt.Sprint("file-", len(rounds)), size)
		rounds = append(rounds, r)
		return err
	}

	for range 40 {
		f.check(round(1000)) // these grants stay live
	}

	// Prepare grants that have never been used, because the first read under a grant must write a receipt, even on a full disk.
	unread := func() (r gateRound) {
		return gateRound{file: "a.txt", content: "hello", stored: true, grant: c.mustDepositGrant(), granted: true}
	}

	var fresh []gateRound
	for range 40 {
		fresh = append(fresh, unread())
	}

	// As the disk fills, the gate refuses uploads first, to keep room for receipts and revocations.
	fillDisk(t, disk, 12<<20)
	if err := round(1000); !errors.Is(err, vault.Full) {
		t.Errorf("an upload below --min-free: %v: expected %v", err, vault.Full)
	}

	f.until(func() error {
		status, text := f.get(&f.transport, f.ready.Load().Monitor+"/readyz")
		if status != http.StatusOK || !strings.Contains(text, "nearly full") {
			return fmt.Errorf("readyz: %d %s", status, text)
		}
		return nil
	})

	name := c.mustDepositGrant()
	c.expectShopRead(name, "") // "" means that the read must succeed
	_, err := c.Revoke(t.Context(), name)
	f.check(err)

	// The disk is completely full, so any write may fail. The database still has some free pages, so keep writing until they are
	// used up.
	filler := fillDisk(t, disk, 0)
	refused := 0
	for i := range fresh {
		r := &fresh[i]
		text, unreadable := c.readFile(c.shopSession(r.grant), r.file)
		_, err := c.Revoke(t.Context(), r.grant)
		r.read = text != ""
		r.revoking = true
		r.revoked = err == nil
		if unreadable != nil || err != nil {
			refused++
		}
	}

	if refused == 0 {
		t.Error("a full disk refused nothing, so this test shows nothing")
	}

	// After a restart with free space, every acknowledged write must still be there.
	f.stop(syscall.SIGKILL)
	f.check(os.Remove(filler))
	f.start(flags...)
	f.check(round(1001))
	c.verify(append(rounds, fresh...))

	// The gate also recovers from a full disk without a restart.
	filler = fillDisk(t, disk, 0)
	_ = round(1001)
	f.check(os.Remove(filler))
	f.until(func() error { return round(1001) })
	c.verify(rounds)
}
