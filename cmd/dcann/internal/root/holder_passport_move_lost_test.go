package root

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/wallet"
)

// emigrant is a holder in a federation whose countries can be restored. Her passport begins in xa, with the rotation keys safe
// and phone. Each country has a backup of that moment.
type emigrant struct {
	*person
	id        string
	urls      map[string]string // by country
	nodes     map[string]backgroundCommand
	decisions int // of the board
}

func newEmigrant(t *testing.T, countries ...string) *emigrant {
	e := &emigrant{urls: map[string]string{}, nodes: map[string]backgroundCommand{}}
	for _, country := range countries {
		e.urls[country] = "http://" + freeAddress(t)
	}
	e.person = newPerson(t, e.urls["xa"])
	e.dir = testkit.SocketDir(t) // cluster init checks the paths of the admin sockets
	for _, key := range []string{"board", "online", "safe", "phone", "next", "thief"} {
		e.runLine("key new --out ./%s", key)
	}

	founders := ""
	for _, country := range countries {
		address := strings.TrimPrefix(e.urls[country], "http://")
		e.runLine("cluster init --dir ./%s --country %[1]s --log-host %[1]s.example --node n1=%s,%s --recovery-window 10s",
			country, freeAddress(t), address)

		// The node gets no port for peers, which would be a real one.
		e.writeFile(country+"/n1/node.yaml", fmt.Sprintf("{country: %s, log-host: %[1]s.example, data: data, policy: policy.jwt, "+
			"checkpoint-key: checkpoint-key.pem, min-free: 1MiB, http: %q, admin: %q}", country, address, freeAddress(t)))
		founders += " --country " + e.entry(country)
	}
	e.runLine("zone init --test --member m=./board --threshold 1 --online-key ./online --need-witnesses 0 --need-auditors 0 "+
		"--reason founders --decision 0 --out ./0.json %s", founders)
	e.runLine("zone sign --key ./board ./0.json")
	e.runLine("zone publish --dir ./zone --key ./online ./0.json")

	e.env = e.words("DCANN_ZONE=./zone DCANN_ZONE_ROOT=./zone/1.root.json DCANN_ZONE_REFRESH=1s DCANN_PROOF_WAIT=1m DCANN_RETRY=1m")
	for _, country := range countries {
		e.start(country)
	}
	e.id = e.runLine("passport create --rotation ./safe,./phone")
	for _, country := range countries {
		e.backUp(country)
	}
	return e
}

// backUp replaces a country's backup.
func (e *emigrant) backUp(country string) {
	rogue.Must(0, os.RemoveAll(e.file(country+".backup")))
	e.runLine("backup --config ./%s/n1/node.yaml --to ./%[1]s.backup", country)
}

// entry writes a country's entry for the root zone, and returns the file.
func (e *emigrant) entry(country string) string {
	text := e.runLine("zone entry --cluster ./%s --operator %[1]s --contact c --endpoint %s", country, e.urls[country])
	return e.writeFile(country+".json", text)
}

func (e *emigrant) start(country string) {
	e.nodes[country] = startCommand(e.t, e.env, e.words("serve --config ./%s/n1/node.yaml", country)...)
	c := rogue.Must(client.New(e.urls[country], client.Options{}))
	defer c.Close()
	testkit.Eventually(e.t, country+" has joined the zone", func() bool {
		about, err := c.Registry(e.t.Context())
		return err == nil && about.Federated && about.CheckpointKey != ""
	})
}

