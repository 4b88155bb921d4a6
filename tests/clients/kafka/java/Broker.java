// Runs Apache Kafka with one broker, which is its own controller: Broker.java PORT FOLDER [NAME=VALUE | --feature=NAME=LEVEL...].
// The controller has the next port. The data is in the folder, and stays there when the process ends.

import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

public class Broker {
    private static final String CLUSTER_ID = "rodWbDbpQa2UPgQwXTuyXw";
    private static final String CONFIG = """
        process.roles=broker,controller
        node.id=1
        controller.quorum.voters=1@127.0.0.1:%2$d
        listeners=CLIENTS://127.0.0.1:%1$d,CONTROLLER://127.0.0.1:%2$d
        listener.security.protocol.map=CLIENTS:PLAINTEXT,CONTROLLER:PLAINTEXT
        inter.broker.listener.name=CLIENTS
        controller.listener.names=CONTROLLER
        log.dirs=%3$s/data
        offsets.topic.replication.factor=1
        offsets.topic.num.partitions=1
        transaction.state.log.replication.factor=1
        transaction.state.log.min.isr=1
        transaction.state.log.num.partitions=1
        share.coordinator.state.topic.replication.factor=1
        share.coordinator.state.topic.min.isr=1
        share.coordinator.state.topic.num.partitions=1
        group.initial.rebalance.delay.ms=0
        """;

    public static void main(String[] args) throws Exception {
        int port = Integer.parseInt(args[0]);
        String file = Path.of(args[1], "server.properties").toString();
        var format = new ArrayList<>(List.of("format", "--ignore-formatted", "--cluster-id", CLUSTER_ID, "--config", file));
        String more = "";
        for (String arg : List.of(args).subList(2, args.length)) {
            if (arg.startsWith("--")) format.add(arg);
            else more += arg + "\n";
        }
        Files.writeString(Path.of(file), CONFIG.formatted(port, port + 1, args[1]) + more);
        if (format(format) == 0) kafka.Kafka.main(new String[] {file});
    }

    /** Runs the storage tool, and returns its exit code. */
    private static int format(List<String> args) throws Exception {
        try {
            var execute = kafka.tools.StorageTool.class.getMethod("execute", String[].class, PrintStream.class);
            return (int) execute.invoke(null, args.toArray(String[]::new), System.err);
        } catch (NoSuchMethodException e) {
            // Older releases have only `main`, which ends its process.
            args.addAll(0, List.of("java", "-cp", System.getProperty("java.class.path"), "kafka.tools.StorageTool"));
            return new ProcessBuilder(args).inheritIO().start().waitFor();
        }
    }
}
