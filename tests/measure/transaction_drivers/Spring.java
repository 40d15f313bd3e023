// Spring Kafka copies the orders to the topic NAME. Every 50th call of the listener fails after it has written.
//
//   Spring.java ADDRESSES NAME
import java.util.Map;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.springframework.kafka.config.TopicBuilder;
import org.springframework.kafka.core.*;
import org.springframework.kafka.listener.*;
import org.springframework.kafka.transaction.KafkaTransactionManager;

public class Spring {
  static int calls;

  public static void main(String[] arguments) {
    String addresses = arguments[0], name = arguments[1];
    var admin = new KafkaAdmin(Map.of("bootstrap.servers", addresses));
    admin.setModifyTopicConfigs(true);
    admin.createOrModifyTopics(TopicBuilder.name(name).partitions(3).config("segment.ms", "3600000").build());

    var producers = new DefaultKafkaProducerFactory<>(
        Map.of("bootstrap.servers", addresses), new StringSerializer(), new StringSerializer());
    producers.setTransactionIdPrefix(name);
    var consumers = new DefaultKafkaConsumerFactory<>(
        Map.of("bootstrap.servers", addresses, "group.id", name, "group.instance.id", "only",
            "auto.offset.reset", "earliest", "isolation.level", "read_committed"),
        new StringDeserializer(), new StringDeserializer());
    var template = new KafkaTemplate<>(producers);
    var container = new ContainerProperties("orders");
    container.setKafkaAwareTransactionManager(new KafkaTransactionManager<>(producers));
    container.setMessageListener((MessageListener<String, String>) order -> {
      template.send(name, order.key(), order.value()).join();
      if (++calls % 50 == 0) throw new IllegalStateException("a planned failure");
    });
    new KafkaMessageListenerContainer<>(consumers, container).start();
  }
}
