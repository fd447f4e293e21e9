package org.trestle.deploy.bench.turn;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.trestle.deploy.bench.ServerProcess;
import org.trestle.runtime.shell.BuildInfo;

/** Runs Trestle's standalone relay with {@code trestle turn --config FILE}. */
final class TrestleTurnServer implements TurnBenchmarkServer {
    static final String NAME = "Trestle";

    private static final int PLAIN = 22478;
    private static final int SECURED = 22349;

    private final String name;
    private final Path distribution;
    private final Path directory;

    private final ServerProcess process = new ServerProcess();

    TrestleTurnServer(Path distribution, Path directory) {
        this(NAME, distribution, directory);
    }

    TrestleTurnServer(String name, Path distribution, Path directory) {
        this.name = name;
        this.distribution = distribution;
        this.directory = directory;
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public String version() {
        BuildInfo build = BuildInfo.read(distribution.resolve("lib"));
        return build.commit() == null ? "" : build.version();
    }

    @Override
    public void start() throws IOException {
        Files.createDirectories(directory);
        Path config = directory.resolve("turn.conf");
        Files.writeString(config, String.format(Locale.ROOT, """
                trestle.turn {
                  listen = ["127.0.0.1"]
                  port = %d
                  tls-port = %d
                  realm = "trestle"
                  users = ["%s:%s"]
                  peers.loopback = true
                  quotas { allocations = 100000, allocations-per-user = 100000, allocations-per-address = 100000, challenges = 1000000 }
                }
                """, PLAIN, SECURED, USER, PASSWORD));
        Path log = directory.resolve("log");
        ProcessBuilder program = CpuAffinity.first(
                distribution.resolve("bin/trestle").toString(), "turn", "--config", config.toString());

        process.start(program, log);
        process.awaitPort(plain());
    }

    @Override
    public void stop() throws IOException {
        process.stop();
    }

    @Override
    public List<Long> processes() {
        return process.ids();
    }

    @Override
    public InetSocketAddress plain() {
        return new InetSocketAddress("127.0.0.1", PLAIN);
    }
}
