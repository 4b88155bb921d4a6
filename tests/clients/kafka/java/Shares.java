import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Uses share groups (KIP-932) with Kafka's own client, and prints a line for each step. */
public class Shares {
    /** compare.mjs has only one broker. */
    private static final short REPLICAS = Short.parseShort(System.getProperty("replicas", "3"));

    private static String bootstrap;
    private static Admin admin;
    private static KafkaProducer<String, String> producer;

    /** A member of a share group, with what it got. */
    private static class Member implements AutoCloseable {
        final KafkaShareConsumer<String, String> consumer;

        Member(String group, String topic, boolean explicit, int max) {
            consumer = new KafkaShareConsumer<>(Map.of("bootstrap.servers", bootstrap, "group.id", group,
                "share.acknowledgement.mode", explicit ? "explicit" : "implicit", "max.poll.records", max, "fetch.max.wait.ms", 50),
                new StringDeserializer(), new StringDeserializer());
            consumer.subscribe(List.of(topic));
        }

        List<ConsumerRecord<String, String>> poll() {
            List<ConsumerRecord<String, String>> records = new ArrayList<>();
            consumer.poll(Duration.ofMillis(50)).forEach(records::add);
            return records;
        }

        /** Polls until there are `count` records, and acknowledges each as `type` says. */
        List<ConsumerRecord<String, String>> take(int count, Function<ConsumerRecord<String, String>, AcknowledgeType> type) {
            List<ConsumerRecord<String, String>> all = new ArrayList<>();
            long until = System.currentTimeMillis() + 20_000;
            while (all.size() < count && System.currentTimeMillis() < until) {
                for (var record : poll()) {
                    all.add(record);
                    if (type != null) {
                        consumer.acknowledge(record, type.apply(record));
                    }
                }
            }
            return all;
        }

        /** What it gets in a second. */
        int idle() {
            int count = 0;
            for (long until = System.currentTimeMillis() + 1000; System.currentTimeMillis() < until;) {
                count += poll().size();
            }
            return count;
        }

        @Override public void close() { consumer.close(Duration.ofSeconds(5)); }
    }

    public static void main(String[] arguments) throws Exception {
        org.slf4j.LoggerFactory.getILoggerFactory();
        bootstrap = arguments[0];
        try (Admin made = Admin.create(Map.of("bootstrap.servers", bootstrap));
             var writes = new KafkaProducer<>(Map.of("bootstrap.servers", bootstrap, "linger.ms", 0), new StringSerializer(), new StringSerializer())) {
            admin = made;
            producer = writes;
            implicit();
            explicit();
            limit();
            together();
            expiry();
            renewal();
            starts();
            groups();
            deadLetters();
            offsets();
        }
    }

    private static void topic(String name, int partitions, int records) throws Exception {
        admin.createTopics(List.of(new NewTopic(name, partitions, REPLICAS))).all().get();
        produce(name, partitions, 0, records);
    }

    private static void produce(String name, int partitions, int from, int to) throws Exception {
        for (int at = from; at < to; at++) {
            producer.send(new ProducerRecord<>(name, at % partitions, null, "" + at)).get();
        }
    }

    private static void configure(String group, String name, String value) throws Exception {
        alter(ConfigResource.Type.GROUP, group, name, value);
    }

    /** Polls until the group's only member has partitions. Returns how many records it got. */
    private static int assigned(String group, Member member) throws Exception {
        int count = member.idle();
        while (admin.describeShareGroups(List.of(group)).describedGroups().get(group).get().members().iterator().next()
            .assignment().topicPartitions().isEmpty()) {
            count += member.idle();
        }
        return count;
    }

    private static List<String> values(List<ConsumerRecord<String, String>> records) {
        return records.stream().map(record -> record.value() + "x" + record.deliveryCount().orElse((short) 0)).toList();
    }

    private static void implicit() throws Exception {
        topic("a", 2, 20);
        configure("implicit", "share.auto.offset.reset", "earliest");
        try (Member member = new Member("implicit", "a", false, 100)) {
            var got = new TreeSet<Integer>();
            member.take(20, null).forEach(record -> got.add(Integer.valueOf(record.value())));
            System.out.println("implicit: read " + got);
            // The last poll may have brought records of one partition, or of both.
            var results = member.consumer.commitSync().values().stream().distinct().toList();
            System.out.println("implicit: committed " + results);
        }
        produce("a", 2, 20, 22);
        try (Member member = new Member("implicit", "a", false, 100)) {
            System.out.println("implicit: the next member got " + new TreeSet<>(values(member.take(2, null))));
        }
    }

