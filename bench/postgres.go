package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

// postgres runs a primary and one synchronous replica, which are initialised once and
// started for each measurement. Clients share a connection pool. PostgreSQL starts one
// process per connection, so with a thousand connections the benchmark would mostly
// measure the OS scheduler.
type postgres struct {
	bin           string
	dir           string // holds both data directories and the Unix sockets
	credential    *syscall.Credential
	ready         bool
	primary       int // port number, which names the socket
	primaryFolder string
	replicaFolder string
}

// These ports cannot conflict with other servers. They are used only in the names of
// Unix sockets in a private directory.
const (
	primaryPort = 54321
	replicaPort = 54322
)

// settings configures both servers for full durability, with the memory and checkpoint
// settings that the PostgreSQL manual recommends for write-heavy loads.
const settings = `
listen_addresses = ''
unix_socket_permissions = 0777
max_connections = 300
shared_buffers = 512MB
fsync = on
synchronous_commit = on
full_page_writes = on
wal_level = replica
max_wal_size = 8GB
checkpoint_timeout = 30min
wal_compression = lz4
wal_buffers = 64MB
log_min_messages = fatal
`

// round places and settles a bet in one commit. The balance must cover the stake, and
// each idempotency key can be used only once.
const round = `WITH bet AS (
  UPDATE wallets SET balance = balance - $2 + $3, seq = seq + 1 WHERE id = $1 AND balance >= $2 RETURNING balance, seq
) INSERT INTO rounds (key, wallet, seq, stake, win, balance, at)
  SELECT $4, $1, seq, $2, $3, balance, now() FROM bet RETURNING balance`

func (p *postgres) turn(ctx context.Context, o *options, dir string) (_ Sample, err error) {
	if !p.ready {
		if err := p.make(ctx, o, dir); err != nil {
			return Sample{}, err
		}
		p.ready = true
	}
	defer func() { err = errors.Join(err, p.stop()) }()
	if err := p.start(ctx); err != nil {
		return Sample{}, err
	}
	pool, err := p.open(ctx, o)
	if err != nil {
		return Sample{}, err
	}
	defer pool.Close()
	if err := p.fill(ctx, pool, o.clients); err != nil {
		return Sample{}, err
	}
	postmasters, err := p.postmasters()
	if err != nil {
		return Sample{}, err
	}
	turn := strconv.FormatInt(time.Now().UnixNano(), 36)
	return sampled(ctx, o, func() (time.Duration, error) { return cpuOfFamilies(postmasters) }, func(ctx context.Context, client int, n uint64) error {
		var balance int64
		win := int64(n%3) * 100
		return pool.QueryRow(ctx, round, client, 100, win, fmt.Sprintf("%s-%08d-%08d", turn, client, n)).Scan(&balance)
	})
}

// make locates the binaries and creates both data directories and the tables.
func (p *postgres) make(ctx context.Context, o *options, dir string) error {
	if err := p.find(ctx, o.pgBin); err != nil {
		return err
	}
	// Keep the path short: a Unix socket path is limited to about 100 bytes.
	p.dir = filepath.Join(dir, "pg")
	if err := os.Mkdir(p.dir, 0o700); err != nil {
		return err
	}
	if err := p.becomeUser(); err != nil {
		return err
	}
	p.primaryFolder, p.replicaFolder = filepath.Join(p.dir, "primary"), filepath.Join(p.dir, "replica")
	if err := p.command(ctx, "initdb", "-D", p.primaryFolder, "-A", "trust", "-U", "bench", "--no-sync", "-E", "UTF8", "--locale=C"); err != nil {
		return err
	}
	own := settings + "unix_socket_directories = '" + p.dir + "'\n"
	if err := p.configure(p.primaryFolder, own+"port = "+strconv.Itoa(primaryPort)+"\nsynchronous_standby_names = ''\n"); err != nil {
		return err
	}
	if err := p.pgctl(ctx, "start", p.primaryFolder); err != nil {
		return err
	}
	defer func() { _ = p.stop() }()
	conn, err := pgx.Connect(ctx, p.address())
	if err != nil {
		return err
	}
	_, err = conn.Exec(ctx, `CREATE TABLE wallets (id bigint PRIMARY KEY, balance bigint NOT NULL CHECK (balance >= 0), seq bigint NOT NULL) WITH (fillfactor = 50);
		CREATE TABLE rounds (key text PRIMARY KEY, wallet bigint NOT NULL, seq bigint NOT NULL, stake bigint NOT NULL, win bigint NOT NULL, balance bigint NOT NULL, at timestamptz NOT NULL)`)
	if err = errors.Join(err, conn.Close(ctx)); err != nil {
		return err
	}
	if err := p.command(ctx, "pg_basebackup", "-h", p.dir, "-p", strconv.Itoa(primaryPort), "-U", "bench", "-D", p.replicaFolder, "-R", "-X", "stream", "-c", "fast"); err != nil {
		return err
	}
	if err := p.configure(p.replicaFolder, own+"port = "+strconv.Itoa(replicaPort)+"\n"); err != nil {
		return err
	}
	return p.configure(p.primaryFolder, own+"port = "+strconv.Itoa(primaryPort)+"\nsynchronous_standby_names = '*'\n")
}

// find looks for PostgreSQL 15.
func (p *postgres) find(ctx context.Context, bin string) error {
	places := []string{bin}
	if bin == "" {
		places, _ = filepath.Glob("/usr/lib/postgresql/15/bin")
		if path, err := exec.LookPath("initdb"); err == nil {
			if path, err = filepath.EvalSymlinks(path); err == nil {
				places = append(places, filepath.Dir(path))
			}
		}
	}
	for _, place := range places {
		out, err := exec.CommandContext(ctx, filepath.Join(place, "postgres"), "--version").Output()
		if err == nil && strings.Contains(string(out), " 15.") {
			p.bin = place
			return nil
		}
	}
	return fmt.Errorf("%w: no PostgreSQL 15 here; install it or pass the directory of its binaries with --pg-bin", errAbsent)
}

