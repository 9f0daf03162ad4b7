//go:build e2e && linux

package distance

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

func (r *run) addResolver() {
	r.resolver = r.Site("company").StartResolver("")
	r.addServer(r.resolver)
	r.addForStrangers("the resolver looks up", r.load.lookups, r.resolver.CheckPerson)
}

// coldBatch resolves new passports from all countries in one request.
func (r *run) coldBatch() {
	const each = 30
	ids := make([][]registry.ID, len(r.Countries))
	r.RunInParallel(len(ids), func(i int) {
		for _, p := range r.Countries[i].NewPeople(each, r.people[i][0].provider) {
			ids[i] = append(ids[i], p.ID)
		}
	})

	if failures := r.resolver.Batch(slices.Concat(ids...)); len(failures) > 0 {
		r.t.Errorf("a cold batch: %d of %d lookups FAILED. The first: %v", len(failures), each*len(ids), failures[0])
	}
}

// addCommand adds jobs that run "dcann resolve". All these commands share one wallet directory.
func (r *run) addCommand() {
	r.addForStrangers("dcann resolve", 0, r.commandShows)

	// In the next two jobs, the command must wait for a new checkpoint, which needs cosignatures from the distant witnesses.
	c := r.Countries[0]
	r.addRepeated("dcann resolve of a passport that was just made", func() error {
		p := c.newPerson(c.Vault, 1)
		r.Must(p.submitAcceptance(p.strands[0], nil))
		return r.commandShows(p)
	})
	r.addRepeated("dcann resolve of a passport that does not exist", func() error {
		out, err := r.resolveCommand(registry.NewID(c.Code, registry.OpIDOf([32]byte{})))
		if err == nil || !strings.Contains(out+err.Error(), string(registry.NotFound)) {
			return fmt.Errorf("got %q, %v: expected %s", out, err, registry.NotFound)
		}
		return nil
	})
}

// resolveCommand runs "dcann resolve" with retries disabled, since they would hide failures.
func (r *run) resolveCommand(id registry.ID) (string, error) {
	return r.Site("laptop").TryRun("resolve --retry 0 -o json %s"+ZoneFlags, id)
}

func (r *run) commandShows(p *Person) error {
	out, err := r.resolveCommand(p.ID)
	if err != nil {
		return err
	}
	var record wire.Record
	if err := wire.Decode([]byte(out), &record); err != nil {
		return err
	}
	return p.CheckRecord(record)
}

// addWalletHost adds the wallet's web server, with jobs for the requests that make it query the registries.
func (r *run) addWalletHost() {
	site := r.Site("wallet")
	host := site.serve("wallet-host", site.url(443), "wallet serve --data wallet-host --host-name %s --listen :443"+tlsFlags+ZoneFlags,
		site.host())
	r.addServer(host)

	r.addForStrangers("the wallet's host looks up", 0, host.CheckPerson)
	r.addRepeated("the wallet's host lists vaults", func() error {
		body, err := site.Get(host.URL + "/providers.json")
		if err != nil {
			return err
		}

		var list struct {
			Unreachable []registry.Country `json:"unreachable"`
		}
		if err := wire.Decode(body, &list); err != nil {
			return err
		}
		missing := func(c *Country) bool { return !strings.Contains(string(body), string(c.Vault.ID)) }
		if len(list.Unreachable) > 0 || slices.ContainsFunc(r.Countries, missing) {
			return fmt.Errorf("the list is not whole: %s", body)
		}
		return nil
	})
}
