package lookup

import (
	"testing"
	"time"

	"github.com/dcann/dcann/registry/wire"
)

func TestStalenessHeaderRoundsUpToSeconds(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		age   time.Duration
		known bool
		want  string
	}{
		{0, true, "0"}, {-1, true, "0"}, {1, true, "1"}, {time.Second, true, "1"}, {time.Second + 1, true, "2"},
		{63 * time.Second, true, "63"}, {63*time.Second + 1, true, "64"}, {48 * time.Hour, true, "172800"},
		{0, false, wire.StalenessUnknown}, {time.Second, false, wire.StalenessUnknown},
	} {
		if got := StalenessHeaderValue(c.age, c.known); len(got) != 1 || got[0] != c.want {
			t.Errorf("age %v, known %v: got %q, want %s", c.age, c.known, got, c.want)
		}
	}
}
