package clitest

import (
	"bytes"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/holder/sheet"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/wire"
)

// This file uses these helpers:
//   - addHolder creates a holder with "shoes" in purchases/2026.json.
//   - approve gives Corner Shop a grant to read that file.
//   - expectShopReads takes the content that the shop must get, or the expected error reason.
//   - expectGrants takes the statuses of all grants, in alphabetical order.

func TestInterruptedWalletInitResumesWithSamePassport(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, _ := devNode(t)
		p := newPerson(t, address)

		// The first attempt creates the passport, but loses the registry's response.
		p.interceptPosts(dropResponse)
		p.expectExit(program.ExitUnavailable, "type it again", "wallet", "init")
		p.interceptPosts(nil)
		p.expectExit(program.ExitUsage, "wallet init is not finished", "vault", "ls")

		// The second attempt cannot print the recovery sheet.
		var stderr bytes.Buffer
		args := []string{"wallet", "init", "--wallet", p.file("wallet"), "--registry", address}
		if code := run(t.Context(), args, nil, fullDiskWriter{}, &stderr, nil); code == program.ExitOK {
			t.Fatal("with unwritable stdout: exit code 0: expected a failure")
		}

		// The third attempt prints the sheet for the same passport. The sheet holds the passport's strongest key.
		sheet, err := sheet.Parse([]byte(p.mustRun("wallet", "init")))
		if err != nil || !strings.Contains(stderr.String(), string(sheet.Passport)) {
			t.Fatalf("%v: the sheet is that of %s, and the first commands made: %s", err, sheet.Passport, &stderr)
		}

		strongest := regexp.MustCompile(`rotation +1 (\w+)`).FindStringSubmatch(p.mustRun("passport", "show"))[1]
		if _, err := sheet.Key([]jws.Multikey{jws.Multikey(strongest)}); err != nil {
			t.Errorf("the sheet does not have the strongest key: %v", err)
		}

		// The wallet keeps two Ed25519 keys (z6Mk) and one P-256 key (zDn), but not the strongest key.
		keys := p.mustRun("key", "list")
		if strings.Contains(keys, strongest) || strings.Count(keys, " z6Mk") != 2 || strings.Count(keys, " zDn") != 1 {
			t.Errorf("the wallet keeps\n%s\nexpected three keys, and not %s", keys, strongest)
		}

		// "wallet init" refuses to run on a wallet that is already set up, or that a newer release has written.
		p.expectExit(program.ExitUsage, "has a passport already", "wallet", "init")
		if err := os.WriteFile(p.file("wallet/owner.json"), []byte(`{"v":2,"keys":[]}`), 0o600); err != nil {
			t.Fatal(err)
		}
		p.expectExit(program.ExitRefused, "owner.json has format version 2", "wallet", "init")
	})
}

