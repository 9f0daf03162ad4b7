package clitest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry/wire"
)

// withoutStrand returns an interceptor that removes a strand from the registry's list of a holder's private strands.
func withoutStrand(t *testing.T, id string) interceptor {
	return func(w http.ResponseWriter, r *http.Request, backend http.Handler) {
		if !strings.HasSuffix(r.URL.Path, wire.SuffixPrivate) {
			backend.ServeHTTP(w, r)
			return
		}

		answer := httptest.NewRecorder()
		record := wire.Record{}
		r.Header.Del("Accept-Encoding")
		backend.ServeHTTP(answer, r)
		if err := wire.Decode(answer.Body.Bytes(), &record); err != nil {
			t.Error(err)
		}
		record.Strands = slices.DeleteFunc(record.Strands, func(s wire.Strand) bool { return s.ID == id })
		text, _ := wire.Encode(record)
		w.Header().Set("Content-Type", wire.TypeJSON)
		_, _ = w.Write(text)
	}
}

func TestPassportCanBeManagedWithKeyFiles(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]func(*testing.T, keyHolder){
		"lists strands on a new device": testStrandsOnNewDevice,
		"new keys do not double decoys": testRotationAddsNoDecoys,
		"a withheld strand is no decoy": testWithheldStrandSurvives,
		"warns of removals":             testRemovalWarnings,
		"signs without a network":       testOfflineSigning,
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				test(t, newKeyHolder(t))
			})
		})
	}
}

// A private strand (visibility "granted") is visible to the wallet that added it. A new device needs a rotation key to see it.
func testStrandsOnNewDevice(t *testing.T, h keyHolder) {
	h.expectStdoutMatches(`\n`+h.id+` +active +20\S+ +- +purchases +http`, "passport", "list")

	// The list must not show a password in a registry's URL.
	h.mustRun("passport", "create", "--rotation", h.file("new"), "--wallet", h.file("other"),
		"--registry", strings.Replace(h.registryProxy.URL, "//", "//user:secret@", 1))
	for _, form := range []string{"text", "json"} {
		list := h.mustRun("passport", "list", "-o", form, "--wallet", h.file("other"))
		if strings.Contains(list, "secret") ||
			!strings.Contains(list, "http") {
			t.Errorf("expected the registry without its password:\n%s", list)
		}
	}

	h.expectStdoutMatches(`granted +1 strand .*\n +purchases +at Vault One`, "passport", "show", h.id)
	h.expectStdoutMatches(`strand purchases added at Vault One \(granted\)`, "passport", "history", h.id)

	// Without a key, or with only a grant key, the private strand is not shown.
	public := h.mustRun("resolve", h.id) + h.mustRun(h.onNewDevice("passport", "show", h.id)...)
	if strings.Contains(public, "purchases") {
		t.Errorf("others see the strand:\n%s", public)
	}

	h.expectExit(program.ExitOK, "name a rotation key with --key", h.onNewDevice("strand", "list", h.id)...)
	h.expectStdoutMatches(`private strand added, changed or removed`, h.onNewDevice("passport", "history", h.id)...)
	h.expectExit(program.ExitRefused, "forbidden", h.onNewDevice("strand", "list", "--key", h.file("grant"), h.id)...)

	// With a rotation key, a new device can list and remove the strand.
	h.expectStdoutMatches(`\npurchases +Vault One +granted`, h.onNewDevice("strand", "list", "--key", h.file("safe"), h.id)...)

	var shown struct {
		ID      string
		Strands []any
		Granted []struct{ ID, Vault string }
	}
	text := h.mustRun(h.onNewDevice("passport", "show", "-o", "json", "--key", h.file("safe"), h.id)...)
	if err := json.Unmarshal([]byte(text), &shown); err != nil || shown.ID != h.id || len(shown.Strands) != 0 ||
		fmt.Sprint(shown.Granted) != "[{purchases Vault One}]" {
		t.Errorf("passport show printed %s, %v: expected no public strand, and purchases at Vault One as granted", text, err)
	}

	h.expectExit(program.ExitRefused, "it has purchases",
		h.onNewDevice("strand", "remove", "--yes", "--key", h.file("safe"), "--id", "x", h.id)...)
	h.expectExit(program.ExitOK, "to be signed: strand purchases at Vault One removed",
		h.onNewDevice("strand", "remove", "--yes", "--key", h.file("safe"), "--id", "purchases", h.id)...)
	h.expectStdout("[]", "strand", "list", "-o", "json", "--key", h.file("safe"), h.id)
	h.mustRun("passport", "deactivate", "--yes", "--key", h.file("safe"), h.id)
	h.expectStdoutMatches(h.id+` +deactivated`, "passport", "list")
}

// Decoys pad a passport's record to 8 digests. The test replaces a rotation key four times, and adds a strand with each new key.
// The record must still have 8 digests.
func testRotationAddsNoDecoys(_ *testing.T, h keyHolder) {
	for n := range 4 {
		phone := fmt.Sprint("phone", n)
		h.mustRun("key", "new", "--out", h.file(phone))
		h.mustRun("passport", "rotate", "--yes", "--keep-keys", "--key", h.file("safe"),
			"--rotation", h.file("safe")+","+h.file(phone), h.id)
		h.expectExit(program.ExitOK, "purchases at Vault One", h.onNewDevice(h.addStrandArgs(fmt.Sprint("s", n), phone)...)...)
	}
	h.expectStdoutMatches(`has 8 digests.*\n +granted +5 strands`, h.onNewDevice("passport", "show", "--key", h.file("safe"), h.id)...)
}

