package client

import (
	"errors"
	"fmt"
	"net/url"
	"strings"
	"sync/atomic"

	"github.com/dcann/dcann/internal/plumbing/outbound"
	"github.com/dcann/dcann/registry"
)

// bases are the URLs of one registry's nodes. good is the number of the node that the next call asks first.
type bases struct {
	urls []string // without trailing slash
	good atomic.Uint32
}

// parseBases reads one URL, or several separated by commas. The error's kind is Invalid.
func parseBases(list string) ([]string, error) {
	var urls []string
	for base := range strings.SplitSeq(list, ",") {
		base = strings.TrimSpace(base)
		u, err := url.Parse(base)
		if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.RawQuery != "" || u.Fragment != "" {
			return nil, registry.Errorf(registry.Invalid, "registry %q: expected http://host or https://host, without query; or several with commas between",
				outbound.Shown(base))
		}
		urls = append(urls, strings.TrimSuffix(base, "/"))
	}
	return urls, nil
}

func (b *bases) current() string { return b.urls[b.good.Load()] }

// turns records which nodes one call has tried. If several calls fail at the same node at the same time, they
// all move on to the next node. Otherwise each of them would skip one more.
type turns struct {
	*bases
	from   uint32
	failed int // tries in a row
	// told is the last error that came from a node itself, and not from its connection. Each pause clears it.
	told error
}

// begin notes which node is asked. It is called before each try.
func (t *turns) begin() { t.from = t.good.Load() }

// next moves on to the next node if err says that this one cannot answer now. It returns true if this call
// has not asked that node since it last paused. Then there is no reason to pause.
func (t *turns) next(err error) (again bool) {
	if len(t.urls) == 1 || !errors.Is(err, registry.Unavailable) {
		return false
	}
	t.good.CompareAndSwap(t.from, (t.from+1)%uint32(len(t.urls)))
	if t.failed%len(t.urls) == 0 {
		t.told = nil
	}
	if _, unheard := errors.AsType[noAnswer](err); !unheard {
		t.told = err
	}
	t.failed++
	return t.failed%len(t.urls) != 0
}

// reason returns err, the error of the last node. If that node did not answer but an earlier one did, the
// earlier error comes first: that there is no leader matters more than that another node is down.
func (t *turns) reason(err error) error {
	if _, unheard := errors.AsType[noAnswer](err); unheard && t.told != nil {
		return fmt.Errorf("%w (and %v)", t.told, err)
	}
	return err
}
