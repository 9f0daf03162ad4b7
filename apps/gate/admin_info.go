package gate

import (
	"time"

	"github.com/dcann/dcann/registry"
)

// This file has the arguments and results of the operations in admin.go.

// PlaceInfo is the provider's view of a place. With an upstream, Files and Bytes are 0.
type PlaceInfo struct {
	Passport registry.ID `json:"passport"`
	ID       string      `json:"id"`
	Path     string      `json:"path"`
	Folder   string      `json:"folder,omitzero"` // at the upstream, if it differs from Path
	Files    int64       `json:"files"`
	Bytes    int64       `json:"bytes"`
	Created  time.Time   `json:"created"`
	Deleted  bool        `json:"deleted,omitzero"` // it is in the trash
	Blocked  bool        `json:"blocked,omitzero"`
}

// MappedPlace is a place that its provider has added.
type MappedPlace struct {
	Path, Folder string
	Warning      string // not empty if the upstream may lack the folder
}

// PlaceFilter selects places. The zero value selects all.
type PlaceFilter struct {
	Passport registry.ID

	// Gone selects the places of passports that are proved to be deactivated or erased. The listing then resolves each
	// passport, and fails if one cannot be proved. A gate never deletes such places by itself.
	Gone bool
}

// DamagedFile is a file whose content a gate has found missing or changed.
type DamagedFile struct {
	Passport registry.ID `json:"passport"`
	Path     string      `json:"path"`             // of the place
	Name     string      `json:"name"`             // of the file
	Deleted  bool        `json:"deleted,omitzero"` // it is a version in the trash
	Blob     string      `json:"blob"`             // its name in the directory of files or in the bucket
	Why      string      `json:"why"`              // missing, unreadable, size or digest
	Since    time.Time   `json:"since"`
}

// Orphan is a blob, or a place's folder at an upstream, that no row refers to. If a restore or a failover takes the store
// back in time, the files stored since then become orphans. So an orphan may be somebody's only copy.
type Orphan struct {
	Name string `json:"name"` // of the blob, or the path of the folder

	// Traceable is true if a gate of this provider encoded the customer in the name. Erasing that customer then removes the
	// orphan.
	Traceable bool `json:"traceable"`
}
