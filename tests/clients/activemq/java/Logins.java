// ActiveMQ's client logs in, with the right password and without: Logins.java URL [CERTIFICATE_FILE]

import jakarta.jms.*;
import java.io.FileInputStream;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import javax.net.ssl.TrustManagerFactory;
import org.apache.activemq.ActiveMQSslConnectionFactory;

public class Logins {
    public static void main(String[] args) throws Exception {
        var factory = new ActiveMQSslConnectionFactory(args[0]);
        if (args.length > 1) {
            var store = KeyStore.getInstance("PKCS12");
            store.load(null, null);
            store.setCertificateEntry("ca", CertificateFactory.getInstance("X.509").generateCertificate(new FileInputStream(args[1])));
            var trust = TrustManagerFactory.getInstance("PKIX");
            trust.init(store);
            factory.setKeyAndTrustManagers(null, trust.getTrustManagers(), null);
        }
        String[][] logins = {{"app", "wrong"}, {"guest", "guest"}, {null, null}, {"app", "app-secret"}};
        for (var login : logins) {
            try (var connection = factory.createConnection(login[0], login[1])) {
                connection.start();
                var session = connection.createSession(false, Session.AUTO_ACKNOWLEDGE);
                var queue = session.createQueue("logins");
                session.createProducer(queue).send(session.createTextMessage("hello"));
                System.out.println(((TextMessage) session.createConsumer(queue).receive(30000)).getText());
            } catch (JMSException error) {
                System.out.println(error.getClass().getSimpleName() + ": " + error.getMessage());
            }
        }
    }
}
