package clitest

import (
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/help"
)

// This file has a working command line for each command whose help lists --trust, --timeout or --retry. The tests in
// program_guard_flags_e2e_test.go run these commands in three situations: with the wrong registry's trust file, against an
// unresponsive server, and against a closed port.

// guardLines holds a command line for each command that no actionTable covers. guardFixture defines the variables in these lines.
// $server stands for any address other than the registry's. $admin stands for an admin socket.
var guardLines = map[string]string{
	"attest":                "attest --attestor $attestor --sign-key $attestorKey --kind passport --claim family_name=Berg $bob",
	"attestor release":      "attestor release --admin $admin --yes customer",
	"backup":                "backup --admin $admin --to ./backup",
	"bench fill":            "bench fill -n 1 --ids ./filled --provider $vault",
	"bench resolve":         "bench resolve --ids $list --duration 1s",
	"bench batch":           "bench batch --ids $list --duration 1s",
	"bench write":           "bench write --duration 1s --conns 1 --provider $vault",
	"cluster certificates":  "cluster certificates --admin $admin",
	"cluster check":         "cluster check --admin $admin",
	"cluster confirm-clock": "cluster confirm-clock --admin $admin",
	"cluster found":         "cluster found --admin $admin",
	"cluster join":          "cluster join --admin $admin n2=127.0.0.1:7502",
	"cluster overrule":      "cluster overrule --admin $admin --yes xb",
	"cluster remove":        "cluster remove --admin $admin n2",
	"cluster status":        "cluster status --admin $admin",
	"cluster transfer":      "cluster transfer --admin $admin",
	"cluster upgrade":       "cluster upgrade --admin $admin",
	"coalition publish":     "coalition publish --admin $admin",
	"coalition status":      "coalition status --admin $admin",
	"connector backup":      "connector backup --admin $admin --to ./backup",
	"connector export":      "connector export --api $server --secret-file $list purchase ./export.csv",
	"connector rotate-keys": "connector rotate-keys --admin $admin",
	"connector init":        strings.Replace(connectorInit, "--trust $trust ", "", 1) + "./connector",
	"gate init":             strings.Replace(gateInit, "--trust $trust ", "", 1) + "./gate",
	"health":                "health",
	"offer add":             strings.NewReplacer("$out", "./offers", "--trust $trust ", "").Replace(offerAdd) + "bicycle",
	"offer check":           "offer check $shop",
	"offer find":            "offer find --wallet $holder --wallet-url $server",
	"offer renew":           "offer renew --key $shopKey --file $offers",
	"offer show":            "offer show --wallet-url $server bicycle@shop.example",
	"org accredit":          "org accredit --accreditation-key $accreditation --yes $applicant",
	"org check":             "org check $shop",
	"org create":            "org create --rotation ./safe --sign-key ./next --name Other --role attestor",
	"org deactivate":        "org deactivate --key ./safe --yes $applicant",
	"org history":           "org history $shop",
	"org list":              "org list",
	"org queue":             "org queue",
	"org recheck":           "org recheck",
	"org repair":            "org repair --key ./safe --yes $applicant",
	"org show":              "org show $shop",
	"org signed-by":         "org signed-by $accreditation",
	"org status":            "org status --accreditation-key $accreditation --status active $applicant",
	"org update":            "org update --key ./safe --yes --name Other $applicant",
	"passport erase":        "passport erase --key ./safe --yes $gone",
	"passport move":         "passport move --key ./safe --yes --to xb $bob",
	"policy next":           "policy next --key $accreditation --out ./next.jwt",
	"policy submit":         "policy submit --admin $admin $list",
	"prove":                 "prove $bob",
	"request":               "request --key $shopKey --purpose Marketing --class " + purchases + " --life P90D --redirect-uri https://shop.example/back $shop",
	"resolve":               "resolve $bob",
	"strand accept":         "strand accept --key $vaultKey --id open --any-path $list",
	"strand withdraw":       "strand withdraw --key $vaultKey --id open $bob",
	"trust":                 "trust",
	"verify":                "verify $proof",
	"watch":                 "watch --until-now $list",
	"zone status":           "zone status --zone $server --zone-root $root",
	"zone trust":            "zone trust --zone $server --zone-root $root xz",
	"zone verify":           "zone verify --zone $server --zone-root $root",
}

// unguarded lists the commands that the tests skip, each with the reason. The commands that run a server are skipped too.
var unguarded = map[string]string{
	"backup list":           waitsForBucket,
	"backup show":           waitsForBucket,
	"cluster recover":       waitsForBucket,
	"connector restore":     waitsForBucket,
	"gate restore":          waitsForBucket,
	"restore":               waitsForBucket,
	"bench first":           "it polls for as long as --patience says",
	"bench gap":             "it measures an outage, for as long as --duration says",
	"bench spread":          needsCluster,
	"bench visible":         needsCluster,
	"cluster reset":         needsCluster,
	"cluster update-config": needsCluster,
	"zone entry":            needsCluster,
	"config check":          "it reads a server's settings, and waits for nobody",
	"evidence":              "it needs a log that has forked",
	"gate check":            "it calls the stores in a gate's settings",
}

const (
	waitsForBucket = "it waits only for a bucket, as package backups decides"
	needsCluster   = "it needs the nodes or the files of a cluster"
)

// guardAction returns the function that prepares a command's action, or nil if no actionTable has the command.
func guardAction(command string) func(*proxyFixture) action {
	for _, table := range []actionTable{holderActions, companyActions, coalitionActions, providerActions, clockActions} {
		if prepare := table[command]; prepare != nil {
			return prepare
		}
	}
	return nil
}

func listsFlag(c *cobra.Command, flag string) bool { return help.GlobalFlags(c).Lookup(flag) != nil }

// guardedCommands returns the commands whose help lists --trust, --timeout or --retry. It omits commands that run a server, and
// those listed in the "unguarded" map.
func guardedCommands() map[string]*cobra.Command {
	commands := workingCommands()
	maps.DeleteFunc(commands, func(name string, c *cobra.Command) bool {
		lists := slices.ContainsFunc([]string{"trust", "timeout", "retry"}, func(flag string) bool { return listsFlag(c, flag) })
		return !lists || c.Annotations[cli.SideEffectAnnotation] == cli.Serves || unguarded[name] != ""
	})
	return commands
}
