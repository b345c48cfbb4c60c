// Package child starts processes that do not outlive their parent. Only Linux can ensure that.
// On other systems, a child keeps running if its parent is killed.
package child

import (
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"syscall"
)

// Start starts cmd, which receives atDeath if this process dies first. The caller must call
// wait once, instead of cmd.Wait.
func Start(cmd *exec.Cmd, atDeath syscall.Signal) (wait func() error, err error) {
	return StartWith(cmd, atDeath, cmd.Start)
}

// StartWith is like [Start], but calls start instead of cmd.Start. That function has a thread
// to itself, so it can enter a namespace first.
func StartWith(cmd *exec.Cmd, atDeath syscall.Signal, start func() error) (wait func() error, err error) {
	signalAtDeath(cmd, atDeath)
	started, exited := make(chan error), make(chan struct{})
	go func() {
		// Linux sends the signal when the thread that started the child exits, so keep this
		// thread until the child is done.
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		started <- start()
		<-exited
	}()
	if err := <-started; err != nil {
		close(exited)
		return nil, err
	}
	return func() error {
		defer close(exited)
		return cmd.Wait()
	}, nil
}

// Run is like [Start], but also waits for cmd to exit.
func Run(cmd *exec.Cmd, atDeath syscall.Signal) error {
	wait, err := Start(cmd, atDeath)
	if err != nil {
		return err
	}
	return wait()
}

// WithoutSettings returns environ without the EDGEREEL_ variables, which could lead a child to
// a real cluster or give several nodes the same port. It keeps the variables in which one of
// the given prefixes follows EDGEREEL_.
func WithoutSettings(environ []string, keep ...string) []string {
	return slices.DeleteFunc(slices.Clone(environ), func(variable string) bool {
		setting, ours := strings.CutPrefix(variable, "EDGEREEL_")
		return ours && !slices.ContainsFunc(keep, func(prefix string) bool { return strings.HasPrefix(setting, prefix) })
	})
}
