package org.trestle.deploy.connector;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jivesoftware.smack.SmackException;
import org.jivesoftware.smack.packet.IQ;
import org.jivesoftware.smack.packet.Message;
import org.jivesoftware.smack.packet.Stanza;
import org.jivesoftware.smackx.ping.packet.Ping;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.jxmpp.jid.impl.JidCreate;
import org.trestle.deploy.histories.Fault;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.ConnectorProcess;
import org.trestle.deploy.support.Namespaces;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.TestResources;

/**
 * Runs a pair of each {@link BeaconProgram} through the same faults, with the default timeouts. Each instance shares its machine with a
 * connector and a node. The seed chooses the machines, and the order and timing of the faults. A user pings all bridges: every
 * request must get an answer or an error, and no instance may be heard after its successor. The property
 * {@code trestle.faults} selects faults by a regular expression.
 */
@Tag("system")
@Tag("alone")
final class BridgePairsIT {
    private static final List<BeaconProgram> PROGRAMS = List.of(BeaconProgram.values());
    private static final String USER = "alice@" + ProcessCluster.DOMAIN;
    private static final Duration HANG_TAKEOVER = Duration.ofSeconds(20);

    /** The wait is long because Babbler's standby exits every 5 s, so a switch may include the start of its JVM. */
    private static final Outcome SWITCHED = new Outcome("45s", "is now the active instance");

    private static final Outcome NOT_SWITCHED = new Outcome("20s", "the switch has failed");

    private enum Event {
        HANG,
        EXIT,
        POWER_LOSS,
        PARTITION,
        NODE_CRASH,
        BOTH_OFFLINE,
        SWITCH,
        SWITCH_TO_HUNG_STANDBY
    }

    /** How long a switch waits for the standby, and what it then answers. */
    private record Outcome(String timeout, String answer) {}

    private record Term(int machine, long sinceMillis) {}

    private final long seed = Long.getLong("trestle.seed", 1);
    private final Random random = new Random(seed);
    private final TestResources closing = new TestResources();
    private final Map<BeaconProgram, String> secrets = new EnumMap<>(BeaconProgram.class);
    private final Map<String, Term> lastHeard = new ConcurrentHashMap<>();
    private final Map<String, Long> lastAnswered = new ConcurrentHashMap<>();
    private final Set<Long> unanswered = ConcurrentHashMap.newKeySet();
    private final AtomicLong requests = new AtomicLong();
    private final AtomicLong errors = new AtomicLong();
    private final List<String> violations = new CopyOnWriteArrayList<>();

    @TempDir
    Path directory;

    private Namespaces network;
    private ProcessCluster cluster;
    private SmackService user;
    private Machine active;
    private Machine standby;
    private String stage = "the start";

    @AfterEach
    void stop() {
        closing.close();
    }

    @Test
    @Timeout(900)
    void aWorkingInstanceServesAfterEveryFault() throws Exception {
        start();
        List<Event> events = new ArrayList<>(List.of(Event.values()));
        events.removeIf(event -> !event.name().matches(System.getProperty("trestle.faults", ".*")));
        assertFalse(events.isEmpty(), "trestle.faults matches no fault");
        Collections.shuffle(events, random);
        for (Event event : events) {
            stage = event + " on machine " + active.number;
            Fault.pause(random.nextInt(1000));
            inject(event);
            awaitRecovery();
            System.out.println("recovered from " + stage);
        }
        System.out.println("measured: " + requests + " requests, of which " + errors + " got an error");
    }

    private void start() throws Exception {
        BeaconProgram.prepare(directory);
        network = closing.add(Namespaces.open());
        cluster = closing.add(
                ProcessCluster.of(5222, network::address, network::wrapper).withDefaultTimeouts());
        cluster.form();
        PROGRAMS.forEach(each -> secrets.put(each, cluster.addBridge(each.bridge())));
        cluster.addUser("alice", "secret");
        ConnectorProcess ofUser = closing.add(new ConnectorProcess(cluster.node(1), "user"));
        ofUser.start();
        user = closing.add(new SmackService(ofUser, USER, "secret", false, this::record))
                .login();
        active = closing.add(new Machine(1 + random.nextInt(3)));
        standby = closing.add(new Machine(1 + active.number % 3));
        active.start();
        await("the first instances are heard", active::isHeard);
        standby.start();
        ScheduledExecutorService sender = Executors.newSingleThreadScheduledExecutor();
        closing.add(sender::shutdownNow);
        sender.scheduleWithFixedDelay(() -> PROGRAMS.forEach(this::ping), 0, 200, TimeUnit.MILLISECONDS);
        awaitRecovery();
    }

