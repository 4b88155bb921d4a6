import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.SubscriptionPattern;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Uses consumer groups of the new protocol (KIP-848) with Kafka's own client, and prints a line for each step. */
public class Groups {
    /** compare.mjs has only one broker. */
    private static final short REPLICAS = Short.parseShort(System.getProperty("replicas", "3"));

    private static String bootstrap;
    private static Admin admin;

    /** A consumer, with what it was told. */
    private static class Member implements AutoCloseable, ConsumerRebalanceListener {
        final KafkaConsumer<String, String> consumer;
        int read;
        int lost;

        Member(String group, String protocol, Object... configs) {
            Map<String, Object> all = new HashMap<>(Map.of("bootstrap.servers", bootstrap, "group.id", group,
                "group.protocol", protocol, "enable.auto.commit", false, "auto.offset.reset", "earliest", "fetch.max.wait.ms", 50));
            for (int at = 0; at < configs.length; at += 2) {
                all.put((String) configs[at], configs[at + 1]);
            }
            consumer = new KafkaConsumer<>(all, new StringDeserializer(), new StringDeserializer());
        }

        Member subscribe(String... topics) {
            consumer.subscribe(List.of(topics), this);
            return this;
        }

        void poll() {
            read += consumer.poll(Duration.ofMillis(50)).count();
        }

        int size() {
            return consumer.assignment().size();
        }

        @Override public void onPartitionsRevoked(Collection<TopicPartition> partitions) { }
        @Override public void onPartitionsAssigned(Collection<TopicPartition> partitions) { }
        @Override public void onPartitionsLost(Collection<TopicPartition> partitions) { lost++; }
        @Override public void close() { consumer.close(CloseOptions.timeout(Duration.ofSeconds(5))); }
    }

    public static void main(String[] arguments) throws Exception {
        org.slf4j.LoggerFactory.getILoggerFactory();
        bootstrap = arguments[0];
        try (Admin made = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
            admin = made;
            admin.createTopics(List.of(new NewTopic("t", 6, REPLICAS), new NewTopic("u-1", 2, REPLICAS))).all().get();
            try (var producer = new KafkaProducer<>(Map.of("bootstrap.servers", bootstrap), new StringSerializer(), new StringSerializer())) {
                for (int at = 0; at < 60; at++) {
                    producer.send(new ProducerRecord<>("t", at % 6, null, "" + at)).get();
                }
            }
            share();
            offsets();
            staticMembers();
            patterns();
            migration();
            administration();
            transactions();
        }
        System.out.println("done");
    }

    private static void share() throws Exception {
        try (var first = new Member("share", "consumer").subscribe("t")) {
            until(() -> first.size() == 6 && first.read == 60, first);
            say("alone", () -> describe("share"));
            try (var second = new Member("share", "consumer").subscribe("t")) {
                until(() -> first.size() == 3 && second.size() == 3, first, second);
                until(() -> describe("share").startsWith("Stable"), first, second);
                say("two", () -> describe("share"));
                try (var third = new Member("share", "consumer", "group.remote.assignor", "range").subscribe("t")) {
                    until(() -> first.size() == 2 && second.size() == 2 && third.size() == 2, first, second, third);
                    until(() -> describe("share").startsWith("Stable"), first, second, third);
                    say("three", () -> describe("share"));
                }
                until(() -> first.size() == 3 && second.size() == 3, first, second);
            }
            until(() -> first.size() == 6, first);
            until(() -> describe("share").startsWith("Stable"), first);
            say("alone again", () -> describe("share"));
            say("lost", () -> first.lost);
            admin.createPartitions(Map.of("t", NewPartitions.increaseTo(7))).all().get();
            until(() -> first.size() == 7, first);
            say("more partitions", () -> first.size());
        }
        say("empty", () -> describe("share"));
    }

