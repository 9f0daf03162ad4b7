// Package probe reads a server's responses and metrics, for the harnesses and benchmarks.
package probe

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
)

// ReadResponse takes the return values of an HTTP call, reads and closes the body, and returns it with the response.
func ReadResponse(res *http.Response, err error) (*http.Response, []byte, error) {
	if err != nil {
		return nil, nil, err
	}
	defer res.Body.Close()

	body, err := io.ReadAll(res.Body)
	return res, body, err
}

// ReadOKBody is like ReadResponse, but returns only the body, and fails unless the status is 200.
func ReadOKBody(res *http.Response, err error) ([]byte, error) {
	res, body, err := ReadResponse(res, err)
	if err == nil && res.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s: %s: %.600s", res.Request.URL, res.Status, body)
	}
	return body, err
}

// Get fetches url and returns the body. It fails unless the status is 200.
func Get(ctx context.Context, c *http.Client, url string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	return ReadOKBody(c.Do(request))
}

// SumMetric sums the matching samples in a Prometheus text page. A sample matches if its line begins with namePrefix and contains
// all the given substrings. The second result reports whether any sample matched.
func SumMetric(metricsPage []byte, namePrefix string, requiredSubstrings ...string) (sum float64, found bool) {
	for line := range strings.Lines(string(metricsPage)) {
		lacks := func(text string) bool { return !strings.Contains(line, text) }
		if !strings.HasPrefix(line, namePrefix) || slices.ContainsFunc(requiredSubstrings, lacks) {
			continue
		}

		words := strings.Fields(line)
		if value, err := strconv.ParseFloat(words[len(words)-1], 64); err == nil {
			sum += value
			found = true
		}
	}
	return sum, found
}
