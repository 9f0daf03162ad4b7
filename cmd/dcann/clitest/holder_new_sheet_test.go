package clitest

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/holder/sheet"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
)

// sheetKey returns the public key of the recovery sheet in the named file, or "" if the file does not exist.
func (p *person) sheetKey(name string) jws.Multikey {
	text, err := os.ReadFile(p.file(name))
	if err != nil {
		return ""
	}
	return rogue.Must(rogue.Must(sheet.Parse(text)).DerivePrivateKey()).Public().Multikey()
}

// history returns the verified history of a passport.
func (p *person) history(id string) *registry.Replay {
	c := rogue.Must(client.New(p.registryProxy.URL, client.Options{}))
	defer c.Close()
	history, _, err := c.Replay(p.t.Context(), registry.ID(id))
	return rogue.Must(history, err)
}

// expectNoFile checks that no recovery sheet was written to the named file.
func (p *person) expectNoFile(name string) {
	p.t.Helper()
	if _, err := os.Stat(p.file(name)); err == nil {
		p.t.Errorf("the file %s exists: expected none, since that sheet would never work", name)
	}
}

func TestNewSheetInvalidatesOldSheetAndOtherDevices(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		p, id := d.addHolder(d.addVault("Vault"))
		kept := d.approve(p)
		// Save a proof, so that the wallet notices a change made by whoever finds the sheet.
		p.runLine("passport check %s", id)
		finder := p.secondDevice(d)
		findersGrant := d.approve(finder)

		p.resultOf("passport check %s", id).
			expect(program.ExitRefused, "This cannot be undone", "dcann wallet recover --new-sheet", "!undo it with a stronger key")

		const replace = "wallet recover --proof-wait 10s --yes --undo none --new-sheet ./new ./sheet"
		p.resultOf(replace).
			expect(program.ExitOK, "will be removed", "the change is final", "mark it as replaced, and keep it", "!destroy").
			expect(program.ExitOK, "another device had changed the passport", "!not by this wallet", "!WARNING").
			expect(program.ExitOK, "renew it only if you gave it", "!the grant that you gave")
		if text := textOf(p.file("new")); !strings.Contains(text, "Created on 2026-06-10") {
			t.Errorf("the new sheet has no date:\n%s", text)
		}

		// A repeated command signs nothing, and the wallet keeps its keys.
		head := p.history(id).Lineage().Head
		p.resultOf(replace).expect(program.ExitOK, "the change is final", "!to be signed")
		if now := p.history(id).Lineage().Head; now != head {
			t.Errorf("the repeated command has signed %s", now)
		}

		finder.resultOf("vault get purchases/2026.json").expect(program.ExitRefused, "no longer lists", "dcann wallet recover --new-sheet")
		finder.resultOf("passport deactivate --yes %s", id).expect(program.ExitRefused)
		finder.resultOf("wallet recover --yes %s", p.file("sheet")).
			expect(program.ExitRefused, "use a newer sheet", "restore", "somebody else controls the passport, and this sheet cannot recover it")
		finder.resultOf("wallet recover --yes --new-sheet ./his %s", p.file("sheet")).expect(program.ExitRefused, "use a newer sheet")
		finder.expectNoFile("his")

		// On another device, the new sheet recovers the passport and its file. Only the grant that the holder renews works again.
		next := newPerson(t, d.address)
		next.mustRun("wallet", "recover", "--yes", p.file("new"))
		next.expectStdout("shoes", "vault", "get", "purchases/2026.json")
		next.mustRun("grant", "renew", "--yes", string(kept.name))
		d.expectShopReads(kept, "shoes")
		d.expectShopReads(findersGrant, "key-gone")
	})
}