// The first response to each write is lost. Repeating the command must finish the job, and must not do any step twice.
//
// The first argument of retryUntilSuccess is the minimum number of failures expected.
func TestHolderCommandsResumeAfterEachLostResponse(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		first := d.addVault("First Vault")
		second := d.addVault("Second Vault")
		p := newPerson(t, d.address)
		p.mustRun("wallet", "init")
		dropResponses := func() {
			p.interceptPosts(dropEachResponseOnce())
			first.intercept(dropEachResponseOnce())
			second.intercept(dropEachResponseOnce())
		}

		dropResponses()
		p.retryUntilSuccess(3, "vault", "add", "purchases", "--class", purchases, "--provider", first.id)
		p.retryUntilSuccess(1, "grant", "approve", "--yes", d.requestLink())
		p.expectGrants("live")
		first.intercept(nil) // back to normal service
		p.upload("purchases/2026.json", "shoes")
		p.upload("purchases/old/2025.json", "socks")

		g := d.approve(p, "--days", "7")
		until := regexp.MustCompile(`That holds until .*`)
		before := until.FindString(p.mustRun("grant", "show", string(g.name)))

		// A move transfers both files and both grants, and keeps the grants' expiry.
		dropResponses()
		p.retryUntilSuccess(8, "strand", "move", "purchases", "--to", second.id, "--yes")
		d.expectShopReads(g, "shoes")
		p.expectStdout("socks", "vault", "get", "purchases/old/2025.json")
		p.expectGrants("live", "live", "replaced", "replaced")
		after := until.FindAllString(p.mustRun("grant", "show", string(d.shop.ID)), -1)
		if !slices.Contains(after, before) {
			t.Errorf("the successors say %q: expected one that says %q", after, before)
		}
		if deleted := p.mustRun("vault", "ls", "--deleted", "purchases"); deleted != "" {
			t.Errorf("files were copied twice:\n%s", deleted)
		}

		first.intercept(badGateway) // the wallet has already saved this vault's receipts
		receipts := p.mustRun("receipts")
		if strings.Count(receipts, "replaced") != 2 || !strings.Contains(receipts, "0.25 EUR") {
			t.Errorf("the receipts are\n%s\nexpected two replacements, and a payment of 0.25 EUR", receipts)
		}

		// Removing the strand revokes its grants.
		dropResponses()
		p.retryUntilSuccess(4, "vault", "rm", "purchases", "--yes")
		d.expectShopReads(g, "revoked")
		p.expectStdout("", "vault", "ls")

		// Undeleting the strand restores the files, but not the grants.
		dropResponses()
		p.retryUntilSuccess(3, "vault", "undelete", "purchases")
		p.expectStdoutContains("Second Vault", "vault", "ls")
		p.expectStdout("shoes", "vault", "get", "purchases/2026.json")
		d.expectShopReads(g, "revoked")
	})
}

func TestInvalidGrantRequestCannotBeApproved(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		p, _ := d.addHolder(d.addVault("Vault"))

		stranger := testkit.Key()

		// Each case is an expected error text, with the change that makes the shop's request invalid.
		for reason, change := range map[string]func(*grant.Ask, *grant.Signer){
			"bad-signature":      func(_ *grant.Ask, signer *grant.Signer) { signer.Key = stranger },
			"use-not-accredited": func(a *grant.Ask, _ *grant.Signer) { a.Class = append(a.Class, dpv.PersonalDataPrefix+"Health") },
			"accredited domain":  func(a *grant.Ask, _ *grant.Signer) { a.RedirectURI = "https://shop.example.evil.example/" },
		} {
			p.expectExit(program.ExitRefused, reason, "grant", "approve", "--yes", d.requestLink(change))
			p.expectExit(program.ExitRefused, reason, "grant", "deny", d.requestLink(change))
		}

		// The holder's own mistakes are usage errors: a truncated link, a missing --yes, more than the requested 90 days, and a
		// strand of the wrong class.
		p.expectExit(program.ExitUsage, "copy the whole link", "grant", "approve", "https://wallet.example/")
		p.expectExit(program.ExitUsage, "Corner Shop (shop.example", "grant", "approve", d.requestLink())
		p.expectExit(program.ExitUsage, "you can give fewer", "grant", "approve", "--yes", "--days", "91", d.requestLink())
		p.mustRun("vault", "add", "health", "--class", "Health")
		p.expectExit(program.ExitUsage, "strand health has no class, or a data class", "grant", "approve", "--yes", "--strand", "health",
			d.requestLink())
		p.expectStdout("https://shop.example/back?state=s&error=access_denied", "grant", "deny", d.requestLink())

		// A link still works if line wrapping has split it into several arguments.
		wrapped := d.requestLink()
		p.mustRun("grant", "deny", wrapped[:80], wrapped[80:160], wrapped[160:])
		p.expectExit(program.ExitOK, "no grant in force: --all", "grant", "list")
		p.expectGrants()

		// A suspended company gets no new grant, and "grant list --check" flags its existing grant.
		d.approve(p)
		d.setStatus(d.shop.ID, "suspended")
		p.expectExit(program.ExitRefused, "grantee-inactive", "grant", "approve", "--yes", d.requestLink())
		p.expectGrants("live")
		p.expectStdoutContains("grantee-inactive", "grant", "list", "--check")
	})
}

