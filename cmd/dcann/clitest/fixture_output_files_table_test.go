package clitest

import (
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver/watch/recorddiff"
)

// writer describes a command line that writes the file $out, or files in the directory $dir. writerFixture defines the other
// variables.
type writer struct {
	line           string
	setup          string // semicolon-separated command lines that prepare $dir
	initialContent string // the name of the variable that holds the initial content of $out
	server         string // where faults are injected: gate, registry or operator
	// If the field "replaces" is true, the command may replace a file with a complete new one. Otherwise no existing file may
	// change.
	replaces bool
	check    string // a command line that succeeds only if $out is complete
	exact    bool   // true if a complete file has the same bytes in every run
	optional bool   // the command only warns if it cannot write the file
	slow     bool   // only the e2e tests run this command

	// The "preserves" callback is set for a command that updates $out in place. It reports whether the new content still includes
	// all of the old content.
	preserves func(f *writerFixture, was, now string) bool
}

const (
	offerAdd = "offer add --file $out --key $shopKey --title Bicycles --tag bicycle --purpose Marketing --class " + purchases +
		" --trust $trust --life P90D --redirect-uri https://shop.example/back $shop --id "
	zoneInit        = "zone init --test --member m=$key --threshold 1 --online-key $otherKey --out "
	zoneInitAndSign = zoneInit + "$dir/p; zone sign --instead --key $key $dir/p"
	zonePublish     = "zone publish --dir $dir/zone --key $otherKey $dir/p"
	clusterInit     = "cluster init --dir $dir/D --country xa --node n1=127.0.0.1:7501,127.0.0.1:7401"
	countryInit     = "country init --dir $dir/D --country fr --domain fr.example --operator Registre --contact ops@fr.example " +
		"--member a=$key --member b=$otherKey --member c=$shopKey"
	connectorInit = "connector init --trust $trust --name Shop --url https://shop.example --redirect-uri https://shop.example/back " +
		"--scope profile,purchases --dir "
	gateInit   = "gate init --trust $trust --name Vault --url https://vault.example --dir "
	inviteList = "gate invite --admin $gateAdmin $newAccounts --out $out"
	sealKey    = "key seal --passphrase-file $passphrase $out"
	watchAlice = "watch --until-now --trust $trust --state $out $alice"
	benchFill  = "bench fill --provider $vault --conns 1 --batch 50 --ids $out -n "
)

// followsGrant returns a writer for a company's command that finds its grant replaced, and saves the new grant in the grant file.
func followsGrant(line string) writer {
	return writer{line: line + " --trust $trust --key $shopKey", initialContent: "replacedGrant", server: "gate", replaces: true, exact: true,
		optional: true}
}

// keepsLines reports whether the new content is the old content plus zero or more complete lines.
func keepsLines(_ *writerFixture, was, now string) bool {
	return strings.HasPrefix(now, was) && strings.HasSuffix(now, "\n")
}

// keepsAnswer reports whether the state file of "dcann watch" still has an entry for Alice's passport.
func keepsAnswer(f *writerFixture, _, now string) bool {
	state, err := recorddiff.Open(f.alice.writeFile("state", now))
	if err != nil {
		return false
	}
	defer state.Close()

	known := true
	seen := []recorddiff.Observation{{ID: registry.ID(f.vars["alice"]), Facts: recorddiff.Facts{}}}
	err = state.ReportAndSave(seen, func(_ int, first bool, _ []recorddiff.Change) error {
		known = !first
		return nil
	})
	return known && err == nil
}

