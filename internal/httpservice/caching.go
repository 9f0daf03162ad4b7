package httpservice

import "net/http"

// This file ensures that every response has a Cache-Control header. Without one, shared caches may keep a response, even a 404,
// for as long as they like (RFC 9111, section 4.2.2).

// noStore is shared by all responses, and must not be modified.
var noStore = []string{"no-store"}

// NoStoreByDefault marks each response of next as no-store, unless next sets Cache-Control itself.
func NoStoreByDefault(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header()["Cache-Control"] = noStore
		next.ServeHTTP(w, r)
	})
}

// WithNoStoreOnError returns a writer that marks error responses as no-store. Pass the writer to http.ServeContent and
// http.ServeFileFS. Those functions send a 416 response without Cache-Control, and a 412 response with the file's own cache
// lifetime.
func WithNoStoreOnError(w http.ResponseWriter) http.ResponseWriter { return errorWriter{w} }

type errorWriter struct{ http.ResponseWriter }

func (w errorWriter) WriteHeader(status int) {
	if status >= http.StatusBadRequest {
		w.Header()["Cache-Control"] = noStore
	}
	w.ResponseWriter.WriteHeader(status)
}
