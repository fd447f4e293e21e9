package org.trestle.deploy.connector;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.Programs;

/** A component (XEP-0114) that is built with slixmpp, running as a process. */
public final class SlixmppComponent implements AutoCloseable {
    /** Receives the stanzas in the order in which the component has read them. */
    public interface Listener {
        void received(String from, String type, String id);
    }

    private final Process process;
    private final PrintStream input;
    private final List<String> events = new CopyOnWriteArrayList<>();

    public SlixmppComponent(int port, String domain, String secret, Listener listener) throws IOException {
        String script = Path.of("system-tests/src/test/python/component.py")
                .toAbsolutePath()
                .toString();
        ProcessBuilder builder =
                new ProcessBuilder(Programs.PYTHON, script, "127.0.0.1", Integer.toString(port), domain);
        builder.environment().put("SECRET", secret);
        process = builder.redirectError(ProcessBuilder.Redirect.INHERIT).start();
        input = new PrintStream(process.getOutputStream(), true, UTF_8);
        Thread reader = new Thread(() -> read(listener), "slixmpp-output");
        reader.setDaemon(true);
        reader.start();
    }

    private void read(Listener listener) {
        try (BufferedReader output = new BufferedReader(new InputStreamReader(process.getInputStream(), UTF_8))) {
            for (String line = output.readLine(); line != null; line = output.readLine()) {
                String[] words = line.split(" ", -1);
                if (words.length == 4 && words[0].equals("stanza")) {
                    listener.received(words[1], words[2], words[3]);
                } else {
                    events.add(line);
                }
            }
        } catch (IOException ended) {
            events.add("(output ended: " + ended.getMessage() + ")");
        }
    }

    void send(String xml) {
        input.println(xml);
    }

    /** Returns the output other than stanzas: "connected", "closed CONDITION", and "disconnected". */
    List<String> events() {
        return List.copyOf(events);
    }

    public void await(String event) {
        Await.untilTrue(
                Await.TIMEOUT, () -> "the component prints " + event + ": " + events, () -> events.contains(event));
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
