package org.trestle.deploy.bench.sites;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** The process that delays the packets between sites, {@code delay_line.py}. It ends when this JVM ends. */
final class DelayLine implements AutoCloseable {
    private final Process process;

    /**
     * Creates TUN devices in the current network namespace, and forwards between them without a delay.
     *
     * @param prefixes the name of each device, and the first three bytes of the network behind it
     */
    DelayLine(Map<String, String> prefixes) throws IOException {
        List<String> command = new ArrayList<>(List.of("python3", "-c"));
        try (InputStream script = Objects.requireNonNull(DelayLine.class.getResourceAsStream("delay_line.py"))) {
            command.add(new String(script.readAllBytes(), UTF_8));
        }
        prefixes.forEach((device, prefix) -> command.add(device + "=" + prefix));
        process = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        setDelay(Duration.ZERO);
    }

    void setDelay(Duration oneWay) throws IOException {
        process.outputWriter(UTF_8).append(oneWay.toNanos() / 1000 + "\n").flush();
        if (!"ok".equals(process.inputReader(UTF_8).readLine())) {
            throw new IOException("the delay line has ended; it needs root and /dev/net/tun");
        }
    }

    long pid() {
        return process.pid();
    }

    @Override
    public void close() {
        process.destroyForcibly();
    }
}
