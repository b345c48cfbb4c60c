package studio

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/proof"
	"github.com/edgereel/edgereel/gamelogic/roundscript"
	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/internal/textfile"
)

// A longer script is saved in a file. People copy commands from the screen, while programs are
// limited only by the size of an argument.
const (
	maxShownScriptBytes = 600
	maxJSONScriptBytes  = 100_000
)

// repeater writes the commands that repeat rounds of a module's file.
type repeater struct {
	module string
	json   bool
}

func (r repeater) command(script string) string {
	if len(script) > maxJSONScriptBytes || len(script) > maxShownScriptBytes && !r.json {
		if path, err := saveScript(script); err == nil { // otherwise a long command is better than none
			script = "@" + path
		}
	}
	return roundscript.Command(r.module, script)
}

func saveScript(script string) (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	path := filepath.Join(cache, "edgereel", "rounds", fmt.Sprintf("%.8x.txt", sha256.Sum256([]byte(script))))
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return "", err
	}
	return path, durable.WriteFile(path, []byte(script+"\n"), 0o600)
}

// readScript parses the value of --repeat, which is a script or @FILE.
func readScript(flag string) (*roundscript.Round, error) {
	if path, ok := strings.CutPrefix(flag, "@"); ok {
		content, err := textfile.ReadFile(path)
		if err != nil {
			return nil, fmt.Errorf("%w: --repeat: %w", ErrFlag, err)
		}
		flag = strings.TrimSpace(string(content))
	}
	round, err := roundscript.Parse(flag)
	if err != nil {
		return nil, fmt.Errorf("%w: --repeat: %w", ErrFlag, err)
	}
	return &round, nil
}

// checkMoves returns ErrFlag if a script has a move that the game does not know.
func checkMoves(m *gamelogic.Manifest, script *roundscript.Round) error {
	for i, s := range script.Steps {
		if a, ok := m.Action(s.Action); !ok || a.CheckChoice(s.Choice) != nil {
			return fmt.Errorf("%w: --repeat: step %d is %s, but %s has no such move", ErrFlag, i+1, s.Move(), m.ID)
		}
	}
	return nil
}

// FailedRoundReport is what --json prints if a round fails.
type FailedRoundReport struct {
	Schema   int    `json:"schema"`
	Incident string `json:"incident"` // why the round failed
	Repeat   string `json:"repeat"`   // the command that plays the round
}

// roundError is the error of a round, with the command that repeats it, if there is one.
type roundError struct {
	err     error
	command string
}

func (e *roundError) Unwrap() error { return e.err }

func (e *roundError) Error() string {
	if e.command == "" {
		return incidentText(e.err)
	}
	return incidentText(e.err) + "\n  To repeat the round: " + e.command
}

func incidentText(err error) string {
	text, _ := roundscript.Detach(err.Error())
	return text
}

// explain adds the command to an error that a round caused, and returns other errors unchanged.
func (r repeater) explain(ctx context.Context, g gamelogic.Game, err error) error {
	if err == nil {
		return nil
	}
	_, script := roundscript.Detach(err.Error())
	if script == "" {
		return err
	}
	if script = proof.FailingRound(ctx, g, script); script == "" {
		return &roundError{err: err}
	}
	return &roundError{err, r.command(script)}
}

// report is like explain, but also prints the failed round if JSON was asked for.
func (r repeater) report(ctx context.Context, g gamelogic.Game, out io.Writer, err error) error {
	err = r.explain(ctx, g, err)
	if failed, ok := errors.AsType[*roundError](err); ok && r.json && failed.command != "" {
		return errors.Join(err, printJSON(out, FailedRoundReport{Schema: 1, Incident: incidentText(failed.err), Repeat: failed.command}))
	}
	return err
}
