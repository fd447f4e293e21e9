package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.feature.calls.SpaceFixture.await;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Change;
import org.trestle.feature.calls.BridgeReports;
import org.trestle.feature.calls.admin.MeetingSpaceAndCallStores;
import org.trestle.feature.calls.history.CallHistoryCommands;
import org.trestle.feature.calls.history.CallHistoryStore;
import org.trestle.feature.calls.history.CallHistoryTasks;
import org.trestle.feature.calls.live.CallEventQueue;
import org.trestle.feature.calls.live.LiveCall;
import org.trestle.feature.calls.space.MeetingSpace;
import org.trestle.feature.calls.space.MeetingSpaceField;
import org.trestle.feature.calls.space.MeetingSpaceStore;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.runtime.console.RecordingTerminal;
import org.trestle.runtime.shell.AtomicFileOutputStream;
import org.trestle.runtime.shell.CommandLineInvocation;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.runtime.shell.Terminal;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.replica.StoreLimits;
import org.trestle.xmpp.policy.ClusterWideSetting;

/** Tests the records of calls and their webhook on two nodes with real stores. The first node is the leader. */
@Tag("slow")
@Timeout(120)
final class CallHistoryTest {
    private static final String FORMULA = "=HYPERLINK(\"http://x\");@Zo\u00eb";

    private final List<CallHistoryTasks> tasks = new ArrayList<>();
    private final MeterRegistry metrics = new SimpleMeterRegistry();
    private final ByteArrayOutputStream exported = new ByteArrayOutputStream();
    private TestCluster cluster;
    private WebhookReceiver receiver;
    private MeetingSpaceAndCallStores stores;
    private MeetingSpace space;

    @BeforeEach
    void start() throws Exception {
        cluster = new TestCluster(2).withReplication();
        receiver = new WebhookReceiver();
        cluster.node(0).leads = true;
        for (TestCluster.Node node : cluster.nodes) {
            tasks.add(new CallHistoryTasks(
                    node,
                    node.store,
                    cluster.timers,
                    node == cluster.node(0) ? metrics : new SimpleMeterRegistry(),
                    () -> node.leads));
        }
        stores = MeetingSpaceAndCallStores.of(cluster.node(1), cluster.timers::now, new SecureRandom(), () -> null);
        space = await(stores.spaces()
                .add(
                        Map.of(MeetingSpaceField.NAME, "Board", MeetingSpaceField.CDR_TAG, "finance"),
                        MeetingSpaceStore.Generate.NOTHING));
        cluster.node(1).component("cb1");
        await(stores.calls().hosts().register(BridgeReports.host("cb1." + TestCluster.DOMAIN, "i", "node", "mesh", 6)));
    }

    @AfterEach
    void stop() throws Exception {
        tasks.forEach(CallHistoryTasks::close);
        receiver.close();
        cluster.close();
    }

    /** Runs a command on the second node, and returns its output. */
    private String run(String line) throws IOException {
        return run(line, cluster.timers);
    }

    private String run(String line, Timers timers) throws IOException {
        RecordingTerminal recorder = new RecordingTerminal();
        CallHistoryCommands commands =
                new CallHistoryCommands(stores, cluster.node(1).store, timers, new SecureRandom());
        new CommandDispatcher(CommandDefinition.bind(CallHistoryCommands.definitions(), commands))
                .run(
                        new CommandLineInvocation("trestle", List.of(("call " + line).split(" "))),
                        new ExportingTerminal(recorder));
        return recorder.shown();
    }

    private final class ExportingTerminal implements Terminal {
        private final RecordingTerminal recorder;

        ExportingTerminal(RecordingTerminal recorder) {
            this.recorder = recorder;
        }

        @Override
        public void out(String text) {
            recorder.out(text);
        }

        @Override
        public void err(String text) {
            recorder.err(text);
        }

        @Override
        public byte[] file(String name) throws ConsoleException {
            return recorder.file(name);
        }

