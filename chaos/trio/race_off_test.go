//go:build !race

package trio

// raceDetector says that everything takes many times as long.
const raceDetector = false