    private void inject(Event event) throws Exception {
        Machine victim = active;
        Map<String, Term> before = Map.copyOf(lastHeard);
        switch (event) {
            case HANG -> {
                victim.signal("STOP");
                // The operator has to replace a program that ignores pings.
                PROGRAMS.stream()
                        .filter(each -> !each.answersPings())
                        .forEach(each -> assertSwitch(each, SWITCHED).join());
                long millis = awaitTakeover();
                assertTrue(millis <= HANG_TAKEOVER.toMillis(), "the takeover took " + millis + " ms");
                await(
                        "alarms name the programs",
                        () -> alarmedPrograms()
                                == PROGRAMS.stream()
                                        .filter(BeaconProgram::answersPings)
                                        .count());
                victim.signal("CONT");
                await("the alarms end", () -> alarmedPrograms() == 0);
            }
            case EXIT -> {
                victim.killPrograms();
                awaitTakeover();
                victim.startPrograms();
            }
            case POWER_LOSS -> {
                network.setLinkUp(victim.number, false);
                victim.node.kill();
                victim.close();
                awaitTakeover();
                network.setLinkUp(victim.number, true);
                victim.node.start();
                victim.start();
            }
            case PARTITION -> {
                network.drop(victim.number, true, "iif eth0");
                network.drop(victim.number, false, "oif eth0");
                awaitTakeover();
                network.dropNothing(victim.number);
            }
            case NODE_CRASH -> {
                victim.node.kill();
                awaitAnswers();
                victim.node.start();
            }
            case BOTH_OFFLINE -> {
                network.drop(victim.number, true, "tcp sport 5223");
                network.drop(standby.number, true, "tcp sport 5223");
                Fault.pause(10_000 + random.nextInt(2000));
                network.dropNothing(standby.number);
                Fault.pause(random.nextInt(1000));
                network.dropNothing(victim.number);
            }
            case SWITCH -> {
                switchAll(SWITCHED);
                awaitTakeover();
            }
            case SWITCH_TO_HUNG_STANDBY -> {
                standby.signal("STOP");
                switchAll(NOT_SWITCHED);
                awaitAnswers();
                standby.signal("CONT");
            }
        }
        if (event == Event.NODE_CRASH || event == Event.BOTH_OFFLINE || event == Event.SWITCH_TO_HUNG_STANDBY) {
            awaitRecovery();
            assertEquals(before, lastHeard, stage + " has ended a healthy instance's session");
        }
    }

    private void switchAll(Outcome expected) {
        PROGRAMS.stream().map(each -> assertSwitch(each, expected)).toList().forEach(CompletableFuture::join);
    }

    private CompletableFuture<?> assertSwitch(BeaconProgram program, Outcome expected) {
        return CompletableFuture.runAsync(
                () -> {
                    String answer = String.valueOf(active.node.tryCommand(
                            "xmpp", "callbridge", "switch", program.bridge(), "--wait", expected.timeout));
                    assertTrue(
                            answer.contains(expected.answer),
                            () -> stage + ", " + program + ": " + answer + "\n" + standby.connector.log());
                },
                task -> new Thread(task).start());
    }

    private long alarmedPrograms() {
        return count("has stopped answering", String.valueOf(active.node.tryCommand("xmpp", "alarms", "--json")));
    }

    private long standbys() {
        return count(
                standby.connector.instance() + " at \\S+, standby",
                active.node.command("xmpp", "callbridge", "status"));
    }

    private static long count(String pattern, String text) {
        return Pattern.compile(pattern).matcher(text).results().count();
    }

    private long awaitTakeover() {
        long millis = await("the standbys are heard", standby::isHeard);
        System.out.println("measured: " + stage + ": all standbys are heard after " + millis + " ms");
        Machine former = active;
        active = standby;
        standby = former;
        return millis;
    }

