// Runs Kafka's tools for versus_kafka.py, one for each line of the input. They share a JVM, so that the client is warm.
public class Tools {
  public static void main(String[] unused) throws Exception {
    org.apache.kafka.common.utils.internals.Exit.setExitProcedure((code, message) -> {});
    var in = new java.io.BufferedReader(new java.io.InputStreamReader(System.in));
    for (String line; (line = in.readLine()) != null; System.out.println("\nDONE")) {
      String[] words = line.split("\t");
      Object args = java.util.Arrays.copyOfRange(words, 1, words.length);
      Class.forName(words[0]).getMethod("main", String[].class).invoke(null, args);
    }
  }
}
