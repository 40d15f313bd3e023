// Share consumers of Kafka's own client for queue_keys_test.py, which describes the arguments, the jobs and the output.
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

public class KeyedWorkers {
  private static void say(String verb, String job) {
    System.out.println(verb + " " + job + " " + System.nanoTime());
  }

  // Each poll accepts the jobs of the previous one.
  private static void work(String addresses, String queue) {
    Map<String, Object> settings = Map.of("bootstrap.servers", addresses, "group.id", queue);
    var strings = new StringDeserializer();
    try (var consumer = new KafkaShareConsumer<>(settings, strings, strings)) {
      consumer.subscribe(List.of(queue));
      while (true) {
        var jobs = consumer.poll(Duration.ofMillis(500));
        for (var job : jobs) say("began", job.value());
        for (var job : jobs) Thread.sleep(Long.parseLong(job.value().split(":")[2]));
        for (var job : jobs) say("ended", job.value());
      }
    } catch (InterruptedException | RuntimeException error) {
      error.printStackTrace();
      Runtime.getRuntime().halt(1);
    }
  }

  public static void main(String[] arguments) throws java.io.IOException {
    for (int count = Integer.parseInt(arguments[2]); count > 0; --count)
      Thread.ofPlatform().daemon().start(() -> work(arguments[0], arguments[1]));
    System.in.read();
  }
}
