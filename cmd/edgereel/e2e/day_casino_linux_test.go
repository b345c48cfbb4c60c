package e2e

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/edgereel/edgereel/chaos/testcasino"
	"github.com/edgereel/edgereel/node/seamless/pam"
)

// dayCasino is the seamless brand's own wallet server. Only the test's goroutine uses the
// fields that are not atomic.
type dayCasino struct {
	*testcasino.Server
	// accounts has the players, followed by the three accounts that are named below.
	accounts                []*account
	promoted, inBonus, owed *account
	// roundOpen is true while inBonus has an open round, whose stake account.netMinor omits.
	roundOpen bool
	// requestsAtRestore is the value of requests when the current cluster was restored.
	requestsAtRestore int64

	// prizes maps the id of a round to the pam.Prize that its player was shown.
	prizes   sync.Map
	requests atomic.Int64
	// refusing makes the wallet fail when it is asked to pay a win to dayOwedPlayer.
	refusing atomic.Bool
	// While voterPIDs is set, each request is counted as a voter's or a stranger's.
	voterPIDs                 atomic.Pointer[[]int]
	fromVoters, fromStrangers atomic.Int64
}

const dayOwedPlayer = "owed"

// front returns the handler that the nodes call.
func (c *dayCasino) front(wallet http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c.requests.Add(1)
		c.countCaller(r)
		body, _ := io.ReadAll(r.Body) // the wallet rejects a partial body
		r.Body = io.NopCloser(bytes.NewReader(body))
		var req pam.Request
		paysWin := json.Unmarshal(body, &req) == nil && req.Type == pam.TypeDeposit && strings.Trim(req.Cash.String(), "0.") != ""
		if paysWin && c.refusing.Load() && strings.Contains(r.URL.Path, "/"+dayOwedPlayer+"/") {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		wallet.ServeHTTP(w, r)
	})
}

// countCaller finds out whether one of the voters' processes has sent a request.
func (c *dayCasino) countCaller(r *http.Request) {
	pids := c.voterPIDs.Load()
	if pids == nil {
		return
	}
	switch socket := clientSocket(r); {
	case socket == "": // the caller has gone
	case slices.ContainsFunc(*pids, func(pid int) bool { return hasFile(pid, socket) }):
		c.fromVoters.Add(1)
	case clientSocket(r) == socket:
		c.fromStrangers.Add(1)
	}
}

// clientSocket returns the name that /proc has for the caller's end of a loopback connection.
func clientSocket(r *http.Request) string {
	port := func(address string) string { return fmt.Sprintf(":%04X", netip.MustParseAddrPort(address).Port()) }
	from, to := port(r.RemoteAddr), port(r.Host)
	table, _ := os.ReadFile("/proc/self/net/tcp")
	for line := range strings.Lines(string(table)) {
		if f := strings.Fields(line); len(f) > 9 && strings.HasSuffix(f[1], from) && strings.HasSuffix(f[2], to) && f[9] != "0" {
			return "socket:[" + f[9] + "]"
		}
	}
	return ""
}

func hasFile(pid int, name string) bool {
	links, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", pid))
	return slices.ContainsFunc(links, func(link string) bool {
		target, _ := os.Readlink(link)
		return target == name
	})
}