        @Override
        public String secret(String prompt) throws ConsoleException {
            return recorder.secret(prompt);
        }

        @Override
        public AtomicFileOutputStream create(String name, boolean replace) {
            return new AtomicFileOutputStream() {
                @Override
                public void write(byte[] bytes, int offset, int length) {
                    exported.write(bytes, offset, length);
                }

                @Override
                public String finish() {
                    return name;
                }
            };
        }
    }

    /** Lets the background tasks run until a condition holds. The test's timeout bounds this. */
    private void until(Callable<Boolean> condition) throws Exception {
        while (!condition.call()) {
            cluster.timers.advance(Duration.ofMillis(250));
            cluster.settle();
        }
    }

    private void report(LiveCall call, String... names) {
        List<LiveCall.Member> members = Stream.of(names)
                .map(name -> new LiveCall.Member(
                        "guest@trestle.test",
                        name,
                        false,
                        new LiveCall.Connection("seat" + name.length(), Instant.EPOCH, true, false)))
                .toList();
        await(stores.calls().update(call, current -> current.withMembers(members, cluster.timers.now())));
    }

    /** Holds a call of 90 s, which the first of two participants leaves after 60 s. */
    private LiveCall holdCall() throws Exception {
        LiveCall call = await(stores.calls().start(space.id()));
        report(call, "Bob", FORMULA);
        cluster.timers.advance(Duration.ofSeconds(60));
        report(call, FORMULA);
        cluster.timers.advance(Duration.ofSeconds(30));
        await(stores.calls().end(call));
        until(() -> cluster.node(1).tables.size(CallEventQueue.TABLE) == 0);
        return call;
    }

    private static List<String> values(String field, String json) {
        return Pattern.compile("\"" + field + "\":\"?([^\",}]*)")
                .matcher(json)
                .results()
                .map(match -> match.group(1))
                .toList();
    }

    private List<String> received(String field) {
        return receiver.requests.stream()
                .filter(request -> request.status() == 204)
                .flatMap(request -> values(field, request.body()).stream())
                .toList();
    }

    @Test
    void eachCallAndParticipantIsRecordedOnce() throws Exception {
        LiveCall first = holdCall();
        LiveCall second = holdCall();

        String calls = run("history list board --json");
        assertEquals(List.of(second.id(), first.id()), values("call", calls), calls);
        assertEquals(List.of("90", "90"), values("durationSeconds", calls));
        assertEquals(List.of("2", "2"), values("peakParticipants", calls));
        assertEquals(List.of(first.id()), values("call", run("history list --limit 1 --offset 1 --json")));
        assertEquals(List.of(), values("call", run("history list --since 2101-01-01 --json")));
        String participants = run("history participants " + first.id() + " --json");
        assertEquals(List.of("90", "60"), values("durationSeconds", participants), participants);
        assertEquals(List.of("callEnded", "left"), values("reason", participants));
        assertEquals(4, CallHistoryStore.completedConnections(cluster.node(1).tables));
    }

    @Test
    void theRecordOfADeletedSpaceKeepsItsNameAndTag() throws Exception {
        LiveCall call = await(stores.calls().start(space.id()));
        await(stores.spaces().delete(space.id()));
        await(stores.calls().end(call));
        until(() -> cluster.node(1).tables.size(CallEventQueue.TABLE) == 0);

        String calls = run("history list " + space.id());
        assertTrue(calls.contains("Board") && calls.contains("finance"), calls);
    }

