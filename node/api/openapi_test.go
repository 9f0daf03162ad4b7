package api

import (
	"bytes"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/lookup"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

func mustLoadContract(t testing.TB) *contract {
	t.Helper()
	c, err := loadContract()
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// The method conforms validates a response against openapi.yaml. The fixture calls this method for every response in every test.
func (a answer) conforms(t testing.TB) {
	t.Helper()
	if err := mustLoadContract(t).check(a); err != nil {
		t.Errorf("%s %s, status %d, is not as openapi.yaml says: %v\n%.600s",
			a.Request.Method, a.Request.URL, a.StatusCode, err, a.body)
	}
}

// openapi.yaml must describe exactly the routes that are registered.
func TestOpenAPIHasEveryRoute(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		var want, got []string
		for _, op := range mustLoadContract(t).operations {
			want = append(want, op.method+" "+op.path)
			if _, ok := op.responses[http.StatusNotModified]; ok != (op.method == http.MethodGet) {
				t.Errorf("%s %s, status 304: got %v, want it for GET alone", op.method, op.path, ok)
			}
		}

		for _, r := range f.Echo.Router().Routes() {
			if r.Method != http.MethodHead && r.Method != http.MethodOptions {
				got = append(got, r.Method+" "+pathTemplate(strings.NewReplacer(":did", "x", "*", "x").Replace(r.Path)))
			}
		}

		slices.Sort(want)
		slices.Sort(got)
		got = slices.Compact(got)
		if !slices.Equal(got, want) {
			t.Errorf("registered\n%s\nin openapi.yaml\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
		if a := f.get(wire.PathOpenAPI).want(t, 200); !bytes.Equal(a.body, openAPI) || a.Header.Get("Content-Type") != wire.TypeYAML {
			t.Errorf("%s: got a response with %v, want the embedded file as YAML", wire.PathOpenAPI, a.Header)
		}
	})
}

// The published openapi.yaml allows unknown JSON members, so that clients keep working when members are added. But the validation
// in these tests must reject unknown members.
func TestOpenAPICheckFindsUndocumentedMember(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		alice, _, _ := f.passportWithProvider("https://vault.example/")
		a := f.get(wire.RecordPath(alice.id)).want(t, http.StatusOK)

		body := string(a.body)
		for i, c := range body {
			if c != '{' {
				continue
			}
			a.body = []byte(body[:i+1] + `"new":1,` + body[i+1:])
			if mustLoadContract(t).check(a) == nil {
				t.Errorf("the check has accepted %s", a.body)
			}
		}
	})
}

