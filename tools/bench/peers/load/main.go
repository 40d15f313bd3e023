// bellwether-peer-load puts the load of bellwether-bench on etcd or ZooKeeper, or on Bellwether's own store, and
// prints what came of it as one line of JSON. bellwether-bench --vs starts it; it counts as bellwether-bench itself does: the
// rate by what was acknowledged within the measured time, the latencies of what began within it.
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"sort"
	"strings"
	"sync"
	"time"
)

type load struct {
	connections, window, batch, size int
	what                             string // messages, each under a key of its own; or puts, gets or locks of a store
	warmUp, duration                 time.Duration
	began                            time.Time
}

// A peer is told its addresses once, and then asked for as many connections as the load has.
type peer interface {
	// Waits until the cluster has a leader and what the load writes to is there.
	prepare(addresses []string) (leader string, err error)
	connect(leader string, number int) (connection, error)
}

type connection interface {
	// Keeps load.window requests of load.batch messages under way until isOver(), and then waits for the last answers.
	run(load load, figures *figures) error
}

var peers = map[string]peer{"etcd": etcd{}, "zookeeper": zookeeper{}, "bellwether": bellwether{}}

func main() {
	var asked load
	var names []string
	for name := range peers {
		names = append(names, name)
	}
	sort.Strings(names)
	name := flag.String("peer", "", "one of "+strings.Join(names, ", "))
	addresses := flag.String("addresses", "", "HOST:PORT,...")
	servers := flag.String("servers", "", "PID,...: whose CPU time counts")
	flag.IntVar(&asked.connections, "connections", 1, "connections, all of them to the leader")
	flag.IntVar(&asked.window, "window", 1, "requests that each has under way")
	flag.IntVar(&asked.batch, "batch", 1, "messages in a request")
	flag.IntVar(&asked.size, "size", 100, "bytes of a message")
	flag.StringVar(&asked.what, "what", "messages", "messages; or puts, gets or locks, not with zookeeper")
	flag.DurationVar(&asked.warmUp, "warm-up", time.Second, "load before the measured time")
	flag.DurationVar(&asked.duration, "duration", 5*time.Second, "the measured time")
	flag.Parse()
	asked.began = time.Now()

	chosen, known := peers[*name]
	if !known {
		fail(fmt.Errorf("no peer is called %q", *name))
	}
	result, err := measure(chosen, strings.Split(*addresses, ","), strings.Split(*servers, ","), asked)
	if err != nil {
		fail(err)
	}
	line, _ := json.Marshal(result)
	fmt.Println(string(line))
}

// A client of a store writes so many keys, again and again.
const keysOfAClient = 64

// keyOf is the key of a client's next message: a new one, unless it is the store that is measured.
func (l load) keyOf(prefix string, request int) string {
	if l.what != "messages" {
		return fmt.Sprintf("%s/%d", prefix, request%keysOfAClient)
	}
	return fmt.Sprintf("%s/%x/%d", prefix, l.began.UnixNano(), request)
}

// valueOf is never the one that the key has already: a store may leave out what changes nothing.
func (l load) valueOf(request int) string {
	return fmt.Sprintf("%-*d", l.size, request)
}

func fail(err error) {
	fmt.Fprintln(os.Stderr, "bellwether-peer-load:", err)
	os.Exit(1)
}

func measure(chosen peer, addresses, servers []string, asked load) (result, error) {
	leader, err := chosen.prepare(addresses)
	if err != nil {
		return result{}, err
	}
	connections := make([]connection, asked.connections)
	for i := range connections {
		if connections[i], err = chosen.connect(leader, i); err != nil {
			return result{}, err
		}
	}

	all := newFigures(time.Now().Add(asked.warmUp), asked.duration)
	failed := make(chan error, len(connections))
	var running sync.WaitGroup
	for _, each := range connections {
		running.Add(1)
		go func(each connection) {
			defer running.Done()
			if err := each.run(asked, all); err != nil {
				failed <- err
			}
		}(each)
	}
	go func() { // a load that fails early must not wait for the end
		fail(<-failed)
	}()

	time.Sleep(time.Until(all.from))
	before, err := readCPU(servers)
	if err != nil {
		return result{}, err
	}
	time.Sleep(time.Until(all.to))
	after, err := readCPU(servers)
	if err != nil {
		return result{}, err
	}
	running.Wait()
	return all.result(before, after), nil
}
