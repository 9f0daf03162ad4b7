package httpservice

import (
	"net/http"

	"github.com/dcann/dcann/internal/cause"
)

// WriteError is like http.Error, and also sends the cause code, if any, in the header cause.HeaderName.
func WriteError(w http.ResponseWriter, status int, message string, causeCode cause.Cause) {
	if causeCode != "" {
		w.Header().Set(cause.HeaderName, string(causeCode))
	}
	http.Error(w, message, status)
}
