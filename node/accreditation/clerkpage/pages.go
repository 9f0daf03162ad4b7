package clerkpage

import (
	"bytes"
	"embed"
	"errors"
	"html/template"
	"net/http"
	"time"

	"github.com/dcann/dcann/internal/requestlog"
	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver/explorer"
)

//go:embed pages
var files embed.FS

var pages = template.Must(template.New("").Funcs(explorer.TemplateFuncs).
	Funcs(template.FuncMap{"age": formatAge, "visible": text.EscapeControls}).ParseFS(files, "pages/*.html"))

// formatAge rounds down to minutes, hours or days.
func formatAge(age time.Duration) string {
	const day = 24 * time.Hour
	switch {
	case age < time.Minute:
		return "less than a minute"
	case age < time.Hour:
		return text.CountWithNoun(int(age/time.Minute), "minute", "minutes")
	case age < day:
		return text.CountWithNoun(int(age/time.Hour), "hour", "hours")
	}
	return text.CountWithNoun(int(age/day), "day", "days")
}

// handle adapts h to an http.Handler that shows h's error as a page.
func handle(h func(http.ResponseWriter, *http.Request) error) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// A handler may wait for a scan, which can take longer than the server's write timeout.
		_ = http.NewResponseController(w).SetWriteDeadline(time.Time{}) // fails only if the browser has disconnected

		requestlog.SetRoute(w, r.Pattern)
		err := h(w, r)
		if err == nil {
			return
		}
		status, title := describe(err)
		_ = show(w, status, "message", title, text.EscapeControls(err.Error())) // this template cannot fail
	})
}

func describe(err error) (status int, title string) {
	if errors.Is(err, registry.Unavailable) {
		return http.StatusServiceUnavailable, "The registry does not answer"
	}
	return http.StatusConflict, "This did not work"
}

func show(w http.ResponseWriter, status int, name, title string, content any) error {
	var body bytes.Buffer
	if err := pages.ExecuteTemplate(&body, name+".html", map[string]any{"Title": title, "Content": content}); err != nil {
		return err
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(status)
	_, _ = w.Write(body.Bytes()) // an error means that the browser has disconnected
	return nil
}