    private static void explicit() throws Exception {
        topic("b", 1, 6);
        configure("explicit", "share.auto.offset.reset", "earliest");
        AcknowledgeType[] types = {AcknowledgeType.ACCEPT, AcknowledgeType.RELEASE, AcknowledgeType.REJECT};
        try (Member member = new Member("explicit", "b", true, 100)) {
            var first = member.take(6, record -> types[Integer.parseInt(record.value()) % 3]);
            System.out.println("explicit: got " + values(first) + ", committed " + member.consumer.commitSync().values());
            System.out.println("explicit: then " + values(member.take(2, record -> AcknowledgeType.ACCEPT)) + ", committed " + member.consumer.commitSync().values());
            System.out.println("explicit: then " + member.idle());
            print("explicit: acknowledge twice", () -> {
                member.consumer.acknowledge(first.get(0), AcknowledgeType.ACCEPT);
                return "done";
            });
        }
    }

    private static void limit() throws Exception {
        topic("c", 1, 1);
        configure("limit", "share.auto.offset.reset", "earliest");
        configure("limit", "share.delivery.count.limit", "3");
        try (Member member = new Member("limit", "c", true, 10)) {
            for (int at = 0; at < 3; at++) {
                System.out.println("limit: got " + values(member.take(1, record -> AcknowledgeType.RELEASE)) + ", released " + member.consumer.commitSync().values());
            }
            System.out.println("limit: then " + member.idle());
        }
    }

    private static void together() throws Exception {
        topic("d", 1, 0);
        configure("together", "share.auto.offset.reset", "earliest");
        try (Member one = new Member("together", "d", false, 5); Member two = new Member("together", "d", false, 5)) {
            one.idle();
            while (admin.describeShareGroups(List.of("together")).describedGroups().get("together").get().members().stream()
                .filter(member -> !member.assignment().topicPartitions().isEmpty()).count() < 2) {
                one.poll();
                two.poll();
            }
            produce("d", 1, 0, 60);
            Map<String, Integer> counts = new TreeMap<>();
            int[] sizes = {0, 0};
            long until = System.currentTimeMillis() + 20_000;
            while (counts.size() < 60 && System.currentTimeMillis() < until) {
                int turn = 0;
                for (Member member : List.of(one, two)) {
                    for (var record : member.poll()) {
                        counts.merge(record.value(), 1, Integer::sum);
                        sizes[turn]++;
                    }
                    turn++;
                }
            }
            System.out.println("together: " + counts.size() + " records, most often " + counts.values().stream().max(Integer::compare).get()
                + ", both had some " + (sizes[0] > 0 && sizes[1] > 0));
        }
    }

    private static void expiry() throws Exception {
        topic("e", 1, 3);
        configure("expiry", "share.auto.offset.reset", "earliest");
        configure("expiry", "share.record.lock.duration.ms", "1000");
        try (Member slow = new Member("expiry", "e", true, 10); Member other = new Member("expiry", "e", true, 10)) {
            var held = new ArrayList<ConsumerRecord<String, String>>();
            while (held.isEmpty()) {
                held.addAll(slow.poll());
            }
            System.out.println("expiry: held " + held.size());
            System.out.println("expiry: the other got " + values(other.take(held.size(), record -> AcknowledgeType.ACCEPT)) + ", committed " + other.consumer.commitSync().values());
            held.forEach(record -> slow.consumer.acknowledge(record, AcknowledgeType.ACCEPT));
            System.out.println("expiry: too late " + slow.consumer.commitSync().values().stream().map(error -> error.map(Object::toString).orElse("-").replaceAll(":.*", "")).toList());
        }
    }

