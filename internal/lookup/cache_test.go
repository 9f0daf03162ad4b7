package lookup

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"testing"
	"time"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/internal/view"
)

// Every response must have a Content-Length, set by resolveHandlers.send or by net/http. A short response must also have at most
// eight headers, so that they fit in a small map.
func TestResponsesHaveContentLength(t *testing.T) {
	t.Parallel()
	for _, vary := range [][]string{nil, valueVaryAccept} {
		for _, size := range []int{0, 1, 1000, autoLengthBytes - 1, autoLengthBytes, autoLengthBytes + 1, 3 * autoLengthBytes} {
			a := newRendered(http.StatusOK, ValueJSON, vary, make([]byte, size), &view.Record{}, 1)
			headers := 0
			e := echo.New()
			e.Any("/", func(c *echo.Context) error {
				err := new(resolveHandlers).send(c, a, FreshnessHeaders{Index: []string{"7"}, Staleness: valueUnknown, Sealed: []string{"7"}})
				headers = len(c.Response().Header())
				return err
			})

			server := httptest.NewServer(e)
			for _, method := range []string{http.MethodGet, http.MethodHead} {
				if size == 0 && method == http.MethodHead {
					continue // the server never sends an empty body
				}
				req, err := http.NewRequestWithContext(t.Context(), method, server.URL, nil)
				if err != nil {
					t.Fatal(err)
				}

				res, err := server.Client().Do(req)
				if err != nil {
					t.Fatal(err)
				}

				body, err := io.ReadAll(res.Body)
				res.Body.Close()
				if err != nil || method == http.MethodGet && len(body) != size || res.Header.Get("Content-Length") != strconv.Itoa(size) {
					t.Errorf("%s of %d bytes, vary %v: got %d bytes with %v, %v, want the whole body and its Content-Length",
						method, size, vary, len(body), res.Header, err)
				}
				if headers > 8 && size <= autoLengthBytes {
					t.Errorf("%d bytes, vary %v: got %d headers, want at most 8", size, vary, headers)
				}
			}
			server.Close()
		}
	}
}

// An idle response must be evicted in the background, without another request for it.
func TestCacheEvictsIdleResponses(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		const idleTime = 30 * time.Second
		c := rogue.Must(newCache(DefaultCacheBytes, idleTime))
		defer c.close()
		popular := cacheKey{testID, asRecord}
		c.answers.Set(popular, new(rendered))
		c.answers.Set(cacheKey{testID, asResolution}, new(rendered))

		for range 3 {
			time.Sleep(idleTime / 2) // on the bubble's clock
			if _, ok := c.answers.GetIfPresent(popular); !ok {
				t.Fatal("the popular answer was dropped")
			}
		}
		if size := c.answers.EstimatedSize(); size != 1 {
			t.Errorf("the cache has %d answers, want only the popular one", size)
		}
	})
}
