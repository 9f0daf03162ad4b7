package storage

import (
	"encoding/json/v2"
	"errors"
)

// GetJSON decodes a row into target. It leaves target unchanged if the row is absent.
func GetJSON(r Reader, key string, target any) (found bool, _ error) {
	text, err := r.Get(key)
	if errors.Is(err, ErrNotFound) {
		return false, nil
	}
	if err == nil {
		err = json.Unmarshal(text, target)
	}
	return err == nil, err
}

func PutJSON(t Tx, key string, value any) error {
	text, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return t.Put(key, text)
}
