// Kafka's own consumers with their default settings: Apps.java BROKERS [USER:PASSWORD] consumer|share half|rest GOAL...
// A goal is TOPIC/PARTITION=TIMESTAMP, and names the last record to process there. Prints "TOPIC/PARTITION TIMESTAMP" for each record.

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

public class Apps {
    private static final Duration POLL = Duration.ofMillis(50);
    private static final Map<String, Object> config = new HashMap<>();
    private static final Map<String, Long> goals = new HashMap<>();

    public static void main(String[] args) throws Exception {
        config.put("bootstrap.servers", args[0]);
        if (!args[1].isEmpty()) {
            config.put("security.protocol", "SASL_PLAINTEXT");
            config.put("sasl.mechanism", "SCRAM-SHA-256");
            config.put("sasl.jaas.config", "org.apache.kafka.common.security.scram.ScramLoginModule required "
                + "username=\"%s\" password=\"%s\";".formatted((Object[]) args[1].split(":")));
        }
        for (String goal : List.of(args).subList(4, args.length)) goals.put(goal.split("=")[0], Long.parseLong(goal.split("=")[1]));
        var topics = goals.keySet().stream().map(place -> place.split("/")[0]).distinct().toList();
        if (args[2].equals("consumer")) consume(topics);
        else share(topics, args[3].equals("half"));
    }

    /** Returns false for a record behind its partition's goal. */
    private static boolean process(ConsumerRecord<byte[], byte[]> record) {
        String place = record.topic() + "/" + record.partition();
        if (!goals.containsKey(place)) return false;
        System.out.println(place + " " + record.timestamp());
        goals.remove(place, record.timestamp());
        return true;
    }

    private static void consume(List<String> topics) {
        config.putAll(Map.of("group.id", "ledger", "auto.offset.reset", "earliest", "enable.auto.commit", false));
        try (var consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.subscribe(topics);
            var next = new HashMap<TopicPartition, OffsetAndMetadata>();
            while (!goals.isEmpty())
                for (var record : consumer.poll(POLL))
                    if (process(record))
                        next.put(new TopicPartition(record.topic(), record.partition()),
                            new OffsetAndMetadata(record.offset() + 1, record.leaderEpoch(), ""));
            consumer.commitSync(next);
        }
    }

    private static void share(List<String> topics, boolean isNew) throws Exception {
        if (isNew)
            try (var admin = Admin.create(config)) {
                var earliest = new AlterConfigOp(new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET);
                admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.GROUP, "thumbnails"), List.of(earliest)))
                    .all().get();
            }
        config.putAll(Map.of("group.id", "thumbnails", "share.acknowledgement.mode", "explicit"));
        try (var consumer = new KafkaShareConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.subscribe(topics);
            while (!goals.isEmpty())
                for (var record : consumer.poll(POLL))
                    consumer.acknowledge(record, process(record) ? AcknowledgeType.ACCEPT : AcknowledgeType.RELEASE);
            consumer.commitSync();
        }
    }
}
