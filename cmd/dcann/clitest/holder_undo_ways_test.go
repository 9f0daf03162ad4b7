package clitest

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/holder/sheet"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/resolver"
)

// undoWay is one way to undo a change from the command line.
type undoWay struct {
	name   string
	source string // the Go file that builds the undo operation

	// The "undo" callback reverses the operation "op" from a new device. The device's directory contains the files "sheet" and
	// "safe.pem". The callback first runs the command without saying which keys to keep, as a hasty user would. It then follows
	// the program's advice.
	undo func(p *person, id, op string, wasThief bool)
}

var undoWays = []undoWay{
	{"wallet recover", "apps/holder/recovery.go", func(p *person, _, op string, wasThief bool) {
		refusal := p.resultOf("wallet recover --yes --keep-keys ./sheet").expect(program.ExitUsage, "add --keep-keys")
		args := refusal.advised("to undo the change")
		args[len(args)-1] = op
		if !wasThief {
			args = append(args, "--keep-keys")
		}
		p.mustRun(args...)
	}},
	{"wallet recover at a terminal", "apps/holder/recovery.go", func(p *person, _, op string, wasThief bool) {
		line := "wallet recover --keep-keys ./sheet"
		// The prompts ask about the holder's strand, the theft, the recovery and a grant, in that order.
		answers := "yes\nno\nyes\nno"
		if !wasThief {
			line += " --undo " + op
			answers = "yes"
		}
		p.typeAtTerminal(answers, p.words("%s", line)...).expect(program.ExitOK)
	}},
	{"passport recover", "cmd/dcann/internal/commands/passportcmd/recover.go", func(p *person, id, op string, wasThief bool) {
		p.mustRun(chooseKeys(p.resultOf("passport recover --yes --key ./safe.pem --undo %s %s", op, id), wasThief)...)
	}},
	{"passport recover offline", "cmd/dcann/internal/commands/passportcmd/recover.go", func(p *person, id, op string, wasThief bool) {
		p.mustRun(chooseKeys(p.resultOf("passport recover --unsigned ./change.json --undo %s %s", op, id), wasThief)...)
		p.runLine("sign --yes --key ./safe.pem --out ./signed.txt ./change.json")
		p.runLine("submit ./signed.txt")
	}},
}

// repairSource is the Go file that builds the undo operation for "passport repair" and "org repair". Those commands need a
// restore, so they have a separate test.
const repairSource = "cmd/dcann/internal/commands/recordcmd/repair.go"

// chooseKeys checks that a command refused to sign because the choice of keys to keep was unclear. The refusal suggests two
// commands: one for a theft, and one for the holder's own mistake. chooseKeys returns the first if wasThief is true, and
// otherwise the second.
func chooseKeys(refusal commandResult, wasThief bool) []string {
	refusal.t.Helper()
	refusal.expect(program.ExitUsage, "nothing was signed")
	if wasThief {
		return refusal.advised("if a thief")
	}
	return refusal.advised("if only you")
}

// undoClosing deactivates a new passport from the laptop, and undoes the deactivation on a new device in the given way.
func undoClosing(t *testing.T, way undoWay, wasThief bool) (d *deployment, laptop *person, id string, g grantRef) {
	d = newDeployment(t)
	laptop, id = d.addHolder(d.addVault("Vault"))
	g = d.approve(laptop)
	op := laptop.runLine("passport deactivate --yes %s", id)

	p := newPerson(t, d.address)
	paper := rogue.Must(sheet.Parse([]byte(textOf(p.writeFile("sheet", textOf(laptop.file("sheet")))))))
	key := rogue.Must(paper.Key(p.history(id).InForce().Rotation))
	p.writeFile("safe.pem", string(rogue.Must(key.PEM())))

	way.undo(p, id, op, wasThief)
	p.runLine("prove %s", id)
	return d, laptop, id, g
}

