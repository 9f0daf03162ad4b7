package registry

import (
	"strings"

	"github.com/dcann/dcann/internal/formatversion"
	"github.com/dcann/dcann/registry/jws"
)

// Signed is a signed object that a registry may accept: an *Operation, a *StatusStatement, an *Acceptance or a *SignedPolicy. The
// table of commands in node/state says how a registry handles each type.
type Signed interface {
	Message() jws.Message // the JWS, without an operation's disclosures
	Bytes() []byte        // the object as it was sent
}

// Statement is the signed text of a statement. It is a compact JWS, and follows the same rules as the JWS of an operation. Each
// statement type, such as Acceptance, embeds both a Statement and a struct with the statement's content.
type Statement struct {
	Name    OpID
	message jws.Message
	memory  Memory // cache of successful signature checks; may be nil
}

// Message implements Signed.
func (s *Statement) Message() jws.Message { return s.message }

// Bytes implements Signed.
func (s *Statement) Bytes() []byte { return []byte(s.message.Compact()) }

// parseStatement reads a statement of type typ, and decodes its payload into content. The error's kind is
// TooLarge or Invalid.
func parseStatement(raw []byte, typ string, content any) (Statement, error) {
	msg, err := jws.Parse(raw, MaxStatement)
	if err != nil {
		return Statement{}, err
	}
	if got := msg.Header().Typ; got != typ {
		return Statement{}, invalid("the request has the wrong JWT type in header.typ %.40q: expected %s", got, typ)
	}

	// Check the format version, because operators keep policies in files that another release may have written.
	if typ == TypPolicy {
		if err := formatversion.CheckJSON("the policy", msg.Payload(), 1); err != nil {
			return Statement{}, invalid("%v", err)
		}
	}
	if err := jws.DecodeJSON(msg.Payload(), content); err != nil {
		return Statement{}, invalid("payload: %v", err)
	}
	return Statement{Name: OpID(msg.Name()), message: msg}, nil
}

func signStatement(signer jws.Signer, kid, typ string, content any) (jws.Message, error) {
	payload, err := encodeJSON(content)
	if err != nil {
		return jws.Message{}, err
	}
	return jws.Sign(signer, kid, typ, payload)
}

// listedKey returns the key ID from the header's kid, which must have the form <iss>#<key id>. The error's kind is Invalid.
func (s *Statement) listedKey(iss ID) (id string, err error) {
	kid := s.message.Header().Kid
	did, id, ok := strings.Cut(kid, "#")
	switch {
	case !ok || !idPattern.MatchString(id):
		return "", invalid("header.kid %.110q: expected <DID>#<key id>", kid)
	case ID(did) != iss:
		return "", invalid("header.kid names %.80q: expected the issuer (iss), %s", did, iss)
	}
	return id, nil
}

// The method verify checks the signature against the key with the given ID in the issuer's record, which may be nil. The error's
// kind is Forbidden if there is no such key, and BadSignature if the signature is wrong.
func (s *Statement) verify(iss ID, record *Record, id string) error {
	var key Key
	if record != nil {
		key, _ = record.Key(id)
	}
	if key.Key == "" {
		return Errorf(Forbidden, "header.kid #%s: the signing key is not listed in the record of %s", id, iss)
	}
	public, err := parseSignerKey(key.Key)
	if err != nil {
		return err
	}
	return s.verifyWith(public)
}
