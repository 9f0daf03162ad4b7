package board

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/theupdateframework/go-tuf/v2/metadata"

	"github.com/dcann/dcann/federation"
)

// PublishedVersion is one published version of the zone's list of countries, with the time at which it was proposed.
type PublishedVersion struct {
	Countries federation.Countries
	Proposed  time.Time
}

// ReadPublishedVersions returns the history of the zone in d, newest first, starting with currentZone. It stops at
// the first version that is missing from d, as can happen after the keeper's server is lost. The earlier versions are not
// verified, so they may be used only to reject a change, or to retire a key that the country's policy does not allow.
func ReadPublishedVersions(d federation.Dir, currentZone *federation.Zone) ([]PublishedVersion, error) {
	all := []PublishedVersion{{currentZone.Countries, currentZone.Roles[1].Expires.Add(-federation.BoardValidity)}} // Roles[1] is the targets file
	for number := currentZone.Version.Targets.Version - 1; number > 0; number-- {
		v, err := readVersion(d, number)
		if errors.Is(err, fs.ErrNotExist) {
			break
		}
		if err != nil {
			return nil, fmt.Errorf("version %d of the zone in %s: %w: copy the zone's directory again", number, d, err)
		}
		all = append(all, v)
	}
	return all, nil
}

func readVersion(d federation.Dir, number int64) (v PublishedVersion, _ error) {
	text, err := federation.Read(context.Background(), d, federation.RoleFile(metadata.TARGETS, number))
	if err != nil {
		return v, err
	}
	targets, err := metadata.Targets().FromBytes(text)
	if err != nil {
		return v, err
	}
	target := targets.Signed.Targets[federation.Target]
	if target == nil {
		return v, errors.New("it names no list of countries")
	}

	if text, err = os.ReadFile(filepath.Join(string(d), federation.TargetFile(target.Hashes["sha256"]))); err != nil {
		return v, err
	}
	v.Proposed = targets.Signed.Expires.Add(-federation.BoardValidity)
	return v, json.Unmarshal(text, &v.Countries)
}
