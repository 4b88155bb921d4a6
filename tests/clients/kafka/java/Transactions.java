import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.AbortTransactionSpec;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.admin.UpdateFeaturesOptions;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidProducerEpochException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Uses transactions with Kafka's own client, and prints a line for each step. The arguments are the bootstrap address and the
 * levels of transaction.version that it goes through. Clients use the older protocol below level 2.
 */
public class Transactions {
    /** compare.mjs has only one broker. */
    private static final short REPLICAS = Short.parseShort(System.getProperty("replicas", "3"));

    private interface Step {
        Object run() throws Exception;
    }

    private final String bootstrap;
    private final Admin admin;
    /** Names topics, groups and transactional ids, which must be new. */
    private final String level;
    /** Producer ids differ from run to run: a letter stands for each. */
    private final Map<Long, String> producerIds = new HashMap<>();

    private Transactions(String bootstrap, Admin admin, String level) {
        this.bootstrap = bootstrap;
        this.admin = admin;
        this.level = level;
    }

    public static void main(String[] arguments) throws Exception {
        // It says at its start that it has nowhere to log to: not among the lines.
        org.slf4j.LoggerFactory.getILoggerFactory();
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", arguments[0]))) {
            for (int at = 1; at < arguments.length; at++) {
                setLevel(arguments[0], admin, Short.parseShort(arguments[at]));
                System.out.println("transaction.version " + arguments[at]);
                new Transactions(arguments[0], admin, arguments[at]).run();
            }
        }
        System.out.println("done");
    }

    /** Waits until all brokers know the level. */
    private static void setLevel(String bootstrap, Admin admin, short level) throws Exception {
        String feature = "transaction.version";
        var now = admin.describeFeatures().featureMetadata().get().finalizedFeatures().get(feature);
        if (now == null || now.maxVersionLevel() != level) {
            boolean downgrade = now != null && now.maxVersionLevel() > level;
            var type = downgrade ? FeatureUpdate.UpgradeType.SAFE_DOWNGRADE : FeatureUpdate.UpgradeType.UPGRADE;
            admin.updateFeatures(Map.of(feature, new FeatureUpdate(level, type)), new UpdateFeaturesOptions()).all().get();
        }
        for (String server : bootstrap.split(",")) {
            try (Admin one = Admin.create(Map.of("bootstrap.servers", server))) {
                until(() -> {
                    var found = one.describeFeatures().featureMetadata().get().finalizedFeatures().get(feature);
                    return (found == null ? 0 : found.maxVersionLevel()) == level;
                });
            }
        }
    }

    private void run() throws Exception {
        createTopic("t", 3);
        createTopic("many", 40);
        commitAndAbort();
        emptyTransactions();
        openTransactions();
        offsets();
        newProducer();
        timeout();
        admin();
        manyPartitions();
    }

    private void commitAndAbort() throws Exception {
        try (var producer = producer("ends")) {
            producer.initTransactions();
            say("initialized", () -> describe("ends"));
            producer.beginTransaction();
            say("sends", () -> List.of(send(producer, "t", 0, "a"), send(producer, "t", 1, "b"), send(producer, "t", 0, "c")));
            producer.commitTransaction();
            say("committed", () -> describe("ends"));
            producer.beginTransaction();
            say("sends", () -> List.of(send(producer, "t", 0, "d"), send(producer, "t", 2, "e")));
            producer.abortTransaction();
            say("aborted", () -> describe("ends"));
            producer.beginTransaction();
            say("sends", () -> send(producer, "t", 0, "f"));
            producer.commitTransaction();
            say("committed", () -> describe("ends"));
        }
        sayRecords("t");
    }

    private void emptyTransactions() throws Exception {
        try (var producer = producer("empty")) {
            producer.initTransactions();
            producer.beginTransaction();
            say("commits an empty transaction", () -> does(producer::commitTransaction));
            say("then", () -> describe("empty"));
            producer.beginTransaction();
            say("aborts an empty transaction", () -> does(producer::abortTransaction));
            say("then", () -> describe("empty"));
            producer.beginTransaction();
            say("sends", () -> send(producer, "t", 1, "g"));
            producer.commitTransaction();
            say("committed", () -> describe("empty"));
        }
    }

    /** Two transactions are open in one partition, and the one that began first ends last. */
    private void openTransactions() throws Exception {
        try (var first = producer("first"); var second = producer("second")) {
            first.initTransactions();
            second.initTransactions();
            first.beginTransaction();
            second.beginTransaction();
            say("the first sends", () -> send(first, "t", 1, "h"));
            say("the second sends", () -> send(second, "t", 1, "i"));
            say("the first", () -> describe("first"));
            say("the second", () -> describe("second"));
            say("producers", () -> producers("t", 1));
            say("listed", () -> list(new ListTransactionsOptions().filterStates(Set.of(TransactionState.ONGOING))));
            say("open for an hour", () -> list(new ListTransactionsOptions()
                .filterStates(Set.of(TransactionState.ONGOING)).filterOnDuration(3_600_000)));
            second.commitTransaction();
            sayRecords("t");
            first.abortTransaction();
            say("producers", () -> producers("t", 1));
            sayRecords("t");
        }
    }

    private void offsets() throws Exception {
        String group = name("group");
        TopicPartition tp = new TopicPartition(name("t"), 0);
        try (var producer = producer("offsets")) {
            producer.initTransactions();
            ConsumerGroupMetadata member;
            try (var consumer = consumer(group, "read_committed")) {
                consumer.subscribe(List.of(name("t")));
                until(() -> !consumer.poll(Duration.ofMillis(100)).isEmpty());
                member = consumer.groupMetadata();
                producer.beginTransaction();
                say("sends offsets", () -> does(() -> producer.sendOffsetsToTransaction(Map.of(tp, new OffsetAndMetadata(1, "one")), member)));
                say("open", () -> describe("offsets"));
                say("the group has", () -> committed(group));
                say("a consumer waits", () -> consumer.committed(Set.of(tp), Duration.ofMillis(300)));
                producer.commitTransaction();
                say("committed", () -> consumer.committed(Set.of(tp)).get(tp));
                producer.beginTransaction();
                producer.sendOffsetsToTransaction(Map.of(tp, new OffsetAndMetadata(2)), member);
                producer.abortTransaction();
                say("aborted", () -> consumer.committed(Set.of(tp)).get(tp));
                producer.beginTransaction();
                say("an unknown member", () -> does(() -> producer.sendOffsetsToTransaction(
                    Map.of(tp, new OffsetAndMetadata(3)), member(group, member.generationId(), "nobody"))));
                say("then commits", () -> does(producer::commitTransaction));
                say("then aborts", () -> does(producer::abortTransaction));
                producer.beginTransaction();
                say("an old generation", () -> does(() -> producer.sendOffsetsToTransaction(
                    Map.of(tp, new OffsetAndMetadata(3)), member(group, member.generationId() - 1, member.memberId()))));
                say("then aborts", () -> does(producer::abortTransaction));
            }
            producer.beginTransaction();
            say("a member that has left", () -> does(() -> producer.sendOffsetsToTransaction(Map.of(tp, new OffsetAndMetadata(3)), member)));
            say("then aborts", () -> does(producer::abortTransaction));
            producer.beginTransaction();
            say("only a group", () -> does(() -> producer.sendOffsetsToTransaction(Map.of(tp, new OffsetAndMetadata(4)), member(group, -1, ""))));
            say("sends", () -> send(producer, "t", 2, "j"));
            say("then commits", () -> does(producer::commitTransaction));
            say("the group has", () -> committed(group));
        }
    }

    /** A second producer with the transactional id fences the first, and ends its transaction. */
    private void newProducer() throws Exception {
        try (var old = producer("again"); var other = producer("again"); var last = producer("again")) {
            old.initTransactions();
            old.beginTransaction();
            say("the old producer sends", () -> send(old, "t", 0, "k"));
            say("a new one starts", () -> does(other::initTransactions));
            say("then", () -> describe("again"));
            say("the old one sends", () -> send(old, "t", 0, "l"));
            say("the old one commits", () -> does(old::commitTransaction));
            say("the old one aborts", () -> does(old::abortTransaction));
            other.beginTransaction();
            say("the new one sends", () -> send(other, "t", 0, "m"));
            say("the new one commits", () -> does(other::commitTransaction));
            other.beginTransaction();
            say("the last one starts", () -> does(last::initTransactions));
            say("the new one sends to another partition", () -> send(other, "t", 1, "n"));
            say("the new one aborts", () -> does(other::abortTransaction));
            last.beginTransaction();
            say("the last one sends", () -> send(last, "t", 0, "o"));
            // As if the process had crashed.
            last.close(Duration.ZERO);
        }
        try (var next = producer("again")) {
            say("the next one starts", () -> does(next::initTransactions));
            say("then", () -> describe("again"));
        }
        sayRecords("t");
    }

    private void timeout() throws Exception {
        for (String then : List.of("sends", "commits", "aborts", "sends offsets")) {
            String id = "late, " + then;
            try (var producer = producer(id, "transaction.timeout.ms", 500)) {
                producer.initTransactions();
                producer.beginTransaction();
                say("a slow producer sends", () -> send(producer, "t", 2, "p"));
                until(() -> describe(id).startsWith("CompleteAbort"));
                say("too late", () -> describe(id));
                say("it " + then, () -> switch (then) {
                    case "sends" -> send(producer, "t", 2, "q");
                    case "commits" -> does(producer::commitTransaction);
                    case "aborts" -> does(producer::abortTransaction);
                    default -> does(() -> producer.sendOffsetsToTransaction(
                        Map.of(new TopicPartition(name("t"), 0), new OffsetAndMetadata(5)), member(name("others"), -1, "")));
                });
                if (!then.equals("aborts")) {
                    say("then aborts", () -> does(producer::abortTransaction));
                }
                say("then", () -> describe(id));
                say("begins", () -> does(producer::beginTransaction));
                say("sends", () -> send(producer, "t", 2, "r"));
                say("commits", () -> does(producer::commitTransaction));
            }
        }
        try (var producer = producer("slow", "transaction.timeout.ms", 900_001)) {
            say("a timeout over the maximum", () -> does(producer::initTransactions));
        }
        sayRecords("t");
    }

    private void admin() throws Exception {
        say("an unknown id", () -> describe("nobody"));
        try (var producer = producer("fenced")) {
            producer.initTransactions();
            producer.beginTransaction();
            say("sends", () -> send(producer, "t", 0, "s"));
            say("is fenced", () -> admin.fenceProducers(List.of(name("fenced"))).all().get());
            say("then", () -> describe("fenced"));
            say("commits", () -> does(producer::commitTransaction));
        }
        say("fences an unknown id", () -> {
            var result = admin.fenceProducers(List.of(name("new")));
            return producerId(result.producerId(name("new")).get()) + " epoch " + result.epochId(name("new")).get();
        });
        say("then", () -> describe("new"));
        TopicPartition tp = new TopicPartition(name("t"), 1);
        try (var producer = producer("hanging")) {
            producer.initTransactions();
            producer.beginTransaction();
            say("sends", () -> send(producer, "t", 1, "t"));
            var states = admin.describeProducers(List.of(tp)).partitionResult(tp).get().activeProducers();
            ProducerState open = states.stream().filter(state -> state.currentTransactionStartOffset().isPresent()).findFirst().get();
            say("aborts with an old epoch", () -> admin.abortTransaction(new AbortTransactionSpec(
                tp, open.producerId(), (short) (open.producerEpoch() - 1), open.coordinatorEpoch().orElse(0))).all().get());
            say("aborts in one partition", () -> admin.abortTransaction(new AbortTransactionSpec(
                tp, open.producerId(), (short) open.producerEpoch(), open.coordinatorEpoch().orElse(0))).all().get());
            say("producers", () -> producers("t", 1));
            say("then", () -> describe("hanging"));
            say("commits", () -> does(producer::commitTransaction));
            say("then", () -> describe("hanging"));
        }
        try (var producer = producer("terminated")) {
            producer.initTransactions();
            producer.beginTransaction();
            say("sends", () -> send(producer, "t", 1, "u"));
            say("is terminated", () -> admin.forceTerminateTransaction(name("terminated")).result().get());
            say("commits", () -> does(producer::commitTransaction));
        }
        sayRecords("t");
        say("listed", () -> list(new ListTransactionsOptions()));
        say("listed by pattern", () -> list(new ListTransactionsOptions().filterOnTransactionalIdPattern(".*(first|second)-[0-9]")));
        say("listed by a wrong pattern", () -> list(new ListTransactionsOptions().filterOnTransactionalIdPattern("(")));
    }

    private void manyPartitions() throws Exception {
        try (var producer = producer("many", "batch.size", 200)) {
            producer.initTransactions();
            for (boolean commit : new boolean[] {true, false, true}) {
                producer.beginTransaction();
                IntStream.range(0, 2000).forEach(at -> producer.send(new ProducerRecord<>(name("many"), at % 40, null, commit + "-" + at)));
                if (commit) {
                    producer.commitTransaction();
                } else {
                    producer.flush();
                    producer.abortTransaction();
                }
            }
            say("many partitions", () -> describe("many"));
        }
        say("read_committed", () -> count("read_committed"));
        say("read_uncommitted", () -> count("read_uncommitted"));
    }

    private String count(String isolation) throws Exception {
        var values = records("many", isolation).values().stream().flatMap(List::stream).toList();
        long committed = values.stream().filter(value -> value.startsWith("true")).count();
        return committed + " committed, " + (values.size() - committed) + " aborted";
    }

    private void sayRecords(String topic) {
        say("read_committed", () -> records(topic, "read_committed"));
        say("read_uncommitted", () -> records(topic, "read_uncommitted"));
    }

    /** All records of each partition, with their offsets, and the end offset. */
    private Map<Integer, List<String>> records(String topic, String isolation) throws Exception {
        settle();
        Map<Integer, List<String>> records = new TreeMap<>();
        try (var consumer = consumer(name("reader"), isolation)) {
            var partitions = consumer.partitionsFor(name(topic)).stream().map(info -> new TopicPartition(name(topic), info.partition())).toList();
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            var ends = consumer.endOffsets(partitions);
            partitions.forEach(tp -> records.put(tp.partition(), new ArrayList<>()));
            until(() -> {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> records.get(record.partition()).add(record.value() + "@" + record.offset()));
                return partitions.stream().allMatch(tp -> consumer.position(tp) >= ends.get(tp));
            });
            if (partitions.size() < 10) {
                ends.forEach((tp, end) -> records.get(tp.partition()).add("end@" + end));
            }
        }
        return records;
    }

    private String describe(String id) throws Exception {
        settle();
        TransactionDescription found = admin.describeTransactions(List.of(name(id))).description(name(id)).get();
        String partitions = found.topicPartitions().stream().filter(tp -> !tp.topic().startsWith("__")).map(tp -> tp.toString()).sorted().collect(Collectors.joining(" "));
        long internal = found.topicPartitions().stream().filter(tp -> tp.topic().startsWith("__")).count();
        return found.state() + " " + producerId(found.producerId()) + " epoch " + found.producerEpoch()
            + " timeout " + found.transactionTimeoutMs() + (found.transactionStartTimeMs().isPresent() ? " begun" : "")
            + " [" + partitions + "]" + (internal == 0 ? "" : " and " + internal + " of offsets");
    }

    /** The coordinator completes transactions after it has answered the client: waits for that. */
    private void settle() throws Exception {
        var prepared = new ListTransactionsOptions().filterStates(Set.of(TransactionState.PREPARE_COMMIT, TransactionState.PREPARE_ABORT));
        until(() -> admin.listTransactions(prepared).all().get().isEmpty());
    }

    private List<String> producers(String topic, int partition) throws Exception {
        settle();
        TopicPartition tp = new TopicPartition(name(topic), partition);
        return admin.describeProducers(List.of(tp)).partitionResult(tp).get().activeProducers().stream()
            .map(state -> producerId(state.producerId()) + " epoch " + state.producerEpoch() + " sequence " + state.lastSequence()
                + " coordinator " + state.coordinatorEpoch() + " from " + state.currentTransactionStartOffset())
            .sorted().toList();
    }

    private List<String> list(ListTransactionsOptions options) throws Exception {
        return admin.listTransactions(options).all().get().stream()
            .filter(listing -> listing.transactionalId().endsWith("-" + level))
            .map(listing -> listing.transactionalId() + " " + producerId(listing.producerId()) + " " + listing.state())
            .sorted().toList();
    }

    private Map<TopicPartition, OffsetAndMetadata> committed(String group) throws Exception {
        settle();
        return admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get();
    }

    private String send(KafkaProducer<String, String> producer, String topic, int partition, String value) throws Exception {
        Future<RecordMetadata> sent = producer.send(new ProducerRecord<>(name(topic), partition, null, value));
        return sent.get().toString();
    }

    private void createTopic(String topic, int partitions) throws Exception {
        admin.createTopics(List.of(new NewTopic(name(topic), partitions, REPLICAS))).all().get();
    }

    private KafkaProducer<String, String> producer(String id, Object... configs) {
        Map<String, Object> all = new HashMap<>(Map.of("bootstrap.servers", bootstrap, "transactional.id", name(id), "retry.backoff.ms", 20));
        for (int at = 0; at < configs.length; at += 2) {
            all.put((String) configs[at], configs[at + 1]);
        }
        return new KafkaProducer<>(all, new StringSerializer(), new StringSerializer());
    }

    private KafkaConsumer<String, String> consumer(String group, String isolation) {
        return new KafkaConsumer<>(Map.of("bootstrap.servers", bootstrap, "group.id", group, "isolation.level", isolation,
            "enable.auto.commit", false, "fetch.max.wait.ms", 10, "auto.offset.reset", "earliest"), new StringDeserializer(), new StringDeserializer());
    }

    @SuppressWarnings("removal")
    private static ConsumerGroupMetadata member(String group, int generation, String id) {
        return new ConsumerGroupMetadata(group, generation, id, Optional.empty());
    }

    private String name(String name) {
        return name + "-" + level;
    }

    private String producerId(long id) {
        return producerIds.computeIfAbsent(id, unknown -> "producer " + (char) ('A' + producerIds.size()));
    }

    private static String does(Runnable action) {
        action.run();
        return "ok";
    }

    private static void until(Callable<Boolean> condition) throws Exception {
        long begun = System.nanoTime();
        while (!condition.call()) {
            if (System.nanoTime() - begun > 20_000_000_000L) {
                throw new IllegalStateException("nothing has happened for 20 seconds");
            }
            Thread.sleep(10);
        }
    }

    private void say(String step, Step run) {
        long begun = System.nanoTime();
        String result;
        try {
            result = String.valueOf(run.run());
        } catch (ExecutionException thrown) {
            result = error(thrown.getCause());
        } catch (Exception thrown) {
            result = error(thrown);
        }
        System.out.println(step + ": " + result);
        System.err.println((System.nanoTime() - begun) / 1000000 + " ms " + step);
    }

    private String error(Throwable thrown) {
        String cause = thrown.getCause() == null || thrown.getCause() == thrown ? "" : " < " + error(thrown.getCause());
        String message = Pattern.compile("producerId=([0-9]+)").matcher(String.valueOf(thrown.getMessage()))
            .replaceAll(found -> producerId(Long.parseLong(found.group(1))));
        // The client may learn of it from either of two answers, whose texts differ.
        boolean fenced = thrown instanceof InvalidProducerEpochException;
        return thrown.getClass().getSimpleName() + ": " + (fenced ? "..." : message.replaceAll("to broker [0-9]", "to a broker")) + cause;
    }
}
