package registry

import "fmt"

// Home is a function that returns the country in which a record is currently registered. The rules in this package learn that
// country only from a Home. A nil Home assumes that no record has moved, and takes the country from the record's identifier.
type Home func(ID) Country

// Of returns the country in which the record is currently registered. h may be nil.
func (h Home) Of(recordID ID) Country {
	if h == nil {
		return recordID.Country()
	}
	return h(recordID)
}

// Check returns a Misdirected error unless the record is currently registered in the given country.
func (h Home) Check(recordID ID, expectedCountry Country) error {
	if c := h.Of(recordID); c != expectedCountry {
		return &Error{Kind: Misdirected, Country: c, Detail: fmt.Sprintf("%s belongs to country %s: this is the registry of %s",
			recordID, c, expectedCountry)}
	}
	return nil
}
