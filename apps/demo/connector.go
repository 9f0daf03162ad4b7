package demo

import (
	"context"
	"encoding/json/v2"
	"fmt"
	"os"
	"strings"
)

// DefaultAppURL is the URL at which the demo expects the user's own web application.
const DefaultAppURL = "http://localhost:3000"

// startConnector sets up and starts a connector for the user's application at $app. It sets $issuer, $api, $secret and
// $webhook_secret.
func (s *servers) startConnector(ctx context.Context) error {
	free, err := freeAddresses(2)
	if err != nil {
		return err
	}
	s.sh.vars["issuer"] = "http://" + localhost(free[0])
	s.sh.vars["api"] = "http://" + free[1]
	s.sh.vars["name"] = "Your Application"
	s.sh.vars["wallet_url"] = s.walletURL()

	printed, err := s.sh.run(ctx, "connector init --dir $dir/connector --name $name --url $issuer "+
		"--scope profile,email,address,purchases --redirect-uri $app/callback --webhook $app/webhook "+
		"--wallet-url $wallet_url --wallet $dir/connector/wallet -o json"+inZone)
	if err != nil {
		return err
	}
	var made struct {
		Company string `json:"company"`
	}
	if err := json.Unmarshal([]byte(printed), &made); err != nil {
		return fmt.Errorf("dcann connector init: %w", err)
	}

	for name, file := range map[string]string{"secret": "app.secret", "webhook_secret": "app.webhook-secret"} {
		secret, err := os.ReadFile(s.sh.path("connector", file))
		if err != nil {
			return err
		}
		s.sh.vars[name] = strings.TrimSpace(string(secret))
	}

	if err := s.accredit(ctx, withoutDomainCheck, made.Company, home); err != nil {
		return err
	}
	p := s.newProcess("connector", "connector", "--config", s.sh.path("connector", "connector.yaml"), "--api", free[1],
		"--refresh", "1s", "--ready-file", s.sh.path("connector.ready"))
	s.fleet.others = append(s.fleet.others, p)
	return start(ctx, p)
}