    @Test
    void aPersonIsErasedFromRecordsAndWaitingEvents() throws Exception {
        run("webhook set " + receiver.url());
        receiver.status = 503;
        holdCall();
        LiveCall call = await(stores.calls().start(space.id()));
        report(call, "Bob");
        assertTrue(run("history erase --name bob --force").contains("is in the call"));
        await(stores.calls().end(call));

        assertTrue(run("history erase --name bob").contains("would permanently delete 5 records"));
        assertTrue(run("history erase --name bob --force").contains("deleted 5 records"));
        assertTrue(run("history erase --force").contains("give either"));
        assertTrue(run("history erase other@trestle.test --force").contains("no records"));

        until(() -> cluster.node(1).tables.size(CallEventQueue.TABLE) == 0);
        // The starts and ends of both calls and of the other participant's stay remain.
        assertEquals(List.of("6"), values("undeliveredEvents", run("history status --json")));
        assertEquals(List.of("90"), values("durationSeconds", run("history participants --json")));
        assertEquals(List.of("2"), values("total", run("history list --json")));
    }

    @Test
    void erasureCoversMoreThanOnePageOfRecords() throws Exception {
        LiveCall call = await(stores.calls().start(space.id()));
        String[] names = IntStream.rangeClosed(1, 100).mapToObj("x"::repeat).toArray(String[]::new);
        int stays = 0;
        for (; stays <= 2 * ArchiveQuery.MAX_RECORDS; stays += names.length) {
            report(call, names);
            report(call);
            until(() -> cluster.node(1).tables.size(CallEventQueue.TABLE) == 0);
        }

        String output = run("history erase Guest@trestle.test --force");

        assertTrue(output.replace(",", "").contains("deleted " + stays + " records"), output);
        assertEquals(0, await(cluster.node(0).store.totals(null)).archiveRecords());
    }

    @Test
    void aNameIsNoFormulaInTheExport() throws Exception {
        holdCall();
        run("history export people.csv --participants");

        List<String> lines = exported.toString(StandardCharsets.UTF_8).lines().toList();
        assertEquals(3, lines.size(), lines::toString);
        assertTrue(lines.get(0).startsWith("\ufeffcall,space,name,"), lines.get(0));
        assertTrue(
                lines.get(2).contains(",\"'=HYPERLINK(\"\"http://x\"\");'@Zo\u00eb\",\"guest@trestle.test\",false,"),
                lines.get(2));
        assertEquals(lines.get(0).split(",").length, lines.get(1).split(",").length);
    }

    @Test
    void recordsAreDeletedAfterTheRetention() throws Exception {
        holdCall();
        assertTrue(run("history retention 0").contains("permanently delete"));
        assertTrue(run("history retention 1").contains("SUCCESS"));
        assertEquals(List.of("1"), values("total", run("history list --json")));

        cluster.timers.advance(Duration.ofHours(25));
        assertEquals(List.of("0"), values("total", run("history list --json")));
        until(() -> {
            cluster.timers.advance(Duration.ofMinutes(10));
            return await(cluster.node(1).store.totals(null)).archiveRecords() == 0;
        });
    }

    @Test
    void aRollbackMustNotShortenTheRetentionOfExistingRecords() throws Exception {
        run("history retention 365");
        Change.Op toDefault = Change.of()
                .delete(ClusterWideSetting.TABLE, "call_history.days")
                .build()
                .ops()
                .get(0);
        TestCluster.Node node = cluster.node(1);
        assertFalse(await(CallHistoryStore.endangersRecords(toDefault, node.tables, node.store)));

        holdCall();
        assertTrue(await(CallHistoryStore.endangersRecords(toDefault, node.tables, node.store)));
        run("history retention 7");
        assertFalse(await(CallHistoryStore.endangersRecords(toDefault, node.tables, node.store)));
    }

