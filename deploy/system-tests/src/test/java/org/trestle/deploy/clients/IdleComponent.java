package org.trestle.deploy.clients;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NpmTool;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;

/** A program with {@code @xmpp/component} and without a connector. It never pings, and tries the addresses of one name in turn. */
final class IdleComponent implements ReconnectingPeer, AutoCloseable {
    static final String NAME = "idle";
    static final String DOMAIN = NAME + "." + ProcessCluster.DOMAIN;
    static final String SERVER = "xmpp." + ProcessCluster.DOMAIN;

    private final Path log;
    private final Process process;

    /** @param wrapper the command prefix that selects the machine */
    IdleComponent(List<String> wrapper, String nameServer, String secret, Path directory) throws IOException {
        log = directory.resolve("component.log");
        List<String> command = new ArrayList<>(wrapper);
        Path resolver = Files.writeString(directory.resolve("resolv.conf"), "nameserver " + nameServer + "\n");
        command.addAll(List.of(
                "unshare",
                "--mount",
                "sh",
                "-ec",
                "mount --bind \"$0\" /etc/resolv.conf; exec \"$@\"",
                resolver.toString()));
        command.addAll(
                List.of("node", NpmTool.FOLDER.resolve("idle-component.mjs").toString(), SERVER, DOMAIN));
        ProcessBuilder builder = new ProcessBuilder(command);
        builder.environment().put("SECRET", secret);
        process = builder.redirectErrorStream(true).redirectOutput(log.toFile()).start();
    }

    /** Skips the test if the library is missing. */
    static void needLibrary() {
        Programs.need("node");
        assumeTrue(
                Files.isDirectory(NpmTool.FOLDER.resolve("node_modules/@xmpp/component")),
                "skipped: @xmpp/component is not installed (npm ci in deploy/system-tests/src/test/javascript)");
    }

    @Override
    public String label() {
        return "an idle component";
    }

    @Override
    public long reconnections() {
        return lines().stream().filter("online"::equals).count();
    }

    void awaitOnline() {
        Await.untilTrue(Await.TIMEOUT, () -> "a connection is opened by " + this, () -> reconnections() > 0);
    }

    void awaitMessage(String body) {
        Await.untilTrue(
                Await.TIMEOUT, () -> body + " is received by " + this, () -> lines().contains("message: " + body));
    }

    private List<String> lines() {
        try {
            return Files.readAllLines(log);
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }

    @Override
    public String toString() {
        return label() + ", which logs " + lines();
    }
}
