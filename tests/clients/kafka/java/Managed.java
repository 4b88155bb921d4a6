// Runs Apache Kafka as a managed service does, with logins, ACLs and a topic policy: Managed.java PORT FOLDER BROKERS
// [NAME=VALUE | --add-scram=...]. The controller has the port. Each broker has two of the next ones: one for clients, who
// log in, and one for the other brokers. All nodes share this process, which starts much faster than one process each.
//
// It prints "done" when the cluster is up, and after each of these lines of its input. It ends when its input ends.
//   acls COUNT    waits until every node has that many ACLs
//   stop ID       stops a broker
//   start ID      starts it again
// It also prints "denied USER OPERATION TYPE NAME" for each permission that a request needed and lacked.

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import kafka.server.KafkaConfig;
import kafka.server.KafkaRaftServer;
import kafka.tools.StorageTool;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import org.apache.kafka.server.authorizer.Action;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;
import org.apache.kafka.server.authorizer.AuthorizationResult;
import org.apache.kafka.server.policy.AlterConfigPolicy;
import org.apache.kafka.server.policy.CreateTopicPolicy;

public class Managed {
    private static final String CLUSTER_ID = "bWFuYWdlZC1rYWZrYS0wMQ";
    private static final int CONTROLLER = 0;
    private static final String EVERY_NODE = """
        controller.quorum.voters=0@127.0.0.1:%1$d
        controller.listener.names=CONTROLLER
        inter.broker.listener.name=BROKERS
        listener.security.protocol.map=CLIENTS:SASL_PLAINTEXT,BROKERS:PLAINTEXT,CONTROLLER:PLAINTEXT
        sasl.enabled.mechanisms=SCRAM-SHA-256,SCRAM-SHA-512
        listener.name.clients.scram-sha-256.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;
        listener.name.clients.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;
        authorizer.class.name=Managed$Authorizer
        super.users=User:admin;User:ANONYMOUS
        create.topic.policy.class.name=Managed$Policy
        alter.config.policy.class.name=Managed$Policy
        default.replication.factor=%2$d
        min.insync.replicas=%3$d
        offsets.topic.replication.factor=%2$d
        offsets.topic.num.partitions=%2$d
        transaction.state.log.replication.factor=%2$d
        transaction.state.log.min.isr=%3$d
        transaction.state.log.num.partitions=%2$d
        share.coordinator.state.topic.replication.factor=%2$d
        share.coordinator.state.topic.min.isr=%3$d
        share.coordinator.state.topic.num.partitions=1
        group.initial.rebalance.delay.ms=0
        broker.heartbeat.interval.ms=500
        controller.quorum.append.linger.ms=0
        log.cleaner.dedupe.buffer.size=2097152
        num.network.threads=1
        num.io.threads=2
        background.threads=2
        group.coordinator.threads=1
        """;

    private static final Map<Integer, KafkaRaftServer> running = new ConcurrentHashMap<>();
    private static Path folder;
    private static int brokers;

    public static void main(String[] args) {
        // Kafka looks for the classes below through this loader.
        Thread.currentThread().setContextClassLoader(Managed.class.getClassLoader());
        Thread.setDefaultUncaughtExceptionHandler((thread, error) -> {
            error.printStackTrace();
            if (thread.getName().matches("main|start")) Runtime.getRuntime().halt(1);
        });
        folder = Path.of(args[1]);
        brokers = Integer.parseInt(args[2]);
        try {
            startAll(Integer.parseInt(args[0]), List.of(args).subList(3, args.length));
            obey();
        } catch (Exception error) {
            throw new IllegalStateException(error);
        }
        Runtime.getRuntime().halt(0);
    }

    private static void startAll(int port, List<String> more) throws Exception {
        var starts = new ArrayList<Thread>();
        for (int id = CONTROLLER; id <= brokers; id++) {
            String config = EVERY_NODE.formatted(port, brokers, Math.min(brokers, 2))
                + "node.id=%d\nlog.dirs=%s\n".formatted(id, folder.resolve("data-" + id))
                + (id == CONTROLLER
                    ? "process.roles=controller\nlisteners=CONTROLLER://127.0.0.1:%d\n".formatted(port)
                    : "process.roles=broker\nlisteners=CLIENTS://127.0.0.1:%d,BROKERS://127.0.0.1:%d\n"
                        .formatted(port + 2 * id - 1, port + 2 * id));
            var format = new ArrayList<>(List.of("format", "--cluster-id", CLUSTER_ID, "--config", configFile(id)));
            for (String arg : more) {
                if (!arg.startsWith("--")) config += arg + "\n";
                else if (id == CONTROLLER) format.add(arg);
            }
            Files.writeString(Path.of(configFile(id)), config);
            if (StorageTool.execute(format.toArray(String[]::new), System.err) != 0) throw new Exception("can't format");
            int node = id;
            starts.add(new Thread(() -> start(node), "start"));
        }
        starts.forEach(Thread::start);
        for (Thread start : starts) start.join();
    }