// restore puts a country back to its backup, and has the board list its new log.
func (e *emigrant) restore(country string) {
	e.nodes[country].Stop(os.Interrupt)
	rogue.Must(0, os.RemoveAll(e.file(country+"/n1/data")))

	// A restore records the machine's uptime, so it must see the same clocks as the node: see steadyClocks.
	args := e.words("restore --config ./%s/n1/node.yaml ./%[1]s.backup", country)
	if isVirtual() {
		e.mustRun(args...)
	} else {
		proc.Output(e.t, exec.Command("dcann", args...))
	}
	e.start(country)

	e.decisions++
	e.runLine("zone propose --dir ./zone --country %s --reason restore --decision %d --out ./%[2]d.json",
		e.entry(country), e.decisions)
	e.runLine("zone sign --dir ./zone --zone-root ./zone/1.root.json --key ./board ./%d.json", e.decisions)
	e.runLine("zone publish --dir ./zone --key ./online ./%d.json", e.decisions)
	time.Sleep(5 * time.Second) // virtual time, in which all nodes refresh the zone
}

// in returns the arguments of a subcommand of dcann passport at a country's registry.
func (e *emigrant) in(country, command string) []string {
	return e.words("passport %s --registry %s %s", command, e.urls[country], e.id)
}

func (e *emigrant) do(country, command string) string {
	e.t.Helper()
	return e.mustRun(e.in(country, command)...)
}

// expectFound expects that a new reader finds the passport in a country, and with the key next in place of phone.
func (e *emigrant) expectFound(country string) {
	e.t.Helper()
	answer := e.runLine("resolve -o json --wallet %s %s", e.t.TempDir(), e.id)
	lists := func(name string) bool {
		key := rogue.Must(wallet.ReadKey(e.file(name)))
		return strings.Contains(answer, string(key.Public().Multikey()))
	}
	if !strings.Contains(answer, country+".example/"+country) || !lists("next") || lists("phone") {
		e.t.Errorf("a new reader gets %s: expected the newest keys, from %s", answer, country)
	}
}

const replacePhone = "rotate --key ./safe --rotation ./safe,./next"

func TestMoveLostByOldCountryIsRepeated(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		e := newEmigrant(t, "xa", "xb", "xc")
		e.do("xa", "update --key ./phone --grant-key ./online") // so the repeated move has a shorter history
		e.do("xa", "move --key ./phone --to xb")
		e.do("xb", replacePhone)
		e.do("xb", "move --key ./next --to xc")
		e.restore("xa")

		advice := fmt.Sprintf("dcann passport move --registry %s --to xb %s", e.urls["xa"], e.id)
		for _, command := range []string{"check", "check --accept", "repair --key ./safe", replacePhone, "move --key ./safe --to xc"} {
			e.expectExit(1, advice, e.in("xa", command)...)
		}

		// The removed key counts no more as soon as the transfer is signed.
		e.expectExit(3, "step 1 of 4 is done", e.in("xa", "move --key ./safe --to xb --wait 0")...)
		e.expectFound("xa")

		code, home, said := e.run(t.Context(), e.in("xa", "move --key ./safe --to xb")...)
		if code != program.ExitOK || home != e.urls["xc"] || strings.Contains(said, "WARNING") {
			t.Errorf("the move exits with %d, prints %q and says %s: expected the URL of xc, and no warning", code, home, said)
		}
		e.expectFound("xc")
		e.do("xc", "check")
	})
}

func TestMoveLostByOldCountryIsRepeatedAfterTheft(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		e := newEmigrant(t, "xa", "xb")
		e.do("xa", "move --key ./phone --to xb")
		e.do("xb", replacePhone)
		e.restore("xa")

		theft := e.do("xa", "rotate --wallet ./stolen --key ./phone --rotation ./thief")
		e.do("xa", "recover --key ./safe --rotation ./safe --undo "+theft)
		e.do("xa", "check --wallet ./laptop")
		e.do("xa", "move --key ./safe --to xb")
		e.expectFound("xb")
		e.do("xb", "check")

		// A wallet that knows only the restored history reports the other one as news, and blames no registry.
		e.expectExit(1, "changed, but not by this wallet", e.in("xb", "check --wallet ./laptop")...)
		e.do("xb", "check --wallet ./laptop --accept")
	})
}

