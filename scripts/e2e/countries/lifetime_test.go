//go:build e2e && linux

package countries

import (
	"encoding/json/v2"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/federation/board"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/wire"
)

// TestLookupsStayCorrectThroughoutFederationLifetime runs the manual's procedures in sequence on one federation, while resolvers
// are queried for passports. It fails on a wrong result, or on an outage that does not end. With -v, it prints the length of the
// lookup outage in each step.
func TestLookupsStayCorrectThroughoutFederationLifetime(t *testing.T) {
	testkit.SkipIfShort(t)
	withNetwork(t, false, func(n *network) {
		f := foundFederation(t, n)
		defer f.lookups.stop()

		f.step("admit the second country", func() { f.admit("") })
		f.step("admit the third country", func() { f.admit("--need-witnesses 2") })
		f.step("add a spare accreditation key", f.addSpareKey)
		f.step("publish two overlapping entries", f.publishOverlappingEntries)
		f.step("rotate the checkpoint key", f.rotateCheckpointKey)
		f.step("rebuild a voter", f.rebuildVoter)
		f.step("replace an auditor's key", f.replaceAuditorKey)
		f.step("withdraw a key", f.withdrawKey)
		f.step("restore", f.restoreAfterRotation)
		f.step("take over", f.takeOver)
		f.step("add the successor's spare key", f.addSpareKey)
		f.step("restore the successor", f.restoreAfterTakeover)
	})
}

// lifetime is a federation whose first country goes through the manual's procedures.
type lifetime struct {
	*network
	t       *testing.T
	lookups *lookups
	auditor *process // audit1, the first of three auditors

	// These describe the first country, under its current operator.
	first   *country
	cluster string // the directory that "dcann cluster init" wrote
	witness string // KEY@URL
	entries int    // number of zone entries generated so far
	waiting string // path of a zone entry that the board has not yet published
}

// foundFederation starts one country with three voters and three auditors, of which two must cosign.
func foundFederation(t *testing.T, n *network) *lifetime {
	f := &lifetime{network: n, t: t, first: n.addCountry(3), cluster: "xa"}
	f.witness = n.cosigner("witness", "xa")

	zone := "--need-witnesses 1"
	for _, name := range []string{"audit3", "audit2", "audit1"} {
		zone += " --auditor " + n.cosigner("audit", name)
	}
	f.auditor = n.processes[len(n.processes)-1]

	// All other servers refresh the root zone once a minute, the default. This resolver refreshes every second, to simulate a
	// server whose refresh happens to come just after each board decision.
	early := n.addResolver("early", "--zone-refresh 1s")
	n.begin(func(*country) string { return "--offline --cosigner " + f.witness }, zone, "")

	f.lookups = &lookups{network: n, resolvers: []*process{n.resolver, early}}
	f.lookups.watch(f.first)
	f.settle()
	return f
}

// The method step runs a procedure, waits until lookups work, and reports the outage.
func (f *lifetime) step(name string, procedure func()) {
	f.lookups.reset()
	procedure()
	f.settle()
	f.t.Logf("%-30s %s%s", name, f.lookups.report(), f.lookups.causes())
}

// settle waits until lookups work after the board's last decision, and then checks that a write succeeds. The write comes last
// because it triggers a checkpoint, and a checkpoint can end an outage. An earlier write could therefore hide an outage that
// would last forever in an idle registry.
func (f *lifetime) settle() {
	f.awaitZone(f.lookups.resolvers[1])
	f.lookups.await()
	for _, c := range f.countries {
		f.awaitZone(c.nodes...)
	}
	f.lookups.changeAndAwait()
}

func (f *lifetime) awaitZone(servers ...*process) {
	for _, p := range servers {
		f.follows(p)
	}
}

// decideWithoutKeyWarning has the board change the zone. It fails the test if the proposal warns about an accreditation key.
func (f *lifetime) decideWithoutKeyWarning(format string, args ...any) {
	flags := fmt.Sprintf(format, args...)
	draft := fmt.Sprintf("draft-%d.json", f.decisions)
	if changes := f.Run("zone propose --dir zone --reason draft --decision 0 --out %s %s", draft, flags); hasKeyWarning(changes) {
		f.Must(errors.New(changes))
	}

	f.decide("%s", flags)
	f.lookups.noteDecision()
}

