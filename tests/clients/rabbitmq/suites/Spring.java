// Spring AMQP: declarations, listeners, replies, confirms, returns, transactions and dead letters.
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.springframework.amqp.AmqpRejectAndDontRequeueException;
import org.springframework.amqp.core.*;
import org.springframework.amqp.rabbit.annotation.EnableRabbit;
import org.springframework.amqp.rabbit.annotation.RabbitListener;
import org.springframework.amqp.rabbit.config.SimpleRabbitListenerContainerFactory;
import org.springframework.amqp.rabbit.connection.CachingConnectionFactory;
import org.springframework.amqp.rabbit.connection.CorrelationData;
import org.springframework.amqp.rabbit.core.RabbitAdmin;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;

public class Spring {
  @EnableRabbit
  public static class Shop {
    @Bean
    CachingConnectionFactory connections() {
      var connections = new CachingConnectionFactory("127.0.0.1");
      connections.setPublisherConfirmType(CachingConnectionFactory.ConfirmType.CORRELATED);
      connections.setPublisherReturns(true);
      return connections;
    }

    @Bean
    RabbitAdmin admin(CachingConnectionFactory connections) {
      return new RabbitAdmin(connections);
    }

    @Bean
    SimpleRabbitListenerContainerFactory rabbitListenerContainerFactory(CachingConnectionFactory connections) {
      var factory = new SimpleRabbitListenerContainerFactory();
      factory.setConnectionFactory(connections);
      return factory;
    }

    @Bean
    Declarables topology() {
      var shop = new TopicExchange("shop");
      var orders = QueueBuilder.durable("orders").quorum().deadLetterExchange("").deadLetterRoutingKey("dead").build();
      return new Declarables(
          shop, orders, new Queue("dead"), new Queue("plain"), BindingBuilder.bind(orders).to(shop).with("order.#"));
    }

    @RabbitListener(queues = "orders", concurrency = "2")
    public String order(String thing) {
      if (thing.equals("bad")) throw new AmqpRejectAndDontRequeueException("a bad order");
      return "packed " + thing;
    }
  }

  static void check(String name, Object expected, Callable<Object> actual) {
    Object got;
    try {
      got = actual.call();
    } catch (Exception error) {
      got = error;
    }
    System.out.println(Objects.equals(expected, got) ? "PASS " + name : "FAIL " + name + "\n" + got);
  }

  public static void main(String[] arguments) {
    try (var context = new AnnotationConfigApplicationContext(Shop.class)) {
      var connections = context.getBean(CachingConnectionFactory.class);
      var template = new RabbitTemplate(connections);
      template.setMandatory(true);
      check("a reply", "packed apples", () -> template.convertSendAndReceive("shop", "order.new", "apples"));
      check("a confirm and a return", "true NO_ROUTE", () -> {
        var sent = new CorrelationData();
        template.convertAndSend("shop", "nowhere", "pears", sent);
        return sent.getFuture().get(10, TimeUnit.SECONDS).ack() + " " + sent.getReturned().getReplyText();
      });
      check("a dead letter", "rejected", () -> {
        template.convertAndSend("shop", "order.new", "bad");
        return template.receive("dead", 10_000).getMessageProperties().getXDeathHeader().get(0).get("reason");
      });
      var plain = new CachingConnectionFactory("127.0.0.1");
      check("a transaction", "kept 0", () -> {
        var transacted = new RabbitTemplate(plain);
        transacted.setChannelTransacted(true);
        transacted.execute(channel -> {
          channel.basicPublish("", "plain", null, new byte[0]);
          return channel.txRollback();
        });
        transacted.convertAndSend("plain", "kept");
        var first = transacted.receiveAndConvert("plain");
        return first + " " + context.getBean(RabbitAdmin.class).getQueueInfo("plain").getMessageCount();
      });
      plain.destroy();
      check("a listener after a new connection", "packed plums", () -> {
        connections.resetConnection();
        template.setReplyTimeout(30_000);
        return template.convertSendAndReceive("shop", "order.new", "plums");
      });
    }
  }
}
