package operatorcmd

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"github.com/dcann/dcann/cmd/dcann/internal/server/nodeconfig"
)

func TestEverySettingIsSharedOrOwn(t *testing.T) {
	shared := strings.Fields(`trusted-proxies log-format log-level passphrase-file contact witnesses zone zone-root zone-refresh ca
		proxy-all proxy-by-name min-free log-bytes erase-within scrub-every shutdown-delay shutdown-grace cache-bytes
		requests-per-second creations-per-hour creations-by-network limit-loopback withhold manual-founding remove-dead-after
		election-timeout`)

	flags := pflag.NewFlagSet("serve", pflag.ContinueOnError)
	new(nodeconfig.Settings).Add(flags)
	flags.VisitAll(func(f *pflag.Flag) {
		isShared := slices.Contains(shared, f.Name) || strings.HasPrefix(f.Name, "backup-")
		if f.Name != "config" && isShared == slices.Contains(ownSettings, f.Name) {
			t.Errorf("%s: list it in this test if an added node must inherit it, and otherwise in ownSettings", f.Name)
		}
	})
}
