package org.trestle.feature.jitsi.admin;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.jitsi.JitsiInstallation;
import org.trestle.feature.jitsi.JitsiInstallations;
import org.trestle.feature.muc.Rooms;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.xmpp.component.BridgeMeasurement;

/**
 * Names each nickname that several running programs have in a brewery room, where the focus sees only one of them. The session of a
 * program that has crashed also stays beside its successor for a while, so only those that answer a ping count. Thread-safe.
 */
public final class SharedNicknameAlarms implements AlarmTracker.Source {
    public static final String TYPE = "jitsiNicknameConflict";

    private static final Duration PING_INTERVAL = Duration.ofSeconds(10);

    /** An answer stays valid for several pings, so that a late one does not interrupt the alarm. */
    private static final Duration ANSWER_VALIDITY = Duration.ofSeconds(45);

    private record Answer(String host, long nanos) {}

    private static final class Probe {
        @Nullable
        Long sentNanos;

        volatile @Nullable Answer answer;
    }

    private final Cluster cluster;
    private final LongSupplier nanos;
    private final Map<String, Probe> probes = new HashMap<>();

    public SharedNicknameAlarms(Cluster cluster, LongSupplier nanos) {
        this.cluster = cluster;
        this.nanos = nanos;
    }

    @Override
    public List<Alarm> now() {
        Map<String, List<Occupant>> shared = cluster.serving() ? sharedNicknames() : Map.of();
        List<Alarm> alarms = new ArrayList<>();
        synchronized (probes) {
            probes.keySet()
                    .retainAll(shared.values().stream()
                            .flatMap(List::stream)
                            .map(Occupant::session)
                            .collect(Collectors.toSet()));
            shared.forEach((occupant, sessions) -> {
                List<String> hosts = sessions.stream()
                        .flatMap(each -> Stream.ofNullable(hostIfRunning(each)))
                        .sorted()
                        .toList();
                if (hosts.size() > 1) {
                    alarms.add(new Alarm(
                            TYPE,
                            occupant,
                            "error",
                            "the programs at " + String.join(", ", hosts) + " share the nickname " + occupant
                                    + ", so the focus can use only one of them",
                            "give each its own nickname, which is MUC_NICKNAME for a videobridge, and restart it"));
                }
            });
        }
        return alarms;
    }

    /** Returns the sessions by the occupant JID that they share. */
    private Map<String, List<Occupant>> sharedNicknames() {
        Map<String, List<Occupant>> all = new TreeMap<>();
        for (JitsiInstallation installation : JitsiInstallations.all(cluster.tables())) {
            for (String program : List.of("jvb", "jibri", "jigasi")) {
                BareJid room = installation.brewery(program);
                Rooms.sessions(cluster.tables(), room)
                        .forEach(each -> all.computeIfAbsent(room + "/" + each.nick(), first -> new ArrayList<>())
                                .add(each));
            }
        }
        all.values().removeIf(sessions -> sessions.size() == 1);
        return all;
    }

    /** Pings a session if that is due. Returns its IP address, or null if it has not answered lately. */
    private @Nullable String hostIfRunning(Occupant session) {
        long now = nanos.getAsLong();
        Probe probe = probes.computeIfAbsent(session.session(), first -> new Probe());
        Binding binding = session.jid() instanceof FullJid full
                ? cluster.directory().binding(full.bareJid().toString(), full.resource())
                : null;
        if (binding != null && (probe.sentNanos == null || now - probe.sentNanos >= PING_INTERVAL.toNanos())) {
            probe.sentNanos = now;
            BridgeMeasurement.RPC
                    .call(cluster.rpc(), binding.node(), session.jid().toString())
                    .exceptionally(silent -> BridgeMeasurement.NONE)
                    .thenAccept(measured -> {
                        if (measured.responseMillis() != null && measured.host() != null) {
                            probe.answer = new Answer(measured.host(), now);
                        }
                    });
        }
        Answer answer = probe.answer;
        return answer != null && now - answer.nanos < ANSWER_VALIDITY.toNanos() ? answer.host : null;
    }
}