func TestWalletDetectsForgedReceiptsAndGrants(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		v := d.addVault("Vault")
		next := d.addVault("Next Vault")
		p, _ := d.addHolder(v)
		g := d.approve(p)
		d.expectShopReads(g, "shoes")
		p.mustRun("grant", "revoke", string(d.shop.ID))

		// The receipts are 0 (granted), 1 (read) and 2 (revoked). The vault omits receipt 1.
		v.intercept(rewriteResponses(vault.PathReceipts, func(list string) string {
			return regexp.MustCompile(`(?m)\A(.*\n).*\n`).ReplaceAllString(list, "$1") // drops the read receipt
		}))
		p.expectExit(program.ExitRefused, "the receipts between 0 and 2 are missing", "receipts")

		// The vault puts the signature of receipt 0 on receipt 1.
		v.intercept(rewriteResponses(vault.PathReceipts, func(list string) string {
			signatures := regexp.MustCompile(`\.[\w-]{86}"`).FindAllString(list, -1)
			if len(signatures) < 2 {
				return list
			}
			return strings.Replace(list, signatures[1], signatures[0], 1)
		}))
		p.expectExit(program.ExitRefused, "receipt 1 of grant "+string(g.name)+" is not signed by", "receipts")

		// A malformed line must not hide the receipts after it.
		v.intercept(rewriteResponses(vault.PathReceipts, func(list string) string {
			return strings.Replace(list, `"receipt":"`, `"receipt":"!`, 1)
		}))
		if _, out, _ := p.run(t.Context(), "receipts"); !strings.Contains(out, " read ") {
			t.Errorf("a line that is no receipt has ended the list:\n%s", out)
		}

		// Once the wallet has verified the receipts, it notices if they vanish.
		v.intercept(nil)
		p.expectExit(program.ExitOK, "verified 3 receipts", "receipts")
		v.intercept(rewriteResponses(vault.PathReceipts, func(string) string { return "" }))
		p.expectExit(program.ExitOK, "no longer shows receipt 0", "receipts")

		// The vault lists the revoked grant as live. It also lists a grant that it has forged with its own key.
		v.intercept(rewriteResponses(vault.PathHolder, func(list string) string {
			var held vault.Holder
			d.check(wire.Decode([]byte(list), &held))
			genuine, err := grant.Parse(held.Grants[0].Grant)
			d.check(err)
			genuine.Jti = ""
			forged, err := genuine.Sign(grant.Signer{ID: genuine.Iss, KeyID: genuine.KeyID, Key: v.config.Key})
			d.check(err)
			held.Grants = []vault.Held{{Grant: held.Grants[0].Grant, Status: vault.Live}, {Grant: forged.Text(), Status: vault.Live}}
			text, err := wire.Encode(held)
			d.check(err)
			return string(text)
		}))
		p.expectExit(program.ExitOK, "0 grants went along", "strand", "move", "purchases", "--to", next.id, "--yes")
		p.expectGrants("revoked")
	})
}

func TestRevokeWorksWhileRegistryIsDown(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		p, _ := d.addHolder(d.addVault("Vault"))
		g := d.approve(p)

		// This command caches the proof that the wallet uses once the registry is down.
		p.mustRun("passport", "check")

		p.registryProxy.Close()
		p.expectStdout("shoes", "vault", "get", "purchases/2026.json")
		p.expectExit(program.ExitUnavailable, "country-unreachable", "grant", "approve", "--yes", d.requestLink())
		p.mustRun("grant", "revoke", string(g.name))
		d.expectShopReads(g, "revoked")
	})
}

