package main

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

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/registry/wire"
)

// says expects that the output of a command matches a pattern.
func (p *person) says(pattern string, args ...string) {
	p.t.Helper()
	if got := p.must(args...); !regexp.MustCompile(pattern).MatchString(got) {
		p.t.Errorf("dcann %.80s printed\n%s\nexpected %s", args, got, pattern)
	}
}

// withoutStrand hides a strand from the holder's own read.
func withoutStrand(t *testing.T, id string) disturbance {
	return func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
		if !strings.HasSuffix(r.URL.Path, wire.SuffixPrivate) {
			pass.ServeHTTP(w, r)
			return
		}
		answer, record := httptest.NewRecorder(), wire.Record{}
		r.Header.Del("Accept-Encoding")
		pass.ServeHTTP(answer, r)
		if err := wire.Decode(answer.Body.Bytes(), &record); err != nil {
			t.Error(err)
		}
		record.Strands = slices.DeleteFunc(record.Strands, func(s wire.Strand) bool { return s.ID == id })
		text, _ := wire.Encode(record)
		w.Header().Set("Content-Type", wire.TypeJSON)
		_, _ = w.Write(text)
	}
}

func TestPassportCommandsWithKeyFiles(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]func(*testing.T, keyHolder){
		"sees her strands on a new device": seesHerStrands,
		"new keys do not double decoys":    keepsEightDigests,
		"a withheld strand is no decoy":    keepsAWithheldStrand,
		"is told what goes":                isToldWhatGoes,
		"signs without a network":          signsOffline,
		"reads from an older node":         readsFromAnOlderNode,
	} {
		t.Run(name, func(t *testing.T) {
			virtually(t, func(t *testing.T) {
				test(t, newKeyHolder(t))
			})
		})
	}
}

// keyHolder has a passport with the rotation keys safe and phone, and the granted strand purchases.
type keyHolder struct {
	*person
	id, vault string
}

func newKeyHolder(t *testing.T) keyHolder {
	address, _ := devNode(t)
	office := newPerson(t, address, "vault")
	vault := office.must("org", "create", "--rotation", office.file("vault"), "--name", "Vault One", "--role", "provider",
		"--endpoint", "https://vault.example/")
	p := newPerson(t, address, "safe", "phone", "new", "grant")
	id := p.must("passport", "create", "--rotation", p.file("safe")+","+p.file("phone"), "--key", p.file("phone"),
		"--grant-key", p.file("grant"))
	h := keyHolder{p, id, vault}
	p.must(h.adding("purchases", "phone")...)
	return h
}

func (h keyHolder) adding(strand, key string, more ...string) []string {
	return append([]string{"strand", "add", "--key", h.file(key), "--id", strand, "--provider", h.vault, "--path", strand, h.id},
		more...)
}

// elsewhere makes a command one of a device with an empty wallet directory.
func (h keyHolder) elsewhere(args ...string) []string {
	return append(args, "--wallet", h.t.TempDir())
}

func seesHerStrands(t *testing.T, h keyHolder) {
	h.says(`\n`+h.id+` +active +20\S+ +- +purchases +http`, "passport", "list")
	h.must("passport", "create", "--rotation", h.file("new"), "--wallet", h.file("other"),
		"--registry", strings.Replace(h.line.URL, "//", "//user:secret@", 1))
	for _, form := range []string{"text", "json"} {
		if list := h.must("passport", "list", "-o", form, "--wallet", h.file("other")); strings.Contains(list, "secret") ||
			!strings.Contains(list, "http") {
			t.Errorf("expected the registry without its password:\n%s", list)
		}
	}
	h.says(`granted +1 strand .*\n +purchases +at Vault One`, "passport", "show", h.id)
	h.says(`strand purchases added at Vault One \(granted\)`, "passport", "history", h.id)
	if public := h.must("resolve", h.id) + h.must(h.elsewhere("passport", "show", h.id)...); strings.Contains(public, "purchases") {
		t.Errorf("others see the strand:\n%s", public)
	}
	h.fails(cli.ExitOK, "name a rotation key with --key", h.elsewhere("strand", "list", h.id)...)
	h.says(`granted strand added, changed or removed`, h.elsewhere("passport", "history", h.id)...)
	h.fails(cli.ExitRefused, "forbidden", h.elsewhere("strand", "list", "--key", h.file("grant"), h.id)...)
	h.says(`\npurchases +Vault One +granted`, h.elsewhere("strand", "list", "--key", h.file("safe"), h.id)...)

	var shown struct {
		ID      string
		Strands []any
		Granted []struct{ ID, Vault string }
	}
	text := h.must(h.elsewhere("passport", "show", "-o", "json", "--key", h.file("safe"), h.id)...)
	if err := json.Unmarshal([]byte(text), &shown); err != nil || shown.ID != h.id || len(shown.Strands) != 0 ||
		fmt.Sprint(shown.Granted) != "[{purchases Vault One}]" {
		t.Errorf("%v: %s", err, text)
	}
	h.fails(cli.ExitRefused, "it has purchases", h.elsewhere("strand", "remove", "--key", h.file("safe"), "--id", "x", h.id)...)
	h.fails(cli.ExitOK, "WARNING: to be signed: strand purchases at Vault One removed",
		h.elsewhere("strand", "remove", "--key", h.file("safe"), "--id", "purchases", h.id)...)
	h.prints("[]", "strand", "list", "-o", "json", "--key", h.file("safe"), h.id)
	h.must("passport", "deactivate", "--key", h.file("safe"), h.id)
	h.says(h.id+` +deactivated`, "passport", "list")
}