// writers lists every command that writes a file, for TestOutputFilesSurviveFailures.
var writers = []writer{
	{line: "vault get purchases/large --replace --out $out", server: "gate", replaces: true, exact: true},
	{line: "vault get purchases --replace --out $dir", server: "gate", replaces: true, exact: true},
	{line: "vault export $out", server: "gate", replaces: true},
	{line: "passport close --wallet $leaver --yes --out $out", setup: "vault export --wallet $leaver $out", server: "gate",
		replaces: true},
	{line: "wallet export --no-passphrase $out", check: "wallet import --wallet $fresh $out"},
	{line: "wallet init --wallet $fresh --sheet $out"},
	{line: "wallet recover --lost-sheet --yes --new-sheet $out"},
	{line: "backup --admin $nodeAdmin --to $out", server: "operator", check: "backup show $out"},
	{line: "gate backup --admin $gateAdmin --to $out", server: "operator", check: "backup show $out"},
	{line: "connector backup --admin $connectorAdmin --to $out", server: "operator", check: "connector restore --data $fresh $out"},
	{line: "connector export --api $connectorAPI --secret-file $secret purchase $dir/all.csv", server: "operator", exact: true},
	{line: "resolve $alice $shop -o csv --out $out", server: "registry", replaces: true, exact: true},
	{line: "strand accept --any-path --key $vaultKey --provider $vault --id open $bob -o csv --out $out", server: "registry", replaces: true},
	{line: "strand withdraw --key $vaultKey --provider $vault --id open $bob -o csv --out $out", server: "registry", replaces: true},
	{line: offerAdd + "second", setup: offerAdd + "first", server: "registry", replaces: true, check: "offer list --file $out"},
	{line: "offer renew --trust $trust --key $shopKey --file $out", setup: offerAdd + "first", server: "registry", replaces: true},
	{line: "offer withdraw --file $out first", setup: offerAdd + "first;" + offerAdd + "second", replaces: true, exact: true},
	followsGrant("fetch ls $out"),
	followsGrant("fetch get $out 2026.json"),
	followsGrant("fetch records $out purchase"),
	followsGrant("fetch append $out $trust"),
	followsGrant("fetch successor $out $successor $vault"),
	followsGrant("token $out"),
	followsGrant("fetch give-up --yes $out"), // must be last, because it ends the grant
	{line: watchAlice + " $bob", setup: watchAlice, server: "registry", replaces: true, preserves: keepsAnswer},
	// The next command makes the file grow beyond one disk block.
	{line: benchFill + "70", setup: benchFill + "2", server: "registry", replaces: true, preserves: keepsLines},
	{line: "key new --out $out"},
	{line: sealKey, setup: "key new --out $out", replaces: true, slow: true},
	{line: "key unseal --passphrase-file $passphrase $out", setup: "key new --out $out;" + sealKey, replaces: true, slow: true},
	{line: "org accredit --unsigned $out $applicant", server: "registry"},
	{line: "org deactivate --unsigned $out $shop", server: "registry"},
	{line: "org update --unsigned $out --sign-key $otherKey $shop", server: "registry"},
	{line: "passport deactivate --unsigned $out $bob", server: "registry"},
	{line: "passport erase --unsigned $out $gone", server: "registry"},
	{line: "passport recover --unsigned $out --undo $ending --rotation $key $gone", server: "registry"},
	{line: "passport rotate --unsigned $out --rotation $otherKey $bob", server: "registry"},
	{line: "passport update --unsigned $out --auth-key $otherKey $bob", server: "registry"},
	{line: "sign --key $key --yes --out $out $dir/change", setup: "passport deactivate --unsigned $dir/change $bob"},
	{line: "policy new --country fr --key $key --out $out"},
	{line: "policy next --key $accreditation --accreditation $accreditation,$key --out $out", server: "registry"},
	{line: "zone key --out $out"},
	{line: zoneInit + "$out"},
	{line: "zone sign --instead --key $key $out", setup: zoneInit + "$out", replaces: true},
	{line: zonePublish, setup: zoneInitAndSign, replaces: true},
	{line: "zone propose --dir $dir/zone --member n=$shopKey --threshold 2 --out $out", setup: zoneInitAndSign + ";" + zonePublish},
	{line: "zone keep --once --dir $dir/zone --data $fresh --key $otherKey", setup: zoneInitAndSign + ";" + zonePublish, replaces: true},
	{line: "bench write --presign 1 --provider $vault --sample $out", server: "registry", replaces: true},
	{line: clusterInit},
	{line: "cluster update-config --node n1=127.0.0.1:7501,n2=127.0.0.1:7502 $dir/D/n1/node.yaml", setup: clusterInit, replaces: true},
	{line: "cluster renew --dir $dir/D", setup: clusterInit, replaces: true},
	{line: countryInit},
	{line: "country pack --dir $dir/D", replaces: true, setup: countryInit + "; zone sign --instead --key $key $dir/D/proposal.json" +
		"; zone sign --instead --key $otherKey $dir/D/proposal.json; zone sign --instead --key $shopKey $dir/D/proposal.json" +
		"; country pack --dir $dir/D"},
	{line: connectorInit + "$dir/c"},
	{line: gateInit + "$dir/g"},
	{line: inviteList, setup: inviteList, server: "operator", replaces: true, preserves: keepsLines},
}
