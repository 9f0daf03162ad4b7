package httpservice

import (
	"net/http"

	"github.com/dcann/dcann/internal/cause"
)

// Refuse is like http.Error, and sends the code of a cause, if there is one, in a header.
func Refuse(w http.ResponseWriter, status int, text string, why cause.Cause) {
	if why != "" {
		w.Header().Set(cause.Header, string(why))
	}
	http.Error(w, text, status)
}