// becomeUser prepares to run as the user postgres, since PostgreSQL refuses root.
func (p *postgres) becomeUser() error {
	if os.Getuid() != 0 {
		return nil
	}
	u, err := user.Lookup("postgres")
	if err != nil {
		return fmt.Errorf("%w: PostgreSQL refuses root and there is no user postgres", errAbsent)
	}
	uid, err := strconv.ParseUint(u.Uid, 10, 32)
	if err != nil {
		return err
	}
	gid, err := strconv.ParseUint(u.Gid, 10, 32)
	if err != nil {
		return err
	}
	p.credential = &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
	return os.Chown(p.dir, int(uid), int(gid))
}

func (p *postgres) command(ctx context.Context, name string, args ...string) error {
	cmd := exec.CommandContext(ctx, filepath.Join(p.bin, name), args...)
	cmd.Dir = p.dir
	if p.credential != nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: p.credential}
		cmd.Env = append(os.Environ(), "HOME="+p.dir)
	}
	// Use a file, not a pipe: the server inherits pg_ctl's output and would keep a
	// pipe open.
	log, err := os.OpenFile(filepath.Join(p.dir, name+".out"), os.O_CREATE|os.O_RDWR|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	defer func() { _ = log.Close() }()
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Run(); err != nil {
		text, _ := os.ReadFile(log.Name())
		return fmt.Errorf("%s: %w: %s", name, err, text)
	}
	return nil
}

func (p *postgres) configure(folder, text string) error {
	path := filepath.Join(folder, "postgresql.auto.conf")
	before, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	// Append, to keep the replication settings from pg_basebackup. Later lines
	// override earlier ones.
	if err := os.WriteFile(path, append(before, "\n"+text...), 0o600); err != nil {
		return err
	}
	return nil
}

func (p *postgres) pgctl(ctx context.Context, action, folder string) error {
	args := []string{action, "-D", folder, "-w", "-t", "60"}
	if action == "start" {
		args = append(args, "-l", filepath.Join(p.dir, filepath.Base(folder)+".log"))
	} else {
		args = append(args, "-m", "fast")
	}
	return p.command(ctx, "pg_ctl", args...)
}

func (p *postgres) start(ctx context.Context) error {
	if err := p.pgctl(ctx, "start", p.primaryFolder); err != nil {
		return err
	}
	return p.pgctl(ctx, "start", p.replicaFolder)
}

// stop stops any running servers.
func (p *postgres) stop() error {
	var errs []error
	for _, folder := range []string{p.primaryFolder, p.replicaFolder} {
		if _, err := os.Stat(filepath.Join(folder, "postmaster.pid")); err == nil {
			errs = append(errs, p.pgctl(context.Background(), "stop", folder))
		}
	}
	return errors.Join(errs...)
}

func (p *postgres) address() string {
	return fmt.Sprintf("host=%s port=%d user=bench dbname=postgres", p.dir, primaryPort)
}

// open connects to the primary and waits until synchronous replication is active.
func (p *postgres) open(ctx context.Context, o *options) (*pgxpool.Pool, error) {
	cfg, err := pgxpool.ParseConfig(p.address())
	if err != nil {
		return nil, err
	}
	cfg.MaxConns = int32(min(o.pgConns, o.clients))
	cfg.MinConns = cfg.MaxConns
	// Statements are prepared once for each connection, which is pgx's default.
	pool, err := pgxpool.NewWithConfig(ctx, cfg)
	if err != nil {
		return nil, err
	}
	for deadline := time.Now().Add(30 * time.Second); ; {
		var n int
		err := pool.QueryRow(ctx, `SELECT count(*) FROM pg_stat_replication WHERE sync_state IN ('sync', 'quorum') AND state = 'streaming'`).Scan(&n)
		if err == nil && n == 1 {
			return pool, nil
		}
		if time.Now().After(deadline) || ctx.Err() != nil {
			pool.Close()
			return nil, fmt.Errorf("no synchronous replica after 30 s: %w", errors.Join(err, ctx.Err()))
		}
		time.Sleep(50 * time.Millisecond)
	}
}

func (p *postgres) fill(ctx context.Context, pool *pgxpool.Pool, wallets int) error {
	_, err := pool.Exec(ctx, `INSERT INTO wallets SELECT i, 1000000000000, 0 FROM generate_series(0, $1::bigint - 1) i ON CONFLICT (id) DO UPDATE SET balance = excluded.balance`, wallets)
	if err != nil {
		return err
	}
	_, err = pool.Exec(ctx, `CHECKPOINT`)
	return err
}

// postmasters returns the IDs of the two servers' parent processes.
func (p *postgres) postmasters() ([]int, error) {
	var pids []int
	for _, folder := range []string{p.primaryFolder, p.replicaFolder} {
		text, err := os.ReadFile(filepath.Join(folder, "postmaster.pid"))
		if err != nil {
			return nil, err
		}
		line, _, _ := strings.Cut(string(text), "\n")
		pid, err := strconv.Atoi(strings.TrimSpace(line))
		if err != nil {
			return nil, err
		}
		pids = append(pids, pid)
	}
	slices.Sort(pids)
	return pids, nil
}

// Close stops any server that is still running.
func (p *postgres) Close() error {
	if !p.ready {
		return nil
	}
	return p.stop()
}