func TestMoveLostByNewCountryIsRepeated(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		e := newEmigrant(t, "xa", "xb")
		e.do("xa", "move --key ./phone --to xb")
		e.do("xb", replacePhone)
		e.runLine("resolve --wallet ./company %s", e.id)
		e.restore("xb")

		e.expectExit(program.ExitOK, "dcann passport repair", e.in("xa", "move --key ./safe --to xb")...)
		e.do("xb", "repair --key ./safe")
		e.expectFound("xb")
		e.runLine("resolve --wallet ./company %s", e.id)
		e.do("xb", "check")
	})
}

func TestMoveLostByBothCountriesIsRepeated(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		e := newEmigrant(t, "xa", "xb")
		e.do("xa", "move --key ./phone --to xb")
		e.do("xb", replacePhone)
		e.restore("xa")
		e.restore("xb")

		// The wallet takes no note of a repeated transfer, so she confirms it.
		e.expectExit(program.ExitOK, "dcann passport check --accept", e.in("xa", "move --key ./safe --to xb")...)
		e.do("xb", "check --accept")
		e.expectFound("xb")
	})
}

// A holder whose keys are in a browser, or on a device that the backup lacks, has only her sheet.
func TestMoveLostByOldCountryIsRepeatedWithSheet(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		e := newEmigrant(t, "xa", "xb")
		id := e.runLine("wallet init --sheet ./sheet")
		e.backUp("xa")
		e.runLine("passport move --yes --to xb")
		e.restore("xa")

		e.runLine("wallet recover --wallet ./spare --registry %s --keep-keys --yes ./sheet", e.urls["xa"])
		e.runLine("passport move --wallet ./spare --yes --to xb")
		e.expectStdoutContains("xb.example/xb", e.words("resolve --wallet ./reader %s", id)...)
		e.runLine("passport check --registry %s", e.urls["xb"])
	})
}

func TestMoveBackToRestoredCountryIsRefused(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		e := newEmigrant(t, "xa", "xb")
		e.do("xa", "move --key ./phone --to xb")
		e.do("xb", replacePhone)
		e.restore("xa")

		const refusal = "no longer has the entries with which the passport left it"
		e.expectExit(1, refusal, e.in("xb", "move --key ./safe --to xa")...)
		e.do("xa", "move --key ./safe --to xb")
		e.expectExit(1, refusal, e.in("xb", "move --key ./safe --to xa")...)
		e.expectFound("xb")
	})
}

// The backup has the transfer, so the country closes the passport again, with another salt.
func TestMoveBackAfterSecondClosingIsRefused(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		e := newEmigrant(t, "xa", "xb")
		e.expectExit(3, "step 1 of 4 is done", e.in("xa", "move --key ./phone --to xb --wait 0")...)
		e.backUp("xa")
		e.do("xa", "move --key ./phone --to xb")
		e.do("xb", replacePhone)
		e.restore("xa")
		e.expectExit(1, "country xa cannot take", e.in("xb", "move --key ./safe --to xa")...)

		// The second closing is older than the next log, and must still be excused.
		e.backUp("xa")
		e.restore("xa")
		e.expectFound("xb")
	})
}

func TestMoveThatDestinationLacksHasNotArrived(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		e := newEmigrant(t, "xa", "xb")
		e.do("xa", "move --key ./phone --to xb")
		e.expectExit(3, "step 1 of 4 is done", e.in("xb", "move --key ./safe --to xa --wait 0")...)
		e.restore("xa")

		const refusal = "has not arrived: the log of country xa has other entries"
		e.expectExit(1, refusal, e.in("xb", "move --key ./safe --to xa")...)
		e.eraseRestoredRecord("xa")
		e.expectExit(1, refusal, e.in("xb", "move --key ./safe --to xa")...)
	})
}

// eraseRestoredRecord erases the record that a restore has brought back. It then has more entries than the lost move had.
func (e *emigrant) eraseRestoredRecord(country string) {
	e.do(country, "update --wallet ./other --key ./safe --grant-key ./online")
	e.do(country, "deactivate --wallet ./other --key ./safe --yes")
	time.Sleep(time.Minute) // virtual time, in which the recovery window ends
	e.do(country, "erase --wallet ./other --key ./safe --yes")
}

