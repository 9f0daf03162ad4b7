package demo

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry/wire"
)

// request is a request to the registry, and the curl command for it without the URL.
type request struct {
	method, path  string
	header, media string // name and value of one header
	body          string
	curl          string
}

// exchange repeats a request until a node answers it, as a client should. If a node cannot be reached, it
// asks the next. If a node answers 503, it asks the same node again. A signed operation is safe to send
// twice. The body of the answer is in s.last.
func (s *story) exchange(ctx context.Context, r request) (status, tries int, err error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()

	printed := ""
	for tries = 1; ; tries++ {
		base := s.fleet.nodes[s.asked].url
		if base != printed {
			url := base + r.path
			if strings.Contains(url, "?") {
				url = "'" + url + "'"
			}
			fmt.Fprintf(s.out, "\n   $ %s %s\n", r.curl, url)
			printed = base
		}

		status, err = s.try(ctx, base, r)
		switch {
		case err == nil && status != http.StatusServiceUnavailable:
			return status, tries, nil
		case ctx.Err() != nil && err == nil:
			return status, tries, nil // the caller reports the 503
		case ctx.Err() != nil:
			return 0, tries, err
		case err != nil:
			fmt.Fprintf(s.out, "   no answer: trying the next node\n")
			s.asked = (s.asked + 1) % len(s.fleet.nodes)
		}

		timeutil.Sleep(ctx, 20*time.Millisecond)
	}
}

func (s *story) try(ctx context.Context, base string, r request) (status int, err error) {
	req, err := http.NewRequestWithContext(ctx, r.method, base+r.path, strings.NewReader(r.body))
	if err != nil {
		return 0, err
	}
	req.Header.Set(r.header, r.media)
	res, err := s.http.Do(req)
	if err != nil {
		return 0, err
	}
	defer res.Body.Close()

	if index := res.Header.Get(wire.HeaderIndex); r.method == http.MethodPost && index != "" {
		s.index = index
	}
	s.last, err = io.ReadAll(io.LimitReader(res.Body, maxAnswer))
	return res.StatusCode, err
}
