package upstream

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strconv"
	"testing"
)

// BenchmarkForward compares downloads through ProxyRead with downloads through httputil.ReverseProxy, with the same number of idle
// connections.
func BenchmarkForward(b *testing.B) {
	for _, size := range []int{1 << 10, 10 << 20} {
		content := make([]byte, size)
		base := serve(b, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Length", strconv.Itoa(size))
			_, _ = w.Write(content)
		})

		target, err := url.Parse(base)
		must(b, err)
		proxy := httputil.NewSingleHostReverseProxy(target)
		v := newClient(b, base, Options{})
		proxy.Transport = &http.Transport{MaxIdleConnsPerHost: 256}
		b.Run(fmt.Sprint(size, "/ReverseProxy"), func(b *testing.B) { read(b, serve(b, proxy.ServeHTTP), size) })
		b.Run(fmt.Sprint(size, "/Forward"), func(b *testing.B) {
			read(b, serve(b, func(w http.ResponseWriter, r *http.Request) { _ = v.ProxyRead(w, r, "s/k/file") }), size)
		})
	}
}

// The read function downloads the URL with parallel clients.
func read(b *testing.B, url string, size int) {
	client := &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 256}}
	b.SetBytes(int64(size))
	b.SetParallelism(8)
	b.RunParallel(func(pb *testing.PB) {
		for pb.Next() {
			resp, err := client.Get(url)
			if err != nil {
				b.Errorf("GET %s: %v", url, err)
				return
			}
			if n, err := io.Copy(io.Discard, resp.Body); err != nil || n != int64(size) {
				b.Errorf("download: got %d bytes, error %v; want %d bytes", n, err, size)
			}
			resp.Body.Close()
		}
	})
}
