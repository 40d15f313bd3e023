// Flink copies the orders to the topic NAME. The job does not restart by itself, so every failure shows.
//
//   Flink.java ADDRESSES NAME INCREMENTING|POOLING [SETTING=VALUE...]
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.sink.TransactionNamingStrategy;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

public class Flink {
  public static void main(String[] arguments) throws Exception {
    var settings = new Configuration();
    settings.setString("restart-strategy.type", "none");
    settings.setString("rest.bind-address", "127.0.0.1");
    settings.setString("jobmanager.bind-host", "127.0.0.1");
    for (int i = 3; i < arguments.length; i++) {
      settings.setString(arguments[i].split("=")[0], arguments[i].split("=")[1]);
    }
    var source = KafkaSource.<String>builder().setBootstrapServers(arguments[0]).setTopics("orders")
        .setGroupId(arguments[1]).setValueOnlyDeserializer(new SimpleStringSchema()).build();
    var sink = KafkaSink.<String>builder().setBootstrapServers(arguments[0])
        .setRecordSerializer(KafkaRecordSerializationSchema.builder().setTopic(arguments[1])
            .setValueSerializationSchema(new SimpleStringSchema()).build())
        .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE).setTransactionalIdPrefix(arguments[1])
        .setTransactionNamingStrategy(TransactionNamingStrategy.valueOf(arguments[2])).build();
    var job = StreamExecutionEnvironment.createLocalEnvironment(2, settings);
    job.fromSource(source, WatermarkStrategy.noWatermarks(), "orders").uid("source").sinkTo(sink).uid("sink");
    job.execute();
  }
}
