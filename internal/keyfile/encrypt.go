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

// ErrWrongPassphrase is returned by Decrypt for a wrong passphrase.
var ErrWrongPassphrase = errors.New("the passphrase is wrong")

// maxWork is the largest scrypt work factor that a file may specify. With this factor, scrypt needs 1 GiB of memory. With age's
// default factor, it needs 256 MiB.
const maxWork = 20

// Encrypt encrypts a key file with a passphrase. The result is an armored age file (c2sp.org/age), which "age --decrypt" can also
// open. Encrypt takes about a second.
func Encrypt(content []byte, passphrase string) ([]byte, error) {
	recipient, err := age.NewScryptRecipient(passphrase)
	if err != nil {
		return nil, err
	}
	var encrypted bytes.Buffer
	text := armor.NewWriter(&encrypted)
	w, err := age.Encrypt(text, recipient)
	if err != nil {
		return nil, err
	}
	_, err = w.Write(content)
	err = errors.Join(err, w.Close(), text.Close())
	return encrypted.Bytes(), err
}

// Decrypt decrypts a file for which Parse returned ErrEncrypted. For an age file it returns the original content, and for an
// OpenSSH key it returns PKCS#8. Pass the result to Parse.
func Decrypt(content []byte, passphrase string) ([]byte, error) {
	if !isAge(content) {
		return decryptSSH(savedPEM(content), passphrase)
	}

	identity, err := age.NewScryptIdentity(passphrase)
	if err != nil {
		return nil, ErrWrongPassphrase // the passphrase is empty
	}
	identity.SetMaxWorkFactor(maxWork)

	plain, err := age.Decrypt(unarmored(content), identity)
	if _, ok := errors.AsType[*age.NoIdentityMatchError](err); ok {
		if IsEncryptedToAgeKey(content) {
			return nil, errors.New("the file is encrypted to an age key, not with a passphrase: " +
				"decrypt it with age, by passing <(age -d -i IDENTITY FILE) in place of the file name")
		}
		return nil, ErrWrongPassphrase
	}
	if err == nil {
		content, err = io.ReadAll(plain)
	}
	if err != nil {
		return nil, cause.FileDamaged.Attach(fmt.Errorf("the encrypted file is damaged, or from a newer release: %w", err))
	}
	return content, nil
}

func decryptSSH(text []byte, passphrase string) ([]byte, error) {
	raw, err := ssh.ParseRawPrivateKeyWithPassphrase(text, []byte(passphrase))
	if errors.Is(err, x509.IncorrectPasswordError) || passphrase == "" {
		return nil, ErrWrongPassphrase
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

// IsEncryptedToAgeKey reports whether a file is encrypted to an age key rather than with a passphrase. Decrypt cannot open such a
// file.
func IsEncryptedToAgeKey(content []byte) bool {
	_, err := age.Decrypt(unarmored(content), noIdentity{})
	header, ok := errors.AsType[*age.NoIdentityMatchError](err)
	return ok && !slices.Contains(header.StanzaTypes, "scrypt")
}

// noIdentity is an age identity that matches no file, so age.Decrypt only parses the header.
type noIdentity struct{}

func (noIdentity) Unwrap([]*age.Stanza) ([]byte, error) { return nil, age.ErrIncorrectIdentity }

func unarmored(file []byte) io.Reader {
	if bytes.HasPrefix(file, []byte(ageIntro)) {
		return bytes.NewReader(file)
	}
	return armor.NewReader(bytes.NewReader(savedPEM(file)))
}

// savedPEM returns a file's content as cleaned-up PEM text, or nil if the file is not text.
func savedPEM(file []byte) []byte {
	text, _ := input.DecodeText(file, "")
	return input.CleanPEM(text)
}
