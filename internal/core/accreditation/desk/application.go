package desk

import (
	"context"
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/mail"
	"net/url"
	"strings"

	"github.com/dcann/dcann/internal/core/accreditation"
	"github.com/dcann/dcann/internal/plumbing/input"
)

// maxNote is the length of the longest note, in characters.
const maxNote = 2000

// view is the page of one application.
type view struct {
	*row
	Asked   *accreditation.Application
	List    listStatus // of the list in which look-alikes were searched
	Problem string     // why the clerk's decision is not saved
	Typed   string     // her note, in that case
	Owner   string     // the answer to the question about the owner, in that case
}

// The answers to the question whether the owner is the same.
const (
	sameOwner = "same"
	newOwner  = "new"
)

// Read names the application as it is shown. The form sends it back.
func (v view) Read() string { return digest(v.Head, v.Standing) }

// Warned names the warnings that are shown, so that the clerk's tick covers no later one.
func (v view) Warned() string { return digest(v.Warnings()) }

func digest(values ...any) string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, values...)))
}

// Mail returns a link that drafts the clerk's note as an e-mail to the contact. It is empty without such an address.
func (v view) Mail() string {
	to, err := mail.ParseAddress(v.Check.Contact)
	if err != nil {
		return ""
	}
	escape := func(text string) string { return strings.ReplaceAll(url.QueryEscape(text), "+", "%20") }
	return fmt.Sprintf("mailto:%s?subject=%s&body=%s", strings.ReplaceAll(escape(to.Address), "%40", "@"),
		escape("Your application for accreditation: "+v.Name), escape(v.Decided().Note))
}

// read fetches an application as it is now.
func (d *Desk) read(ctx context.Context, typed string, checkAgain bool) (v view, _ error) {
	id, err := input.ID(typed)
	if err != nil {
		return v, err
	}

	// Wait for the list first, so that the application is not out of date by the time it is shown.
	if _, err := d.cache.current(ctx); err != nil {
		return v, err
	}
	if v.Asked, err = accreditation.FetchApplication(ctx, d.client, id); err != nil {
		return v, err
	}

	e := v.Asked.Entry()
	l := d.cache.update(e)
	v.List = d.cache.status(l)

	v.row = &row{Entry: *e}
	v.Alike = l.index.Alike(e)
	v.Check = d.checks.check(ctx, e, checkAgain)
	return v, d.notes.fill(v.row)
}

func (d *Desk) application(w http.ResponseWriter, r *http.Request) error {
	v, err := d.read(r.Context(), r.FormValue("id"), r.URL.Query().Has("check"))
	if err != nil {
		return err
	}
	return show(w, http.StatusOK, "application", v.Name, v)
}

// decide saves a decision. If it cannot, it shows the application again, with the note that she has typed.
func (d *Desk) decide(w http.ResponseWriter, r *http.Request) error {
	if err := r.ParseForm(); err != nil {
		return err
	}
	text := strings.TrimSpace(strings.ReplaceAll(r.FormValue("note"), "\r\n", "\n"))
	v, err := d.read(r.Context(), r.FormValue("id"), false)
	if err != nil {
		return fmt.Errorf("your decision is not saved: %w. Your note was: %s", err, text)
	}

	verdict := accreditation.Verdict(r.FormValue("verdict"))
	v.Typed = text
	v.Owner = r.FormValue("owner")
	v.Problem = v.refuse(verdict, r.PostForm)
	if v.Problem != "" {
		return show(w, http.StatusConflict, "application", v.Name, v)
	}

	var epoch uint64
	if v.Owner == newOwner && v.Asked.MayBeSold() {
		epoch = v.Standing.Epoch + 1
	}
	n := note{Decision: v.Asked.Decide(verdict, epoch, v.Warnings()), Head: v.Head, At: d.now(), Uses: v.Uses}
	n.Note = text
	if err := d.notes.add(v.ID, n); err != nil {
		return fmt.Errorf("your decision is not saved: %w. Your note was: %s", err, text)
	}

	w.Header().Set("Location", "./?saved="+string(v.ID))
	w.WriteHeader(http.StatusSeeOther)
	return nil
}

// refuse returns why a decision cannot be saved, or "".
func (v view) refuse(verdict accreditation.Verdict, form url.Values) string {
	approved := verdict == accreditation.Approved
	deceptive := accreditation.CheckName(v.Name)
	switch {
	case form.Get("read") != v.Read():
		return "The application has changed since you opened it. Review it again."
	case v.Waits == "" && (!approved || v.Unapproved() == nil):
		return "This organisation has nothing awaiting a decision."
	case verdict != "" && !verdict.Known():
		return "Choose one of the decisions below."
	case len([]rune(v.Typed)) > maxNote:
		return fmt.Sprintf("The note is too long. Shorten it to %d characters.", maxNote)
	case verdict == accreditation.Declined && v.Typed == "":
		return "Enter your reason in the note."
	case verdict == accreditation.PapersAsked && v.Typed == "":
		return "List the documents you need in the note."
	case approved && deceptive != nil:
		return "This application cannot be approved: " + deceptive.Error()
	case approved && v.Asked.MayBeSold() && v.Owner != sameOwner && v.Owner != newOwner:
		return "Say whether the organisation has the same owner."
	case approved && len(v.Warnings()) > 0 && form.Get("warned") != v.Warned():
		return "Review each warning, then tick the box."
	}
	return ""
}
