import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import org.apache.avro.AvroRuntimeException;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;

/**
 * Each line of the input has a reader's and a writer's schema, separated by a tab. Each line of the output has the verdict, a
 * tab and the writer's toString(). The verdict is COMPATIBLE, INCOMPATIBLE, or INVALID if the reader's schema is refused.
 */
public class AvroJudge {
  static String verdict(String readerText, Schema writer) {
    Schema reader;
    try {
      reader = new Schema.Parser().parse(readerText);
    } catch (AvroRuntimeException refusal) {
      return "INVALID";
    }
    return SchemaCompatibility.checkReaderWriterCompatibility(reader, writer).getType().name();
  }

  public static void main(String[] arguments) throws IOException {
    var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    var output = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    for (String line; (line = input.readLine()) != null; ) {
      String[] texts = line.split("\t");
      Schema writer = new Schema.Parser().parse(texts[1]);
      output.println(verdict(texts[0], writer) + "\t" + writer);
    }
  }
}