func keepsEightDigests(_ *testing.T, h keyHolder) {
	for n := range 4 {
		phone := fmt.Sprint("phone", n)
		h.must("key", "new", "--out", h.file(phone))
		h.must("passport", "rotate", "--key", h.file("safe"), "--rotation", h.file("safe")+","+h.file(phone), h.id)
		h.fails(cli.ExitOK, "purchases at Vault One", h.elsewhere(h.adding(fmt.Sprint("s", n), phone)...)...)
	}
	h.says(`has 8 digests.*\n +granted +5 strands`, h.elsewhere("passport", "show", "--key", h.file("safe"), h.id)...)
}

func keepsAWithheldStrand(t *testing.T, h keyHolder) {
	for n := range 3 { // a device that does not know the strand takes padding first
		h.writes(withoutStrand(t, "purchases"))
		h.must(h.elsewhere(h.adding(fmt.Sprint("s", n), "safe")...)...)
	}
	h.fails(cli.ExitOK, "does not have the details of one of your strands", h.adding("health", "safe")...)
	h.says(`\npurchases .*unknown-to-the-registry`, "strand", "list", "--key", h.file("safe"), h.id)
	h.writes(nil)
	h.says(`has 16 digests.*\n +granted +5 strands`, "passport", "show", "--key", h.file("safe"), h.id)
}

func isToldWhatGoes(_ *testing.T, h keyHolder) {
	rotation := h.file("safe") + "," + h.file("new")
	h.fails(cli.ExitOK, "WARNING: to be signed: strand purchases at Vault One removed",
		h.elsewhere("passport", "recover", "--key", h.file("safe"), h.id)...)
	h.must(h.adding("health", "phone")...)
	h.fails(cli.ExitOK, "these keys stay listed: grant-1 (grant)",
		"passport", "rotate", "--key", h.file("safe"), "--rotation", rotation, h.id)
	h.fails(cli.ExitOK, "removed: the grants that it has signed stop",
		"passport", "rotate", "--key", h.file("safe"), "--rotation", h.file("safe"), "--remove", "grant-1", h.id)
	h.fails(cli.ExitOK, "WARNING: to be signed: strand health at Vault One ended with it",
		h.elsewhere("passport", "deactivate", "--key", h.file("safe"), h.id)...)
}

func signsOffline(t *testing.T, h keyHolder) {
	safe, change := h.must("key", "show", h.file("safe")), h.file("change.json")
	prepare := []string{"passport", "recover", "--unsigned", change, "--rotation", safe + "," + h.file("new"), h.id}
	h.must(prepare...)
	h.fails(cli.ExitUsage, "never written over", prepare...)
	h.fails(cli.ExitUsage, "is not signed", "submit", change)
	sign := func(key, file string, more ...string) []string {
		return h.elsewhere(append([]string{"sign", "--registry", "http://127.0.0.1:1", "--key", h.file(key), file}, more...)...)
	}
	h.fails(cli.ExitRefused, "expected one stronger", sign("phone", change)...)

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
	h.fails(cli.ExitRefused, "format version 2", sign("safe", save(strings.Replace(string(text), `"v": 1`, `"v": 2`, 1)))...)
	h.fails(cli.ExitUsage, "not a prepared change, or is incomplete", sign("safe", save(string(text[:len(text)/2])))...)
	forged := regexp.MustCompile(`("operation": "[^"]*\.)[\w-]{8}`).ReplaceAllString(string(text), "${1}AAAAAAAA")
	h.fails(cli.ExitRefused, "unverifiable", sign("safe", save(forged))...)
	h.fails(cli.ExitRefused, "it is too early", "submit", save(h.must(sign("safe", change, "--send-in", time.Hour.String())...)))

	outdated := h.must(sign("safe", change, "--send-in", "1m")...)
	h.fails(cli.ExitOK, `strand purchases at "Vault One" (`+h.vault+`) removed`, sign("safe", change, "--out", h.file("signed"))...)
	h.writes(answerLost)
	h.fails(cli.ExitUnavailable, "type the same command again", "submit", h.file("signed"))
	h.writes(nil)
	signed, _ := os.ReadFile(h.file("signed"))
	op := h.must("submit", save("\uFEFF"+string(signed[:76])+"\r\n"+string(signed[76:])))
	h.says(`recover +`+op+` +by `+safe, "passport", "history", h.id)
	h.fails(cli.ExitRefused, "has changed since this change was prepared", "submit", save(outdated))
}
