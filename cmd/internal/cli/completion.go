package cli

import "github.com/edgereel/edgereel/cmd/internal/completion"

// completionCommand is `edgereel completion`.
type completionCommand struct {
	Shell string `arg:"" help:"One of ${enum}." enum:"bash,zsh,fish"`
}

func (*completionCommand) Help() string {
	return `The script completes commands, flags, fixed values and file names. It never contacts
a cluster. To enable it, add the line for your shell to the shell's startup file.

Examples:
  eval "$(edgereel completion bash)"   # ~/.bashrc
  eval "$(edgereel completion zsh)"    # ~/.zshrc, after compinit
  edgereel completion fish | source    # ~/.config/fish/config.fish`
}

// Run prints the script.
func (c *completionCommand) Run(std *streams) error {
	return completion.WriteScript(std.out, c.Shell)
}
