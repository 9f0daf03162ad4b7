package httpservice

import (
	"net/http"

	"github.com/dcann/dcann/internal/cause"
)

// WriteError is like http.Error, and also sends the cause code, if any, in the header cause.HeaderName.
func WriteError(w http.ResponseWriter, status int, text string, why cause.Cause) {
	if why != "" {
		w.Header().Set(cause.HeaderName, string(why))
	}
	http.Error(w, text, status)
}
