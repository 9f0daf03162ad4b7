//go:build e2e

package released_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"syscall"
)

// initCluster writes the settings of a registry into a directory named as its country, and returns the URLs of its
// nodes n1, n2 and so on. The recovery window is a second, so that passports can be erased and moved.
func (s *site) initCluster(country string, nodes int) (urls []string) {
	s.t.Helper()
	line := fmt.Sprintf("cluster init --dir %s --country %[1]s --recovery-window 1s", country)
	if s.releaseAtLeast("2f6334b") {
		line += " --log-host " + country + ".example"
	}

	for i := range nodes {
		public := s.address()
		line += fmt.Sprintf(" --node n%d=%s,%s", i+1, s.address(), public)
		urls = append(urls, "http://"+public)
	}

	s.run("%s", line)
	s.notes.Texts[country] = urls[0]
	return urls
}

// serve starts a node, such as xa/n1.
func (s *site) serve(node string) {
	s.t.Helper()
	s.start(node, "serve --config %s/node.yaml --min-free 32MiB", node)
}

// oneNode founds the country xa, starts its only node, and directs all commands to it.
func (s *site) oneNode() (url string) {
	s.t.Helper()
	url = s.initCluster("xa", 1)[0]
	s.env = append(s.env, "DCANN_REGISTRY="+url)
	s.serve("xa/n1")
	s.awaitText(url+"/readyz", "")
	return url
}

// restart ends the node of oneNode, and starts it with the program in use.
func (s *site) restart(url string, signal syscall.Signal) {
	s.t.Helper()
	s.stopServer("xa/n1", signal)
	s.serve("xa/n1")
	s.awaitText(url+"/readyz", "")
}

// newKeys makes the key file NAME.pem for each name.
func (s *site) newKeys(names ...string) {
	s.t.Helper()
	for _, name := range names {
		s.run("key new --out %s.pem", name)
	}
}

// newVault registers a provider in xa, and has it accredited.
func (s *site) newVault() (id string) {
	s.t.Helper()
	s.newKeys("vault", "vault-sign")
	id = s.run("org create --rotation vault.pem --sign-key vault-sign.pem --name Vault --role provider --endpoint https://vault.example/")
	s.run("org status --accreditation-key xa/accreditation.pem --status active %s", id)
	return id
}

// newShop registers a company with a use in xa, and has it accredited.
func (s *site) newShop() (id string) {
	s.t.Helper()
	s.newKeys("shop", "shop-sign")
	id = s.run("org create --rotation shop.pem --sign-key shop-sign.pem --name Shop --role recipient --domain shop.example " +
		"--use ServicePersonalisation:PurchasesAndSpendingHabit")
	s.run("org status --accreditation-key xa/accreditation.pem --status active %s", id)
	return id
}

const publicStrand = "--id purchases --path s/1 --visibility public --class PurchasesAndSpendingHabit"

// records are the identifiers of one record in each state.
type records struct{ vault, shop, alice, deactivated, erased string }