func hasKeyWarning(changes string) bool {
	return strings.Contains(changes, "loses the accreditation key") || strings.Contains(changes, "gains the accreditation key")
}

// admit adds a country, as in the manual's "Joining a root zone". The new country starts its node and its witness first.
func (f *lifetime) admit(quorum string) {
	started := len(f.processes)
	c := f.addCountry(1)
	witness := f.cosigner("witness", string(c.code))
	for _, p := range f.processes[started:] {
		p.Start()
		f.await(p.url()+wire.PathLive, "")
	}

	entry := f.Run("zone entry --retry 3m --cluster %s --operator %[1]s --contact %[1]s --cosigner %s", c.code, witness)
	f.Must(os.WriteFile(f.Path("entry.json"), []byte(entry), 0o600))
	f.decideWithoutKeyWarning("--country entry.json %s", quorum)

	// Watch the second country too, to measure how admitting the third affects it.
	if len(f.countries) == 2 {
		c.vault = f.newVault(c)
		f.lookups.watch(c)
	}
}

// await waits until a GET of url succeeds with a body that contains text.
func (f *lifetime) await(url, text string) {
	f.until(fmt.Sprintf("%s shows %q", url, text), func() error {
		res, body, err := get(url)
		if err == nil && (res.StatusCode != http.StatusOK || !strings.Contains(string(body), text)) {
			return fmt.Errorf("%s: %.1000s", res.Status, body)
		}
		return err
	})
}

// The method entry generates a zone entry for the first country, as in the manual's "Your zone entry". It returns the file name.
func (f *lifetime) entry(flags string) string {
	f.entries++
	file := fmt.Sprintf("entry-%d.json", f.entries)
	text := f.Run("zone entry --retry 3m --cluster %s %s", f.cluster, flags)
	f.Must(os.WriteFile(f.Path(file), []byte(text), 0o600))
	return file
}

func (f *lifetime) publish(entry string) { f.decideWithoutKeyWarning("--country %s", entry) }

// expectRefused checks that the board's proposal of a zone entry is rejected for the given reason.
func (f *lifetime) expectRefused(entry, reason string) {
	said, err := f.TryRun("zone propose --dir zone --reason draft --decision 0 --out refused.json --country %s", entry)
	if err == nil || !strings.Contains(said+err.Error(), reason) {
		f.Must(fmt.Errorf("zone propose: got %s, %v, want a refusal with %q", said, err, reason))
	}
}

// published returns the first country's entry in the published zone.
func (f *lifetime) published() *federation.Country {
	return rogue.Must(board.OpenPublishedZone(federation.Dir(f.Path("zone")), nil)).Find(f.first.code)
}

// currentLogs returns the keys of the first country's logs that have not ended.
func (f *lifetime) currentLogs() (keys []string) {
	for _, l := range f.published().Logs {
		if !l.Ended {
			keys = append(keys, l.Key)
		}
	}
	return keys
}

// publishOverlappingEntries generates two zone entries, each with a different change, before the board publishes either.
// Publishing the second entry must not undo the first entry's change, or remove the witness.
func (f *lifetime) publishOverlappingEntries() {
	f.Run("key new --out xa/stolen.pem")
	contact := f.entry("--contact desk")
	key := f.entry("--add-accreditation-key xa/stolen.pem")
	f.publish(key)
	f.publish(contact)

	if c := f.published(); c.Contact != "desk" || len(c.Accreditation) != 3 || c.Cosigner.Key == "" {
		f.Must(fmt.Errorf("the zone has %+v, want the new contact, three accreditation keys and the witness", c))
	}
	f.submitPolicy("--accreditation xa/accreditation.pem,xa/accreditation-2.pem,xa/stolen.pem")
}

// withdrawKey follows the manual's "Withdrawing an accreditation key", but does not publish the zone entry. The entry is
// therefore still pending when the registry is lost.
func (f *lifetime) withdrawKey() {
	f.submitPolicy("--accreditation xa/accreditation.pem,xa/accreditation-2.pem --withdraw xa/stolen.pem")
	f.waiting = f.entry("")
}

// config returns the --config flag for node i of the first country.
func (f *lifetime) config(i int) string {
	return fmt.Sprintf("--config %s/n%d/node.yaml", f.cluster, i)
}

