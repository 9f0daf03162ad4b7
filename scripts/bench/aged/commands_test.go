//go:build e2e && linux

package aged

import (
	"context"
	"time"

	"github.com/dcann/dcann/internal/testkit/proc"
)

// commandJobs returns a job for each common dcann command. Commands that change a passport come last, because each run lengthens
// its history.
func (s *site) commandJobs() []job {
	const signed = " --yes --key $NAME.pem $DID"
	return []job{
		s.commandJob("resolve", "resolve $DID"),
		s.commandJob("prove", "prove $DID"),
		s.commandJob("verify", "verify --at seal $NAME.json"),
		s.commandJob("watch", "watch --until-now $DID"),
		s.commandJob("passport show", "passport show $DID"),
		s.commandJob("passport history", "passport history $DID"),
		s.commandJob("passport check", "passport check $DID"),
		s.commandJob("strand list", "strand list --key $NAME.pem $DID"),
		s.commandJob("strand accept", "strand accept --any-path --key vault-sign.pem --id s0 $DID"),
		s.commandJob("strand remove, and add", "strand remove --id s0"+signed,
			"strand add --id s0 --path s/0 --provider "+string(s.provider)+signed),
	}
}

// commandJob returns a job that runs the command lines with the passport's own wallet directory. The job's cost is the mean CPU
// time of the commands. It excludes the servers' CPU time.
func (s *site) commandJob(name string, lines ...string) job {
	return job{"dcann " + name, func(ctx context.Context, p *passport) (total time.Duration, err error) {
		for _, line := range lines {
			cmd := s.WithEnv("DCANN_WALLET=" + p.name).Command(p.expand(line))
			if _, err := proc.ExecOutput(ctx, cmd); err != nil {
				return 0, err
			}
			total += cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
		}
		return total / time.Duration(len(lines)), nil
	}}
}
