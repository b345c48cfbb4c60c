package cli

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/signal"
	"os/user"
	"strings"
	"syscall"
	"time"

	"github.com/edgereel/edgereel/api/dsse"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/cmd/internal/studio"
)

// releaseCommands are the commands of `edgereel studio` that need a cluster.
type releaseCommands struct {
	Push     studioPush          `cmd:"" group:"Release to a cluster:" help:"Upload a module for the cluster to check."`
	Releases studioReleases      `cmd:"" group:"Release to a cluster:" help:"List the releases."`
	Show     studioRelease       `cmd:"" group:"Release to a cluster:" help:"Show a release, its history and where it runs."`
	Report   studioReportCommand `cmd:"" group:"Release to a cluster:" help:"Show the report of a release's checks."`
	Approve  studioApprove       `cmd:"" group:"Release to a cluster:" help:"Approve a release that someone else pushed."`
	Reject   studioReject        `cmd:"" group:"Release to a cluster:" help:"Decline a release, or stop its check."`
	Canary   studioCanary        `cmd:"" group:"Release to a cluster:" help:"Roll a release out to a percentage of wallets."`
	Promote  studioPromote       `cmd:"" group:"Release to a cluster:" help:"Make a release live for all players."`
	Rollback studioRollback      `cmd:"" group:"Release to a cluster:" help:"Roll back a canary or a live release."`
	Retire   studioRetire        `cmd:"" group:"Release to a cluster:" help:"Retire a release."`
	Halt     studioHalt          `cmd:"" group:"Release to a cluster:" help:"Stop new rounds of a game at once."`
	Resume   studioResume        `cmd:"" group:"Release to a cluster:" help:"Resume a halted game, or lift its quarantine."`
	Keys     keysGroup           `cmd:"" group:"Release to a cluster:" help:"Manage the studios' signing keys."`
}

// personFlags record who makes a change and why, for the audit trail.
type personFlags struct {
	Person string `help:"Who makes this change (default: your user name)." placeholder:"NAME"`
	Reason string `help:"Reason to record in the audit trail." placeholder:"TEXT"`
}

// personOf returns the given name. If that is blank, it returns the name of the
// current OS user.
func personOf(named string) (string, error) {
	if named = strings.TrimSpace(named); named != "" {
		return named, nil
	}
	if name := os.Getenv("USER"); name != "" {
		return name, nil
	}
	if u, err := user.Current(); err == nil && u.Username != "" {
		return u.Username, nil
	}
	return "", usage("cannot determine your user name: pass --person NAME")
}

// openStudio connects to the cluster. It uses the cluster file's studio token, or its
// operator token if there is no studio token.
func (r reachFlags) openStudio(ctx context.Context) (*clusterfile.File, *client.Studio, func(), error) {
	file, c, err := r.open(ctx)
	if err != nil {
		return nil, nil, nil, err
	}
	token := cmp.Or(file.StudioToken, file.OperatorToken)
	if token == "" {
		closeClient(c)
		return nil, nil, nil, fmt.Errorf("%s has neither studio_token nor operator_token: ask the operator for a cluster file with a token", file.Path)
	}
	return file, c.Studio(token), func() { closeClient(c) }, nil
}

type studioPush struct {
	reachFlags
	Module   string       `arg:"" help:"The module." placeholder:"M.wasm" type:"existingfile"`
	Par      string       `help:"The module's PAR sheet." required:"" placeholder:"par.json" type:"existingfile"`
	Rules    string       `help:"The rules, pay table and labels that players see." placeholder:"rules.json" type:"existingfile"`
	FrontEnd string       `help:"The static front end: a directory or a zip with an index.html." placeholder:"PATH" type:"path"`
	Key      string       `help:"The studio's private key (default: studio_key in the cluster file)." placeholder:"FILE" type:"path"`
	Studio   string       `help:"Name of the studio (default: studio in the cluster file)." placeholder:"NAME"`
	Rounds   studio.Count `help:"Rounds to simulate in each mode, unless the cluster requires more." placeholder:"N"`
	Person   string       `help:"Who pushes the release. Someone else must approve it (default: your user name)." placeholder:"NAME"`
}