func TestSheetReplacementRejectsInvalidArguments(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, _ := devNode(t)
		p := newPerson(t, address, "key")
		id := p.runLine("wallet init --sheet ./first")
		p.runLine("wallet init --wallet ./other --sheet ./foreign")
		p.runLine("wallet recover --yes --new-sheet ./second ./first")
		p.writeFile("notes", "my notes")
		p.writeFile("empty", "")
		p.writeFile("mistyped", id+strings.Repeat(" abandon", 24))
		head := p.history(id).Lineage().Head

		for flags, want := range map[string]string{
			"--new-sheet ./first ./second":                   "an earlier sheet of this passport",
			"--new-sheet ./first --lost-sheet":               "an earlier sheet of this passport",
			"--new-sheet ./second ./second":                  "the sheet that you are replacing",
			"--new-sheet ./second --lost-sheet":              "is the passport's current sheet",
			"--abandon ./second":                             "needs --new-sheet",
			"--new-sheet ./foreign ./second":                 "another passport",
			"--new-sheet ./notes ./second":                   "never written over",
			"--new-sheet ./empty ./second":                   "never written over",
			"--new-sheet ./mistyped ./second":                "a word is wrong",
			"--new-sheet ./missing/new ./second":             "--new-sheet",
			"--new-sheet= ./second":                          "needs the name of a file",
			"--new-sheet ./new --keep-keys ./second":         "may have added a device",
			"--new-sheet ./new --key ./key " + id:            "dcann passport rotate",
			"--new-sheet ./new --lost-sheet ./second":        "takes no SHEET",
			"--lost-sheet":                                   "needs --new-sheet",
			"--new-sheet ./second --wallet ./unused ./first": "has replaced this one already",
		} {
			p.resultOf("wallet recover --yes %s", flags).expect(program.ExitUsage, want, "!repeat the command")
		}
		if p.history(id).Lineage().Head != head || textOf(p.file("notes")) != "my notes" {
			t.Error("a refused command has changed the passport or a file")
		}

		p.runLine("passport deactivate --yes %s", id)
		p.resultOf("wallet recover --yes --undo none --new-sheet ./new ./second").expect(program.ExitRefused, "is closed")
		p.resultOf("wallet recover --yes --lost-sheet --new-sheet ./new").expect(program.ExitRefused, "is closed")
		p.expectNoFile("new")
	})
}

// For each request that the command sends, the test stops the command twice: once before the registry handles the request, and
// once after.
func TestSheetReplacementSurvivesInterruptionAtEachRequest(t *testing.T) {
	for name, flags := range map[string]string{"seen": "./sheet", "lost": "--lost-sheet"} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				address, _ := devNode(t, func(c *node.Config) { c.CreationsPerHour = -1 })
				step := 0
				for interruptReplacement(t, address, flags, step/2, step%2 == 1) {
					step++
				}
				if step < 8 {
					t.Errorf("only %d interruptions were tried: expected at least 8", step)
				}
			})
		})
	}
}

