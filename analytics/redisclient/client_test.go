package redisclient

import (
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/edgereel/edgereel/testkit/servers"
)

func TestParseURL(t *testing.T) {
	for url, change := range map[string]func(*settings){
		"redis://":                         func(*settings) {},
		"redis://?db=":                     func(*settings) {},
		"redis://ann:p%40ss@[::1]:7000/2/": func(s *settings) { s.user, s.password, s.address, s.database = "ann", "p@ss", "[::1]:7000", 2 },
		"redis://ann@localhost/2?db=3":     func(s *settings) { s.user, s.database = "ann", 3 },
		"rediss://?skip_verify=1":          func(s *settings) { s.useTLS, s.skipVerify = true, true },
		"unix://:pw@/run/redis.sock?db=1":  func(s *settings) { s.network, s.address, s.password, s.database = "unix", "/run/redis.sock", "pw", 1 },
		"redis://?read_timeout=60&dial_timeout=1s": func(s *settings) {
			s.readTimeout, s.writeTimeout, s.dialTimeout = time.Minute, time.Minute, time.Second
		},
		"redis://?conn_max_idle_time=-1&conn_max_lifetime=1h": func(s *settings) { s.maxIdleTime, s.maxLifetime = 0, time.Hour },
		"redis://?pool_size=7&max_active_conns=100":           func(s *settings) { s.poolSize = 7 },
	} {
		want := settings{
			network: "tcp", address: "localhost:6379", poolSize: 10 * runtime.GOMAXPROCS(0), maxIdleTime: 30 * time.Minute,
			dialTimeout: 5 * time.Second, readTimeout: 5 * time.Second, writeTimeout: 5 * time.Second,
		}
		change(&want)
		if got, err := parseURL(url); err != nil || got != want {
			t.Errorf("%s: got %+v and %v, want %+v", url, got, err, want)
		}
	}
	for _, url := range []string{
		"redis://?max_retries=5", "redis://?idle_timeout=1",
		"secret:6379", "http://:secret@host", "redis://:secret%@host", "redis://:1/secret@host", "redis://:1?secret@host", "unix://:secret@",
		"redis://host/1/2", "redis://host?db=secret", "redis://host?read_timeout=secret", "redis://host?skip_verify=true",
	} {
		if _, err := parseURL(url); err == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: %v", url, err)
		}
	}
}

func connect(t *testing.T, url string) *Client {
	t.Helper()
	c, err := New(url)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

func do(t *testing.T, c *Client, command string, args ...any) any {
	t.Helper()
	reply, err := c.Do(t.Context(), command, args...)
	if err != nil {
		t.Fatalf("%s: %v", command, err)
	}
	return reply
}

func TestClient_LogsInAsARestrictedUser(t *testing.T) {
	url := servers.Redis(t).URL
	do(t, connect(t, url), "ACL", "SETUSER", "ann", "on", ">p@ss", "+client", "+select")
	c := connect(t, strings.Replace(url, "//", "//ann:p%40ss@", 1)+"/3?client_name=reports")
	first := do(t, c, "CLIENT", "ID")
	info := string(do(t, c, "CLIENT", "INFO").([]byte))
	for _, want := range []string{" user=ann ", " db=3 ", " name=reports "} {
		if !strings.Contains(info, want) {
			t.Errorf("%q lacks %q", info, want)
		}
	}
	if do(t, c, "CLIENT", "ID") != first {
		t.Error("the client reconnected")
	}
}

func TestClient_PasswordForAServerWithoutOne(t *testing.T) {
	do(t, connect(t, strings.Replace(servers.Redis(t).URL, "//", "//:secret@", 1)), "PING")
}

func TestClient_ReconnectsAfterARestart(t *testing.T) {
	server := servers.Redis(t)
	c, script := connect(t, server.URL), redis.NewScript(0, "return 7")
	for range 2 {
		if n, err := redis.Int(c.Run(t.Context(), script)); n != 7 {
			t.Fatalf("got %d and %v", n, err)
		}
		server.Stop()
		server.Start()
	}
}

func TestClient_LeavesAReplica(t *testing.T) {
	c := connect(t, servers.Redis(t).URL)
	host, port, _ := strings.Cut(strings.TrimPrefix(servers.Redis(t).URL, "redis://"), ":")
	do(t, c, "REPLICAOF", host, port)
	for _, write := range [][]any{{"SET", "key", 1}, {"EVAL", "return redis.call('SET', 'key', 1)", 0}} {
		before := do(t, c, "CLIENT", "ID")
		if _, err := c.Do(t.Context(), write[0].(string), write[1:]...); err == nil || do(t, c, "CLIENT", "ID") == before {
			t.Errorf("%s returned %v, and the client must reconnect", write[0], err)
		}
	}
}