    private static void offsets() throws Exception {
        TopicPartition tp = new TopicPartition("t", 0);
        try (var member = new Member("offsets", "consumer").subscribe("t")) {
            until(() -> member.read == 60, member);
            say("commits", () -> does(member.consumer::commitSync));
            say("committed", () -> member.consumer.committed(Set.of(tp)).get(tp));
            say("an admin commits", () -> admin.alterConsumerGroupOffsets("offsets", Map.of(tp, new OffsetAndMetadata(3))).all().get());
            say("an admin deletes offsets", () -> admin.deleteConsumerGroupOffsets("offsets", Set.of(tp)).all().get());
            say("an admin deletes the group", () -> admin.deleteConsumerGroups(List.of("offsets")).all().get());
        }
        say("an admin commits", () -> admin.alterConsumerGroupOffsets("offsets", Map.of(tp, new OffsetAndMetadata(3))).all().get());
        try (var member = new Member("offsets", "consumer").subscribe("t")) {
            until(() -> member.size() == 7 && member.read > 0, member);
            for (int at = 0; at < 10; at++) {
                member.poll();
            }
            say("reads on", () -> member.read);
        }
        say("deletes the group", () -> admin.deleteConsumerGroups(List.of("offsets")).all().get());
        say("then", () -> describe("offsets"));
    }

    private static void staticMembers() throws Exception {
        Set<TopicPartition> before;
        try (var other = new Member("static", "consumer").subscribe("t")) {
            try (var fixed = new Member("static", "consumer", "group.instance.id", "one").subscribe("t")) {
                until(() -> fixed.size() >= 3 && other.size() >= 3 && fixed.size() + other.size() == 7, fixed, other);
                before = fixed.consumer.assignment();
                try (var twice = new Member("static", "consumer", "group.instance.id", "one").subscribe("t")) {
                    say("the instance id twice", () -> does(() -> {
                        while (true) {
                            twice.poll();
                        }
                    }));
                }
            }
            say("one is away, and still a member", () -> describe("static").contains("one with"));
            try (var fixed = new Member("static", "consumer", "group.instance.id", "one").subscribe("t")) {
                until(() -> fixed.size() >= 3, fixed, other);
                Set<TopicPartition> expected = before;
                say("it has the same partitions", () -> fixed.consumer.assignment().equals(expected));
            }
        }
    }

    private static void patterns() throws Exception {
        try (var member = new Member("patterns", "consumer")) {
            member.consumer.subscribe(new SubscriptionPattern("u-[0-9]+"));
            until(() -> member.size() == 2, member);
            say("a pattern", () -> member.consumer.assignment().stream().map(TopicPartition::toString).sorted().toList());
            say("the group", () -> describe("patterns"));
        }
        try (var member = new Member("patterns", "consumer")) {
            member.consumer.subscribe(new SubscriptionPattern("["));
            say("a broken pattern", () -> does(() -> {
                while (true) {
                    member.poll();
                }
            }));
        }
    }

    /** A live group moves from the classic protocol to the new one, and back. */
    private static void migration() throws Exception {
        for (String assignor : List.of("RangeAssignor", "CooperativeStickyAssignor")) {
            String group = "moves-" + assignor;
            Object[] configs = {"partition.assignment.strategy", "org.apache.kafka.clients.consumer." + assignor, "heartbeat.interval.ms", 200};
            try (var old = new Member(group, "classic", configs).subscribe("t")) {
                until(() -> old.size() == 7, old);
                say("classic", () -> describe(group));
                try (var changed = new Member(group, "consumer").subscribe("t")) {
                    until(() -> old.size() >= 3 && changed.size() >= 3 && old.size() + changed.size() == 7, old, changed);
                    until(() -> describe(group).startsWith("Stable"), old, changed);
                    say("both", () -> describe(group));
                    say("commits", () -> does(old.consumer::commitSync) + " " + does(changed.consumer::commitSync));
                }
                until(() -> old.size() == 7, old);
                until(() -> describe(group).startsWith("Stable"), old);
                say("classic again", () -> describe(group));
            }
            say("empty", () -> describe(group));
        }
    }