    private static void obey() throws Exception {
        var input = new BufferedReader(new InputStreamReader(System.in));
        System.out.println("done");
        for (String line; (line = input.readLine()) != null; System.out.println("done")) {
            String[] words = line.split(" ");
            int number = Integer.parseInt(words[1]);
            switch (words[0]) {
                case "acls" -> {
                    while (Authorizer.all.stream().anyMatch(node -> node.aclCount() != number)) Thread.sleep(5);
                }
                case "stop" -> running.remove(number).shutdown();
                case "start" -> start(number);
                default -> throw new IllegalArgumentException(line);
            }
        }
    }

    private static String configFile(int id) {
        return folder.resolve(id + ".properties").toString();
    }

    private static void start(int id) {
        try {
            var server = new KafkaRaftServer(KafkaConfig.fromProps(Utils.loadProps(configFile(id)), false), Time.SYSTEM);
            server.startup();
            running.put(id, server);
        } catch (java.io.IOException error) {
            throw new java.io.UncheckedIOException(error);
        }
    }

    /** Decides as Kafka's own authorizer does, and prints what it denies. */
    public static class Authorizer extends StandardAuthorizer {
        static final Set<Authorizer> all = ConcurrentHashMap.newKeySet();

        public Authorizer() {
            all.add(this);
        }

        @Override
        public List<AuthorizationResult> authorize(AuthorizableRequestContext request, List<Action> actions) {
            var results = super.authorize(request, actions);
            for (int at = 0; at < actions.size(); at++) {
                Action action = actions.get(at);
                if (results.get(at) == AuthorizationResult.DENIED && action.logIfDenied())
                    System.out.println("denied %s %s %s %s".formatted(request.principal().getName(), action.operation(),
                        action.resourcePattern().resourceType(), action.resourcePattern().name()));
            }
            return results;
        }

        @Override
        public void close() throws java.io.IOException {
            all.remove(this);
            super.close();
        }
    }

    /** Rules like Confluent Cloud's: one replication factor, a short list of configs, and ranges for some of them. */
    public static class Policy implements CreateTopicPolicy, AlterConfigPolicy {
        private static final Set<String> FREE = Set.of("cleanup.policy", "retention.ms", "retention.bytes",
            "min.compaction.lag.ms", "message.timestamp.type", "message.timestamp.before.max.ms",
            "message.timestamp.after.max.ms");
        private static final Map<String, long[]> RANGES = Map.of(
            "segment.bytes", new long[] {52_428_800, 1_073_741_824},
            "segment.ms", new long[] {600_000, Long.MAX_VALUE},
            "max.compaction.lag.ms", new long[] {21_600_000, Long.MAX_VALUE},
            "delete.retention.ms", new long[] {0, 60_566_400_000L},
            "max.message.bytes", new long[] {0, 8_388_608},
            "min.insync.replicas", new long[] {1, 2});

        @Override
        public void validate(CreateTopicPolicy.RequestMetadata topic) {
            if (Topic.isInternal(topic.topic())) return;
            if (topic.replicationFactor() == null || topic.replicationFactor() != brokers)
                throw new PolicyViolationException("Topic replication factor must be " + brokers);
            topic.configs().forEach(Policy::check);
        }

        @Override
        public void validate(AlterConfigPolicy.RequestMetadata change) {
            if (change.resource().type() != ConfigResource.Type.TOPIC || Topic.isInternal(change.resource().name())) return;
            change.configs().forEach(Policy::check);
        }

        private static void check(String name, String value) {
            if (value == null || FREE.contains(name)) return;
            long[] range = RANGES.get(name);
            if (range == null) throw new PolicyViolationException("Config property '%s' can't be set.".formatted(name));
            long number = Long.parseLong(value);
            if (number < range[0] || number > range[1])
                throw new PolicyViolationException("Config property '%s' with value '%s' must be at %s %d.".formatted(
                    name, value, number < range[0] ? "least" : "most", number < range[0] ? range[0] : range[1]));
        }

        @Override
        public void configure(Map<String, ?> configs) {}

        @Override
        public void close() {}
    }
}
