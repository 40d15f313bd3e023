// Spark's structured streaming prints the topic `orders` until its input ends. Arguments: ADDRESS CHECKPOINT_FOLDER.
import org.apache.spark.api.java.function.VoidFunction2;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;

public class Spark {
  public static void main(String[] arguments) throws Exception {
    var spark = SparkSession.builder().master("local[1]").config("spark.ui.enabled", false).getOrCreate();
    spark.sparkContext().setLogLevel("WARN");
    VoidFunction2<Dataset<Row>, Long> print =
        (batch, id) -> batch.collectAsList().forEach(row -> System.out.println("handled " + row.getString(0)));
    var query = spark.readStream().format("kafka").option("kafka.bootstrap.servers", arguments[0])
        .option("subscribe", "orders").option("startingOffsets", "earliest").option("maxOffsetsPerTrigger", 100_000)
        .load().selectExpr("CAST(value AS STRING)")
        .writeStream().option("checkpointLocation", arguments[1]).foreachBatch(print).start();
    System.in.read();
    query.processAllAvailable();
    query.stop();
    spark.stop();
  }
}
