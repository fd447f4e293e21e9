package org.trestle.operations.diagnostics.alarms;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.auth.callbridge.ReplicatedCallBridgeStore;
import org.trestle.base.address.TransportAddress;
import org.trestle.base.time.Timers;
import org.trestle.cluster.sim.LocalDirectory;
import org.trestle.cluster.sim.LocalTables;
import org.trestle.feature.turn.ReplicatedTurnCredentialStore;
import org.trestle.feature.turn.checks.RelayAlarms;
import org.trestle.feature.turn.external.ExternalTurnAlarms;
import org.trestle.feature.turn.external.ExternalTurnServer;
import org.trestle.feature.turn.external.ExternalTurnServer.Field;
import org.trestle.feature.turn.external.ExternalTurnServerStore;
import org.trestle.operations.diagnostics.doctor.HostResources;
import org.trestle.operations.sessions.BridgeLoginRecoveryTracker;
import org.trestle.operations.sessions.LoginJournal;
import org.trestle.runtime.pki.CertificateProblem;
import org.trestle.runtime.relay.LoopbackRelay;
import org.trestle.testing.RefusingPort;
import org.trestle.turn.credentials.StaticUser;
import org.trestle.turn.journal.RelayEventLogger;
import org.trestle.turn.probe.AllocationProbe;
import org.trestle.turn.probe.ProbeTarget;
import org.trestle.turn.probe.ProbeTarget.Protocol;
import org.trestle.turn.relay.AllocationView;
import org.trestle.turn.relay.FiveTuple;
import org.trestle.turn.relay.RelayRefusal;
import org.trestle.turn.relay.Transport;
import org.trestle.xmpp.stream.UserEventListener;

/** Tests when each source raises and clears its alarms. */
@Timeout(180)
final class AlarmTrackerTest implements Timers {
    private Instant now = Instant.parse("2026-11-21T15:30:00Z");

    @Override
    public long nanos() {
        return now.toEpochMilli() * 1_000_000;
    }

    @Override
    public Instant now() {
        return now;
    }

    @Override
    public Timer after(Duration delay, Runnable task) {
        return () -> {};
    }

    private static String types(AlarmTracker.Source source) {
        return source.now().stream()
                .map(alarm -> alarm.type() + " " + alarm.reason())
                .toList()
                .toString();
    }

    @Test
    void alarmAgesUntilCleared() {
        Alarm alarm = new Alarm("type", "about", "error", "words", "cure");
        boolean[] wrong = {true};
        AlarmTracker alarms = new AlarmTracker(List.of(() -> wrong[0] ? List.of(alarm) : List.of()), this);
        String id = alarms.active().get(0).id();
        now = now.plusSeconds(90);
        assertEquals(List.of(new AlarmTracker.ActiveAlarm(id, alarm, Duration.ofSeconds(90))), alarms.active());
        wrong[0] = false;
        assertEquals(List.of(), alarms.active());
        wrong[0] = true;
        assertEquals(Duration.ZERO, alarms.active().get(0).age());
    }

    @Test
    void credentialsThatTheRelayRefuses() {
        RelayEventLogger journal = new RelayEventLogger(() -> now.toEpochMilli());
        RelayAlarms source = new RelayAlarms(journal, this::now);
        TransportAddress client = TransportAddress.of(new InetSocketAddress("192.0.2.7", 4000));
        FiveTuple tuple = new FiveTuple(client, client, Transport.UDP);
        journal.refused(tuple, "eve", RelayRefusal.UNKNOWN_USER, "");
        assertEquals("[]", types(source), "guessing a user name raises no alarm");
        journal.refused(tuple, "bridge", RelayRefusal.WRONG_PASSWORD, "");
        assertEquals("[turnCredentialsRefused authenticationFailure]", types(source));
        now = now.plus(Duration.ofMinutes(11));
        assertEquals("[]", types(source));
    }

    @Test
    void stoppedServicesRaiseAlarms() {
        boolean[] xmpp = {true};
        String[] relay = {null};
        String[] failure = {null};
        ServiceNotRunningAlarms source =
                new ServiceNotRunningAlarms("xmpp1", () -> xmpp[0], () -> failure[0], () -> relay[0]);
        assertEquals("[]", types(source));
        failure[0] = "port 5222 is taken";
        assertEquals("[xmppDisabled serviceUnavailable]", types(source));
        xmpp[0] = false;
        relay[0] = "TURN server not running: port 3478 is taken";
        assertEquals("[xmppDisabled serviceUnavailable, turnStopped serviceUnavailable]", types(source));
    }

