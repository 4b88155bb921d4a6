// What franz-go sees of transactions, consumer groups (KIP-848) and share groups: main ADDRESS. See ../compare.mjs.
package main

import (
	"context"
	"fmt"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const lock = 4 * time.Second

var ctx = context.Background()

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func options(more ...kgo.Opt) []kgo.Opt {
	return append(more, kgo.SeedBrokers(os.Args[1]), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.FetchMaxWait(200*time.Millisecond), kgo.MetadataMinAge(100*time.Millisecond))
}

func client(more ...kgo.Opt) *kgo.Client { return must(kgo.NewClient(options(more...)...)) }

var admin = client()

func create(topic string, partitions int32) {
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: topic, NumPartitions: partitions, ReplicationFactor: 1}}
	must(request.RequestWith(ctx, admin))
}

func send(producer *kgo.Client, topic string, values ...string) error {
	var records []*kgo.Record
	for _, value := range values {
		records = append(records, &kgo.Record{Topic: topic, Value: []byte(value)})
	}
	return producer.ProduceSync(ctx, records...).FirstErr()
}

// take polls until there are `count` records, or for half a minute.
func take(poll func(context.Context) kgo.Fetches, count int) (records []*kgo.Record) {
	limited, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	for len(records) < count && limited.Err() == nil {
		records = append(records, poll(limited).Records()...)
	}
	return records
}

// shown has the value, the offset and the delivery count of each record.
func shown(records []*kgo.Record) (texts []string) {
	for _, record := range records {
		texts = append(texts, fmt.Sprintf("%s@%dx%d", record.Value, record.Offset, record.DeliveryCount()))
	}
	slices.Sort(texts)
	return texts
}

func read(topic string, level kgo.IsolationLevel, count int) []string {
	consumer := client(kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(level))
	defer consumer.Close()
	return shown(take(consumer.PollFetches, count))
}

func eventually(holds func() bool) bool {
	for end := time.Now().Add(30 * time.Second); !holds() && time.Now().Before(end); {
		time.Sleep(50 * time.Millisecond)
	}
	return holds()
}

func transactions() {
	const topic = "go-in"
	create(topic, 1)
	create("go-out", 1)
	old, next := client(kgo.TransactionalID("go")), client(kgo.TransactionalID("go"))
	fmt.Println("commit:", old.BeginTransaction(), send(old, topic, "a", "b"), old.EndTransaction(ctx, kgo.TryCommit))
	fmt.Println("abort:", old.BeginTransaction(), send(old, topic, "c"), old.EndTransaction(ctx, kgo.TryAbort))
	fmt.Println("left open:", old.BeginTransaction(), send(old, topic, "d"))
	fmt.Println("a new producer:", next.BeginTransaction(), send(next, topic, "e"), next.EndTransaction(ctx, kgo.TryCommit))
	fmt.Println("the old producer commits:", old.EndTransaction(ctx, kgo.TryCommit))
	fmt.Println("read_committed:", read(topic, kgo.ReadCommitted(), 3))
	fmt.Println("read_uncommitted:", read(topic, kgo.ReadUncommitted(), 5))

	session := must(kgo.NewGroupTransactSession(options(kgo.TransactionalID("go-relay"), kgo.ConsumerGroup("go-relay"),
		kgo.ServerSideBalancer(), kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()))...))
	defer session.Close()
	for _, commit := range []kgo.TransactionEndTry{kgo.TryAbort, kgo.TryCommit} {
		records := shown(take(session.PollFetches, 3))
		fmt.Printf("relay, commit %v: %v %v ", commit, session.Begin(), send(session.Client(), "go-out", records...))
		fmt.Println(session.End(ctx, commit))
	}
	fmt.Println("relay's results:", read("go-out", kgo.ReadCommitted(), 3))
	send(admin, topic, "f")
	session.Close()
	successor := client(kgo.ConsumerGroup("go-relay"), kgo.ServerSideBalancer(), kgo.ConsumeTopics(topic))
	defer successor.Close()
	fmt.Println("relay's successor:", shown(take(successor.PollFetches, 1)))
}