// fill writes every sort of entry that all releases know into xa. It calls halfway in between.
func (s *site) fill(halfway func()) (r records) {
	s.t.Helper()
	s.newKeys("safe", "grants", "thief", "bob", "carol")
	s.run("key new --alg ES256 --out phone.pem")

	// Erase a passport while the recovery window is still a second. Then lengthen the window, for the recovery below.
	r.erased = s.run("passport create --rotation carol.pem")
	s.run("passport deactivate --key carol.pem %s", r.erased)
	r.vault = s.newVault()
	r.shop = s.newShop()
	s.await(func() error {
		_, err := s.try("passport erase --key carol.pem %s", r.erased)
		return err
	})

	s.run("policy next --key xa/accreditation.pem --recovery-window 72h --out policy-2.jwt")
	s.run("cluster policy --admin unix:xa/n1/data/admin.sock policy-2.jwt")

	// Alice gets a public and a private strand, and undoes the theft of her phone's key.
	r.alice = s.run("passport create --rotation safe.pem,phone.pem --key phone.pem --grant-key grants.pem")
	s.run("strand add --key phone.pem --provider %s %s %s", r.vault, publicStrand, r.alice)
	s.run("strand accept --key vault-sign.pem --id purchases %s", r.alice)

	halfway()

	granted := s.run("strand add --key phone.pem --provider %s --id health --path s/2 %s", r.vault, r.alice)
	s.run("strand accept --key vault-sign.pem --provider %s --strand %s %s", r.vault, granted, r.alice)
	theft := s.run("passport rotate --key phone.pem --rotation thief.pem %s", r.alice)
	s.run("passport recover --key safe.pem --undo %s --rotation safe.pem,phone.pem %s", theft, r.alice)
	s.run("org update --key vault.pem --endpoint https://new.vault.example/ %s", r.vault)
	s.run("org update --key shop.pem --use ServicePersonalisation:PurchasesAndSpendingHabit --use Marketing:Age %s", r.shop)
	r.deactivated = s.run("passport create --rotation bob.pem")
	s.run("passport deactivate --key bob.pem %s", r.deactivated)
	s.expectOutput("https://new.vault.example/s/1/", "resolve %s", r.alice)
	return r
}

// answers returns what a node says of the records: the status and the JSON for each path.
func (s *site) answers(url string, r records) map[string]any {
	s.t.Helper()
	s.awaitText(url+"/v1/records/"+r.vault+"?consistency=linearizable", "")
	paths := []string{"/v1/organisations"}
	for _, id := range []string{r.vault, r.shop, r.alice, r.deactivated, r.erased} {
		paths = append(paths, "/v1/records/"+id, "/v1/records/"+id+"/operations", "/1.0/identifiers/"+id)
	}

	all := map[string]any{}
	for _, path := range paths {
		status, body, err := get(url + path)
		s.must(err)
		all[path] = map[string]any{"status": float64(status), "body": s.jsonValues(body)}
	}
	return all
}

// jsonValues decodes one JSON value after the other.
func (s *site) jsonValues(text string) (values []any) {
	s.t.Helper()
	for d := json.NewDecoder(strings.NewReader(text)); d.More(); {
		var v any
		s.must(d.Decode(&v))
		values = append(values, v)
	}
	if len(values) == 0 {
		s.t.Fatalf("got %q, want JSON", text)
	}
	return values
}

// expectPreserved fails the test unless after has all that before has. An object may have gained members. The JSON-LD
// context is left out: it comes from the program, and not from what is stored.
func (s *site) expectPreserved(path string, before, after any) {
	s.t.Helper()
	switch was := before.(type) {
	case map[string]any:
		if is, ok := after.(map[string]any); ok {
			for _, name := range slices.Sorted(maps.Keys(was)) {
				if name != "@context" {
					s.expectPreserved(path+" "+name, was[name], is[name])
				}
			}
			return
		}
	case []any:
		if is, ok := after.([]any); ok && len(is) == len(was) {
			for i := range was {
				s.expectPreserved(fmt.Sprint(path, " ", i), was[i], is[i])
			}
			return
		}
	default:
		if before == after {
			return
		}
	}
	s.t.Errorf("%s: got %v, want %v as before", path, after, before)
}

// expectRegistryWorks checks that xa is consistent, and that the existing keys can still change the records.
func (s *site) expectRegistryWorks(r records) {
	s.t.Helper()
	s.run("cluster check --full --admin unix:xa/n1/data/admin.sock")
	if s.dcann == s.current { // the first releases do not know that member
		s.expectOutput(`"accreditedUses"`, "resolve -o json %s", r.shop)
	}
	s.expectOutput("(undone)", "passport history %s", r.alice)
	s.run("strand remove --key phone.pem --id purchases %s", r.alice)
	s.run("org status --accreditation-key xa/accreditation.pem --status suspended %s", r.vault)
}
