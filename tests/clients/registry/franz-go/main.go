// franz-go and its package sr: franz-go BROKER REGISTRY write|read PLANS. See ../plans.mjs.
package main

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"os"

	"github.com/hamba/avro/v2"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
)

type plan struct {
	Type      sr.SchemaType
	Topic     string
	Reference sr.SchemaReference
	Customer  string
	Versions  []string
	Refused   string
	Values    []map[string]any
}

var (
	ctx      = context.Background()
	broker   = kgo.SeedBrokers(os.Args[1])
	registry = must(sr.NewClient(sr.URLs(os.Args[2])))
)

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func descriptor(name string, schema sr.Schema) *descriptorpb.FileDescriptorProto {
	file := new(descriptorpb.FileDescriptorProto)
	check(proto.Unmarshal(must(base64.StdEncoding.DecodeString(schema.Schema)), file))
	file.Name = &name
	return file
}

// serdeOf uses only what the registry says about the id.
func serdeOf(id int) *sr.Serde {
	serialized := sr.WithParams(ctx, sr.Format("serialized"))
	order := must(registry.SchemaByID(serialized, id))
	reference := order.References[0]
	customer := must(registry.SchemaByVersion(serialized, reference.Subject, reference.Version)).Schema
	encode, decode := json.Marshal, json.Unmarshal
	var index []int
	switch order.Type {
	case sr.TypeAvro:
		names := new(avro.SchemaCache)
		must(avro.ParseWithCache(customer.Schema, "", names))
		schema := must(avro.ParseWithCache(order.Schema, "", names))
		encode = func(value any) ([]byte, error) { return avro.Marshal(schema, value) }
		decode = func(bytes []byte, value any) error { return avro.Unmarshal(schema, bytes, value) }
	case sr.TypeProtobuf:
		files := must(protodesc.NewFiles(&descriptorpb.FileDescriptorSet{
			File: []*descriptorpb.FileDescriptorProto{descriptor(reference.Name, customer), descriptor("order.proto", order)},
		}))
		message := dynamicpb.NewMessage(must(files.FindFileByPath("order.proto")).Messages().Get(0))
		index = []int{0}
		encode = func(value any) ([]byte, error) {
			check(protojson.Unmarshal(must(json.Marshal(value)), message))
			return proto.Marshal(message)
		}
		decode = func(bytes []byte, value any) error {
			check(proto.Unmarshal(bytes, message))
			return json.Unmarshal(must(protojson.Marshal(message)), value)
		}
	}
	serde := sr.NewSerde()
	serde.Register(id, map[string]any{}, sr.EncodeFn(encode), sr.DecodeFn(decode), sr.Index(index...))
	return serde
}

func write(p plan) any {
	producer := must(kgo.NewClient(broker))
	defer producer.Close()
	must(registry.CreateSchema(ctx, p.Reference.Subject, sr.Schema{Schema: p.Customer, Type: p.Type}))
	register := func(text string) (sr.SubjectSchema, error) {
		schema := sr.Schema{Schema: text, Type: p.Type, References: []sr.SchemaReference{p.Reference}}
		return registry.CreateSchema(ctx, p.Topic+"-value", schema)
	}
	for at, text := range p.Versions {
		value := serdeOf(must(register(text)).ID).MustEncode(p.Values[at])
		check(producer.ProduceSync(ctx, &kgo.Record{Topic: p.Topic, Value: value}).FirstErr())
	}
	_, err := register(p.Refused)
	if refusal, ok := errors.AsType[*sr.ResponseError](err); ok {
		return refusal.StatusCode
	}
	check(err)
	return nil
}

func read(p plan) any {
	consumer := must(kgo.NewClient(broker, kgo.ConsumeTopics(p.Topic)))
	defer consumer.Close()
	var values []map[string]any
	for len(values) < len(p.Values) {
		fetches := consumer.PollFetches(ctx)
		check(fetches.Err())
		for _, record := range fetches.Records() {
			id, _, err := new(sr.ConfluentHeader).DecodeID(record.Value)
			check(err)
			var value map[string]any
			check(serdeOf(id).Decode(record.Value, &value))
			values = append(values, value)
		}
	}
	return values
}

func main() {
	step := map[string]func(plan) any{"write": write, "read": read}[os.Args[3]]
	var plans []plan
	check(json.Unmarshal([]byte(os.Args[4]), &plans))
	var results []any
	for _, p := range plans {
		results = append(results, step(p))
	}
	check(json.NewEncoder(os.Stdout).Encode(results))
}
