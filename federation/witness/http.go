package witness

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/internal/metric"
	"github.com/dcann/dcann/internal/requestlog"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/wire"
)

// This file is the HTTP API of a witness (C2SP tlog-witness). A transparency log submits its signed checkpoints (size and root
// hash), and the witness cosigns each one that extends the previous one. A log is identified by its name, called its origin.

// The variable statuses maps error kinds to HTTP statuses. Status 409 is missing, because it has its own error type:
// wire.WitnessSize, which tells the log the size that the witness last cosigned.
var statuses = map[registry.Kind]int{
	registry.Invalid:      http.StatusBadRequest,
	registry.Forbidden:    http.StatusForbidden,
	registry.NotFound:     http.StatusNotFound,
	registry.TooLarge:     http.StatusRequestEntityTooLarge,
	registry.Unverifiable: http.StatusUnprocessableEntity,
	registry.Unavailable:  http.StatusServiceUnavailable,
}

// The timeouts for reading a request's body, and for Config.Approve.
const (
	bodyTimeout    = 5 * time.Second
	approveTimeout = 20 * time.Second
)

// Handler returns the witness's HTTP API. The submission and monitoring endpoints share one prefix.
func (w *Witness) Handler() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("POST "+wire.PathAddCheckpoint, w.handle(w.addCheckpoint))
	mux.Handle("GET /{log}"+wire.PathCheckpoint, w.handle(w.latest))
	mux.Handle("GET /{$}", w.handle(w.overview))
	return requestlog.Handler(httpservice.NoStoreByDefault(mux), w.config.Log)
}

// The method handle converts a function that returns text or an error into an HTTP handler.
func (w *Witness) handle(answer func(http.ResponseWriter, *http.Request) (string, error)) http.HandlerFunc {
	return func(out http.ResponseWriter, r *http.Request) {
		text, err := answer(out, r)

		size, conflict := errors.AsType[wire.WitnessSize](err)
		switch status := statuses[registry.KindOf(err)]; {
		case err == nil:
			out.Header().Set("Content-Type", wire.TypeCheckpoint+"; charset=utf-8")
			fmt.Fprint(out, text)
		case conflict:
			out.Header().Set("Content-Type", wire.TypeLogSize)
			out.WriteHeader(http.StatusConflict)
			fmt.Fprintln(out, int64(size))
		case status != 0:
			httpservice.WriteError(out, status, err.Error(), cause.Of(err))
		default:
			w.config.Log.Error("cannot cosign", "request_id", requestlog.SuppressFailureLog(out), "error", err)
			http.Error(out, "the witness has failed with an internal error: its operator can find the cause in the server log",
				http.StatusInternalServerError)
		}
	}
}

// addCheckpoint serves the submission endpoint, which cosigns a checkpoint.
func (w *Witness) addCheckpoint(out http.ResponseWriter, r *http.Request) (string, error) {
	connection := http.NewResponseController(out)
	_ = connection.SetReadDeadline(time.Now().Add(bodyTimeout)) // fails only on a test's recorder
	body, err := io.ReadAll(http.MaxBytesReader(out, r.Body, wire.MaxAddCheckpoint))
	if _, long := errors.AsType[*http.MaxBytesError](err); long {
		return "", registry.Errorf(registry.TooLarge, "the request body must be at most %d bytes", wire.MaxAddCheckpoint)
	}
	if err != nil {
		return "", registry.Errorf(registry.Invalid, "the request body did not arrive within %s", bodyTimeout)
	}
	// Clear the deadline. If it expired, it would cancel the request's context.
	_ = connection.SetReadDeadline(time.Time{})

	a, err := wire.ParseAddCheckpoint(body)
	if err != nil {
		return "", err
	}

	ctx, cancel := context.WithTimeout(r.Context(), approveTimeout)
	defer cancel()
	return w.AddCheckpoint(ctx, a)
}

// The method latest serves the monitoring endpoint, which returns the last cosigned checkpoint of a log.
func (w *Witness) latest(_ http.ResponseWriter, r *http.Request) (string, error) {
	// The URL path contains the SHA-256 of the origin. The Note field (the signed checkpoint) is empty until the first
	// cosignature.
	if l := w.trusted.Load().logs[r.PathValue("log")]; l != nil && l.last.Load().Note != "" {
		return l.last.Load().Note, nil
	}
	return "", registry.Errorf(registry.NotFound, "this witness has cosigned no log whose origin (log name) has the "+
		"requested SHA-256")
}

// The method overview serves the front page, for people and health checks. The page shows the witness's key, and how far the
// witness has cosigned each log.
func (w *Witness) overview(http.ResponseWriter, *http.Request) (string, error) {
	text := w.config.Cosigner.Key() + "\n"
	for _, log := range w.trusted.Load().trust.Logs() {
		l := w.log(log.Origin)
		text += fmt.Sprintf("%s: cosigned up to size %d", log.Origin, l.last.Load().Size)
		if _, forked := l.dir.FindEvidence(audit.Fork); forked {
			text += "; it has forked, and the evidence is kept"
		}
		text += "\n"
	}
	return text, nil
}

// Collect adds the witness's metrics to a scrape.
func (w *Witness) Collect(s metric.SampleWriter) {
	for _, l := range w.trusted.Load().logs {
		last := l.last.Load()
		_, forked := l.dir.FindEvidence(audit.Fork)
		s.Gauge("dcann_witness_log_size", "Size up to which a log was cosigned.", float64(last.Size), "origin", last.Origin)
		s.Gauge("dcann_witness_log_forked", "1 if there is evidence that a log has forked.", metric.BoolToFloat(forked),
			"origin", last.Origin)
	}
}