// submitPolicy signs the first country's next policy with these flags, and submits it.
func (f *lifetime) submitPolicy(format string, args ...any) {
	f.Run("policy next --retry 3m --registry %s --key %s/accreditation.pem --out policy.jwt %s",
		f.first.nodes[0].url(), f.cluster, fmt.Sprintf(format, args...))
	f.Run("policy submit --yes --retry 3m %s policy.jwt", f.config(0))
	f.Must(os.Remove(f.Path("policy.jwt")))
}

// addSpareKey adds a second accreditation key, as in the manual's "Changing the policy".
func (f *lifetime) addSpareKey() {
	spare := f.cluster + "/accreditation-2.pem"
	f.Run("key new --out %s", spare)

	f.publish(f.entry("--add-accreditation-key " + spare))
	f.submitPolicy("--accreditation %s/accreditation.pem,%s", f.cluster, spare)
}

func (f *lifetime) publicKey(file string) jws.Multikey {
	return rogue.Must(wallet.ReadKey(f.Path(file))).Public().Multikey()
}

// rotateCheckpointKey follows the manual's "Changing the checkpoint key".
func (f *lifetime) rotateCheckpointKey() {
	f.Run("key new --out next-key.pem")
	f.publish(f.entry("--add-checkpoint-key next-key.pem"))
	keys := f.currentLogs()
	f.submitPolicy("--checkpoint %s", strings.Join(keys, ","))

	// An unrelated zone entry must not retire the key that the nodes are about to use.
	f.publish(f.entry("--contact operations"))

	key := rogue.Must(os.ReadFile(f.Path("next-key.pem")))
	for i, p := range f.first.nodes {
		f.Must(os.WriteFile(f.Path(fmt.Sprintf("xa/n%d/%s", i, node.CheckpointKeyFile)), key, 0o600))
		f.Run("cluster check %s --without n%d --retry 3m", f.config(i), i)
		p.Shutdown()
		p.Start()
		f.Run("health --retry 3m %s", p.url())
	}

	f.submitPolicy("--checkpoint %s", keys[1])
	f.publish(f.entry(""))
	if now := f.currentLogs(); !slices.Equal(now, keys[1:]) {
		f.Must(fmt.Errorf("the zone has the checkpoint keys %s, want only %s", now, keys[1]))
	}
}

// rebuildVoter wipes a voter and adds it to the cluster again, as in the manual's "Rebuilding a server". While the node catches
// up, it replays Raft entries from a time when only the old checkpoint key was allowed.
func (f *lifetime) rebuildVoter() {
	lost := f.first.nodes[2]
	lost.Kill()
	f.Must(os.RemoveAll(f.Path("xa/n2/data")))

	lost.Start()
	f.Run("cluster join %s --retry 1m n2=%s", f.config(0), lost.peer)
}

// replaceAuditorKey replaces the key of an auditor whose disk is still trusted, so the auditor keeps its audit progress.
func (f *lifetime) replaceAuditorKey() {
	f.auditor.Shutdown()
	f.Must(os.Remove(f.Path("audit1.pem")))
	f.Run("key new --out audit1.pem")

	cosigned := rogue.Must(filepath.Glob(f.Path("audit1-cosigner/*/checkpoint")))
	if len(cosigned) == 0 {
		f.Must(errors.New("the auditor has stored no checkpoint"))
	}
	for _, file := range cosigned {
		f.Must(os.Remove(file))
	}

	f.auditor.Start()
	f.decideWithoutKeyWarning("--auditor %s@%s", f.Run("witness key --key audit1.pem --name audit1.example/cosigner"), f.auditor.url())

	// The new cosignature may appear only after several checkpoints, because the leader waits only briefly for a cosignature that
	// the quorum does not need.
	f.awaitZone(f.first.nodes...)
	f.until("the new key cosigns", func() error {
		f.lookups.changeAndAwait()
		_, metrics, err := get(f.first.nodes[0].url() + wire.PathMetrics)
		if err == nil && !strings.Contains(string(metrics), `dcann_witness_cosigned{witness="auditor:audit1.example/cosigner"} 1`) {
			return errors.New("the published checkpoint lacks its cosignature")
		}
		return err
	})
}

