// The work over OpenWire. For each line "URL QUEUE COUNT" it sends persistent messages of 1 KiB with 100 outstanding, reads them
// with AUTO_ACKNOWLEDGE, and prints both rates.

import jakarta.jms.*;
import java.util.*;
import java.util.concurrent.Semaphore;
import org.apache.activemq.ActiveMQConnectionFactory;
import org.apache.activemq.ActiveMQMessageProducer;
import org.apache.activemq.AsyncCallback;

public class Speed {
    static final int OUTSTANDING = 100;

    public static void main(String[] args) throws Exception {
        for (var lines = new Scanner(System.in); lines.hasNext(); ) measure(lines.next(), lines.next(), lines.nextInt());
    }

    static void measure(String url, String name, int count) throws Exception {
        var connection = new ActiveMQConnectionFactory(url).createConnection();
        connection.start();
        var session = connection.createSession(false, Session.AUTO_ACKNOWLEDGE);
        var queue = session.createQueue(name);
        var producer = (ActiveMQMessageProducer) session.createProducer(queue);
        var room = new Semaphore(OUTSTANDING);
        var stored = new AsyncCallback() {
            public void onSuccess() { room.release(); }
            public void onException(JMSException error) { error.printStackTrace(); System.exit(1); }
        };
        var body = new byte[1024];
        new Random(1).nextBytes(body);
        long begun = System.nanoTime();
        for (int sent = 0; sent < count; sent++) {
            var message = session.createBytesMessage();
            message.writeBytes(body);
            room.acquire();
            producer.send(message, stored);
        }
        room.acquire(OUTSTANDING);
        long written = System.nanoTime();
        var consumer = session.createConsumer(queue);
        for (int read = 0; read < count; read++) Objects.requireNonNull(consumer.receive(30_000));
        // It returns when the broker has handled all acks.
        connection.close();
        System.out.println(1e9 * count / (written - begun) + " " + 1e9 * count / (System.nanoTime() - written));
    }
}