    private static void administration() throws Exception {
        say("an unknown group", () -> describe("nobody"));
        try (var member = new Member("removed", "consumer", "group.remote.assignor", "range").subscribe("t")) {
            until(() -> member.size() == 7, member);
            say("listed", () -> admin.listGroups().all().get().stream().filter(group -> !group.groupId().startsWith("moves"))
                .map(group -> group.groupId() + " " + group.type().get() + " " + group.protocol() + " " + group.groupState().get()).sorted().toList());
            say("the group", () -> describe("removed"));
        }
        try (var member = new Member("wrong", "consumer", "group.remote.assignor", "nosuch").subscribe("t")) {
            say("an unknown assignor", () -> does(() -> {
                while (true) {
                    member.poll();
                }
            }));
        }
    }

    /** Offsets in a transaction, with the id and the epoch of a member (KIP-447). */
    @SuppressWarnings("removal")
    private static void transactions() throws Exception {
        TopicPartition tp = new TopicPartition("t", 0);
        Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "transactional.id", "copy");
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
             var member = new Member("copy", "consumer").subscribe("t")) {
            producer.initTransactions();
            until(() -> member.size() == 7, member);
            var first = member.consumer.groupMetadata();
            member.subscribe("t", "u-1");
            until(() -> member.size() == 9, member);
            var now = member.consumer.groupMetadata();
            int epoch = now.generationId();
            var senders = new TreeMap<>(Map.of("the member", now, "an earlier epoch", first,
                "a later epoch", new ConsumerGroupMetadata("copy", epoch + 9, now.memberId(), now.groupInstanceId()),
                "an unknown member", new ConsumerGroupMetadata("copy", epoch, "nobody", now.groupInstanceId())));
            int offset = 0;
            for (var sender : senders.entrySet()) {
                String step = "offsets in a transaction, from " + sender.getKey();
                producer.beginTransaction();
                try {
                    producer.sendOffsetsToTransaction(Map.of(tp, new OffsetAndMetadata(++offset)), sender.getValue());
                    producer.commitTransaction();
                    say(step, () -> member.consumer.committed(Set.of(tp)).get(tp).offset());
                } catch (KafkaException refused) {
                    say(step, () -> refused.getClass().getSimpleName() + ": " + refused.getMessage());
                    producer.abortTransaction();
                }
            }
        }
    }

    /** The state, and the members without their ids. */
    private static String describe(String group) throws Exception {
        ConsumerGroupDescription found = admin.describeConsumerGroups(List.of(group)).all().get().get(group);
        var members = found.members().stream().map(member -> member.groupInstanceId().orElse("a member") + " with "
            + member.assignment().topicPartitions().size() + member.targetAssignment().map(target -> " of " + target.topicPartitions().size()).orElse("")
            + member.upgraded().map(upgraded -> upgraded ? "" : ", classic").orElse("")).sorted().toList();
        return found.groupState() + " " + found.type() + " " + found.partitionAssignor() + " " + members;
    }

    private interface Act {
        void run() throws Exception;
    }

    private static String does(Act act) throws Exception {
        act.run();
        return "done";
    }

    private static void until(Callable<Boolean> condition, Member... members) throws Exception {
        long deadline = System.currentTimeMillis() + 60_000;
        while (!condition.call()) {
            for (Member member : members) {
                member.poll();
            }
            if (System.currentTimeMillis() > deadline) {
                throw new IllegalStateException("waited in vain; the members have " + java.util.Arrays.stream(members).map(Member::size).toList());
            }
        }
    }

    private static void say(String what, Callable<Object> step) {
        Object result;
        try {
            result = step.call();
        } catch (Exception thrown) {
            Throwable error = thrown instanceof ExecutionException && thrown.getCause() != null ? thrown.getCause() : thrown;
            result = error.getClass().getSimpleName() + ": " + error.getMessage();
        }
        System.out.println(what + ": " + String.valueOf(result).replaceAll("(?<![\\w-])[\\w-]{22}(?![\\w-])", "ID").replaceAll("(a valid regular expression).*", "$1"));
    }
}
