package orgcmd

import (
	"testing"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

func TestAccreditationKeyIsRecognisedByStatusItSigned(t *testing.T) {
	key, err := jws.GenerateKey(jws.Ed25519)
	if err != nil {
		t.Fatal(err)
	}
	search := statusSearch{key: key.Public().Multikey(), latest: map[registry.ID]*signedStatus{}}
	if search.foundKey() {
		t.Fatal("an empty journal knows the key")
	}

	head := jws.NameOf([]byte("an operation"))
	bank := registry.ID("did:dcann:xa:" + head)
	content := registry.StatusContent{Sub: bank, Head: registry.OpID(head), Status: registry.OrgActive, Epoch: 1, Iat: 1}
	status, err := content.Sign(key)
	if err != nil {
		t.Fatal(err)
	}
	if err := search.add(wire.Event{ID: bank, Statement: status.Compact()}); err != nil {
		t.Fatal(err)
	}

	if !search.foundKey() {
		t.Error("the key is unknown, although it has signed a status")
	}
}
