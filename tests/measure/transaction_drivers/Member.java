// Kafka's own client as a member for client_drivers.py, which describes the arguments.
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Scanner;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.SubscriptionPattern;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

public class Member implements ConsumerRebalanceListener {
  public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
    partitions.forEach(one -> System.out.println("got " + one.partition()));
  }

  public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
    partitions.forEach(one -> System.out.println("gave " + one.partition()));
  }

  private static Map<String, Object> settings(String[] arguments) {
    Map<String, Object> settings = new HashMap<>(Map.of("bootstrap.servers", arguments[0], "group.id", arguments[1],
        "group.protocol", arguments[3], "client.id", arguments[1], "auto.offset.reset", "earliest",
        "enable.auto.commit", !arguments[1].equals("copiers"), "isolation.level", "read_committed"));
    if (arguments[1].equals("copiers")) settings.put("transactional.id", arguments[2]);
    if (arguments[2].startsWith("static")) settings.put("group.instance.id", arguments[2]);
    if (arguments.length > 4) {
      settings.putAll(Map.of("security.protocol", "SASL_SSL", "ssl.truststore.type", "PEM", "ssl.truststore.location",
          arguments[4], "sasl.mechanism", "PLAIN", "sasl.jaas.config",
          "org.apache.kafka.common.security.plain.PlainLoginModule required username=any password='" + arguments[5] + "';"));
    }
    String tokenUrl = System.getenv("TOKEN_URL");
    if (tokenUrl != null) {
      System.setProperty("org.apache.kafka.sasl.oauthbearer.allowed.urls", tokenUrl);
      String classes = "org.apache.kafka.common.security.oauthbearer.";
      settings.putAll(Map.of("security.protocol", "SASL_PLAINTEXT", "sasl.mechanism", "OAUTHBEARER",
          "sasl.oauthbearer.token.endpoint.url", tokenUrl,
          "sasl.login.callback.handler.class", classes + "OAuthBearerLoginCallbackHandler",
          "sasl.jaas.config", classes + "OAuthBearerLoginModule required clientId=app clientSecret=any;"));
    }
    return settings;
  }

  public static void main(String[] arguments) {
    var input = new Thread(() -> new Scanner(System.in).hasNext());
    input.setDaemon(true);
    input.start();
    boolean copies = arguments[1].equals("copiers");
    try (var producer = new KafkaProducer<>(settings(arguments), new StringSerializer(), new StringSerializer());
        var consumer = new KafkaConsumer<>(settings(arguments), new StringDeserializer(), new StringDeserializer())) {
      if (copies) producer.initTransactions();
      if (arguments[2].equals("visitor")) consumer.subscribe(java.util.List.of("orders"), new Member());
      else if (arguments[3].equals("classic")) consumer.subscribe(Pattern.compile("orders.*"), new Member());
      else consumer.subscribe(new SubscriptionPattern("orders.*"), new Member());
      while (input.isAlive()) {
        var orders = consumer.poll(Duration.ofMillis(100));
        orders.forEach(order -> System.out.println("handled " + order.value()));
        if (arguments[1].equals("forwarders")) {
          orders.forEach(order -> producer.send(new ProducerRecord<>("forwarded", arguments[2] + " " + order.value())));
        }
        if (!copies || orders.isEmpty()) continue;
        producer.beginTransaction();
        orders.forEach(order -> producer.send(new ProducerRecord<>("copies", order.value())));
        producer.sendOffsetsToTransaction(orders.nextOffsets(), consumer.groupMetadata());
        producer.commitTransaction();
      }
    }
  }
}