func TestRecoveryUndoesChangesByStolenDevice(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		thief, id := d.addHolder(d.addVault("Vault")) // the thief has the holder's device
		g := d.approve(thief)
		thiefsGrant := d.approve(thief)

		// The thief destroys a file, replaces the keys, and deactivates the passport.
		thief.upload("purchases/2026.json", "junk")
		thief.mustRun("vault", "rm", "purchases/2026.json")
		thief.mustRun("key", "new", "--name", "his")
		thief.mustRun("key", "new", "--name", "his-auth")
		theft := thief.mustRun("passport", "update", "--yes", "--remove", "auth-1", "--auth-key", "his-auth")
		thief.mustRun("passport", "rotate", "--yes", "--rotation", "his")
		thief.expectExit(program.ExitRefused, "dcann wallet recover at once", "vault", "ls", "purchases")
		thief.mustRun("passport", "deactivate", "--yes", "--key", "his", id)

		// The holder recovers on a new device, with the recovery sheet.
		p := newPerson(t, d.address)
		p.expectExit(program.ExitUsage, "changed the keys that own the passport", "wallet", "recover", thief.file("sheet"))
		p.interceptPosts(dropEachResponseOnce())
		p.expectExit(program.ExitUnavailable, "type it again", "wallet", "recover", "--yes", "--undo", theft, "--keep-keys",
			thief.file("sheet"))
		if got := p.mustRun("wallet", "recover", "--yes", "--undo", theft, thief.file("sheet")); got != id {
			t.Errorf("recovered the passport %s: expected %s", got, id)
		}

		// All keys of the stolen device are removed, so the grants that they signed stop working.
		record := p.mustRun("passport", "show")
		for _, name := range []string{"rotation", "grant", "auth", "his", "his-auth"} {
			key, err := wallet.Dir(thief.file("wallet")).Key(name)
			d.check(err)
			if strings.Contains(record, string(key.Public().Multikey())) {
				t.Errorf("the thief's key %s is still in\n%s", name, record)
			}
		}

		p.expectGrants("key-gone", "key-gone")
		d.expectShopReads(g, "key-gone")

		// By default, "dcann vault undelete" restores the latest version, which is the thief's. The --version flag selects the
		// original, which is the first row of "vault ls --deleted".
		versions := strings.Split(p.mustRun("vault", "ls", "--deleted"), "\n")
		oldest := strings.Fields(versions[1])
		p.mustRun("vault", "undelete", "purchases")
		p.expectStdout("junk", "vault", "get", "purchases/2026.json")
		p.mustRun("vault", "undelete", "purchases/2026.json", "--version", oldest[len(oldest)-2])

		// The holder renews the genuine grant, but not the thief's.
		p.mustRun("grant", "renew", "--yes", string(g.name))
		d.expectShopReads(g, "shoes")
		d.expectShopReads(thiefsGrant, "key-gone")

		// The same sheet still sets up a further device.
		laptop := newPerson(t, d.address)
		laptop.mustRun("wallet", "recover", "--yes", "--keep-keys", thief.file("sheet"))
		laptop.mustRun("vault", "add", "health", "--class", "Health")
		p.upload("health/pulse", "62")
		p.expectStdoutMatches(`has 8 digests.*\n +granted +2 strands`, "passport", "show")
		d.expectShopReads(g, "shoes")
	})
}

// Decoys are random digests that hide how many strands a passport has. If the record is full, new strands replace decoys.
func TestNewStrandReplacesDecoyIfRecordIsFull(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		m := newDeployment(t)
		v := m.addVault("Vault")
		p := newPerson(t, m.address, "safe")

		// Create a passport as another wallet might: one real strand, and decoys up to the limit.
		key, err := wallet.ReadKey(p.file("safe"))
		m.check(err)
		old, err := registry.NewDisclosure(registry.Strand{ID: "old", Provider: registry.ID(v.id), Path: "s/1",
			Visibility: registry.Granted})
		m.check(err)
		d := wallet.Create("xz", rogue.PassportWithKeys(key))
		for len(d.Record.Strands) < registry.MaxStrands-1 {
			d.Record.Strands = append(d.Record.Strands, registry.NewDecoy())
		}

		m.check(d.Pad(key, old))
		op, err := d.Sign(key, time.Now())
		m.check(err)
		c, err := client.New(m.address, client.Options{})
		m.check(err)
		defer c.Close()
		_, err = c.Submit(t.Context(), op.Bytes())
		m.check(err)

		p.mustRun("wallet", "recover", "--yes", "--keep-keys", "--key", p.file("safe"), string(op.ID))
		p.expectExit(program.ExitOK, "only these strands: old at Vault", "vault", "add", "health", "--class", "Health")
		p.mustRun("vault", "add", "purchases", "--class", purchases)
		p.expectStdoutMatches(`\nhealth .*\nold .*\npurchases `, "vault", "ls")
	})
}
