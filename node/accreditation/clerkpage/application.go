package clerkpage

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"net/mail"
	"net/url"
	"slices"
	"strings"

	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/node/accreditation"
	"github.com/dcann/dcann/registry"
)

// maxNote is the maximum length of a note, in characters.
const maxNote = 2000

// view is the template data for one application's page.
type view struct {
	*row
	Asked   *accreditation.Application
	List    listStatus // the state of the list that was searched for look-alikes
	Problem string     // why the clerk's decision was not saved
	Typed   string     // the submitted note, to refill the form
	Owner   string     // the submitted owner field, to refill the form
}

// The values of the form's owner field, which states whether the organisation still has the same owner.
const (
	sameOwner = "same"
	newOwner  = "new"
)

// Fingerprint returns a fingerprint of the displayed application and its decisions. The form sends it back, so that
// view.staleness can detect changes.
func (v view) Fingerprint() string {
	return fmt.Sprint(digest(v.Head, v.Accreditation), "n", len(v.Notes))
}

// The method staleness describes what has changed since the form was shown, or returns "" if nothing has. The argument is the
// form's fingerprint, from view.Fingerprint.
func (v view) staleness(read string) string {
	switch {
	case !strings.HasPrefix(read, digest(v.Head, v.Accreditation)):
		return "The application has changed since you opened it. Review it again."
	case read != v.Fingerprint():
		return "Another decision was saved since you opened this application, perhaps in another tab. Review the notes below."
	}
	return ""
}

// WarningsFingerprint returns a fingerprint of the displayed warnings. The form's checkbox sends it back, so that ticking the box
// acknowledges only the warnings that the clerk saw.
func (v view) WarningsFingerprint() string { return digest(v.Warnings()) }

func digest(values ...any) string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, values...)))
}

// MailtoURL returns a mailto link for the applicant's contact, or "" if the contact is not an e-mail address.
func (v view) MailtoURL() string {
	to, err := mail.ParseAddress(v.Check.Contact)
	if err != nil {
		return ""
	}
	escape := func(text string) string { return strings.ReplaceAll(url.QueryEscape(text), "+", "%20") }
	return fmt.Sprintf("mailto:%s?subject=%s", strings.ReplaceAll(escape(to.Address), "%40", "@"),
		escape("Your application for accreditation: "+v.Name))
}

// The method read fetches an organisation's current application, and runs the checks on it. The argument "typed" is the
// organisation's ID, not yet parsed.
func (d *Server) read(ctx context.Context, typed string, checkAgain bool) (v view, _ error) {
	id, err := input.ParseID(typed)
	if err != nil {
		return v, err
	}

	// Wait for the list before fetching the application. A scan can be slow, and the application could change meanwhile.
	if _, err := d.cache.current(ctx); err != nil {
		return v, err
	}
	if v.Asked, err = accreditation.FetchApplication(ctx, d.client, id); err != nil {
		return v, err
	}

	e := v.Asked.AsQueueEntry()
	l := d.cache.update(e)
	v.List = d.cache.status(l)

	v.row = &row{Entry: *e}
	v.Alike = l.index.FindLookAlikes(e)
	v.Check = d.checks.check(ctx, e, checkAgain)
	return v, d.notes.fill(v.row)
}

func (d *Server) application(w http.ResponseWriter, r *http.Request) error {
	v, err := d.read(r.Context(), r.FormValue("id"), r.URL.Query().Has("check"))
	if errors.Is(err, registry.Conflict) || errors.Is(err, registry.Gone) {
		return d.showEnded(w, r.FormValue("id"), err)
	}
	if err != nil {
		return err
	}
	return show(w, http.StatusOK, "application", v.Name, v)
}

// showEnded shows a revoked or closed organisation with its notes. The error "why" explains the organisation's state.
func (d *Server) showEnded(w http.ResponseWriter, typed string, why error) error {
	id, _ := input.ParseID(typed) // Server.read has already validated the ID
	r := &row{Entry: accreditation.Entry{ID: id}}
	if err := d.notes.fill(r); err != nil {
		return err
	}

	r.Entry = lastEntry(d.cache.latest(), id, r.Notes)
	return show(w, http.StatusOK, "ended", cmp.Or(r.Name, "Organisation"), map[string]any{"Row": r, "Why": why.Error()})
}

// buttonLabels maps each verdict to the label of its button on the application's page.
var buttonLabels = map[accreditation.Verdict]string{
	accreditation.Approved:           "Approve",
	accreditation.DocumentsRequested: "Request documents",
	accreditation.Declined:           "Decline",
	"":                               "Withdraw decision",
}

