package httpservice

import (
	"net/http"
	"strings"
)

// AcceptsGzip reports whether a request's Accept-Encoding lists gzip with a weight above 0. A response that depends on the result
// needs "Vary: Accept-Encoding".
func AcceptsGzip(r *http.Request) bool {
	for coding := range strings.SplitSeq(strings.ReplaceAll(r.Header.Get("Accept-Encoding"), " ", ""), ",") {
		if name, weight, weighted := strings.Cut(coding, ";q="); name == "gzip" {
			return !weighted || strings.Trim(weight, "0.") != ""
		}
	}
	return false
}
