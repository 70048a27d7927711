import java.net.InetAddress;
import java.net.UnknownHostException;

/** Like lookup.c. The pause outlasts the JVM's cache of addresses. */
public class Lookup {
    public static void main(String[] arguments) throws InterruptedException {
        for (int round = 0; round < 5; round++) {
            long start = System.nanoTime();
            String result;
            try {
                result = InetAddress.getByName("db").getHostAddress();
            } catch (UnknownHostException error) {
                result = "error";
            }
            System.out.printf("%s %.0fs, ", result, (System.nanoTime() - start) / 1e9);
            Thread.sleep(50_000);
        }
        System.out.println("end");
    }
}
