// Kafka Streams counts the orders of each key in a store, and writes "COUNT ORDER" to the topic NAME.
//
//   Streams.java ADDRESSES NAME STATE_FOLDER [SETTING=VALUE...]
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;

public class Streams {
  public static void main(String[] arguments) {
    var builder = new StreamsBuilder();
    builder.<String, String>stream("orders")
        .groupBy((key, order) -> "repartitioned " + key)
        .aggregate(() -> "0", (key, order, last) -> (Integer.parseInt(last.split(" ")[0]) + 1) + " " + order)
        .toStream().to(arguments[1]);
    var settings = new HashMap<String, Object>(Map.of(
        "bootstrap.servers", arguments[0], "application.id", arguments[1], "state.dir", arguments[2],
        "processing.guarantee", "exactly_once_v2", "main.consumer.group.instance.id", "only",
        "statestore.cache.max.bytes", 0, "topic.max.compaction.lag.ms", "3000",
        "default.key.serde", Serdes.StringSerde.class, "default.value.serde", Serdes.StringSerde.class));
    for (int at = 3; at < arguments.length; at++) {
      String[] setting = arguments[at].split("=", 2);
      settings.put(setting[0], setting[1]);
    }
    new KafkaStreams(builder.build(), new StreamsConfig(settings)).start();
  }
}
