package api

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// keysOf summarises the keys of a resolved DID document. It lists each key's fragment, with its verification relationships or its
// revocation time.
func keysOf(t *testing.T, a answer) string {
	t.Helper()
	var result wire.Resolution
	decode(t, a.want(t, http.StatusOK).body, &result)
	var document wire.Document
	decode(t, result.Document, &document)

	var keys []string
	for _, method := range document.VerificationMethod {
		_, text, _ := strings.Cut(method.ID, "#")
		if slices.Contains(document.Authentication, method.ID) {
			text += " authenticates"
		}
		if slices.Contains(document.AssertionMethod, method.ID) {
			text += " asserts"
		}
		if method.Revoked != "" {
			text += " revoked " + method.Revoked
		}
		keys = append(keys, text)
	}
	return strings.Join(keys, ", ")
}

func newKey(id string, uses ...registry.Use) registry.Key {
	return registry.Key{ID: id, Key: testkit.Key().Public().Multikey(), Use: uses}
}

// A key counts as stolen if its retirement is backdated, or if it is removed without being retired.
func TestDIDDocumentOmitsStolenKeys(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		b := newTwoCountries(t, noMissLimit)
		vault := b.home.provider("https://a.example/")
		vault.update(func(r *registry.Record) {
			r.Keys = append(r.Keys,
				newKey("retired", registry.UseSign), newKey("stolen", registry.UseSign), newKey("removed", registry.UseSign))
		})

		path := wire.PathIdentifiers + string(vault.id)
		before := path + "?versionId=" + string(vault.head)
		for range 3 { // repeat until the node has cached the document and the keyring
			b.home.get(path)
			b.home.get(before)
		}

		// One update changes three keys. It retires the first key as of now, retires the second key as of one second ago, and
		// removes the third key. Keys[0] is not one of the three: it is sign-1, which the fixture gives to every provider.
		now := time.Now()
		retired, theft := now.Unix(), now.Unix()-1
		vault.record.Keys[1].Retired = &retired
		vault.record.Keys[2].Retired = &theft
		vault.record.Keys = vault.record.Keys[:3]
		vault.send(vault.sign(func(c *registry.Content) { c.Iat = retired }))

		// The stolen and the removed key vanish from the earlier version too.
		const inUse = " authenticates asserts"
		for server, get := range map[string]func(string) answer{
			"node":     func(path string) answer { return b.home.get(path) },
			"resolver": func(path string) answer { return b.askResolver(t, path) },
		} {
			for path, want := range map[string]string{
				path:   "sign-1" + inUse + ", retired revoked " + now.UTC().Format(wire.SecondsLayout),
				before: "sign-1" + inUse + ", retired" + inUse,
			} {
				if got := keysOf(t, get(path)); got != want {
					t.Errorf("%s, %s: the keys are %q, want %q", server, path, got, want)
				}
			}

			get(path+"%23retired").want(t, http.StatusOK)
			get(path+"%23stolen").want(t, http.StatusNotFound)
			if record := get(wire.RecordPath(vault.id)); !strings.Contains(string(record.body), `"id":"stolen"`) {
				t.Errorf("%s: the record lacks the stolen key: %s", server, record.body)
			}
		}
	})
}

// If an update adds a key and is later undone, the key appears in no DID document, not even in that update's version.
func TestDIDDocumentOmitsKeyAddedByUndoneUpdate(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		b := newTwoCountries(t, noMissLimit)
		vault := b.home.provider("https://a.example/")
		strong, weak := vault.rotation[0], testkit.Key()
		vault.update(func(r *registry.Record) { r.Rotation = append(r.Rotation, weak.Public().Multikey()) })

		// The thief signs with the weaker rotation key. A party always signs with rotation[0].
		vault.rotation[0] = weak
		vault.update(func(r *registry.Record) { r.Keys = append(r.Keys, newKey("thief", registry.UseSign)) })
		theft := vault.head

		// The owner undoes that update with the stronger key.
		vault.rotation[0] = strong
		vault.record.Keys = vault.record.Keys[:1]
		vault.send(vault.sign(func(c *registry.Content) { c.Act, c.Undo = registry.Recover, theft }))

		path := wire.PathIdentifiers + string(vault.id) + "?versionId=" + string(theft)
		for server, a := range map[string]answer{"node": b.home.get(path), "resolver": b.askResolver(t, path)} {
			if got, want := keysOf(t, a), "sign-1 authenticates asserts"; got != want {
				t.Errorf("%s: the keys are %q, want %q", server, got, want)
			}
		}
	})
}