    /** A member keeps a record for longer than one lock lasts (KIP-1222), and then stops renewing. */
    private static void renewal() throws Exception {
        int lockMs = 4000;
        topic("r", 1, 1);
        configure("renewal", "share.auto.offset.reset", "earliest");
        configure("renewal", "share.record.lock.duration.ms", "" + lockMs);
        configure("no-renewal", "share.auto.offset.reset", "earliest");
        configure("no-renewal", "share.renew.acknowledge.enable", "false");
        try (Member slow = new Member("renewal", "r", true, 10); Member other = new Member("renewal", "r", true, 10)) {
            var results = new TreeSet<>(Set.of(acknowledgeOne(slow, AcknowledgeType.RENEW)));
            int taken = 0;
            for (long until = System.currentTimeMillis() + lockMs * 3 / 2; System.currentTimeMillis() < until;) {
                taken += other.poll().size();
                results.add(acknowledgeOne(slow, AcknowledgeType.RENEW));
            }
            System.out.println("renewal: " + results + ", the other got " + taken);
            print("renewal: the lock's duration", slow.consumer::acquisitionLockTimeoutMs);
            print("renewal: after the last one, the other", () -> acknowledgeOne(other, AcknowledgeType.RENEW));
            print("renewal: too late", () -> acknowledgeOne(slow, AcknowledgeType.RENEW));
            print("renewal: the other accepts", () -> acknowledgeOne(other, AcknowledgeType.ACCEPT));
        }
        try (Member member = new Member("no-renewal", "r", true, 10)) {
            print("renewal: turned off", () -> acknowledgeOne(member, AcknowledgeType.RENEW));
        }
    }

    private static String acknowledgeOne(Member member, AcknowledgeType type) {
        var got = values(member.take(1, record -> type));
        var errors = member.consumer.commitSync().values().stream();
        return "got " + got + " " + errors.map(one -> one.map(e -> e.getClass().getSimpleName()).orElse("ok")).toList();
    }

    private static void starts() throws Exception {
        topic("f", 1, 3);
        try (Member member = new Member("latest", "f", false, 10)) {
            System.out.println("latest: old records " + (assigned("latest", member) + member.idle()));
            produce("f", 1, 3, 5);
            System.out.println("latest: new ones " + values(member.take(2, null)));
            member.consumer.commitSync();
        }
        admin.createPartitions(Map.of("f", NewPartitions.increaseTo(2))).all().get();
        produce("f", 2, 5, 6);
        try (Member member = new Member("latest", "f", false, 10)) {
            System.out.println("latest: in an added partition " + values(member.take(1, null)));
        }
    }

    private static void groups() throws Exception {
        try (Member member = new Member("groups", "a", false, 10)) {
            assigned("groups", member);
            var group = admin.describeShareGroups(List.of("groups")).describedGroups().get("groups").get();
            System.out.println("groups: " + group.groupState() + ", " + group.members().size() + " member with "
                + new TreeSet<>(group.members().iterator().next().assignment().topicPartitions().stream().map(Object::toString).toList()));
            System.out.println("groups: listed " + new TreeMap<>(Map.of("type", admin.listGroups().all().get().stream().filter(one -> one.groupId().equals("groups")).findFirst().get().type().get())));
            print("groups: delete", () -> admin.deleteShareGroups(Set.of("groups")).all().get());
            print("groups: a consumer joins", () -> {
                try (var consumer = new KafkaConsumer<>(new HashMap<String, Object>(Map.of("bootstrap.servers", bootstrap, "group.id", "groups")), new StringDeserializer(), new StringDeserializer())) {
                    consumer.subscribe(List.of("a"));
                    return consumer.poll(Duration.ofSeconds(5)).count();
                }
            });
        }
        print("groups: delete", () -> admin.deleteShareGroups(Set.of("groups")).all().get());
        print("groups: describe", () -> admin.describeShareGroups(List.of("groups")).describedGroups().get("groups").get());
    }

