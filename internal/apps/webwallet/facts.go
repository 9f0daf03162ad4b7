package webwallet

import (
	"errors"
	"net/http"
	"strings"
	"time"

	bip39 "github.com/blinklabs-io/go-bip39"
	"github.com/go-json-experiment/json"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/dpv"
)

// What the page asks its host for, beside files and proved records. These paths belong to the page, and change with it.
const (
	pathFacts      = "/wallet.json"
	pathProviders  = "/providers.json"
	pathAttestors  = "/attestors.json"
	pathWords      = "/words.json"
	pathVocabulary = "/vocabulary.json"
	pathKeyrings   = "/keyrings/" // + DID
)

type term struct {
	Label   string   `json:"label"`
	Broader []string `json:"broader"`
	Special bool     `json:"special,omitzero"`
}

// addTables adds the words of the recovery sheet and the vocabulary, so that page and command line have the same.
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

// facts answers with the countries, and with the time, by which the page notices a wrong clock.
func (h *Host) facts(w http.ResponseWriter, r *http.Request) error {
	all := h.resolver.Countries(r.Context())
	h.attestors.prefetch(all) // each visit begins here, so a slow scan gets a head start on the screen that lists attestors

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

// keyring answers with all keys that an organisation has and had. The page checks receipts with them. For a closed
// provider it adds where its gate was.
func (h *Host) keyring(w http.ResponseWriter, r *http.Request) error {
	id, err := registry.ParseID(strings.TrimPrefix(r.URL.Path, pathKeyrings))
	if err != nil {
		return err
	}
	found, err := h.resolver.API().Find(r, id, r.URL.Query().Get("fresh") == "true")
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
	_, _ = w.Write(body) // an error means that the browser has gone
	return nil
}
