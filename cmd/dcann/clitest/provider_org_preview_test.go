package clitest

import (
	"net/http"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
)

// A destructive change must be spelled out in three places: in the output of a direct update, at each step of offline signing,
// and in the history. Each case starts from the previous case's result. old.pem has the key ID sign-1, and new.pem gets sign-2.
func TestDestructiveOrgUpdateIsExplainedOnlineAndOffline(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := registerProvider(t)
		for _, c := range []struct{ file, flags, want string }{
			{"./a", "--stolen sign-1=1999-01-01T00:00:00Z --sign-key ./new.pem",
				"key sign-1 declared stolen: this invalidates everything it has signed since 1999-01-01T00:00:00Z, including acceptances"},
			{"./b", "--remove sign-1,sign-2", "removed while in use, so it counts as stolen"},
			{"./c", "--stolen sign-1", "key sign-1 declared stolen: this invalidates everything it has ever signed"},
			{"./d", "--endpoint https://b.example/,https://c.example/", "endpoint https://a.example/ removed"},
			{"./e", "--name Other", "not active until the new identity is accredited"},
		} {
			// A string that starts with "!" must be absent from the output. The proxy rejects the direct update, so that the
			// offline steps can make the same change.
			preview := []string{c.want, "to be signed", "!retired", "!no longer valid", "!b.example/ removed"}
			p.interceptPosts(func(w http.ResponseWriter, _ *http.Request, _ http.Handler) { rogue.WriteProblem(w, registry.Invalid) })
			p.runLine("org update DID --yes --key ./owner.pem "+c.flags).expect(program.ExitRefused, preview...)
			p.interceptPosts(nil)

			p.runLine("org update DID --unsigned "+c.file+" "+c.flags).expect(program.ExitOK, preview...)
			p.runLine("sign --yes --key ./owner.pem --out "+c.file+".signed "+c.file).expect(program.ExitOK, preview...)
			p.runLine("submit "+c.file+".signed").expect(program.ExitOK, c.want)
			p.runLine("org history DID").expect(program.ExitOK, c.want, "!retired")
		}
	})
}

// An offline change is prepared some time before it is submitted. If the change replaces a key, the old key must not count as
// retired from the time of preparation. Otherwise everything that the old key signs between preparation and submission would be
// void.
func TestKeyReplacedOfflineKeepsItsAcceptances(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := registerProvider(t)
		p.mustRun("org", "status", "--accreditation-key", p.accreditation, "--status", "active", p.id)
		p.runLine("org update DID --unsigned ./change --replace ./new.pem").expect(program.ExitOK, "key sign-1 retired", "!stolen")

		// The provider accepts a strand with the old key before the change is signed.
		time.Sleep(2 * time.Second)
		customer := p.mustRun("passport", "create", "--rotation", p.file("owner.pem"),
			"--id", "p", "--provider", p.id, "--path", "p", "--visibility", "public", "--class", "Interest")
		p.runLine("strand accept --any-path --key ./old.pem --id p " + customer).expect(program.ExitOK)

		// --send-in dates the signature in the future. The registry rejects one dated nine minutes ahead, but accepts five.
		p.runLine("sign --yes --key ./owner.pem --send-in 9m --out ./later ./change").expect(program.ExitOK)
		p.runLine("submit ./later").expect(program.ExitRefused, "too early")

		p.runLine("sign --yes --key ./owner.pem --send-in 5m --out ./signed ./change").expect(program.ExitOK, "key sign-1 retired", "!stolen")
		p.runLine("submit ./signed").expect(program.ExitOK)
		p.runLine("resolve "+customer).expect(program.ExitOK, "https://a.example/p/")
		p.runLine("org history DID").expect(program.ExitOK, "key sign-1 retired", "!stolen")
	})
}

func TestUndoingOrgRenameDoesNotWarnOfLostAccreditation(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		p := registerProvider(t)
		p.runLine("org update DID --yes --key ./owner.pem --rotation ./owner.pem,./new.pem").expect(program.ExitOK)
		p.mustRun("org", "status", "--accreditation-key", p.accreditation, "--status", "active", p.id)
		p.runLine("org update DID --yes --key ./new.pem --name Other").expect(program.ExitOK, "not active until")
		p.runLine("passport recover --key ./owner.pem --keep-keys --yes DID").
			expect(program.ExitOK, "to be undone", "identity changed back to an earlier one", "!not active")
	})
}
