package clitest

import (
	"encoding/json/v2"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/federation/board"
	"github.com/dcann/dcann/internal/testkit/rogue"
)

// zoneBoard is the board of a root zone that lists the country xa.
type zoneBoard struct{ *emigrant }

// writeEntry waits a minute, runs "zone entry" for xa with the given flags, and returns the path of the saved entry.
func (b zoneBoard) writeEntry(name, flags string) string {
	time.Sleep(time.Minute)
	return b.writeFile(name+".entry", b.runLine("zone entry --cluster ./xa --endpoint %s %s", b.urls["xa"], flags))
}

func (b zoneBoard) propose(entry string) commandResult {
	time.Sleep(time.Minute)
	b.decisions++
	return b.resultOf("zone propose --dir ./zone --reason r --decision %d --out ./%[1]d.json --country %s", b.decisions, entry)
}

// The decide method proposes, signs and publishes an entry. It returns the new zone's listing of xa. The proposal's output must
// match each text in "says".
func (b zoneBoard) decide(entry string, says ...string) *federation.Country {
	b.t.Helper()
	b.propose(entry).expect(program.ExitOK, says...)
	b.runLine("zone sign --dir ./zone --zone-root ./zone/1.root.json --key ./board ./%d.json", b.decisions)
	b.runLine("zone publish --dir ./zone --key ./online ./%d.json", b.decisions)
	time.Sleep(5 * time.Second) // let the node refresh the zone
	return rogue.Must(board.OpenPublishedZone(federation.Dir(b.file("zone")), nil)).Find("xa")
}

func (b zoneBoard) changePolicy(flags string) {
	b.runLine("policy next --out ./policy-%d.jwt %s", b.decisions, flags)
	b.runLine("policy submit --yes --config ./xa/n1/node.yaml ./policy-%d.jwt", b.decisions)
}

func expectKeys(t *testing.T, c *federation.Country, logs, accreditation int) {
	t.Helper()
	if got := strings.Count("\n"+c.LogLines(), "\nlog "); got != logs || len(c.Accreditation) != accreditation {
		t.Errorf("the zone has %d log keys and %d accreditation keys, want %d and %d", got, len(c.Accreditation), logs, accreditation)
	}
}

func TestZoneEntryLeavesUnmentionedKeysAndFieldsUnchanged(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		b := zoneBoard{newEmigrant(t, "xa")}
		witness := b.runLine("witness key --key ./phone --name witness.xa.example") + "@http://127.0.0.1:1"
		keys := b.writeEntry("keys", "--add-checkpoint-key ./next --add-accreditation-key ./safe --cosigner "+witness)
		b.resultOf("zone propose --dir ./zone --out ./none.json --country %s", keys).expect(program.ExitUsage, "with --decision")
		b.decide(keys)

		// A later entry that changes only the contact keeps the two added keys in the zone, although no policy lists them yet.
		c := b.decide(b.writeEntry("routine", "--contact desk"), "which its entry does not list")
		expectKeys(t, c, 2, 2)
		if c.Cosigner.Key == "" || c.Operator != "xa" || c.Contact != "desk" {
			t.Errorf("got %+v, want the cosigner and the operator as before, and the new contact", c)
		}

		// An entry written by release 0.19.0 or by hand does not say whether an omitted key should be dropped, so it needs
		// --overwrite.
		listed := *c
		listed.Logs = listed.Logs[:1]
		byHand := b.writeFile("by-hand.entry", string(rogue.Must(json.Marshal(listed))))
		b.propose(byHand).expect(program.ExitUsage, "omits the key", "--drop-key", "--overwrite")
		b.propose(byHand+" --overwrite").expect(program.ExitOK, "retired log key")

		for _, inUse := range []string{"./xa/accreditation.pem", "./xa/n1/checkpoint-key.pem"} {
			b.resultOf("zone entry --cluster ./xa --endpoint %s --drop-key %s", b.urls["xa"], inUse).expect(program.ExitUsage, "still uses")
		}
		c = b.decide(b.writeEntry("drop", "--drop-key ./next --drop-cosigner"))
		expectKeys(t, c, 1, 2)
		if c.Cosigner.Key != "" {
			t.Errorf("the zone still has the cosigner %s", c.Cosigner.Key)
		}

		// A key that a signed policy withdraws is dropped from the zone.
		b.changePolicy("--key ./xa/accreditation.pem --withdraw ./xa/accreditation.pem --accreditation ./safe")
		expectKeys(t, b.decide(b.writeEntry("withdrawn", "")), 1, 1)
	})
}

