// The producer and the workers of versus_kafka_queues.py. Each worker is a client of its own.
//
// The program prints a line when the workers are at work, measures once its input is closed, and prints JSON.
package main

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	shareFetchKey = 78
	jobBytes      = 100
	// At full speed the producer stays this many jobs ahead of the workers.
	backlog = 50_000
)

var (
	servers    = flag.String("servers", "", "the addresses")
	queue      = flag.String("queue", "", "the name of the topic and of the group")
	workers    = flag.Int("workers", 1, "the number of workers")
	duration   = flag.Duration("duration", time.Second, "the measured time")
	settle     = flag.Duration("settle", time.Second, "the unmeasured time before it")
	rate       = flag.Int("rate", 0, "jobs per second; 0 is as many as the workers take")
	batchBytes = flag.Int("batch-bytes", 16384, "the producer's largest batch")
	single     = flag.Bool("single", false, "each worker fetches one job at a time")
	fill       = flag.Int("fill", 0, "only produce this many jobs")
	byHTTP     = flag.Bool("http", false, "the workers call Bellwether by HTTP, which needs -rate=0")
	idle       = flag.Int("idle", 0, "this many HTTP workers wait at the empty topic `messages` meanwhile")
	keys       = flag.Int("keys", 0, "the jobs have this many keys in turn; 0 gives them none")
	began      = time.Now()
)

func check(err error) {
	if err != nil {
		log.Panic(err)
	}
}

func connect(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(strings.Split(*servers, ",")...))...)
	check(err)
	return client
}

func waitUntil(condition func() bool) {
	for deadline := time.Now().Add(2 * time.Minute); !condition(); time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			log.Panic("the workers make no progress")
		}
	}
}

// tally counts the first delivery of each job.
type tally struct {
	jobs, fetchingWorkers atomic.Int64
	// The time at which the newest delivered job was produced.
	newest atomic.Int64

	mutex sync.Mutex
	// One bit for each partition and offset.
	seen         map[int64]uint64
	delays       []time.Duration
	lastDelivery time.Duration
	pause        time.Duration
}

func (t *tally) add(jobs []*kgo.Record) {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	now := time.Since(began)
	for _, job := range jobs {
		word, bit := int64(job.Partition)<<48|job.Offset/64, uint64(1)<<(job.Offset%64)
		if t.seen[word]&bit != 0 {
			continue
		}
		t.seen[word] |= bit
		t.jobs.Add(1)
		t.pause, t.lastDelivery = max(t.pause, now-t.lastDelivery), now
		if *rate > 0 {
			produced := int64(binary.BigEndian.Uint64(job.Value))
			t.delays = append(t.delays, now-time.Duration(produced))
			t.newest.Store(max(t.newest.Load(), produced))
		}
	}
}

// catchUp waits for the delivery of a job that is produced from now on.
func (t *tally) catchUp() {
	now := int64(time.Since(began))
	waitUntil(func() bool { return *rate == 0 || t.newest.Load() > now })
}

func (t *tally) measure() map[string]float64 {
	t.mutex.Lock()
	t.delays, t.pause = nil, 0
	t.mutex.Unlock()
	fmt.Println("ready")
	_, _ = io.ReadAll(os.Stdin)
	before, start := t.jobs.Load(), time.Now()
	time.Sleep(*duration)
	t.catchUp()

	t.mutex.Lock()
	defer t.mutex.Unlock()
	jobs := float64(t.jobs.Load() - before)
	figures := map[string]float64{"jobs": jobs, "per_s": jobs / time.Since(start).Seconds(),
		"pause_ms": 1000 * t.pause.Seconds()}
	if count := len(t.delays); count > 0 {
		slices.Sort(t.delays)
		figures["p50_ms"], figures["p99_ms"] = 1000*t.delays[count/2].Seconds(), 1000*t.delays[count*99/100].Seconds()
	}
	return figures
}

type fetchHook func()

func (hook fetchHook) OnBrokerWrite(_ kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration, _ error) {
	if key == shareFetchKey {
		hook()
	}
}

func work(running context.Context, delivered *tally) {
	options := []kgo.Opt{kgo.ShareGroup(*queue), kgo.ConsumeTopics(*queue),
		kgo.WithHooks(fetchHook(sync.OnceFunc(func() { delivered.fetchingWorkers.Add(1) })))}
	if *single {
		options = append(options, kgo.ShareMaxRecords(1), kgo.ShareMaxRecordsStrict())
	}
	client := connect(options...)
	defer client.Close()
	for running.Err() == nil {
		// Each poll accepts the jobs of the previous one.
		delivered.add(client.PollFetches(running).Records())
	}
}

// produce sends jobs for as long as awaitTurn returns true. Each job begins with the time.
func produce(awaitTurn func(sent int) bool) {
	// The producer finds a new leader quickly, so that a pause is that of the servers and the workers.
	options := []kgo.Opt{kgo.DefaultProduceTopic(*queue), kgo.ProducerBatchMaxBytes(int32(*batchBytes)),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.MetadataMinAge(50 * time.Millisecond),
		kgo.RetryBackoffFn(func(int) time.Duration { return 50 * time.Millisecond })}
	if *rate > 0 {
		options = append(options, kgo.ProducerLinger(0))
	}
	client := connect(options...)
	defer client.Close()
	for sent := 0; awaitTurn(sent); sent++ {
		job := make([]byte, jobBytes)
		binary.BigEndian.PutUint64(job, uint64(time.Since(began)))
		record := kgo.SliceRecord(job)
		if *keys > 0 {
			record.Key = fmt.Append(nil, sent%*keys)
		}
		client.Produce(context.Background(), record, func(_ *kgo.Record, err error) { check(err) })
	}
	check(client.Flush(context.Background()))
}

func feed(running context.Context, delivered *tally) {
	start := time.Now()
	produce(func(sent int) bool {
		if *rate > 0 {
			time.Sleep(time.Duration(sent)*time.Second/time.Duration(*rate) - time.Since(start))
		} else if sent%1000 == 0 {
			waitUntil(func() bool { return int64(sent)-delivered.jobs.Load() < backlog || running.Err() != nil })
		}
		return running.Err() == nil
	})
}

func main() {
	flag.Parse()
	if *fill > 0 {
		produce(func(sent int) bool { return sent < *fill })
		return
	}
	running, stop := context.WithCancel(context.Background())
	delivered := &tally{seen: map[int64]uint64{}}
	var clients sync.WaitGroup
	for number := range *workers {
		if *byHTTP {
			clients.Go(func() { workByHTTP(running, number, *queue, delivered) })
		} else {
			clients.Go(func() { work(running, delivered) })
		}
	}
	for number := range *idle {
		clients.Go(func() { workByHTTP(running, number, "messages", delivered) })
	}
	waitUntil(func() bool { return delivered.fetchingWorkers.Load() == int64(*workers+*idle) })
	clients.Go(func() { feed(running, delivered) })
	waitUntil(func() bool { return delivered.jobs.Load() > 0 })
	time.Sleep(*settle)
	delivered.catchUp()
	check(json.NewEncoder(os.Stdout).Encode(delivered.measure()))
	stop()
	clients.Wait()
}