    @Test
    void aDiskThatFillsUp(@TempDir Path data) {
        assertEquals("[]", types(new HostAlarms("xmpp1", () -> new HostResources(data, 1L << 40, 100, 1024))));
        assertEquals(
                "[diskFull error, fileDescriptorsUsed error]",
                types(new HostAlarms("xmpp1", () -> new HostResources(data, 100 << 20, 1000, 1024))));
    }

    @Test
    void unknownUserFromPrivateNetworkRaisesAlarm() {
        for (String near : List.of("10.61.7.20", "127.0.0.1", "fd00::20")) {
            RelayEventLogger journal = new RelayEventLogger(() -> now.toEpochMilli());
            TransportAddress client = TransportAddress.of(new InetSocketAddress(near, 4000));
            journal.refused(new FiveTuple(client, client, Transport.UDP), "brigde", RelayRefusal.UNKNOWN_USER, "");
            List<Alarm> alarms = new RelayAlarms(journal, this::now).now();
            assertEquals(1, alarms.size(), near);
            assertTrue(alarms.get(0).description().contains("has refused the user \"brigde\" at "), alarms::toString);
        }
    }

    @Test
    void unusableExternalRelayRaisesAlarm(@TempDir Path data) throws Exception {
        // The UDP port of an external server is not configurable, and this host may run a relay on it.
        InetSocketAddress refusing = new InetSocketAddress("127.0.0.1", RefusingPort.shared());
        ExternalTurnServerStore relays = new ExternalTurnServerStore(
                new LocalTables(),
                InetAddress::getAllByName,
                (target, login) -> new AllocationProbe(new SecureRandom())
                        .run(
                                target.protocol() == Protocol.UDP
                                        ? new ProbeTarget("127.0.0.1", refusing, Protocol.UDP)
                                        : target,
                                login));
        try (ExternalTurnAlarms source = new ExternalTurnAlarms(relays, this)) {
            ExternalTurnServer relay;
            try (LoopbackRelay running = new LoopbackRelay(data)) {
                Map<Field, String> values = Map.of(
                        Field.SERVER_ADDRESS, "127.0.0.1",
                        Field.TCP_PORT, Integer.toString(running.port()),
                        Field.USERNAME, "bench",
                        Field.PASSWORD, "secret");
                relay = relays.add(values).toCompletableFuture().get(60, TimeUnit.SECONDS);
                source.check();
                assertEquals("[]", types(source));
                relays.change(relay.id(), Map.of(Field.PASSWORD, "wrong"));
                source.check();
                assertEquals("[turnCredentialsRefused authenticationFailure]", types(source));
            }
            relays.change(relay.id(), Map.of(Field.TCP_PORT, Integer.toString(refusing.getPort())));
            source.check();
            assertEquals("[turnServerUnavailable connectFailure]", types(source));
            assertEquals(relay.id(), source.now().get(0).about());
            relays.delete(relay.id()).toCompletableFuture().get(60, TimeUnit.SECONDS);
            assertEquals("[]", types(source), "the alarm does not wait for the next check");
        }
    }

    @Test
    void callBridgesThatCannotConnect() throws Exception {
        ReplicatedCallBridgeStore callBridges = new ReplicatedCallBridgeStore(new LocalTables(), new SecureRandom());
        callBridges.add("cb1").toCompletableFuture().get(60, TimeUnit.SECONDS);
        LoginJournal journal = new LoginJournal(Runnable::run, () -> now.toEpochMilli(), UserEventListener.NONE);
        BridgeAlarms source = ofBridges(callBridges, new LocalDirectory(), journal);
        InetSocketAddress peer = new InetSocketAddress("192.0.2.7", 4000);
        journal.ofComponents().refused(peer, "cb2.example.com", "unknown-callbridge", "there is none of this name");
        assertEquals("[]", types(source), "an unknown call bridge raises no alarm at first");
        journal.refused(peer, "cb1.example.com", "tls-required", "the client does not start TLS first");
        assertEquals("[]", types(source), "a client can claim any name");
        journal.ofComponents().refused(peer, "cb1.example.com", "wrong-secret", "it used another secret");
        assertEquals("[xmppRegistrationFailure authenticationFailure]", types(source));
        assertTrue(source.now().get(0).description().endsWith("at 192.0.2.7 cannot connect: it used another secret"));
        now = now.plus(Duration.ofMinutes(11));
        assertEquals("[]", types(source));
    }

