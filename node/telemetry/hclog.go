package telemetry

import (
	"context"
	"fmt"
	"io"
	"log"
	"log/slog"
	"reflect"
	"slices"
	"strings"

	"github.com/hashicorp/go-hclog"
)

// HCLog adapts a slog.Logger for a HashiCorp library and labels each line with the
// component name. Trace messages are logged below the debug level. The slog.Logger
// decides which levels are enabled, so calling SetLevel on the result has no effect.
func HCLog(logger *slog.Logger, component string) hclog.Logger {
	return hcLogger{base: logger, log: logger.With("component", component), name: component}
}

// hcLogger implements hclog.Logger on top of slog, and is immutable. The field log
// includes the component name and args. The field base has neither, so that ResetNamed
// can build a logger with a different name.
type hcLogger struct {
	base, log *slog.Logger
	name      string
	args      []any
}

func slogLevel(level hclog.Level) slog.Level {
	switch level {
	case hclog.Trace:
		return levelTrace
	case hclog.Debug:
		return slog.LevelDebug
	case hclog.Warn:
		return slog.LevelWarn
	case hclog.Error:
		return slog.LevelError
	default:
		return slog.LevelInfo
	}
}

// ordinary reports whether msg is one that Raft logs several times a second while a
// peer is down. These messages are demoted to debug, because the node itself logs each
// change of membership or leadership once, and links.Replication warns if appends to a
// running peer keep failing.
func ordinary(msg string) bool {
	for _, start := range []string{
		"failed to heartbeat to", "failed to appendEntries to", "failed to make requestVote RPC", "failed to make prevote RPC",
		"failed to pipeline appendEntries", "failed to start pipeline replication", "peer has newer term", "failed to contact",
		"heartbeat timeout reached", "entering candidate state", "Election timeout reached", "pre-vote campaign failed",
		"rejecting pre-vote request",
	} {
		if strings.HasPrefix(msg, start) {
			return true
		}
	}
	return false
}

func (l hcLogger) Log(level hclog.Level, msg string, args ...any) {
	if level >= hclog.Info && ordinary(msg) {
		level = hclog.Debug
	}
	if level == hclog.Off || !l.enabled(level) {
		return
	}
	l.log.Log(context.Background(), slogLevel(level), msg, l.readable(args)...) //nolint:sloglint // the library chose the text
}

// ownKeys are the attribute names that the node adds to its log lines. Libraries must
// not repeat them, because log stores handle duplicate JSON keys inconsistently.
var ownKeys = []string{"time", "level", "msg", "cluster", "node", "region", "component", "trace_id", "span_id"}

// readable converts hclog key-value pairs for use with slog. It renders hclog.Format
// values, Stringers and structs as text, as hclog would. If a key clashes with one in
// ownKeys, it gets the component name as a prefix.
func (l hcLogger) readable(args []any) []any {
	values := make([]any, len(args))
	for i, arg := range args {
		if key, ok := arg.(string); ok && i%2 == 0 && slices.Contains(ownKeys, key) {
			values[i] = strings.ReplaceAll(l.name, ".", "_") + "_" + key
			continue
		}
		if i%2 == 1 && (args[i-1] == "from" || args[i-1] == "to") { // Raft logs both node names and indexes under these keys; always use a string
			values[i] = fmt.Sprint(arg)
			continue
		}
		switch v := arg.(type) {
		case hclog.Format:
			values[i] = arg
			if format, ok := first(v).(string); ok {
				values[i] = fmt.Sprintf(format, v[1:]...)
			}
		case error:
			values[i] = v
		case fmt.Stringer:
			values[i] = v.String()
		default:
			values[i] = arg
			if arg != nil && reflect.TypeOf(arg).Kind() == reflect.Struct {
				values[i] = fmt.Sprint(arg)
			}
		}
	}
	return values
}

func first(values []any) any {
	if len(values) == 0 {
		return nil
	}
	return values[0]
}

func (l hcLogger) Trace(msg string, args ...any) { l.Log(hclog.Trace, msg, args...) }
func (l hcLogger) Debug(msg string, args ...any) { l.Log(hclog.Debug, msg, args...) }
func (l hcLogger) Info(msg string, args ...any)  { l.Log(hclog.Info, msg, args...) }
func (l hcLogger) Warn(msg string, args ...any)  { l.Log(hclog.Warn, msg, args...) }
func (l hcLogger) Error(msg string, args ...any) { l.Log(hclog.Error, msg, args...) }

func (l hcLogger) enabled(level hclog.Level) bool {
	return l.log.Enabled(context.Background(), slogLevel(level))
}

func (l hcLogger) IsTrace() bool { return l.enabled(hclog.Trace) }
func (l hcLogger) IsDebug() bool { return l.enabled(hclog.Debug) }
func (l hcLogger) IsInfo() bool  { return l.enabled(hclog.Info) }
func (l hcLogger) IsWarn() bool  { return l.enabled(hclog.Warn) }
func (l hcLogger) IsError() bool { return l.enabled(hclog.Error) }

func (l hcLogger) ImpliedArgs() []any { return l.args }
func (l hcLogger) Name() string       { return l.name }

func (l hcLogger) With(args ...any) hclog.Logger {
	l.args = append(append([]any(nil), l.args...), args...)
	l.log = l.log.With(l.readable(args)...)
	return l
}

func (l hcLogger) Named(name string) hclog.Logger {
	if l.name != "" {
		name = l.name + "." + name
	}
	return l.ResetNamed(name)
}

func (l hcLogger) ResetNamed(name string) hclog.Logger {
	l.name = name
	l.log = l.base.With("component", name).With(l.readable(l.args)...)
	return l
}

func (l hcLogger) SetLevel(hclog.Level) {}

func (l hcLogger) GetLevel() hclog.Level {
	for _, level := range []hclog.Level{hclog.Trace, hclog.Debug, hclog.Info, hclog.Warn} {
		if l.enabled(level) {
			return level
		}
	}
	return hclog.Error
}

func (l hcLogger) StandardLogger(*hclog.StandardLoggerOptions) *log.Logger {
	return log.New(l.StandardWriter(nil), "", 0)
}

func (l hcLogger) StandardWriter(*hclog.StandardLoggerOptions) io.Writer { return lineWriter{l.log} }
