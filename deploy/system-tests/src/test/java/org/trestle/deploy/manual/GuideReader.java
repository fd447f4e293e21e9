package org.trestle.deploy.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.trestle.deploy.manual.GuideBlock.Place;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.TestResources;

/** Pastes the guide's blocks on their machines, in order, and fills their placeholders from earlier output. */
final class GuideReader {
    private static final Duration REPETITION_PAUSE = Duration.ofSeconds(1);
    private static final Pattern PLACEHOLDER =
            Pattern.compile("(?<![A-Z$-])(TOKEN\\d?|USERNAME|PASSWORD|VERSION)(?![A-Z=])");
    private static final Pattern TOKEN = Pattern.compile(":5290 (trestle-\\S+)");
    private static final Pattern CREDENTIALS = Pattern.compile("Username *: (\\S+)\nPassword *: (\\S+)");

    private final GuideMachines machines;
    private final Path scratch;
    private final Deque<GuideBlock> remaining;
    private final Map<String, String> values = new HashMap<>();

    GuideReader(GuideMachines machines, Path scratch, boolean withFloatingAddresses) throws IOException {
        this.remaining = new ArrayDeque<>(GuideBlock.path(GuideBlock.all(), withFloatingAddresses));
        this.machines = machines;
        this.scratch = scratch;
    }

    void define(String placeholder, String value) {
        values.put(placeholder, value);
    }

    /** Runs the blocks up to the next one that contains this text, including that one, and returns its output. */
    String runThrough(String text) throws IOException {
        runUpTo(text);
        return run(remaining.remove());
    }

    /**
     * Like {@link #runThrough}, for a block that only reads. As a person would, it repeats that block until it succeeds, and its output
     * on each machine contains all these patterns.
     */
    void verify(String text, String... patterns) throws IOException {
        runUpTo(text);
        GuideBlock block = remaining.remove();
        Predicate<Shell.Result> isRight = result -> result.exit() == 0
                && Stream.of(patterns)
                        .allMatch(pattern ->
                                Pattern.compile(pattern).matcher(result.text()).find());
        Instant deadline = Instant.now().plus(Await.TIMEOUT);
        for (String host : block.place().hosts()) {
            Shell.Result result = paste(block, List.of(host)).get(0);
            while (!isRight.test(result)) {
                if (Instant.now().isAfter(deadline)) {
                    throw failure(block, host, result, "succeed and print " + List.of(patterns));
                }
                LockSupport.parkNanos(REPETITION_PAUSE.toNanos());
                result = paste(block, List.of(host)).get(0);
            }
        }
    }

    /** Runs the blocks before the next one that contains this text. */
    void runUpTo(String text) throws IOException {
        assertTrue(
                remaining.stream().anyMatch(block -> block.commands().contains(text)),
                () -> "no further block of the guide contains " + text);
        while (!remaining.element().commands().contains(text)) {
            run(remaining.remove());
        }
    }

    /** Omits the blocks before the next one that contains this text. */
    void skipTo(String text) {
        while (!remaining.element().commands().contains(text)) {
            remaining.remove();
        }
    }

    void assertFinished() {
        assertEquals(List.of(), List.copyOf(remaining), "these blocks have not run");
    }

    private String run(GuideBlock block) throws IOException {
        List<String> all = block.place().hosts();
        List<List<String>> turns = block.place() == Place.EACH_NODE_IN_TURN
                ? all.stream().map(List::of).toList()
                : List.of(all);
        StringBuilder output = new StringBuilder();
        for (List<String> hosts : turns) {
            List<Shell.Result> results = paste(block, hosts);
            for (int i = 0; i < hosts.size(); i++) {
                if (results.get(i).exit() != 0 || results.get(i).text().contains("FAILURE")) {
                    throw failure(block, hosts.get(i), results.get(i), "succeed");
                }
                output.append(results.get(i).text());
            }
        }
        remember(output.toString());
        return output.toString();
    }

    private AssertionError failure(GuideBlock block, String host, Shell.Result result, String expectation) {
        return new AssertionError(block.source() + " must " + expectation + " on " + host + ":\n" + block.commands()
                + result.text() + "Exit status: " + result.exit() + "\n"
                + machines.run(host, "journalctl --unit 'trestle*' --lines 40 || true"));
    }

    /** Runs a block on these hosts at the same time. */
    private List<Shell.Result> paste(GuideBlock block, List<String> hosts) throws IOException {
        String commands = PLACEHOLDER
                .matcher(machines.withOwnSubnet(block.commands()))
                .replaceAll(name -> Matcher.quoteReplacement(valueOf(name.group(), block)));
        System.out.print("=== " + Instant.now() + " " + block.source() + "\n" + commands);
        try (TestResources closing = new TestResources()) {
            List<OperatorTerminal> terminals = new ArrayList<>();
            for (String host : hosts) {
                Path screen = Files.createTempFile(scratch, host, ".out");
                terminals.add(closing.add(new OperatorTerminal(machines.shell(host), commands, screen)));
            }
            List<Shell.Result> results = OperatorTerminal.await(terminals);
            for (int i = 0; i < hosts.size(); i++) {
                System.out.println("--- " + hosts.get(i) + "\n" + results.get(i).text());
            }
            return results;
        }
    }

    private String valueOf(String placeholder, GuideBlock block) {
        String value = values.get(placeholder);
        if (value == null) {
            throw new AssertionError(block.source() + " needs " + placeholder + ", which no earlier block has printed");
        }
        return value;
    }

    private void remember(String output) {
        List<String> tokens =
                TOKEN.matcher(output).results().map(token -> token.group(1)).toList();
        if (tokens.size() == 1) {
            define("TOKEN", tokens.get(0));
        } else if (tokens.size() == 2) {
            define("TOKEN2", tokens.get(0));
            define("TOKEN3", tokens.get(1));
        }
        Matcher credentials = CREDENTIALS.matcher(output);
        if (credentials.find()) {
            define("USERNAME", credentials.group(1));
            define("PASSWORD", credentials.group(2));
        }
    }
}