    private static void alter(ConfigResource.Type type, String of, String name, String value) throws Exception {
        var op = new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET);
        admin.incrementalAlterConfigs(Map.of(new ConfigResource(type, of), List.of(op))).all().get();
    }

    private static void topic(String name, int partitions, Map<String, String> configs) throws Exception {
        admin.createTopics(List.of(new NewTopic(name, partitions, REPLICAS).configs(configs))).all().get();
    }

    /** Waits until a topic has `count` records. Returns one line for each, with its headers. */
    private static List<String> letters(String topic, int count) throws Exception {
        var lines = new TreeSet<String>();
        try (var consumer = new KafkaConsumer<>(new HashMap<String, Object>(Map.of("bootstrap.servers", bootstrap)), new StringDeserializer(), new StringDeserializer())) {
            long until = System.currentTimeMillis() + 20_000;
            while (consumer.listTopics().get(topic) == null && System.currentTimeMillis() < until) {
                Thread.sleep(100);
            }
            var partitions = consumer.partitionsFor(topic).stream().map(info -> new TopicPartition(topic, info.partition())).toList();
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            while (lines.size() < count && System.currentTimeMillis() < until) {
                for (var record : consumer.poll(Duration.ofMillis(100))) {
                    var headers = new ArrayList<String>();
                    record.headers().forEach(header -> headers.add(header.key().replace("__dlq.errors.", "") + "=" + new String(header.value())));
                    lines.add(record.partition() + ": " + record.key() + "=" + record.value() + " " + headers);
                }
            }
        }
        return new ArrayList<>(lines);
    }

    /** A member rejects 1 of 3 records, accepts 1 and releases 1 until it does not get it again. */
    private static void reject(String group, String topic, int count) throws Exception {
        try (Member member = new Member(group, topic, true, 100)) {
            AcknowledgeType[] types = {AcknowledgeType.ACCEPT, AcknowledgeType.RELEASE, AcknowledgeType.REJECT};
            int deliveries = count + count / 3;
            var got = member.take(deliveries, record -> types[Integer.parseInt(record.value()) % 3]);
            System.out.println(group + ": got " + got.size() + ", committed " + Set.copyOf(member.consumer.commitSync().values()) + ", then " + member.idle());
        }
    }

    private static void deadLetters() throws Exception {
        topic("g", 3, 0);
        for (int at = 0; at < 6; at++) {
            producer.send(new ProducerRecord<>("g", at / 2, "k" + at, "" + at)).get();
        }
        topic("dlq.g", 2, Map.of("errors.deadletterqueue.group.enable", "true"));
        topic("dlq.disabled", 1, Map.of());
        topic("other", 1, Map.of("errors.deadletterqueue.group.enable", "true"));
        for (String group : List.of("copies", "headers", "disabled", "prefix", "missing", "created")) {
            configure(group, "share.auto.offset.reset", "earliest");
            configure(group, "share.delivery.count.limit", "2");
        }
        print("dead letters: internal topic", () -> {
            configure("copies", "errors.deadletterqueue.topic.name", "__consumer_offsets");
            return "done";
        });
        configure("copies", "errors.deadletterqueue.topic.name", "dlq.g");
        configure("copies", "errors.deadletterqueue.copy.record.enable", "true");
        reject("copies", "g", 6);
        letters("dlq.g", 4).forEach(System.out::println);
        admin.deleteTopics(List.of("dlq.g")).all().get();

        topic("dlq.h", 1, Map.of("errors.deadletterqueue.group.enable", "true"));
        configure("headers", "errors.deadletterqueue.topic.name", "dlq.h");
        reject("headers", "g", 6);
        letters("dlq.h", 4).forEach(System.out::println);

        configure("disabled", "errors.deadletterqueue.topic.name", "dlq.disabled");
        configure("prefix", "errors.deadletterqueue.topic.name", "other");
        configure("missing", "errors.deadletterqueue.topic.name", "dlq.missing");
        for (String group : List.of("disabled", "prefix", "missing")) {
            reject(group, "g", 6);
        }
        var ends = admin.listOffsets(Map.of(new TopicPartition("dlq.disabled", 0), OffsetSpec.latest(), new TopicPartition("other", 0), OffsetSpec.latest())).all().get();
        System.out.println("dead letters: refused " + ends.values().stream().map(end -> end.offset()).toList() + " " + admin.listTopics().names().get().contains("dlq.missing"));

        alter(ConfigResource.Type.BROKER, "", "errors.deadletterqueue.auto.create.topics.enable", "true");
        configure("created", "errors.deadletterqueue.topic.name", "dlq.created");
        reject("created", "g", 6);
        letters("dlq.created", 4).forEach(System.out::println);
        var created = new ConfigResource(ConfigResource.Type.TOPIC, "dlq.created");
        for (var entry : admin.describeConfigs(List.of(created)).all().get().get(created).entries()) {
            if (entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG) {
                System.out.println("dead letters: " + entry.name() + "=" + entry.value());
            }
        }
    }

    /** The lag of each partition; with `starts` also the start offset. The broker may write that later than the lag. */
    private static Object progress(String group, boolean starts, TopicPartition... partitions) throws Exception {
        var spec = new ListShareGroupOffsetsSpec();
        if (partitions.length > 0) {
            spec.topicPartitions(List.of(partitions));
        }
        var found = new TreeMap<String, String>();
        admin.listShareGroupOffsets(Map.of(group, spec)).partitionsToOffsetInfo(group).get()
            .forEach((partition, info) -> found.put(partition.toString(), info == null ? "-" : (starts ? "from " + info.startOffset() + " " : "") + "lag " + info.lag().map(Object::toString).orElse("-")));
        return found;
    }

    private static void offsets() throws Exception {
        topic("i", 2, 10);
        topic("j", 1, 1);
        configure("offsets", "share.auto.offset.reset", "earliest");
        TopicPartition first = new TopicPartition("i", 0), second = new TopicPartition("i", 1);
        TopicPartition third = new TopicPartition("i", 2), unknown = new TopicPartition("nowhere", 0);
        print("offsets: unknown group", () -> progress("nobody", true));
        print("offsets: unknown group's partition", () -> progress("nobody", true, first, unknown));
        print("offsets: delete those of an unknown group", () -> admin.deleteShareGroupOffsets("nobody", Set.of("i")).all().get());
        try (Member member = new Member("offsets", "i", true, 100)) {
            var got = member.take(10, record -> record.value().equals("4") ? AcknowledgeType.REJECT : AcknowledgeType.ACCEPT);
            System.out.println("offsets: got " + got.size() + ", committed " + Set.copyOf(member.consumer.commitSync().values()));
            produce("i", 2, 10, 13);
            print("offsets: at work", () -> progress("offsets", false));
            print("offsets: some", () -> progress("offsets", false, second, third, unknown));
            print("offsets: alter", () -> admin.alterShareGroupOffsets("offsets", Map.of(first, 1L)).all().get());
            print("offsets: delete", () -> admin.deleteShareGroupOffsets("offsets", Set.of("i")).all().get());
        }
        print("offsets: empty", () -> progress("offsets", false));
        var altered = admin.alterShareGroupOffsets("offsets", Map.of(first, 1L, second, 3L, third, 1L, unknown, 1L));
        for (var partition : List.of(first, second, third, unknown)) {
            print("offsets: alter " + partition, () -> altered.partitionResult(partition).get());
        }
        print("offsets: altered", () -> progress("offsets", true));
        try (Member member = new Member("offsets", "i", false, 100)) {
            System.out.println("offsets: then " + new TreeSet<>(values(member.take(9, null))) + ", committed " + Set.copyOf(member.consumer.commitSync().values()));
        }
        print("offsets: done", () -> progress("offsets", false));
        var deleted = admin.deleteShareGroupOffsets("offsets", Set.of("i", "j", "nowhere"));
        for (String topic : List.of("i", "j", "nowhere")) {
            print("offsets: delete " + topic, () -> deleted.topicResult(topic).get());
        }
        print("offsets: deleted", () -> progress("offsets", true));
        print("offsets: alter those of a new group", () -> admin.alterShareGroupOffsets("new", Map.of(first, 2L)).all().get());
        print("offsets: new", () -> progress("new", true) + " " + admin.describeShareGroups(List.of("new")).describedGroups().get("new").get().groupState());
        try (var consumer = new KafkaConsumer<>(new HashMap<String, Object>(Map.of("bootstrap.servers", bootstrap, "group.id", "classic")), new StringDeserializer(), new StringDeserializer())) {
            consumer.commitSync(Map.of(first, new OffsetAndMetadata(1)));
        }
        print("offsets: alter those of a consumer group", () -> admin.alterShareGroupOffsets("classic", Map.of(first, 2L)).all().get());
        print("offsets: delete those of a consumer group", () -> admin.deleteShareGroupOffsets("classic", Set.of("i")).all().get());
        print("offsets: those of a consumer group", () -> progress("classic", true));
    }

    private static void print(String step, Callable<Object> call) {
        try {
            System.out.println(step + ": " + call.call());
        } catch (ExecutionException error) {
            System.out.println(step + ": " + error.getCause().getClass().getSimpleName() + ": " + error.getCause().getMessage());
        } catch (Exception error) {
            System.out.println(step + ": " + error.getClass().getSimpleName() + ": " + error.getMessage());
        }
    }
}
