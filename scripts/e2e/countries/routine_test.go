//go:build e2e && linux

package countries

import (
	"encoding/json/v2"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/registry/wire"
)

// This file has the routine events. Each is done with the commands of the runbook.

// stopCosigners stops a witness and the auditor for more than 30 s. After that time, leaders publish without a cosigner quorum.
//
// The country that runs the witness does not need that witness's cosignature, so it lacks only the auditor's. The other countries
// lack both cosignatures. The auditor restarts 3 s before the witness, so for a moment they lack only the witness's.
func (a *attack) stopCosigners(witness, auditor *process) {
	witness.Kill()
	a.killed(34*time.Second, nil, auditor)
	a.Sleep(3 * time.Second)
	witness.Start()
}

// newKey creates a key file with a unique name, and returns the name.
func (a *attack) newKey() string {
	file := fmt.Sprintf("key-%d.pem", time.Now().UnixNano())
	a.Run("key new --out %s", file)
	return file
}

// rotateProviders rotates the providers' signing keys, which signed all strand acceptances, and then the gate's key.
func (a *attack) rotateProviders() {
	for _, c := range a.countries[:3] {
		end := a.excuses.begin(excuse{cause: providerChanged, country: c.code})
		a.Run("org update --key %s-vault.pem --replace %s %s%s", c.code, a.newKey(), c.vault.id, c.writing())
		a.recovers(c)
		end()
	}
	a.rotateGate()
}

// The method amend makes the board change a country's zone entry, and returns the new entry.
func (a *attack) amend(c *country, edit func(*federation.Country)) (entry federation.Country) {
	file := string(c.code) + ".json"
	a.Must(json.Unmarshal(rogue.Must(os.ReadFile(a.Path(file))), &entry))
	edit(&entry)
	a.Must(os.WriteFile(a.Path(file), rogue.Must(json.Marshal(entry)), 0o600))
	a.decide("--overwrite --country %s", file)
	return entry
}

// listed is the most log keys, or extra accreditation keys, that the test keeps in a country's zone entry.
const listed = 15

func newest[T any](list []T, next T) []T { return append(list[max(0, len(list)-listed+1):], next) }

// nextPolicy signs the country's next policy with these flags, and submits it. It does not wait for other servers to refresh the
// root zone.
func (a *attack) nextPolicy(c *country, format string, args ...any) {
	file := fmt.Sprintf("policy-%d.jwt", a.decisions)
	a.Run("policy next --retry 3m --registry %s --key %s/accreditation.pem --out %s %s", c.nodes[0].url(), c.code, file,
		fmt.Sprintf(format, args...))
	a.until("the next policy of "+string(c.code), func() error {
		_, err := a.TryRun("policy submit --yes --config %s/n0/node.yaml %s", c.code, file)
		return err
	})
}

// changePolicy gives a country a new second accreditation key, and another quota.
func (a *attack) changePolicy(c *country) {
	file := a.newKey()
	a.amend(c, func(e *federation.Country) {
		key := rogue.Must(wallet.ReadKey(a.Path(file))).Public().Multikey()
		e.Accreditation = slices.Concat(e.Accreditation[:1], newest(e.Accreditation[1:], key))
	})

	var withdraw string
	a.until("the policy of "+string(c.code), func() error {
		who, err := c.client.Registry(a.Ctx)
		if err == nil && len(who.Policy.Accreditation) > 1 {
			withdraw = "--withdraw " + string(who.Policy.Accreditation[1])
		}
		return err
	})
	a.nextPolicy(c, "--accreditation %s/accreditation.pem,%s --per-hour %d %s", c.code, file, 1000-a.decisions%100, withdraw)
}

// addLog makes the board add a log to the country's zone entry. The new log has the given key file and timeline number. addLog
// returns the keys of all the country's logs.
func (a *attack) addLog(c *country, file string, timeline uint64) (keys []string) {
	trust := a.Run("trust --key %s --origin %s", file, proof.Origin(string(c.code)+".example", c.code, timeline))
	key := rogue.Must(proof.ParseTrust([]byte(trust + "\n"))).Logs()[0].Keys[0]
	for _, l := range a.amend(c, func(e *federation.Country) { e.Logs = newest(e.Logs, federation.Log{Key: key}) }).Logs {
		keys = append(keys, l.Key)
	}
	return keys
}

// rotateLog changes the checkpoint key of a country that was never restored, in a rolling restart.
func (a *attack) rotateLog(c *country) {
	file := a.newKey()
	keys := a.addLog(c, file, 0)
	a.nextPolicy(c, "--checkpoint %s", strings.Join(keys[len(keys)-2:], ","))
	for i, p := range c.nodes {
		p.Kill()
		a.Must(os.WriteFile(a.Path(fmt.Sprintf("%s/n%d/%s", c.code, i, node.CheckpointKeyFile)),
			rogue.Must(os.ReadFile(a.Path(file))), 0o600))
		p.Start()
		a.awaitOK(p.url() + "/readyz")
	}
}