// interruptReplacement interrupts a sheet replacement at the request with the given index, and then repeats the command. If the
// "handled" argument is true, the registry processes that request before the interruption. The result is false if the command
// sends too few requests to reach the index.
func interruptReplacement(t *testing.T, address, flags string, index int, handled bool) bool {
	p := newPerson(t, address)
	id := p.runLine("wallet init --sheet ./sheet")
	const replace = "wallet recover --yes --new-sheet ./new %s"

	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	backend := httputil.NewSingleHostReverseProxy(rogue.Must(url.Parse(address)))
	var requests atomic.Int64
	proxy := newServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if requests.Add(1) <= int64(index) {
			backend.ServeHTTP(w, r)
			return
		}
		if handled {
			backend.ServeHTTP(httptest.NewRecorder(), r)
		}
		interrupt()
		panic(http.ErrAbortHandler)
	}))
	defer proxy.Close()

	_, _, stderr := p.run(ctx, p.words(replace+" --registry %s", flags, proxy.URL)...)
	if ctx.Err() == nil {
		return false
	}
	when := fmt.Sprintf("after an interruption at request %d (handled: %t)", index, handled)

	// One of the two sheets must work. The command must warn the holder unless it has confirmed that the new sheet works.
	written := p.sheetKey("new")
	first := p.history(id).InForce().Rotation[0]
	if first != written && first != p.sheetKey("sheet") {
		t.Fatalf("%s, neither sheet works: %s", when, stderr)
	}
	confirmed := first == written && strings.Contains(stderr, "the new sheet works")
	if written != "" && !confirmed && !strings.Contains(stderr, "may not work yet") {
		t.Errorf("%s, there is no warning about the new sheet: %s", when, stderr)
	}

	p.resultOf(replace+" --registry %s", flags, address).expect(program.ExitOK, "the new sheet works")
	history := p.history(id)
	if history.InForce().Rotation[0] != p.sheetKey("new") || written != "" && written != p.sheetKey("new") {
		t.Errorf("%s, the repeated command has not listed the sheet that was written first", when)
	}
	if seq := history.Lineage().Seq; seq != 1 {
		t.Errorf("%s, the replacement took %d operations: expected one", when, seq)
	}

	// The replacement is finished, so the new sheet is now the current one. A second replacement with --lost-sheet must refuse to
	// use that same file as the new sheet.
	p.resultOf(replace, "--lost-sheet").expect(program.ExitUsage, "current sheet")

	// An update succeeds only if the wallet still holds a rotation key that the passport lists.
	p.runLine("key new --out ./auth")
	p.runLine("passport update --yes --auth-key ./auth")
	return true
}

func TestSheetIsNotReplacedIfQuotaIsExhausted(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, _ := devNode(t)
		p := newPerson(t, address)
		id := p.runLine("wallet init --sheet ./sheet")

		// Each recovery counts against the passport's daily quota.
		for i := 0; p.tryLine("wallet recover --retry 0 --yes ./sheet") == nil; i++ {
			if i > 500 {
				t.Fatal("the quota has refused no recovery")
			}
		}

		const replace = "wallet recover --retry 0 --yes --new-sheet ./new ./sheet"
		if r := p.resultOf(replace); r.code == program.ExitOK || !strings.Contains(r.stderr, "does not work yet. Keep both sheets") {
			t.Fatalf("over the quota: exit code %d, %s: expected a failure with a warning", r.code, r.stderr)
		}
		if p.history(id).InForce().Rotation[0] != p.sheetKey("sheet") {
			t.Error("the old sheet does not work")
		}
	})
}

func TestReplacedRecoverySheetCanUndoItsReplacement(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, _ := devNode(t)
		p := newPerson(t, address)
		id := p.runLine("wallet init --sheet ./sheet")
		p.runLine("passport check %s", id) // saves a proof, so that the wallet detects the tablet's change
		p.runLine("wallet recover --wallet ./tablet --keep-keys --yes ./sheet")
		before := p.history(id).InForce()

		p.resultOf("wallet recover --wallet ./tablet --yes --lost-sheet --new-sheet ./new").
			expect(program.ExitRefused, "rotation key 3 of 3", "dcann passport rotate")
		p.expectNoFile("new")

		r := p.resultOf("wallet recover -o json --proof-wait 10s --yes --lost-sheet --new-sheet ./new").
			expect(program.ExitOK, string(p.sheetKey("sheet")), "can undo this for 72 hours", "is not final until").
			expect(program.ExitOK, "WARNING: the registry accepted your change. Separately, the record was changed", "!but the record")
		var shown struct{ NewSheet struct{ FinalAt time.Time } }
		rogue.Must(0, json.Unmarshal([]byte(r.stdout), &shown))
		if left := time.Until(shown.NewSheet.FinalAt); left < 71*time.Hour || left > 72*time.Hour {
			t.Errorf("the change is final in %v: expected 72 hours", left)
		}

		want := before.Clone()
		want.Rotation[0] = p.sheetKey("new")
		if got := p.history(id).InForce(); !slices.Equal(got.Rotation, want.Rotation) || len(got.Keys) != len(want.Keys) {
			t.Errorf("the record is %+v: expected %+v", got, want)
		}

		replacement := p.history(id).Lineage().Head

		// The new sheet signs a second replacement, but the lost sheet can still undo both replacements.
		p.resultOf("wallet recover --yes --undo none --new-sheet ./third ./new").expect(program.ExitOK, "is not final until")
		p.resultOf("wallet recover --yes --undo none ./sheet").expect(program.ExitRefused, "does not undo that", "!cannot recover it")
		p.resultOf("wallet recover --yes --undo %s ./sheet", replacement).expect(program.ExitOK, "were undone")

		// Add a sheet to a passport that has none. No key can undo that change.
		p.runLine("key new --out ./only")
		bare := p.runLine("passport create --rotation ./only")
		p.env = []string{"DCANN_WALLET=" + p.file("bare")}
		p.runLine("wallet recover --yes --key ./only %s", bare)
		p.runLine("passport rotate --yes --key ./only --rotation rotation %s", bare)
		p.resultOf("wallet recover --yes --lost-sheet --new-sheet ./added").expect(program.ExitOK, "has no sheet", "the change is final")
		if rotation := p.history(bare).InForce().Rotation; len(rotation) != 2 || rotation[0] != p.sheetKey("added") {
			t.Errorf("the rotation keys are %v: expected the new sheet and the device", rotation)
		}
	})
}

