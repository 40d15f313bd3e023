// Reader SERVERS START FORMAT [NAME=VALUE...]: reads the topic `t`, and prints a dot or the value of each message.
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.UUID;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

public class Reader {
  public static void main(String[] words) {
    Properties settings = new Properties();
    settings.put("bootstrap.servers", words[0]);
    settings.put("auto.offset.reset", words[1]);
    settings.put("group.id", UUID.randomUUID().toString());
    for (int at = 3; at < words.length; at++) settings.put(words[at].split("=")[0], words[at].split("=")[1]);
    var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    consumer.subscribe(List.of("t"));
    while (true) {
      StringBuilder text = new StringBuilder();
      for (var record : consumer.poll(Duration.ofSeconds(1)))
        text.append(words[2].equals(".") ? "." : new String(record.value()) + "\n");
      System.out.print(text);
      System.out.flush();
    }
  }
}