// showUnsaved shows an error page with the submitted form, so that the clerk can send the form again.
func (d *Server) showUnsaved(w http.ResponseWriter, r *http.Request, why error) error {
	id := r.FormValue("id")
	content := map[string]any{"ID": id, "Form": r.PostForm, "Why": why.Error()}
	if l := d.cache.latest(); l != nil {
		content["Name"] = lastEntry(l, registry.ID(id), nil).Name
	}
	if r.PostForm.Has("verdict") {
		content["Decision"] = buttonLabels[accreditation.Verdict(r.PostForm.Get("verdict"))]
	}

	status, title := describe(why)
	return show(w, status, "unsaved", title, content)
}

// The method decide handles the application's form. It either saves a decision, or only rechecks the domain. If no decision is
// saved, the response shows the clerk's typed note again, so that the note is not lost.
func (d *Server) decide(w http.ResponseWriter, r *http.Request) error {
	if err := r.ParseForm(); err != nil {
		return err
	}
	text := strings.TrimSpace(strings.ReplaceAll(r.FormValue("note"), "\r\n", "\n"))
	onlyCheck := r.PostForm.Has("check")
	v, err := d.read(r.Context(), r.FormValue("id"), onlyCheck)
	if err != nil {
		return d.showUnsaved(w, r, err)
	}

	verdict := accreditation.Verdict(r.FormValue("verdict"))
	v.Typed = text
	v.Owner = r.FormValue("owner")
	if onlyCheck {
		v.Problem = v.staleness(r.FormValue("read"))
		return show(w, http.StatusOK, "application", v.Name, v)
	}

	var epoch uint64
	if v.Owner == newOwner && v.Asked.MayHaveNewOwner() {
		epoch = v.Accreditation.Epoch + 1
	}
	decision := v.Asked.NewDecision(verdict, epoch, v.Warnings())
	if r.PostForm.Has("verdict") && v.hasSaved(decision) { // the form was sent twice
		return showSaved(w, v.ID)
	}

	v.Problem = cmp.Or(v.staleness(r.FormValue("read")), v.refuse(verdict, r.PostForm))
	if v.Problem != "" {
		return show(w, http.StatusConflict, "application", v.Name, v)
	}

	n := note{Decision: decision, Head: v.Head, At: d.now(), Uses: v.Uses}
	n.Note = text
	n.Contact = v.Check.Contact
	if err := d.notes.add(v.ID, n, len(v.Notes)); err != nil {
		return d.showUnsaved(w, r, err)
	}
	return showSaved(w, v.ID)
}

// hasSaved reports whether the newest note already holds decision d and the typed text, for the current application.
func (v view) hasSaved(d accreditation.Decision) bool {
	if len(v.Notes) == 0 {
		return false
	}
	last := v.Notes[0]
	return last.appliesTo(&v.Entry) && last.Verdict == d.Verdict && last.Epoch == d.Epoch && last.Note == v.Typed &&
		slices.Equal(last.Warnings, d.Warnings)
}

func showSaved(w http.ResponseWriter, id registry.ID) error {
	w.Header().Set("Location", "./?saved="+string(id))
	w.WriteHeader(http.StatusSeeOther)
	return nil
}

// refuse returns why a decision cannot be saved, or "".
func (v view) refuse(verdict accreditation.Verdict, form url.Values) string {
	approved := verdict == accreditation.Approved
	deceptive := accreditation.CheckNameIsNotDeceptive(v.Name)
	switch {
	case v.Waits == "" && (!approved || v.ContradictedDecision() == nil):
		return "This organisation has nothing awaiting a decision."
	case !form.Has("verdict") || verdict != "" && !verdict.Valid():
		return "Choose one of the decisions below."
	case len([]rune(v.Typed)) > maxNote:
		return fmt.Sprintf("The note is too long. Shorten it to %d characters.", maxNote)
	case verdict == accreditation.Declined && v.Typed == "":
		return "Enter your reason in the note."
	case verdict == accreditation.DocumentsRequested && v.Typed == "":
		return "List the documents you need in the note."
	case approved && deceptive != nil:
		return "This application cannot be approved: " + deceptive.Error()
	case approved && v.Asked.MayHaveNewOwner() && v.Owner != sameOwner && v.Owner != newOwner:
		return "Say whether the organisation has the same owner."
	case approved && len(v.Warnings()) > 0 && form.Get("warned") != v.WarningsFingerprint():
		return "Review each warning, then tick the box."
	}
	return ""
}
