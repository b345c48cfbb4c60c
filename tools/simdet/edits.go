package main

// goVersion is the only toolchain version that these edits support.
const goVersion = "go1.27.5"

// edit replaces text that occurs exactly once in a file of the standard library.
type edit struct {
	file, find, replace string
}

// edits returns the patches that make a synctest bubble deterministic with
// GOMAXPROCS=1. They give each bubble its own fixed random stream and remove real time
// from scheduling decisions. Code outside bubbles is barely affected.
func edits() []edit {
	return []edit{
		// Give each synctest bubble its own random number generator, so that
		// goroutines outside the bubble cannot change the numbers drawn inside it.
		{
			"runtime/synctest.go",
			"	active  int // other sources of activity\n}\n",
			`	active  int // other sources of activity

	drawn uint64 // how many random numbers the bubble has drawn
}

// draw returns the bubble's next random number (SplitMix64).
//
//go:nosplit
func (bubble *synctestBubble) draw() uint64 {
	bubble.drawn++
	x := bubble.drawn * 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// bubbleBusy is true while goroutines of a bubble may run.
var bubbleBusy bool

// sysrand_bubbled fills b if the caller is in a bubble.
//
//go:linkname sysrand_bubbled crypto/internal/sysrand.bubbled
func sysrand_bubbled(b []byte) bool {
	bubble := getg().bubble
	if bubble == nil {
		return false
	}
	for i := range b {
		b[i] = byte(bubble.draw())
	}
	return true
}
`,
		},
		// Use a constant for the runtime's global seed. It determines the keys for map
		// hashing and all random numbers drawn before the first synctest bubble.
		{
			"runtime/rand.go",
			"	globalRand.state.Init(*seed)\n",
			"	clear(seed[:])\n	globalRand.state.Init(*seed)\n",
		},
		// Use the synctest bubble's random number generator for map seeds, map
		// iteration and math/rand.
		{
			"runtime/rand.go",
			"	mp := getg().m\n	c := &mp.chacha8\n",
			"	if bubble := getg().bubble; bubble != nil {\n		return bubble.draw()\n	}\n	mp := getg().m\n	c := &mp.chacha8\n",
		},
		// Use the synctest bubble's random number generator for crypto/rand and TLS.
		{
			"crypto/internal/sysrand/rand.go",
			"func Read(b []byte) {\n",
			"func Read(b []byte) {\n	if bubbled(b) {\n		return\n	}\n",
		},
		{
			"crypto/internal/sysrand/rand.go",
			"var testingOnlyFailRead bool\n",
			"// bubbled is pushed from the runtime.\n//\n//go:linkname bubbled\nfunc bubbled(b []byte) bool\n\nvar testingOnlyFailRead bool\n",
		},
		// Make select choose deterministically among ready cases.
		{
			"runtime/select.go",
			"		j := cheaprandn(uint32(norder + 1))\n",
			"		j := cheaprandn(uint32(norder + 1))\n		if gp.bubble != nil {\n			j = uint32(gp.bubble.draw() % uint64(norder+1))\n		}\n",
		},
		// Fire simultaneous timers in a deterministic order.
		{
			"runtime/time.go",
			"			t.rand = cheaprand()\n",
			"			t.rand = uint32(getg().bubble.draw())\n",
		},
		// Keep sync.Mutex out of starvation mode, which starts after a wait of 1 ms of
		// real time.
		{
			"runtime/sema.go",
			"func internal_sync_nanotime() int64 {\n",
			"func internal_sync_nanotime() int64 {\n	if getg().bubble != nil {\n		return 0\n	}\n",
		},
		// Disable time-slice preemption.
		{
			"runtime/proc.go",
			"			preemptone(pp)\n			// If pp is in a syscall, preemptone doesn't work.\n",
			"			if gomaxprocs > 1 {\n				preemptone(pp)\n			}\n			// If pp is in a syscall, preemptone doesn't work.\n",
		},
		// While a goroutine of a synctest bubble is in a system call, run no other
		// goroutine. Otherwise the call's real duration would affect the schedule.
		{
			"runtime/proc.go",
			"			// Not in a syscall, or something changed out from under us.\n			goto done\n		}\n",
			"			// Not in a syscall, or something changed out from under us.\n			goto done\n		}\n		if thread.gp.bubble != nil {\n			thread.resume()\n			goto done\n		}\n",
		},
		// Put goroutines outside bubbles at the back of the run queue, so that they do
		// not reorder those inside.
		{
			"runtime/proc.go",
			"	runqput(mp.p.ptr(), gp, next)\n	wakep()\n	releasem(mp)\n}\n",
			"	runqput(mp.p.ptr(), gp, next && gp.bubble != nil)\n	wakep()\n	releasem(mp)\n}\n",
		},
		{
			"runtime/proc.go",
			"		runqput(pp, newg, true)\n",
			"		runqput(pp, newg, newg.bubble != nil)\n",
		},
		// Keep a synctest bubble's goroutines off the global run queue. The scheduler
		// polls that queue every 61 ticks. Goroutines outside the bubble also advance
		// the tick count, so the timing would be unpredictable.
		{
			"runtime/proc.go",
			"		runqput(pp, gp, true)\n	} else {\n		lock(&sched.lock)\n		globrunqput(gp)\n",
			"		runqput(pp, gp, true)\n	} else if gp.bubble != nil {\n		runqput(pp, gp, false)\n	} else {\n		lock(&sched.lock)\n		globrunqput(gp)\n",
		},
		// Collect garbage only while the whole bubble is waiting for time to advance,
		// so that the collector does not interleave with its goroutines.
		{
			"runtime/mgc.go",
			"	if !memstats.enablegc || panicking.Load() != 0 || gcphase != _GCoff {\n",
			"	if !memstats.enablegc || panicking.Load() != 0 || gcphase != _GCoff || bubbleBusy && t.kind != gcTriggerCycle {\n",
		},
		{
			"runtime/synctest.go",
			"		bubble.now = next\n	}\n",
			`		bubble.now = next
		unlock(&bubble.mu)
		bubbleBusy = false
		due := gcTrigger{kind: gcTriggerHeap}.test()
		bubbleBusy = true
		if due {
			GC()
		}
		lock(&bubble.mu)
	}
	bubbleBusy = false
`,
		},
		{
			"runtime/synctest.go",
			"	bubble.now = synctestBaseTime\n",
			"	bubble.now = synctestBaseTime\n	bubbleBusy = true\n",
		},
		// Start OS threads up front. Starting them on demand would allocate memory at
		// unpredictable times and so change later addresses. Addresses matter because
		// they determine the iteration order of maps with pointer keys.
		{
			"runtime/proc.go",
			"			newm(sysmon, nil, -1)\n",
			`			const threads = 16
			for range threads {
				newm(func() {
					stopm()
					schedule()
				}, nil, -1)
			}
			for waiting := int32(0); waiting < threads; {
				osyield()
				lock(&sched.lock)
				waiting = sched.nmidle
				unlock(&sched.lock)
			}
			newm(sysmon, nil, -1)
`,
		},
		// Also disable the type assertion caches, which allocate at random moments.
		{
			"runtime/iface.go",
			"	if cheaprand()&1023 != 0 {\n		// Only bother updating the cache ~1 in 1000 times.\n		return tab\n",
			"	if true {\n		return tab\n",
		},
		{
			"runtime/iface.go",
			"	if cheaprand()&1023 != 0 {\n		// Only bother updating the cache ~1 in 1000 times.\n		// This ensures",
			"	if true {\n		// This ensures",
		},
		// Cancel the children of a context in creation order.
		{
			"context/context.go",
			"	children map[canceler]struct{} // set to nil by the first cancel call\n",
			"	children map[canceler]uint64 // set to nil by the first cancel call; their places\n	places   uint64\n",
		},
		{
			"context/context.go",
			"				p.children = make(map[canceler]struct{})\n			}\n			p.children[child] = struct{}{}\n",
			"				p.children = make(map[canceler]uint64)\n			}\n			p.places++\n			p.children[child] = p.places\n",
		},
		{
			"context/context.go",
			"	for child := range c.children {\n",
			"	for _, child := range byPlace(c.children) {\n",
		},
		{
			"context/context.go",
			"// cancel closes c.done, cancels each of c's children, and, if\n",
			`// byPlace returns children in the order in which they came.
func byPlace(children map[canceler]uint64) []canceler {
	all := make([]canceler, 0, len(children))
	for child, place := range children {
		i := len(all)
		all = append(all, child)
		for ; i > 0 && children[all[i-1]] > place; i-- {
			all[i] = all[i-1]
		}
		all[i] = child
	}
	return all
}

// cancel closes c.done, cancels each of c's children, and, if
`,
		},
	}
}
