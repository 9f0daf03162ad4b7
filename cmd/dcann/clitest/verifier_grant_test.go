package clitest

import (
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/wallet"
)

// "dcann verify" checks a grant against the bundle of the holder's passport. The test repeats the check after the signing key is
// retired and removed.
func TestGrantCanBeVerifiedOffline(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address, _ := devNode(t)
		p := newPerson(t, address, "owner.pem", "grant.pem", "other.pem")
		p.env = []string{"DCANN_RETRY=2m"}
		alice := p.mustRun("passport", "create", "--rotation", p.file("owner.pem"), "--grant-key", p.file("grant.pem"))
		bob := p.mustRun("passport", "create", "--rotation", p.file("other.pem"))
		shop := registry.NewID("xz", registry.OpIDOf([32]byte{1}))

		prove := func(id string) string { return p.writeFile("bundle.json", p.mustRun("prove", id)) }
		bundle := prove(alice)
		trust := p.writeFile("trust.txt", p.mustRun("trust")+"\n")
		verify := func(args ...string) commandResult {
			code, stdout, stderr := p.run(t.Context(), append([]string{"verify", "--trust", trust}, args...)...)
			return commandResult{t, code, stdout, stderr}
		}

		// sign returns a grant that lasts for one day.
		sign := func(keyFile string, iat time.Time) string {
			content := grant.Content{Aud: registry.ID(unregisteredID), Grantee: grant.Grantee{ID: shop, Epoch: 1}, Nonce: "n",
				Iat: iat.Unix(), Exp: iat.Add(24 * time.Hour).Unix(), Paths: []string{"s/1"}}
			content.Permission = grant.Permission{Actions: []grant.Action{grant.Read},
				Class: []string{dpv.PersonalDataPrefix + "Age"}, Purpose: dpv.PurposePrefix + "Marketing"}
			key := rogue.Must(wallet.ReadKey(p.file(keyFile)))
			return rogue.Must(content.Sign(grant.Signer{ID: registry.ID(alice), KeyID: "grant-1", Key: key})).Text()
		}
		began := time.Now()
		good := sign("grant.pem", began)
		file := p.writeFile("alice.grant", good+"\r\n")

		verify(bundle, file).expect(program.ExitOK, "the passport "+alice+" has signed it", "for the company "+string(shop),
			"it allows read: Age, for Marketing", "under s/1", "until "+began.Add(24*time.Hour).UTC().Format(time.RFC3339),
			"only the vault's gate knows whether the holder has revoked", "!WARNING", "!removed since")
		verify(good, bundle).expect(program.ExitOK, "has signed it")
		verify("-o", "json", bundle, p.writeFile("fetched.json", `{"grant": "`+good+`"}`)).expect(program.ExitOK, `"nonce": "n"`)

		verify(bundle, sign("other.pem", began)).expect(program.ExitRefused, "signature", "!has signed it")
		verify(p.writeFile("forged.grant", sign("other.pem", began)), bundle, file).expect(program.ExitRefused, "forged.grant: ", "has signed it")
		verify(bundle, sign("grant.pem", began.Add(-25*time.Hour))).expect(program.ExitRefused, "expired")
		verify(bundle, sign("grant.pem", began.Add(time.Hour))).expect(program.ExitRefused, "not yet valid")
		verify(bundle, p.writeFile("cut.grant", good[:strings.LastIndex(good, ".")+9])).expect(program.ExitRefused, "not a valid grant")
		verify(p.writeFile("notes.txt", "hello")).expect(program.ExitRefused, "expected a bundle of dcann prove")
		huge := p.writeFile("huge.grant", good+strings.Repeat("A", program.MaxGrantFileSize))
		verify(huge).expect(program.ExitUsage, "huge.grant is too long for a grant", "!huge.grant: ")
		verify(p.file("missing.json")).expect(program.ExitUsage, "missing.json", "!missing.json: open")

		// Two days later, the grant has expired. It still passes with "--at seal", which checks it as of the bundle's time.
		p.clockOffset = 48 * time.Hour
		verify("--at", "seal", bundle, file).expect(program.ExitOK, "has signed it", "its key may have been removed since")
		p.clockOffset = 0

		// Without the holder's bundle, the command explains how to get it.
		p.expectExit(program.ExitUsage, "dcann prove "+alice, "verify", file)
		verify(prove(bob), file).expect(program.ExitUsage, "dcann prove "+alice)

		// A retired key's earlier grants pass with a warning, and its later grants are rejected. All grants of a removed key are
		// rejected.
		p.mustRun("passport", "update", "--key", p.file("owner.pem"), "--retire", "grant-1", alice)
		time.Sleep(2 * time.Minute)
		verify(prove(alice), file).expect(program.ExitOK, "WARNING    the key grant-1 was retired")
		verify(bundle, sign("grant.pem", time.Now())).expect(program.ExitRefused, "key-gone", "was retired")
		p.mustRun("passport", "update", "--yes", "--key", p.file("owner.pem"), "--remove", "grant-1", alice)
		verify(prove(alice), file).expect(program.ExitRefused, "key-gone", "lists no grant key")

		p.mustRun("passport", "deactivate", "--yes", "--key", p.file("owner.pem"), alice)
		verify(prove(alice), file).expect(program.ExitRefused, "passport-inactive", "is deactivated")
	})
}
