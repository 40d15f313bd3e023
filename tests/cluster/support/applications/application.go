// The applications of beliefs_test.py hold locks, watch keys, and print what they believe. This file is compiled with either
// etcd.go or consul.go. applications.py describes the arguments, and beliefs.py the output.
package main

import (
	"fmt"
	"hash/fnv"
	"math/rand"
	"os"
	"strings"
	"syscall"
	"time"
	"unsafe"
)

const (
	tick       = 100 * time.Millisecond
	forever    = 24 * time.Hour
	ttlSeconds = 10
)

var prefix, seed, members = os.Args[1], os.Args[2], strings.Split(os.Args[3], ",")

// now reads the monotonic clock that all processes share. Package time hides its value.
func now() float64 {
	const clockMonotonic = 1
	var value syscall.Timespec
	syscall.RawSyscall(syscall.SYS_CLOCK_GETTIME, clockMonotonic, uintptr(unsafe.Pointer(&value)), 0)
	return float64(value.Nano()) / 1e9
}

func reportAt(when float64, verb, subject string, detail any) {
	fmt.Printf("%f %s %s %s\n", when, verb, subject, strings.ReplaceAll(fmt.Sprint(detail), "\n", " "))
}

func report(verb, subject string, detail any) { reportAt(now(), verb, subject, detail) }

func must(err error) {
	if err != nil {
		panic(err)
	}
}

func isClosed(channel <-chan struct{}) bool {
	select {
	case <-channel:
		return true
	default:
		return false
	}
}

// A contender competes for one lock. Each has its own generator, so its choices do not depend on the scheduler.
type contender struct {
	lock   string
	random *rand.Rand
	term   int
}

func newContender(lock string) *contender {
	hash := fnv.New64()
	hash.Write([]byte(seed + lock))
	return &contender{lock: lock, random: rand.New(rand.NewSource(int64(hash.Sum64())))}
}

func (c *contender) isBusy() bool { return strings.HasPrefix(c.lock, "busy") }

func (c *contender) upTo(limit time.Duration) time.Duration {
	return time.Duration(1 + c.random.Int63n(int64(limit)))
}

// timeout returns how long to wait for the lock. Some timeouts are so short that they interrupt the call's first write.
func (c *contender) timeout() time.Duration {
	if !c.isBusy() {
		return forever
	}
	if c.random.Intn(3) == 0 {
		return c.upTo(5 * time.Millisecond)
	}
	return c.upTo(2 * time.Second)
}

// lead reports one term. It returns false if the client has ended the term by closing lost.
func (c *contender) lead(lost <-chan struct{}) bool {
	c.term++
	for ticks := 2 + c.random.Intn(4); ticks > 0 || !c.isBusy(); ticks-- {
		// The clock is read first, so a delay of this goroutine cannot lengthen the term.
		when := now()
		if isClosed(lost) {
			return false
		}
		reportAt(when, "leads", c.lock, c.term)
		time.Sleep(tick)
	}
	return true
}