    @Test
    void aSecretThatWasCorrected() throws Exception {
        ReplicatedCallBridgeStore callBridges = new ReplicatedCallBridgeStore(new LocalTables(), new SecureRandom());
        callBridges.add("cb1").toCompletableFuture().get(60, TimeUnit.SECONDS);
        LoginJournal journal = new LoginJournal(Runnable::run, () -> now.toEpochMilli(), UserEventListener.NONE);
        LocalDirectory directory = new LocalDirectory();
        BridgeAlarms source = ofBridges(callBridges, directory, journal);
        InetSocketAddress peer = new InetSocketAddress("192.0.2.7", 4000);
        String refused = "[xmppRegistrationFailure authenticationFailure]";
        journal.ofComponents().refused(peer, "cb1.example.com", "wrong-secret", "it used another secret");
        assertEquals(refused, types(source));

        now = now.plusSeconds(1);
        directory.attach("cb1.example.com", "one").toCompletableFuture().get(60, TimeUnit.SECONDS);
        directory.detach("cb1.example.com", "one").toCompletableFuture().get(60, TimeUnit.SECONDS);
        assertEquals("[]", types(source), "the call bridge has connected since");

        now = now.plusSeconds(1);
        journal.ofComponents().refused(peer, "cb1.example.com", "wrong-secret", "it used another secret");
        assertEquals(refused, types(source));
        now = now.plusSeconds(1);
        callBridges.del("cb1").toCompletableFuture().get(60, TimeUnit.SECONDS);
        callBridges.add("cb1").toCompletableFuture().get(60, TimeUnit.SECONDS);
        assertEquals("[]", types(source), "the new secret has not been tried");
    }

    @Test
    void unknownCallBridgesRaiseAlarms() throws Exception {
        ReplicatedCallBridgeStore callBridges = new ReplicatedCallBridgeStore(new LocalTables(), new SecureRandom());
        LocalDirectory directory = new LocalDirectory();
        LoginJournal journal = new LoginJournal(Runnable::run, () -> now.toEpochMilli(), UserEventListener.NONE);
        BridgeAlarms source = ofBridges(callBridges, directory, journal);
        InetSocketAddress peer = new InetSocketAddress("192.0.2.7", 4000);
        for (int i = 0; i < 3; i++) {
            assertEquals("[]", types(source), "a few attempts raise no alarm");
            now = now.plusSeconds(10);
            journal.ofComponents().refused(peer, null, "tls-required", "it came without TLS");
            journal.ofComponents().refused(peer, "cb4.example.com", "no-call-bridge", "no call bridge is named cb4");
            journal.ofComponents()
                    .refused(peer, "cb1.exmaple.com", "unknown-domain", "a component connects below example.com");
            journal.refused(peer, "bob@exmaple.com", "unknown-domain", "the client wants another domain");
            journal.refused(peer, null, "tls-required", "a client at the same address is counted apart");
        }
        assertEquals(
                List.of("\"cb1.exmaple.com\" at 192.0.2.7", "\"cb4.example.com\" at 192.0.2.7", "192.0.2.7"),
                source.now().stream().map(Alarm::about).sorted().toList());

        callBridges.add("cb4").toCompletableFuture().get(60, TimeUnit.SECONDS);
        assertEquals(2, source.now().size(), "the call bridge has been added");
        now = now.plusSeconds(1);
        directory.attach("cb4.example.com", "one").toCompletableFuture().get(60, TimeUnit.SECONDS);
        assertEquals(2, source.now().size(), "the others may still retry");
        now = now.plusSeconds(29);
        assertEquals("[]", types(source), "the connected call bridge may be any of those that have stopped");
        now = now.plusSeconds(1);
        journal.ofComponents().refused(peer, null, "tls-required", "it came without TLS");
        assertEquals("[xmppComponentRefused authenticationFailure]", types(source));

        now = now.plus(Duration.ofDays(1));
        for (String expected : List.of("[]", "[]", "[xmppComponentRefused authenticationFailure]")) {
            now = now.plusSeconds(10);
            journal.ofComponents().refused(peer, null, "tls-required", "it came without TLS");
            assertEquals(expected, types(source), "old refusals are ignored");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "cb1.example.com, wrong-secret, 5, 60",
        "cb1.example.com, wrong-secret, 300, 600",
        "cb4.example.com, no-call-bridge, 5, 60",
        "cb4.example.com, no-call-bridge, 120, 360"
    })
    void aRefusedProgramIsReportedForAsLongAsItRetries(String jid, String cause, int pause, int silence)
            throws Exception {
        ReplicatedCallBridgeStore callBridges = new ReplicatedCallBridgeStore(new LocalTables(), new SecureRandom());
        callBridges.add("cb1").toCompletableFuture().get(60, TimeUnit.SECONDS);
        LocalDirectory directory = new LocalDirectory();
        LoginJournal journal = new LoginJournal(Runnable::run, () -> now.toEpochMilli(), UserEventListener.NONE);
        BridgeAlarms source = ofBridges(callBridges, directory, journal);
        for (int second = 0; second <= 6 * pause; second++) {
            now = now.plusSeconds(1);
            if (second % pause == 0) {
                journal.ofComponents().refused(new InetSocketAddress("192.0.2.7", 4000), jid, cause, "refused");
            } else if (second == 4 * pause + 1) {
                directory.attach("cb2.example.com", "one").toCompletableFuture().get(60, TimeUnit.SECONDS);
            }
            int alarms = source.now().size();
            if (second >= 2 * pause || cause.equals("wrong-secret")) {
                assertEquals(1, alarms, "after " + second + " s");
            }
        }
        now = now.plusSeconds(silence);
        assertEquals("[]", types(source));
    }

