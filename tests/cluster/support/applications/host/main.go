// A program that talks to the agent of its host, with Consul's client at its default configuration
// (agent_hosts_test.py). Its argument is "serve" or the name of a lock. Each line of its output has the time of the
// monotonic clock, a verb and a detail.
package main

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"sort"
	"strings"
	"syscall"
	"time"
	"unsafe"

	"github.com/hashicorp/consul/api"
)

const retryAfter = 200 * time.Millisecond

func main() {
	client, err := api.NewClient(api.DefaultConfig())
	must(err)
	switch role := os.Args[1]; role {
	case "serve":
		register(client)
		watch(client)
	case "default-lock":
		for ; ; time.Sleep(retryAfter) {
			compete(client, &api.LockOptions{Key: role})
		}
	case "bare-lock":
		for session := ""; ; time.Sleep(retryAfter) {
			if session = bareSession(client, session); session != "" {
				compete(client, &api.LockOptions{Key: role, Session: session})
			}
		}
	default:
		panic("unknown role " + role)
	}
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

// report uses the clock of Python's time.monotonic(), which package time does not reveal.
func report(verb string, detail any) {
	const clockMonotonic = 1
	var now syscall.Timespec
	syscall.Syscall(syscall.SYS_CLOCK_GETTIME, clockMonotonic, uintptr(unsafe.Pointer(&now)), 0)
	fmt.Printf("%d.%09d %s %s\n", now.Sec, now.Nsec, verb, strings.Join(strings.Fields(fmt.Sprint(detail)), " "))
}

// register is called once, so the service stays only if the agent keeps it.
func register(client *api.Client) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(err)
	go http.Serve(listener, http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	check := &api.AgentServiceCheck{HTTP: "http://" + listener.Addr().String(), Interval: "1s"}
	must(client.Agent().ServiceRegister(&api.AgentServiceRegistration{Name: "web", Port: 80, Check: check}))
}

// watch reports the addresses of the healthy instances after each change.
func watch(client *api.Client) {
	for options := (api.QueryOptions{}); ; {
		entries, meta, err := client.Health().Service("web", "", true, &options)
		if err != nil {
			report("interrupted", err)
			time.Sleep(retryAfter)
			continue
		}
		options.WaitIndex = meta.LastIndex
		addresses := []string{}
		for _, entry := range entries {
			addresses = append(addresses, entry.Node.Address)
		}
		sort.Strings(addresses)
		report("sees", strings.Join(addresses, ","))
	}
}

// compete waits for the lock, and leads until the client says that it may be lost.
func compete(client *api.Client, options *api.LockOptions) {
	lock, err := client.LockOpts(options)
	must(err)
	lost, err := lock.Lock(nil)
	if err != nil {
		report("interrupted", err)
		return
	}
	report("leads", "")
	<-lost
	report("lost", "")
	// This ends the renewals of the client's own session. A given session keeps the lock for the next attempt.
	if options.Session == "" {
		lock.Unlock()
	}
}

// bareSession replaces a session that has ended. The new one has neither a TTL nor a lock delay, which leaves the
// least time to warn its holder. Session().Create cannot ask for that, because it omits a delay of 0.
func bareSession(client *api.Client, former string) string {
	if former != "" {
		if entry, _, err := client.Session().Info(former, nil); err != nil || entry != nil {
			return former
		}
	}
	var created struct{ ID string }
	if _, err := client.Raw().Write("/v1/session/create", map[string]string{"LockDelay": "0s"}, &created, nil); err != nil {
		report("interrupted", err)
	}
	return created.ID
}
