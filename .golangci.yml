# go tool -modfile=tools/go.mod golangci-lint run
# Every exclusion has its reason beside it; a //nolint names its linter and why.
version: "2"

linters:
  default: none
  # Not on: contextcheck. A connection, a shard or a node lives under its
  # owner's context, not under that of the call that happened to start it.
  enable:
    - bodyclose
    - depguard
    - errcheck
    - errorlint
    - exhaustive
    - fatcontext
    - forbidigo
    - gosec
    - govet
    - ineffassign
    - nilerr
    - noctx
    - nolintlint
    - sloglint
    - staticcheck
    - unconvert
    - unparam
    - unused
    - usetesting
  settings:
    depguard:
      rules:
        wallet:
          files: ["**/wallet/**", "!$test"]
          deny:
            - { pkg: time, desc: the wallet has shard time only }
            - { pkg: os, desc: the wallet knows no disk }
            - { pkg: net, desc: the wallet knows no network }
            - { pkg: sync, desc: the wallet knows no goroutines }
            - { pkg: math/rand, desc: the wallet draws nothing }
            - { pkg: crypto/rand, desc: the wallet draws nothing }
        everywhere:
          deny:
            - { pkg: math/rand$, desc: "use math/rand/v2, or crypto/rand for anything a player could gain from" }
            - { pkg: gopkg.in/yaml, desc: unmaintained }
            - { pkg: github.com/stretchr/testify, desc: tests use the standard library and go-cmp }
            - { pkg: github.com/hashicorp/raft-boltdb, desc: does not build with the raft we use }
    errcheck:
      exclude-functions:
        # Printing to a terminal or a buffer: nobody could act on the error.
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
        # What was only read is whole before it is closed.
        - (io.ReadCloser).Close
    exhaustive:
      # A default case is a decision about what is new.
      default-signifies-exhaustive: true
    forbidigo:
      analyze-types: true
      forbid:
        - pattern: ^time\.Sleep$
          msg: wait for the condition, on an injected clock or in a synctest bubble
        - pattern: ^time\.ParseDuration$
          msg: use timetext.Duration, which also accepts days
        - pattern: ^csv\.NewWriter$
          msg: use csvtext, which keeps users' text from becoming a formula
        - pattern: ^print(ln)?$
          msg: log with slog, or write to the command's output
    gosec:
      excludes:
        # A subprocess with a computed command line is how dev starts nodes.
        - G204
        # Files named by configuration and flags are the node's purpose.
        - G304
        # Checked conversions are the wallet's own business, tested and
        # fuzzed; this rule cannot see a check and flags each of them.
        - G115
    nolintlint:
      require-explanation: true
      require-specific: true
    sloglint:
      no-mixed-args: true
      static-msg: true
    staticcheck:
      checks:
        - all
        # Package comments are held by review; generated packages have none.
        - -ST1000
        # Names the wire schema generates, such as Effect_EFFECT_UNKNOWN.
        - -ST1003
        # Rewrites for taste, neither shorter nor clearer each time.
        - -QF*
  exclusions:
    generated: strict
    rules:
      # Users' backups and key files have X25519 keys, which must keep working.
      - linters: [staticcheck]
        text: "SA1019: filippo.io/age.(GenerateX25519Identity|ParseRecipients) "
      # Tests read fixtures, start processes and use fixed keys on purpose.
      - path: _test\.go
        linters: [gosec]
      # Closing what a test read has nothing to tell; t.Cleanup has no place
      # for an error.
      - path: _test\.go
        linters: [errcheck]
        text: "Close"
      # A helper that returns what it read has closed the body; the linter
      # cannot see that.
      - path: _test\.go
        linters: [bodyclose]
      # A free port is found without waiting.
      - path: _test\.go
        linters: [noctx]
        text: "net.Listen"
      # A table of cases may hold its context.
      - path: _test\.go
        linters: [fatcontext]

formatters:
  enable:
    - gci
    - gofumpt
  settings:
    gci:
      sections: [standard, default, "prefix(github.com/edgereel/edgereel)"]
  exclusions:
    generated: strict

issues:
  # All of them: a hidden remark is one that lands.
  max-issues-per-linter: 0
  max-same-issues: 0