// The first policy lists no checkpoint key, and the second lists only a new one. The original key thus appears in no policy, but
// the zone entry must still retire it.
func TestZoneEntryRetiresKeyAbsentFromAllPolicies(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		b := zoneBoard{newEmigrant(t, "xa")}
		c := b.decide(b.writeEntry("add", "--add-checkpoint-key ./next"))
		first, next := c.Logs[0].Key, c.Logs[1].Key
		b.changePolicy("--key ./xa/accreditation.pem --checkpoint " + next)
		b.writeFile("xa/n1/checkpoint-key.pem", string(rogue.Must(os.ReadFile(b.file("next")))))
		b.nodes["xa"].SignalAndWait(os.Interrupt)
		b.start("xa")

		c = b.decide(b.writeEntry("replaced", ""), "retired log key")
		if keys := c.LogLines(); strings.Contains("\n"+keys, "\nlog "+first) || !strings.Contains(keys, next) {
			t.Errorf("the zone has the keys %s, want only %s", keys, next)
		}

		// A key that was added for the next rotation is not in the policy either, but must stay in the zone.
		b.decide(b.writeEntry("third", "--add-checkpoint-key ./safe"))
		expectKeys(t, b.decide(b.writeEntry("routine", "--contact desk")), 2, 1)
	})
}

func TestOutdatedZoneEntryCannotUndoLaterBoardDecision(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		b := zoneBoard{newEmigrant(t, "xa")}
		oldContact := b.writeEntry("old-contact", "--contact first")
		spareKey := b.writeEntry("spare", "--add-accreditation-key ./safe")
		b.decide(b.writeEntry("new-contact", "--contact second"))
		b.propose(oldContact).expect(program.ExitUsage, "would undo the change of its contact", "--overwrite")
		b.propose(oldContact+" --overwrite").expect(program.ExitOK, `"first"`) // the outdated contact is proposed anyway

		// This entry is just as old, but is accepted because it does not touch the contact.
		if c := b.decide(spareKey); c.Contact != "second" || len(c.Accreditation) != 2 {
			t.Errorf("got %+v, want the second contact and the spare key", c)
		}

		b.decide(b.writeEntry("drop", "--drop-key ./safe"))
		b.propose(spareKey).expect(program.ExitUsage, "would revive the accreditation key")

		routine := b.writeEntry("routine", "--contact third")
		b.restore("xa")
		b.propose(routine).expect(program.ExitUsage, "would revive the key xa.example/xa+", "--overwrite")
		b.propose(b.writeEntry("offline", "--offline --drop-cosigner")).expect(program.ExitUsage, "made while the nodes run")
	})
}

// The policy allows only the old log's key, so the restored node cannot publish its new log. The policy that withdrew the stolen
// key therefore cannot be verified. The proposal must warn that the zone still lists that key.
func TestZoneProposalAfterRestoreWarnsOfWithdrawnKey(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		b := zoneBoard{newEmigrant(t, "xa")}
		c := b.decide(b.writeEntry("spare", "--add-accreditation-key ./safe"))
		stolen := c.Accreditation[0]
		b.changePolicy("--key ./xa/accreditation.pem --withdraw ./xa/accreditation.pem --accreditation ./safe --checkpoint " + c.Logs[0].Key)
		b.backUp("xa")
		b.restoreNode("xa")
		startCommand(t, b.env, b.words("serve --config ./xa/n1/node.yaml")...)

		b.propose(b.writeEntry("restored", "")).expect(program.ExitOK, fmt.Sprintf("key %s, which its nodes no longer claim", stolen))
		c = b.decide(b.writeEntry("dropped", "--drop-key "+string(stolen)), "!no longer claim")
		expectKeys(t, c, 1, 1)
		if slices.Contains(c.Accreditation, stolen) {
			t.Errorf("the zone still has the withdrawn key %s", stolen)
		}
	})
}

func TestSuccessorOperatorDoesNotInheritZoneKeys(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		b := zoneBoard{newEmigrant(t, "xa")}
		witness := b.runLine("witness key --key ./phone --name witness.xa.example") + "@http://127.0.0.1:1"
		spare := b.decide(b.writeEntry("spare", "--add-accreditation-key ./safe --cosigner "+witness)).Accreditation[1]

		log := strings.Fields(b.runLine("trust --key ./next --origin heir.example/xa/5"))[1]
		c := b.decide(b.writeFile("heir.entry", fmt.Sprintf(`{"code": "xa", "operator": "heir", "contact": "c", "endpoints": [%q],
			"logs": [{"key": %q, "successor": %q}], "accreditationKeys": [%[3]q]}`, b.urls["xa"], log, spare)), "!loses the accreditation key")
		expectKeys(t, c, 1, 1)
		if c.Cosigner.Key != "" {
			t.Errorf("the successor has inherited the cosigner %s", c.Cosigner.Key)
		}
	})
}
