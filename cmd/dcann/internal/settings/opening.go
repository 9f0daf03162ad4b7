package settings

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/internal/requestlog"
	"github.com/dcann/dcann/internal/service"
	"github.com/dcann/dcann/internal/timeutil"
)

// slowOpening is how long a role may take to open before its supervisors are told to wait.
const slowOpening = 250 * time.Millisecond

// open opens the role. That can take longer than systemd or a startup probe allows, as when a gate replays its journal. So
// meanwhile the runtime asks for more time, and answers the probes at the address of --monitor.
func (f *openServer) open(ctx context.Context) (*Parts, error) {
	var waiting sync.WaitGroup
	defer waiting.Wait()
	opening, opened := context.WithCancel(ctx)
	defer opened()

	waiting.Go(func() {
		if timeutil.Sleep(opening, slowOpening) {
			waiting.Go(func() { f.manager.Starting(opening) })
			f.answerWhileOpening(opening)
		}
	})
	return f.openRole(ctx, f.Role)
}

func (f *openServer) answerWhileOpening(ctx context.Context) {
	if f.kind.Organisation == "" || f.org.monitor == "" {
		return
	}
	l, err := service.ListenTCP(f.org.monitor)
	if err != nil {
		return // listenPrivately reports it
	}
	defer l.Close()

	starting := fmt.Errorf("the %s %w", f.kind.Name, readiness.ErrStarting)
	h := f.probes(readiness.Operator, nil, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		requestlog.Skip(w) // a scrape during the start
		Text(w, http.StatusServiceUnavailable, starting.Error())
	}))
	h.Checks = func() readiness.List { return readiness.List{readiness.Fail.Check("serving", starting)} }
	_ = servePrivate(ctx, l, h, f.Log) // the server starts without these answers too
}
