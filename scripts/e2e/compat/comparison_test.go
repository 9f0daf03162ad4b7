package compat

import (
	"slices"
	"strings"
	"testing"
)

// The tests in this file check the comparison itself, on made-up releases.

var (
	gateUpgrade = item{owner: "dcann gate upgrade", what: "command"}
	replayFlag  = item{owner: "dcann gate restore", name: "--replay", what: "flag with a value"}
	goField     = item{owner: "registry/wire", parent: "Strand", name: "Endpoint", what: "removed"}
	goFunction  = item{owner: "registry/client", name: "New", what: "removed"}
	jsonMember  = item{owner: "GET /v1/records/{did}", parent: "record.strands", name: "endpoint", what: "member"}
	metric      = item{owner: "dcann_http_event_streams", what: "metric"}
)

func changelogWith(steps string) string {
	return "# Changelog\n\n## 2.0.0\n\n### Upgrade steps\n\n" + steps + "\n\n### Fixed\n\n- Nothing.\n"
}

func TestChangelogMustNameRemovedFeatureInBackquotes(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		removal item
		steps   string
		named   bool
	}{
		{gateUpgrade, "- Remove `dcann gate upgrade` from scripts.", true},
		{gateUpgrade, "1. First this.\n2. Remove `gate\n   upgrade`.", true},
		{gateUpgrade, "- Remove dcann gate upgrade.", false},
		{gateUpgrade, "- Run `dcann gate` after `cluster upgrade`.", false},
		{gateUpgrade, "- Use `dcann gate upgrade --yes`.", false},

		{replayFlag, "- `dcann gate restore --replay FILE` is gone.", true},
		{replayFlag, "- `gate restore` has lost\n  `--replay`.", true},
		{replayFlag, "- `--replay` is gone.", false},
		{replayFlag, "- `dcann restore --replay` is gone.", false},
		{replayFlag, "- `dcann gate restore --replay-all` is gone.", false},
		{replayFlag, "- Run `dcann gate restore`.\n- `--replay` is gone.", false},
		{item{owner: "dcann gate", name: "--replay"}, "- `dcann gate restore --replay` is gone.", false},
		{item{owner: "dcann", name: "--retry"}, "- `--retry` is gone.", true},

		{goField, "- `wire.Strand.Endpoint` is now `Endpoints`.", true},
		{goField, "- `Strand.Endpoint` is gone.", true},
		{goField, "- `wire.Strand.Endpoints` is new.", false},
		{goField, "- `Endpoint` is gone.", false},
		{goFunction, "- `client.New()` is gone.", true},
		{goFunction, "- `github.com/dcann/dcann/registry/client` has lost `New`.", true},
		{goFunction, "- `resolver.New` is gone.", false},

		{jsonMember, "- `strands[].endpoint` is gone.", true},
		{jsonMember, "- `/v1/records/{did}` has lost `endpoint`.", true},
		{jsonMember, "- `/v1/records/{did}` has changed.", false},

		{metric, "- Replace `dcann_http_event_streams`.", true},
		{metric, "- Use `dcann_http_event_streams_total`.", false},
	} {
		messages := unannounced(changelogWith(c.steps), []item{c.removal})
		if named := len(messages) == 0; named != c.named {
			t.Errorf("%q names %s: got %v, want %v", c.steps, spelling(c.removal), named, c.named)
		}
	}
}

func TestRemovedFeatureMustBeInChangelog(t *testing.T) {
	t.Parallel()
	const entry = "- Remove `dcann gate upgrade`.\n"
	for name, changelog := range map[string]string{
		"another list":     changelogWith("- Nothing.") + entry,
		"an older release": "# Changelog\n\n## 2.0.0\n\n## 1.0.0\n\n### Upgrade steps\n\n" + entry,
	} {
		if len(unannounced(changelog, []item{gateUpgrade})) == 0 {
			t.Errorf("an entry of %s allows a removal", name)
		}
	}
}

func TestChangelogTextIsSuggestedForUnannouncedRemoval(t *testing.T) {
	t.Parallel()
	for _, removal := range []item{gateUpgrade, replayFlag, goField, goFunction, jsonMember, metric} {
		messages := unannounced(changelogWith(""), []item{removal})
		if len(messages) != 1 || !strings.Contains(messages[0], "write "+spelling(removal)) {
			t.Errorf("got %q, want advice to write %s", messages, spelling(removal))
		}
		if left := unannounced(changelogWith("- "+spelling(removal)), []item{removal}); len(left) != 0 {
			t.Errorf("following the advice does not help: %q", left)
		}
	}
}

func TestRemovalsAndTypeChangesAreDetected(t *testing.T) {
	t.Parallel()
	route := item{owner: "GET /v1/x", what: "route"}
	cached := item{owner: "GET /v1/x", what: "response 304"}
	size := route.member("size", "number")
	list := route.member("list", "object")
	listed := route.member("listed", "bool")
	before := surface{
		route: true, cached: true, size: true, list: true, list.member("first", "string"): true, listed: true,
		gateUpgrade: true, gateUpgrade.member("--data", "flag with a value"): true, metric: true,
	}
	after := surface{route: true, route.member("size", "string"): true, route.member("added", "string"): true, metric: true}

	want := []item{cached, list, listed, size, gateUpgrade}
	if got := removed(before, after); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
