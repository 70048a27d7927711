import java.util.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;

/** Sends 20 numbers until all replicas in sync have each, and then reads the log. */
public class Client {
    static void send(Producer<String, String> producer, String value) throws InterruptedException {
        while (true) {
            Thread.sleep(300);
            try {
                producer.send(new ProducerRecord<>("numbers", value)).get();
                return;
            } catch (java.util.concurrent.ExecutionException error) {
                System.out.println(error.getMessage());
            }
        }
    }

    public static void main(String[] args) throws Exception {
        String strings = "org.apache.kafka.common.serialization.String";
        var settings = new HashMap<>(Map.<String, Object>of(
            "bootstrap.servers", args[0], "acks", "all", "request.timeout.ms", 2000, "metadata.max.age.ms", 1000,
            "key.serializer", strings + "Serializer", "value.serializer", strings + "Serializer",
            "key.deserializer", strings + "Deserializer", "value.deserializer", strings + "Deserializer"));
        var producer = new KafkaProducer<String, String>(settings);
        var missing = new TreeSet<String>();
        Thread.sleep(1000);
        for (int number = 0; number < 20; number++) {
            send(producer, "" + number);
            missing.add("" + number);
        }
        send(producer, "end");

        settings.putAll(Map.of("enable.auto.commit", false, "session.timeout.ms", 1500, "heartbeat.interval.ms", 500));
        var consumer = new KafkaConsumer<String, String>(settings);
        var partition = new TopicPartition("numbers", 0);
        consumer.assign(List.of(partition));
        consumer.seek(partition, 0);
        while (true) {
            for (var record : consumer.poll(1000)) {
                missing.remove(record.value());
                if (record.value().equals("end")) {
                    System.out.println(missing.isEmpty() ? "all 20 are there" : missing + " are lost");
                    System.exit(0);
                }
            }
        }
    }
}