func TestMoveBackToErasedRecordIsRefused(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		e := newEmigrant(t, "xa", "xb")
		e.do("xa", "move --key ./phone --to xb")
		e.restore("xa")
		e.eraseRestoredRecord("xa")
		e.expectExit(1, "country xa cannot take", e.in("xb", "move --key ./safe --to xa")...)
	})
}

func TestRepairOfLostReturnReachesReadersAbroad(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		e := newEmigrant(t, "xa", "xb")
		e.do("xa", "move --key ./phone --to xb")
		e.do("xb", replacePhone)
		resolve := e.words("resolve --wallet ./company %s", e.id)
		e.mustRun(resolve...)
		e.do("xb", "move --key ./next --to xa")
		e.restore("xa")

		// The key that she removed abroad counts in the restored record, but it repairs nothing.
		e.do("xa", "update --wallet ./stolen --key ./phone --grant-key ./thief")
		time.Sleep(time.Minute) // virtual time, in which the cached answer expires
		e.expectExit(1, "has lost it in a restore", resolve...)

		e.do("xa", "repair --key ./safe")
		e.expectStdoutContains("xa.example/xa", resolve...)
		e.expectExit(1, "an earlier stay that the passport's history lacks", e.in("xa", "move --key ./safe --to xb")...)
	})
}

func TestRepairOfLostReturnWithWeakerKeyReachesReadersAbroad(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		e := newEmigrant(t, "xa", "xb")
		e.do("xa", "move --key ./phone --to xb")
		resolve := e.words("resolve --wallet ./company %s", e.id)
		e.mustRun(resolve...)
		e.do("xb", "move --key ./phone --to xa")
		e.restore("xa")
		time.Sleep(time.Minute) // virtual time, in which the cached answer expires
		e.expectExit(1, "has lost it in a restore", resolve...)

		e.do("xa", "repair --key ./phone")
		e.expectStdoutContains("xa.example/xa", resolve...)
	})
}

// The country that the thief chooses was never restored.
func TestThiefCannotEscapeLostReturnByMovingOn(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		e := newEmigrant(t, "xa", "xb", "xc")
		e.do("xa", "move --key ./phone --to xb")
		e.do("xb", replacePhone)
		resolve := e.words("resolve --wallet ./company %s", e.id)
		e.mustRun(resolve...)
		e.do("xb", "move --key ./next --to xa")
		e.restore("xa")

		e.do("xa", "move --wallet ./stolen --key ./phone --to xc")
		time.Sleep(time.Minute) // virtual time, in which the cached answer expires
		e.expectExit(1, "has lost it in a restore", resolve...)
		e.expectExit(1, "has lost it in a restore", resolve...) // now with a cached answer from xc

		e.do("xc", replacePhone+" --wallet ./spare")
		time.Sleep(time.Minute)
		e.expectStdoutContains("xc.example/xc", resolve...)
	})
}

func TestRepairDoesNotRepeatTransferThatWouldStrand(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		e := newEmigrant(t, "xa", "xb", "xc")
		e.do("xa", "move --key ./phone --to xb")
		e.backUp("xb")
		e.expectExit(3, "step 1 of 4 is done", e.in("xb", "move --key ./safe --to xa --wait 0")...)
		resolve := e.words("resolve --wallet ./company %s", e.id)
		e.mustRun(resolve...)
		e.restore("xb")
		e.restore("xa")
		e.expectExit(1, "stays in country xb. To give the move up, type: dcann passport check --accept "+e.id,
			e.in("xb", "repair --key ./safe")...)

		e.do("xb", "check --accept")
		e.do("xb", replacePhone)
		time.Sleep(time.Minute) // virtual time, in which the cached answer expires
		e.expectStdoutContains("xb.example/xb", resolve...)
		e.do("xb", "move --key ./next --to xc")
	})
}