    @Test
    void expiringCertificateRaisesAlarm() {
        CertificateAlarms source = new CertificateAlarms(List.of(() -> List.of(new CertificateProblem(
                CertificateProblem.Kind.ENDING, "example.net", "it ends in 5 days", "install another"))));
        assertEquals(
                List.of(new Alarm("certificateEnding", "example.net", "error", "it ends in 5 days", "install another")),
                source.now());
    }

    private BridgeAlarms ofBridges(
            ReplicatedCallBridgeStore callBridges, LocalDirectory directory, LoginJournal journal) {
        BridgeLoginRecoveryTracker settled = new BridgeLoginRecoveryTracker(callBridges, directory, this::now);
        return new BridgeAlarms(
                callBridges, () -> List.of("example.com"), directory, journal::refusals, settled, this::now);
    }

    @Test
    void failingSourceRaisesAlarmAndHidesNoOthers() {
        Alarm alarm = new Alarm("type", "about", "error", "words", "cure");
        AlarmTracker.Source broken = () -> {
            throw new IllegalStateException("broken");
        };
        AlarmTracker alarms = new AlarmTracker(List.of(broken, () -> List.of(alarm)), this);
        assertEquals(
                List.of(AlarmTracker.TASK_FAILING, "type"),
                alarms.active().stream().map(each -> each.alarm().type()).toList());
    }

    @ParameterizedTest
    @CsvSource({
        "bridge, bridge",
        "1800000000:al, 1800000009:al",
        "1800000000:al/login=a/for=b, 1800000009:al/login=c",
        "al:1800000000, al:1800000009",
        "1800000000, 1800000009"
    })
    void theRelaysAlarmEndsWhenTheRefusedClientIsServed(String refused, String served) {
        RelayEventLogger journal = new RelayEventLogger(() -> now.toEpochMilli());
        RelayAlarms source = new RelayAlarms(journal, this::now);
        AllocationView own = allocation("192.0.2.7", served);
        for (int round = 0; round < 2; round++) {
            journal.refused(own.client(), refused, RelayRefusal.WRONG_PASSWORD, "");
            journal.opened(allocation("192.0.2.7", "colleague"));
            journal.opened(allocation("192.0.2.8", served));
            assertEquals("[turnCredentialsRefused authenticationFailure]", types(source));
            journal.opened(own);
            assertEquals("[]", types(source));
        }
        assertEquals(2, journal.refusals().get(0).count());
    }

    @Test
    void theRelaysAlarmEndsWhenTheCredentialsChange() {
        RelayEventLogger journal = new RelayEventLogger(() -> now.toEpochMilli());
        RelayAlarms source = new RelayAlarms(journal, this::now);
        try (var store = new ReplicatedTurnCredentialStore(new LocalTables(), new SecureRandom())) {
            store.onCredentialsChange(journal::onCredentialsChanged);
            for (Runnable remedy : List.<Runnable>of(
                    () -> store.user(new StaticUser("al", "secret")),
                    () -> store.rotate(null, now),
                    () -> store.timeLimited(false))) {
                journal.refused(allocation("192.0.2.7", "al").client(), "al", RelayRefusal.WRONG_PASSWORD, "");
                assertEquals(1, source.now().size());
                remedy.run();
                assertEquals("[]", types(source));
            }
        }
    }

    @Test
    void theRelaysAlarmEndsForMoreUsersThanAnAddressTracks() {
        RelayEventLogger journal = new RelayEventLogger(() -> now.toEpochMilli());
        List<AllocationView> all = IntStream.range(0, 20)
                .mapToObj(i -> allocation("192.0.2.7", "user" + i))
                .toList();
        all.forEach(each -> journal.refused(each.client(), each.username(), RelayRefusal.WRONG_PASSWORD, ""));
        all.forEach(journal::opened);
        assertEquals("[]", types(new RelayAlarms(journal, this::now)));
    }

    private static AllocationView allocation(String address, String user) {
        TransportAddress client = TransportAddress.of(new InetSocketAddress(address, 4000));
        return new AllocationView(
                1,
                new FiveTuple(client, client, Transport.UDP),
                user,
                user,
                "epoch 1",
                List.of(),
                0,
                600,
                List.of(),
                new AllocationView.Counts(0, 0, 0, 0, 0));
    }
}
