package clitest

import (
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wallet"
)

// This file uses these helpers:
//   - addHolder creates a holder with "shoes" in purchases/2026.json.
//   - approve gives Corner Shop a grant to read that file.
//   - expectShopReads takes the content that the shop must get, or the expected error reason.
//   - expectGrants takes the statuses of all grants, in alphabetical order.

// removeGrantFile removes a grant from the wallet, as if another device had signed it, and returns the grant's text.
func (d *deployment) removeGrantFile(p *person, name grant.Name) string {
	path := p.file("wallet/grants/" + string(name) + ".json")
	var file struct {
		Grant string `json:"grant"`
	}
	d.check(readJSON(path, &file))
	d.check(os.Remove(path))
	return file.Grant
}

// withNewMember adds an unknown JSON member to a grant, as a future release might, and signs the grant again. It returns the new
// grant's ID. The gate would reject the new grant, so the gate keeps the old one. An interceptor translates between the two
// grants in all traffic, and re-signs the receipts.
func (d *deployment) withNewMember(p *person, g grantRef) (name string) {
	old, err := jws.Parse([]byte(d.removeGrantFile(p, g.name)), grant.MaxText)
	d.check(err)
	key, err := wallet.Dir(p.file("wallet")).Key("grant")
	d.check(err)
	newer, err := jws.Sign(key, old.Header().Kid, grant.TypGrant, append([]byte(`{"weekdays":true,`), old.Payload()[1:]...))
	d.check(err)
	name = string(newer.Name())

	v := d.vaults[g.provider]
	translate := func(text string) string {
		if text == old.Compact() {
			return newer.Compact()
		}
		r, err := grant.ParseReceipt(text)
		if err != nil || r.Grant != g.name {
			return text
		}
		r.Grant = grant.Name(name)
		r, err = r.Sign(grant.Signer{ID: g.provider, KeyID: r.KeyID, Key: v.config.Key})
		d.check(err)
		return r.Text()
	}

	signed := regexp.MustCompile(`ey[\w-]+\.[\w-]+\.[\w-]+`)
	v.intercept(func(w http.ResponseWriter, r *http.Request, backend http.Handler) {
		r.URL.Path = strings.Replace(r.URL.Path, name, string(g.name), 1)
		answer := httptest.NewRecorder()
		backend.ServeHTTP(answer, r)
		body := signed.ReplaceAllStringFunc(answer.Body.String(), translate)
		sendWithBody(w, answer, []byte(strings.ReplaceAll(body, string(g.name), name)))
	})
	return name
}

// A grant from a newer release can be listed, exported and revoked, but not renewed or moved, since the wallet cannot tell
// what it allows.
func TestGrantWithUnknownFieldIsRevocableButNotRenewable(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		next := d.addVault("Next Vault")
		p, _ := d.addHolder(d.addVault("Vault"))
		g := d.approve(p)
		name := d.withNewMember(p, g)

		p.expectStdoutMatches(name[:12]+` +unreadable .* Corner Shop +purchases`, "grant", "list")
		p.expectStdoutContains("cannot read what it allows", "grant", "show", name)
		p.expectExit(program.ExitOK, "cannot read grant", "owed")
		p.mustRun("vault", "export", p.file("copy.zip"))
		p.expectExit(program.ExitRefused, "conflict: this wallet cannot read", "grant", "renew", "--yes", name)
		p.expectExit(program.ExitRefused, "cannot be transferred", "strand", "move", "purchases", "--to", next.id, "--yes")
		p.expectExit(program.ExitRefused, "it is unreadable", "strand", "move", "purchases", "--to", next.id, "--yes",
			"--from-copy", p.file("copy.zip"), "--grant", name)
		d.expectShopReads(g, "shoes")

		file := p.file("wallet/grants/" + name)
		d.check(os.Rename(file+".unreadable", file+".json")) // the newer release would have used the .json name
		p.mustRun("grant", "revoke", "Corner Shop")
		d.expectShopReads(g, "revoked")
		p.expectGrants("revoked")
	})
}

// A grant that the wallet cannot parse at all must still be listed, and can be revoked by its ID.
func TestGrantInUnknownFormatIsListedAndCanBeRevoked(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		v := d.addVault("Vault")
		p, id := d.addHolder(v)

		// The function "obscure" makes the vault list a grant in a format that the wallet cannot parse.
		obscure := func(name grant.Name) {
			text := d.removeGrantFile(p, name)
			v.intercept(rewriteResponses(vault.PathHolder, func(list string) string {
				return strings.Replace(list, text, "v2:0RhUgx", 1)
			}))
		}

		g := d.approve(p)
		other := d.approve(p)
		obscure(g.name)
		p.expectGrants("live", "unreadable")
		p.mustRun("vault", "export", p.file("copy.zip"))
		p.mustRun("receipts")

		// The unreadable grant's company is unknown, so revoking by company ends only the other grant, and prints a warning.
		p.expectExit(program.ExitRefused, "may also have grant "+string(g.name), "grant", "revoke", "Corner Shop")
		d.expectShopReads(other, "revoked")
		d.expectShopReads(g, "shoes")

		p.mustRun("grant", "revoke", string(g.name[:12]))
		d.expectShopReads(g, "revoked")
		p.expectGrants("revoked", "revoked")

		// Revoking a grant also ends its unreadable successor.
		renewed := d.approve(p)
		output := p.mustRun("grant", "renew", "--yes", "-o", "json", string(renewed.name))
		obscure(grant.Name(regexp.MustCompile(`"name": "(\w+)"`).FindStringSubmatch(output)[1]))
		p.mustRun("grant", "revoke", string(renewed.name))
		d.expectShopReads(renewed, "revoked")

		// When the holder removes the strand, the command explains how to revoke an unreadable grant.
		left := d.approve(p)
		obscure(left.name)
		p.expectExit(program.ExitOK, "dcann grant revoke "+string(left.name), "strand", "remove", "--yes", "--id", "purchases", id)
	})
}
