package service

import (
	"net/http"

	"github.com/dcann/dcann/internal/cause"
)

// Refuse sends err as plain text, with the code of its cause in a header.
func Refuse(w http.ResponseWriter, status int, err error) {
	if why := cause.Of(err); why != "" {
		w.Header().Set(cause.Header, string(why))
	}
	http.Error(w, err.Error(), status)
}
