//go:build e2e && linux

package clitest

import (
	"os"
	"testing"

	"github.com/dcann/dcann/internal/testkit/pemtest"
)

// This test checks the behaviour that docs/reference/configuration.md promises for all servers.
func TestEveryServerBehavesAsDocumented(t *testing.T) {
	t.Parallel()
	f := newServerFixture(t)
	for _, s := range serverCases(t, f) {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			s.dir = f.file(s.name + "-server")
			if err := os.Mkdir(s.dir, 0o700); err != nil {
				t.Fatal(err)
			}

			// The last argument is the certificate's serial number, which lets checkProcess tell certificates apart.
			pemtest.WriteCertificate(t, s.file("cert.pem"), s.file("key.pem"), 1)
			writeText(t, s.file("server.yaml"), s.settings+"\n"+s.alias+": 127.0.0.1:0\n"+
				"data: of-file\nready-file: of-file.json\ntls-cert: cert.pem\ntls-key: key.pem\nlog-format: json\nshutdown-delay: 10ms\n")

			s.checkSettings(t)
			s.checkUnit(t)
			s.checkProcess(t)
		})
	}
}
