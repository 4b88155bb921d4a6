// Runs ActiveMQ Classic with its defaults and its scheduler, without syncing its disk: Broker.java STOMP_PORT OPENWIRE_PORT FOLDER

import java.io.File;
import org.apache.activemq.broker.BrokerService;
import org.apache.activemq.store.kahadb.KahaDBPersistenceAdapter;

public class Broker {
    public static void main(String[] args) throws Exception {
        var store = new KahaDBPersistenceAdapter();
        store.setDirectory(new File(args[2], "store"));
        store.setJournalDiskSyncStrategy("never");
        var broker = new BrokerService();
        broker.setDataDirectory(args[2]);
        broker.setPersistenceAdapter(store);
        broker.setUseJmx(false);
        broker.setSchedulerSupport(true);
        broker.addConnector("stomp://127.0.0.1:" + args[0]);
        broker.addConnector("tcp://127.0.0.1:" + args[1]);
        broker.start();
        System.out.println("ready");
        broker.waitUntilStopped();
    }
}