func member(has *atomic.Int32) *kgo.Client {
	count := func(sign int) func(context.Context, *kgo.Client, map[string][]int32) {
		return func(_ context.Context, _ *kgo.Client, topics map[string][]int32) {
			has.Add(int32(sign * len(topics["go-wide"])))
		}
	}
	return client(kgo.ConsumerGroup("go-readers"), kgo.ServerSideBalancer(), kgo.ConsumeRegex(), kgo.ConsumeTopics("go-wi.*"),
		kgo.DisableAutoCommit(), kgo.OnPartitionsAssigned(count(1)), kgo.OnPartitionsRevoked(count(-1)))
}

func groups() {
	create("go-wide", 4)
	send(admin, "go-wide", "a", "b")
	var ofFirst, ofSecond atomic.Int32
	first := member(&ofFirst)
	fmt.Println("one member:", shown(take(first.PollFetches, 2)), ofFirst.Load(), first.CommitUncommittedOffsets(ctx))
	second := member(&ofSecond)
	defer second.Close()
	fmt.Println("two members have two partitions each:", eventually(func() bool { return ofFirst.Load() == 2 && ofSecond.Load() == 2 }))
	request := kmsg.ConsumerGroupDescribeRequest{Groups: []string{"go-readers"}}
	group := must(request.RequestWith(ctx, admin)).Groups[0]
	fmt.Println("described:", group.State, group.AssignorName, len(group.Members))
	first.Close()
	send(admin, "go-wide", "c")
	fmt.Println("one member has left:", eventually(func() bool { return ofSecond.Load() == 4 }), shown(take(second.PollFetches, 1)))
}

// worker joins a share group that reads the topic of the same name. `acknowledge` returns the broker's result.
func worker(name string) (worker *kgo.Client, acknowledge func() error) {
	var last atomic.Pointer[kgo.ShareAckResults]
	worker = client(kgo.ShareGroup(name), kgo.ConsumeTopics(name),
		kgo.ShareAckCallback(func(_ *kgo.Client, results kgo.ShareAckResults) { last.Store(&results) }))
	return worker, func() error {
		must(0, worker.FlushAcks(ctx))
		eventually(func() bool { return last.Load() != nil })
		return last.Swap(nil).Error()
	}
}

func shares() {
	const name = "go-tasks"
	create(name, 1)
	request := kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: 32, ResourceName: name, Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{
			{Name: "share.auto.offset.reset", Value: kmsg.StringPtr("earliest")},
			{Name: "share.record.lock.duration.ms", Value: kmsg.StringPtr(fmt.Sprint(lock.Milliseconds()))},
		}}}}
	must(request.RequestWith(ctx, admin))
	send(admin, name, "accept", "release", "reject")
	first, acknowledge := worker(name)
	defer first.Close()
	records := take(first.PollFetches, 3)
	for at, status := range []kgo.AckStatus{kgo.AckAccept, kgo.AckRelease, kgo.AckReject} {
		records[at].Ack(status)
	}
	fmt.Println("shared:", shown(records), acknowledge())
	records = take(first.PollFetches, 1)
	fmt.Println("delivered again:", shown(records))
	for round := range 3 {
		time.Sleep(lock * 2 / 5)
		records[0].Ack(kgo.AckRenew)
		fmt.Printf("renewal %d: %v\n", round, acknowledge())
	}
	records[0].Ack(kgo.AckAccept)
	fmt.Println("accepted after the first lock's time:", acknowledge())
	send(admin, name, "slow")
	fmt.Println("held:", shown(take(first.PollFetches, 1)))
	// The client fetches ahead: this record fills its buffer, so that it does not get its own record again.
	send(admin, name, "buffered")
	time.Sleep(lock / 2)
	second, _ := worker(name)
	defer second.Close()
	fmt.Println("another member, after the locks have ended:", shown(take(second.PollFetches, 2)))
}

func main() {
	transactions()
	groups()
	shares()
}