func TestEveryUndoCommandRemovesKeysOfStolenDevice(t *testing.T) {
	t.Parallel()
	for _, way := range undoWays {
		t.Run(way.name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				d, stolen, id, g := undoClosing(t, way, true)
				for _, line := range []string{"vault get purchases/2026.json", "grant approve --yes " + d.requestLink(),
					"passport deactivate --yes " + id} {
					stolen.resultOf("%s", line).expect(program.ExitRefused, "!shoes")
				}
				if record := stolen.history(id).InForce(); len(record.Keys) > 2 || len(record.Rotation) > 2 {
					t.Errorf("the passport has %+v: expected at most the sheet and the new device", record)
				}
				if strings.HasPrefix(way.name, "passport") { // "passport recover" does not notify the vaults
					time.Sleep(resolver.DefaultRefresh + 5*time.Second)
				}
				if !strings.Contains(way.name, "terminal") { // at the terminal, the holder revoked the grant
					d.expectShopReads(g, "key-gone")
				}
			})
		})
	}
}

func TestUndoingOwnMistakeKeepsAllDevices(t *testing.T) {
	t.Parallel()
	for _, way := range undoWays {
		t.Run(way.name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				d, laptop, _, g := undoClosing(t, way, false)
				laptop.expectStdout("shoes", "vault", "get", "purchases/2026.json")
				laptop.runLine("strand edit purchases --tag groceries")
				d.expectShopReads(g, "shoes")
			})
		})
	}
}

// A passport has at most five rotation keys, so an undo on a device whose key is already listed must not add another key.
func TestUndoOnSameDeviceAddsNoKey(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		laptop, id := d.addHolder(d.addVault("Vault"))
		g := d.approve(laptop)
		before := laptop.history(id).InForce()

		op := laptop.runLine("passport deactivate --yes %s", id)
		laptop.runLine("wallet recover --yes --keep-keys --undo %s ./sheet", op)
		after := laptop.history(id).InForce()
		if !slices.Equal(after.Rotation, before.Rotation) || len(after.Keys) != len(before.Keys) {
			t.Errorf("the passport has %+v: expected the keys of %+v", after, before)
		}
		d.expectShopReads(g, "shoes")

		laptop.runLine("strand remove --yes --id purchases")
		laptop.resultOf("vault undelete purchases").expect(program.ExitOK, "in your passport again")

		// After a theft, the device's keys must be replaced, because the thief may have copied them.
		op = laptop.runLine("passport deactivate --yes %s", id)
		laptop.runLine("wallet recover --yes --undo %s ./sheet", op)
		if laptop.history(id).InForce().Entitled(before.Rotation[1]) {
			t.Error("the device's former rotation key is still in force")
		}
	})
}

// After a restore, someone signs a change with the key "phone", and the repair undoes that change. The record that the repair
// brings back lists "phone" too. That key may have been stolen, so the repair must ask whether to keep it.
func TestRepairAsksWhetherToKeepSuspectKey(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		e := newEmigrant(t, "xa")
		type record struct {
			of, addKey, id string
			wasThief       bool
		}
		var records []record
		for _, wasThief := range []bool{true, false} {
			passport := e.runLine("passport create --rotation ./safe,./phone --grant-key ./online")
			org := e.runLine("org create --rotation ./safe,./phone --sign-key ./online --name Shop%t --role attestor", wasThief)
			records = append(records, record{"passport", "--auth-key", passport, wasThief}, record{"org", "--sign-key", org, wasThief})
		}
		e.backUp("xa")
		for _, r := range records {
			e.runLine("%s update --yes --key ./safe %s ./next %s", r.of, r.addKey, r.id)
		}
		e.restore("xa")

		for _, r := range records {
			usePhone := func() error {
				return e.tryLine("%s update --yes --wallet %s --key ./phone %s ./thief %s", r.of, t.TempDir(), r.addKey, r.id)
			}
			rogue.Must(0, usePhone())
			e.mustRun(chooseKeys(e.resultOf("%s repair --yes --key ./safe %s", r.of, r.id), r.wasThief)...)

			if keys := e.history(r.id).InForce().Keys; (len(keys) == 0) != r.wasThief {
				t.Errorf("%+v lists the keys %v", r, keys)
			}
			if err := usePhone(); (err != nil) != r.wasThief {
				t.Errorf("%+v: a change by the key phone gives %v", r, err)
			}
		}
	})
}

