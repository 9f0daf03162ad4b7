package demo

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"

	"github.com/dcann/dcann/apps/shop"
	"github.com/dcann/dcann/internal/retry"
	"github.com/dcann/dcann/registry/wire"
)

// passportScenes open both stories. They show that the registry resolves a passport to its vault, even when a node fails.
type passportScenes struct {
	sh      *shell
	browser *browser
	servers *servers
	orders  *orders
}

func (s *passportScenes) providerRegisters(ctx context.Context) error {
	if err := s.servers.startVaults(ctx); err != nil {
		return err
	}
	s.sh.print(`$ vault=$(dcann org create --rotation $dir/vault.pem --sign-key $dir/vault-sign.pem \` + "\n" +
		`    --name "Vault One" --role provider --endpoint ` + s.sh.vars["vault_url"] + ")\n" +
		"$ dcann org accredit --accreditation-key $dir/xy/accreditation.pem --yes $vault")
	return nil
}

func (s *passportScenes) aliceFillsVault(ctx context.Context) (err error) {
	if err := s.orders.importExport(ctx); err != nil {
		return err
	}

	const line = "wallet init --sheet $dir/sheet.txt"
	s.sh.print("$ alice=$(dcann " + line + ")")
	if s.sh.vars["alice"], err = s.sh.run(ctx, line+asAlice); err != nil {
		return err
	}

	s.sh.vars["class"] = shop.Class
	return s.sh.alice(ctx, "vault add purchases --class $class --provider $vault --visibility public --yes",
		"vault put purchases $records/purchase")
}

// resolveAlice polls the company's resolver for Alice, until it returns a verified response that the given predicate accepts.
func (s *passportScenes) resolveAlice(ctx context.Context, ok func(resolution) bool) (resolution, error) {
	s.sh.print("$ curl -s $resolver" + wire.PathIdentifiers + "$alice")
	return retry.Do(ctx, polling, func() (r resolution, _ error) {
		text, err := s.browser.fetch(ctx, urlOf(s.sh.vars["explorer"])+wire.PathIdentifiers+s.sh.vars["alice"], http.StatusOK)
		if err != nil {
			return r, err
		}
		if json.Unmarshal([]byte(text), &r) != nil || r.Metadata.Proved == nil || !ok(r) {
			return r, fmt.Errorf("the demo expected the holder's last change with its proof, got %s", text)
		}
		return r, nil
	})
}

type resolution struct {
	Document wire.Document         `json:"didDocument"`
	Metadata wire.DocumentMetadata `json:"didDocumentMetadata"`
}

// keyLabel returns a display label for a passport's key, based on the key's use.
func (r resolution) keyLabel(key wire.VerificationMethod) string {
	switch {
	case slices.Contains(r.Document.AssertionMethod, key.ID):
		return "grant key"
	case slices.Contains(r.Document.Authentication, key.ID):
		return "auth key"
	}
	return "retired key"
}

func (r resolution) proof() string {
	return fmt.Sprintf("proved     version %.12s…, against the log %s at size %d", r.Metadata.VersionID, r.Metadata.Proved.Origin,
		r.Metadata.Proved.Size)
}

func (s *passportScenes) companyResolves(ctx context.Context) error {
	if err := s.servers.startSites(ctx, "explorer"); err != nil {
		return err
	}
	r, err := s.resolveAlice(ctx, func(r resolution) bool { return len(r.Document.Service) > 0 })
	if err != nil {
		return err
	}

	endpoint := strings.Join(r.Document.Service[0].Endpoint, " ")
	if !strings.HasPrefix(endpoint, s.sh.vars["vault_url"]) || len(r.Document.VerificationMethod) == 0 {
		return fmt.Errorf("the demo expected the holder's keys and a folder at Vault One, got %+v", r.Document)
	}

	s.sh.print("vault      " + endpoint)
	for _, key := range r.Document.VerificationMethod {
		s.sh.print(fmt.Sprintf("%-10s %s", r.keyLabel(key), key.PublicKeyMultibase))
	}
	s.sh.print(r.proof())
	s.sh.vars["version"] = string(r.Metadata.VersionID)
	return nil
}

// leaderIsKilled kills the Raft leader, and restarts it only after the other two nodes have committed and proved a change by
// Alice.
func (s *passportScenes) leaderIsKilled(ctx context.Context) error {
	cluster := fleet{Env: s.servers.fleet.Env, nodes: s.servers.nodesOf(home)}
	killed, err := cluster.leader(ctx)
	if err != nil {
		return err
	}

	s.sh.print(fmt.Sprintf("$ kill -KILL %d", killed.cmd.Process.Pid))
	if err := killed.kill(); err != nil {
		return err
	}

	if err := s.aliceAddsHealth(ctx); err != nil {
		return err
	}
	r, err := s.resolveAlice(ctx, func(r resolution) bool { return string(r.Metadata.VersionID) != s.sh.vars["version"] })
	if err != nil {
		return err
	}
	if len(r.Document.Service) > 1 {
		return errors.New("the demo holder's health data was shown: expected it to be hidden")
	}

	next, err := cluster.leader(ctx)
	if err != nil {
		return err
	}
	s.sh.print(fmt.Sprintf("%s\n%s is the new leader. %s is restarted.", r.proof(), next.name, killed.name))
	return start(ctx, killed)
}

const health = `{"allergy":"nuts"}`

// aliceAddsHealth adds a private strand with one file, and sets $health to the file's URL.
func (s *passportScenes) aliceAddsHealth(ctx context.Context) error {
	const line = "vault add health --class Health"
	s.sh.print("$ dcann " + line)
	added, err := s.sh.run(ctx, line+" -o json"+asAlice)
	if err != nil {
		return err
	}

	var strand struct {
		Path string `json:"path"`
	}
	if err := json.Unmarshal([]byte(added), &strand); err != nil || strand.Path == "" {
		return fmt.Errorf("the demo expected a strand with its path, got %s", added)
	}

	s.sh.vars["health"] = s.sh.vars["vault_url"] + strand.Path + "/allergies.json"
	if err := os.WriteFile(s.sh.path("allergies.json"), []byte(health), 0o600); err != nil {
		return err
	}
	return s.sh.runAll(ctx, "vault put health $dir/allergies.json"+asAlice)
}
