package keyfile

import (
	"bytes"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"slices"

	"filippo.io/age"
	"filippo.io/age/armor"
	"golang.org/x/crypto/ssh"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/input"
)

// ErrPassphrase is the error of Unseal for a wrong passphrase.
var ErrPassphrase = errors.New("the passphrase is wrong")

// maxWork is the largest work factor of scrypt that a file may ask for. It takes 1 GiB, and age's own takes 256 MiB.
const maxWork = 20

// Seal returns a file as an armored age file (c2sp.org/age), which age --decrypt opens too. It takes about a second.
func Seal(file []byte, passphrase string) ([]byte, error) {
	recipient, err := age.NewScryptRecipient(passphrase)
	if err != nil {
		return nil, err
	}
	var sealed bytes.Buffer
	text := armor.NewWriter(&sealed)
	w, err := age.Encrypt(text, recipient)
	if err != nil {
		return nil, err
	}
	_, err = w.Write(file)
	err = errors.Join(err, w.Close(), text.Close())
	return sealed.Bytes(), err
}

// Unseal returns what Parse takes, for a file that it has refused with ErrSealed. For an age file, that is the file
// that was sealed. For a key of OpenSSH, it is PKCS#8.
func Unseal(file []byte, passphrase string) ([]byte, error) {
	if !isAge(file) {
		return unsealSSH(savedPEM(file), passphrase)
	}

	identity, err := age.NewScryptIdentity(passphrase)
	if err != nil {
		return nil, ErrPassphrase // it is empty
	}
	identity.SetMaxWorkFactor(maxWork)

	plain, err := age.Decrypt(unarmored(file), identity)
	if _, ok := errors.AsType[*age.NoIdentityMatchError](err); ok {
		if IsForAgeKey(file) {
			return nil, errors.New("the file is encrypted to an age key, not with a passphrase: " +
				"decrypt it with age, by passing <(age -d -i IDENTITY FILE) in place of the file name")
		}
		return nil, ErrPassphrase
	}
	if err == nil {
		file, err = io.ReadAll(plain)
	}
	if err != nil {
		return nil, cause.FileDamaged.Attach(fmt.Errorf("the encrypted file is damaged, or from a newer release: %w", err))
	}
	return file, nil
}

func unsealSSH(text []byte, passphrase string) ([]byte, error) {
	raw, err := ssh.ParseRawPrivateKeyWithPassphrase(text, []byte(passphrase))
	if errors.Is(err, x509.IncorrectPasswordError) || passphrase == "" {
		return nil, ErrPassphrase
	} else if err != nil {
		return nil, fmt.Errorf("the file's encryption cannot be read: %w", err)
	}
	key, err := fromPrivate(raw)
	if err != nil {
		return nil, err
	}
	return key.Private.PEM()
}

const ageIntro = "age-encryption.org/"

func isAge(file []byte) bool {
	return bytes.HasPrefix(file, []byte(ageIntro)) || bytes.HasPrefix(savedPEM(file), []byte(armor.Header))
}

// IsForAgeKey reports whether a file is encrypted with age, and not with a passphrase. Such a file is no sealed key.
func IsForAgeKey(file []byte) bool {
	_, err := age.Decrypt(unarmored(file), noIdentity{})
	header, ok := errors.AsType[*age.NoIdentityMatchError](err)
	return ok && !slices.Contains(header.StanzaTypes, "scrypt")
}

// noIdentity opens no file, so age.Decrypt only parses the header.
type noIdentity struct{}

func (noIdentity) Unwrap([]*age.Stanza) ([]byte, error) { return nil, age.ErrIncorrectIdentity }

func unarmored(file []byte) io.Reader {
	if bytes.HasPrefix(file, []byte(ageIntro)) {
		return bytes.NewReader(file)
	}
	return armor.NewReader(bytes.NewReader(savedPEM(file)))
}

// savedPEM returns nothing for a file that is not text.
func savedPEM(file []byte) []byte {
	text, _ := input.Text(file, "")
	return input.PEM(text)
}
