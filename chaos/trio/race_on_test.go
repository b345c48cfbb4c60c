//go:build race

package trio

const raceDetector = true
