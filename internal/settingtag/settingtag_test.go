package settingtag

import (
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"testing"
	"time"
)

type limits struct {
	Rate  int   `default:"1000" never:"-1" setting:"shared" help:"h"`
	Cache int64 `default:"2MiB" min:"1MiB" setting:"size,shared" help:"h"`
}

type example struct {
	limits
	TLSCert string        `setting:"path,shared" help:"h"`
	NodeCA  string        `default:"ca.pem" help:"h"`
	Peers   []string      `flag:"peer" setting:"shared"`
	Keep    time.Duration `min:"1d" never:"0s" help:"h"`
	Remove  time.Duration `min:"30s" never:"-1s" setting:"shared" help:"h (default never)"`
	Poll    time.Duration `min:"1s" max:"1h" help:"h (default: by size)"`
	Delay   time.Duration `min:"0s" max:"1h" never:"0s" help:"h"`
	Days    int           `help:"h"`
	Share   float64       `default:"0.5" never:"-1" setting:"rate" help:"h"`
	Clock   func() time.Time
}

func TestSettingsAreNamedInKebabCase(t *testing.T) {
	var got []string
	for _, f := range TaggedFields(example{}) {
		got = append(got, f.Name)
	}
	want := []string{"rate", "cache", "tls-cert", "node-ca", "peer", "keep", "remove", "poll", "delay", "days", "share"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestDefaultsApplyOnlyToUnsetFields(t *testing.T) {
	got := WithDefaults(example{Rate: -1})
	if want := (example{Rate: -1, Cache: 2 << 20, NodeCA: "ca.pem", Share: 0.5}); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestSettingOutsideItsRangeIsRejected(t *testing.T) {
	for _, tt := range []struct {
		settings example
		want     string
	}{
		{example{}, "<nil>"},
		{example{Rate: -7, Remove: -1}, "<nil>"},
		{example{Cache: 1 << 20, Keep: 24 * time.Hour, Poll: time.Hour}, "<nil>"},
		{example{Cache: 1<<20 - 1}, "the setting 'cache' is 1048575: expected at least 1MiB"},
		{example{Poll: time.Hour + 1}, "the setting 'poll' is 1h0m0.000000001s: expected 1s to 1h"},
		{example{Poll: time.Second - 1}, "the setting 'poll' is 999.999999ms: expected 1s to 1h"},
		{example{Remove: time.Second}, "the setting 'remove' is 1s: expected at least 30s, or never"},
		{example{Keep: -time.Second}, "the setting 'keep' is -1s: expected at least 1d, or never"},
		{example{Delay: -time.Second}, "the setting 'delay' is -1s: expected 0s to 1h"},
		{example{Share: math.NaN()}, "the setting 'share' is NaN: expected a number above 0, or never for no limit"},
		{example{Days: -1}, "the setting 'days' is -1: it must not be negative"},
	} {
		if got := fmt.Sprint(Validate(WithDefaults(tt.settings))); got != tt.want {
			t.Errorf("%+v: got %s, want %s", tt.settings, got, tt.want)
		}
	}

	settings := WithDefaults(example{})
	settings.Share = 0
	if Validate(settings) == nil {
		t.Error("a rate of 0 passed: Validate must not apply the defaults")
	}
}

func TestClusterWideSettingsAreFormattedAsText(t *testing.T) {
	got := ClusterWideValues(WithDefaults(example{TLSCert: "/etc/cert.pem", Peers: []string{"b", "a"}}))
	want := map[string]string{"rate": "1000", "cache": "2097152", "tls-cert": "set", "peer": "b a", "remove": "-1s"}
	if !maps.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestMalformedDefaultPanics(t *testing.T) {
	defer func() {
		const want = `a tag of the setting poll has "soon", which is no time.Duration`
		if got := recover(); got != want {
			t.Errorf("got the panic %v, want %s", got, want)
		}
	}()
	WithDefaults(struct {
		Poll time.Duration `default:"soon" help:"h"`
	}{})
}
