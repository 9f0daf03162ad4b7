package clitest

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// gatelessVault is a provider without a gate, which accepts strands on the command line. It has no access to its customers'
// wallet directories.
type gatelessVault struct {
	*person
	id, registryURL string
}

// addedStrand is the result of "dcann strand add".
type addedStrand struct{ ID, Digest, Disclosure string }

func newGatelessVault(t *testing.T) *gatelessVault {
	d := &deployment{t: t}
	d.address, d.accreditation = devNode(t)
	d.orgAdmin = newPerson(t, d.address)
	id := d.addOrganisation("Vault", "--role", "provider", "--endpoint", "https://a.example/").ID
	return &gatelessVault{person: d.orgAdmin, id: string(id), registryURL: d.address}
}

func (v *gatelessVault) customer(visibility, path string) (added addedStrand) {
	p := newPerson(v.t, v.registryURL, "key")
	id := p.mustRun("passport", "create", "--rotation", p.file("key"))
	_, stdout, stderr := p.run(v.t.Context(), "strand", "add", "--key", p.file("key"), "--id", "shop", "--provider", v.id,
		"--visibility", visibility, "--class", purchases, "--path", path, "-o", "json", id)
	if err := json.Unmarshal([]byte(stdout), &added); err != nil || !strings.Contains(stderr, added.Disclosure) {
		v.t.Fatalf("strand add: %v, %s: want the disclosure on both streams", err, stderr)
	}
	return added
}

// The method strand returns the arguments for "dcann strand accept" or "dcann strand withdraw". It sleeps a second first, so that
// each statement gets a new timestamp.
func (v *gatelessVault) strand(verb string, args ...string) []string {
	time.Sleep(time.Second)
	return append([]string{"strand", verb, "--key", v.file("Vault sign"), "--provider", v.id}, args...)
}

func (v *gatelessVault) expectAcceptances(want int) {
	v.t.Helper()
	events := v.mustRun("watch", "--until-now")
	if got := strings.Count(events, " accepted "); got != want {
		v.t.Errorf("the log has %d acceptances, want %d:\n%s", got, want, events)
	}
}

func TestAcceptingStrandValidatesPath(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		v := newGatelessVault(t)
		public := v.customer("public", "s/1")
		private := v.customer("granted", "s/1")
		wrapped := private.Disclosure[:72] + "\r\n" + private.Disclosure[72:]

		accepted := 0
		for _, named := range [][]string{
			{public.ID, "--id=shop"},
			{public.ID, "--strand=" + public.Digest},
			{private.ID, "--strand=" + private.Disclosure},
			{private.ID, "--strand=" + wrapped},
		} {
			v.expectExit(program.ExitRefused, `has the path "s/1", not "s/2"`, v.strand("accept", append(named, "--path=s/2")...)...)
			v.expectExit(program.ExitRefused, "is empty", v.strand("accept", append(named, "--path=")...)...)
			v.expectExit(program.ExitUsage, "add --any-path", v.strand("accept", named...)...)
			v.expectExit(program.ExitUsage, "only one of them", v.strand("accept", append(named, "--path=s/1", "--any-path")...)...)
			v.expectAcceptances(accepted)
			v.expectExit(program.ExitOK, "has the path s/1", v.strand("accept", append(named, "--path=/s/1/")...)...)
			accepted++
		}

		digest := "--strand=" + private.Digest
		v.expectExit(program.ExitRefused, "is unknown", v.strand("accept", private.ID, digest, "--path=s/1")...)
		v.expectExit(program.ExitUsage, "whole disclosure", v.strand("accept", "--any-path", private.ID, "--strand="+private.Disclosure[:80])...)
		v.expectExit(program.ExitRefused, "not-found", v.strand("accept", public.ID, "--strand="+private.Disclosure, "--path=s/1")...)
		v.expectAcceptances(accepted)
		v.expectExit(program.ExitOK, "has accepted", v.strand("accept", "--any-path", private.ID, digest)...)
	})
}

