package demo

import (
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"os"

	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// faultScenes are the long story's failure scenes: a stolen key, a dishonest node (altered.go) and a country's outage.
type faultScenes struct {
	sh      *shell
	browser *browser
	servers *servers
}

// These flags are omitted from the printed commands. Bob and Carol have key files instead of a recovery sheet.
const (
	asBob   = " --wallet $dir/bob --registry $xz" + patiently
	asCarol = " --wallet $dir/carol --registry $xy" + patiently
)

func (s *faultScenes) keyIsStolen(ctx context.Context) (err error) {
	for _, name := range []string{"safe", "daily", "thief", "new"} {
		if _, err := s.sh.run(ctx, "key new --out $dir/"+name+".pem"); err != nil {
			return err
		}
	}

	const create = "passport create --rotation $dir/safe.pem,$dir/daily.pem"
	s.sh.print("$ bob=$(dcann " + create + ")")
	if s.sh.vars["bob"], err = s.sh.run(ctx, create+asBob); err != nil {
		return err
	}
	return s.sh.tell(ctx, asBob, "passport rotate --key $dir/daily.pem --rotation $dir/thief.pem --yes $bob")
}

func (s *faultScenes) bobRecovers(ctx context.Context) error {
	err := s.sh.tell(ctx, asBob, "passport recover --key $dir/safe.pem --rotation $dir/safe.pem,$dir/new.pem --yes $bob")
	if err != nil {
		return err
	}
	if err := s.sh.expect(ctx, asBob, "passport history $bob", "undone"); err != nil {
		return err
	}

	const again = "passport rotate --key $dir/thief.pem --rotation $dir/thief.pem --yes $bob"
	return s.sh.expectError(ctx, asBob, again, registry.Forbidden)
}

// proofIsAltered shows that a tampered proof fails verification. It leaves trust.txt behind for later scenes.
func (s *faultScenes) proofIsAltered(ctx context.Context) error {
	origin := proof.Origin(home+".localhost", node.DefaultDevCountry, 0)
	err := s.sh.runAll(ctx, fmt.Sprintf("trust --key $dir/xz/n1/%s --origin %s > $dir/trust.txt", node.CheckpointKeyFile, origin))
	if err != nil {
		return err
	}

	s.sh.print("$ dcann prove $bob > $dir/bob.json")
	if err := s.sh.runAll(ctx, "prove $bob"+asBob+" > $dir/bob.json"); err != nil {
		return err
	}
	if err := s.sh.expect(ctx, "", "verify --trust $dir/trust.txt $dir/bob.json", s.sh.vars["bob"]); err != nil {
		return err
	}

	s.sh.print("# An attacker removes the recovery from the proof. The other signatures are valid, and favour the thief.")
	if err := removeLastEntry(s.sh.path("bob.json"), s.sh.path("altered.json")); err != nil {
		return err
	}
	return s.sh.expectError(ctx, "", "verify --trust $dir/trust.txt $dir/altered.json", registry.Unverifiable)
}

// removeLastEntry copies a bundle without the last operation of its record.
func removeLastEntry(from, to string) error {
	text, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	b, err := proof.ParseBundle(text)
	if err != nil {
		return err
	}

	b.Record.Entries = b.Record.Entries[:len(b.Record.Entries)-1]
	return os.WriteFile(to, b.JSON(), 0o600)
}

func (s *faultScenes) carolRegisters(ctx context.Context) (err error) {
	if err := s.sh.runAll(ctx, "key new --out $dir/carol.pem"); err != nil {
		return err
	}
	const create = "passport create --rotation $dir/carol.pem"
	s.sh.print("$ carol=$(dcann " + create + " --registry $xy)")
	if s.sh.vars["carol"], err = s.sh.run(ctx, create+asCarol); err != nil {
		return err
	}

	err = s.sh.tell(ctx, asCarol,
		"strand add --key $dir/carol.pem --id photos --provider $vault --path s/carol --class Picture --visibility public $carol",
		"strand accept --key $dir/vault-sign.pem --id photos --path s/carol $carol")
	if err != nil {
		return err
	}
	return s.resolveCarol(ctx, s.sh.expand("${vault_url}s/carol/"))
}

// resolveCarol looks up Carol at the company's resolver until the response contains all the texts.
func (s *faultScenes) resolveCarol(ctx context.Context, texts ...string) error {
	s.sh.print("$ curl -s $resolver/v1/records/$carol")
	body, err := s.browser.awaitText(ctx, urlOf(s.sh.vars["explorer"])+wire.RecordPath(registry.ID(s.sh.vars["carol"])), texts...)
	if err != nil {
		return err
	}

	var shown struct {
		Strands []struct {
			Endpoints []string `json:"endpoints"`
		} `json:"strands,omitempty"`
		Proof  jsontext.Value `json:"proof,omitzero"`
		Detail string         `json:"detail,omitzero"`
	}
	if err := json.Unmarshal([]byte(body), &shown); err != nil {
		return err
	}
	excerpt, err := json.Marshal(shown)
	s.sh.print(string(excerpt))
	return err
}

func (s *faultScenes) countryIsCutOff(ctx context.Context) error {
	only := s.servers.nodesOf(abroad)[0]
	s.sh.print(fmt.Sprintf("$ kill -KILL %d", only.cmd.Process.Pid))
	if err := only.kill(); err != nil {
		return err
	}
	return s.resolveCarol(ctx, `"stale":true`)
}

func (s *faultScenes) countryIsSuspended(ctx context.Context) error {
	if err := s.boardDecides(ctx, "suspended", "outage"); err != nil {
		return err
	}
	return s.resolveCarol(ctx, wire.ProblemBase+string(registry.Suspended))
}

// boardDecides sets the status of country xy in the root zone. Two of the three board members sign the change.
func (s *faultScenes) boardDecides(ctx context.Context, status, reason string) error {
	s.sh.vars["proposal"] = s.sh.path(status + ".json")
	return s.sh.tell(ctx, "",
		fmt.Sprintf("zone propose --dir $zone --status xy=%s --reason %s --decision %[1]s --out $proposal", status, reason),
		"zone sign --dir $zone --zone-root $root --key $dir/anna.pem $proposal",
		"zone sign --dir $zone --zone-root $root --key $dir/ben.pem $proposal",
		"zone publish --dir $zone --key $dir/online.pem $proposal")
}

func (s *faultScenes) carolMoves(ctx context.Context) error {
	if err := s.boardDecides(ctx, "active", "repaired"); err != nil {
		return err
	}
	if err := start(ctx, s.servers.nodesOf(abroad)...); err != nil {
		return err
	}
	if err := s.servers.awaitZone(ctx); err != nil {
		return err
	}

	s.sh.print("# Her transfer can be undone for two seconds here. In a real country, that is 72 hours.")
	if err := s.sh.tell(ctx, asCarol, "passport move --key $dir/carol.pem --to xz --yes $carol"); err != nil {
		return err
	}
	return s.resolveCarol(ctx, s.sh.expand("${vault_url}s/carol/"), `"xz.localhost/xz"`)
}