// If the registry withholds a strand from its holder, the wallet must not mistake the strand's digest for a decoy and overwrite
// it.
func testWithheldStrandSurvives(t *testing.T, h keyHolder) {
	for n := range 3 { // each new strand must replace a decoy, and not the withheld strand's digest
		h.interceptPosts(withoutStrand(t, "purchases"))
		h.mustRun(h.onNewDevice(h.addStrandArgs(fmt.Sprint("s", n), "safe")...)...)
	}
	h.expectExit(program.ExitOK, "does not have the details of one of your strands", h.addStrandArgs("health", "safe")...)
	h.expectStdoutMatches(`\npurchases .*unknown-to-the-registry`, "strand", "list", "--key", h.file("safe"), h.id)
	h.interceptPosts(nil)
	h.expectStdoutMatches(`has 16 digests.*\n +granted +5 strands`, "passport", "show", "--key", h.file("safe"), h.id)
}

// Each command that removes a strand or a key must say so before it signs.
func testRemovalWarnings(_ *testing.T, h keyHolder) {
	rotation := h.file("safe") + "," + h.file("new")
	h.expectExit(program.ExitOK, "to be signed: strand purchases at Vault One removed",
		h.onNewDevice("passport", "recover", "--keep-keys", "--yes", "--key", h.file("safe"), h.id)...)
	h.mustRun(h.addStrandArgs("health", "phone")...)
	h.expectExit(program.ExitOK, "these keys stay listed: grant-1 (grant)",
		"passport", "rotate", "--yes", "--keep-keys", "--key", h.file("safe"), "--rotation", rotation, h.id)
	h.expectExit(program.ExitOK, "removed: the grants that it signed are no longer valid",
		"passport", "rotate", "--yes", "--key", h.file("safe"), "--rotation", h.file("safe"), "--remove", "grant-1", h.id)
	h.expectExit(program.ExitOK, "to be signed: strand health at Vault One deactivated too",
		h.onNewDevice("passport", "deactivate", "--yes", "--key", h.file("safe"), h.id)...)
}

// A recovery is prepared online, signed without a network, and submitted.
func testOfflineSigning(t *testing.T, h keyHolder) {
	safe := h.mustRun("key", "show", h.file("safe"))
	change := h.file("change.json")
	prepare := []string{"passport", "recover", "--keep-keys", "--unsigned", change, "--rotation", safe + "," + h.file("new"), h.id}
	h.mustRun(prepare...)
	h.expectExit(program.ExitUsage, "never written over", prepare...)
	h.expectExit(program.ExitUsage, "is not signed", "submit", change)
	sign := func(key, file string, more ...string) []string {
		return h.onNewDevice(append([]string{"sign", "--yes", "--key", h.file(key), file}, more...)...)
	}
	h.expectExit(program.ExitRefused, "expected one stronger", sign("phone", change)...)

	text, err := os.ReadFile(change)
	if err != nil {
		t.Fatal(err)
	}
	save := func(text string) string {
		if err := os.WriteFile(h.file("saved"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return h.file("saved")
	}

	// "dcann sign" refuses a file that is truncated, forged, or from a newer release.
	h.expectExit(program.ExitRefused, "format version 2", sign("safe", save(strings.Replace(string(text), `"v": 1`, `"v": 2`, 1)))...)
	h.expectExit(program.ExitUsage, "not a prepared change, or is incomplete", sign("safe", save(string(text[:len(text)/2])))...)
	forged := regexp.MustCompile(`("operation": "[^"]*\.)[\w-]{8}`).ReplaceAllString(string(text), "${1}AAAAAAAA")
	h.expectExit(program.ExitRefused, "unverifiable", sign("safe", save(forged))...)

	// A signature that is dated an hour ahead cannot be submitted yet.
	h.expectExit(program.ExitRefused, "it is too early",
		"submit", save(h.mustRun(sign("safe", change, "--send-in", time.Hour.String())...)))

	outdated := h.mustRun(sign("safe", change, "--send-in", "1m")...)
	h.expectExit(program.ExitOK, `strand purchases at "Vault One" (`+h.vault+`) removed`,
		sign("safe", change, "--out", h.file("signed"))...)

	// After a lost response, "dcann submit" can be repeated, even if an editor has wrapped the file's lines.
	h.interceptPosts(dropResponse)
	h.expectExit(program.ExitUnavailable, "type the same command again", "submit", h.file("signed"))
	h.interceptPosts(nil)
	signed, _ := os.ReadFile(h.file("signed"))
	op := h.mustRun("submit", save("\uFEFF"+string(signed[:76])+"\r\n"+string(signed[76:])))
	h.expectStdoutMatches(`recover +`+op+` +by `+safe, "passport", "history", h.id)
	h.expectExit(program.ExitRefused, "has changed since this change was prepared", "submit", save(outdated))
}
