package experiment

import (
	"os"
	"strconv"
	"strings"
	"time"
)

// pressureFile is where Linux reports how long tasks have waited for a CPU.
const pressureFile = "/proc/pressure/cpu"

// readPressure returns the total CPU stall time, or false if it is unavailable.
func readPressure() (time.Duration, bool) {
	text, err := os.ReadFile(pressureFile)
	if err != nil {
		return 0, false
	}
	return parsePressure(string(text))
}

// parsePressure returns the total from a line such as "some avg10=0.00 avg60=0.00
// avg300=0.00 total=123". The kernel reports the total in microseconds.
func parsePressure(text string) (time.Duration, bool) {
	line, _, _ := strings.Cut(text, "\n")
	_, total, found := strings.Cut(line, "total=")
	micros, err := strconv.ParseInt(total, 10, 64)
	return time.Duration(micros) * time.Microsecond, found && err == nil && strings.HasPrefix(line, "some ")
}

// busy starts measuring CPU pressure. The returned function reports the percentage of
// the time since then during which some task waited for a CPU, or 0 if that is
// unknown.
func busy() func() float64 {
	before, told := readPressure()
	began := time.Now()
	return func() float64 {
		now, again := readPressure()
		if !told || !again || now < before {
			return 0
		}
		return min(100, 100*float64(now-before)/float64(max(time.Since(began), 1)))
	}
}
