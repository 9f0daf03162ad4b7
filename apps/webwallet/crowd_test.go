package webwallet

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"sync"
	"testing"
)

// slowBrowser is a ResponseWriter for a client that reads nothing until the "resume" channel is closed. As in net/http, only a
// write larger than the 4 KiB buffer blocks.
type slowBrowser struct {
	httptest.ResponseRecorder
	settled func() // called once the response is complete or blocked
	resume  <-chan struct{}
}

func (b *slowBrowser) Write(p []byte) (int, error) {
	if len(p) > 4<<10 {
		b.settled()
		<-b.resume
	}
	return len(p), nil
}

// checkCrowd checks that the host can serve 200 browsers at once. They share one IP address and a slow link, and each loads the
// page for a company's request.
func checkCrowd(t *testing.T, h *Server) {
	paths := []string{"/", pathFacts, pathVocabulary}
	for _, match := range regexp.MustCompile(`href="(/[^"]+)"`).FindAllSubmatch(h.files["/"].text, -1) {
		paths = append(paths, string(match[1]))
	}

	var serving sync.WaitGroup
	defer serving.Wait()
	resume := make(chan struct{})
	defer close(resume)

	for _, path := range paths {
		request := httptest.NewRequest(http.MethodGet, "http://"+LocalHostname+path, nil)
		request.RemoteAddr = "198.51.100.1:1234"
		request.Header.Set("Accept-Encoding", "gzip")

		for browser := range 200 {
			settled := make(chan struct{})
			answer := &slowBrowser{settled: sync.OnceFunc(func() { close(settled) }), resume: resume}
			serving.Go(func() {
				defer answer.settled()
				h.ServeHTTP(answer, request)
			})

			<-settled
			if answer.Code != http.StatusOK {
				t.Fatalf("browser %d, %s: got %d, want 200", browser, path, answer.Code)
			}
		}
	}
}
