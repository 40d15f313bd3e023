// etcd_clients uses a cluster by etcd's own client, and prints what a program sees. Ids are left out, and revisions are told as
// the number of changes since the scene began, so that Bellwether and etcd print the same: expected.txt is what etcd 3.4 prints.
//
//	etcd_clients --endpoints HOST:PORT,...            # plays all scenes
//	etcd_clients --endpoints HOST:PORT,... --hold     # holds and contends for locks while somebody kills members
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"strings"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/mvcc/mvccpb"
	"go.uber.org/zap"
)

const answerWithin = 30 * time.Second

// A scene has keys of its own, and counts revisions from its beginning.
type scene struct {
	*clientv3.Client
	ctx    context.Context
	prefix string
	began  int64
}

var scenes = []struct {
	name string
	play func(*scene)
}{
	{"puts", puts},
	{"ranges", ranges},
	{"deletions", deletions},
	{"transactions", transactions},
	{"compares", compares},
	{"refused requests", refusedRequests},
	{"watches from now on", watchesFromNowOn},
	{"watches of the past", watchesOfThePast},
	{"leases", leases},
	{"a lease that nobody renews", leaseThatNobodyRenews},
	{"mutexes", mutexes},
	{"elections", elections},
	{"locks in the server", servedLocks},
	{"elections in the server", servedElections},
	{"software transactions", softwareTransactions},
	{"recipes", recipes},
	{"the cluster", theCluster},
	{"compaction", compaction},
}

func main() {
	endpoints := flag.String("endpoints", "127.0.0.1:8001", "HOST:PORT,...")
	hold := flag.Bool("hold", false, "hold and contend for locks, and check them after each line from stdin")
	flag.Parse()
	addresses := strings.Split(*endpoints, ",")
	if *hold {
		holdLocks(addresses)
		return
	}
	for _, each := range scenes {
		fmt.Printf("\n%s\n", each.name)
		client := connect(addresses)
		ctx, cancel := context.WithTimeout(context.Background(), 2*answerWithin)
		current := &scene{client, ctx, strings.ReplaceAll(each.name, " ", "-") + "/", 0}
		_, err := client.Delete(ctx, current.prefix, clientv3.WithPrefix())
		must(err)
		current.began = current.revision()
		each.play(current)
		cancel()
		client.Close()
	}
}

func connect(endpoints []string) *clientv3.Client {
	quiet := zap.NewProductionConfig() // the client would warn of each request that is refused
	quiet.Level = zap.NewAtomicLevelAt(zap.ErrorLevel)
	client, err := clientv3.New(clientv3.Config{Endpoints: endpoints, DialTimeout: answerWithin, LogConfig: &quiet})
	must(err)
	return client
}

// must ends the program at an error that no scene expects.
func must(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "etcd_clients:", err)
		os.Exit(1)
	}
}

func (s *scene) say(format string, values ...interface{}) { fmt.Printf("  "+format+"\n", values...) }

func (s *scene) revision() int64 {
	answer, err := s.Get(s.ctx, s.prefix)
	must(err)
	return answer.Header.Revision
}

// since tells a revision by the changes since the scene began.
func (s *scene) since(revision int64) string {
	if revision == 0 {
		return "never"
	}
	return fmt.Sprintf("%+d", revision-s.began)
}

func (s *scene) put(key, value string, options ...clientv3.OpOption) *clientv3.PutResponse {
	answer, err := s.Put(s.ctx, s.prefix+key, value, options...)
	must(err)
	return answer
}

func (s *scene) get(key string, options ...clientv3.OpOption) *clientv3.GetResponse {
	answer, err := s.Get(s.ctx, s.prefix+key, options...)
	must(err)
	return answer
}

func (s *scene) record(kv *mvccpb.KeyValue) string {
	if kv == nil {
		return "nothing"
	}
	text := fmt.Sprintf("%s=%q created %s changed %s version %d",
		strings.TrimPrefix(string(kv.Key), s.prefix), kv.Value, s.since(kv.CreateRevision), s.since(kv.ModRevision), kv.Version)
	if kv.Lease != 0 {
		text += " leased"
	}
	return text
}

func (s *scene) records(kvs []*mvccpb.KeyValue) string {
	texts := make([]string, len(kvs))
	for i, kv := range kvs {
		texts[i] = s.record(kv)
	}
	return "[" + strings.Join(texts, ", ") + "]"
}

func (s *scene) names(kvs []*mvccpb.KeyValue) string {
	names := make([]string, len(kvs))
	for i, kv := range kvs {
		names[i] = strings.TrimPrefix(string(kv.Key), s.prefix)
	}
	return "[" + strings.Join(names, " ") + "]"
}

// until waits for what another goroutine or member does.
func (s *scene) until(what string, isTrue func() bool) {
	for deadline := time.Now().Add(answerWithin); !isTrue(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			must(fmt.Errorf("still waiting until %s", what))
		}
	}
}
