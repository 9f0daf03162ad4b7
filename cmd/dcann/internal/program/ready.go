package program

import "github.com/dcann/dcann/registry"

// Readiness is the content of the ready file of dcann serve.
type Readiness struct {
	HTTP    string           `json:"http"`  // base URL
	Admin   string           `json:"admin"` // operator's address
	Country registry.Country `json:"country"`
}