func TestRecoveryWarnsIfKeyOutranksRecoverySheet(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, _ := devNode(t)
		p := newPerson(t, address)
		id := p.runLine("wallet init --sheet ./sheet")
		p.resultOf("wallet recover --yes ./sheet").expect(program.ExitOK, "!outranks")

		thief := p.runLine("key new --out ./thief")
		rotation := p.history(id).InForce().Rotation
		p.runLine("passport rotate --yes --rotation %s,%s,%s", thief, rotation[0], rotation[1])

		// With --undo none, the passport still lists the thief's key, as it would after the recovery window has ended.
		p.resultOf("wallet recover --yes --undo none ./sheet").expect(program.ExitOK, "the key "+thief+" outranks", "--new-sheet", "72 hours")
		p.resultOf("wallet recover --yes --undo none --new-sheet ./new ./sheet").
			expect(program.ExitOK, "is not final until", "whoever has the key "+thief)
		if p.history(id).InForce().Entitled(jws.Multikey(thief)) {
			t.Error("the replacement has kept the stronger key")
		}
	})
}

func TestNonInteractiveRecoveryRequiresUndoFlag(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		thief, id := d.addHolder(d.addVault("Vault"))
		thief.runLine("strand edit --visibility public purchases")
		published := string(thief.history(id).Lineage().Head)

		p := newPerson(t, d.address)
		command := "dcann wallet recover --yes " + thief.file("sheet")
		for _, flags := range []string{"", " --keep-keys", " --new-sheet " + p.file("new")} {
			p.resultOf("wallet recover --yes %s%s", thief.file("sheet"), flags).
				expect(program.ExitUsage, command+flags+" --undo none", "including a thief's",
					command+strings.TrimSuffix(flags, " --keep-keys")+" --undo "+published) // the suggested undo omits --keep-keys
		}
		if head := string(thief.history(id).Lineage().Head); head != published {
			t.Fatalf("a refused recovery has signed %s", head)
		}
		p.expectNoFile("new")

		p.runLine("wallet recover --yes %s --undo %s", thief.file("sheet"), published)
		p.expectStdoutMatches(`granted +1 strand`, "passport", "show")
	})
}

func TestUndoingMoveWarnsThatGrantAtNewVaultEnds(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.laptop.mustRun(d.moveArgs()...)
		paper := rogue.Must(sheet.Parse([]byte(textOf(d.laptop.file("sheet")))))
		move := d.laptop.history(string(paper.Passport)).Lineage().Head

		d.laptop.resultOf("wallet recover --yes --undo %s ./sheet", move).
			expect(program.ExitOK, "cannot be kept, because its strand is no longer at Next Vault", "!dcann grant renew")
	})
}
