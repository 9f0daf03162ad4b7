package registry

import "fmt"

// Home says in which country a record lives now. The rules ask nothing else about that. With a nil
// Home, each record lives in the country of its identifier, where it was born.
type Home func(ID) Country

// Of returns the country of a record.
func (h Home) Of(id ID) Country {
	if h == nil {
		return id.Country()
	}
	return h(id)
}

// Check refuses a record that does not live here. The error's kind is Misdirected.
func (h Home) Check(id ID, here Country) error {
	if c := h.Of(id); c != here {
		return &Error{Kind: Misdirected, Country: c, Detail: fmt.Sprintf("%s belongs to country %s: this is the registry of %s",
			id, c, here)}
	}
	return nil
}