func TestOpenAPILimitsMatchCode(t *testing.T) {
	t.Parallel()
	file := mustLoadContract(t).file
	schemas := file.at("components", "schemas")
	record := schemas.at("OrganisationRecord", "properties")
	use := record.at("uses", "items", "properties")
	batch := file.at("paths", wire.PathResolve, "post", "requestBody")
	bundles := file.at("paths", wire.PathBundles, "post")
	did := file.at("paths", wire.PathIdentifiers+"{did}")

	for _, c := range []struct {
		in    specNode
		name  string
		limit int
	}{
		{batch.at("content", wire.TypeJSON, "schema"), "maxItems", wire.MaxResolve},
		{bundles.at("requestBody", "content", wire.TypeJSON, "schema"), "maxItems", wire.MaxBundles},
		{file.at("components", "parameters", "didURL", "schema"), "maxLength", wire.MaxDIDURL},
		{file.at("components", "parameters", "limit", "schema"), "maximum", wire.MaxPage},
		{file.at("components", "parameters", "limit", "schema"), "default", wire.DefaultPage},
		{schemas.at("SignedOperation"), "maxLength", wire.MaxOperation},
		{schemas.at("SignedStatus"), "maxLength", wire.MaxStatement},
		{schemas.at("SignedAcceptance"), "maxLength", wire.MaxStatement},
		{schemas.at("Rotation"), "maxItems", registry.MaxRotation},
		{schemas.at("PassportRecord", "properties", "keys"), "maxItems", registry.MaxKeys},
		{schemas.at("PassportRecord", "properties", "strands"), "maxItems", registry.MaxStrands},
		{schemas.at("Tags"), "maxItems", registry.MaxTags},
		{schemas.at("Classes"), "maxItems", registry.MaxClasses},
		{record.at("keys"), "maxItems", registry.MaxKeys},
		{record.at("name"), "maxLength", registry.MaxName},
		{record.at("endpoints"), "maxItems", registry.MaxEndpoints},
		{record.at("endpoints", "items", "properties", "url"), "maxLength", registry.MaxURL},
		{record.at("uses"), "maxItems", registry.MaxUses},
		{use.at("purpose"), "maxItems", registry.MaxClasses},
		{use.at("class"), "maxItems", registry.MaxClasses},
		{schemas.at("Status", "properties", "reason"), "maxLength", registry.MaxReason},
	} {
		if got := fmt.Sprint(c.in.at(c.name).value); got != fmt.Sprint(c.limit) {
			t.Errorf("%s: %s is %s, want %d", c.in.pointer, c.name, got, c.limit)
		}
	}

	// The description of Problem must list each kind of problem with its HTTP status.
	var kinds []string
	for _, name := range schemas.at("Problem", "properties", "type", "enum").value.([]any) {
		if kind, ours := strings.CutPrefix(name.(string), wire.ProblemBase); ours {
			kinds = append(kinds, fmt.Sprintf("%s %d", kind, wire.StatusOf(registry.Kind(kind))))
		}
	}

	// The descriptions in openapi.yaml state limits that a schema cannot express. The expected phrases are built from the
	// constants.
	minutes := func(d time.Duration) string { return fmt.Sprintf("%d minutes", int(d.Minutes())) }
	seconds := func(d time.Duration) string { return fmt.Sprintf("%d seconds", int(d.Seconds())) }
	for _, c := range []struct {
		in    specNode
		words []string
	}{
		{file.at("info"), []string{
			fmt.Sprintf("more than %d KiB", wire.MaxHeaderBytes>>10),
			fmt.Sprintf("less than %d KiB are never compressed", lookup.MinCompressBytes>>10),
			"more than " + seconds(wire.HeaderTimeout) + " to send the request headers",
			"idle for " + minutes(wire.IdleTimeout),
			seconds(wire.WriteTimeout) + " to read the next 64 KiB",
			fmt.Sprintf("less than %d KiB a second", lookup.MinClientBytesPerSecond>>10),
			"within " + seconds(wire.AnswerTimeout),
			"at most " + seconds(wire.MaxWait),
			"stalls for " + seconds(wire.BodySilence),
			fmt.Sprintf("%d bytes a second", wire.BodyRate),
			"more than " + minutes(wire.BodyTimeout),
			fmt.Sprintf("one extra request for every %d identifiers", wire.ResolveCost),
			fmt.Sprintf("one extra request for every %d operations or organisations", wire.ScanCost),
			fmt.Sprintf("a /48 gets %d times", wire.SiteShares),
			fmt.Sprintf("%d event streams", wire.MaxStreamsPerAddress),
			fmt.Sprintf("%d batches of operations", wire.MaxBatchesPerAddress),
			fmt.Sprintf("%d batch lookups", wire.MaxResolvesPerAddress),
			fmt.Sprintf("%d pages of histories or organisations", wire.MaxPagesPerAddress),
			fmt.Sprintf("metrics %d times a second", lookup.ScrapesPerSecond),
			fmt.Sprintf("serves %d streams", wire.MaxStreams),
			fmt.Sprintf("about %d MiB", wire.MaxPageBytes>>20),
			"more than " + seconds(wire.MaxStaleness) + " ago",
			"`" + strings.Join(commonHeaders[:2], "`, `") + "`",
		}},
		{file.at("paths", wire.PathEvents, "get"), []string{
			"at most " + seconds(wire.Heartbeat), "at most " + minutes(wire.StreamLife)}},
		{file.at("components", "parameters", "consistency"), []string{seconds(wire.MaxStaleness) + " ago"}},
		{file.at("components", "parameters", "minIndex"), []string{"at most " + seconds(wire.MaxWait)}},
		{did.at("get"), []string{fmt.Sprintf("at most %d bytes", wire.MaxDIDURL)}},
		{did.at("post", "requestBody"), []string{fmt.Sprintf("At most %d KiB", wire.MaxOptions>>10)}},
		{bundles, []string{fmt.Sprintf("more than %d entries", lookup.EntriesPerRenderStep), fmt.Sprintf("exceeds %d MiB", wire.MaxPageBytes>>20)}},
		{bundles.at("requestBody"), []string{fmt.Sprintf("At most %d KiB", wire.MaxBundlesBytes>>10)}},
		{batch, []string{fmt.Sprintf("At most %d MiB", wire.MaxResolveBytes>>20)}},
		{file.at("paths", wire.PathBatch, "post", "requestBody"), []string{
			fmt.Sprintf("At most %d MiB in total, and %d KiB per line", wire.MaxBatchBytes>>20, wire.MaxBatchLine>>10)}},
		{schemas.at("Problem"), kinds},
		{schemas.at("SignedOperation"), []string{fmt.Sprintf("at most %d KiB", registry.MaxPayload>>10)}},
	} {
		text := strings.Join(strings.Fields(c.in.at("description").text()), " ")
		for _, words := range c.words {
			if !strings.Contains(text, words) {
				t.Errorf("openapi.yaml does not say %q in %q", words, text)
			}
		}
	}
}

func TestNodeReportsRegistryDetailsAndHealth(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{})
		var info wire.Registry
		decode(t, f.get(wire.PathRegistry).want(t, 200).body, &info)
		if info.Country != country || info.Version != "test" || info.Policy.Version != 1 {
			t.Errorf("got %+v, want country %s, version test and policy version 1", info, country)
		}
		if want := []string{string(f.accreditation.Public().Multikey())}; !slices.Equal(info.AccreditationKeys, want) {
			t.Errorf("got the accreditation keys %q, want %q", info.AccreditationKeys, want)
		}
		if info.Limits.OperationBytes != wire.MaxOperation || info.Limits.RequestsPerSecond != 1000 {
			t.Errorf("got the limits %+v, want the defaults", info.Limits)
		}

		p := f.get(wire.PathRegistry+"?x=1").problem(t, registry.Invalid)
		if !strings.Contains(p.Detail, "takes no parameters") {
			t.Errorf("unknown parameter: got %q, want it to say that the route takes no parameters", p.Detail)
		}
		if a := f.get(wire.PathLive).want(t, 200); string(a.body) != "ok\n" {
			t.Errorf("livez: got %q, want ok", a.body)
		}
		if a := f.get(wire.PathReady).want(t, 200); string(a.body) != "ok\n" {
			t.Errorf("readyz: got %q, want ok", a.body)
		}
		if a := f.get(wire.PathMetrics).want(t, 200); !strings.Contains(string(a.body), "dcann_http_requests_total") {
			t.Errorf("metrics: got %.300q, want dcann_http_requests_total", a.body)
		}
	})
}
