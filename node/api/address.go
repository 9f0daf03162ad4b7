package api

import (
	"net/http"

	"github.com/dcann/dcann/internal/limit"
)

// FromPage reports whether a web page made the request, according to the headers that browsers send to
// loopback addresses. A page can evade this check by making its own name point to this machine: see
// NamesLoopback.
func FromPage(r *http.Request) bool { return limit.FromPage(r) }

// NamesLoopback reports whether a Host header names this machine by localhost or a loopback address.
func NamesLoopback(host string) bool { return limit.NamesLoopback(host) }
