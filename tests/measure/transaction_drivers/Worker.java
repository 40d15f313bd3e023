// Kafka's own client as a worker for client_drivers.py, which describes the arguments and the jobs.
import java.io.File;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

public class Worker {
  private static Map<String, Object> settings(String[] arguments) {
    Map<String, Object> settings = new HashMap<>(Map.of("bootstrap.servers", arguments[0], "group.id", arguments[1],
        "client.id", arguments[1], "share.acknowledgement.mode", arguments[2]));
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

  private static AcknowledgeType handle(ConsumerRecord<String, String> job) throws InterruptedException {
    int attempt = job.deliveryCount().orElseThrow();
    System.out.println("attempt " + job.value() + "#" + attempt + "\nhandled " + job.value());
    String[] words = job.value().split(":", 2);
    String kind = words[0];
    while ((kind.equals("stuck") || kind.equals("slow")) && !new File(words[1]).exists()) {
      Thread.sleep(100);
      // The next poll returns a renewed job again.
      if (kind.equals("slow")) return AcknowledgeType.RENEW;
    }
    if (kind.equals("hopeless") || (kind.equals("flaky") && attempt < 3)) return AcknowledgeType.RELEASE;
    return kind.equals("invalid") ? AcknowledgeType.REJECT : AcknowledgeType.ACCEPT;
  }

  public static void main(String[] arguments) throws InterruptedException {
    var input = new Thread(() -> new Scanner(System.in).hasNext());
    input.setDaemon(true);
    input.start();
    boolean isExplicit = arguments[2].equals("explicit");
    var strings = new StringDeserializer();
    try (var consumer = new KafkaShareConsumer<>(settings(arguments), strings, strings)) {
      consumer.subscribe(List.of("orders"));
      while (input.isAlive()) {
        var jobs = consumer.poll(Duration.ofMillis(100));
        for (var job : jobs) {
          var outcome = handle(job);
          if (isExplicit) consumer.acknowledge(job, outcome);
          if (outcome == AcknowledgeType.RENEW) System.out.println("renewed " + job.value());
        }
        if (isExplicit && !jobs.isEmpty()) consumer.commitSync();
      }
    }
  }
}