func TestEverySourceFileWithUndoLogicIsTested(t *testing.T) {
	t.Parallel()
	const root = "../../.."
	drafts := regexp.MustCompile(`wallet\.Recover\(|Loss\.Repair\(`)
	for _, dir := range []string{"apps", "cmd"} {
		rogue.Must(0, fs.WalkDir(os.DirFS(root), dir, func(path string, _ fs.DirEntry, err error) error {
			isCode := strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go")
			isTested := path == repairSource || slices.ContainsFunc(undoWays, func(way undoWay) bool { return way.source == path })
			if isCode && !isTested && drafts.MatchString(textOf(filepath.Join(root, path))) {
				t.Errorf("%s undoes operations: ask with recordcmd.KeyChoice whether it was a thief, and add a row to undoWays", path)
			}
			return err
		}))
	}
}

func TestReplacingAnotherDevicesKeyAsksWhichKeysToKeep(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, _ := devNode(t)
		p := newPerson(t, address, "safe", "phone", "next", "last", "grant", "auth")
		id := p.runLine("passport create --rotation ./safe,./phone --grant-key ./grant --auth-key ./auth")

		p.resultOf("passport rotate --yes --key ./phone --rotation ./safe,./next %s", id).expect(program.ExitOK, "stay listed")

		const lost = "passport rotate --yes --key ./safe --rotation ./safe,./last "
		p.resultOf(lost+"--remove grant-1 %s", id).expect(program.ExitUsage, "auth-1 (auth)", "!grant-1 (grant)")
		p.mustRun(chooseKeys(p.resultOf(lost+"%s", id), true)...)
		if keys := p.history(id).InForce().Keys; len(keys) > 0 {
			t.Errorf("the passport lists %v: expected no keys", keys)
		}
	})
}

func TestUndoingStrandChangeRestoresFilesAndGrants(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		theft  func(*twoDevices) []string
		grants int // the number of grants that have not ended
	}{
		"removed": {func(*twoDevices) []string { return []string{"vault", "remove", "--yes", "purchases"} }, 0},
		"moved":   {(*twoDevices).moveArgs, 1},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				d := newTwoDevices(t)
				d.laptop.mustRun(c.theft(d)...)
				id := string(rogue.Must(sheet.Parse([]byte(textOf(d.laptop.file("sheet"))))).Passport)

				p := newPerson(t, d.address)
				p.runLine("wallet recover --yes --undo %s %s", p.history(id).Lineage().Head, d.laptop.file("sheet"))
				p.expectStdout("shoes", "vault", "get", "purchases/2026.json")
				p.upload("purchases/new", "boots")

				// Remove the saved grants, to simulate a device that did not run the recovery.
				rogue.Must(0, os.RemoveAll(p.file("wallet/grants")))
				if found := strings.Count(p.runLine("grant list"), "Corner Shop"); found != c.grants {
					t.Fatalf("grant list shows %d grants, want %d", found, c.grants)
				}
				if c.grants > 0 {
					p.mustRun("grant", "revoke", "Corner Shop")
					p.expectGrants("replaced", "revoked")
				}
			})
		})
	}
}

func TestFirstPassportCheckReportsUndoableKeyRotation(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, _ := devNode(t)
		p := newPerson(t, address, "safe", "phone", "thief")
		id := p.runLine("passport create --rotation ./safe,./phone")
		hook := p.writeFile("tell", "#!/bin/sh\necho \"$1\" >> "+p.file("told")+"\n")
		rogue.Must(0, os.Chmod(hook, 0o700))
		check := func(wallet, hook string) commandResult {
			return p.resultOf("passport check --wallet ./%s --hook %s %s", wallet, hook, id)
		}

		check("early", hook).expect(program.ExitOK)
		p.expectNoFile("told")

		p.runLine("passport rotate --yes --key ./phone --rotation ./thief %s", id)
		check("timer", "false").expect(program.ExitRefused, "you were not notified")
		check("timer", hook).expect(program.ExitOK, "to undo this")
		check("timer", hook).expect(program.ExitOK, "!to undo this")
		if told := textOf(p.file("told")); told != "Your data passport was changed: 71 hours left to undo it\n" {
			t.Errorf("the hook got %q: expected one notice of the theft", told)
		}
	})
}
