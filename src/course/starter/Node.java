import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** A node. It answers `init`; README.md says which other requests it must handle. */
public class Node {
    /** The name of this node, and the names of all nodes. */
    String own;
    List<Object> all;

    /** Called for each message. Integers have type Long. */
    void handle(String sender, Map<String, Object> body) {
        switch ((String) body.get("type")) {
            case "init":
                own = (String) body.get("node_id");
                all = Json.list(body.get("node_ids"));
                answer(sender, body, Json.object("type", "init_ok"));
                break;
        }
    }

    /** Called ten times a second. */
    void tick() {
    }

    void send(String to, Map<String, Object> body) {
        output.print(Json.write(Json.object("src", own, "dest", to, "body", body)) + "\n");
        output.flush();
    }

    void answer(String sender, Map<String, Object> request, Map<String, Object> body) {
        body.put("in_reply_to", request.get("msg_id"));
        send(sender, body);
    }

    static final PrintStream output = new PrintStream(System.out, false, StandardCharsets.UTF_8);
    static final String END = "";

    static void listen(BlockingQueue<String> lines) {
        try (var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
            for (String line; (line = input.readLine()) != null;) {
                lines.add(line);
            }
        } catch (IOException error) {
            error.printStackTrace();
        }
        lines.add(END);
    }

    public static void main(String[] arguments) throws InterruptedException {
        var node = new Node();
        var lines = new LinkedBlockingQueue<String>();
        var listener = new Thread(() -> listen(lines));
        listener.setDaemon(true);
        listener.start();
        long pause = TimeUnit.MILLISECONDS.toNanos(100);
        long next = System.nanoTime() + pause;
        while (true) {
            String line = lines.poll(next - System.nanoTime(), TimeUnit.NANOSECONDS);
            if (line == END) {
                return;
            } else if (line == null) {
                node.tick();
                next += pause;
            } else {
                var message = Json.object(new Json(line).value());
                node.handle((String) message.get("src"), Json.object(message.get("body")));
            }
        }
    }
}

/** Reads and writes JSON: maps, lists, strings, numbers, true, false and null. */
class Json {
    private final String text;
    private int at = 0;

    Json(String text) {
        this.text = text;
    }

    @SuppressWarnings("unchecked")
    static Map<String, Object> object(Object value) {
        return (Map<String, Object>) value;
    }

    @SuppressWarnings("unchecked")
    static List<Object> list(Object value) {
        return (List<Object>) value;
    }

    /** Returns an object built from alternating keys and values. */
    static Map<String, Object> object(Object name, Object value, Object... more) {
        var fields = new LinkedHashMap<String, Object>();
        fields.put((String) name, value);
        for (int i = 0; i < more.length; i += 2) {
            fields.put((String) more[i], more[i + 1]);
        }
        return fields;
    }

    static String write(Object value) {
        if (value instanceof Map<?, ?> map) {
            var fields = new ArrayList<String>();
            map.forEach((name, field) -> fields.add(write(name) + ":" + write(field)));
            return "{" + String.join(",", fields) + "}";
        }
        if (value instanceof Iterable<?> values) {
            var items = new ArrayList<String>();
            values.forEach(item -> items.add(write(item)));
            return "[" + String.join(",", items) + "]";
        }
        if (!(value instanceof String string)) {
            return String.valueOf(value);
        }
        var written = new StringBuilder("\"");
        for (char c : string.toCharArray()) {
            if (c == '"' || c == '\\') {
                written.append('\\').append(c);
            } else if (c < ' ') {
                written.append(String.format("\\u%04x", (int) c));
            } else {
                written.append(c);
            }
        }
        return written.append('"').toString();
    }

    /** Returns the next non-whitespace character without consuming it. */
    private char peek() {
        while (Character.isWhitespace(text.charAt(at))) {
            at++;
        }
        return text.charAt(at);
    }

    /** Returns whether there is another value before `end`, and advances to it. */
    private boolean hasNext(char end) {
        if (peek() == ',') {
            at++;
        }
        if (peek() != end) {
            return true;
        }
        at++;
        return false;
    }

    Object value() {
        switch (peek()) {
            case '"':
                return string();
            case '[':
                at++;
                var list = new ArrayList<Object>();
                while (hasNext(']')) {
                    list.add(value());
                }
                return list;
            case '{':
                at++;
                var fields = new LinkedHashMap<String, Object>();
                while (hasNext('}')) {
                    String name = string();
                    peek();
                    at++;
                    fields.put(name, value());
                }
                return fields;
            default:
                int start = at;
                while (at < text.length() && ",]} \t".indexOf(text.charAt(at)) < 0) {
                    at++;
                }
                String word = text.substring(start, at);
                switch (word) {
                    case "null":
                        return null;
                    case "true":
                    case "false":
                        return word.equals("true");
                    default:
                        return word.matches("-?\\d+") ? (Object) Long.valueOf(word) : (Object) Double.valueOf(word);
                }
        }
    }

    private String string() {
        var read = new StringBuilder();
        peek();
        for (at++; text.charAt(at) != '"'; at++) {
            if (text.charAt(at) != '\\') {
                read.append(text.charAt(at));
                continue;
            }
            char c = text.charAt(++at);
            int place = "bfnrt".indexOf(c);
            if (c == 'u') {
                read.append((char) Integer.parseInt(text.substring(at + 1, at + 5), 16));
                at += 4;
            } else {
                read.append(place < 0 ? c : "\b\f\n\r\t".charAt(place));
            }
        }
        at++;
        return read.toString();
    }
}