func (*studioPush) Help() string {
	return `Signs the module, its PAR sheet and any rules and front end, and uploads them to the
nearest node. The node runs the same checks as edgereel studio check, and this
command shows their progress. The game and version come from the module's manifest.
Pushing the same files again is safe. A Stake Engine front end gets an adapter; see
docs/reference/game-releases.md.

Once a version has passed, another module or PAR sheet needs a new version. Another
front end or other rules become a revision, such as GAME@1.0.0+r1, of which only the
pay table is checked. Pass both, even if only one has changed. Approve and promote it like
a release.

An interrupted upload resumes if you run the command again within an hour.

The check continues if you interrupt this command. To reattach, run it again, or run
edgereel studio show GAME@VERSION --wait.

Exit codes: 0 the checks passed, 10 a check failed or the release needs review (see
"state" in --json), 1 any other error.

Examples:
  edgereel studio push game.wasm --par par.json
  edgereel studio push game.wasm --par par.json --rules rules.json --front-end dist
  edgereel studio push game.wasm --par par.json --key acme.key --studio acme --person Ann --rounds 1e7`
}

// Run pushes a module.
func (p *studioPush) Run(ctx context.Context, std *streams) error {
	person, err := personOf(p.orSubject(p.Person))
	if err != nil {
		return err
	}
	file, s, done, err := p.openStudio(ctx)
	if err != nil {
		return err
	}
	defer done()
	parcel, err := p.pack(ctx, file)
	if err != nil {
		return studioFailure(err)
	}
	defer parcel.Close()
	for _, note := range parcel.Notes {
		fmt.Fprintln(std.err, note)
	}
	parcel.Pushed.Person, parcel.Pushed.Rounds = person, uint64(p.Rounds)
	// Cancel the call on a signal, so that the command can say how to reattach.
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	show := &studio.PushProgress{Out: std.err, Live: isTerminal(std.err), Now: time.Now}
	last, err := s.Push(ctx, parcel.Pushed, show.Tell)
	show.End()
	if err != nil && show.Detachable && client.EffectOf(err) != client.NotApplied {
		fmt.Fprintf(std.err, "The check continues in the cluster. To reattach: edgereel studio show %s@%s --wait\n", parcel.Release.Game, parcel.Release.Version)
	}
	if err == nil || show.Detachable || client.EffectOf(err) == client.Unknown {
		noteChange(ctx)
	}
	if err != nil {
		if ctx.Err() != nil {
			return studioFailure(context.Canceled)
		}
		return fmt.Errorf("push %s: %w", parcel.Release.Name(), err)
	}
	r := newReleaseReport(last.GetRelease(), nil)
	r.Failures = notNil(last.GetFailures())
	if p.JSON {
		err = printJSON(std.out, r)
	} else {
		err = r.printPushed(std.out)
	}
	if err == nil && !last.GetPassed() {
		return errVerdict
	}
	return err
}

// pack signs the module and its PAR sheet. The signing key and studio name come from
// the flags, and default to those in the cluster file.
func (p *studioPush) pack(ctx context.Context, file *clusterfile.File) (*studio.Parcel, error) {
	path, name := cmp.Or(p.Key, file.StudioKeyFile()), cmp.Or(p.Studio, file.Studio)
	switch {
	case path == "":
		return nil, usage("%s has no studio_key: pass --key FILE (edgereel studio keys new creates one)", file.Path)
	case name == "":
		return nil, usage("%s has no studio: pass --studio NAME", file.Path)
	}
	key, err := dsse.ReadPrivate(path)
	if err != nil {
		return nil, err
	}
	return studio.Pack(ctx, p.Module, p.Par, p.Rules, p.FrontEnd, name, key)
}
