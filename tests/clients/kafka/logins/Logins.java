// Kafka's Java client logs in with each mechanism, and manages a user: Logins.java SASL_ADDRESS SASL_SSL_ADDRESS CERTIFICATE_FILE

import java.time.Duration;
import java.util.*;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.serialization.*;

public class Logins {
    static final List<String> MECHANISMS = List.of("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512");
    /** SCRAM escapes these two characters. */
    static final String USER = "dave=a,b";
    static final String PASSWORD = "\ube44\ubc00";
    static String[] given;

    public static void main(String[] args) throws Exception {
        given = args;
        for (var protocol : List.of("SASL_PLAINTEXT", "SASL_SSL"))
            for (var mechanism : MECHANISMS)
                for (var password : List.of("alice-secret", "wrong"))
                    System.out.printf("%s %s %s: %s%n", protocol, mechanism, password, roundTrip(config(protocol, mechanism, "alice", password)));
        try (var admin = Admin.create(config("SASL_SSL", "SCRAM-SHA-512", "bob", "bob-secret"))) {
            System.out.println("alice: " + described(admin, "alice"));
            var info = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 5000);
            alter(admin, new UserScramCredentialUpsertion(USER, info, PASSWORD));
            alter(admin, new UserScramCredentialDeletion(USER, ScramMechanism.SCRAM_SHA_256));
        }
    }

    static Map<String, Object> config(String protocol, String mechanism, String user, String password) {
        var module = mechanism.equals("PLAIN") ? "plain.PlainLoginModule" : "scram.ScramLoginModule";
        return Map.of(
            "bootstrap.servers", given[protocol.equals("SASL_SSL") ? 1 : 0],
            "security.protocol", protocol,
            "sasl.mechanism", mechanism,
            "sasl.jaas.config", "org.apache.kafka.common.security.%s required username=\"%s\" password=\"%s\";".formatted(module, user, password),
            "ssl.truststore.type", "PEM",
            "ssl.truststore.location", given[2],
            "enable.idempotence", false,
            "fetch.max.wait.ms", 10);
    }

    static String roundTrip(Map<String, Object> config) throws Exception {
        var partition = new TopicPartition("java", 0);
        long offset;
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            offset = producer.send(new ProducerRecord<>("java", 0, "key", "hello")).get().offset();
        } catch (ExecutionException error) {
            return error.getCause().toString();
        }
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, offset);
            return consumer.poll(Duration.ofSeconds(30)).iterator().next().value();
        }
    }

    static String described(Admin admin, String user) throws Exception {
        try {
            var infos = admin.describeUserScramCredentials(List.of(user)).description(user).get().credentialInfos();
            return infos.stream().map(Object::toString).sorted().toList().toString();
        } catch (ExecutionException error) {
            return error.getCause().toString();
        }
    }

    static void alter(Admin admin, UserScramCredentialAlteration change) throws Exception {
        var before = described(admin, USER);
        admin.alterUserScramCredentials(List.of(change)).all().get();
        // Kafka's brokers learn of it a moment later.
        while (described(admin, USER).equals(before)) Thread.sleep(20);
        System.out.println(change.getClass().getSimpleName() + ": " + described(admin, USER));
        System.out.println("is listed: " + admin.describeUserScramCredentials().users().get().contains(USER));
        for (var mechanism : MECHANISMS)
            System.out.printf("%s with %s: %s%n", USER, mechanism, roundTrip(config("SASL_SSL", mechanism, USER, PASSWORD)));
    }
}