// loseCountry backs the first country up, and stops its nodes. It returns the backup's file.
func (f *lifetime) loseCountry() string {
	file := fmt.Sprintf("%d.backup", f.decisions)
	f.Run("backup --retry 3m %s --to %s", f.config(0), file)
	for _, p := range f.first.nodes {
		p.Kill()
	}
	return file
}

// restoreFrom follows the manual's "Restoring a registry", until the nodes are ready.
func (f *lifetime) restoreFrom(backup string) {
	f.RunInParallel(len(f.first.nodes), func(i int) { f.Run("restore %s %s", f.config(i), backup) })
	for _, p := range f.first.nodes {
		p.Start()
	}
	for _, p := range f.first.nodes {
		f.Run("health --retry 3m %s", p.url())
	}
}

func (f *lifetime) resetAndRestore() {
	backup := f.loseCountry()
	f.RunInParallel(len(f.first.nodes), func(i int) { f.Run("cluster reset %s", f.config(i)) })
	f.restoreFrom(backup)
}

// restoreAfterRotation restores a registry whose policy lists a checkpoint key, and then follows the manual's "The board's
// decision".
func (f *lifetime) restoreAfterRotation() {
	f.resetAndRestore()

	const cause = "the checkpoint key is not allowed"
	for i, p := range f.first.nodes {
		f.await(p.url()+wire.PathReady, cause)
		if status := f.Run("cluster status %s", f.config(i)); !strings.Contains(status, cause) || strings.Contains(status, "silent") {
			f.Must(fmt.Errorf("cluster status does not blame the policy alone:\n%s", status))
		}
	}
	if status, _ := f.TryRun("zone status --retry 0" + follow); !strings.Contains(status, cause) {
		f.Must(fmt.Errorf("zone status does not blame the policy:\n%s", status))
	}

	// The registry's policy cannot be verified yet, so the operator must name the withdrawn key with --drop-key.
	f.decide("--country %s", f.entry("--drop-key xa/stolen.pem"))
	f.lookups.noteDecision()
	f.expectRefused(f.waiting, "would revive")

	f.submitPolicy("--checkpoint %s", f.currentLogs()[0])
	f.expectBothKeys()
}

// takeOver follows the manual's "Taking over a country". The successor has one node, and its own witness.
func (f *lifetime) takeOver() {
	heir := f.add("heir", "serve --config heir/n0/node.yaml --min-free 32MiB --http")
	f.Run("cluster init --dir heir --country xa --log-host heir.example --set policy= --set shutdown-delay=0s --node n0=%s,%s%s",
		heir.peer, heir.address, follow)
	f.witness = f.cosigner("witness", "heir")
	f.processes[len(f.processes)-1].Start()

	backup := f.loseCountry()
	f.cluster = "heir"
	f.first.nodes = []*process{heir}
	f.first.client = rogue.Must(client.New(heir.url(), clientOptions))
	f.restoreFrom(backup)

	f.publish(f.entry("--successor heir/accreditation.pem --operator heir --contact heir --cosigner " + f.witness +
		" --registry " + heir.url()))
	f.awaitZone(heir)
	f.submitPolicy("--successor")
}

// restoreAfterTakeover restores the successor's registry. It needs no new policy, because the successor's policy lists no
// checkpoint key.
func (f *lifetime) restoreAfterTakeover() {
	f.resetAndRestore()
	entry := f.entry("")

	// In practice, the leader stops waiting for cosignatures long before the board decides. To simulate the board's delay, first
	// wait until the new log is published without cosignatures and is idle.
	f.await(f.first.nodes[0].url()+wire.PathCheckpoint, "")
	f.publish(entry)
	f.expectBothKeys()
}

// expectBothKeys checks that the zone has the current operator's two accreditation keys, and no other.
func (f *lifetime) expectBothKeys() {
	var verified struct {
		Zone federation.Countries `json:"zone"`
	}
	f.Must(json.Unmarshal([]byte(f.Run("zone verify -o json"+follow)), &verified))

	want := []jws.Multikey{f.publicKey(f.cluster + "/accreditation.pem"), f.publicKey(f.cluster + "/accreditation-2.pem")}
	if got := verified.Zone.Find(f.first.code).Accreditation; !slices.Equal(got, want) {
		f.Must(fmt.Errorf("the zone has the accreditation keys %s, want %s", got, want))
	}
}
