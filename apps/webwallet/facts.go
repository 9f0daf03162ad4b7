package webwallet

import (
	"encoding/json/v2"
	"errors"
	"net/http"
	"strings"
	"time"

	bip39 "github.com/blinklabs-io/go-bip39"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/dpv"
)

// The endpoints that the host serves to the wallet's page, apart from files and verified records. They are not a public API, and
// can change along with the page.
const (
	pathFacts      = "/wallet.json"
	pathProviders  = "/providers.json"
	pathAttestors  = "/attestors.json"
	pathWords      = "/words.json"
	pathVocabulary = "/vocabulary.json"
	pathKeyrings   = "/keyrings/" // followed by a DID
)

type term struct {
	Label   string   `json:"label"`
	Broader []string `json:"broader"`
	Special bool     `json:"special,omitzero"`
}

// addTables adds two JSON files to the "texts" map: the recovery sheet's word list, and the vocabulary of data classes and
// purposes. The page thus uses the same data as the command line.
func addTables(texts map[string][]byte) error {
	byIRI := func(terms []dpv.Term) map[string]term {
		all := map[string]term{}
		for _, t := range terms {
			all[t.IRI] = term{t.Label, t.Broader, t.Special}
		}
		return all
	}
	classes, purposes := dpv.All()
	var first, second error
	texts[pathWords], first = json.Marshal(bip39.GetWordList())
	texts[pathVocabulary], second = json.Marshal(map[string]any{"classes": byIRI(classes), "purposes": byIRI(purposes)},
		json.Deterministic(true))
	return errors.Join(first, second)
}

type country struct {
	Code       registry.Country `json:"code"`
	Operator   string           `json:"operator,omitzero"`
	Test       bool             `json:"test"`
	Registries []string         `json:"registries"`
}

// The facts method serves the list of countries and the current time. The time lets the page detect a wrong clock.
func (h *Server) facts(w http.ResponseWriter, r *http.Request) error {
	all := h.resolver.Countries(r.Context())
	h.attestors.prefetch(all) // every visit starts here, so begin the slow attestor scan early

	var countries []country
	for _, c := range all {
		shown := country{Code: c.Code, Operator: c.Operator, Test: c.Code.UserAssigned()}
		for _, url := range c.Nodes {
			shown.Registries = append(shown.Registries, strings.TrimSuffix(url, "/"))
		}
		countries = append(countries, shown)
	}
	return writeJSON(w, map[string]any{"time": time.Now().UnixMilli(), "countries": countries})
}

// keyring serves all current and past keys of an organisation. The page uses these keys to verify receipts. For a deactivated
// provider, the response also has the provider's last endpoints.
func (h *Server) keyring(w http.ResponseWriter, r *http.Request) error {
	id, err := registry.ParseID(strings.TrimPrefix(r.URL.Path, pathKeyrings))
	if err != nil {
		return err
	}
	found, err := h.resolver.API().FindRecord(r, id, r.URL.Query().Get("fresh") == "true")
	if err != nil {
		return err
	}
	return writeJSON(w, map[string]any{"keyring": found.Keyring, "lastEndpoints": found.LastEndpoints})
}

func writeJSON(w http.ResponseWriter, v any) error {
	body, err := json.Marshal(v, json.Deterministic(true))
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", mediaTypes[".json"])
	w.Header().Set("Cache-Control", "no-store")
	_, _ = w.Write(body) // an error means that the client has disconnected
	return nil
}
