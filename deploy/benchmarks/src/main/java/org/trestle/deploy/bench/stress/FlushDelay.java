package org.trestle.deploy.bench.stress;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.Objects;
import org.trestle.deploy.bench.ServerProcess;

/** Makes the flushes of running nodes as slow as those of network storage. It needs a C compiler. */
final class FlushDelay {
    private final Path directory;

    FlushDelay(Path directory) throws IOException {
        this.directory = ServerProcess.recreateDirectory(directory);
        try (InputStream source = Objects.requireNonNull(FlushDelay.class.getResourceAsStream("flush_delay.c"))) {
            ServerProcess.run(
                    new ProcessBuilder("cc", "-O2", "-shared", "-fPIC", "-x", "c", "-o", library(), "-"),
                    new String(source.readAllBytes(), StandardCharsets.UTF_8));
        } catch (IOException failed) {
            throw new IOException("slow flushes need a C compiler; run \"deploy/bench --install\"", failed);
        }
        setAll(0);
    }

    Map<String, String> environment(int node) {
        return Map.of(
                "LD_PRELOAD", library(), "TRESTLE_FLUSH_DELAY", setting(node).toString());
    }

    /** Sets a delay of at most 255 ms. The node has mapped the file, so it must not be truncated. */
    void set(int node, int millis) throws IOException {
        Files.write(setting(node), new byte[] {(byte) millis}, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    }

    void setAll(int millis) throws IOException {
        for (int node = 0; node < StressBench.NODES; node++) {
            set(node, millis);
        }
    }

    private String library() {
        return directory.resolve("flush_delay.so").toString();
    }

    private Path setting(int node) {
        return directory.resolve("node" + node);
    }
}
