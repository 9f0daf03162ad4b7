package companycmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/rogpeppe/go-internal/lockedfile"
	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/proving"
	"github.com/dcann/dcann/cmd/dcann/internal/render"
	"github.com/dcann/dcann/internal/plumbing/input"
	"github.com/dcann/dcann/internal/protocols/offers"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/durable"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver"
)

// offerFile is the file that a company serves at grant.PathOffers.
type offerFile struct {
	path  string
	lines []offerLine
}

type offerLine struct {
	text  string
	offer *grant.Offer // nil for a comment
}

func offerFileFlag(c *cobra.Command) *string {
	return c.Flags().String("file", "dcann-offers", "`file` with your offers, which your web server serves")
}

// readOfferFile refuses a file with anything but offers and comments, so that no other file is ever rewritten.
func readOfferFile(path string) (*offerFile, error) {
	text, err := cli.ReadText(path, grant.MaxOfferFile)
	if err != nil {
		return nil, err
	}
	f, number := &offerFile{path: path}, 0
	for line := range strings.Lines(string(text)) {
		l := offerLine{text: strings.TrimSpace(line)}
		if number++; l.text != "" && l.text[0] != '#' {
			if l.offer, err = grant.ParseOffer(l.text); err != nil {
				return nil, cli.Usagef("%s, line %d, is no offer: %v", path, number, err)
			}
		}
		f.lines = append(f.lines, l)
	}
	return f, nil
}

// changeOffers edits the file, one command at a time, and lists it. With create, it need not exist.
func changeOffers(s *cli.Session, path string, create bool, edit func(*offerFile) error) error {
	_, err := os.Stat(path)
	if err != nil && !create {
		return cli.Usagef("--file: %v", err)
	}
	unlock, err := lockedfile.MutexAt(path + ".lock").Lock()
	if err != nil {
		return cli.Usagef("--file: %v", err)
	}
	defer unlock()
	f, write := &offerFile{path: path}, rewrite
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		write = func(path, text string) error { return durable.WriteFile(path, []byte(text), 0o644) }
	} else if f, err = readOfferFile(path); err != nil {
		return err
	}
	if err := edit(f); err != nil {
		return err
	}
	var text strings.Builder
	for _, l := range f.lines {
		text.WriteString(l.text + "\n")
	}
	if err := write(path, text.String()); err != nil {
		return err
	}
	return showOfferFile(s, f)
}

func (f *offerFile) offers() (all []*grant.Offer) {
	for _, l := range f.lines {
		if l.offer != nil {
			all = append(all, l.offer)
		}
	}
	return all
}

func (f *offerFile) named(ids []string) (named []*grant.Offer, _ error) {
	var known []string
	for _, o := range f.offers() {
		if known = append(known, o.ID); slices.Contains(ids, o.ID) {
			named = append(named, o)
		}
	}
	for _, id := range ids {
		if !slices.Contains(known, id) {
			return nil, registry.Errorf(registry.NotFound, "%s has no offer %.40q%s", f.path, id, input.DidYouMean(id, known))
		}
	}
	return named, nil
}

// put adds an offer, or puts it in the place of the one with its id.
func (f *offerFile) put(o *grant.Offer, now time.Time) error {
	all := f.offers()
	if i := slices.IndexFunc(all, func(old *grant.Offer) bool { return old.Company != o.Company }); i >= 0 {
		return cli.Usagef("%s has offers of %s: expected one file for each company", f.path, all[i].Company)
	}
	if i := slices.IndexFunc(f.lines, func(l offerLine) bool { return l.offer != nil && l.offer.ID == o.ID }); i >= 0 {
		f.lines[i] = offerLine{o.Text(), o}
		return nil
	}
	if len(all) >= grant.MaxOffers {
		expired := slices.DeleteFunc(all, func(o *grant.Offer) bool { return now.Before(o.Expires) })
		return cli.Usagef("wallets read only %d offers of a company, and %d in %s have expired: make room with dcann offer withdraw",
			grant.MaxOffers, len(expired), f.path)
	}
	f.lines = append(f.lines, offerLine{o.Text(), o})
	return nil
}