func TestBulkAcceptValidatesPaths(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		v := newGatelessVault(t)
		public := v.customer("public", "s/1")
		private := v.customer("granted", "s/2")
		rows := []struct{ id, strand, path, want string }{
			{public.ID, public.Digest, "s/1", ",,s/1"},
			{private.ID, private.Disclosure, " s/2/", ",,s/2"},
			{public.ID, "shop", "s/3", ",forbidden,"},
			{private.ID, private.Disclosure, "s/1", ",forbidden,"},
			{private.ID, private.Digest, "s/2", "is unknown"},
			{public.ID, "shop", "", "is empty"},
		}
		text := "passport,sent,folder\n"
		for _, row := range rows {
			text += fmt.Sprintf("%s,%s,%s\n", row.id, row.strand, row.path)
		}
		list := v.writeFile("list.csv", text)

		v.expectExit(program.ExitUsage, "--path-column", v.strand("accept", list, "--path=s/1")...)
		v.expectExit(program.ExitUsage, "add --any-path", v.strand("accept", list)...)
		v.expectExit(program.ExitUsage, "no such column", v.strand("accept", list, "--path-column=path")...)
		code, stdout, stderr := v.run(t.Context(), v.strand("accept", list, "--path-column=folder", "-o", "csv")...)
		answers := strings.Split(stdout, "\n")[1:]
		if code != program.ExitRefused || len(answers) != len(rows) {
			t.Fatalf("exit code %d, %s\n%s\nwant a refusal, and an answer for each row", code, stderr, stdout)
		}
		for i, row := range rows {
			if !strings.Contains(answers[i], row.want) {
				t.Errorf("row %d: got %s, want %q", i+1, answers[i], row.want)
			}
		}
		v.expectAcceptances(2)
	})
}

func TestBulkAcceptSkipsUnchangedRows(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		v := newGatelessVault(t)
		byName := v.customer("public", "s/1")
		byDigest := v.customer("public", "s/2")
		private := v.customer("granted", "s/3")
		list := v.writeFile("list.csv", fmt.Sprintf("passport,strand\n%s,shop\n%s,%s\n%s,%s\n",
			byName.ID, byDigest.ID, byDigest.Digest, private.ID, private.Disclosure))

		accept := v.strand("accept", "--any-path", list)
		first := v.mustRun(accept...)
		v.expectResult(program.ExitOK, first, v.strand("accept", "--any-path", list)...)
		v.expectAcceptances(3)

		// The second withdrawal comes right after a checkpoint, so it is still unpublished when "strand accept" runs again.
		withdraw := v.strand("withdraw", "--id=shop")
		v.mustRun(append(withdraw, byName.ID)...)
		v.mustRun(append(withdraw, byDigest.ID)...)
		v.expectExit(program.ExitOK, "no new statement: 1", accept...)
		v.expectAcceptances(5)

		// Acceptances signed by a stolen key are void, so all rows need new ones.
		v.mustRun("key", "new", "--out", v.file("next"))
		v.mustRun("org", "update", "--yes", "--key", v.file("Vault"), "--stolen", "sign-1", "--sign-key", v.file("next"), v.id)
		v.expectExit(program.ExitRefused, "3 of 3", v.strand("accept", "--any-path", list)...)
		v.mustRun("strand", "accept", "--key", v.file("next"), "--provider", v.id, "--any-path", list)
		v.expectAcceptances(8)
	})
}

func TestBulkAcceptContinuesAfterRowExceedsQuota(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		v := newGatelessVault(t)
		repeated := v.customer("granted", "s/1")
		other := v.customer("public", "s/2")
		text := fmt.Sprintf("passport,strand\n%s,%s\n", repeated.ID, repeated.Digest)
		for range 30 {
			v.expectExit(program.ExitOK, "", v.strand("accept", "--any-path", v.writeFile("list.csv", text))...)
		}

		list := v.writeFile("list.csv", text+other.ID+",shop\n")
		v.expectExit(program.ExitRefused, "1 of 2 identifiers were not accepted: 1 quota", v.strand("accept", "--any-path", list)...)
		v.expectAcceptances(31)
		v.mustRun(v.strand("withdraw", "--yes", list)...)
	})
}

func TestOrgUpdateWarnsIfFirstEndpointIsNotGate(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		const webDAV = "urn:ietf:rfc:4918=https://dav.example/"
		v := newGatelessVault(t)
		for endpoints, want := range map[string]bool{webDAV + ",https://a.example/": true, "https://a.example/," + webDAV: false} {
			code, _, stderr := v.run(t.Context(), "org", "update", "--yes", "--key", v.file("Vault"), "--endpoint", endpoints, v.id)
			if code != program.ExitOK || strings.Contains(stderr, "name its URL first") != want {
				t.Errorf("--endpoint %s: exit code %d, %s: want a warning: %t", endpoints, code, stderr, want)
			}
		}
	})
}