    private void awaitRecovery() {
        cluster.awaitHealthy();
        await("the standbys are listed", () -> standbys() == PROGRAMS.size());
        awaitAnswers();
        assertTrue(active.isHeard(), () -> stage + ": " + lastHeard);
        assertEquals(List.of(), violations, stage);
        assertEquals(List.of(), user.failures(), stage);
    }

    private void awaitAnswers() {
        long sent = requests.get();
        await(
                "all bridges answer",
                () -> PROGRAMS.stream().allMatch(each -> lastAnswered.getOrDefault(each.domain(), 0L) > sent));
        await(
                "every request has an answer or an error",
                () -> unanswered.stream().allMatch(number -> number > sent));
    }

    private long await(String goal, Supplier<Boolean> condition) {
        return Await.untilTrue(
                Await.TIMEOUT,
                () -> "seed " + seed + ", " + stage + ": " + goal + "; " + lastHeard + "; standbys: " + standby.programs
                        + "\n" + active.connector.log(),
                condition);
    }

    private void ping(BeaconProgram program) {
        long number = requests.incrementAndGet();
        unanswered.add(number);
        try {
            // The program of xmpp4r answers only requests for this address.
            Ping ping = new Ping(JidCreate.from("service@" + program.domain()));
            ping.setStanzaId(Long.toString(number));
            user.connection().sendStanza(ping);
        } catch (SmackException | InterruptedException | IOException failure) {
            violations.add("cannot send: " + failure);
        }
    }

    private void record(Stanza stanza) {
        String from =
                stanza.getFrom() == null ? "" : stanza.getFrom().getDomain().toString();
        if (stanza instanceof Message message && message.getType() == Message.Type.headline) {
            String[] words = message.getBody().split(" ", 2);
            Term term = new Term(Integer.parseInt(words[0]), Long.parseLong(words[1]));
            Term previous = lastHeard.put(from, term);
            if (previous != null && previous.sinceMillis > term.sinceMillis) {
                violations.add(from + ": " + term + " was heard after " + previous);
            }
        } else if (stanza instanceof IQ iq
                && iq.isResponseIQ()
                && iq.getStanzaId().matches("[0-9]+")) {
            long number = Long.parseLong(iq.getStanzaId());
            unanswered.remove(number);
            if (iq.getError() == null) {
                lastAnswered.put(from, number);
            } else {
                errors.incrementAndGet();
            }
        }
    }

    /** A node's machine, with a connector and one instance of each program. */
    private final class Machine implements AutoCloseable {
        final int number;
        final NodeProcess node;
        final ConnectorProcess connector;
        private final List<SupervisedProcess> programs = new ArrayList<>();

        Machine(int number) throws IOException {
            this.number = number;
            node = cluster.node(number);
            connector = new ConnectorProcess(
                    node,
                    "connector" + number,
                    PROGRAMS.stream().map(BeaconProgram::bridge).toArray(String[]::new));
        }

        void start() throws IOException {
            connector.start(network.wrapper(number));
            startPrograms();
        }

        void startPrograms() throws IOException {
            for (BeaconProgram program : PROGRAMS) {
                List<String> command = new ArrayList<>(network.wrapper(number));
                command.addAll(program.command(directory));
                command.addAll(List.of(
                        Integer.toString(connector.componentPort()),
                        program.domain(),
                        USER + "/alice",
                        Integer.toString(number)));
                ProcessBuilder builder = new ProcessBuilder(command)
                        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                        .redirectError(ProcessBuilder.Redirect.INHERIT);
                builder.environment().put("SECRET", secrets.get(program));
                programs.add(new SupervisedProcess(builder));
            }
        }

        boolean isHeard() {
            return lastHeard.values().stream()
                            .filter(term -> term.machine == number)
                            .count()
                    == PROGRAMS.size();
        }

        void signal(String name) throws IOException, InterruptedException {
            for (SupervisedProcess program : programs) {
                program.signal(name);
            }
        }

        void killPrograms() {
            programs.forEach(SupervisedProcess::close);
            programs.clear();
        }

        @Override
        public void close() {
            connector.close();
            killPrograms();
        }
    }
}
