package storage

import (
	"encoding/json/v2"
	"errors"
)

// GetJSON decodes a row into v. It leaves v unchanged if the row is absent.
func GetJSON(r Reader, key string, v any) (found bool, _ error) {
	text, err := r.Get(key)
	if errors.Is(err, ErrNotFound) {
		return false, nil
	}
	if err == nil {
		err = json.Unmarshal(text, v)
	}
	return err == nil, err
}

func PutJSON(t Tx, key string, v any) error {
	text, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return t.Put(key, text)
}