    @Test
    void theWebhookGetsEveryEventInOrderAfterAnOutage() throws Exception {
        String secret = values("secret", run("webhook set " + receiver.url() + " --json"))
                .get(0);
        receiver.status = 503;
        holdCall();
        until(() -> metrics.get(BackgroundTaskHealth.FAILING_METER)
                        .tag(BackgroundTaskHealth.TAG, "call-webhook")
                        .gauge()
                        .value()
                == 1);
        assertEquals(List.of("6"), values("undeliveredEvents", run("history status --json")));
        assertTrue(run("webhook test").contains("status 503"));
        assertTrue(run("webhook del").contains("6 undelivered events"));

        receiver.status = 204;
        until(() -> run("history status --json").contains("\"undeliveredEvents\":0"));
        assertEquals(
                List.of(
                        "callStarted",
                        "participantJoined",
                        "participantJoined",
                        "participantLeft",
                        "participantLeft",
                        "callEnded"),
                received("type"));
        for (WebhookReceiver.Request request : receiver.requests) {
            Mac mac = Mac.getInstance("HmacSHA256");
            mac.init(new SecretKeySpec(secret.getBytes(StandardCharsets.UTF_8), "HmacSHA256"));
            assertEquals(
                    "sha256="
                            + HexFormat.of()
                                    .formatHex(mac.doFinal(request.body().getBytes(StandardCharsets.UTF_8))),
                    request.signature());
        }
    }

    @Test
    void aRefusingReceiverGetsItsPauseAndThenOneEvent() throws Exception {
        run("webhook set " + receiver.url());
        List<Instant> times = new CopyOnWriteArrayList<>();
        receiver.beforeAnswer = () -> {
            times.add(cluster.timers.now());
            receiver.status = 204;
        };
        receiver.status = 429;
        receiver.retryAfter = "200";
        holdCall();
        until(() -> {
            cluster.timers.advance(Duration.ofSeconds(5));
            return received("type").size() == 6;
        });
        assertTrue(Duration.between(times.get(0), times.get(1)).toSeconds() >= 200, times::toString);
        assertEquals(
                List.of("callStarted"), values("type", receiver.requests.get(1).body()));
    }

    @Test
    void anInterruptedCallBelongsToThePeriodInWhichItEnded() throws Exception {
        LiveCall call = await(stores.calls().start(space.id()));
        report(call, "Bob");
        cluster.timers.advance(Duration.ofMinutes(10));
        await(stores.calls().end(call));
        until(() -> cluster.node(1).tables.size(CallEventQueue.TABLE) == 0);
        String boundary = call.started().plusSeconds(60) + " --json";
        assertEquals(List.of("interrupted"), values("reason", run("history list --until " + boundary)));
        assertEquals(List.of("1"), values("records", run("history export a.csv --until " + boundary)));
        assertEquals(List.of("0"), values("total", run("history participants --since " + boundary)));
    }

    @Test
    void listsAndExportsSayWhatTheyLack() throws Exception {
        holdCall();
        assertEquals(List.of(), values("incomplete", run("history list --json")));

        tasks.forEach(CallHistoryTasks::close);

        LiveCall call = await(stores.calls().start(space.id()));
        for (int events = 0; events <= CallEventQueue.MAX_EVENTS; events += 200) {
            report(call, IntStream.rangeClosed(1, 100).mapToObj("x"::repeat).toArray(String[]::new));
            report(call);
            cluster.timers.advance(Duration.ofSeconds(1));
        }
        await(new StoreLimits(7, 400, 1, 0, 0).save(cluster.node(1).tables));
        String output = run("history list --json");
        assertTrue(output.matches("(?s).*\"incomplete\":.*quota.*10000 events are not stored.*were lost.*"), output);

        ManualTimers later = new ManualTimers();
        later.advance(Duration.ofDays(40));
        output = run("history export a.csv --since 1970-01-02", later);
        assertTrue(output.contains("only 30 days") && output.contains("only 7 days"), output);
    }

    @Test
    void theNextLeaderRepeatsWhatWasInFlight() throws Exception {
        run("webhook set " + receiver.url());
        receiver.beforeAnswer = () -> cluster.kill(cluster.node(0));
        LiveCall call = await(stores.calls().start(space.id()));
        until(() -> !receiver.requests.isEmpty());
        tasks.get(0).close();
        await(stores.calls().end(call));

        cluster.node(1).leads = true;
        until(() -> received("type").contains("callEnded"));
        assertEquals(List.of("callStarted", "callStarted", "callEnded"), received("type"));
        assertEquals(received("id").get(0), received("id").get(1));
    }
}