// shownOffer is a line of a company's file, as commands show it.
type shownOffer struct {
	Line    int       `json:"line"`
	Status  string    `json:"status"` // live, expired or refused
	Problem string    `json:"problem,omitzero"`
	ID      string    `json:"id,omitzero"`
	Title   string    `json:"title,omitzero"`
	Tags    []string  `json:"tags,omitzero"`
	Gives   string    `json:"gives,omitzero"`
	Expires time.Time `json:"expires,omitzero"`
}

func showOfferFile(s *cli.Session, f *offerFile) error {
	var lines []grant.OfferLine
	for i, l := range f.lines {
		if l.offer != nil {
			lines = append(lines, grant.OfferLine{Number: i + 1, Offer: l.offer})
		}
	}
	if lines == nil {
		s.Say("%s has no offers", f.path)
	}
	return showOfferLines(s, lines)
}

func showOfferLines(session *cli.Session, lines []grant.OfferLine) error {
	var list []shownOffer
	for _, l := range lines {
		s := shownOffer{Line: l.Number, Status: "live"}
		if l.Err != nil {
			s.Status, s.Problem = "refused", l.Err.Error()
		}
		if o := l.Offer; o != nil {
			s.ID, s.Title, s.Tags, s.Gives, s.Expires = o.ID, o.Title, o.Tags, render.Gives(o), o.Expires.UTC()
			if !session.Now().Before(o.Expires) {
				s.Status = "expired"
			}
		}
		list = append(list, s)
	}
	return render.ShowTable(session, list, "ID\tSTATUS\tUNTIL\tGIVES\tTITLE", func(s shownOffer) []string {
		if s.ID == "" {
			return []string{fmt.Sprintf("line %d", s.Line), s.Status, "", "", ""}
		}
		return []string{s.ID, s.Status, s.Expires.Format(time.DateOnly), s.Gives, s.Title}
	})
}

func newOfferCheckCommand(s *cli.Session) *cobra.Command {
	c := &cobra.Command{
		Use:   "check DID",
		Short: "check the offers that a company's domain really serves",
		Long: `Fetches the offers from the accredited domain of the company DID, as the host of a wallet does,
and judges each line. If a wallet would leave one out, it says why, and the exit code is 1.
With --file, it judges that file instead.`,
		Example: "  dcann offer check did:dcann:xz:b…",
		Args:    cli.Exactly("DID"),
	}
	path := c.Flags().String("file", "", "`file` to judge, in place of what the domain serves")
	private := c.Flags().Bool("allow-private", false, "reach a domain at a private or loopback address, which no host does")
	s.Zone.Add(c.Flags())
	c.RunE = func(c *cobra.Command, args []string) error {
		id, err := cli.ParseID(args[0])
		if err != nil {
			return err
		}
		party, file, err := servedOffers(c.Context(), s, id, *path, *private)
		if err != nil {
			return err
		}
		lines := grant.CheckOffers(file, id, party, s.Now())
		var refused error
		for _, l := range lines {
			if l.Err != nil {
				refused = errors.Join(refused, registry.Errorf(registry.Forbidden, "line %d is left out: %v", l.Number, l.Err))
			}
		}
		if lines == nil {
			s.Say("the file has no offers")
		}
		return errors.Join(showOfferLines(s, lines), refused)
	}
	return c
}

func provedCompany(ctx context.Context, s *cli.Session, id registry.ID) (grant.Party, error) {
	p, err := proving.New(ctx, s)
	if err != nil {
		return grant.Party{}, err
	}
	defer p.Resolver.Close()
	proved, err := p.Resolve(ctx, id, s.Retry)
	if err != nil {
		return grant.Party{}, err
	}
	return resolver.Party(proved, nil), nil
}

// servedOffers returns a company as it is proved, and its file: the one at path, or else the one on its domain.
func servedOffers(ctx context.Context, s *cli.Session, id registry.ID, path string, private bool) (grant.Party, []byte, error) {
	party, err := provedCompany(ctx, s, id)
	if err != nil {
		return party, nil, err
	}
	if path != "" {
		file, err := cli.ReadAtMost(path, grant.MaxOfferFile) // byte for byte, as a host gets it
		return party, file, err
	}
	if party.Record == nil || party.Record.Domain == "" {
		return party, nil, registry.Errorf(registry.NotFound, "%s has no domain, so no host looks for its offers", id)
	}
	transport, err := s.Network().GateTransport(id, id, private)
	if err != nil {
		return party, nil, err
	}
	file, err := offers.Fetch(ctx, transport, party.Record.Domain)
	return party, file, err
}
