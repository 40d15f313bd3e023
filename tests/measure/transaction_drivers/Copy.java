// Kafka's own client as a `Copier` of transaction_programs.py.
//
//   Copy.java ADDRESSES INPUT NAME
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

public class Copy {
  public static void main(String[] arguments) throws Exception {
    String name = arguments[2];
    Map<String, Object> settings = Map.of("bootstrap.servers", arguments[0], "transactional.id", name, "group.id", name,
        "group.instance.id", "only", "auto.offset.reset", "earliest", "enable.auto.commit", false,
        "isolation.level", "read_committed");
    var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    producer.initTransactions();
    var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(arguments[1]));
    while (true) {
      for (var order : consumer.poll(Duration.ofSeconds(1))) {
        for (boolean commits : order.value().endsWith("0") ? List.of(false, true) : List.of(true)) {
          producer.beginTransaction();
          producer.send(new ProducerRecord<>(name, order.value())).get();
          producer.sendOffsetsToTransaction(Map.of(new TopicPartition(order.topic(), order.partition()),
              new OffsetAndMetadata(order.offset() + 1)), consumer.groupMetadata());
          if (commits) producer.commitTransaction();
          else producer.abortTransaction();
        }
      }
    }
  }
}
