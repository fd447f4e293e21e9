package org.trestle.deploy.turn;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.TurnProcess;

/** Runs coturn's clients against the relay. They pick channel numbers from the range of RFC 5766, up to 0x7FFF. */
@Tag("system")
final class TurnutilsIT {
    private static final String CLIENT = "turnutils_uclient";
    private static final String BINDING = "turnutils_stunclient";
    private static final int LIMIT_SECONDS = 120;

    @TempDir
    static Path directory;

    private static TurnProcess relay;

    @BeforeAll
    static void start() throws IOException {
        Programs.need(CLIENT, BINDING);
        relay = TurnProcess.start(directory);
    }

    @AfterAll
    static void stop() throws Exception {
        if (relay != null) {
            relay.close();
        }
    }

    /** Returns the program's output when it exits or times out. */
    private static String run(List<String> command) {
        List<String> bounded = new ArrayList<>(List.of("timeout", "-s", "KILL", Integer.toString(LIMIT_SECONDS)));
        bounded.addAll(command);
        try {
            Process process =
                    new ProcessBuilder(bounded).redirectErrorStream(true).start();
            process.getOutputStream().close();
            String text = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            process.waitFor();
            return text;
        } catch (IOException unusable) {
            throw new UncheckedIOException(unusable);
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(stopping);
        }
    }

    private static List<String> client(String options, String user, String password) {
        List<String> command = new ArrayList<>(List.of(CLIENT));
        command.addAll(Arrays.stream(options.split(" "))
                .filter(option -> !option.isEmpty())
                .toList());
        int port = command.contains("-S") ? relay.tlsPort() : relay.port();
        command.addAll(List.of("-u", user, "-n", "1", "-m", "1", "-c", "-y", "-p", Integer.toString(port)));
        if (!command.contains("-W")) {
            command.addAll(List.of("-w", password));
        }
        command.add("127.0.0.1");
        return command;
    }

    /** The modes run concurrently, because the client spends most of its time waiting. */
    @Test
    void relaysBetweenTwoClientsInEachMode() throws Exception {
        List<String> modes = new ArrayList<>(List.of("", "-t", "-t -S", "-T", "-s", "-N", "-W " + TurnProcess.KEY));
        if (relay.ipv6()) {
            modes.add("-x");
        }
        Map<String, CompletableFuture<String>> running = new LinkedHashMap<>();
        ExecutorService threads = Executors.newFixedThreadPool(modes.size());
        try {
            for (String mode : modes) {
                running.put(
                        mode,
                        CompletableFuture.supplyAsync(
                                () -> run(client(mode, TurnProcess.USER, TurnProcess.PASSWORD)), threads));
            }
            for (var mode : running.entrySet()) {
                String output = mode.getValue().get(2 * LIMIT_SECONDS, TimeUnit.SECONDS);
                assertTrue(
                        output.contains("Total lost packets 0 "),
                        () -> "[" + mode.getKey() + "]\n" + output + "\n" + relay.output());
            }
        } finally {
            threads.shutdownNow();
        }
    }

    /** This version of the client sends nothing over DTLS, so openssl tests the relay's DTLS support. */
    @Test
    void speaksDtls() throws Exception {
        Programs.need("openssl");
        String output = run(List.of("openssl", "s_client", "-dtls1_2", "-connect", "127.0.0.1:" + relay.tlsPort()));
        assertTrue(output.contains("DTLSv1.2"), () -> output + "\n" + relay.output());
    }

    @Test
    void logsTheReasonForRefusals() throws Exception {
        String wrong = run(client("", TurnProcess.USER, "wrong"));
        assertFalse(wrong.contains("Total lost packets 0 "), wrong);
        relay.awaitLogged("user=\"bench\" cause=wrong-password code=401");
        String unknown = run(client("", "nobody", "secret"));
        assertFalse(unknown.contains("Total lost packets 0 "), unknown);
        relay.awaitLogged("user=\"nobody\" cause=unknown-user code=401");
        assertFalse(relay.output().contains(TurnProcess.KEY), "a key is in the log");
    }

    @Test
    void answersBindingRequests() throws Exception {
        assertBindingIsAnswered();
    }

    private static void assertBindingIsAnswered() throws Exception {
        String output = run(List.of(BINDING, "-p", Integer.toString(relay.port()), "127.0.0.1"));
        assertTrue(output.contains("reflexive addr: 127.0.0.1"), () -> output + "\n" + relay.output());
    }
}
