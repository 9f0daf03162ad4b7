package orgcmd

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/signing"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wallet"
)

// orgKeyFlags are the flags that end sign keys.
type orgKeyFlags struct{ replace, retire, stolen, remove []string }

func (o *orgKeyFlags) add(f *pflag.FlagSet) {
	f.StringSliceVar(&o.replace, "replace", nil,
		"retire a sign key and list its successor: [OLD-ID=]FILE or [OLD-ID=]MULTIKEY (default: the only key in use)")
	f.StringSliceVar(&o.retire, "retire", nil, "ids of listed keys that sign no more; what they have signed stays")
	f.StringSliceVar(&o.stolen, "stolen", nil,
		"ID[=TIME]: nothing counts that this key has signed since TIME, such as 2030-01-31T12:00:00Z (default: ever)")
	f.StringSliceVar(&o.remove, "remove", nil, "ids of listed keys to take off; one that is not retired counts as stolen")
}

// signKeys changes the keys of an organisation's next record.
type signKeys struct {
	session *cli.Session
	*registry.Record
	ring registry.Keyring // before the change
	iat  int64            // of the operation. A key that is retired at an earlier time counts as stolen.
}

// change applies the flags, and lists the keys in add.
func (s signKeys) change(o orgKeyFlags, add []string) error {
	for _, id := range o.remove {
		if k, ok := s.Record.Key(id); ok && k.Retired == nil {
			s.session.Say("%s was not retired, so nothing that it has signed counts any more: %s", id, s.acceptAgain())
		} else if ok {
			s.session.Say("%s was retired, so what it has signed in time stays. If it was stolen, go on with --stolen %[1]s", id)
		}
	}
	droppable := slices.DeleteFunc(slices.Clone(s.Keys), func(k registry.Key) bool { return k.Retired == nil })
	if err := signing.EditKeys(s.session, s.Record, signing.KeyEdit{Remove: o.remove, Retire: o.retire, At: s.iat}); err != nil {
		return err
	}
	for _, step := range []struct {
		do   func(string) error
		args []string
	}{{s.declareStolen, o.stolen}, {s.replace, o.replace}, {s.list, add}} {
		for _, arg := range step.args {
			if err := step.do(arg); err != nil {
				return err
			}
		}
	}
	for _, k := range droppable { // only these: a key that leaves with its retirement counts as stolen
		if i := slices.IndexFunc(s.Keys, func(l registry.Key) bool { return l.Key == k.Key }); i >= 0 && len(s.Keys) > registry.MaxKeys {
			s.Keys = slices.Delete(s.Keys, i, i+1)
			s.session.Say("the retired key %s leaves the list to make room; what it has signed in time stays", k.ID)
		}
	}
	return nil
}

func (s signKeys) acceptAgain() string {
	if s.HasRole(registry.RoleProvider) {
		return "if it has accepted strands, accept these strands again with another key"
	}
	return "sign it again with another key"
}

// list adds [ID=]KEY. The default id is one that the organisation has never used.
func (s signKeys) list(arg string) error {
	if !strings.Contains(arg, "=") {
		key, _, err := s.session.Keyring().PublicKey(arg)
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(s.Keys, func(k registry.Key) bool { return k.Key == key }) {
			arg = s.newID() + "=" + string(key)
		}
	}
	return signing.AddKeys(s.session, s.Record, registry.UseSign, []string{arg})
}

func (s signKeys) newID() string {
	for n := 1; ; n++ {
		id := fmt.Sprintf("%s-%d", registry.UseSign, n)
		if _, taken := s.Record.Key(id); !taken && !slices.ContainsFunc(s.ring, func(k registry.KeySpan) bool { return k.ID == id }) {
			return id
		}
	}
}

// replace handles [OLD-ID=]KEY. The new key may be listed already.
func (s signKeys) replace(arg string) error {
	old, file, named := strings.Cut(arg, "=")
	if !named {
		old, file = "", arg
	}
	key, _, err := s.session.Keyring().PublicKey(file)
	if err != nil {
		return err
	}
	if i := slices.IndexFunc(s.ring, func(k registry.KeySpan) bool { return k.Key == key && !k.InUse() }); i >= 0 {
		return cli.Usagef("--replace: that key was %s, which has ended: expected a new one (dcann key new)", s.ring[i].ID)
	}
	var others []string
	for _, k := range s.Keys {
		if k.Retired == nil && k.Key != key {
			others = append(others, k.ID)
		}
	}
	switch {
	case len(others) == 0:
		return cli.Usagef("--replace: no other key is in use, so there is nothing to replace; --sign-key lists a key")
	case !named && len(others) == 1:
		old = others[0]
	case !slices.Contains(others, old):
		return cli.Usagef("--replace: expected OLD-ID=KEY with one of the keys in use: %s", strings.Join(others, ", "))
	}
	if err := wallet.RetireKey(s.Record, old, s.iat); err != nil {
		return err
	}
	s.session.Say("%s is to be retired: what it has signed stays, and it signs nothing new", old)
	return s.list(string(key))
}

// declareStolen handles ID[=TIME]. A key that has left the list is listed again.
func (s signKeys) declareStolen(arg string) error {
	id, text, dated := strings.Cut(arg, "=")
	var since int64
	if dated {
		t, err := time.Parse(time.RFC3339, strings.TrimSpace(text))
		if since = t.Unix(); err != nil || since < 0 || since >= s.iat {
			return cli.Usagef("--stolen %s: expected ID=TIME with a time in the past, such as 2030-01-31T12:00:00Z", arg)
		}
	}
	k, listed := s.Record.Key(id)
	if k.Retired != nil {
		return cli.Usagef("--stolen: %s is retired, and that time cannot change while it is listed: "+
			"first --remove %[1]s, then declare it stolen with a second command", id)
	}
	for _, was := range slices.Backward(s.ring) {
		if !listed && was.ID == id {
			if !was.InUse() && since > was.Until.Unix() {
				return cli.Usagef("--stolen %s: by then the key had ended, so nothing that it signed since counts", arg)
			}
			s.Keys, listed = append(s.Keys, registry.Key{ID: id, Key: was.Key, Use: []registry.Use{registry.UseSign}}), true
		}
	}
	if err := wallet.RetireKey(s.Record, id, since); err != nil {
		return err
	}
	s.session.Say("what %s has signed since its theft counts no more: %s", id, s.acceptAgain())
	return nil
}