// restore restores all nodes of a country from a backup. The restore loses one passport update that the resolver had already
// verified. Only lookups of that passport may fail, and only until its holder resubmits the update.
func (a *attack) restore(c *country) {
	a.restoring.Lock()
	defer a.restoring.Unlock()
	at := slices.Index(a.countries, c)
	unchanged := a.people[at]
	loser := a.people[at+3]
	file := fmt.Sprintf("%d.backup", a.decisions)
	a.until("a backup", func() error {
		_, err := a.TryRun("backup --config %s/n0/node.yaml --to %s", c.code, file)
		return err
	})
	a.operate(loser, registry.Update, "")
	lost := loser.signed[len(loser.signed)-1]
	a.shows(loser.id, string(lost.Name))
	oldTimeline := a.timelineAfter(c, 0) // restored nodes report the old timeline until they apply the leader's first entries

	defer a.excuses.begin(excuse{cause: lostChange, passport: loser.id})()
	for _, p := range c.nodes {
		p.Kill()
	}
	a.RunInParallel(len(c.nodes), func(i int) {
		a.Must(os.RemoveAll(a.Path(fmt.Sprintf("%s/n%d/data", c.code, i))))
		a.Run("restore --config %s/n%d/node.yaml %s", c.code, i, file)
		c.nodes[i].Start()
	})
	a.awaitOK(c.nodes[0].url() + "/readyz")
	timeline := a.timelineAfter(c, oldTimeline)
	a.addLog(c, fmt.Sprintf("%s/n0/%s", c.code, node.CheckpointKeyFile), timeline)
	a.shows(unchanged.id, fmt.Sprintf(`/%s/%d"`, c.code, timeline))
	a.shows(loser.id, wire.ProblemBase+string(registry.Unverifiable))
	_, err := c.client.Submit(a.Ctx, lost.Bytes())
	a.Must(err)
	a.shows(loser.id, string(lost.Name))
}

// timelineAfter waits until a country reports a higher timeline number than the given one, and returns the new number.
func (a *attack) timelineAfter(c *country, earlier uint64) (timeline uint64) {
	a.until("the next timeline of "+string(c.code), func() error {
		who, err := c.client.Registry(a.Ctx)
		if err != nil {
			return err
		}
		if who.Timeline == nil || who.Timeline.Epoch <= earlier {
			return fmt.Errorf("it has %v", who.Timeline)
		}
		timeline = who.Timeline.Epoch
		return nil
	})
	return timeline
}

// settleLeavers gives the fourth country three passports. It creates two there, and moves the third in from another country. The
// first passport stays behind when the country leaves the root zone.
func (a *attack) settleLeavers() {
	first := a.countries[0]
	fourth := a.countries[3]
	a.leavers = make([]*person, 3)
	a.RunInParallel(3, func(i int) { a.leavers[i] = a.newResident([]*country{fourth, fourth, first}[i], first) })
	guest := a.leavers[2]
	a.relocate(guest, fourth)
	a.shows(guest.id, guest.endpoint(), fmt.Sprintf(`/%s"`, fourth.code))
}

// The method leave suspends a country, moves two passports out, and marks the country as having left. A client with no cached
// state must then still resolve both passports.
func (a *attack) leave(c *country) {
	stays := a.leavers[0]
	movers := a.leavers[1:]
	refused := wire.ProblemBase + string(registry.Suspended)

	end := a.excuses.begin(excuse{cause: suspended, country: c.code})
	a.decide("--status %s=suspended", c.code)
	a.shows(stays.id, refused)

	endLifting := a.excuses.begin(excuse{cause: suspended, country: c.code, lifted: true})
	end()
	a.decide("--status %s=leaving", c.code)
	a.shows(stays.id, stays.endpoint())
	endLifting()
	a.nodesFollow() // the nodes reject the moves until they follow the new zone
	a.RunInParallel(len(movers), func(i int) { a.relocate(movers[i], a.countries[0]) })

	a.excuses.begin(excuse{cause: suspended, country: c.code})
	a.decide("--status %s=left", c.code)
	a.shows(stays.id, refused)
	a.RunInParallel(len(movers), func(i int) {
		a.shows(movers[i].id, movers[i].endpoint(), fmt.Sprintf(`/%s"`, a.countries[0].code))
		a.until("a newcomer's look-up", func() error {
			_, err := a.TryRun("--wallet newcomer-%d resolve %s"+follow, i, movers[i].id)
			return err
		})
	})
}

// nodesFollow waits until all nodes have loaded the board's last decision.
func (a *attack) nodesFollow() {
	for _, c := range a.countries {
		for _, p := range c.nodes {
			a.follows(p)
		}
	}
}

func (n *network) follows(p *process) {
	want := fmt.Sprintf("dcann_zone_version{role=\"targets\"} %d\n", n.decisions+1)
	n.until("the zone at "+p.Name, func() error {
		_, body, err := get(p.url() + "/metrics")
		if err == nil && !strings.Contains(string(body), want) {
			return fmt.Errorf("its metrics lack %q", want)
		}
		return err
	})
}
